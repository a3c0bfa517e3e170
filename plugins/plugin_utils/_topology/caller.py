# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who asks for a topology: a task, the role or the lookup, with its variables."""

from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum, auto
from functools import cached_property, lru_cache
from typing import Any

from ansible.inventory.manager import InventoryManager
from ansible.template import Templar
from ansible.utils.display import Display
from ansible.vars.manager import VariableManager

from ...module_utils._io.run_context import BY_HAND, RunContext, read_run_context
from ...module_utils._private_api import hide_messages, managers_of
from .._inventory.cluster_file import is_topology_host

ROLE = "selfheal.cluster.converge"
_REFERENCE = "{{ lookup('selfheal.cluster.topology_value', variable='%s') }}"


class Kind(Enum):
    TASK = auto()
    """A task of the user's, or the lookup."""
    ROLE = auto()
    """The role ``converge`` or a playbook that does its work. The task's options are only ``module_defaults``."""
    ROLLING = auto()
    """A check of the playbook ``rolling``."""


@dataclass(frozen=True)
class Caller:
    """``task`` is None for a lookup, which has only its variables."""

    task: Any
    variables: Mapping[str, Any]
    templar: Templar
    loader: Any
    kind: Kind = Kind.TASK
    context: RunContext = BY_HAND

    @classmethod
    def of(cls, task: Any, variables: Mapping[str, Any], templar: Templar, kind: Kind = Kind.TASK) -> Caller:
        context = read_run_context(variables)._replace(is_reported=kind is Kind.ROLE and "__playbook_step" in variables)
        return cls(task, variables, templar, task.get_loader(), kind, context)

    @property
    def host(self) -> str:
        return str(self.variables.get("inventory_hostname") or "")

    @property
    def is_in_our_playbook(self) -> bool:
        """Whether one of the collection's playbooks runs the task, and reports its outcome."""
        return "__playbook_step" in self.variables

    @property
    def is_on_topology_host(self) -> bool:
        return is_topology_host(self.inventory.hosts.get(self.host))

    @property
    def sources(self) -> tuple[str, ...]:
        return tuple(self.variables.get("ansible_inventory_sources") or ())

    @property
    def inventory(self) -> Any:
        return self._managers[0]

    @property
    def variable_manager(self) -> Any:
        return self._managers[1]

    def evaluate(self, variable: str) -> Any:
        return self.templar.template(self.variables.get(variable))

    @cached_property
    def variables_of_play(self) -> Mapping[str, Any]:
        """The variables that the caller has from its play, its roles, its task or a loop."""
        host = self.inventory.get_host(self.host) if self.host else None
        own = self.variable_manager.get_vars(host=host)
        return {name: one for name, one in self.variables.items() if not (name in own and is_same(one, own[name]))}

    @cached_property
    def _managers(self) -> tuple[Any, Any]:
        if "hostvars" in self.variables:
            return managers_of(self.variables["hostvars"])
        return _read_inventory(self.loader, self.sources)


def is_same(one: Any, other: Any) -> bool:
    return one is other or bool(one == other)


def reference_to(variable: str) -> str:
    """Return the template with which a hook reads one of its topology's variables in a play for other hosts."""
    return _REFERENCE % variable


def is_reference(variable: str, value: Any) -> bool:
    return isinstance(value, str) and value == reference_to(variable)


@lru_cache(maxsize=1)
def _read_inventory(loader: Any, sources: tuple[str, ...]) -> tuple[Any, Any]:
    """Read the inventory again, for a template that lacks ``hostvars`` because it is evaluated through them."""
    with hide_messages(Display()):
        inventory = InventoryManager(loader, list(sources))
    return inventory, VariableManager(loader, inventory)
