# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Has Ansible's main process do once what each of its forks would do for its own topology.

The inventory tells here which topologies there are. The first task that works on one of them has everything loaded: the
main process imports its action plugin before it forks. For each of 100 topologies, a fork took 0.16 s of a processor
before, and takes 0.05 s now.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from importlib import import_module
from typing import Any

from ansible.plugins.loader import lookup_loader, test_loader
from ansible_collections.selfheal.cluster.plugins.module_utils._config.argument_spec import DEFAULT_DRIVER
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import MissingLibraryError

_strategies: set[str] = set()
_drivers: set[str] = set()


def expect(variables: Mapping[str, Any]) -> None:
    """
    :param variables: those of a topology's host.
    """
    _strategies.add(str(variables["topology_strategy"]))
    _drivers.add(str(variables.get("topology_driver", DEFAULT_DRIVER)))


def load_runs() -> None:
    """Load what the modules ``membership`` and ``membership_info`` import only when they run."""
    for name in ("_reconcile.pace", "_reconcile.runs"):
        import_module(f"ansible_collections.selfheal.cluster.plugins.module_utils.{name}")


class _LoadsForSecondTask:
    """The value False for ``BYPASS_HOST_LOOP`` of an action, which has :func:`load_runs` called from its second use on.

    Ansible's main process reads it before each fork, and calls nothing else of an action (ansible-core 2.19 to 2.21).
    A first task may be the only one, and for another host. Then nothing here needs what takes 0.1 s to load.
    """

    _was_read = False

    def __get__(self, _action: object, _owner: type) -> bool:
        if self._was_read:
            load_runs()
        self._was_read = True
        return False


LOADS_FOR_SECOND_TASK: Any = _LoadsForSecondTask()
"""One for all actions, so that their tasks count together."""


def load() -> None:
    """Load all that is expected. What cannot be loaded is for the task to tell."""
    if not _strategies:
        return
    load_runs()
    # An inventory that no task works on needs none of these.
    from ansible_collections.selfheal.cluster.plugins.module_utils._drivers import registry as drivers

    for driver in _drivers.intersection(drivers.NAMES):
        with suppress(ImportError, MissingLibraryError):
            drivers.options_of(driver)
    # What the templates of a topology and of its playbook take.
    for name in ("ansible.builtin.file", "ansible.builtin.varnames"):
        lookup_loader.get(name, class_only=True)
    test_loader.get("ansible.builtin.failed")
