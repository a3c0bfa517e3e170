# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Draws a mesh or a member table as lines of text."""

from collections.abc import Iterator, Mapping, Sequence

from .._model.graph import find_connected_groups
from .._model.member_table import DEAD, RUNS, SILENT, UNSTARTED, EmbeddedDatabaseReport, MemberTable
from .._model.names import natural_sorted
from .._model.observation import Observation, View
from .._model.plan import Plan

MAX_MATRIX_SIZE = 40
"""The maximum number of members in a link matrix. A larger mesh is summarised by island."""

_BOTH, _ONE_END, _NONE, _UNKNOWN, _SELF = "●", "◐", "·", "?", " "
STATE_WORDS = {RUNS: "running", SILENT: "unresponsive", DEAD: "down", UNSTARTED: "not started"}


def draw_mesh_diagram(topology: str, desired: frozenset[str], observation: Observation) -> list[str]:
    """Draw a mesh: a heading, then one line per node with its links and problems, by connected group.

    :returns: lines without newlines. ``●``: every end that responded lists the link. ``◐``: only one of the two ends
    lists the link. ``·``: neither end lists the link. ``?``: neither end responded.
    """
    names = desired | observation.members
    groups = [list(island) for island in find_connected_groups(observation.views, names)]
    unseen = sorted(names - {name for group in groups for name in group})
    heading = (
        f"{topology}: {len(desired)} desired, {len(observation.members)} members, "
        f"{len(groups)} {'island' if len(groups) == 1 else 'islands'}"
    )
    if len(names) > MAX_MATRIX_SIZE:
        return [heading, *_summary_lines(groups, unseen, desired, observation)]
    return [heading, *_matrix_lines([*groups, *([unseen] if unseen else [])], desired, observation)]


def draw_table_diagram(topology: str, desired: frozenset[str], observation: Observation, predicted: Plan) -> list[str]:
    """Draw a member table: a heading, then one line per node with its role and state.

    Figures that change with every write are omitted.

    :param predicted: the actions that check mode predicts.
    """
    table = observation.member_table
    changes = (*predicted.prunes, *predicted.connects)
    planned = {one.node: one.operation.infinitive if one.operation else one.kind for one in changes}
    rows = []
    for name in natural_sorted({*desired, *(table.by_name if table else ())}):
        remarks = list(_describe_member_problems(name, desired, observation))
        if name in planned:
            remarks.append(f"would {planned[name]} {name}")
        rows.append((_display_name(name, table), ", ".join(remarks)))
    width = max((len(name) for name, _remarks in rows), default=0)
    quorum = f", quorum {table.quorum}" if table and table.has_votes else ""
    members = f"{len(table.entries)} members{quorum}" if table else "no member list"
    heading = f"{topology}: {len(desired)} desired, {members}"
    return [heading, "", *(f"  {name:<{width}}  {remarks}".rstrip() for name, remarks in rows)]


def _display_name(name: str, table: MemberTable | None) -> str:
    if not table or name not in table.details or table.by_name[name].state == UNSTARTED:
        return name
    return table.details[name].display_name or name


def _describe_member_problems(name: str, desired: frozenset[str], observation: Observation) -> Iterator[str]:
    table = observation.member_table
    if table and name in table.by_name:
        yield table.member_role(table.by_name[name])
        yield STATE_WORDS[table.by_name[name].state]
    else:
        yield from ["not a member"] if table else []
        yield from ["unreachable"] if name in observation.unreachable else []
    if name not in desired:
        yield "not desired"
    if name in observation.embedded_database_reports:
        yield from _describe_partitions(observation.embedded_database_reports[name])


def _matrix_lines(groups: Sequence[Sequence[str]], desired: frozenset[str], observation: Observation) -> Iterator[str]:
    order = [name for group in groups for name in group]
    width = max((len(name) for name in order), default=0)
    for group in groups:
        yield ""
        for name in group:
            marks = " ".join(_link_symbol(name, peer, observation.views) for peer in order)
            yield f"  {name:<{width}}  {marks}  {_describe_node_problems(name, desired, observation)}".rstrip()


def _summary_lines(
    groups: Sequence[Sequence[str]], unseen: Sequence[str], desired: frozenset[str], observation: Observation
) -> Iterator[str]:
    for number, group in enumerate(groups, start=1):
        views, everyone = observation.views, frozenset(group)
        complete = [
            n for n in group if n in views and (observation.is_full_mesh or everyone - views[n].connected_peers <= {n})
        ]
        yield f"  island {number}: {len(group)} members, {len(complete)} of them list all the others ({group[0]}, …)"
    for name in [*(name for group in groups for name in group), *unseen]:
        remark = _describe_node_problems(name, desired, observation)
        if remark:
            yield f"  {name}  {remark}"


def _link_symbol(name: str, peer: str, views: Mapping[str, View]) -> str:
    if name == peer:
        return _SELF
    listed = [other in views[one].connected_peers for one, other in ((name, peer), (peer, name)) if one in views]
    if not listed:
        return _UNKNOWN
    if all(listed):
        return _BOTH
    return _ONE_END if any(listed) else _NONE


def _describe_node_problems(name: str, desired: frozenset[str], observation: Observation) -> str:
    remarks = []
    if name not in desired:
        remarks.append("not desired")
    if name in observation.unreachable:
        remarks.append("unreachable")
    if name in observation.views and observation.views[name].stopping:
        remarks.append("stopping")
    if name in observation.down:
        remarks.append("down")
    if name in observation.embedded_database_reports:
        remarks += [
            observation.embedded_database_reports[name].system.name,
            *_describe_partitions(observation.embedded_database_reports[name]),
        ]
    return ", ".join(remarks)


def _describe_partitions(table: EmbeddedDatabaseReport) -> Iterator[str]:
    if table.partitions:
        yield f"partitioned from {', '.join(sorted(table.partitions))}"
