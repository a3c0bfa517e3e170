# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Orders the members for a rolling operation (the playbook ``rolling``), and formats its final report."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ...module_utils._io.text import make_printable
from ...module_utils._model.errors import OptionError
from ...module_utils._model.member_table import RUNS
from ...module_utils._model.names import abbreviate_names, natural_sorted
from .._inventory.cluster_file import host_name

Result = Mapping[str, Any]
_HEADINGS = ("MEMBER", "WAIT TO STOP", "WAIT TO RETURN", "OUTCOME")


def plan_member_order(
    info: Result, nodes: Sequence[Result], skipped: Sequence[str]
) -> tuple[list[Result], dict[str, str]]:
    """Return the nodes to work on, in order, and why each other node or member is left out.

    A member that is already in maintenance comes first, then members that are down, because no healthy member may stop
    until these are back. The leader is last, so that leadership moves only once.

    :param info: the result of ``membership_info``.
    :param nodes: the nodes in the result of ``nodes_info``.
    :raises OptionError: a skipped name is unknown.
    """
    members, table = info["ok_to_stop"], info["table"] or {}
    by_name = {node["name"]: node for node in nodes}
    known = {*members, *by_name}
    if unknown := set(skipped) - known:
        raise OptionError(
            "rolling_skip", f"{abbreviate_names(unknown)} is not a member. The members are {abbreviate_names(known)}"
        )
    left_out = {
        **dict.fromkeys(members.keys() - by_name.keys(), "skipped: the source does not list this member"),
        **dict.fromkeys(by_name.keys() - members.keys(), "skipped: it is not a member"),
        **dict.fromkeys(skipped, "skipped: rolling_skip"),
    }
    down = {*info["unreachable_nodes"], *(one["name"] for one in table.get("members", ()) if one["state"] != RUNS)}

    def member_sort_key(name: str) -> tuple[bool, ...]:
        member = members[name]
        return not member["maintenance_until"], name not in down, not member["ok"], name == table.get("leader")

    return [by_name[name] for name in sorted(natural_sorted(known - left_out.keys()), key=member_sort_key)], left_out


def find_delegate_host(node: Result, topology: str, hosts: Sequence[str]) -> str:
    """Return the ``delegate_to`` host for a node.

    The first choice is an inventory host with the node's name, host name or address. Next comes the host that the
    inventory plugin created for the node, and last the node's address.
    """
    name, address = node["name"], node.get("address")
    machine = name.rpartition("@")[2]
    candidates = (name, machine, address, host_name(topology, name))
    return str(next((one for one in candidates if one in hosts), address or machine))


def report_lines(plan: Result, visits: Sequence[Result], check_mode: bool) -> Iterator[str]:
    """Yield the lines of the rolling run's report: each member, its wait times and its outcome.

    :param plan: the result of the step ``plan``.
    :param visits: one entry per member handled so far, with the results of starting and ending its maintenance
        (``begin``, ``end``) and any ``failure``.
    """
    names = [node["name"] for node in plan["members"]]
    rows = [
        (
            name,
            _format_wait_time(visit["begin"]),
            _format_wait_time(visit.get("end")),
            _describe_outcome(visit, check_mode),
        )
        for name, visit in zip(names, visits)
    ]
    rows += [(name, "-", "-", "not started") for name in names[len(visits) :]]
    rows += [(name, "-", "-", plan["left_out"][name]) for name in natural_sorted(plan["left_out"])]
    widths = [max(map(len, column)) for column in zip(_HEADINGS, *rows)]
    for row in (_HEADINGS, *rows):
        yield make_printable("  ".join(map(str.ljust, row, widths)).rstrip())


def format_resume_option(plan: Result, done: int) -> str:
    """Return the ``-e rolling_skip=...`` argument that makes a new run skip the members that are already done.

    The result is empty if there are no members to skip.
    """
    names = [*plan["skip"], *(node["name"] for node in plan["members"][:done])]
    return f"-e {shlex.quote('rolling_skip=' + ','.join(names))}" if names else ""


def failure_message(plan: Result, visits: Sequence[Result]) -> str:
    """Describe where the run has stopped, and how to resume it."""
    name, visit = plan["members"][len(visits) - 1]["name"], visits[-1]
    until = (visit.get("end") or visit["begin"]).get("until")
    state = f"{name} stays in maintenance until {until}" if until else f"{name} is not in maintenance"
    option = format_resume_option(plan, len(visits) - 1)
    return (
        f"the rolling run stopped at {name} ({_describe_outcome(visit, False)}); see the error above. {state}. To "
        f"resume, fix the cause and run the same command again{option and f' with {option}'}"
    )


def _format_wait_time(result: Result | None) -> str:
    return f"{result['waited']:.1f} s" if result and "waited" in result else "-"


def _describe_outcome(visit: Result, check_mode: bool) -> str:
    begin, end = visit["begin"], visit.get("end")
    if check_mode and not visit.get("failure"):
        codes = dict.fromkeys(one["reason"] for one in begin.get("reasons", ()))
        return f"would wait: {', '.join(codes)}" if codes else "may stop now"
    if begin.get("failed"):
        return "not stopped"
    if not end:
        return "the tasks failed"
    return "not back" if end.get("failed") else "done"
