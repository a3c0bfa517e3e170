# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The AWX guide's example, from an empty namespace to its removal, on a real API server and the AWX double.

Each way in which the schedule can stop working must show as a failed job with a notification.
"""

import copy
import json
import os
import re
import shutil
import urllib.error
import urllib.request
from functools import partial

import pytest
import yaml

from tests.harness.ansible.bundle import with_bundle
from tests.harness.ansible.command import Ansible
from tests.harness.awx.api import API, TOKEN, awx
from tests.harness.awx.jobs import Jobs, UpdateFailed
from tests.harness.awx.team import HEAL, TeamTemplate, refused
from tests.harness.erlang.beam import COOKIE, beams, is_whole, join
from tests.harness.paths import ROOT
from tests.harness.waiting import wait_until

ACCOUNT = "selfheal-awx"
RBAC = "/apis/rbac.authorization.k8s.io/v1"
PLURALS = {"serviceaccounts": "/api/v1", "roles": RBAC, "rolebindings": RBAC, "secrets": "/api/v1"}
WEBHOOK = {"workflow_approval": {"running": {"body": '{"content": "{{ approval_node_name }} {{ workflow_url }}"}'}}}


class Site:
    """A user's repository, AWX and Kubernetes namespace."""

    def __init__(self, directory, api, controller, nodes):
        self.api, self.awx, self.nodes = api, controller, nodes
        self.namespace = f"{api.namespace}-ops"
        self.repository = controller.repositories["https://git.example.net/clusters.git"] = directory / "repository"
        shutil.copytree(ROOT / "docs" / "examples" / "awx", self.repository)
        (directory / "cookie").write_text(COOKIE)
        playbook = self.repository / "schedule.yml"
        text = playbook.read_text().replace("https://awx.example.net", controller.url)
        text = text.replace("/etc/chat/cookie", str(directory / "cookie"))
        playbook.write_text(text.replace("namespace: selfheal-state", f"namespace: {self.namespace}"))
        self.push(nodes)
        self.ansible = Ansible(directory, ANSIBLE_PIPELINING="1", TMPDIR=str(directory), **with_bundle())
        self.ansible.environment |= {"CONTROLLER_OAUTH_TOKEN": TOKEN, "KUBECONFIG": os.environ["TEST_KUBECONFIG"]}
        self.jobs = Jobs(controller, directory)
        controller.run_job = self.jobs.run_launched
        organization = controller.add("organizations", {"name": "Default"})["id"]
        people = {"name": "people", "organization": organization, "notification_type": "webhook", "messages": WEBHOOK}
        self.people = controller.add("notification_templates", copy.deepcopy(people))
        self.approver, self.stranger = controller.add_user("alice"), controller.add_user("bob")

    def push(self, nodes, **changes):
        file = yaml.safe_load((ROOT / "docs" / "examples" / "awx" / "chat.cluster.yml").read_text())
        chat = file["topologies"]["chat"]
        chat["driver_config"]["port"] = nodes[0].port
        chat |= {"strategy": "static", "config": {"nodes": [node.name for node in nodes]}}
        chat |= {"policy": {"prune": False, "prune_live": True, "scope": ["chat@*"]}, **changes}
        (self.repository / "chat.cluster.yml").write_text(json.dumps(file))

    def run_role(self, *arguments, **options):
        given = {"trial": False, "awx_notify": ["people"], "awx_approvers": ["alice"], **options}
        variables = json.dumps({f"schedule_{key}": value for key, value in given.items()})
        return self.ansible.playbook(str(self.repository / "schedule.yml"), "-e", variables, *arguments)

    def path(self, plural, name=ACCOUNT):
        return f"{PLURALS.get(plural, '/api/v1')}/namespaces/{self.namespace}/{plural}/{name}"

    def existing(self):
        return [plural for plural in PLURALS if self.api.send("GET", self.path(plural), None).status == 200]

    def credential(self):
        (found,) = (one for one in self.awx.all("credentials") if "bearer_token" in one["inputs"])
        return found

    def wait_for_status(self, status, inputs=None):
        """Wait until the API server, which caches tokens and roles, gives the jobs or ``inputs`` this status."""
        inputs = inputs or self.credential()["inputs"]

        def has_status():
            pool = self.api._client.rest_client.pool_manager
            url, headers = inputs["host"] + self.path("configmaps", ""), f"Bearer {inputs['bearer_token']}"
            return pool.request("GET", url, headers={"Authorization": headers}).status == status

        wait_until(has_status, 60, f"HTTP {status} for the jobs' token")

    def read_output(self, job, token):
        url = f"{self.awx.url}{API}jobs/{job.id}/stdout/"
        with urllib.request.urlopen(
            urllib.request.Request(url, headers={"Authorization": f"Bearer {token}"})
        ) as answer:
            return " ".join(answer.read().decode().split())

    def scheduled_job_fails(self, cause):
        self.awx.sent.clear()
        (job,) = self.jobs.launch("selfheal")
        assert job.status == "failed", job.output
        assert cause in " ".join(job.output.split()), job.output
        assert [one[:3] for one in self.awx.sent] == [("people", "error", "selfheal")]


@pytest.fixture
def site(api, tmp_path):
    with awx() as controller, beams(3, basename="chat") as nodes:
        made = Site(tmp_path, api, controller, nodes)
        yield made
        api.send("DELETE", f"/api/v1/namespaces/{made.namespace}", None)


def install(site):
    assert "Commit and push" in site.run_role().text
    run = site.run_role("-vvv", "--diff", awx_rolling_become=True).ok()
    assert site.existing() == list(PLURALS)
    encoded = site.api.request("GET", site.path("secrets"))["data"]["token"]
    for secret in (site.credential()["inputs"]["bearer_token"], encoded):
        assert secret not in run.output + json.dumps(run.results)


def check_approval(site):
    """The approver gets the names in a notification, and may open the preview."""
    join(site.nodes)
    site.push(site.nodes[:2])
    proposal = f"{site.nodes[2].name} from chat (not listed by the source, refused as prune_off)"

    def approve(preview):
        names, request = site.awx.sent
        assert names[:3] == ("people (selfheal preview removals)", "success", "selfheal preview removals")
        assert names.message.startswith(f"Proposed removals: {proposal}. Preview: ")
        assert names.body["content"].startswith(f"Proposed removals: {proposal} http")
        assert "the job 'selfheal preview removals' of this workflow" in request.message
        assert proposal in site.read_output(preview, site.approver)
        with pytest.raises(urllib.error.HTTPError, match="403"):
            site.read_output(preview, site.stranger)
        return True

    site.jobs.launch_workflow("selfheal remove", approve)
    assert (is_whole(site.nodes[:2]), site.nodes[2].peers()) == (True, set())
    assert (len(site.awx.sent), site.people["messages"]) == (2, WEBHOOK)
    workflow = site.awx.one("workflow_job_templates")
    assert site.awx.holders("approval_role", workflow) == [site.awx.one("users", username="alice")["id"]]


def check_secret_source_and_hang(site):
    cookie = site.awx.one("credentials", name="selfheal")["inputs"]
    cookie["CHAT_COOKIE"] = "the-cookie-before-a-rotation"
    site.scheduled_job_fails("cookie")
    cookie["CHAT_COOKIE"] = COOKIE

    site.push(site.nodes, strategy="command", config={"argv": ["false"]})
    site.scheduled_job_fails("discovery failed")
    site.push(site.nodes, strategy="misspelt")
    with pytest.raises(UpdateFailed):
        site.jobs.launch("selfheal")
    assert [one[:3] for one in site.awx.sent] == [("people", "error", "selfheal")] * 2

    # The program ends when its job has ended
    site.push(site.nodes, strategy="command", config={"argv": ["sh", "-c", "exec tail --pid $PPID -f /dev/null"]})
    template = site.awx.one("job_templates", name="selfheal")
    assert template["timeout"] == 300
    template["timeout"] = 3
    site.scheduled_job_fails("")
    template["timeout"] = 300
    site.push(site.nodes[:2])


def check_permission_and_token(site):
    site.api.request("DELETE", site.path("rolebindings"))
    site.wait_for_status(403)
    site.scheduled_job_fails("RBAC must allow")

    site.api.request("DELETE", site.path("secrets"))
    site.wait_for_status(401)
    site.scheduled_job_fails("(state_unusable)")
    failures = site.awx.all("jobs")[-1]["artifacts"]["selfheal_cluster_failures"]
    assert f"the state in kubernetes://{site.namespace} (option memory) cannot be used: " in failures["chat"]
    site.awx.sent.clear()
    for job in site.jobs.launch_workflow("selfheal remove", lambda _job: pytest.fail("the preview has no state")):
        assert (job.status, "(state_unusable)" in job.output) == ("failed", True), job.output
        assert "No removal is waiting" not in job.output
    assert [one[:3] for one in site.awx.sent] == [("people", "error", "selfheal remove")]


def check_rolling(site):
    """A rolling job needs a limit, notifies if it fails, and blocks the removal of its template."""
    template = site.awx.one("job_templates", name="selfheal rolling")
    assert (template["become_enabled"], template["ask_timeout_on_launch"]) == (True, True)
    file = json.loads((site.repository / "chat.cluster.yml").read_text())
    file["topologies"]["web"] = file["topologies"]["chat"]
    (site.repository / "chat.cluster.yml").write_text(json.dumps(file))
    (site.repository / "work.yml").write_text("- ansible.builtin.ping:")
    site.awx.sent.clear()
    (unlimited,) = site.jobs.launch("selfheal rolling", extra_data={"rolling_tasks": "work.yml"})
    assert "and the run has no limit" in unlimited.output
    answers = {"rolling_wait_timeout": "", "rolling_expires_after": "soon", "rolling_node": "is ignored"}
    answers["rolling_tasks"] = "work.yml"
    (limited,) = site.jobs.launch("selfheal rolling", limit="web", extra_data=answers)
    assert "topology 'web': rolling_expires_after: " in limited.output
    assert [one[:3] for one in site.awx.sent] == [("people", "error", "selfheal rolling")] * 2

    site.awx.get("jobs", limited.id)["status"] = "running"
    assert f"AWX job {limited.id} has not ended" in site.run_role(state="absent").text
    assert site.awx.all("schedules")
    site.awx.get("jobs", limited.id)["status"] = "failed"


@pytest.mark.timeout(1200)
def test_example_sets_up_the_state_and_reports_each_way_to_fail(site):
    install(site)
    check_approval(site)
    check_secret_source_and_hang(site)
    check_permission_and_token(site)
    check_rolling(site)

    site.run_role(state="absent").ok()
    assert site.existing() == []
    assert site.api.request("GET", site.path("configmaps", "selfheal-state-chat"))["data"]
    assert [one["name"] for one in site.awx.all("credentials")] == ["Ansible Galaxy"]
    assert site.awx.all("notification_templates") == [site.people]


@pytest.mark.timeout(1200)
def test_template_of_a_team_obeys_the_pause_across_an_upgrade_and_a_new_token(site):
    site.run_role = partial(site.run_role, awx_operations=["pause"], awx_approvers=[], awx_notify=[])
    assert "Commit and push" in site.run_role().text
    site.run_role().ok()
    site.wait_for_status(200)
    (paused,) = site.jobs.launch("selfheal pause", extra_data={"for": "1h"})
    assert paused.status == "successful", paused.output

    team = TeamTemplate(site.awx, site.jobs)
    advice = r'attach its credential \\?"(.+?)\\?" .*? add topology_memory: (\S+)'
    credential, memory = re.search(advice, team.fails()).groups()
    team.set_variables(topology_memory=memory.replace("<schedule_awx_state_namespace>", site.namespace))
    assert "attach its credential" in team.fails()
    team.attach(credential)
    sees_pause = [{**HEAL, "register": "result"}, {"assert": {"that": "result.memory.paused is string"}}]
    team.succeeds(sees_pause)

    leaked = dict(site.credential()["inputs"])
    site.api.request("DELETE", site.path("serviceaccounts"))
    site.wait_for_status(401)
    pause = {"selfheal.cluster.membership_pause": {"topology": "chat", "for": "0"}}
    stop = {"selfheal.cluster.maintenance": {"topology": "chat", "node": site.nodes[0].name}}
    output = team.succeeds([step for task in (HEAL, pause, stop) for step in refused(task, site.namespace)]).output
    assert leaked["bearer_token"] not in output

    site.credential()["name"] = "selfheal state 0a1b2c3d"  # renamed in AWX
    site.run_role(awx_update_secrets=False).ok()
    assert site.credential()["name"] == credential
    site.wait_for_status(200)
    team.succeeds(sees_pause)
    assert [node.peers() for node in site.nodes] == [set()] * 3

    site.jobs.launch("selfheal pause", extra_data={"for": "0"})
    assert team.succeeds().changed
    assert is_whole(site.nodes)


@pytest.mark.long
@pytest.mark.timeout(1200)
def test_state_set_up_is_predicted_and_renewed(site):
    site.run_role()
    assert (
        "would create the execution environment, credential, credential for the state" in site.run_role("--check").text
    )
    assert site.api.send("GET", f"/api/v1/namespaces/{site.namespace}", None).status == 404

    site.api.write("POST", "configmaps", None, body={"metadata": {"name": "app"}})
    assert "including app. Give the state" in site.run_role(awx_state_namespace=site.api.namespace).text

    elsewhere = site.run_role(trial=True, awx_state_host="https://127.0.0.1:9")
    assert (elsewhere.code, "set schedule_awx_state_host" in elsewhere.text) == (2, True), elsewhere.output
    assert (site.awx.all("schedules"), site.awx.all("projects"), site.existing()) == ([], [], [])
    site.run_role(trial=True).ok()
    for template in site.awx.all("job_templates"):
        assert site.credential()["id"] in template["credentials"]
    for arguments in ((), ("--check",)):
        assert "changed=0" in site.run_role(*arguments).ok().text
    site.run_role("--check", state="absent").ok()
    assert site.existing() == list(PLURALS)

    assert "only one credential for Kubernetes" in site.run_role(awx_credentials=[site.credential()["name"]]).text
    site.api.write("POST", "serviceaccounts", None, body={"metadata": {"name": "powerless"}})
    account = {
        f"kubernetes_{key}": value for key, value in site.api.as_account(site.api.namespace, "powerless").items()
    }
    refused = site.run_role(state="absent", **account)
    assert (refused.code, "The role needs to manage" in refused.text) == (2, True), refused.output
    assert site.awx.all("schedules")
    advice = site.run_role("--check", state="absent", awx_state_namespace="").ok().text
    assert f"kubectl -n {site.namespace} delete serviceaccount,role,rolebinding {ACCOUNT}" in advice


@pytest.mark.timeout(1200)
@pytest.mark.long
def test_replaced_token_stays_rejected_and_objects_of_another_awx_are_left_alone(site):
    few = {"awx_operations": [], "awx_approvers": [], "awx_notify": []}
    site.run_role = partial(site.run_role, **few)
    assert "Commit and push" in site.run_role().text
    assert "every ConfigMap" not in site.run_role().ok().text
    site.api.request("POST", site.path("configmaps", ""), {"metadata": {"name": "application"}})
    for deleted in ("secrets", "serviceaccounts"):
        leaked = dict(site.credential()["inputs"])
        site.api.request("DELETE", site.path(deleted))
        assert "including application" in site.run_role().ok().text
        assert site.credential()["inputs"]["bearer_token"] != leaked["bearer_token"]
        assert site.credential()["id"] in site.awx.one("job_templates")["credentials"]
        site.wait_for_status(200)
        site.wait_for_status(401, leaked)

    another = {"metadata": {"annotations": {"selfheal.cluster/awx": "https://other.example.net"}}}
    for plural in PLURALS:
        site.api.request("PATCH", site.path(plural), another)
    assert "which this role did not create" in site.run_role().text
    site.run_role(state="absent").ok()
    assert site.existing() == list(PLURALS)


@pytest.mark.long
@pytest.mark.timeout(1200)
@pytest.mark.parametrize("deleted", ["secrets", "serviceaccounts"])
def test_replaced_token_is_not_replaced_again(site, deleted):
    site.run_role = partial(site.run_role, awx_operations=[], awx_approvers=[], awx_notify=[])
    assert "Commit and push" in site.run_role().text
    site.run_role().ok()
    first, number = site.credential()["inputs"]["bearer_token"], site.credential()["id"]
    site.api.request("DELETE", site.path(deleted))
    site.run_role().ok()
    second = site.credential()["inputs"]["bearer_token"]
    assert "changed=0" in site.run_role().ok().text
    assert site.credential()["inputs"]["bearer_token"] == second != first
    assert (site.credential()["id"], site.credential()["name"]) == (number, "selfheal state")


@pytest.mark.long
def test_last_step_of_an_upgrade_shows_the_version_of_the_jobs(site, tmp_path):
    page = (ROOT / "docs/docsite/rst/install.rst").read_text()
    ((sign, option),) = re.findall(r'line says "(.+?)".*?``(-e .+?)``', page, re.DOTALL)
    install(site)
    site.jobs.launch("selfheal")
    (job,) = site.jobs.launch("selfheal status")
    version = yaml.safe_load((ROOT / "galaxy.yml").read_text())["version"]
    assert f"Version: {version}" in job.output
    path = site.path("configmaps", "selfheal-state-chat")
    stored = site.api.request("GET", path)
    older = {key: text.replace(f'"{version}"', '"1.1.0"') for key, text in stored["data"].items()}
    site.api.request("PUT", path, {**stored, "data": older})

    site.ansible.environment["CHAT_COOKIE_FILE"] = str(tmp_path / "cookie")
    status = partial(site.ansible.playbook, "selfheal.cluster.status", "-i", str(site.repository / "chat.cluster.yml"))
    assert sign in status("-v").ok().text
    assert "schedule of chat: 1.1.0" in status(*option.replace("NAMESPACE", site.namespace).split()).ok().text
