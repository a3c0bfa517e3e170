# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells the notification templates that the role attached from those that a user did, and reports what it detaches."""

from collections.abc import Mapping, Sequence

from .client import PAGE_SIZE, AwxObject
from .session import OPERATION_KINDS, Session, parse_variables

RECORD_VARIABLE = "__schedule_awx_notify"
"""The extra variable of the schedule's template that records ``schedule_awx_notify`` for the next run of the role."""
_GET_ORIGINALS = {"job_template": ("error",), "rolling": ("error",), "remove": ("error", "approvals")}
# The preview also fails if there is nothing to remove, so its workflow reports the real failures.
_GET_COPIES = {"preview_removals": ("success",), "alert": ("error",)}
_LOGIN_KINDS = ("ssh", "net", "kubernetes_bearer_token")


def plan_attachments(session: Session, found: Mapping[str, AwxObject]) -> dict[str, dict[str, list[str]]]:
    """Return the notification templates by part and event: the listed ones, and the IDs of those that a user attached.

    The role's copies are not included, because they may not exist yet.
    """
    options = session.options
    record = parse_variables(found.get("job_template", {}), "extra_vars").get(RECORD_VARIABLE, ())
    planned: dict[str, dict[str, list[str]]] = {}
    for part, events in (_GET_ORIGINALS | _GET_COPIES).items():
        if part not in ("job_template", *options.operations, *options.templates):
            continue
        by_role = [*options.notify, *record] if part in _GET_ORIGINALS else []
        is_silent = part in _GET_COPIES or (part == "job_template" and options.alert_credential)
        planned[part] = {event: [] if is_silent else list(options.notify) for event in events}
        for event, wanted in planned[part].items():
            for one in _read_attached(session, found, part, event):
                if not is_named(one, by_role):
                    wanted.append(str(one["id"]))
                elif not is_named(one, wanted):
                    session.notices.append(
                        f'detaching the notification template "{one["name"]}" from "{found[part]["name"]}".'
                    )
    return planned


def report_detached_credentials(session: Session, found: Mapping[str, AwxObject]) -> None:
    """Name the credentials that a template loses. They cannot be kept, because a job may have only one of a type."""
    options = session.options
    for part in (part for part in ("job_template", *options.templates) if part in found):
        listed = list_credentials(session, part)
        for one in found[part]["summary_fields"].get("credentials", ()):
            if not options.owns(one) and not is_named(one, listed):
                is_withheld = is_named(one, options.credentials)
                cause = "alert jobs do not need it" if is_withheld else f"{_credential_option(part)} does not list it"
                session.notices.append(
                    f'detaching the credential "{one["name"]}" from "{found[part]["name"]}", because {cause}.'
                )


def list_credentials(session: Session, part: str) -> list[str]:
    """Return the user's credentials that a template gets.

    An alert job logs in to no host and no cluster. It keeps the other kinds, which Ansible may need to decrypt the
    project's ``group_vars``.
    """
    shared = list(session.options.credentials)
    if part == "alert" and shared:
        logins = [one for one in session.client.all("credentials", page_size=PAGE_SIZE) if one["kind"] in _LOGIN_KINDS]
        shared = [name for name in shared if not _is_login(name, logins)]
    return shared + session.options.own_credentials_of(part)


def _is_login(name: str, logins: Sequence[AwxObject]) -> bool:
    """Return True if the name is a login's. A named URL has the kind, since two types may use the same name."""
    if "++" in name:
        return any(f"+{kind}++" in name.partition("++")[2] for kind in ("ssh", "net", "kubernetes"))
    return any(is_named(one, [name]) for one in logins)


def is_named(item: AwxObject, names: Sequence[str]) -> bool:
    """Return True if the list has the object's name, ID or named URL. The modules accept all three."""
    return any(name in (item["name"], str(item["id"])) or name.startswith(f"{item['name']}++") for name in names)


def _credential_option(part: str) -> str:
    return "schedule_awx_rolling_credentials" if part == "rolling" else "schedule_awx_credentials"


def _read_attached(session: Session, found: Mapping[str, AwxObject], part: str, event: str) -> list[AwxObject]:
    if part not in found:
        return []
    path = f"{OPERATION_KINDS.get(part, 'job_templates')}/{found[part]['id']}/notification_templates_{event}"
    return [one for one in session.client.all(path) if not session.options.owns(one)]
