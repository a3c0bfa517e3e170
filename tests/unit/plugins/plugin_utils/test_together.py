# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Many runs in one process, without any cluster: how they are ended, and whose result is whose."""

from __future__ import annotations

import asyncio
import errno
import os
import signal
import threading
from contextlib import nullcontext
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.module_utils._io.threads import in_a_thread
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import Returned
from ansible_collections.selfheal.cluster.plugins.module_utils._module import Command, Request
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile import signals as interruption
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution import together as _together
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.outcomes import Outcome, outcomes

from tests.harness.paths import ROOT
from tests.harness.waiting import wait_until


def test_a_run_that_has_not_begun_does_not_begin_after_an_interruption(monkeypatch: pytest.MonkeyPatch) -> None:
    def run(_request: Request) -> Returned:
        os.kill(os.getpid(), signal.SIGTERM)
        wait_until(lambda: interruption._threads.is_over, 20, "the main thread to handle the signal")
        return Returned({"verdict": "whole"})

    monkeypatch.setattr(_together, "_AT_ONCE", 1)
    requests = {name: Request({"topology": name}, False, set()) for name in ("first", "second")}
    results: dict[str, Any] = {}
    _together.run_together(Command({}, run), requests, results.__setitem__)
    assert results["first"] == {"verdict": "whole"}
    assert results["second"] == {"failed": True, "msg": "topology 'second': interrupted before it began"}


def test_a_signal_that_comes_twice_at_once_is_one() -> None:
    """As where systemd sends it to each process: a second one would end what has begun."""
    begun, seen = threading.Event(), []

    async def work() -> None:
        for _signal in range(2):
            try:
                begun.set()
                await asyncio.sleep(1)
            except asyncio.CancelledError:
                seen.append("asked to end")

    async def main() -> None:
        task = asyncio.ensure_future(work())
        with interruption.interruptible(task):
            await task

    def run(request: Request) -> Returned:
        if request.params["topology"] == "chat":
            asyncio.run(main())
            return Returned({"verdict": "whole"})
        begun.wait(20)
        for number in (signal.SIGINT, signal.SIGTERM):
            os.kill(os.getpid(), number)
            wait_until(lambda: bool(seen), 20, "the run to be told")
        return Returned({})

    requests = {name: Request({"topology": name}, False, set()) for name in ("chat", "killer")}
    _together.run_together(Command({}, run), requests, lambda _name, _result: None)
    assert seen == ["asked to end"]


def _threads_at_most(number: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """As where a system limits them, or the memory that they take."""
    start, started = threading.Thread.start, iter(range(number))

    def start_or_not(thread: threading.Thread) -> None:
        if next(started, None) is None:
            raise RuntimeError(_together._NO_ROOM[0])
        start(thread)

    monkeypatch.setattr(threading.Thread, "start", start_or_not)


def test_who_lacks_a_thread_gets_no_result_and_the_others_theirs(monkeypatch: pytest.MonkeyPatch) -> None:
    def run(request: Request) -> Returned:
        if request.params["topology"] == "inner":
            in_a_thread(lambda: None)
        return Returned({"verdict": "whole"})

    _threads_at_most(2, monkeypatch)
    results: dict[str, Any] = {}
    requests = {name: Request({"topology": name}, False, set()) for name in ("chat", "inner", "web")}
    _together.run_together(Command({}, run), requests, results.__setitem__)
    assert results == {"chat": {"verdict": "whole"}}


def test_who_lacks_open_files_gets_no_result_unless_it_has_changes_to_tell() -> None:
    lack = os.strerror(errno.EMFILE)
    found: dict[str, dict[str, Any]] = {
        "member": {"unreachable_nodes": {"app@a": f"takes no connection: {lack}"}},
        "source": {"reasons": [f"DNS query a.test: {lack}"]},
        "memory": {"warnings": [f"memory: state.json cannot be read: {lack}"]},
        "failed": {"failed": True, "msg": f"unexpected OSError: {lack}"},
        "pruned": {"changed": True, "failed": True, "msg": f"app@a takes no connection: {lack}"},
        "dead": {"unreachable_nodes": {"app@a": "takes no connection: Connection refused"}},
    }
    command = Command({}, lambda request: Returned(found[request.params["topology"]]))
    results: dict[str, Any] = {}
    requests = {name: Request({"topology": name}, False, set()) for name in found}
    _together.run_together(command, requests, results.__setitem__)
    assert set(results) == {"pruned", "dead"}


def test_a_loop_that_lacks_a_thread_is_told_at_once(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    events = tmp_path / "events"

    def run(_request: Request) -> Returned:
        wait_until(events.exists, 20, "the other loop to be told")
        return Returned({"verdict": "whole"})

    monkeypatch.setattr(_together, "_shared_watches", lambda _is_needed: nullcontext())
    _threads_at_most(1, monkeypatch)
    results: dict[str, Any] = {}
    given = {"duration": 60, "events_file": str(events), "strategy": "static"}
    requests = {name: Request({"topology": name, **given}, False, set()) for name in ("chat", "web")}
    _together.run_together(Command({}, run), requests, results.__setitem__)
    assert results["chat"] == {"verdict": "whole"}
    assert results["web"]["msg"].startswith("topology 'web': can't start new thread for its loop: allow more")


def test_the_role_calls_the_same_task_files() -> None:
    variables = yaml.safe_load((ROOT / "roles" / "converge" / "vars" / "main.yml").read_text())
    assert variables["__converge_file_of"] == _together.FILE_OF


def test_only_what_has_a_task_file_is_told() -> None:
    joined = {"events": [{"event": "joined"}], "refused": [{"reason": "no_scope"}]}
    waiting = {"refused": [{"reason": "awaiting_start"}]}
    assert _together.has_to_tell(joined, {"topology_on_join": "joined.yml"})
    assert not _together.has_to_tell(joined, {"topology_on_join": "", "topology_on_leave": "left.yml"})
    assert _together.has_to_tell(waiting, {"topology_on_awaiting_start": "start.yml"})
    assert not _together.has_to_tell({"failed": True, "msg": "no"}, {"topology_on_join": "joined.yml"})


def test_who_failed_alone_is_not_taken_for_one_that_was_left_out() -> None:
    together: dict[str, Any] = {"together": {"chat": {"verdict": "whole"}}}
    hostvars: dict[str, dict[str, Any]] = {
        "web": {"converge_result": together, "converge_failure": "there is no file"},
        "chat": {"converge_result": together, "converge_failure": "of a run before"},
        "pay": {"converge_result": {"verdict": "split"}},
        "new": {},
        "skipped": {"converge_result": {"skipped": True, "changed": False}},
    }
    assert list(outcomes(["web", "chat", "pay", "new", "skipped"], hostvars)) == [
        Outcome("web", None, "there is no file"),
        Outcome("chat", {"verdict": "whole"}, None),
        Outcome("pay", {"verdict": "split"}, None),
        Outcome("new", None, None),
        Outcome("skipped", None, None),
    ]
