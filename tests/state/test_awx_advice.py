# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that messages name AWX's jobs, users and templates. The variables are those that AWX 24.6.1 gives a job."""

import json

import pytest

from tests.harness.ansible import inventories
from tests.harness.ansible.command import Ansible
from tests.harness.etcd import etcds

TEMPLATES = {"converge": "heal", "remove": "heal remove"}


@pytest.mark.long
def test_jobs_are_named_and_advised_in_the_terms_of_awx(relay, memory, tmp_path):
    with etcds(3) as members:
        topology = {"strategy": "static", "config": {"nodes": [one.node for one in members]}, "driver": "etcd"}
        file = inventories.write(tmp_path, {"kv": {**topology, "memory": memory}})

        def launch(number, playbook, **variables):
            (home := tmp_path / str(number)).mkdir()
            job = Ansible(home, K8S_AUTH_HOST=relay.url, JOB_ID=str(number), AWX_HOST="https://awx.example.net")
            given = {
                "awx_job_launch_type": "manual",
                "awx_user_name": "operator",
                "awx_job_template_name": f"heal {playbook}",
                "__schedule_awx_templates": TEMPLATES,
                **variables,
            }
            return job.playbook(f"selfheal.cluster.{playbook}", "-i", str(file), "-e", json.dumps(given)).text

        launch(50, "converge")
        (tasks := tmp_path / "restart.yml").write_text("- fail:")
        failed = launch(51, "rolling", rolling_tasks=str(tasks))
        assert 'launch the template "heal rolling" again with rolling_take_over=true' in failed
        assert "AWX job 51 has" in launch(52, "rolling", rolling_tasks=str(tasks), rolling_wait_timeout=0)

        paused = launch(53, "pause", **{"for": "1h"})
        assert "(paused by operator in AWX job 53)" in paused
        assert "No scheduled run has used this state" in paused
        launch(54, "converge", awx_job_launch_type="workflow", awx_workflow_job_launch_type="scheduled")
        assert "A scheduled run last used this state" in launch(55, "pause", **{"for": "0"})
