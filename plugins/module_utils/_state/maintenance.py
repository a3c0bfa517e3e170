# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The records of the members that are in maintenance."""

from __future__ import annotations

import os
import socket
from typing import Mapping, Optional

from .._model.member_table import MemberTable
from .clock import format_utc
from .directory import StateError
from .schema import MaintenanceRecord, State
from .store import StateStore


class MaintenanceRecords:
    def __init__(self, store: StateStore) -> None:
        self._store = store

    def unexpired_records(self, table: Optional[MemberTable] = None) -> dict[str, MaintenanceRecord]:
        """Return the maintenance records that have not expired, keyed by each member's current name.

        Members of a member table are matched by ID, because their names can change when the source stops listing them.
        """
        stored = self._store.state.maintenance
        if not stored:
            return {}
        now = self._store.clock().wall
        names = {entry.id: entry.name for entry in table.entries} if table else {}
        return {names.get(record.id, name): record for name, record in stored.items() if record.until > now}

    def describe_members(self, table: Optional[MemberTable]) -> Mapping[str, str]:
        """Return a message for each member that is in maintenance."""
        return {
            name: (
                f"{name} is in maintenance until {format_utc(record.until)} at the latest. To end it earlier, run "
                "selfheal.cluster.maintenance for that member with state: absent"
            )
            for name, record in self.unexpired_records(table).items()
        }

    def reload_records(self) -> None:
        """Load the records that other runs have written."""
        stored = self._store.read_latest_state()
        if stored:
            self._store.state = stored

    def store_or_delete_record(self, name: str, member_id: str, record: Optional[MaintenanceRecord]) -> None:
        """Store a member's maintenance record, or delete it if None is given. Also reset the member's absence timer.

        :raises StateError: the state file cannot be written, so other runs would not see the change.
        """
        now = self._store.clock().wall

        def replace_member_maintenance_record(state: State) -> None:
            state.maintenance = {
                other: kept
                for other, kept in state.maintenance.items()
                if kept.until > now and other != name and not (member_id and kept.id == member_id)
            }
            if record:
                state.maintenance[name] = record
            state.polls.missing.pop(state.known.get(member_id, name), None)

        self._store.reenable_state_file()
        has_file = self._store.file is not None
        self._store.update(replace_member_maintenance_record, synced=True)
        if has_file and not self._store.file:
            raise StateError(f"the maintenance of {name} cannot be recorded: {self._store.file_problem}")


def source_names_in_maintenance(state: State, now: float) -> frozenset[str]:
    """Return the discovery source's names for the members that are in maintenance at the given Unix time."""
    return frozenset(state.known.get(one.id, name) for name, one in state.maintenance.items() if one.until > now)


def process_identity(pid: int) -> str:
    """Return an identifier for a process: its PID, start time and host. The start time guards against PID reuse."""
    return f"{pid}:{_process_start_time(pid)}@{socket.gethostname()}"


def pid_if_still_running(holder: str) -> Optional[int]:
    """Return the PID from a stored process identity, if that process is still running on this host."""
    pid = holder.partition(":")[0]
    if not pid.isdecimal() or holder != process_identity(int(pid)):
        return None
    try:
        os.kill(int(pid), 0)
    except (OSError, OverflowError):
        return None
    return int(pid)


def _process_start_time(pid: int) -> str:
    """Return when a process started, in clock ticks. It is empty for a zombie, and on systems without /proc."""
    try:
        with open(f"/proc/{pid}/stat", "rb") as file:
            fields = file.read().rpartition(b")")[2].decode().split()
    except OSError:
        return ""
    return "" if fields[0] == "Z" else fields[19]
