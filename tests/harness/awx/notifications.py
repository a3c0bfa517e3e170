# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validates, renders and records notifications as AWX 24.6.1 does (awx/main/models/notifications.py)."""

import json
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, NamedTuple

from jinja2 import ChainableUndefined, StrictUndefined, TemplateError
from jinja2.sandbox import ImmutableSandboxedEnvironment

if TYPE_CHECKING:
    from tests.harness.awx.api import Awx

_DEFAULT = "{{ job_friendly_name }} #{{ job.id }} '{{ job.name }}' {{ job.status }}: {{ url }}"
_DEFAULT_APPROVAL = (
    'The approval node "{{ approval_node_name }}" needs review. This node can be viewed at: {{ workflow_url }}'
)
_STUB = {
    "job": {
        **{"id": 42, "name": "Stub JobTemplate", "status": "running", "launch_type": "workflow", "artifacts": {}},
        "job_explanation": "Sample job explanation",
    },
    **dict.fromkeys(("job_friendly_name", "url", "approval_status", "approval_node_name", "workflow_url"), "stub"),
}


class Notification(NamedTuple):
    """``outcome`` is success, error or approvals. ``about`` is the name of the job's template."""

    template: str
    outcome: str
    about: str
    message: str
    body: Any


def message_problems(messages: Mapping[str, Any]) -> list[str]:
    """Return what AWX objects to in a template's custom messages for jobs."""
    problems = []
    for event in ("started", "success", "error"):
        for part, text in (messages.get(event) or {}).items():
            if part == "message" and "\n" in (text or ""):
                problems.append(f"Messages cannot contain newlines (found newline in {event} event)")
            try:
                ImmutableSandboxedEnvironment(undefined=StrictUndefined).from_string(text or "").render(_STUB)
            except TemplateError as error:
                problems.append(f"Unable to render message '{text}': {error.message}")
    return problems


def notify_of_job(awx: Awx, template: Mapping[str, Any], job: Mapping[str, Any]) -> None:
    """Send the notifications of a job or workflow job that has ended. Its project's templates apply to a job too."""
    outcome = "success" if job["status"] == "successful" else "error"
    owners = [template, *([awx.get("projects", template["project"])] if "project" in template else [])]
    context = {"job": job, "job_friendly_name": "Job", "url": f"{awx.url}/#/jobs/playbook/{job['id']}"}
    for number in {number for owner in owners for number in owner.get(f"notification_templates_{outcome}", [])}:
        sender = awx.get("notification_templates", number)
        _send(awx, sender, outcome, template["name"], {"message": _DEFAULT, **_custom(sender, outcome)}, context)


def notify_of_approval(awx: Awx, workflow: Mapping[str, Any], name: str) -> None:
    """Send the request for an approval. Its message can use only the approval's name and a link."""
    context = {"approval_node_name": name, "workflow_url": f"{awx.url}/#/jobs/workflow/1"}
    for number in workflow.get("notification_templates_approvals", []):
        sender = awx.get("notification_templates", number)
        texts = {"message": _DEFAULT_APPROVAL, **_custom(sender, "workflow_approval").get("running", {})}
        _send(awx, sender, "approvals", workflow["name"], texts, context)


def _custom(sender: Mapping[str, Any], event: str) -> dict[str, Any]:
    return {key: text for key, text in ((sender["messages"] or {}).get(event) or {}).items() if text}


def _send(
    awx: Awx, sender: Mapping[str, Any], outcome: str, about: str, texts: Mapping[str, str], context: Mapping[str, Any]
) -> None:
    jinja = ImmutableSandboxedEnvironment(undefined=ChainableUndefined)
    message, body = (jinja.from_string(texts.get(part, "")).render(context) for part in ("message", "body"))
    is_json = body and sender["notification_type"] == "webhook"
    awx.sent.append(Notification(sender["name"], outcome, about, message, json.loads(body) if is_json else body))
