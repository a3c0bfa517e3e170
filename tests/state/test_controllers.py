# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controllers that share only the API, on real etcd and Erlang clusters. Each playbook has a new home directory."""

import re
import shlex
from unittest.mock import Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.driver import EtcdDriver
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge
from ansible_collections.selfheal.cluster.plugins.module_utils._state.config_maps import lease
from ansible_collections.selfheal.cluster.plugins.module_utils._state.config_maps.config_map import StateConfigMap
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.ansible import inventories
from tests.harness.docs.reference import PLUGINS, examples_as_playbook
from tests.harness.erlang.beam import beams, join, static_mesh
from tests.harness.etcd import etcds, hex_ids
from tests.harness.rolling import maintain_once
from tests.harness.schedule.kubernetes import Schedule, connection


def etcd_topology(nodes, **options):
    return {"strategy": "static", "config": {"nodes": [one.node for one in nodes]}, "driver": "etcd", **options}


def test_pause_and_approval_by_name_reach_every_controller(controller, memory, tmp_path):
    with etcds(3) as members, beams(2) as nodes:
        join(nodes)
        dead = members[2].id
        members[0].wait_for_changes()
        members[2].kill()
        policy = {"prune": False, "confirmation_interval": 0.1}
        chat = static_mesh(nodes, memory=memory)
        file = inventories.write(
            tmp_path, {"kv": etcd_topology(members[:2], memory=memory, policy=policy), "chat": chat}
        )

        def run(playbook, *arguments):
            return controller().playbook(f"selfheal.cluster.{playbook}", "-i", str(file), *arguments)

        status = run("status", "-v").ok().output
        assert f"State: {memory} (no scheduled run has used it)" in status
        (printed,) = re.findall(r"^To remove .* from kv now, run: .*", status, re.MULTILINE)
        approval = shlex.split(printed)[-2:]
        assert approval[1] == f"converge_remove={dead}"

        assert "every controller" in run("pause", "-e", "for=1h", "--limit", "kv").ok().text
        assert "stays (paused)" in run("converge", *approval).text
        run("pause", "-e", "for=0").ok()
        assert "is not a member of any topology" in run("converge", "-e", f"{approval[1]},typo").text
        assert len(hex_ids(members[0])) == 3

        controller().paste_line(printed).ok()
        assert len(hex_ids(members[0])) == 2
        run("converge", *approval).ok()


@pytest.mark.parametrize("is_taken", [False, True])
def test_holder_that_was_frozen_past_its_lease_sends_no_change(memory, relay, monkeypatch, is_taken):
    with etcds(3) as members:
        members[0].wait_for_changes()
        policy = {"absent_for": 0, "confirmation_interval": 0.1, "prune_live": True, "drain": True}
        topology = parse_topology({"topology": "kv", **etcd_topology(members[:2], policy=policy)})
        perform, clocks, other = EtcdDriver.perform, lease._read_clocks, open_state(topology, memory)
        monkeypatch.setattr(lease, "RENEWAL_INTERVAL", 3600)
        monkeypatch.setattr(lease, "_read_clocks", lambda: tuple(one + relay.ahead for one in clocks()))

        async def freeze_and_perform(*arguments):
            relay.ahead += 60
            assert not is_taken or await other.lock.acquire(0) is None
            await perform(*arguments)

        with monkeypatch.context() as patched:
            patched.setattr(EtcdDriver, "perform", freeze_and_perform)
            values, warnings = converge(topology, False, 5, state=open_state(topology, memory))
        assert [step["state"] for step in values["steps"]] == ["unknown"]
        assert "could not renew its lock" in " ".join(warnings)
        assert len(hex_ids(members[0])) == 3
        assert open_state(topology, memory).table.has_pending_change

        other.lock.release()
        relay.is_down = True
        assert [
            one["reason"] for one in converge(topology, False, 5, state=open_state(topology, memory)).values["refused"]
        ] == ["no_memory"]
        relay.is_down = False
        converge(topology, False, 5, state=open_state(topology, memory))
        assert len(hex_ids(members[0])) == 2


def test_maintenance_of_a_run_on_another_controller_must_be_taken_over(controller, memory):
    with etcds(3) as members:
        options = {"topology": "kv", **etcd_topology(members, memory=memory), "node": members[1].node["name"]}
        module = "selfheal.cluster.maintenance"
        controller().module(module, **options, holder="1:2@elsewhere")
        assert "another controller (1:2@elsewhere)" in controller().task(module, **options, wait_timeout=0).text
        assert "another controller" in controller().task(module, **options, state="absent", wait_timeout=0).text
        controller().module(module, **options, take_over=True)


def test_member_may_not_stop_while_the_other_records_cannot_be_read(memory, relay, monkeypatch):
    with etcds(3) as members:
        topology = parse_topology({"topology": "kv", **etcd_topology(members)})
        read = StateConfigMap.read

        def read_only_at_the_start(backend, now):
            monkeypatch.setattr(StateConfigMap, "read", Mock(side_effect=StateError("the API answered 500")))
            return read(backend, now)

        monkeypatch.setattr(StateConfigMap, "read", read_only_at_the_start)
        result = maintain_once(topology, memory, MaintenanceRequest(members[1].node["name"], True, 0))
        assert "other maintenance is unknown" in result["msg"]


def test_schedule_can_change_its_state_but_not_its_cluster_files(api, controller):
    schedule = Schedule(controller(), kubernetes_namespace=api.namespace, kubernetes_roles={}, **connection(api))
    schedule.topologies({"kv": {"strategy": "static", "config": {"nodes": ["10.0.0.1"]}, "driver": "etcd"}})
    schedule.run().ok()
    account = api.as_account(api.namespace, "selfheal")

    def update_state(name):
        config = {"lookup": "pods", "selector": "app=kv", **account}
        topology = parse_topology({"topology": name, "strategy": "kubernetes", "config": config, "driver": "etcd"})
        state = open_state(topology, f"kubernetes://{api.namespace}")
        for node in ("a", "b"):
            state.table.store_pending_change("connect", node, "c")
        return " ".join(state.problems)

    assert update_state("kv") == ""
    assert "RBAC must allow get, list, create and update on configmaps" in update_state("other")
    for verb in ("update", "patch", "delete"):
        attributes = {"namespace": api.namespace, "verb": verb, "resource": "configmaps", "name": "selfheal"}
        review = {"user": f"system:serviceaccount:{api.namespace}:selfheal", "resourceAttributes": attributes}
        path = "/apis/authorization.k8s.io/v1/subjectaccessreviews"
        assert not api.request("POST", path, {"spec": review})["status"]["allowed"]


@pytest.mark.long
def test_example_of_state_copy_copies_a_pause(controller, memory, tmp_path):
    ansible, name = controller(), "modules/state_copy.py"
    ansible.environment.update(ANSIBLE_HOME=str(ansible.home / ".ansible"), ANSIBLE_GATHERING="explicit")
    file = inventories.write(tmp_path, {"chat": {"strategy": "static", "config": {"nodes": ["chat@127.0.0.1"]}}})
    ansible.playbook("selfheal.cluster.pause", "-i", str(file), "-e", "for=1h").ok()
    examples = examples_as_playbook(PLUGINS / name, "localhost")
    (tmp_path / "examples.yml").write_text(examples.replace("kubernetes://ops", memory))
    result = ansible.playbook(str(tmp_path / "examples.yml"), "-i", str(file)).ok().results[-1]["result"]
    assert (result["changed"], result["location"]) == (True, f"{memory}/selfheal-state-chat")


def test_directory_is_copied_by_the_playbook_and_task_files_use_the_api(controller, memory, tmp_path):
    (tmp_path / "none.yml").write_text("- ansible.builtin.meta: noop")
    (tmp_path / "list.yml").write_text(
        "- ansible.builtin.set_fact: {converge_views: {a: [b, c], b: [a, c], c: [a, b]}}"
    )
    tasks = {"list_nodes_tasks": "list.yml", "connect_tasks": "none.yml", "disconnect_tasks": "none.yml"}
    policy = {"scope": ["*"], "prune_live": True, "confirmations": 1}
    topology = {"strategy": "static", "config": {"nodes": ["a", "b"]}, "policy": policy, **tasks}
    file, old = inventories.write(tmp_path, {"web": topology}), str(tmp_path / "old")

    def run(playbook, *arguments, place=memory):
        name = f"selfheal.cluster.{playbook}"
        return controller().playbook(name, "-i", str(file), *arguments, SELFHEAL_CLUSTER_MEMORY=place).ok().text

    run("pause", "-e", "for=1h", "-e", "why=moving", place=old)
    assert f"copied {old}/web-" in run("copy_state", "-e", f"from={old}")
    assert "(moving, " in run("converge")
