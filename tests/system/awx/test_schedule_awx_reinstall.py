# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A failed installation leaves the schedule in AWX as it is, and a good one takes effect."""

import copy
import json
from pathlib import Path
from typing import Any

import pytest

from tests.harness.awx.api import Awx
from tests.harness.awx.jobs import Jobs
from tests.harness.erlang.beam import beams, is_whole
from tests.harness.http_service import status
from tests.harness.schedule.awx import ANOTHER, SECRET, URL, Scheduler
from tests.harness.schedule.project import OPTIONS, PASSWORD, project_files, write_project


def _snapshot(schedule: Scheduler) -> dict[str, Any]:
    """Return the role's objects with their secrets, without empty fields and the times of changes."""
    return {
        kind: [{key: value for key, value in one.items() if value and key != "modified"} for one in found]
        for kind, found in copy.deepcopy(schedule.ours()).items()
    }


@pytest.mark.long
def test_failed_trial_changes_and_leaves_nothing(schedule: Scheduler, controller: Awx) -> None:
    schedule.run().ok()
    before, seen = _snapshot(schedule), []

    def fail(name: str) -> tuple[str, str, dict[str, Any]]:
        template = controller.one("job_templates", name=name)
        seen.append(controller.get("execution_environments", template["execution_environment"])["image"])
        seen.extend(controller.get("credentials", one)["inputs"] for one in template["credentials"])
        return "failed", "Decryption failed", {}

    controller.run_job = fail
    secrets = {"RENAMED": SECRET, "ANSIBLE_VAULT_PASSWORD": ANOTHER}
    run = schedule.run("-vvv", trial=True, secrets=secrets, awx_image="image:2", awx_galaxy_credentials=[])
    assert (run.code, "The earlier schedule still runs, and was not changed" in run.text) == (2, True), run.output
    assert sorted(seen, key=str) == ["image:2", {"RENAMED": SECRET}, {"vault_password": ANOTHER}]
    assert _snapshot(schedule) == before
    assert [one for one in (SECRET, ANOTHER, controller.token) if one in run.output] == []


@pytest.mark.long
@pytest.mark.timeout(900)
def test_import_or_playbook_that_fails_without_a_trial_changes_nothing(schedule: Scheduler, controller: Awx) -> None:
    schedule.run().ok()
    before = _snapshot(schedule)
    schedule.fails("could not update the project", "No schedule was changed", awx_project_url=f"{URL}.typo")
    assert "Playbook not found" in schedule.run(awx_project_branch="next", awx_playbook="absent.yml").text
    assert _snapshot(schedule) == before


@pytest.mark.long
@pytest.mark.timeout(1800)
def test_schedule_heals_after_a_wrong_password_and_a_copy_for_staging(
    schedule: Scheduler, controller: Awx, tmp_path: Path
) -> None:
    jobs = Jobs(controller, tmp_path)
    controller.run_job, jobs.volume = jobs.run_launched, schedule.volume
    schedule.options |= {"schedule_trial": True, "schedule_secrets": OPTIONS["secrets"]}
    schedule.options["schedule_awx_inventories"] = ["prod.cluster.yml"]
    with beams(4) as nodes:
        # Only a trial shows which nodes the two equal cluster files list.
        staging = controller.repositories["https://git.test/staging.git"] = tmp_path / "staging"
        for directory, listed in ((schedule.repository, nodes[:3]), (staging, [*nodes[2:], nodes[0]])):
            files = project_files(listed, vars_from="chat_servers")
            cluster_file = json.loads(files["prod.cluster.yml"])
            del cluster_file["topologies"]["web"], cluster_file["topologies"]["chat"]["on_join"]
            files |= {name: (schedule.repository / name).read_text() for name in ("converge.yml", "status.yml")}
            write_project(directory, files | {"prod.cluster.yml": json.dumps(cluster_file)})
        assert "Heals: chat (prod.cluster.yml of clusters)" in schedule.run().ok().text
        before = _snapshot(schedule)

        schedule.fails("the trial run failed", secrets={"ANSIBLE_VAULT_PASSWORD": ANOTHER})
        schedule.fails("another schedule_name", awx_project_url="https://git.test/staging.git")
        assert _snapshot(schedule) == before
        assert list(Path(schedule.volume).rglob("state.json")) == [], "no trial has stored its nodes"
        (job,) = jobs.launch("selfheal")
        assert len(list(Path(schedule.volume).rglob("state.json"))) == 1
        assert (job.status, is_whole(nodes[:2])) == ("successful", True), job.output
        assert schedule.runs("--check") == schedule.runs() == []

        moved = "https://git.test/moved.git"
        controller.repositories[moved] = schedule.repository
        assert "No longer" not in schedule.run(awx_project_url=moved, awx_image="image:2").ok().text
        assert controller.one("projects")["scm_url"] == moved
        assert controller.one("execution_environments")["image"] == "image:2"
        assert controller.secrets("selfheal vault") == {"vault_password": PASSWORD}


@pytest.mark.long
@pytest.mark.timeout(900)
@pytest.mark.parametrize("state", ["present", "absent"])
def test_next_run_removes_the_objects_of_an_interrupted_trial(schedule: Scheduler, controller: Awx, state: str) -> None:
    schedule.run().ok()
    before = _snapshot(schedule)

    def interrupt(_template: str) -> tuple[str, str, dict[str, Any]]:
        controller.fault = status(500)  # as after Ctrl-C, the role removes nothing
        return "canceled", "", {}

    controller.run_job = interrupt
    assert schedule.run(trial=True, secrets={"CHAT_COOKIE": ANOTHER}).code
    controller.fault = None
    assert (len(controller.all("projects")), controller.secrets("selfheal")) == (2, {"CHAT_COOKIE": SECRET})
    schedule.run(state=state).ok()
    assert _snapshot(schedule) == (before if state == "present" else {})
