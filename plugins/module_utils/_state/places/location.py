# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides where a topology's state is, from the option ``memory``, the environment and the host's schedules."""

import hashlib
import os
from collections.abc import Callable, Iterator, Mapping, Sequence, Set
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from ..._model.findings import Finding
from ..._model.options import Topology
from ..._strategies.registry import get_declared_options
from ..directories.directory import find_directories_by_name, list_directories_by_source, topology_directory
from ..directories.files import StateFiles
from ..document.clock import ClockReading, now
from ..document.records import MaintenanceRecord
from ..document.schema import State
from ..identity import schedules
from ..identity.namesakes import ListedCluster, read_state_if_possible
from ..identity.sameness import Likeness, Nodes
from ..storage.backend import StateBackend, StateError
from ..storage.jobs import MEMORY_VARIABLE
from .known_schedules import (
    KnownSchedule,
    find_folders_of_schedule,
    find_recorded_folder,
    find_schedules_here,
    has_missed_runs,
)
lazy from ..config_maps.address import SCHEME, parse_address
lazy from ..config_maps.config_map import StateConfigMap  # most runs need no Kubernetes client
lazy from ..config_maps.namespace import open_namespace, select_access
lazy from ..config_maps.ownership import Ownership

_DISABLED_VALUES = ("false", "no", "none", "")
_UNNAMED = "default"


class StateLocation(NamedTuple):
    """The back end, or None if no state is stored, and warnings about other state that this run does not use.

    ``alternatives``: where the state may be if another source was the first, each with its name for messages.
    ``scheduled``: the nodes that this cluster's schedules list with another state, each with the schedule in words.
    """

    backend: StateBackend | None
    warnings: Sequence[str] = ()
    alternatives: Sequence[tuple[StateBackend, str]] = ()
    scheduled: Mapping[str, str] = frozendict()


def locate_state(
    memory: str | None,
    topology: Topology,
    clock: Callable[[], ClockReading] = now,
    cluster: ListedCluster | None = None,
) -> StateLocation:
    """Find the topology's state. No request is sent, and nothing is created.

    :param memory: the option. If it is None, the environment decides, then a schedule on this host, then the default.
    :raises OptionError: the option is an invalid URL.
    :raises StateError: the option is a relative path.
    """
    cluster = cluster or ListedCluster(topology, None)
    if memory is None:
        if topology.name == _UNNAMED:
            return StateLocation(None)
        memory = os.environ.get(MEMORY_VARIABLE)
        if not memory:
            return _with_other_directories(_prefer_state_of_schedule(cluster, clock), topology)
    elif turns_state_off(memory):
        return StateLocation(None)
    address = parse_address(memory)
    if not address:
        return _with_other_directories(StateLocation(StateFiles(_find_folder(memory, cluster), clock)), topology)
    first, *others = topology.source.parts
    alternatives = [
        (StateConfigMap(open_namespace(address, source), topology.name), f"the cluster of extra_sources[{index}]")
        for index, source in enumerate(others)
        if get_declared_options(source.strategy).uses_kubernetes_api
        and select_access(address, source) != select_access(address, first)
    ]
    ownership = Ownership(cluster, not (address.context or address.kubeconfig or address.uses_pod_credentials))
    return StateLocation(StateConfigMap(open_namespace(address, first), topology.name, ownership), (), alternatives)


def _find_folder(directory: str, cluster: ListedCluster) -> str:
    folder = topology_directory(directory, cluster.topology)
    is_own = os.path.dirname(folder) in schedules.list_state_directories(cluster.context.schedule)
    return cluster.find_state(folder, [cluster.label] if is_own else ()) or cluster.name_new_state(folder)


def describe_unseen_maintenance(location: StateLocation, own: State) -> Iterator[Finding]:
    """Yield a warning for each maintenance that a new order of the sources has left behind."""
    for backend, place in location.alternatives:
        if any(record not in own.maintenance.values() for record in _read_active_maintenance(backend)):
            yield Finding.from_template("state.state_not_shared.order", path=place)


def _with_other_directories(location: StateLocation, topology: Topology) -> StateLocation:
    used = location.backend.location if location.backend else ""
    folders = list_directories_by_source(os.path.dirname(used), topology)
    return location._replace(alternatives=[(StateFiles(one), one) for one in folders if not used.startswith(one)])


def turns_state_off(memory: str) -> bool:
    return memory.strip().lower() in _DISABLED_VALUES


def default_directory() -> str:
    return os.path.join(schedules.ansible_home(), "selfheal.cluster")


def list_directories_of_host() -> list[StateFiles]:
    """Return a back end in each state directory that this host uses by default, or in which this user has paused."""
    directories = [default_directory(), os.environ.get(MEMORY_VARIABLE, "")]
    if os.environ.get("SUDO_USER"):
        directories.append(f"~{os.environ['SUDO_USER']}/.ansible/selfheal.cluster")
    directories += (one for name in schedules.list_schedules() for one in schedules.list_state_directories(name))
    with suppress(OSError):
        directories += (os.path.dirname(os.readlink(link)) for link in _links_directory().iterdir())
    paths = dict.fromkeys(os.path.expandvars(os.path.expanduser(one)) for one in directories)
    return [StateFiles(os.path.join(path, _UNNAMED)) for path in paths if os.path.isabs(path)]


def link_paused_state(folder: str, is_paused: bool) -> None:
    """Keep a link to a paused state in the user's home, by which runs find it after an edit of ``memory``."""
    link = _links_directory() / hashlib.sha256(os.fsencode(folder)).hexdigest()[:16]
    with suppress(OSError):  # a container's home may be read-only, and its memory is then fixed
        link.unlink(missing_ok=True)
        if is_paused:
            link.parent.mkdir(0o700, parents=True, exist_ok=True)
            link.symlink_to(folder)


def _links_directory() -> Path:
    return Path(os.path.expanduser(schedules.ansible_home()), "selfheal.pauses")


def _prefer_state_of_schedule(cluster: ListedCluster, clock: Callable[[], ClockReading]) -> StateLocation:
    """Use the state of the schedule on this host that runs the topology, so that both kinds of run see each other."""
    topology, default = cluster.topology, os.path.expanduser(default_directory())
    names = [] if cluster.context.schedule else schedules.list_schedules()
    may_share = names and not any(default in schedules.list_state_directories(name) for name in names)
    warnings = [
        f"this run does not share its lock with the schedule {name!r} on this host, which {schedules.UNRECORDED}. "
        f"{schedules.REINSTALL}"
        for name in (schedules.list_unrecorded_schedules() if may_share else ())
    ]
    scheduled: dict[str, str] = {}
    for schedule in _find_schedules_with_topology(cluster) if may_share else ():
        name, recorded = schedule.name, find_recorded_folder(schedule)
        scheduled |= dict.fromkeys(_list_nodes_of_schedule(schedule, recorded, clock()), schedule.subject)
        subject = f"this run does not share its lock with the schedule {name!r} on this host"
        if recorded.startswith(SCHEME):
            place = recorded.rpartition("/")[0]
            warnings.append(f"{subject}, which keeps its state in {place}. Set the option memory to that")
            continue
        try:
            folders = _list_folders_of_schedule(schedule, recorded)
            if folder := _select_folder(folders, topology):
                if found := _find_state_of_schedule(schedule, folder, cluster):
                    own = StateFiles(topology_directory(default, topology), clock)
                    return StateLocation(StateFiles.of_any_user(found, clock), list(_describe_unused_state(own)))
                if read_state_if_possible(folder).nodes:
                    continue
                folders = []  # only its first run will show whether it has this cluster
        except OSError:
            warnings.append(
                f"{subject}, because this user cannot read that state. Run the playbook as its user or as root, or "
                f"set memory: kubernetes://NAMESPACE in the cluster file{schedule.advice_if_other}"
            )
            continue
        if folders and schedule.likeness is Likeness.SAME:
            warnings.append(
                f"{subject}, whose topology of this name has another source, driver or scope, so the schedule may "
                f"undo this run's changes. Use the schedule's cluster file in {os.path.join(schedules.SCHEDULES, name)}"
                ", or install the schedule again if this copy of the project is newer"
            )
        elif folders:
            warnings.append(f"{subject}, whose topology of this name has another source, driver or scope")
        else:
            warnings.append(f"{subject}, because the schedule has not run yet")
    return StateLocation(StateFiles(_find_folder(default, cluster), clock), warnings, scheduled=scheduled)


def _list_nodes_of_schedule(schedule: KnownSchedule, recorded: str, time: ClockReading) -> Set[str]:
    """Return the nodes that a running schedule of this cluster lists, by its state or else by its record."""
    state = read_state_if_possible(recorded) if os.path.isabs(recorded) else State()
    if schedule.likeness is not Likeness.SAME or has_missed_runs(state, time.seconds, 0.0):
        return frozenset()
    return state.nodes.keys() - state.unlisted.keys() or schedule.record.describe(schedule.topology).nodes.keys()


def _list_folders_of_schedule(schedule: KnownSchedule, recorded: str) -> list[str]:
    """Return the folders that a schedule has for a topology's name, and last the one that its next run will create.

    :raises OSError: this user cannot read the schedule's state.
    """
    if not schedule.record.describe(schedule.topology).state:
        return [*(find_folders_of_schedule(schedule.name, schedule.topology) or ()), *filter(None, [recorded])]
    try:
        return [*find_directories_by_name(os.path.dirname(recorded), schedule.topology), recorded]
    except FileNotFoundError:  # only the schedule's user can create a directory that it owns
        return []


def _select_folder(folders: Sequence[str], topology: Topology) -> str | None:
    if not folders:
        return None
    directory = os.path.dirname(folders[0])
    candidates = (topology_directory(directory, topology), *list_directories_by_source(directory, topology))
    return next((one for one in candidates if one in folders), None)


def _find_state_of_schedule(schedule: KnownSchedule, folder: str, cluster: ListedCluster) -> str | None:
    """Return the schedule's folder or a namesake's, or None if they all have the states of other clusters."""
    if schedule.record.describe(schedule.topology).state:  # other clusters may use that directory too
        return cluster.find_state(folder)
    found = cluster.find_state(folder, schedule.record.files)
    is_new = not found and schedule.likeness is Likeness.SAME and not read_state_if_possible(folder).nodes
    return folder if is_new else found


def _find_schedules_with_topology(cluster: ListedCluster) -> list[KnownSchedule]:
    """Return the schedules on this host that may run this topology. The source is polled only if that is in doubt."""

    def find(nodes: Nodes) -> list[KnownSchedule]:
        return list(find_schedules_here(cluster, cluster.describe(nodes), only_by_name=True))

    found = find({})
    if any(one.likeness is not Likeness.SAME for one in found):
        found = find(cluster.nodes)
    return [one for one in found if one.may_be_same]


def _describe_unused_state(own: StateFiles) -> Iterator[str]:
    """Yield a warning if earlier runs by hand have left a maintenance that is still in force."""
    if _read_active_maintenance(own):
        yield (
            f"this run uses the state of the schedule on this host, so the maintenance in {own.location} does not "
            "apply. Start it again if you have not, and delete that directory"
        )


def _read_active_maintenance(backend: StateBackend) -> list[MaintenanceRecord]:
    """Return the unexpired maintenance records of a state that this run does not use, if it can be read."""
    backend.warn, time = lambda _finding: None, backend.clock()
    try:
        state = backend.read(time)
    except StateError:
        return []
    return [record for record in (state.maintenance.values() if state else ()) if record.until > time.wall]
