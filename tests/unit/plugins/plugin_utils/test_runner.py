# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the runner's threads and interruption, with fake commands in place of clusters."""

import asyncio
import os
import signal
import threading
import time
from contextlib import nullcontext
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.module_utils._io import signals as interruption
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import ModuleResult
from ansible_collections.selfheal.cluster.plugins.module_utils._module import Command, CommandRequest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._hooks.role_options import HOOKS, RoleOptions
from ansible_collections.selfheal.cluster.plugins.plugin_utils._runner import runner

from tests.harness.paths import ROOT
from tests.harness.waiting import wait_until


def test_queued_run_does_not_start_after_an_interruption(monkeypatch: pytest.MonkeyPatch) -> None:
    def run(_request: CommandRequest) -> ModuleResult:
        os.kill(os.getpid(), signal.SIGTERM)
        wait_until(lambda: interruption._thread_runs.is_cancelled, 20, "the main thread to handle the signal")
        return ModuleResult({"verdict": "whole"})

    monkeypatch.setattr(runner, "_MAX_THREADS", 1)
    requests = {name: CommandRequest({"topology": name}, False, set()) for name in ("first", "second")}
    results: dict[str, Any] = {}
    runner.run_in_threads(Command({}, run), requests, results.__setitem__)
    assert results["first"] == {"verdict": "whole"}
    assert results["second"] == {"failed": True, "msg": "topology 'second': interrupted before the run started"}


@pytest.mark.parametrize("pause", [0, 0.1])
def test_run_that_computes_or_waits_holds_up_no_other(monkeypatch, pause):
    results = {}

    def run(request):
        deadline = time.monotonic() + 30
        while request.topology == "a" and len(results) < 3 and time.monotonic() < deadline:
            threading.Event().wait(pause)
        return ModuleResult({})

    monkeypatch.setattr(runner, "_MAX_THREADS", 2)
    requests = {name: CommandRequest({"topology": name}, False, set()) for name in "abcd"}
    runner.run_in_threads(Command({}, run), requests, results.__setitem__)
    assert list(results) == list("bcda")


def test_two_simultaneous_signals_count_as_one() -> None:
    """systemd signals every process of a unit, and a second signal would abort a change in progress."""
    begun, seen = threading.Event(), []

    async def work() -> None:
        for seconds in (20, 1):  # the first signal must cancel a sleep, and the second must not
            try:
                begun.set()
                await asyncio.sleep(seconds)
            except asyncio.CancelledError:
                seen.append("cancelled")

    async def main() -> None:
        task = asyncio.ensure_future(work())
        with interruption.cancel_on_signal(task):
            await task

    def run(request: CommandRequest) -> ModuleResult:
        if request.params["topology"] == "chat":
            asyncio.run(main())
            return ModuleResult({"verdict": "whole"})
        begun.wait(20)
        for number in (signal.SIGINT, signal.SIGTERM):
            os.kill(os.getpid(), number)
            wait_until(lambda: bool(seen), 20, "the run to be cancelled")
        return ModuleResult({})

    requests = {name: CommandRequest({"topology": name}, False, set()) for name in ("chat", "killer")}
    runner.run_in_threads(Command({}, run), requests, lambda _name, _result: None)
    assert seen == ["cancelled"]


def _threads_at_most(number: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """Allow only this many threads to start, as a process or memory limit would."""
    start, started = threading.Thread.start, iter(range(number))

    def start_or_not(thread: threading.Thread) -> None:
        if next(started, None) is None:
            raise RuntimeError("can't start new thread")
        start(thread)

    monkeypatch.setattr(threading.Thread, "start", start_or_not)


def test_run_waits_for_other_runs_if_no_thread_is_available(monkeypatch: pytest.MonkeyPatch) -> None:
    _threads_at_most(1, monkeypatch)
    results: dict[str, Any] = {}
    requests = {name: CommandRequest({"topology": name}, False, set()) for name in ("chat", "shop", "web")}
    runner.run_in_threads(
        Command({}, lambda _request: ModuleResult({"verdict": "whole"})), requests, results.__setitem__
    )
    assert results == dict.fromkeys(requests, {"verdict": "whole"})


def test_threads_that_could_start_take_the_remaining_runs(monkeypatch):
    start, started, refused = threading.Thread.start, [], threading.Event()

    def start_one_at_a_time(thread):
        if any(one.is_alive() for one in started):
            refused.set()
            raise RuntimeError("can't start new thread")
        started.append(thread)
        start(thread)

    def run(_request):
        refused.wait(30)
        time.sleep(0.1)
        return ModuleResult({})

    monkeypatch.setattr(threading.Thread, "start", start_one_at_a_time)
    requests, results = {name: CommandRequest({"topology": name}, False, set()) for name in "abcd"}, {}
    runner.run_in_threads(Command({}, run), requests, results.__setitem__)
    assert (len(started), len(results)) == (3, 4)


def test_loop_that_cannot_get_a_thread_fails_at_once(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    events = tmp_path / "events"

    def run(_request: CommandRequest) -> ModuleResult:
        wait_until(events.exists, 20, "the other loop's failure to be reported")
        return ModuleResult({"verdict": "whole"})

    monkeypatch.setattr(runner, "share_watches", nullcontext)
    _threads_at_most(1, monkeypatch)
    results: dict[str, Any] = {}
    given = {"duration": 600, "events_file": str(events), "strategy": "static"}
    requests = {name: CommandRequest({"topology": name, **given}, False, set()) for name in ("chat", "web")}
    runner.run_in_threads(Command({}, run), requests, results.__setitem__, restart_loops=True)
    assert results["chat"] == {"verdict": "whole"}
    assert results["web"]["msg"].startswith("topology 'web': ")
    assert "can't start new thread" in results["web"]["msg"]


def test_converge_role_and_plugin_map_events_to_the_same_hook_variables() -> None:
    variables = yaml.safe_load((ROOT / "roles" / "converge" / "vars" / "main.yml").read_text())
    assert variables["__converge_hook_options"] == HOOKS


@pytest.mark.parametrize(
    ("result", "variables", "expected"),
    [
        ({"events": [{"event": "joined"}], "refused": [{"reason": "no_scope"}]}, {"topology_on_join": "a.yml"}, True),
        ({"events": [{"event": "joined"}]}, {"topology_on_join": "", "topology_on_leave": "a.yml"}, False),
        ({"refused": [{"reason": "awaiting_start"}]}, {"topology_on_awaiting_start": "a.yml"}, True),
        ({"failed": True, "msg": "no"}, {"topology_on_join": "a.yml"}, False),
    ],
)
def test_converge_role_is_needed_only_if_a_hook_is_configured_for_an_event(result, variables, expected) -> None:
    assert RoleOptions(variables, variables.get).has_hook_for_events(result, is_delivered=False) is expected
