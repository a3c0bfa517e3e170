# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A team's own job template, beside the objects that the role ``schedule`` has created in the AWX double."""

import json
from collections.abc import Sequence
from typing import Any

from tests.harness.awx.api import Awx
from tests.harness.awx.jobs import Job, Jobs

HEAL = {"selfheal.cluster.membership": {"topology": "chat"}}
_NAME = "deploy"


class TeamTemplate:
    """A template with the schedule's project and inventory, and every credential but the state's."""

    def __init__(self, controller: Awx, jobs: Jobs) -> None:
        schedule = controller.one("job_templates", name="selfheal")
        fields = {key: schedule[key] for key in ("organization", "project", "inventory", "execution_environment")}
        fields["credentials"] = [
            one for one in schedule["credentials"] if "bearer_token" not in controller.get("credentials", one)["inputs"]
        ]
        fields |= {"name": _NAME, "playbook": "deploy.yml", "ask_job_type_on_launch": True}
        self.fields = controller.add("job_templates", fields)
        self._controller, self._jobs = controller, jobs

    def attach(self, credential: str) -> None:
        self.fields["credentials"] = [
            *self.fields["credentials"],
            self._controller.one("credentials", name=credential)["id"],
        ]

    def set_variables(self, **variables: Any) -> None:
        self.fields["extra_vars"] = json.dumps(variables)

    def launch(self, tasks: Sequence[dict[str, Any]] = (HEAL,), **prompts: Any) -> Job:
        """Push a playbook with these tasks, and run it."""
        url = self._controller.get("projects", self.fields["project"])["scm_url"]
        play = {"hosts": "localhost", "gather_facts": False, "tasks": tasks}
        (self._controller.repositories[url] / "deploy.yml").write_text(json.dumps([play]))
        (job,) = self._jobs.launch(_NAME, **prompts)
        return job

    def succeeds(self, tasks: Sequence[dict[str, Any]] = (HEAL,)) -> Job:
        job = self.launch(tasks)
        assert job.status == "successful", job.output
        return job

    def fails(self, tasks: Sequence[dict[str, Any]] = (HEAL,), **prompts: Any) -> str:
        """Assert that the job fails without a change, and return its output as one line."""
        job = self.launch(tasks, **prompts)
        assert (job.status, job.changed) == ("failed", {}), job.output
        return " ".join(job.output.split())


def refused(task: dict[str, Any], cause: str) -> list[dict[str, Any]]:
    """Return tasks that succeed if the task fails without a change, and names the cause and the schedule's state."""
    checks = ["result is failed", "result is not changed", f"{cause!r} in result.msg", "'selfheal state' in result.msg"]
    return [{**task, "register": "result", "ignore_errors": True}, {"assert": {"that": checks}}]
