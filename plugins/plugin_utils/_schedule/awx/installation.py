# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the schedule's objects in AWX with the options, and decides which modules need to run.

A module is much slower than a query, so one that would change nothing is skipped where that is easy to determine.
"""

from collections.abc import Mapping

from ..._inventory.source_options import PluginError
from .attachments import RECORD_VARIABLE, is_named, plan_attachments, report_detached_credentials
from .client import AwxObject
from .healed import describe_installed
from .options import AwxOptions
from .removal import check_no_rolling_job, list_own_operations
from .rights import check_rights
from .session import OPERATION_KINDS, Result, Session
from .trial_objects import has_other_project, plan_trial_objects

_NEW_CACHE = 300
"""The default of ``schedule_awx_cache`` for a new schedule. It is shorter than the default delay of a removal from a
member table, so that jobs see a pushed list before they can remove a member that only this list has."""
_SHORTEST_ALERT_INTERVAL = 300


def plan_installation(session: Session, found: Mapping[str, AwxObject]) -> Result:
    """Return the settings of the objects, and in ``needs`` whether each one differs from them.

    :raises PluginError: the schedule cannot be installed.
    """
    options = session.options
    wanted = {*options.operations, *options.templates, *(["alert_inventory"] if options.alert_credential else [])}
    _check_names_are_free(options, found, wanted)
    obsolete = [one for one in list_own_operations(options, found) if one["part"] not in wanted]
    check_no_rolling_job(session, obsolete)
    earlier_cache = found.get("project", {}).get("scm_update_cache_timeout", _NEW_CACHE)
    credential_type, earlier_type = describe_credential_type(options), found.get("credential_type", {})
    groups = None if options.instance_group is None else list(filter(None, [options.instance_group]))
    organization = found.get("organization")
    galaxy = session.client.all(f"organizations/{organization['id']}/galaxy_credentials") if organization else []
    needs = {
        "organization": _needs_organization(options, organization, [one["name"] for one in galaxy]),
        "execution_environment": _needs_image(options, found),
        "credential_type": any(earlier_type.get(key) != credential_type[key] for key in ("inputs", "injectors")),
        "inventory": _needs_inventory(session, found.get("inventory"), groups),
        "alert_inventory": "alert_inventory" in wanted
        and _needs_inventory(session, found.get("alert_inventory"), groups),
    }
    target = {"name": options.name, "needs": needs, "instance_groups": groups}
    trial = plan_trial_objects(session, found, target)
    check_rights(session, found, needs, has_trial_objects=bool(trial))
    if session.check_mode and has_other_project(session, found, target):
        session.notices.append("a real run would first try the project, and refuse it if it heals only other clusters")
    report_detached_credentials(session, found)
    return {
        **target,
        **describe_installed(session, found),
        "trial": trial,
        "earlier_galaxy_credentials": [str(one["id"]) for one in galaxy],
        "cache": earlier_cache if options.cache is None else options.cache,
        "credential_type": credential_type,
        "galaxy_credentials": list(options.galaxy_credentials),
        "credentials": list(options.credentials),
        "job_variables": {**options.job_variables, RECORD_VARIABLE: list(options.notify)},
        "notify": plan_attachments(session, found),
        "has_operations": bool(options.templates),
        "obsolete_operations": obsolete,
    }


def describe_credential_type(options: AwxOptions) -> Result:
    """Return the type with which AWX injects each secret into a job as a file. AWX resolves its templates."""
    names = options.file_secrets
    fields = [{"id": name, "label": name, "type": "string", "secret": True, "multiline": True} for name in names]
    return {
        "name": options.credential_type_name,
        "inputs": {"fields": fields, "required": names},
        "injectors": {
            "file": {f"template.{name}": f"{{{{ {name} }}}}" for name in names},
            "env": {f"{name}_FILE": f"{{{{ tower.filename.{name} }}}}" for name in names},
        },
    }


def plan_schedule(session: Session) -> Result:
    """Return the schedule's settings, and whether it differs from them. A schedule that was turned off stays off."""
    options, template = session.options, session.ids["job_template"]
    return _plan_any_schedule(session, options.name, template, "000000", options.interval, "No job heals the clusters")


def plan_alert_schedule(session: Session, template: int) -> Result:
    """Return the same for the alerts. They start three minutes after the jobs, which have usually ended by then."""
    name, interval = session.options.name_of("alert"), max(session.options.interval, _SHORTEST_ALERT_INTERVAL)
    return _plan_any_schedule(session, name, template, "000300", interval, "No failure is reported")


def list_missing_objects(session: Session) -> Result:
    """Name the objects that check mode could not predict, because they depend on an object that does not exist."""
    options = session.options
    parts = {
        "execution environment": "execution_environment",
        **({"credential": "credential"} if options.file_secrets else {}),
        **({"credential for the state": "state_credential"} if options.state_namespace else {}),
        "project": "project",
        "inventory": "inventory",
        "job template": "job_template",
        "schedule": "schedule",
        **({"operations": "job_template"} if options.operations else {}),
        **({"alerts": "alert_inventory"} if options.alert_credential else {}),
    }
    if missing := [name for name, part in parts.items() if part not in session.ids]:
        session.notices.append(f"would create the {', '.join(missing)} as well")
    return {"changed": bool(missing)}


def _check_names_are_free(options: AwxOptions, found: Mapping[str, AwxObject], wanted: set[str]) -> None:
    unused = {"organization", *OPERATION_KINDS} - wanted
    unused |= set() if options.has_vault else {"vault_credential"}
    if foreign := [part for part, item in found.items() if part not in unused and not options.owns(item)]:
        raise PluginError(
            "these AWX objects already have this name but were not created by this role: "
            f'{" and ".join(foreign).replace("_", " ")} (the description is not "{options.mark}"). Choose another '
            "schedule_name."
        )


def _plan_any_schedule(session: Session, name: str, template: int, start: str, interval: float, effect: str) -> Result:
    earlier = session.client.first("schedules", name=name, unified_job_template=template)
    # The start time is fixed, because otherwise every run of the role would report a change.
    rule = f"DTSTART:20260101T{start}Z RRULE:FREQ=MINUTELY;INTERVAL={int(interval // 60)}"
    is_enabled = earlier.get("enabled", True)
    if not is_enabled:
        session.notices.append(
            f'the schedule "{name}" was turned off in AWX, and stays off. {effect} until you turn it on at '
            f"{session.link(f'templates/job_template/{template}/schedules')}."
        )
    differs = not session.options.owns(earlier) or earlier["rrule"] != rule
    return {"id": earlier.get("id", ""), "rule": rule, "is_enabled": is_enabled, "differs": differs}


def _needs_organization(options: AwxOptions, organization: AwxObject | None, galaxy: list[str]) -> bool:
    if not organization:
        return True
    if options.owns(organization):
        return sorted(galaxy) != sorted(options.galaxy_credentials)
    if options.galaxy_credentials and not galaxy:
        raise PluginError(
            f"schedule_awx_organization: {options.organization} was not created by this role and has no Galaxy "
            "credential, so AWX would silently ignore the project's collections/requirements.yml. Add a Galaxy "
            "credential in AWX, or set schedule_awx_galaxy_credentials to [] if the image contains all collections."
        )
    return False


def _needs_inventory(session: Session, inventory: AwxObject | None, groups: list[str] | None) -> bool:
    """Return True if the inventory is missing, or has other instance groups. They apply to its jobs and its updates."""
    if not inventory or groups is None:
        return not inventory
    earlier = session.client.all(f"inventories/{inventory['id']}/instance_groups")
    is_same = [is_named(one, groups) for one in earlier] == [True] * len(groups)
    return not is_same or inventory["prevent_instance_group_fallback"] != bool(groups)


def _needs_image(options: AwxOptions, found: Mapping[str, AwxObject]) -> bool:
    if options.image_credential is not None or not {"organization", "execution_environment"} <= found.keys():
        return True
    wanted = {"image": options.image, "pull": options.image_pull, "organization": found["organization"]["id"]}
    return not wanted.items() <= found["execution_environment"].items()
