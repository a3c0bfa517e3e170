# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a task from overlooking a pause: one that has the name of an inventory's topology must use its state."""

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from ansible.module_utils.common.validation import check_type_dict

from ...module_utils._io.awx_job import current_awx_job
from ...module_utils._model.errors import add_topology_prefix
from .._inventory.source_options import TopologyError
from .._topology.caller import Kind
from .._topology.definition import TopologyDefinition
from .._topology.environment import environment_for_controller, keeping_state_directory
from .._topology.find import find_in_inventory
from .._topology.place import Target, find_place
from .jobs import Job
lazy from ...module_utils._state.storage.location import turns_state_off  # a discovery needs no state

_STATE_OPTIONS = ("config", "driver", "extra_sources", "memory", "policy.scope")
"""The options that, with the name, select a topology's stored state."""


def describe_other_state(topology: TopologyDefinition, given: Mapping[str, Any]) -> str | None:
    """Return the problem if the options of a task that names a topology would select another state."""
    values = dict(given)
    if topology.caller.kind is Kind.ROLE:  # these are defaults, which a variable replaces
        values = {key: one for key, one in given.items() if f"topology_{key}" not in topology.variables}
    with suppress(TypeError):  # validation reports a policy that is not a dictionary
        values["policy.scope"] = check_type_dict(given.get("policy") or {}).get("scope")
    if _is_same_memory(topology, values.get("memory")):
        values["memory"] = None
    if options := " and ".join(one for one in _STATE_OPTIONS if values.get(one) is not None):
        return (
            f"{options}: cannot be set in a task that names the topology, because the task would then use another "
            "state and overlook a pause. Change the cluster file, or give the task its own strategy and another name"
        )
    return None


def with_state_of_namesake(job: Job, target: Target) -> Job:
    """Give a job with its own strategy the state and the pause of the inventory's topology that has its name.

    :raises TopologyError: the job cannot have that state.
    """
    name = str(job.arguments.get("topology"))
    if not (namesake := find_in_inventory(job.caller, name)):
        return job
    place = find_place(namesake, target)
    is_there = (place.is_on_target or target.is_local) and place.becomes == target.becomes and not place.refusal
    if not (is_there and _is_same_memory(namesake, job.arguments.get("memory"))):
        cause = "with another memory" if is_there else "with become" if target.is_local else f"on {target.host}"
        problem = (
            f"this task has its own strategy and runs {cause}, so it would not see a pause of the inventory's topology "
            "of this name. Nothing was changed. Remove strategy and config to use that topology, or give the task's "
            "topology another name"
        )
        raise TopologyError(add_topology_prefix(name, problem))
    shared = {option: namesake.resolve(f"topology_{option}") for option in ("memory", "paused_until")}
    arguments = {**job.arguments, **{key: one for key, one in shared.items() if one is not None}}
    environment = keeping_state_directory(environment_for_controller(job.caller, True)[0], target.is_local)
    return job._replace(arguments=arguments, environment=environment)


def _is_same_memory(topology: TopologyDefinition, memory: Any) -> bool:
    if memory is None:
        return True
    own = topology.resolve("topology_memory")
    if own is not None:
        return str(memory) == str(own)
    # The topology may use the memory that a schedule was installed with. An AWX job has none that it could overlook.
    return not turns_state_off(str(memory)) or bool(current_awx_job())
