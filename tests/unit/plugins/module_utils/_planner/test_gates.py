# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A pause, a pending change and repeated connects, as inputs of the planner."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code, Finding, Refusal
from ansible_collections.selfheal.cluster.plugins.module_utils._model.harm import Hold, HoldStatus
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Unreachable
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import (
    CONNECT,
    KEEP,
    PRUNE,
    REFUSE,
    Action,
    Plan,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import AbsenceEvidence
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.gates import NO_STORED_STATE, ChangeBlockers
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import VotingRules

from tests.harness.planner import plan
from tests.harness.simulation.paths import blocked_path

from .plans import AT_ONCE, EXCLUSIVE, PAIRWISE, discovered, lettered, listing, mesh, name, table
from .test_connect import without_link


def refused(found: Plan) -> list[tuple[str | None, str, str]]:
    return [(action.refused, action.node, action.reason) for action in found.refusals]


def planned(gates: ChangeBlockers) -> Plan:
    """Plan for a cluster in which node 5 is to be pruned and node 6 is to be connected."""
    return plan(discovered(1, 2, 3, 4, 6), mesh((1, 2, 3, 4, 5), (6,)), AT_ONCE, EXCLUSIVE, gates=gates)


@pytest.mark.parametrize(
    ("gates", "reason"),
    [
        (replace(NO_STORED_STATE, paused="upgrade"), "paused"),
        (replace(NO_STORED_STATE, pending_change=Refusal("a removal", Reason.UNKNOWN)), "unknown"),
        (
            replace(
                NO_STORED_STATE,
                paused="upgrade",
                pending_change=Refusal("a removal", Reason.UNKNOWN),
                recent_connects={name(6): 2},
            ),
            "paused",
        ),
    ],
)
def test_no_change_is_allowed_while_paused_or_while_an_earlier_change_is_pending(gates, reason):
    assert refused(planned(gates)) == [("prune", name(5), reason), ("connect", name(6), reason)]
    assert not planned(gates).stages


def test_connect_is_refused_for_a_node_that_was_recently_connected_twice():
    assert planned(replace(NO_STORED_STATE, recent_connects={name(6): 1})) == planned(NO_STORED_STATE)
    third = planned(replace(NO_STORED_STATE, recent_connects={name(6): 2}))
    assert refused(third) == [("connect", name(6), "unsteady")]
    assert third.prunes


def test_leave_and_rejoin_is_refused_for_a_node_that_was_recently_connected():
    inputs = (discovered(1, 2, 3, 4, 5), without_link(mesh((1, 2, 3, 4, 5)), 4, 5), AT_ONCE, EXCLUSIVE)
    (rejoin,) = plan(*inputs).connects
    assert refused(plan(*inputs, gates=replace(NO_STORED_STATE, recent_connects={rejoin.node: 1}))) == [
        ("connect", rejoin.node, "unsteady")
    ]


WHY = Refusal("why", Reason.SUPERSEDED)
WITHHELD = {"x": WHY}


def held(kind, node, operation=None, mesh="", is_due=False):
    return [HoldStatus(Hold(kind, (node,), operation, "a loss", 0.0, mesh=tuple(mesh)), is_due)]


@pytest.mark.parametrize(
    ("gates", "connect", "prune", "may_settle"),
    [
        ({}, None, None, True),
        ({"paused": "why"}, "paused", "paused", False),
        ({"out_of_reach": "why"}, None, "no_memory", False),
        ({"out_of_reach": "why", "is_mesh": False}, "no_memory", "no_memory", False),
        ({"new_cluster": Refusal("why", Reason.NEW_CLUSTER)}, "new_cluster", "new_cluster", False),
        ({"table_maintenance": Refusal("why", Reason.MAINTENANCE)}, "maintenance", "maintenance", True),
        ({"pending_change": Refusal("why", Reason.UNKNOWN)}, "unknown", "unknown", True),
        ({"recent_connects": {"x": 2}}, "unsteady", None, True),
        ({"withheld": WITHHELD}, "superseded", None, True),
        ({"withheld": WITHHELD, "is_mesh": False}, "superseded", None, True),
        ({"withheld": {"y": WHY}}, None, None, True),
    ],
)
def test_each_gate_blocks_its_own_kinds_of_step(gates, connect, prune, may_settle):
    gates = replace(NO_STORED_STATE, **gates)
    checked = [gates.refuse_action_if_blocked(Action(kind, "x", Reason.MISSING)) for kind in (CONNECT, PRUNE, KEEP)]
    assert [action.refused and action.reason for action in checked] == [connect, prune, None]
    assert gates.may_settle_pending_change is may_settle


def test_withheld_member_may_still_be_repaired():
    repair = Action(CONNECT, "x", Reason.REPAIR)
    assert replace(NO_STORED_STATE, withheld=WITHHELD, is_mesh=False).refuse_action_if_blocked(repair) == repair


@pytest.mark.parametrize("is_mesh", [True, False])
def test_pause_withdraws_the_promised_time_in_a_mesh_and_keeps_the_obstacles_of_a_table(is_mesh):
    waiting = Action(REFUSE, "x", Reason.NOT_YET, refused=PRUNE, detail="can be pruned at noon")
    found = replace(NO_STORED_STATE, paused="upgrade", is_mesh=is_mesh).refuse_action_if_blocked(waiting)
    assert found.reason == "not_yet"
    assert found.detail.endswith("until the pause ends: upgrade" if is_mesh else "at noon")


def steps(found: Plan) -> dict[str, str]:
    return {action.node: action.reason if action.refused else action.kind for action in found.actions}


ANY_NAME = replace(AT_ONCE, scope=("*",))


@pytest.mark.parametrize(
    ("gates", "expected"),
    [
        ({"maintenance": {"p": Refusal("why", Reason.MAINTENANCE)}}, {"p": "maintenance"}),
        ({"holds": held(PRUNE, "p")}, {"p": "held"}),
        ({"holds": held(PRUNE, "p", is_due=True)}, {"p": "prune"}),
        ({"holds": held(CONNECT, "x")}, {"x": "held"}),
        ({"holds": held(CONNECT, "x", mesh="ab")}, {"x": "held"}),
        ({"holds": held(CONNECT, "x", mesh="cd")}, {}),
        ({"broken_paths": [blocked_path("a", "x")]}, {"x": "no_path"}),
        ({"dispute": "the pods' lists differ"}, {"p": "superseded"}),
        ({"withheld": WITHHELD}, {"x": "superseded"}),
        ({"withheld": {"p": WHY, "z": WHY}}, {}),
    ],
)
def test_gate_of_one_node_leaves_the_other_steps_in_a_mesh(gates, expected):
    found = plan(listing("abxy"), lettered("abp x y"), ANY_NAME, EXCLUSIVE, gates=replace(NO_STORED_STATE, **gates))
    assert steps(found) == {"p": "prune", "x": "connect", "y": "connect", **expected}
    assert not found.blockers


def plan_table(listed, seen, **gates):
    rules, gates = VotingRules(reversible=False), replace(NO_STORED_STATE, is_mesh=False, **gates)
    return plan(listing(listed), seen, ANY_NAME, rules, absence=AbsenceEvidence(clock=float), gates=gates)


@pytest.mark.parametrize("gate", ["held", "superseded"])
def test_node_that_may_not_join_a_table_does_not_delay_the_next_node(gate):
    inputs = "abcxy", table("abc", missing=frozenset("xy"))
    (first,) = plan_table(*inputs).connects
    gates = {"holds": held(CONNECT, "x", first.operation_name)} if gate == "held" else {"withheld": WITHHELD}
    assert steps(plan_table(*inputs, **gates)) == {"x": gate, "y": "connect"}


def test_withheld_node_is_not_used_to_connect_the_other_nodes():
    gates = replace(NO_STORED_STATE, withheld={"a": WHY})
    found = plan(listing("abc"), lettered("a b c"), ANY_NAME, EXCLUSIVE, gates=gates)
    assert [{action.observer, action.node} for action in found.connects] == [{"b", "c"}]
    assert [(one.node, one.refused, one.detail) for one in found.refusals] == [("a", CONNECT, "why")]


@pytest.mark.parametrize(
    ("seen", "expected"),
    [
        (table("abcx"), {}),
        (table("abc", replicas="x", x={"awaits_vote": True}), {"x": "superseded"}),
        (table("abc"), {"x": "superseded"}),
    ],
    ids=["voter", "learner", "not running"],
)
def test_withheld_node_of_a_table_is_refused_unless_it_is_a_full_member(seen, expected):
    assert steps(plan_table("abcx", seen, withheld=WITHHELD)) == expected


@pytest.mark.parametrize(
    ("reason", "expected"), [(Reason.REPAIR, {"x": "connect"}), (Reason.MISSING, {"x": "superseded", "y": "connect"})]
)
def test_step_of_a_withheld_member_delays_the_next_node_only_if_it_is_a_repair(reason, expected):
    class OneStepAtATime(VotingRules):
        def plan_additions(self, _discovery, _observation, wanted, _staying):
            return [Action(CONNECT, "x", reason) if "x" in wanted else Action(CONNECT, "y", Reason.MISSING)]

    gates = replace(NO_STORED_STATE, is_mesh=False, withheld=WITHHELD)
    found = plan(listing("abxy"), table("abx"), ANY_NAME, OneStepAtATime(reversible=False), gates=gates)
    assert steps(found) == expected


@pytest.mark.parametrize("options", [{}, {"prune_live": True}, {"remove": ("p",)}])
def test_dispute_keeps_a_member_under_any_policy(options):
    gates = replace(NO_STORED_STATE, dispute="the pods' lists differ")
    (action,) = plan(listing("ab"), lettered("abp"), replace(ANY_NAME, **options), EXCLUSIVE, gates=gates).actions
    assert (action.refused, action.reason, action.detail) == (PRUNE, "superseded", gates.dispute)


def test_dispute_keeps_a_dead_member_of_a_table():
    assert steps(plan_table("abc", table("abc", dead="p"))) == {"p": "prune"}
    assert steps(plan_table("abc", table("abc", dead="p"), dispute="why")) == {"p": "superseded"}


def test_held_promotion_is_refused_and_still_blocks_the_next_node():
    inputs = "abcxy", table("abc", replicas="x", x={"awaits_vote": True}, missing=frozenset("y"))
    (promotion,) = plan_table(*inputs).connects
    found = plan_table(*inputs, holds=held(CONNECT, "x", promotion.operation_name))
    assert steps(found) == {"x": "held", "y": "changing"}


def test_problems_of_the_table_are_blockers_and_its_broken_links_are_in_the_plan():
    link, fault = Finding("a cannot reach b", Code.UNREACHABLE), Finding("one replica", Code.CLUSTER_FAULT)
    found = plan_table(
        "ab", table("ab", blocker=Refusal("no leader", Reason.NO_QUORUM), faults=(fault,), broken_links=(link,))
    )
    assert ([one.cause for one in found.blockers], found.broken_links) == (["no leader", "one replica"], (link,))


@pytest.mark.parametrize(
    ("seen", "is_connected"),
    [(lettered("ab o"), True), (lettered("ab o", o={"stopping": True}), False), (lettered("op"), False)],
)
def test_old_side_of_a_handover_is_connected_if_it_runs_and_a_listed_node_responds(seen, is_connected):
    found = plan(listing("ab"), seen, ANY_NAME, PAIRWISE, absence=AbsenceEvidence(old_side=frozenset("o")))
    assert bool(found.connects) is is_connected


def test_held_member_stays_among_the_nodes_that_the_rules_plan_for():
    wanted_in_each_call = []

    class Recording(VotingRules):
        def plan_additions(self, discovery, observation, wanted, staying):
            wanted_in_each_call.append(wanted)
            return super().plan_additions(discovery, observation, wanted, staying)

    seen = table("abc", replicas="x", x={"awaits_vote": True})
    gates = replace(NO_STORED_STATE, holds=held(CONNECT, "x", "promote"))
    assert steps(plan(listing("abcx"), seen, ANY_NAME, Recording(reversible=False), gates=gates)) == {"x": "held"}
    assert wanted_in_each_call[-1] == set("abcx")


def test_node_that_the_rules_refuse_keeps_their_reason_despite_a_broken_path():
    seen = replace(lettered("ab y"), unreachable={"x": Unreachable("timeout", silent=True)})
    gates = replace(NO_STORED_STATE, broken_paths=[blocked_path("a", "x")])
    assert steps(plan(listing("abxy"), seen, ANY_NAME, EXCLUSIVE, gates=gates)) == {"x": "no_answer", "y": "connect"}
