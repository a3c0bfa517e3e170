# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts or ends a pause so that every run known to change the cluster sees it, or else fails before any change."""

import os
import shlex
from contextlib import suppress
from pathlib import Path

from ..directories.private_files import replace_file
from ..document.records import Pause, PausedCluster
from ..document.schema import State, encode_state
from ..identity import schedules
from ..identity.definitions import defines_topology
from ..identity.sameness import ClusterDescription, Likeness, compare_clusters
from ..places.known_schedules import KnownSchedule, find_schedules_elsewhere, find_schedules_here
from ..places.location import link_paused_state
from ..storage.backend import StateBackend, StateError
from ..storage.store import StateStore
from .other_pauses import StoredPause, describe_paused_cluster
from .pause import PauseSwitch, describe_pause

_USE_FILE = "or set paused_until in the topology and install the schedule again"


class PauseChange:
    """A checked change of a cluster's pause. Creating it changes nothing.

    ``reached``: the schedules on this host that may manage the cluster, each with its best likeness.
    ``schedules``: the names of the reached schedules that get a notice of the new pause.
    ``earlier``: the longest pause in force that the change replaces or ends.
    ``remaining``: the pause of another topology with the same nodes, which applies to this one too.
    :raises StateError: a run would miss the change, or the stored pause is another cluster's.
    """

    def __init__(self, switch: PauseSwitch, store: StateStore, backend: StateBackend, pause: Pause | None) -> None:
        if pause and (unrecorded := schedules.list_unrecorded_schedules()):
            subject = schedules.describe_local_schedule(unrecorded[0])
            raise StateError(f"{subject} may not see the pause. It {schedules.UNRECORDED}. {schedules.REINSTALL}")
        self._switch, self._store, self._backend, self._pause = switch, store, backend, pause
        self._cluster, now = switch.cluster, store.clock()
        others = switch.list_other_pauses(now)
        self._seen = self._cluster.describe(self._cluster.nodes)
        if store.state.pause and store.state.pause.until > now.wall:
            self._check_owner(store.state.pause, store.state.paused_cluster)
        if not self._cluster.nodes:  # the source fails
            self._seen = self._seen._replace(nodes=store.state.nodes)
        here = sorted(find_schedules_here(self._cluster, self._seen), key=lambda one: one.likeness)
        self.reached = {one.name: one for one in here if one.may_be_same}
        self._others = {one.name for one in here} - self.reached.keys()
        own = {str(schedules.notice_path(name, backend.location)) for name in schedules.list_schedules()}
        same = [one for one in others if one.location in own or switch.compare(one, self._seen) >= Likeness.UNKNOWN]
        self._replaced = [one for one in same if one.location in own or self._may_replace(one)]
        self.remaining = max((switch.name_pause(one) for one in same if one not in self._replaced), default=None)
        replaced = (store.state.pause, *(one.pause for one in self._replaced))
        self.earlier = max((one for one in replaced if one and one.until > now.wall), default=None)
        self.is_needed = bool(pause or store.state.pause or self._replaced)
        for one in self._replaced:
            if not (one.group and one.group.is_remote):
                _check_access(Path(one.location) if one.group else Path(one.location).parent, one.pause)
        self.schedules = [name for name, one in sorted(self.reached.items()) if pause and self._needs_notice(one)]
        if pause and store.state.scheduled is None:
            self._check_other_places()

    def apply(self) -> None:
        """Store the new pause everywhere before the earlier ones are deleted, so that no run finds a gap."""
        paused = self._seen.to_paused_cluster()
        self._switch.set_or_clear_pause(self._pause, self._pause and paused)
        if not self._backend.is_remote:
            link_paused_state(self._backend.location, bool(self._pause))
        notices = [
            schedules.notice_path(name, self._backend.location) for name in (*self.schedules, *self._list_bystanders())
        ]
        notice = State(self._seen.topology, pause=self._pause, paused_cluster=paused)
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

    def is_certain_to_reach(self, schedule: KnownSchedule) -> bool:
        """Return False if the schedule's runs may not recognise the pause. They do not have this cluster file."""
        is_in_schedule = self._backend.group in schedules.list_state_directories(schedule.name)
        own = self._seen._replace(file="", label="")
        return is_in_schedule or compare_clusters(own, schedule.cluster) is Likeness.SAME

    def _check_owner(self, pause: Pause, paused: PausedCluster | None) -> None:
        """Protect the pause of another cluster that has the same state, as after a file was edited for a new stage."""
        if not paused or not paused.nodes:
            return
        # The clones of a repository count as one file here, and so do the tasks without a file.
        own = self._seen._replace(file=self._seen.label or "-")
        stored = State(own.topology, paused_cluster=paused._replace(file=paused.label or "-"))
        if compare_clusters(own, ClusterDescription.of_pause(stored)) is not Likeness.SAME:
            raise StateError(
                f"the state in {self._backend.location} has a pause that was set for other nodes"
                f"{f', with {paused.label}' if paused.label else ''}: {describe_pause(pause)}. It was not changed. If "
                "this is the same cluster, use the topology that set the pause. If not, give the topologies "
                "different names, or different places in memory"
            )

    def _may_replace(self, stored: StoredPause) -> bool:
        """Return True for a pause of this topology, also from before it was renamed."""
        own, paused, topology = self._seen, stored.state.paused_cluster, stored.state.topology
        if topology != own.topology:
            return bool(paused and own.file == paused.file and defines_topology(own.file, topology) is False)
        if any(os.path.dirname(stored.location) in schedules.list_places_of_pauses(name) for name in self._others):
            own = own._replace(file="", label="")  # one file with two inventories
        if describe_paused_cluster(stored.state).last_nodes:
            return self._switch.compare(stored, own) is Likeness.SAME
        # Without nodes, a pause applies to all topologies of its name.
        return not paused or paused.label == self._seen.label

    def _list_bystanders(self) -> list[str]:
        """Return the schedules that seem to manage another cluster, and get a notice in case that is outdated.

        Their runs compare the notice with their present nodes. They would obey a notice that has no nodes.
        """
        names = sorted(self._others) if self._pause and self._seen.nodes else ()
        return [name for name in names if os.access(schedules.notice_directory(name), os.W_OK)]

    def _needs_notice(self, schedule: KnownSchedule) -> bool:
        """Return True if a schedule on this host, or another user of that host, can only see the pause in a notice."""
        is_in_schedule = self._backend.group in schedules.list_state_directories(schedule.name)
        is_shared = self._store.state.scheduled is not None
        if is_shared and self._backend.is_remote:
            return False
        if os.access(schedules.notice_directory(schedule.name), os.W_OK):
            return True
        if is_shared or is_in_schedule:
            return False
        raise StateError(
            f"{schedule.subject} would not see the pause, because this user cannot write to its state. Run the "
            f"playbook as root or as the schedule's user, {_USE_FILE}{schedule.advice_if_other}"
        )

    def _check_other_places(self) -> None:
        for one in find_schedules_elsewhere(self._cluster, self._seen):
            if one.topology == self._seen.topology or not self._backend.is_remote:
                raise StateError(
                    f"{one.subject} would not see the pause, because it has another state. Pause it there, "
                    f"{_USE_FILE}. To share pauses from now on, install it with memory: kubernetes://NAMESPACE in the "
                    f"topology. If it no longer exists, run `rm {shlex.quote(str(one.path))}`{one.advice_if_other}"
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
