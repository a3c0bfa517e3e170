# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs ``membership`` with ``wait_timeout`` in a user's play, on real Erlang nodes and etcd members."""

import time
from collections.abc import Callable, Generator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from tests.harness.ansible.command import AS_MODULE, Ansible, Run, result_of
from tests.harness.ansible.inventories import write
from tests.harness.dns.nameserver import nameserver
from tests.harness.erlang.beam import BASENAME, Beam, beams, is_whole, join, static_mesh
from tests.harness.etcd import etcds
from tests.harness.loopback import loopback_addresses
from tests.harness.waiting import wait_until

MEMBERSHIP = "selfheal.cluster.membership"
QUERY = "chat.example.net"
KEEPS_ALL_KEYS = {"register": "result", "failed_when": "result is failed"}

pytestmark = pytest.mark.long


def _play(
    ansible: Ansible, hosts: dict[str, str], options: dict[str, Any], *arguments: str, task: Any = None, **play: Any
) -> Run:
    inventory = ansible.home / "hosts"
    inventory.write_text("".join(f"{host} ansible_host={address}\n" for host, address in hosts.items()))
    heal = {MEMBERSHIP: {"topology": "chat", **options}, "delegate_to": "localhost", **(task or {})}
    plays = [{"hosts": ",".join(hosts), "gather_facts": False, "serial": 1, "tasks": [heal], **play}]
    return ansible.playbook(plays, "-i", str(inventory), *arguments)


def _dns(nodes: Sequence[Beam], server: Any, **options: Any) -> dict[str, Any]:
    config = {"query": QUERY, "node_basename": BASENAME, **server.config}
    return static_mesh(nodes, strategy="dns", config=config, **options)


@contextmanager
def _while_waiting(ansible: Ansible, work: Callable[[], object]) -> Generator[None]:
    """Call ``work`` shortly after a run has stored its state, so that the task has to repeat that run."""

    def read_times() -> set[int]:
        return {file.stat().st_mtime_ns for file in (ansible.home / "ansible").glob("*/*/state.json")}

    before = read_times()

    def wait_and_work() -> None:
        wait_until(lambda: bool(read_times() - before), 20, "the first run")
        time.sleep(2)
        work()

    with ThreadPoolExecutor(1) as pool:  # a server ends with the thread that has started it
        future = pool.submit(wait_and_work)
        yield
        future.result()


def test_first_deploy_waits_only_for_the_nodes_of_the_current_host(ansible: Ansible) -> None:
    with beams(3) as nodes:
        for node in nodes:
            node.kill()
        hosts = {"proxy": loopback_addresses(1)[0], **{f"web{n}": one.address for n, one in enumerate(nodes, 1)}}
        options = static_mesh(nodes, wait_timeout="30s", fail_on=["split"])

        predicted = _play(ansible, hosts, options, "--check", serial=4, task={"run_once": True}).ok()
        assert "a real run would connect or wait" in predicted.text

        with _while_waiting(ansible, lambda: [node.restart() for node in nodes[:2]]):
            options["wait_timeout"] = "{{ 6 if 'web3' in ansible_play_batch else 30 }}"
            run = _play(ansible, hosts, options, task=KEEPS_ALL_KEYS)
            assert run.of("proxy", MEMBERSHIP)["verdict"] == "no_node_answers", run.output
            results = [run.of(host, MEMBERSHIP) for host in hosts]
            assert ["msg" in one for one in results] == [False, False, False, True], run.output
            assert sum(len(one["connected"]) for one in results) == 1
            assert f"not connected after 6 s (wait_timeout): {nodes[2].name} on web3: " in results[3]["msg"]
            assert "connection refused" in results[3]["msg"]
            assert (results[3]["missing"], results[3]["extra"]) == ([nodes[2].name], [])
            assert f"waiting up to 6 s: {nodes[2].name} on web3" in run.stderr
            assert not any(key.startswith("_wait") for one in results for key in one)


def test_member_that_dns_omits_is_awaited_after_a_schedule_saw_it_leave(ansible: Ansible) -> None:
    with beams(3) as nodes, nameserver({}, zones=("example.net",)) as server:
        addresses, options = [node.address for node in nodes], _dns(nodes, server, wait_timeout="30s")
        with _while_waiting(ansible, lambda: server.set_addresses(QUERY, addresses)):  # NXDOMAIN at first
            result = ansible.module(MEMBERSHIP, topology="chat", **options)
        assert (result["changed"], result["missing"], is_whole(nodes)) == (True, [], True)

        nodes[2].kill()
        server.set_addresses(QUERY, addresses[:2])
        ansible.module(MEMBERSHIP, topology="chat", **_dns(nodes, server))
        hosts = {"web1": addresses[0], "web3": addresses[2]}
        run = _play(ansible, hosts, {**options, "wait_timeout": 0}, task=AS_MODULE)
        assert ["msg" in run.of(host, MEMBERSHIP) for host in hosts] == [False, True], run.output
        assert f"{nodes[2].name} on web3: the source does not list it" in run.of("web3", MEMBERSHIP)["msg"]

        retired = _play(ansible, {"web3": addresses[2]}, {**options, "remove": [nodes[2].name]}).ok()
        assert "[WARNING]" not in retired.output


def test_waiting_neither_waits_for_a_removal_nor_hastens_it(ansible: Ansible) -> None:
    with beams(3) as nodes:
        join(nodes)
        nodes[1].kill()
        policy = {"absent_for": 2, "max_prune": "100%", "confirmations": 1}
        options = static_mesh(nodes[:2], policy=policy, wait_timeout=5)
        hosts = {"web1": nodes[0].address, "web2": nodes[1].address}
        run = _play(ansible, hosts, options, task=KEEPS_ALL_KEYS)
        first, second = (run.of(host, MEMBERSHIP) for host in hosts)
        assert ("msg" in first, first["rounds"], first["extra"]) == (False, 1, [nodes[2].name]), run.output
        assert ("msg" in second, second["pruned"], second["extra"]) == (True, [], [nodes[2].name])
        assert second["rounds"] > 1


def test_only_a_wait_that_fails_stores_a_failure(ansible: Ansible) -> None:
    with beams(1) as nodes:
        options = static_mesh(nodes[:1], topology="chat")
        nodes[0].kill()
        with _while_waiting(ansible, nodes[0].restart):
            result = result_of(ansible.task(MEMBERSHIP, wait_timeout=30, **options).ok())
        assert not [one for one in result["events"] if one["event"].startswith("run_")]
        nodes[0].kill()
        result = result_of(ansible.task(MEMBERSHIP, wait_timeout=2, **options))
        assert result["verdict"] == "no_node_answers"
        assert [one["event"] for one in result["events"]].count("run_failed") == 1


def test_command_in_the_message_ends_the_pause(ansible: Ansible, tmp_path: Path) -> None:
    with beams(2) as nodes:
        file = str(write(tmp_path, {"chat": static_mesh(nodes)}, "app.cluster.yml"))
        ansible.playbook("selfheal.cluster.pause", "-i", file, "-e", "for=1h").ok()
        message = result_of(ansible.task(MEMBERSHIP, "-i", file, topology="chat", wait_timeout=1))["msg"]
        ansible.paste_line(message).ok()
        ansible.task(MEMBERSHIP, "-i", file, topology="chat", wait_timeout=10).ok()
        assert is_whole(nodes)


def test_discovered_hosts_wait_for_their_own_nodes(ansible: Ansible, tmp_path: Path) -> None:
    with beams(2) as nodes:
        nodes[1].kill()
        file = write(tmp_path, {"chat": static_mesh(nodes)}, "app.cluster.yml")
        tasks = [{MEMBERSHIP: {"topology": "chat", "wait_timeout": 1}, "no_log": True}]
        play = {"hosts": "cluster_chat", "gather_facts": False, "strategy": "free", "tasks": tasks}
        run = ansible.playbook([play], "-i", str(file))
        assert (run.text.count("failed=0"), run.text.count("failed=1")) == (1, 1), run.output
        assert "waiting up to" not in run.output


def test_etcd_member_is_awaited_until_it_has_a_vote(ansible: Ansible) -> None:
    with etcds(1) as members:
        new = members.newcomer()
        options = {"strategy": "static", "config": {"nodes": [members[0].node, new.node]}, "driver": "etcd"}
        added = _play(ansible, {"db1": members[0].address}, {**options, "wait_timeout": "30s"}).ok()
        assert added.of("db1", MEMBERSHIP)["missing"] == [new.name]
        with _while_waiting(ansible, lambda: new.start(joins=members)):
            result = _play(ansible, {"db2": new.address}, {**options, "wait_timeout": "30s"}).ok().of("db2", MEMBERSHIP)
        assert (result["changed"], result["missing"], result["verdict"]) == (True, [], "whole")
        assert "'typo' is not a member" in _play(ansible, {"db2": new.address}, {**options, "remove": ["typo"]}).text
        assert ("promote", "done") in [(step["operation"], step["state"]) for step in result["steps"]]


def test_invalid_options_fail_at_once(ansible: Ansible) -> None:
    options = {"strategy": "static", "config": {"nodes": [f"chat@{loopback_addresses(1)[0]}"]}, "wait_timeout": "1h"}
    tasks = [
        {MEMBERSHIP: {**options, "duration": "30s"}},
        {MEMBERSHIP: options, "async": 60},
        {MEMBERSHIP: {**options, "wait_timeout": "repeated"}},
        {MEMBERSHIP: {**options, "fail_on": ["typo"]}},
    ]
    run = ansible.playbook([{"hosts": "localhost", "gather_facts": False, "ignore_errors": True, "tasks": tasks}])
    causes = ("combined with duration", "combined with async", "is not a duration", "'typo' is not one of")
    for line, cause in zip(run.results, causes, strict=True):
        assert cause in line["result"]["msg"]


def test_node_that_matches_no_host_is_awaited_by_the_last_host_that_has_none(ansible: Ansible) -> None:
    with beams(2) as nodes:
        nodes[1].kill()
        options = static_mesh(nodes, wait_timeout=1)
        hosts = {"proxy": "127.0.9.1", "web1": nodes[0].address, "web2": "127.0.9.2"}
        run = _play(ansible, hosts, options)
        assert (run.code, [line["host"] for line in run.results]) == (2, list(hosts))
        assert f"(wait_timeout): {nodes[1].name}" in run.results[-1]["result"]["msg"]
        _play(ansible, {**hosts, "web2": nodes[1].address}, options, "--limit", "proxy,web1").ok()


def test_every_host_of_a_play_with_nodes_is_awaited_whatever_its_groups(ansible: Ansible) -> None:
    with beams(2) as nodes, nameserver({QUERY: [node.address for node in nodes]}, zones=("example.net",)) as server:
        write(ansible.home, {"chat": _dns(nodes, server)})
        known = "".join(f"web{number} ansible_host={node.address}\n" for number, node in enumerate(nodes))
        zones = "[zone_a]\nweb0\nweb1\n[zone_b]\nnew\n"
        (ansible.home / "hosts").write_text(
            f"[web]\n{known}new ansible_host=127.0.9.1\n[lb]\nlb1 ansible_host=127.0.9.2\n{zones}"
        )

        def deploy(hosts: str, *limit: str, **play: Any) -> Run:
            tasks = [{MEMBERSHIP: {"topology": "chat", "wait_timeout": 1}}]
            plays = [{"hosts": hosts, "gather_facts": False, "tasks": tasks, **play}]
            return ansible.playbook(plays, "-i", "hosts", "-i", "app.cluster.yml", *limit)

        for run in (deploy("web"), deploy("web", serial=1), deploy("{{ 'web' }}:&zone_*", "--limit", "new")):
            assert run.code == 2, run.output
            assert "(wait_timeout): the node of new: the source does not list it" in run.text
        assert "the node of lb1: the source does not list it. If a host runs no node" in deploy("all:!new").text
        deploy("all:!new:!lb1").ok()
        assert "the source lists no node on lb1" in deploy("lb", "--limit", "lb1").ok().stderr


def test_first_deploy_awaits_each_host_as_dns_begins_to_list_it(ansible: Ansible) -> None:
    with beams(2) as nodes, nameserver({}, zones=("example.net",)) as server:

        def list_in_turn() -> None:
            server.set_addresses(QUERY, [nodes[0].address])
            time.sleep(4)
            server.set_addresses(QUERY, [node.address for node in nodes])

        hosts = {f"web{number}": node.address for number, node in enumerate(nodes)}
        with _while_waiting(ansible, list_in_turn):
            _play(ansible, hosts, _dns(nodes, server, wait_timeout="60s")).ok()
        assert is_whole(nodes)


def test_first_deploy_does_not_warn_of_the_nodes_of_later_hosts(ansible: Ansible) -> None:
    with beams(2) as nodes:
        nodes[1].kill()
        write(ansible.home, {"chat": static_mesh(nodes)})
        hosts = {"web1": nodes[0].address, "web2": nodes[1].address}
        run = _play(ansible, hosts, {"wait_timeout": 1}, "-i", "app.cluster.yml")
        assert [bool(line["result"].get("warnings")) for line in run.results] == [False, True]


def test_first_deploy_of_etcd_goes_on_although_the_first_member_has_no_quorum(ansible: Ansible) -> None:
    with etcds(0) as members:
        first, second = members.newcomer(), members.newcomer()
        config, access = {"nodes": [first.node, second.node]}, {"timeout": 1}
        options = {"strategy": "static", "config": config, "driver": "etcd", "driver_config": access, "wait_timeout": 3}
        hosts = {"db1": first.address, "db2": second.address}
        assert [line["host"] for line in _play(ansible, hosts, options).results] == ["db1"], "db1 has not started"
        first.start(new=[first, second])
        run = _play(ansible, hosts, options)
        assert (run.code, [line["host"] for line in run.results]) == (2, ["db1", "db2"])
        assert f"(wait_timeout): {second.name} on db2" in run.text
