# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts or ends a pause so that every run known to change the cluster sees it, or else fails before any change."""

import os
import shlex
from contextlib import suppress
from pathlib import Path

from ..storage import schedules
from ..storage.backend import StateBackend, StateError
from ..storage.location import link_paused_state, may_run_topology
from ..storage.namesakes import have_common_node
from ..storage.private_files import replace_file
from ..storage.records import Pause, PausedCluster
from ..storage.schema import State, encode_state
from ..storage.store import StateStore
from .definitions import defines_topology
from .other_pauses import StoredPause, has_same_origin
from .pause import PauseSwitch, describe_pause

_USE_FILE = "or set paused_until in the topology and install the schedule again"


class PauseChange:
    """A checked change of a cluster's pause. Creating it changes nothing.

    ``schedules``: the schedules on this host that get a notice of the new pause.
    ``remaining``: the pause of another topology with the same nodes, which applies to this one too.
    :raises StateError: a run would miss the change, or the stored pause is another cluster's.
    """

    def __init__(self, switch: PauseSwitch, store: StateStore, backend: StateBackend, pause: Pause | None) -> None:
        self._switch, self._store, self._backend, self._pause = switch, store, backend, pause
        self._cluster, now = switch.cluster, store.clock()
        others = switch.list_other_pauses(now)
        self._seen = switch.describe_cluster(self._cluster.nodes)
        if store.state.pause and store.state.pause.until > now.wall:
            self._check_owner(store.state.pause, store.state.paused_cluster)
        if not self._cluster.nodes:  # the source fails
            self._seen = switch.describe_cluster(store.state.nodes)
        own = {str(schedules.notice_path(name, backend.location)) for name in schedules.list_schedules()}
        same = [one for one in others if one.location in own or switch.applies(one, self._seen)]
        self._replaced = [one for one in same if one.location in own or self._may_replace(one.state)]
        self.remaining = max((switch.name_pause(one) for one in same if one not in self._replaced), default=None)
        self.is_needed = bool(pause or store.state.pause or self._replaced)
        for one in self._replaced:
            if not (one.group and one.group.is_remote):
                _check_access(Path(one.location) if one.group else Path(one.location).parent, one.pause)
        self.schedules = [name for name in schedules.list_schedules() if pause and self._needs_notice(name)]
        if pause and store.state.scheduled is None:
            self._check_other_places()

    def apply(self) -> None:
        """Store the new pause everywhere before the earlier ones are deleted, so that no run finds a gap."""
        self._switch.set_or_clear_pause(self._pause, self._pause and self._seen.listed)
        if not self._backend.is_remote:
            link_paused_state(self._backend.location, bool(self._pause))
        notices = [schedules.notice_path(name, self._backend.location) for name in self.schedules]
        notice = State(self._seen.topology, pause=self._pause, paused_cluster=self._seen.listed)
        try:
            for path in notices:
                owner = path.parent.stat().st_uid
                content = encode_state(notice, self._store.clock())
                replace_file(str(path), content, True, None if owner == os.geteuid() else owner, mode=0o644)
            for one in self._replaced:
                if Path(one.location) not in notices:
                    _delete_pause(one)
        except OSError as error:
            raise StateError(f"not all runs see the change, because {error.filename}: {error.strerror}") from error

    def _check_owner(self, pause: Pause, paused: PausedCluster | None) -> None:
        """Protect the pause of another cluster that has the same state, as in a shared Kubernetes namespace."""
        own = self._seen.listed
        if not paused or not paused.nodes or have_common_node(own.nodes, paused.nodes):
            return
        if not has_same_origin(self._seen, paused, paused.label == own.label):
            raise StateError(
                f"the state in {self._backend.location} has a pause that was set for other nodes"
                f"{f', with {paused.label}' if paused.label else ''}: {describe_pause(pause)}. It was not changed. If "
                "this is the same cluster, use the topology that set the pause. If not, give the topologies "
                "different names, or different places in memory"
            )

    def _may_replace(self, other: State) -> bool:
        """Return True for a pause of this topology, also from before it was renamed."""
        paused, own = other.paused_cluster, self._seen.listed
        if other.topology != self._seen.topology:
            return bool(paused and own.file == paused.file and defines_topology(own.file, other.topology) is False)
        # Without nodes, a pause applies to all topologies of its name.
        return not paused or bool(paused.nodes or other.nodes) or paused.label == own.label

    def _needs_notice(self, schedule: str) -> bool:
        """Return True if a schedule on this host, or another user of that host, can only see the pause in a notice."""
        is_in_schedule = self._backend.group in schedules.list_state_directories(schedule)
        is_shared = self._store.state.scheduled is not None
        record = schedules.read_public_record(schedule)
        may_run = may_run_topology(schedule, self._seen.topology) or (record and self._may_be_renamed(record))
        if not may_run or (is_shared and self._backend.is_remote):
            return False
        subject = f"{schedules.describe_local_schedule(schedule)} would not see the pause"
        if not record:
            if is_shared:
                return False
            raise StateError(
                f"{subject}, if it runs this topology, because it has another state. Run the playbook as root with the "
                f"cluster file in {schedules.SCHEDULES}/{schedule}, or install the schedule again first"
            )
        if os.access(schedules.notice_directory(schedule), os.W_OK):
            return True
        if is_shared or is_in_schedule:
            return False
        raise StateError(
            f"{subject}, because this user cannot write to its state. Run the playbook as root or as the schedule's "
            f"user, {_USE_FILE}. If the schedule manages another cluster, give the topologies different names"
        )

    def _may_be_renamed(self, record: schedules.ScheduleRecord) -> bool:
        """Return True if the schedule has a topology that was in this cluster file and no longer is."""
        is_missing = (defines_topology(self._cluster.file, name) is False for name in record.topologies)
        return self._cluster.label in record.files and any(is_missing)

    def _check_other_places(self) -> None:
        for path, record in schedules.list_records_of_other_places():
            has_topology = self._seen.topology in record.topologies and self._cluster.label in ("", *record.files)
            if has_topology or (self._may_be_renamed(record) and not self._backend.is_remote):
                raise StateError(
                    f"the schedule {record.name!r} ({record.place}) would not see the pause, because it has another "
                    f"state. Pause it there, {_USE_FILE}. To share pauses from now on, install it with memory: "
                    f"kubernetes://NAMESPACE in the topology. If it no longer exists, run `rm {shlex.quote(str(path))}`"
                )


def _check_access(directory: Path, pause: Pause) -> None:
    if not os.access(directory, os.W_OK):
        raise StateError(
            f"the pause was not changed, because this user cannot write to {directory}, which has it: "
            f"{describe_pause(pause)}. Run the playbook as root or as the owner of that directory"
        )


def _delete_pause(stored: StoredPause) -> None:
    if not stored.group:
        with suppress(FileNotFoundError):
            os.unlink(stored.location)
        return

    def clear(state: State) -> None:
        state.pause = state.paused_cluster = None

    backend = stored.group.open_other(stored.location, stored.state.topology)
    backend.warn = lambda _finding: None
    backend.update(clear, backend.clock(), synced=True)
