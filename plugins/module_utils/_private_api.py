# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wraps all uses of other packages' private APIs. Each function has a fallback for releases that lack the name."""

import sys
import tempfile
from collections.abc import Callable, Generator, Iterator
from contextlib import contextmanager, suppress
from typing import Any


def module_verbosity(module: Any) -> int:
    """Return the number of ``-v`` options of the Ansible run, or 0 if ansible-core does not expose it."""
    return int(getattr(module, "_verbosity", 0))


def inventory_host(hostvars: Any, name: str) -> Any:
    """Return Ansible's Host object for an inventory host, or None if ansible-core does not expose it."""
    inventory = getattr(hostvars, "_inventory", None)
    return inventory.get_host(name) if inventory else None


def inventory_groups(hostvars: Any) -> dict[str, Any]:
    """Return Ansible's Group objects by name, or none if ansible-core does not expose them."""
    inventory = getattr(hostvars, "_inventory", None)
    return inventory.groups if inventory else {}


def intercept_host_patterns(manager_class: Any, select: Callable[..., list[Any]]) -> bool:
    """Let a function choose the hosts for each list of patterns. Return False if this ansible-core does not allow it.

    :param select: gets the inventory manager, the patterns, whether they are the ``--limit``, and Ansible's own
        function from patterns to hosts.
    """
    evaluate: Any = getattr(manager_class, "_evaluate_patterns", None)

    def intercept(manager: Any, patterns: list[str]) -> list[Any]:
        is_limit = patterns is getattr(manager, "_subset", None)
        return select(manager, patterns, is_limit, lambda others: evaluate(manager, others))

    if evaluate and hasattr(manager_class(None, parse=False), "_subset"):
        manager_class._evaluate_patterns = intercept
    return getattr(manager_class, "_evaluate_patterns", None) is intercept


@contextmanager
def observe_variable_layers(observe: Callable[[Any], None]) -> Generator[None]:
    """Call a function with each dictionary of variables that Ansible lays over others during the block.

    Ansible reports no layer that it replaces, but with ``hash_behaviour = merge`` it passes each to one function.
    """
    settings: Any = sys.modules["ansible.constants"]
    functions: Any = sys.modules["ansible.utils.vars"]
    behaviour, merge = settings.DEFAULT_HASH_BEHAVIOUR, functions.merge_hash

    def combine(lower: Any, upper: Any, *options: Any, **named: Any) -> Any:
        if options or named:  # the merge of nested dictionaries
            return merge(lower, upper, *options, **named)
        observe(upper)
        return merge(lower, upper) if behaviour == "merge" else {**lower, **upper}

    settings.DEFAULT_HASH_BEHAVIOUR, functions.merge_hash = "merge", combine
    try:
        yield
    finally:
        settings.DEFAULT_HASH_BEHAVIOUR, functions.merge_hash = behaviour, merge


def task_and_parents(task: Any) -> Iterator[Any]:
    """Yield a task, and then the blocks and includes around it, as far as ansible-core exposes them."""
    while task:
        yield task
        task = getattr(task, "_parent", None)


def unique_id(part: Any) -> str:
    """Return what identifies a task or a play in all of Ansible's workers, or nothing if it is not exposed."""
    return str(getattr(part, "_uuid", ""))


def current_task() -> Any:
    """Return the task that this process runs, or None if there is none or ansible-core does not expose it."""
    try:
        return sys.modules["ansible._internal._task"].TaskContext.current().task
    except AttributeError, LookupError, ReferenceError:
        return None


def changed_task_counts() -> dict[str, int] | None:
    """Return how many tasks of each host have reported a change, or None if ansible-core does not expose it.

    A worker is a fork, so its stack still has the strategy, with the statistics from just before this task.
    """
    frame: Any = sys._getframe()
    while frame:
        with suppress(KeyError, AttributeError):
            return dict(frame.f_locals["self"]._tqm._stats.changed)
        frame = frame.f_back
    return None


def hide_task_source(task: Any) -> None:
    """Stop Ansible from printing the playbook lines of a failed task, if this ansible-core release allows it."""
    task._ds = None


def print_only_warnings(callback: Any, result: Any) -> bool:
    """Print only the warnings of a task's result, unless the task prints its own output, as ``debug`` does.

    :returns: False if the caller must print the result normally, for example if the private API is missing.
    """
    with suppress(AttributeError):
        if not callback._run_is_verbose(result):
            callback._handle_warnings_and_exception(result)
            return True
    return False


@contextmanager
def hide_messages(display: Any) -> Generator[list[BaseException]]:
    """Hide the warnings and errors that Ansible prints during the block, and yield the exceptions that they report.

    Ansible has no API for this, so the methods of its one ``Display`` object are replaced.
    """
    methods, errors = ("warning", "error", "error_as_warning", "deprecated"), []

    def record(*_args: Any, exception: BaseException | None = None, **_kwargs: Any) -> None:
        if exception:
            errors.append(exception)

    for method in methods:
        setattr(display, method, record)
    try:
        yield errors
    finally:
        for method in methods:
            delattr(display, method)


@contextmanager
def remove_kubernetes_key_files(directory: str) -> Generator[None]:
    """Delete the kubernetes client's temporary files after the block. Its atexit handler does not run in a fork.

    :param directory: where the files are written. They stay there if the private API is missing.
    """
    previous, tempfile.tempdir = tempfile.tempdir, directory
    try:
        yield
    finally:
        tempfile.tempdir = previous
        with suppress(KeyError, AttributeError):
            sys.modules["kubernetes.config.kube_config"]._cleanup_temp_files()
