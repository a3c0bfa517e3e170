# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A list speaks only for the running nodes that it has had, and a generated list only after a delay."""

from dataclasses import replace

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.module_utils._config.policy_options import parse_policy
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.erlang.table_probe import MNESIA
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import EmbeddedDatabaseReport
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node, SourceListing
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import AbsenceEvidence

from tests.harness.planner import plan
from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs, pruned, refusals

from .plans import AT_ONCE, IRREVERSIBLE, PAIRWISE, discovered, mesh, name, names, seen_down

THREE, FOUR = names(1, 2, 3), names(1, 2, 3, 4)
NO_DELAY = {"absent_for": 0}


def generated(listed):
    return Discovery.complete([Node(one) for one in listed]).derive(is_generated=True)


def fates(discovery, observation, rules=PAIRWISE, known=(), **options):
    policy = parse_policy({"scope": ["app@*"], "confirmations": 1, **NO_DELAY, **options}, {})
    guests = observation.members - names(*known)
    actions = plan(discovery, observation, policy, rules, guests=guests, written=names(*known)).actions
    return {one.node: one.reason for one in actions if one.node not in discovery.names}


def guests(result):
    return [node for one in result["findings"] if one["code"] == "guests" for node in one["nodes"]]


@pytest.mark.parametrize(
    ("discovery", "options", "fate"),
    [
        (generated(THREE), {}, "guest"),
        (generated(THREE), {"prune_live": False}, "guest"),
        (generated(THREE), {"prune_live": True}, "not_desired"),
        (generated(THREE), {"known": [4]}, "not_desired"),
        (generated(THREE), {"rules": replace(PAIRWISE, comes_back=True)}, "not_desired"),
        (discovered(1, 2, 3), {}, "guest"),
        (discovered(1, 2, 3), {"known": [4]}, "prune_live"),
        (discovered(1, 2, 3), {"prune_live": True}, "not_desired"),
    ],
)
def test_running_node_of_a_mesh_that_was_never_listed_is_a_guest(discovery, options, fate):
    assert fates(discovery, mesh((1, 2, 3, 4)), **options) == {name(4): fate}


@pytest.mark.parametrize(
    ("observer", "members", "is_ignored", "fate"),
    [
        (1, names(1, 4), True, "other_membership"),
        (4, None, False, "other_membership"),
        (1, names(1, 2), False, "guest"),
        (1, None, False, "guest"),
        (4, names(4), True, "guest"),
    ],
)
def test_member_of_an_embedded_database_is_no_guest(observer, members, is_ignored, fate):
    views = dict(mesh((1, 2, 3, 4)).views)
    report = EmbeddedDatabaseReport(MNESIA, members=members, is_ignored=is_ignored)
    views[name(observer)] = replace(views[name(observer)], table=report)
    assert fates(generated(THREE), Observation(views)) == {name(4): fate}


@pytest.mark.parametrize("discovery", [generated(THREE), discovered(1, 2, 3)])
def test_dead_node_is_no_guest(discovery):
    assert fates(discovery, seen_down(mesh((1, 2, 3, 4)), 4), IRREVERSIBLE) == {name(4): "not_desired"}


@pytest.mark.parametrize(("basename", "is_advised"), [("app", False), ("other", True)])
def test_advice_to_update_the_list_is_given_only_if_no_generated_source_could_list_the_guest(basename, is_advised):
    listings = SourceListing("written", THREE), SourceListing("live", frozenset(["b@h"]), basename, is_generated=True)
    discovery = generated(THREE).derive(listings=listings)
    absence = AbsenceEvidence(clock=float)
    actions = plan(discovery, mesh((1, 2, 3, 4)), AT_ONCE, PAIRWISE, absence=absence, guests=names(4)).actions
    (kept,) = (one for one in actions if one.node == name(4))
    assert (kept.reason, "update your node list" in kept.detail) == ("guest", is_advised)


def test_guests_neither_raise_nor_use_up_the_limits():
    crowd = mesh(range(1, 10))
    assert fates(generated(THREE), crowd, known=[4])[name(4)] == "not_desired"
    assert fates(generated(THREE), crowd, known=[4, 5])[name(4)] == "max_prune"
    assert fates(generated(THREE), crowd, known=[4], min_nodes=4)[name(4)] == "min_nodes"


@pytest.mark.parametrize("discovery", [generated(THREE), discovered(1, 2, 3)])
def test_guest_is_reported_and_goes_only_by_name(tmp_path, discovery):
    runs = Runs(tmp_path, Cluster(names(1, 2, 3, 4, 5)))
    for _run in range(6):
        result = runs.converge(discovery)
        assert result["removable"] == [name(4), name(5)]
        assert (result["verdict"], guests(result), result["changed"]) == ("whole", [name(4), name(5)], False)
        runs.clock.advance(600)
    result = Runs(tmp_path, runs.cluster, runs.clock, remove=[name(4)]).converge(discovery)
    assert (pruned(result), guests(result)) == ([name(4)], [name(5)])


@pytest.mark.parametrize("between", [[], [Discovery.partial([Node(name(1))], ["a page is missing"])]])
def test_member_that_any_run_saw_listed_goes_after_five_minutes(tmp_path, between):
    runs = Runs(tmp_path, Cluster(FOUR))
    for discovery in (generated(FOUR), *between):
        runs.inspect(discovery)
    for _run in range(3):
        assert refusals(runs.converge(generated(THREE))) == {name(4): "not_yet"}
        runs.clock.advance(100)
    assert pruned(runs.converge(generated(THREE))) == [name(4)]


def test_node_that_takes_the_name_of_a_stopped_member_is_a_guest(tmp_path):
    runs = Runs(tmp_path, Cluster(FOUR))
    runs.converge(generated(FOUR))
    runs.cluster.isolate(name(4))
    runs.converge(generated(THREE))
    runs.cluster.complete(FOUR)
    assert guests(runs.converge(generated(THREE))) == [name(4)]


def test_run_that_reaches_no_listed_node_forgets_no_member(tmp_path):
    runs = Runs(tmp_path, Cluster(FOUR), policy=NO_DELAY)
    runs.inspect(generated(FOUR))
    runs.inspect(generated([]))
    assert pruned(runs.converge(generated(THREE))) == [name(4)]


def test_member_that_awaits_its_removal_is_no_guest_after_an_edit_of_the_scope(tmp_path):
    before = Runs(tmp_path, Cluster(names(1, 2, 3, 4, 5)))
    before.converge(generated(FOUR))
    assert refusals(before.converge(generated(THREE))) == {name(4): "not_yet"}
    after = Runs(tmp_path, before.cluster, before.clock, policy={"scope": ["app@*", "web@*"], **NO_DELAY})
    after.clock.advance(60)
    assert refusals(after.converge(generated(THREE))) == {name(4): "claimed"}
    after.clock.advance(3600)
    assert pruned(after.converge(generated(THREE))) == [name(4)]


def test_scope_that_the_refusal_suggests_lets_the_next_run_prune(tmp_path):
    before = Runs(tmp_path, Cluster(FOUR), policy={"scope": None})
    before.converge(generated(FOUR))
    (refusal,) = before.converge(generated(THREE))["refusal_causes"]
    scope = yaml.safe_load(refusal["detail"].partition("such as ")[2].removesuffix("."))
    before.clock.advance(60)
    after = Runs(tmp_path, before.cluster, before.clock, policy={"scope": scope, **NO_DELAY})
    assert pruned(after.converge(generated(THREE))) == [name(4)]


@pytest.mark.parametrize(
    ("last", "source"),
    [
        (generated(FOUR), {}),
        (generated(names(1, 2, 3, 6)), {}),
        (generated(THREE).derive(problems=["a record is invalid"]), {}),
        (generated(THREE), {"strategy": "dns", "config": {"query": "chat.test"}}),
    ],
    ids=["still-listed", "other-list", "partial", "other-source"],
)
def test_state_without_a_scope_keeps_its_claim_if_more_than_the_scope_differs(tmp_path, last, source):
    before = Runs(tmp_path, Cluster(names(1, 2, 3, 4, 5)), policy={"scope": None}, **source)
    before.converge(generated(FOUR))
    before.converge(last)
    before.clock.advance(60)
    after = Runs(tmp_path, before.cluster, before.clock, policy=NO_DELAY)
    assert refusals(after.converge(generated(THREE))) == {name(4): "claimed"}
