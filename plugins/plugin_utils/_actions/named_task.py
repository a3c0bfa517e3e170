# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rules for a module's task that names a topology of the inventory, instead of defining one."""

from __future__ import annotations

import fcntl
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any, NamedTuple

from ansible import constants as C
from ansible.errors import AnsibleError
from ansible.module_utils.common.validation import check_type_dict
from ansible.module_utils.parsing.convert_bool import boolean
from ansible.template import Templar
from ansible.utils.display import Display

from .._topology.arguments import warn_of_dropped_safeguards
from .._topology.in_process import becomes_on_controller
from .._topology.topology_host import ROLE, TopologyHost

_STATE_OPTIONS = ("config", "driver", "extra_sources", "memory", "policy.scope")
"""The options that, with the name, select a topology's stored state."""


class NamedTask(NamedTuple):
    """A task, and the topology that it names.

    ``is_elsewhere``: whether Ansible would run the task on another host than the topology's. The task then runs on the
    controller, so that it uses the topology's state and sends no secret to that host.
    """

    task: Any
    templar: Templar
    host: TopologyHost
    is_elsewhere: bool

    def describe_refused_keywords(self, has_state: bool, is_target_local: bool) -> str | None:
        """Return the problem if the task would overlook the topology's state, or if its ``delegate_to`` is ignored."""
        given = self.task.args
        values = dict(given)
        with suppress(TypeError):  # validation reports a policy that is not a dictionary
            values["policy.scope"] = check_type_dict(given.get("policy") or {}).get("scope")
        if (memory := given.get("memory")) is not None:
            from ...module_utils._state.storage.location import turns_state_off  # a discovery needs no state

            # Without one of its own, the topology may use the memory that a schedule was installed with.
            own = self.host.resolve("topology_memory")
            is_same = not turns_state_off(str(memory)) if own is None else str(memory) == str(own)
            values["memory"] = None if is_same else memory
        if has_state and (options := " and ".join(one for one in _STATE_OPTIONS if values.get(one) is not None)):
            return (
                f"{options}: cannot be set in a task that names the topology, because the task would then use another "
                "state and overlook a pause. Change the cluster file, or give the task its own strategy"
            )
        if self.is_elsewhere and self.task.delegate_to and not is_target_local:
            return f"the task cannot be delegated to {self.task.delegate_to}. Write delegate_to: {self.host.name}"
        own = self._environment_of(self.task) - self._environment_of(self.task.get_play())
        if self.is_elsewhere and (names := " and ".join(sorted(own))):
            return f"to run this task with {names} in its environment, add delegate_to: {self.host.name} to the task"
        return None

    def _environment_of(self, holder: Any) -> set[str]:
        """Return the names in the keyword ``environment``. A play's names are meant for its servers."""
        entries = holder.environment if isinstance(holder.environment, list) else [holder.environment]
        names: set[str] = set()
        for entry in entries:
            with suppress(AnsibleError):
                names.update((entry if isinstance(entry, Mapping) else self.templar.template(entry)) or ())
        return names

    @property
    def topology_becomes(self) -> bool:
        """Whether the topology's own runs use ``become``. The play's ``become`` is meant for its servers."""
        host = self.host
        if host.is_local:
            return becomes_on_controller(host.name, host.variables, host.templar, self.task, False)
        value = host.resolve("ansible_become")
        return bool(boolean(C.config.get_config_value("DEFAULT_BECOME") if value is None else value, strict=False))

    def describe_obstacle(self, needs_driver: bool) -> str | None:
        """Return the problem if the task cannot run as the topology's own runs do."""
        host = self.host
        if needs_driver and "topology_list_nodes_tasks" in host.variables:
            return f"this module needs a driver, and does not work with list_nodes_tasks. Use the role {ROLE}"
        if not self.is_elsewhere:
            return None
        if not host.is_local or self.topology_becomes:
            return (
                "this topology is managed with become or over a remote connection, where it has its own state. "
                f"Add delegate_to: {host.name} to this task"
            )
        return f"to run this task with async, add delegate_to: {host.name} to the task" if self.task.async_val else None

    @contextmanager
    def waiting_for_other_hosts(self) -> Iterator[None]:
        """Run the task for one host of the play at a time, so that only the first finds anything to change."""
        with Path(C.DEFAULT_LOCAL_TMP, f"{self.host.name.encode().hex()[:200]}.lock").open("wb") as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            yield

    def warn_of_skipped_hooks(self) -> None:
        from .._hooks.located_events import HOOKS  # most tasks change nothing

        if hooks := " and ".join(hook for hook in HOOKS.values() if f"topology_{hook}" in self.host.variables):
            Display().warning(
                f"topology {self.host.name!r}: a module does not run {hooks}. To run hooks, use the role {ROLE} in a "
                f"play with hosts: {self.host.name}"
            )


def warn_of_replaced_options(host: TopologyHost, given: Mapping[str, Any]) -> None:
    """Warn if a task on the topology's own host loses the topology's state or its safeguards."""
    name = given.get("topology")
    if "topology_file" in host.variables and name not in (None, host.name, host.resolve("topology_name")):
        Display().warning(
            f"the inventory has no topology {name!r}, so this task works on {host.name!r} with a separate state, which "
            "has no pause. Correct or remove the option topology"
        )
    if "policy" in given and "topology_policy" in host.variables:
        warn_of_dropped_safeguards(
            f"topology {host.name!r}: on the topology's own host, a task's policy replaces the whole policy",
            "policy_override",
            lambda: (host.resolve("topology_policy"), given["policy"]),
        )
