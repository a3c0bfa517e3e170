# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules for a task whose topology is in the inventory: it runs where the topology's own runs do."""

import fcntl
from collections.abc import Generator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ansible import constants as C
from ansible.module_utils.common.validation import check_type_dict
from ansible.module_utils.parsing.convert_bool import boolean

from ...module_utils._private_api import inventory_host
from .._inventory.cluster_file import ADD_HOST
from .._topology.definition import TopologyDefinition
from .._topology.find import NAMED_IN_ROLE, OWN_TASK, ROLE
from .._topology.in_process import becomes_on_controller
lazy from ...module_utils._state.storage.location import turns_state_off  # a discovery needs no state

_STATE_OPTIONS = ("config", "driver", "extra_sources", "memory", "policy.scope")
"""The options that, with the name, select a topology's stored state."""


@dataclass(frozen=True)
class NamedTask:
    """A task with its variables, and its topology."""

    task: Any
    variables: Mapping[str, Any]
    topology: TopologyDefinition

    @property
    def is_in_other_play(self) -> bool:
        """Whether the play is for other hosts than the topology's, so that its ``become`` is meant for those."""
        return bool(self.variables["inventory_hostname"] != self.topology.name)

    @property
    def is_elsewhere(self) -> bool:
        """Whether Ansible would run the task on another host than the topology's.

        The task then runs on the controller, so that it uses the topology's state and sends no secret to that host.
        """
        if NAMED_IN_ROLE in self.variables and self.topology.is_local and not self.topology_becomes:
            return True  # the play's connection variables would apply to the delegated task
        target = self.task.delegate_to or self.variables["inventory_hostname"]
        return target != self.topology.name or not self.topology.has_host

    @property
    def topology_becomes(self) -> bool:
        """Whether the topology's own runs use ``become``."""
        topology = self.topology
        if topology.is_local:
            host = topology.stand_in or inventory_host(topology.variables["hostvars"], topology.name)
            return becomes_on_controller(host, topology.variables, topology.templar, self.task, False)
        value = topology.resolve("ansible_become")
        return bool(boolean(C.config.get_config_value("DEFAULT_BECOME") if value is None else value, strict=False))

    @contextmanager
    def waiting_for_other_hosts(self) -> Generator[None]:
        """Heal for one host of the play at a time, also if they share no run and the topology stores no state."""
        with Path(C.DEFAULT_LOCAL_TMP, f"{self.topology.name.encode().hex()[:200]}.lock").open("wb") as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            yield

    def describe_other_state(self) -> str | None:
        """Return the problem if the task's options would make it overlook the topology's state."""
        given = self.task.args
        if OWN_TASK in self.variables:  # these are defaults, which a variable replaces
            given = {
                key: one
                for key, one in given.items()
                if key == "policy" or f"topology_{key}" not in self.topology.variables
            }
        values = dict(given)
        with suppress(TypeError):  # validation reports a policy that is not a dictionary
            values["policy.scope"] = check_type_dict(given.get("policy") or {}).get("scope")
        if (memory := given.get("memory")) is not None:
            # Without one of its own, the topology may use the memory that a schedule was installed with.
            own = self.topology.resolve("topology_memory")
            is_same = not turns_state_off(str(memory)) if own is None else str(memory) == str(own)
            values["memory"] = None if is_same else memory
        if options := " and ".join(one for one in _STATE_OPTIONS if values.get(one) is not None):
            return (
                f"{options}: cannot be set in a task that names the topology, because the task would then use another "
                "state and overlook a pause. Change the cluster file, or give the task its own strategy"
            )
        return None

    def describe_obstacle(self, needs_driver: bool, is_target_local: bool) -> str | None:
        """Return the problem if the task cannot run as the topology's own runs do."""
        topology, target = self.topology, self.task.delegate_to
        if needs_driver and "topology_list_nodes_tasks" in topology.variables:
            return f"this module needs a driver, and does not work with list_nodes_tasks. Use the role {ROLE}"
        if not self.is_elsewhere:
            return None
        remedy = f"Add delegate_to: {topology.name} to this task"
        if not topology.has_host:
            remedy = f"That needs a host for the topology. {ADD_HOST}"
        if target not in (None, topology.name) and not (is_target_local or NAMED_IN_ROLE in self.variables):
            return (
                f"the task cannot be delegated to {target}, where it would have another state. Remove delegate_to. "
                f"To manage the topology from there, set its connection in host_vars/{topology.name}"
            )
        if not topology.is_local and "ansible_connection" in self.task.get_variable_manager().extra_vars:
            return "the extra variable ansible_connection applies to the topology too. For your servers, use -c instead"
        if not topology.is_local or self.topology_becomes:
            return (
                f"this topology is managed with become or over a remote connection, and has its state there. {remedy}"
            )
        return (
            f"this task runs on the controller, where async needs the topology's host. {remedy}"
            if self.task.async_val
            else None
        )
