# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the role ``converge`` on localhost."""

import json
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest
import yaml

from tests.harness.ansible.command import Ansible, Run
from tests.harness.ansible.inventories import static
from tests.harness.erlang.beam import COOKIE, Beam, beams, is_whole
from tests.harness.messages import mentions
from tests.harness.paths import ROOT
from tests.harness.waiting import wait_until


def _variables(nodes: list[Beam], **more: Any) -> dict[str, Any]:
    return {
        "topology_name": "chat",
        "topology_strategy": "static",
        "topology_config": {"nodes": [node.name for node in nodes]},
        "topology_driver_config": {"cookie": COOKIE, "port": nodes[0].port},
        **more,
    }


def _apply(ansible: Ansible, variables: dict[str, Any], *arguments: str) -> Run:
    roles = [{"role": "selfheal.cluster.converge", "vars": variables}]
    after = {"ansible.builtin.assert": {"that": "converge_result.converged is boolean"}}
    # These defaults are meant for the user's other tasks. The topology's variables take precedence.
    defaults = {"selfheal.cluster.membership": {"topology": "other", "strategy": "gossip", "config": {}}}
    play = {"hosts": "localhost", "gather_facts": False, "module_defaults": defaults}
    play |= {"roles": roles, "post_tasks": [after]}
    return ansible.playbook([play], *arguments)


def _line(run: Run) -> str:
    return str(run.ok().of("localhost", "selfheal.cluster.role_step")["msg"])


def test_role_converges_a_topology_defined_by_variables(ansible: Ansible) -> None:
    with beams(3) as nodes:
        assert _line(_apply(ansible, _variables(nodes), "--check")).startswith("chat: split: 1 of 3 connected; ")
        run = _apply(ansible, _variables(nodes), "--diff")
        assert _line(run) == f"chat: whole: 3 of 3 connected; joined {nodes[1].name}, {nodes[2].name}"
        assert f"+{nodes[1].name}: member" in run.stdout
        assert is_whole(nodes)
        again = _line(_apply(ansible, _variables(nodes)))
        assert again == "chat: whole: 3 of 3 connected"


@pytest.mark.long
@pytest.mark.parametrize("hosts", ["localhost", "web"])
def test_roles_run_again_when_a_play_lists_them_twice(ansible: Ansible, hosts: str) -> None:
    page, tasks = ansible.home / "page.html", ansible.home / "roles/restart/tasks/main.yml"
    began, ended = ansible.home / "began", ansible.home / "ended"
    steps = [{"file": {"path": str(began), "state": "touch"}}, {"wait_for": {"path": str(ended)}}]
    tasks.parent.mkdir(parents=True)
    tasks.write_text(json.dumps(steps))
    (ansible.home / "hosts").write_text("[web]\nweb[1:2] ansible_connection=local\n")
    ours = [{"role": "selfheal.cluster.converge", "topology": "chat"}, "selfheal.cluster.report"]
    play = {
        "hosts": hosts,
        "gather_facts": False,
        "roles": [*ours, "restart", *ours],
        "vars": {"report_page": str(page)},
    }
    with beams(2) as nodes, ThreadPoolExecutor() as pool:
        chat = static(*(node.name for node in nodes), driver_config={"cookie": COOKIE, "port": nodes[0].port})
        file = ansible.home / "app.cluster.yml"
        file.write_text(json.dumps({"plugin": "selfheal.cluster.nodes", "topologies": {"chat": chat}}))
        running = pool.submit(ansible.playbook, [play], "-i", "hosts", "-i", str(file))
        try:
            wait_until(began.exists, 60, "the role restart")
            page.unlink()
            nodes[0].restart()
            nodes[0].wait_ready()
        finally:
            ended.touch()
        running.result().ok()
        assert is_whole(nodes)
        assert page.exists()


def test_every_role_allows_duplicates() -> None:
    metadata = [yaml.safe_load((role / "meta/main.yml").read_text()) for role in (ROOT / "roles").iterdir()]
    assert {one.get("allow_duplicates") for one in metadata} == {True}


@pytest.mark.long
def test_cookie_in_place_of_its_file_reaches_no_output_page_state_or_hook(ansible: Ansible) -> None:
    home, slip = ansible.home, "{{ lookup('env', 'CHAT_COOKIE') }}"
    hook = [{"copy": {"content": "{{ converge_event }}", "dest": str(home / "event"), "mode": "0600"}}]
    (home / "hook.yml").write_text(json.dumps(hook))
    topologies = {
        "chat": static("app@127.0.0.1:1", driver_config={"cookie_file": slip}, on_event="hook.yml"),
        "pods": {"strategy": "kubernetes", "config": {"kubeconfig": slip, "selector": "a=b", "node_basename": "app"}},
    }
    (home / "app.cluster.yml").write_text(json.dumps({"plugin": "selfheal.cluster.nodes", "topologies": topologies}))
    ansible.environment["CHAT_COOKIE"] = COOKIE
    arguments = ("-i", "app.cluster.yml", "-vvv", "-e", f"report_page={home}/page.html")
    runs = [ansible.playbook(f"selfheal.cluster.{name}", *arguments) for name in ("converge", "converge", "report")]
    listed = ansible.run("ansible-inventory", "--list", "-i", "app.cluster.yml", SELFHEAL_CLUSTER_DISCOVER="true")
    assert "config.kubeconfig: there is no file" in listed.text
    for text in (runs[0].text, (home / "event").read_text(), (home / "page.html").read_text()):
        assert "driver_config.cookie_file: there is no file" in text
    files = [one.read_text(errors="replace") for one in home.rglob("*") if one.is_file()]
    assert COOKIE not in "".join([*files, *(one.output for one in (*runs, listed))])


def test_role_validates_its_arguments(ansible: Ansible) -> None:
    run = _apply(ansible, {"topology_config": {}})
    assert run.code != 0
    assert "topology_strategy" in run.text
    run = _apply(ansible, {"topology_strategy": "static", "topology_config": ["a"]})
    assert run.code != 0
    assert "topology_config" in run.text


@pytest.mark.long
def test_misspelt_variable_fails_the_role_but_not_a_direct_module_call(ansible: Ansible) -> None:
    config = {"nodes": ["app@127.0.0.1"]}
    variables = {"topology_strategy": "static", "topology_config": config, "topology_polcy": {"prune": False}}
    run = _apply(ansible, variables)
    assert run.code != 0
    assert mentions(run.text, "topology_polcy: ", "did you mean topology_policy?")
    ansible.task("selfheal.cluster.nodes_info", "-e", "topology_polcy=x", strategy="static", config=config).ok()
