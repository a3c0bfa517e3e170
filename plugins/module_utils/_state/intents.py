# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What runs remember of a cluster that keeps a table of its members: changes that may still come, and who is who."""

from __future__ import annotations

from typing import AbstractSet, Callable, Dict, Mapping, Optional, Protocol

from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import UNSTARTED, MemberTable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT
from ansible_collections.selfheal.cluster.plugins.module_utils._state.clock import Moment, utc
from ansible_collections.selfheal.cluster.plugins.module_utils._state.schema import Intent, Remembered


class Change(Protocol):
    """Changes what is remembered."""

    def __call__(
        self, change: Callable[[Remembered], None], now: Optional[Moment] = None, synced: bool = False
    ) -> None: ...


class TableNotes:
    """
    :param state: what is remembered now.
    """

    def __init__(self, state: Callable[[], Remembered], change: Change, clock: Callable[[], Moment]) -> None:
        self._state = state
        self._change = change
        self._clock = clock
        self._ids: Dict[str, str] = {}
        self._has_word = False

    @property
    def ours(self) -> AbstractSet[str]:
        """The ids of the members that runs have added and that have not started since."""
        return self._state().ours

    @property
    def known(self) -> Mapping[str, str]:
        """From the ids of the members to the names by which the source lists them, or did."""
        return self._state().known

    def saw(self, table: MemberTable, desired: AbstractSet[str]) -> None:
        """Record by which names the source lists the members. Once it lists one no more, only the member's own name is
        seen, of which the source has never said anything. A name that another server has by now is not the member's."""
        self._ids = {entry.name: entry.id for entry in table.entries}
        before = self.known
        known = {
            entry.id: before[entry.id]
            for entry in table.entries
            if entry.id in before and (entry.may_be or before[entry.id] not in desired)
        }
        known.update((number, name) for name, number in self._ids.items() if name in desired)
        if known != before:
            self._change(lambda state: setattr(state, "known", known))

    def added(self, ids: AbstractSet[str], unstarted: AbstractSet[str], is_over: bool) -> None:
        """Record members that runs have added.

        :param unstarted: the ids of all members that have not started.
        :param is_over: whether nothing goes on of what :meth:`intends` recorded. That is taken back in the same moment:
            a run that is stopped in between would leave a member that nobody knows.
        """
        ours = frozenset((self.ours | ids) & unstarted)

        def change(state: Remembered) -> None:
            state.ours = ours
            state.intent = None if is_over else state.intent

        if ours != self.ours or (is_over and self.has_intent):
            self._change(change)

    @property
    def has_intent(self) -> bool:
        """Whether a change is recorded that may still be carried out."""
        return self._state().intent is not None

    def intends(self, verb: str, node: str, asked: str) -> None:
        """Record a change before it is asked for: one that gets no answer may be carried out later, even after this
        process has ended."""
        self._has_word = False
        address = self._state().nodes.get(node) or ""
        intent = Intent(verb, node, asked, self._clock().seconds, self._ids.get(asked, ""), address)
        self._change(lambda state: setattr(state, "intent", intent), synced=True)

    def carried_out(self) -> None:
        """Take back what :meth:`intends` recorded, as nothing of it goes on and no member waits for its start."""
        self._change(lambda state: setattr(state, "intent", None))

    def unsettled(self, is_settled: Callable[[str], bool]) -> Optional[str]:
        """Why a change of an earlier run or stage may still be carried out; None if it cannot.

        :param is_settled: whether a member, by its id or its name, can no longer make a change that it was asked for.
        """
        intent = self._state().intent
        if not intent or self._has_word or is_settled(intent.asked_id or intent.asked):
            return None
        now = self._clock()
        return (
            f"the {intent.verb} of {intent.node}, for which {intent.asked} was asked at "
            f"{utc(now.wall - now.seconds + intent.at)}, may still be carried out: nothing else is changed until "
            f"{intent.asked} answers or is known to be dead. If you know what became of it, run the module membership "
            "once with memory_settle: true"
        )

    def settle(self, is_settled: Callable[[str], bool], table: Optional[MemberTable]) -> None:
        """Take back an intent of which nothing goes on any more. A member that it has added meanwhile is ours.

        Only for the run whose turn it is: another one may be about to make that change.
        """
        intent = self._state().intent
        if not intent or not is_settled(intent.asked_id or intent.asked):
            return
        unstarted = [entry for entry in table.entries if entry.state == UNSTARTED] if table else []
        meant = {intent.node, intent.address} - {""} if intent.verb == CONNECT else set()
        self.added(
            {entry.id for entry in unstarted if meant.intersection((entry.name, *entry.names))},
            {entry.id for entry in unstarted},
            is_over=True,
        )

    def take_word(self, for_later_runs: bool) -> None:
        """Take that of a person that nothing of an earlier change goes on."""
        if for_later_runs:
            self.carried_out()
        self._has_word = True
