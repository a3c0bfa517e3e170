# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the tasks whose restart a rolling restart would not wait for, because it comes after the task has returned."""

import re
from collections.abc import Sequence

from ...module_utils._model.errors import OptionError
from .delegation import FoundTask

_LATE_COMMAND = re.compile(r"--no-block\b|\bshutdown\s+(-\S+\s+)*(-r|--reboot)\b|\bsystemd-run\s.*--on-")
_LATE_OPTION = re.compile(r"no_block\W+(true|yes)", re.IGNORECASE)
_NO_RESTART = re.compile(r"\b(stop(ped)?|start(ed)?|reload(ed)?)\b")
_RESTART = re.compile(r"\b(restart(ed)?|reboot|install|upgrade)\b")
_SERVICES = ("service", "systemd", "systemd_service")
_READING_METHODS = ("GET", "HEAD")
_PASSIVE = frozenset(("uri", "debug", "assert", "fail", "set_fact", "pause", "wait_for", "include_vars", "meta"))
"""The modules that report no change, and restart nothing on their own."""


def refuse_second_restart(tasks: Sequence[FoundTask]) -> None:
    """Raise ``OptionError`` if a task may restart the member before a later task schedules another restart.

    The first restart would end the wait, and the second could then stop several members together.
    """
    first = None
    for task in tasks:
        if first and _schedules_stop(task):
            raise OptionError(
                "rolling_tasks",
                f"{task.subject} returns before the member stops, and {first.subject} may restart the member earlier, "
                "so the run could not tell when the member is done. Nothing was changed. Use a task that waits, such "
                "as ansible.builtin.reboot, or a restart without no_block",
            )
        if not first and _may_restart(task):
            first = task


def has_unreported_restart(tasks: Sequence[FoundTask]) -> bool:
    """Return True if a task that reports no change is meant to restart the member.

    That is a hidden scheduled stop, or a request by ``uri``, which reports none, if no other task can restart anything.
    """
    always = [task for task in tasks if "when" not in task.keywords]
    if any(_schedules_stop(task) and task.keywords.get("changed_when") is False for task in always):
        return True
    if any("changed_when" in task.keywords or _PASSIVE.isdisjoint(_modules(task)) for task in tasks):
        return False
    return any(
        task.action == "uri" and str(task.options.get("method", "GET")).upper() not in _READING_METHODS
        for task in always
    )


def _modules(task: FoundTask) -> list[str]:
    return [str(key).rpartition(".")[2] for key in task.keywords]


def _schedules_stop(task: FoundTask) -> bool:
    if task.action == "shutdown" or (task.action in _SERVICES and _LATE_OPTION.search(str(task.options))):
        return _may_restart(task)
    return bool(_LATE_COMMAND.search(task.command)) and not _only_stops_or_starts(task.command)


def _may_restart(task: FoundTask) -> bool:
    if task.action in _SERVICES:
        return "restarted" in str(task.options) or "{{" in str(task.options.get("state"))
    return task.acts_on_its_machine and not _only_stops_or_starts(task.command)


def _only_stops_or_starts(command: str) -> bool:
    return bool(_NO_RESTART.search(command)) and not _RESTART.search(command)
