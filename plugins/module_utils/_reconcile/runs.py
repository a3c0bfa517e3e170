# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A run: its rounds with the topology's own source and driver, from the beginning to the result."""

from __future__ import annotations

import asyncio
from typing import Any, Callable, Coroutine, Optional

from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.registry import driver_for
from ansible_collections.selfheal.cluster.plugins.module_utils._io.threads import to_thread
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import (
    OptionError,
    RoundAborted,
    RoundError,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import Returned
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.reconciler import Reconciler
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.signals import interruptible
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import Earlier, RunRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._results.waiting import Tell
from ansible_collections.selfheal.cluster.plugins.module_utils._state.memory import Memory
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover


def inspect(topology: Topology, full: bool = False, memory: Optional[Memory] = None) -> Returned:
    """Discover, observe and plan, without changes and without waiting for confirmations.

    :param memory: that of the topology's runs; None to know nothing of them.
    :returns: the result of ``membership_info``.
    :raises RoundError: discovery failed, or no desired node answered.
    """
    record = RunRecord(topology.name, full)
    return run(topology, record, Reconciler.inspect, lambda: Returned(record.inspected(), record.warnings), memory)


def converge(
    topology: Topology,
    check_mode: bool,
    max_rounds: int,
    full: bool = False,
    memory: Optional[Memory] = None,
    tell: Optional[Tell] = None,
) -> Returned:
    """Run rounds until the cluster is whole, nothing more can be done, or ``max_rounds`` are over.

    :param memory: see :func:`inspect`.
    :param tell: takes an event where the run waits for long.
    :returns: the result of ``membership``.
    :raises OptionError: ``max_rounds`` is less than 1.
    :raises RoundError: discovery failed, no desired node answered, the run was interrupted, or a node is unreachable
        and ``on_unreachable`` is ``fail``.
    """
    check_rounds(max_rounds)
    earlier = Earlier(verdict=memory.verdict if memory else None)
    record = RunRecord(topology.name, full, check_mode, earlier, tell)
    return run(
        topology,
        record,
        lambda reconciler: reconciler.converge(check_mode, max_rounds),
        lambda: Returned(record.done(), record.warnings),
        memory,
    )


def check_rounds(max_rounds: int) -> None:
    """
    :raises OptionError: ``max_rounds`` is less than 1, so that nothing would ever be done.
    """
    if max_rounds < 1:
        raise OptionError("max_rounds", f"{max_rounds!r} is less than 1")


def run(
    topology: Topology,
    record: RunRecord,
    rounds: Callable[[Reconciler], Coroutine[Any, Any, None]],
    result: Callable[[], Returned],
    memory: Optional[Memory],
) -> Returned:
    """Run the rounds with the topology's own source and driver, and close the driver's connections at the end.

    :param rounds: runs one or many rounds with the reconciler.
    :param result: makes the result, also of a run that is aborted.
    :raises RoundError: see :func:`run_to_result`; SIGTERM, SIGINT and SIGHUP interrupt the run.
    """

    async def ask(attempt: int, pause: float) -> Discovery:
        await asyncio.sleep(pause)
        return await to_thread(lambda: discover(topology.source, attempt))

    async def main() -> None:
        task = asyncio.ensure_future(rounds(reconciler))
        try:
            with interruptible(task):
                await task
        finally:
            await reconciler.driver.close()

    reconciler = Reconciler(topology, driver_for(topology), record, ask, memory)
    return run_to_result(main, result)


def run_to_result(main: Callable[[], Coroutine[Any, Any, None]], result: Callable[[], Returned]) -> Returned:
    """Run ``main`` in a loop of its own, and turn its outcome into a result or an error.

    :raises RoundError: a round was aborted or interrupted. The error has the result up to then.
    """
    problem = None
    try:
        asyncio.run(main())
    except asyncio.CancelledError:
        problem = "interrupted; what was done until then is in the result, and running again is safe"
    except RoundAborted as error:
        problem = str(error)
    returned = result()
    if problem:
        raise RoundError(problem, returned.values, returned.warnings)
    return returned
