# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of the AWX guide's examples on real nodes, run with ansible-runner as AWX would run them."""

import json
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret
from jinja2 import StrictUndefined
from jinja2.sandbox import SandboxedEnvironment

from tests.harness.ansible.bundle import with_bundle
from tests.harness.ansible.command import Ansible
from tests.harness.awx.api import TOKEN, Awx
from tests.harness.awx.jobs import Job, Jobs, UpdateFailed
from tests.harness.docs.code_blocks import guide
from tests.harness.erlang.beam import COOKIE, Beam, beams, is_whole, join
from tests.harness.report.output import read_report
from tests.harness.schedule.awx import copy_example

_URL = "https://git.example.net/clusters.git"
_ADVISED_WORKFLOW = re.compile(r'launch the workflow "(.+?)" with the limit (\w+) and the members ([\w@.,]+)')
_WEB = """  web:
    strategy: static
    config: {nodes: [%s]}
    driver_config: {cookie_file: "{{ lookup('ansible.builtin.env', 'CHAT_COOKIE_FILE') }}", port: %d}
"""


@pytest.fixture
def clusters() -> Iterator[tuple[list[Beam], list[Beam]]]:
    with beams(2, basename="chat") as chat, beams(2, basename="web") as web:
        yield chat, web


def _replace(file: Path, old: str, new: str) -> None:
    """Replace a placeholder in an example file, as a reader of the guide would."""
    assert old in file.read_text(), f"{old} is not in {file}"
    file.write_text(file.read_text().replace(old, new))


def _names(nodes: Sequence[Beam]) -> str:
    return ", ".join(node.name for node in nodes)


def _repository(directory: Path, chat: list[Beam], web: Sequence[Beam] = ()) -> Path:
    """Copy docs/examples/awx into a new repository, and add a second cluster if it has nodes."""
    repository = directory / "repository"
    copy_example(repository)
    file = repository / "chat.cluster.yml"
    _replace(file, "strategy: dns", "strategy: static")
    _replace(file, "{query: chat.example.net, node_basename: chat}", f"{{nodes: [{_names(chat)}]}}")
    _replace(file, "'CHAT_COOKIE_FILE') }}\"}", f"'CHAT_COOKIE_FILE') }}}}\", port: {chat[0].port}}}")
    if web:
        file.write_text(file.read_text() + _WEB % (_names(web), web[0].port))
    return repository


def _schedule(directory: Path, controller: Awx, options: Mapping[str, Any]) -> Ansible:
    """Run docs/examples/awx/schedule.yml against the AWX double."""
    playbook = directory / "repository" / "schedule.yml"
    cookie = directory / "cookie"
    cookie.write_text(COOKIE)
    _replace(playbook, "/etc/chat/cookie", str(cookie))
    _replace(playbook, "https://awx.example.net", controller.url)
    # tests/state/test_awx_schedule.py has the state in Kubernetes
    state = "" if "schedule_awx_joins_only" in options else f"schedule_memory_path: {directory}/state"
    _replace(playbook, "schedule_awx_state_namespace: selfheal-state", state)
    ansible = Ansible(directory, ANSIBLE_PIPELINING="1", CONTROLLER_OAUTH_TOKEN=TOKEN, **with_bundle())
    run = ansible.playbook(str(playbook), "-e", json.dumps({"schedule_trial": False, **options})).ok()
    assert TOKEN not in run.output + json.dumps(run.results)
    assert COOKIE not in run.output + json.dumps(run.results)
    return ansible


def _check(job: Job, topology: str, changed: bool) -> None:
    assert job.status == "successful", job.output
    assert set(job.changed) == ({topology} if changed else set()), job.output
    report = read_report(job.output, topology)
    assert (report.verdict, report.nodes, report.note.startswith("joined ")) == ("whole", "2/2", changed), job.output
    stats = job.stats["artifact_data"]["selfheal_cluster"][topology]
    assert (stats["verdict"], len(stats["connected"])) == ("whole", int(changed))
    assert changed or job.rows <= 15, job.output
    for file, content in job.files.items():
        assert COOKIE.encode() not in content, f"the cookie is in {file.name}"


@pytest.mark.long
@pytest.mark.runs("docs/examples/awx")
def test_example_schedule_heals_clusters_with_sliced_jobs(
    tmp_path: Path, controller: Awx, clusters: tuple[list[Beam], list[Beam]]
) -> None:
    chat, web = clusters
    controller.repositories[_URL] = _repository(tmp_path, chat, web)
    _schedule(tmp_path, controller, {"schedule_awx_slices": 2, "schedule_awx_operations": []})
    jobs = Jobs(controller, tmp_path)

    # Each slice sees only its own topologies
    jobs.update_inventory("chat.cluster.yml")
    assert list(jobs.hosts()) == ["chat", "web"]
    first, second = jobs.launch("selfheal")
    _check(first, "chat", changed=True)
    _check(second, "web", changed=True)
    assert "web" not in first.output
    assert is_whole(chat)
    assert is_whole(web)
    (limited,) = jobs.launch("selfheal", limit="chat", job_slice_count=1)
    _check(limited, "chat", changed=False)
    assert "web" not in limited.output

    # AWX's own environment for an inventory update sets no usable collections path
    with pytest.raises(UpdateFailed, match=r"unknown plugin 'selfheal\.cluster\.nodes'"):
        jobs.update_inventory("chat.cluster.yml", ANSIBLE_COLLECTIONS_PATH="")


@pytest.mark.long
def test_job_reads_the_cookie_from_encrypted_group_vars_of_the_project(tmp_path: Path, controller: Awx) -> None:
    with beams(2, basename="chat") as chat:
        repository = controller.repositories[_URL] = _repository(tmp_path, chat)
        _schedule(tmp_path, controller, {"schedule_awx_operations": []})
        topology = {
            "strategy": "inventory",
            "config": {"sources": ["inventory"], "node_basename": "chat"},
            "vars_from": "servers",
            "driver_config": {"cookie": "{{ chat_cookie }}", "port": chat[0].port},
        }
        file = {"plugin": "selfheal.cluster.nodes", "topologies": {"chat": topology}}
        (repository / "chat.cluster.yml").write_text(json.dumps(file))
        (repository / "inventory" / "group_vars").mkdir(parents=True)
        hosts = [node.name.partition("@")[2] for node in chat]
        (repository / "inventory" / "hosts").write_text("\n".join(["[servers]", *hosts]))
        secret = VaultLib().encrypt(f"chat_cookie: {COOKIE}", VaultSecret(b"typed by AWX"))
        (repository / "inventory" / "group_vars" / "servers.yml").write_bytes(secret)
        jobs = Jobs(controller, tmp_path)
        jobs.vault_password = "typed by AWX"
        (job,) = jobs.launch("selfheal")
        _check(job, "chat", changed=True)
        assert COOKIE not in json.dumps(jobs.hosts())


@pytest.mark.long
@pytest.mark.runs("awx.rst", "schedule_awx_joins_only")
def test_jobs_that_only_join_remove_a_member_only_after_an_approval(tmp_path: Path, controller: Awx) -> None:
    with beams(3, basename="chat") as chat:
        join(chat[1:])
        repository = controller.repositories[_URL] = _repository(tmp_path, chat[:2])
        policy = '    policy: {prune: true, prune_live: true, scope: ["chat@*"]}\n    driver_config:'
        _replace(repository / "chat.cluster.yml", "    driver_config:", policy)
        jobs = Jobs(controller, tmp_path)
        controller.run_job = jobs.run_launched
        (shown,) = (yaml.safe_load(one.text) for one in guide("awx") if "schedule_awx_joins_only" in one)
        _schedule(tmp_path, controller, {**shown, "schedule_trial": True})
        (job,) = jobs.launch("selfheal")
        assert job.artifacts["selfheal_cluster"]["chat"]["refused"] == {chat[2].name: "prune_off"}, job.output
        assert (chat[1].name in chat[0].peers(), chat[2].name in chat[1].peers()) == (True, True)
        jobs.launch_workflow("selfheal remove", lambda _preview: True)
        assert (is_whole(chat[:2]), chat[2].peers()) == (True, set())


@pytest.mark.long
@pytest.mark.runs("docs/examples/awx")
@pytest.mark.runs("awx.rst", "Proposed removals", "job.artifacts")
def test_workflow_removes_only_what_its_preview_showed(tmp_path: Path, controller: Awx) -> None:
    with beams(4, basename="chat") as chat:
        join(chat)
        repository = controller.repositories[_URL] = _repository(tmp_path, chat)
        (policy,) = (block.text.strip() for block in guide("awx") if block.text.startswith("policy:"))
        policy = policy.replace("{", "{prune_live: true, ")  # these jobs keep no state
        file = repository / "chat.cluster.yml"
        _replace(file, "    driver_config:", f"    {policy}\n    fail_on: [not_whole]\n    driver_config:")
        _schedule(tmp_path, controller, {"schedule_awx_operations": ["remove", "clear_holds"]})
        clearing = controller.one("job_templates", name="selfheal clear holds")
        variables = json.loads(clearing["extra_vars"])
        assert (clearing["playbook"], variables["converge_clear_holds"]) == ("converge.yml", True)
        assert variables["__schedule_awx_templates"]["clear_holds"] == clearing["name"]
        _replace(file, f", {chat[3].name}", "")

        def approve(preview: Job) -> bool:
            assert preview.stats["artifact_data"]["converge_remove"] == {"chat": [chat[3].name]}
            assert "prune_off" in " ".join(preview.output.split())
            assert "ansible-playbook" not in preview.output
            assert "now, approve the request that this workflow makes next" in preview.output
            assert "launch the workflow" not in preview.output
            assert is_whole(chat)
            _replace(file, f", {chat[2].name}", "")
            return True

        preview, removal = Jobs(controller, tmp_path).launch_workflow("selfheal remove", approve)
        assert is_whole(chat[:3]), removal.output
        assert not chat[3].peers()

        proposal, _alerts, message = (block.text for block in guide("awx") if block.language == "text")
        (line,) = preview.stats["artifact_data"]["selfheal_cluster_removals"]
        assert line in proposal.replace("chat@10.0.0.4", chat[3].name)
        assert "\n" not in message.strip(), "AWX rejects a message of several lines"
        render = SandboxedEnvironment(undefined=StrictUndefined).from_string(message).render
        assert render(job={"artifacts": {}}, url="URL").strip() == "URL", "AWX checks a message without artifacts"
        assert f"removed {chat[3].name}" in render(job={"artifacts": removal.stats["artifact_data"]}, url="URL")


@pytest.mark.long
def test_advised_workflow_removes_a_member_that_no_list_has_had(tmp_path: Path, controller: Awx) -> None:
    with beams(3, basename="chat") as chat:
        join(chat)
        repository = controller.repositories[_URL] = _repository(tmp_path, chat[:2])
        policy = '    policy: {prune: true, prune_live: true, scope: ["{{ app }}@*"]}\n    driver_config:'
        _replace(repository / "chat.cluster.yml", "    driver_config:", policy)
        survey = [{"variable": "app", "question_name": "App", "type": "text", "required": False, "default": "chat"}]
        _schedule(tmp_path, controller, {"schedule_awx_operations": ["remove"], "schedule_awx_survey": survey})
        jobs = Jobs(controller, tmp_path)
        jobs.volume = tmp_path / "state"
        (job,) = jobs.launch("selfheal")
        assert job.artifacts["selfheal_cluster"]["chat"]["refused"] == {chat[2].name: "never_listed"}, job.output
        assert "converge_remove" not in job.output
        ((workflow, limit, _members),) = _ADVISED_WORKFLOW.findall(job.output)
        preview, last = jobs.launch_workflow(workflow, lambda _preview: is_whole(chat), limit)
        assert "refused as never_listed" in preview.output, preview.output
        assert (is_whole(chat[:2]), chat[2].peers()) == (True, set()), last.output


@pytest.mark.long
def test_advised_workflow_removes_a_guest_and_a_member_that_runs_or_waits(tmp_path: Path, controller: Awx) -> None:
    with beams(4, basename="chat") as chat:
        join(chat)
        file = controller.repositories.setdefault(_URL, _repository(tmp_path, chat[:3])) / "chat.cluster.yml"
        _replace(file, "    driver_config:", '    policy: {absent_for: 1h, scope: ["chat@*"]}\n    driver_config:')
        _schedule(tmp_path, controller, {"schedule_awx_operations": ["remove"]})
        jobs = Jobs(controller, tmp_path)
        jobs.volume = tmp_path / "state"

        def follow_advice(refused: dict[str, str]) -> None:
            (job,) = jobs.launch("selfheal")
            assert job.artifacts["selfheal_cluster"]["chat"]["refused"] == refused, job.output
            assert "converge_remove" not in job.output
            ((workflow, limit, members),) = _ADVISED_WORKFLOW.findall(job.output)
            assert len(jobs.launch_workflow(workflow, lambda _preview: True, limit, members)) == 2

        jobs.launch_workflow("selfheal remove", lambda _preview: pytest.fail("a guest needs no approval"))
        follow_advice({})
        assert (is_whole(chat[:3]), chat[3].peers()) == (True, set())

        _replace(file, f", {chat[2].name}", "")
        _replace(file, "absent_for", "prune_live: true, max_prune: 2, absent_for")
        (job,) = jobs.launch("selfheal")
        assert job.artifacts["selfheal_cluster"]["chat"]["refused"] == {chat[2].name: "not_yet"}, job.output
        jobs.launch_workflow("selfheal remove", lambda _preview: pytest.fail("a delay needs no approval"))
        preview, _status = jobs.launch_workflow("selfheal remove", lambda _preview: False, "chat", chat[0].name)
        assert "is not a member that the source omits" in preview.output
        (preview,) = jobs.launch_workflow("selfheal remove", lambda _preview: False, "chat", chat[2].name)
        assert preview.artifacts["converge_remove"] == {"chat": [chat[2].name]}

        _replace(file, "prune_live: true, ", "")
        follow_advice({chat[2].name: "prune_live"})
        assert (is_whole(chat[:2]), chat[2].peers()) == (True, set())


def _run_operations(tmp_path: Path, controller: Awx) -> Callable[..., str]:
    """Install the schedule and check the job of each operation. Return a function that runs the role again."""
    with beams(2, basename="chat") as chat, tmp_path.joinpath("done").open("w+") as done:
        repository = controller.repositories[_URL] = _repository(tmp_path, chat)
        (repository / "work.yml").write_text(f"- shell: echo {{{{ rolling_node.host }}}} >>{done.name}")
        theirs = controller.add("organizations", {"name": "Default"})
        people = controller.add("notification_templates", {"name": "people", "organization": theirs["id"]})
        options = {"schedule_trial": False, "schedule_awx_notify": ["people"]}
        ansible = _schedule(tmp_path, controller, options)
        assert controller.one("workflow_job_templates")["notification_templates_approvals"] == [people["id"]]
        jobs = Jobs(controller, tmp_path)

        def launch(template: str, **answers: str) -> str:
            (job,) = jobs.launch(f"selfheal {template}".strip(), extra_data=answers)
            assert job.status == "successful", job.output
            return " ".join(job.output.split())

        assert "split" in launch("status")
        launch("pause", why="upgrade")
        assert "upgrade" in launch("")
        assert not is_whole(chat)
        launch("pause", **{"for": "0"})
        launch("")
        blank = dict.fromkeys(("rolling_wait_timeout", "rolling_expires_after", "rolling_will_return"), "")
        answers = {"rolling_leader_first": "true", "rolling_expect_restart": "false", **blank}
        rolled = launch("rolling", rolling_tasks="work.yml", **answers)
        assert "rolling_leader_first has no effect" in rolled
        assert sorted(done.read().split()) == sorted(node.address for node in chat)
        preview, status = jobs.launch_workflow("selfheal remove", lambda _job: pytest.fail("nothing needs approval"))
        assert (preview.status, status.status) == ("failed", "successful")

    def run_role(**changes: Any) -> str:
        return ansible.playbook(str(repository / "schedule.yml"), "-e", json.dumps(options | changes)).ok().text

    return run_role


@pytest.mark.long
def test_operations_share_the_state_of_the_schedule(tmp_path: Path, controller: Awx) -> None:
    _run_operations(tmp_path, controller)


@pytest.mark.long
def test_operations_follow_the_options_and_are_removed_with_the_schedule(tmp_path: Path, controller: Awx) -> None:
    run_role = _run_operations(tmp_path, controller)
    (tmp_path / "cookie").write_text("the-cookie-after-a-rotation")
    again = run_role()
    assert ("changed=0" in again, "encrypted data" in again) == (True, False), again
    assert controller.secrets("selfheal") == {"CHAT_COOKIE": "the-cookie-after-a-rotation"}
    waiting = controller.start_workflow("selfheal remove")
    run_role(schedule_awx_operations=["pause"])
    assert waiting["status"] == "canceled"
    assert [one["name"] for one in controller.all("job_templates")] == ["selfheal", "selfheal pause"]
    run_role()
    run_role(schedule_state="absent")
    assert not controller.all("job_templates") + controller.all("workflow_job_templates")


@pytest.mark.long
def test_alerts_report_the_beginning_and_the_end_of_a_failure(tmp_path: Path, controller: Awx) -> None:
    with beams(2, basename="chat") as chat:
        repository = controller.repositories[_URL] = _repository(tmp_path, chat)
        theirs = controller.add("organizations", {"name": "Default"})
        controller.add("notification_templates", {"name": "people", "organization": theirs["id"]})
        controller.add_own_credential("awx reader")
        options = {"schedule_awx_notify": ["people"], "schedule_awx_operations": [], "schedule_trial": False}
        alerts = {**options, "schedule_awx_alert_credential": "awx reader"}
        ansible = _schedule(tmp_path, controller, alerts)
        reader = controller.one("credentials", name="awx reader")["id"]
        assert controller.one("job_templates", name="selfheal alert")["credentials"] == [reader]
        jobs, cookie = Jobs(controller, tmp_path), controller.one("credentials", name="selfheal")["inputs"]
        cookie["CHAT_COOKIE"] = "the-cookie-before-a-rotation"
        jobs.launch("selfheal")
        assert [job.status for _time in range(2) for job in jobs.launch("selfheal alert")] == ["failed", "successful"]
        cookie["CHAT_COOKIE"] = COOKIE
        jobs.launch("selfheal")
        jobs.launch("selfheal alert")
    began, ended = (one.message for one in controller.sent)
    assert began.startswith("Schedule 'selfheal': jobs are failing. AWX job "), began
    assert "cookie" in began.partition("topology 'chat': ")[2], began
    assert ended.startswith("Schedule 'selfheal': jobs work again"), ended

    playbook = str(repository / "schedule.yml")
    assert "changed=0" in ansible.playbook(playbook, "-e", json.dumps(alerts)).ok().text
    ansible.playbook(playbook, "-e", json.dumps(options)).ok()
    for kind in ("job_templates", "inventories", "schedules"):
        assert [one["name"] for one in controller.all(kind)] == ["selfheal"]
    people = [controller.one("notification_templates")["id"]]
    assert controller.one("job_templates")["notification_templates_error"] == people

    # If the alerts cannot be set up, the schedule's own template must still notify.
    controller.refused_names.add("selfheal alert")
    assert ansible.playbook(playbook, "-e", json.dumps(alerts)).code
    assert controller.one("inventories", name="selfheal alert inventory")
    assert controller.one("job_templates")["notification_templates_error"] == people


@pytest.mark.long
def test_failed_discovery_fails_the_inventory_update_and_removes_no_host(
    tmp_path: Path, controller: Awx, clusters: tuple[list[Beam], list[Beam]]
) -> None:
    chat, web = clusters
    repository = controller.repositories[_URL] = _repository(tmp_path, chat, web)
    project = controller.add("projects", {"name": "clusters", "scm_url": _URL})
    path = "/runner/requirements_collections"
    controller.add(
        "inventory_sources",
        {
            "name": "chat",
            "source_path": "chat.cluster.yml",
            "source_project": project["id"],
            "source_vars": json.dumps({"ANSIBLE_COLLECTIONS_PATH": path}),
            "overwrite": True,
        },
    )
    jobs = Jobs(controller, tmp_path)
    machines = [node.address for node in chat]
    (repository / "hosts").write_text("\n".join(["[servers]", *machines]))
    theirs = controller.one("inventory_sources") | {"source_path": "hosts"}
    controller.add("inventory_sources", {key: theirs[key] for key in theirs if key != "id"})
    jobs.update_inventory("hosts")
    jobs.update_inventory("chat.cluster.yml")
    assert list(jobs.hosts()) == machines, "a team's plays for all hosts get each machine once, and no topology"
    (repository / "hosts").write_text("[servers]")
    jobs.update_inventory("hosts")
    _replace(repository / "chat.cluster.yml", "\ntopologies:", "\ntopology_hosts: false\ntopologies:")
    jobs.update_inventory("chat.cluster.yml")
    before = jobs.hosts()
    assert set(before) == {f"{node.name.partition('@')[0]}.{node.name}" for node in chat + web}

    _replace(repository / "chat.cluster.yml", f"{{nodes: [{_names(chat)}]}}", "{nodes: '{{ nobody_knows }}'}")
    with pytest.raises(UpdateFailed, match="topology 'chat'"):
        jobs.update_inventory("chat.cluster.yml")
    assert jobs.hosts() == before

    # With discovery off the file is accepted, because its template is resolved only in the job
    _replace(repository / "chat.cluster.yml", "topology_hosts: false\n", "")
    jobs.update_inventory("chat.cluster.yml", SELFHEAL_CLUSTER_DISCOVER="false")
    assert sorted(jobs.hosts()) == ["chat", "web"]
