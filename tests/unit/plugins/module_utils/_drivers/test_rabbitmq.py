# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of how the rabbitmq driver interprets the replies of nodes, without real nodes."""

import asyncio
import re
from collections.abc import Collection
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, cast
from unittest.mock import AsyncMock, Mock, patch

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.members import BeamMembers
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.opener import connection_phases
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.table_systems import RABBITMQ
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq import change_results
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq import changes as changes_module
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq import observe as observe_module
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.change_results import (
    parse_change_failure,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.changes import MembershipChanger
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.cluster_queries import ClusterQueries
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.clusters import (
    NodesGroupedByCluster,
    Views,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.messages import (
    FAULTS,
    describe_data_lost_by_joining,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.observe import ClusterObserver
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.releases import TESTED_SERIES
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.replies import (
    KHEPRI,
    Definition,
    HandOnObstacle,
    NodeSettings,
    RabbitNodeStatus,
    ReplicaProblem,
    ReplicaStatus,
    merge_quorum_check_result,
    merge_standalone_node_data,
    parse_node_status,
    parse_queue_names,
    parse_replica_status,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.rules import (
    RabbitRules,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.script_parts import unwrap_query_result
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.errors import BadRpc
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.terms import Atom
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import UnreachableError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import EmbeddedDatabaseReport
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import READY, TERMINATING, Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Failed, Unknown
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, Action, Plan
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason

from tests.harness.paths import ROOT
from tests.harness.planner import plan, verdicts_of

A, B, C, D, E = (f"rabbit@{letter}" for letter in "abcde")
SETTINGS: tuple[Any, ...] = ([], [Atom(A), Atom(B)], (b"", []), [], 1000, Atom("true"), Atom("false"))
STATUS = ([*b"3.10.8"], "mnesia", b"id", [Atom(A), Atom(B)], [Atom(A)], [Atom(C)], [], Atom("false"), SETTINGS)
TOPOLOGY = parse_topology(
    {"strategy": "static", "config": {"nodes": [A]}, "driver": "rabbitmq", "driver_config": {"cookie": "test"}}
)
ORDERS = Definition("queue", "orders in /", 1)
MESSAGES = frozenset({"queue orders in /"})


def clustered(*names: str, **fields: Any) -> dict[str, RabbitNodeStatus]:
    """Return the views of one cluster, or of one lone node. Each call creates another cluster ID by default."""
    fields = {"cluster_id": "".join(names), "version": "4.0.5", "table": EmbeddedDatabaseReport(RABBITMQ), **fields}
    if len(names) == 1:
        fields.setdefault("definitions", frozenset())
    return {name: RabbitNodeStatus(name, frozenset(names) - {name}, **fields) for name in names}


@dataclass
class Queries:
    """Scripted replies to the cluster queries.

    ``cut_off``: the members that reach no peer. ``without_queues``: the members whose cluster has no queues; the others
    have ORDERS. ``failing``: the name of a query that times out.
    """

    cut_off: Collection[str] = ()
    without_queues: Collection[str] = ()
    replicas: ReplicaStatus = ReplicaStatus()  # noqa: RUF009 - it is immutable
    risk: tuple[str, ...] = ()
    failing: str = ""
    alarm_ends: bool = False

    async def is_free_of_alarms(self, member: RabbitNodeStatus) -> bool:
        return self._reply("alarms", self.alarm_ends)

    async def find_missing_functions(self, node, scripts):
        return ()

    def _reply(self, query: str, reply: Any) -> Any:
        if query == self.failing:
            raise UnreachableError("timed out")
        return reply

    async def probe_reachable_peers(self, member: RabbitNodeStatus, running: frozenset[str]) -> RabbitNodeStatus:
        reached = frozenset() if member.observer in self.cut_off else running.difference(self.cut_off)
        return self._reply("prove_quorum", replace(member, reached=reached))

    async def read_definitions(self, member: RabbitNodeStatus) -> frozenset[Definition]:
        return self._reply("definitions", frozenset(() if member.observer in self.without_queues else [ORDERS]))

    async def read_replica_status(self, *_arguments: Any, **_options: object) -> ReplicaStatus:
        return self._reply("replica_status", self.replicas)

    async def find_queues_at_risk(self, *_arguments: Any) -> tuple[str, ...]:
        return self._reply("at_risk", self.risk)


@dataclass
class Result:
    observation: Observation
    plan: Plan
    verdict: str

    @property
    def actions(self) -> dict[str, str]:
        """The kind of the action for each node, or the reason why it is refused."""
        return {action.node: action.reason if action.refused else action.kind for action in self.plan.actions}

    @property
    def text(self) -> str:
        reasons = (why.reason for why in self.observation.unreachable.values())
        faults = (one.reason for one in self.plan.blockers)
        return "\n".join((*faults, *(action.detail for action in self.plan.actions), *reasons))


def planned(views: Views, *desired: str, partial: bool = False, stopping: str = "", **replies: Any) -> Result:
    """Observe and plan. Without ``desired``, all nodes of ``views`` are desired."""
    desired = desired or tuple(views)
    observer = ClusterObserver(
        cast(ClusterQueries, Queries(**replies)), TOPOLOGY, connection_phases(TOPOLOGY.driver_config)
    )
    failures = {name: Unreachable("refused") for name in desired if name not in views}
    observation = asyncio.run(observer.add_member_table(views, failures, frozenset(desired)))
    nodes = [Node(name, state=TERMINATING if name == stopping else READY) for name in desired]
    discovery = Discovery.partial(nodes, ["a page is missing"]) if partial else Discovery.complete(nodes)
    todo = plan(discovery, observation, TOPOLOGY.policy, RabbitRules(reversible=False))
    return Result(observation, todo, verdicts_of(discovery, observation, todo)[0])


def test_fresh_nodes_form_a_cluster_only_when_all_listed_nodes_respond() -> None:
    fresh = {**clustered(A), **clustered(B)}
    assert planned(fresh).actions == {B: "connect"}
    assert planned(fresh, A, B, C).actions == {B: "unseen", C: "no_answer"}
    assert planned(fresh, A, B, C, stopping=C).actions == {B: "unseen", C: "keep"}
    assert planned(fresh, partial=True).actions == {B: "partial"}
    assert planned({**clustered(A, B), **clustered(C)}, A, B, C, D).actions == {C: "connect", D: "no_answer"}


def test_node_with_messages_or_the_most_definitions_is_the_seed_of_a_new_rabbitmq_cluster() -> None:
    assert planned({**clustered(A), **clustered(B, data=MESSAGES)}).actions == {A: "connect"}
    user = Definition("user", "ann", 1)
    views = {**clustered(A, definitions=frozenset({user})), **clustered(B, definitions=frozenset({user, ORDERS}))}
    assert planned(views).actions == {A: "connect"}


def test_two_clusters_of_equal_size_or_both_with_data_are_not_merged() -> None:
    assert set(planned({**clustered(A, B), **clustered(C, D), **clustered(E)}).actions.values()) == {"split"}
    assert planned({**clustered(A, data=MESSAGES), **clustered(B, data=MESSAGES)}).actions == {A: "split", B: "split"}


@pytest.mark.parametrize(
    "survivor",
    [clustered(D, data=MESSAGES), clustered(D, E), {D: clustered(A, B, D)[D]}],
    ids=["alone", "in a smaller cluster", "listing the old nodes of the same names"],
)
def test_empty_cluster_is_never_preferred_to_a_node_with_data(survivor: Views) -> None:
    result = planned({**clustered(A, B, C), **survivor}, without_queues=(A, B, C))
    assert result.actions == dict.fromkeys((A, B, C), "split")
    assert result.observation.member_table.by_name[D].state == "runs"
    assert "each node of the empty cluster" in result.text


def test_cluster_whose_queues_are_unknown_is_not_taken_for_empty() -> None:
    result = planned({**clustered(A, B), **clustered(C, data=MESSAGES)}, without_queues=(A, B), failing="definitions")
    assert result.actions == {C: "data"}


def test_node_joins_only_if_its_release_series_and_definitions_match_the_cluster() -> None:
    def with_lone(**fields: Any) -> Views:
        return {**clustered(A, B), **clustered(C, **fields)}

    assert planned(with_lone(version="4.1.0")).actions == {C: "other_version"}
    assert planned(with_lone(data=MESSAGES)).actions == {C: "data"}
    assert planned(with_lone(definitions=frozenset({ORDERS}))).actions == {C: "connect"}
    assert planned(with_lone(definitions=frozenset({ORDERS})), failing="definitions").actions == {C: "no_answer"}
    differs = planned(with_lone(definitions=frozenset({ORDERS._replace(value=2)})))
    assert differs.actions == {C: "data"}
    assert "queue orders in / (differs" in differs.text


def test_missing_replicas_are_added_unless_the_member_lists_differ() -> None:
    views, replicas = clustered(A, B, C), ReplicaStatus(frozenset({C, D}))
    assert planned(views, replicas=replicas).actions == {C: "connect"}
    views[B] = replace(views[B], peers=frozenset({A}))
    assert planned(views, replicas=replicas).actions[C] == "partitioned"


@pytest.mark.parametrize(
    ("change", "blocker"),
    [
        ({"table": EmbeddedDatabaseReport(RABBITMQ, frozenset({C}))}, "reports a partition"),
        ({"table": EmbeddedDatabaseReport(RABBITMQ, None)}, "did not report in time"),
        ({"peers": frozenset({A})}, "list different members"),
        ({"down": frozenset({A})}, "partitioned from each other"),
        ({"store": KHEPRI}, "metadata in khepri"),
        ({"has_leader": False}, "cannot reach a leader"),
    ],
    ids=["partition", "slow node monitor", "other list", "no link", "other store", "no leader"],
)
def test_nothing_is_changed_while_members_disagree_about_the_cluster(change: dict[str, Any], blocker: str) -> None:
    views = clustered(A, B, C)
    views[B] = replace(views[B], **change)
    result = planned({**views, **clustered(D)})
    assert blocker in result.observation.member_table.blocker.cause
    assert result.actions[D] in ("no_quorum", "partitioned")


@pytest.mark.parametrize("store", ["mnesia", KHEPRI])
def test_member_that_cannot_boot_because_a_peer_was_wiped_is_reported(store: str) -> None:
    views = {A: clustered(A, B, C, store=store)[A], **clustered(C, store=store)}
    result = planned(views, A, B, C)
    assert result.verdict == "no_quorum"
    assert ("stop_app" in result.text) == (store != KHEPRI)
    assert (f"start {B}," in result.text) == (store != KHEPRI)


@pytest.mark.parametrize(
    ("store", "members", "advice"),
    [
        ("mnesia", (A, B), "rabbit_mnesia:forget_cluster_node"),
        (KHEPRI, (A, B), f"`rabbitmqctl force_standalone_khepri_boot` on {A}"),
        ("mnesia", (A, B, C), "Most members are gone"),
        (KHEPRI, (A, B, C), "Most members are gone"),
    ],
)
def test_members_that_run_with_empty_disks_are_not_called_absent(
    store: str, members: tuple[str, ...], advice: str
) -> None:
    views = {A: clustered(*members, store=store)[A], **{one: clustered(one, store=store)[one] for one in members[1:]}}
    result = planned(views, *members)
    assert (result.verdict, advice in result.text, "Bring back" in result.text) == ("no_quorum", True, False)


@pytest.mark.parametrize("is_wiped", [True, False])
def test_wiped_member_must_stop_before_the_restart_that_ends_a_partition(is_wiped: bool) -> None:
    views = clustered(A, B, C, store="mnesia")
    views[A] = replace(views[A], down=frozenset({B}))
    if is_wiped:
        views.update(clustered(C, store="mnesia"))
    table = planned(views).observation.member_table
    assert table.is_partitioned
    assert (f"Before you restart a member, run rabbitmqctl stop_app on {C}" in table.blocker.cause) is is_wiped


def test_verdict_is_no_quorum_unless_the_quorum_check_succeeds() -> None:
    views = clustered(A, B, C)
    assert planned(views).verdict == "whole"
    assert planned(views, cut_off=(A, B, C)).verdict == "no_quorum"
    assert planned(views, failing="prove_quorum").verdict == "no_quorum"
    one = planned(views, cut_off=(A,))
    assert (one.verdict, one.observation.member_table.failure_tolerance) == ("partitioned", 0)
    assert f"{A} cannot reach {B}, {C}" in one.text


@pytest.mark.parametrize(
    ("replicas", "tolerance"),
    [
        (ReplicaStatus(tolerance=5), 2),
        (ReplicaStatus(tolerance=1), 1),
        (ReplicaStatus(tolerance=-1), 0),
        (ReplicaStatus(error="timed out"), 0),
        (ReplicaStatus(problems=(ReplicaProblem("not_member", "rabbit@gone", "coordinator:/"),)), 1),
        (ReplicaStatus(problems=(ReplicaProblem("not_in_coordinator", E, "coordinator:/"),)), 1),
        (ReplicaStatus(problems=(ReplicaProblem("no_leader", "none", "coordinator:/"),)), 0),
    ],
)
def test_tolerance_is_that_of_the_weakest_replica_group(replicas: ReplicaStatus, tolerance: int) -> None:
    table = planned(clustered(A, B, C, D, E), replicas=replicas).observation.member_table
    assert (table.failure_tolerance, table.can_commit_changes) == (tolerance, True)


def test_queue_with_few_replicas_does_not_weaken_min_tolerance() -> None:
    observation = planned(clustered(A, B, C), A, B, replicas=ReplicaStatus(tolerance=0)).observation
    rules = RabbitRules(reversible=False, drain=True, min_tolerance=1)
    assert [one.reason for one in rules.plan_removals(C, frozenset({C}), observation, "")] == ["min_tolerance"]


def test_cluster_is_not_whole_if_the_replica_check_times_out() -> None:
    assert planned(clustered(A, B, C), failing="replica_status").verdict == "not_whole"


@pytest.mark.parametrize("problem", [*FAULTS, "diverged", "of_a_new_kind"])
def test_cluster_is_not_whole_while_a_replica_cannot_vote(problem: str) -> None:
    replicas = ReplicaStatus(problems=(ReplicaProblem(problem, C, "queue://orders"),))
    verdict = "partitioned" if problem == "diverged" else "not_whole"
    assert planned(clustered(A, B, C), replicas=replicas).verdict == verdict


def test_missing_queue_replica_does_not_block_the_plan_that_restores_it() -> None:
    replicas = ReplicaStatus(frozenset({C}), (ReplicaProblem("missing", C, "queue://orders"),))
    result = planned(clustered(A, B, C), replicas=replicas)
    assert (result.actions, result.plan.blockers) == ({C: "connect"}, ())


@pytest.mark.parametrize(
    ("lacking", "problem", "incoming", "expected"),
    [
        ({B}, "missing", 0, "changing"),
        ({B}, "stopped", 0, "not_desired"),
        ((), "missing", 0, "not_desired"),
        ({B}, "missing", 2, "not_desired"),
    ],
)
def test_running_member_leaves_after_the_lost_replicas_that_the_plan_can_restore(
    lacking: Collection[str], problem: str, incoming: int, expected: str
) -> None:
    problems = (ReplicaProblem(problem, B, "queue://orders"),)
    replicas = ReplicaStatus(frozenset(lacking), problems, incoming={B: incoming})
    views = clustered(A, B, C)
    views[B] = replace(views[B], settings=replace(views[B].settings, free_bytes=1))
    observation = planned(views, A, B, replicas=replicas).observation
    removals = RabbitRules(reversible=False, drain=True).plan_removals(C, frozenset({C}), observation, "")
    assert [one.reason for one in removals] == [expected]


@pytest.mark.parametrize(
    ("cause", "fields", "text"),
    [
        ("down", {}, "is down"),
        ("drained", {}, "is in maintenance mode"),
        ("unfit", {"drained": True}, "is in maintenance mode"),
        ("unfit", {}, "is terminating"),
        ("no_room", {"settings": NodeSettings(own_alarms=frozenset({"disk"}))}, "has raised an alarm for disk"),
        ("no_room", {}, "lacks up to 3,000 bytes"),
        ("unsynchronised", {}, "has mirrors that are not synchronised"),
    ],
)
def test_running_member_stays_while_another_could_take_its_replicas_later(
    cause: str, fields: dict[str, Any], text: str
) -> None:
    views, rules = clustered(A, B, C, D), RabbitRules(reversible=False, drain=True)
    views[D] = replace(views[D], **fields)

    def plan_removal(*obstacles: HandOnObstacle) -> Action:
        observation = planned(views, A, B, D, replicas=ReplicaStatus(obstacles={C: obstacles})).observation
        return next(rules.plan_removals(C, frozenset({C}), observation, ""))

    refusal = plan_removal(HandOnObstacle(D, cause, 1000, "queue://a"), HandOnObstacle(D, cause, 2000, "stream://b"))
    assert (refusal.reason, f"queue://a, stream://b. {D} {text}" in refusal.detail) == ("min_tolerance", True)
    assert ("shut it down" in refusal.detail) is (cause in ("no_room", "unsynchronised"))
    assert plan_removal().kind == PRUNE


def test_queue_shrink_command_is_advised_only_for_a_node_that_is_not_a_member() -> None:
    def with_replica_on(node: str) -> Result:
        replicas = ReplicaStatus(problems=(ReplicaProblem("not_member", node, "queue://orders"),))
        return planned(clustered(A, B, C), replicas=replicas)

    assert f"shrink {D}" in with_replica_on(D).text
    assert "shrink" not in with_replica_on(C).text


def test_script_that_adds_replicas_also_receives_the_members_that_are_down() -> None:
    members = Mock(call_member=AsyncMock(return_value="ok"))
    changes = MembershipChanger(members, cast(ClusterQueries, Queries()), grow=True, may_lose=lambda _queue: False)
    views = clustered(A, B, C)
    del views[C]
    with patch.object(changes_module, "build_script_call") as script_call:
        asyncio.run(changes.perform_action(Action(CONNECT, B, Reason.MISSING, A), NodesGroupedByCluster(views), {A, B}))
    inputs = script_call.call_args.kwargs
    assert (inputs["members"], inputs["listed"]) == ({A, B}, {A, B, C})


def test_failure_of_the_script_that_adds_replicas_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(changes_module, "_REPLICAS", 0)
    members = Mock(call_member=AsyncMock(return_value=("failed", "undef")))
    queries = Mock(read_replica_status=AsyncMock(return_value=ReplicaStatus(frozenset({B}))))
    changes = MembershipChanger(members, queries, grow=True, may_lose=lambda _queue: False)
    step = Action(CONNECT, B, Reason.MISSING, A), NodesGroupedByCluster(clustered(A, B)), {A, B}
    outcome = asyncio.run(changes.perform_action(*step))
    assert (type(outcome), f"log of {A}" in outcome.reason) == (Failed, True)

    queries.read_replica_status.return_value = ReplicaStatus()
    assert not isinstance(asyncio.run(changes.perform_action(*step)), Failed)
    assert f"log of {A}" in changes.warnings[0]


def test_series_without_a_warning_are_those_that_the_manual_calls_tested() -> None:
    page = (ROOT / "docs/docsite/rst/versions.rst").read_text()
    assert set(re.findall(r"[-,] (\d+\.\d+)", re.search(r"- RabbitMQ\n.*\n.*", page)[0])) == set(TESTED_SERIES)


def test_last_member_of_an_old_cluster_is_reported_as_holding_the_only_copy_of_the_data() -> None:
    survivor = replace(clustered(A, B, C)[A], state="booting")
    assert "only copy" in planned({A: survivor, **clustered(B, C)}, without_queues=(B, C)).text


def test_wiped_node_that_khepri_readmitted_is_a_member_despite_a_different_cluster_id() -> None:
    views = clustered(A, B, C, cluster_id="old")
    grouping = NodesGroupedByCluster({**views, A: replace(views[A], cluster_id="new")})
    assert (grouping.running_member_names, grouping.competing_cluster_node, grouping.cluster_id) == (
        {A, B, C},
        None,
        "old",
    )


@pytest.mark.parametrize("cluster_id", ["id", ""], ids=["with cluster ID", "with definitions loaded at boot"])
@pytest.mark.parametrize("state", ["running", "booting", "stopped"])
def test_removed_node_with_a_longer_stale_member_list_is_reported_as_another_cluster(
    state: str, cluster_id: str
) -> None:
    stale = replace(clustered(A, B, C, D, cluster_id=cluster_id)[A], state=state)
    result = planned({A: stale, **clustered(B, C, cluster_id=cluster_id)})
    assert (result.verdict, result.actions) == ("not_whole", {A: "other_cluster"})
    assert result.observation.members == {B, C}


@pytest.mark.parametrize("state", ["pause_minority", "pause_if_all_down"])
def test_paused_node_is_reported_as_paused_without_advice_to_reset_it(state: str) -> None:
    result = planned({**clustered(A, B), C: replace(clustered(A, B, C)[C], state=state)})
    assert result.actions == {C: "no_answer"}
    assert f"paused by {state}" in result.text
    assert not re.search("reset|data directory", result.text)


def test_forced_boot_is_advised_only_while_no_member_runs() -> None:
    views = clustered(A, B, C)
    booting = {A: replace(views[A], state="booting")}
    assert "force_boot" in planned({**booting, **clustered(B), **clustered(D)}).text
    assert "force_boot" not in planned({**booting, B: views[B]}).text


def test_member_that_lost_its_disk_rejoins_only_if_no_queue_is_known_to_be_at_risk() -> None:
    views = {**clustered(A, B, C), **clustered(C)}
    assert planned(views).actions == {C: "connect"}
    assert planned(views).observation.member_table.by_name[C].state == "silent"
    assert planned(views, risk=("queue://orders",)).actions == {C: "last_copy"}
    assert planned(views, failing="at_risk").actions == {C: "no_answer"}
    unlisted = planned(views, A, B)
    assert unlisted.actions == {C: "no_answer"}
    assert "shut the node down" in unlisted.text


@pytest.mark.parametrize("resource", ["disk", "memory"])
@pytest.mark.parametrize(
    ("replies", "verdict"), [({}, "not_whole"), ({"failing": "alarms"}, "not_whole"), ({"alarm_ends": True}, "whole")]
)
def test_alarm_is_a_fault_unless_it_ends_soon(
    monkeypatch: pytest.MonkeyPatch, resource: str, replies: dict[str, Any], verdict: str
) -> None:
    monkeypatch.setattr(observe_module, "_BRIEF_ALARM", -1)
    views = clustered(A, B, C, alarms=frozenset({resource}))
    views[B] = replace(views[B], settings=NodeSettings(own_alarms=frozenset({resource})))
    result = planned(views, **replies)
    assert (result.verdict, result.observation.member_table.notes) == (verdict, ())
    assert (f"{B} has raised an alarm for {resource}" in result.text) is (verdict == "not_whole")


def test_each_alarm_is_waited_for_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(observe_module, "_BRIEF_ALARM", -1)
    queries = Queries()
    observer = ClusterObserver(cast(ClusterQueries, queries), TOPOLOGY, connection_phases(TOPOLOGY.driver_config))

    def has_fault(*alarms: str) -> bool:
        views = clustered(A, B, alarms=frozenset(alarms))
        return bool(asyncio.run(observer.add_member_table(views, {}, frozenset(views))).member_table.faults)

    assert has_fault("memory")
    queries.alarm_ends = True
    assert [has_fault("memory"), has_fault(), has_fault("memory")] == [True, False, False]


def test_cluster_is_whole_only_while_a_member_accepts_clients() -> None:
    views = clustered(A, B, drained=True)
    assert (planned(views).verdict, "no member accepts clients" in planned(views).text) == ("not_whole", True)
    assert planned({**views, A: replace(views[A], drained=False)}).verdict == "whole"


def test_mixed_versions_cause_only_a_warning() -> None:
    views = clustered(A, B)
    assert not planned(views).observation.member_table.notes
    views[B] = replace(views[B], version="4.0.6")
    result = planned(views)
    assert (result.verdict, "4.0.5, 4.0.6" in result.observation.member_table.notes[0].cause) == ("whole", True)


def test_join_loses_a_password_only_if_the_cluster_has_never_set_that_password() -> None:
    own, other = (frozenset({Definition("password", "guest", value)}) for value in (1, 2))
    assert planned({**clustered(A, B), **clustered(C, definitions=own)}).actions == {C: "last_copy"}
    assert planned({**clustered(A), **clustered(B, definitions=own)}).actions == {A: "connect"}
    assert planned({**clustered(A, definitions=own), **clustered(B, definitions=own)}).actions == {B: "connect"}
    assert planned({**clustered(A, definitions=own), **clustered(B, definitions=other)}).actions == {B: "connect"}
    configured = frozenset(
        {Definition("password", "guest", 0), Definition("password", "app", 1), ORDERS._replace(name="guest")}
    )
    result = planned({**clustered(A, definitions=configured), **clustered(B, definitions=other)})
    assert (result.actions, "password:guest" in result.text) == ({B: "last_copy"}, True)
    layout = NodesGroupedByCluster({**clustered(A, B), **clustered(C, definitions=own | {ORDERS})})
    assert layout.passwords_lost_by_joining(layout.responding[C]) == ("password:guest",)


def test_definitions_that_a_node_imports_at_boot_are_not_lost_by_its_join() -> None:
    stale = frozenset({Definition("policy", "cap in /", 1), Definition("password", "app", 1)})
    lone = clustered(C, definitions=stale | {ORDERS}, imported=stale | {ORDERS})
    assert planned({**clustered(A, B), **lone}).actions == {C: "connect"}
    assert planned({**clustered(A, B), **clustered(C, definitions=stale, imported=frozenset({ORDERS}))}).actions == {
        C: "data"
    }
    layout = NodesGroupedByCluster({**clustered(A, B, definitions=frozenset({ORDERS})), **lone})
    assert layout.imports_that_differ(lone[C]) == stale
    assert not layout.imports_that_differ(replace(lone[C], imported=frozenset()))


def test_membership_change_fails_if_the_member_chosen_to_execute_it_has_left() -> None:
    changes = MembershipChanger(
        cast(BeamMembers, None), cast(ClusterQueries, None), grow=False, may_lose=lambda _queue: False
    )
    outcome = asyncio.run(
        changes.perform_action(Action(PRUNE, C, Reason.NOT_DESIRED, A), NodesGroupedByCluster(clustered(B, C)), {B})
    )
    assert isinstance(outcome, Failed)
    assert A in outcome.reason


def test_valid_rabbitmq_replies_are_parsed() -> None:
    view = parse_node_status(A, STATUS)
    assert (view.peers, view.down, view.release_series, view.cluster_id) == ({B}, {B}, "3.10", "id")
    assert not view.table.partitions  # C is not a member
    own = merge_standalone_node_data(view, ([(b"queue", b"orders in /")], [(b"user", b"ann", 7)], [], [9]))
    assert (own.data, own.definitions, own.fingerprints) == (MESSAGES, {Definition("user", "ann", 7)}, (9,))
    problems = [("stopped", Atom(B), (b"queue", b"/", b"orders"))]
    replicas = parse_replica_status(([Atom(A)], problems, [(Atom(B), 7, 1)], [(Atom(A), 9)], 1, []))
    stopped = ReplicaProblem("stopped", B, "queue://orders", ("/", "orders"))
    assert replicas == ReplicaStatus(frozenset({A}), (stopped,), tolerance=1)
    assert (replicas.held, replicas.incoming) == ({B: {"queues": 7, "streams": 1}}, {A: 9})


@pytest.mark.parametrize(
    ("parse", "replies"),
    [
        (
            lambda reply: parse_node_status(A, reply),
            ["stopped", ("other", []), STATUS[:-1], (*STATUS[:-1], ()), (7, *STATUS[1:])],
        ),
        (
            lambda reply: merge_standalone_node_data(parse_node_status(A, STATUS), reply),
            ["joined", ([], [], [], 1), ([b"orders"], [], [], []), ([], [(b"user", b"ann", b"7")], [], [])],
        ),
        (lambda reply: merge_quorum_check_result(parse_node_status(A, STATUS), reply), [(["x"], "true")]),
        (parse_queue_names, [[(b"queue", b"/")]]),
        (
            parse_replica_status,
            [
                (["x"], [], [], [], 1, []),
                ([], [b"orders"], [], [], 1, []),
                ([], [("lost", A, (b"", b""))], [], [], 1, []),
                ([], [], [(A, b"7", 1)], [], 1, []),
                ([], [], [], [(A, b"7")], 1, []),
                ([], [], [], [], b"1", []),
                ([], [], [], [], 1, [A]),
                ([], [], [], [], 1, [(A, [(B, "down", b"7", (b"", b"", b""))])]),
            ],
        ),
    ],
    ids=["status", "contents", "proof", "queues", "replicas"],
)
def test_malformed_reply_makes_the_node_unreachable(parse: Any, replies: list[Any]) -> None:
    for reply in (None, *replies):
        with pytest.raises(UnreachableError):
            parse(reply)


def test_failed_change_is_reported_with_the_details_from_the_reply() -> None:
    assert parse_change_failure("ok", A) is parse_change_failure(("ok", "already_member"), A) is None
    assert change_results.is_already_forgotten(("failed", ("error", ("not_a_cluster_node", b"..."))))
    assert "2 of the node's clients" in parse_change_failure(("clients", 2), A).reason
    assert "stream:shop/log" in parse_change_failure(("behind", [(b"stream", b"shop", b"log")]), A).reason
    assert "running" in parse_change_failure(("error", ("failed_to_remove_node", B, "rabbit_still_running")), A).reason
    assert f"log of {A}" in parse_change_failure(("error", "unheard_of"), A).reason
    assert isinstance(parse_change_failure(("badrpc", "timeout"), A), Unknown)


def test_messages_contain_no_raw_erlang_terms() -> None:
    """Covers every atom that a changing script documents as its result."""
    scripts = Path(change_results.__file__).with_name("scripts")
    headers = "".join((scripts / f"{name}.erl").read_text() for name in ("join", "forget", "remove_replicas"))
    documented = "".join(re.findall(r"%% Result\n(.*?)%% Steps", headers, re.DOTALL))
    atoms = set(re.findall(r"^%%   ([a-z_]+)  ", documented, re.MULTILINE))
    assert {"still_a_member", "no_leader", "aborted"} <= atoms
    unknown = parse_change_failure("unheard_of", A)
    assert all(parse_change_failure(atom, A) != unknown for atom in atoms)
    for result in (*atoms, ("not_stopped", ("badrpc", "a_b")), ("failed", ("badmatch", ("error", "a_b")))):
        assert not re.search("[a-z]_[a-z]|bad", parse_change_failure(result, A).reason), result
    with pytest.raises(UnreachableError) as failure:
        unwrap_query_result(BadRpc(f"the status query failed on {A}", "case_clause"))
    assert A in failure.value.reason
    assert "case_clause" not in failure.value.reason


@pytest.mark.parametrize(
    ("kind", "label", "remedy"),
    [
        ("queue", "queue", "all its queues run"),
        ("exchange", "messages of exchange", "delayed messages are due"),
        ("plugin", "messages of plugin", "retained MQTT messages"),
    ],
)
def test_remedy_for_data_on_a_standalone_node_follows_from_its_kind(kind: str, label: str, remedy: str) -> None:
    view = merge_standalone_node_data(parse_node_status(A, STATUS), ([(kind.encode(), b"orders in /")], [], [], []))
    text = describe_data_lost_by_joining(view, (), ())
    assert f"data: {label} orders in /." in text
    assert remedy in text
