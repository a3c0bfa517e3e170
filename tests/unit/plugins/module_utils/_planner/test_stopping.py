# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules that decide whether a member may stop, and whether it is back."""

import json
import shlex
from dataclasses import replace
from itertools import product
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.table_systems import MNESIA
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Refusal
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    SILENT,
    UNSTARTED,
    EmbeddedDatabase,
    EmbeddedDatabaseReport,
    MemberEntry,
    MemberTable,
    first_blocker,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import Policy
from ansible_collections.selfheal.cluster.plugins.module_utils._model.readiness import (
    ReplicaGroup,
    ReplicationState,
    StopRisk,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.stopping import StopRules


def table(*states: str, learners: str = "", refusing: str = "", **options: Any) -> Observation:
    """Build a table of the members a, b, c and so on. Its first running member leads, unless ``leader`` is given."""
    entries = tuple(
        MemberEntry(name, name, state, voter=name not in learners) for name, state in zip("abcde", states, strict=False)
    )
    names = frozenset(entry.name for entry in entries)
    lists = {one.name: names - {one.name} for one in entries if one.state == RUNS}
    unreachable = {name: Unreachable("no reply", refused=name in refusing) for name in names - lists.keys()}
    options = {"leader": min(lists, default=None), "member_lists": lists, **options}
    return Observation({}, unreachable, MemberTable("etcd", entries, **options))


def mesh(*links: str, alone: str = "") -> Observation:
    """Build a mesh from links such as "ab"."""
    names = {*"".join(links), *alone}
    peers = {name: frozenset("".join(link for link in links if name in link)) - {name} for name in names}
    return Observation({name: View(name, peers[name]) for name in names})


def rules(
    observation: Observation, *groups: ReplicaGroup, recorded: str = "", drained: str = "", **policy: Any
) -> StopRules:
    readiness = ReplicationState(groups, drained=frozenset(drained))
    records = {name: f"{name} is in maintenance" for name in recorded}
    return StopRules(
        observation.members,
        observation,
        readiness,
        Policy(**policy),
        {name: Refusal(why, Reason.MAINTENANCE) for name, why in records.items()},
    )


def reasons(decider: StopRules) -> dict[str, list[str]]:
    """Return the reason codes of the members that may not stop."""
    found = {name: [one.code.value for one in decider.may_stop(name).obstacles] for name in decider.members}
    return {name: codes for name, codes in found.items() if codes}


def group(replicas: str, current: str, **options: bool) -> ReplicaGroup:
    return ReplicaGroup("queue:shop/orders", frozenset(replicas), frozenset(current), **options)


def with_moved_member(observation: Observation, name: str) -> Observation:
    entries = (
        one._replace(peer_problem="it has moved" * (one.name == name)) for one in observation.member_table.entries
    )
    return replace(observation, member_table=replace(observation.member_table, entries=tuple(entries)))


HEALTHY = table(RUNS, RUNS, RUNS)


def test_voter_that_its_peers_cannot_reach_does_not_count_for_the_stop_of_another() -> None:
    assert reasons(rules(with_moved_member(HEALTHY, "c"))) == {"a": ["no_quorum"], "b": ["no_quorum"]}
    assert reasons(rules(with_moved_member(table(*[RUNS] * 5), "c"))) == {}


@pytest.mark.parametrize(("accepted", "expected"), [((), {"c": ["last_copy"]}), (("replica:*",), {})])
def test_risk_of_a_start_holds_only_that_member(accepted, expected):
    observation = table(RUNS, RUNS, DEAD, RUNS, RUNS)
    readiness = ReplicationState(start_risks=(StopRisk.of("c", "it may be empty", loses=("replica:a",)),))
    assert reasons(StopRules(observation.members, observation, readiness, Policy(accept_loss=accepted), {})) == expected


@pytest.mark.parametrize("size", [1, 2, 3, 4, 5])
def test_voter_may_stop_only_if_the_other_running_voters_are_a_majority(size: int) -> None:
    for states in product((RUNS, SILENT, DEAD), repeat=size):
        decider = rules(table(*states))
        for name, state in zip("abcde", states, strict=False):
            others = states.count(RUNS) - (state == RUNS)
            is_safe = 2 * others > size or (state == DEAD and RUNS in states)
            assert (not decider.may_stop(name).obstacles) == is_safe, (states, name)


def test_refusal_to_stop_names_the_member_that_is_down() -> None:
    (obstacle,) = rules(table(RUNS, RUNS, DEAD)).may_stop("a").obstacles
    assert obstacle.cause.endswith("behind: c")


@pytest.mark.parametrize(
    ("observation", "groups"), [(table(RUNS), ()), (table(RUNS, RUNS), ()), (HEALTHY, (group("ab", "ab"),))]
)
def test_unavoidable_loss_of_the_majority_must_be_accepted_by_name(
    observation: Observation, groups: tuple[ReplicaGroup, ...]
) -> None:
    (obstacle,) = rules(observation, *groups, accept_loss=("*",)).may_stop("a").obstacles
    assert obstacle.cause.endswith("policy.accept_loss: [majority]")
    obstacles, (warning,) = rules(observation, *groups, accept_loss=("majority",)).may_stop("a")
    assert (obstacles, warning.endswith("accepts this outage")) == ((), True)


@pytest.mark.parametrize(
    ("observation", "groups", "policy", "reason"),
    [
        (table(RUNS, SILENT), (), {}, "no_quorum"),
        (table(RUNS, RUNS, DEAD), (), {}, "no_quorum"),
        (table(RUNS, RUNS), (group("ab", "a"),), {}, "no_quorum"),
        (table(RUNS, RUNS), (group("a", "a", needs_majority=False),), {}, "last_copy"),
        (table(RUNS, RUNS), (), {"min_tolerance": 1}, "min_tolerance"),
        (table(RUNS, RUNS, blocker=first_blocker("a and b disagree")), (), {}, "partitioned"),
    ],
)
def test_accepted_loss_of_the_majority_waives_no_other_check(
    observation: Observation, groups: tuple[ReplicaGroup, ...], policy: dict[str, Any], reason: str
) -> None:
    assert reasons(rules(observation, *groups, accept_loss=("majority",), **policy))["a"] == [reason]


def test_drain_that_has_cost_the_accepted_majority_does_not_block_the_stop() -> None:
    assert not rules(HEALTHY, group("ab", ""), drained="a", accept_loss=("majority",)).may_stop("a").obstacles
    assert rules(HEALTHY, group("abc", "b"), drained="a", accept_loss=("majority",)).may_stop("a").obstacles


def test_accepted_loss_of_the_majority_covers_a_machine_unless_it_has_all_voters() -> None:
    decider = rules(HEALTHY, accept_loss=("majority",))
    assert not decider.may_stop("a", "b").obstacles
    assert "Spread the voters" in decider.may_stop("a", "b", "c").obstacles[0].cause


def test_member_may_stop_only_if_the_cluster_still_tolerates_min_tolerance_failures() -> None:
    assert reasons(rules(table(*[RUNS] * 5), min_tolerance=1)) == {}
    assert reasons(rules(table(*[RUNS] * 4, DEAD), min_tolerance=1)) == {name: ["min_tolerance"] for name in "abcd"}


def test_learner_may_stop_and_does_not_count_as_a_voter() -> None:
    assert reasons(rules(table(RUNS, RUNS, DEAD, RUNS, learners="d"))).keys() == {"a", "b"}


def test_without_quorum_only_a_member_that_refuses_connections_is_known_to_be_down() -> None:
    observation = table(RUNS, SILENT, SILENT, refusing="b", leader=None, blocker=first_blocker(doubt="no quorum"))
    assert reasons(rules(observation)) == {"a": ["no_quorum"], "c": ["no_quorum"]}


def test_no_member_may_stop_if_none_responds() -> None:
    observation = Observation({}, {"a": Unreachable("refused", is_down=True, refused=True)})
    decider = StopRules(frozenset("a"), observation, ReplicationState(), Policy(), {})
    assert reasons(decider) == {"a": ["no_answer"]}


def test_no_member_may_stop_during_a_partition() -> None:
    observation = table(RUNS, RUNS, RUNS, blocker=first_blocker("a and b disagree"))
    assert reasons(rules(observation)) == {name: ["partitioned"] for name in "abc"}


def test_no_member_may_stop_if_replica_status_is_unknown_or_a_change_is_pending() -> None:
    decider = StopRules(
        HEALTHY.members,
        HEALTHY,
        ReplicationState(problem="timeout"),
        Policy(),
        {},
        Refusal("a removal", Reason.UNKNOWN),
    )
    assert reasons(decider) == {name: ["unknown", "no_answer"] for name in "abc"}


@pytest.mark.parametrize("known_by", ["recorded", "drained"])
def test_only_one_member_may_be_in_maintenance_at_a_time(known_by: str) -> None:
    options: dict[str, Any] = {known_by: "c"}
    assert reasons(rules(table(*[RUNS] * 5), **options)) == {name: ["maintenance"] for name in "abde"}


def test_replica_that_is_behind_blocks_the_other_replicas_of_its_queue() -> None:
    decider = rules(table(*[RUNS] * 5), group("abc", "ab"))
    assert reasons(decider) == {"a": ["no_quorum"], "b": ["no_quorum"]}
    assert "queue:shop/orders" in decider.may_stop("a").obstacles[0].cause
    assert "queue:shop/orders" in decider.why_member_has_not_recovered("c")
    assert decider.why_member_has_not_recovered("a") == decider.why_member_has_not_recovered("d") == ""


def test_member_of_a_shard_may_stop_only_if_another_replica_is_up_to_date() -> None:
    assert reasons(rules(HEALTHY, group("ab", "ab", needs_majority=False))) == {}
    assert reasons(rules(HEALTHY, group("ab", "a", needs_majority=False))) == {"a": ["no_quorum"]}


def test_classic_queue_causes_a_warning_but_does_not_prevent_stopping_its_node() -> None:
    decider = rules(HEALTHY, group("a", "a", needs_majority=False, is_optional=True))
    assert reasons(decider) == {}
    assert "queue:shop/orders" in decider.may_stop("a").warnings[0]
    assert decider.may_stop("b").warnings == ()


def test_member_does_not_count_as_recovered_while_its_queue_has_no_leader() -> None:
    assert "queue:shop/orders" in rules(HEALTHY, group("abc", "")).why_member_has_not_recovered("a")


@pytest.mark.parametrize(
    "decider", [rules(table(RUNS, RUNS, DEAD)), rules(table(RUNS, RUNS, SILENT)), rules(HEALTHY, drained="c")]
)
def test_member_that_is_down_lagging_or_drained_does_not_count_as_recovered(decider: StopRules) -> None:
    assert decider.why_member_has_not_recovered("c")
    assert not decider.why_member_has_not_recovered("a")


@pytest.mark.parametrize(
    ("observation", "blocked"),
    [
        (mesh("ab", "ac", "bc"), ""),
        (mesh("ab", "bc"), "b"),
        (mesh("ab", "bc", "cd"), "bc"),
        (mesh("ab", "bc", "cd", "da"), ""),
        (mesh("ab", alone="c"), "ab"),
        (mesh("ab", "cd"), "abcd"),
        (mesh("ab"), ""),
    ],
)
def test_node_of_a_mesh_may_stop_if_the_others_stay_connected(observation: Observation, blocked: str) -> None:
    assert reasons(rules(observation)) == {name: ["split"] for name in blocked}


def test_nodes_in_maintenance_do_not_count_towards_min_nodes() -> None:
    full = mesh("ab", "ac", "bc")
    assert reasons(rules(full, recorded="c")) == {}
    assert reasons(rules(full, recorded="c", min_nodes=2)) == {"a": ["min_nodes"], "b": ["min_nodes"]}


def test_mesh_node_counts_as_recovered_once_it_is_connected() -> None:
    assert "not connected" in rules(mesh("ab", alone="c"), recorded="c").why_member_has_not_recovered("c")
    assert rules(mesh("ab", "ac", "bc"), recorded="c").why_member_has_not_recovered("c") == ""


def decider_for(observation: Observation, policy: Policy | None = None, **readiness: Any) -> StopRules:
    return StopRules(observation.members, observation, ReplicationState(**readiness), policy or Policy(), {})


def shard(replicas: str, current: str) -> ReplicaGroup:
    return group(replicas, current, needs_majority=False)


def role(replicas: str, current: str, **options: Any) -> ReplicaGroup:
    return group(replicas, current, needs_majority=False, is_role=True, **options)


def with_view(observation: Observation, name: str, **changes: Any) -> Observation:
    return Observation({**observation.views, name: replace(observation.views[name], **changes)})


FULL_MESH = mesh("ab", "ac", "bc")
SHARDED = table(RUNS, RUNS, RUNS, RUNS, learners="bc", fails_over=True)
NO_LEADER = table(RUNS, SILENT, SILENT, leader=None)


@pytest.mark.parametrize(
    ("observation", "is_down"),
    [
        (table(RUNS, RUNS, UNSTARTED), True),
        (table(RUNS, SILENT, DEAD, leader=None), True),
        (table(RUNS, RUNS, SILENT, member_lists={"a": frozenset("b")}), True),
        (table(RUNS, RUNS, SILENT), False),
        (table(RUNS, RUNS, RUNS, member_lists={"a": frozenset("b")}), False),
        (table(RUNS, RUNS, SILENT, leader=None, refusing="c", member_lists={"c": frozenset("ab")}), False),
        (table(SILENT, SILENT, SILENT, refusing="c"), False),
        (NO_LEADER, False),
        (replace(NO_LEADER, unreachable={}), False),
        (replace(NO_LEADER, unreachable={"c": Unreachable("no process", is_down=True)}), True),
        (mesh("ab"), True),
        (with_view(mesh("ab"), "a", peers=frozenset("bc")), False),
    ],
)
def test_member_is_down_only_if_it_does_not_respond_and_the_others_can_confirm_that(
    observation: Observation, is_down: bool
) -> None:
    assert rules(observation).is_down("c") is is_down


def test_member_that_may_be_running_is_not_taken_for_down() -> None:
    assert not decider_for(mesh("ab"), maybe_running=frozenset("c")).is_down("c")


@pytest.mark.parametrize(
    ("decider", "names", "cause"),
    [
        (rules(FULL_MESH, min_nodes=1), "ab", ""),
        (rules(FULL_MESH, min_nodes=2), "ab", "1 nodes would run, and policy.min_nodes is 2"),
        (rules(table(RUNS, RUNS, DEAD)), "a", ""),
        (rules(table(*[RUNS] * 4)), "ab", "2 of 4 voters would run, and 3 are needed"),
        (rules(table(*[RUNS] * 5), min_tolerance=1), "a", ""),
        (rules(table(*[RUNS] * 5), min_tolerance=1), "ab", "3 of 5 voters would run, and 4 are needed"),
        (rules(table(RUNS, RUNS, learners="b"), min_tolerance=1), "b", ""),
        (rules(table(RUNS, RUNS, has_votes=False), min_tolerance=1), "a", ""),
        (rules(table(RUNS, RUNS, RUNS, unassigned_votes=1)), "a", "2 of 4 votes would be left, and 3 are needed"),
        (rules(HEALTHY, group("ab", "ab")), "a", "too few replicas of queue:shop/orders would be left"),
        (rules(HEALTHY, group("ab", "ab", is_optional=True)), "a", ""),
        (rules(table(*[RUNS] * 5), group("abc", ""), min_tolerance=1), "a", ""),
        (rules(SHARDED, shard("abc", "abc"), shard("d", "d"), min_tolerance=1), "a", ""),
        (
            rules(SHARDED, shard("abc", "abc"), min_tolerance=1),
            "ab",
            "too few replicas of queue:shop/orders would be left",
        ),
    ],
)
def test_members_can_never_stop_together_if_even_a_healthy_cluster_could_not_spare_them(
    decider: StopRules, names: str, cause: str
) -> None:
    assert decider.why_members_can_never_stop_together(frozenset(names)) == cause


@pytest.mark.parametrize("is_lasting", [False, True])
@pytest.mark.parametrize("reason", [None, Reason.LAST_COPY])
def test_joint_risk_applies_to_several_members_and_rules_out_their_stop_if_it_is_a_lasting_refusal(
    reason: Reason | None, is_lasting: bool
) -> None:
    decider = decider_for(table(*[RUNS] * 5), joint_risks=lambda _names: [StopRisk.of("a", "risk", reason, is_lasting)])
    assert decider.may_stop("a") == ((), ())
    assert decider.may_stop("a", "b") == (((Refusal("risk", reason),), ()) if reason else ((), ("risk",)))
    assert decider.why_members_can_never_stop_together({"a", "b"}) == ("risk" if reason and is_lasting else "")


@pytest.mark.parametrize(
    ("decider", "cause"),
    [
        (rules(table(RUNS, RUNS, DEAD)), "does not respond: no reply"),
        (rules(mesh("ab")), "does not respond: the source does not list it"),
        (rules(table(RUNS, RUNS, member_lists={"c": frozenset()})), "is not a member"),
        (rules(table(RUNS, RUNS, SILENT, member_lists={"c": frozenset()})), "has not caught up with the other"),
        (
            decider_for(table(RUNS, RUNS, SILENT, member_lists={"c": frozenset()}), cut_off_causes={"c": "no link"}),
            "no link",
        ),
        (rules(table(RUNS, RUNS, RUNS, member_lists={"a": frozenset("bc")})), ""),
        (rules(table(RUNS, RUNS, RUNS, blocker=first_blocker("a and b disagree"))), "a and b disagree"),
        (decider_for(HEALTHY, problem="timeout"), "timeout"),
        (rules(with_moved_member(HEALTHY, "c")), "it has moved"),
        (decider_for(HEALTHY, lag_causes={"c": "a snapshot is loading"}), "a snapshot is loading"),
        (rules(HEALTHY, group("c", "", is_optional=True)), ""),
        (rules(HEALTHY, group("c", "")), "replicas of queue:shop/orders have not caught up"),
        (rules(HEALTHY, group("c", ""), role("c", "")), "is not ready for"),
        (rules(mesh(alone="c")), ""),
        (rules(mesh("ab", "bc")), ""),
        (rules(with_view(FULL_MESH, "c", stopping=True)), "is stopping"),
        (rules(with_view(FULL_MESH, "a", synced=frozenset("b"))), "a has not finished synchronising"),
    ],
)
def test_member_has_recovered_once_it_works_with_the_others_and_has_caught_up(decider: StopRules, cause: str) -> None:
    found = decider.why_member_has_not_recovered("c")
    assert cause in found if cause else not found


@pytest.mark.parametrize(
    ("accepted", "codes"), [((), ["last_copy"]), (("logs",), ["last_copy"]), (("logs", "mail"), [])]
)
def test_stop_that_deletes_data_needs_all_of_it_accepted(accepted: tuple[str, ...], codes: list[str]) -> None:
    risk = StopRisk.of("a", "its queues are deleted", loses=("logs", "mail"))
    assert reasons(decider_for(HEALTHY, Policy(accept_loss=accepted), risks=(risk,))) == ({"a": codes} if codes else {})


@pytest.mark.parametrize(
    ("loses", "entries"),
    [
        (("logs:a", "queue:it's [*]"), ["queue:it's [[][*]]"]),
        (tuple(f"queue:{n}" for n in range(20)), [f"queue:{n}" for n in range(20)]),
        (tuple(f"queue:{n}" for n in range(21)), ["queue:*"]),
    ],
)
def test_refused_stop_prints_the_variables_that_accept_its_loss(loses: tuple[str, ...], entries: list[str]) -> None:
    risks = (StopRisk.of("a", "its queues are deleted", loses=loses),)
    (obstacle,) = decider_for(HEALTHY, Policy(accept_loss=("logs:*",)), risks=risks).may_stop("a").obstacles
    accepted = json.loads(*shlex.split(obstacle.cause.partition(" -e ")[2]))["converge_policy_override"]["accept_loss"]
    assert accepted == ["logs:*", *entries]
    assert not decider_for(HEALTHY, Policy(accept_loss=tuple(accepted)), risks=risks).may_stop("a").obstacles


def test_mnesia_node_stops_with_the_only_records_of_a_table_only_if_that_is_accepted() -> None:
    report = EmbeddedDatabaseReport(MNESIA, only_in_memory=frozenset({"carts"}))
    seen = with_view(FULL_MESH, "a", table=report)
    assert [reasons(rules(seen, accept_loss=one)) for one in ((), ("table:carts",))] == [{"a": ["last_copy"]}, {}]


def test_one_command_accepts_all_doubts_about_a_member_and_the_same_about_the_others() -> None:
    doubts = [("a", "flags:a"), ("a", "users:a"), ("b", "flags:b"), ("b", "queue:b"), ("c", "flags:c")]
    risks = (*(StopRisk.of(member, f"why {name}", loses=(name,)) for member, name in doubts), StopRisk.of("a", "slow"))
    (obstacle,), warnings = decider_for(HEALTHY, Policy(accept_loss=("flags:c",)), risks=risks).may_stop("a")
    advice, _, variables = obstacle.cause.partition(" -e ")
    assert advice.startswith(
        "why flags:a. why users:a. To accept that risk, add flags:a, users:a to policy.accept_loss"
    )
    assert ("and flags:b for the other members" in advice, warnings) == (True, ("slow",))
    accepted = json.loads(*shlex.split(variables))["converge_policy_override"]["accept_loss"]
    assert accepted == ["flags:c", "flags:a", "users:a", "flags:b"]


@pytest.mark.parametrize(
    ("is_local", "accepted", "codes"), [(False, (), ["last_copy"]), (False, ("unchecked:a",), []), (True, (), [])]
)
def test_node_of_a_mesh_may_not_stop_unchecked_if_that_can_lose_data(
    is_local: bool, accepted: tuple[str, ...], codes: list[str]
) -> None:
    report = EmbeddedDatabaseReport(EmbeddedDatabase("RabbitMQ", False, "", "", "", to_stop="check"), is_local=is_local)
    assert reasons(rules(with_view(FULL_MESH, "a", table=report), accept_loss=accepted)).get("a", []) == codes


@pytest.mark.parametrize(
    ("observation", "advice"),
    [
        (table(RUNS, is_self_managed=True), "a crash would"),
        (table(RUNS), "always causes"),
        (FULL_MESH, "always causes"),
    ],
)
def test_loss_of_the_majority_is_only_a_risk_in_a_system_that_drops_stopped_members(
    observation: Observation, advice: str
) -> None:
    decider = decider_for(observation, groups=(group("a", "a"),))
    assert advice in decider.may_stop("a").obstacles[-1].cause


@pytest.mark.parametrize(
    ("observation", "queue", "drained"),
    [
        (HEALTHY, group("ab", ""), ""),
        (table(RUNS, DEAD, RUNS, RUNS, RUNS), group("ab", ""), "a"),
        (FULL_MESH, group("ab", ""), "a"),
    ],
)
def test_replica_counts_as_current_only_if_it_runs_and_the_drain_has_cost_the_majority(
    observation: Observation, queue: ReplicaGroup, drained: str
) -> None:
    assert reasons(rules(observation, queue, drained=drained, accept_loss=("majority",)))["a"] == ["no_quorum"]


def test_drained_member_that_is_in_maintenance_is_reported_once() -> None:
    assert reasons(rules(table(*[RUNS] * 5), recorded="c", drained="c"))["a"] == ["maintenance"]


@pytest.mark.parametrize(
    ("current", "min_tolerance", "expected"),
    [
        ("abc", 1, {}),
        ("abc", 2, {name: ["min_tolerance"] for name in "abc"}),
        ("ab", 0, {}),
        ("ab", 1, {name: ["min_tolerance"] for name in "ab"}),
        ("a", 1, {"a": ["no_quorum"], "b": ["min_tolerance"], "c": ["min_tolerance"]}),
        ("", 1, {"a": ["no_quorum"], "b": ["min_tolerance", "no_quorum"], "c": ["min_tolerance", "no_quorum"]}),
    ],
)
def test_shard_keeps_min_tolerance_spare_replicas(
    current: str, min_tolerance: int, expected: dict[str, list[str]]
) -> None:
    assert reasons(rules(SHARDED, shard("abc", current), min_tolerance=min_tolerance)) == expected


def test_tolerance_of_replica_groups_is_checked_only_for_shards() -> None:
    assert reasons(rules(table(*[RUNS] * 5), shard("ab", "ab"), min_tolerance=1)) == {}


def weighted(*weights: int) -> Observation:
    equal = table(*[RUNS] * len(weights))
    entries = tuple(
        entry._replace(weight=weight) for entry, weight in zip(equal.member_table.entries, weights, strict=False)
    )
    return replace(equal, member_table=replace(equal.member_table, entries=entries))


def with_learner(observation: Observation, state: str) -> Observation:
    learner = MemberEntry("x", "x", state, voter=False, awaits_vote=True)
    entries = (*observation.member_table.entries, learner)
    return replace(observation, member_table=replace(observation.member_table, entries=entries))


@pytest.mark.parametrize(
    ("decider", "advice"),
    [
        (rules(with_learner(table(RUNS, RUNS), RUNS)), "needs the promotion of x"),
        (rules(with_learner(table(RUNS, RUNS), DEAD)), "[majority]"),
        (rules(with_learner(table(RUNS), RUNS)), "[majority]"),
        (rules(table(RUNS, RUNS, RUNS, learners="c")), "[majority]"),
        (decider_for(table(RUNS, RUNS), lag_causes={"b": "it lags"}), "Down or behind: b"),
        (rules(table(*[RUNS] * 4, DEAD), min_tolerance=1), "Down or behind: e"),
        (rules(HEALTHY, min_tolerance=1), "Add members, or lower"),
        (rules(weighted(1, 0)), "No other member has a vote"),
        (rules(weighted(2, 1)), "1 of 3 votes would be left"),
        (rules(FULL_MESH, min_nodes=3), "Add nodes, or lower"),
        (rules(FULL_MESH, min_nodes=3, recorded="c"), "Down or in maintenance: c"),
    ],
)
def test_refusal_to_stop_names_the_next_step(decider: StopRules, advice: str) -> None:
    (obstacle,) = decider.may_stop("a").obstacles
    assert advice in obstacle.cause


def test_two_voters_may_not_both_stop_even_if_the_loss_of_the_majority_is_accepted() -> None:
    assert rules(table(RUNS, RUNS), accept_loss=("majority",)).may_stop("a", "b").obstacles


def test_last_node_of_a_mesh_may_stop_only_with_min_nodes_of_0() -> None:
    assert reasons(rules(mesh(alone="a"))) == {"a": ["min_nodes"]}
    assert reasons(rules(mesh(alone="a"), min_nodes=0)) == {}


def test_stopping_node_does_not_count_towards_min_nodes() -> None:
    assert reasons(rules(with_view(mesh("ab"), "b", stopping=True))) == {"a": ["min_nodes"]}


def test_mesh_has_the_listed_nodes_and_their_peers_in_scope_as_members() -> None:
    decider = StopRules(frozenset("ax"), FULL_MESH, ReplicationState(), Policy(scope=("b",)), {})
    assert decider.members == {"a", "b", "x"}


@pytest.mark.parametrize("has_table", [False, True])
def test_stop_warns_of_a_database_on_the_node_that_the_driver_does_not_check(has_table: bool) -> None:
    observation = with_view(FULL_MESH, "a", table=EmbeddedDatabaseReport(EmbeddedDatabase("Khepri", True, "", "", "")))
    decider = rules(replace(observation, member_table=HEALTHY.member_table if has_table else None))
    assert (len(decider.may_stop("a").warnings), decider.may_stop("b").warnings) == (0 if has_table else 1, ())


def test_joint_stop_warns_of_optional_data_only_for_the_member_that_holds_it() -> None:
    decider = rules(table(*[RUNS] * 5), group("a", "a", is_optional=True), shard("b", "b"))
    assert decider.may_stop("a", "b").warnings == ("queue:shop/orders will be unavailable while a is stopped",)


@pytest.mark.parametrize(
    ("needed", "code", "cause"),
    [
        (role("ab", "a"), "no_quorum", "no member for queue:shop/orders. Down or behind: b"),
        (
            role("abc", "ab", minimum=2),
            "no_quorum",
            "only 1 of the 2 members needed for queue:shop/orders. Down or behind: c",
        ),
        (
            role("a", "a", excluded=(("a", "it stops"), ("b", "it is hidden"))),
            "last_copy",
            "orders. b does not count, because it is hidden. Add a member.",
        ),
        (role("a", "a", advice="Raise a priority"), "last_copy", "Raise a priority"),
        (group("abc", "ab"), "no_quorum", "Down or behind: the replicas on c"),
        (group("ab", "b"), "last_copy", "[majority]"),
        (shard("a", "a"), "last_copy", "every stop causes an outage"),
    ],
)
def test_refusal_for_a_role_or_a_queue_clears_by_itself_only_if_enough_members_could_catch_up(
    needed: ReplicaGroup, code: str, cause: str
) -> None:
    (obstacle,) = rules(HEALTHY, needed).may_stop("a").obstacles
    assert (obstacle.code, cause in obstacle.cause) == (code, True)


def test_role_keeps_its_count_of_current_members_after_a_drain() -> None:
    (obstacle,) = rules(HEALTHY, role("ab", "", minimum=2), drained="a").may_stop("a").obstacles
    assert "would leave no member" in obstacle.cause


def test_roles_that_no_member_could_take_are_shown_before_three_of_the_others() -> None:
    roles = [role("ab", "a")._replace(name=name) for name in "wxyz"]
    assert reasons(rules(HEALTHY, *roles, role("a", "a")))["a"] == ["last_copy", *["no_quorum"] * 3]


def test_stop_of_a_member_without_a_vote_needs_no_quorum_or_tolerance() -> None:
    assert reasons(rules(table(RUNS, has_votes=False))) == {}
    assert reasons(rules(table(RUNS, RUNS, learners="b"), min_tolerance=1)).keys() == {"a"}


def test_table_has_its_members_whatever_the_source_lists() -> None:
    assert StopRules(frozenset("ax"), HEALTHY, ReplicationState(), Policy(), {}).members == {"a", "b", "c"}


@pytest.mark.parametrize(
    ("will_return", "expected"),
    [("", ["cannot_return", "blocked"]), ("b", ["cannot_return", "blocked"]), ("a", ["blocked"])],
)
def test_will_return_waives_only_the_named_members_risk_of_not_returning(will_return: str, expected: list[str]) -> None:
    risks = StopRisk.of("a", "it has no peers", Reason.CANNOT_RETURN), StopRisk.of("a", "a backup runs", Reason.BLOCKED)
    obstacles, _warnings = decider_for(HEALTHY, risks=risks).may_stop("a", will_return=list(will_return))
    assert [one.code for one in obstacles] == expected


@pytest.mark.parametrize(
    ("observation", "names", "is_split"),
    [
        (mesh("ab", "bc", alone="d"), "bd", True),
        (mesh("ab", "bc", alone="d"), "cd", False),
        (mesh("ab", "cd"), "cd", False),
        (with_view(mesh("ab", "bc"), "a", peers=frozenset("ab")), "b", True),
    ],
    ids=["the only link and an island", "an end and an island", "a whole island", "a node lists itself"],
)
def test_nodes_of_a_mesh_may_stop_together_only_if_the_others_stay_connected(
    observation: Observation, names: str, is_split: bool
) -> None:
    assert [one.code for one in rules(observation).may_stop(*names).obstacles] == ["split"] * is_split


def test_member_can_never_stop_only_for_its_own_lasting_refusals() -> None:
    risks = (
        StopRisk.of("a", "a waits", Reason.CHANGING),
        StopRisk.of("a", "a warns", is_lasting=True),
        StopRisk.of("b", "b lasts", Reason.DRAIN, is_lasting=True),
    )
    assert list(map(decider_for(HEALTHY, risks=risks).why_member_can_never_stop, "ab")) == ["", "b lasts"]
    unchecked = with_view(FULL_MESH, "a", table=EmbeddedDatabaseReport(MNESIA._replace(to_stop="Check it")))
    assert "unchecked:a" in rules(unchecked).why_member_can_never_stop("a")
