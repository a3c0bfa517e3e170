# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a cluster file's plain-text secrets out of the inventory, because inventories get printed and exported."""

import os
from collections.abc import Callable, Mapping
from typing import Any

from ansible.errors import AnsibleError
from ansible.template import trust_as_template

from ...module_utils._config.argument_spec import TOPOLOGY_SPEC
from ...module_utils._config.secret_options import find_secret_options
from ...module_utils._config.sources import EXTRA_SOURCES
from .raw_text import value_in_text

# The path and the name are variables, not literals in the template, so that they are never evaluated.
_READ_FROM_FILE = (
    "lookup('ansible.builtin.file', topology_file) | selfheal.cluster.value_in_text(inventory_hostname, %r, %r)"
)


def hide_secrets(options: Mapping[str, Any], is_template: Callable[[Any], bool]) -> dict[str, Any]:
    """Return a topology's options, with each plain-text secret replaced by a template that reads it from the file."""
    result = dict(options)
    for (option, key, *entry), value in find_secret_options(TOPOLOGY_SPEC, options):
        if isinstance(value, (str, int, float)) and not is_template(value):
            if option == EXTRA_SOURCES:
                result[option] = _hide_secret_of_source(result[option], int(key), entry[-1])
                continue
            hidden: Any = trust_as_template(_template(option, key))
            if entry:  # of a dictionary of secrets. The position keeps the user's key out of the template
                hidden = {
                    name: trust_as_template(f"{{{{ (({_READ_FROM_FILE % (option, key)}) | dict2items)[{n}].value }}}}")
                    if [str(name)] == entry
                    else one
                    for n, (name, one) in enumerate(result[option][key].items())
                }
            result[option] = {**result[option], key: hidden}
    return result


def _hide_secret_of_source(sources: list[Any], index: int, key: str) -> list[Any]:
    hidden = trust_as_template(f"{{{{ ({_READ_FROM_FILE % (EXTRA_SOURCES, index)}).config.{key} }}}}")
    return [{**one, "config": {**one["config"], key: hidden}} if n == index else one for n, one in enumerate(sources)]


def with_secrets_read(variable: str, value: Any, variables: Mapping[str, Any], loader: Any) -> Any:
    """Return a variable's value with its hidden secrets read, so that Ansible need not compile their templates.

    If the file cannot be read, the templates stay, and Ansible reports the cause.
    """
    path, option = variables.get("topology_file"), variable.removeprefix("topology_")
    if not (isinstance(value, dict) and isinstance(path, str) and os.path.isabs(path)):
        return value
    keys = [key for key, one in value.items() if isinstance(one, str) and one == _template(option, key)]
    if not keys:
        return value
    try:
        text = str(loader.get_text_file_contents(path)).rstrip()
        return {**value, **{key: value_in_text(text, variables["inventory_hostname"], option, key) for key in keys}}
    except AnsibleError, LookupError, TypeError:
        return value


def _template(option: str, key: str) -> str:
    return f"{{{{ {_READ_FROM_FILE % (option, key)} }}}}"
