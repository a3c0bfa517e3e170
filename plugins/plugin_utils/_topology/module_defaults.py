# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes ``module_defaults`` work as in any collection, although this one's modules take different options."""

from collections.abc import Collection, Mapping
from contextlib import suppress
from typing import Any

from ansible.errors import AnsibleValueOmittedError
from ansible.template import Templar

from ...module_utils._config.argument_spec import TOPOLOGY_SPEC
from .._inventory.cluster_file import MERGED_VARIABLES
from .layers import merge_by_key

_GROUP = "group/selfheal.cluster.cluster"
OPTIONS_OF_GROUP = frozenset(
    {
        *TOPOLOGY_SPEC,
        *("attempt", "clear_holds", "driver_override", "duration", "events_file", "expires_after", "fail_on", "for"),
        *("force", "full", "interval", "leader_first", "lock_timeout", "max_rounds", "memory_settle"),
        *("node", "policy_override", "remove", "src", "state", "take_over", "unit", "wait_timeout", "watch", "why"),
        *("expect_restart", "will_return"),
    }
)
"""The options that users can give to any module of the action group."""


def read_module_defaults(task: Any, templar: Templar, module: str) -> dict[str, Any]:
    """Return the arguments that Ansible would give to a module which this task calls in its stead."""
    written = {option: value for one in _list_defaults(task, templar, module) for option, value in one.items()}
    return dict(templar.template(written)) if written else {}


def with_module_defaults(
    given: Mapping[str, Any], task: Any, templar: Templar, module: str, spec: Collection[str]
) -> dict[str, Any]:
    """Return the task's arguments, without those defaults of the action group that only other modules take.

    ``policy`` and ``driver_config`` get the keys of all defaults, which Ansible has replaced as a whole.
    """
    defaults = _list_defaults(task, templar, module)
    arguments = dict(given)
    for option, value in given.items():
        written = [one[option] for one in defaults if option in one]
        if option in spec and written and f"topology_{option}" in MERGED_VARIABLES:
            arguments[option] = merge_by_key([*written, value], option == "policy", templar.template)
        elif option not in spec and option in OPTIONS_OF_GROUP and written:
            with suppress(AnsibleValueOmittedError):
                if templar.template(written[-1]) == value:
                    del arguments[option]
    return arguments


def _list_defaults(task: Any, templar: Templar, module: str) -> list[Mapping[str, Any]]:
    found = [one[key] for key in (_GROUP, module) for one in task.module_defaults or () if key in one]
    return [one if isinstance(one, Mapping) else templar.template(one) for one in found]
