# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the runs of a topology know of one another: who is missing and since when, who left, who may change it now."""

from __future__ import annotations

import contextlib
import time
from dataclasses import replace
from typing import AbstractSet, Callable, Mapping, Optional, Sequence

from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import COMPLETE, Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import PRUNED_LATELY, Absence
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import Change, MemorySeen, RunEvent
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.absence import Absences
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.evidence import Caches
from ansible_collections.selfheal.cluster.plugins.module_utils._state.change_log import changes
from ansible_collections.selfheal.cluster.plugins.module_utils._state.claims import claim
from ansible_collections.selfheal.cluster.plugins.module_utils._state.claims_index import may_be_claimed
from ansible_collections.selfheal.cluster.plugins.module_utils._state.clock import Moment, utc
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directory import (
    MemoryProblem,
    folder_of,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.intents import TableNotes
from ansible_collections.selfheal.cluster.plugins.module_utils._state.outside import Outside
from ansible_collections.selfheal.cluster.plugins.module_utils._state.schema import (
    Pause,
    Remembered,
    Verdict,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import options_of

_CHANGES = ("joined", "added", "left", "came_back")
"""The events that are changes, and not what could not be changed."""
_OUTSIDE = Outside()
_SHOWN = 20
"""Changes that are shown."""
_SHORT = "this run knows nothing of earlier ones, and later ones nothing of it: max_prune counts over it alone"
_UNWRITTEN = "until it can be used again, other runs know nothing of what this one does, and absences count anew"


class Memory:
    """
    Without a folder, and while there is a problem with it, it is that of this process alone.

    ``caches`` are those of all answers that the source gave. ``problems``: what users have to know. ``table``: what
    concerns a cluster that keeps a table of its members.

    :param folder: the topology's own.
    :param patience: seconds for which a run waits for another one that changes the cluster.
    :param outside: what it reads and writes.
    """

    def __init__(
        self,
        topology: Topology,
        folder: Optional[str] = None,
        patience: float = 0.0,
        outside: Outside = _OUTSIDE,
    ) -> None:
        self.patience = patience
        self.caches = Caches()
        self.problems: list[str] = []
        self._policy = topology.policy
        self._samples = options_of(topology.source.strategy).samples
        self._has_witness = options_of(topology.source.strategy).has_witness(topology.source.config)
        self._has_looked = False
        self._paused_until = topology.paused_until
        self._clock = outside.clock
        self._claims = outside.claims
        self._claimed: Mapping[str, str] = {}
        self.table = TableNotes(lambda: self._state, self._change, outside.clock)
        self._place = outside.file(folder, topology.name, self._warn) if folder else None
        self._file = self._place  # None while it cannot be used
        self._is_ahead = False  # of the file
        self._file_problem = ""
        self._state = Remembered(topology.name)
        try:
            self._state = (self._file.read(self._clock()) if self._file else None) or self._state
        except MemoryProblem as problem:
            self._do_without_file(problem)
        self._turn = outside.turn(folder, utc(self._clock().wall)) if folder else None

    @property
    def folder(self) -> Optional[str]:
        """The topology's own; None if nothing outlives this process."""
        return self._file.folder if self._file else None

    # --- What the source lists ---------------------------------------------------------------------------------------

    def look(self, discovery: Discovery, attempt: int = 0) -> None:
        """Record a discovery, successful or not.

        :param attempt: its number in the round. The second witness, if the source has one, is asked from 1 on.
        """
        self._has_looked = False
        is_witnessed = attempt > 0 or not self._has_witness
        now = self._clock()

        def change(state: Remembered) -> None:
            before = now.seconds if state.looks.last is None else state.looks.last
            state.began = now.seconds if state.ran is None else state.began
            state.ran = now.seconds
            state.left = {name: at for name, at in state.left.items() if name not in discovery.names}
            if discovery.status == COMPLETE:
                self._count(discovery, state, now)
            is_proof = self._proves_absence(discovery, state, now)
            claim(state, discovery, self._policy, now.seconds - before if is_proof else None, is_witnessed)

        self._change(change, now)
        self._has_looked = self._state.looks.last == now.seconds

    def _count(self, discovery: Discovery, state: Remembered, now: Moment) -> None:
        self.caches.saw(state.longest.values())
        state.longest = dict(self.caches.longest)
        absences = self._absences(state)
        absences.look(discovery, now.seconds)
        state.looks = absences.looks

    def _proves_absence(self, discovery: Discovery, state: Remembered, now: Moment) -> bool:
        """Whether the discovery counts against the nodes that it lacks."""
        return (
            discovery.status == COMPLETE
            and state.looks.last == now.seconds  # or else it may come from a cache, or is suddenly empty
            and not self._absences(state).absence(now.seconds).samples
        )

    def saw(self, observation: Observation) -> None:
        """Record who is in the cluster and who runs, right after a discovery."""
        known = self._state.known
        members, alive = (
            frozenset(observation.listed_as(name, known) for name in names)
            for names in (observation.members, observation.alive)
        )
        if self._state.looks.missing or members - self._state.looks.listed:
            self._change(lambda state: self._absences(state).saw(members, alive, self._has_looked))

    @property
    def absence(self) -> Absence:
        """What the looks so far prove."""
        now = self._clock()
        found = self._absences(self._state).absence(now.seconds)
        clock = (lambda ago: utc(now.wall - ago)) if self._file else None
        problem = "" if self._file else self._file_problem
        return replace(found, claimed=self._claimed, known=self._state.known, clock=clock, state_problem=problem)

    def may_be_claimed(self, names: AbstractSet[str]) -> bool:
        """Return False if, a few seconds ago, no other topology claimed any of these nodes."""
        return bool(self._place and names and may_be_claimed(self._place.folder, names))

    def look_for_claims(self, names: AbstractSet[str], members: AbstractSet[str]) -> bool:
        """Find out which of these nodes another topology of this cluster lists.

        :param members: all that are in the cluster.
        :returns: whether there are any.
        """
        found = [*self._claims(self._place.folder, names, members, self._clock())] if self._place and names else []
        for problem in filter(None, (one.problem for one in found)):
            self._warn(problem)
        self._claimed = {one.node: one.topology for one in found}
        return bool(self._claimed)

    def _absences(self, state: Remembered) -> Absences:
        return Absences(self._policy.absent_for_live, self.caches, self._samples, state.looks, self._policy.allow_empty)

    # --- What was changed --------------------------------------------------------------------------------------------

    @property
    def pruned_lately(self) -> frozenset[str]:
        """The nodes that were told to leave within PRUNED_LATELY."""
        since = self._clock().seconds - PRUNED_LATELY
        return frozenset(name for name, at in self._state.pruned.items() if at > since)

    def will_prune(self, names: AbstractSet[str]) -> AbstractSet[str]:
        """Record it before it is done: a run that is killed meanwhile must not be forgotten.

        :returns: those that other runs have pruned since this one read the memory. If there are any, nothing is
            recorded, since the plan did not count them.
        """
        now = self._clock()
        since = now.seconds - PRUNED_LATELY
        known = names | self._state.pruned.keys()

        def lately(state: Remembered) -> dict[str, float]:
            return {name: at for name, at in state.pruned.items() if at > since}

        def change(state: Remembered) -> None:
            state.pruned = lately(state)
            if known >= state.pruned.keys():
                state.pruned.update(dict.fromkeys(names, now.seconds))

        self._change(change, now, synced=True)
        return lately(self._state).keys() - known

    def did_not_prune(self, names: AbstractSet[str]) -> None:
        """Take back what :meth:`will_prune` recorded, as nothing came of it and nothing will."""
        if names:
            self._change(lambda state: _without(state.pruned, names))

    def back_among(self, names: AbstractSet[str]) -> Mapping[str, str]:
        """Those of the nodes that left and that the source has not listed since -> the time in words."""
        now = self._clock()
        return {name: utc(now.wall - now.seconds + at) for name, at in self._state.left.items() if name in names}

    @property
    def verdict(self) -> Optional[str]:
        """That of the last run that could change something."""
        return self._state.verdict.word if self._state.verdict else None

    def run_ended(self, verdict: Optional[str], members: Sequence[str], events: Sequence[RunEvent]) -> None:
        """Record how a run that could change something ended.

        :param events: those of the run.
        """
        now = self._clock()
        made = [event for event in events if event["event"] in _CHANGES]

        def change(state: Remembered) -> None:
            state.ran = now.seconds
            state.members = list(members) or state.members
            state.left.update({event["node"] or "": now.seconds for event in events if event["event"] == "left"})
            if made:
                state.changed = now.seconds
            if verdict:
                state.verdict = Verdict(verdict, now.seconds)

        self._change(change, now)
        if self._file and made:
            self._file.add_changes(made)

    @property
    def paused(self) -> Optional[str]:
        """Why nothing may be changed now, as of the last look or change; None if it may."""
        pauses = [Pause(self._paused_until, "paused_until")] if self._paused_until else []
        pauses += [self._state.pause] if self._state.pause else []
        last = max(pauses, default=None)
        if not last or last.until <= self._clock().wall:
            return None
        return f"nothing is changed before {utc(last.until)} ({', '.join(filter(None, (last.why, last.by)))})"

    @property
    def has_pause(self) -> bool:
        """Whether a pause is written in it, which may be over."""
        return self._state.pause is not None

    def paused_meanwhile(self) -> Optional[str]:
        """The same, as of now."""
        with contextlib.suppress(MemoryProblem):  # which the next change tells
            found = self._place.read(self._clock()) if self._place else None
            if found:
                self._state.pause = found.pause
        return self.paused

    def pause(self, pause: Optional[Pause]) -> None:
        """Let no run change anything for a time, or end that.

        :raises MemoryProblem: there is nothing in which later runs would find it.
        """

        def change(state: Remembered) -> None:
            state.pause = pause

        if self._file:
            self._change(change, synced=True)
        if not self._file:
            raise MemoryProblem("; ".join(self.problems) or "memory: this topology has none")

    # --- What users see ----------------------------------------------------------------------------------------------

    def seen(self, members: Sequence[str]) -> MemorySeen:
        """
        :param members: all that are in the cluster.
        """
        now = self._clock()

        def at(seconds: float) -> str:
            return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(now.wall - now.seconds + seconds))

        missing = self._state.looks.missing
        return {
            "folder": self.folder,
            "missing": {name: at(missing[name].since) for name in members if name in missing},
            "paused": self.paused,
            "changed": None if self._state.changed is None else at(self._state.changed),
        }

    def changes(self) -> Sequence[Change]:
        """The last changes of all runs."""
        return changes(self._file.folder, _SHOWN) if self._file else ()

    def holder(self) -> Optional[str]:
        """Which run changes this cluster now, if any."""
        try:
            return self._turn.holder() if self._turn else None
        except MemoryProblem:
            return None

    # --- Whose turn it is --------------------------------------------------------------------------------------------

    def reads_cluster(self) -> None:
        """Note that the cluster is read now, for :attr:`is_outdated`. A file that could not be used is tried again."""
        self._file = self._place
        with contextlib.suppress(MemoryProblem):  # which the next turn tells
            if self._turn:
                self._turn.look()

    @property
    def is_outdated(self) -> bool:
        """Whether another run may have changed the cluster between the last reading of it and our turn."""
        return self._turn is not None and self._turn.was_anothers

    async def take_turn(self) -> Optional[str]:
        """Wait until no other run changes this cluster, but no longer than ``patience``.

        :returns: None once it is our turn, or else whose it is.
        """
        if not self._turn:
            return None
        try:
            return await self._turn.take(self.patience)
        except MemoryProblem as problem:
            self._warn(f"{problem}; two runs may change this cluster at the same time")
            return None

    def end_turn(self) -> None:
        if self._turn:
            self._turn.end()

    # -----------------------------------------------------------------------------------------------------------------

    def _change(self, change: Callable[[Remembered], None], now: Optional[Moment] = None, synced: bool = False) -> None:
        now = now or self._clock()
        own = self._state

        def catch_up(state: Remembered) -> None:
            if self._is_ahead:
                state.catch_up(own)
            change(state)

        if self._file:
            try:
                self._state = self._file.update(catch_up, now, synced)
                self._is_ahead = False
                return
            except MemoryProblem as problem:
                self._do_without_file(problem)
        change(self._state)
        self._is_ahead = True

    def _do_without_file(self, problem: MemoryProblem) -> None:
        """Go on with what the file says, if it can be read at least, and with what it lacks."""
        self._warn(f"{problem}; {_UNWRITTEN}")
        self._file = None
        self._file_problem = f"the removal cannot be recorded, so it waits until this is fixed: {problem}"
        found = None
        with contextlib.suppress(MemoryProblem):
            found = self._place.read(self._clock()) if self._place else None
        if not self._is_ahead:
            # Looks that no later run can correct must not be believed.
            self._state = found or self._state
            self._state.forget_looks()
        elif found:
            found.catch_up(self._state)
            found.looks = self._state.looks
            self._state = found

    def take_problems(self) -> Sequence[str]:
        """Those since the last time, and again those that last."""
        found = list(self.problems)
        if self._place:
            self.problems.clear()
        return found

    def _warn(self, text: str) -> None:
        if text not in self.problems:
            self.problems.append(text)


def memory_of(topology: Topology, given: Optional[str], patience: float = 0.0, outside: Outside = _OUTSIDE) -> Memory:
    """The memory of the topology's runs. One that cannot be used keeps no run from starting.

    :param given: the option ``memory``.
    """
    try:
        return Memory(topology, folder_of(given, topology), patience, outside)
    except MemoryProblem as problem:
        memory = Memory(topology, outside=outside)
        memory.problems.append(f"{problem}; {_SHORT}")
        return memory


def _without(entries: dict[str, float], names: AbstractSet[str]) -> None:
    for name in names:
        entries.pop(name, None)
