# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the variables of a hook between runs, and explains a variable that a run lacks."""

import hashlib
import os
import re
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError

from ...module_utils._io.run_context import read_run_context

_OF_THE_RUN = ("ansible_", "awx_", "converge_", "inventory_", "playbook_", "role_", "topology_", "tower_", "__")
"""The variables that differ between the places in which one project runs."""
_DIGITS = 4
"""A digest this short matches so many values that it does not reveal a secret."""


def identify_hook(file: str, variables: Mapping[str, Any], resolve: Callable[[str], Any]) -> str:
    """Return a digest of a task file and of the texts in the variables that it names, such as a webhook's URL."""
    text = ""
    with suppress(AnsibleError, OSError, ValueError):  # the run reports a file that cannot be read
        directory = resolve("topology_directory") if "topology_directory" in variables else None
        text = Path(directory or variables["playbook_dir"], os.path.expanduser(file)).read_text("utf-8").strip()
    named = find_named_variables(text, variables)
    parts = [text, *(f"{name}={value}" for name, value in named.items() if isinstance(value, str))]
    return hashlib.sha256("\n".join(parts).encode(errors="replace")).hexdigest()[:_DIGITS]


def find_named_variables(text: str, variables: Mapping[str, Any]) -> dict[str, Any]:
    """Return the user's variables that a text's templates name. None is evaluated, because a lookup could be slow."""
    found: dict[str, Any] = {}
    texts = [text]
    for one in texts:  # the list grows, because a value may name further variables
        templates = " ".join(re.findall(r"{[{%].*?[%}]}", one, re.DOTALL))
        for name in sorted(set(re.findall(r"(?<![.\w])\w+", templates)) - found.keys()):
            if name in variables and not name.startswith(_OF_THE_RUN):
                found[name] = variables[name]
                texts += [found[name]] if isinstance(found[name], str) else []
    return found


def name_place_for_inventory(options: str = "-i inventory") -> str:
    """Return where the user of this run adds an inventory."""
    if (context := read_run_context()).awx:
        return "schedule_awx_inventories, or as a source of the job's inventory"
    return "schedule_inventories" if context.schedule else f"the command: {options}"


def explain_undefined_variable(error: str) -> str:
    """Return the cause and the remedy if Ansible's error is about an undefined variable. They quote no value."""
    if not (found := re.search(r"'\w+' is undefined", error)):
        return ""
    return (
        f"{found[0]}. If your inventory's group_vars/all define it, add that inventory to {name_place_for_inventory()}"
    )
