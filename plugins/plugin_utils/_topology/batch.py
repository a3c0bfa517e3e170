# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the hosts of a play that run the current task in step, so that none goes on before all have finished it."""

import fcntl
import json
from collections.abc import Callable, Iterator, Mapping
from hashlib import sha256
from pathlib import Path
from typing import Any

from ansible import constants as C
from ansible.errors import AnsibleError
from ansible.playbook.handler import Handler
from ansible.template import Templar

from ...module_utils._private_api import managers_of, task_and_parents, unique_id

_SHOWN_ONCE = ("debug_log", "deprecations", "diff", "exception", "warnings")


def hosts_in_step(task: Any, variables: Mapping[str, Any], templar: Templar) -> list[str] | None:
    """Return the current host, and the other hosts of its batch that are certain to run this task too.

    Return None if the hosts do not wait for each other, as with the strategy ``free``.
    """
    play, own = task.get_play(), variables["inventory_hostname"]
    if not waits_for_all_hosts(task, templar):
        return None
    # A conditional include, or one in a loop, may select the hosts one at a time.
    if task.run_once or any(include.when or include.loop for include in _parent_includes(task)):
        return [own]

    def runs_task(name: str) -> bool:
        if not task.when:
            return True
        host = managers_of(variables["hostvars"])[0].get_host(name)
        values = task.get_variable_manager().get_vars(play=play, host=host, task=task)
        try:
            return all(map(templar.copy_with_new_env(available_variables=values).evaluate_conditional, task.when))
        except AnsibleError:
            return False

    return [own, *(name for name in variables["ansible_play_batch"] if name != own and runs_task(name))]


def run_once_for_batch(
    task: Any, variables: Mapping[str, Any], templar: Templar, work: Any, run: Callable[[], dict[str, Any]]
) -> dict[str, Any]:
    """Call ``run`` for the first host that gets here. The batch's other hosts get its result, but report no change.

    :param work: what distinguishes one host's work from another's, such as the task's arguments.
    """
    batch = variables.get("ansible_play_batch", ())
    # Each repetition has to see what the tasks before it have done.
    repeats = isinstance(task, Handler) or task.loop or task.until or task.retries
    repeats = repeats or any(include.loop for include in _parent_includes(task))
    if len(batch) < 2 or task.run_once or repeats or not waits_for_all_hosts(task, templar):
        return run()
    place = [unique_id(one) for one in (task.get_play(), task, *task_and_parents(task))]
    key = sha256(json.dumps([place, batch, work], default=str).encode()).hexdigest()
    with Path(C.DEFAULT_LOCAL_TMP, f"{key}.result").open("a+", encoding="utf-8") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.seek(0)
        if stored := file.read():
            return {**json.loads(stored), "changed": False}
        result = run()
        file.write(json.dumps({key: result[key] for key in result.keys() - _SHOWN_ONCE}, default=str))
    return result


def waits_for_all_hosts(task: Any, templar: Templar) -> bool:
    """Return True if no host of the batch goes on before all have finished the task."""
    return not task.async_val and str(templar.template(task.get_play().strategy)).endswith(("linear", "debug"))


def _parent_includes(task: Any) -> Iterator[Any]:
    while task := task.get_first_parent_include():
        if not task.statically_loaded:
            yield task
