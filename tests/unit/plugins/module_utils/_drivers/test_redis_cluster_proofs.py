# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A Redis step without proof is refused, and only the refusal's own name in ``policy.accept_loss`` permits it."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster import (
    health,
    misdirected,
    proofs,
    repairs,
    replication,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.maintenance import (
    build_maintenance_readiness,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.server import Server
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.shard_servers import get_layout

from .test_redis_cluster import (
    AHEAD,
    AOF,
    EMPTIED,
    LOADED,
    RESTARTED,
    STALE,
    THIRDS,
    Fake,
    healthy,
    id_of,
    name,
    observed,
    planned,
    report_of,
)
from .test_redis_cluster_step_checks import FAILED, UNSAVED, table_of

NO_CONFIG, NO_USERS = {"settings": None}, {"report": {"users": None}}
UNCOUNTED = {"report": {"why_keys_are_unchecked": "memory is short"}}
SAVES, VALKEY = {"settings": {"save": "60 1"}}, {"info": {"valkey_version": "9.1.0"}}
NEEDS_REPLICAS = {"info": {**AOF, "min_slaves_good_slaves": "2"}}
UNREAD_LOG = {**NO_CONFIG, "info": AOF}
OTHER_KINDS = ["slots:*", "replica:*"]


@pytest.fixture(autouse=True)
def _replicas_get_no_time_to_catch_up(monkeypatch):
    monkeypatch.setattr(replication, "_CATCH_UP", 0.0)


def saves(points):
    return {"settings": {"save": points}}


def seen_by(number, about, nodes=None, **fields):
    """Return the fields of a node whose line about one node differs from the others'."""
    lines = dict(report_of(number, nodes or healthy()).lines)
    lines[id_of(about)] = lines[id_of(about)]._replace(**fields)
    return {"report": {"lines": lines}}


def log(fsync):
    return {"info": AOF, "settings": {"appendfsync": fsync}}


def rewrite(status, field="", **others):
    info = {**AOF, "aof_last_bgrewrite_status": status, f"aof_rewrite_{field}": "1", **others}
    return {**log("everysec"), "info": info}


def entries(text):
    """Turn "kind:1" into the entry for node 1."""
    return [f"{word[:-1]}{name(int(word[-1]))}" for word in text.split()]


def server(number, **fields):
    return Server(name(number), report_of(number, {number: Fake(**{"keys": 9, **fields})}))


@pytest.mark.parametrize(
    ("changes", "stopping", "expected"),
    [
        pytest.param({1: SAVES}, 1, "persistence:4", id="the heir saves nothing"),
        pytest.param({1: SAVES}, 4, "", id="that replica may stop"),
        pytest.param({1: SAVES, 4: rewrite("err", "scheduled")}, 1, "persistence:4", id="its first rewrite failed"),
        pytest.param({1: SAVES, 4: rewrite("err", "in_progress")}, 1, None, id="another attempt is awaited"),
        pytest.param({1: SAVES, 4: rewrite("err")}, 1, "", id="a later rewrite failed, and the file is whole"),
        pytest.param({1: SAVES, 4: rewrite("ok", "in_progress")}, 1, None, id="a rewrite is awaited"),
        pytest.param({1: SAVES, 4: rewrite("ok", "scheduled")}, 1, None, id="a rewrite is scheduled"),
        pytest.param({1: saves(""), 4: rewrite("err", "scheduled")}, 1, "", id="the primary has no file either"),
        pytest.param({1: saves(""), 4: rewrite("ok", "scheduled")}, 1, "", id="no file is awaited"),
        pytest.param({1: SAVES, 4: {**rewrite("ok", "scheduled", aof_enabled="0"), **SAVES}}, 1, "", id="BGREWRITEAOF"),
        pytest.param({1: SAVES, 4: SAVES}, 1, "", id="both save"),
        pytest.param({4: {"info": {"slave0": "ip=a,state=wait_bgsave"}}}, 4, None, id="it sends a full copy"),
        pytest.param({4: {"info": {"slave0": "ip=a,state=send_bulk"}}}, 1, None, id="its replica sends one"),
        pytest.param({1: {"info": {"slave0": "ip=a,state=online"}}}, 1, "", id="it only streams"),
        pytest.param({4: SAVES}, 1, "", id="only the heir saves"),
        pytest.param({1: log("no"), 4: SAVES}, 1, "persistence:4", id="the heir has only snapshots"),
        pytest.param({1: log("everysec"), 4: log("no")}, 1, "persistence:4", id="the heir never syncs"),
        pytest.param({1: log("always"), 4: log("everysec")}, 1, "persistence:4", id="the heir syncs less often"),
        pytest.param({1: SAVES, 4: SAVES, 7: {"primary": 1}}, 1, "", id="another replica is fit"),
        pytest.param({1: NO_CONFIG}, 1, "persistence:4", id="the primary may save"),
        pytest.param({1: SAVES, 4: NO_CONFIG}, 1, "persistence:4", id="the heir may not save"),
        pytest.param({4: NO_CONFIG}, 1, "", id="the primary saves nothing"),
        pytest.param({1: NO_CONFIG, 4: SAVES}, 1, "persistence:4", id="the primary may save more often"),
        pytest.param({1: SAVES, 4: saves("61 1")}, 1, "persistence:4", id="the heir saves later"),
        pytest.param({1: SAVES, 4: saves("60 2")}, 1, "persistence:4", id="the heir needs more changes"),
        pytest.param({1: saves("60 1 5 9"), 4: SAVES}, 1, "persistence:4", id="the heir lacks a save point"),
        pytest.param({1: saves("60 9 900 1"), 4: saves("1 99 59 1")}, 1, "", id="one point covers both"),
        pytest.param({1: log("everysec"), 4: log("everysec")}, 1, "", id="both sync alike"),
        pytest.param({1: log("everysec"), 4: log("always")}, 1, "", id="the heir syncs more often"),
        pytest.param({1: log("always"), 4: UNREAD_LOG}, 1, "", id="INFO shows the heir's file"),
        pytest.param({1: UNREAD_LOG, 4: log("no")}, 1, "", id="INFO shows the primary's file"),
        pytest.param({1: NO_CONFIG, 4: UNREAD_LOG}, 1, "", id="INFO shows that only the heir has a file"),
        pytest.param({1: NO_CONFIG}, 4, "", id="INFO shows that no replica is needed"),
        pytest.param({1: {**NO_CONFIG, **NEEDS_REPLICAS}, 7: {"primary": 1}}, 4, "min_replicas:1", id="some are"),
        pytest.param({1: NEEDS_REPLICAS, 7: {"primary": 1}}, 4, "", id="their number is known"),
        pytest.param({1: NO_USERS, 4: NO_USERS}, 1, "acl_users:4 acl_users:1", id="unknown users"),
        pytest.param({1: NO_USERS, 4: NO_USERS}, 4, "", id="a replica hands no client over"),
        pytest.param({1: UNCOUNTED, 4: VALKEY}, 1, "stray_keys:1", id="the heir deletes stray keys"),
        pytest.param({1: UNCOUNTED}, 1, "", id="the heir keeps them"),
        pytest.param({1: {**UNCOUNTED, **VALKEY}, 4: FAILED}, 1, "stray_keys:1", id="a restart deletes them"),
        pytest.param({1: {**UNCOUNTED, **VALKEY}, 4: UNSAVED}, 1, None, id="a replica has a copy"),
        pytest.param({1: UNCOUNTED, 4: FAILED}, 1, "", id="a restart keeps them"),
        pytest.param({1: {**NO_CONFIG, **NEEDS_REPLICAS}, 4: FAILED}, 4, "", id="the member is down already"),
    ],
)
def test_stop_without_proof_needs_its_own_name(changes, stopping, expected):
    risks = build_maintenance_readiness(table_of(changes)).risks
    found = [list(one.loses) for one in risks if one.member == name(stopping)]
    assert found == ([[]] if expected is None else [[one] for one in entries(expected)])


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        pytest.param({1: FAILED}, "replica:4", id="the replica may have the only copy"),
        pytest.param({1: FAILED, 4: log("everysec")}, "", id="the shard keeps a file"),
        pytest.param({1: FAILED, 4: {"keys": 0}}, "", id="the replica is empty"),
        pytest.param({1: FAILED, 4: FAILED}, "", id="the replica is down too"),
        pytest.param({4: FAILED}, "", id="the primary runs"),
    ],
)
def test_start_of_a_primary_that_has_not_failed_over(changes, expected):
    risks = build_maintenance_readiness(table_of(changes)).start_risks
    assert [(one.member, list(one.loses)) for one in risks] == [(name(1), entries(expected))] * bool(expected)


@pytest.mark.parametrize(
    ("primary", "heir", "is_known"), [(SAVES, {}, True), (NO_CONFIG, {}, False), (SAVES, NO_CONFIG, False)]
)
def test_unread_persistence_is_not_reported_as_a_fact(primary, heir, is_known):
    (doubt,) = proofs.doubt_failover(server(4, **heir), server(1, **primary))
    assert doubt.cause.startswith("it is unknown") != is_known


UNLIMITED = {"info": {"maxmemory": "0"}}
CACHE = {**UNCOUNTED, "info": {"maxmemory_policy": "allkeys-lru"}}


@pytest.mark.parametrize(
    ("source", "target", "accept_eviction", "expected"),
    [
        (UNLIMITED, {}, False, ""),
        ({"keys": 0}, {**UNLIMITED, **NO_CONFIG}, False, ""),
        (NO_CONFIG, NO_CONFIG, False, "key_size:1 key_size:2"),
        (NO_USERS, {}, False, "acl_users:1"),
        ({}, {**UNCOUNTED, "info": {"maxmemory_policy": "noeviction"}}, True, "stray_keys:2"),
        ({}, CACHE, False, "stray_keys:2"),
        ({}, CACHE, True, ""),
    ],
)
def test_move_needs_proof_that_the_keys_survive(source, target, accept_eviction, expected):
    doubts = proofs.doubt_move(server(1, **source), server(2, **target), accept_eviction)
    assert [entry for one in doubts for entry in one.names] == entries(expected)


def using(size, **info):
    return {"info": {"used_memory": str(size), **info}}


@pytest.mark.parametrize(
    ("needed", "fullest", "info", "is_doubted"),
    [
        pytest.param(25, 100, {}, False, id="small"),
        pytest.param(26, 100, {}, True, id="not small"),
        pytest.param(50, 100, {"used_memory_rss": "200"}, False, id="small beside the whole process"),
        pytest.param(50, 150, {}, False, id="as full as the fullest"),
        pytest.param(40, 150, {}, False, id="less full"),
        pytest.param(51, 150, {}, True, id="fuller"),
        pytest.param(51, 150, {"maxmemory": "999"}, False, id="the limit is known"),
    ],
)
def test_receiver_without_maxmemory_may_grow_a_little_or_as_far_as_another_primary(needed, fullest, info, is_doubted):
    target = server(2, **using(100, **{"maxmemory": "0", **info}))
    doubts = proofs.doubt_memory(target, needed, [target, server(1, **using(fullest))], server(3, **using(0)))
    assert [entry for one in doubts for entry in one.names] == entries("maxmemory:2") * is_doubted


@pytest.mark.parametrize(("needed", "planned", "measured"), [(50, 0, 0), (51, 1, 0), (63, 1, 0), (64, 1, 1)])
def test_source_counts_with_its_peak_and_a_measured_batch_may_exceed_the_plan_a_little(needed, planned, measured):
    target = server(2, **using(100, maxmemory="0"))
    source = server(1, **using(10, used_memory_peak="157", used_memory_startup="7"))
    checks = proofs.doubt_memory, proofs.doubt_measured_growth
    assert [len(list(check(target, needed, [target, source], source))) for check in checks] == [planned, measured]


def libraries(**code):
    return {"report": {"libraries": code}}


NEW = {"primary": 0, "keys": 0}


@pytest.mark.parametrize(
    ("changes", "unlisted", "expected", "step"),
    [
        ({1: using(900), 2: using(900, maxmemory="0")}, [1, 4], "maxmemory:2", ("drain", 1)),
        ({1: using(90), 2: using(900, maxmemory="0")}, [1, 4], "", ("drain", 1)),
        ({1: SAVES}, [1], "persistence:4", ("failover", 4)),
        ({1: {**NO_CONFIG, **NEEDS_REPLICAS}, 7: {"primary": 1}}, [7], "min_replicas:1", ("forget", 7)),
        ({1: {**NO_CONFIG, **NO_USERS, **NEEDS_REPLICAS}, 4: FAILED}, [4], "", ("forget", 4)),
        ({4: {**NEW, **libraries(a=b"1")}}, [], "functions:4", ("replicate", 4)),
        ({4: {**NEW, **libraries(a=b"1")}, 1: libraries(a=b"2")}, [], "functions:4", ("replicate", 4)),
        ({4: {**NEW, "report": {"libraries": None}}}, [], "functions:4", ("replicate", 4)),
        ({4: {**NEW, **libraries(a=b"1")}, 1: libraries(a=b"1")}, [], "", ("replicate", 4)),
        ({4: {**NEW, **libraries(a=b"1")}, 1: libraries(a=b"1", b=b"2")}, [], "", ("replicate", 4)),
    ],
)
def test_change_without_proof_needs_its_own_name(changes, unlisted, expected, step):
    nodes = healthy()
    nodes |= {n: Fake(**{**vars(nodes.get(n, Fake())), **fields}) for n, fields in changes.items()}
    listed, fewest = sorted(nodes.keys() - unlisted), 2 if step[0] == "drain" else 3
    refused = planned(nodes, listed, {"accept_loss": OTHER_KINDS}, min_primaries=fewest)
    assert (step in refused, "data" in dict(refused)) == (not expected, bool(expected))
    assert step in planned(nodes, listed, {"accept_loss": entries(expected)}, min_primaries=fewest)


def test_planned_failover_waits_for_the_first_rewrite_of_the_heir():
    changes = {1: SAVES, 4: rewrite("ok", "in_progress")}
    nodes = {n: Fake(**{**vars(one), **changes.get(n, {})}) for n, one in healthy().items()}
    assert planned(nodes, [2, 3, 4, 5, 6]) == [("changing", 1)]


@pytest.mark.parametrize(
    ("own", "reached_at", "is_repaired"),
    [
        pytest.param("10.9.9.9", "10.0.0.1", True, id="moved"),
        pytest.param("10.0.0.1", "10.9.9.9", False, id="announced"),
        pytest.param("10.9.9.9", "10.9.9.9", False, id="clients use another network than the peers"),
        pytest.param("10.9.9.9", "10.8.8.8", False, id="no address is confirmed"),
        pytest.param("", "10.0.0.1", False, id="clients keep the address that they have dialled"),
    ],
)
def test_node_that_gives_clients_a_former_address_is_met_again(own, reached_at, is_repaired):
    lines = dict(report_of(1, healthy()).lines)
    lines[id_of(1)] = lines[id_of(1)]._replace(ip=own)
    table = table_of({1: {"report": {"lines": lines, "peer_ip": reached_at}}})
    assert [(one.node, one.observer) for one in repairs.plan_repairs(table)] == [(name(1), name(2))] * is_repaired
    assert (len(table.faults), get_layout(table).find_peer_with_newer_address(name(2))) == (is_repaired, None)


TAKES_OVER = {"primary": 0, "slots": THIRDS[2]}
CHAINED = {"primary": 4, "keys": 9, "info": {"master_replid": "1"}}


@pytest.mark.parametrize(
    ("changes", "unlisted", "number", "remedy", "offers_takeover"),
    [
        ({4: {"info": STALE}}, [], 4, "may have writes", True),
        ({4: {"info": {**STALE, **AHEAD}}, 1: {"info": RESTARTED}}, [], 4, " has writes", True),
        ({7: {**CHAINED, "info": STALE}}, [], 7, "may have writes", False),
        ({7: CHAINED, 1: FAILED}, [], 7, "Start the primary", False),
        ({7: CHAINED, 1: {"info": {"redis_version": "8.4.0"}}}, [], 7, "cannot load the data", False),
        ({7: CHAINED}, [7], 7, "does not list the replica", False),
    ],
)
def test_replica_that_no_run_may_attach_gets_its_own_remedy(changes, unlisted, number, remedy, offers_takeover):
    found = misdirected.find_misdirection(get_layout(table_of(changes, unlisted)), name(number))
    assert (found.primary, remedy in found.remedy, "TAKEOVER" in found.remedy) == (None, True, offers_takeover)


@pytest.mark.parametrize("changes", [{4: {"info": STALE}}, {4: FAILED}], ids=["it has met its primary", "it is down"])
def test_replica_that_a_reconnect_cannot_overwrite_holds_up_no_member(changes):
    layout = get_layout(table_of({**changes, 6: {"flags": "fail?"}}))
    assert misdirected.find_cut_off_members(layout) == [name(6)]


def test_replica_that_is_only_behind_awaits_no_choice():
    assert not misdirected.why_reconnect_would_lose_keys(get_layout(table_of({4: {"info": {"master_replid": "old"}}})))


def test_only_the_newest_replica_of_an_emptied_primary_is_reconnected_and_only_if_it_stands_for_no_election():
    changes = {number: {"flags": "fail?"} for number in range(1, 8)}
    changes[1] |= {**SAVES, "info": EMPTIED}
    changes[7] |= {"primary": 1, "keys": 9, "info": {**STALE, **LOADED}}
    lines = dict(report_of(4, {n: Fake(**{**vars(one), "flags": "fail?"}) for n, one in healthy().items()}).lines)
    lines[id_of(4)] = lines[id_of(4)]._replace(flags=frozenset({"myself", "slave", "nofailover"}))
    changes[4] |= {"info": {**STALE, **AHEAD}, "report": {"lines": lines}}
    assert misdirected.find_members_to_reconnect(get_layout(table_of(changes))) == list(map(name, range(2, 7)))


def moved(**changes):
    """Return a cluster in which no member finds another, and replica 4 has restarted while its primary is down."""
    nodes = {number: replace(one, flags="fail?") for number, one in healthy().items()}
    nodes[1] = replace(nodes[1], **FAILED)
    nodes[4] = replace(nodes[4], **{"info": {**STALE, **LOADED}, "report": {"peer_ip": "10.9.9.4"}, **changes})
    return nodes


@pytest.mark.parametrize(
    ("changes", "accepted", "waits"),
    [
        pytest.param({}, [], True, id="restarted"),
        pytest.param({"settings": {"cluster-replica-validity-factor": "0"}}, [], True, id="it would be elected"),
        pytest.param({}, ["replica:4"], False, id="accepted"),
        pytest.param({"keys": 0}, [], False, id="empty"),
        pytest.param({"info": {"master_link_down_since_seconds": "5"}}, [], False, id="it has not restarted"),
        pytest.param({"report": {}}, [], False, id="the members know its address"),
    ],
)
def test_replica_is_not_reconnected_while_its_primary_may_return(changes, accepted, waits):
    policy = {"accept_loss": entries(" ".join(accepted))}
    table = observed(moved(**changes), range(1, 7), policy, {})[3].member_table
    layout = get_layout(table)
    assert misdirected.find_members_to_reconnect(layout) == [name(n) for n in range(2, 7) if n != 4 or not waits]
    assert ("Start the primary" in str(table.faults)) == waits
    advice = health.advise_promotion(replace(layout, older_copies={name(1): name(4)}), [name(1)], "FORCE")
    assert ("TAKEOVER" in advice) == waits


@pytest.mark.parametrize(
    ("changes", "leaving", "step"),
    [
        pytest.param({6: FAILED}, 6, "forget", id="a dead replica"),
        pytest.param({}, 6, "data", id="a running replica"),
        pytest.param({3: FAILED}, 3, "data", id="a dead primary"),
        pytest.param({3: FAILED, 6: FAILED}, 3, "data", id="a dead primary whose slots would get a new epoch"),
        pytest.param({3: {**FAILED, "slots": ""}, 6: TAKES_OVER}, 3, "forget", id="a primary that has failed over"),
        pytest.param({6: FAILED, 7: {"primary": 6, **FAILED, "flags": "noaddr"}}, 6, "forget", id="a dead chain"),
        pytest.param({6: FAILED, 7: {"primary": 6}}, 6, "data", id="a dead replica that has a replica"),
    ],
)
def test_replica_that_is_left_out_does_not_block_the_removal_of_a_dead_member_without_data(changes, leaving, step):
    nodes = healthy()
    nodes |= {number: replace(nodes.get(number, Fake()), **fields) for number, fields in changes.items()}
    lines = report_of(4, {number: replace(one, flags="fail?") for number, one in (nodes | healthy()).items()}).lines
    nodes[4] = replace(nodes[4], flags="fail?", info={**STALE, **LOADED}, report={"lines": lines})
    assert (step, leaving) in planned(nodes, sorted(nodes.keys() - {leaving}))


@pytest.mark.parametrize(("epoch", "owner"), [(1, False), (4, True), (5, True)])
def test_dead_primary_loses_its_slots_only_to_a_claim_with_a_higher_epoch(epoch, owner):
    changes = {1: FAILED, 4: {"primary": 0, "slots": THIRDS[0]}, 5: seen_by(5, 1, epoch=epoch)}
    assert bool(get_layout(table_of(changes)).members[name(1)].slots) == owner


@pytest.mark.parametrize(("epoch", "is_offered"), [(5, True), (6, True), (7, False)])
def test_takeover_is_offered_only_if_it_would_outrank_the_primary(epoch, is_offered):
    layout = get_layout(table_of({1: seen_by(1, 1, epoch=epoch), 4: {"info": STALE}}))
    assert ("TAKEOVER" in misdirected.find_misdirection(layout, name(4)).remedy) == is_offered


@pytest.mark.parametrize("unfit", [{"info": {"maxmemory": "1"}}, {"users": []}], ids=["too small", "lacks a user"])
@pytest.mark.parametrize("flags", [(), ("nofailover",)])
def test_unfit_replica_beside_a_fit_one_is_a_fault_if_redis_may_elect_it(unfit, flags):
    own = seen_by(7, 7, {**healthy(), 7: Fake(primary=1)}, flags=frozenset({"myself", "slave", *flags}))
    fit = {"users": ["app"], "info": {"used_memory": "9"}}
    table = table_of({1: fit, 4: fit, 7: {**fit, "primary": 1, **own, **unfit}})
    assert [name(7) in one.cause for one in table.faults] == [True] * (not flags)


@pytest.mark.parametrize(
    ("changes", "fault"),
    [
        ({1: {"report": {"why_keys_are_unchecked": "needs +multi", "is_key_check_denied": True}}}, "+multi"),
        ({1: {"report": {"why_writes_are_unchecked": "NOPERM"}}}, "could not be checked for a CLIENT PAUSE"),
        ({1: {"info": {"min_slaves_good_slaves": "0"}}}, "fewer working replicas"),
        ({4: seen_by(4, 4, flags=frozenset({"myself", "slave", "nofailover"}))}, "would not take over"),
    ],
)
def test_shard_that_is_weak_or_unchecked_is_a_fault(changes, fault):
    assert [fault in one.cause for one in table_of(changes).faults] == [True]


def test_peer_without_a_link_confirms_no_address():
    changes = {number: seen_by(number, 1, is_connected=False) for number in range(2, 7)}
    layout = get_layout(table_of({**changes, 1: seen_by(1, 1, ip="10.9.9.9")}))
    assert layout.find_peer_with_newer_address(name(1)) is None


@pytest.mark.parametrize(
    ("changes", "waits"),
    [
        pytest.param({1: {"slots": ""}}, False, id="its primary has no slots"),
        pytest.param({2: seen_by(2, 4, ip="10.9.9.4")}, False, id="one member has found it"),
        pytest.param(
            {2: {"report": {"lines": report_of(2, {n: one for n, one in moved().items() if n != 4}).lines}}},
            True,
            id="one member does not list it",
        ),
    ],
)
def test_replica_of_a_dead_primary_waits_only_while_that_protects_a_shard(changes, waits):
    nodes = moved()
    nodes |= {number: replace(nodes[number], **fields) for number, fields in changes.items()}
    layout = get_layout(observed(nodes, range(1, 7), {}, {})[3].member_table)
    assert bool(misdirected.why_reconnect_would_lose_keys(layout)) == waits


@pytest.mark.parametrize(
    ("primary", "unlisted", "heir"),
    [
        pytest.param(FAILED, [4], 4, id="the newest replica of a dead primary"),
        pytest.param({}, [4], 7, id="a running primary waits for its heir"),
        pytest.param({}, [7], 4, id="a listed replica"),
    ],
)
def test_heir_is_the_newest_replica_only_if_the_primary_is_down(primary, unlisted, heir):
    table = table_of({1: primary, 4: {"info": AHEAD}, 7: {"primary": 1}}, unlisted)
    assert get_layout(table).members[name(1)].heir == name(heir)


def test_role_and_slots_of_a_running_member_are_its_own_word_and_a_dead_primary_has_no_synced_replica():
    changes = {2: seen_by(2, 2, slots=1 << 6000), 6: seen_by(6, 6, primary=None)}
    members = get_layout(table_of({**changes, 1: FAILED, 4: {"info": {"master_link_status": "up"}}})).members
    assert (members[name(2)].slots, members[name(6)].primary, members[name(4)].is_synced) == (1 << 6000, None, False)
