# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A memory for a run that is made again from its beginning, once for each of its steps."""

from __future__ import annotations

from typing import AbstractSet, Any, Callable, Iterator, Optional, Sequence, TypeVar, cast

from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import RunEvent
from ansible_collections.selfheal.cluster.plugins.module_utils._state import clock as moment
from ansible_collections.selfheal.cluster.plugins.module_utils._state.claims import Claim, claims
from ansible_collections.selfheal.cluster.plugins.module_utils._state.clock import Moment
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directory import MemoryProblem
from ansible_collections.selfheal.cluster.plugins.module_utils._state.lock import Turn
from ansible_collections.selfheal.cluster.plugins.module_utils._state.outside import Outside
from ansible_collections.selfheal.cluster.plugins.module_utils._state.schema import (
    Remembered,
    decoded,
    encoded,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.store import StateFile

T = TypeVar("T")


class Replay:
    """What the run learns and does outside happens once. Made again, the run learns the same and does nothing.

    ``learned``: all that it has learned, as JSON has it.

    :param learned: by the steps before.
    """

    def __init__(self, learned: Sequence[Any]) -> None:
        self.learned = list(learned)
        self._next = 0
        self._end: Optional[Exception] = None

    def ends_with(self, error: Exception) -> None:
        """Raise it wherever the run goes on, because its next step has to be made first."""
        self._end = error

    def once(self, learn: Callable[[], T]) -> T:
        if self._end:
            raise self._end
        if self._next == len(self.learned):
            self.learned.append(learn())
        self._next += 1
        known: T = self.learned[self._next - 1]
        return known

    def outside(self) -> Outside:
        return Outside(clock=self._clock, file=self._file, turn=self._turn, claims=self._claims)

    def _clock(self) -> Moment:
        known: Any = self.once(lambda: [*moment.now()])
        return Moment(*known)

    def _file(self, folder: str, topology: str, warn: Callable[[str], None]) -> ReplayedFile:
        return ReplayedFile(self, folder, topology, warn)

    def _turn(self, folder: str, began: str) -> ReplayedTurn:
        return ReplayedTurn(self, folder, began)

    def _claims(self, folder: str, names: AbstractSet[str], members: AbstractSet[str], now: Moment) -> Iterator[Claim]:
        return (Claim(*claim) for claim in self.once(lambda: [*claims(folder, names, members, now)]))


class ReplayedTurn(Turn):
    """It cannot be held over the steps, each of which has a process of its own. A run that holds it is seen."""

    def __init__(self, replay: Replay, folder: str, began: str) -> None:
        super().__init__(folder, began)
        self._replay = replay

    def look(self) -> None:
        """What another run has changed since is seen in the memory."""

    async def take(self, patience: float) -> Optional[str]:
        return self.holder()

    def holder(self) -> Optional[str]:
        return self._replay.once(super().holder)


class ReplayedFile:
    """A :class:`StateFile` that is read and written once."""

    def __init__(self, replay: Replay, folder: str, topology: str, warn: Callable[[str], None]) -> None:
        self.folder = folder
        self._replay = replay
        self._warn = warn
        self._told: list[str] = []
        self._file = StateFile(folder, topology, self._told.append)

    def read(self, now: Moment) -> Optional[Remembered]:
        return self._state(lambda: self._file.read(now), now)

    def update(self, change: Callable[[Remembered], None], now: Moment, synced: bool) -> Remembered:
        return cast(Remembered, self._state(lambda: self._file.update(change, now, synced), now))

    def add_changes(self, events: Sequence[RunEvent]) -> None:
        self._replay.once(lambda: self._file.add_changes(events))

    def _state(self, work: Callable[[], Optional[Remembered]], now: Moment) -> Optional[Remembered]:
        def learn() -> dict[str, Any]:
            self._told.clear()
            try:
                state = work()
            except MemoryProblem as problem:
                return {"problem": str(problem), "told": [*self._told]}
            return {"state": encoded(state, now).decode() if state else None, "told": [*self._told]}

        known = self._replay.once(learn)
        for text in known["told"]:
            self._warn(text)
        if "problem" in known:
            raise MemoryProblem(known["problem"])
        return decoded(known["state"].encode(), now) if known["state"] else None
