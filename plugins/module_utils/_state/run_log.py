# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores the history of earlier runs: the last verdict, the nodes that left the cluster, and a log of changes.

The log is the file ``changes.jsonl``, with one line per change.
"""

from __future__ import annotations

import json
import os
import socket
import time
from typing import AbstractSet, Any, Iterator, Optional, Sequence, cast

from .._model.results import PastChange, RunEvent
from .clock import format_utc, iso_time
from .private_files import open_private, replace_file
from .schema import LastVerdict, State
from .store import StateStore

_FILE_NAME = "changes.jsonl"
_MAX_BYTES = 256 * 1024
"""When the file exceeds this size, its older half is dropped."""
_RETENTION_DAYS = 30
_MAX_SHOWN = 20
_CHANGE_EVENTS = ("joined", "added", "left", "came_back")
"""The events that are changes, as opposed to failures and refusals."""


class RunLog:
    def __init__(self, store: StateStore) -> None:
        self._store = store

    @property
    def verdict(self) -> Optional[str]:
        """The cluster's health verdict from the last run that was not read-only."""
        last = self._store.state.verdict
        return last.word if last else None

    def last_change_time(self) -> Optional[str]:
        changed = self._store.state.changed
        return None if changed is None else iso_time(self._store.clock().to_unix_time(changed))

    def departure_times(self, names: AbstractSet[str]) -> dict[str, str]:
        """Return when each of these nodes left the cluster. Nodes that were discovered again since then are omitted."""
        now = self._store.clock()
        return {name: format_utc(now.to_unix_time(at)) for name, at in self._store.state.left.items() if name in names}

    def read_recent_changes(self) -> list[PastChange]:
        """Return the newest changes of the last _RETENTION_DAYS days, skipping damaged lines."""
        if not self._store.file:
            return []
        try:
            with open(os.path.join(self._store.file.folder, _FILE_NAME), "rb") as file:
                return list(_read_changes(file.read(2 * _MAX_BYTES).splitlines()))[-_MAX_SHOWN:]
        except OSError:
            return []

    def record_run(self, verdict: Optional[str], members: Sequence[str], events: Sequence[RunEvent]) -> None:
        """Store the verdict and the changes of a finished run. Read-only runs are not recorded."""
        now = self._store.clock()
        made = [event for event in events if event["event"] in _CHANGE_EVENTS]

        def store_run_summary(state: State) -> None:
            state.ran = now.seconds
            state.members = list(members) or state.members
            state.left.update({event["node"] or "": now.seconds for event in events if event["event"] == "left"})
            if made:
                state.changed = now.seconds
            if verdict:
                state.verdict = LastVerdict(verdict, now.seconds)

        self._store.update(store_run_summary, now)
        if self._store.file and made:
            self._store.file.write_history(lambda folder: _append_events(folder, made))


def _read_changes(lines: Sequence[bytes]) -> Iterator[PastChange]:
    oldest = iso_time(time.time() - _RETENTION_DAYS * 86400)
    for line in lines:
        try:
            change = json.loads(line)
        except (ValueError, RecursionError):
            continue
        if isinstance(change, dict) and str(change.get("time", "")) >= oldest:
            shown: dict[str, Any] = {key: change.get(key) for key in PastChange.__annotations__}
            yield cast(PastChange, shown)


def _append_events(folder: str, events: Sequence[RunEvent]) -> None:
    """Append membership events to ``changes.jsonl``, each with the current time, PID and host name.

    :raises OSError: the file cannot be written.
    """
    run = {"time": iso_time(time.time()), "run": f"{os.getpid()}@{socket.gethostname()}"}
    lines = "".join(json.dumps({**run, **event}, separators=(",", ":")) + "\n" for event in events).encode()
    path = os.path.join(folder, _FILE_NAME)
    file = open_private(path)
    try:
        size = os.fstat(file).st_size
        if size <= _MAX_BYTES:
            os.pwrite(file, lines, size)
            return
        newer_half = os.pread(file, size, size // 2).partition(b"\n")[2]
    finally:
        os.close(file)
    replace_file(path, newer_half + lines)
