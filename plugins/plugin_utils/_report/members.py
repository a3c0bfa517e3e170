# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Formats the member list of a cluster such as etcd, for the terminal and the status page."""

from typing import NamedTuple

from ...module_utils._drivers.registry import COLUMNS
from ...module_utils._model.names import natural_sorted
from ...module_utils._model.reasons import FAULTY_STATES, GOOD_STATES, NodeState, Role
from ...module_utils._model.results import MemberResult, NodeResult
from .markup import format_time
from .topology_result import MemberList, TopologyResult
from .words import BAD, GOOD, NOTICE, describe_stop_reason, format_count

OPTIONAL_COLUMNS = (*(column.heading for column in COLUMNS if column.is_optional), "Index", "Endpoint")
"""The columns to drop, in this order, if the terminal is too narrow."""
_HEADINGS = tuple(
    heading
    for common in (
        "Node",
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


class MemberRow(NamedTuple):
    """One row of the member list. ``cells`` maps each heading to its text and omits unknown values."""

    cells: dict[str, str]
    level: str


def member_rows(result: TopologyResult, now: str = "") -> list[MemberRow]:
    """Return a row for each node. The members of a table come first, with their driver's columns.

    :param now: the time at which the rows are read. The times of that day are shown without their date.
    """
    table = result.table
    details = {one["name"]: _member_cells(one, result, table) for one in table.members} if table else {}
    rows = []
    for name in (*details, *natural_sorted(result.nodes.keys() - details.keys())):
        node, shown = result.nodes.get(name), result.member_name(name)
        if node and node["state"] != NodeState.REMOVED:
            places = {"Host": node["host"], "Pod": node["pod"]}
            cells = {
                "Name" if table else "Node": shown,
                **{heading: one for heading, one in places.items() if one != shown.rpartition("@")[2]},
                "State": describe_state(node, now),
                **details.get(name, {}),
            }
            level = GOOD if node["state"] in GOOD_STATES else BAD if node["state"] in FAULTY_STATES else NOTICE
            rows.append(MemberRow({key: str(one) for key, one in cells.items() if one not in (None, "")}, level))
    return rows


def describe_state(node: NodeResult, now: str = "") -> str:
    """Return the state of a node and, if that needs attention, since when the node has had it."""
    since = node["since"] if node["state"] not in GOOD_STATES else None
    return f"{node['state']} since {format_time(since, now)}" if since else node["state"]


def non_empty_column_headings(rows: list[MemberRow]) -> list[str]:
    """Return the headings of the columns in which at least one row has a value."""
    return [heading for heading in _HEADINGS if any(heading in row.cells for row in rows)]


def _member_cells(member: MemberResult, result: TopologyResult, table: MemberList) -> dict[str, object]:
    name = member["name"]
    stop = result.data["ok_to_stop"].get(name)
    why = describe_stop_reason(stop["reasons"][0]["reason"], table) if stop and stop["reasons"] else ""
    has_alias = name != result.member_name(name) and name in result.desired and name not in (member["endpoint"] or "")
    return {
        "ID": member["id"] if member["id"] != name else "",
        "Role": member["role"] if member["role"] != Role.MEMBER else "",
        "Version": member["version"],
        "Endpoint": member["endpoint"],
        "Index": member["raft_index"],
        "Lag": member["lag"],
        "Holds": _describe_held_data(member),
        "May stop": stop and ("yes" if stop["ok"] else f"no: {why}" if why else "no"),
        "Note": ", ".join(filter(None, (table.display.notices.get(name), f"listed as {name}" if has_alias else None))),
        **{column.heading: column.cell(member) for column in COLUMNS},
        **table.display.cells.get(name, {}),
    }


def _describe_held_data(member: MemberResult) -> str:
    if member["holds"] is None:
        return ""
    held = (
        format_count(number, kind.replace("_", " ").removesuffix("s"))
        for kind, number in member["holds"].items()
        if number
    )
    return ", ".join(held) or "nothing"
