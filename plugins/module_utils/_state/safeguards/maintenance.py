# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The records of the members that are in maintenance."""

import hashlib
import os
from collections.abc import Mapping, Sequence

from ..._io.awx_job import NAME_PREFIX
from ..._model.findings import Refusal
from ..._model.member_table import RUNS, MemberTable
from ..._model.names import abbreviate_names
from ..._model.nodes import Node, pod_of_node
from ..document.clock import now as local_time
from ..document.records import MaintenanceRecord
from ..document.schema import State
from ..storage.backend import StateError
from ..storage.jobs import controller_name
from ..storage.store import StateStore
lazy from ..._io.process import is_process_running

RUNNING, STOPPED = "running", "stopped"
"""The values of ``MaintenanceRecord.rolling``."""


class MaintenanceRecords:
    def __init__(self, store: StateStore) -> None:
        self._store = store
        self.may_be_outdated = False

    def unexpired_records(
        self, table: MemberTable | None = None, nodes: Sequence[Node] = ()
    ) -> dict[str, MaintenanceRecord]:
        """Return the maintenance records that have not expired, keyed by each member's current name.

        :param nodes: the nodes in the source, which may include a member that has returned under another name or ID.
        """
        stored = self._store.state.maintenance
        if not stored:
            return {}
        now = self._store.clock().wall
        return key_by_current_name([record for record in stored.values() if record.until > now], table, nodes)

    def find_refusals(self, table: MemberTable | None, nodes: Sequence[Node] = ()) -> Mapping[str, Refusal]:
        """Return a refusal for each member that is in maintenance, and can return from it."""
        lost = self._records_of_lost_members(table)
        return {
            name: Refusal.from_template("state.maintenance", member=name, until=record.until)
            for name, record in self.unexpired_records(table, nodes).items()
            if record not in lost
        }

    def end_for_lost_members(self, table: MemberTable | None) -> bool:
        """Delete the records that would keep a lost member from being replaced. Return True if any were deleted."""
        lost = self._records_of_lost_members(table)

        def delete(state: State) -> None:
            state.maintenance = {name: one for name, one in state.maintenance.items() if one not in lost}

        if lost:
            self._store.update(delete)
        return bool(lost) and not self._store.is_unusable  # the next round would read the records again

    def _records_of_lost_members(self, table: MemberTable | None) -> list[MaintenanceRecord]:
        """Return the records that a failed rolling restart has left for members whose data is declared lost."""
        ids = {entry.id for entry in table.entries if entry.lost and entry.state != RUNS} if table else ()
        return [one for one in self._store.state.maintenance.values() if one.id in ids and is_abandoned(one)]

    def reload_records(self) -> None:
        """Load the records that other runs have written, or set ``may_be_outdated``."""
        stored = self._store.read_latest_state()
        self.may_be_outdated = self._store.has_missed_updates
        if stored:
            self._store.state = stored

    def abandon_records(self, holder: str, tasks_changed: bool = False, is_machine: bool = False) -> None:
        """Store that a rolling restart has given up, and which restarts are due. Its members stay in maintenance."""

        def abandon(state: State) -> None:
            own = {}
            for name, one in state.maintenance.items():
                if one.holder == holder:
                    is_due = one.is_restart_due or (tasks_changed and (is_machine or name == one.called))
                    own[name] = one._replace(rolling=STOPPED, is_restart_due=is_due)
            state.maintenance = {**state.maintenance, **own}

        self._store.update_or_fail(abandon)

    def replace_records(self, old: Sequence[MaintenanceRecord], new: Sequence[MaintenanceRecord] = ()) -> None:
        """Delete and store maintenance records in one write, and reset the absence timers of their members.

        :raises StateError: the state cannot be written, so other runs would not see the change.
        """
        now, names = self._store.clock().wall, {record.name for record in (*old, *new)}

        def replace_maintenance_records(state: State) -> None:
            kept = {name: one for name, one in state.maintenance.items() if one.until > now and name not in names}
            state.maintenance = {**kept, **{record.name: record for record in new}}
            state.maintained |= names.intersection(state.roster or ()).difference(state.maintenance)
            for record in (*old, *new):
                state.polls.missing.pop(state.known_nodes.source_names.get(record.id, record.name), None)

        self._store.retry_backend()
        has_backend = self._store.backend is not None
        self._store.update(replace_maintenance_records, synced=True)
        if has_backend and not self._store.backend:
            raise StateError(f"the maintenance of {abbreviate_names(names)} cannot be recorded: {self._store.problem}")


def key_by_current_name(
    records: Sequence[MaintenanceRecord], table: MemberTable | None, nodes: Sequence[Node]
) -> dict[str, MaintenanceRecord]:
    """Return the records under the names that their members have now.

    A member of a table is found by its ID, because its name can change when the source stops listing it. A node of a
    mesh may return under another name, and an empty node may replace a member of a shard.
    """
    names = {entry.id: entry.name for entry in table.entries} if table else {}
    running = table.running_member_names if table else frozenset()
    listed = {node.name for node in nodes}
    found: dict[str, MaintenanceRecord] = {}
    for record in sorted(records, key=lambda one: (names.get(one.id) not in running, one.name)):
        name = names.get(record.id, record.name)
        if name not in listed and name not in running and (not table or table.fails_over):
            free = [node for node in nodes if node.name not in found]
            name = _find_successor(record, free, bool(table)) or name
        found[name] = record
    return found


def is_abandoned(record: MaintenanceRecord) -> bool:
    """Return True if a rolling restart has given up on the member, or has ended on this host without it.

    Any other maintenance may be meant to outlast its play.
    """
    return record.rolling == STOPPED or (record.rolling == RUNNING and _has_process_ended(record.holder))


def _has_process_ended(holder: str) -> bool:
    """Return True if a process of this host is known to have ended. A service may not see other users' processes."""
    pid = holder.partition(":")[0]
    if not (pid.isdecimal() and is_process_on_this_host(holder)):
        return False
    if is_process_running(int(pid)) is False:
        return True
    return os.access(f"/proc/{pid}/stat", os.R_OK) and process_identity(int(pid)) != holder


def _find_successor(record: MaintenanceRecord, nodes: Sequence[Node], is_sharded: bool) -> str | None:
    """Return the listed node that has taken the place of a member that is gone.

    The node has the member's pod or name, or else is new in the source. A new node on another host counts only where
    members are interchangeable: for pods, and for the replicas of a shard.
    """
    new = [node.name for node in nodes if record.listed is not None and node.name not in record.listed]
    candidates = (
        [node.name for node in nodes if record.pod and pod_of_node(node) == record.pod],
        [node.name for node in nodes if node.name == record.name],
        [name for name in new if name.rpartition("@")[2] == record.name.rpartition("@")[2]],
        new if record.pod or is_sharded else [],
    )
    return next((min(names) for names in candidates if names), None)


def process_identity(pid: int) -> str:
    """Return an identifier for a process that is unique among controllers. The start time guards against PID reuse."""
    return f"{pid}:{_process_start_time(pid)}@{_identify_host()}"


def is_process_on_this_host(holder: str) -> bool:
    """Return True if this process can check whether the process with a stored identity is still running."""
    return holder.partition("@")[2] == _identify_host()


def describe_other_controller(holder: str) -> str:
    """Return the words for the run with a stored identity, which is not on this host."""
    controller = holder.partition("@")[2].rpartition("/")[0]
    return controller if controller.startswith(NAME_PREFIX) else f"a run on another controller ({holder})"


def pid_if_still_running(holder: str) -> int | None:
    """Return the PID from a stored process identity, if that process is still running on this host."""
    pid = holder.partition(":")[0]
    if not pid.isdecimal() or process_identity(int(pid)) != holder:
        return None
    return int(pid) if is_process_running(int(pid)) else None


def _identify_host() -> str:
    """Return the controller's name, and a digest that differs between containers and machines of the same name."""
    try:
        processes = os.stat("/proc/self/ns/pid").st_ino
    except OSError:
        processes = 0
    return f"{controller_name()}/{hashlib.sha256(f'{local_time().boot} {processes}'.encode()).hexdigest()[:8]}"


def _process_start_time(pid: int) -> str:
    """Return when a process started, in clock ticks. It is empty for a zombie, and on systems without /proc."""
    try:
        with open(f"/proc/{pid}/stat", "rb") as file:
            fields = file.read().rpartition(b")")[2].decode().split()
    except OSError:
        return ""
    return "" if fields[0] == "Z" else fields[19]
