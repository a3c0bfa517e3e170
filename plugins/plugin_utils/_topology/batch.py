# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the hosts of a play that run the current task in step, so that none goes on before all have finished it."""

import fcntl
import json
from collections.abc import Callable, Generator, Iterator, Mapping
from contextlib import contextmanager
from hashlib import sha256
from pathlib import Path
from typing import Any

from ansible import constants as C
from ansible.errors import AnsibleError
from ansible.playbook.handler import Handler
from ansible.template import Templar

from ...module_utils._private_api import managers_of, task_and_parents, unique_id
from .._inventory.machines import discovered_node_name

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
    """Call ``run`` for the first host that gets here, and give its result to the batch's other hosts.

    The keys ``changed`` and ``diff`` go to the hosts whose ``nodes`` were changed.

    :param work: what distinguishes one host's work from another's, such as the task's arguments.
    """
    batch = variables.get("ansible_play_batch", ())
    # Each repetition has to see what the tasks before it have done, and not every host may make it.
    repeats = isinstance(task, Handler) or task.loop or any(include.loop for include in _parent_includes(task))
    if len(batch) < 2 or task.run_once or repeats or not waits_for_all_hosts(task, templar):
        return run()
    place = [unique_id(one) for one in (task.get_play(), task, *task_and_parents(task))]
    with open_shared_file([place, batch, work]) as shared:
        if shared and not (task.until or task.retries):
            result = {**shared, "changed": False}
        else:
            result = run()
            shared |= {key: result[key] for key in result.keys() - _SHOWN_ONCE}
        # One file for the whole task, because a node's host may have other work than the host that has changed it.
        with open_shared_file([place, batch]) as changes:
            if result.get("changed"):
                _assign_change(result, changes, task, variables, templar)
            own, changes[variables["inventory_hostname"]] = changes.get(variables["inventory_hostname"]), None
    return {**result, "changed": False, **(own or {})}


def _assign_change(
    result: dict[str, Any], changes: dict[str, Any], task: Any, variables: Mapping[str, Any], templar: Templar
) -> None:
    """Move a result's change to the hosts of the changed nodes. The first host gets a change that has no other taker.

    :param changes: the keys that each host has to add to its result, or None once the host has finished the task.
    """
    own = variables["inventory_hostname"]
    is_selected = any("{{" in str(include.args) for include in _parent_includes(task))  # hosts may include other files
    in_step = [own] if is_selected else hosts_in_step(task, variables, templar) or ()
    unfinished = (host for host in in_step if host == own or changes.get(host, {}) is not None)
    waiting = {host: variables["hostvars"].raw_get(host) for host in unfinished}
    # A host that has failed at another task may be in another section of a block.
    failures = {host: values.get("ansible_failed_task", {}).get("name") for host, values in waiting.items()}
    batch = dict.fromkeys((*variables["ansible_play_batch"], own))  # it omits a failed host in a section always
    takers = [host for host in batch if failures.get(host, False) == failures[own]]
    discovered = {name: host for host in takers if (name := discovered_node_name(waiting[host]))}
    hosts = {discovered.get(one["name"], one["host"]) for one in result.get("nodes", ()) if one["action"]}
    if not hosts or not hosts.issubset(takers):
        hosts.add(takers[0])
    diff = {"diff": result.pop("diff")} if "diff" in result else {}  # Ansible prints it only for a changed host
    for host in filter(hosts.__contains__, takers):
        changes[host], diff = {**(changes.get(host) or {}), "changed": True, **diff}, {}


@contextmanager
def open_shared_file(key: Any) -> Generator[dict[str, Any]]:
    """Yield a dictionary that all forks of this Ansible run share under the key, and hold its lock meanwhile."""
    name = sha256(json.dumps(key, default=str).encode()).hexdigest()
    with Path(C.DEFAULT_LOCAL_TMP, f"{name}.json").open("a+", encoding="utf-8") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.seek(0)
        stored = file.read()
        yield (shared := json.loads(stored or "{}"))
        if (text := json.dumps(shared, default=str)) != stored:
            file.truncate(0)
            file.write(text)


def waits_for_all_hosts(task: Any, templar: Templar) -> bool:
    """Return True if no host of the batch goes on before all have finished the task."""
    return not task.async_val and str(templar.template(task.get_play().strategy)).endswith(("linear", "debug"))


def _parent_includes(task: Any) -> Iterator[Any]:
    while task := task.get_first_parent_include():
        if not task.statically_loaded:
            yield task
