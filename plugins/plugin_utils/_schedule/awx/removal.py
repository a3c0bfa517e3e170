# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determines what the role may remove from AWX, and what is in the way."""

from collections.abc import Mapping, Sequence

from ..._inventory.source_options import PluginError
from .client import ACTIVE, PAGE_SIZE, AwxObject
from .options import AwxOptions
from .session import OPERATION_KINDS, Result, Session, brief

_ORGANIZATION_CONTENTS = (
    *("inventories", "credentials", "execution_environments", "job_templates", "notification_templates"),
    *("projects", "teams", "users", "workflow_job_templates"),
)


def plan_removal(session: Session, found: Mapping[str, AwxObject]) -> Result:
    """Return the IDs of the objects to remove.

    :raises PluginError: the schedule cannot be removed completely.
    """
    options = session.options
    description = found.get("execution_environment", {}).get("description", "")
    if description != options.mark and description.startswith(options.mark_prefix):
        raise PluginError(
            f"schedule_awx_organization: {options.organization}: the schedule is in the organization "
            f"{description.removeprefix(options.mark_prefix)}. Set schedule_awx_organization to that name."
        )
    own = {part: item["id"] for part, item in found.items() if options.owns(item)}
    if users := _find_users(session, own):
        raise PluginError(
            "schedule_state: cannot remove the schedule, because its job template, project, inventory or execution "
            f"environment is used by {', '.join(users)}. Remove that dependency first."
        )
    operations = list_own_operations(options, found)
    check_no_rolling_job(session, operations)
    return {"own": {part: str(number) for part, number in own.items()}, "obsolete_operations": operations}


def list_own_operations(options: AwxOptions, found: Mapping[str, AwxObject]) -> list[dict[str, str]]:
    return [
        {"part": part, "kind": kind, **brief(found[part])}
        for part, kind in OPERATION_KINDS.items()
        if options.owns(found.get(part, {}))
    ]


def check_no_rolling_job(session: Session, to_remove: Sequence[Mapping[str, str]]) -> None:
    """Fail if a rolling job would block the removal of its template. Such a job has no time limit."""
    for template in (one for one in to_remove if one["part"] == "rolling"):
        jobs = [str(job["id"]) for job in session.client.all("jobs", status__in=ACTIVE, job_template=template["id"])]
        if jobs:
            raise PluginError(
                f'cannot remove the job template "{template["name"]}", because AWX job {", ".join(jobs)} has not '
                "ended. Nothing was changed. Wait for the job, or cancel it at "
                f"{session.link(f'jobs/playbook/{jobs[0]}')}, and run the role again."
            )


def find_pending_jobs(session: Session, template: str) -> Result:
    """Return the IDs of a template's queued jobs. Sliced jobs are workflow jobs."""
    query = {"page_size": PAGE_SIZE, "status": "pending", "job_template": template}
    return {kind: [job["id"] for job in session.client.all(kind, **query)] for kind in ("jobs", "workflow_jobs")}


def find_unapproved_jobs(session: Session, workflow: str) -> Result:
    """Return the IDs of the workflow's jobs that have not begun to remove members."""
    nodes = session.client.all(
        "workflow_job_nodes",
        identifier="remove",
        workflow_job__workflow_job_template=workflow,
        workflow_job__status__in=ACTIVE,
        page_size=PAGE_SIZE,
    )
    return {"workflow_jobs": [node["workflow_job"] for node in nodes if not node["job"]]}


def find_obsolete_credentials(session: Session) -> Result:
    """Return the role's credentials and types that the jobs no longer use."""
    options = session.options
    kept_type, kept_token, kept_name = None, None, None
    if options.is_present:
        kept_type, kept_token = session.ids.get("credential_type"), session.ids.get("state_credential")
        kept_name = options.name_of("vault") if options.has_vault else None
    types = [brief(one) for one in session.list_own("credential_types") if one["id"] != kept_type]
    if types and not session.is_superuser:
        names = ", ".join(f'"{one["name"]}"' for one in types)
        session.notices.append(f"the unused credential type {names} stays. Only a system administrator may delete it.")
        types = []
    return {
        "credentials": [
            brief(one, "credential_type")
            for one in session.list_own("credentials")
            if one["credential_type"] != kept_type and one["id"] != kept_token and one["name"] != kept_name
        ],
        "types": types,
    }


def inspect_organization(session: Session, organization: str) -> Result:
    """Return whether the organization is empty, and whether AWX is still deleting an inventory in the background."""
    pages = {kind: session.client.get(f"organizations/{organization}/{kind}") for kind in _ORGANIZATION_CONTENTS}
    own = {kind: sum(map(session.options.owns, page["results"])) for kind, page in pages.items()}
    removed_by_real_run = sum(own.values()) if session.check_mode else 0
    return {
        "is_empty": sum(page["count"] for page in pages.values()) == removed_by_real_run,
        "is_settled": session.check_mode or not own["inventories"],
    }


def _find_users(session: Session, own: Mapping[str, int]) -> list[str]:
    """Return the names of the other templates, workflows and inventory sources that use the schedule's objects."""
    client = session.client
    shared = {f"or__{part}": own[part] for part in ("execution_environment", "project", "inventory") if part in own}
    if not shared:
        return []
    templates = [own[part] for part in ("job_template", *OPERATION_KINDS) if part in own and part != "alert_inventory"]
    workflows = [
        node["summary_fields"]["workflow_job_template"]["name"]
        for template in templates
        for node in client.all("workflow_job_template_nodes", page_size=PAGE_SIZE, unified_job_template=template)
        if node["workflow_job_template"] != own.get("remove")
    ]
    others = client.all("job_templates", page_size=PAGE_SIZE, **shared)
    if "project" in own:
        others += client.all("inventory_sources", page_size=PAGE_SIZE, source_project=own["project"])
    return list(dict.fromkeys([*workflows, *(one["name"] for one in others if not session.options.owns(one))]))
