# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the linked nodes that do not respond to their peers. That the driver gets no reply does not show this."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Mapping, Set
from dataclasses import replace
from typing import Any

from ..._erldist.calls import RemoteCall
from ..._model.observation import View
lazy from .link_status import build_call_to_ping_peers

PEER_TIMEOUT = 1.0
"""Seconds after which a linked node that does not respond to a member counts as silent."""
_REPEAT_TIMEOUT = 0.3
"""The same for a node that was silent in the previous observation."""


class PeerPings:
    """The members' pings in one observation.

    ``silent``: the nodes that did not respond to one of their peers. ``answering``: the nodes that responded to one.
    ``replaced``: the silent nodes whose name a new node has taken, as a StatefulSet's pod does after a lost host.

    :param call: makes a call on a member, and returns None if that fails.
    :param were_silent: the silent nodes of the previous observation.
    """

    def __init__(self, call: Callable[[str, RemoteCall], Awaitable[Any]], were_silent: Set[str]) -> None:
        self.silent: set[str] = set()
        self.answering: set[str] = set()
        self.replaced: set[str] = set()
        self._call = call
        self._were_silent = were_silent

    @property
    def silent_to_all(self) -> Set[str]:
        return self.silent - self.answering - self.replaced

    async def check_links(self, views: Mapping[str, View]) -> Mapping[str, View]:
        """Ping over the links that only one end reports. Return the views without the links to replaced nodes."""
        doubtful = {
            name: {peer for peer in view.peers if peer not in views or name not in views[peer].peers}
            for name, view in views.items()
        }
        await self.ping(frozenset().union(*doubtful.values()), views)
        self.replaced = self.silent.intersection(views)
        return {
            name: replace(view, peers=view.peers - stale) if (stale := doubtful[name] & self.replaced) else view
            for name, view in views.items()
        }

    async def ping(self, names: Iterable[str], views: Mapping[str, View]) -> None:
        """Have each member ping its peers among these nodes, except the nodes that already have a result."""
        untested = frozenset(names).difference(self.silent, self.answering)

        async def ping_from(member: str, peers: frozenset[str]) -> None:
            timeout = _REPEAT_TIMEOUT if peers <= self._were_silent else PEER_TIMEOUT
            answer = await self._call(member, build_call_to_ping_peers(peers, timeout))
            if isinstance(answer, list):
                self.answering.update(name for name in peers if (name, "answering") in answer)
                # A silent node that the member has just dropped is still in the member's view.
                dropped = (peers & self._were_silent).difference(self.answering, views)
                self.silent.update(dropped, (name for name in peers if (name, "silent") in answer))

        await asyncio.gather(
            *(ping_from(name, peers) for name, view in views.items() if (peers := untested & view.peers))
        )
