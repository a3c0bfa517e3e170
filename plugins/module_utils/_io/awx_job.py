# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The AWX job in which a run takes place, and how messages name it and its templates."""

import json
from collections.abc import Mapping
from typing import Any, NamedTuple

NAME_PREFIX = "AWX job "
TEMPLATES_VARIABLE = "__schedule_awx_templates"
"""The role ``schedule`` gives its jobs this extra variable: the name of the template for each operation."""
USE_STATE_OF_SCHEDULE = (
    "To use the schedule's state, attach its credential \"selfheal state\" (<schedule_name> state) to this job's "
    "template, and add topology_memory: kubernetes://<schedule_awx_state_namespace> to the template's variables. "
    "If the schedule has its state on a volume, add only topology_memory: <schedule_memory_path>"
)


class AwxJob(NamedTuple):
    """A running AWX job.

    ``user``: the AWX user who launched it. A schedule has none.
    ``template``: the name of the job's own template.
    ``templates``: the templates that the role ``schedule`` has created, by operation.
    ``workflow``: the name of the workflow that launched the job, if one did.
    ``is_trial``: whether the job is the trial of the role ``schedule``.
    """

    id: str
    is_scheduled: bool = True
    user: str = ""
    template: str = ""
    templates: Mapping[str, str] | None = None
    workflow: str = ""
    is_trial: bool = False

    @property
    def name(self) -> str:
        return f"{NAME_PREFIX}{self.id}"

    @property
    def is_preview(self) -> bool:
        """Whether the job proposes the removals that the schedule's jobs refuse."""
        return bool(self.templates and self.template == f"{self.templates.get('converge')} preview removals")

    @property
    def awaits_approval(self) -> bool:
        """Whether the next step of the job's workflow is the approval of the job's proposal."""
        return bool(self.templates and self.is_preview and self.workflow == self.templates.get("remove"))

    def describe_converge(self, topology: str = "", operation: str = "converge", argument: str = "") -> str:
        """Return the instruction that starts the playbook ``converge`` from AWX.

        :param operation: the value of ``schedule_awx_operations`` whose template does what is needed, if one does.
        :param argument: the value of ``-e`` that does the same on the command line.
        """
        given = [f"the limit {topology}"] if topology else []
        if not (self.templates and operation):
            own = self.templates and f'copy of the template "{self.templates["converge"]}"'
            given += [f"the extra variables {format_variables(argument)}"] if argument else []
            launch = f"launch a {own or 'job template of selfheal.cluster.converge'}"
            needs = f'. The {"copy" if own else "template"} needs "Prompt on launch" for {"both" if argument else "it"}'
            return f"{launch} with {' and '.join(given)}{needs}" if given else launch
        kind = "workflow" if operation == "remove" else "template"
        given += [f"the members {argument.partition('=')[2]}"] if operation == "remove" else []
        settings = f" with {' and '.join(given)}" if given else ""
        if operation in self.templates:
            return f'launch the {kind} "{self.templates[operation]}"{settings}'
        return f"add {operation} to schedule_awx_operations, apply the role, and launch the new {kind}{settings}"


def format_variables(argument: str) -> str:
    """Return a value of ``-e`` as JSON, because AWX does not accept ``name=value``."""
    name, _equals, value = argument.partition("=")
    return argument if argument.startswith("{") else json.dumps({name: value}, ensure_ascii=False)


def read_launch(variables: Mapping[str, Any]) -> dict[str, Any]:
    """Return the fields of an ``AwxJob`` that the job's extra variables give."""
    if "awx_job_launch_type" not in variables:
        return {}
    templates = variables.get(TEMPLATES_VARIABLE)
    # The slices of a job are the jobs of a workflow.
    launch_types = (variables["awx_job_launch_type"], variables.get("awx_workflow_job_launch_type"))
    return {
        "is_scheduled": "scheduled" in launch_types,
        "user": str(variables.get("awx_user_name") or ""),
        "template": str(variables.get("awx_job_template_name") or ""),
        "templates": dict(templates) if isinstance(templates, Mapping) else None,
        "workflow": str(variables.get("awx_workflow_job_name") or ""),
        "is_trial": "__schedule_trial" in variables,
    }
