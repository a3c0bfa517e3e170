# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What each step of the role works with: the options, AWX, and the schedule's objects."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any

import yaml

from ..._inventory.source_options import PluginError
from .client import PAGE_SIZE, AwxClient, AwxObject
from .options import AwxOptions

type Result = dict[str, Any]
"""What a step returns to the role's tasks."""

OPERATION_KINDS = {
    "remove": "workflow_job_templates",
    **dict.fromkeys(("preview_removals", "pause", "rolling", "status", "clear_holds"), "job_templates"),
    "make_current": "job_templates",  # only found and deleted
    **dict.fromkeys(("trial", "alert"), "job_templates"),
    "alert_inventory": "inventories",
}
"""The API's path for each optional part of a schedule."""


@dataclass
class Session:
    """One step's view of AWX.

    ``ids``: the ID of each object that the role has found or created so far. Check mode creates none.
    ``is_trial``: whether ``ids`` are those of the trial's objects.
    ``output``, ``notices``, ``warnings``: the lines of a job's output, and the messages, to show to the user.
    """

    options: AwxOptions
    client: AwxClient
    ids: Mapping[str, int] = field(default_factory=dict)
    check_mode: bool = False
    is_trial: bool = False
    output: list[str] = field(default_factory=list)
    notices: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)

    @cached_property
    def is_superuser(self) -> bool:
        """Whether the user is a system administrator."""
        return bool(self.client.first("me")["is_superuser"])

    def link(self, page: str) -> str:
        """Return the address of a page of the web interface."""
        return f"{self.options.login.server}/#/{page}"

    def list_own(self, kind: str, of_trials: bool = False) -> list[AwxObject]:
        """Return the objects of one kind that the role created for trials, or else for the schedule."""
        own = self.client.all(kind, page_size=PAGE_SIZE, description=self.options.mark)
        return [one for one in own if one["name"].startswith(self.options.trial_prefix) == of_trials]

    def find_named(self) -> dict[str, AwxObject]:
        """Return the objects that have the names of the schedule's parts. They may belong to someone else."""
        options, inside = self.options, {"organization__name": self.options.organization}
        queries = {
            "organization": ("organizations", options.organization, {}),
            "execution_environment": ("execution_environments", options.name, {}),
            "credential_type": ("credential_types", options.credential_type_name, {}),
            "credential": ("credentials", options.name, inside),
            "vault_credential": ("credentials", options.name_of("vault"), inside),
            "project": ("projects", options.name_of("project"), inside),
            "inventory": ("inventories", options.name, inside),
            "job_template": ("job_templates", options.name, inside),
            **{part: (kind, options.name_of(part), inside) for part, kind in OPERATION_KINDS.items()},
        }
        found = {part: self.client.first(kind, name=name, **where) for part, (kind, name, where) in queries.items()}
        return {part: item for part, item in found.items() if item}


def parse_variables(item: Mapping[str, Any], key: str) -> dict[str, Any]:
    """Return a field that holds variables, which AWX stores as JSON or YAML text.

    :raises PluginError: the text is not plain YAML.
    """
    try:
        variables = yaml.safe_load(item.get(key) or "")
    except yaml.YAMLError:
        raise PluginError(f'the field {key} of "{item["name"]}" is not plain YAML. Correct it in AWX.') from None
    return variables if isinstance(variables, dict) else {}


def brief(item: Mapping[str, Any], *keys: str) -> dict[str, str]:
    """Return an object's ID and name, and these other fields, as the strings that the modules take."""
    return {key: str(item[key]) for key in ("id", "name", *keys)}
