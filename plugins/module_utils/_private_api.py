# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wraps all uses of other packages' private APIs. A missing name is a clear error, unless doing without is safe."""

import sys
import tempfile
from collections.abc import Generator, Iterator
from contextlib import contextmanager, suppress
from typing import Any


class PrivateApiError(RuntimeError):
    """This release of ansible-core lacks a private name that the collection reads."""


def _read(owner: Any, name: str) -> Any:
    try:
        return getattr(owner, name)
    except AttributeError:
        raise PrivateApiError(
            f"selfheal.cluster does not work with this release of ansible-core, whose {type(owner).__name__} has no "
            f"attribute {name}. Upgrade the collection, or install the previous release of ansible-core"
        ) from None


def module_verbosity(module: Any) -> int:
    """Return the number of ``-v`` options of the Ansible run."""
    return int(_read(module, "_verbosity"))


def managers_of(hostvars: Any) -> tuple[Any, Any]:
    """Return the run's inventory manager and its variable manager."""
    return _read(hostvars, "_inventory"), _read(hostvars, "_variable_manager")


def variables_set_by_tasks(manager: Any, host: str) -> list[dict[str, Any]]:
    """Return a host's variables from ``include_vars`` and from ``set_fact``, even those that ``-e`` overrides."""
    return [_read(manager, name).get(host, {}) for name in ("_vars_cache", "_nonpersistent_fact_cache")]


def task_and_parents(task: Any) -> Iterator[Any]:
    """Yield a task, and then the blocks and includes around it."""
    while task:
        yield task
        task = _read(task, "_parent")


def unique_id(part: Any) -> str:
    """Return what identifies a task or a play in all of Ansible's workers."""
    return str(_read(part, "_uuid"))


def shown_result(message: Any) -> dict[str, Any]:
    """Return a task result that Ansible prints even without ``-v``, as it does for ``debug``."""
    return {"msg": message, "_ansible_verbose_always": True}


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

    :returns: False if the caller must print the result normally.
    """
    if _read(callback, "_run_is_verbose")(result):
        return False
    _read(callback, "_handle_warnings_and_exception")(result)
    return True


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
