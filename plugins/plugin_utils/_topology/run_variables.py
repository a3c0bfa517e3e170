# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the variables that change one run of a topology, such as ``converge_remove``."""

import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any

import yaml
from ansible.errors import AnsibleError
from ansible.module_utils.common.validation import check_type_list

from ...module_utils._config.values import split_list_items
from ...module_utils._model.names import abbreviate_names
from ...module_utils._model.suggestions import did_you_mean

REMOVE = "converge_remove"
RUN_VARIABLES = {
    option: f"converge_{option}" for option in ("remove", "policy_override", "driver_override", "clear_holds")
}
"""The variable for each module option that a cluster file cannot set."""
_STRUCTURED_TEXT = re.compile(r"""\s*(\[\s*["']|\{|[\w.-]+:\s)""")
ALSO_FAIL_ON = "converge_also_fail_on"
"""The values to add to every topology's ``fail_on``."""
DEFAULT_MEMORY = "converge_default_memory"
"""The value of ``memory`` for topologies that do not set it."""
CHANGING_ONE_RUN = (*RUN_VARIABLES.values(), ALSO_FAIL_ON, DEFAULT_MEMORY)


def names_to_remove(host: str, hosts: Sequence[str], value: Any) -> Any:
    """Return the part of ``converge_remove`` that applies to one of these topologies.

    :raises AnsibleError: a key names an unknown topology, or a list could apply to several topologies.
    """
    if isinstance(value, Mapping):
        for name, names in value.items():
            if names and name not in hosts:
                raise AnsibleError(f"{REMOVE}: {name!r} is not a topology of this play{did_you_mean(str(name), hosts)}")
        return value.get(host) or []
    if value and len(hosts) > 1:
        raise AnsibleError(
            f"{REMOVE}: the play has {len(hosts)} topologies. Select one with --limit, or give the names by topology, "
            f"as in {{{host}: [NAME]}}"
        )
    return value or []


def assign_names(names: list[str], results: Mapping[str, Mapping[str, Any]]) -> dict[str, list[str]]:
    """Return the names in ``converge_remove`` by topology, given each topology's result of a check run with all names.

    :raises ValueError: a name belongs to no topology or to several, or a topology could not be read.
    """
    unread = [host for host, result in results.items() if not (result.get("unknown_names") or result.get("members"))]
    if unread:
        raise ValueError(
            f"{REMOVE}: the names may belong to {abbreviate_names(unread)}, which could not be read. Select one "
            "topology with --limit. Nothing was changed"
        )
    by_host: dict[str, list[str]] = {}
    for name in names:
        hosts = [host for host, one in results.items() if name not in one["unknown_names"]]
        if len(hosts) > 1:
            raise ValueError(f"{REMOVE}: {name!r} is known in {abbreviate_names(hosts)}. Select one with --limit")
        if not hosts:
            raise ValueError(f"{REMOVE}: {name!r} is not a member of any topology. Nothing was changed")
        by_host.setdefault(hosts[0], []).append(name)
    return by_host


def parse_survey_answer(value: Any) -> Any:
    """Return the dictionary or the list of quoted names in a text, as an AWX survey passes it, or else the value."""
    if isinstance(value, str) and _STRUCTURED_TEXT.match(value):
        with suppress(yaml.YAMLError):
            return yaml.safe_load(str(value))
    return value


def parse_names(value: Any) -> list[str]:
    """Return the names in a list or in a comma-separated text."""
    return split_list_items(map(str, check_type_list(value)), at_blanks=False)
