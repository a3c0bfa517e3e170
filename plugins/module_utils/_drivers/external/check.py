# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a program's ``read`` on a healthy cluster, and reports to its author what is missing or inconsistent."""

import asyncio
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from ..._model.errors import UnreachableError
from ..._model.member_table import SILENT, MemberTable
from ..._model.names import abbreviate_names
from ..._model.nodes import Node
from ..._model.options import Topology
from ..._model.reasons import Reason
from ..tables.member_lists import Member
from .driver import ExternalDriver
from .protocol import ADD, HAND_OVER, PROMOTE, REMOVE, Json
from .table_builder import Report, describe_target_position, facts_of

_WITHOUT_OPERATION = {
    ADD: "missing nodes are only reported",
    REMOVE: "unlisted members are only reported",
    HAND_OVER: "stopping the leader causes an election, and the leader is never removed",
}


class Findings(NamedTuple):
    """The replies by node name, the ``problems`` to fix, and ``notes`` on what the program does not offer."""

    replies: Mapping[str, Json]
    problems: Sequence[str]
    notes: Sequence[str]


async def check_program(topology: Topology, nodes: Sequence[Node]) -> Findings:
    """Read each node, each member at its listed address, and then the whole cluster as a run does."""
    driver = ExternalDriver(topology)
    driver.desired = {node.name: node for node in nodes}
    reports: dict[str, Report] = {}
    errors: dict[str, list[str]] = {}

    async def read(node: Node) -> None:
        try:
            reports[node.name] = await driver.read_member(node)
        except UnreachableError as error:
            errors.setdefault(error.reason, []).append(node.name)

    await asyncio.gather(*map(read, nodes))
    problems = [f"{abbreviate_names(names)}: {reason}" for reason, names in sorted(errors.items())]
    replies = {name: one.reply for name, one in sorted(reports.items())}
    if not reports:
        return Findings(replies, problems, [])
    observation = await driver.observe(nodes, lambda _name: True)
    problems += [f"{name}: {why.reason}" for name, why in sorted(observation.unreachable.items()) if name in reports]
    table = observation.member_table
    if not table:
        return Findings(replies, problems, [])
    inside = {name: one for name, one in sorted(reports.items()) if name in table.by_name and one.id}
    members = {
        member.id: member for one in inside.values() for member in one.members if member.started and member.clients
    }
    problems += filter(None, await asyncio.gather(*(_check_address(driver, one) for one in members.values())))
    problems += _find_inconsistencies(table, inside)
    for name, report in inside.items():
        if (await driver.read_process(name)).run_id != report.reply.get("run_id"):
            problems.append(f"{name}: run_id changed between two reads, but only a restart may change it")
    notes = list(_describe_limits(table, inside))
    first = max((one.position for one in inside.values() if one.position is not None), default=None)
    await asyncio.gather(*map(read, nodes))
    if first is not None and not table.blocker and all((reports[name].position or 0) <= first for name in inside):
        notes.append(
            "position does not grow from one read to the next, so only leader and unreachable can show that an idle "
            "member is cut off. If the program may write, confirm by a write"
        )
    nameless = [name for name, reply in replies.items() if reply.get("empty") and "id" not in reply]
    if nameless and ADD in facts_of(table).operations:
        notes.append(
            f"{abbreviate_names(nameless)}: id is null. Unless add chooses the id, a duplicate can displace a member"
        )
    return Findings(replies, problems, notes)


async def _check_address(driver: ExternalDriver, member: Member) -> str:
    subject = f"reading member {member.id} at its address {member.clients[0]}"
    try:
        found = (await driver.read_member(driver.endpoints_from_member_list(member, ())[0])).id
    except UnreachableError as error:
        return f"{subject} fails: {error}"
    return "" if found == member.id else f"{subject} gives the id {found or 'null'}"


def _find_inconsistencies(table: MemberTable, reports: Mapping[str, Report]) -> Iterator[str]:
    if table.blocker:
        is_confirmed = any(one.proven for one in reports.values())
        yield (
            table.blocker.cause if is_confirmed else "confirmed is false for every node, so nothing may change or stop"
        )
        return
    facts = facts_of(table)
    yield from (f"{name}: {why.cause}" for name, why in table.unjoinable.items() if why.code == Reason.OTHER_NAME)
    yield from (f"{entry.name}: {entry.peer_problem}" for entry in table.entries if entry.peer_problem)
    for entry in table.entries:
        if entry.state == SILENT and not entry.hosts and not entry.peer_problem:
            yield (
                f"member {entry.id} has no address, and no listed node reports that id. List the node in the source. "
                "For an arbiter that cannot be read, report holds_data: false and unreachable"
            )
    for name, report in reports.items():
        if name in facts.behind:
            fact = "is missing" if report.position is None else f"does not reach {describe_target_position(table)}"
            yield f"{name}: position {fact}, so the member does not count as caught up"
        is_witness = table.by_name[name].voter if table.has_votes else report.proven
        if is_witness and report.connected is None and REMOVE in facts.operations:
            yield f"{name}: unreachable or members is missing, so this voter cannot confirm that a member is dead"
        if report.proven and report.reply.get("list_version") != facts.list_version:
            yield f"{name}: list_version differs between two confirmed replies, but the member list is the same"


def _describe_limits(table: MemberTable, reports: Mapping[str, Report]) -> Iterator[str]:
    facts = facts_of(table)
    for operation, effect in _WITHOUT_OPERATION.items():
        is_due = table.needs_leader if operation == HAND_OVER else not table.is_self_managed
        if is_due and operation not in facts.operations:
            yield f"operations lacks {operation}, so {effect}"
    if ADD in facts.operations and PROMOTE not in facts.operations and table.has_votes:
        yield "operations lacks promote, so the cluster must give a new member its vote"
    if facts.operations & {ADD, REMOVE} and not facts.list_version:
        yield "list_version is missing, so the program cannot detect a change that another tool has just made"
    if not table.is_self_managed and not any("unreachable" in one.reply for one in reports.values()):
        yield "unreachable is missing, so no member ever counts as dead"
    if not all("run_id" in one.reply for one in reports.values()):
        yield "run_id is missing, so a rolling restart cannot show whether a member has restarted"
    if facts.blocked:
        yield facts.blocked
    yield from (f"{name}: {problem}" for name, one in reports.items() for problem in one.reply.get("problems", ()))
