# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that a cluster file beside the user's own inventory never sends a task to the wrong machine."""

import json
import sys
from typing import Any

import pytest

from tests.harness.ansible.command import Ansible, Run
from tests.harness.ansible.inventories import static, write
from tests.harness.erlang.beam import COOKIE, beams, is_whole, static_mesh

HOSTS = f"[web]\nweb[1:2] ansible_connection=local ansible_python_interpreter={sys.executable}"
SHOW = {"debug": {"msg": "{{ inventory_hostname }}"}}
ROLE = {"roles": ["selfheal.cluster.converge"], "tasks": []}
FAILS_FOR_B = {"strict": True, "groups": {"partial": "true"}, "compose": {"x": "{'a': 1}[node_address]"}}
ORDERS = pytest.mark.parametrize("order", [1, -1], ids=["cluster file first", "own inventory first"])


def sources(ansible: Ansible, topologies: Any, hosts: str = HOSTS, order: int = 1, **options: Any) -> list[str]:
    (ansible.home / "hosts").write_text(hosts)
    files = [write(ansible.home, topologies, **options).name, "hosts"][::order]
    return [word for file in files for word in ("-i", file)]


def play(ansible: Ansible, flags: list[str], hosts: Any, *more: str, **keywords: Any) -> Run:
    return ansible.playbook([{"hosts": hosts, "gather_facts": False, "tasks": [SHOW], **keywords}], *flags, *more)


def ran_on(run: Run) -> list[str]:
    return sorted({line["host"] for line in run.ok().results})


def selected(ansible: Ansible, flags: list[str], patterns: list[str], *more: str) -> list[list[str]]:
    """Return the hosts on which a play for each pattern runs."""
    plays = [
        {"hosts": one, "gather_facts": False, "tasks": [{**SHOW, "name": f"n{n}"}]} for n, one in enumerate(patterns)
    ]
    run = ansible.playbook(plays, *flags, *more, ANSIBLE_HOST_PATTERN_MISMATCH="error").ok()
    assert "[WARNING]" not in run.output
    return [sorted(one["host"] for one in run.results if one["task"] == f"n{n}") for n in range(len(patterns))]


@ORDERS
def test_play_gets_a_topology_or_a_foreign_node_only_by_asking_for_it(ansible: Ansible, order: int) -> None:
    hosts = "[web]\nweb1 ansible_host=127.0.8.1\nweb2 ansible_host=127.0.9.2 ip=127.0.8.2"
    hosts += "\n[cache]\ncache1 ansible_host=127.0.9.9"
    topologies = {"chat": static("chat@127.0.8.1", "chat@127.0.8.2", "chat@127.0.8.3"), "shop": static()}
    machines, foreign = ["cache1", "web1", "web2"], "chat.chat@127.0.8.3"
    expected = {
        **dict.fromkeys(("all", "*", "~.*", "all:!topologies"), machines),
        **dict.fromkeys(("cac*", "!web"), ["cache1"]),
        **dict.fromkeys(("chat", "topologies:!shop", "topologies:&ch*", "topologies[0]"), ["chat"]),
        **dict.fromkeys(("cluster_chat", "cluster_*"), [foreign, "web1", "web2"]),
        "topologies": ["chat", "shop"],
        "web1:to*": ["web1"],
        "all:&topologies": ["chat", "shop"],
        "web[1:]": ["web2"],
        "web:shop": ["shop", "web1", "web2"],
        "all[-1]": ["cache1"],
        foreign: [foreign],
    }
    flags = sources(ansible, topologies, hosts, order)
    assert dict(zip(expected, selected(ansible, flags, list(expected)), strict=True)) == expected
    assert ran_on(ansible.run("ansible", "all", *flags, "-m", "debug")) == machines
    assert ansible.run("ansible", "all", *flags, "--list-hosts").stdout.split()[2:] == ["web1", "web2", "cache1"]
    seen = play(ansible, flags, "web1", tasks=[{"debug": {"msg": "{{ [hostvars | sort, groups.all | sort] }}"}}])
    assert seen.ok().results[0]["result"]["msg"] == [machines] * 2


@pytest.mark.long
def test_limit_selects_topologies_without_putting_them_into_all(ansible: Ansible) -> None:
    flags = sources(ansible, {"chat": static(), "shop": static()})
    (ansible.home / "retry").write_text("shop\n")
    for limit, expected in {
        "chat": [[], ["chat"]],
        "ch*": [[], ["chat"]],
        "@retry": [[], ["shop"]],
        "web1,chat": [["web1"], ["chat"]],
        "!chat": [["web1", "web2"], ["shop"]],
        "all": [["web1", "web2"], ["chat", "shop"]],
        "web": [["web1", "web2"], []],
    }.items():
        assert selected(ansible, flags, ["all", "topologies"], "--limit", limit) == expected, limit
    alone = ["-i", str(write(ansible.home, {"chat": static("chat@127.0.8.1")}))]
    assert selected(ansible, alone, ["all", "chat"]) == [["chat.chat@127.0.8.1"], ["chat"]]
    alone = ["-i", str(write(ansible.home, {"chat": static()}, discover=False))]
    assert selected(ansible, alone, ["all", "chat"]) == [[], ["chat"]]


@pytest.mark.long
@ORDERS
def test_group_with_the_name_of_a_topology_keeps_its_plays_and_both_are_healed(ansible: Ansible, order: int) -> None:
    with beams(2) as nodes:
        (ansible.home / "hook.yml").write_text(json.dumps([{"raw": f"touch {ansible.home}/ran"}]))
        topologies = {"web": static_mesh(nodes, on_join="hook.yml"), "broken": static_mesh(nodes, max_rounds=0)}
        flags = sources(ansible, topologies, order=order, discover=False)
        both = selected(ansible, flags, ["web", "all", "topologies"], "--limit", "web")
        assert both == [["web1", "web2"], ["web1", "web2"], ["web"]]

        run = ansible.playbook([{"import_playbook": "selfheal.cluster.converge"}], *flags, "--limit", "web").ok()
        assert (is_whole(nodes), (ansible.home / "ran").exists(), "WARNING" in run.output) == (True, True, False)
        assert "web1" not in run.output
        tasks = [{"selfheal.cluster.membership": {"topology": "web"}, **way} for way in ({}, {"delegate_to": "web"})]
        healed = play(ansible, flags, "web", "--limit", "web1", tasks=tasks).ok()
        assert [one["result"]["verdict"] for one in healed.results] == ["whole"] * 2

        # A play of the kind that the manual shows for a topology's host names no topology here.
        assert "topology_name or topology_strategy is required" in play(ansible, flags, "web", **ROLE).text
        (ansible.home / "group_vars").mkdir()
        (ansible.home / "group_vars/web.yml").write_text("topology_policy: {prune: false}")
        refused = ansible.playbook("selfheal.cluster.converge", *flags, "--limit", "web")
        assert (refused.code, "topology_policy: is set for the host web1" in refused.text) == (2, True)


@ORDERS
def test_machine_has_the_variables_of_its_node_only_in_a_play_for_the_nodes(ansible: Ansible, order: int) -> None:
    hosts = "web1:2200 ansible_host=127.0.8.1 node_state=mine\n[db]\ndb1 ansible_host=127.0.8.2\n"
    hosts += f"127.0.9.2 ansible_host=\"{{{{ lookup('pipe', 'touch {ansible.home}/ran') }}}}\""
    topologies = {"chat": static("chat@127.0.8.1"), "shop": static("shop@127.0.8.1", "a@127.0.8.2", "b@127.0.8.2")}
    flags = sources(ansible, topologies, hosts, order, compose={"ansible_user": "'me'"})
    (ansible.home / "group_vars").mkdir()
    (ansible.home / "group_vars/cluster_chat.yml").write_text("colour: red")
    (ansible.home / "group_vars/db.yml").write_text("$ANSIBLE_VAULT;1.1;AES256\n00")
    names = ("node_name", "node_state", "colour", "ansible_user", "ansible_port")
    show = {"debug": {"msg": [f"{{{{ {name} | default('-') }}}}" for name in names]}}
    patterns = ("web1", "cluster_chat", "ungrouped", "cluster_shop:&web1", "cluster_chat", "web1")
    run = ansible.playbook(
        [{"hosts": one, "gather_facts": False, "tasks": [show]} for one in patterns], *flags, "-l", "web1"
    )
    own, of_chat = ["-", "mine", "-", "-", 2200], ["chat@127.0.8.1", "mine", "red", "-", 2200]
    of_shop = ["shop@127.0.8.1", *own[1:]]
    assert [line["result"]["msg"] for line in run.ok().results] == [own, of_chat, own, of_shop, of_chat, own]
    assert not (ansible.home / "ran").exists()

    (ansible.home / "group_vars/db.yml").unlink()
    shared = play(ansible, flags, "cluster_shop:!web1", tasks=[show]).ok()
    assert [(line["host"], line["result"]["msg"][:2]) for line in shared.results] == [("db1", ["-", "ready"])]


@pytest.mark.long
def test_topology_never_takes_the_place_of_a_machine(ansible: Ansible) -> None:
    flags = sources(ansible, {"web": static(), "prod-a": static(), "app": static(), "db": static(), "web1": static()})
    looped = {"debug": {"msg": "{{ [query('inventory_hostnames', 'web'), query('inventory_hostnames', '*') | sort] }}"}}
    assert play(ansible, flags, "web1", tasks=[looped]).ok().results[0]["result"]["msg"] == [["web1", "web2"]] * 2

    add = {"add_host": {"name": "app", "ansible_host": "127.0.9.1", "groups": "new"}}
    show = {"debug": {"msg": "{{ hostvars.app.ansible_connection | default('ssh') }}"}}
    assert play(ansible, flags, "localhost", tasks=[add, show]).ok().results[-1]["result"]["msg"] == "ssh"

    delegated = {"debug": {"msg": "{{ ansible_delegated_vars.web2.ansible_play_batch }}"}, "delegate_to": "web2"}
    assert play(ansible, flags, "prod-a:web1", tasks=[delegated]).ok().results[0]["result"]["msg"] == ["web1", "prod-a"]

    skipped = play(ansible, flags, "prod-*")
    assert (ran_on(skipped), "write topologies:&prod-*" in skipped.text) == ([], True)
    assert ran_on(play(ansible, flags, "topologies:&prod-*")) == ["prod-a"]

    (ansible.home / "group_vars").mkdir()
    (ansible.home / "group_vars/db.yml").write_text("port_of_db: 1")
    assert "write topologies:&db" in play(ansible, flags, "db").text
    assert ran_on(play(ansible, flags, "topologies:&db")) == ["db"]

    collided = ansible.playbook("selfheal.cluster.status", *flags, "--limit", "topologies.web1")
    assert (collided.code, "another inventory has a host with the same name" in collided.text) == (2, True)


@pytest.mark.long
def test_task_needs_no_host_for_its_topology(ansible: Ansible) -> None:
    """Each way to pass the cluster file must keep the topology's secret, group_vars and host_vars."""
    with beams(2) as nodes:
        place = ansible.home / "inventory"
        files = {
            "hosts": "[web]\n"
            + "".join(f"web{n} ansible_host={one.address} ansible_port=1\n" for n, one in enumerate(nodes)),
            "group_vars/topologies.yml": f"topology_driver_config: {{port: {nodes[0].port}}}",
            "host_vars/chat.yml": "topology_driver_config: {timeout: 20}",
            "group_vars/all.yml": "{ansible_become: true, ansible_become_exe: /bin/false, ansible_become_user: nobody}",
        }
        for name, text in files.items():
            (place / name).parent.mkdir(parents=True, exist_ok=True)
            (place / name).write_text(text)
        config = {"sources": ["."], "hosts": "web", "node_basename": "app"}
        chat = {"chat": {"strategy": "inventory", "config": config, "driver_config": {"cookie": COOKIE}}}
        tasks = [
            {"selfheal.cluster.membership": {"topology": "chat", "fail_on": ["not_whole"]}},
            {"debug": {"msg": "{{ query('selfheal.cluster.nodes', 'chat') }}"}},
            {"import_role": {"name": ROLE["roles"][0]}, "vars": {"topology_name": "chat"}},
        ]

        def heal(*flags: str) -> None:
            nodes[1].restart()
            nodes[1].wait_ready()
            run = play(ansible, list(flags), "all", "--limit", "web1", tasks=tasks)
            assert (ran_on(run), is_whole(nodes, steady=False), "WARNING" in run.output) == (["web1"], True, False)

        for options in ({"topology_hosts": False}, {}):
            write(place, chat, **options)
            heal("-i", "inventory")

        exported = ansible.run("ansible-inventory", "--list", "--export", "-i", "inventory").ok().stdout
        assert (sorted(json.loads(exported)["_meta"]["hostvars"]), COOKIE in exported) == (["web0", "web1"], False)
        script = ansible.home / "imported"
        script.write_text(f"#!/bin/sh\ncat <<'END'\n{exported}\nEND\n")
        script.chmod(0o755)
        heal("-i", "imported")
        for skipped, advice in (
            (play(ansible, ["-i", "imported"], "chat", **ROLE), "give the role topology_name"),
            (ansible.playbook("selfheal.cluster.converge", "-i", "imported"), "SELFHEAL_CLUSTER_DISCOVER: false"),
        ):
            assert (skipped.code > 0, advice in skipped.text) == (True, True), skipped.output


@pytest.mark.long
def test_export_has_the_nodes_and_the_topologies_only_on_request(ansible: Ansible) -> None:
    def export(environment: dict[str, str], **options: Any) -> tuple[list[str], bool]:
        file = write(ansible.home, {"chat": static("chat@127.0.8.1")}, **options)
        run = ansible.run("ansible-inventory", "--list", "--export", "-i", str(file), **environment).ok()
        return list(json.loads(run.stdout)["_meta"]["hostvars"]), "topology_hosts: false" in run.text

    assert export({}) == ([], True)
    assert export({}, topology_hosts=False) == (["chat.chat@127.0.8.1"], False)
    assert export({}, discover=False) == ([], False)
    assert export({"SELFHEAL_CLUSTER_DISCOVER": "false"}) == (["chat"], False)


@ORDERS
def test_hostnames_shares_a_host_and_never_redirects_it(ansible: Ansible, order: int) -> None:
    nodes = [{"name": f"chat@web{number}", "address": f"127.0.8.{number}"} for number in (1, 2, 3)]
    hosts = "[web]\nweb1:2200 ansible_host=ssh1\nweb2\n[web:vars]\nnode_port=mine"
    names = ["node_attributes.alias", "node_name.split('@') | last"]
    flags = sources(ansible, {"chat": static(*nodes)}, hosts, order, hostnames=names, compose={"ansible_user": "'me'"})
    (ansible.home / "host_vars").mkdir()
    (ansible.home / "host_vars/web2.yml").write_text("ansible_port: 2222")
    (ansible.home / "group_vars").mkdir()
    (ansible.home / "group_vars/web.yml").write_text("node_attributes: mine")
    data = json.loads(ansible.run("ansible-inventory", "--list", *flags).ok().stdout)
    variables = data["_meta"]["hostvars"]
    assert data["cluster_chat"]["hosts"] == ["web1", "web2", "web3"]
    assert [sorted(key for key in variables[f"web{n}"] if key.startswith("ansible_")) for n in (1, 2, 3)] == [
        ["ansible_host", "ansible_port", "ansible_user"],
        ["ansible_port", "ansible_user"],
        ["ansible_user"],
    ]
    kept = [variables["web1"][key] for key in ("ansible_host", "ansible_port", "node_port", "node_state")]
    assert kept == ["ssh1", 2200, "mine", variables["web3"]["node_state"]]
    assert variables["web2"]["node_attributes"] == "mine"


@pytest.mark.long
@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ({"hostnames": ["node_name.split('@') | first"]}, "chat@a and chat@b both get the name 'chat'"),
        ({"hostnames": ["node_adress"]}, "no entry gives a name to the node chat@a. The entries can use"),
        ({"hostnames": ["'localhost'"]}, "'localhost', which is reserved"),
        ({"hostnames": ["'web'"]}, "is the name of a group or a topology"),
        ({"hostnames": ["'kv'"]}, "is the name of a group or a topology"),
        ({"hostnames": ["'-oProxyCommand=' ~ node_address"]}, "which is not a host name"),
        ({"hostnames": ["'web1' if 'a' == node_address else 'web2'"], **FAILS_FOR_B}, "no node of this topology"),
        ({"hostnames": ["node_address"], "pod_hosts": True}, "hostnames: cannot be combined with pod_hosts"),
    ],
)
def test_unusable_host_name_adds_no_node(ansible: Ansible, options: dict[str, Any], expected: str) -> None:
    topologies = {"kv": static(), "talk": static("chat@a", "chat@b")}
    run = ansible.run("ansible-inventory", "--list", *sources(ansible, topologies, **options))
    data = json.loads(run.stdout)
    assert (expected in run.text, "partial" in data) == (True, False), run.output
    assert (data["web"]["hosts"], data.get("cluster_talk", {}).get("hosts")) == (["web1", "web2"], None)


@pytest.mark.long
@ORDERS
def test_rolling_maintenance_and_hooks_use_the_right_hosts(ansible: Ansible, order: int) -> None:
    """The first node is a host of the user's, the second has one under another name, and the third has none."""
    with beams(3) as nodes:
        named = [{"name": node.name, "attributes": {"alias": f"n{n}"}} for n, node in enumerate(nodes)]
        chat = static_mesh(nodes, config={"nodes": named}, on_join="hook.yml")
        hosts = f"[web]\nn0\nweb1 ip={nodes[1].address}"
        flags = sources(ansible, {"chat": chat}, hosts, order, hostnames=["node_attributes.alias"])
        for name, variable in (("hook", "converge_event"), ("tasks", "rolling_node")):
            (ansible.home / f"{name}.yml").write_text(json.dumps([{"debug": {"msg": f"{{{{ {variable}.host }}}}"}}]))

        def shown(run: Run) -> set[str]:
            return {line["result"]["msg"] for line in run.ok().results if line["action"] == "debug"}

        joined = shown(ansible.playbook("selfheal.cluster.converge", *flags))
        assert {"web1", "n2"} <= joined <= {"n0", "web1", "n2"}
        rolled = ansible.playbook("selfheal.cluster.rolling", *flags, "-e", "rolling_tasks=tasks.yml")
        assert shown(rolled) == {"n0", "web1", "n2"}
        gate = {"topology": "chat", "node": "{{ inventory_hostname }}"}
        tasks = [{"selfheal.cluster.maintenance": {**gate, "state": state}} for state in ("present", "absent")]
        run = play(ansible, flags, "cluster_chat", tasks=tasks, serial=1).ok()
        assert [line["result"]["members"][0]["name"] for line in run.results[::2]] == [node.name for node in nodes]
        explained = play(
            ansible, flags, "localhost", tasks=[{"selfheal.cluster.membership_info": {**gate, "node": "n0"}}]
        )
        assert explained.ok().results[0]["result"]["story"]["nodes"] == [nodes[0].name]


def test_play_fails_if_the_hosts_that_it_asks_for_are_unknown(ansible: Ansible) -> None:
    topologies = {
        "down": {"strategy": "command", "config": {"argv": ["false"]}},
        "idle": {"strategy": "command", "config": {"argv": ["echo", "[]"]}},
        "cluster_eu": {"strategy": "command", "config": {"argv": ["echo", "[]"]}},
        "db": {"strategy": "inventory", "config": {"sources": ["servers"], "hosts": "db"}},
    }
    (ansible.home / "servers").write_text("[db]\n127.0.9.1")
    flags = sources(ansible, topologies)
    for pattern in ("cluster_down", "web:!cluster_down"):
        run = play(ansible, flags, pattern)
        assert (bool(run.code), "cluster_down could not be listed" in run.text) == (True, True)
    assert ran_on(play(ansible, flags, "web:cluster_idle:down")) == ["down", "web1", "web2"]
    assert ran_on(play(ansible, flags, "topologies:&cluster_*")) == ["cluster_eu"]
    play(ansible, [*flags, "--syntax-check"], "cluster_down").ok()

    assert "write topologies:&db" in play(ansible, flags, "db").text
    assert ran_on(play(ansible, [*flags, "-i", "servers"], "db")) == ["127.0.9.1"]
