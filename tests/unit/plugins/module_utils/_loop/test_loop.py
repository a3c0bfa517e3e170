# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The loop, on a simulated mesh that can misbehave on demand."""

import asyncio
import errno
import os
import re
import signal
import threading
import time
from dataclasses import replace
from unittest.mock import Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._io.sharing import share_instances
from ansible_collections.selfheal.cluster.plugins.module_utils._loop import loop as _loop
from ansible_collections.selfheal.cluster.plugins.module_utils._loop import source_polls
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.timing import Backoff, LoopTiming
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import COMPLETE, NOT_READY, Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Source
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Done
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile import runs
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile import runs as _reconcile
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.apply.connect_history import ConnectHistory
from ansible_collections.selfheal.cluster.plugins.module_utils._results import history as _history
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Pause
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import TopologyState

from tests.harness.simulation import virtual_time
from tests.harness.simulation.cluster import Cluster, SimulatedDriver

from .._planner.plans import discovered, mesh, name, names

FAILED = Discovery.failed(["SERVFAIL"])


class Scenario:
    """A driver and a source that returns the given answers in order, and then repeats the last.

    ``before_run`` is called with the number of each poll, starting at 1.
    """

    def __init__(self, driver, answers, before_run=lambda number: None) -> None:
        self.driver = driver
        self.polls = 0
        self.emitted: list[str] = []
        self._answers = answers
        self._before_run = before_run

    def discover(self, _source, _attempt):
        self.polls += 1
        self._before_run(self.polls)
        return self._answers[min(self.polls, len(self._answers)) - 1]


@pytest.fixture
def loop(monkeypatch: pytest.MonkeyPatch, loop_in_real_time):
    """Run the loop in virtual time, with a source that answers immediately."""
    monkeypatch.setattr(asyncio, "run", virtual_time.run)
    monkeypatch.setattr(_reconcile, "to_thread", virtual_time.run_without_thread)
    return loop_in_real_time


@pytest.fixture
def loop_in_real_time(monkeypatch: pytest.MonkeyPatch):
    def run_loop(scenario, pace, memory=None, **policy):
        monkeypatch.setattr(_reconcile, "create_driver", lambda _topology: scenario.driver)
        monkeypatch.setattr(_reconcile, "discover", scenario.discover)
        topology = parse_topology(
            {
                "topology": "chat",
                "strategy": "static",
                "config": {"nodes": []},
                "policy": {"scope": ["app@*"], "confirmation_interval": 0, "confirmations": 1, **policy},
            }
        )
        known = TopologyState(topology, StateFiles(str(memory))) if memory else None
        return _loop.run_loop(topology, 5, False, pace, scenario.emitted.append, known).values

    return run_loop


LIFECYCLE_EVENTS = ("started", "alive", "ended", "paused", "resumed", "note")


def kinds(events):
    """Return ``(event, node)`` pairs, except for lifecycle, verdict and stored events, which have their own tests."""
    return [
        (event["event"], event["node"])
        for event in events
        if event["event"] not in (*LIFECYCLE_EVENTS, "verdict_changed") and "id" not in event
    ]


def without_lifecycle(events):
    """Return the events that also appear in the result."""
    return [event for event in events if event["event"] not in LIFECYCLE_EVENTS]


def texts(events, *chosen):
    found = (event for event in events if event["event"] in chosen)
    return [f"{event['event']} {event['node'] or ''}: {event['reason']}" for event in found]


def test_temporary_source_failure_neither_ends_the_loop_nor_prunes(loop) -> None:
    scenario = Scenario(
        SimulatedDriver(Cluster(names(1, 2, 3))), [discovered(1, 2, 3), FAILED, FAILED, discovered(1, 2, 3)]
    )
    result = loop(scenario, LoopTiming(duration=60, interval=5))
    assert kinds(result["events"]) == [("round_failed", None), ("recovered", None)]
    assert without_lifecycle(scenario.emitted) == result["events"]
    assert (result["changed"], result["converged"], result["status"]) == (False, True, "complete")
    assert result["rounds"] == scenario.polls


def test_loop_fails_if_its_last_run_fails_and_reports_earlier_changes(loop) -> None:
    scenario = Scenario(SimulatedDriver(Cluster(names(1, 2), names(3))), [discovered(1, 2, 3), FAILED])
    with pytest.raises(RoundError, match="discovery failed, so nothing was changed: SERVFAIL") as raised:
        loop(scenario, LoopTiming(duration=60, interval=5))
    assert raised.value.result["changed"]
    assert kinds(raised.value.result["events"]) == [("joined", name(3)), ("round_failed", None)]


def test_member_that_dies_and_returns_is_reported_as_lost_and_then_as_back(loop) -> None:
    cluster = Cluster(names(1, 2, 3))

    def before_poll(number) -> None:
        if number in (3, 9):
            cluster.isolate(name(3))
            cluster.alive.discard(name(3))
        if number == 6:
            cluster.alive.add(name(3))

    terminating = Discovery((*discovered(1, 2).nodes, Node(name(3), state="terminating")), COMPLETE)
    scenario = Scenario(SimulatedDriver(cluster), [*[discovered(1, 2, 3)] * 8, terminating], before_poll)
    result = loop(scenario, LoopTiming(duration=60, interval=5))
    assert texts(result["events"], "lost", "back") == [
        f"lost {name(3)}: the node stopped responding: it does not answer",
        f"back {name(3)}: the node is responding again",
    ]
    assert [pair for pair in kinds(scenario.emitted) if pair[0] != "connect_failed"] == [
        ("lost", name(3)),
        ("back", name(3)),
        ("joined", name(3)),
    ]


def test_member_that_crashes_and_turns_unready_gets_no_time_to_boot() -> None:
    tracker = _history.NodeReachabilityTracker()
    assert list(tracker.build_reachability_events(discovered(1, 2), mesh([1, 2]))) == []
    unready = Discovery((*discovered(1).nodes, *(Node(name(one), state=NOT_READY) for one in (2, 3))), COMPLETE)
    down = Mock(member_table=None, unreachable=dict.fromkeys(names(2, 3), Mock(is_down=True)))
    assert tracker.find_booting(unready, down) == {name(3)}


def test_members_are_not_reported_as_lost_while_all_nodes_are_unreachable(loop) -> None:
    cluster = Cluster(names(1, 2, 3))

    def before_poll(number) -> None:
        cluster.unreachable = set(names(1, 2, 3)) if number in (3, 4) else set()

    result = loop(
        Scenario(SimulatedDriver(cluster), [discovered(1, 2, 3)], before_poll), LoopTiming(duration=60, interval=5)
    )
    assert kinds(result["events"]) == [("round_failed", None), ("recovered", None)]


def test_loop_emits_started_alive_and_ended_events(loop) -> None:
    scenario = Scenario(SimulatedDriver(Cluster(names(1, 2), names(3))), [discovered(1, 2, 3)])
    result = loop(scenario, LoopTiming(duration=1000, interval=50, watch=False))
    first, *others = texts(scenario.emitted, *LIFECYCLE_EVENTS)
    assert re.fullmatch(r"started : until \d{4}-\d\d-\d\d \d\d:\d\d:\d\d UTC, polling every 50 s", first)
    assert others == [
        *["alive : whole, 3 of 3 connected"] * 3,
        f"ended : the duration is over; whole, 3 of 3 connected; connected 1, pruned 0 in {result['rounds']} rounds",
    ]
    assert not set(LIFECYCLE_EVENTS).intersection(event["event"] for event in result["events"])


def test_each_change_of_the_verdict_is_an_event(loop) -> None:
    answers = [*[discovered(1, 2, 3)] * 2, FAILED, discovered(1, 2)]
    scenario = Scenario(SimulatedDriver(Cluster(names(1, 2), names(3))), answers)
    changes = [
        (event["before"], event["after"])
        for event in loop(scenario, LoopTiming(duration=60, interval=5), prune=False)["events"]
        if event["event"] == "verdict_changed"
    ]
    assert changes == [("split", "whole"), ("whole", "discovery_failed"), ("discovery_failed", "not_whole")]


def test_first_verdict_of_a_loop_is_an_event_only_if_it_differs_from_the_stored_verdict(loop, tmp_path) -> None:
    def changes_of(cluster):
        result = loop(
            Scenario(SimulatedDriver(cluster), [discovered(1, 2, 3)]), LoopTiming(duration=10, interval=5), tmp_path
        )
        return [event["reason"] for event in result["events"] if event["event"] == "verdict_changed"]

    assert changes_of(Cluster(names(1, 2, 3))) == []
    stuck = Cluster(names(1, 2, 3))
    stuck.isolate(name(3))
    stuck.alive.discard(name(3))
    assert changes_of(stuck) == ["not_whole (was whole)"]


def test_interruption_during_discovery_keeps_the_previous_result(loop_in_real_time) -> None:
    over = threading.Event()

    def terminate_at_second_poll(number) -> None:
        if number == 2:
            os.kill(os.getpid(), signal.SIGTERM)
            over.wait(60)

    scenario = Scenario(SimulatedDriver(Cluster(names(1, 2, 3))), [discovered(1, 2, 3)], terminate_at_second_poll)
    result = loop_in_real_time(scenario, LoopTiming(duration=600, interval=0.1))
    over.set()
    assert (result["converged"], result["status"], len(result["desired"])) == (True, "complete", 3), result


def test_run_that_is_interrupted_while_a_member_is_frozen_does_not_blame_the_source(monkeypatch) -> None:
    driver = SimulatedDriver(Cluster(names(1, 2)))

    async def hang(*_arguments):
        os.kill(os.getpid(), signal.SIGTERM)
        await asyncio.sleep(60)

    monkeypatch.setattr(driver, "observe", hang)
    monkeypatch.setattr(runs, "create_driver", lambda _topology: driver)
    topology = parse_topology({"strategy": "static", "config": {"nodes": list(names(1, 2))}})
    with pytest.raises(RoundError, match="interrupted while waiting: some members have not answered") as raised:
        runs.converge(topology, False, 1)
    assert raised.value.result["findings"] == []


def test_loop_that_is_interrupted_while_its_rounds_fail_keeps_the_cause(loop_in_real_time) -> None:
    def terminate_at_third_poll(number) -> None:
        if number == 3:
            os.kill(os.getpid(), signal.SIGTERM)

    scenario = Scenario(SimulatedDriver(Cluster(names(1, 2))), [discovered(1, 2), FAILED], terminate_at_third_poll)
    with pytest.raises(RoundError, match=r"interrupted after a failure: discovery failed.*SERVFAIL"):
        loop_in_real_time(scenario, LoopTiming(duration=600, interval=0.1))


def test_loop_reports_when_a_pause_begins_and_ends(loop, tmp_path) -> None:
    def pause_from_second_to_fourth_poll(number) -> None:
        if number in (2, 4):
            topology = parse_topology({"topology": "chat", "strategy": "static", "config": {"nodes": []}})
            pause = Pause(4e9, "upgrade") if number == 2 else None
            TopologyState(topology, StateFiles(str(tmp_path / "state"))).pause.set_or_clear_pause(pause)

    scenario = Scenario(SimulatedDriver(Cluster(names(1, 2))), [discovered(1, 2)], pause_from_second_to_fourth_poll)
    loop(scenario, LoopTiming(duration=30, interval=5), tmp_path / "state")
    assert texts(scenario.emitted, "paused", "resumed") == [
        "paused : no changes are made until 2096-10-02 07:06 UTC (upgrade)",
        "resumed : the pause is over",
    ]


def test_max_prune_applies_across_all_runs_of_a_loop_and_each_refusal_is_emitted_once(loop) -> None:
    shrinking = [discovered(*range(1, left + 1)) for left in (10, 9, 8, 7, 6, 5)]
    scenario = Scenario(SimulatedDriver(Cluster(names(*range(1, 11)))), shrinking)
    result = loop(scenario, LoopTiming(duration=60, interval=5), max_prune="3", prune_live=True)
    assert kinds(scenario.emitted) == [
        ("left", name(10)),
        ("left", name(9)),
        ("left", name(8)),
        ("prune_refused", name(7)),
        ("prune_refused", name(6)),
    ]
    assert [pruned["node"] for pruned in result["pruned"]] == [name(10), name(9), name(8)]


class IneffectiveDriver(SimulatedDriver):
    """A driver that reports each connect as done but changes nothing."""

    def __init__(self, cluster) -> None:
        super().__init__(cluster)
        self.connects = 0

    async def perform(self, stage, desired, report) -> None:
        self.connects += 1
        for action in stage:
            report(action, Done())


def test_ineffective_connect_is_not_repeated_in_every_run(loop) -> None:
    scenario = Scenario(IneffectiveDriver(Cluster(names(1, 2), names(3))), [discovered(1, 2, 3)])
    result = loop(scenario, LoopTiming(duration=60, interval=5))
    assert scenario.polls > 3
    assert scenario.driver.connects == 2
    assert [refused["reason"] for refused in result["refused"]] == ["unsteady"]
    (event,) = texts(result["events"], "connect_refused")
    assert event.startswith(f"connect_refused {name(3)}: unsteady: the node was connected recently")


class DeployedDriver(IneffectiveDriver):
    """A driver whose first ``stops`` connects are undone, because the member that made them stops."""

    def __init__(self, cluster, stops, works=True) -> None:
        super().__init__(cluster)
        self._stops, self._works = stops, works

    async def perform(self, stage, desired, report) -> None:
        await super().perform(stage, desired, report)
        (action,) = stage
        if self.connects <= self._stops:
            self.cluster.isolate(action.observer)
            self.cluster.alive.discard(action.observer)
        elif self._works:
            self.cluster.connect(action.observer, action.node)


@pytest.mark.parametrize(("works", "connects", "verdict"), [(True, 4, "whole"), (False, 5, "split")])
def test_connect_that_a_stopped_member_undid_does_not_count(loop, works, connects, verdict) -> None:
    cluster = Cluster(names(1, 2, 3, 4, 5), names(6))
    scenario = Scenario(DeployedDriver(cluster, 3, works), [])
    scenario.discover = lambda *_: Discovery.complete([Node(one) for one in sorted(cluster.alive)])
    result = loop(scenario, LoopTiming(duration=60, interval=5))
    assert (scenario.driver.connects, result["verdict"]) == (connects, verdict)


class WatchingDriver(SimulatedDriver):
    """A driver whose cluster drops node 3 three seconds after each connect, and which reports that."""

    def watch(self, changed) -> None:
        self._changed = changed

    async def perform(self, stage, desired, report) -> None:
        await super().perform(stage, desired, report)
        asyncio.get_running_loop().call_later(3, lambda: (self.cluster.isolate(name(3)), self._changed.set()))


def test_node_that_is_dropped_after_each_join_is_connected_twice_in_an_interval(loop) -> None:
    driver = WatchingDriver(Cluster(names(1, 2), names(3)))
    result = loop(Scenario(driver, [discovered(1, 2, 3)]), LoopTiming(duration=59, interval=60))
    assert (len(driver.started_actions), result["refused"][0]["reason"]) == (2, "unsteady")
    driver = WatchingDriver(Cluster(names(1, 2), names(3)))
    loop(Scenario(driver, [discovered(1, 2, 3)]), LoopTiming(duration=119, interval=60))
    assert len(driver.started_actions) == 4


def test_connects_of_a_node_do_not_count_after_its_restart() -> None:
    """The driver did not reach the node at the time of the connects, because it was still starting."""
    before = replace(mesh((1, 2)), incarnations=dict.fromkeys(names(1, 2), "1"))
    after = replace(mesh((1, 2), (3,)), incarnations=dict.fromkeys(names(1, 2, 3), "1"))

    async def count() -> list[int]:
        history = ConnectHistory()
        history.record([name(3)] * 2, before)
        return [history.count_recent(one).get(name(3), 0) for one in (before, after)]

    assert virtual_time.run(count()) == [2, 0]


def test_first_node_of_a_new_cluster_has_not_joined_while_it_is_alone(loop) -> None:
    cluster = Cluster(names(1, 2), names(4))

    def start_last_node(number) -> None:
        cluster.alive |= {name(3)} if number > 3 else set()

    scenario = Scenario(SimulatedDriver(cluster), [discovered(1, 2), discovered(3, 4)], start_last_node)
    events = kinds(loop(scenario, LoopTiming(duration=60, interval=5))["events"])
    assert events == [("connect_failed", name(3)), ("joined", name(3))]


def test_dead_addresses_that_come_and_go_do_not_speed_up_the_rounds(loop) -> None:
    answers = [discovered(1, 2, dead) for dead in (7, 8, 9) * 40]
    scenario = Scenario(SimulatedDriver(Cluster(names(1, 2))), answers)
    loop(scenario, LoopTiming(duration=60, interval=60))
    assert scenario.polls == 6


def test_application_that_is_scaled_to_zero_is_empty(loop) -> None:
    cluster = Cluster(names(1, 2))
    answers = [discovered(1, 2), Discovery.complete([])]
    scenario = Scenario(SimulatedDriver(cluster), answers, lambda number: number > 1 and cluster.alive.clear())
    result = loop(scenario, LoopTiming(duration=60, interval=5), allow_empty=True)
    assert (result["verdict_reasons"], result["unreachable_nodes"], result["converged"]) == (["empty"], {}, True)


def test_node_is_reported_as_joined_only_when_it_has_all_its_links(loop) -> None:
    cluster = Cluster(names(1, 2, 3), names(4), transitive=False)
    joins = []

    def before_poll(number) -> None:
        joins.append(len(texts(scenario.emitted, "joined")))
        cluster.links |= {frozenset(names(number - 1, 4))} if 2 <= number <= 4 else set()

    driver = SimulatedDriver(cluster, failing_connects=100)
    scenario = Scenario(driver, [discovered(1, 2, 3, 4)], before_poll)
    loop(scenario, LoopTiming(duration=20, interval=5))
    assert joins[:6] == [0, 0, 0, 0, 1, 1]


class PolledSource:
    """A DNS source whose answer is a function of the time. It records when rounds and polls query it."""

    def __init__(self, monkeypatch, cluster, answer) -> None:
        self.scenario, self.rounds, self.polls = Scenario(SimulatedDriver(cluster), []), [], []
        self.scenario.discover = lambda *_: self._query(self.rounds, answer)
        monkeypatch.setattr(source_polls, "discover", lambda _source: self._query(self.polls, answer))
        monkeypatch.setattr(source_polls, "to_thread", virtual_time.run_without_thread)

    def _query(self, times, answer):
        times.append(asyncio.get_running_loop().time())
        return answer(times[-1])


POLLING = LoopTiming(duration=100, interval=60, polls=True)


def test_poll_starts_a_round_for_a_new_node(loop, monkeypatch) -> None:
    cluster = Cluster(names(1, 2), names(3))
    source = PolledSource(monkeypatch, cluster, lambda now: discovered(1, 2, 3) if now > 10.2 else discovered(1, 2))
    assert kinds(loop(source.scenario, POLLING)["events"]) == [("joined", name(3))]
    assert source.rounds == pytest.approx([0, 10.5, 70.5])


@pytest.mark.parametrize("answer", [discovered(1), discovered(2, 3), FAILED, Discovery.complete([])])
def test_poll_that_omits_members_or_fails_starts_no_round_and_removes_nothing(loop, monkeypatch, answer) -> None:
    cluster = Cluster(names(1, 2, 3))
    source = PolledSource(monkeypatch, cluster, lambda now: answer if 5 < now < 55 else discovered(1, 2, 3))
    result = loop(source.scenario, POLLING)
    assert (source.rounds, result["events"], len(source.polls) > 150) == ([0, 60], [], True)


def test_address_that_only_polls_list_starts_ever_fewer_rounds(loop, monkeypatch) -> None:
    source = PolledSource(monkeypatch, Cluster(names(1, 2)), lambda _now: discovered(1, 2))
    monkeypatch.setattr(source_polls, "discover", lambda _source: discovered(1, 9))
    loop(source.scenario, POLLING)
    assert 3 < len(source.rounds) < 10


@pytest.mark.parametrize("joins", [True, False])
def test_node_that_is_a_member_only_between_two_polls_starts_a_round_each_time(monkeypatch, joins) -> None:
    PolledSource(monkeypatch, Cluster(), lambda now: discovered(1, 2) if now % 5 < 0.5 else discovered(1))
    changed = Mock()

    async def poll_for_a_minute() -> None:
        poll = source_polls.poll_for_new_nodes(
            Source("chat", "dns", {}, True),
            lambda: {name(1)},
            set,
            changed,
            60,
            times_seen=lambda _name: changed.call_count if joins else 0,
        )
        await asyncio.wait([asyncio.ensure_future(poll)], timeout=61)

    virtual_time.run(poll_for_a_minute())
    assert (changed.call_count == 12) == joins


def test_loops_of_one_process_share_a_limit_on_polls(monkeypatch) -> None:
    source = PolledSource(monkeypatch, Cluster(), lambda _now: discovered(1))
    dns = Source("chat", "dns", {}, True)

    async def poll_for_a_minute() -> None:
        polls = (source_polls.poll_for_new_nodes(dns, lambda: {name(1)}, set, Mock(), 60) for _ in range(100))
        await asyncio.wait(list(map(asyncio.ensure_future, polls)), timeout=60)

    with share_instances():
        virtual_time.run(poll_for_a_minute())
    assert len(source.polls) == pytest.approx(60 * source_polls.POLLS_PER_SECOND, abs=3)


def test_node_is_reconnected_every_time_if_each_connect_succeeds(loop) -> None:
    cluster = Cluster(names(1, 2, 3))
    scenario = Scenario(SimulatedDriver(cluster), [discovered(1, 2, 3)], lambda _number: cluster.isolate(name(3)))
    result = loop(scenario, LoopTiming(duration=60, interval=5))
    assert scenario.polls == 12
    assert kinds(result["events"]) == [("joined", name(3))] * scenario.polls


def test_loop_result_keeps_only_the_newest_events(loop, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_history, "MAX_ENTRIES", 3)
    answers = [discovered(1, 2, 3), FAILED] * 50
    scenario = Scenario(SimulatedDriver(Cluster(names(1, 2, 3))), answers)
    try:
        result = loop(scenario, LoopTiming(duration=60, interval=5))
    except RoundError as error:
        result = error.result
    assert len(scenario.emitted) > 3
    assert result["events"] == without_lifecycle(scenario.emitted)[-3:]


def test_loop_reports_a_temporary_state_write_error_and_still_obeys_a_later_pause(loop, tmp_path, monkeypatch) -> None:
    real = os.replace

    def before_poll(number) -> None:
        if number == 2:
            monkeypatch.setattr(os, "replace", Mock(side_effect=OSError(errno.ENOSPC, "No space left on device")))
        if number == 4:
            monkeypatch.setattr(os, "replace", real)
            later = TopologyState(
                parse_topology({"strategy": "static", "config": {"nodes": []}}), StateFiles(str(tmp_path))
            )
            later.pause.set_or_clear_pause(Pause(time.time() + 3600))

    answers = [*[discovered(1, 2)] * 4, discovered(1, 2, 3)]
    scenario = Scenario(SimulatedDriver(Cluster(names(1, 2), names(3))), answers, before_poll)
    result = loop(scenario, LoopTiming(duration=60, interval=5), tmp_path)
    problem, end = texts(result["events"], "memory")
    assert "cannot be written to: No space left on device" in problem
    assert end == "memory : the stored state is usable again"
    assert [refused["reason"] for refused in result["refused"]] == ["paused"]


def watched(changes):
    """Return a watch that reports a change after each of these delays."""

    async def watch(_source, changed, emitted) -> None:
        emitted("the watch has started")
        for seconds in changes:
            await asyncio.sleep(seconds)
            changed()
        await asyncio.Event().wait()

    return watch


def test_watch_event_triggers_a_run_at_once_and_bursts_are_coalesced(loop, monkeypatch: pytest.MonkeyPatch) -> None:
    times = []
    monkeypatch.setattr(_loop, "watch", watched([30, *[0.001] * 50]))
    scenario = Scenario(
        SimulatedDriver(Cluster(names(1, 2, 3))),
        [discovered(1, 2, 3)],
        lambda _number: times.append(asyncio.get_running_loop().time()),
    )
    result = loop(scenario, LoopTiming(duration=100, interval=60, watch=True))
    assert times == pytest.approx([0, 30, 30.1, 90.1])
    assert kinds(result["events"]) == [("watch", None)]


def test_constant_changes_start_three_quick_runs_and_then_one_a_second(loop, monkeypatch) -> None:
    monkeypatch.setattr(_loop, "watch", watched([30, *[0.01] * 250]))
    source = PolledSource(monkeypatch, Cluster(names(1, 2)), lambda _now: discovered(1, 2))
    loop(source.scenario, LoopTiming(duration=50, interval=60, watch=True))
    assert source.rounds == pytest.approx([0, 30, 30.1, 30.2, 31, 32, 33])


def test_broken_watch_fails_the_loop_instead_of_falling_back_to_polling(loop, monkeypatch: pytest.MonkeyPatch) -> None:
    async def watch(_source, _changed, _notify) -> None:
        raise RuntimeError("no such thing")

    monkeypatch.setattr(_loop, "watch", watch)
    scenario = Scenario(SimulatedDriver(Cluster(names(1, 2, 3))), [discovered(1, 2, 3)])
    with pytest.raises(RuntimeError, match="no such thing"):
        loop(scenario, LoopTiming(duration=60, interval=60, watch=True))


def test_stuck_run_is_aborted_after_the_grace_period(loop) -> None:
    class Stuck(SimulatedDriver):
        async def observe(self, desired, in_scope):
            await asyncio.Event().wait()

    scenario = Scenario(Stuck(Cluster(names(1, 2, 3))), [discovered(1, 2, 3)])
    with pytest.raises(RoundError, match="not finished 120 s after the loop's duration of 60 s"):
        loop(scenario, LoopTiming(duration=60, interval=5))


@pytest.mark.parametrize(("ttl", "pause"), [(None, 30), (0, 1), (5, 5), (86400, 300)])
def test_poll_interval_is_the_dns_ttl_within_its_limits(ttl, pause) -> None:
    assert LoopTiming(interval=None).pause(ttl) == pause
    assert LoopTiming(interval=7).pause(ttl) == 7


def test_retries_back_off_exponentially_up_to_the_interval() -> None:
    retries = Backoff()
    assert [retries.pause(False, 30) for _try in range(7)] == [1, 2, 4, 8, 16, 30, 30]
    assert retries.pause(True, 30) == 30
    assert retries.pause(False, 30) == 1
    assert retries.pause(False, 0.1) == 0.1


@pytest.mark.parametrize(
    ("peers", "synced", "is_rejoin", "count"),
    [
        ({"a": "bc", "b": "ac", "c": "ab", "d": ""}, "", False, 0),
        ({"a": "bc", "b": "ac", "c": "ab"}, "", True, 1),
        ({"a": "bc", "b": "ac", "c": "ab"}, "abc", False, 1),
        ({"a": "bc", "b": "a", "c": "a"}, "", False, 0),
        ({"a": "bc", "b": "a", "c": "a"}, "a", False, 1),
        ({"a": "bcd", "b": "acd", "c": "ab", "d": "ab"}, "", False, 1),
        ({"a": "bc", "b": "ac", "c": ""}, "", False, 1),
        ({"a": "bc", "b": "ac"}, "", False, 1),
    ],
)
def test_connect_does_not_block_the_repair_of_links_that_never_synchronise(peers, synced, is_rejoin, count) -> None:
    seen = Observation({one: View(one, frozenset(others), frozenset(synced)) for one, others in peers.items()})

    async def count_connects():
        history = ConnectHistory()
        history.record("c", seen, {"c"} if is_rejoin else set())
        assert history.count_recent(seen).get("c", 0) == count

    asyncio.run(count_connects())


def test_advice_is_printed_once_in_the_first_round_and_a_healthy_loop_prints_none(loop) -> None:
    unready = Discovery.complete([Node(name(number), state=NOT_READY) for number in (1, 2)])
    scenario = Scenario(SimulatedDriver(Cluster(names(1), names(2))), [unready])
    loop(scenario, LoopTiming(duration=600, interval=5))
    (note,) = texts(scenario.emitted, "note")
    assert "config.include_not_ready: true" in note
    assert scenario.emitted[1]["event"] == "note"

    healthy = Scenario(SimulatedDriver(Cluster(names(1), names(2))), [discovered(1, 2)])
    loop(healthy, LoopTiming(duration=600, interval=5))
    assert texts(healthy.emitted, "note") == []
