# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lines below the table: the commands that heal, resume or override refusals, the state and the version."""

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

from ...module_utils._io.run_context import read_run_context
from ...module_utils._io.text import make_printable
from ...module_utils._io.version import COLLECTION_VERSION
from ...module_utils._model.findings import Code
from ...module_utils._model.messages.template import Playbook
from ...module_utils._model.names import abbreviate_names
from ...module_utils._model.plan import CONNECT, PRUNE
from ...module_utils._model.reasons import Reason, Verdict
from ...module_utils._model.results import OverrideResult
from .._inventory.printed_command import with_command
from .lines import TableLine
from .markup import format_time
from .proposals import propose_removals
from .topology_result import TopologyResult, latest_results_by_name
from .words import NOTICE
lazy from ...module_utils._io.commands import describe_run

_STATE_PROBLEMS = frozenset({Code.STATE_UNUSABLE, Code.STATE_UNAVAILABLE})
_PLAIN_NAME = re.compile(r"[\w@.:%\[\]/+-]+")
"""The names that Ansible does not split or evaluate on the command line."""


def state_lines(results: Sequence[TopologyResult]) -> Iterator[TableLine]:
    """Yield one line for each directory or namespace that holds the state of inspected topologies."""
    places: dict[str, list[TopologyResult]] = {}
    for result in latest_results_by_name(results):
        if result.plan is not None:  # only an inspection returns a plan
            location = result.memory["location"] if result.memory["lasts"] else None
            places.setdefault((location or "").rpartition("/")[0], []).append(result)
    for place, users in places.items():
        subject = f"State of {abbreviate_names(one.topology for one in users)}" if len(places) > 1 else "State"
        times = [time for one in users if (time := one.memory["scheduled"])]
        never = [one.topology for one in users if not one.memory["scheduled"]]
        use = f"last used by a scheduled run at {format_time(max(times))}" if times else "no scheduled run has used it"
        if times and never:
            use += f", but never for {abbreviate_names(never)}"
        where = f"{place} ({use})" if place else "not stored for later runs"
        yield TableLine(make_printable(f"{subject}: {where}. {_describe_versions(users)}"))


def _describe_versions(results: Sequence[TopologyResult]) -> str:
    """Return the collection's version, followed by the schedules' versions that differ."""
    others: dict[str, list[str]] = {}
    for result in results:
        version = result.memory["schedule_version"]
        if version and version != COLLECTION_VERSION:
            others.setdefault(version, []).append(result.topology)
    parts = (f"; schedule of {abbreviate_names(names)}: {version}" for version, names in others.items())
    return f"Version: {COLLECTION_VERSION or 'unknown'}{''.join(parts)}"


def removal_lines(results: Sequence[TopologyResult], variables: Mapping[str, Any]) -> Iterator[TableLine]:
    """Yield, for each topology, the commands that override refusals or remove guests. They are never wrapped."""
    for result in latest_results_by_name(results):
        keys = [key for key in result.awaiting_approval if _PLAIN_NAME.fullmatch(key)]
        is_deploy = result.verdict == Verdict.CHANGING and not result.table  # the old nodes stop by themselves
        names = {member["id"]: member["name"] for member in result.table.members} if result.table else {}
        overridden = {node for one in result.data["overrides"] for node in one["nodes"]}
        keys = [key for key in keys if names.get(key, key) not in overridden]
        is_delayed = {row.reason for row in result.refused if row.action == PRUNE} == {Reason.NOT_YET}
        if keys and (not is_deploy or (is_delayed and len(keys) <= 3 and not read_run_context(variables).awx)):
            members = result.abbreviate_display_names(names.get(key, key) for key in keys)
            how = _describe_removal(keys, result, variables)
            yield TableLine(make_printable(f"To remove {members} from {result.topology} now, {how}"), NOTICE)
        guests = [key for key in result.data["removable"] if key in result.guests and _PLAIN_NAME.fullmatch(key)]
        if guests and not is_deploy:
            members = f"the guest{'s' * (len(guests) > 1)} {result.abbreviate_display_names(guests)}"
            how = _describe_removal(guests, result, variables)
            yield TableLine(make_printable(f"To remove {members} from {result.topology}, {how}"), NOTICE)
        for one in result.data["overrides"] if not is_deploy else ():
            how = describe_playbook(result.topology, variables, "converge", _read_variables(one))
            yield TableLine(make_printable(f"To {_describe_purpose(one, result)}, {how}"), NOTICE)


def healing_lines(results: Sequence[TopologyResult], variables: Mapping[str, Any]) -> Iterator[TableLine]:
    """Yield one command for the inspected topologies that only need ``converge`` to connect their nodes."""
    if names := [one.topology for one in latest_results_by_name(results) if _only_needs_connects(one)]:
        how = describe_playbook(",".join(names), variables, "converge")
        yield TableLine(make_printable(f"To heal {abbreviate_names(names)} now, {how}"), NOTICE)


def _only_needs_connects(result: TopologyResult) -> bool:
    """Return True if ``converge`` would connect a node that responds, remove no member, and undo no removal."""
    if any(map(result.only_awaits_converge, result.refused)):
        return False
    steps = [row for row in result.plan or () if row.action in (CONNECT, PRUNE)]
    return all(row.action == CONNECT for row in steps) and any(row.node not in result.unreachable for row in steps)


def resume_lines(results: Sequence[TopologyResult], variables: Mapping[str, Any]) -> Iterator[TableLine]:
    """Yield one command that ends the pauses of the inspected topologies."""
    paused = [
        one.topology
        for one in latest_results_by_name(results)
        if one.plan is not None
        and one.memory["paused"]
        and _STATE_PROBLEMS.isdisjoint(each.code for each in one.findings)
    ]
    return describe_resume(paused, variables)


def describe_resume(paused: Sequence[str], variables: Mapping[str, Any]) -> Iterator[TableLine]:
    """Yield the command that ends the pauses of these topologies. AWX has its own templates for that."""
    if paused and not read_run_context(variables).awx:
        run = describe_playbook(",".join(paused), variables, "pause", {"for": "0"})
        is_set = any(variables["hostvars"].raw_get(one).get("topology_paused_until") for one in paused)
        how = f"{'delete paused_until from the topology, and ' * is_set}{run}"
        yield TableLine(make_printable(f"To resume {abbreviate_names(paused)}, {how}"), NOTICE)


def _describe_purpose(override: OverrideResult, result: TopologyResult) -> str:
    nodes, is_removal = result.abbreviate_display_names(override["nodes"]), override["action"] == PRUNE
    step = f"remove {nodes} from" if is_removal else f"add {nodes} to"
    loss = f" and LOSE {abbreviate_names(override['gives_up'])}" if override["gives_up"] else ""
    loss += f" and accept the RISK {abbreviate_names(override['risks'])}" if override["risks"] else ""
    switches = _read_variables(override).get("converge_driver_override", {})
    return f"{step} {result.topology} now{loss}{''.join(f', with driver_config.{key}' for key in switches)}"


def _read_variables(override: OverrideResult) -> Mapping[str, Any]:
    with suppress(ValueError):  # masking may have changed the text
        return dict(json.loads(override["variables"]))
    return {}


def _describe_removal(keys: Sequence[str], result: TopologyResult, variables: Mapping[str, Any]) -> str:
    job = read_run_context(variables).awx
    if job and job.awaits_approval and set(keys).issubset(propose_removals(result, variables)):
        return "approve the request that this workflow makes next"
    return describe_playbook(result.topology, variables, "converge", {"converge_remove": ",".join(keys)})


def describe_playbook(
    limit: str, variables: Mapping[str, Any], name: str, extra: Mapping[str, Any] = frozendict()
) -> str:
    """Return the instruction to run a playbook as this run was started. ``variables`` are the task's."""
    return describe_run(with_command(read_run_context(variables)), limit, Playbook("", name, extra))
