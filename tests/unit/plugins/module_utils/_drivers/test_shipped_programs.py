# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The programs ``patroni`` and ``galera`` and the gate, on replies of real servers.

``TEST_RECORD=1 make patroni galera`` records the replies again.
"""

import io
import json
import re
import ssl
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.program import Program
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.programs import galera, patroni
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.protocol import check_reply
from ansible_collections.selfheal.cluster.plugins.module_utils._io.programs import sanitize_program_message
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.run import run_maintenance
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile import machines
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import inspect_cluster
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table import detail_lines, format_report_table
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from tests.harness.docs.code_blocks import guide

RECORDINGS = Path(__file__).with_name("recorded")
PROGRAMS = {"galera": galera, "patroni": patroni}
MAY_STOP = {
    "galera-backup": "",
    "galera-bootstrap_address": "db2 db3",
    "galera-desynced": "db1 db2 db3",
    "galera-flow_control": "db3",
    "galera-garbd": "db1 db2 garb",
    "galera-garbd_and_one": "db2",
    "galera-lagging": "db2",
    "galera-long_name": "db1 db2 db3",
    "galera-not_primary": "db2",
    "galera-one_writer": "db3",  # here and in galera-read_only, db2 has no donor
    "galera-read_only": "db1 db3",
    "galera-rejecting": "db3",
    "galera-stopped": "db3",
    "galera-three": "db1 db2 db3",
    "galera-transfer": "",
    "galera-two": "",
    "galera-weights": "db2 db3",
    "patroni-cascade": "db2 db3",
    "patroni-diverged": "db1 db2",
    "patroni-expired": "db2",
    "patroni-failsafe": "",
    "patroni-lagging": "db2",
    "patroni-lowered_setting": "db1 db2",
    "patroni-mixed_settings": "db1 db2",
    "patroni-no_commits": "db1 db2",
    "patroni-nofailover": "db2",
    "patroni-nosync": "db2",
    "patroni-own_standby_names": "",
    "patroni-paused": "",
    "patroni-priority_0": "db2",
    "patroni-scheduled": "db1 db2",
    "patroni-shared_address": "",
    "patroni-standby_cluster": "db1 db2",
    "patroni-standby_without_wal": "",
    "patroni-stopped": "db2",
    "patroni-strict_quorum_standby": "db1 db2 db3",
    "patroni-strict_sync_standby": "db1 db2 db3",
    "patroni-strict_two": "",
    "patroni-three": "db1 db2 db3",
    "patroni-two": "db1 db2",
}

WHOLE = {
    *(f"galera-{one}" for one in ("bootstrap_address", "garbd", "long_name", "read_only", "three", "two")),
    *(f"patroni-{one}" for one in ("cascade", "lowered_setting", "mixed_settings", "own_standby_names", "scheduled")),
    *(f"patroni-{one}" for one in ("standby_cluster", "three", "two")),
    *(f"patroni-strict_{one}" for one in ("quorum_standby", "sync_standby", "two")),
}


def load(situation):
    return [json.loads(line) for line in (RECORDINGS / f"{situation}.jsonl").read_text().splitlines()]


def streams(*names):
    return [{"application_name": name[:63], "state": "streaming", "sync_state": "async"} for name in names]


def topology_of(servers, policy):
    nodes = [{"name": one["name"], "address": one["address"]} for one in servers]
    driver = {"driver": "external", "driver_config": {"argv": ["true"], "max_lag": 0.01}, "policy": policy}
    return parse_topology({"strategy": "static", "config": {"nodes": nodes}, **driver})


@pytest.fixture
def inspect(monkeypatch):
    """Return a function that runs ``membership_info`` on a recording."""

    def run(situation, servers=None, **policy):
        servers = servers or load(situation)
        program = PROGRAMS[situation.partition("-")[0]]

        async def call(_program, operation, node, **_source):
            (reads,) = (one["reads"] for one in servers if one["address"] == node.address)
            replies = reads.pop(0) if reads[1:] else reads[0]
            reply = program.describe(*replies) if replies else {"error": "Connection refused", "refused": True}
            return check_reply(operation, {"protocol": 1, **reply})

        monkeypatch.setattr(Program, "call", call)
        return inspect_cluster(topology_of(servers, policy)).values

    return run


def may_stop(result):
    return " ".join(name for name, one in result["ok_to_stop"].items() if one["ok"])


@pytest.mark.parametrize("situation", MAY_STOP)
def test_only_these_members_may_stop(inspect, situation):
    result = inspect(situation)
    assert may_stop(result) == MAY_STOP[situation], result["ok_to_stop"]
    assert (result["verdict"] == "whole") == (situation in WHOLE), result["findings"]


@pytest.mark.parametrize("situation", MAY_STOP)
def test_accepting_the_loss_of_the_majority_frees_only_healthy_galera_nodes(inspect, situation):
    freed = {"galera-two": "db1 db2", "galera-weights": "db1 db2 db3"}
    assert may_stop(inspect(situation, accept_loss=["majority"])) == {**MAY_STOP, **freed}[situation]


@pytest.mark.parametrize(
    ("situation", "leader", "quorum", "tolerance"),
    [
        ("patroni-two", "db1", None, 1),
        ("patroni-strict_sync_standby", "db1", None, 1),
        ("patroni-strict_two", "db1", None, 0),
        ("patroni-nofailover", "db1", None, 0),
        ("galera-three", None, 2, 1),
        ("galera-garbd", None, 2, 1),
        ("galera-weights", None, 3, 0),
    ],
)
def test_table_shows_only_what_the_system_has(inspect, situation, leader, quorum, tolerance):
    table = inspect(situation)["table"]
    assert (table["leader"], table["quorum"], table["tolerance"]) == (leader, quorum, tolerance)


def test_name_of_garbd_is_not_taken_for_a_host_name(inspect, monkeypatch, tmp_path):
    inspect("galera-garbd")
    looked_up = set()

    async def resolve_hosts(hosts, _timeout):
        looked_up.update(hosts)
        return {host: {host} for host in hosts}

    monkeypatch.setattr(machines, "resolve_hosts", resolve_hosts)
    topology = topology_of(load("galera-garbd"), {})
    request = MaintenanceRequest("db1", is_present=True)
    warnings = run_maintenance(topology, request, open_state(topology, str(tmp_path)), lambda _event: None).warnings
    assert looked_up == {one["address"] for one in load("galera-garbd")}
    assert "the machine of garb is unknown" in str(warnings)


def test_galera_joiner_stays_after_its_donor_has_finished(inspect):
    other, donor, joiner = load("galera-transfer")
    donor["reads"] = [[{**wsrep, "wsrep_node_name": "db2"}, *rest] for wsrep, *rest in other["reads"]]
    assert "db3" not in may_stop(inspect("galera-transfer", [other, donor, joiner]))


def test_galera_nodes_with_one_name_are_reported():
    wsrep, view, confirmed = load("galera-two")[0]["reads"][0]
    assert (
        "wsrep_node_name"
        in galera.describe(wsrep, [(uuid, "db1", address) for uuid, _name, address in view], confirmed)["error"]
    )


@pytest.mark.parametrize(
    ("responses", "named", "outcome"),
    [
        ([(200, 'Successfully switched over to "db 3"')], ["db 3"], "done"),
        ([(412, "candidate name does not match with sync_standby"), (200, "")], ["db 3", "db2"], "done"),
        ([(503, "Switchover failed")] * 2, ["db 3", "db2"], "failed"),
        ([(503, "Switchover status unknown")], ["db 3"], "unknown"),
        ([(401, "not authenticated")], ["db 3"], "failed"),
    ],
)
def test_patroni_tries_the_candidates_by_priority(monkeypatch, responses, named, outcome):
    members, sent = [{"name": "db2"}, {"name": "db 3", "tags": {"failover_priority": 2}}], []
    members.append({"name": "cascading", "tags": {"failover_priority": 3}})

    def call(_request, path, body=None):
        if not body:
            return 200, json.dumps({"members": members, "replication": streams("db2", "db 3")})
        sent.append(body["candidate"])
        return responses[len(sent) - 1]

    monkeypatch.setattr(patroni, "call", call)
    reply = patroni.hand_over({"node": {"id": "db1"}, "candidates": ["cascading", "db2", "db%203"]})
    assert (sent, reply["outcome"]) == (named, outcome)


@pytest.mark.parametrize("program", PROGRAMS.values(), ids=PROGRAMS)
@pytest.mark.parametrize(
    ("options", "fact"),
    [({"password": "x"}, "options.password is unknown"), ({"ca_cert": "absent.crt"}, "ca_cert: there is no file")],
)
def test_bad_option_is_named(monkeypatch, program, options, fact):
    monkeypatch.setattr("sys.stdin", io.StringIO(json.dumps({"options": options, "secrets": {}})))
    with pytest.raises(SystemExit, match=fact):
        program.main()


def test_galera_node_stays_if_only_a_desynced_node_could_be_its_donor(inspect):
    servers = load("galera-garbd")
    for wsrep, *_rest in servers[1]["reads"]:
        wsrep.update(wsrep_desync="ON", wsrep_desync_count="1", wsrep_local_state_comment="Donor/Desynced")
    assert may_stop(inspect("galera-garbd", servers, accept_loss=["majority"])) == "db2 garb"


def test_galera_refuses_tls_with_a_pymysql_that_may_log_in_without_it(monkeypatch):
    monkeypatch.setattr(galera.pymysql, "VERSION", (1, 1, 2, "final"))
    with pytest.raises(SystemExit, match=r"TLS needs PyMySQL 1\.2"):
        galera.query({"node": {"host": "127.0.0.1", "port": 1}, "options": {"tls": True}, "secrets": {}, "timeout": 1})


def test_patroni_primary_stays_while_only_its_api_is_down(inspect):
    primary, replica = load("patroni-two")
    result = inspect("patroni-two", [{**primary, "reads": [None]}, replica])
    assert may_stop(result) == ""
    assert "db2 follows it" in str(result["ok_to_stop"]["db1"])


def test_patroni_standby_counts_only_once_the_dcs_shows_it_running(inspect):
    servers = load("patroni-strict_sync_standby")
    for _own, cluster, _config in servers[0]["reads"]:
        (replica,) = (one for one in cluster["members"] if one["role"] == "replica")
        replica["state"] = "starting"
    assert may_stop(inspect("patroni-strict_sync_standby", servers)) == replica["name"]


def test_patroni_that_is_too_old_is_reported():
    own, members, config = load("patroni-two")[0]["reads"][0]
    own["patroni"] = {"version": "3.0.2", "scope": "shop"}
    assert "Upgrade it to 3.2" in patroni.describe(own, members, config)["error"]


@pytest.mark.parametrize(
    ("situation", "fact"),
    [
        (
            "patroni-nofailover",
            "can replace db1 for the primary role. db2 does not count, because it has the tag nofailover",
        ),
        ("patroni-priority_0", "db2 does not count, because its failover_priority is 0"),
        ("patroni-nosync", "db2 does not count, because it has the tag nosync"),
        ("patroni-strict_two", "only 1 of the 2 members needed for synchronous replication. With synchronous_mode_"),
        ("patroni-own_standby_names", "synchronous_standby_names"),
        ("patroni-cascade", "db3 could miss the last writes"),
        ("patroni-shared_address", "restapi.connect_address is 127.0.0.1:8008 on db1, db2"),
        ("galera-bootstrap_address", "-e rolling_will_return=db1"),
        ("galera-one_writer", "db2 does not count, because it has read_only set"),
        ("galera-two", "a crash would cause an outage"),
        ("galera-weights", "with their unequal votes, the 3 voters tolerate 0 failures, not 1"),
    ],
)
def test_status_names_the_cause_of_a_refusal(inspect, situation, fact):
    lines = list(detail_lines(parse_result("db", inspect(situation))))
    assert sum(fact in one for one in lines) == 1, lines


@pytest.mark.parametrize(("failed", "stoppable"), [(1, "db1 db2 db3"), (2, "db2 db3")])
def test_patroni_primary_needs_a_replica_with_a_working_watchdog(inspect, failed, stoppable):
    servers = load("patroni-three")
    for own, *_rest in (read for one in servers[1 : 1 + failed] for read in one["reads"]):
        own["watchdog_failed"] = True
    result = inspect("patroni-three", servers)
    assert may_stop(result) == stoppable
    assert ("db3 does not count, because its watchdog" in str(result["ok_to_stop"])) == (failed == 2)


def test_patroni_explains_why_all_standbys_of_any_are_needed(inspect):
    servers = load("patroni-three")
    for stream in (one for own, *_rest in servers[0]["reads"] for one in own["replication"]):
        stream["sync_state"] = "quorum"
    assert "how many standbys ANY needs" in str(inspect("patroni-three", servers)["ok_to_stop"]["db2"])


@pytest.mark.parametrize(("status", "permanent"), [(401, True), (403, True), (412, False)])
def test_patroni_does_not_repeat_a_switchover_that_was_denied(monkeypatch, status, permanent):
    text = json.dumps({"members": [], "replication": streams("db2")})
    monkeypatch.setattr(patroni, "call", lambda _request, _path, body=None: (status if body else 200, text))
    assert patroni.hand_over({"node": {"id": "db1"}, "candidates": ["db2"]})["permanent"] == permanent


@pytest.mark.parametrize(
    "error",
    [BrokenPipeError(32, "Broken pipe"), ssl.SSLError(1, "[SSL: TLSV13_ALERT_CERTIFICATE_REQUIRED] tlsv13 alert")],
)
def test_patroni_names_the_missing_client_certificate(error):
    message = sanitize_program_message(patroni.explain(error, {"ca_cert": "ca.pem"}))
    assert message.startswith(str(error))
    assert "set options.client_cert" in message


@pytest.mark.parametrize(
    ("page", "situation"),
    [
        pytest.param("galera", "galera-weights", marks=pytest.mark.runs("galera.rst", "text")),
        pytest.param("patroni", "patroni-paused", marks=pytest.mark.runs("patroni.rst", "text")),
    ],
)
def test_documented_status_is_that_of_a_real_cluster(inspect, page, situation):
    def without_numbers(line):
        return re.sub(r"\d+(\.\d+)+(:\d+)?", "", line).split()

    (shown,) = (block.text for block in guide(page) if block.language == "text")
    name, inventory = re.match(r"(\w+): .*\n.*inventory: (.*)", shown).groups()
    result = parse_result(name, inspect(situation))
    lines = format_report_table([result], name_inventories=lambda _result: inventory)
    printed = [without_numbers(one.text) for one in lines]
    assert [line for line in shown.splitlines() if without_numbers(line) not in printed] == [], printed


def caught_up(result):
    return " ".join(one["name"] for one in result["table"]["members"] if one["caught_up"])


@pytest.mark.parametrize("hidden", ["nothing", "the timelines", "the cascade"])
def test_patroni_replica_of_an_abandoned_timeline_has_not_caught_up(inspect, hidden):
    """Either rule is enough: the DCS may show an old timeline of the leader, and an old tag of the replica."""
    servers = load("patroni-diverged")
    positions = [one["reads"][0][0]["xlog"] for one in servers]
    assert positions[1]["replayed_location"] > positions[2]["location"]
    for own, cluster, _config in (read for one in servers for read in one["reads"]):
        for one in (own, *cluster["members"]) if hidden == "the timelines" else ():
            one["timeline"] = 2
        if hidden == "the cascade" and own["role"] == "primary":
            own["replication"] = streams("db2")
    assert caught_up(inspect("patroni-diverged", servers)) == "db3"


@pytest.mark.parametrize(
    ("change", "fact"),
    [
        ({"role": "primary"}, "db1 holds the leader lock"),
        ({"xlog": {"replayed_location": 2**60, "paused": True}}, "replay is paused"),
    ],
)
def test_patroni_position_is_void_without_replay(inspect, change, fact):
    servers = load("patroni-two")
    for own, *_rest in servers[1]["reads"]:
        own.update(change)
    result = inspect("patroni-two", servers)
    assert (caught_up(result), fact in str(result["findings"])) == ("db1", True)


@pytest.mark.parametrize(
    ("source", "verdict"), [({"host": "source"}, "not_whole"), ({"restore_command": "cp"}, "whole")]
)
def test_patroni_standby_leader_must_stream_unless_it_has_only_an_archive(inspect, source, verdict):
    servers = load("patroni-standby_cluster")
    for own, _cluster, config in servers[0]["reads"]:
        own["replication_state"], config["standby_cluster"] = "in archive recovery", source
    assert inspect("patroni-standby_cluster", servers)["verdict"] == verdict


@pytest.mark.parametrize(
    ("situation", "is_connected", "first"),
    [("lowered_setting", True, ["db2"]), ("lowered_setting", False, []), ("mixed_settings", True, [])],
)
def test_patroni_primary_restarts_first_only_if_that_is_needed_and_safe(inspect, situation, is_connected, first):
    servers = load(f"patroni-{situation}")
    for own, *_rest in () if is_connected else servers[1]["reads"]:
        own["replication"] = []
    members = inspect(f"patroni-{situation}", servers)["table"]["members"]
    assert [one["name"] for one in members if one["restart_first"]] == first
    assert all("max_connections" in one["pending_restart"] for one in members)


@pytest.mark.parametrize(
    ("hosts", "wrong"),
    [
        (["10.0.0.1", "10.0.0.2"], None),
        (["127.0.0.1", "127.0.0.2"], None),
        (["10.0.0.1", "localhost"], "db2"),
        (["10.0.0.1", "10.0.0.1"], "db1, db2"),
    ],
)
def test_patroni_members_must_announce_addresses_of_their_own(hosts, wrong):
    message = patroni.describe_wrong_addresses({f"db{n}": {"host": one} for n, one in enumerate(hosts, 1)})
    assert (message and re.search("postgresql.connect_address is .* on (.*), so", message)[1]) == wrong


@pytest.mark.parametrize(
    ("address", "donors", "fields"),
    [
        ("gcomm://?pc.wait_prim=no", "", ["cannot_return"]),
        ("gcomm://10.0.0.1:4567", "gone,", ["cannot_return"]),
        ("gcomm://10.0.0.1, 10.0.0.2", "gone", ["cannot_return"]),
        ("gcomm://db2", "db1,garb", ["cannot_return"]),
        ("gcomm://db2", "gone,", []),
        ("gcomm://db2", "gone,db2", []),
        ("gcomm://db1", "", ["cannot_return"]),
        ("gcomm://10.0.0.1,10.0.0.9", "", ["cannot_return"]),
    ],
)
def test_galera_node_needs_a_peer_and_a_donor_to_rejoin(address, donors, fields):
    wsrep = {"wsrep_cluster_address": address, "wsrep_sst_donor": donors, "hostname": "db1"}
    wsrep["wsrep_provider_options"] = "base_host = 10.0.0.1; debug = no"
    members = [{"id": f"db{n}", "address": f"10.0.0.{n}", "holds_data": True} for n in (1, 2)]
    members += [{"id": "garb", "holds_data": False}] if "garb" in donors else []
    assert list(galera.describe_restart(wsrep, "db1", members)) == fields


@pytest.mark.parametrize(
    ("address", "other"), [("10.9.0.1,10.9.0.2", "10.0.0.2"), ("10.9.0.1:4567,10.9.0.1:4568", "10.9.0.1:3307")]
)
def test_galera_node_can_rejoin_over_another_network_or_on_the_same_host(address, other):
    wsrep = {"wsrep_cluster_address": f"gcomm://{address}", "wsrep_sst_donor": ""}
    wsrep["wsrep_provider_options"] = "base_host = 10.9.0.1; debug = no"
    members = [{"id": "db1", "address": "10.0.0.1"}, {"id": "db2", "address": other}]
    assert galera.describe_restart(wsrep, "db1", members) == {}


@pytest.mark.parametrize("setting", galera.READ_ONLY)
def test_only_galera_node_that_takes_writes_stays(inspect, setting):
    servers = load("galera-three")
    for wsrep, *_rest in (read for one in servers[1:] for read in one["reads"]):
        wsrep[setting] = "ON"
    assert may_stop(inspect("galera-three", servers)) == "db2 db3"


def test_galera_node_that_cannot_return_stays_although_it_gives_no_member_list(inspect):
    servers = load("galera-rejecting")
    for wsrep, *_rest in servers[2]["reads"]:
        wsrep["wsrep_cluster_address"] = "gcomm://"
    assert may_stop(inspect("galera-rejecting", servers)) == ""


@pytest.mark.parametrize(
    ("name", "tags"),
    [
        ("db2", {"failover_priority": ""}),
        ("db2", {"failover_priority": "1.0"}),
        ("db2", {"nostream": "false"}),
        ("d" * 70, {}),
    ],
)
def test_patroni_names_and_tags_are_read_as_patroni_reads_them(name, tags):
    own, cluster, config = load("patroni-two")[0]["reads"][0]
    cluster["members"][1].update(name=name, tags=tags)
    reply = patroni.describe({**own, "replication": streams(name)}, cluster, config)
    assert (reply["groups"][0]["members"], reply["unreachable"]) == (["db1", name], [])


@pytest.mark.parametrize("value", [None, "on", "remote_apply", "local", "off", False, "no", 0])
def test_single_patroni_member_in_strict_mode_commits_only_without_synchronous_commit(value):
    own, cluster, config = load("patroni-strict_two")[0]["reads"][0]
    config["postgresql"] = {"parameters": {"synchronous_commit": value}}
    reply = patroni.describe({**own, "replication": []}, {"members": cluster["members"][:1]}, config)
    assert ("commits wait" in str(reply["problems"])) == (value in (None, "on", "remote_apply"))


def test_patroni_replica_is_not_called_diverged_while_the_leader_restarts():
    own, cluster, config = load("patroni-two")[1]["reads"][0]
    del cluster["members"][0]["timeline"]
    assert patroni.describe(own, cluster, config)["problems"] == ["Patroni does not report the timeline of the leader"]


def test_diverged_patroni_replica_is_not_blamed_on_the_network(inspect):
    printed = " ".join(detail_lines(parse_result("db", inspect("patroni-diverged"))))
    assert ("`patronictl reinit shop db1`" in printed, "network" in printed) == (True, False), printed


@pytest.mark.parametrize(("timeline", "is_advised"), [(None, False), (1, False), (2, True)])
def test_cascading_patroni_replica_is_rebuilt_after_its_upstream(timeline, is_advised):
    own, cluster, config = load("patroni-diverged")[1]["reads"][0]
    cluster["members"][0]["timeline"] = timeline
    assert ("reinit shop db2" in str(patroni.describe(own, cluster, config)["problems"])) == is_advised


@pytest.mark.parametrize(
    ("peers", "donors", "others"),
    [
        pytest.param("10.0.0.1:4567,10.0.0.1:4568", "", ["10.0.0.1:3307", "10.0.0.3"], id="one shares the host"),
        pytest.param("10.0.0.9,db2", "", ["10.0.0.2"], id="a name"),
        pytest.param("10.0.0.9", "", ["10.0.0.2", None], id="a member without an address"),
        pytest.param("10.0.0.9", "db2", [], id="no member list"),
    ],
)
def test_galera_node_may_rejoin_if_its_peers_cannot_be_compared(peers, donors, others):
    wsrep = {"wsrep_cluster_address": f"gcomm://{peers}", "wsrep_sst_donor": donors}
    wsrep["wsrep_provider_options"] = "base_host = 10.0.0.1; debug = no"
    members = [{"id": f"db{n}", **({"address": one} if one else {})} for n, one in enumerate(["10.0.0.1", *others], 1)]
    assert galera.describe_restart(wsrep, "db1", members) == {}
