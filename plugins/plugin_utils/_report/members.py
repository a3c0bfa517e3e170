# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Formats the member list of a cluster such as etcd, for the terminal and the status page."""

from collections.abc import Iterator, Mapping
from typing import NamedTuple

from ...module_utils._drivers.registry import COLUMNS
from ...module_utils._model.findings import Code
from ...module_utils._model.member_table import RUNS, SILENT, UNSTARTED
from ...module_utils._model.reasons import Reason, Role
from ...module_utils._model.results import MemberResult
from ...module_utils._results.diagram import STATE_WORDS
from .markup import format_time
from .topology_result import MemberList, TopologyResult
from .words import BAD, GOOD, NOTICE, WARN, describe_stop_reason, format_count

OPTIONAL_COLUMNS = (*(column.heading for column in COLUMNS if column.is_optional), "Index", "Endpoint")
"""The columns to drop, in this order, if the terminal is too narrow."""
_HEADINGS = tuple(
    heading
    for common in (
        "Name",
        "Host",
        "Pod",
        "ID",
        "Role",
        "State",
        "Version",
        "Endpoint",
        "Index",
        "Lag",
        "Holds",
        "May stop",
        "Note",
    )
    for heading in (*(column.heading for column in COLUMNS if column.before == common), common)
)
_OF_ANOTHER_CLUSTER = (Code.FOREIGN_NODE, Code.FOUNDED_CLUSTER)


class MemberRow(NamedTuple):
    """One row of the member list. ``cells`` maps each heading to its text and omits unknown values."""

    cells: dict[str, str]
    level: str


def member_rows(
    result: TopologyResult,
    table: MemberList,
    hosts: Mapping[str, str] = frozendict(),
    pods: Mapping[str, str] = frozendict(),
) -> list[MemberRow]:
    """Return a row for each member, and then for each desired node that is not a member."""
    rows = [_member_row(member, result, table) for member in table.members]
    foreign = {name for one in result.unreachable_findings if one.code in _OF_ANOTHER_CLUSTER for name in one.nodes}
    for name in result.desired_nodes_outside_cluster:
        note = "in another cluster" if name in foreign else "unreachable" if name in result.unreachable else ""
        rows.append(MemberRow(_drop_unknown_cells({"Name": name, "State": "not a member", "Note": note}), WARN))
    names = (*(member["name"] for member in table.members), *result.desired_nodes_outside_cluster)
    for name, row in zip(names, rows, strict=True):
        row.cells.update(place_cells(name, hosts, pods, row.cells.get("Name", "")))
    return rows


def place_cells(name: str, hosts: Mapping[str, str], pods: Mapping[str, str], shown: str = "") -> dict[str, str]:
    """Return the cells for a node's inventory host and pod, unless the name that is shown already has them."""
    cells = {"Host": hosts.get(name), "Pod": pods.get(name)}
    return {heading: one for heading, one in cells.items() if one and one != (shown or name).rpartition("@")[2]}


def non_empty_column_headings(rows: list[MemberRow]) -> list[str]:
    """Return the headings of the columns in which at least one row has a value."""
    return [heading for heading in _HEADINGS if any(heading in row.cells for row in rows)]


def _state_label(member: MemberResult, result: TopologyResult) -> tuple[str, str]:
    """Return the label for the member's state, and its severity level."""
    is_cut_off = member["state"] == SILENT and member["name"] in result.views
    state = "cut off" if is_cut_off else STATE_WORDS.get(member["state"], member["state"])
    if member["state"] == RUNS and (member["voter"] is not False or member["role"] in (Role.REPLICA, Role.NON_VOTER)):
        return state, GOOD
    return state, NOTICE if member["state"] in (RUNS, UNSTARTED) else BAD


def _member_row(member: MemberResult, result: TopologyResult, table: MemberList) -> MemberRow:
    name, notices = member["name"], table.display.notices
    state, level = (notices[name], NOTICE) if name in notices else _state_label(member, result)
    stop = result.data["ok_to_stop"].get(name)
    why = describe_stop_reason(stop["reasons"][0]["reason"], table) if stop and stop["reasons"] else ""
    may_stop = stop and ("yes" if stop["ok"] else f"no: {why}" if why else "no")
    cells = {
        "Name": result.display_name(name),
        "ID": member["id"] if member["id"] != name else "",
        "Role": member["role"] if member["role"] != Role.MEMBER else "",
        "State": state,
        "Version": member["version"],
        "Endpoint": member["endpoint"],
        "Index": member["raft_index"],
        "Lag": member["lag"],
        "Holds": _describe_held_data(member),
        "May stop": may_stop,
        "Note": ", ".join(_member_notes(member, result)),
        **{column.heading: column.cell(member) for column in COLUMNS},
        **table.display.cells.get(name, {}),
    }
    return MemberRow(_drop_unknown_cells(cells), level)


def _drop_unknown_cells(cells: dict[str, object]) -> dict[str, str]:
    return {heading: str(value) for heading, value in cells.items() if value not in (None, "")}


def _member_notes(member: MemberResult, result: TopologyResult) -> Iterator[str]:
    name = member["name"]
    if any((row.node, row.reason) == (name, Reason.OUT_OF_SCOPE) for row in result.plan or ()):
        yield "not in the source, kept"
    elif name in result.undesired_members:
        since = result.memory["missing"].get(name)
        yield f"not desired since {format_time(since)}" if since else "not desired"
    elif name != result.display_name(name) and name in result.desired and name not in (member["endpoint"] or ""):
        yield f"listed as {name}"


def _describe_held_data(member: MemberResult) -> str:
    if member["holds"] is None:
        return ""
    held = (
        format_count(number, kind.replace("_", " ").removesuffix("s"))
        for kind, number in member["holds"].items()
        if number
    )
    return ", ".join(held) or "nothing"
