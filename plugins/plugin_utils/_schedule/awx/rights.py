# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks, before the role changes anything, that the AWX user may create and use what the options ask for."""

from collections.abc import Iterator, Mapping, Sequence

from ....module_utils._io.text import truncate
from ..._inventory.source_options import PluginError
from .attachments import is_named
from .client import PAGE_SIZE, AwxObject
from .session import OPERATION_KINDS, Session

_GALAXY_TYPE = "Ansible Galaxy/Automation Hub API Token"
_ALERT_TYPE = "Red Hat Ansible Automation Platform"
_ADVICE = {
    "galaxy_credentials": "List another one, or set [] if the image contains all collections",
    "alert_credential": "Create it with the URL of AWX and a token that may read the schedule's jobs",
}


def check_rights(
    session: Session, found: Mapping[str, AwxObject], needs: Mapping[str, bool], has_trial_objects: bool
) -> None:
    """Fail with every missing right, and every listed object that the user cannot use.

    :param needs: whether the role must create or change each of these objects.
    :param has_trial_objects: whether the role creates each object once more, for a trial.
    """
    if has_trial_objects:
        kept = ("organization",) if session.options.has_trial else ("organization", "job_template", *OPERATION_KINDS)
        found = {part: item for part, item in found.items() if part in kept}
        needs = {**needs, "inventory": True}
    problems = [] if session.is_superuser else list(_find_missing_rights(session, found, needs))
    if problems := [*problems, *_find_unusable_objects(session, found, needs)]:
        raise PluginError(f"{'. '.join(problems)}. Nothing was changed.")


def _find_missing_rights(session: Session, found: Mapping[str, AwxObject], needs: Mapping[str, bool]) -> Iterator[str]:
    options = session.options

    def list_organizations(role: str) -> list[str]:
        return [one["name"] for one in session.client.all("organizations", page_size=PAGE_SIZE, role_level=role)]

    # A user may have these roles without being the organization's admin.
    roles = [f"{part}_admin_role" for part in ("execution_environment", "project", "inventory") if part not in found]
    roles += ["credential_admin_role"] if options.has_vault and "vault_credential" not in found else []
    roles += ["admin_role"] if needs["organization"] else []
    if any(options.organization not in list_organizations(role) for role in roles):
        own = truncate(", ".join(list_organizations("admin_role")), 200)
        yield (
            f'schedule_awx_organization: the AWX user is not an admin of an organization "{options.organization}", and '
            "only a system administrator may create one. "
            + (f"Set this option to one of yours: {own}" if own else "Ask for the role Admin in an organization")
        )
    if options.file_secrets and needs["credential_type"]:
        yield (
            f"schedule_secrets: {', '.join(options.file_secrets)}: only a system administrator may create the "
            "credential type for these secrets. Encrypt them in the cluster file with ansible-vault encrypt_string, "
            "and keep only ANSIBLE_VAULT_PASSWORD in schedule_secrets"
        )


def _find_unusable_objects(
    session: Session, found: Mapping[str, AwxObject], needs: Mapping[str, bool]
) -> Iterator[str]:
    options = session.options
    # What an administrator has attached can stay, even if this user could not attach it.
    attached = {one["id"] for item in found.values() for one in item["summary_fields"].get("credentials", ())}
    attached |= {item.get("credential") for item in found.values()}

    def check(option: str, noun: str, names: Sequence[str], must_use: bool = True, of_type: str = "") -> Iterator[str]:
        if not any(names):
            return
        kind, query = f"{noun.replace(' ', '_')}s", {"credential_type__name": of_type} if of_type else {}
        visible = usable = session.client.all(kind, page_size=PAGE_SIZE, **query)
        if must_use and not session.is_superuser:
            usable = session.client.all(kind, page_size=PAGE_SIZE, role_level="use_role", **query)
            usable += [one for one in visible if kind == "credentials" and one["id"] in attached]
        for name in names:
            if not any(is_named(one, [name]) for one in visible):
                yield (
                    f'schedule_awx_{option}: AWX has no {noun} "{name}"{f" of the type {of_type}" * bool(of_type)} '
                    f"that this user can see. {_ADVICE.get(option, 'Correct the name, or ask for access')}"
                )
            elif not any(is_named(one, [name]) for one in usable):
                yield f'schedule_awx_{option}: the AWX user may not use the {noun} "{name}". Ask for the role Use on it'

    if needs["organization"] and (session.is_superuser or options.owns(found.get("organization", {}))):
        yield from check("galaxy_credentials", "credential", options.galaxy_credentials, False, _GALAXY_TYPE)
    yield from check("credentials", "credential", options.credentials)
    yield from check("rolling_credentials", "credential", options.rolling_credentials)
    yield from check("project_credential", "credential", [options.project_credential])
    yield from check("image_credential", "credential", [options.image_credential or ""])
    yield from check("alert_credential", "credential", [options.alert_credential], of_type=_ALERT_TYPE)
    yield from check("notify", "notification template", options.notify, must_use=False)
    if needs["inventory"] or needs["alert_inventory"]:
        yield from check("instance_group", "instance group", [options.instance_group or ""])
