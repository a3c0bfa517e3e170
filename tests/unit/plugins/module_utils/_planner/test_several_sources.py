# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adding a source never makes a removal easier."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, DnsAnswerMetadata, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import AbsenceEvidence
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.absence import AbsenceCounter
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.evidence import (
    CachedDnsAnswerDetector,
    merge_partial_discoveries,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.common.union import unite
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import has_cross_check

from tests.harness.planner import plan

from .plans import IRREVERSIBLE, PAIRWISE, discovered, mesh, name, seen_down


def pods(basename="app", **config):
    return {
        "strategy": "kubernetes",
        "config": {"lookup": "pods", "selector": "a=b", "node_basename": basename, **config},
    }


def topology(*sources, **policy):
    policy = {"confirmations": 1, "absent_for": 0, **policy}
    return parse_topology({**sources[0], "extra_sources": list(sources[1:]), "policy": policy})


def union(*found):
    return unite(topology(*(pods() for _one in found)).source.parts, found)


def fates(wanted, found, observation, rules=PAIRWISE, **inputs):
    """Return what the plan does with the unlisted members: "prune", or the reason why they stay."""
    discovery = unite(wanted.source.parts, found)
    actions = plan(discovery, observation, wanted.policy, rules, **inputs).actions
    return {"prune" if one.kind == "prune" else one.reason for one in actions if one.node not in discovery.names}


@pytest.mark.parametrize("order", [1, -1])
@pytest.mark.parametrize(
    ("other", "fate"),
    [
        (discovered(3), "prune"),
        (discovered(), "partial"),
        (Discovery.failed(["down"]), "partial"),
        (discovered(3).derive(problems=["no AAAA"]), "partial"),
        (Discovery.complete(discovered(3).nodes, authoritative=False), "unauthoritative"),
        (discovered(3).derive(still_running=frozenset([name(9)])), "still_running"),
    ],
)
def test_doubt_of_any_source_keeps_the_member(other, fate, order):
    assert fates(topology(pods(), pods()), [discovered(1, 2, 3), other][::order], mesh((1, 2, 3, 9))) == {fate}


def test_source_that_may_be_empty_keeps_only_the_running_members_that_may_be_its_own():
    found, running = [discovered(1, 2), discovered()], mesh((1, 2, 9))
    assert fates(topology(pods(), pods("worker", allow_empty=True)), found, running) == {"prune"}
    wanted = topology(pods(), pods(allow_empty=True))
    assert fates(wanted, found, running) == {"empty"}
    assert fates(wanted, found, seen_down(running, 9)) == {"prune"}
    assert fates(wanted, [discovered(), discovered(1, 2)], mesh((1, 2, 9))) == {"partial"}


def test_union_fails_if_a_source_fails_and_none_lists_a_node():
    for other, status in ((Discovery.failed(["down"]), "failed"), (discovered(), "partial")):
        found = union(discovered(), other)
        assert (found.status, [one.code for one in found.problems]) == (status, [f"discovery_{status}"] * 2)


def test_large_source_does_not_raise_the_limits_of_a_small_one():
    found, both = [discovered(*range(1, 8)), discovered(8)], (pods(), pods())
    assert fates(topology(*both), found, mesh(range(1, 10))) == {"prune"}
    assert fates(topology(*both), found, mesh(range(1, 11))) == {"max_prune"}
    assert fates(topology(*both), found, mesh(range(1, 10)), recently_pruned=frozenset([name(10)])) == {"max_prune"}
    assert fates(topology(*both, min_nodes=2), found, mesh(range(1, 10))) == {"min_nodes"}


@pytest.mark.parametrize(("basename", "fate"), [("worker", "prune"), ("a*", "max_prune")])
def test_member_counts_against_the_sources_that_match_its_basename(basename, fate):
    wanted = topology(pods(), pods(basename, allow_empty=True))
    assert fates(wanted, [discovered(*range(1, 8)), discovered()], mesh(range(1, 10))) == {fate}


def test_member_that_matches_no_source_counts_against_all():
    found = union(discovered(1), discovered(2))
    assert len(found.possible_sources("other@host")) == 2


@pytest.mark.parametrize(("down", "fate"), [((9,), "prune"), ((5, 9), "no_answer")])
def test_dead_member_needs_a_majority_in_its_own_source(down, fate):
    observation = seen_down(mesh((1, 2, 3, 4, 5, 9)), *down)
    assert fates(topology(pods(), pods()), [discovered(1, 2, 3), discovered(4, 5)], observation, IRREVERSIBLE) == {fate}


def test_delay_and_cross_check_of_any_source_apply():
    written = {"strategy": "static", "config": {"nodes": []}}
    plain = topology(written, written, absent_for=None)
    strict = topology(written, pods(), pods(lookup="endpoints"), absent_for=None)
    assert (plain.policy.absent_for_live, has_cross_check(plain.source)) == (0, False)
    assert (strict.policy.absent_for_live, has_cross_check(strict.source)) == (300, True)


def test_answers_of_all_sources_are_kept_for_the_cache_check():
    answers = tuple(DnsAnswerMetadata(f"{ttl}.test A", "ns", 0, ttl) for ttl in (30, 5))
    found = union(*(discovered(1).derive(answers=(one,), ttl=one.ttl) for one in answers))
    assert (found.answers, found.ttl) == (answers, 5)


def test_other_source_does_not_hide_samples():
    polls = [union(discovered(1, 2), discovered(number)) for number in (1, 2)]
    assert merge_partial_discoveries(polls).samples


def test_default_scope_has_only_what_each_source_would_have_alone():
    wanted = topology(
        pods("web"), pods(None, node_basename_label="app"), {"strategy": "static", "config": {"nodes": []}}
    )
    found = unite(wanted.source.parts, [Discovery.complete([Node(f"{one}@h")]) for one in ("web", "job", "admin")])
    assert wanted.policy.with_resolved_scope(found).scope == ("job@*", "web@*")


@pytest.mark.parametrize("first", [True, False])
def test_include_not_ready_applies_to_its_own_source(first):
    wanted = topology(pods(include_not_ready=first), pods(include_not_ready=not first))
    found = unite(wanted.source.parts, [Discovery.complete([Node(name(n), state="not_ready")]) for n in (1, 2)])
    actions = plan(found, mesh((1,), (2,)), wanted.policy, PAIRWISE).actions
    assert [one.node for one in actions if one.reason == "not_ready"] == [name(2 if first else 1)]


@pytest.mark.parametrize("order", [1, -1])
def test_node_is_ready_if_any_source_says_so(order):
    found = [discovered(1), Discovery.complete([Node(name(1), state="not_ready")])]
    assert [node.state for node in union(*found[::order]).nodes] == ["ready"]


def test_old_node_of_a_source_below_min_nodes_may_drain_during_its_delay():
    wanted = topology(pods(), pods(), min_nodes=3, absent_for=300)
    discovery = unite(wanted.source.parts, [discovered(1, 2, 3), discovered(4, 5)])
    for absent, is_draining in ((299, True), (300, False)):
        absence = AbsenceEvidence({name(9): absent}, elapsed={name(9): absent}, clock=float)
        (refusal,) = plan(discovery, mesh((1, 2, 3, 4, 5, 9)), wanted.policy, PAIRWISE, absence=absence).refusals
        assert (refusal.reason, refusal.is_draining) == ("min_nodes", is_draining)


def test_time_for_which_a_source_was_empty_does_not_count_once_it_lists_nodes_again():
    parts = topology(pods(), pods("worker", allow_empty=True)).source.parts
    counter = AbsenceCounter(300, CachedDnsAnswerDetector(), samples=False)

    def poll(at, web, *workers):
        counter.record_poll(unite(parts, [web, Discovery.complete([Node(f"worker@{one}") for one in workers])]), at)
        return counter.build_absence_evidence(at).missing

    poll(0, discovered(1, 2), "a", "b")
    poll(60, discovered(1))
    assert poll(120, discovered(1)) == {name(2): 60, "worker@a": 60, "worker@b": 60}
    assert poll(180, discovered(1), "a") == {name(2): 120, "worker@b": 0}
    assert poll(240, discovered(1), "a") == {name(2): 180, "worker@b": 60}


def test_union_is_generated_if_any_source_is():
    assert union(discovered(1), discovered(2).derive(is_generated=True)).is_generated
    assert not union(discovered(1), discovered(2)).is_generated


def test_node_of_several_sources_has_the_address_of_the_first():
    found = union(*(Discovery.complete([Node(name(1), address=one)]) for one in ("first", "second")))
    assert [node.address for node in found.nodes] == ["first"]
