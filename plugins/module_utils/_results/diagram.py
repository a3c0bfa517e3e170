# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Draws a mesh or a member table as lines of text."""

from collections.abc import Iterator, Mapping, Sequence

from .._model.graph import find_connected_groups
from .._model.member_table import UNSTARTED, MemberTable
from .._model.names import natural_sorted
from .._model.observation import Observation
from .._model.reasons import NodeState
from .islands import BOTH, NONE, ONE_END, UNKNOWN, find_link_state
from .nodes import NodeRecord

MAX_MATRIX_SIZE = 40
"""The maximum number of members in a link matrix. A larger mesh is summarised by island."""

_SYMBOLS = {BOTH: "●", ONE_END: "◐", NONE: "·", UNKNOWN: "?"}


def draw_mesh_diagram(topology: str, nodes: Mapping[str, NodeRecord], observation: Observation) -> list[str]:
    """Draw a mesh: a heading, then one line per node with its links and its state, by connected group.

    :returns: lines without newlines. ``●``: every end that responded lists the link. ``◐``: only one of the two ends
    lists the link. ``·``: neither end lists the link. ``?``: neither end responded.
    """
    desired = {name for name, one in nodes.items() if one.listed}
    names = desired | observation.members
    groups = [list(island) for island in find_connected_groups(observation.views, names)]
    unseen = sorted(names - {name for group in groups for name in group})
    heading = (
        f"{topology}: {len(desired)} desired, {len(observation.members)} members, "
        f"{len(groups)} {'island' if len(groups) == 1 else 'islands'}"
    )
    if len(names) > MAX_MATRIX_SIZE:
        return [heading, *_summary_lines(groups, unseen, nodes, observation)]
    return [heading, *_matrix_lines([*groups, *([unseen] if unseen else [])], nodes, observation)]


def draw_table_diagram(topology: str, nodes: Mapping[str, NodeRecord], observation: Observation) -> list[str]:
    """Draw a member table: a heading, then one line per node with its role, and its state unless that is ``member``."""
    table, rows = observation.member_table, []
    for name in natural_sorted(nodes):
        role = table.member_role(table.by_name[name]) if table and name in table.by_name else ""
        remarks = filter(None, (role, _describe_node(name, nodes, observation)))
        rows.append((_display_name(name, table), ", ".join(remarks)))
    width = max((len(name) for name, _remarks in rows), default=0)
    quorum = f", quorum {table.quorum}" if table and table.has_votes else ""
    members = f"{len(table.entries)} members{quorum}" if table else "no member list"
    heading = f"{topology}: {sum(bool(one.listed) for one in nodes.values())} desired, {members}"
    return [heading, "", *(f"  {name:<{width}}  {remarks}".rstrip() for name, remarks in rows)]


def _display_name(name: str, table: MemberTable | None) -> str:
    if not table or name not in table.details or table.by_name[name].state == UNSTARTED:
        return name
    return table.details[name].display_name or name


def _matrix_lines(
    groups: Sequence[Sequence[str]], nodes: Mapping[str, NodeRecord], observation: Observation
) -> Iterator[str]:
    order = [name for group in groups for name in group]
    width = max((len(name) for name in order), default=0)
    peers = {name: view.connected_peers for name, view in observation.views.items()}
    for group in groups:
        yield ""
        for name in group:
            marks = " ".join(" " if one == name else _SYMBOLS[find_link_state(name, one, peers)] for one in order)
            yield f"  {name:<{width}}  {marks}  {_describe_node(name, nodes, observation)}".rstrip()


def _summary_lines(
    groups: Sequence[Sequence[str]], unseen: Sequence[str], nodes: Mapping[str, NodeRecord], observation: Observation
) -> Iterator[str]:
    for number, group in enumerate(groups, start=1):
        views, everyone = observation.views, frozenset(group)
        complete = [
            n for n in group if n in views and (observation.is_full_mesh or everyone - views[n].connected_peers <= {n})
        ]
        yield f"  island {number}: {len(group)} members, {len(complete)} of them list all the others ({group[0]}, …)"
    for name in [*(name for group in groups for name in group), *unseen]:
        remark = _describe_node(name, nodes, observation)
        if remark:
            yield f"  {name}  {remark}"


def _describe_node(name: str, nodes: Mapping[str, NodeRecord], observation: Observation) -> str:
    remarks = [nodes[name].state.value] if name in nodes and nodes[name].state != NodeState.MEMBER else []
    if report := observation.embedded_database_reports.get(name):
        remarks.append(report.system.name)
        remarks += [f"partitioned from {', '.join(sorted(report.partitions))}"] if report.partitions else []
    return ", ".join(remarks)
