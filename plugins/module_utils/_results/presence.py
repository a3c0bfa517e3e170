# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The nodes that stop answering from one run of a loop to the next, and those that answer again (pure)."""

from __future__ import annotations

from typing import Iterator, Optional

from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import (
    COMPLETE,
    FAILED,
    TERMINATING,
    Discovery,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._results.events import MemberEvent


class Presence:
    """Compares each run with those before it.

    A node that is terminating or no longer listed may go without a word. While no node answers, nothing is known of any
    of them: the fault may be on this side.
    """

    def __init__(self) -> None:
        self._answered: frozenset[str] = frozenset()
        self._lost: frozenset[str] = frozenset()

    def changes(self, discovery: Optional[Discovery], observation: Observation) -> Iterator[MemberEvent]:
        """``lost`` for each node that answered before and does not now, ``back`` for each that was lost and does."""
        answering = frozenset(observation.views)
        if not discovery or discovery.status == FAILED or not answering:
            return
        expected = frozenset(node.name for node in discovery.nodes if node.state != TERMINATING)
        back = self._lost & answering
        lost = (self._answered & expected & observation.unreachable.keys()) - self._lost
        self._answered |= answering
        self._lost = (self._lost | lost) - back
        if discovery.status == COMPLETE:
            self._answered &= discovery.names
            self._lost &= discovery.names
        for node in sorted(lost):
            yield MemberEvent("lost", node, f"it no longer answers: {observation.unreachable[node].reason}")
        for node in sorted(back):
            yield MemberEvent("back", node, "it answers again")
