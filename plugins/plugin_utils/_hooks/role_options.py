# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and validates the options that the role ``converge`` handles itself: hooks, and user-supplied task files."""

import math
import os
from collections.abc import Callable, Iterator, Mapping
from itertools import chain
from typing import Any

from ansible.errors import AnsibleUndefinedVariable, AnsibleValueOmittedError
from ansible.module_utils.datatag import native_type_name

from ...module_utils._config.values import parse_duration, total_loop_duration_seconds
from ...module_utils._model.errors import OptionError
from ...module_utils._reconcile.event_delivery import DEFAULT_TIMEOUT
from ...module_utils._state.places.location import turns_state_off
from .._inventory.cluster_file import TASK_FILE_OPTIONS
from .._report.trial import TRIAL_VARIABLE
from .located_events import HOOKS
lazy from .hook import Hook

_DRIVER_OPTIONS = ("driver", "driver_config", "connect", "disconnect", "list_nodes")
_TASK_FILES = "list_nodes_tasks, connect_tasks and disconnect_tasks"
_START_TIMEOUT, _MAX_ROUNDS = 30, 5


class RoleOptions:
    """The hook and task-file options of one topology, read from its host's variables.

    :param resolve: returns the templated value of a variable.
    """

    def __init__(self, variables: Mapping[str, Any], resolve: Callable[[str], Any]) -> None:
        self._variables = variables
        self._resolve = resolve
        named = ((option, self._option_value(option)) for option in ("on_event", *HOOKS.values(), *TASK_FILE_OPTIONS))
        self._files = {option: file for option, file in named if file}
        self.has_task_files = any(option in self._files for option in TASK_FILE_OPTIONS)
        self.has_hooks = not self._files.keys() <= {*TASK_FILE_OPTIONS}
        self.waits = self._option_value("wait_timeout") is not None
        self.loops = total_loop_duration_seconds(self._option_value("duration")) > 0

    def event_hook(self) -> Hook | None:
        """Return the hook ``on_event``, if the topology has one and its options are valid."""
        path = dict(self.task_files()).get("on_event") if "on_event" in self._files else None
        if not (path and os.path.isfile(path)) or any(self._event_hook_problems()):
            return None
        return Hook(str(self._variables["inventory_hostname"]), path, self._event_timeout())

    def has_hook_for_events(self, result: Mapping[str, Any], is_delivered: bool) -> bool:
        """Return True if a hook has to run. ``is_delivered``: whether a loop has run ``on_event`` itself."""
        if not is_delivered and result.get("waiting_events", True) and self.event_hook():
            return True
        event_names = {event["event"] for event in result.get("events", ())}
        event_names |= {refusal["reason"] for refusal in result.get("refused", ())}
        return any(HOOKS[name] in self._files for name in event_names & HOOKS.keys())

    def describe_invalid_options(self, needs_fork: bool) -> str | None:
        """Return one message that lists all invalid options, or None.

        :param needs_fork: whether the topology runs as its own Ansible task. A reconciliation loop then occupies one of
            Ansible's forks until it ends.
        """
        checks = self._missing_files(), self._option_conflicts(), self._bad_durations(), self._loop_problems(needs_fork)
        problems = "; ".join(chain(*checks, self._event_hook_problems()))
        name = self._option_value("name") or self._variables["inventory_hostname"]
        return f"topology {str(name)!r}: {problems}" if problems else None

    def task_files(self) -> Iterator[tuple[str, str]]:
        """Yield the option and the path of each hook and task file."""
        directory = self._option_value("directory") or self._variables["playbook_dir"]
        for option, file in self._files.items():
            if isinstance(file, str):
                yield option, os.path.join(directory, os.path.expanduser(file))

    def describe_limits(self) -> dict[str, int | float]:
        """Return the options that the role's tasks need. Call this only if all options are valid."""
        start, rounds = self._option_value("start_timeout"), str(self._option_value("max_rounds"))
        return {
            "event_timeout": math.ceil(self._event_timeout()),
            "start_timeout": parse_duration("start_timeout", _START_TIMEOUT if start in (None, "") else start),
            "max_rounds": int(rounds) if rounds.isdecimal() else _MAX_ROUNDS,
        }

    def _missing_files(self) -> Iterator[str]:
        for option, file in self._files.items():
            if not isinstance(file, str):
                yield f"{option}: must be the path of one task file, but is of type {native_type_name(file)}"
        for option, path in self.task_files():
            if "://" in path:  # a webhook's URL is a secret
                yield f"{option}: must be the path of a task file, but is a URL. Call the URL in that file's tasks"
            elif not os.path.isfile(path):
                yield f"{option}: the file {path} does not exist"

    def _option_conflicts(self) -> Iterator[str]:
        if not self.has_task_files:
            if "topology_facts" in self._variables:
                yield f"facts: applies only with {_TASK_FILES}, not with a driver"
            return
        task_options = [option for option in TASK_FILE_OPTIONS if option in self._files]
        if missing := [option for option in TASK_FILE_OPTIONS if option not in task_options]:
            yield f"{' and '.join(missing)}: is required together with {' and '.join(task_options)}"
        if driver_options := [option for option in _DRIVER_OPTIONS if f"topology_{option}" in self._variables]:
            yield f"{', '.join(driver_options)}: cannot be combined with {_TASK_FILES}, which replace the driver"
        if "topology_events_file" in self._variables:
            yield f"events_file: cannot be combined with {_TASK_FILES}, which cannot run as a loop"
        if self.waits:
            yield f"wait_timeout: cannot be combined with {_TASK_FILES}"
        if "topology_lock_timeout" in self._variables:
            yield (
                f"lock_timeout: cannot be combined with {_TASK_FILES}. A run with task files does not wait"
                " for the lock, and ends without changes if another run holds it"
            )

    def _bad_durations(self) -> Iterator[str]:
        for option in ("duration", "start_timeout"):
            try:
                parse_duration(option, self._option_value(option) or 0)
            except OptionError as error:
                yield str(error)

    def _event_timeout(self) -> float:
        given = self._option_value("event_timeout")
        return parse_duration("event_timeout", DEFAULT_TIMEOUT if given in (None, "") else given, 1, 86400)

    def _event_hook_problems(self) -> Iterator[str]:
        try:
            self._event_timeout()
        except OptionError as error:
            yield str(error)
        if "on_event" in self._files:
            memory = self._option_value("memory")
            name = self._option_value("name") or self._variables["inventory_hostname"]
            is_joins_only = TRIAL_VARIABLE in self._variables and self._resolve(TRIAL_VARIABLE).get("joins_only")
            if (name == "default" or is_joins_only) if memory is None else turns_state_off(str(memory)):
                yield "on_event: needs stored state for its events. Set memory to a directory or kubernetes://NAMESPACE"

    def _loop_problems(self, needs_fork: bool) -> Iterator[str]:
        if not self.loops:
            return
        advice = "Remove duration and run the playbook periodically, for example with selfheal.cluster.schedule"
        if self.has_task_files:
            yield f"duration: cannot be combined with {_TASK_FILES}. {advice}"
        if "on_awaiting_start" in self._files:
            yield f"on_awaiting_start: cannot be combined with duration. {advice}"
        if needs_fork:
            hosts, forks = len(self._variables["ansible_play_hosts_all"]), self._variables["ansible_forks"]
            if forks < hosts:
                yield (
                    f"duration: the play has {hosts} hosts but only {forks} forks. Each loop occupies a fork, so some"
                    f" topologies would not start until other loops end. Run with --forks {hosts}"
                )

    def _option_value(self, option: str) -> Any:
        """Return the value of ``topology_<option>``, or None if it is unset or undefined."""
        try:
            return self._resolve(f"topology_{option}") if f"topology_{option}" in self._variables else None
        except AnsibleUndefinedVariable, AnsibleValueOmittedError:
            return None
