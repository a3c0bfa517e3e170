# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How nodes are matched with etcd's members, and what the member table reports about them."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.etcdctl import format_etcdctl
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.foreign_nodes import (
    advise_on_isolated_member,
    describe_foreign_node,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.member_urls import MemberUrlGuesser
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.options import OPTIONS
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.replies import (
    MemberStatus,
    Snapshot,
    parse_connected_peers,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.rules import choose_next_leader
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.table_builder import annotate_table
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.tables.member_lists import (
    ClusterSnapshot,
    Member,
    choose_trusted_report,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    SILENT,
    DataRevision,
    MemberDetails,
    MemberEntry,
    MemberTable,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node

OWN_CLUSTER, OTHER_CLUSTER = "4d", "63"


def listed(number: int, host: str | None = None, *, started: bool = True, learner: bool = False) -> Member:
    host = host or f"10.0.0.{number}"
    clients = (f"http://{host}:2379",) if started else ()
    name = f"etcd-{number}" if started else ""
    return Member(str(number), name, (f"http://{host}:2380",), clients, not learner, started, learner)


THREE = (listed(1), listed(2), listed(3))


def report(
    number: int, members: tuple[Member, ...] = THREE, cluster: str = OWN_CLUSTER, proven: bool = True
) -> MemberStatus:
    return MemberStatus(str(number), members, proven, cluster, "1" if proven else None)


def snapshot_of(reports: Mapping[str, MemberStatus], *more: Any, **named: Any) -> Snapshot:
    snapshot = ClusterSnapshot(report(1), reports, *more, **named)
    main = choose_trusted_report([*reports.values(), *snapshot.foreign_nodes.values()])
    assert main
    return replace(snapshot, main=main)


def table(snapshot: Snapshot, **fields: Any) -> MemberTable:
    assert all(one.is_foreign_to(snapshot.main) for one in snapshot.foreign_nodes.values())
    assert not any(one.is_foreign_to(snapshot.main) for one in snapshot.reports.values())
    desired = snapshot.reports.keys() | snapshot.silent.keys() | snapshot.foreign_nodes.keys()
    layout = MemberUrlGuesser(dict.fromkeys(OPTIONS.names), snapshot.main.members)
    return annotate_table(
        replace(snapshot.build_member_table("etcd", desired), **fields),
        snapshot,
        layout,
        {name: Node(name) for name in desired},
    )


def names(found: MemberTable) -> Mapping[str, str]:
    return {entry.id: entry.name for entry in found.entries}


def test_responding_node_is_matched_to_an_etcd_member_by_member_id() -> None:
    snapshot = snapshot_of({"a": report(2), "b": report(1), "c": report(3)})
    assert names(table(snapshot)) == {"1": "b", "2": "a", "3": "c"}


def test_only_unsupported_versions_cause_a_warning() -> None:
    def note(version: str) -> str:
        snapshot = snapshot_of({"a": replace(report(1), details=MemberDetails(version=version)), "b": report(2)})
        return " ".join(one.cause for one in table(snapshot).notes if one.code == "untested_version")

    assert [version for version in ("3.3.27", "3.4.23", "3.5.30", "3.6.14", "3.7.1", "3.8.0") if note(version)] == [
        "3.3.27",
        "3.8.0",
    ]
    assert "etcd 3.8.0" in note("3.8.0")


def test_unknown_member_id_in_driver_config_lost_is_reported() -> None:
    note = table(snapshot_of({"a": report(1), "b": report(2)}, lost={"3", "2379"})).notes[0].reason
    assert note.startswith("driver_config.lost: no member has the id 2379,")


def test_member_declared_lost_is_reported_if_it_is_still_running() -> None:
    note = table(snapshot_of({"a": report(1), "b": report(2)}, lost={"2", "3"})).notes[0].reason
    assert note.startswith("driver_config.lost: b is running")


def test_stopped_member_that_a_voter_still_reports_as_connected_gets_advice() -> None:
    connected = {"1": {"2"}, "2": {"1", "3"}}
    found = table(snapshot_of({"a": report(1), "b": report(2)}, silent={"c": {"10.0.0.3"}}, connected=connected))
    entry = found.by_name["c"]
    assert entry.state == SILENT
    assert all("etcdctl member remove 3" in text for text in (entry.start_instructions, entry.why))


def test_unreachable_node_is_matched_to_an_etcd_member_by_address() -> None:
    snapshot = snapshot_of({"a": report(1), "b": report(2)}, silent={"c": {"10.0.0.3"}})
    found = table(snapshot)
    assert names(found)["3"] == "c"
    assert found.missing == frozenset()


def test_unreachable_node_is_matched_to_a_member_whose_host_name_resolves_to_its_address() -> None:
    members = (listed(1), listed(2), listed(3, "kv3.example.net"))
    resolved = {"kv3.example.net": {"10.0.0.3"}}
    found = table(
        snapshot_of({"a": report(1, members), "b": report(2, members)}, silent={"c": {"10.0.0.3"}}, addresses=resolved)
    )
    assert names(found)["3"] == "c"


def test_member_with_an_unresolvable_host_name_could_be_any_unreachable_node() -> None:
    members = (listed(1), listed(2), listed(3, "kv3.example.net"))
    snapshot = snapshot_of(
        {"a": report(1, members), "b": report(2, members)},
        silent={"c": {"10.0.0.9"}},
        addresses={f"10.0.0.{n}": {f"10.0.0.{n}"} for n in (1, 2)},
    )
    assert table(snapshot).by_name["etcd-3"].may_be == "c"
    resolved = replace(snapshot, addresses={**snapshot.addresses, "kv3.example.net": {"10.0.0.3"}})
    assert table(resolved).by_name["etcd-3"].may_be is None
    assert table(resolved).missing == {"c"}


def test_unreachable_node_with_an_unresolvable_host_name_could_be_any_dead_member() -> None:
    """A headless Service has no DNS record for a pod that is down."""
    known = {f"10.0.0.{n}": {f"10.0.0.{n}"} for n in (1, 2, 3)}
    snapshot = snapshot_of({"a": report(1), "b": report(2)}, silent={"c": {"kv-2.kv.example.net"}}, addresses=known)
    assert table(snapshot).by_name["etcd-3"].may_be == "c"


def aliases(snapshot: Snapshot) -> Mapping[str, str]:
    found = snapshot.member_names_by_alias
    assert not table(snapshot).missing & found.keys()
    return found


def test_member_that_is_listed_twice_counts_once() -> None:
    assert aliases(snapshot_of({"b": report(1), "a": report(1), "c": report(2), "d": report(3)})) == {"b": "a"}
    silent = snapshot_of({"a": report(1), "b": report(2)}, silent={"c": {"10.0.0.3"}, "d": {"10.0.0.3", "fd00::3"}})
    assert aliases(silent) == {"d": "c"}


def test_unreachable_node_at_the_address_of_a_running_member_is_treated_as_that_member() -> None:
    members = (listed(1, "kv1.test"), listed(2))
    addresses = {"kv1.test": {"10.0.0.1", "fd00::1"}}
    snapshot = snapshot_of(
        {"a": report(1, members), "b": report(2, members)}, silent={"c": {"fd00::1"}}, addresses=addresses
    )
    assert aliases(snapshot) == {"c": "a"}
    assert aliases(replace(snapshot, lost={"1"})) == {"c": "a"}, "the member responds"
    assert aliases(replace(snapshot, foreign_nodes={"c": report(9, (listed(9),), OTHER_CLUSTER)})) == {}


def test_node_is_not_matched_to_a_member_by_a_client_url_that_all_members_share() -> None:
    members = tuple(listed(number)._replace(clients=("http://kv.test:2379",)) for number in (1, 2))
    addresses = {"kv.test": {"10.0.0.1", "10.0.0.2", "10.0.0.3"}}
    snapshot = snapshot_of(
        {"a": report(1, members), "b": report(2, members)}, silent={"c": {"10.0.0.3"}}, addresses=addresses
    )
    assert aliases(snapshot) == {}
    assert table(snapshot).missing == {"c"}


def test_two_members_at_the_address_of_one_unreachable_node_are_both_kept() -> None:
    members = (listed(1), listed(2), listed(3), listed(4, "10.0.0.3"))
    known = {f"10.0.0.{n}": {f"10.0.0.{n}"} for n in (1, 2, 3)}
    snapshot = snapshot_of(
        {"a": report(1, members), "b": report(2, members)}, silent={"c": {"10.0.0.3"}}, addresses=known
    )
    found = table(snapshot)
    assert names(found)["3"] == "c"
    assert found.by_name["etcd-4"].may_be == "c"


def test_partitioned_voter_does_not_count_towards_failure_tolerance() -> None:
    five = tuple(listed(number) for number in range(1, 6))
    snapshot = snapshot_of({str(number): report(number, five, proven=number < 4) for number in range(1, 6)})
    assert (table(snapshot).failure_tolerance, table(snapshot).by_name["5"].state) == (0, SILENT)


def test_new_node_that_reuses_a_member_name_at_another_address_is_not_taken_for_that_member() -> None:
    snapshot = snapshot_of(
        {"a": report(1), "b": report(2)}, silent={"etcd-3": {"10.0.0.9"}}, addresses={"10.0.0.3": {"10.0.0.3"}}
    )
    found = table(snapshot)
    assert names(found)["3"] == "etcd-3 (3)"
    assert "etcd-3" in found.by_name["etcd-3 (3)"].names
    assert found.missing == {"etcd-3"}


def test_member_is_dead_only_if_a_majority_of_voters_is_disconnected_from_it() -> None:
    five = tuple(listed(number) for number in range(1, 6))
    snapshot = snapshot_of({str(number): report(number, five) for number in range(1, 4)})
    lost, kept = set("123"), set("1235")
    for connected, state in (([lost, lost, lost], DEAD), ([lost, lost, kept], SILENT), ([lost], SILENT)):
        found = table(replace(snapshot, connected=dict(zip("123", connected, strict=False))))
        assert found.by_name["etcd-5"].state == state


def test_larger_of_two_etcd_clusters_is_authoritative_even_during_a_leader_election() -> None:
    alone = report(3, (listed(3),), OTHER_CLUSTER)
    snapshot = snapshot_of(
        {"a": report(1, proven=False), "b": report(2, proven=False)}, {}, {"c": alone}, {"c": {"10.0.0.3"}}
    )
    found = table(snapshot)
    assert names(found)["3"] == "c"
    assert found.foreign_nodes.keys() == {"c"}
    assert "2 of 3 voters" in found.blocker.cause
    assert choose_trusted_report([report(1, (listed(1),)), alone]) is None


def test_removed_member_that_still_runs_is_reported_as_outside_the_cluster() -> None:
    two = THREE[:2]
    snapshot = snapshot_of({"a": report(1, two), "b": report(2, two)}, {}, {"c": report(3, THREE, proven=False)})
    found = table(snapshot)
    assert found.foreign_nodes["c"].cause.startswith("the node was removed from this cluster")
    assert (len(found.entries), found.blocker) == (2, None)


def test_different_member_lists_are_reported() -> None:
    snapshot = snapshot_of({"a": report(1), "b": report(2, THREE[:2])})
    assert table(snapshot).blocker.cause == "b and a list different members"


def test_connected_peers_are_parsed_from_the_metrics() -> None:
    lines = [
        f'etcd_network_active_peers{{Local="1",Remote="{remote}"}} {active}'
        for remote, active in (("ab", 1), ("2", 0), ("3", 2))
    ]
    assert parse_connected_peers(
        "\n".join(["# HELP etcd_network_active_peers …", *lines, "etcd_server_has_leader 1"])
    ) == {"ab", "3"}


def test_display_name_is_the_same_whether_or_not_the_source_lists_the_member() -> None:
    in_source = table(snapshot_of({"a": report(1), "b": report(2), "c": report(3)}))
    dropped = table(snapshot_of({"a": report(1), "b": report(2)}))
    assert in_source.details["c"].display_name == dropped.details["etcd-3"].display_name == "etcd-3"


def test_members_with_the_same_name_are_displayed_with_their_ids() -> None:
    members = (listed(1), listed(2)._replace(name="etcd-1"), listed(3, started=False))
    found = table(snapshot_of({"a": report(1, members), "b": report(2, members)}))
    assert [one.display_name for one in found.details.values()] == ["etcd-1 (1)", "etcd-1 (2)", "10.0.0.3"]


def test_raft_lag_is_relative_to_the_leader_and_does_not_make_member_lists_differ() -> None:
    def with_indexes(*indexes: int) -> MemberTable:
        numbered = enumerate(indexes, start=1)
        return table(
            snapshot_of({f"n{n}": replace(report(n), details=MemberDetails(raft_index=i)) for n, i in numbered})
        )

    assert [one.lag for one in with_indexes(90, 70, 91).details.values()] == [0, 20, 0]
    assert [one.lag for one in with_indexes(90, 70).details.values()] == [0, 20, None]
    assert with_indexes(90, 70, 91) == with_indexes(95, 95, 95)


@pytest.mark.parametrize(
    ("node", "listed_as", "refuses", "is_other_server"),
    [
        (Node("etcd-4"), {}, True, True),
        (Node("etcd-4"), {}, False, False),
        (Node("kv3.other.test"), {}, True, False),
        (Node("10.0.0.9"), {}, True, False),
        (Node("10.0.0.9"), {"3": "10.0.0.3"}, True, True),
        (Node("10.0.0.9"), {"3": "10.0.0.9"}, True, False),
        (Node("10.0.0.9", attributes={"pod_name": "etcd-3"}), {"3": "10.0.0.3"}, True, False),
    ],
    ids=["other name", "host is down", "same name", "address", "other address", "same address", "same pod"],
)
def test_unresolvable_member_is_not_matched_to_a_differently_named_node_that_refuses_connections(
    node: Node, listed_as: dict[str, str], refuses: bool, is_other_server: bool
) -> None:
    members = (listed(1), listed(2), listed(3, "kv3.example.net"))
    snapshot = snapshot_of(
        {"etcd-1": report(1, members), "etcd-2": report(2, members)},
        silent={node.name: {"10.0.0.9"}},
        refusing={node.name: node} if refuses else {},
        listed_as=listed_as,
    )
    assert table(snapshot).by_name["etcd-3"].may_be == (None if is_other_server else node.name)


def test_member_is_unreachable_for_its_peers_only_if_no_voter_is_connected_to_it() -> None:
    snapshot = snapshot_of({"a": report(1), "b": report(2), "c": report(3)})
    assert replace(snapshot, connected={"1": {"2"}, "2": {"1"}, "3": {"1", "2"}}).isolated_member_ids == {"3"}
    assert not replace(snapshot, connected={"1": {"2"}, "2": {"1", "3"}, "3": {"1", "2"}}).isolated_member_ids
    assert not snapshot.isolated_member_ids, "no metrics were read"


def test_learner_is_dead_if_the_single_voter_has_no_connection_to_it() -> None:
    members = (listed(1), listed(2, learner=True))
    assert table(snapshot_of({"a": report(1, members)}, connected={"1": set()})).by_name["etcd-2"].state == DEAD


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_advice_for_an_isolated_member_names_its_peer_url_and_only_with_tls_its_certificate(scheme: str) -> None:
    advice = advise_on_isolated_member(Member("3", "etcd-3", (f"{scheme}://10.0.0.3:2380",)))
    assert f"connect to {scheme}://10.0.0.3:2380" in advice
    assert ("peer certificate" in advice) == (scheme == "https")


def test_founding_member_with_data_of_another_cluster_is_told_how_to_start() -> None:
    """No run prints start options for such a member, because the cluster already lists it by name."""
    awaited = Member("3", "etcd-3", ("http://10.0.0.3:2380",))
    alone = report(9, (listed(9, "10.0.0.3"),), OTHER_CLUSTER)
    remedy = describe_foreign_node(alone, report(1, (*THREE[:2], awaited)), None).remedy
    assert remedy.endswith("start it with this cluster's initial-cluster and initial-cluster-state existing")


@pytest.mark.parametrize(
    ("name", "advertised", "tls", "expected"),
    [
        ("kv1", "http://localhost:2379", None, "http://10.0.0.1:2379"),
        ("kv1", "http://kv1.internal:2379", None, "http://10.0.0.1:2379"),
        ("kv1", "http://10.0.0.1:2479", None, "http://10.0.0.1:2479"),
        ("kv1", "http://10.0.0.1:2479", {}, "https://10.0.0.1:2379"),
        ("kv1.example.net", "https://kv1.example.net:2379", {}, "https://kv1.example.net:2379"),
        ("kv1", "https://kv1.internal:2379", {"check_hostname": False}, "https://kv1.internal:2379"),
        ("kv1", "https://127.0.0.1:2379", {"check_hostname": False}, "https://10.0.0.1:2379"),
    ],
)
def test_printed_command_uses_an_advertised_url_only_if_it_leads_to_the_member(
    name: str, advertised: str, tls: dict[str, bool] | None, expected: str
) -> None:
    member = Member("1", "kv1", ("http://10.0.0.1:2380",), (advertised,), True, True)
    snapshot = snapshot_of({name: report(1, (member,))}, endpoints={"1": Node(name, "10.0.0.1")})
    command = format_etcdctl(snapshot, {**dict.fromkeys(OPTIONS.names), "tls": tls}, "alarm", "disarm")
    assert command == f"`ETCDCTL_ENDPOINTS={expected} etcdctl alarm disarm`"


@pytest.mark.parametrize(
    ("revision", "refuses", "code", "state"),
    [
        (None, False, None, DEAD),
        (DataRevision("c", 1), False, None, DEAD),
        (DataRevision("c", 1, True), True, "new_cluster", DEAD),
        (DataRevision("c", 1, True), False, "new_cluster", SILENT),
    ],
)
def test_member_that_hangs_is_not_dead_after_a_loss_of_writes(revision, refuses, code, state) -> None:
    down = {"silent": {"c": {"10.0.0.3"}}, "refusing": {"c": Node("c")} if refuses else {}}
    snapshot = snapshot_of({"a": report(1), "b": report(2)}, connected={"1": {"2"}, "2": {"1"}}, **down)
    found = table(snapshot, revision=revision)
    assert (found.blocker and found.blocker.code, found.by_name["c"].state) == (code, state)


@pytest.mark.parametrize(
    ("stopping", "cut_off", "chosen"), [("", "", "a"), ("a", "", "c"), ("", "a", "c"), ("ac", "", "a")]
)
def test_next_leader_keeps_running_and_is_reached_if_possible(stopping: str, cut_off: str, chosen: str) -> None:
    entries = tuple(MemberEntry(name, name, RUNS, peer_problem="cut off" * (name in cut_off)) for name in "cba")
    assert choose_next_leader(MemberTable("etcd", entries, "b"), set(stopping)).name == chosen
    assert choose_next_leader(MemberTable("etcd", entries[1:2], "b")) is None
