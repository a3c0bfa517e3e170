# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a module's command in Ansible's own process, where that makes no difference except in time.

Packing a module, starting a Python and compiling the module there takes more than a second; the command itself takes a
tenth of that. The process of an action plugin exists already, forked for this one task.
"""

from __future__ import annotations

import gc
import json
import os
import shutil
import signal
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import chdir, contextmanager, redirect_stderr, redirect_stdout, suppress
from datetime import date
from functools import cache, partial
from typing import Any

from ansible import constants as C
from ansible.errors import AnsibleValueOmittedError
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.module_utils.datatag import native_type_name
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display
from ansible_collections.selfheal.cluster.plugins.module_utils._module import Command, Request, execute, hints_for
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.signals import SIGNALS
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.client_files import remove_files
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.interruption import is_over, run_under_way
from ansible_collections.selfheal.cluster.plugins.plugin_utils._execution.parent import (
    ending_with_parent,
    module_ending_alone,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.discovery import secrets_in
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.variables import OWN, check_variables

_ROLE = "selfheal.cluster.converge"
_READABLE = 6
"""The characters from which on a secret is hardly ever a part of other words."""


class InProcess(ActionBase):
    """``command`` is the command of ``module``."""

    _supports_async = True
    module: str
    command: Command

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        super().run(tmp, task_vars)
        variables = task_vars or {}
        problem = self._is_unusable(variables) or self._misspelt(variables)
        if problem:
            return {"failed": True, "msg": problem}
        self._task.args = self._with_those_of_the_topology(variables)
        for warning in short_secrets(self.command.spec, self._task.args):
            Display().warning(warning)
        return self.run_module({}, variables)

    def run_module(self, added: Mapping[str, Any], task_vars: dict[str, Any]) -> dict[str, Any]:
        """
        :param added: arguments on top of the task's.
        :returns: the module's result.
        """
        arguments = {**self._task.args, **added}
        with ending_with_parent(), run_under_way():
            if is_over():
                topology = arguments.get("topology") or "default"
                return {"failed": True, "msg": f"topology {topology!r}: interrupted before it began"}
            request = self._request(arguments) if self._is_the_same_here(task_vars) else None
            if request:
                with isolated(), chdir(self._loader.get_basedir()):
                    return result_of(self.command, request)
            with module_ending_alone():
                return self._execute_module(
                    self.module, arguments, task_vars=task_vars, wrap_async=bool(self._task.async_val)
                )

    @property
    def is_local(self) -> bool:
        """Whether the module would run as a child of this process, as the same user."""
        return self._connection.transport == "local" and self._connection.become is None and not self._task.async_val

    def _with_those_of_the_topology(self, task_vars: Mapping[str, Any]) -> dict[str, Any]:
        """The arguments, and those that the variables of a host give that stands for a topology.

        An argument of the task replaces the variable whole. The role leaves all to the variables: what else its tasks
        have comes from the ``module_defaults`` of the user's play.
        """
        given = dict(self._task.args)
        host = task_vars.get("inventory_hostname", "")

        def value_of(name: str) -> Any:
            return self._templar.template(task_vars[name])

        if self._is_of_the_role():
            return {**given, **given_by(host, task_vars, self.command.spec, value_of)}
        if "strategy" in given or not ("topology_strategy" in task_vars or self._is_topology(task_vars)):
            return given
        return {**given_by(host, task_vars, [key for key in self.command.spec if key not in given], value_of), **given}

    def _is_unusable(self, task_vars: Mapping[str, Any]) -> str | None:
        """Why the topology of this host cannot be used, if the inventory found that out. A task with a strategy of its
        own is not about it."""
        has_its_own = self._task.args.get("strategy") and not self._is_of_the_role()
        return None if has_its_own else task_vars.get("topology_problem")

    def _misspelt(self, task_vars: Mapping[str, Any]) -> str | None:
        """The problem with misspelt variables, if there is one. It is checked here, where the names of all variables
        are at hand: a task for it would take time for each of a hundred topologies."""
        if not self._is_topology(task_vars):
            return None
        subject = f"topology {self._task.args.get('topology') or task_vars['inventory_hostname']!r}"
        return check_variables(subject, task_vars, partial(self._templar.template, task_vars.get(OWN)))

    def _is_topology(self, task_vars: Mapping[str, Any]) -> bool:
        return "topologies" in task_vars.get("group_names", ()) or self._is_of_the_role()

    def _is_of_the_role(self) -> bool:
        role = self._task._role
        return bool(role and role.get_name() == _ROLE)

    def _is_the_same_here(self, task_vars: Mapping[str, Any]) -> bool:
        environment: dict[str, Any] = {}
        self._compute_environment_string(environment)
        # Ansible ends a task after ``timeout`` with an exception, from which a module in its own process is safe. And
        # macOS kills a forked process that asks it for a proxy.
        if not self.is_local or environment or self._task.timeout or sys.platform == "darwin":
            return False
        target = self._task.delegate_to
        variables = task_vars["ansible_delegated_vars"][target] if target else task_vars
        interpreter = C.config.get_config_value("INTERPRETER_PYTHON", variables=variables)
        return is_this_python(str(self._templar.template(interpreter)))

    def _request(self, arguments: Mapping[str, Any]) -> Request | None:
        """
        :returns: None where the arguments are wrong, which the module then reports.
        """
        try:
            return request_of(arguments, self.command.spec, self._task.check_mode)
        except (TypeError, ValueError):
            return None


def given_by(
    host: str, variables: Mapping[str, Any], keys: Iterable[str], value_of: Callable[[str], Any]
) -> dict[str, Any]:
    """The arguments that the variables of a topology's host give.

    :param keys: of the arguments that are looked for.
    :param value_of: returns the templated value of a variable.
    """
    arguments: dict[str, Any] = {}
    for key, name in (("topology", "topology_name"), *((key, f"topology_{key}") for key in keys)):
        with suppress(AnsibleValueOmittedError):
            if name in variables:
                arguments[key] = value_of(name)
    arguments["topology"] = arguments.get("topology") or host
    return arguments


def request_of(arguments: Mapping[str, Any], spec: Mapping[str, Any], check_mode: bool) -> Request:
    """
    :raises TypeError: an argument is nothing that a module can be given.
    :raises ValueError: the arguments are wrong.
    """
    validated = ArgumentSpecValidator(spec).validate(_as_given(arguments))
    request = Request(validated.validated_parameters, check_mode, validated._no_log_values)
    if validated.error_messages:
        problem = "; ".join(validated.error_messages) + hints_for(spec, arguments)
        raise ValueError(request.failure(problem))
    return request


def _as_given(value: Any, option: str = "") -> Any:
    """A copy as a module gets it: without Ansible's marks for templates.

    :raises TypeError: it has what no module can be given. The message names the option and the type, since the value
        may be a secret.
    """
    try:
        return json.loads(json.dumps(value, default=_as_text))
    except TypeError as error:
        if isinstance(value, Mapping):
            for key, inner in value.items():
                _as_given(inner, f"{option}.{key}" if option else key)
        raise TypeError(f"{option}: {error}") from None


def _as_text(value: Any) -> str:
    """A date, which YAML makes of what looks like one."""
    if not isinstance(value, date):
        raise TypeError(f"is of type {native_type_name(value)}, which no module can be given")
    return value.isoformat()


@cache
def is_this_python(interpreter: str) -> bool:
    """Whether that is the Python which runs here, however it is spelt. Another environment may have the same program,
    and has it in another folder."""
    found, own = shutil.which(interpreter) or "", sys.executable
    try:
        return (
            os.path.isabs(found)  # Ansible starts a relative one from another directory
            and os.path.samefile(found, own)
            and os.path.samefile(os.path.dirname(found), os.path.dirname(own))
        )
    except OSError:
        return False


def short_secrets(spec: Mapping[str, Any], arguments: Mapping[str, Any]) -> Iterator[str]:
    """A warning for each secret that makes the output hard to read. It is not masked: nobody could read it then."""
    topology = str(arguments.get("topology") or "default")
    for path, value in secrets_in(spec, arguments):
        if 0 < len(str(value)) < _READABLE:
            yield (
                f"topology {topology!r}: {'.'.join(path)} has fewer than {_READABLE} characters. "
                "Ansible masks them wherever they stand, in other words too; a longer one reads better"
            )


def result_of(command: Command, request: Request) -> dict[str, Any]:
    """Run the command.

    :returns: what the module would have returned.
    """
    done = execute(command, request)
    values, warnings = done.returned
    result: dict[str, Any] = request.masked(values)
    if warnings:
        result["warnings"] = [str(request.masked(warning)) for warning in warnings]
    if done.problem is not None:
        result.update(failed=True, msg=request.failure(done.problem))
    return result


@contextmanager
def isolated() -> Iterator[None]:
    """Isolate the command as a process of its own would: own signal handlers, output discarded, clean-up at the end."""
    # To collect garbage would go through all that Ansible has in memory, and so copy it into this fork.
    gc.freeze()
    kept = {number: signal.getsignal(number) for number in SIGNALS}
    try:
        with open(os.devnull, "w", encoding="utf-8") as null, redirect_stdout(null), redirect_stderr(null):
            yield
    finally:
        gc.unfreeze()
        remove_files()
        for number, handler in kept.items():
            signal.signal(number, handler)
