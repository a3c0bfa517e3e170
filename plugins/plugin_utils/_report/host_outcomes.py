# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads each topology's result from host variables, and converts it to Ansible task failures and custom stats."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ...module_utils._io.text import make_printable, truncate
from ...module_utils._model.findings import Code, Finding
from ...module_utils._model.reasons import Verdict
from .._inventory.escaping import escape_templates
from .check import OK, UNDETERMINED, Criteria, topology_exit_code
from .private_keys import with_private_keys
from .topology_result import TopologyResult, latest_results_by_name, parse_result

FAILURES_ARTIFACT = "selfheal_cluster_failures"
_MAX_CAUSE_LENGTH = 80
_MAX_NOTIFIED_LENGTH = 300


def host_results(hosts: Iterable[str], hostvars: Any) -> list[TopologyResult]:
    """Return the parsed result of each topology host that took part in the most recent run."""
    return [one for host in hosts if (one := host_result(host, hostvars.raw_get(host)))]


def host_result(host: str, variables: Mapping[str, Any]) -> TopologyResult | None:
    """Return the result of the topology that this inventory host represents; None if it was not in the last run."""
    run = variables.get("__playbook_run") or {}
    if "pending" in run and host not in run["topologies"] and host not in run["pending"]:
        return None
    result, failure = variables.get("converge_result") or {}, variables.get("converge_failure")
    if failure is None and (not result or result.get("skipped")):
        return None
    return parse_result(host, with_private_keys(result, variables), str(failure or ""))


def failed_task_result(one: TopologyResult, criteria: Criteria | None) -> dict[str, Any]:
    """Return a task result that marks the topology's inventory host as failed, or ``{}`` if the topology passed.

    :param criteria: what passes a health check. If None, the host fails only if its run failed.
    """
    if criteria is None:
        fails, is_unknown, what = bool(one.failure), one.data["unreachable"], "run"
    else:
        code = topology_exit_code(one, criteria)
        fails, is_unknown, what = code != OK, code == UNDETERMINED, "check"
    if not fails:
        return {}
    return {
        "unreachable" if is_unknown else "failed": True,
        # Ansible prints msg twice, as an error and in the fatal line, so the cause has its own key.
        "msg": f"topology {one.topology!r}: the {what} failed",
        "cause": _summarize_failure(one),  # with this key, the callback summary prints only the report
    }


def _summarize_failure(one: TopologyResult) -> str:
    """Return the cause of a failure in a few words. The report has the evidence and the remedy."""
    fatal = [found for found in one.findings if found.is_fatal]
    causes = dict.fromkeys(
        f"{_summarize_finding(found, found.code)} ({found.code})"
        for found in (one.unreachable_findings if one.verdict == Verdict.NO_NODE_ANSWERS else fatal)
        if isinstance(found.code, Code) and found.code.summary
    )
    if causes:
        return "; ".join(causes)
    schedule = "".join(f", and {Code(found.code).summary}" for found in one.schedule_findings[:1])
    failure = truncate(make_printable(one.brief_failure, " "), _MAX_CAUSE_LENGTH)
    return failure or f"the verdict is {one.verdict}{schedule}"


def _summarize_finding(found: Finding, code: Code) -> str:
    """Prefer the cause if a node does not run, because another node may be running in its place."""
    has_cause = code == Code.NOT_RUNNING and found.cause and found.template != "erlang.not_running"
    return truncate(found.cause, _MAX_CAUSE_LENGTH) if has_cause else code.summary


def _describe_failure(one: TopologyResult) -> str:
    """Return the cause of a failure for a notification, whose reader does not have the report."""
    found = [each for each in one.findings if each.code == Code.STATE_UNUSABLE]
    fatal = [each for each in one.findings if each.is_fatal]
    found += one.unreachable_findings if one.verdict == Verdict.NO_NODE_ANSWERS else fatal
    text = "; ".join(dict.fromkeys(each.reason for each in found))
    if not (text or one.verdict):  # Ansible's error may quote a secret
        return "the run failed before it read the cluster. The job's output has the cause"
    return truncate(make_printable(text or one.brief_failure, " "), _MAX_NOTIFIED_LENGTH)


def custom_stats(results: Sequence[TopologyResult]) -> dict[str, Any]:
    """Return the ``ansible_stats`` of a result, which AWX keeps as the job's artifacts.

    AWX passes them to the next job of a workflow as variables, so the names in them must not contain Jinja templates.
    """
    topologies = {
        escape_templates(one.topology): {
            "verdict": one.verdict or "run_failed",
            "connected": sorted({escape_templates(row["node"]) for row in one.data["connected"]}),
            "pruned": sorted({escape_templates(row["node"]) for row in one.data["pruned"]}),
            "refused": {escape_templates(row.node): row.reason for row in one.refused},
            "removable": [escape_templates(name) for name in one.data["removable"]],
        }
        for one in latest_results_by_name(results)
    }
    failures = {
        escape_templates(one.topology): escape_templates(_describe_failure(one))
        for one in latest_results_by_name(results)
        if one.failure
    }
    data = {"selfheal_cluster": topologies, **({FAILURES_ARTIFACT: failures} if failures else {})}
    return {"data": data, "per_host": False, "aggregate": True}
