# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for restarting a failed loop while other loops continue."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.timing import Backoff
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import ErrorWithModuleResult
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import ModuleResult
from ansible_collections.selfheal.cluster.plugins.module_utils._module import Command, CommandRequest, execute_command
from ansible_collections.selfheal.cluster.plugins.modules.membership import COMMAND
from ansible_collections.selfheal.cluster.plugins.plugin_utils._runner import loop_supervisor
from ansible_collections.selfheal.cluster.plugins.plugin_utils._runner.runner import task_result
from ansible_collections.selfheal.cluster.plugins.plugin_utils._topology.arguments import build_validated_request


def result_of_loop(command, request, is_interrupted):
    done = loop_supervisor.supervise_loop(lambda again: execute_command(command, again), request, is_interrupted)
    return task_result(request, done)


class _Clock:
    """A fake ``time`` module. Each sleep takes ``late`` seconds longer than requested."""

    now = late = 0.0

    def monotonic(self) -> float:
        return self.now

    def sleep(self, seconds: float) -> None:
        self.now += seconds + self.late


@pytest.fixture(autouse=True)
def clock(monkeypatch: pytest.MonkeyPatch) -> _Clock:
    virtual = _Clock()
    monkeypatch.setattr(loop_supervisor, "time", virtual)
    monkeypatch.setattr(Backoff, "pause", lambda *_arguments: 1.0)
    return virtual


def _request(events: Path, **options: Any) -> CommandRequest:
    given = {"topology": "chat", "strategy": "static", "config": {"nodes": []}, "events_file": str(events), **options}
    return build_validated_request(given, COMMAND.spec, check_mode=False)


def _failing(results: Iterator[dict[str, Any]], seen: list[Any]) -> Command:
    def run(request: CommandRequest) -> ModuleResult:
        seen.append(request.params)
        result = dict(next(results))
        if "msg" in result:
            raise ErrorWithModuleResult(result.pop("msg"), result, [])
        return ModuleResult(result)

    return Command(COMMAND.spec, run)


def test_result_of_a_restarted_loop_includes_changes_made_before_the_restart(tmp_path: Path) -> None:
    seen: list[Any] = []
    joined, left = {"event": "joined", "node": "a"}, {"event": "left", "node": "b"}
    results = iter(
        [
            {"verdict": "split", "changed": True, "events": [joined], "connected": ["a"], "msg": "no kubeconfig"},
            {"verdict": "whole", "changed": False, "events": [left], "connected": []},
        ]
    )
    result = result_of_loop(
        _failing(results, seen), _request(tmp_path / "events", duration=60, memory_settle=True), lambda: False
    )
    assert (result["verdict"], result["changed"]) == ("whole", True)
    assert (result["events"], result["connected"]) == ([joined, left], ["a"])
    assert [params["memory_settle"] for params in seen] == [True, False]
    assert seen[1]["duration"] < seen[0]["duration"] <= 60
    assert "no kubeconfig; retrying" in (tmp_path / "events").read_text()


@pytest.mark.parametrize("late", [0, 3], ids=["no time for another try", "the last try is late"])
def test_repeated_loop_failure_is_logged_only_at_the_start_and_end(tmp_path: Path, clock: _Clock, late: float) -> None:
    clock.late = late
    seen: list[Any] = []
    failures = ({"msg": "no cookie"} for _try in iter(int, 1))
    result = result_of_loop(_failing(failures, seen), _request(tmp_path / "events", duration=10), lambda: False)
    assert result["msg"].endswith("no cookie")
    assert 9 <= clock.now < 11
    assert min(params["duration"] for params in seen) > 0
    first, last = (tmp_path / "events").read_text().splitlines()
    assert "retrying" in first
    assert "failed: no cookie" in last


def test_loop_returns_its_result_even_if_the_events_file_cannot_be_written(tmp_path: Path) -> None:
    request = _request(tmp_path / "gone" / "events", duration=0.2)
    assert result_of_loop(_failing(iter([{"msg": "no cookie"}] * 99), []), request, lambda: False)["failed"]
