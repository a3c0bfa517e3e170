# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The programs ``patroni`` and ``galera`` and the gate, on replies of real servers.

``TEST_RECORD=1 make patroni galera`` records the replies again.
"""

from __future__ import annotations

import io
import json
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.program import Program
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.programs import galera, patroni
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.protocol import check_reply
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.run import run_maintenance
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile import machines
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import inspect_cluster
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

RECORDINGS = Path(__file__).with_name("recorded")
PROGRAMS = {"galera": galera, "patroni": patroni}
MAY_STOP = {
    "galera-backup": "",
    "galera-desynced": "db1 db2 db3",
    "galera-garbd": "db1 db2 garb",
    "galera-garbd_and_one": "db2",
    "galera-lagging": "db2",
    "galera-long_name": "db1 db2 db3",
    "galera-not_primary": "db2",
    "galera-stopped": "db3",
    "galera-three": "db1 db2 db3",
    "galera-transfer": "",
    "galera-two": "",
    "galera-weights": "db2 db3",
    "patroni-cascade": "db1 db2 db3",
    "patroni-expired": "db2",
    "patroni-failsafe": "",
    "patroni-lagging": "db2",
    "patroni-nofailover": "db2",
    "patroni-nosync": "db2",
    "patroni-own_standby_names": "",
    "patroni-paused": "",
    "patroni-priority_0": "db2",
    "patroni-standby_cluster": "db1 db2",
    "patroni-stopped": "db2",
    "patroni-strict_quorum_standby": "db1 db2 db3",
    "patroni-strict_sync_standby": "db1 db2 db3",
    "patroni-strict_two": "",
    "patroni-three": "db1 db2 db3",
    "patroni-two": "db1 db2",
}


def load(situation):
    return [json.loads(line) for line in (RECORDINGS / f"{situation}.jsonl").read_text().splitlines()]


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

        async def call(_program, operation, node):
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

    def call(_request, path, body=None):
        if path == "/cluster":
            return 200, json.dumps({"members": members})
        sent.append(body["candidate"])
        return responses[len(sent) - 1]

    monkeypatch.setattr(patroni, "call", call)
    reply = patroni.hand_over({"node": {"id": "db1"}, "candidates": ["db2", "db%203"]})
    assert (sent, reply["outcome"]) == (named, outcome)


@pytest.mark.parametrize("program", PROGRAMS.values(), ids=PROGRAMS)
@pytest.mark.parametrize(
    ("options", "fact"),
    [({"password": "x"}, "options.password is unknown"), ({"ca_cert": "absent.crt"}, "/absent.crt does not exist")],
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


def test_galera_does_not_log_in_without_the_tls_that_was_requested(monkeypatch):
    """PyMySQL 1.1 logs in without TLS if the server offers none."""
    logins = []

    def connect(connection):
        connection.server_capabilities = 0
        connection._request_authentication()

    monkeypatch.setattr(galera.pymysql.Connection, "connect", connect)
    monkeypatch.setattr(galera.pymysql.Connection, "_request_authentication", lambda one: logins.append(one.user))
    with pytest.raises(ConnectionError, match="does not offer TLS"):
        galera.query({"node": {"host": "127.0.0.1", "port": 1}, "options": {"tls": True}, "secrets": {}, "timeout": 1})
    assert logins == []


def test_patroni_primary_stays_while_only_its_api_is_down(inspect):
    primary, replica = load("patroni-two")
    result = inspect("patroni-two", [{**primary, "reads": [None]}, replica])
    assert may_stop(result) == ""
    assert "db2 follows it" in str(result["ok_to_stop"]["db1"])


def test_patroni_standby_counts_only_once_the_dcs_shows_it_running(inspect):
    servers = load("patroni-strict_sync_standby")
    for _own, members, _config in servers[0]["reads"]:
        (replica,) = (one for one in members if one["role"] == "replica")
        replica["state"] = "starting"
    assert may_stop(inspect("patroni-strict_sync_standby", servers)) == replica["name"]


def test_patroni_that_is_too_old_is_reported():
    own, members, config = load("patroni-two")[0]["reads"][0]
    own["patroni"] = {"version": "3.0.2", "scope": "shop"}
    assert "Upgrade it to 3.2" in patroni.describe(own, members, config)["error"]
