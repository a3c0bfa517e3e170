# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of how atomic parts of a change defer an interruption, in virtual time."""

import asyncio
from functools import partial

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.atomic import (
    run_concurrently,
    run_uninterrupted,
    run_with_protected_final_step,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.registry import create_driver
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.tables.table_driver import BaseTableDriver
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Done, Outcome
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import PRUNE, Action

from tests.harness.simulation import virtual_time
from tests.harness.simulation.virtual_time import run_interrupted


class PartLog:
    """Runs parts that take 10 seconds each, and records which started and which ended."""

    def __init__(self) -> None:
        self.started: list[str] = []
        self.ended: list[str] = []

    async def part(self, name: str) -> None:
        self.started.append(name)
        await asyncio.sleep(10)
        self.ended.append(name)


@pytest.mark.parametrize(("at", "end", "ended"), [((5,), 10, ["a"]), ((5, 6), 6, []), ((15,), 20, ["a", "b"])])
def test_interruption_finishes_the_running_atomic_operation_and_starts_no_other(
    at: tuple[float, ...], end: float, ended: list[str]
) -> None:
    log = PartLog()

    async def run_sequentially() -> None:
        for name in "abc":
            await run_uninterrupted(partial(log.part, name))

    assert run_interrupted(run_sequentially, *at) == end
    assert log.ended == ended
    assert "c" not in log.started


@pytest.mark.parametrize(("at", "end", "ended"), [((5,), 10, ["a", "b"]), ((5, 6), 6, [])])
def test_interruption_finishes_running_atomic_operations_and_skips_queued_ones(
    at: tuple[float, ...], end: float, ended: list[str]
) -> None:
    log = PartLog()

    async def two_at_a_time() -> None:
        slots = asyncio.Semaphore(2)

        async def one(name: str) -> None:
            async with slots:
                await run_uninterrupted(partial(log.part, name))

        await run_concurrently(partial(one, name) for name in "abcd")

    assert run_interrupted(two_at_a_time, *at) == end
    assert (log.started, log.ended) == (["a", "b"], ended)


@pytest.mark.parametrize(
    ("at", "end", "ended"),
    [
        ((5,), 20, ["a", "end of a"]),
        ((5, 15), 15, ["a"]),
        ((25,), 30, ["a", "b", "end of ab"]),
        ((25, 26), 26, ["a", "b"]),
    ],
)
def test_finishing_step_still_runs_after_one_interruption(at: tuple[float, ...], end: float, ended: list[str]) -> None:
    log = PartLog()
    started: list[str] = []

    async def one(name: str) -> None:
        await log.part(name)
        started.append(name)

    async def begin() -> None:
        for name in "ab":
            await run_uninterrupted(partial(one, name))

    async def finish() -> None:
        await log.part("end of " + "".join(started))

    assert run_interrupted(partial(run_with_protected_final_step, begin, finish), *at) == end
    assert log.ended == ended


def test_concurrent_operations_return_their_results_in_order() -> None:
    async def double(number: int) -> int:
        await asyncio.sleep(3 - number)
        return 2 * number

    async def run() -> list[int]:
        return await run_concurrently(partial(run_uninterrupted, partial(double, number)) for number in (1, 2))

    assert virtual_time.run(run()) == [2, 4]


@pytest.mark.parametrize(("driver", "config"), [("etcd", {}), ("rabbitmq", {"cookie": "none"})])
def test_interrupted_driver_finishes_and_reports_its_current_change_and_skips_the_next(
    monkeypatch: pytest.MonkeyPatch, driver: str, config: dict[str, str]
) -> None:
    async def done(*_arguments: object) -> Outcome:
        await asyncio.sleep(10)
        return Done()

    monkeypatch.setattr(BaseTableDriver, "_apply_and_verify", done)
    params = {"strategy": "static", "config": {"nodes": ["kv@a"]}, "driver": driver, "driver_config": config}
    performs = create_driver(parse_topology(params)).perform
    first, second = (Action(PRUNE, name, "not_desired", "a") for name in "bc")
    reported: dict[Action, Outcome] = {}
    assert run_interrupted(lambda: performs((first, second), [], reported.__setitem__), 5) == 10
    assert reported == {first: Done()}
