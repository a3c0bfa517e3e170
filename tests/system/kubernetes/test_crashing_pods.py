# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pods that crash, start or drain: real Erlang nodes, listed by an API server behind a Service or by a selector."""

import re
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import inspect_cluster
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.ansible.command import Ansible
from tests.harness.ansible.inventories import write
from tests.harness.erlang.beam import BASENAME, beams, join, static_mesh
from tests.harness.kubernetes.double import kube_api
from tests.harness.kubernetes.watching import params_of
from tests.harness.timers import age_timers
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long
LOOKUPS = {
    "service": {"lookup": "endpoint_slices", "service_name": "chat"},
    "selector": {"lookup": "pods", "selector": "app=chat", "include_not_ready": False},
}


@pytest.mark.parametrize("lookup", LOOKUPS)
def test_crashed_pods_are_not_whole_and_their_successors_get_time(
    ansible: Ansible, tmp_path: Path, lookup: str
) -> None:
    with kube_api() as api, beams(3) as nodes:
        join(nodes)
        options = static_mesh(nodes, **params_of(api, node_basename=BASENAME, **LOOKUPS[lookup]))
        chat, memory, pods = parse_topology({**options, "topology": "chat"}), tmp_path / "memory", set[str]()
        api.add_slice("chat", [], service="chat")

        def inspect(*listed: tuple[str, bool], has_state: bool = True) -> tuple[str, list[str]]:
            """List a pod for each node, by its name and its readiness, and return the verdict and the states."""
            placed = [(name, ready, node.address) for (name, ready), node in zip(listed, nodes, strict=True)]
            api.set_slice("chat", [api.endpoint(address, name, ready=ready) for name, ready, address in placed])
            for name in pods - dict(listed).keys():
                api.remove_pod(name)
            for name, ready, address in placed:
                if name in pods:
                    api.set_ready(name, ready)
                else:
                    api.add_pod(name, address, labels={"app": "chat"}, ready=ready)
            pods.clear()
            pods.update(dict(listed))
            result = inspect_cluster(chat, state=open_state(chat, str(memory)) if has_state else None).values
            return result["verdict"], [one["state"] for one in result["nodes"]]

        def check(state: object) -> tuple[int, str]:
            file = write(tmp_path, {"chat": {**options, "memory": state}}, "chat.cluster.yml")
            run = ansible.playbook("selfheal.cluster.check", "-i", str(file))
            return run.code, "".join(re.findall(r"the verdict is (\w+)", run.text)[:1])

        unready = ("a", True), ("b", False), ("c", False)
        assert inspect(*unready) == ("whole", ["member"] * 3), "draining pods keep their links"
        for node in nodes[1:]:
            node.kill()
        wait_until(lambda: not nodes[0].peers(), 10, "the links to end")
        assert inspect(*unready) == ("not_whole", ["member", "down", "down"])
        assert inspect(*unready, has_state=False) == ("changing", ["member", "joining", "joining"])
        if lookup == "service":
            assert (check(str(memory)), check(False)) == ((2, "not_whole"), (2, "changing"))
        recreated = ("a", True), ("d", False), ("e", False)
        assert inspect(*recreated) == ("whole", ["member", "joining", "joining"])
        age_timers(memory, 600)
        assert inspect(*recreated) == ("not_whole", ["member", "down", "down"])
