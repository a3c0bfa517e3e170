# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Beginning and ending a maintenance on a simulated cluster, in virtual time, and its effect on converge."""

import asyncio
import os
from collections.abc import Callable, Sequence, Set
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.base import Driver, OutcomeCallback
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.run import MaintenanceRun
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import (
    ClusterError,
    OptionError,
    RoundAborted,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    MemberEntry,
    MemberTable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Done
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import Stage
from ansible_collections.selfheal.cluster.plugins.module_utils._model.readiness import ReplicationState
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile import machines
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.reconciler import Reconciler
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import (
    membership_result,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import VotingRules
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards.maintenance import process_identity
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError

from tests.harness.simulation import virtual_time
from tests.harness.simulation.cluster import Cluster, SimulatedDriver
from tests.harness.simulation.runs import Runs, pruned, refusals

NAMES = A, B, C, D, E = tuple(f"app@{host}" for host in "abcde")


@pytest.fixture(autouse=True)
def resolved(monkeypatch: pytest.MonkeyPatch) -> dict[str, set[str]]:
    """Return the addresses of the hosts. No name is sent to a resolver."""
    addresses = {host: {f"10.0.1.{number}"} for number, host in enumerate("abcde", 1)}

    async def resolve_hosts(hosts: set[str], _seconds: float) -> dict[str, set[str]]:
        return {host: addresses.get(host, {host}) for host in hosts}

    monkeypatch.setattr(machines, "resolve_hosts", resolve_hosts)
    return addresses


class Brokers(Driver):
    """A member table whose members are drained for a stop. ``problem`` makes each drain fail halfway."""

    def __init__(self) -> None:
        self._rules = VotingRules(reversible=False)
        self.members, self.down, self.drained = set(NAMES), set[str](), set[str]()
        self.problem = ""

    async def observe(self, desired: Sequence[Node], in_scope: Callable[[str], bool]) -> Observation:
        await asyncio.sleep(0.1)
        members, down = frozenset(self.members), frozenset(self.down)
        entries = tuple(MemberEntry(name, f"id-{name}", DEAD if name in down else RUNS) for name in sorted(members))
        views = {name: View(name, members - {name}, down=down) for name in members - down}
        table = MemberTable("brokers", entries, needs_leader=False)
        return Observation(views, dict.fromkeys(down, Unreachable("connection refused")), table)

    async def settle(self, desired: Sequence[Node], in_scope: Callable[[str], bool], done: Any) -> Observation:
        return await self.observe(desired, in_scope)

    async def perform(self, stage: Stage, desired: Sequence[Node], report: OutcomeCallback) -> None:
        self.members.remove(stage[0].node)
        report(stage[0], Done())

    async def read_readiness(self, observation: Observation) -> ReplicationState:
        active = observation.views.keys() - (set() if self.problem else self.drained)
        return ReplicationState(active=frozenset(active), drained=frozenset(self.drained - self.down))

    async def hand_over(self, member: str, stopping: Set[str]) -> None:
        await asyncio.sleep(2)
        self.drained.add(member)
        if self.problem:
            raise ClusterError(self.problem)

    async def undo_hand_over(self, member: str) -> None:
        self.drained.discard(member)


class Scene:
    """A cluster and its state directory. ``events`` has the progress lines of all calls."""

    def __init__(self, place: Path, driver: Driver, cluster: Cluster | None = None, **policy: Any) -> None:
        self.driver: Any = driver
        self.runs = Runs(place, cluster or Cluster(), policy=policy)
        self.listed: Sequence[str] = NAMES
        self.addresses: dict[str, str] = {}
        self.states: dict[str, str] = {}
        self.events: list[str] = []

    async def discover(self, *_attempt: float) -> Discovery:
        nodes = (Node(name, self.addresses.get(name), self.states.get(name, "ready")) for name in self.listed)
        return Discovery.complete(list(nodes))

    async def call(self, node: str, is_present: bool, **options: Any) -> dict[str, Any]:
        request = MaintenanceRequest(node, is_present, **{"wait_timeout": 60.0, **options})
        state, emit = self.runs.open_state(), lambda event: self.events.append(event["reason"])
        run, failure = MaintenanceRun(self.runs.topology, request, self.driver, state, self.discover, emit), {}
        try:
            await run.run()
        except RoundAborted as error:
            failure = {"msg": str(error)}
        return {**run.build_module_result().values, "warnings": run.build_module_result().warnings, **failure}

    def begin(self, node: str, **options: Any) -> dict[str, Any]:
        return virtual_time.run(self.call(node, True, **options))

    def end(self, node: str, **options: Any) -> dict[str, Any]:
        return virtual_time.run(self.call(node, False, **options))

    def converge(self) -> Any:
        record = RunRecord("chat", False)
        reconciler = Reconciler(self.runs.topology, self.driver, record, self.discover, self.runs.open_state())
        virtual_time.run(reconciler.converge(False, 5))
        return membership_result(record)

    @property
    def recorded(self) -> list[str]:
        return sorted(self.runs.open_state().maintenance.unexpired_records())


@pytest.fixture
def scene(tmp_path: Path) -> Scene:
    return Scene(tmp_path, Brokers(), absent_for=0)


def codes(result: dict[str, Any]) -> list[str]:
    return [one["reason"] for one in result["reasons"]]


def test_entering_and_leaving_maintenance_are_idempotent_and_predicted_by_check_mode(scene: Scene) -> None:
    for call, operations in ((scene.begin, ["record", "hand_over"]), (scene.end, ["undo_hand_over", "clear"])):
        before = scene.recorded, set(scene.driver.drained)
        assert call(A, check_mode=True)["operations"] == operations
        assert (scene.recorded, scene.driver.drained) == before
        assert call(A)["operations"] == operations
        assert (scene.recorded, scene.driver.drained) != before
        assert not call(A)["changed"]
        assert not call(A, check_mode=True)["changed"]


def test_timeout_while_waiting_to_enter_maintenance_reports_the_cause_and_changes_nothing(scene: Scene) -> None:
    scene.driver.down = {D, E}
    result = scene.begin(A)
    assert (result["changed"], codes(result), scene.recorded, scene.driver.drained) == (False, ["no_quorum"], [], set())
    assert f"{D}, {E}" in result["msg"]
    assert 60 <= result["waited"] < 62
    assert len(scene.events) == 2
    assert f"{D}, {E}" in scene.events[0]


def test_check_mode_fails_at_once_if_a_real_run_would_wait(scene: Scene) -> None:
    scene.driver.down = {D, E}
    result = scene.begin(A, check_mode=True)
    assert "would wait" in result["msg"]
    assert result["waited"] < 1


def test_wait_to_enter_maintenance_ends_when_the_down_members_return(scene: Scene) -> None:
    async def both() -> dict[str, Any]:
        asyncio.get_running_loop().call_later(20, scene.driver.down.clear)
        return await scene.call(A, True)

    scene.driver.down = {D, E}
    assert 20 < virtual_time.run(both())["waited"] < 24
    assert scene.recorded == [A]


def test_failed_drain_before_maintenance_is_rolled_back(scene: Scene) -> None:
    scene.driver.problem = "a client is stuck"
    result = scene.begin(A)
    assert "a client is stuck" in result["msg"]
    assert (result["changed"], scene.recorded, scene.driver.drained) == (False, [], set())


def test_member_does_not_enter_maintenance_if_others_fail_while_it_is_drained(scene: Scene) -> None:
    async def both() -> dict[str, Any]:
        asyncio.get_running_loop().call_later(1, scene.driver.down.update, {D, E})
        return await scene.call(A, True)

    assert codes(virtual_time.run(both())) == ["no_quorum"]
    assert (scene.recorded, scene.driver.drained) == ([], set())


def test_interrupted_run_finishes_draining_the_member_and_keeps_it_in_maintenance(scene: Scene) -> None:
    with pytest.raises(TimeoutError):
        virtual_time.run(asyncio.wait_for(scene.call(A, True), 1))
    assert (scene.recorded, scene.driver.drained) == ([A], {A})
    assert not scene.begin(A)["changed"]


def test_only_one_of_two_concurrent_calls_puts_its_member_into_maintenance(scene: Scene) -> None:
    async def both() -> Any:
        return await asyncio.gather(scene.call(A, True), scene.call(B, True, force=True))

    assert sorted(map(codes, virtual_time.run(both()))) == [[], ["maintenance"]]
    assert len(scene.recorded) == len(scene.driver.drained) == 1


def test_maintenance_of_a_member_blocks_other_playbooks_only_while_its_own_playbook_runs(scene: Scene) -> None:
    running, ended = process_identity(os.getpid()), process_identity(os.getpid()).replace(":", ":1")
    scene.begin(A, holder=running)
    assert codes(scene.begin(A, holder="other")) == codes(scene.end(A, holder="other")) == ["maintenance"]
    assert scene.driver.drained == {A}
    assert scene.end(A, holder=running)["changed"]
    scene.begin(A, holder=ended)
    assert "msg" not in scene.begin(A, holder="other")


def test_member_that_does_not_return_stays_in_maintenance_until_forced(scene: Scene) -> None:
    scene.begin(A)
    scene.driver.down = {A}
    assert "connection refused" in scene.end(A)["msg"]
    assert scene.recorded == [A]
    forced = scene.end(A, force=True)
    assert (forced["operations"], scene.recorded) == (["clear"], [])
    assert "connection refused" in forced["warnings"][0]


def test_force_lets_the_only_member_enter_maintenance_with_a_warning(scene: Scene) -> None:
    scene.driver.members, scene.listed = {A}, [A]
    assert "accept_loss: [majority]" in scene.begin(A, wait_timeout=0)["msg"]
    forced = scene.begin(A, force=True)
    assert scene.recorded == [A]
    assert "not safe" in forced["warnings"][0]


@pytest.mark.parametrize(("node", "text"), [("app@x", "matches no member"), ("app", f"matches {A}, {B}")])
def test_node_named_for_maintenance_must_match_exactly_one_member(scene: Scene, node: str, text: str) -> None:
    with pytest.raises(OptionError, match=text):
        scene.begin(node)


def test_member_is_not_drained_if_its_maintenance_record_cannot_be_written(scene: Scene) -> None:
    (scene.runs.folder / "state.json.new").mkdir(parents=True, mode=0o700)
    scene.runs.folder.parent.chmod(0o700)
    scene.runs.folder.chmod(0o700)
    with pytest.raises(StateError, match="cannot be recorded"):
        scene.begin(A)
    assert not scene.driver.drained


def test_failed_discovery_changes_nothing(scene: Scene, monkeypatch: pytest.MonkeyPatch) -> None:
    async def failing() -> Discovery:
        return Discovery.failed(["SERVFAIL"])

    monkeypatch.setattr(scene, "discover", failing)
    assert "SERVFAIL" in scene.begin(A)["msg"]
    assert not scene.recorded


def test_no_member_is_pruned_during_maintenance_until_the_maintenance_expires(scene: Scene) -> None:
    scene.begin(A, expires_after=600)
    scene.driver.down, scene.listed = {E}, NAMES[:4]
    assert refusals(scene.converge()) == {E: "maintenance"}
    scene.runs.clock.advance(601)
    assert pruned(scene.converge()) == [E]


def test_absence_timer_of_a_member_starts_only_after_its_maintenance_ends(tmp_path: Path) -> None:
    scene = Scene(tmp_path, Brokers(), absent_for=300)
    scene.converge()
    scene.begin(A)
    scene.driver.down, scene.listed = {A}, NAMES[1:]

    def after_minutes(minutes: int) -> Any:
        for _minute in range(minutes):
            scene.runs.clock.advance(60)
            result = scene.converge()
        return result

    during = after_minutes(10)
    assert (refusals(during), during["memory"]["missing"]) == ({A: "maintenance"}, {})
    scene.end(A, force=True)
    assert refusals(after_minutes(5)) == {A: "not_yet"}
    assert pruned(after_minutes(1)) == [A]


def test_mesh_node_in_maintenance_is_kept_while_other_unlisted_nodes_are_pruned(tmp_path: Path) -> None:
    cluster = Cluster(NAMES)
    scene = Scene(tmp_path, SimulatedDriver(cluster), cluster, max_prune="1", prune_live=True)
    scene.begin(A)
    scene.listed = NAMES[1:4]
    result = scene.converge()
    assert (pruned(result), refusals(result)) == ([E], {A: "maintenance"})


def test_ending_maintenance_reconnects_a_mesh_node_and_prunes_nothing(tmp_path: Path) -> None:
    cluster = Cluster(NAMES)
    scene = Scene(tmp_path, SimulatedDriver(cluster), cluster, prune_live=True)
    scene.begin("a")
    cluster.isolate(A)
    scene.listed = NAMES[:4]
    assert scene.end("a", check_mode=True)["operations"] == ["connect", "clear"]
    assert not cluster.peers(A)
    assert scene.end("a")["operations"] == ["connect", "clear"]
    assert cluster.peers(A) == {B, C, D, E}


def test_ending_maintenance_waits_until_the_source_lists_the_node_again(tmp_path: Path) -> None:
    async def both() -> dict[str, Any]:
        asyncio.get_running_loop().call_later(10, setattr, scene, "listed", NAMES)
        return await scene.call("a", False)

    cluster = Cluster(NAMES)
    scene = Scene(tmp_path, SimulatedDriver(cluster), cluster)
    scene.begin("a")
    cluster.isolate(A)
    scene.listed = NAMES[1:]
    assert virtual_time.run(both())["operations"] == ["connect", "clear"]


def test_pause_blocks_the_reconnect_after_maintenance_and_is_reported(tmp_path: Path) -> None:
    cluster = Cluster(NAMES[1:], [A])
    scene = Scene(tmp_path, SimulatedDriver(cluster), cluster)
    scene.runs.topology = replace(scene.runs.topology, paused_until=2e9)
    assert "paused_until" in scene.end(A)["msg"]
    assert not cluster.peers(A)


def members(result: dict[str, Any]) -> list[str]:
    return [one["name"] for one in result["members"]]


def test_other_member_on_the_machine_hands_over_too_and_is_awaited(scene: Scene) -> None:
    scene.addresses = {A: "10.0.0.1", B: "10.0.0.1"}
    assert members(scene.begin(B)) == [B, A]
    assert (scene.recorded, scene.driver.drained) == ([A, B], {A, B})
    assert not scene.begin(B)["changed"]
    scene.driver.down = {A}
    assert f"{A} is not back" in scene.end(B)["msg"]
    assert scene.recorded == [A, B]
    scene.driver.down = set()
    assert members(scene.end(B)) == [B, A]
    assert (scene.recorded, scene.driver.drained) == ([], set())


def test_members_that_can_never_all_stop_are_a_warning_for_a_member_and_an_obstacle_for_a_machine(scene: Scene) -> None:
    scene.addresses = dict.fromkeys((A, B, C), "10.0.0.1")
    assert (codes(scene.begin(A, is_machine=True)), scene.recorded) == (["no_quorum"], [])
    (warning,) = scene.begin(A)["warnings"]
    assert "2 of 5 voters" in warning
    assert scene.recorded == [A]


def test_member_waits_while_a_reboot_of_its_machine_would_lose_the_quorum_unless_it_is_down(scene: Scene) -> None:
    scene.addresses, scene.driver.down = {A: "10.0.0.1", B: "10.0.0.1"}, {E}
    assert codes(scene.begin(A)) == ["no_quorum"]
    scene.driver.down = {A, E}
    assert "do not reboot" in scene.begin(A)["warnings"][0]
    assert scene.recorded == [A]


@pytest.mark.parametrize(
    ("first", "options", "is_refused"),
    [
        pytest.param(A, {}, True, id="its own machine"),
        pytest.param(E, {"later": [D, C, "gone"]}, True, id="a later machine"),
        pytest.param(E, {"later": [D]}, False, id="that machine is skipped"),
        pytest.param(E, {"later": [C], "reboot_task": ""}, False, id="no reboot"),
        pytest.param(A, {"force": True}, False, id="forced"),
    ],
)
def test_reboot_of_a_machine_that_can_never_stop_is_refused_before_the_first_stop(scene, first, options, is_refused):
    scene.addresses = dict.fromkeys((A, B, C), "10.0.0.1")
    result = scene.begin(first, **{"reboot_task": "the task 'Reboot'", **options})
    assert (f"rolling_skip={A},{B},{C}" in result.get("msg", ""), scene.recorded) == (is_refused, [first][is_refused:])


def test_reboot_of_a_machine_that_can_stop_waits_even_to_repair_a_member(scene: Scene) -> None:
    scene.addresses, scene.driver.down = {A: "10.0.0.1", B: "10.0.0.1"}, {A, E}
    assert codes(scene.begin(A, reboot_task="a task")) == ["no_quorum"]
    scene.driver.down = {A}
    assert (codes(scene.begin(A, reboot_task="a task")), scene.recorded) == ([], [A, B])


def test_dead_member_on_the_machine_is_not_awaited_with_another_member(scene: Scene) -> None:
    scene.addresses, scene.driver.down = {A: "10.0.0.1", B: "10.0.0.1"}, {B}
    assert (members(scene.begin(A)), scene.end(A)["reasons"], scene.recorded) == ([A], [], [])


def test_host_with_two_members_needs_the_unit_machine(scene: Scene) -> None:
    scene.addresses = {A: "10.0.0.1", B: "10.0.1.1"}
    machines = {"web1": ["192.0.2.1", "10.0.0.1", "10.0.1.1"], "web2": ["192.0.2.2", "c", "d", "e"]}
    with pytest.raises(OptionError, match="unit: machine"):
        scene.begin("web1", machines=machines)
    assert members(scene.begin("web1", machines=machines, is_machine=True)) == [A, B]
    assert members(scene.end("web1", machines=machines, is_machine=True)) == [A, B]
    with pytest.raises(OptionError, match="ambiguous"):
        scene.begin("web1", machines={**machines, "alias": ["10.0.0.1"]}, is_machine=True)


def test_batch_that_would_wait_for_itself_fails_at_once_and_changes_nothing(scene: Scene) -> None:
    result = scene.begin(A, holder="play", batch=[A, B])
    assert ("serial: 1" in result["msg"], result["waited"] < 1, scene.recorded) == (True, True, [])
    assert scene.begin(A, holder="play", batch=[A, "not a member"])["changed"]
    result = scene.begin(B, holder="play", batch=[B])
    assert ("serial: 1" in result["msg"], result["waited"] < 1, scene.recorded) == (True, True, [A])
    assert scene.begin(B, holder="play", batch=None)["waited"] >= 60


def test_batch_of_a_mesh_fails_only_if_it_would_go_below_min_nodes(tmp_path: Path) -> None:
    cluster = Cluster(NAMES)
    scene = Scene(tmp_path, SimulatedDriver(cluster), cluster, min_nodes=3)
    assert "serial: 1" in scene.begin(A, holder="play", batch=[A, B, C])["msg"]
    for own, other in ((A, B), (B, A)):
        assert scene.begin(own, holder="play", batch=[own, other])["changed"]
    assert scene.recorded == [A, B]


def test_host_that_goes_at_its_own_pace_waits_for_the_maintenance_of_its_neighbour(scene: Scene) -> None:
    scene.addresses = {A: "10.0.0.1", B: "10.0.0.1"}
    assert members(scene.begin(A, holder="play")) == [A, B]
    assert (codes(scene.begin(B, holder="play")), scene.recorded) == (["maintenance"], [A, B])


def test_batch_of_a_mesh_leaves_out_the_neighbours_that_would_take_it_below_min_nodes(tmp_path: Path) -> None:
    cluster = Cluster(NAMES)
    scene = Scene(tmp_path, SimulatedDriver(cluster), cluster, min_nodes=2)
    scene.addresses = {A: "10.0.0.1", B: "10.0.0.1", C: "10.0.0.3", D: "10.0.0.3"}
    assert members(scene.begin(A, holder="play", batch=[A, C])) == [A, B]
    result = scene.begin(C, holder="play", batch=[C, A])
    assert (members(result), result["changed"], len(result["warnings"])) == ([C], True, 1)


def test_unlisted_broker_under_another_host_name_stops_with_its_machine(tmp_path: Path, resolved: Any) -> None:
    scene = Scene(tmp_path, Brokers())
    scene.listed, resolved["e"], resolved["b"] = NAMES[:4], resolved["a"], set()
    result = scene.begin(A)
    assert scene.driver.drained == {A, E}
    assert f"the host names of {B} do not resolve" in result["warnings"][0]
