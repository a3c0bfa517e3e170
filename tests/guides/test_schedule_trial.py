# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A Kubernetes schedule's trial and jobs, on a real control plane with a stand-in for the kubelet."""

import json

import pytest

from tests.harness.ansible.command import Ansible
from tests.harness.erlang.beam import COOKIE, beams, is_whole
from tests.harness.kubernetes.double import RealCluster
from tests.harness.kubernetes.node import node
from tests.harness.kubernetes.own_cluster import own_cluster
from tests.harness.schedule.kubernetes import NAME, Schedule
from tests.harness.schedule.project import HOOK_OUTPUT, OPTIONS, PASSWORD, project_files, write_project
from tests.harness.waiting import wait_until


@pytest.mark.isolated
@pytest.mark.timeout(900)
def test_trial_finds_a_missing_vault_password_and_a_job_runs_the_project(tmp_path_factory: pytest.TempPathFactory):
    ansible, pods = Ansible(tmp_path_factory.mktemp("home")), tmp_path_factory.mktemp("node")
    with own_cluster() as kubeconfig, node(api := RealCluster(str(kubeconfig)), pods), beams(3) as nodes:
        write_project(ansible.home, project_files(nodes))
        where = {"kubernetes_kubeconfig": str(kubeconfig), "kubernetes_namespace": "default"}
        schedule = Schedule(ansible, **OPTIONS, **where, trial=True, interval="1d", kubernetes_user=54321)

        run = schedule.run(secrets={})
        assert run.code != 0, run.output
        assert "the trial run failed" in run.text
        assert "no vault secrets" in run.text.lower(), run.output
        assert "schedule_secrets has no ANSIBLE_VAULT_PASSWORD" in run.text
        batch = "/apis/batch/v1/namespaces/default"
        assert api.request("GET", f"{batch}/cronjobs")["items"] == []

        run = schedule.run("-v").ok()
        assert "chat split" in run.text, run.output
        config_maps = api.request("GET", "/api/v1/namespaces/default/configmaps")["items"]
        assert {one["metadata"]["name"] for one in config_maps} <= {NAME, "kube-root-ca.crt"}, "no state is stored"
        assert [secret for secret in (PASSWORD, COOKIE) if secret in run.output + json.dumps(config_maps)] == []
        assert [job for job in api.request("GET", f"{batch}/jobs")["items"] if "trial" in job["metadata"]["name"]] == []

        # The job below must still have the right password.
        assert "The schedule was not changed" in schedule.run(secrets={"ANSIBLE_VAULT_PASSWORD": "wrong"}).text
        for path in ("api/v1/secrets", "api/v1/configmaps", "apis/rbac.authorization.k8s.io/v1/roles"):
            assert [one for one in api.request("GET", f"/{path}")["items"] if ".trial" in one["metadata"]["name"]] == []

        spec = api.request("GET", f"{batch}/cronjobs/{NAME}")["spec"]["jobTemplate"]["spec"]
        api.request("POST", f"{batch}/jobs", {"metadata": {"name": "now"}, "spec": spec})
        wait_until(lambda: api.request("GET", f"{batch}/jobs/now")["status"].get("conditions"), 300, "the job to end")
        outputs = "".join(file.read_text() for file in pods.glob("*/output"))
        assert is_whole(nodes[:2]), outputs
        assert HOOK_OUTPUT in outputs

        # A suspended CronJob, with a sidecar, whose pods a quota rejects
        cron_job = api.request("GET", f"{batch}/cronjobs/{NAME}")
        del cron_job["metadata"]["resourceVersion"]
        api.request("PUT", f"{batch}/cronjobs/{NAME}", {**cron_job, "spec": {**cron_job["spec"], "suspend": True}})
        quota = {"metadata": {"name": "none"}, "spec": {"hard": {"pods": "0"}}}
        api.request("POST", "/api/v1/namespaces/default/resourcequotas", quota)
        text = schedule.run().text
        assert "Kubernetes created no pod. Error creating: pods" in text
        assert "quota: none" in text
        text = schedule.run(trial=False, kubernetes_pod_spec={"containers": [{"name": "proxy", "image": "proxy"}]}).text
        assert "was turned off in Kubernetes, and stays off" in text
        assert api.request("GET", f"{batch}/cronjobs/{NAME}")["spec"]["suspend"] is True
        assert text.count("a Job cannot end while 'proxy' runs") == 1
