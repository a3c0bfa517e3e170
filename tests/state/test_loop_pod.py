# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A loop that cannot do its job shows that to ``kubectl``. The API server is real, and the kubelet is simulated."""

import os
import re
import socket
import subprocess
import urllib.request
from contextlib import ExitStack, suppress

import pytest

from tests.harness.ansible.command import Ansible
from tests.harness.erlang.beam import BASENAME, COOKIE, beams, is_whole, join
from tests.harness.erlang.clusters import AT_ONCE
from tests.harness.kubernetes.loop_pod import running_loop
from tests.harness.kubernetes.pod import SERVICE_ACCOUNT
from tests.harness.loopback import free_port, loopback_addresses
from tests.harness.schedule.kubernetes import NAME, Schedule, connection

pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="the simulated kubelet needs root")

WRONG_COOKIE = "a-cookie-that-no-node-has"
VERBS = ["get", "list", "watch", "create", "update", "patch", "delete"]
INSTALLER_WITHOUT_EVENTS = [
    {"apiGroups": [""], "resources": ["configmaps", "secrets", "serviceaccounts", "pods"], "verbs": VERBS},
    {"apiGroups": ["apps", "batch"], "resources": ["deployments", "cronjobs"], "verbs": VERBS},
    {"apiGroups": ["rbac.authorization.k8s.io"], "resources": ["roles", "rolebindings"], "verbs": VERBS},
]


def rbac(api, plural):
    return f"/apis/rbac.authorization.k8s.io/v1/namespaces/{api.namespace}/{plural}"


def bind(api, role, account):
    subject = {"kind": "ServiceAccount", "name": account, "namespace": api.namespace}
    binding = {"metadata": {"name": role}, "roleRef": {"kind": "Role", "name": role}, "subjects": [subject]}
    api.request("POST", rbac(api, "rolebindings"), binding)


def installer_without_events(api):
    api.write("POST", "serviceaccounts", None, body={"metadata": {"name": "installer"}})
    api.request("POST", rbac(api, "roles"), {"metadata": {"name": "installer"}, "rules": INSTALLER_WITHOUT_EVENTS})
    bind(api, "installer", "installer")
    return {f"kubernetes_{key}": value for key, value in api.as_account(api.namespace, "installer").items()}


def deployed_pod(api):
    return api.request("GET", f"/apis/apps/v1/namespaces/{api.namespace}/deployments/{NAME}")["spec"]["template"]


def role_names(api):
    return {one["metadata"]["name"] for one in api.request("GET", rbac(api, "roles"))["items"]}


def test_error_line_of_an_installation_names_the_missing_secret_or_permission(api, tmp_path_factory):
    ansible = Ansible(tmp_path_factory.mktemp("home"))
    schedule = Schedule(ansible, loop=True, kubernetes_namespace=api.namespace, **installer_without_events(api))
    schedule.topologies({"chat": {"strategy": "static", "config": {"nodes": []}}})
    references = {"kubernetes_secret_refs": {"COOKIE": {"name": "chat", "key": "cookie"}}}
    run = schedule.run_each({"events": {"kubernetes_events": True}, "references": references})
    errors = "\n".join(line for line in run.output.splitlines() if line.startswith("[ERROR]"))
    assert re.search("the Role for Events cannot be applied: .*is forbidden", errors), run.output
    assert f"the Secret chat in namespace {api.namespace} does not exist" in errors, run.output


@pytest.mark.long
def test_loop_shows_each_failure_in_its_readiness_and_its_events(api, tmp_path_factory):
    ansible, (host,) = Ansible(tmp_path_factory.mktemp("home")), loopback_addresses(1)
    port, home = free_port(host), api.namespace
    on_loopback = {"name": "SELFHEAL_CLUSTER_METRICS", "value": f"{host}:{port}"}
    schedule = Schedule(
        ansible,
        loop=True,
        interval=1,
        secrets={"COOKIE": COOKIE},
        kubernetes_namespace=home,
        kubernetes_metrics_port=port,
        kubernetes_pod_spec={"containers": [{"name": "converge", "imagePullPolicy": "Never", "env": [on_loopback]}]},
    )
    with ExitStack() as stack:
        nodes = stack.enter_context(beams(3))
        for number, node in enumerate(nodes[:2]):
            api.add_pod(f"chat-{number}", node.address, labels={"app": "chat"})
        # A template is evaluated only when Ansible starts.
        cookie = "{{ lookup('ansible.builtin.file', lookup('ansible.builtin.env', 'COOKIE_FILE')) }}"
        chat = {
            "strategy": "kubernetes",
            "config": {"lookup": "pods", "selector": "app=chat", "node_basename": BASENAME},
            "driver_config": {"port": nodes[0].port, "cookie": cookie},
            "policy": AT_ONCE,
        }
        other = {"strategy": "static", "config": {"nodes": []}, "driver_config": {"cookie": cookie}}
        schedule.topologies({"chat": chat, "other": {**other, "memory": False}})

        assert "the loop will publish no Events" in schedule.run(**installer_without_events(api)).ok().text
        assert role_names(api) == {"installer", f"{home}:{NAME}", f"{home}:{NAME}:state"}
        assert "EVENTS" not in str(deployed_pod(api))
        deployment = f"/apis/apps/v1/namespaces/{home}/deployments/{NAME}"
        assert api.request("GET", deployment)["spec"]["replicas"] == 1
        scale = {"metadata": {"name": NAME, "namespace": home}, "spec": {"replicas": 0}}
        api.request("PUT", f"{deployment}/scale", scale)
        text = schedule.run(**connection(api)).ok().text
        assert "no Events" not in text
        assert f"kubectl -n {home} scale deployment {NAME} --replicas=1" in text
        assert api.request("GET", deployment)["spec"]["replicas"] == 0

        template = deployed_pod(api)
        assert template["metadata"]["annotations"]["prometheus.io/port"] == str(port)
        loop = stack.enter_context(running_loop(api, tmp_path_factory.mktemp("pod")))
        pod = api.write("GET", "pods", None, "loop")

        def events():  # this is the query of kubectl describe
            selector = f"involvedObject.name=loop,involvedObject.uid={pod['metadata']['uid']}"
            found = api.request("GET", f"/api/v1/namespaces/{home}/events?fieldSelector={selector}")["items"]
            return [f"{one['type']} {one['reason']} x{one.get('count')} {one['message']}" for one in found]

        def await_event(start, text):
            loop.until(lambda: any(one.startswith(start) and text in one for one in events()), 90, f"{start}: {text}")

        def await_failure(text):
            loop.until(lambda: text in (loop.probe("readiness") or ""), 90, f"the readiness probe to show {text!r}")
            assert loop.probe("readiness").startswith("chat: ")
            assert loop.probe("liveness") is None

        def await_recovery():
            loop.until(lambda: loop.probe("readiness") is None, 90, "the pod to be ready")

        def scrape():
            with urllib.request.urlopen(f"http://{host}:{port}/metrics", timeout=30) as response:
                return response.read().decode()

        def metrics():
            with suppress(ConnectionResetError):  # Linux resets a connection that arrives as the old run's port closes
                return scrape()
            return scrape()

        await_recovery()
        assert is_whole(nodes[:2])
        await_event("Normal Joined", f"chat: joined {BASENAME}@")
        for _client in range(40):  # more than the server keeps
            stack.enter_context(socket.create_connection((host, port))).sendall(b"GET /met")
        assert 'selfheal_cluster_verdict{topology="chat",verdict="whole"} 1' in metrics()
        assert 'selfheal_cluster_failed{topology="other"} 0' in metrics()
        subprocess.run(["promtool", "check", "metrics"], input=metrics(), text=True, check=True)

        # A secret
        loop.update_volume("secrets", "COOKIE", WRONG_COOKIE)
        await_failure("rejected the cookie")
        await_event("Warning RoundFailed", "rejected the cookie")
        assert 'selfheal_cluster_failed{topology="chat"} 1' in metrics()
        loop.update_volume("secrets", "COOKIE", COOKIE)
        await_recovery()
        await_event("Normal Recovered x1", "chat: works again")

        # A permission for the state, and one for the source
        for number, (role, cause) in enumerate([(":state", "(state_unusable)"), ("", "discovery failed")], start=2):
            api.request("DELETE", f"{rbac(api, 'rolebindings')}/{home}:{NAME}{role}")
            await_failure(cause)
            await_event("Warning RoundFailed", cause)
            assert "403" in loop.probe("readiness")
            bind(api, f"{home}:{NAME}{role}", NAME)
            await_recovery()
            await_event(f"Normal Recovered x{number}", "chat: works again")

        # A pause is no failure.
        inventory = "/run/selfheal/inventories/app.cluster.yml"
        paused = loop.execute(
            "ansible-playbook", "-i", inventory, "-l", "chat", "selfheal.cluster.pause", "-e", "for=1h"
        )
        assert paused.returncode == 0, paused.stdout
        await_event("Normal Paused", "no changes are made until")
        assert loop.probe("readiness") is None
        assert [one for one in events() if COOKIE in one or WRONG_COOKIE in one] == []

        # A renewal shows in neither the probes, the metrics nor the Events.
        def has_renewed():
            assert (loop.probe("readiness"), loop.probe("liveness")) == (None, None), loop.output
            assert 'selfheal_cluster_paused{topology="chat"} 1' in metrics()
            output = loop.output[length:]
            return "PLAY RECAP" in output and "prune_refused" in output and " paused: " in output

        join(nodes)
        await_event("Normal PruneRefused", nodes[2].name)
        length, before = len(loop.output), events()
        loop.update_volume("secrets", "COOKIE", COOKIE)
        loop.until(has_renewed, 180, "the next run of Ansible")
        api.add_pod("chat-2", nodes[2].address, labels={"app": "chat"})
        loop.until(lambda: 'desired_nodes{topology="chat"} 3' in metrics(), 90, "the third node to be listed")
        nodes[2].kill()
        await_event("Warning Lost", nodes[2].name)  # Events are sent in order
        lasting = ("Normal Paused", "Normal PruneRefused")
        assert [one for one in events() if one.startswith(lasting)] == [
            one for one in before if one.startswith(lasting)
        ]

        # The token, without which there can be no Event
        api.write("DELETE", "serviceaccounts", None, NAME)
        await_failure("401")
        loop.until(lambda: "Events are not published" in loop.output, 90, "the log to mention the Events")
        assert " paused: no changes are made until" in loop.output
        token = loop.execute("cat", f"{SERVICE_ACCOUNT}/token").stdout
        assert token not in loop.stop(60)
        assert "config." not in loop.output.partition("Events are not published")[2].partition("\n")[0]
