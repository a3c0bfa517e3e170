# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses and describes the removals that the preview of an approval workflow proposes."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ...module_utils._config.values import split_list_items
from ...module_utils._io.run_context import read_run_context
from ...module_utils._io.text import make_printable
from ...module_utils._model.names import abbreviate_names
from ...module_utils._model.plan import PRUNE
from ...module_utils._model.reasons import Verdict
from .._inventory.escaping import escape_templates
from .topology_result import TopologyResult

ANSWER_VARIABLE = "selfheal_cluster_propose"
"""The members to propose. If the survey set ``converge_remove``, its answer would override the approved proposal."""


def removals_for_approval(results: Sequence[TopologyResult], variables: Mapping[str, Any]) -> dict[str, Any]:
    """Return a task result that passes the proposed members to a later job of a workflow, as ``converge_remove``.

    ``removals`` describes them for the approver, and is also published for AWX's notifications.
    The task fails if there are none, because a workflow can branch only on a job's success.
    """
    unknown = [name for name in _read_answer(variables) if not any(_find_unlisted(name, one) for one in results)]
    if unknown:
        problem = f"{abbreviate_names(unknown)} is not a member that the source omits. Use the names that status shows"
        return {"failed": True, "msg": make_printable(f"No removal is proposed, because {problem}")}
    proposals = {one: keys for one in results if (keys := propose_removals(one, variables))}
    if not proposals:
        return {"failed": True, "msg": "No removal is waiting for approval"}
    members = {one.topology: list(map(escape_templates, keys)) for one, keys in proposals.items()}
    lines = [make_printable(line, " ") for one, keys in proposals.items() for line in _describe_removals(keys, one)]
    data = {"converge_remove": members, "selfheal_cluster_removals": list(map(escape_templates, lines))}
    return {"removals": lines, "ansible_stats": {"data": data, "per_host": False, "aggregate": False}}


def propose_removals(result: TopologyResult, variables: Mapping[str, Any]) -> list[str]:
    """Return the IDs or names of the members that a person has named, or else of those that await an approval.

    Any refusal may be put to the approver by name. The planner of the approved run decides whether a name overrides it.
    """
    if named := _read_answer(variables):
        return list(dict.fromkeys(key for name in named for key in _find_unlisted(name, result)))
    if not read_run_context(variables).is_scheduled:
        return result.awaiting_approval
    # A schedule must not call a person for a member that will leave without one.
    if result.verdict == Verdict.CHANGING and not result.keeps_table:
        return []
    names, waiting = _names_by_id(result), {row.node for row in result.refused if result.only_awaits_time(row)}
    return [key for key in result.awaiting_approval if names.get(key, key) not in waiting]


def _read_answer(variables: Mapping[str, Any]) -> list[str]:
    answer = variables.get(ANSWER_VARIABLE) or []
    return split_list_items(map(str, answer if isinstance(answer, list) else [answer]), at_blanks=False)


def _names_by_id(result: TopologyResult) -> dict[str, str]:
    return {member["id"]: member["name"] for member in result.table.members if member["id"]} if result.table else {}


def _find_unlisted(given: str, result: TopologyResult) -> list[str]:
    """Return the ID or name of the unlisted member with this ID or name, or else of those that reports show so."""
    ids = {name: key for key, name in _names_by_id(result).items()}
    unlisted = sorted(result.undesired_members.union(row.node for row in result.refused if row.action == PRUNE))
    exact = [name for name in unlisted if given in (name, ids.get(name))]
    return [ids.get(name, name) for name in exact or unlisted if exact or result.display_name(name) == given]


def _describe_removals(keys: Sequence[str], one: TopologyResult) -> Iterator[str]:
    """Yield the name of each member, why it would leave, and why no run has removed it."""
    names, refusals = _names_by_id(one), {row.node: row.reason for row in one.refused if row.action == PRUNE}
    for key in keys:
        name = names.get(key, key)
        facts = [f"ID {key}"] if key != name else []
        facts.append("still listed by the source" if name in one.desired else "not listed by the source")
        facts += ["unreachable"] if name in one.unreachable else []
        facts += ["a running guest"] if name in one.guests else []
        facts += [f"refused as {refusals[name]}"] if name in refusals else []
        yield f"{one.member_name(name)} from {one.topology} ({', '.join(facts)})"
