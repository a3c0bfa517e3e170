# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the health files, the Events and the metrics server of a loop in a pod."""

import asyncio
import itertools
import os
import shutil
import subprocess
import threading
import time
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.request_guard import check_request_allowed
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.list_requests import ApiError
from ansible_collections.selfheal.cluster.plugins.module_utils._module import execute_command
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.job import WorkLeft
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.reconciler import Reconciler
from ansible_collections.selfheal.cluster.plugins.modules.membership import COMMAND
from ansible_collections.selfheal.cluster.plugins.plugin_utils._monitor import (
    conditions,
    loop_reporter,
    pod_events,
    renewal,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._monitor.health_files import HealthFiles
from ansible_collections.selfheal.cluster.plugins.plugin_utils._monitor.loop_reporter import LoopReporter
from ansible_collections.selfheal.cluster.plugins.plugin_utils._monitor.metrics_server import MetricsServer
from ansible_collections.selfheal.cluster.plugins.plugin_utils._monitor.monitor import _Monitor
from ansible_collections.selfheal.cluster.plugins.plugin_utils._monitor.pod_events import PodEvents
from ansible_collections.selfheal.cluster.plugins.plugin_utils._runner.loop_supervisor import supervise_loop
from ansible_collections.selfheal.cluster.plugins.plugin_utils._topology.arguments import build_validated_request

from tests.harness.waiting import wait_until

SCRIPTS = Path(__file__).parents[4] / "roles" / "schedule" / "files" / "kubernetes"
COOKIE = "a-secret-cookie"


class Clock:
    now = 0.0
    time_ns = itertools.count().__next__

    def monotonic(self) -> float:
        return self.now


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch) -> Clock:
    virtual = Clock()
    for module in (conditions, loop_reporter, pod_events):
        monkeypatch.setattr(module, "time", virtual)
    monkeypatch.setattr(pod_events, "utc_now", lambda: f"{virtual.now:05.0f}")
    return virtual


@pytest.fixture
def files(tmp_path: Path) -> HealthFiles:
    return HealthFiles(str(tmp_path))


def probe(name: str, directory: Path, **variables: str) -> str | None:
    """Return the output of a probe if it fails."""
    environment = {"PATH": os.environ["PATH"], "SELFHEAL_CLUSTER_HEALTH": str(directory), **variables}
    done = subprocess.run(["sh", SCRIPTS / f"{name}.sh"], env=environment, capture_output=True, text=True, check=False)
    assert not done.stderr
    return done.stdout.strip() if done.returncode else None


def loop_request(**options):
    given = {"topology": "chat", "strategy": "static", "config": {"nodes": []}, "memory": "false", "duration": 600}
    given |= {"interval": 0.1, "driver_config": {"cookie": COOKIE}, **options}
    return build_validated_request(given, COMMAND.spec, check_mode=False)


def test_pods_that_start_together_get_different_durations(tmp_path):
    command = ["sh", SCRIPTS / "run.sh", "3900", "60", "3600", tmp_path, "echo", "-e", "topology_duration=3600"]
    pods = [subprocess.Popen(command, stdout=subprocess.PIPE, text=True) for _pod in range(8)]
    durations = {int(one.communicate()[0].rpartition("=")[2]) for one in pods}
    assert 3240 <= min(durations) < max(durations) <= 3600


def test_pod_is_alive_but_not_ready_before_its_first_loop(tmp_path):
    for directory in (tmp_path / "missing", tmp_path):
        assert (probe("ready", directory), probe("alive", directory)) == ("Ansible is starting", None)


def test_probes_follow_the_health_files(files: HealthFiles, tmp_path: Path) -> None:
    def check(readiness: str | None, liveness: str | None = None) -> None:
        assert (probe("ready", tmp_path), probe("alive", tmp_path)) == (readiness, liveness)
        assert files.is_ready() == (readiness is None)

    files.mark_alive("1", 600)
    files.mark_starting("chat")
    check("chat: the first round has not finished")
    files.mark_outcome("chat", "no\ncookie")
    files.mark_outcome("web", None)
    check("chat: no cookie")
    assert probe("ready", tmp_path, SELFHEAL_CLUSTER_READINESS="loop") is None
    files.mark_outcome("chat", None)
    check(None)
    files.mark_alive("2", -5)
    check("The process of a loop does not respond")
    files.mark_ended("1")
    check("The process of a loop does not respond", "The loop does not respond")
    files.mark_ended("2")
    check("No loop is running")
    assert probe("ready", tmp_path, SELFHEAL_CLUSTER_READINESS="loop") == "No loop is running"


def test_topologies_keep_their_results_during_a_renewal(files: HealthFiles, tmp_path: Path) -> None:
    def check(readiness: str | None, topologies: str) -> None:
        assert (probe("ready", tmp_path), files.is_ready()) == (readiness, readiness is None)
        assert " ".join(sorted({one.labels[0][1] for one in files.read_samples()})) == topologies

    files.hold_directory()
    files.mark_loop_failed("chat", "no cookie")
    files.mark_loop_failed("removed", "no cookie")
    files.mark_outcome("removed", None)
    (tmp_path / "renewing").write_text(f"{time.time() + 600:.0f}\n")
    check("chat: no cookie", "chat removed")
    (tmp_path / "loops").rename(tmp_path / "previous")
    files.mark_outcome("chat", "still no cookie")  # the old run's last round
    check("chat: still no cookie", "chat removed")
    new = HealthFiles(str(tmp_path))
    new.mark_starting("chat")
    new.mark_starting("web")
    new.mark_alive("2", 600)
    assert (files.try_to_lead(), new.try_to_lead()) == (False, True)
    check("chat: still no cookie", "chat removed")
    new.mark_outcome("chat", None)
    check(None, "chat removed")
    (tmp_path / "renewing").write_text("1\n")
    check("web: the first round has not finished", "")
    (tmp_path / "renewing").write_text(f"{time.time() + 600:.0f}\n")
    new.mark_loop_failed("web", "no source")
    check("web: no source", "web")


@pytest.mark.parametrize(
    ("limit", "statistics", "has_room"),
    [
        ({"memory.max": "max"}, {"memory.stat": "anon 100"}, True),
        ({"memory.max": "512"}, {"memory.stat": "anon 100\nfile 400\nshmem 1"}, True),
        ({"memory.max": "200"}, {"memory.stat": "anon 100"}, False),
        ({"memory/memory.limit_in_bytes": "200"}, {"memory/memory.stat": "total_rss 100"}, False),
    ],
)
def test_runs_overlap_only_within_the_memory_limit(files, tmp_path, monkeypatch, limit, statistics, has_room) -> None:
    monkeypatch.setattr(renewal, "_CGROUP", tmp_path)
    (tmp_path / "memory").mkdir()
    for name, text in (limit | statistics).items():
        (tmp_path / name).write_text(f"{text}\n")
    with files.starting_up():
        renewal.offer_handover(files)
    assert not (tmp_path / "loops" / "handover").exists()
    (tmp_path / "loops" / "due").touch()
    renewal.offer_handover(files)
    assert (tmp_path / "loops" / "handover").exists() == has_room


def test_new_loop_waits_only_for_the_old_loop_of_its_topology(files: HealthFiles, tmp_path: Path) -> None:
    files.hold_directory()
    old = LoopReporter(loop_request(), files, None, False)
    (tmp_path / "loops").rename(tmp_path / "previous")
    stopped = threading.Event()

    def run_loop(name: str):
        request = loop_request(topology=name, duration=0.1)
        reporter = LoopReporter(request, HealthFiles(str(tmp_path)), None, False)
        return supervise_loop(partial(execute_command, COMMAND), request, stopped.is_set, reporter)

    with ThreadPoolExecutor() as threads:
        try:
            chat = threads.submit(run_loop, "chat")
            assert threads.submit(run_loop, "web").result(60).problem is None
            with pytest.raises(TimeoutError):
                chat.result(0.5)
            old.record_end()
            assert chat.result(60).problem is None
        finally:
            stopped.set()


@pytest.mark.parametrize("playbook", ["selfheal.cluster.converge", "own.yml"])
def test_only_our_playbook_overlaps_with_its_next_run_and_both_get_one_signal(tmp_path: Path, playbook: str) -> None:
    run = """trap 'echo stopped >>log; exit' TERM
        if [ -e log ]; then echo second >>log; while sleep 0.1; do :; done; fi
        mkdir loops; echo 9999999999 >loops/1.alive; echo first >log
        until [ -e renewing ]; do sleep 0.1; done; sleep 1
        [ -e loops/due ] || { echo ended >>log; exit; }
        touch loops/handover; while sleep 0.1; do :; done"""
    command = ["sh", SCRIPTS / "run.sh", "900", "60", "1", tmp_path, "sh", "-c", run, playbook]
    log = tmp_path / "log"
    with subprocess.Popen(command, env={**os.environ, "SELFHEAL_CLUSTER_HEALTH": str(tmp_path)}) as container:
        try:
            wait_until(lambda: log.exists() and "second" in log.read_text(), 60, "the second run")
            assert probe("ready", tmp_path) is None
        finally:
            container.terminate()
    expected = "first ended second stopped" if playbook == "own.yml" else "first second stopped stopped"
    assert (log.read_text().split(), container.returncode) == (expected.split(), 0)


def test_new_loop_publishes_only_the_conditions_that_have_changed(files: HealthFiles, clock: Clock) -> None:
    sent, healthy = [], execute_command(COMMAND, loop_request(duration=0)).returned.values
    events = PodEvents("ops/pod/uid", print, lambda _method, _name, body: sent.append(body.get("reason", "again")))
    refused = {"event": "prune_refused", "node": "a", "reason": "protected", "operation": None}

    def start_loop() -> LoopReporter:
        reporter = LoopReporter(loop_request(), files, events, False)
        reporter.start_loop(0, bool)
        return reporter

    def published(reporter: LoopReporter, pause: str | None, *refusals: dict) -> list[str]:
        sent.clear()
        paused = [{"event": "paused", "node": None, "reason": pause, "operation": None}] if pause else []
        for event in (*refusals, *paused):
            reporter.record_event(event)
        reporter.record_round({**healthy, "events": refusals, "memory": {"paused": pause}}, None)
        events.publish()
        return sent[::-1]

    assert published(start_loop(), "until 10", refused) == ["PruneRefused", "Paused"]
    start_loop().record_event({**refused, "reason": "unconfirmed"})  # in a round that does not finish
    assert published(start_loop(), "until 10", refused) == []
    assert published(start_loop(), "until 11", refused, {**refused, "node": "b"}) == ["PruneRefused", "Paused"]
    loop = start_loop()
    assert published(loop, None) == ["Resumed"]
    assert published(loop, None, refused) == []  # found again in a later round
    clock.now += 100
    assert published(loop, None) == []
    assert published(loop, None, {**refused, "node": "b"}) == ["again"]


def test_changed_secret_leaves_a_loop_time_for_its_hooks(tmp_path: Path) -> None:
    for version in ("old", "new"):
        (tmp_path / "secrets" / version).mkdir(parents=True)
    (tmp_path / "secrets" / "..data").symlink_to("old")
    script = (SCRIPTS / "run.sh").read_text().replace("/run/selfheal", str(tmp_path))
    # The first run changes the Secret, and outlasts the grace period of 0 s. The second run ends the container.
    loop = """[ ! -e hooked ] || exit 7
        trap 'sleep 2; touch hooked; exit' TERM
        ln -sfn new secrets/..data
        while sleep 0.1; do :; done"""
    command = ["sh", "-c", script, "run.sh", "900", "0", "600", tmp_path, "sh", "-c", loop]
    assert subprocess.run(command, capture_output=True, check=False, timeout=60).returncode == 7


def test_round_that_sends_requests_may_take_hours_and_a_hung_one_is_restarted(files, clock, monkeypatch) -> None:
    request, failures, converge = loop_request(), [], Reconciler.converge
    reporter = LoopReporter(request, files, None, False)

    async def drain_and_hang(self, *arguments):
        if failures:
            left = await converge(self, *arguments)
            asyncio.get_running_loop().call_later(0.01, asyncio.current_task().cancel)
            return left
        for _request in range(100):
            clock.now += 300
            reporter.cancel_if_hung()
            check_request_allowed()
        failures.append(list(files.read_failures().values()))
        clock.now += 3000
        reporter.cancel_if_hung()
        failures.append(list(files.read_failures().values()))
        return await asyncio.Event().wait()

    monkeypatch.setattr(Reconciler, "converge", drain_and_hang)
    results = []
    # In the main thread, the loop would install signal handlers.
    thread = threading.Thread(
        target=lambda: results.append(
            supervise_loop(lambda one: execute_command(COMMAND, one), request, bool, reporter)
        )
    )
    thread.start()
    thread.join(60)
    during_drain, (during_hang,) = failures
    assert during_drain == []
    assert during_hang.startswith("chat: the loop hangs: it made no progress for ")
    assert (results[0].problem, files.read_failures(), reporter.is_stuck) == (None, {}, False)


def test_round_that_polls_its_source_many_times_does_not_hang(files, clock, monkeypatch) -> None:
    request, failures = loop_request(duration=0.1), []
    reporter = LoopReporter(request, files, None, False)

    async def confirm_twenty_times(self, *_arguments):
        for attempt in range(20):
            clock.now += 60
            reporter.cancel_if_hung()
            failures.extend(files.read_failures().values())
            await self._poll(attempt, 0.0)
        return WorkLeft()

    monkeypatch.setattr(Reconciler, "converge", confirm_twenty_times)
    with ThreadPoolExecutor() as thread:
        thread.submit(supervise_loop, partial(execute_command, COMMAND), request, bool, reporter).result(60)
    assert (failures, clock.now >= 20 * 60) == ([], True)


def test_secrets_reach_neither_health_files_nor_events(files: HealthFiles, tmp_path: Path) -> None:
    sent = []
    events = PodEvents("ops/pod/uid", print, lambda *request: sent.append(request))
    reporter = LoopReporter(loop_request(), files, events, True)
    result = execute_command(COMMAND, loop_request(duration=0)).returned.values
    reporter.record_round({**result, "ok_to_stop": {COOKIE: {"ok": True}}}, f"refused {COOKIE}")
    reporter.record_event({"event": "lost", "node": "a", "reason": f"refused {COOKIE}", "operation": None})
    events.publish()
    written = "".join(file.read_text() for file in tmp_path.glob("*/*")) + str(sent)
    assert COOKIE not in written
    assert written.count("********") == 3


def test_recovery_is_published_after_ansible_has_started_again(files: HealthFiles, tmp_path: Path) -> None:
    sent = []
    events = PodEvents("ops/loop/uid", print, lambda _method, _name, body: sent.append(body.get("message", "again")))

    def publish(monitor):
        sent.clear()
        monitor._queue_failures(events)
        events.publish()
        return sorted(sent)

    first = _Monitor(files, {}, print)
    for topology in ("chat", "removed", "web"):
        files.mark_outcome(topology, None)
        files.mark_outcome(topology, "rejected")
    assert publish(first) == ["chat: rejected", "removed: rejected", "web: rejected"]
    assert publish(first) == []

    shutil.rmtree(tmp_path / "loops")
    second = _Monitor(files, {}, print)
    files.mark_starting("chat")
    assert publish(second) == []
    files.mark_outcome("chat", None)
    files.mark_outcome("web", "rejected")
    assert publish(second) == ["chat: works again"]
    assert publish(second) == []


def test_events_are_limited_merged_and_counted(clock: Clock) -> None:
    sent = []
    events = PodEvents("ops/pod/uid", print, lambda method, _name, body: sent.append((method, body)))
    for number in range(100):
        events.add("big", "Joined", f"n{number}", False)
        events.add(f"t{number}", "RoundFailed", f"t{number}: {'no cookie ' * 90}", True)
    events.publish()
    joined, failed = (body["message"] for _method, body in sent)
    assert joined == "n95; n96; n97; n98; n99; and 95 more in the log"
    assert ("; t99: no cookie" in failed, failed.endswith("; and 95 more in the log")) == (True, True)
    assert len(failed) <= 1000
    for _repeat in range(100):
        events.add("chat", "Lost", "a", True)
        events.publish()
    assert [method for method, _body in sent] == ["POST"] * 3 + ["PATCH"] * 22
    clock.now += 10.01
    events.publish()
    assert sent[25:] == [("PATCH", {"count": 24, "lastTimestamp": "00000"})]


def test_events_of_an_outage_arrive_at_once_with_their_times_even_after_a_renewal(files, clock: Clock) -> None:
    attempts, sent = [], []

    def refuse(*_request) -> None:
        attempts.append(clock.now)
        raise ApiError("connection refused")

    def accept(_method, _name, body) -> None:
        sent.append((body["message"], body["firstTimestamp"], body["lastTimestamp"]))

    events = PodEvents("ops/pod/uid", print, refuse)
    for clock.now in range(600):
        if clock.now in (1, 2, 3, 500):
            events.add(f"t{clock.now % 499}", "Lost", f"t{clock.now % 499}", True)
        events.publish()
    assert len(attempts) == 120
    files.write_unsent(events.take_waiting())
    renewed = PodEvents("ops/pod/uid", print, accept)
    renewed.restore(files.take_unsent())
    assert list(files.take_unsent()) == []
    events.restore(renewed.take_waiting())
    events._send, clock.now = accept, 605
    events.publish()
    assert sent == [("t1", "00001", "00500"), ("t2", "00002", "00002"), ("t3", "00003", "00003")]


def test_refused_event_is_logged_once_and_sent_later(clock: Clock) -> None:
    logged, answers, sent = [], [403, 403, 201, 404, 201], []

    def send(method, _name, _body) -> None:
        sent.append(method)
        if (status := answers.pop(0)) != 201:
            raise ApiError(f"answered {status}", status)

    events = PodEvents("ops/pod/uid", logged.append, send)
    events.add("chat", "Lost", "a", True)
    for _attempt in range(4):
        clock.now += 5
        events.publish()
    events.add("chat", "Lost", "a", True)  # the first Event has expired meanwhile
    events.publish()
    assert (sent, len(logged)) == (["POST", "POST", "POST", "PATCH", "POST"], 1)


def test_server_serves_only_metrics_and_readiness(files: HealthFiles) -> None:
    def get(path: str, data: bytes | None = None) -> tuple[int, str]:
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{server.server_address[1]}{path}", data, 30) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as error:
            with error:
                return error.code, ""

    with MetricsServer("127.0.0.1:0", files) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        files.mark_alive("1", 600)
        assert get("/readyz") == (200, "ready\n")
        files.mark_loop_failed("chat", "no cookie")
        assert 'selfheal_cluster_failed{topology="chat"} 1\n' in get("/metrics")[1]
        assert 'selfheal_cluster_verdict{topology="chat",verdict="whole"} 0\n' in get("/metrics")[1]
        assert [get(path)[0] for path in ("/readyz", "/", "/loops/1.alive")] == [503, 404, 404]
        assert get("/metrics", b"")[0] == 501
        server.shutdown()
