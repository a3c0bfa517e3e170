# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the hosts of a play that run the current task in step, so that none goes on before all have finished it."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible.errors import AnsibleError
from ansible.template import Templar

from ...module_utils._private_api import inventory_host


def hosts_in_step(task: Any, variables: Mapping[str, Any], templar: Templar) -> list[str] | None:
    """Return the current host, and the other hosts of its batch that are certain to run this task too.

    Return None if the hosts do not wait for each other, as with the strategy ``free``.
    """
    play, own = task.get_play(), variables["inventory_hostname"]
    if task.async_val or not str(templar.template(play.strategy)).endswith(("linear", "debug")):
        return None
    # A conditional include, or one in a loop, may select the hosts one at a time.
    if task.run_once or any(include.when or include.loop for include in _parent_includes(task)):
        return [own]

    def runs_task(name: str) -> bool:
        if not task.when:
            return True
        host = inventory_host(variables["hostvars"], name)
        if not host:
            return False
        values = task.get_variable_manager().get_vars(play=play, host=host, task=task)
        try:
            return all(map(templar.copy_with_new_env(available_variables=values).evaluate_conditional, task.when))
        except AnsibleError:
            return False

    return [own, *(name for name in variables["ansible_play_batch"] if name != own and runs_task(name))]


def _parent_includes(task: Any) -> Iterator[Any]:
    while task := task.get_first_parent_include():
        if not task.statically_loaded:
            yield task
