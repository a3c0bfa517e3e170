# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the objects with which the role tries new settings, so that a failure leaves the schedule as it is."""

import secrets
from collections.abc import Mapping, Sequence

from .attachments import is_named
from .client import AwxObject
from .session import Result, Session

_KINDS = ("job_templates", "inventories", "projects", "credentials", "execution_environments")
"""The kinds of a trial's objects, each before the kinds that it uses."""


def plan_trial_objects(session: Session, found: Mapping[str, AwxObject], target: Result) -> Result | None:
    """Return the settings of the trial's objects, or None if there is nothing to try.

    Without a trial job, a change of an installed schedule's image, repository or files is still imported first.

    :param target: the same settings for the schedule's own objects.
    """
    options = session.options
    if session.check_mode or not (options.has_trial or has_other_project(session, found, target)):
        return None
    # A setting that the options omit stays as it is in AWX, so the trial copies it.
    groups = target["instance_groups"]
    if groups is None and "inventory" in found:
        path = f"inventories/{found['inventory']['id']}/instance_groups"
        groups = [str(one["id"]) for one in session.client.all(path)] or None
    image_credential = found.get("execution_environment", {}).get("credential")
    return {
        # AWX deletes an inventory in the background, and keeps its name until then.
        "name": f"{options.trial_prefix}-{secrets.token_hex(3)}",
        "found": {} if options.update_secrets else _find_kept_secrets(session, found),
        "needs": {"execution_environment": True, "inventory": True},
        "instance_groups": groups,
        "image_credential": str(image_credential or ""),
        "project_credential": str(found.get("project", {}).get("credential") or ""),
    }


def has_other_project(session: Session, found: Mapping[str, AwxObject], target: Result) -> bool:
    """Return True if an installed schedule would get another image, repository, instance group or list of files."""
    options = session.options
    if not {"job_template", "project", "inventory"} <= found.keys():
        return False
    project = found["project"]
    login = project["summary_fields"].get("credential")
    sources = session.client.all(f"inventories/{found['inventory']['id']}/inventory_sources")
    return bool(
        target["needs"]["execution_environment"]
        or target["needs"]["inventory"]
        or (project.get("scm_url"), project["scm_branch"]) != (options.project_url, options.project_branch)
        or (options.project_credential and not (login and is_named(login, [options.project_credential])))
        or {one["source_path"] for one in sources if options.owns(one)} != set(options.inventories)
    )


def find_trial_objects(session: Session, new_type: Sequence[str] = ()) -> Result:
    """Return the API's paths of the objects of this trial and of interrupted ones, in the order of their removal.

    :param new_type: the ID of a credential type that only a failed trial has used.
    """
    paths = [
        f"{kind}/{one['id']}/"
        for kind in _KINDS
        for one in session.list_own(kind, of_trials=True)
        if not one.get("pending_deletion")
    ]
    return {"paths": paths + [f"credential_types/{number}/" for number in new_type]}


def _find_kept_secrets(session: Session, found: Mapping[str, AwxObject]) -> dict[str, str]:
    """Return the credentials whose secrets the installation does not update. The trial must use those secrets."""
    kept = {
        part: found[part] for part in ("credential", "vault_credential") if session.options.owns(found.get(part, {}))
    }
    if "credential" in kept and kept["credential"]["credential_type"] != found.get("credential_type", {}).get("id"):
        del kept["credential"]
    return {part: str(one["id"]) for part, one in kept.items()}
