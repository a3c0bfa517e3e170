# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Completes what the nodes say of themselves by what they say of others."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from typing import Mapping, Sequence, cast

from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.beam.members import BeamMembers
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.beam.script import script
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.answers import (
    NO_QUEUES,
    RabbitView,
    Shared,
    definitions_in,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.others import (
    GONE,
    is_gone_call,
    only_call,
    only_in,
    shared_call,
    shared_in,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.table import (
    Missing,
    Views,
    emptied,
    main_of,
    table_of,
    with_losses,
    without_links,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.view import DEFINITIONS
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.errors import HANDSHAKE, PORT, BadRpc
from ansible_collections.selfheal.cluster.plugins.module_utils._io.net import DeadlinePassed, addresses_of, dial
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import PortForwardError, UnreachableError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Topology

_WITNESSES = 2
_HOST = 2.0
"""Seconds for the host of a silent member to answer another member."""
_NOBODY_KNOWS = (
    "nobody can say that it is gone: {}. If you know that it is, set policy.silent_is_dead: true, or run "
    "rabbitmqctl forget_cluster_node"
)


class Look:
    """``views`` are those of the last look."""

    def __init__(self, members: BeamMembers, topology: Topology) -> None:
        self.views: Views = {}
        self._members = members
        self._port = topology.driver_config["port"]
        self._epmd_port: int = topology.driver_config["epmd_port"]
        self._grow: bool = topology.driver_config["grow"]
        self._silent_is_dead = topology.policy.silent_is_dead
        names = [phase.name for phase in members.phases]
        self._before_it_answers = frozenset(names[: names.index(HANDSHAKE)])

    async def complete(self, seen: Observation, desired: Sequence[Node]) -> Observation:
        """The same observation, with the member table."""
        self.views = views = cast(Mapping[str, RabbitView], seen.views)
        main = main_of(views)
        if not main:
            return seen
        names = frozenset(node.name for node in desired)
        others_declare = any(view.declared for view in views.values() if view is not main)
        views = with_losses(views, main, await self._declared(main) if others_declare else {})
        lost = emptied(views, main)
        self.views = views = without_links(views, lost)
        main = views[main.observer]
        going = sorted(((main.peers | {main.observer}) - names) | lost)
        asked = (self._missing(name, seen, main, lost) for name in going)
        missing = dict(zip(going, await asyncio.gather(*asked)))
        table = table_of(views, main, names, missing, await self._shared(main, names))
        return replace(seen, views=views, member_table=table)

    async def _shared(self, main: RabbitView, desired: frozenset[str]) -> Shared:
        """Who is to be given copies of queues, and which queues cannot work. A node that is alone is not asked."""
        members = main.peers | {main.observer}
        if not main.peers:
            return NO_QUEUES
        told = [view.shared for view in self.views.values() if view.shared and view.peers | {view.observer} == members]
        call = shared_call(desired, self._grow)
        try:
            shared = told[0] if told else shared_in(await self._members.call(main.observer, call))
        except (UnreachableError, BadRpc):
            return NO_QUEUES
        return shared._replace(lacking=shared.lacking & members & self.views.keys())

    async def _declared(self, main: RabbitView) -> dict[str, int]:
        try:
            return definitions_in(await self._members.call(main.observer, script(DEFINITIONS, {})))
        except (UnreachableError, BadRpc):
            return {}

    async def _missing(self, name: str, seen: Observation, main: RabbitView, lost: frozenset[str]) -> Missing:
        witnesses = [one for one, view in sorted(self.views.items()) if name in view.peers and one != name]
        if not witnesses:
            return Missing("no member lists it")
        try:
            only = only_in(await self._members.call(witnesses[0], only_call(name, lost)))
        except (UnreachableError, BadRpc) as error:
            return Missing(f"{witnesses[0]} does not say what only it has: {error.reason}")
        return Missing(await self._why_alive(name, seen, witnesses), only)

    async def _why_alive(self, name: str, seen: Observation, witnesses: Sequence[str]) -> str:
        """Why a member is not known to be gone; empty if it is."""
        for one in witnesses:
            if name in self.views[one].linked:
                return f"{one} lists it as running"
        why = seen.unreachable.get(name)
        if not why:
            return "it was not asked"
        if await self._is_there(name, why):
            # What hangs takes connections all the same, and would be forgotten once it goes on.
            return f"something is there: {why.reason}"
        is_gone = why.hopeless and why.phase in (PORT, PortForwardError.phase)
        if self._silent_is_dead or (is_gone and why.phase == PortForwardError.phase):
            return ""
        if not is_gone:
            return _NOBODY_KNOWS.format(why.reason)
        if len(witnesses) < _WITNESSES:
            return _NOBODY_KNOWS.format(f"{len(witnesses)} member runs that could ask its host, and two have to")
        return await self._why_not_gone(name, witnesses)

    async def _is_there(self, name: str, why: Unreachable) -> bool:
        """Whether a node that gives no answer may hang. One that has hung for long takes no connection any more, while
        its epmd still knows it, or its host refuses other ones."""
        if why.silent or why.phase not in self._before_it_answers:
            return True
        if why.hopeless or why.phase != PORT:
            return False
        return not self._port or await _is_up(name.partition("@")[2], self._epmd_port)

    async def _why_not_gone(self, name: str, witnesses: Sequence[str]) -> str:
        """Why the host of a member does not say to others either that it is gone; empty if it does."""
        call = is_gone_call(name, self._port, self._epmd_port, _HOST)
        for one in witnesses[:_WITNESSES]:
            try:
                answer = await self._members.call(one, call, 2 * _HOST)
            except (UnreachableError, BadRpc) as error:
                answer = error.reason
            if answer != GONE:
                return _NOBODY_KNOWS.format(f"{one} asked its host, which gives no clear answer")
        return ""


async def _is_up(host: str, port: int) -> bool:
    """Whether a host takes or refuses a connection; one that is gone does neither."""
    deadline = asyncio.get_running_loop().time() + _HOST
    try:
        for address in await addresses_of(host, deadline, UnreachableError):
            (await dial(address, port, deadline)).close()
            return True
    except ConnectionRefusedError:
        return True
    except (OSError, DeadlinePassed, UnreachableError):
        pass
    return False
