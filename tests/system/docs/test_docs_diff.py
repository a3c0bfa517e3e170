# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the page "Use the diff" on Erlang nodes that DNS lists by address, with an inventory that has only names."""

import re
import shlex
import subprocess
import sys
from functools import partial
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.template import Templar, trust_as_template
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import NodeState, Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import inspect_cluster

from tests.harness.ansible.command import Ansible, Run
from tests.harness.ansible.inventories import write
from tests.harness.dns.nameserver import nameserver
from tests.harness.docs.code_blocks import GUIDES, files, guide
from tests.harness.docs.reference import PLUGINS, documentation, result_keys
from tests.harness.erlang.beam import BASENAME, beams, is_whole, join, static_mesh
from tests.harness.etcd import etcds
from tests.harness.etcd_networks import with_hosts_file
from tests.harness.redis_cluster import redis_cluster

QUERY, INFO = "chat.example.net", PLUGINS / "modules/membership_info.py"
HOSTS = [f"web{number}.example.net" for number in (1, 2, 3, 4)]
SYSTEMCTL = """#!/bin/sh
case "$1" in
    show) printf 'LoadState=loaded\\nActiveState=inactive\\n' ;;
    start|reload) echo "$SERVICE_HOST $2" >>"$HOME/started" ;;
esac
"""


def _write_machines(ansible: Ansible, addresses: list[str]) -> None:
    """Give the controller hosts that resolve to the nodes, a systemctl that logs their names, and /etc/haproxy."""
    home = ansible.home

    def local(host: str) -> str:
        (home / host).write_text(f'#!/bin/sh\nSERVICE_HOST={host} exec {sys.executable} "$@"\n')
        (home / host).chmod(0o755)
        return f"{host} ansible_connection=local ansible_python_interpreter={home / host}"

    hosts = HOSTS[: len(addresses)]
    (home / "hosts").write_text("\n".join([local("lb1"), "[web]", *map(local, hosts)]))
    (home / "names").write_text("".join(f"{address} {host}\n" for address, host in zip(addresses, hosts, strict=True)))
    (home / "systemctl").write_text(SYSTEMCTL)
    (home / "systemctl").chmod(0o755)
    (home / "haproxy/conf.d").mkdir(parents=True)
    facts = {"set_fact": {"service_mgr": "systemd", "cacheable": True}}
    (home / "facts.yml").write_text(yaml.safe_dump([{"hosts": "all", "gather_facts": False, "tasks": [facts]}]))
    ansible.environment["PATH"] = f"{home}:{ansible.environment['PATH']}"
    mount = ["sh", "-c", 'mount --bind haproxy /etc/haproxy && exec "$@"', "sh"]
    ansible.prefix = [*with_hosts_file(home / "names"), *mount]


def _started(home: Path) -> list[str]:
    log = home / "started"
    lines = log.read_text().splitlines() if log.exists() else []
    log.unlink(missing_ok=True)
    return lines


def _first_read(run: Run) -> Any:
    return next(one["result"] for one in run.results if one["task"] == "Read the cluster")


@pytest.mark.long
@pytest.mark.runs("diff.rst", "listed: true", "start.yml", "balance.yml", "chat.cfg.j2", "shell", "diff")
def test_page_starts_a_node_writes_a_backend_and_previews_a_run(ansible: Ansible) -> None:
    page, home = guide("diff"), ansible.home
    start, preview = (shlex.split(block.text) for block in page if block.language == "shell")
    play, backend = partial(ansible.run, *start[:-1], "facts.yml"), home / "haproxy/conf.d/chat.cfg"
    for name, text in files(page).items():
        (home / name).write_text(text)
    with beams(3) as nodes, nameserver({QUERY: [node.address for node in nodes]}, zones=("example.net",)) as server:
        config = {"query": QUERY, "node_basename": BASENAME, **server.config}
        write(home, {"chat": static_mesh(nodes, strategy="dns", config=config)})
        _write_machines(ansible, [node.address for node in nodes])
        join(nodes[:2])

        printed = ansible.run(*preview).ok().stdout
        for number, node in enumerate(nodes, 1):
            printed = printed.replace(node.name, f"chat@10.0.0.{number}")
        assert next(block.text for block in page if block.language == "diff") in printed

        join(nodes)
        nodes[1].kill()
        run = play(start[-1], "balance.yml").ok()
        assert _started(home) == [f"{HOSTS[1]} chat", "lb1 haproxy"]
        result, shown = _first_read(run), yaml.safe_load(page[0].text)
        record = next(one for one in result["nodes"] if one["name"] == nodes[1].name)
        assert (record.keys(), record["problem"].keys()) == (shown.keys(), shown["problem"].keys())
        assert all(record[key] == shown[key] for key in ("host", "pod", "listed", "member", "state", "action"))
        assert {f"findings.{key}" for one in result["findings"] for key in one} <= result_keys(INFO)
        written = backend.read_text()
        assert [node.address in written for node in nodes] == [True, False, True]
        settings = "defaults\n  timeout connect 1s\n  timeout server 1s\n  timeout client 1s\nfrontend web\n"
        (home / "main.cfg").write_text(f"{settings}  bind {nodes[0].address}:4001\n  default_backend chat\n")
        subprocess.run(["haproxy", "-c", "-q", "-f", home / "main.cfg", "-f", backend], check=True)

        plays = yaml.safe_load(files(page)["start.yml"])
        down = "{{ cluster.nodes | selectattr('state', 'eq', 'down') | selectattr('host') }}"
        plays[0]["tasks"][1] |= {"delegate_to": "{{ item.host }}", "loop": down, "run_once": True}
        (home / "delegated.yml").write_text(yaml.safe_dump(plays))
        play("delegated.yml").ok()
        assert _started(home) == [f"{HOSTS[1]} chat"]

        for node in nodes:
            node.kill()
        assert _first_read(play("balance.yml"))["verdict"] == "no_node_answers"
        condition = (GUIDES / "diff.rst").read_text().partition("``failed_when: ")[2].partition("``")[0]
        plays = yaml.safe_load(files(page)["start.yml"])
        plays[0]["tasks"][0]["failed_when"] = condition
        (home / "start.yml").write_text(yaml.safe_dump(plays))
        play("start.yml").ok()
        assert sorted(_started(home)) == [f"{host} chat" for host in HOSTS[:3]]

        server.stop()
        assert _first_read(play("balance.yml"))["verdict"] == "discovery_failed"
        write(home, {"chat": static_mesh(nodes, config={"nodes": []})})
        assert _first_read(play("balance.yml"))["verdict"] == "empty"
        assert (backend.read_text(), _started(home)) == (written, [])


@pytest.mark.long
def test_plays_cope_with_a_split_a_wrong_cookie_a_lost_host_and_a_dns_outage(ansible: Ansible) -> None:
    home, backend = ansible.home, ansible.home / "haproxy/conf.d/chat.cfg"
    play = partial(ansible.run, "ansible-playbook", "-i", "hosts", "-i", "app.cluster.yml", "facts.yml")
    for name, text in files(guide("diff")).items():
        (home / name).write_text(text)
    with beams(4) as nodes, nameserver({QUERY: [node.address for node in nodes]}, zones=("example.net",)) as server:
        config = {"query": QUERY, "node_basename": BASENAME, **server.config}
        write(home, {"chat": static_mesh(nodes, strategy="dns", config=config)})
        _write_machines(ansible, [node.address for node in nodes])
        join(nodes[:2])
        join(nodes[2:])
        assert "Only 2 nodes are members, and the verdict is split." in play("balance.yml").output
        assert not backend.exists()

        join(nodes)
        nodes[3].eval("erlang:set_cookie(another)")  # its links stay
        record = next(one for one in _first_read(play("balance.yml").ok())["nodes"] if one["name"] == nodes[3].name)
        assert (record["state"], _started(home)) == ("unusable", ["lb1 haproxy"])
        assert all(node.address in backend.read_text() for node in nodes)

        # The lost host is the play's first host.
        for node in nodes:
            node.kill()
        for node in nodes[2:]:
            node.restart()
            node.wait_ready()
        hosts = (home / "hosts").read_text()
        lost = f"{HOSTS[0]} ansible_connection=ssh ansible_ssh_common_args='-o ProxyCommand=false'"
        (home / "hosts").write_text(hosts.replace(f"{HOSTS[0]} ansible_connection=local", lost))
        plays = yaml.safe_load((home / "start.yml").read_text())
        (task,) = re.findall(r"``(selfheal.cluster.membership: .+?)``", (GUIDES / "diff.rst").read_text())
        plays[0]["tasks"].append(yaml.safe_load(task.replace("2m", "1s")))
        (home / "start.yml").write_text(yaml.safe_dump(plays))
        run = play("start.yml")
        assert re.findall(r"\[(\S+)\]: UNREACHABLE", run.output) == HOSTS[:1]
        assert _started(home) == [f"{HOSTS[1]} chat"]
        assert is_whole(nodes[2:]), run.output

        server.stop()
        (home / "names").write_text("")
        printed = ansible.playbook("selfheal.cluster.status", "-i", "hosts", "-i", "app.cluster.yml").output
    for node, host, state in zip(nodes, HOSTS, ["unreachable", "unreachable", "member", "member"], strict=True):
        assert re.search(rf"{node.name} +{host} +{state}", printed), printed


def _select_leaders(result: Any) -> list[str]:
    (block,) = (one for one in guide("diff") if "cluster.table.members" in one)
    return sorted(Templar(variables={"cluster": result}).template(trust_as_template(block.text.strip())))


@pytest.mark.long
@pytest.mark.runs("diff.rst", "cluster.table.members")
def test_expression_selects_the_leader_of_etcd() -> None:
    with etcds(2) as members:
        source = {"strategy": "static", "config": {"nodes": [one.node for one in members]}}
        result = inspect_cluster(parse_topology({**source, "driver": "etcd"})).values
    assert _select_leaders(result) == [result["table"]["leader"]]
    assert result["table"]["leader"] in {one["name"] for one in result["nodes"]}


@pytest.mark.long
def test_expression_selects_the_running_primaries_of_redis() -> None:
    with redis_cluster(3, 0, 0) as cluster:
        assert all(one["serving"] for one in cluster.status()["table"]["members"])
        cluster[0].kill()
        cluster.wait_failed(cluster[0])
        result = cluster.status()
    assert [(one["role"], bool(one["serving"])) for one in result["table"]["members"]] == [("primary", False)] * 3
    assert _select_leaders(result) == sorted(one.name for one in cluster[1:])


def test_page_and_reference_explain_each_state() -> None:
    page, described = (GUIDES / "diff.rst").read_text(), documentation(INFO)["DOCUMENTATION"]
    assert [state for state in NodeState if f"V({state}) (" not in " ".join(described.split())] == []
    rows = [re.search(rf"^``{state}``  (.*)", page, re.MULTILINE) for state in NodeState]
    assert all(rows)
    codes = {code for row in rows if row for code in re.findall(r"``(\w+)``", row[1])}
    assert codes - {one.value for one in (*Code, *Reason)} == set()


def test_reference_has_the_same_task_as_the_page() -> None:
    shown = yaml.safe_load(files(guide("diff"))["start.yml"])[0]["tasks"][1]
    assert yaml.safe_load(documentation(INFO)["EXAMPLES"])[1] == shown
