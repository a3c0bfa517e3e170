# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The defaults, secret masking and validation errors of AWX 24.6.1, with its exact messages."""

import json
import re
from typing import TYPE_CHECKING, Any

import yaml

from tests.harness.awx.notifications import message_problems

if TYPE_CHECKING:
    from tests.harness.awx.api import Awx

HIDDEN = "$encrypted$"

DEFAULTS: dict[str, dict[str, Any]] = {
    "organizations": {"description": "", "max_hosts": 0},
    "execution_environments": {"description": "", "organization": None, "credential": None, "pull": ""},
    "credential_types": {"description": "", "kind": "cloud", "inputs": {}, "injectors": {}, "managed": False},
    "credentials": {"description": "", "organization": None, "inputs": {}, "managed": False},
    "projects": {
        "description": "",
        "scm_type": "",
        "scm_branch": "",
        "scm_revision": "",
        "playbooks": [],
        "status": "never updated",
    },
    "inventories": {
        "description": "",
        "kind": "",
        "host_filter": None,
        "variables": "",
        "pending_deletion": False,
        "prevent_instance_group_fallback": False,
    },
    "inventory_sources": {
        "description": "",
        "source_vars": "",
        "status": "never updated",
        **dict.fromkeys(("overwrite", "overwrite_vars", "update_on_launch"), False),
    },
    "job_templates": {
        "description": "",
        "inventory": None,
        "extra_vars": "",
        "limit": "",
        "forks": 0,
        "timeout": 0,
        "job_slice_count": 1,
        "allow_simultaneous": False,
        "become_enabled": False,
        "ask_inventory_on_launch": False,
        "ask_limit_on_launch": False,
        "ask_variables_on_launch": False,
        "survey_enabled": False,
    },
    "jobs": {"artifacts": {}, "job_explanation": "", "result_traceback": "", "stdout": ""},
    "notification_templates": {"description": "", "organization": None, "notification_type": "slack", "messages": None},
    "schedules": {
        **{"description": "", "enabled": True, "extra_data": {}, "limit": None, "inventory": None},
        **{"dtstart": "2026-01-01T00:00:00Z", "next_run": None},
    },
    "workflow_job_templates": {"survey_enabled": False},
    "workflow_job_template_nodes": {"unified_job_template": None, "extra_data": {}},
}

_REQUIRED = {
    "execution_environments": ("name", "image"),
    "credentials": ("name", "credential_type"),
    "inventories": ("name", "organization"),
    "inventory_sources": ("name", "inventory"),
    "schedules": ("name", "unified_job_template", "rrule"),
    "workflow_job_template_nodes": ("workflow_job_template",),
}


class Refusal(Exception):
    def __init__(self, code: int, body: dict[str, Any]) -> None:
        super().__init__(code, body)
        self.code = code
        self.body = body


def refuse(field: str, *reasons: str) -> None:
    raise Refusal(400, {field: list(reasons)})


def check(awx: Awx, kind: str, data: dict[str, Any], before: dict[str, Any]) -> None:
    """Validate a new or changed object as AWX would.

    :param before: the existing object, or empty for a new one.
    :raises Refusal: AWX would reject the request.
    """
    for field in _REQUIRED.get(kind, ("name",)):
        if not before and data.get(field) in (None, ""):
            refuse(field, "This field is required.")
    if data.get("name") in awx.refused_names:
        refuse("name", "The test refuses this object.")
    if checker := _CHECKERS.get(kind):
        checker(awx, {**DEFAULTS[kind], **before, **data}, before)


def check_survey(survey: dict[str, Any]) -> None:
    """Validate a survey's questions as ``_validate_spec_data`` in awx/api/views does."""
    for number, question in enumerate(survey["spec"]):
        for field, kind in (("type", str), ("question_name", str), ("variable", str), ("required", bool)):
            if not isinstance(question.get(field), kind):
                raise Refusal(400, {"error": f"'{field}' missing from survey question {number}"})
        choices = question.get("choices", [])
        if question["type"] == "multiplechoice" and (not choices or question.get("default", "") not in ("", *choices)):
            raise Refusal(400, {"error": "Default choice must be answered from the choices listed."})


def check_answers(questions: list[dict[str, Any]], answers: dict[str, Any]) -> None:
    """Validate the answers of a launch. A default does not stand in for a required answer that is empty."""
    for question in questions:
        name = question["variable"]
        if question["required"] and name not in answers and not question.get("default"):
            refuse("variables_needed_to_start", f"'{name}' value missing")
        if question["type"] == "multiplechoice" and name in answers and answers[name] not in question["choices"]:
            refuse(
                "variables_needed_to_start", f"Value {answers[name]} for '{name}' expected to be one of the choices."
            )


def hidden(awx: Awx, credential: dict[str, Any]) -> dict[str, Any]:
    """Return a credential's inputs with the secrets masked, as the API shows them."""
    fields = awx.get("credential_types", credential["credential_type"])["inputs"].get("fields", [])
    secret = {field["id"] for field in fields if field.get("secret")}
    return {key: HIDDEN if key in secret else value for key, value in credential["inputs"].items()}


def data_to_store(kind: str, data: dict[str, Any], before: dict[str, Any]) -> dict[str, Any]:
    """Return the data to store. A masked secret keeps its old value, and a null inventory ``kind`` is dropped."""
    if kind == "inventories":
        return {key: value for key, value in data.items() if (key, value) != ("kind", None)}
    if kind != "credentials" or "inputs" not in data:
        return data
    known = before.get("inputs", {})
    return {**data, "inputs": {key: known[key] if value == HIDDEN else value for key, value in data["inputs"].items()}}


def _check_credential_type(awx: Awx, new: dict[str, Any], before: dict[str, Any]) -> None:
    in_use = before and any(one["credential_type"] == before["id"] for one in awx.all("credentials"))
    if in_use and new["inputs"] != before["inputs"]:
        raise Refusal(403, {"detail": "Modifications to inputs are not allowed for credential types that are in use"})
    if new["kind"] not in ("cloud", "net"):
        refuse("kind", f"Must be 'cloud' or 'net', not {new['kind']}")
    fields = [field["id"] for field in new["inputs"].get("fields", [])]
    for field in fields:
        if not re.fullmatch("[a-zA-Z_]+[a-zA-Z0-9_]*", field):
            refuse("inputs", f"{field} is an invalid variable name")
        if field == "tower":
            refuse("inputs", '"tower" is a reserved field name')
    files = new["injectors"].get("file", {})
    for name, template in files.items():
        if not re.fullmatch(r"template(\.[a-zA-Z_]+[a-zA-Z0-9_]*)?", name):
            refuse("injectors", f"{name} is not allowed here")
        _check_template(template, fields, [])
    for name, template in new["injectors"].get("env", {}).items():
        if name.startswith("ANSIBLE_"):
            refuse(
                "injectors",
                f"Environment variable {name} may affect Ansible configuration so its use is not allowed in"
                " credentials.",
            )
        _check_template(template, fields, [file.partition(".")[2] for file in files])


def _check_template(template: str, fields: list[str], files: list[str]) -> None:
    for name in re.findall(r"{{ *(\S+) *}}", template):
        if name not in [*fields, *(f"tower.filename.{file}" if file else "tower.filename" for file in files)]:
            refuse("injectors", f"{name} uses an undefined field")


def _check_credential(awx: Awx, new: dict[str, Any], before: dict[str, Any]) -> None:
    wanted = awx.get("credential_types", new["credential_type"])["inputs"]
    fields = {field["id"] for field in wanted.get("fields", [])}
    if unknown := set(new["inputs"]) - fields:
        refuse("inputs", f"Additional properties are not allowed ({', '.join(sorted(unknown))} was unexpected)")


def _check_inventory_source(awx: Awx, new: dict[str, Any], before: dict[str, Any]) -> None:
    if not isinstance(yaml.safe_load(new["source_vars"]) or {}, dict):
        refuse(
            "source_vars", "Cannot parse as JSON (error: ...) or YAML (error: Input type `str` is not a dictionary)."
        )
    if new.get("source") != "scm":
        return
    if not new.get("source_project"):
        refuse("source_project", "Project required for scm type sources.")
    if not awx.get("projects", new["source_project"])["scm_type"]:
        refuse("source_project", "Cannot use manual project for SCM-based inventory.")


def _check_job_template(awx: Awx, new: dict[str, Any], before: dict[str, Any]) -> None:
    if not new.get("project"):
        refuse("project", "This field is required.")
    if new.get("playbook") not in awx.get("projects", new["project"])["playbooks"]:
        refuse("playbook", "Playbook not found for project.")
    types = [awx.get("credentials", one)["credential_type"] for one in new.get("credentials", [])]
    if len(types) != len(set(types)):
        refuse("credentials", "Cannot assign multiple credentials of the same type.")


def _check_notification_template(awx: Awx, new: dict[str, Any], before: dict[str, Any]) -> None:
    others = [one for one in awx.all("notification_templates") if one["id"] != before.get("id")]
    if any((one["name"], one["organization"]) == (new["name"], new["organization"]) for one in others):
        refuse("__all__", "Notification template with this Organization and Name already exists.")
    if problems := message_problems(new["messages"] or {}):
        refuse("messages", *problems)


def _check_schedule(awx: Awx, new: dict[str, Any], before: dict[str, Any]) -> None:
    if reasons := _rrule_problems(new["rrule"]):
        refuse("rrule", *reasons)
    template = awx.get("job_templates", new["unified_job_template"])
    if template["inventory"] is None and not (new["inventory"] and template["ask_inventory_on_launch"]):
        refuse("resources_needed_to_start", "Job Template inventory is missing or undefined.")
    _check_prompts(template, new)


def _check_workflow_node(awx: Awx, new: dict[str, Any], before: dict[str, Any]) -> None:
    template = new["unified_job_template"]
    if template in [one["id"] for one in awx.all("job_templates")]:
        _check_prompts(awx.get("job_templates", template), new)


def _check_prompts(template: dict[str, Any], new: dict[str, Any]) -> None:
    """Check that a schedule or workflow node sets only fields for which the template prompts."""
    extra = new["extra_data"] if isinstance(new["extra_data"], dict) else json.loads(new["extra_data"] or "{}")
    questions = template.get("survey_spec", {}).get("spec", []) if template["survey_enabled"] else []
    unknown = extra.keys() - {question["variable"] for question in questions}
    if unknown and not template["ask_variables_on_launch"]:
        refuse(
            "extra_data",
            f"Variables {', '.join(sorted(unknown))} are not allowed on launch. Check the Prompt on Launch setting on"
            " the Job Template to include Extra Variables.",
        )
    for prompt in ("limit", "job_type", "job_slice_count"):
        if new.get(prompt) and not template.get(f"ask_{prompt}_on_launch"):
            refuse(prompt, "Field is not configured to prompt on launch.")


def _rrule_problems(rrule: str) -> list[str]:
    problems = []
    starts = re.findall(r"DTSTART(?:;[^:]+)?:[0-9]+T[0-9]+Z?", rrule)
    if not starts:
        problems.append("Valid DTSTART required in rrule. Value should start with: DTSTART:YYYYMMDDTHHMMSSZ")
    if re.search(r"DTSTART:[0-9]+T[0-9]+(?!Z)(?= )", rrule):
        problems.append("DTSTART cannot be a naive datetime.  Specify ;TZINFO= or YYYYMMDDTHHMMSSZZ.")
    if len(starts) > 1:
        problems.append("Multiple DTSTART is not supported.")
    if "rrule:" not in rrule.lower():
        problems.append("One or more rule required in rrule.")
    for rule in re.findall(r"RULE:\S*", rrule):
        if "interval" not in rule.lower():
            problems.append(f"INTERVAL required in rrule: {rule}")
        elif "secondly" in rule.lower():
            problems.append(f"SECONDLY is not supported: {rule}")
    return problems


_CHECKERS = {
    "credential_types": _check_credential_type,
    "credentials": _check_credential,
    "inventory_sources": _check_inventory_source,
    "job_templates": _check_job_template,
    "notification_templates": _check_notification_template,
    "schedules": _check_schedule,
    "workflow_job_template_nodes": _check_workflow_node,
}
