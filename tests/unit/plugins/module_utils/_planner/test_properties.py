# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Properties that hold for every discovery, observation and policy."""

import dataclasses
import random
from itertools import permutations

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Refusal
from ansible_collections.selfheal.cluster.plugins.module_utils._model.graph import find_connected_groups
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import COMPLETE
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.candidates import undesired_members
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.gates import NO_STORED_STATE
from hypothesis import Phase, given, settings
from hypothesis import strategies as st

from tests.harness.planner import plan

from .plans import EXCLUSIVE, JOINS_ALONE, PAIRWISE, TRANSITIVE
from .scenarios import (
    OBSTACLES,
    REAL_RULES,
    SHARED_LIST_RULES,
    any_rules,
    arbitrary_scenarios,
    real_rules,
    scenarios,
    some_names,
)


@pytest.mark.parametrize(
    "rules",
    [rules if not index else pytest.param(rules, marks=pytest.mark.long) for index, rules in enumerate(REAL_RULES)],
    ids=range(len(REAL_RULES)),
)
def test_generated_test_scenarios_often_produce_non_empty_plans(rules) -> None:
    """Without this, the properties below could hold just because the plans are empty."""
    found = []

    @settings(max_examples=300, derandomize=True, phases=[Phase.generate], database=None)
    @given(scenarios(st.just(rules)))
    def check(scenario) -> None:
        found.append(scenario.plan())

    check()
    assert sum(bool(each.prunes) for each in found) >= 15
    assert sum(bool(each.connects) for each in found) >= 15
    assert any(each.prunes and each.connects for each in found)
    assert {"prune", "connect"} <= {action.refused for each in found for action in each.refusals}


@pytest.mark.parametrize("obstacle", OBSTACLES)
def test_prunes_respect_every_safety_condition(obstacle) -> None:
    @settings(max_examples=settings().max_examples // 2)
    @given(scenarios(real_rules | any_rules, st.just(obstacle)))
    def check(scenario) -> None:
        check_prunes(scenario)

    check()


@given(arbitrary_scenarios(real_rules | any_rules))
def test_prunes_respect_every_safety_condition_for_arbitrary_views(scenario) -> None:
    check_prunes(scenario)


def check_prunes(scenario) -> None:
    discovery, observation, policy, rules, earlier, recently, absence = scenario
    pruned = {action.node for action in scenario.plan().prunes}
    if not pruned:
        return
    assert not absence.samples
    assert not discovery.samples
    assert pruned.isdisjoint(discovery.still_running)
    for name in pruned:
        needed = policy.absent_for_live if name in observation.responding_or_linked_nodes else policy.absent_for
        assert absence.seconds_absent(name) >= needed
    assert policy.prune
    assert discovery.status == COMPLETE
    assert discovery.authoritative or policy.prune_unauthoritative
    assert discovery.nodes or policy.allow_empty
    assert pruned.isdisjoint(discovery.names)
    assert all(policy.is_member_in_scope(name) for name in pruned)
    members = {name for name in observation.members if policy.is_member_in_scope(name)}
    assert len(observation.members - pruned) >= policy.min_nodes
    assert len(pruned | recently) <= policy.prune_limit(len(members | recently))
    for one in ([*earlier, discovery])[-policy.confirmations :]:
        assert one.status == COMPLETE
        assert pruned.isdisjoint(one.names)
    assert len(earlier) + 1 >= policy.confirmations
    if rules.leaves_itself:
        down = frozenset().union(*(view.down for view in observation.views.values()))
        assert pruned <= frozenset(observation.views) | down


@given(scenarios(real_rules | any_rules) | arbitrary_scenarios(real_rules | any_rules), st.data())
def test_written_list_disconnects_no_running_member_without_its_name_or_prune_live(scenario, data) -> None:
    running = scenario.observation.responding_or_linked_nodes
    named = data.draw(st.none() | some_names.map(sorted).map(tuple))
    policy = dataclasses.replace(scenario.policy, prune_live=data.draw(st.sampled_from([None, False])), remove=named)
    inputs = scenario._replace(policy=policy)
    found = plan(*inputs, written=scenario.observation.members)
    assert {action.node for action in found.prunes} & running <= set(named or ())
    if named is not None:  # the kind of source does not matter to a removal by name
        assert found.prunes == inputs.plan().prunes


@given(scenarios(real_rules | any_rules), some_names)
def test_member_that_only_another_list_has_had_is_never_pruned_without_its_name(scenario, foreign) -> None:
    absence = dataclasses.replace(scenario.absence, of_other_lists=dict.fromkeys(foreign, "why"))
    assert foreign.isdisjoint(action.node for action in scenario._replace(absence=absence).plan().prunes)


@given(scenarios() | arbitrary_scenarios(), some_names)
def test_withheld_node_is_on_neither_end_of_a_connect(scenario, withheld) -> None:
    found = plan(
        *scenario,
        gates=dataclasses.replace(NO_STORED_STATE, withheld=dict.fromkeys(withheld, Refusal("why", Reason.SUPERSEDED))),
    )
    assert withheld.isdisjoint(end for action in found.connects for end in (action.node, action.observer))


@given(scenarios() | arbitrary_scenarios())
def test_every_undesired_member_gets_exactly_one_kind_of_decision(scenario) -> None:
    discovery, observation, found = scenario.discovery, scenario.observation, scenario.plan()
    decided: dict[str, set[str]] = {}
    for action in found.actions:
        if action.node not in discovery.names:
            decided.setdefault(action.node, set()).add(action.kind)
    assert set(decided) <= undesired_members(discovery, observation)
    assert all(len(kinds) == 1 for kinds in decided.values())
    assert all(action.detail for action in found.actions)


@given(scenarios() | arbitrary_scenarios())
def test_actions_run_only_on_members_that_respond(scenario) -> None:
    discovery, observation, found = scenario.discovery, scenario.observation, scenario.plan()
    for action in (*found.connects, *found.prunes):
        assert action.observer in observation.views
    for action in found.connects:
        assert action.node != action.observer
        assert action.node in discovery.names
        assert action.observer in discovery.names


@given(scenarios() | arbitrary_scenarios(), st.randoms(use_true_random=False))
def test_plan_does_not_depend_on_the_order_of_the_inputs(scenario, shuffler: random.Random) -> None:
    nodes, views = list(scenario.discovery.nodes), list(scenario.observation.views.items())
    shuffler.shuffle(nodes)
    shuffler.shuffle(views)
    shuffled = dataclasses.replace(scenario.discovery, nodes=tuple(nodes))
    again = Observation(dict(views), scenario.observation.unreachable)
    assert scenario._replace(discovery=shuffled, observation=again).plan() == scenario.plan()


FOUR_KINDS = st.sampled_from([EXCLUSIVE, TRANSITIVE, PAIRWISE, JOINS_ALONE])


@given(scenarios(FOUR_KINDS) | arbitrary_scenarios(FOUR_KINDS))
def test_planning_again_after_a_successful_plan_gives_no_actions(scenario) -> None:
    discovery, observation, policy, rules = scenario[:4]
    policy = dataclasses.replace(policy, confirmations=1)
    # A plan cannot connect unreachable nodes or repair a mostly unsynchronised mesh, so those cases are excluded.
    reachable = Observation(observation.views)
    first = plan(discovery, reachable, policy, rules)
    if any(action.refused == "connect" for action in first.refusals):
        return
    after = rules.predict_observation(first, reachable)
    again = plan(discovery, after, policy, rules)
    absent = discovery.names - frozenset(observation.views)
    assert not [action for action in again.connects if action.node not in absent]
    pruned = {action.node for action in first.prunes}
    assert not [action for action in again.prunes if action.node in pruned]


@given(
    scenarios(st.sampled_from([EXCLUSIVE, TRANSITIVE])) | arbitrary_scenarios(st.sampled_from([EXCLUSIVE, TRANSITIVE]))
)
def test_plan_for_a_transitive_mesh_connects_all_responding_desired_nodes(scenario) -> None:
    discovery, observation, policy, rules = scenario[:4]
    found = plan(discovery, observation, policy, rules)
    after = rules.predict_observation(found, observation)
    wanted = {
        node.name
        for node in discovery.nodes
        if node.name in observation.views
        and not observation.views[node.name].stopping
        and (node.state == "ready" or (node.state == "not_ready" and policy.include_not_ready))
    }
    if wanted:
        assert any(wanted <= set(island) for island in find_connected_groups(after.views, after.members | wanted))


@given(scenarios(st.sampled_from(SHARED_LIST_RULES)) | arbitrary_scenarios(st.sampled_from(SHARED_LIST_RULES)))
def test_only_nodes_without_peers_and_data_join_if_joining_deletes_data(scenario) -> None:
    discovery, observation, policy = scenario[:3]
    # A driver queries only desired and in-scope nodes.
    queried = {
        name: view
        for name, view in observation.views.items()
        if name in discovery.names or policy.is_member_in_scope(name)
    }
    observation = dataclasses.replace(observation, views=queried)
    found = scenario._replace(observation=observation).plan()
    joins = found.connects
    assert len({action.observer for action in joins}) <= 1, "all nodes join through the same member"
    # Nodes that are not linked to a desired node are outside the topology. Prunes happen before joins.
    staying = (observation.members | discovery.names) - {action.node for action in found.prunes}
    known = find_connected_groups(observation.views, staying)
    parts = [part for part in known if discovery.names & frozenset(part)]
    for action in joins:
        view = observation.views[action.node]
        assert not view.peers
        assert not view.holds
        assert (action.node,) in parts, "no member reports a link to the node"
        assert action.observer not in {other.node for other in joins}
        (source,) = (part for part in parts if action.observer in part)
        assert len(source) == max(map(len, parts)), "no node joins the smaller part of a split"


@given(scenarios(st.sampled_from(SHARED_LIST_RULES)) | arbitrary_scenarios(st.sampled_from(SHARED_LIST_RULES)))
def test_no_joins_or_prunes_while_members_disagree(scenario) -> None:
    observation, found = scenario.observation, scenario.plan()
    agree = all(
        other.observer in one.connected_peers and one.peers | {one.observer} == other.peers | {other.observer}
        for one, other in permutations([view for view in observation.views.values() if not view.stopping], 2)
        if one.peers and other.peers and (other.observer in one.peers or one.observer in other.peers)
    )
    assert agree or not (found.connects or found.prunes)


@given(scenarios(st.sampled_from(SHARED_LIST_RULES)) | arbitrary_scenarios(st.sampled_from(SHARED_LIST_RULES)))
def test_prune_that_propagates_is_sent_to_only_one_member_of_each_connected_group(scenario) -> None:
    parts = find_connected_groups(scenario.observation.views, scenario.observation.members)
    calls = [(action.node, part) for action in scenario.plan().prunes for part in parts if action.observer in part]
    assert len(calls) == len(set(calls))
