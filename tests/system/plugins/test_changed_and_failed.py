# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests on real Erlang nodes which host of a user's play reports a change, and what a failed task prints."""

from collections.abc import Sequence
from typing import Any

import pytest

from tests.harness.ansible.command import Ansible, Run
from tests.harness.ansible.inventories import write
from tests.harness.docs.reference import PLUGINS, result_keys
from tests.harness.erlang.beam import Beam, beams, is_whole, join, static_mesh

MEMBERSHIP, INFO = "selfheal.cluster.membership", "selfheal.cluster.membership_info"
HEAL = {MEMBERSHIP: {"topology": "chat"}, "notify": "handle"}
ROLE = {"import_role": {"name": "selfheal.cluster.converge"}, "vars": {"topology": "chat"}, "notify": "handle"}

pytestmark = pytest.mark.long


def _play(ansible: Ansible, nodes: Sequence[Beam], *plays: dict[str, Any], flags: Sequence[str] = ()) -> Run:
    lines = (f"web{number} ansible_host={node.address}\n" for number, node in enumerate(nodes, 1))
    (ansible.home / "hosts").write_text("".join(lines))
    handlers = [{"name": "handle", "debug": {"msg": "{{ ansible_play_name }}"}}]
    common = {"hosts": "web*", "gather_facts": False, "handlers": handlers}
    return ansible.playbook([common | one for one in plays], "-i", "hosts", "-i", "app.cluster.yml", *flags)


def _handled(run: Run, play: str = "web*") -> list[str]:
    return sorted(one["host"] for one in run.results if one["task"] == "handle" and one["result"]["msg"] == play)


def test_check_mode_notifies_the_host_whose_node_would_join(ansible: Ansible) -> None:
    fail = {"fail": {}, "when": "inventory_hostname == 'web2'"}
    cases = {
        "module": ({"tasks": [HEAL]}, ["web3"]),
        "role": ({"tasks": [ROLE]}, ["web3"]),
        "once": ({"tasks": [HEAL | {"run_once": True}]}, ["web1"]),
        "serial": ({"tasks": [HEAL], "serial": 2}, ["web1", "web3"]),
        "skipped": ({"tasks": [HEAL | {"when": "inventory_hostname == 'web2'"}]}, ["web2"]),
        "rescue": ({"tasks": [{"block": [fail], "rescue": [HEAL]}]}, ["web2"]),
    }
    with beams(3) as nodes:
        join(nodes[:2])
        write(ansible.home, {"chat": static_mesh(nodes)})
        plays = ({"name": name, **play} for name, (play, _hosts) in cases.items())
        run = _play(ansible, nodes, *plays, flags=["--check", "--diff"]).ok()
    assert {name: _handled(run, name) for name in cases} == {name: hosts for name, (_, hosts) in cases.items()}
    assert [part.count("--- before") for part in run.stdout.split("PLAY [")[1:3]] == [1, 1]


@pytest.mark.parametrize(
    "task", [{"until": "true"}, {MEMBERSHIP: {"topology": "chat", "max_rounds": "{{ inventory_hostname[-1] }}"}}]
)
def test_hosts_that_share_no_run_pass_the_change_on(ansible: Ansible, task: dict[str, Any]) -> None:
    with beams(3) as nodes:
        join(nodes[:2])
        write(ansible.home, {"chat": static_mesh(nodes)})
        assert _handled(_play(ansible, nodes, {"tasks": [HEAL | task]}, flags=["--forks=1"]).ok()) == ["web3"]


def test_host_that_has_failed_reports_its_change_in_an_always_section(ansible: Ansible) -> None:
    is_web2 = {"when": "inventory_hostname == 'web2'"}
    with beams(3) as nodes:
        join(nodes[:2])
        write(ansible.home, {"chat": static_mesh(nodes)})
        heal = {"name": "heal", **HEAL, **is_web2}
        run = _play(ansible, nodes, {"tasks": [{"block": [{"fail": {}, **is_web2}], "always": [heal]}]})
    (result,) = (one["result"] for one in run.results if (one["task"], one["host"]) == ("heal", "web2"))
    assert (result["changed"], result.get("msg")) == (True, None)


def test_merged_island_and_pruned_node_notify_their_hosts(ansible: Ansible) -> None:
    with beams(5) as nodes:
        join(nodes[:3])
        join(nodes[3:])
        write(ansible.home, {"chat": static_mesh(nodes)})
        waits = {MEMBERSHIP: {"topology": "chat", "wait_timeout": "30s"}}
        run = _play(ansible, nodes, {"tasks": [HEAL | waits]}, {"name": "again", "tasks": [HEAL]}).ok()
        assert (_handled(run), _handled(run, "again"), is_whole(nodes)) == (["web4", "web5"], [], True)

        write(ansible.home, {"chat": static_mesh(nodes[:4], policy={"scope": ["app@*"], "confirmation_interval": 0.1})})
        removes = {MEMBERSHIP: {"topology": "chat", "remove": [nodes[4].name]}}
        assert _handled(_play(ansible, nodes, {"tasks": [HEAL | removes]}).ok()) == ["web5"]


def test_role_and_playbook_leave_hosts_and_no_private_key_in_converge_result(ansible: Ansible) -> None:
    show = {"debug": {"msg": "{{ converge_result }}"}}
    with beams(2) as nodes:
        nodes[1].kill()
        write(ansible.home, {"chat": static_mesh(nodes)}, topology_hosts=True)
        status = {"import_playbook": "selfheal.cluster.status"}
        later = {"hosts": "chat", "gather_facts": False, "tasks": [show]}
        runs = [_play(ansible, nodes, {"tasks": [ROLE, show]})]
        runs.append(ansible.playbook([status, later], "-i", "hosts", "-i", "app.cluster.yml"))
    for run in runs:
        result = run.ok().results[-1]["result"]["msg"]
        assert [one["host"] for one in result["nodes"]] == ["web1", "web2"]
        assert {f"findings.{key}" for key in result["findings"][0]} <= result_keys(PLUGINS / "modules/membership.py")


def test_failed_task_prints_its_cause_and_keeps_the_keys_that_the_play_can_read(ansible: Ansible) -> None:
    read = {INFO: {"topology": "chat"}, "register": "cluster"}
    check = {"assert": {"that": "cluster.nodes[0].state == 'down'"}}
    (ansible.home / "read.yml").write_text(f"- {INFO}: {{topology: chat}}\n  register: cluster")
    forget = {"set_fact": {"cluster": {}}}
    tasks = [
        read | {"ignore_errors": True},
        check,
        read | {"failed_when": "cluster.findings | length == 0"},
        {"block": [{INFO: {"topology": "chat"}}], "rescue": [{"assert": {"that": "'nodes' in ansible_failed_result"}}]},
        forget,
        {"block": [{"block": [{"include_tasks": "read.yml"}]}], "rescue": [check]},
        {"block": [read], "ignore_errors": True},
        check,
        {"name": "last", **read},
    ]
    with beams(1) as nodes:
        nodes[0].kill()
        write(ansible.home, {"chat": static_mesh(nodes)})
        run = _play(ansible, nodes, {"tasks": tasks})
    (printed,) = [line for line in run.stdout.partition("TASK [last]")[2].splitlines() if line.startswith("fatal")]
    assert nodes[0].name in printed
    assert sorted(run.results[-1]["result"].keys() - {"exception"}) == ["changed", "msg", "verdict"]
    assert len(printed) < 600


def test_failed_task_prints_the_changes_that_it_has_made(ansible: Ansible) -> None:
    with beams(3) as nodes:
        nodes[2].kill()
        write(ansible.home, {"chat": static_mesh(nodes)})
        task = {MEMBERSHIP: {"topology": "chat", "fail_on": ["not_whole"]}, "run_once": True}
        result = _play(ansible, nodes, {"tasks": [task]}).results[-1]["result"]
        assert is_whole(nodes[:2])
    assert [{one["node"], one["observer"]} for one in result["connected"]] == [{node.name for node in nodes[:2]}]
    assert result.keys().isdisjoint(("nodes", "pruned"))
