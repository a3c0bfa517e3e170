# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An AWX schedule gets the Vault password, and ends with a trial job."""

import json
from pathlib import Path
from types import SimpleNamespace

import pytest

from tests.harness.awx.api import Awx
from tests.harness.awx.jobs import Jobs
from tests.harness.loopback import loopback_addresses
from tests.harness.schedule.awx import Scheduler
from tests.harness.schedule.project import OPTIONS, PASSWORD, project_files, write_project


@pytest.fixture
def schedule(schedule: Scheduler, controller: Awx, tmp_path: Path) -> Scheduler:
    jobs = Jobs(controller, tmp_path)
    controller.run_job, jobs.volume = jobs.run_launched, schedule.volume
    schedule.options |= {"schedule_trial": True, "schedule_secrets": OPTIONS["secrets"]}
    return schedule


@pytest.mark.timeout(900)
@pytest.mark.long
def test_trial_job_decrypts_the_inventory_and_finds_a_missing_hook(schedule: Scheduler, controller: Awx) -> None:
    nodes = [SimpleNamespace(address=one, name=f"app@{one}", port=1) for one in loopback_addresses(3)]  # none runs
    files = project_files(nodes, vars_from="chat_servers")
    cluster_file = json.loads(files["prod.cluster.yml"])
    cluster_file["topologies"]["web"]["on_leave"] = (
        'ab"sent.yml'  # AWX would alter the quote's escape in the job's output
    )
    write_project(schedule.repository, {**files, "prod.cluster.yml": json.dumps(cluster_file)})
    config = schedule.repository / "ansible.cfg"
    config.write_text("[defaults]\nvault_password_file = ~/.vault-password\n")  # only the user's machine has that
    run = schedule.run(awx_inventories=[], inventories=["prod.cluster.yml"])
    assert run.code != 0, run.output
    assert "the trial run failed: topology 'web': on_leave: the file" in run.text
    assert 'ab"sent.yml' in run.text
    assert "chat no node answers" in run.text, run.output
    assert PASSWORD not in run.output
    assert controller.all("job_templates") == []


@pytest.mark.long
@pytest.mark.timeout(900)
def test_trial_that_cannot_start_installs_no_schedule(schedule: Scheduler, controller: Awx) -> None:
    write_project(schedule.repository, {"inventory/group_vars/all.yml": "$ANSIBLE_VAULT;1.1;AES256\n6162\n"})
    schedule.options["schedule_awx_inventories"] = ["inventory", "chat.cluster.yml"]
    schedule.fails("inventory: AWX could not read this inventory", "ansible-vault encrypt_string")

    write_project(schedule.repository, {"inventory/group_vars/all.yml": "ansible_user: deploy\n"})
    controller.run_job = lambda _template: ("error", "", {})
    schedule.fails("the job has the status error", "No schedule was installed")
    assert controller.all("schedules") == []

    schedule.run(state="absent").ok()
    assert schedule.ours() == {}
