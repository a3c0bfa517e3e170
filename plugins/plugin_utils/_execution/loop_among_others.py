# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A loop in a process that others keep going: nobody would start it again, nor see its result for hours."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import fail_on_of, topology_of
from ansible_collections.selfheal.cluster.plugins.module_utils._config.values import duration_of
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import ClusterError
from ansible_collections.selfheal.cluster.plugins.module_utils._module import Command, Request
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.pace import Pace, Retries, pace_of
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import check_rounds
from ansible_collections.selfheal.cluster.plugins.module_utils._results.events import utc_now
from ansible_collections.selfheal.cluster.plugins.module_utils._results.events_file import EventsFile
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.in_process import result_of

_EVERY = 0.5
_SHORTEST = 0.1
"""Seconds that a loop has at least, where its last pause took longer than it should."""
_DONE = ("connected", "pruned", "events")
"""The parts of a result that say what was done, whatever came after."""


def loop_seconds(duration: Any) -> float:
    """Parse the option ``duration``. A wrong one counts as a single run, which then reports the error."""
    try:
        return duration_of("duration", duration)
    except ClusterError:
        return 0.0


def result_of_loop(command: Command, request: Request, is_over: Callable[[], bool]) -> dict[str, Any]:
    """Run a loop. If it fails before its time is over, this is told at once, and it begins again: a file may come late.
    A wrong option stays wrong.

    :param is_over: whether the runs were asked to end.
    :returns: what the module would have returned.
    """
    end = time.monotonic() + loop_seconds(request.params["duration"])
    retries, params = Retries(), request.params
    earlier: dict[str, Any] = {}
    while True:
        began = time.monotonic()
        again = request._replace(params={**params, "duration": max(end - began, _SHORTEST)})
        result = _both(earlier, result_of(command, again))
        if not result.get("failed") or is_over() or (time.monotonic() >= end and not earlier):
            return result
        pace = _pace_of(request)
        due = max(time.monotonic(), began + retries.pause(False, pace.pause(None))) if pace else end
        if due >= end or result["msg"] != earlier.get("msg"):
            tell_failure(request.params["events_file"], request.params["topology"], result["msg"], is_final=due >= end)
        while time.monotonic() < due < end and not is_over():
            time.sleep(_EVERY)
        if due >= end or is_over():
            return result
        # What the user has seen to is what there was at the beginning.
        earlier, params = result, {**params, "memory_settle": False}


def _both(earlier: Mapping[str, Any], result: Mapping[str, Any]) -> dict[str, Any]:
    """The later result, with what was done before it."""
    done = {key: [*earlier[key], *result.get(key, ())] for key in _DONE if earlier.get(key)}
    return {**result, **done, **({"changed": True} if earlier.get("changed") else {})}


def tell_failure(events_file: str, topology: str, message: str, is_final: bool) -> None:
    """Have it shown as the events of loops are.

    :param message: without secrets.
    """
    problem = message.removeprefix(f"topology {topology!r}: ")
    event, reason = (
        ("ended", f"it failed: {problem}") if is_final else ("round_failed", f"{problem}; it is tried again")
    )
    described = {"time": utc_now(), "event": event, "node": None, "reason": reason, "observer": None}
    with suppress(ClusterError):  # the message is in the result too
        EventsFile(topology, events_file, lambda shown: shown).append(described)


def _pace_of(request: Request) -> Pace | None:
    """
    :returns: None where an option is wrong, whatever there is.
    """
    try:
        fail_on_of(request.params["fail_on"])
        check_rounds(request.params["max_rounds"])
        return pace_of(topology_of(request.params).source, request.params)
    except ClusterError:
        return None
