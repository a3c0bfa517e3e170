# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that a new cluster does not replace the one that the state knows without the operator's consent."""

import json
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    RUNS,
    DataRevision,
    MemberEntry,
    MemberTable,
    first_blocker,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.schema import (
    State,
    decode_state,
    encode_state,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions import cluster
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import Run, Stage

from .readings import POLICY, clock, observe

NO_QUORUM = first_blocker(doubt="no quorum")
ALLOWING = replace(POLICY, allow_new_cluster=True)
LISTED = Discovery.complete([Node("node-a"), Node("node-b")])


def table(members: str, cluster_id: str | None = "", **fields: Any) -> MemberTable:
    entries = tuple(MemberEntry(f"node-{member}", member, RUNS) for member in members)
    return MemberTable("system", entries, cluster_id=cluster_id, **{"established": len(members) > 1, **fields})


def record(state, *tables, policy=POLICY, is_read_only=False, stage=Stage.FINAL):
    for one in tables:
        state = observe(state, LISTED, one, run=Run(policy, is_read_only=is_read_only), stage=stage)
    return state


def mismatch(state, seen, policy=POLICY):
    found = cluster.find_mismatch(state, policy, seen)
    return found and found.reason


@pytest.mark.parametrize(
    ("known", "seen", "is_new"),
    [
        (table("abc", "one"), table("d", "two"), True),
        (table("abc", "one"), table("abc", "two"), True),
        (table("abc", "one"), table("a", "one"), False),
        (table("abc", "one"), table("def", "one"), False),
        (table("abc", "one"), table("cde"), False),
        (table("abc"), table("de"), True),
        (table("abc"), table("a"), True),
        (table("abc"), table("a", established=True), True),
        (table("a", established=True), table("a"), False),
        (table("a", "one"), table("b", "two"), False),
        (table("abc", None), table("de", None), False),
    ],
    ids=[
        "empty node",
        "same names and another id",
        "shrunk by hand",
        "all members replaced one by one",
        "no id and a common member",
        "no id and no common member",
        "no id and a member without its disk",
        "no id and a lone member to which clients have written",
        "no id and a single node whose queues are empty",
        "an empty node was no cluster",
        "driver that creates no clusters",
    ],
)
def test_replaced_cluster_is_detected_by_its_cluster_id_or_its_members(known, seen, is_new):
    assert bool(mismatch(record(record(State(), known, is_read_only=True), seen), seen)) == is_new


@pytest.mark.parametrize(
    ("seen", "is_new"),
    [
        pytest.param(table("ab", missing=frozenset({"node-c"})), False, id="a minority is dropped"),
        pytest.param(table("a", None, missing=frozenset({"node-b"})), True, id="a majority is dropped"),
        pytest.param(table("a", None, missing=frozenset({"node-b"}), needs_leader=False), False, id="no leader"),
        pytest.param(table("ad", established=False), True, id="not established"),
        pytest.param(table("ad"), False, id="one of two members is known"),
    ],
)
def test_cluster_without_an_id_may_lose_a_minority_of_its_members(seen, is_new):
    assert bool(mismatch(record(State(), table("abc")), seen)) == is_new


@pytest.mark.parametrize(("stage", "is_stored"), [(one, one in (Stage.FINAL, Stage.BEFORE_STOP)) for one in Stage])
def test_identity_is_taken_only_from_an_observation_on_which_a_decision_rests(stage, is_stored):
    state = record(State(), table("abc", "one", revision=DataRevision("one", 5)), stage=stage)
    assert (bool(state.cluster), bool(state.data_revision)) == (is_stored, is_stored)


@pytest.mark.parametrize(("removed", "is_new"), [({"node-b", "node-c"}, False), ({"node-b"}, True)])
def test_cluster_without_an_id_is_still_recognised_after_being_pruned_to_one_node(removed, is_new):
    assert bool(mismatch(cluster.without_members(record(State(), table("abc")), removed), table("a"))) == is_new
    assert cluster.without_members(State(), removed) == State()


def test_stored_cluster_identity_changes_only_with_allow_new_cluster_and_not_in_a_read_only_run():
    old, new = table("abc", "one"), table("de", "two")
    state = record(State(), old)
    assert not mismatch(state, new, ALLOWING)
    message = mismatch(record(state, new, policy=ALLOWING, is_read_only=True), new)
    assert all(fact in message for fact in ("node-a, node-b, node-c", "node-d", "policy.allow_new_cluster"))
    state = record(state, new, policy=ALLOWING)
    assert not mismatch(state, new)
    assert mismatch(state, old)


def test_cluster_is_recognised_by_its_members_if_an_old_state_file_has_no_cluster_identity():
    document = json.loads(encode_state(record(State(), table("abc")), clock(0)))
    del document["cluster"]
    state = record(decode_state(json.dumps(document).encode(), clock(0)), table("d", "two"))
    assert mismatch(state, table("d", "two"))
    assert not mismatch(state, table("abc", "one"))


@pytest.mark.parametrize(
    ("seen", "is_refused"),
    [
        (table("a", None, missing=frozenset("xy")), True),
        (table("ab", None, missing=frozenset("xyz")), True),
        (table("a", None, missing=frozenset("x")), False),
        (table("abc", None, missing=frozenset("xy")), False),
        (table("a", None, missing=frozenset("xy"), foreign_nodes={"x": None}), False),
        (table("a", None, missing=frozenset("xy"), needs_leader=False), False),
        (table("a", "", missing=frozenset("xy")), False),
    ],
)
def test_first_cluster_needs_approval_if_unread_nodes_outnumber_it(seen, is_refused):
    seen = replace(seen, established=True)
    state = record(record(State(), seen), seen, policy=ALLOWING, is_read_only=True)
    assert bool(mismatch(state, seen)) == is_refused
    assert not mismatch(state, seen, ALLOWING)
    assert not mismatch(record(state, seen, policy=ALLOWING), seen)


@pytest.mark.parametrize(
    ("stored", "is_known"),
    [
        ([None], False),
        ([table("abc", None)], True),
        ([table("abc", None, blocker=NO_QUORUM)], False),
        ([table("abc", None, needs_leader=False)], False),
        ([table("abc", "one", blocker=NO_QUORUM)], True),
        ([table("a", None, established=True), table("abc", None)], True),
        ([table("a", "one", established=True), table("abc", "one", blocker=NO_QUORUM)], False),
    ],
)
def test_only_a_trusted_member_list_is_stored_to_expose_a_dropped_majority(stored, is_known):
    state = record(State(), *stored, is_read_only=True)
    message = mismatch(state, table("a", None, missing=frozenset({"node-b"})))
    assert ("node-b, node-c were most of the cluster" in str(message)) == is_known
    assert mismatch(state, None) is None


@pytest.mark.parametrize(
    ("known", "seen", "allows", "may_replace", "stored"),
    [
        pytest.param(("c", 5), ("c", 6), False, False, ("c", 6, False), id="writes"),
        pytest.param(("c", 5), ("c", 4), False, True, ("c", 5, False), id="an older observation"),
        pytest.param(("c", 5), ("c", 1, True), False, False, ("c", 5, True), id="a loss"),
        pytest.param(("c", 5, True), ("c", 9), False, True, ("c", 9, True), id="a loss lasts"),
        pytest.param(("c", 1), ("c", 0, True), False, True, ("c", 1, False), id="a loss approved meanwhile"),
        pytest.param(("c", 5, True), ("c", 1), True, True, ("c", 1, False), id="allowed"),
        pytest.param(("c", 5, True), ("c", 1), True, False, ("c", 5, True), id="allowed in a read-only run"),
        pytest.param(("c", 5, True), ("d", 1), False, True, ("d", 1, False), id="another cluster"),
    ],
)
def test_only_an_allowed_run_lowers_the_stored_revision(known, seen, allows, may_replace, stored):
    state = record(State(), table("abc", None, revision=DataRevision(*known)))
    seen = table("abc", None, revision=DataRevision(*seen))
    state = record(state, seen, policy=ALLOWING if allows else POLICY, is_read_only=not may_replace)
    assert state.data_revision == stored


def test_revision_of_a_refused_cluster_is_not_stored():
    forced = table("a", None, revision=DataRevision("c", 9), missing=frozenset({"node-b", "node-c"}))
    state = record(State(), table("abc", None, revision=DataRevision("c", 5)), forced)
    assert (state.data_revision, state.cluster.id) == (("c", 5, False), "")


@pytest.mark.parametrize(
    ("before", "after", "is_urgent"),
    [
        (None, ("c", 5), False),
        (("c", 5), None, False),
        (("c", 5), ("c", 5), False),
        (("c", 5), ("c", 6), False),
        (("c", 5), ("c", 4), True),
        (("c", 5), ("c", 5, True), True),
        (("c", 5, True), ("c", 6), True),
    ],
)
def test_state_is_written_at_once_only_for_a_loss_or_its_approval(before, after, is_urgent):
    states = (State(data_revision=one and DataRevision(*one)) for one in (before, after))
    assert cluster.must_be_durable(*states) == is_urgent


DOWN, REFUSED = Unreachable("timed out"), Unreachable("refused", refused=True)


@pytest.mark.parametrize(
    ("discovery", "unreachable", "fields", "stored"),
    [
        pytest.param(LISTED, {}, {}, "", id="it agrees"),
        pytest.param(LISTED, {"node-b": DOWN}, {}, "node-b", id="it may still run"),
        pytest.param(LISTED, {"node-b": REFUSED}, {}, "", id="it has stopped"),
        pytest.param(LISTED, {"node-b": DOWN}, {"foreign_nodes": {"node-b": None}}, "", id="another cluster"),
        pytest.param(LISTED, {"node-b": DOWN}, {"fork_peer": "node-c"}, "node-c", id="another node shows it"),
        pytest.param(Discovery.complete([Node("node-a")]), {}, {}, "", id="unlisted"),
        pytest.param(Discovery.partial([Node("node-a")], ["half"]), {}, {}, "node-b", id="a partial list"),
    ],
)
@pytest.mark.parametrize("stage", [Stage.DRAFT, Stage.MAINTENANCE])
def test_node_that_has_exposed_a_fork_blocks_changes_while_it_may_run(discovery, unreachable, fields, stored, stage):
    seen = Observation({}, unreachable, table("a", **fields))
    state = observe(State(fork_peer="node-b"), discovery, seen, stage=stage)
    assert state.fork_peer == stored
    assert bool(cluster.with_known_fork(state, seen).member_table.blocker) == (stored == "node-b")
    assert cluster.with_known_fork(state, Observation({})) == Observation({})
