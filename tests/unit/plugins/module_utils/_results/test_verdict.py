# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The verdict is the first that applies, and a cluster that is partly unknown is never whole."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.table_systems import RABBITMQ
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import EmbeddedDatabaseReport
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import (
    FAILED,
    NOT_READY,
    PARTIAL,
    READY,
    TERMINATING,
    Discovery,
    DnsAnswerMetadata,
    Node,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import AbsenceEvidence
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import VERDICTS
from hypothesis import given

from tests.harness.planner import plan, verdicts_of

from .._planner.plans import AT_ONCE, EXCLUSIVE, JOINS_ALONE, PAIRWISE, discovered, mesh, name, seen_down, without
from .._planner.scenarios import scenarios


def found(discovery, observation, rules=EXCLUSIVE, policy=AT_ONCE):
    planned = plan(discovery, observation, policy, rules)
    return verdicts_of(discovery, observation, planned)


def with_state(number, state):
    nodes = [Node(name(one), state=state if one == number else READY) for one in (1, 2, 3)]
    return Discovery.complete(nodes)


@pytest.mark.parametrize("rules", [EXCLUSIVE, PAIRWISE, JOINS_ALONE])
def test_verdict_is_whole_for_a_fully_connected_cluster(rules) -> None:
    assert found(discovered(1, 2, 3), mesh((1, 2, 3)), rules) == ("whole",)


def test_verdict_after_a_failed_discovery_is_discovery_failed_and_nothing_else() -> None:
    failed = Discovery.failed(["403"])
    assert verdicts_of(failed, mesh((1, 2, 3)), plan(discovered(1), mesh((1,)), AT_ONCE, EXCLUSIVE)) == (
        "discovery_failed",
    )


def test_run_that_observed_no_nodes_has_no_verdict() -> None:
    assert verdicts_of(None, Observation({}), None) == ()
    assert verdicts_of(discovered(1, 2), Observation({}), None) == ()


def test_verdict_is_no_node_answers_if_all_nodes_are_unreachable() -> None:
    silent = Observation({}, {name(1): Unreachable("refused"), name(2): Unreachable("refused")})
    assert found(discovered(1, 2), silent)[0] == "no_node_answers"
    assert found(Discovery.complete([]), Observation({}, {name(1): Unreachable("refused")}))[0] == "empty"


def while_draining(discovery, observation, seconds=0.0, **policy):
    """Return the verdict with the default limits and a delay of 300 s, of which ``seconds`` have passed."""
    absence = AbsenceEvidence(dict.fromkeys(observation.members - discovery.names, seconds), clock=float)
    limits = replace(AT_ONCE, **{"absent_for_live": 300.0, "max_prune": "34%", **policy})
    planned = plan(discovery, observation, limits, EXCLUSIVE, absence=absence)
    return verdicts_of(discovery, observation, planned)[0]


@pytest.mark.parametrize(("listed", "prune"), [((1, 2, 3), True), ((1, 2, 3), False), ((1, 2), False)])
def test_verdict_is_changing_until_the_delay_of_draining_members_is_over(listed, prune) -> None:
    assert while_draining(discovered(*listed), mesh((1, 2, 3, 4)), 299.0, prune=prune) == "changing"
    assert while_draining(discovered(*listed), mesh((1, 2, 3, 4)), 300.0, prune=prune) == "not_whole"


def test_old_side_that_is_too_large_to_prune_may_drain_for_an_hour() -> None:
    assert while_draining(discovered(1, 2), mesh((1, 2, 3, 4)), 3599.0) == "changing"
    assert while_draining(discovered(1, 2), mesh((1, 2, 3, 4)), 3600.0) == "not_whole"
    assert while_draining(discovered(1, 2), mesh((1, 2, 3, 4)), absent_for_live=0.0) == "changing"


def test_draining_member_hides_no_other_problem() -> None:
    assert while_draining(discovered(1, 2, 3), without(mesh((1, 2, 3, 4)), 3)) == "not_whole"
    assert while_draining(discovered(1, 2, 3), mesh((1, 2, 4), (3,))) == "split"
    assert while_draining(Discovery.partial(discovered(1, 2, 3).nodes, ["cut off"]), mesh((1, 2, 3, 4))) == "not_whole"


def test_verdict_is_empty_if_the_source_lists_no_nodes() -> None:
    assert found(Discovery.complete([]), mesh((1, 2))) == ("empty", "not_whole")
    may_be = replace(AT_ONCE, allow_empty=True)
    assert found(Discovery.complete([]), Observation({}), policy=may_be) == ("empty",)


def test_verdict_is_split_if_ready_nodes_form_two_disconnected_groups() -> None:
    assert found(discovered(1, 2, 3), mesh((1, 2), (3,))) == ("split", "not_whole")


@pytest.mark.parametrize("state", [NOT_READY, TERMINATING])
def test_separate_node_that_is_not_ready_or_terminating_is_not_a_split(state) -> None:
    assert found(with_state(3, state), mesh((1, 2), (3,))) == ("whole",)


def test_disconnected_not_ready_node_gives_verdict_not_whole_if_include_not_ready_is_set() -> None:
    waits = replace(AT_ONCE, include_not_ready=True)
    assert found(with_state(3, NOT_READY), mesh((1, 2), (3,)), policy=waits) == ("not_whole",)


@pytest.mark.parametrize("states", [(NOT_READY,) * 3, (TERMINATING,) * 3, (NOT_READY, TERMINATING, NOT_READY)])
@pytest.mark.parametrize("islands", [[(1,), (2,), (3,)], [(1, 2, 3)]])
def test_cluster_without_a_ready_node_is_not_whole(states, islands) -> None:
    discovery = Discovery.complete([Node(name(number), state=state) for number, state in enumerate(states, 1)])
    assert found(discovery, mesh(*islands)) == ("not_whole",)
    (blocker,) = (one.cause for one in plan(discovery, mesh(*islands), AT_ONCE, EXCLUSIVE).blockers)
    assert ("include_not_ready" in blocker) == (NOT_READY in states)


def test_verdict_is_not_whole_if_there_is_an_undesired_member() -> None:
    assert found(discovered(1, 2), mesh((1, 2, 3))) == ("not_whole",)
    assert found(discovered(1, 2, 3), mesh((1, 2, 3)), policy=AT_ONCE) == ("whole",)


def test_cluster_is_reported_unhealthy_if_a_linked_node_is_unreachable() -> None:
    """Its peers list the node, but it is unknown whether the node lists them."""
    assert found(discovered(1, 2, 3), without(mesh((1, 2, 3)), 3)) == ("not_whole",)
    assert found(with_state(3, NOT_READY), without(mesh((1, 2, 3)), 3)) == ("not_whole",)
    assert found(with_state(3, TERMINATING), without(mesh((1, 2, 3)), 3)) == ("whole",)


def test_verdict_is_not_whole_after_a_partial_discovery() -> None:
    half = Discovery.partial(discovered(1, 2, 3).nodes, ["a list was cut off"])
    assert found(half, mesh((1, 2, 3))) == ("not_whole",)


def test_verdict_is_partitioned_if_members_report_each_other_as_down() -> None:
    apart = seen_down(mesh((1, 2, 3)), 3)
    other_side = seen_down(mesh((1, 2, 3)), 1, 2)
    disagree = Observation({**apart.views, **other_side.views})
    assert found(discovered(1, 2, 3), disagree, JOINS_ALONE)[0] == "partitioned"


def test_partition_reported_by_a_member_table_gives_the_partitioned_verdict() -> None:
    views = dict(mesh((1, 2, 3)).views)
    views[name(1)] = replace(views[name(1)], table=EmbeddedDatabaseReport(RABBITMQ, frozenset({name(2)})))
    assert found(discovered(1, 2, 3), Observation(views)) == ("partitioned", "not_whole")


@given(scenarios())
def test_verdict_is_whole_only_if_converged_and_fully_known(scenario) -> None:
    if scenario.discovery.status == FAILED:
        return
    planned = plan(scenario.discovery, scenario.observation, scenario.policy, scenario.rules)
    words = found(scenario.discovery, scenario.observation, scenario.rules, scenario.policy)
    assert list(words) == [word for word in VERDICTS if word in words]
    assert words
    if words == ("whole",):
        ready = {node.name for node in scenario.discovery.nodes if node.state == READY}
        assert planned.converged
        assert scenario.discovery.status != PARTIAL
        assert ready <= scenario.observation.views.keys()


@pytest.mark.parametrize(("running", "advice"), [((0, 1), ["[A]"]), ((2, 3), ["[AAAA]"]), ((0, 1, 2), []), ((), [])])
def test_option_types_is_advised_only_if_one_address_family_is_unused(running, advice) -> None:
    nodes = [Node(f"app@{address}", address) for address in ("10.0.0.1", "10.0.0.2", "fd00::1", "fd00::2")]
    answers = tuple(DnsAnswerMetadata(f"app.test {rdtype}", "ns", 0, 30) for rdtype in ("A", "AAAA"))
    discovery = replace(Discovery.complete(nodes), answers=answers)
    up = frozenset(nodes[index].name for index in running)
    observation = Observation(
        {one: View(one, up - {one}) for one in up}, dict.fromkeys(discovery.names - up, Unreachable("refused"))
    )
    blockers = plan(discovery, observation, AT_ONCE, PAIRWISE).blockers
    assert [one.cause.partition("config.types to ")[2] for one in blockers] == advice
