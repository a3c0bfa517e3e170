# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that a new cluster does not replace the one that the state knows without the operator's consent."""

import json
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    RUNS,
    DataRevision,
    MemberEntry,
    MemberTable,
    first_blocker,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards.known_cluster import ClusterIdentity
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

NO_QUORUM = first_blocker(doubt="no quorum")
TOPOLOGY = {"topology": "mq", "strategy": "static", "config": {"nodes": ["rabbit@a"]}, "driver": "rabbitmq"}


def table(members: str, cluster_id: str | None = "", **fields: Any) -> MemberTable:
    entries = tuple(MemberEntry(f"node-{member}", member, RUNS) for member in members)
    return MemberTable("system", entries, cluster_id=cluster_id, **{"established": len(members) > 1, **fields})


def identity(directory: Path, **policy: bool) -> ClusterIdentity:
    """Open the state directory again, as a new run does."""
    return open_state(parse_topology({**TOPOLOGY, "policy": policy}), str(directory)).cluster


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
def test_replaced_cluster_is_detected_by_its_cluster_id_or_its_members(
    tmp_path: Path, known: MemberTable, seen: MemberTable, is_new: bool
) -> None:
    identity(tmp_path).record_cluster(known, may_replace=False)
    identity(tmp_path).record_cluster(seen, may_replace=True)
    assert bool(identity(tmp_path).describe_mismatch(seen)) == is_new


@pytest.mark.parametrize(("removed", "is_new"), [({"node-b", "node-c"}, False), ({"node-b"}, True)])
def test_cluster_without_an_id_is_still_recognised_after_being_pruned_to_one_node(tmp_path, removed, is_new):
    identity(tmp_path).record_cluster(table("abc"), may_replace=True)
    identity(tmp_path).record_removal(removed)
    assert bool(identity(tmp_path).describe_mismatch(table("a"))) == is_new


def test_stored_cluster_identity_changes_only_with_allow_new_cluster_and_not_in_check_mode(tmp_path: Path) -> None:
    old, new = table("abc", "one"), table("de", "two")
    identity(tmp_path).record_cluster(old, may_replace=True)
    assert not identity(tmp_path, allow_new_cluster=True).describe_mismatch(new)
    identity(tmp_path, allow_new_cluster=True).record_cluster(new, may_replace=False)
    message = str(identity(tmp_path).describe_mismatch(new))
    assert all(fact in message for fact in ("node-a, node-b, node-c", "node-d", "policy.allow_new_cluster"))
    identity(tmp_path, allow_new_cluster=True).record_cluster(new, may_replace=True)
    assert not identity(tmp_path).describe_mismatch(new)
    assert identity(tmp_path).describe_mismatch(old)


def test_cluster_is_recognised_by_its_members_if_an_old_state_file_has_no_cluster_identity(tmp_path: Path) -> None:
    open_state(parse_topology(TOPOLOGY), str(tmp_path)).table.record_member_names(table("abc"), {"node-a", "node-b"})
    (file,) = tmp_path.glob("*/state.json")
    file.write_text(json.dumps({key: value for key, value in json.loads(file.read_text()).items() if key != "cluster"}))
    # A run records the members that it observes before it plans.
    open_state(parse_topology(TOPOLOGY), str(tmp_path)).table.record_member_names(table("d", "two"), {"node-d"})
    assert identity(tmp_path).describe_mismatch(table("d", "two"))
    assert not identity(tmp_path).describe_mismatch(table("abc", "one"))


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
def test_first_cluster_needs_approval_if_unread_nodes_outnumber_it(tmp_path, seen, is_refused):
    seen = replace(seen, established=True)
    identity(tmp_path).record_cluster(seen, may_replace=True)
    identity(tmp_path, allow_new_cluster=True).record_cluster(seen, may_replace=False)
    assert bool(identity(tmp_path).describe_mismatch(seen)) == is_refused
    assert not identity(tmp_path, allow_new_cluster=True).describe_mismatch(seen)
    identity(tmp_path, allow_new_cluster=True).record_cluster(seen, may_replace=True)
    assert not identity(tmp_path).describe_mismatch(seen)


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
def test_only_a_trusted_member_list_is_stored_to_expose_a_dropped_majority(tmp_path, stored, is_known):
    for one in stored:
        identity(tmp_path).record_cluster(one, may_replace=False)
    message = identity(tmp_path).describe_mismatch(table("a", None, missing=frozenset({"node-b"})))
    assert ("node-b, node-c were most of the cluster" in str(message)) == is_known
    assert identity(tmp_path).describe_mismatch(None) is None


@pytest.mark.parametrize(
    ("known", "seen", "allows", "may_replace", "stored"),
    [
        pytest.param(("c", 5), ("c", 6), False, False, ("c", 6, False), id="writes"),
        pytest.param(("c", 5), ("c", 4), False, True, ("c", 5, False), id="an older observation"),
        pytest.param(("c", 5), ("c", 1, True), False, False, ("c", 5, True), id="a loss"),
        pytest.param(("c", 5, True), ("c", 9), False, True, ("c", 9, True), id="a loss lasts"),
        pytest.param(("c", 1), ("c", 0, True), False, True, ("c", 1, False), id="a loss approved meanwhile"),
        pytest.param(("c", 5, True), ("c", 1), True, True, ("c", 1, False), id="allowed"),
        pytest.param(("c", 5, True), ("c", 1), True, False, ("c", 5, True), id="allowed in check mode"),
        pytest.param(("c", 5, True), ("d", 1), False, True, ("d", 1, False), id="another cluster"),
    ],
)
def test_only_an_allowed_run_lowers_the_stored_revision(
    tmp_path: Path, known: Any, seen: Any, allows: bool, may_replace: bool, stored: Any
) -> None:
    identity(tmp_path).record_cluster(table("abc", None, revision=DataRevision(*known)), True)
    cluster = identity(tmp_path, allow_new_cluster=allows)
    assert (cluster.known_revision is None) == allows
    cluster.record_cluster(table("abc", None, revision=DataRevision(*seen)), may_replace)
    assert identity(tmp_path).known_revision == stored


def test_revision_of_a_refused_cluster_is_not_stored(tmp_path: Path) -> None:
    identity(tmp_path).record_cluster(table("abc", None, revision=DataRevision("c", 5)), True)
    forced = table("a", None, revision=DataRevision("c", 9), missing=frozenset({"node-b", "node-c"}))
    identity(tmp_path).record_cluster(forced, True)
    assert identity(tmp_path).known_revision == ("c", 5, False)


def test_state_is_written_at_once_only_for_a_loss_or_its_approval(tmp_path: Path, monkeypatch: Any) -> None:
    def writes(revision: DataRevision | None, **policy: bool) -> list[bool]:
        cluster, found = identity(tmp_path, **policy), []
        update = cluster._store.update
        monkeypatch.setattr(
            cluster._store, "update", lambda change, synced=False: found.append(synced) or update(change)
        )
        cluster.record_cluster(table("abc", None, revision=revision), True)
        return found

    assert writes(DataRevision("c", 5)) == [False, False]
    assert identity(tmp_path)._store.state.cluster.id == ""
    assert writes(DataRevision("c", 5)) == writes(None) == []
    assert writes(DataRevision("c", 6)) == writes(DataRevision("d", 6)) == [False]
    assert writes(DataRevision("d", 2), allow_new_cluster=True) == [True]
    assert writes(DataRevision("d", 1, True)) == writes(DataRevision("d", 3), allow_new_cluster=True) == [True]
