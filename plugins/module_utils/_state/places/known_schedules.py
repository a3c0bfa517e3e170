# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the installed schedules that may manage a run's cluster."""

import os
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

from ..._model.nodes import COMPLETE, Discovery
from ..._model.options import Topology
from ..._model.policy import SECONDS_PER_DAY
from ..directories.directory import find_directories_by_name, list_directories_by_source
from ..document.schema import State
from ..identity import schedules
from ..identity.namesakes import ListedCluster, read_state_if_possible
from ..identity.sameness import ClusterDescription, Likeness, compare_clusters
from ..identity.schedules import ScheduleRecord
from ..storage.digests import hash_sources
from ..storage.jobs import MEMORY_VARIABLE
lazy from ..config_maps.address import SCHEME, object_name, parse_address
lazy from ..identity.definitions import defines_topology, read_definition

TRIAL_KEY = "scheduled_cluster"
_MISSED_RUNS = 4
_SHORTEST_SILENCE = 900.0


class KnownSchedule(NamedTuple):
    """A topology of an installed schedule, and how it compares with a run's cluster.

    ``path``: the controller's record of a schedule elsewhere, or None for a schedule on this host.
    """

    name: str
    record: ScheduleRecord
    topology: str
    cluster: ClusterDescription
    likeness: Likeness
    path: Path | None = None

    @property
    def may_be_same(self) -> bool:
        return self.likeness >= Likeness.UNKNOWN

    @property
    def subject(self) -> str:
        """The schedule's name and place, for messages."""
        if self.path:
            return f"the schedule {self.name!r} ({self.record.place})"
        return schedules.describe_local_schedule(self.name)

    @property
    def advice_if_other(self) -> str:
        """A sentence to append to a refusal, if the schedule is not known to manage the cluster."""
        if self.likeness is Likeness.SAME:
            return ""
        return ". If the schedule manages another cluster, give the topologies different names"


def find_schedules_here(
    cluster: ListedCluster, own: ClusterDescription, only_by_name: bool = False
) -> Iterator[KnownSchedule]:
    """Yield the topologies of this host's schedules that have the run's name or resemble its cluster."""
    own = _prepare(cluster, own)
    for name in schedules.list_schedules():
        record = schedules.read_public_record(name)
        if not record:
            continue
        by_name = [(own.topology, own.topology)] if own.topology in record.topologies else []
        for topology, present_name in by_name if only_by_name else _select_topologies(record, cluster, own):
            folders = None
            with suppress(OSError):
                folders = find_folders_of_schedule(name, topology)
            other = _describe(record, topology, present_name, cluster, own)
            if other.label != own.label:  # other users of the host have other checkouts
                other = other._replace(label="")
            other = _add_states(other, folders or (), cluster, own)
            yield KnownSchedule(name, record, topology, other, compare_clusters(own, other))


def find_schedules_elsewhere(cluster: ListedCluster, own: ClusterDescription) -> Iterator[KnownSchedule]:
    """Yield the topologies that may be the run's cluster, of the schedules that this user has installed elsewhere."""
    own = _prepare(cluster, own)
    for path, record in schedules.list_records_of_other_places():
        for topology, present_name in _select_topologies(record, cluster, own):
            other = _describe(record, topology, present_name, cluster, own)
            if (
                known := KnownSchedule(record.name, record, topology, other, compare_clusters(own, other), path)
            ).may_be_same:
                yield known


def find_folders_of_schedule(name: str, topology: str) -> list[str] | None:
    """Return the schedule's subdirectories for topologies of this name, or None if the schedule has no state yet.

    :raises OSError: this user cannot read the schedule's state.
    """
    for directory in schedules.list_state_directories(name):
        try:
            return find_directories_by_name(directory, topology)
        except FileNotFoundError:
            continue
    return None


def has_missed_runs(state: State, now: float, write_delay: float) -> bool:
    """Return True if a schedule has not written the state for several of its intervals."""
    usual = max(state.schedule_gaps or (), default=SECONDS_PER_DAY / _MISSED_RUNS)
    limit = max(_MISSED_RUNS * usual, _SHORTEST_SILENCE + write_delay)
    return state.scheduled is not None and now - state.scheduled > limit


def find_recorded_folder(schedule: KnownSchedule) -> str:
    """Return where a schedule on this host keeps a topology's state, also before its first run, or else nothing."""
    stored = schedule.record.describe(schedule.topology)
    directory = schedules.find_state_directory(schedule.name) if stored.folder else None
    return os.path.join(directory, stored.folder) if directory else stored.state


def describe_for_record(cluster: ListedCluster, discovery: Discovery | None, memory: str | None = None) -> Any:
    """Return the key that a schedule's trial adds to the result key ``memory``. Other runs add none."""
    if not cluster.context.is_trial:
        return {}
    selected = os.environ.get(MEMORY_VARIABLE)
    if memory is None and selected not in ("", *schedules.list_state_directories(cluster.context.schedule)):
        memory = selected
    return {TRIAL_KEY: describe_topology(cluster.topology, discovery) | describe_place(cluster.topology, memory)}


def describe_place(topology: Topology, memory: str | None) -> dict[str, Any]:
    """Return the fields of a ``ScheduledCluster`` that locate the state, given the option ``memory``."""
    if memory is None:
        return {"state": "", "folder": os.path.basename(list_directories_by_source(os.sep, topology)[0])}
    if address := parse_address(memory):
        return {"state": f"{SCHEME}{address.namespace}/{object_name(topology.name)}", "folder": ""}
    is_fixed = os.path.isabs(memory) and "$" not in memory
    return {"state": list_directories_by_source(memory, topology)[0] if is_fixed else "", "folder": ""}


def describe_topology(topology: Topology, discovery: Discovery | None) -> dict[str, Any]:
    """Return the fields of a ``ScheduledCluster`` that follow from the resolved options and a discovery."""
    is_lasting = discovery and discovery.status == COMPLETE and not discovery.is_generated
    return {
        "nodes": {node.name: node.address for node in discovery.nodes} if discovery and is_lasting else {},
        "driver": topology.driver,
        "paused_until": topology.paused_until or 0.0,
        "sources": hash_sources(topology, with_kubeconfig=False),
    }


def _prepare(cluster: ListedCluster, own: ClusterDescription) -> ClusterDescription:
    """Leave out what a schedule cannot share with a run by hand: the file's path, and the kubeconfig."""
    definition = own.definition if defines_topology(cluster.file, own.topology) else ""
    return own._replace(file="", definition=definition, sources=hash_sources(cluster.topology, with_kubeconfig=False))


def _select_topologies(
    record: ScheduleRecord, cluster: ListedCluster, own: ClusterDescription
) -> Iterator[tuple[str, str]]:
    """Yield each topology that is worth a comparison, with the name that the run's cluster file may now give it."""
    may_be_renamed = own.label in record.files and own.topology not in record.topologies
    for name in record.topologies:
        stored = record.describe(name)
        if name == own.topology or (may_be_renamed and defines_topology(cluster.file, name) is False):
            yield name, own.topology
        elif stored.nodes.keys() & own.nodes.keys() or (own.is_live and stored.sources == own.sources):
            yield name, name


def _describe(
    record: ScheduleRecord, topology: str, present_name: str, cluster: ListedCluster, own: ClusterDescription
) -> ClusterDescription:
    """Describe a recorded topology, without the differences that an edit of the run's file may explain."""
    other, stored = ClusterDescription.of_schedule(record, topology, own), record.describe(topology)
    written = read_definition(cluster.file, topology)
    is_edited_template = (
        stored.is_template and own.label in record.files and written and written.digest != stored.written
    )
    if is_edited_template or topology != present_name:  # the topology may have been deleted rather than renamed
        return ClusterDescription(
            present_name, other.nodes, sources=own.sources if own.sources == stored.sources else ""
        )
    return other


def _add_states(
    other: ClusterDescription, folders: Sequence[str], cluster: ListedCluster, own: ClusterDescription
) -> ClusterDescription:
    """Add what the schedule's runs have seen, which is newer than its record."""
    for folder in folders:
        ran = ClusterDescription.of_state(read_state_if_possible(folder))
        other = other._replace(
            nodes={**ran.nodes, **other.nodes, **ran.last_nodes}, members=other.members | ran.members
        )
        if folder in list_directories_by_source(os.path.dirname(folder), cluster.topology):
            other = other._replace(sources=own.sources)  # the folder is named after a digest of the source
    return other
