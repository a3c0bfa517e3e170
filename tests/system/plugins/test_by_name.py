# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that the modules and the lookup find a topology by its name, in a play for servers that cannot be reached."""

import json
import sys
from typing import Any

import pytest

from tests.harness.ansible.command import Ansible, Run
from tests.harness.ansible.inventories import static, write
from tests.harness.erlang.beam import COOKIE, beams, is_whole, join, static_mesh
from tests.harness.messages import mentions

MEMBERSHIP, NODES = "selfheal.cluster.membership", "selfheal.cluster.nodes_info"
GROUP = "group/selfheal.cluster.cluster"
SCOPE = {"scope": ["app@*"], "confirmation_interval": 0.1}
LISTS = {"chat": static("chat@h"), "shop": static("shop@h")}


def play(ansible: Ansible, topologies: Any, *tasks: Any, servers: int = 1, flags: tuple = (), **keywords: Any) -> Run:
    hosts = ansible.home / "hosts"
    hosts.write_text(f"[web]\nweb[1:{servers}] ansible_connection=ssh ansible_ssh_executable=/bin/false")
    file = write(ansible.home, topologies, discover=False, topology_hosts=keywords.pop("topology_hosts", None))
    plays = [{"hosts": "web", "gather_facts": False, "tasks": tasks, **keywords}]
    return ansible.playbook(plays, "-i", str(hosts), "-i", str(file), *flags)


def results(run: Run) -> list[Any]:
    return [line["result"] for line in run.results]


def names(result: Any) -> list[str]:
    return [node["name"] for node in result.get("nodes") or result["msg"]]


def test_task_heals_on_the_controller_and_obeys_the_pause_of_the_playbook(ansible: Ansible) -> None:
    with beams(2) as nodes:
        chat, heal = (
            {"chat": static_mesh(nodes, policy=SCOPE)},
            {MEMBERSHIP: {"topology": "chat", "policy": {}, "driver_config": {"timeout": 30}}},
        )
        ansible.playbook("selfheal.cluster.pause", "-i", str(write(ansible.home, chat)), "-e", "for=1h").ok()
        read = {"selfheal.cluster.membership_info": {"topology": "chat"}}
        resume = {"selfheal.cluster.membership_pause": {"topology": "chat", "state": "absent"}}
        run = play(ansible, chat, heal, read, resume, heal, become=True, environment={"A": "b"}, flags=("-vvv",)).ok()
        paused, info, _resumed, healed = results(run)
        assert ({one["reason"] for one in paused["refused"]}, len(info["islands"])) == ({"paused"}, 2)
        assert (healed["changed"], is_whole(nodes)) == (True, True)
        assert COOKIE not in run.output + json.dumps(run.results)


@pytest.mark.long
@pytest.mark.parametrize(
    "options",
    [
        {},
        {"memory": "none"},
        {"lock_timeout": 0, "fail_on": ["busy"]},
    ],
)
def test_ten_hosts_cause_one_change(ansible: Ansible, options: dict[str, Any]) -> None:
    with beams(3) as nodes:
        chat = {"chat": static_mesh(nodes, **options)}
        run = play(ansible, chat, {MEMBERSHIP: {"topology": "chat"}}, servers=10, flags=("--forks=10",)).ok()
        assert sorted(one["changed"] for one in results(run)) == [*[False] * 9, True]
        assert is_whole(nodes)


@pytest.mark.long
def test_ten_hosts_cause_one_pause_and_each_repetition_runs_again(ansible: Ansible) -> None:
    pause, resume = ({"selfheal.cluster.membership_pause": {"topology": "chat", "for": time}} for time in ("1h", "0"))
    run = play(ansible, LISTS, pause, resume, pause, servers=10).ok()
    assert [sum(one["changed"] for one in results(run)[first : first + 10]) for first in (0, 10, 20)] == [1, 1, 1]
    assert [bool(one["paused"]) for one in results(run)] == [True] * 10 + [False] * 10 + [True] * 10

    notify = [{"debug": {}, "changed_when": f"inventory_hostname == 'web{n}'", "notify": "pause"} for n in (1, 2)]
    tasks = [notify[0], {"meta": "flush_handlers"}, resume, notify[1]]
    assert results(play(ansible, LISTS, *tasks, servers=2, handlers=[{"name": "pause", **pause}]).ok())[-1]["changed"]


@pytest.mark.long
def test_policy_of_a_task_keeps_protect(ansible: Ansible) -> None:
    with beams(3) as nodes:
        join(nodes)
        chat = {"chat": static_mesh(nodes[:2], policy={**SCOPE, "protect": [nodes[2].name]}, on_leave="hook.yml")}
        task = {MEMBERSHIP: {"topology": "chat", "policy": {**SCOPE, "scope": None, "protect": ["10.0.0.1"]}}}
        override = {MEMBERSHIP: {"topology": "chat", "policy_override": {"protect": []}}}
        for hosts in ("web", "chat"):
            assert [
                one["changed"]
                for one in results(play(ansible, chat, task, override, hosts=hosts, topology_hosts=True).ok())
            ] == [False] * 2
        assert is_whole(nodes)

        chat["chat"]["policy"] = SCOPE
        run = play(ansible, chat, {MEMBERSHIP: {"topology": "chat", "remove": [nodes[2].name]}}, servers=2).ok()
        assert sorted(one["changed"] for one in results(run)) == [False, True]
        assert "a module does not run on_leave" in run.text


@pytest.mark.long
def test_defaults_of_the_action_group_work_with_each_of_its_modules(ansible: Ansible) -> None:
    with beams(2) as nodes:
        chat = {"chat": static_mesh(nodes, driver_config={"port": nodes[0].port})}
        defaults = {"topology": "chat", "driver_config": {"cookie": COOKIE}, "fail_on": ["split"], "for": "0"}
        tasks = [
            {NODES: {}},
            {MEMBERSHIP: {"driver_config": {"timeout": 20}}},
            *({f"selfheal.cluster.{module}": {}} for module in ("membership_info", "membership_pause")),
            {"selfheal.cluster.maintenance": {"node": nodes[0].name}},
            {"import_role": {"name": "selfheal.cluster.converge"}, "vars": {"topology_name": "chat"}},
        ]
        run = play(ansible, chat, *tasks, module_defaults={GROUP: defaults}, flags=("-vvv",)).ok()
        assert (is_whole(nodes), COOKIE in run.output) == (True, False)

    assert "polcy" in play(ansible, LISTS, {NODES: {"topology": "chat"}}, module_defaults={GROUP: {"polcy": {}}}).text
    assert play(ansible, LISTS, {NODES: {"topology": "chat", "policy": {}}}).code, "only a default is left out"


@pytest.mark.long
def test_each_place_selects_the_right_list(ansible: Ansible) -> None:
    by_name = [
        {NODES: {"topology": "chat"}},
        {NODES: {"topology": "chat"}, "delegate_to": "localhost"},
        {NODES: {"topology": "chat"}, "delegate_to": "chat"},
        {"debug": {"msg": "{{ query('selfheal.cluster.nodes', 'chat') }}"}},
        {"debug": {"msg": "{{ query('selfheal.cluster.nodes', topology='chat') }}"}},
    ]
    for hosts, has_hosts in (("web", None), ("web", True), ("shop", True), ("chat", True)):
        run = play(ansible, LISTS, *by_name, hosts=hosts, topology_hosts=has_hosts).ok()
        assert [names(one) for one in results(run)] == [["chat@h"]] * len(by_name)
        assert "[WARNING]" not in run.output

    own = [
        {NODES: {"topology": "chat", **static("own@h")}},
        {NODES: {"topology": "chat"}, "vars": {f"topology_{key}": one for key, one in static("own@h").items()}},
    ]
    assert [names(one) for one in results(play(ansible, LISTS, *own, hosts="localhost").ok())] == [["own@h"]] * 2
    assert "UNREACHABLE" in play(ansible, LISTS, own[0]).output, "the task keeps its machine"

    run = play(ansible, LISTS, {NODES: {"topology": "chta"}}, hosts="shop", topology_hosts=True)
    assert (run.code, "topology 'chta': the inventory has no such topology" in run.text) == (2, True)


@pytest.mark.long
def test_topology_sees_the_variables_of_the_play(ansible: Ansible) -> None:
    lookup = "{{ query('selfheal.cluster.nodes', 'chat') }}"
    files = {"group_vars/all.yml": f'{{env: prod, peers: "{lookup}"}}'}
    for name, text in files.items():
        (ansible.home / name).parent.mkdir()
        (ansible.home / name).write_text(text)
    chat = {"chat": static("{{ env }}@h")}
    tasks = [{NODES: {"topology": "chat"}}, {"debug": {"msg": lookup}}, {"debug": {"msg": "{{ hostvars.web1.peers }}"}}]
    run = play(ansible, chat, *tasks, vars={"env": "staging", "ansible_become": True, "ansible_connection": "ssh"}).ok()
    assert [names(one) for one in results(run)] == [["staging@h"], ["staging@h"], ["prod@h"]], "hostvars have no play"


@pytest.mark.long
def test_become_of_the_play_does_not_select_another_state(ansible: Ansible) -> None:
    task = {NODES: {"topology": "chat"}, "delegate_to": "chat"}
    failing = {"become_exe": "/bin/false", "become_user": "nobody", "topology_hosts": True}
    play(ansible, LISTS, task, become=True, **failing).ok()
    (ansible.home / "host_vars").mkdir()
    (ansible.home / "host_vars/chat.yml").write_text("ansible_become: true")
    assert "become" in play(ansible, LISTS, task, **failing).text
    assert "Set topology_hosts: true in the cluster file, and add delegate_to: chat" in play(ansible, LISTS, task).text


@pytest.mark.long
def test_handwritten_topology_uses_the_connection_of_the_play(ansible: Ansible) -> None:
    with beams(2) as nodes:
        chat = {f"topology_{key}": value for key, value in static_mesh(nodes).items()}
        (ansible.home / "hosts.json").write_text(json.dumps({"topologies": {"hosts": {"chat": chat}}}))
        gate = {"topology": "chat", "node": nodes[0].name}
        tasks = [{MEMBERSHIP: {"topology": "chat"}}, {"selfheal.cluster.maintenance": gate}]
        own = {"hosts": "localhost", "connection": "local", "gather_facts": False, "tasks": tasks}
        assert [one["changed"] for one in results(ansible.playbook([own], "-i", "hosts.json").ok())] == [True, True]


@pytest.mark.long
def test_maintenance_with_a_record_on_each_server_stops_one_member_at_a_time(ansible: Ansible) -> None:
    with beams(3) as nodes:
        join(nodes)
        gate = {"selfheal.cluster.maintenance": static_mesh(nodes, topology="own", node=nodes[0].name)}
        refused = play(ansible, LISTS, gate, servers=2, strategy="free")
        assert refused.text.count("would stop several members at once") >= 2
        assert "UNREACHABLE" not in refused.output
        assert "such as one that an earlier run has left" in play(ansible, LISTS, gate, servers=2, serial=1).text
        assert "WARNING" not in play(ansible, LISTS, gate).output, "one host, such as a bastion, has all records"
        advised = {**gate, "delegate_to": "localhost", "vars": {"ansible_python_interpreter": sys.executable}}
        assert "WARNING" not in play(ansible, LISTS, advised, servers=2, serial=1).ok().output


@pytest.mark.long
def test_error_of_fail_on_has_the_cause(ansible: Ansible) -> None:
    with beams(2) as nodes:
        nodes[1].kill()
        run = play(ansible, {"chat": static_mesh(nodes)}, {MEMBERSHIP: {"topology": "chat", "fail_on": "not_whole"}})
        assert mentions(results(run)[0]["msg"], "the verdict is ", nodes[1].name, "port")
        assert run.code == 2


@pytest.mark.long
def test_nodes_have_the_names_that_the_driver_uses(ansible: Ansible) -> None:
    files = dict.fromkeys(("list_nodes_tasks", "connect_tasks", "disconnect_tasks"), "tasks.yml")
    tasks = [{NODES: {"topology": "chat"}}, {MEMBERSHIP: {"topology": "chat"}}]
    listed, healed = results(play(ansible, {"chat": static("system@10.0.0.1:2552", **files)}, *tasks))
    assert names(listed) == ["system@10.0.0.1:2552"]
    assert "needs a driver" in healed["msg"]


@pytest.mark.long
def test_task_that_cannot_run_as_the_topology_does_is_refused(ansible: Ansible) -> None:
    (ansible.home / "host_vars").mkdir()
    (ansible.home / "host_vars/shop.yml").write_text("{ansible_connection: ssh, ansible_ssh_executable: /bin/false}")
    refused = {
        "Add delegate_to: shop to this task": {MEMBERSHIP: {"topology": "shop"}},
        "Use the module selfheal.cluster.nodes_info": {
            "debug": {"msg": "{{ query('selfheal.cluster.nodes', 'shop') }}"}
        },
        "cannot be delegated to web1": {MEMBERSHIP: {"topology": "chat"}, "delegate_to": "web1"},
        "async needs the topology's host. Add delegate_to: chat": {MEMBERSHIP: {"topology": "chat"}, "async": 60},
        "config: cannot be set": {MEMBERSHIP: {"topology": "chat", "config": {"nodes": ["a@h"]}}},
        "policy.scope: cannot be set": {MEMBERSHIP: {"topology": "chat", "policy": {"scope": ["*"]}}},
        "policy.scope: cannot be set in": {MEMBERSHIP: "topology=chat policy=scope=*"},
        "memory: cannot be set": {MEMBERSHIP: {"topology": "chat", "memory": "none"}},
        "memory: cannot be set in a": {"selfheal.cluster.maintenance": {"topology": "chat", "node": "a", "memory": ""}},
        "did you mean topology?": {"selfheal.cluster.maintenance": {"topolgy": "chat", "node": "a"}},
        "no such topology. The inventory has": {"selfheal.cluster.state_copy": {"topology": "chta", "src": "x"}},
        "did you mean max_rounds?": {MEMBERSHIP: {"topology": "chat", "max_round": 1}},
        "did you mean policy.protect?": {MEMBERSHIP: {"topology": "chat", "policy": {"protct": ["a@h"]}}},
        "driver: must be external": {"selfheal.cluster.external_check": {"topology": "chat"}},
        "topology 'bad': strategy: is required": {NODES: {"topology": "bad"}},
    }
    delegated = {MEMBERSHIP: {"topology": "shop"}, "delegate_to": "shop"}
    tasks = [{**task, "ignore_errors": True} for task in refused.values()]
    run = play(ansible, {**LISTS, "bad": {}}, *tasks, delegated, topology_hosts=True)
    for expected, result in zip(refused, results(run)[: len(refused)], strict=True):
        assert expected in result["msg"]
    assert "fatal: [web1 -> shop]: UNREACHABLE" in run.output
    task = {NODES: {"topology": "chat"}}
    assert "use -c instead" in play(ansible, LISTS, task, flags=("-e", "ansible_connection=ssh")).text
    play(ansible, LISTS, task, flags=("-c", "ssh")).ok()


@pytest.mark.long
def test_task_with_its_own_strategy_obeys_the_pause_of_its_namesake_or_fails(ansible: Ansible) -> None:
    with beams(2) as nodes:
        chat = {"chat": static_mesh(nodes, memory=str(ansible.home / "shared"))}
        ansible.playbook("selfheal.cluster.pause", "-i", str(write(ansible.home, chat)), "-e", "for=1h").ok()
        own = {MEMBERSHIP: static_mesh(nodes, topology="chat")}
        variables = {f"topology_{key}": value for key, value in static_mesh(nodes).items()}
        role = {"import_role": {"name": "selfheal.cluster.converge"}, "vars": {"topology": "chat", **variables}}
        for task in (own, role):
            assert "runs on web1, so it would not see a pause" in play(ansible, chat, task).text
        assert {one["reason"] for one in results(play(ansible, chat, own, hosts="localhost").ok())[0]["refused"]} == {
            "paused"
        }
        stateless = {MEMBERSHIP: {**own[MEMBERSHIP], "memory": "none"}}
        assert "runs with another memory" in play(ansible, chat, stateless, hosts="localhost").text
        assert not nodes[0].peers()

        renamed = {MEMBERSHIP: static_mesh(nodes, topology="other")}
        assert "UNREACHABLE" in play(ansible, chat, renamed).output, "a task with another name keeps its machine"
        play(ansible, chat, {"selfheal.cluster.membership_info": own[MEMBERSHIP]}, hosts="localhost").ok()
