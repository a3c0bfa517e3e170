# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The node explanation (``status -e node=NAME``) on real nodes."""

import json
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import inspect_cluster

from tests.harness.ansible.command import Ansible
from tests.harness.ansible.inventories import write
from tests.harness.erlang.beam import COOKIE, Beam, beam, beams, join
from tests.harness.erlang.clusters import NO_GUESTS, topology
from tests.harness.loopback import loopback_addresses

STATUS = "selfheal.cluster.status"
OTHER_COOKIE = "another-cookie-of-the-tests"


class Scenario(NamedTuple):
    """A cluster of two listed nodes and one unlisted node, plus three listed nodes that cannot join."""

    nodes: list[Beam]
    wrong_cookie: Beam
    renamed: Beam
    listed: list[str]

    @property
    def dead(self) -> str:
        return self.listed[-1]


@pytest.fixture(scope="module")
def scenario() -> Iterator[Scenario]:
    dead, foreign, other = loopback_addresses(3)
    with (
        beams(3) as nodes,
        beam(f"app@{foreign}", foreign, port=nodes[0].port, cookie=OTHER_COOKIE) as wrong_cookie,
        beam(f"web@{other}", other, port=nodes[0].port) as renamed,
    ):
        join(nodes)
        listed = [nodes[0].name, nodes[1].name, wrong_cookie.name, f"app@{other}", f"app@{dead}"]
        yield Scenario(nodes, wrong_cookie, renamed, listed)


def _explain(scenario: Scenario, node: str) -> dict[str, str]:
    found = inspect_cluster(topology(scenario.listed, scenario.nodes[0].port, NO_GUESTS), node=node).values["story"]
    lines = {line["part"]: line["text"] for line in found["lines"]}
    assert len(lines) == len(found["lines"]) <= 13
    assert COOKIE not in json.dumps(lines)
    return lines


def test_explanation_of_a_healthy_node_shows_all_checks_as_ok(scenario: Scenario) -> None:
    first, second, _unlisted = scenario.nodes
    lines = _explain(scenario, first.address)
    assert lines["node"] == f"{first.name} is in the cluster"
    assert [lines[phase] for phase in ("port", "handshake", "cookie", "view")] == ["ok"] * 4
    assert second.name in lines["listed by"]


def test_explanation_of_a_node_with_another_cookie_shows_a_cookie_failure(scenario: Scenario) -> None:
    lines = _explain(scenario, scenario.wrong_cookie.name)
    assert (lines["port"], lines["handshake"]) == ("ok", "ok")
    assert lines["cookie"].startswith("cookie rejected by")
    assert lines["now"].endswith("correct it on the node"), "another cookie would lock out the other nodes"
    assert lines["see"].endswith("erlang.rst#the-cookie")


def test_explanation_of_a_stopped_node_shows_a_refused_connection(scenario: Scenario) -> None:
    lines = _explain(scenario, scenario.dead)
    assert lines["port"].startswith("connection refused")
    assert lines["listed by"] == "no member"
    assert lines["now"].startswith("start the node")


def test_explanation_of_an_unlisted_member_shows_that_its_prune_is_unconfirmed(scenario: Scenario) -> None:
    lines = _explain(scenario, scenario.nodes[2].name)
    assert lines["discovery"] == "static does not list it"
    assert "unconfirmed" in lines["plan"]


def test_explanation_of_a_misnamed_node_shows_its_real_name(scenario: Scenario) -> None:
    lines = _explain(scenario, scenario.renamed.name)
    assert scenario.renamed.name in lines["handshake"]
    assert lines["now"] == "If it is the right node, list the node as web@…"


@pytest.mark.long
@pytest.mark.parametrize("callback", ["default", "minimal", "oneline", "stats_json"])
def test_node_is_explained_only_for_topologies_that_contain_it(
    ansible: Ansible, tmp_path: Path, scenario: Scenario, callback: str
) -> None:
    def static(nodes: list[str]) -> dict[str, Any]:
        driver_config = {"cookie": COOKIE, "port": scenario.nodes[0].port}
        return {"strategy": "static", "config": {"nodes": nodes}, "driver_config": driver_config}

    topologies = {"chat": static(scenario.listed), "pay": static([scenario.nodes[1].name])}
    file = write(tmp_path, topologies, discover=False)
    # The oneline callback is deprecated, but users may still choose it.
    environment = {"ANSIBLE_STDOUT_CALLBACK": callback, "ANSIBLE_DEPRECATION_WARNINGS": "false"}
    run = ansible.playbook(STATUS, "-i", str(file), "-e", f"node={scenario.dead}", **environment).ok()
    shown = (run.stderr if callback == "stats_json" else run.stdout).splitlines()
    start = shown.index(f"chat: {scenario.dead} is not in the cluster (state: down)")
    assert shown[start + 1] == "  discovery  static lists it, ready"
    assert not any(line.startswith("pay: ") for line in shown)
    assert COOKIE not in run.output


@pytest.mark.long
def test_explanation_of_an_unknown_node_says_that_nothing_lists_it(ansible: Ansible, tmp_path: Path) -> None:
    topologies = {"chat": {"strategy": "static", "config": {"nodes": []}, "driver_config": {"cookie": COOKIE}}}
    file = write(tmp_path, topologies, discover=False)
    run = ansible.playbook(STATUS, "-i", str(file), "-e", "node=app@nowhere").ok()
    assert "neither the source nor any member lists 'app@nowhere'" in run.stdout.splitlines()


@pytest.mark.long
def test_node_is_found_by_its_inventory_host(ansible: Ansible, tmp_path: Path, scenario: Scenario) -> None:
    node = scenario.nodes[0]
    driver_config = {"cookie": COOKIE, "port": node.port}
    topology = {"strategy": "static", "config": {"nodes": [node.name]}, "driver_config": driver_config}
    (tmp_path / "hosts.ini").write_text(f"web1.example.net ansible_host={node.name.partition('@')[2]}\n")
    sources = ("-i", "hosts.ini", "-i", str(write(tmp_path, {"chat": topology})))
    run = ansible.playbook(STATUS, *sources, "-e", "node=web1.example.net").ok()
    assert f"chat: {node.name} is in the cluster" in run.stdout.splitlines()
    # With async, the module runs in a process of its own.
    task = {"selfheal.cluster.membership_info": {**topology, "node": "web1"}, "async": 60, "poll": 1}
    task["vars"] = {"ansible_python_interpreter": sys.executable, "ansible_async_dir": str(ansible.home / "async")}
    tasks = [{**task, "register": "info", "failed_when": f"info.story.nodes != ['{node.name}']"}]
    (tmp_path / "play.yml").write_text(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
    ansible.playbook("play.yml", *sources).ok()
