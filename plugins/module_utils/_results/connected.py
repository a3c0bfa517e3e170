# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which nodes are connected members, for the result keys ``missing`` and ``extra`` and for ``wait_timeout``."""

from collections.abc import Iterable, Set

from .._model.member_table import RUNS, UNSTARTED, MemberTable
from .._model.names import abbreviate_names
from .._model.nodes import COMPLETE, TERMINATING
from .._model.plan import CONNECT, KEEP, Plan
from .record import RunRecord


def find_missing(record: RunRecord) -> list[str]:
    """Return the listed nodes that are not connected members. In a split mesh, the largest island is the cluster."""
    nodes = record.discovery.nodes if record.discovery else ()
    peers = find_mesh_peers(record)
    largest = max((peers.intersection(island) for island in record.islands), key=len, default=peers)
    return sorted(explain_unconnected(record, (node.name for node in nodes if node.state != TERMINATING), largest))


def find_extra(record: RunRecord) -> list[str]:
    """Return the members in scope that a complete discovery does not list."""
    if not (record.plan and record.discovery and record.discovery.status == COMPLETE):
        return []
    return sorted((record.plan.managed & record.observation.members) - record.discovery.names)


def find_mesh_peers(record: RunRecord) -> frozenset[str]:
    """Return the listed nodes that respond and that runs connect, which excludes terminating and unready nodes."""
    if not (record.discovery and record.plan):
        return frozenset()
    left_alone = (action.node for action in record.plan.actions_of_kind(KEEP))
    return record.discovery.names.intersection(record.observation.views).difference(left_alone)


def explain_unconnected(record: RunRecord, names: Iterable[str], peers: Set[str]) -> dict[str, str]:
    """Return the cause for each of these nodes that is not a connected member.

    :param peers: in a mesh, the nodes with which each node must be linked.
    """
    observation, plan = record.observation, record.plan or Plan()
    table, listed = observation.member_table, record.discovery.names if record.discovery else ()
    steps = {one.node: one.detail or one.reason.value for one in plan.actions if CONNECT in (one.kind, one.refused)}
    notes = {**{one.node: one.detail for one in plan.actions_of_kind(KEEP) if one.node in listed}, **steps}
    causes = {}
    for name in names:
        if why := observation.unreachable.get(name):
            causes[name] = why.reason
        elif name not in observation.members:
            causes[name] = notes.get(name) or ("it is not a member" if name in listed else "no member lists it")
        elif fault := _describe_table_fault(name, table) if table else _describe_mesh_fault(name, record, peers):
            causes[name] = f"{fault}: {notes[name]}" if notes.get(name) else fault
        elif table and name in steps:
            causes[name] = steps[name]
    return causes


def _describe_table_fault(name: str, table: MemberTable) -> str:
    entry = table.by_name.get(name)
    if not entry:
        return "it is not in the member table"
    if entry.state != RUNS:
        return "it has not started" if entry.state == UNSTARTED else "it is not running"
    return "it has not been promoted yet" if entry.awaits_vote else entry.peer_problem


def _describe_mesh_fault(name: str, record: RunRecord, peers: Set[str]) -> str:
    observation = record.observation
    views = observation.views
    if name not in observation.responding_or_linked_nodes:
        return "the members report that it is down"
    if name in views and views[name].stopping:
        return "it is shutting down"
    if observation.is_full_mesh:
        return ""
    unlinked = [
        peer
        for peer in peers - {name}
        if name not in views[peer].connected_peers or (name in views and peer not in views[name].connected_peers)
    ]
    return f"it has no link to {abbreviate_names(unlinked)}" if unlinked else ""
