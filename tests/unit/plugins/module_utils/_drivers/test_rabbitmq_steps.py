# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The guards in the code that sends the rabbitmq driver's scripts, with scripted replies instead of brokers."""

import asyncio
from collections.abc import Collection
from dataclasses import dataclass, field, replace
from typing import Any
from unittest.mock import AsyncMock, Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq import (
    changes,
    cluster_queries,
    generated_scripts,
    maintenance,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.clusters import (
    NodesGroupedByCluster,
    Views,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.driver import RabbitDriver
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.releases import ReleaseCheck
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.replies import (
    KHEPRI,
    NodeSettings,
    RabbitNodeStatus,
    ReplicaProblem,
    ReplicaStatus,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.errors import BadRpc
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.terms import Atom
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import ClusterError, UnreachableError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import TERMINATING, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import (
    Done,
    Failed,
    Outcome,
    Pending,
    Unknown,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, Action
from ansible_collections.selfheal.cluster.plugins.module_utils._model.readiness import ReplicationState
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason

from .test_rabbitmq import MESSAGES, TOPOLOGY, A, B, C, D, E, Queries, clustered, planned

ORDERS = (b"queue", b"/", b"orders")
NOTHING_TO_HAND_ON: tuple[Any, ...] = ("ok", 0, [], [])
SCRIPTS = {text: name.lower() for name, text in vars(generated_scripts).items() if isinstance(text, str)}


@pytest.fixture(autouse=True)
def readable_calls(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(changes, "_REPLICAS", 0)
    monkeypatch.setattr(changes, "build_script_call", lambda script, _purpose, **inputs: (SCRIPTS[script], inputs))


@dataclass
class Brokers:
    """Records the scripts of a step. ``now``: the statuses that have changed since ``views`` were observed."""

    views: Views
    replies: dict[str, Any] = field(default_factory=dict)
    now: Views = field(default_factory=dict)
    at_risk: tuple[str, ...] = ()
    accepted: tuple[str, ...] = ()
    silent: Collection[str] = ()
    replicas: ReplicaStatus = field(default_factory=ReplicaStatus)
    grow: bool = False

    def __post_init__(self) -> None:
        self.sent: dict[str, dict[str, Any]] = {}
        self.layout = NodesGroupedByCluster(self.views)
        self.changer = changes.MembershipChanger(self, self, self.grow, self.accepted.__contains__)

    def perform(self, kind: str, node: str, *unlisted: str) -> Outcome:
        staying = {A, B, C, D, E}.difference(unlisted, [node] if kind == PRUNE else [])
        return asyncio.run(self.changer.perform_action(Action(kind, node, Reason.MISSING, A), self.layout, staying))

    def is_responding(self, name: str) -> bool:
        return name in self.views and name not in self.silent

    async def try_read_peer_list(self, node: Node) -> RabbitNodeStatus:
        return {**self.views, **self.now}[node.name]

    async def call_member(self, _name: str, call: tuple[str, dict[str, Any]], _timeout: float) -> Any:
        script, inputs = call
        self.sent.setdefault(script, inputs)
        return self.replies.get(script, NOTHING_TO_HAND_ON if script == "hand_on" else "ok")

    async def find_queues_at_risk(self, _member: Any, _running: Any, node: str, is_emptied: bool = False) -> Any:
        assert is_emptied is (node in self.layout.wiped_members)
        return self.at_risk

    async def read_replica_status(self, *_arguments: Any, **_options: Any) -> ReplicaStatus:
        return self.replicas


def without(name: str, views: Views) -> Views:
    return {other: view for other, view in views.items() if other != name}


@pytest.mark.parametrize(
    ("reply", "outcome"),
    [
        (("ok", 2, [], []), Pending),
        (("ok", 0, [ORDERS], []), Pending),
        (("blocked", [(Atom(B), "refused", 0, ORDERS)]), Failed),
        (("failed", "badarg"), Failed),
        ("aborted", Failed),
        ("ok", Failed),
        (("badrpc", "timeout"), Unknown),
    ],
)
def test_running_member_is_not_reset_until_its_hand_on_has_finished(reply: Any, outcome: type) -> None:
    brokers = Brokers(clustered(A, B, C), {"hand_on": reply})
    found = brokers.perform(PRUNE, C)
    assert (type(found), list(brokers.sent)) == (outcome, ["hand_on"])
    assert (f"did not add a replica on {B}" in found.reason) is ("blocked" in reply)


def test_removal_after_a_hand_on_waits_for_a_new_discovery() -> None:
    brokers = Brokers(clustered(A, B, C), {"hand_on": ("ok", 2, [], [])})
    assert brokers.perform(PRUNE, C).is_partial
    brokers.replies.clear()
    assert (brokers.perform(PRUNE, C).is_partial, list(brokers.sent)) == (False, ["hand_on"])
    brokers.layout = NodesGroupedByCluster(brokers.views)
    assert (brokers.perform(PRUNE, C), brokers.sent["forget"]["is_running"]) == (Done(), True)


def test_replicas_go_only_to_members_that_stay_and_serve() -> None:
    views = dict(without(E, clustered(A, B, C, D, E)))
    views[B] = replace(views[B], drained=True)
    brokers = Brokers(views)
    brokers.perform(PRUNE, C, D)
    assert (brokers.sent["hand_on"]["heirs"], brokers.sent["hand_on"]["listed"]) == ({A}, {A, B, E})


@pytest.mark.parametrize(
    ("unplaced", "reply", "warnings"), [([ORDERS], "ok", 1), ([], "ok", 0), ([ORDERS], "aborted", 0)]
)
def test_removal_warns_of_the_replicas_that_it_has_cost(unplaced: list[Any], reply: str, warnings: int) -> None:
    brokers = Brokers(clustered(A, B, C), {"hand_on": ("ok", 0, [], unplaced), "forget": reply})
    brokers.perform(PRUNE, C)
    assert len(brokers.changer.warnings) == warnings


@pytest.mark.parametrize("grow", [True, False])
@pytest.mark.parametrize(
    ("reply", "outcome"), [("ok", Done), (("error", "not_a_cluster_node"), Done), ("runs", Failed)]
)
def test_dead_member_is_forgotten_without_a_reset(reply: Any, outcome: type, grow: bool) -> None:
    brokers = Brokers(without(C, clustered(A, B, C)), {"forget": reply}, grow=grow)
    assert (type(brokers.perform(PRUNE, C)), list(brokers.sent)) == (outcome, ["forget"])
    assert (brokers.sent["forget"]["is_running"], brokers.sent["forget"]["restores"]) == (False, not grow)


def test_member_is_forgotten_only_if_the_loss_of_each_queue_is_accepted() -> None:
    brokers = Brokers(without(C, clustered(A, B, C)), at_risk=("queue://a", "queue://b"), accepted=("queue://a",))
    assert (brokers.perform(PRUNE, C).reason.startswith("queue://b would be lost"), brokers.sent) == (True, {})
    brokers.at_risk = ("queue://a",)
    assert (brokers.perform(PRUNE, C), brokers.sent["forget"]["accepted_loss"]) == (Done(), [b"queue://a"])


@pytest.mark.parametrize("silent", [A, C])
def test_no_script_is_sent_once_one_end_has_stopped_responding(silent: str) -> None:
    brokers = Brokers(clustered(A, B, C), silent=[silent])
    assert (type(brokers.perform(PRUNE, C)), brokers.sent) == (Failed, {})


@pytest.mark.parametrize(
    ("fields", "outcome", "scripts"),
    [
        ({}, Done, ["remove_replicas", "join", "add_replicas"]),
        ({"now": {A: RabbitNodeStatus(A, frozenset(), state="stopped")}}, Failed, []),
        ({"replies": {"remove_replicas": "no_leader"}}, Failed, ["remove_replicas"]),
        ({"replies": {"join": "not_empty"}}, Failed, ["remove_replicas", "join"]),
    ],
)
def test_join_stops_at_the_first_part_that_fails(fields: dict[str, Any], outcome: type, scripts: list[str]) -> None:
    brokers = Brokers({**clustered(A, B), **clustered(C)}, **fields)
    assert (type(brokers.perform(CONNECT, C)), list(brokers.sent)) == (outcome, scripts)


@pytest.mark.parametrize(
    ("members", "store", "is_listed"),
    [((A, B), "mnesia", False), ((A, B, C), "mnesia", True), ((A, B, C), KHEPRI, False)],
)
def test_join_first_forgets_only_a_node_that_mnesia_lists(
    members: tuple[str, ...], store: str, is_listed: bool
) -> None:
    brokers = Brokers({**clustered(*members, store=store), **clustered(C)})
    brokers.perform(CONNECT, C)
    assert (brokers.sent["join"]["is_listed"], brokers.sent["remove_replicas"]["leaves"]) == (is_listed, False)
    assert brokers.sent["add_replicas"]["members"] == {A, B, C}


@pytest.mark.parametrize(
    ("grow", "fields", "inputs"),
    [
        (True, {}, (True, True)),
        (False, {}, (False, True)),
        (True, {"drained": True}, (False, True)),
        (True, {"version": "9.0.0"}, (True, False)),
    ],
)
def test_member_gets_its_replicas_without_a_reset(
    grow: bool, fields: dict[str, Any], inputs: tuple[bool, bool]
) -> None:
    brokers = Brokers(clustered(A, B, **fields), grow=grow)
    assert (brokers.perform(CONNECT, B), list(brokers.sent)) == (Done(), ["add_replicas"])
    assert (brokers.sent["add_replicas"]["grow"], brokers.sent["add_replicas"]["repairs"]) == inputs


@pytest.mark.parametrize(
    ("problem", "node", "outcome"), [("learner", B, Pending), ("learner", A, Done), ("lost", B, Done)]
)
def test_replicas_are_added_only_once_they_vote(problem: str, node: str, outcome: type) -> None:
    replicas = ReplicaStatus(problems=(ReplicaProblem(problem, node, "queue://orders"),))
    assert type(Brokers(clustered(A, B), replicas=replicas).perform(CONNECT, B)) is outcome


def with_two_wiped_members(store: str = "mnesia", **fields: Any) -> Brokers:
    return Brokers({**clustered(A, B, C, D, E, store=store), **clustered(D), **clustered(E)}, **fields)


@pytest.mark.parametrize(
    ("fields", "scripts"),
    [
        ({"now": clustered(E, state="booting")}, []),
        ({"now": {E: clustered(A, E)[E]}}, []),
        ({"now": clustered(E, data=MESSAGES)}, []),
        ({"at_risk": ("queue://orders",)}, []),
        ({"replies": {"remove_replicas": "not_alone"}}, ["remove_replicas"]),
        ({"replies": {"forget_emptied": "aborted"}}, ["remove_replicas", "forget_emptied"]),
    ],
)
def test_other_wiped_member_is_forgotten_only_while_it_is_empty_and_alone(
    fields: dict[str, Any], scripts: list[str]
) -> None:
    brokers = with_two_wiped_members(**fields)
    assert (type(brokers.perform(CONNECT, D)), list(brokers.sent)) == (Failed, scripts)


@pytest.mark.parametrize("unlisted", [(), (E,)])
def test_other_wiped_member_is_forgotten_only_with_mnesia_and_keeps_its_claim_if_listed(
    unlisted: tuple[str, ...],
) -> None:
    brokers = with_two_wiped_members()
    assert brokers.perform(CONNECT, D, *unlisted) == Done()
    assert (brokers.sent["forget_emptied"]["node"], brokers.sent["remove_replicas"]["leaves"]) == (E, bool(unlisted))
    brokers = with_two_wiped_members(KHEPRI)
    assert (brokers.perform(CONNECT, D), "forget_emptied" in brokers.sent) == (Done(), False)


@pytest.mark.parametrize(
    ("reply", "text"), [(("lost", [ORDERS]), "queue://orders would be lost"), (("ok", "other"), "refused")]
)
def test_unexpected_result_of_a_removal_is_a_failure(reply: Any, text: str) -> None:
    assert text in Brokers(clustered(A, B, C), {"forget": reply}).perform(PRUNE, C).reason


@pytest.mark.parametrize("reply", ["gone", "alive", "unknown", ("error", "timeout")])
def test_only_a_clear_reply_confirms_that_a_node_is_gone(reply: Any) -> None:
    queries = cluster_queries.ClusterQueries(Mock(call_member=AsyncMock(return_value=reply)), TOPOLOGY.driver_config)
    assert asyncio.run(queries.is_node_gone(clustered(A)[A], C)) is (reply == "gone")


@pytest.mark.parametrize(
    ("reply", "reason"), [((), None), (("a:b/0",), "other_version"), (UnreachableError("timed out"), "no_answer")]
)
def test_untested_release_must_have_the_functions_of_a_step(reply: Any, reason: str | None) -> None:
    check = ReleaseCheck(AsyncMock(side_effect=[reply]))
    assert asyncio.run(check.find_obstacle(clustered(A).values(), ())) is None
    refusal = asyncio.run(check.find_obstacle(clustered(A, version="9.0.0").values(), ()))
    assert getattr(refusal, "code", None) == reason


@pytest.mark.parametrize(("port", "expected"), [(25672, 25672), (None, "epmd")])
def test_host_is_probed_on_the_port_of_its_node(
    port: int | None, expected: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(cluster_queries, "build_script_call", lambda _script, _purpose, **inputs: inputs)
    assert cluster_queries.build_host_probe_call(C, port, 4369, 1)["port"] == expected


UNRESOLVED = UnreachableError("no such host", code=Code.NAME_NOT_RESOLVED)
REFUSED, HANGS = UnreachableError("refused"), UnreachableError("timed out", silent=True)
MEMBER, NAMESAKE = clustered(A, C)[C], clustered(C, D)[C]


@pytest.mark.parametrize(
    ("by_name", "by_last_address", "expected"),
    [
        (UNRESOLVED, MEMBER, MEMBER),
        (UNRESOLVED, HANGS, HANGS),
        (UNRESOLVED, REFUSED, UNRESOLVED),
        (UNRESOLVED, NAMESAKE, UNRESOLVED),
        (HANGS, REFUSED, HANGS),
        (REFUSED, MEMBER, REFUSED),
    ],
)
def test_last_address_never_shows_that_a_member_is_down(by_name: Any, by_last_address: Any, expected: Any) -> None:
    driver = RabbitDriver(TOPOLOGY)
    driver.desired, driver.last_listed = {A: Node(A)}, {C: Node(C, "192.0.2.3")}
    driver._beam = Mock(read_peer_list_closing_on_error=AsyncMock(side_effect=[by_name, by_last_address]))
    try:
        found = asyncio.run(driver.read_member(Node(C))).view
    except UnreachableError as error:
        found = error
    assert found is expected


@pytest.mark.parametrize("state", ["running", "booting", "stopped"])
def test_only_a_running_broker_confirms_a_member_list(state: str) -> None:
    driver = RabbitDriver(TOPOLOGY)
    driver._beam = Mock(read_peer_list_closing_on_error=AsyncMock(return_value=replace(MEMBER, state=state)))
    assert asyncio.run(driver.read_member(Node(C))).member_ids == ({A, C} if state == "running" else set())


@pytest.mark.parametrize(
    ("hangs", "in_scope", "state", "why"),
    [(False, True, "runs", ""), (True, True, "silent", "still exists"), (True, False, "silent", "not queried")],
)
def test_unlisted_member_is_queried_before_it_can_count_as_dead(
    hangs: bool, in_scope: bool, state: str, why: str
) -> None:
    views = clustered(A, B, C, down=frozenset({C}) if hangs else frozenset())

    async def read(node: Node) -> RabbitNodeStatus:
        if node.name == C and hangs:
            raise HANGS
        return views[node.name]

    driver = RabbitDriver(TOPOLOGY)
    driver._beam.read_peer_list_closing_on_error = read
    driver._beam.prepare_peer_list_queries = AsyncMock()
    driver._observer._queries = Queries()
    reading = asyncio.run(driver.read_cluster([Node(A), Node(B)], lambda _name: in_scope))
    entry = reading.observation.member_table.by_name[C]
    assert (entry.state, why in entry.why, [one.name for one in reading.members]) == (state, True, [A, B, C])


def test_member_is_not_drained_if_its_release_could_not_revive_it() -> None:
    driver = RabbitDriver(TOPOLOGY)
    driver._observer.layout = NodesGroupedByCluster(clustered(A, B, version="9.0.0"))
    driver._observer.releases = ReleaseCheck(AsyncMock(return_value=("rabbit_maintenance:revive/0",)))
    with pytest.raises(ClusterError, match="lacks functions"):
        asyncio.run(driver.hand_over(A, {A}))


def test_terminating_member_is_not_among_those_that_stay() -> None:
    driver = RabbitDriver(TOPOLOGY)
    driver.desired = {A: Node(A), B: Node(B, state=TERMINATING)}
    assert driver._staying == {A}


def test_removal_counts_as_irreversible() -> None:
    assert not RabbitDriver(TOPOLOGY)._rules.reversible


def test_change_without_a_reply_has_an_unknown_outcome() -> None:
    classify = RabbitDriver(TOPOLOGY).classify_change_error
    assert (type(classify(HANGS)), type(classify(BadRpc("it failed", "undef")))) == (Unknown, Failed)


def read_readiness(views: Views, reply: Any) -> ReplicationState:
    members = Mock(call_member=AsyncMock(side_effect=[reply, *([] for _view in views)]))  # then each has no files
    return asyncio.run(maintenance.read_readiness(members, planned(views).observation))


def group(kind: bytes, *current: str) -> tuple[Any, ...]:
    return kind, b"/", b"orders", [Atom(A), Atom(B), Atom(C)], [Atom(name) for name in current]


@pytest.mark.parametrize("reply", [HANGS, BadRpc("it failed", "undef"), "odd"])
def test_failed_query_for_current_replicas_is_reported(reply: Any) -> None:
    assert "could not be checked" in read_readiness(clustered(A, B, C), reply).problem


def test_drained_members_do_not_serve_and_only_classic_queues_need_no_majority() -> None:
    views = clustered(A, B, C)
    views[A] = replace(views[A], drained=True)
    state = read_readiness(views, ([group(b"queue", A), group(b"classic", A)], [], [Atom(B)]))
    assert (state.active, state.drained) == ({C}, {A, B})
    assert [(one.needs_majority, one.is_optional) for one in state.groups] == [(True, False), (False, True)]


@pytest.mark.parametrize(
    ("cost", "is_refused", "loses", "groups"),
    [
        ("non_durable_empty", False, (), 0),
        ("non_durable", False, ("transient://orders",), 0),
        ("transient", False, ("transient://orders",), 1),
        ("unsynchronised", True, (), 1),
        ("mirror_down", True, (), 1),
    ],
)
def test_each_cost_of_a_stop_is_a_risk(cost: str, is_refused: bool, loses: tuple[str, ...], groups: int) -> None:
    state = read_readiness(clustered(A, B, C), ([group(b"classic", A)], [(cost, Atom(A), ORDERS)], []))
    assert [(one.code == Reason.LAST_COPY, one.loses) for one in state.risks] == [(is_refused, loses)]
    assert len(state.groups) == groups


@pytest.mark.parametrize(
    ("versions", "row", "cost", "is_dropped"),
    [
        ("3.10.8 3.10.8 3.10.8", group(b"classic", A), "", True),
        ("3.12.0 3.12.0 3.11.28", group(b"classic", A), "", True),
        ("3.11.28 3.12.0 3.12.0", group(b"classic", A), "", False),
        ("4.2.5 4.2.5 4.2.5", group(b"classic", A), "", False),
        ("3.10.8 3.10.8 3.10.8", group(b"classic", A, B), "", False),
        ("3.10.8 3.10.8 3.10.8", group(b"classic"), "", False),
        ("3.10.8 3.10.8 3.10.8", group(b"queue", A), "", False),
        ("3.10.8 3.10.8 3.10.8", group(b"classic", A), "transient", True),
        ("3.10.8 3.10.8 3.10.8", group(b"classic", A), "non_durable_empty", False),
        ("3.10.8 3.10.8 3.10.8", group(b"classic", A), "unsynchronised", False),
    ],
)
def test_stop_is_a_loss_if_an_old_broker_would_drop_the_messages_for_a_durable_classic_queue(
    versions: str, row: tuple[Any, ...], cost: str, is_dropped: bool
) -> None:
    views = {
        name: replace(view, version=one)
        for (name, view), one in zip(clustered(A, B, C).items(), versions.split(), strict=False)
    }
    risks = read_readiness(views, ([row], [(cost, Atom(A), ORDERS)] if cost else [], [])).risks
    assert [one.member for one in risks if "and drop" in one.cause] == [A] * is_dropped
    assert (("incoming://orders",) in [one.loses for one in risks]) is is_dropped


@pytest.mark.parametrize(
    ("row", "disc_nodes", "risks"),
    [
        (group(b"classic", A, B), (), 1),
        (group(b"classic", A, C), (), 0),
        (group(b"classic", A, B, C), (), 0),
        (group(b"classic", A), (), 0),
        (group(b"queue", A, B), (), 0),
        (group(b"queue", A, B), (A, B), 2),
        (group(b"queue", A, B), (A, C), 0),
        (group(b"queue", A, B), (A,), 0),
    ],
)
def test_members_may_not_stop_together_with_the_last_mirrors_or_disc_nodes(
    row: tuple[Any, ...], disc_nodes: tuple[str, ...], risks: int
) -> None:
    state = read_readiness(
        clustered(A, B, C, D, settings=NodeSettings(disc_nodes=frozenset(disc_nodes))), ([row], [], [])
    )
    assert [one.code for one in state.joint_risks({A, B})] == [Reason.LAST_COPY] * risks
    assert len(list(state.joint_risks({A, B, D}))) == risks


@pytest.mark.parametrize("reply", ["false", "unknown", BadRpc("it failed", "undef")])
def test_drain_that_did_not_succeed_is_an_error(reply: Any) -> None:
    members = Mock(call_member=AsyncMock(side_effect=["true", reply]))
    asyncio.run(maintenance.drain_node(members, A))
    with pytest.raises(ClusterError):
        asyncio.run(maintenance.drain_node(members, A))
