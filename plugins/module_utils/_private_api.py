# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every use of a private ansible-core name. Each function has a fallback for a release that lacks the name."""

from __future__ import annotations

from contextlib import suppress
from typing import Any


def module_verbosity(module: Any) -> int:
    """Return the number of ``-v`` options that an AnsibleModule was run with. Fallback: 0, and so no debug log."""
    return int(getattr(module, "_verbosity", 0))


def inventory_host(hostvars: Any, name: str) -> Any:
    """Return the inventory's Host object. Fallback: None, and the topology runs as an ordinary task."""
    inventory = getattr(hostvars, "_inventory", None)
    return inventory.get_host(name) if inventory else None


def hide_task_source(task: Any) -> None:
    """Keep Ansible from quoting the lines of a failed task. Fallback: the lines are printed."""
    task._ds = None


def print_only_warnings(callback: Any, result: Any) -> bool:
    """Print only the warnings of a result, unless its task prints something itself, as ``debug`` does.

    :returns: False if the caller has to print the result in the normal way, which is also the fallback.
    """
    with suppress(AttributeError):
        if not callback._run_is_verbose(result):
            callback._handle_warnings_and_exception(result)
            return True
    return False
