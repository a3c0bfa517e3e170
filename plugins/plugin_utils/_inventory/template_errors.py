# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explains why a template of a cluster file failed, with the option and its line."""

import os
import re
from collections.abc import Mapping
from typing import Any

from .cluster_file import VARS_FROM
from .problems import InventoryProblems
from .source_options import PluginError, TopologyError

UNDEFINED = re.compile(r"'(\w+)' is undefined")


def explain_template_error(error: Exception, topology: str, option: str, path: Any, template: Any) -> str | None:
    """Return the message for an undefined variable, a missing cluster file or a failure of ``vars_from``, or else None.

    :param path: the cluster file, if the topology has one.
    :param template: the option's value, with its templates unresolved.
    """
    cause: BaseException | None = error
    while cause:  # Ansible wraps the error of the lookup topology_value
        if isinstance(cause, TopologyError):
            return str(cause)
        cause = cause.__cause__
    if path and str(path) in str(error) and not os.path.exists(path):
        return (
            f"topology {str(topology)!r}: {option} needs the cluster file {path}, which this run lacks. A topology "
            f"with {VARS_FROM} or a secret in plain text reads its file in each run. Use the project that has the "
            "file, or give the secret with Ansible Vault or a lookup"
        )
    problem = describe_undefined_variable(error, {option: template}) if path else None
    if not problem:
        return None
    return f"topology {str(topology)!r}: {InventoryProblems(str(path)).format_with_location(problem, topology)}"


def describe_undefined_variable(error: Exception, options: Mapping[str, Any]) -> PluginError | None:
    """Return an error that names the option which uses an undefined variable, or None if no option uses one."""
    undefined = UNDEFINED.search(str(error))
    keys = undefined and _find_use(undefined[1], options)
    if not (undefined and keys):
        return None
    option = ".".join(keys)
    return PluginError(
        f"{option}: {undefined[0]}. If it is a variable of a group in your inventory, pass that inventory too. For a "
        f"group other than all, also add {VARS_FROM}: GROUP to the topology",
        option,
    )


def _find_use(variable: str, options: Mapping[str, Any]) -> list[str]:
    """Return the keys that lead to the first template with this variable."""
    for key, value in options.items():
        if isinstance(value, Mapping):
            if keys := _find_use(variable, value):
                return [str(key), *keys]
        elif isinstance(value, (str, list)) and re.search(rf"\{{[{{%].*\b{variable}\b", str(value), re.DOTALL):
            return [str(key)]
    return []
