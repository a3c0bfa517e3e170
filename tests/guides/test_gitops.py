# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A schedule's manifests and objects on a real API server, starting from those of an earlier version of the role.

``earlier_manifests.json`` has the files that the role wrote for a loop before it could write a kustomization.
"""

import base64
import json
import re
import shlex
from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import yaml

from tests.harness.ansible.command import Ansible
from tests.harness.erlang.beam import BASENAME, COOKIE, beams, is_whole
from tests.harness.kubernetes.double import RealCluster
from tests.harness.kubernetes.own_cluster import own_cluster
from tests.harness.kubernetes.pod import container
from tests.harness.paths import ROOT
from tests.harness.processes import output_of
from tests.harness.schedule.kubernetes import NAME, NAMESPACE, Schedule

pytestmark = [pytest.mark.isolated, pytest.mark.timeout(1200)]

EARLIER = json.loads(Path(__file__).with_name("earlier_manifests.json").read_text())
CHAT = {
    "strategy": "kubernetes",
    "config": {"lookup": "pods", "selector": "app=chat", "node_basename": BASENAME},
    "driver_config": {"cookie_file": "{{ lookup('ansible.builtin.env', 'COOKIE_FILE') }}"},
}
OPTIONS = {"loop": True, "interval": 1, "kubernetes_events": True, "secrets": {"COOKIE": COOKIE}}
REFERENCE = {"secrets": {}, "kubernetes_secret_refs": {"COOKIE": {"name": "chat", "key": "cookie"}}}
MONITORING = {
    "kubernetes_metrics_port": 9464,
    "kubernetes_pod_monitor": True,
    "kubernetes_alerts": True,
    "kubernetes_monitoring_labels": {"release": "y"},
}
FILES = {
    "spaces.txt": b"a: {{ b }} \n\t$(c) $$\n---\n\n",
    "1e3": b"y",
    "crlf.txt": b"a\r\n",
    "unicode.txt": "\x1b \u2028 \N{LINK SYMBOL}\n".encode(),
    "latin.txt": b"caf\xe9\n",
    "empty.txt": b"",
}


class Cluster:
    def __init__(self, kubeconfig: Path, namespace: str = NAMESPACE) -> None:
        self.kubeconfig, self.api, self.namespace = str(kubeconfig), RealCluster(str(kubeconfig)), namespace

    def kubectl(self, *arguments: object, body: Any = None) -> str:
        command = ["kubectl", "--kubeconfig", self.kubeconfig, "--namespace", self.namespace, *map(str, arguments)]
        return output_of(command, input=json.dumps(body))

    def objects(self, kinds: str = "serviceaccount,role,rolebinding,configmap,deployment") -> dict[Any, Any]:
        found = json.loads(self.kubectl("get", kinds, "-o", "json", "-l", "app.kubernetes.io/component=schedule"))
        return {(one["kind"], one["metadata"]["name"]): one for one in found["items"]}

    def uids(self) -> set[str]:
        return {one["metadata"]["uid"] for one in self.objects().values()}

    def files(self) -> dict[str, bytes]:
        body = self.objects("configmap")["ConfigMap", NAME]
        binary = {key: base64.b64decode(text) for key, text in body.get("binaryData", {}).items()}
        return {**{key: text.encode() for key, text in body["data"].items()}, **binary}

    def define_monitoring(self) -> None:
        """Define the two kinds of the Prometheus Operator, without their schemas."""
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        for kind in ("PodMonitor", "PrometheusRule"):
            group, plural = "monitoring.coreos.com", f"{kind.lower()}s"
            spec = {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural}}
            spec["versions"] = [{"name": "v1", "served": True, "storage": True, "schema": schema}]
            path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
            self.api.request("POST", path, {"metadata": {"name": f"{plural}.{group}"}, "spec": spec})
        self.kubectl("wait", "--for=condition=established", "--all", "customresourcedefinitions")


@contextmanager
def with_earlier_schedule(schedule: Schedule, *apply_options: str) -> Generator[Cluster]:
    schedule.directory.mkdir()
    for name, text in EARLIER.items():
        (schedule.directory / name).write_text(text)
    with own_cluster() as kubeconfig:
        cluster = Cluster(kubeconfig)
        cluster.kubectl("create", "namespace", NAMESPACE)
        secret = {"metadata": {"name": "chat"}, "stringData": {"cookie": COOKIE}}
        cluster.api.write("POST", "secrets", NAMESPACE, body=secret)
        cluster.kubectl("apply", *apply_options, "-f", schedule.directory)
        yield cluster


def printed(purpose: str, output: str) -> list[str]:
    """Return the arguments of a kubectl command in the role's summary."""
    (command,) = re.findall(rf"^  {purpose}: +kubectl (.+)", output, re.MULTILINE)
    return shlex.split(command)


def test_both_forms_of_the_output_upgrade_a_schedule_and_one_edit_adds_a_topology(tmp_path_factory):
    ansible = Ansible(tmp_path_factory.mktemp("home"))
    for name, content in FILES.items():
        (ansible.home / name).write_bytes(content)
    schedule = Schedule(ansible, **OPTIONS, files=list(FILES), kubernetes_output="manifests")
    with with_earlier_schedule(schedule) as cluster, beams(2) as nodes:
        earlier, directory = cluster.uids(), schedule.directory
        driver = {**CHAT["driver_config"], "port": nodes[0].port}
        topologies = {"broken": {**CHAT, "driver_config": {"cookie_file": "/missing"}}}
        schedule.topologies(topologies)
        cluster.kubectl(*printed("Apply", schedule.run().ok().stdout))
        assert {file.name for file in directory.iterdir()} == set(EARLIER), "a user's kustomization may list them"
        assert cluster.uids() == earlier
        assert FILES.items() <= cluster.files().items()
        assert "\n    plugin: selfheal.cluster.nodes\n" in (directory / f"{NAME}.configmap.yml").read_text()

        cluster.define_monitoring()
        schedule.inventory = schedule.inventory.rename(directory / schedule.inventory.name)
        schedule.options |= {**MONITORING, "inventories": [str(schedule.inventory)], **REFERENCE}
        schedule.options |= {"kubernetes_kustomize": True, "kubernetes_wide_roles": True}
        schedule.options["kubernetes_readiness"] = "loop"
        (directory / "namespace.yaml").touch()
        assert "the kustomization would omit namespace.yaml," in schedule.run().text
        assert not (directory / "kustomization.yaml").exists()
        (directory / "namespace.yaml").unlink()
        apply = printed("Apply", schedule.run().ok().stdout)
        assert apply == ["apply", "-k", str(directory)]
        cluster.kubectl(*apply)
        assert earlier < cluster.uids()
        assert set(FILES.values()) <= set(cluster.files().values())
        copies = {file.name for file in (directory / f"{NAME}.project").iterdir()}
        assert cluster.files().keys() - copies == {schedule.inventory.name}
        assert len(cluster.objects("podmonitor,prometheusrule")) == 2

        # The new topology has another name and another lookup than any that the role has seen.
        addresses = [node.address for node in nodes]
        static = {"strategy": "static", "config": {"nodes": [f"{BASENAME}@{one}" for one in addresses]}}
        slices = {**CHAT, "config": {"service_name": "none", "node_basename": BASENAME}}
        schedule.topologies({**topologies, "added": {**static, "driver_config": driver}, "slices": slices})
        cluster.kubectl(*apply, "--server-side")
        pod = cluster.objects()["Deployment", NAME]["spec"]["template"]["spec"]
        account = cluster.api.as_account(NAMESPACE, NAME)
        access = SimpleNamespace(url=account["host"], token=account["api_key"], ca_cert=Path(account["ca_cert"]))
        mounted = {**cluster.objects(), ("Secret", "chat"): cluster.api.write("GET", "secrets", NAMESPACE, "chat")}
        with container(pod, mounted, access, NAMESPACE, tmp_path_factory.mktemp("pod")) as loop:
            loop.until(lambda: is_whole(nodes) and "/missing" in loop.output, 240, "a mesh, and a failed topology")
            loop.until(lambda: "selfheal-state-added" in cluster.kubectl("get", "configmaps"), 60, "the new state")
            assert (loop.probe("readiness"), loop.probe("liveness")) == (None, None)
            strict = loop.execute("env", "-u", "SELFHEAL_CLUSTER_READINESS", "sh", "/run/selfheal/scripts/ready.sh")
            assert (strict.returncode, "broken: " in strict.stdout) == (1, True)
            output = loop.stop(90)
        assert "403" not in re.findall(r"\w+", output)

        assert re.findall(r"^changed: .*", schedule.run().ok().stdout, re.MULTILINE) == [
            f"changed: [localhost] => (item={NAME}.deployment.yml)"  # its checksum of the cluster file
        ]
        cluster.kubectl("delete", "-k", directory)
        assert cluster.objects() == {}
        schedule.run(state="absent").ok()
        assert list(directory.iterdir()) == [schedule.inventory]


def test_overlay_moves_the_state_and_the_events_and_keeps_the_pod_monitored(tmp_path):
    schedule = Schedule(Ansible(tmp_path), **OPTIONS | REFERENCE | MONITORING, kubernetes_output="manifests")
    overlay = {"resources": [f"../{schedule.directory.name}"], "namespace": "staging"}
    overlay["commonLabels"] = {"app.kubernetes.io/instance": "chat-staging"}
    (tmp_path / "overlay").mkdir()
    (tmp_path / "overlay" / "kustomization.yaml").write_text(json.dumps(overlay))
    with own_cluster() as kubeconfig, beams(2) as nodes:
        config = {"nodes": [node.name for node in nodes]}
        driver = {**CHAT["driver_config"], "port": nodes[0].port}
        schedule.topologies({"chat": {"strategy": "static", "config": config, "driver_config": driver}})
        schedule.run(kubernetes_kustomize=True).ok()
        moved = schedule.run(kubernetes_kustomize=True, kubernetes_namespace="other")
        assert "first run the role with the old name and namespace" in moved.text

        cluster = Cluster(kubeconfig, "staging")
        cluster.kubectl("create", "namespace", "staging")
        cluster.define_monitoring()
        secret = {"metadata": {"name": "chat"}, "stringData": {"cookie": COOKIE}}
        mounted = {("Secret", "chat"): cluster.api.write("POST", "secrets", "staging", body=secret)}
        cluster.kubectl("apply", "-k", tmp_path / "overlay")
        template = cluster.objects()["Deployment", NAME]["spec"]["template"]
        (monitor,) = cluster.objects("podmonitor").values()
        assert monitor["spec"]["selector"]["matchLabels"].items() <= template["metadata"]["labels"].items()

        account = cluster.api.as_account("staging", NAME)
        access = SimpleNamespace(url=account["host"], token=account["api_key"], ca_cert=Path(account["ca_cert"]))
        (tmp_path / "pod").mkdir()
        with container(template["spec"], mounted | cluster.objects(), access, "staging", tmp_path / "pod") as loop:
            loop.until(lambda: "Joined" in cluster.kubectl("get", "events"), 240, "an Event in the new namespace")
            assert "selfheal-state-chat" in cluster.kubectl("get", "configmaps")
            assert is_whole(nodes)


def test_role_upgrades_its_objects_and_switches_monitoring_on_and_off(tmp_path_factory):
    schedule = Schedule(Ansible(tmp_path_factory.mktemp("home")), **OPTIONS)
    schedule.topologies({"chat": CHAT})
    with with_earlier_schedule(schedule, "--server-side", "--field-manager=selfheal.cluster") as cluster:
        earlier, deployment = cluster.uids(), cluster.objects()["Deployment", NAME]["spec"]
        schedule.options["kubernetes_kubeconfig"] = cluster.kubeconfig
        wrong = {"A": {"name": "chat", "key": "other"}, "B": {"name": "other", "key": "cookie"}}
        run = schedule.run_each({"monitoring": MONITORING, "references": {"kubernetes_secret_refs": wrong}})
        assert "the API server does not know PodMonitor or PrometheusRule" in run.text, run.output
        assert "the Secret chat in namespace ops has no key other" in run.text, run.output
        assert "the Secret other in namespace ops does not exist" in run.text
        assert cluster.objects()["Deployment", NAME]["spec"] == deployment

        cluster.define_monitoring()
        run = schedule.run("-v", **MONITORING, **{**REFERENCE, "secrets": {"OTHER": "another-secret"}}).ok()
        assert not [one for one in (COOKIE, base64.b64encode(COOKIE.encode()).decode()) if one in run.output]
        assert cluster.uids() == earlier
        assert list(cluster.objects("secret")["Secret", NAME]["data"]) == ["OTHER"]
        monitor, rule = cluster.objects("podmonitor,prometheusrule").values()
        template = cluster.objects()["Deployment", NAME]["spec"]["template"]
        labels, (port,) = template["metadata"]["labels"], template["spec"]["containers"][0]["ports"]
        assert monitor["metadata"]["labels"]["release"] == rule["metadata"]["labels"]["release"] == "y"
        assert monitor["spec"]["selector"]["matchLabels"].items() <= labels.items()
        assert monitor["spec"]["podMetricsEndpoints"][0]["port"] == port["name"]
        rules = (ROOT / "docs/examples/prometheus/selfheal.rules.yml").read_text()
        assert rule["spec"] == yaml.safe_load(rules)
        copied = {re.sub(r"\W", "_", label) for label in monitor["spec"]["podTargetLabels"] if label in labels}
        assert copied == set(re.findall(r"app_kubernetes_io_\w+", rules))

        assert "a Deployment runs selfheal.cluster.converge in the namespace ops." in run.stdout
        assert cluster.kubectl(*printed("Job", run.stdout)).splitlines()[1].startswith(NAME)
        cluster.kubectl(*(logs := printed("Output", run.stdout)))
        assert NAME in cluster.kubectl("get", "pods", "--selector", logs[logs.index("--selector") + 1])

        schedule.run(kubernetes_metrics_port=9464, kubernetes_alerts=True, **REFERENCE).ok()
        assert list(cluster.objects("podmonitor,prometheusrule,secret")) == [("PrometheusRule", NAME)]
        schedule.run(state="absent").ok()
        assert cluster.objects() == cluster.objects("podmonitor,prometheusrule") == {}
        assert cluster.api.write("GET", "secrets", NAMESPACE, "chat")["data"]
