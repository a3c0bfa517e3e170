# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prints the diff of a check that predicts no change. Ansible prints a diff only for a changed task."""

from collections.abc import Mapping
from typing import Any

from ansible import constants as C
from ansible.playbook.task import Task
from ansible.utils.display import Display

from ...module_utils._io.text import make_printable


def print_unchanged_diff(task: Task, result: Mapping[str, Any]) -> None:
    """Print the nodes whose removal has to wait, if the task runs with ``--check --diff``."""
    diff = result.get("diff")
    if not (diff and task.diff and task.check_mode) or task.no_log or result.get("changed"):
        return
    before = set(diff["before"].splitlines())
    for line in diff["after"].splitlines():
        if line not in before:
            name, _separator, message = line.partition(": leaving: ")
            text = message if message.startswith(f"{name} ") else line
            Display().display(make_printable(f"{diff['after_header']}: {text}"), color=C.COLOR_DIFF_LINES)
