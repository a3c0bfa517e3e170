# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A trial in Kubernetes that cannot finish names the cause. The API server is real; the test sets the pod status."""

from concurrent.futures import ThreadPoolExecutor

from tests.harness.ansible.command import Ansible
from tests.harness.schedule.kubernetes import NAME, Schedule, connection
from tests.harness.waiting import wait_until


def test_trial_that_runs_out_of_time_names_the_deadline(api, tmp_path_factory):
    schedule = Schedule(Ansible(tmp_path_factory.mktemp("home")), trial=True, kubernetes_namespace=api.namespace)
    schedule.topologies({"idle": {"strategy": "static", "config": {"nodes": []}}})

    def trial_pods():
        return [one for one in api.write("GET", "pods", None)["items"] if "trial" in one["metadata"]["name"]]

    with ThreadPoolExecutor(1) as threads:
        run = threads.submit(schedule.run, interval="1d", **connection(api))
        wait_until(lambda: trial_pods() or run.done(), 300, "the trial's pod")
        assert not run.done(), run.result().output
        (pod,) = trial_pods()
        (job,) = api.request("GET", f"/apis/batch/v1/namespaces/{api.namespace}/jobs")["items"]
        # At its own deadline, the Job would delete the pod with its exit code.
        assert job["spec"]["activeDeadlineSeconds"] > 300 + pod["spec"]["terminationGracePeriodSeconds"]
        ended = {"name": "converge", "state": {"terminated": {"exitCode": 124, "reason": "Error"}}}
        status = {"status": {"phase": "Failed", "containerStatuses": [ended]}}
        api.write("PATCH", "pods", None, f"{pod['metadata']['name']}/status", status)
        assert run.result().code
        assert "the trial has no result: it was stopped after 300 s (schedule_deadline)" in run.result().text


def test_refused_or_interrupted_trial_leaves_no_roles_or_secrets(api, tmp_path_factory):
    core, rbac = (f"/{one}/v1/namespaces/{api.namespace}" for one in ("api", "apis/rbac.authorization.k8s.io"))
    binding = {
        "metadata": {"name": "installer"},
        "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"},
        "subjects": [{"kind": "ServiceAccount", "name": "default"}],
    }
    api.request("POST", f"{rbac}/rolebindings", binding)
    installer = {f"kubernetes_{key}": value for key, value in api.as_account(api.namespace, "default").items()}
    schedule = Schedule(Ansible(tmp_path_factory.mktemp("home")), kubernetes_namespace=api.namespace, interval="1d")
    schedule.topologies({"idle": {"strategy": "static", "config": {"nodes": []}}})

    def leftovers():
        paths = (f"{core}/secrets", f"{core}/configmaps", f"{rbac}/roles", f"{rbac}/rolebindings")
        names = [one["metadata"]["name"] for path in paths for one in api.request("GET", path)["items"]]
        return [name for name in names if ".trial" in name]

    rules = [{"apiGroups": [""], "resources": ["pods"], "verbs": ["list"]}]
    refused = schedule.run(trial=True, kubernetes_roles={api.namespace: rules, "zone": rules}, **installer)
    assert "forbidden" in refused.text, refused.output
    after_refusal = leftovers()

    api.request("POST", f"{core}/secrets", {"metadata": {"name": f"{NAME}.trial"}})
    schedule.run(**connection(api)).ok()
    assert (after_refusal, leftovers()) == ([], [])
