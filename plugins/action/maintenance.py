# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The action plugin for the module ``maintenance``, which adds what the play knows about its hosts."""

import os
from collections.abc import Mapping
from multiprocessing import parent_process
from typing import Any

from ansible.utils.display import Display

from ..module_utils._config.values import split_list_items
from ..module_utils._io.lazy_imports import load_code_for_changes
from ..module_utils._model.aliases import nested_strings
from ..module_utils._state.safeguards.maintenance import process_identity
from ..modules.maintenance import COMMAND
from ..plugin_utils._actions.module_action import ModuleAction
from ..plugin_utils._inventory.machines import describe_machines, discovered_node_name, find_named_machines
from ..plugin_utils._inventory.source_options import TopologyError
from ..plugin_utils._rolling.changes import describe_progress, note_call, note_own_change
from ..plugin_utils._runner.interruption import is_interrupted
from ..plugin_utils._topology.batch import hosts_in_step
from ..plugin_utils._topology.caller import Caller, Kind
from ..plugin_utils._topology.definition import TopologyDefinition


class ActionModule(ModuleAction):
    module = "selfheal.cluster.maintenance"
    command = COMMAND
    is_shared_by_batch = False

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result = super().run(tmp, task_vars)
        if task_vars and self.kind is not Kind.ROLLING:
            self._note_progress(result, task_vars["inventory_hostname"])
        if is_interrupted() and not result.get("failed"):  # the next task would stop the member
            return {**result, "failed": True, "msg": "the task was interrupted. It is safe to run the play again"}
        return result

    def _note_progress(self, result: Mapping[str, Any], host: str) -> None:
        """Store what later calls need to tell whether the user's tasks have changed something since this call."""
        if result.get("changed") and not (result.get("failed") or self._task.changed_when):
            note_own_change(host)
        if "members" in result and not result.get("failed"):
            members = result["members"] if self._task.args.get("state") != "absent" else ()
            note_call(self._key, {one["name"]: one["run_id"] for one in members})

    @property
    def _key(self) -> list[Any]:
        return [self._task.args.get("topology"), self._task.args.get("node")]

    def _check_for_separate_records(self, variables: Mapping[str, Any]) -> None:
        """Warn if each server would keep its own record. Raise TopologyError if they could then stop together."""
        given, host = self._task.args, variables["inventory_hostname"]
        if (
            self._task.delegate_to not in (None, host)
            or self._connection.transport == "local"
            or host in variables["groups"].get("topologies", ())
            or given.get("memory", variables.get("topology_memory")) is not None
            or given.get("state") == "absent"
            or (len(variables["ansible_play_hosts_all"]) == 1 and given.get("node") != host)
        ):
            return
        cause = "maintenance keeps its record on each server, so a server does not see another's maintenance"
        remedy = "Add delegate_to: localhost to the tasks, or name a topology of a cluster file"
        if len(variables["ansible_play_batch"]) > 1 and hosts_in_step(self._task, variables, self._templar) is None:
            raise TopologyError(f"{cause}, and this play would stop several members at once. {remedy}")
        Display().warning(f"{cause}, such as one that an earlier run has left. {remedy}")

    def _complete_options(
        self, caller: Caller, topology: TopologyDefinition | None, given: Mapping[str, Any]
    ) -> Mapping[str, Any]:
        """Add the arguments that come from the play: its process, its machines, its batch and its progress."""
        variables = caller.variables
        if not (topology and topology.host):
            self._check_for_separate_records(variables)
        ansible, node, known = parent_process(), str(self._task.args.get("node")), set(variables["groups"]["all"])

        def member_or_host(host: str) -> str:
            return discovered_node_name(variables["hostvars"].raw_get(host)) or host

        is_host = node in known
        hosts = [host for host in variables["ansible_play_hosts_all"] if host in known]
        batch = hosts_in_step(self._task, variables, self._templar)
        # The other hosts of the play work on their own members.
        others = {*variables["ansible_play_hosts_all"]} - {variables["inventory_hostname"]}
        progress = given.get("progress", describe_progress(self._key, () if self._task.run_once else others))
        if topology and topology.host and isinstance(progress, Mapping):
            progress = {**progress, "cluster_file": topology.resolve("topology_file")}
        will_return = split_list_items(nested_strings(given.get("will_return")))
        machines = describe_machines([*hosts, *known.intersection([node, *will_return])], variables, self._templar)
        # The playbook ``rolling`` gives its own machines.
        if "machines" not in given and (aliases := [one for one in {node, *will_return} - known if "@" not in one]):
            machines |= find_named_machines(aliases, describe_machines(known, variables, self._templar))
        return {
            "holder": process_identity((ansible and ansible.pid) or os.getpid()),
            "machines": machines,
            "batch": batch and [member_or_host(host) for host in batch],
            **given,
            "progress": progress,
            **(
                {"will_return": [member_or_host(one) if one in known else one for one in will_return]}
                if will_return
                else {}
            ),
            **({"node": member_or_host(node)} if is_host else {}),
        }


# Each maintenance loads all code before it takes the lock. Done here, it is not repeated in the fork of every task.
load_code_for_changes()
