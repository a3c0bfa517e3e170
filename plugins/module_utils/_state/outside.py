# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""All that a memory reads and writes, so that others can stand in for it."""

from __future__ import annotations

from typing import AbstractSet, Callable, Iterable, NamedTuple, Optional, Protocol, Sequence

from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import RunEvent
from ansible_collections.selfheal.cluster.plugins.module_utils._state import clock as moment
from ansible_collections.selfheal.cluster.plugins.module_utils._state.claims import Claim, claims
from ansible_collections.selfheal.cluster.plugins.module_utils._state.clock import Moment
from ansible_collections.selfheal.cluster.plugins.module_utils._state.lock import Turn
from ansible_collections.selfheal.cluster.plugins.module_utils._state.schema import Remembered
from ansible_collections.selfheal.cluster.plugins.module_utils._state.store import StateFile


class File(Protocol):
    """See :class:`StateFile`."""

    folder: str

    def read(self, now: Moment) -> Optional[Remembered]: ...

    def update(self, change: Callable[[Remembered], None], now: Moment, synced: bool) -> Remembered: ...

    def add_changes(self, events: Sequence[RunEvent]) -> None: ...


class Outside(NamedTuple):
    """``file``: takes the topology's folder, its name, and what warns. ``turn``: takes the folder and the time in
    words."""

    clock: Callable[[], Moment] = moment.now
    file: Callable[[str, str, Callable[[str], None]], File] = StateFile
    turn: Callable[[str, str], Turn] = Turn
    claims: Callable[[str, AbstractSet[str], AbstractSet[str], Moment], Iterable[Claim]] = claims
