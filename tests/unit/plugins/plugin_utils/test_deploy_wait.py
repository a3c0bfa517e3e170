# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A task with ``wait_timeout`` during a pause, and its failures in the history, on a simulated cluster."""

from dataclasses import replace
from types import SimpleNamespace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.wait_status import WAIT_STATUS, WaitReporter
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import membership_result
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Pause
from ansible_collections.selfheal.cluster.plugins.plugin_utils._actions import waiting
from ansible_collections.selfheal.cluster.plugins.plugin_utils._actions.awaited_hosts import Outstanding

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs

NAMES = A, B, NEW = [f"app@10.0.0.{number}" for number in range(1, 4)]


class Deploy(Runs):
    """The task on the host of the node NEW. ``changes`` has what happens after so many seconds."""

    def __init__(self, place):
        super().__init__(place, Cluster([A, B], [NEW]))
        self.listed, self.changes, self.lines, self.elapsed = NAMES, {}, [], 0

    def open_state(self):
        self.state = super().open_state()
        self.reporter = WaitReporter(self.topology, self.state, self.arguments)
        return self.state

    def pause(self, seconds):
        pause = Pause(self.clock().wall + seconds, "upgrade") if seconds else None
        super().open_state().pause.set_or_clear_pause(pause)

    def wait(self, timeout):
        task = SimpleNamespace(check_mode=False, no_log=False)
        return waiting._Wait("chat", timeout, task, self).repeat(self.run, {"wait_timeout": str(timeout)})

    def run(self, arguments):
        self.arguments, record, failure = arguments, RunRecord("chat", False), {}
        try:
            self._run(record, self.listed, lambda reconciler: reconciler.converge(False, 5))
        except RoundAborted as error:
            failure = {"failed": True, "msg": str(error)}
        return {**membership_result(record), WAIT_STATUS: self.reporter.describe(record), **failure}

    def find_outstanding(self, nodes, _may_lag):
        causes = {NEW: cause} if (cause := nodes[NEW]["cause"] if NEW in nodes else "") else {}
        return Outstanding(causes, [], True, frozenset(), set(causes))

    def sleep(self, _seconds):
        self.clock.advance(5)
        self.elapsed += 5
        self.changes.pop(self.elapsed, str)()

    def failures(self):
        return [one["event"] for one in self.state.run_log.read_recent_events() if one["event"].startswith("run_")]


@pytest.fixture
def deploy(tmp_path, monkeypatch):
    made = Deploy(tmp_path)
    monkeypatch.setattr(waiting, "time", SimpleNamespace(monotonic=lambda: made.elapsed, sleep=made.sleep))
    monkeypatch.setattr(waiting, "print_to_stderr", made.lines.append)
    return made


@pytest.mark.parametrize("boots_for", [0, 60])
def test_pause_that_outlasts_the_wait_is_reported_at_once_and_ends_it_early(deploy, boots_for):
    deploy.pause(301)
    deploy.cluster.unreachable = {NEW} if boots_for else set()
    deploy.changes[boots_for] = deploy.cluster.unreachable.clear
    result = deploy.wait(300)
    assert (result["failed"], deploy.elapsed) == (True, boots_for + 30)
    assert ("for=0" in deploy.lines[0], "for=0" in result["msg"]) == (True, True)
    assert (result["msg"].count(" UTC"), result["msg"].count("(upgrade")) == (1, 1)


def test_configured_pause_names_its_option(deploy):
    deploy.topology = replace(deploy.topology, paused_until=2e9)
    message = deploy.wait(300)["msg"]
    assert ("remove the option paused_until" in message, "for=0" in message) == (True, False)


def test_pause_that_ends_in_time_is_awaited(deploy):
    deploy.pause(100)
    assert ("failed" in deploy.wait(300), deploy.elapsed) == (False, 100)


@pytest.mark.parametrize("how", ["by itself", "resumed"])
def test_node_may_join_within_its_time(deploy, how):
    deploy.pause(3600)
    deploy.changes[30] = (lambda: deploy.pause(0)) if how == "resumed" else lambda: deploy.cluster.connect(A, NEW)
    assert ("failed" in deploy.wait(300), deploy.elapsed) == (False, 30)


def test_connected_node_hears_nothing_of_the_pause(deploy):
    deploy.cluster.connect(A, NEW)
    deploy.pause(3600)
    assert ("failed" in deploy.wait(300), deploy.lines) == (False, [])


@pytest.mark.parametrize("outage", ["source", "nodes"])
@pytest.mark.parametrize("timeout", [0, 10, 30])
def test_only_a_wait_that_fails_is_a_failure_in_the_history(deploy, outage, timeout):
    if outage == "source":
        deploy.listed, deploy.changes[20] = Discovery.failed(["SERVFAIL"]), lambda: setattr(deploy, "listed", NAMES)
    else:
        deploy.cluster.unreachable.update(NAMES)
        deploy.changes[20] = deploy.cluster.unreachable.clear
    has_failed = "failed" in deploy.wait(timeout)
    assert (has_failed, deploy.failures()) == ((True, ["run_failed"]) if timeout < 20 else (False, []))
