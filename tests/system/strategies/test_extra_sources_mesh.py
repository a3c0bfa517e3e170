# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One mesh from several sources, with real Erlang nodes and a real nameserver."""

import json
import time

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover

from tests.harness.ansible.background import events_in, run
from tests.harness.ansible.inventories import evaluate, list_inventory, write
from tests.harness.dns.faults import faulty_nameserver, rcode
from tests.harness.dns.nameserver import nameserver
from tests.harness.erlang.beam import COOKIE, beams, is_whole, join, wait_whole
from tests.harness.erlang.clusters import AT_ONCE, lost_links, run_once
from tests.harness.kubernetes.double import kube_api
from tests.harness.waiting import wait_until

WEB, WORKER = "web.example.test", "worker.example.test"
MEMBERSHIP = "selfheal.cluster.membership"


@pytest.fixture
def web():
    with beams(3, basename="web") as nodes:
        yield nodes


@pytest.fixture
def workers(web):
    with beams(3, basename="worker", port=web[0].port) as nodes:
        yield nodes


@pytest.fixture
def zone(web, workers):
    with nameserver({WEB: addresses(web), WORKER: addresses(workers)}) as server:
        yield server


def addresses(nodes):
    return [node.address for node in nodes]


def dns(server, query, **config):
    return {
        "strategy": "dns",
        "config": {**server.config, "query": query, "node_basename": query.partition(".")[0], **config},
    }


def pods(api):
    config = {"namespace": api.namespace, "lookup": "pods", "selector": "app=worker", "node_basename": "worker"}
    return {"strategy": "kubernetes", "config": {**config, **api.auth, "allow_empty": True}}


def options(zone, web, *extra):
    return {
        **dns(zone, WEB),
        "extra_sources": list(extra),
        "driver_config": {"cookie": COOKIE, "port": web[0].port},
        "policy": AT_ONCE,
    }


def converge(zone, web, *extra):
    return run_once(parse_topology(options(zone, web, *extra)))


def test_two_applications_form_one_mesh_and_keep_their_own_limits(zone, web, workers):
    assert converge(zone, web, dns(zone, WORKER))["verdict"] == "whole"
    assert is_whole([*web, *workers])

    zone.set_addresses(WORKER, addresses(workers[:1]))  # 34 % of all six nodes would allow two removals
    assert [one["reason"] for one in converge(zone, web, dns(zone, WORKER))["refused"]] == ["max_prune"] * 2

    zone.set_addresses(WORKER, addresses(workers[:2]))
    assert converge(zone, web, dns(zone, WORKER))["verdict"] == "whole"
    assert not workers[2].peers()
    assert lost_links([*web, *workers[:2]], but=workers[2:]) == {}


@pytest.mark.long
def test_failing_source_stops_removals_but_no_join(zone, web, workers):
    join([*web[:2], *workers])
    zone.set_addresses(WEB, addresses(web[1:]))
    with faulty_nameserver(rcode("SERVFAIL")) as broken:
        result = converge(zone, web, dns(broken, WORKER, allow_empty=True))
    assert (result["status"], result["verdict"], result["pruned"]) == ("partial", "not_whole", [])
    assert "extra_sources[0] (dns): DNS query worker.example.test" in " ".join(result["warnings"])
    wait_whole([*web, *workers])


@pytest.mark.long
@pytest.mark.parametrize("left", [{}, {"TXT": ['"none"']}], ids=["vanished", "empty"])
def test_scaling_to_zero_is_ordinary_only_if_allowed(tmp_path, zone, web, workers, left):
    join([*web, *workers])
    zone.replace(WORKER, **left)
    allowed = dns(zone, WORKER, allow_empty=True)
    draining = run_once(parse_topology(options(zone, web, allowed)), memory=str(tmp_path / "state"))
    assert (draining["verdict"], draining["pruned"]) == ("changing", [])
    for node in workers:
        node.kill()
    wait_whole(web)
    assert converge(zone, web, dns(zone, WORKER))["status"] == "partial"
    result = converge(zone, web, allowed)
    assert (result["verdict"], result["warnings"]) == ("whole", [])

    zone.set_addresses(WEB, addresses(web[:2]))
    assert {one["node"] for one in converge(zone, web, allowed)["pruned"]} == {web[2].name}


@pytest.mark.long
def test_misspelt_source_that_may_be_empty_removes_no_running_member(zone, web, workers):
    join([*web, workers[0]])
    misspelt = options(zone, web, dns(zone, "wroker.example.test", node_basename="worker", allow_empty=True))
    assert [one["reason"] for one in run_once(parse_topology(misspelt))["refused"]] == ["empty"]
    assert is_whole([*web, workers[0]])
    assert run_once(parse_topology({**misspelt, "remove": [workers[0].name]}))["verdict"] == "whole"


def test_name_has_vanished_only_if_every_nameserver_says_so():
    with nameserver({WEB: ["127.0.0.1"]}) as server, faulty_nameserver(rcode("SERVFAIL")) as broken:
        for others, status in (([], "complete"), ([broken.spec], "partial")):
            worker = dns(server, WORKER, allow_empty=True, nameservers=[server.spec, *others])
            extra = [worker, {**worker, "strategy": "dns_srv"}]
            assert discover(parse_topology({**dns(server, WEB), "extra_sources": extra}).source).status == status


@pytest.mark.long
@pytest.mark.parametrize(
    "place",
    [
        "last",
        "first",
    ],
)
def test_adding_a_source_keeps_a_pause(ansible, tmp_path, zone, web, workers, place):
    file = str(write(tmp_path, {"chat": options(zone, web)}))
    ansible.playbook("selfheal.cluster.pause", "-i", file, "-e", "for=1h").ok()
    first, second = [dns(zone, WEB), dns(zone, WORKER)][:: 1 if place == "last" else -1]
    write(tmp_path, {"chat": {**options(zone, web, second), **first}})
    result = ansible.playbook("selfheal.cluster.converge", "-i", file).ok().of("chat", MEMBERSHIP)
    assert {one["reason"] for one in result["refused"]} == {"paused"}
    ansible.playbook("selfheal.cluster.pause", "-i", file, "-e", "for=0").ok()
    ansible.playbook("selfheal.cluster.converge", "-i", file).ok()
    assert is_whole([*web, *workers])


@pytest.mark.long
def test_schedule_without_the_new_source_removes_none_of_its_nodes(ansible, tmp_path, zone, web):
    zone.set_addresses(WEB, addresses(web[:2]))
    zone.set_addresses(WORKER, addresses(web[2:]))
    old = write(tmp_path, {"chat": options(zone, web)}, "old.cluster.yml")
    new = write(tmp_path, {"chat": options(zone, web, dns(zone, WORKER, node_basename="web"))})
    for file, schedule in ((old, "selfheal"), (new, ""), (old, "selfheal")):
        done = ansible.playbook("selfheal.cluster.converge", "-i", str(file), SELFHEAL_CLUSTER_SCHEDULE=schedule)
    result = done.of("chat", MEMBERSHIP)
    assert [one["reason"] for one in result["refused"]] == ["superseded"]
    assert is_whole(web)


@pytest.mark.long
@pytest.mark.parametrize("has_vars_from", [False, True])
def test_cluster_file_with_a_secret_and_a_relative_path(ansible, tmp_path, zone, web, workers, has_vars_from):
    project = tmp_path / "project"
    project.mkdir()
    (project / "hosts.ini").write_text(f"[jobs]\n{workers[0].address}\n[jobs:vars]\nbase=worker\n")
    config = {"sources": ["hosts.ini"], "node_basename": "{{ base }}" if has_vars_from else "worker"}
    with kube_api() as api:
        api.add_pod("worker-1", workers[1].address, labels={"app": "worker"})
        topology = options(zone, web, {"strategy": "inventory", "config": config}, pods(api))
        topology["vars_from"] = "jobs" if has_vars_from else None
        file = write(project, {"chat": topology}, discover=True, topology_hosts=True)
        assert api.token in file.read_text()
        hosts = ("-i", str(project / "hosts.ini"))
        listed = ansible.run("ansible-inventory", "--list", *hosts, "-i", str(file)).ok()
        assert {workers[0].address, f"chat.{workers[1].name}"} <= set(
            json.loads(listed.stdout)["cluster_chat"]["hosts"]
        )
        done = ansible.playbook("selfheal.cluster.converge", *hosts, "-i", str(file), "-vvv").ok()
        assert api.token not in listed.output + done.output
        assert is_whole([*web, *workers[:2]])
        arguments = "strategy=topology_strategy, config=topology_config, extra_sources=topology_extra_sources"
        assert evaluate(ansible, file, "chat", f"query('selfheal.cluster.nodes', {arguments}) | length", *hosts) == 5


@pytest.mark.long
def test_secret_of_one_source_is_masked_in_the_message_of_another(ansible, tmp_path):
    with kube_api() as api:
        (tmp_path / "token").write_text(api.token)
        argv = ["sh", "-c", f"echo rejected $(cat {tmp_path}/token) >&2; exit 1"]
        topology = {"strategy": "command", "config": {"argv": argv}, "extra_sources": [pods(api)]}
        listed, _hosts = list_inventory(ansible, write(tmp_path, {"chat": topology}))
        for done in (listed, ansible.task("selfheal.cluster.nodes_info", **topology)):
            assert "rejected ********" in done.text
            assert api.token not in done.output


@pytest.mark.long
def test_loop_watches_and_polls_every_source(ansible, tmp_path, zone, web, workers):
    zone.remove(WORKER)
    zone.set_addresses(WEB, addresses(web[:2]))
    events = tmp_path / "events"
    with kube_api() as api:
        topology = options(zone, web, pods(api), dns(zone, WORKER, allow_empty=True))
        with run(ansible, {**topology, "duration": "2h", "interval": "1h", "events_file": str(events)}) as running:
            assert running.shows("joined")
            running.descendants()
            wait_until(lambda: api.watches == 1, 60, "the watch")
            for node, add in (
                (workers[0], lambda: zone.set_addresses(WORKER, addresses(workers[:1]))),
                (workers[1], lambda: api.add_pod("worker-1", workers[1].address, labels={"app": "worker"})),
                (web[2], lambda: zone.set_addresses(WEB, addresses(web))),
            ):
                time.sleep(2)  # for any round that the last join has started
                add()
                assert running.shows(f"joined {node.name}")
            wait_whole([*web, *workers[:2]])
    assert {one["event"] for one in events_in(events)} == {"joined"}


@pytest.mark.long
def test_loop_waits_only_once_for_a_source_that_hangs(ansible, tmp_path, zone, web, workers):
    """Nothing polls a command between the rounds, so only its recovery can start the round that joins the worker."""
    zone.set_addresses(WEB, addresses(web[:2]))
    file, timeout = tmp_path / "nodes", 15
    argv = ["sh", "-c", f"until [ -s {file} ]; do sleep 0.2; done; cat {file}"]
    hanging = {"strategy": "command", "config": {"argv": argv, "format": "lines", "timeout": timeout}}
    with run(ansible, {**options(zone, web, hanging), "duration": "2h", "interval": "1h"}) as running:
        assert running.shows("joined")
        running.descendants()
        began = time.monotonic()
        zone.set_addresses(WEB, addresses(web))
        assert running.shows(f"joined {web[2].name}")
        assert time.monotonic() - began < timeout
        time.sleep(2)  # for any round that the join has started
        file.write_text(workers[0].name)
        wait_whole([*web, workers[0]])
