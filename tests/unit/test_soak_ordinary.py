# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The events of an ordinary soak, and its checks on journals that the tests construct."""

import itertools
from typing import Any

import pytest

from tests.soak.ordinary.application import Application
from tests.soak.ordinary.causes import find_wrong_cause
from tests.soak.ordinary.events import MESH_EVENTS, TABLE_EVENTS, generate_events, parse_events
from tests.soak.ordinary.figures import Figures, add_up, find_added_losses, load_figures
from tests.soak.ordinary.history import History
from tests.soak.ordinary.join_checks import LONGEST_OUT, OUT, JoinChecks
from tests.soak.ordinary.leave_checks import NEEDLESS, REPEATED, LeaveChecks
from tests.soak.ordinary.link_checks import LinkChecks
from tests.soak.ordinary.mesh import Mesh
from tests.soak.ordinary.resolver import TTL
from tests.soak.ordinary.round_checks import check_report
from tests.soak.ordinary.settings import SETUPS, choose_settings

LOST_BY_STEP = "link lost by a step"


class Checks:
    """The checks of a mesh of the nodes a, b, c and d, which is complete from second 1."""

    def __init__(self, is_loop: bool = True) -> None:
        self.history = History()
        self.mesh = Mesh(self.history)
        self.joins, self.links = JoinChecks(self.mesh, is_loop, is_loop), LinkChecks(self.mesh)
        self.leaves, self.application = LeaveChecks(self.mesh), Application(self.history, is_loop)
        self.record(0, "controller", running=True)
        for node in "abcd":
            self.start(0, node)
        for one, other in itertools.combinations("abcd", 2):
            self.link(1, one, other)
        self.record(2, "step", name="first")

    def record(self, time: float, kind: str, **content: Any) -> None:
        self.joins.measure_time_out(time)
        for part in (self.history, self.application, self.leaves, self.links, self.mesh, self.joins):
            part.record({"time": time, "kind": kind, **content})

    def start(self, time: float, node: str) -> None:
        for state in ("starting", "up"):
            self.record(time, "node", node=node, state=state, listed=True)

    def link(self, time: float, one: str, others: str) -> None:
        for node, peer in (pair for other in others for pair in ((one, other), (other, one))):
            self.record(time, "up", node=node, peer=peer)
            self.record(time, "unsynced", node=node, peers=[])

    def unlink(self, time: float, one: str, others: str, reason: str = "disconnect") -> None:
        for node, peer in (pair for other in others for pair in ((one, other), (other, one))):
            self.record(time, "down", node=node, peer=peer, reason=reason)

    def failed(self, now: float) -> set[str]:
        self.mesh.update(now)
        problems = *self.joins.check(now), *self.links.check(now), *self.leaves.check(), *self.application.check()
        return {check for check, _text in problems}


@pytest.mark.parametrize(("system", "kinds"), [("erlang", MESH_EVENTS), ("etcd", TABLE_EVENTS)])
def test_generated_events_cover_all_kinds_and_can_be_replayed(system: str, kinds: dict[str, Any]) -> None:
    steps = generate_events(
        system, 1, 500, choose_settings(system, 1, {"ticktime": 12, "source": "project", "hook": 1})
    )
    assert parse_events("; ".join(map(str, steps)), system) == steps
    assert {event.name for step in steps for event in step} == {name for name, one in kinds.items() if one.weight}


@pytest.mark.parametrize("text", ["crash", "blip speed=1", "blip seconds=x", "zero & blip", "blip &"])
def test_malformed_event_is_refused(text: str) -> None:
    with pytest.raises(ValueError, match="event"):
        parse_events(text, "erlang")


@pytest.mark.parametrize("seed", range(8))
def test_seed_gives_the_same_events_in_each_setup(seed):
    steps = [generate_events("erlang", seed, 50, choose_settings("erlang", seed, {"setup": one})) for one in SETUPS]
    assert steps[0] == steps[1] == steps[2]


@pytest.mark.parametrize(("state", "is_cached"), [("up", False), ("lost", False), ("up", True)])
def test_only_a_cache_extends_the_time_that_a_node_may_be_out(state, is_cached):
    checks = Checks()
    checks.record(99, "node", node="d", state=state, listed=True)
    checks.record(99, "cache", running=is_cached)
    checks.start(100, "e")
    checks.link(101, "e", "a")
    due = 100 + LONGEST_OUT + TTL * is_cached
    assert not checks.failed(due - 1)
    assert checks.failed(due + 1) == {OUT}


def test_global_may_wait_until_the_members_drop_a_silent_member():
    checks = Checks()
    checks.record(99, "node", node="d", state="lost", listed=False)
    checks.start(100, "e")
    for member in "abc":
        checks.record(101, "up", node="e", peer=member)
        checks.record(101, "up", node=member, peer="e")
    assert not checks.failed(159)
    assert checks.joins.delays == {"joins": [(1, "first")]}
    checks.unlink(160, "d", "abc", "net_tick_timeout")
    assert not checks.failed(159 + LONGEST_OUT)
    assert checks.failed(191 + LONGEST_OUT) == {OUT}


@pytest.mark.parametrize(
    ("is_listed", "between", "is_repeated"),
    [(False, "", True), (False, "step", True), (False, "restart", False), (True, "", True), (True, "step", False)],
)
def test_second_forced_leave_of_a_process_fails_the_soak(is_listed, between, is_repeated):
    checks = Checks()
    checks.record(10, "node", node="d", state="up", listed=is_listed)
    checks.record(11, "call", node="d", function="global:disconnect")
    assert not checks.failed(12)
    if between == "step":
        checks.record(13, "step", name="second")
    elif between == "restart":
        checks.record(13, "node", node="d", state="starting", listed=is_listed)
    checks.record(14, "call", node="d", function="global:disconnect")
    assert (REPEATED in checks.failed(15)) == is_repeated


@pytest.mark.parametrize(("peers", "repairs"), [("bcd", 1), ("cd", 0)])
def test_rejoin_is_a_repair_if_the_node_gets_all_links(peers, repairs):
    checks = Checks()
    checks.unlink(90, "a", "b")
    checks.record(100, "call", node="a", function="global:disconnect")
    checks.unlink(100.1, "a", "cd")
    checks.link(102, "a", peers)
    assert checks.leaves.count() == {"forced leaves": 1, "rejoins": 1, "rejoins that repaired a link": repairs}


@pytest.mark.parametrize(("time", "failed"), [(119, {NEEDLESS}), (121, set())])
def test_linked_node_may_not_be_made_to_rejoin_right_after_a_silence(time, failed):
    checks = Checks()
    checks.record(50, "node", node="d", state="lost", listed=False)
    checks.unlink(100, "d", "abc", "net_tick_timeout")
    checks.record(time, "call", node="a", function="global:disconnect")
    assert checks.failed(time) == failed
    assert checks.leaves.count() == {"forced leaves": 1, "rejoins": 1, "rejoins that repaired a link": 0}


def test_only_a_node_that_stays_healthy_can_miss_a_broadcast():
    checks = Checks()
    checks.record(10, "broadcast", node="a", id=1, heard=[])
    checks.record(11, "node", node="d", state="stopped", listed=True)
    checks.record(12, "broadcast", node="b", id=2, heard=[1])
    counts = checks.application.count(14)
    assert (counts["broadcasts"], counts["missed broadcasts"]) == (2, 1)


def test_second_singleton_counts_until_it_or_its_node_ends():
    checks = Checks()
    for time, node, running in [(5, "a", True), (10, "b", True), (13, "a", False), (20, "c", True)]:
        checks.record(time, "singleton", node=node, running=running)
    checks.record(24, "node", node="c", state="stopped", listed=True)
    checks.start(30, "c")
    assert checks.application.count(100)["s with two singletons"] == 7


@pytest.mark.parametrize(("time", "taken", "fails"), [(14, False, False), (16, False, True), (16, True, False)])
def test_state_may_be_lost_only_after_a_short_overlap(time, taken, fails):
    checks = Checks()
    checks.record(time, "node", node="d", state="stopped", listed=False)
    checks.record(time + 2, "handover", node="d", taken=taken, states=["d"])
    assert checks.failed(20) == ({"lost state"} if fails else set())
    assert checks.application.lost["first"] == (not taken)


def test_setups_are_compared_step_by_step():
    poller, both = (Figures({}, {}, (0, ""), lost) for lost in ({"x": 5, "y": 0, "z": 1}, {"x": 0, "y": 2, "z": 1}))
    assert list(find_added_losses(poller, both)) == ["both lost 2 states, and the poller alone 0, in y"]


def test_totals_name_the_slowest_steps(tmp_path):
    Figures({"events": 2}, {"joins": [(1, "x"), (9, "y")]}, (9, "y"), {}).save(tmp_path)
    total = add_up({1: load_figures(tmp_path), 2: Figures({"events": 1}, {"joins": [(2, "z")]}, (2, "z"), {})})
    assert [line.strip() for line in str(total).splitlines()] == [
        "3 events",
        "3 joins: median 2.0 s, p95 9.0 s, max 9.0 s",
        "9.0 s in seed 1, y",
        "2.0 s in seed 2, z",
        "1.0 s in seed 1, x",
        "longest time out: 9.0 s in seed 1, y",
    ]


def test_only_scheduled_runs_that_began_after_the_node_was_up_count() -> None:
    checks = Checks(is_loop=False)
    checks.start(100, "e")
    for began in (99, 110):
        checks.record(began + 5, "round", began=began)
    assert not checks.failed(200)
    checks.record(205, "round", began=201)
    assert checks.failed(210) == {OUT}


@pytest.mark.parametrize(("reported_at", "failed"), [(101, {"early joined"}), (105, set()), (125, {"late joined"})])
def test_joined_must_follow_the_last_link(reported_at: int, failed: set[str]) -> None:
    checks = Checks()
    checks.start(100, "e")
    checks.link(101, "e", "a")
    checks.link(104, "e", "bcd")
    checks.record(reported_at, "event", event={"event": "joined", "node": "e"})
    assert checks.failed(130) == failed
    assert checks.joins.delays == {"joins": [(4, "first")]}
    assert checks.joins.longest_out == (4, "first")


@pytest.mark.parametrize("function", ["global:disconnect", "net_kernel:connect_node"])
def test_link_that_is_lost_after_a_step_fails_the_soak(function: str) -> None:
    checks = Checks()
    checks.record(100, "call", node="a", function=function)
    checks.unlink(100.1, "a", "b")
    assert checks.failed(103) == {LOST_BY_STEP}


def test_new_node_without_links_does_not_excuse_the_disconnect_of_a_member() -> None:
    checks = Checks()
    checks.start(95, "e")
    checks.record(100, "call", node="a", function="global:disconnect")
    checks.unlink(100.1, "a", "bcd")
    assert checks.failed(103) == {LOST_BY_STEP}


def test_link_that_is_lost_after_a_crash_is_counted() -> None:
    checks = Checks()
    checks.record(100, "node", node="d", state="stopped", listed=True)
    checks.unlink(100.1, "d", "abc", "connection_closed")
    checks.unlink(100.2, "a", "b")
    assert not checks.failed(103)
    assert checks.links.counts == {"links lost to a fault": 1}


def test_rejoin_of_a_node_that_lacks_a_link_is_no_loss() -> None:
    checks = Checks()
    checks.unlink(90, "a", "b")
    checks.record(100, "call", node="a", function="global:disconnect")
    checks.unlink(100.1, "a", "cd")
    assert not checks.failed(103)
    assert checks.links.counts["links dropped for a rejoin"] == 2


@pytest.mark.parametrize(("began", "failed"), [(-1, set()), (5, {"failed round"})])
def test_round_may_fail_only_if_no_node_was_healthy_throughout(began: int, failed: set[str]) -> None:
    result = {"unreachable_nodes": {}, "findings": [], "events": [], "refusal_causes": [], "memory": {"holds": []}}
    entry = {"kind": "round", "time": 10, "began": began, "problem": "no node answered", "result": result}
    assert {check for check, _text in check_report(entry, Checks().history)} == failed


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        ("some members probably reject it", "members that reject a node"),
        ("Check that cookies or keys match", "cookies"),
        ("One may restrict its peers with net_kernel:allow/1", "net_kernel:allow"),
        ("the host is up, so a firewall probably drops this port", "a firewall"),
        ("the host is down, or a firewall drops this port", ""),
    ],
)
def test_wrong_cause_is_found(text: str, cause: str) -> None:
    assert find_wrong_cause(text, were_packets_dropped=False) == cause
