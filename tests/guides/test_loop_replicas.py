# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A loop with two replicas, under the real controllers of Kubernetes. The test reports the status of the pods."""

import json
from contextlib import ExitStack

import pytest

from tests.guides.test_gitops import CHAT, OPTIONS, REFERENCE, with_earlier_schedule
from tests.harness.ansible.command import Ansible
from tests.harness.erlang.beam import beams, is_whole
from tests.harness.kubernetes.loop_pod import running_loop
from tests.harness.schedule.kubernetes import NAME, NAMESPACE, Schedule
from tests.harness.waiting import wait_until

pytestmark = [pytest.mark.isolated, pytest.mark.timeout(1200)]

PODS = f"/api/v1/namespaces/{NAMESPACE}/pods"


def await_pods(cluster, count, without=()):
    """Wait until there are only these many new pods, apart from the terminating ones, and return their names."""

    def names():
        found = [one["metadata"] for one in cluster.api.request("GET", PODS)["items"]]
        return {one["name"] for one in found if "deletionTimestamp" not in one}

    wait_until(lambda: len(found := names()) == count and found.isdisjoint(without), 120, f"{count} new pods")
    return sorted(names())


def report(cluster, pod, is_ready):
    """Show the pod as running. Like the pod of a lost node, it never finishes terminating."""
    cluster.api.write("PATCH", "pods", NAMESPACE, pod, {"metadata": {"finalizers": ["example.com/lost"]}})
    status = {"phase": "Running", "conditions": [{"type": "Ready", "status": str(is_ready)}]}
    cluster.api.write("PATCH", "pods", NAMESPACE, f"{pod}/status", {"status": status})


def may_evict(cluster, pod):
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}}
    status = cluster.api.send("POST", f"{PODS}/{pod}/eviction?dryRun=All", json.dumps(eviction).encode()).status
    assert status in (201, 429)
    return status == 201


@pytest.mark.parametrize("options", [(), ("--server-side",)])
def test_rollout_waits_for_neither_a_lost_pod_nor_an_unready_one(tmp_path, options):
    schedule = Schedule(Ansible(tmp_path), **OPTIONS, kubernetes_output="manifests")
    schedule.topologies({"chat": CHAT})
    with with_earlier_schedule(schedule, *options) as cluster:
        (lost,) = await_pods(cluster, 1)
        report(cluster, lost, False)
        schedule.run(kubernetes_replicas=2).ok()
        cluster.kubectl("apply", *options, "-f", schedule.directory)
        first, second = pods = await_pods(cluster, 2, [lost])

        for readiness, allowed in [
            ((True, True), (True, True)),
            ((True, False), (False, True)),
            ((False,) * 2, (True,) * 2),
        ]:
            for pod, is_ready in zip(pods, readiness, strict=False):
                report(cluster, pod, is_ready)
            wait_until(
                lambda due=allowed: (may_evict(cluster, first), may_evict(cluster, second)) == due, 120, "the budget"
            )

        for step in ("restart", "undo"):
            for pod in pods:
                report(cluster, pod, True)
            cluster.kubectl("rollout", step, f"deployment/{NAME}")
            pods = await_pods(cluster, 2, pods)

        cluster.kubectl("scale", f"deployment/{NAME}", "--replicas=1")
        (single,) = await_pods(cluster, 1)
        report(cluster, single, True)
        wait_until(lambda: may_evict(cluster, single), 120, "the eviction of a single replica")

        schedule.run(memory_claim="state").ok()
        cluster.kubectl("apply", *options, "-f", schedule.directory)
        assert cluster.objects()["Deployment", NAME]["spec"]["strategy"] == {"type": "Recreate"}


def test_role_adds_a_replica_that_repeats_no_event_and_heals_alone(tmp_path_factory):
    options = {**OPTIONS, **REFERENCE, "kubernetes_wide_roles": True, "kubernetes_replicas": 2}
    schedule = Schedule(Ansible(tmp_path_factory.mktemp("home")), **options)
    with ExitStack() as stack:
        cluster = stack.enter_context(
            with_earlier_schedule(schedule, "--server-side", "--field-manager=selfheal.cluster")
        )
        api, nodes = cluster.api, stack.enter_context(beams(4))
        api.namespace, schedule.options["kubernetes_kubeconfig"] = NAMESPACE, cluster.kubeconfig
        chat = {**CHAT, "driver_config": {**CHAT["driver_config"], "port": nodes[0].port}}
        schedule.topologies({"chat": {**chat, "memory": False}})
        assert "Remove the option memory from chat" in schedule.run().text
        schedule.inventory.with_name("join.yml").write_text("- ansible.builtin.debug:")
        schedule.topologies({"chat": {**chat, "on_join": "join.yml"}})
        assert "each pod would run on_join for" in schedule.run().text
        schedule.topologies({"chat": chat})
        schedule.run(kubernetes_pod_spec={"tolerations": [{"key": "dedicated", "operator": "Exists"}]}).ok()
        pod = api.write("GET", "pods", None, await_pods(cluster, 2)[0])
        assert [one.get("tolerationSeconds") for one in pod["spec"]["tolerations"]] == [None, 15, 15]
        assert cluster.objects("poddisruptionbudget")

        def add(number):
            api.add_pod(f"chat-{number}", nodes[number].address, labels={"app": "chat"})

        def count_events(reason, node):
            found = api.write("GET", "events", None)["items"]
            return sum(one["count"] for one in found if one["reason"] == reason and node.name in one["message"])

        def state():
            return json.loads(api.write("GET", "configmaps", None, "selfheal-state-chat")["data"]["state.json"])

        add(0)
        add(1)
        first = stack.enter_context(running_loop(api, tmp_path_factory.mktemp("pod"), "loop-a"))
        api.write("POST", "secrets", None, body={"metadata": {"name": NAME}, "stringData": {"LATER": "password"}})
        second = stack.enter_context(running_loop(api, tmp_path_factory.mktemp("pod"), "loop-b"))
        first.until(lambda: first.probe("readiness") is second.probe("readiness") is None, 240, "two ready pods")
        assert second.execute("cat", "/run/selfheal/secrets/LATER").stdout == "password"

        def await_in_both_logs(text):
            first.until(lambda: text in first.output and text in second.output, 120, text)

        add(2)
        await_in_both_logs(f" joined {nodes[2].name}")
        nodes[2].kill()
        await_in_both_logs(f" lost {nodes[2].name}")
        first.stop(90)
        assert list(state()["replicas"]) == ["loop-b"]
        add(3)
        second.until(lambda: is_whole([*nodes[:2], nodes[3]]) and count_events("Joined", nodes[3]), 120, "a join")
        assert (count_events("Joined", nodes[2]), count_events("Lost", nodes[2])) == (1, 1)

        schedule.run(kubernetes_replicas=1).ok()
        assert cluster.objects("poddisruptionbudget") == {}
