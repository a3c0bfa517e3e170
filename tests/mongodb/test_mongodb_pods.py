# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""MongoDB in a StatefulSet, whose pods are in the API double. Only the members can resolve the pods' names."""

import re
from collections.abc import Callable, Generator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.programs import mongodb as program

from tests.harness import etcd_runs
from tests.harness.etcd_runs import refusals, warnings
from tests.harness.kubernetes.double import kube_api
from tests.harness.mongodb import Mongod, driver, heal, initiate, majority_writes, mongods
from tests.harness.preloaded_programs import preloaded_programs  # noqa: F401
from tests.harness.scale_down import scale_down
from tests.harness.time_limits import longer_time_limits  # noqa: F401
from tests.harness.waiting import wait_until

DRIVER = "ansible_collections.selfheal.cluster.plugins.module_utils._drivers.external.driver"
DOMAIN = "db.prod.svc.cluster.local"


def name_of(server: Mongod) -> str:
    return f"{server.name}.{DOMAIN}"


def host_of(server: Mongod) -> str:
    return f"{name_of(server)}:27017"


def publish(servers: Sequence[Mongod], to: Sequence[Mongod]) -> None:
    for one in to:
        one.hosts_file.write_text("".join(f"{server.address} {name_of(server)}\n" for server in servers))


@contextmanager
def pods(servers: Sequence[Mongod]) -> Generator[dict[str, Any]]:
    """Yield the options of a topology that lists the servers as pods."""
    with kube_api() as api:
        for one in servers:
            api.add_pod(one.name, one.address, namespace="prod", labels={"app": "db"}, hostname=one.name)
        config = {"namespace": "prod", "lookup": "pods", "selector": "app=db", "service_name": "db", "mode": "hostname"}
        yield {"strategy": "kubernetes", "config": {**config, **api.auth}, **driver()}


def converge(servers: Sequence[Mongod]) -> dict[str, Any]:
    with pods(servers) as options:
        return etcd_runs.heal(servers, **options)


def converge_until(servers: Sequence[Mongod], holds: Callable[[dict[str, Any]], bool]) -> dict[str, Any]:
    results = []
    wait_until(lambda: results.append(converge(servers)) or holds(results[-1]), 30, "the expected result")
    return results[-1]


def is_whole(result: dict[str, Any]) -> bool:
    return result["verdict"] == "whole"


def reconfigure(primary: Mongod, members: list[dict[str, Any]]) -> None:
    config = primary.config()
    primary.command("replSetReconfig", {**config, "version": config["version"] + 1, "members": members})


def recreate(server: Mongod, servers: Sequence[Mongod]) -> None:
    """Restart a server at a new address, with its data."""
    server.kill()
    server.address = "10.21.1.1"
    server.host = f"{server.address}:27017"
    publish(servers, to=servers)
    server.start()
    wait_until(lambda: sorted(server.states()) == ["PRIMARY", "SECONDARY", "SECONDARY"], 60, "the pod to rejoin")


@pytest.mark.isolated
def test_pod_joins_under_its_name_and_votes_once_every_voter_resolves_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(f"{DRIVER}._CATCH_UP_TIMEOUT", 1)
    with mongods(tmp_path, 3, as_pods=True) as servers:
        a, b, new = servers
        publish([a, b], to=servers)
        initiate([a, b], db1={"host": host_of(a)}, db2={"host": host_of(b)})
        converge_until(servers, lambda result: "the primary does not reach this node" in str(result))
        assert len(a.votes()) == 2

        publish(servers, to=[a, new])
        held = converge_until(servers, lambda result: f"{name_of(b)} cannot reach the learner" in str(result))
        assert (refusals(held), a.votes()[host_of(new)]) == ({name_of(new): "no_answer"}, 0)

        publish(servers, to=[b])
        converge_until(servers, is_whole)
        recreate(new, servers)
        assert not converge_until(servers, is_whole)["warnings"]
        assert a.votes() == dict.fromkeys(map(host_of, servers), 1)


@pytest.mark.isolated
def test_pod_that_is_stored_under_its_address_is_reported_and_the_printed_command_renames_it(tmp_path: Path) -> None:
    with mongods(tmp_path, 3, as_pods=True) as servers:
        a, b, pod = servers
        publish(servers, to=servers)
        initiate(servers, db1={"host": host_of(a)}, db2={"host": host_of(b)})
        assert heal(servers, max_lag=20)["verdict"] == "whole"  # a machine keeps its address
        result = converge(servers)
        assert result["verdict"] == "not_whole"
        with pods(servers) as options:
            answers = etcd_runs.may_stop(servers, **options)
            assert "rs.reconfig(c)" in etcd_runs.check_stop(servers, pod, **options)["msg"]
        reasons = {name: {one["reason"] for one in answer["reasons"]} for name, answer in answers.items()}
        assert [name for name in reasons if "cannot_return" in reasons[name]] == [name_of(pod)]
        command = r'`c = rs.conf\(\); c.members.find\(m => m._id == (\d+)\).host = "(.*?)"; rs.reconfig\(c\)`'
        ((number, host),) = set(re.findall(command, warnings(result)))
        reconfigure(a, [{**one, "host": host} if one["_id"] == int(number) else one for one in a.config()["members"]])
        converge_until(servers, is_whole)
        with pods(servers) as options:
            assert "cannot_return" not in str(etcd_runs.may_stop(servers, **options))
        recreate(pod, servers)


@pytest.mark.isolated
def test_learner_with_a_wrong_name_is_replaced_as_the_message_advises(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(f"{DRIVER}._CATCH_UP_TIMEOUT", 1)
    with mongods(tmp_path, 2, as_pods=True) as servers:
        a, new = servers
        publish([a], to=servers)
        initiate([a], db1={"host": host_of(a)})
        learner = {"_id": 9, "host": host_of(new), "votes": 0, "priority": 0, "tags": {program.LEARNER_TAG: "true"}}
        reconfigure(a, [*a.config()["members"], learner])  # as if its DNS record was deleted after it was added
        (host,) = set(re.findall(r'`rs\.remove\("(.*?)"\)`', warnings(heal(servers, check=True))))
        assert host == host_of(new)
        reconfigure(a, [one for one in a.config()["members"] if one["host"] != host])
        options = {"members": {new.name: {"host": new.host}}}
        wait_until(lambda: is_whole(heal(servers, options=options)), 20, "the node to join")
        assert a.votes() == {host_of(a): 1, new.host: 1}


@pytest.mark.isolated
def test_node_is_not_added_while_its_name_leads_to_another_server(tmp_path: Path) -> None:
    with mongods(tmp_path, 3, as_pods=True) as servers:
        a, new, other = servers
        a.hosts_file.write_text(f"{a.address} {name_of(a)} alias\n{other.address} {name_of(new)}\n")
        initiate([a], db1={"host": host_of(a)})
        publish(servers, to=[new])  # the node itself finds its name, and the controller cannot resolve it
        before = a.config()
        for given in ({"host": "alias:27017"}, {}):
            result = heal([a, new], options={"members": {new.name: given}})
            assert [one["state"] for one in result["steps"]] == ["failed"], result["steps"]
            assert (a.config(), a.leads(), other.states()) == (before, True, ["STARTUP"])
        assert f"the primary does not reach this node at {host_of(new)}" in str(result)
        with other.frozen():  # like a firewall that drops packets
            assert "the primary does not reach this node" in str(heal([a, new], timeout=10))
        publish(servers, to=servers)
        wait_until(lambda: is_whole(heal([a, new])), 20, "the node to join")
        assert a.votes() == {host_of(a): 1, host_of(new): 1}

        # The primary must reject the probe even if the name of another member leads to the primary.
        a.hosts_file.write_text(f"{a.address} {name_of(a)} {name_of(new)}\n{other.address} {name_of(other)}\n")
        before = a.config()
        entry = {"_id": 99, "host": host_of(other), "votes": 0, "priority": 0}
        nodes = {"node": {"host": a.address}, "member": {"host": other.address}}
        request = {key: {**node, "port": None, "name": key, "id": "0"} for key, node in nodes.items()}
        probe = {**before, "version": before["version"] + 1, "members": [*before["members"], entry]}
        program.check_host({**request, "options": {}, "secrets": {}, "timeout": 30}, probe)
        assert a.config() == before


def test_set_with_an_arbiter_is_scaled_down_as_the_manual_says(tmp_path: Path) -> None:
    with mongods(tmp_path, 4) as servers:
        a, b, leaving, arbiter = servers
        initiate(servers, db4={"arbiterOnly": True})
        with majority_writes([a, b]):
            staying = [a.address, b.address, arbiter.address]
            scale_down(staying, {leaving.address: leaving.kill}, driver(max_lag=20), tmp_path, "not_whole")
        assert "writeConcernError" not in program.write_note(a.client(), "majority", 30)
