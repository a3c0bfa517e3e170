# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describes a cluster as a value, and decides whether two descriptions are of the same cluster. Does no I/O.

Pauses, claims, the choice of a directory, the use of a ConfigMap and the replacement of a schedule all use
:func:`compare_clusters`.
"""

from collections.abc import Mapping, Sequence, Set
from enum import IntEnum, auto
from typing import NamedTuple

from ..._model.addresses import canonical_ip
from ..document.records import PausedCluster, StateUser
from ..document.schema import State
from .schedules import ScheduleRecord

type Nodes = Mapping[str, str | None]
"""The addresses of nodes, by name."""


class Likeness(IntEnum):
    """The result of a comparison. A claim holds from ``OVERLAPPING`` on, and a pause applies from ``UNKNOWN`` on."""

    OTHER = auto()
    OVERLAPPING = auto()
    """Not the same list of nodes, but the two may have members in common."""
    UNKNOWN = auto()
    """The topologies have the same name, and nothing else shows whether they manage the same cluster."""
    SAME = auto()


class ClusterDescription(NamedTuple):
    """What is known about a cluster. Unknown parts are empty.

    ``nodes``: the listed nodes. ``unlisted``: the names among them that the source has stopped listing.
    ``id``: the cluster ID. It is None if unknown, and empty if the cluster was seen to have none.
    ``definition``, ``sources``, ``label``, ``file``: see ``PausedCluster``.
    ``inventories``: the labels of the inventories beside the cluster file.
    ``is_live``: whether equal sources list the same cluster, because no file of the project holds the nodes.
    ``has_current_addresses``: whether the cluster cannot have replaced all its addresses since they were read.
    """

    topology: str = ""
    nodes: Nodes = frozendict()
    unlisted: Set[str] = frozenset()
    members: Set[str] = frozenset()
    id: str | None = None
    driver: str = ""
    definition: str = ""
    sources: str = ""
    label: str = ""
    file: str = ""
    is_live: bool = False
    has_current_addresses: bool = False
    inventories: Sequence[str] = ()

    @classmethod
    def of_state(cls, state: State) -> ClusterDescription:
        """Describe the cluster of a state's last run."""
        cluster_id = (state.cluster and state.cluster.id) or None
        return cls(state.topology, state.nodes, state.unlisted.keys(), frozenset(state.members), cluster_id)

    @classmethod
    def of_pause(cls, state: State) -> ClusterDescription:
        """Describe the cluster for which a state's pause was set."""
        ran, paused = cls.of_state(state), state.paused_cluster
        if not paused:
            return ran
        last = ran.last_nodes
        nodes = {**ran.nodes, **{name: last.get(name, address) for name, address in paused.nodes.items()}}
        return ran._replace(**{**paused._asdict(), "nodes": nodes}, unlisted=ran.unlisted - paused.nodes.keys())

    @classmethod
    def of_schedule(cls, record: ScheduleRecord, topology: str, own: ClusterDescription) -> ClusterDescription:
        """Describe a schedule's topology for a comparison with ``own``, because the record has several files."""
        stored = record.describe(topology)
        known = cls(topology, stored.nodes, driver=stored.driver, definition=stored.definition, sources=stored.sources)
        if own.label not in record.files:
            return known._replace(label=next(iter(record.files), ""))
        # A template lists another cluster with each inventory.
        if stored.is_template and not (stored.inventories and stored.inventories == own.inventories):
            return known
        is_unedited = stored.definition and stored.definition == own.definition
        return known._replace(label=own.label, sources=own.sources if is_unedited else stored.sources)

    @property
    def last_nodes(self) -> Nodes:
        """The members and the nodes that are still listed."""
        listed = {name: address for name, address in self.nodes.items() if name not in self.unlisted}
        return {**dict.fromkeys(self.members), **listed}

    def to_paused_cluster(self) -> PausedCluster:
        return PausedCluster(self.label, self.file, self.definition, self.sources, self.driver, self.nodes)


def compare_clusters(own: ClusterDescription, other: ClusterDescription) -> Likeness:
    """Return whether ``other`` describes the cluster that ``own`` describes."""
    if own.has_current_addresses and other.has_current_addresses and _are_other_machines(own.nodes, other.nodes):
        return Likeness.OTHER
    if own.topology and own.topology == other.topology:
        if _has_same_origin(own, other) or _have_common_node(own.last_nodes, other.last_nodes):
            return Likeness.SAME
        if not ((own.last_nodes and other.last_nodes) or _has_other_origin(own, other)):
            return Likeness.UNKNOWN
    elif _have_same_list(own.nodes, other.nodes) and not _is_other_system(own, other):
        return Likeness.SAME
    # Unrelated clusters may have one node of the same name.
    may_overlap = not own.members or len(own.members & {*other.members, *other.nodes}) > 1
    return Likeness.OVERLAPPING if may_overlap else Likeness.OTHER


def compare_users(own: StateUser, ours: Nodes, other: StateUser, theirs: Nodes) -> Likeness:
    """Compare the clusters of two runs whose topologies have the same name."""
    if own.is_schedule and own.label == other.label:  # the role refuses to give a schedule another cluster
        return Likeness.SAME
    if own.is_by_hand != other.is_by_hand and not (own.is_live and other.is_live):
        ours = dict.fromkeys(ours)  # a laptop may reach the nodes by other addresses than a pod does
    # Other labels prove nothing, because a schedule has its own. A template lists another cluster with each inventory.
    has_other_inventories = own.inventories and other.inventories and set(own.inventories).isdisjoint(other.inventories)
    label = own.label if own.label == other.label and not has_other_inventories else ""
    return compare_clusters(
        *(
            ClusterDescription(
                "-", nodes, definition=one.definition, sources=one.sources, label=label, is_live=one.is_live
            )
            for one, nodes in ((own, ours), (other, theirs))
        )
    )


def is_other_scheduled_cluster(old: ScheduleRecord, old_name: str, new: ScheduleRecord, new_name: str) -> bool:
    """Return True if a topology of a new installation is not the cluster that an installed topology heals.

    With the same files and inventories, the result is False, because an edit may replace all nodes of a cluster.
    """
    one, other = old.describe(old_name), new.describe(new_name)
    has_other_inventories = one.inventories and other.inventories and set(one.inventories).isdisjoint(other.inventories)
    if not (has_other_inventories or set(old.files).isdisjoint(new.files)):
        return False
    if one.nodes and other.nodes:
        # Under one name, a single common node makes two lists the same cluster.
        return compare_clusters(*(ClusterDescription(old_name, it.nodes) for it in (one, other))) < Likeness.UNKNOWN
    # A trial resolves the path of a written list, which changes the digest.
    may_differ_by_trial = bool(one.nodes or other.nodes) and one.is_template != other.is_template
    if one.sources and other.sources and not may_differ_by_trial:
        return one.sources != other.sources
    return old_name != new_name


def _has_same_origin(own: ClusterDescription, other: ClusterDescription) -> bool:
    """Return True if one list succeeds the other, even if all its nodes are new."""
    # Two clones of a repository have the same label, but may be on the branches of two clusters.
    is_same_file = own.file == other.file if own.file and other.file else bool(own.label) and own.label == other.label
    if own.sources == other.sources:
        return is_same_file or (own.is_live and bool(own.sources))
    # Sources that differ without an edit come from a template or the environment, and can be several clusters.
    return is_same_file and own.definition != other.definition


def _has_other_origin(own: ClusterDescription, other: ClusterDescription) -> bool:
    """Return True if the files or sources are known to differ. A written list's source may have a checkout's path."""
    has_other_source = own.is_live and _differ(own.sources, other.sources)
    return has_other_source or _differ(own.definition, other.definition) or _differ(own.label, other.label)


def _is_other_system(own: ClusterDescription, other: ClusterDescription) -> bool:
    """Return True for another system on the same hosts, whose nodes may have the same names."""
    has_other_id = bool(other.id) and own.id not in (None, other.id)
    has_other_members = bool(own.members and other.members) and not _share_most(own.members, other.members)
    return has_other_id or has_other_members or _differ(own.driver, other.driver)


def _differ(one: str, other: str) -> bool:
    return bool(one and other) and one != other


def _have_same_list(ours: Nodes, theirs: Nodes) -> bool:
    return _share_most(ours.keys(), theirs.keys()) and _have_common_node(ours, theirs)


def _share_most(one: Set[str], other: Set[str]) -> bool:
    """Return True if more than half of the shorter list is in both lists."""
    return 2 * len(one & other) > min(len(one), len(other))


def _have_common_node(ours: Nodes, theirs: Nodes) -> bool:
    """Return True if a name is in both lists, unless its two IP addresses, or its two host names, differ."""

    def may_be_equal(one: str | None, other: str | None) -> bool:
        if not (one and other) or bool(canonical_ip(one)) != bool(canonical_ip(other)):
            return True
        return (canonical_ip(one) or one.lower()) == (canonical_ip(other) or other.lower())

    return any(may_be_equal(ours[name], theirs[name]) for name in ours.keys() & theirs.keys())


def _are_other_machines(ours: Nodes, theirs: Nodes) -> bool:
    """Return True if all common names have other IP addresses. One difference alone may be a node that restarted."""
    both = [(canonical_ip(ours[name]), canonical_ip(theirs[name])) for name in ours.keys() & theirs.keys()]
    known = [pair for pair in both if all(pair)]
    return len(known) > 1 and all(one != other for one, other in known)
