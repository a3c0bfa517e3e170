# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The entry points of a run: they set up the source and the driver, run the reconciler, and return the result."""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Coroutine, Mapping
from typing import Any

from .._config.topology import BUSY, parse_fail_on
from .._drivers.base import Driver
from .._drivers.registry import create_driver
from .._io.net import parse_ip_literal, resolve_host
from .._io.request_guard import report_request
from .._io.run_context import BY_HAND
from .._io.signals import cancel_on_signal
from .._io.threads import to_thread
from .._model.errors import OptionError, RoundAborted, RoundError, RunInterrupted, UnreachableError
from .._model.findings import Code
from .._model.nodes import Discovery
from .._model.options import Topology
from .._model.results import ModuleResult, NodeExplanation
from .._results.events import Emit
from .._results.module_results import info_result, membership_result
from .._results.record import PreviousRunEndState, RunRecord
from .._results.source import source_to_result
from .._state.topology_state import TopologyState
from .._strategies.registry import discover
from .reconciler import Reconciler
from .source_reader import SourceReader
lazy from .._results.node_explanation import RunSnapshot, explain_node, matching_nodes
lazy from .machines import read_known_names

_RESOLVER_TIMEOUT = 2.0
"""The timeout in seconds. It is short because the driver has just resolved the same name."""


def inspect_cluster(
    topology: Topology, full: bool = False, state: TopologyState | None = None, node: str | None = None
) -> ModuleResult:
    """Query the source once, observe the cluster and plan, changing nothing. Return the ``membership_info`` result.

    :param node: the node to explain in the result key ``story``: its name, host or address, or its name in the source.
    :raises RoundError: discovery failed, or no desired node answered.
    """
    record, context = RunRecord(topology.name, full), state.context if state else BY_HAND
    explanation: dict[str, NodeExplanation] = {}

    async def inspect_and_explain(reconciler: Reconciler) -> None:
        try:
            await reconciler.inspect()
        finally:
            plan = record.plan_without_impossible_connects if node else None
            if node and plan and record.discovery:
                phases = reconciler.driver.phases
                strategy = " + ".join(dict.fromkeys(one.strategy for one in topology.source.parts))
                seen, named = record.observation, context.named_hosts
                known = await read_known_names({*record.discovery.names, *seen.members}, named, record.discovery, seen)
                snapshot = RunSnapshot(strategy, phases, record.discovery, seen, plan, record.nodes, known, context.awx)
                explanation["story"] = explain_node(node, snapshot, await _resolve_node_addresses(node, snapshot))

    def build_result() -> ModuleResult:
        result = info_result(record)
        source = source_to_result(topology.source, result["nodes"])
        return ModuleResult({**result, "source": source, **explanation}, record.warnings)

    return run_reconciler(topology, record, inspect_and_explain, build_result, state)


async def _resolve_node_addresses(node: str, snapshot: RunSnapshot) -> Mapping[str, str]:
    """Return the addresses of the node, if the source gives a host name for it."""
    names = matching_nodes(node, snapshot.discovery, snapshot.observation, snapshot.known)
    if len(names) != 1:
        return {}
    name = names[0]
    host = next((one.address for one in snapshot.discovery.nodes if one.name == name), None) or name.partition("@")[2]
    if not host or parse_ip_literal(host):
        return {}
    try:
        addresses = await resolve_host(host, asyncio.get_running_loop().time() + _RESOLVER_TIMEOUT, UnreachableError)
    except UnreachableError:
        return {name: "not resolvable from the controller"}
    return {name: ", ".join(dict.fromkeys(address.ip for address in addresses))}


def converge(
    topology: Topology,
    check_mode: bool,
    max_rounds: int,
    full: bool = False,
    state: TopologyState | None = None,
    emit: Emit | None = None,
    more_keys: Callable[[RunRecord], Mapping[str, Any]] = lambda _record: {},
) -> ModuleResult:
    """Run rounds until the membership is correct, nothing more can be done, or ``max_rounds`` is reached.

    :param emit: receives an event when the run has been waiting for a long time.
    :param more_keys: returns further keys for the result, also if the run fails.
    :returns: the result of ``membership``.
    :raises OptionError: ``max_rounds`` is less than 1.
    :raises RoundError: discovery failed, no desired node answered, the run was interrupted, or a node is unreachable
        and ``on_unreachable`` is ``fail``.
    """
    check_max_rounds(max_rounds)
    record = RunRecord(
        topology.name, full, check_mode, PreviousRunEndState(verdict=state.run_log.verdict if state else None), emit
    )
    return run_reconciler(
        topology,
        record,
        lambda reconciler: reconciler.converge(check_mode, max_rounds),
        lambda: ModuleResult({**membership_result(record), **more_keys(record)}, record.warnings),
        state,
    )


def run_with_fail_on_check(words: Collection[str], run: Callable[[], ModuleResult]) -> ModuleResult:
    """Call ``run``, and raise an error if the option ``fail_on`` lists one of its outcomes.

    :raises OptionError: an entry of ``fail_on`` is invalid. Nothing was run.
    :raises RoundError: an entry matches. The error carries the full result, with the matches in ``failed_on``.
    """
    words = parse_fail_on(words)
    returned = run()
    matched, problem = match_fail_on(words, returned.values)
    if matched:
        raise RoundError(f"fail_on: {problem}", {**returned.values, "failed_on": matched}, returned.warnings)
    return returned


def match_fail_on(words: Collection[str], values: Mapping[str, Any]) -> tuple[list[str], str]:
    """Return the entries of the option ``fail_on`` that match a result, and a message about those matches."""
    matched = [word for word in values["verdict_reasons"] if word in words]
    problem = f"the verdict is {values['verdict']}"
    if values["verdict"] not in matched:
        problem += f", and the verdict {' and '.join(matched)} also applies"
    if BUSY in words and values.get("busy"):
        matched, problem = [*matched, BUSY], values["busy"]
    unusable = Code.STATE_UNUSABLE
    if unusable.value in words and any(one["code"] == unusable.value for one in values["findings"]):
        cause = f"{unusable.summary} ({unusable.value})"  # the finding's warning has the details
        matched, problem = [*matched, unusable.value], f"{problem}, and {cause}" if matched else cause
    return matched, problem


def check_max_rounds(max_rounds: int) -> None:
    """Raise OptionError if ``max_rounds`` is less than 1, because nothing would ever be done."""
    if max_rounds < 1:
        raise OptionError("max_rounds", f"{max_rounds!r} is less than 1")


def run_reconciler(
    topology: Topology,
    record: RunRecord,
    rounds: Callable[[Reconciler], Coroutine[Any, Any, object]],
    result: Callable[[], ModuleResult],
    state: TopologyState | None,
) -> ModuleResult:
    """Create a reconciler with the topology's source and driver, run it, and close the driver's connections.

    :param rounds: runs one or many rounds with the reconciler.
    :param result: builds the result, even if the run is aborted.
    :raises RoundError: a round was aborted, or was interrupted by SIGTERM, SIGINT or SIGHUP.
    """
    reader = SourceReader(topology.source, lambda source, attempt: to_thread(lambda: discover(source, attempt)))

    async def poll_source(attempt: int, delay: float) -> Discovery:
        await asyncio.sleep(delay)
        report_request()
        return await reader.read(attempt)

    reconciler = Reconciler(topology, create_driver(topology), record, poll_source, state)
    return run_in_new_event_loop(
        lambda: run_and_close_driver(rounds(reconciler), reconciler.driver),
        result,
        lambda: reconciler.record.phases.interrupted_wait,
    )


async def run_and_close_driver(work: Awaitable[object], driver: Driver) -> None:
    """Await the work, which a signal cancels, and then close the driver's connections."""
    task = asyncio.ensure_future(work)
    try:
        with cancel_on_signal(task):
            await task
    finally:
        await driver.close()


def run_in_new_event_loop(
    main: Callable[[], Coroutine[Any, Any, object]],
    result: Callable[[], ModuleResult],
    describe_wait: Callable[[], str] = str,
) -> ModuleResult:
    """Run ``main`` in a new event loop, and turn its outcome into a result or an error.

    :param describe_wait: returns what an interrupted run was waiting for, if that is known.
    :raises RoundError: a round was aborted or interrupted. The error carries the partial result.
    """
    problem, kind = None, RoundError
    try:
        asyncio.run(main())
    except asyncio.CancelledError:
        kind = RunInterrupted
        when = f" while waiting: {describe_wait()}" if describe_wait() else ""
        problem = f"interrupted{when}. The result shows what was done so far, and it is safe to run again"
    except RoundAborted as error:
        problem = str(error)
    returned = result()
    if problem:
        raise kind(problem, returned.values, returned.warnings)
    return returned
