# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The planner's majorities and limits at their boundaries: exactly half, an even size, and exactly the limit."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Refusal
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    MemberEntry,
    MemberTable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Unreachable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import PRUNE, REFUSE, Action
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import AbsenceEvidence
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.candidates import (
    prune_candidates,
    undesired_members,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.prune import (
    mark_if_draining,
    refuse_if_source_lists_minority,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import VotingRules

from tests.harness.planner import plan

from .plans import AT_ONCE, IRREVERSIBLE, PAIRWISE, discovered, lettered, listing, mesh, name, names, seen_down, table


def prune_refusals(found):
    return {action.reason for action in found.refusals if action.refused == "prune"}


@pytest.mark.parametrize(
    ("listed", "answering", "is_pruned"), [(2, 1, False), (2, 2, True), (4, 2, False), (4, 3, True)]
)
def test_half_of_the_listed_nodes_cannot_confirm_that_a_member_is_dead(listed, answering, is_pruned):
    numbers = range(1, listed + 1)
    observation = seen_down(mesh((*numbers, 9)), *numbers[answering:], 9)
    found = plan(discovered(*numbers), observation, AT_ONCE, IRREVERSIBLE)
    assert (bool(found.prunes), prune_refusals(found)) == (is_pruned, set() if is_pruned else {"no_answer"})


def voters(size, state_of_last, **more):
    states = [RUNS] * (size - 1) + [state_of_last]
    entries = (
        MemberEntry(name(number), str(number), state=state, voter=True) for number, state in enumerate(states, 1)
    )
    return MemberTable("test", tuple(entries), **more)


@pytest.mark.parametrize(("size", "listed", "is_refused"), [(2, 1, True), (4, 2, True), (4, 3, False), (6, 3, True)])
def test_source_that_lists_half_of_the_voters_removes_none(size, listed, is_refused):
    refused = refuse_if_source_lists_minority([name(size)], discovered(*range(1, listed + 1)), voters(size, RUNS))
    assert bool(refused) is is_refused


@pytest.mark.parametrize(("new", "is_refused"), [((8,), True), ((8, 9), False)])
def test_replacements_must_make_more_than_half_before_a_dead_voter_is_removed(new, is_refused):
    table = voters(4, DEAD, missing=names(*new))
    assert bool(refuse_if_source_lists_minority([name(4)], discovered(1, *new), table)) is is_refused


@pytest.mark.parametrize(
    ("max_prune", "recent", "is_pruned"),
    [("2", (), True), ("1", (), False), ("2", (9,), False), ("3", (9,), True), ("34%", (), True), ("33%", (), False)],
)
def test_exactly_max_prune_members_may_leave(max_prune, recent, is_pruned):
    observation, policy = seen_down(mesh((1, 2, 3, 4, 5, 6)), 5, 6), replace(AT_ONCE, max_prune=max_prune)
    found = plan(discovered(1, 2, 3, 4), observation, policy, IRREVERSIBLE, recently_pruned=names(*recent))
    assert (bool(found.prunes), prune_refusals(found)) == (is_pruned, set() if is_pruned else {"max_prune"})


ANY_NAME = replace(AT_ONCE, scope=("*",), prune_live=True)
WITH_STATE = AbsenceEvidence(clock=float)


class SyncedRules(VotingRules):
    def is_member_in_sync(self, name, observation):
        return name != "l"  # the member that lags


def removals(listed, seen, absence=WITH_STATE, recent="", **policy):
    """Return the decision for each unlisted member. The nodes are named by letters."""
    rules = SyncedRules(reversible=False, drain=True) if seen.member_table else PAIRWISE
    found = plan(listing(listed), seen, replace(ANY_NAME, **policy), rules, (), frozenset(recent), absence)
    return {action.node: action for action in found.actions if action.node not in listed}


def reasons(*inputs, **options):
    return {node: action.reason for node, action in removals(*inputs, **options).items()}


@pytest.mark.parametrize(
    ("listed", "seen", "refused"),
    [
        pytest.param("anm", table("ab", dead="x", missing=frozenset("nm")), "b", id="replacements are listed"),
        pytest.param("adn", table("abc", dead="dx", missing=frozenset("n")), "bc", id="one listed voter runs"),
        pytest.param("dnm", table("ab", dead="dx", missing=frozenset("nm")), "abx", id="no listed voter runs"),
        pytest.param(
            "anm", table("ab", dead="x", missing=frozenset("nm"), foreign_nodes={"n": None}), "bx", id="foreign"
        ),
        pytest.param("a", table("ab", dead="x", x={"lost": True}), "b", id="declared lost"),
        pytest.param("a", table("ab", b={"lost": True}), "b", id="declared lost, but runs"),
    ],
)
def test_source_that_lists_a_minority_removes_only_a_dead_member_that_is_replaced_or_lost(listed, seen, refused):
    unlisted = sorted(seen.members - set(listed))
    assert "".join(refuse_if_source_lists_minority(unlisted, listing(listed), seen.member_table)) == refused


@pytest.mark.parametrize(("code", "is_refused"), [(Reason.OTHER_CLUSTER, True), (Reason.LAST_COPY, False)])
def test_listed_node_of_another_cluster_is_no_replacement(code, is_refused):
    seen = table("ab", dead="x", missing=frozenset("nm"), unjoinable={"n": Refusal("why", code)})
    refused = refuse_if_source_lists_minority(["x", "not in the table"], listing("anm"), seen.member_table)
    assert ("x" in refused, "not in the table" in refused) == (is_refused, True)


@pytest.mark.parametrize(
    ("policy", "reason"),
    [
        ({}, "too_few_desired"),
        ({"min_nodes": 3}, "too_few_desired"),
        ({"max_prune": "1"}, "max_prune"),
        ({"remove": ("x", "y")}, "not_desired"),
    ],
)
def test_source_that_lists_half_of_the_voters_is_trusted_only_for_named_members(policy, reason):
    assert reasons("ab", table("abxy"), **policy)["x"] == reason


def test_named_member_is_exempt_from_the_switch_the_delays_and_the_limit_and_no_other_member_leaves():
    policy = {"prune": False, "absent_for_live": 60.0, "handover_for": 60.0, "max_prune": "0", "remove": ("x",)}
    assert reasons("ab", lettered("abxy"), **policy) == {"x": "not_desired", "y": "not_named"}


@pytest.mark.parametrize(
    ("absence", "reason"),
    [
        (replace(WITH_STATE, elapsed={"x": 59.0}), "handover"),
        (replace(WITH_STATE, elapsed={"x": 60.0}), "not_desired"),
        (replace(WITH_STATE, no_timers="the state ends with the job"), "no_memory"),
        (AbsenceEvidence(), "no_memory"),
    ],
)
def test_member_stays_linked_for_exactly_the_handover(absence, reason):
    assert reasons("ab", lettered("abx"), absence, handover_for=60.0) == {"x": reason}


@pytest.mark.parametrize(
    ("seen", "absence", "reason"),
    [
        (
            lettered("abx"),
            replace(WITH_STATE, claimed={"x": Refusal.from_template("state.claimed.scheduled")}),
            "claimed",
        ),
        (table("abx", is_self_managed=True), WITH_STATE, "out_of_scope"),
        (table("abx", blocker=Refusal("no leader", Reason.NO_QUORUM)), WITH_STATE, "no_quorum"),
        (
            replace(lettered("abx"), unreachable={"c": Unreachable("wrong name", answers_as="x")}),
            WITH_STATE,
            "other_name",
        ),
        (replace(lettered("abx"), unreachable={"c": Unreachable("refused")}), WITH_STATE, "not_desired"),
    ],
)
def test_member_stays_if_the_cluster_or_another_topology_objects(seen, absence, reason):
    assert reasons("abc", seen, absence) == {"x": reason}


@pytest.mark.parametrize(
    ("seen", "absence", "reason", "facts"),
    [
        (table("ab", dead="x"), {"missing": {"x": 60.0}}, "not_desired", {}),
        (table("ab", dead="x"), {"missing": {"x": 59.0}}, "not_yet", {"since": None, "due": -1}),
        (table("ab", dead="x"), {"elapsed": {"x": 5.0}}, "not_yet", {"since": 5, "template": "planner.not_yet"}),
        (
            table("ab", dead="x", x={"lost": True}),
            {"elapsed": {"x": 5.0}},
            "not_yet",
            {"since": 5, "template": "planner.not_yet.lost"},
        ),
        (
            table("ab", dead="x"),
            {"missing": {"x": 99.0}, "stopped": {"x": 59.0}},
            "not_yet",
            {"has_stopped": True, "due": -1},
        ),
        (table("ab", dead="x"), {"missing": {"x": 99.0}, "stopped": {"x": 60.0}}, "not_desired", {}),
        (
            table("ab", dead="x"),
            {"missing": {"x": 59.0}, "stopped": {"x": 99.0}},
            "not_yet",
            {"has_stopped": False, "due": -1},
        ),
        (
            table("ab", dead="x"),
            {"no_timers": "the state ends with the job"},
            "no_memory",
            {"template": "planner.no_memory.delay"},
        ),
        (table("abx"), {"missing": {"x": 89.0}}, "not_yet", {"due": -1, "runs": 1, "gap": 1}),
        (table("abx"), {"missing": {"x": 90.0}, "stopped": {"x": 0.0}}, "not_desired", {}),
        (lettered("abx"), {}, "not_yet", {"due": -90, "runs": 3, "gap": 30}),
        (lettered("abx"), {"clock": None}, "not_yet", {"template": "planner.not_yet.no_state"}),
    ],
)
def test_delay_counts_from_the_later_of_leaving_the_source_and_stopping(seen, absence, reason, facts):
    action = removals("ab", seen, replace(WITH_STATE, **absence), absent_for=60.0, absent_for_live=90.0)["x"]
    found = {"template": action.finding.template, **action.finding.facts} if action.finding else {}
    assert (action.reason, {key: found.get(key) for key in facts}) == (reason, facts)


@pytest.mark.parametrize(
    ("entry", "successor", "is_replaced"),
    [
        ({}, "a", True),
        ({}, "l", False),
        ({}, "gone", False),
        ({"voter": True}, "a", False),
        ({"state": RUNS}, "a", False),
        ({"sole_replicas": ("a queue",)}, "a", False),
    ],
)
def test_max_prune_does_not_count_a_dead_replica_whose_node_is_a_member_again(entry, successor, is_replaced):
    seen, absence = table("abl", dead="x", x={"voter": False, **entry}), replace(WITH_STATE, ran_on={"x": successor})
    assert removals("abl", seen, absence)["x"].is_replaced is is_replaced
    assert reasons("abl", seen, absence, "yz", max_prune="1") == {"x": "not_desired" if is_replaced else "max_prune"}
    assert reasons("abl", seen, absence, max_prune="0") == {"x": "max_prune"}


@pytest.mark.parametrize(("scope", "reason"), [("*", "not_desired"), ("[abxy]", "max_prune")])
def test_percentage_of_max_prune_refers_to_the_members_in_scope(scope, reason):
    assert reasons("abcd", lettered("abcdxy"), scope=(scope,), max_prune="34%") == {"x": reason, "y": reason}


def test_member_that_responds_counts_towards_min_nodes_even_if_a_peer_reports_it_down():
    assert reasons("ab", lettered("abx", a={"down": frozenset("b")}), min_nodes=2) == {"x": "not_desired"}


@pytest.mark.parametrize(
    ("reason", "absent", "changes", "is_draining"),
    [
        (Reason.NOT_YET, 59, {}, True),
        (Reason.NOT_YET, 60, {}, False),
        (Reason.NOT_YET, 0, {"is_mesh": False}, True),
        (Reason.NOT_YET, 0, {"clock": None}, False),
        (Reason.NOT_YET, 0, {"links": "ab"}, False),
        (Reason.PRUNE_OFF, 59, {}, True),
        (Reason.PRUNE_OFF, 60, {}, False),
        (Reason.PRUNE_OFF, 0, {"is_mesh": False}, False),
        (Reason.MAX_PRUNE, 3599, {}, True),
        (Reason.MAX_PRUNE, 3600, {}, False),
        (Reason.EMPTY, 0, {}, False),
        (Reason.MIN_NODES, 0, {"min_nodes": 3}, False),
        (Reason.MIN_NODES, 0, {"min_nodes": 2}, True),
    ],
)
def test_running_member_counts_as_draining_until_its_delay_is_over(reason, absent, changes, is_draining):
    rules = replace(PAIRWISE, comes_back=not changes.get("is_mesh", True))
    absence = AbsenceEvidence({"x": absent}, clock=changes.get("clock", float))
    seen, policy = (
        lettered(changes.get("links", "abx")),
        replace(ANY_NAME, absent_for_live=60.0, min_nodes=changes.get("min_nodes", 1)),
    )
    assert (
        mark_if_draining(
            Action(REFUSE, "x", reason, refused=PRUNE), listing("ab"), seen, policy, rules, absence
        ).is_draining
        is is_draining
    )


@pytest.mark.parametrize(
    ("links", "undesired"), [("ab", ""), ("ab a>x", "x"), ("ab x>a", "x"), ("ab xy", ""), ("abx xy", "x")]
)
def test_unlisted_node_is_a_member_if_either_end_reports_its_link_to_a_listed_node(links, undesired):
    assert undesired_members(listing("ab"), lettered(links)) == set(undesired)


def test_exempt_members_are_no_candidates_for_a_prune():
    policy = replace(ANY_NAME, scope=("[axyz]",), protect=("y",))
    assert prune_candidates(listing("a"), lettered("awxyz", z={"stopping": True}), policy) == ["x"]


def test_handover_starts_at_zero_for_a_member_without_a_timer():
    assert reasons("ab", lettered("abx"), handover_for=1.0) == {"x": "handover"}


class RefusingRules(SyncedRules):
    def plan_removals(self, name, leaving, observation, detail):
        yield Action(REFUSE, name, Reason.CHANGING, refused=PRUNE, detail="".join(sorted(leaving)))


@pytest.mark.parametrize(
    ("listed", "waiting"), [("abc", "y"), ("a", "")], ids=["y waits", "y stays as the source lists too few"]
)
def test_rules_learn_only_of_members_that_leave_now_and_their_refusal_is_no_replacement(listed, waiting):
    seen = table("abcy", dead="x", x={"lost": True, "voter": False})
    absence = replace(WITH_STATE, missing={node: 60.0 for node in "bcxy" if node != waiting}, ran_on={"x": "a"})
    policy = replace(ANY_NAME, absent_for=60.0, absent_for_live=60.0)
    found = plan(listing(listed), seen, policy, RefusingRules(reversible=False), absence=absence)
    assert [(one.detail, one.is_replaced) for one in found.actions if one.node == "x"] == [("x", False)]


def test_member_that_must_wait_for_its_removal_still_blocks_an_addition_to_a_table():
    inputs = listing("abn"), table("ab", dead="x", missing=frozenset("n")), replace(ANY_NAME, absent_for=60.0)
    found = plan(*inputs, VotingRules(reversible=False), absence=WITH_STATE)
    assert {action.node: action.reason for action in found.actions} == {"x": "not_yet", "n": "changing"}


def test_node_that_only_one_member_has_in_its_table_gets_no_step():
    seen = table("ab")
    assert not reasons(
        "ab", replace(seen, member_table=replace(seen.member_table, member_lists={"a": frozenset("bx")}))
    )


def test_empty_source_with_allow_empty_needs_no_majority_to_prune_a_dead_member():
    assert reasons("", seen_down(mesh((1, 2)), 2), allow_empty=True)[name(2)] == "not_desired"


@pytest.mark.parametrize(("scope", "managed"), [((), "axy"), (("[ax]",), "ax")])
def test_plan_manages_the_listed_nodes_and_the_members_in_scope_or_all_without_a_scope(scope, managed):
    assert plan(listing("a"), lettered("axy"), replace(ANY_NAME, scope=scope), PAIRWISE).managed == set(managed)


@pytest.mark.parametrize(("proof", "detail"), [("", "pruning waits"), ("an earlier proof", "an earlier proof")])
def test_refusal_for_a_source_that_gives_samples_has_any_stored_proof(proof, detail):
    discovery = replace(Discovery.partial([Node("a")], ["this run's proof"]), samples=True)
    (refusal,) = plan(discovery, lettered("ax"), ANY_NAME, PAIRWISE, absence=AbsenceEvidence(samples=proof)).refusals
    assert (refusal.reason, refusal.detail.startswith(detail)) == ("samples", True)


def test_refusal_of_max_prune_mentions_earlier_prunes_only_if_there_are_any():
    details = [removals("ab", table("ab", dead="x"), recent=recent, max_prune="0")["x"].detail for recent in ("", "y")]
    assert ["in the last 5 minutes" in detail for detail in details] == [False, True]


@pytest.mark.parametrize(
    ("is_generated", "absent", "limit", "is_scale_down"),
    [(True, 0.0, "0", True), (True, 9999.0, "0", False), (False, 0.0, "0", False), (True, 0.0, "1", False)],
)
def test_no_approval_is_advised_while_a_scale_down_may_end_by_itself(is_generated, absent, limit, is_scale_down):
    discovery, absence = replace(listing("ab"), is_generated=is_generated), replace(WITH_STATE, missing={"x": absent})
    policy = replace(ANY_NAME, max_prune=limit, absent_from_generated=300.0)
    (refusal,) = plan(discovery, lettered("abx"), policy, PAIRWISE, absence=absence).refusals
    assert (refusal.is_scale_down, "let it stop" in refusal.detail) == (is_scale_down, is_scale_down)


@pytest.mark.parametrize(
    ("alias", "listed", "protect", "reason"),
    [
        ("kv3:2379", "KV3:2379", (), "other_name"),
        ("kv3:2379", "KV3:2479", (), "not_desired"),
        ("kv3:2379", "kv3:2379", (), "not_desired"),
        ("old server", "a", ("old?server",), "protected"),
    ],
)
def test_dead_member_stays_if_an_alias_is_protected_or_listed_in_another_spelling(alias, listed, protect, reason):
    assert reasons(["a", "b", listed], table("ab", dead="x", x={"names": (alias,)}), protect=protect) == {"x": reason}


@pytest.mark.parametrize(
    ("may_be", "cause"), [(None, "its address matches"), ("n", "may be the same as the listed node n")]
)
def test_dead_member_stays_while_an_unreachable_node_is_at_the_host_of_its_node_name(may_be, cause):
    seen = table("ab", dead="x", x={"names": ("app@10.0.0.3",), "may_be": may_be})
    discovery = Discovery.complete([Node("a"), Node("b"), Node("app@n", "10.0.0.3")])
    found = plan(
        discovery, replace(seen, unreachable={"app@n": Unreachable("refused")}), ANY_NAME, SyncedRules(reversible=False)
    )
    assert [(one.reason, cause in one.detail) for one in found.actions if one.node == "x"] == [("unidentified", True)]


@pytest.mark.parametrize(
    ("policy", "reason"),
    [
        ({}, "reconnects"),
        ({"absent_for_live": 60.0}, "not_yet"),
        ({"prune_live": True}, None),
        ({"fence": True}, "reconnects"),
        ({"remove": (name(9),)}, None),
    ],
)
def test_node_with_a_fragile_library_leaves_only_on_request(policy, reason):
    seen = mesh((1, 2, 9))
    seen = replace(seen, views={**seen.views, name(9): replace(seen.views[name(9)], fragile="Horde")})
    found = plan(discovered(1, 2), seen, replace(AT_ONCE, **policy), PAIRWISE)
    assert (bool(found.prunes), prune_refusals(found)) == (not reason, {reason} - {None})


@pytest.mark.parametrize(
    ("absence", "has_state"), [({}, True), ({"clock": None}, False), ({"no_timers": "it ends with the job"}, False)]
)
def test_advice_on_a_guest_depends_on_whether_a_state_could_have_seen_it_listed(absence, has_state):
    evidence = replace(WITH_STATE, **absence)
    (guest,) = plan(
        listing("ab"), lettered("abx"), replace(ANY_NAME, prune_live=None), PAIRWISE, absence=evidence, guests={"x"}
    ).actions[-1:]
    assert (guest.reason, "if they keep a state" not in guest.detail) == ("guest", has_state)


@pytest.mark.parametrize(("seen", "is_kept"), [(lettered("abx"), True), (table("ab", dead="x"), False)])
def test_name_removes_a_member_whose_pod_still_runs_only_from_a_table(seen, is_kept):
    discovery = replace(listing("ab"), still_running=frozenset("x"))
    rules = SyncedRules(reversible=False) if seen.member_table else PAIRWISE
    policy = replace(ANY_NAME, remove=(seen.member_key("x"),))
    found = plan(discovery, seen, policy, rules, absence=WITH_STATE)
    assert ("still_running" in prune_refusals(found)) == is_kept
