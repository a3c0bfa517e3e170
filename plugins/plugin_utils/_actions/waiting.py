# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The option ``wait_timeout`` of ``membership``: repeats the run until the play's nodes are connected members."""

import math
import os
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Mapping
from typing import Any

from ansible.module_utils.common.validation import check_type_list
from ansible.template import Templar

from ...module_utils._config.argument_spec import DEFAULT_DRIVER
from ...module_utils._config.topology import parse_fail_on
from ...module_utils._drivers.registry import get_declared_options
from ...module_utils._io.text import make_printable
from ...module_utils._model.errors import OptionError, add_topology_prefix
from ...module_utils._model.findings import Code
from ...module_utils._model.names import abbreviate_names
from ...module_utils._model.nodes import FAILED
from ...module_utils._model.results import AwaitedNode, WaitStatus
from ...module_utils._reconcile.runs import match_fail_on
from ...module_utils._reconcile.wait_status import REPEATED, WAIT_STATUS, parse_wait_timeout
from ...module_utils._results.events import LASTING_EVENTS
from ...module_utils._results.findings import select_warnings
from ...module_utils._results.totals import add_results
from .._runner.event_tail import print_to_stderr
from .._runner.interruption import is_interrupted
from .awaited_hosts import AwaitedHosts, Outstanding

type Result = dict[str, Any]

_PAUSE, _LONGEST_PAUSE = 1.0, 30.0
_REPORT_INTERVAL = 15.0
_NEW_NODE_GRACE = 15.0
"""Seconds in which a source may begin to list a host of a play that has no node yet."""
_LAST = "0"
"""The ``wait_timeout`` of the last run of a wait that fails. Only that run stores a failure that may clear."""
_GRACE_DURING_PAUSE = 30.0
"""Seconds in which a node that responds may join by itself, if a pause outlasts the wait."""
_LATER_HOSTS = "wait_timeout is over, and the play continues only because its later hosts may be the nodes"
_LASTING_CODES = (Code.LOSS_ACCEPTED, Code.NODE_REJOINED, Code.OPTION_IGNORED, Code.STATE_RESET, Code.EVENTS_DROPPED)
"""The findings that stay true although later runs do not repeat them."""


def run_until_connected(
    run: Callable[[dict[str, Any]], Result],
    arguments: dict[str, Any],
    task: Any,
    variables: Mapping[str, Any],
    templar: Templar,
    is_reported: bool = False,
) -> Result:
    """Call ``run`` with the module's arguments until the wait is over, and return the sum of its results."""
    topology = str(arguments.get("topology") or "default")
    try:
        timeout = parse_wait_timeout(arguments)
        if task.async_val:
            raise OptionError("wait_timeout", "cannot be combined with async, because the controller does the waiting")
    except OptionError as error:
        return {"failed": True, "msg": add_topology_prefix(topology, str(error))}
    hosts = AwaitedHosts(topology, task, variables, templar)
    return _Wait(topology, timeout, task, hosts, is_reported).repeat(run, arguments)


class _Wait:
    def __init__(
        self, topology: str, timeout: float, task: Any, hosts: AwaitedHosts, is_reported: bool = False
    ) -> None:
        self._is_reported = is_reported
        self._topology, self._timeout, self._task, self._hosts = topology, timeout, task, hosts
        self._began, self._parent = time.monotonic(), os.getppid()
        self._nodes: dict[str, AwaitedNode] = {}
        self._connects: Counter[str] = Counter()
        self._held_since: dict[str, float] = {}
        self._reported, self._reported_at = "", -math.inf

    @property
    def _elapsed(self) -> float:
        return time.monotonic() - self._began

    def repeat(self, run: Callable[[dict[str, Any]], Result], arguments: dict[str, Any]) -> Result:
        total: Result = {}
        while True:
            result = run(dict(arguments))
            status: WaitStatus | None = result.pop(WAIT_STATUS, None)
            total = self._with_warnings(_add_results(total, result))
            is_aborted = bool(result.get("failed") and not result.get("failed_on"))
            if not status or (is_aborted and not status["may_clear"]):
                return total
            self._add_nodes(status["nodes"])
            outstanding = self._hosts.find_outstanding(self._nodes, status["may_lag"])
            problem = self._describe_problem(outstanding, result)
            if problem and _lacks_later_hosts_for_quorum(outstanding, result, arguments):
                self._report(f"{abbreviate_names(outstanding.causes)} has started, and needs later hosts for a quorum")
                problem = ""
            unknown = (
                abbreviate_names(outstanding.unknown_hosts) if status["may_lag"] or not outstanding.has_nodes else ""
            )
            may_be_new = unknown and status["may_lag"] and self._elapsed < _NEW_NODE_GRACE
            outlasts = status["pause_seconds"] > max(0.0, self._timeout - self._elapsed)
            is_held = any(self._nodes[name]["is_held_by_pause"] for name in outstanding.nodes)
            if problem and status["pause"] and (outlasts or is_held):
                problem = f"{problem.rstrip('.')}. {status['pause'][0].upper()}{status['pause'][1:]}"
                if outlasts and self._is_held_too_long(outstanding):
                    return self._fail(total, f"not connected {_GRACE_DURING_PAUSE:g} s after it responded: {problem}")
            needs_last_run = is_aborted and self._timeout and arguments["wait_timeout"] != _LAST
            is_over = self._elapsed >= self._timeout and not needs_last_run
            if self._task.check_mode or is_over or not (problem or may_be_new):
                if problem and not self._may_go_on(outstanding, result):
                    return self._fail(total, f"not connected after {self._timeout:g} s (wait_timeout): {problem}")
                if unknown and not (problem or self._task.check_mode):
                    self._report(f"the source lists no node on {unknown}, so the task does not wait for one")
                total = self._with_warnings(total, outstanding.later_nodes)
                return self._finish(total, problem, is_aborted and _may_excuse_abort(arguments, result))
            self._report(f"waiting up to {self._timeout:g} s: {problem or f'the source lists no node on {unknown}'}")
            if not self._pause(result):
                return self._fail(total, "interrupted while waiting. It is safe to run again")
            arguments = _arguments_of_next_run(arguments, result)
            if is_aborted and self._elapsed >= self._timeout:
                arguments["wait_timeout"] = _LAST

    def _with_warnings(self, total: Result, later_nodes: frozenset[str] = frozenset()) -> Result:
        """Return the result with a warning for its findings, except for nodes that a first deploy has not reached."""
        warnings = select_warnings(self._topology, total, total.get("warnings", ()), self._is_reported, later_nodes)
        return {**total, "warnings": warnings} if warnings or "warnings" in total else total

    def _is_held_too_long(self, outstanding: Outstanding) -> bool:
        """Return True if an awaited node has responded for so long that it will not join by itself."""
        held = (name for name in outstanding.nodes if self._nodes[name]["is_held_by_pause"])
        self._held_since = {name: self._held_since.get(name, self._elapsed) for name in held}
        return any(self._elapsed - since >= _GRACE_DURING_PAUSE for since in self._held_since.values())

    def _add_nodes(self, nodes: Mapping[str, AwaitedNode]) -> None:
        """Take a run's nodes. A node stays known for the whole wait, also if the topology stores no state."""
        named = {name for name, node in self._nodes.items() if node["is_named"]}
        for node in self._nodes.values():
            node["is_listed"] = node["is_held_by_pause"] = False
            node["cause"] = "the source does not list it, and no member lists it"
        for name, node in nodes.items():
            located = node if node["is_listed"] else self._nodes.get(name, node)
            is_named = node["is_named"] or name in named
            self._nodes[name] = {**node, "names": located["names"], "hosts": located["hosts"], "is_named": is_named}

    def _describe_problem(self, outstanding: Outstanding, result: Result) -> str:
        """Return why the task cannot succeed yet, or an empty string."""
        by_cause = defaultdict(list)
        for subject, cause in sorted(outstanding.causes.items()):
            by_cause[cause].append(subject)
        if result["status"] == FAILED:
            nodes = f"{abbreviate_names(outstanding.causes)}: " if by_cause else ""
            return f"{nodes}the discovery failed: {'; '.join(result['reasons'])}"
        if self._lacks_any_node(outstanding):
            return "the source lists no nodes"
        texts = [f"{abbreviate_names(names)}: {cause}" for cause, names in by_cause.items()]
        rest = [name for names in list(by_cause.values())[3:] for name in names]
        return "; ".join([*texts[:3], *([f"and {abbreviate_names(rest)}"] if rest else ())])

    def _lacks_any_node(self, outstanding: Outstanding) -> bool:
        return not (outstanding.has_nodes or any(node["is_listed"] for node in self._nodes.values()))

    def _may_go_on(self, outstanding: Outstanding, result: Result) -> bool:
        """Return True in check mode, and in a first deploy whose nodes may all be on later hosts."""
        is_empty = self._lacks_any_node(outstanding) and result["status"] != FAILED
        return bool(self._task.check_mode or (is_empty and self._hosts.has_later_batch))

    def _finish(self, total: Result, problem: str, is_excused: bool) -> Result:
        """Return the result, with warnings for what the task has not waited for and for an excused failure."""
        warnings = [*total.get("warnings", ()), *([total["msg"]] if is_excused and not problem else ())]
        if problem:
            lead = "a real run would connect or wait for nodes" if self._task.check_mode else _LATER_HOSTS
            warnings.append(add_topology_prefix(self._topology, f"{lead}: {problem}"))
        dropped = ("failed", "msg", "exception") if is_excused else ()
        finished = {key: value for key, value in total.items() if key not in dropped}
        return {**finished, "warnings": warnings} if warnings else finished

    def _fail(self, total: Result, problem: str) -> Result:
        return {**total, "failed": True, "msg": add_topology_prefix(self._topology, problem)}

    def _report(self, text: str) -> None:
        if not self._task.no_log and (text != self._reported or self._elapsed >= self._reported_at + _REPORT_INTERVAL):
            self._reported, self._reported_at = text, self._elapsed
            print_to_stderr(make_printable(f"{self._topology} ({self._elapsed:.0f} s): {text}"))

    def _pause(self, result: Result) -> bool:
        """Sleep until the next run, longer if the cluster keeps undoing a connect. Return False if interrupted."""
        connected = {one["node"] for one in result["connected"]}
        self._connects.update(connected)
        repeats = max((self._connects[name] for name in connected), default=0)
        pause = min(_PAUSE * 2 ** max(0, repeats - 2), _LONGEST_PAUSE)
        if not is_interrupted():
            time.sleep(max(0.0, min(pause, self._timeout - self._elapsed)))
        if os.getppid() != self._parent:  # Ansible has exited, so the worker would block while it sends a result
            os._exit(1)
        return not is_interrupted()


def _lacks_later_hosts_for_quorum(outstanding: Outstanding, result: Result, arguments: Mapping[str, Any]) -> bool:
    """Return True in a first deploy of servers that accept connections, but answer only once they have a quorum."""
    codes = {name: one["code"] for one in result["findings"] for name in one["nodes"]}
    later = outstanding.later_nodes
    return (
        bool(later and get_declared_options(arguments.get("driver") or DEFAULT_DRIVER).keeps_table)
        and not result["members"]
        and all(
            codes.get(name) == (Code.PORT_CLOSED if name in later else Code.UNRESPONSIVE) for name in result["desired"]
        )
    )


def _may_excuse_abort(arguments: Mapping[str, Any], result: Result) -> bool:
    """Return True if a run has failed only because it could read no node, and no option makes that a failure."""
    fail_on = parse_fail_on(check_type_list(arguments.get("fail_on") or []))
    return not (result["members"] or arguments.get("remove") or match_fail_on(fail_on, result)[0])


def _arguments_of_next_run(arguments: Mapping[str, Any], result: Result) -> dict[str, Any]:
    """Return the arguments without the approvals that a run has used. A removed member's name may be reused."""
    following = {**arguments, "wait_timeout": REPEATED, "clear_holds": False, "memory_settle": False}
    if result["members"]:
        following["remove"] = None if arguments.get("remove") is None else []
    return {key: value for key, value in following.items() if value is not None}


def _add_results(earlier: Result, later: Result) -> Result:
    """Return the later result, with the changes of both. Earlier failures and refusals are dropped."""
    if not earlier:
        return later
    made = {
        **earlier,
        "events": [one for one in earlier["events"] if one["event"] not in LASTING_EVENTS],
        "steps": [one for one in earlier["steps"] if one["state"] != "failed"],
    }
    # A run whose discovery fails has no nodes, and their hosts must still get the earlier changes.
    total = add_results(made, {**later, "nodes": later.get("nodes") or earlier["nodes"]})
    total["unknown_names"] = earlier["unknown_names"] or later.get("unknown_names", [])
    kept = [one for one in earlier["findings"] if one["code"] in _LASTING_CODES]
    if new := [one for one in kept if one not in later.get("findings", ())]:
        total["findings"] = [*new, *later.get("findings", ())]
    return total
