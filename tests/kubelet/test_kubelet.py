# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows the Kubernetes tutorial on a real kubelet, and then operates the cluster that the tutorial leaves."""

import re

import pytest
import yaml

from tests.harness.docs.code_blocks import SHELL, guide
from tests.harness.isolation import is_isolated
from tests.kubelet.laptop import API_TIMEOUT, APPLICATION, LOOP, Laptop, is_ready, node_name, progress, wait_for
from tests.kubelet.machine import LIMIT, cluster_with_kubelet

_PAUSE = "ansible-playbook -i chat.cluster.yml selfheal.cluster.pause"
_HAND_OVER = """
spawn(fun Keep() ->
    catch begin
        register(state, self()),
        net_kernel:monitor_nodes(true),
        [spawn(Peer, Keep) || Peer <- nodes()],
        (fun Wait() -> receive {nodeup, New} -> spawn(New, Keep), Wait() end end)()
    end
end)
"""
"""Starts a process that copies itself to every peer. It survives a rollout only if new nodes meet old ones."""


def _for_emulation(block):
    """Return a file of the tutorial with longer time limits."""
    content = yaml.safe_load(block.content)
    probe = {"periodSeconds": 30, "timeoutSeconds": 120}
    if block.file == "chat.yml":
        (container,) = content["spec"]["template"]["spec"]["containers"]
        container["readinessProbe"].update(probe)
        # Without a CPU request, the node starves beside Ansible. A quota admits only pods that state their memory.
        container["resources"] = {"requests": {"cpu": "100m", "memory": "1Mi"}}
    elif block.file == "chat.cluster.yml":
        topology = content["topologies"]["chat"]
        topology["config"]["timeout"] = topology["driver_config"]["timeout"] = 60
        topology["lock_timeout"] = 600
        topology.setdefault("policy", {})["absent_for"] = 0  # so that the removal does not take five minutes
    elif block.file == "schedule.yml":
        container = {"name": "converge", "readinessProbe": probe, "livenessProbe": {**probe, "periodSeconds": 120}}
        container["env"] = [{"name": name, "value": value} for name, value in API_TIMEOUT.items()]
        content.update(schedule_deadline=LIMIT, schedule_kubernetes_pod_spec={"containers": [container]})
    return yaml.safe_dump(content)


@pytest.fixture(scope="module")
def laptop(tmp_path_factory):
    assert is_isolated(), "These tests need an emulated machine: run `make kubelet`."
    logs = tmp_path_factory.mktemp("node")
    progress(f"Starting the control plane and the node. The logs are in {logs}")
    with cluster_with_kubelet(logs) as kubeconfig:
        yield Laptop(tmp_path_factory.mktemp("home"), kubeconfig)


@pytest.fixture(autouse=True)
def _show_pods_after_a_failure(laptop, request):
    yield
    if request.session.testsfailed:
        print(laptop.kubectl("get", "events,pods", "--output=wide", check=False))
        print(laptop.kubectl("logs", "--selector", LOOP, "--prefix", "--tail=100", check=False))


@pytest.fixture
def tutorial(laptop):
    """The output of the tutorial's commands, which run only once."""
    transcript = laptop.home / "transcript"
    if not transcript.exists():
        output = ""
        for block in guide("kubernetes_tutorial"):
            if block.language in SHELL:
                output += laptop.run(block.text)
            elif block.file:
                (laptop.home / block.file).write_text(_for_emulation(block))
        transcript.write_text(output)
    return transcript.read_text()


@pytest.fixture
def members(laptop, tutorial):
    """Two linked pods of the application. More would only make the tests slower."""
    laptop.kubectl("scale", "deployment/chat", "--replicas=2")
    return laptop.mesh(2)


def _assert_no_restart_or_leak(laptop):
    for name, pod in {**laptop.ready_pods(LOOP, 2), **laptop.pods(APPLICATION)}.items():
        assert [one["restartCount"] for one in pod["status"]["containerStatuses"]] == [0], name
    assert (laptop.home / "cookie").read_text() not in laptop.kubectl("logs", "--selector", LOOP, "--tail=-1")


def test_tutorial_prints_the_documented_output(laptop, tutorial):
    blocks = guide("kubernetes_tutorial")
    shown = [line for block in blocks if block.language == "text" for line in block.text.splitlines() if line != "…"]
    assert re.search(".*".join(map(re.escape, shown)), tutorial, re.DOTALL)
    assert (laptop.home / "cookie").read_text() not in tutorial
    laptop.mesh(4)
    _assert_no_restart_or_leak(laptop)


def test_live_member_is_removed_and_no_other_link_is_lost(laptop, tutorial):
    laptop.run("kubectl -n chat scale deployment/chat --replicas=3")
    pods = laptop.mesh(3)
    leaving, one, other = pods
    link = laptop.links(one)[node_name(pods[other])]
    # Without its label, the pod leaves the Service but keeps running. The Deployment starts another.
    laptop.run(f"kubectl -n chat label pod/{leaving} app=removed --overwrite")
    laptop.mesh(3)
    assert laptop.evaluate(leaving, "nodes()") == "[]"
    assert laptop.pods("app=removed")[leaving]["status"]["containerStatuses"][0]["restartCount"] == 0
    assert laptop.links(one)[node_name(pods[other])] == link
    _assert_no_restart_or_leak(laptop)
    laptop.kubectl("delete", "pod", leaving, "--wait=false")


def test_rollout_waits_for_each_join_and_keeps_the_state(laptop, members):
    laptop.evaluate(min(members), _HAND_OVER)
    laptop.run(f"{_PAUSE} -e for=1h")
    # The probe now waits longer than the test does, so only a join makes a pod ready.
    laptop.run(f"kubectl -n chat set env deployment/chat JOIN_SECONDS={3 * LIMIT - 60}")
    (new,) = wait_for("a new pod", lambda: laptop.pods(APPLICATION).keys() - members.keys())
    wait_for("its node to run, alone", lambda: laptop.evaluate(new, "nodes()", check=False) == "[]")
    status = laptop.run("ansible-playbook -i chat.cluster.yml selfheal.cluster.status")
    pods = laptop.pods(APPLICATION)
    assert f"refused to connect {node_name(pods[new])}: paused" in status
    assert not pods[new]["status"]["containerStatuses"][0]["started"]
    assert {name for name in pods if is_ready(pods[name])} == set(members)

    laptop.run(f"{_PAUSE} -e for=0\nkubectl -n chat rollout status deployment/chat")
    for name in laptop.mesh(2):
        assert name not in members
        assert laptop.evaluate(name, "is_pid(whereis(state))") == "true"
    _assert_no_restart_or_leak(laptop)


def test_tasks_run_in_the_discovered_pods(laptop, members):
    (block,) = (one for one in guide("inventory") if one.file == "nodes.cluster.yml")
    inventory = yaml.safe_load(block.content)
    chat = inventory["topologies"]["chat"]
    chat["config"].update(context="tests", namespace="chat", timeout=60)
    (laptop.home / block.file).write_text(yaml.safe_dump({**inventory, "topologies": {"chat": chat}}))
    tasks = [
        {"ansible.builtin.copy": {"content": "{{ inventory_hostname }}\n", "dest": "/tmp/proof"}},
        {"ansible.builtin.shell": "echo $POD_IP >>/tmp/proof"},
    ]
    (laptop.home / "tasks.yml").write_text(yaml.safe_dump([{"hosts": "all", "gather_facts": False, "tasks": tasks}]))
    laptop.run(f"ansible-playbook -i {block.file} tasks.yml")
    for name, pod in members.items():
        written = laptop.kubectl("exec", name, "--", "cat", "/tmp/proof")
        assert written.split() == [f"chat.chat.{name}", pod["status"]["podIP"]]


def test_other_replica_joins_a_pod_while_a_deleted_one_is_missing(laptop, members):
    deleted, survivor = laptop.ready_pods(LOOP, 2)
    # The quota holds the replacement back: it has room for the application, but for only one replica of 256 MiB.
    laptop.run("kubectl -n chat create quota no-loop --hard=requests.memory=300Mi")
    wait_for("the quota", lambda: laptop.kubectl("get", "quota/no-loop", "--output=jsonpath={.status.used}"))
    laptop.run(f"kubectl -n chat delete pod/{deleted}\nkubectl -n chat scale deployment/chat --replicas=3")
    laptop.mesh(3)
    assert set(laptop.pods(LOOP)) == {survivor}

    # A change of the ReplicaSet ends its controller's backoff.
    laptop.run(f"kubectl -n chat delete quota no-loop\nkubectl -n chat annotate replicaset -l {LOOP} retry={deleted}")
    assert survivor in laptop.ready_pods(LOOP, 2)
    _assert_no_restart_or_leak(laptop)
