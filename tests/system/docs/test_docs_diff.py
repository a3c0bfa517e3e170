# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the page "Use the diff" on Erlang nodes that DNS lists by address, with an inventory that has only names."""

import shlex
import subprocess
import sys
from functools import partial
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import NodeState

from tests.harness.ansible.command import Ansible, Run
from tests.harness.ansible.inventories import write
from tests.harness.dns.nameserver import nameserver
from tests.harness.docs.code_blocks import GUIDES, files, guide
from tests.harness.docs.reference import PLUGINS, result_keys, return_values
from tests.harness.erlang.beam import BASENAME, beams, join, static_mesh
from tests.harness.etcd_networks import with_hosts_file

QUERY, INFO = "chat.example.net", PLUGINS / "modules/membership_info.py"
HOSTS = [f"web{number}.example.net" for number in (1, 2, 3)]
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

    (home / "hosts").write_text("\n".join([local("lb1"), "[web]", *map(local, HOSTS)]))
    (home / "names").write_text("".join(f"{address} {host}\n" for address, host in zip(addresses, HOSTS, strict=True)))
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
@pytest.mark.runs("diff.rst")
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

        for node in nodes:
            node.kill()
        assert _first_read(play("balance.yml"))["verdict"] == "no_node_answers"
        condition = (GUIDES / "diff.rst").read_text().partition("``failed_when: ")[2].partition("``")[0]
        plays = yaml.safe_load(files(page)["start.yml"])
        plays[0]["tasks"][0]["failed_when"] = condition
        (home / "start.yml").write_text(yaml.safe_dump(plays))
        play("start.yml").ok()
        assert _started(home) == [f"{host} chat" for host in HOSTS]

        server.stop()
        assert _first_read(play("balance.yml"))["verdict"] == "discovery_failed"
        write(home, {"chat": static_mesh(nodes, config={"nodes": []})})
        assert _first_read(play("balance.yml").ok())["verdict"] == "empty"
        assert (backend.read_text(), _started(home)) == (written, [])


def test_page_and_reference_explain_each_state() -> None:
    page, described = (GUIDES / "diff.rst").read_text(), return_values(INFO)["nodes"]["contains"]["state"]
    assert {line.split()[0] for line in described["description"]} == {f"V({state})" for state in NodeState}
    assert [state for state in NodeState if f"\n``{state}``  " not in page] == []
