# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks a call against its topology, and returns its job. A task, the role and a fleet all start here."""

from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from ansible.module_utils.common.validation import check_type_dict

from ...module_utils._model.errors import add_topology_prefix
from .._inventory.source_options import TopologyError
from .._topology.agreement import describe_disagreement
from .._topology.caller import ROLE, Caller, Kind
from .._topology.definition import TopologyDefinition
from .._topology.environment import environment_for_controller, keeping_state_directory
from .._topology.find import find_in_inventory
from .._topology.layers import SETTINGS
from .._topology.place import Target, find_place
from .jobs import Job, build_job
lazy from ...module_utils._state.places.location import turns_state_off  # a discovery needs no state

_STATE_OPTIONS = ("config", "driver", "extra_sources", "memory", "policy.scope")
"""The options that, with the name, select a topology's stored state."""


class InvalidCallError(TopologyError):
    """A mistake in a topology or in its call. The message quotes no value, so a pod may publish it."""


def prepare(
    caller: Caller,
    topology: TopologyDefinition | None,
    spec: Mapping[str, Any],
    given: Mapping[str, Any],
    target: Target,
    *,
    needs_driver: bool = False,
    is_read_only: bool = False,
) -> Job:
    """Return the job for a module with this spec. ``topology`` is None if the options in ``given`` define it.

    :raises TopologyError: the topology is invalid, or the call cannot run as the topology's own runs do.
    """
    place, is_in_inventory = find_place(topology, target), bool(topology and topology.host)
    if topology and is_in_inventory:
        problem = _describe_other_state(topology, given) if "memory" in spec else None
        if not problem and needs_driver and "topology_list_nodes_tasks" in topology.variables:
            problem = f"this module needs a driver, and does not work with list_nodes_tasks. Use the role {ROLE}"
        if problem := problem or place.refusal:
            raise InvalidCallError(add_topology_prefix(topology.name, problem))
    # Outside the role, a machine's other variables may resemble ours.
    if topology and (is_in_inventory or caller.kind is Kind.ROLE) and (problem := topology.find_problem()):
        raise InvalidCallError(problem)
    job = build_job(caller, topology, spec, given, place)
    if topology and topology.is_in_other_play:
        settings = SETTINGS if caller.kind is Kind.ROLE else [f"topology_{option}" for option in spec]
        if problem := describe_disagreement(topology, settings):
            raise TopologyError(problem)
    if is_in_inventory and not (caller.is_in_our_playbook or caller.kind is Kind.ROLLING):
        job = job._replace(context=job.context.requiring_lasting_state())
    return job if is_in_inventory or is_read_only else _with_state_of_namesake(job, target)


def _describe_other_state(topology: TopologyDefinition, given: Mapping[str, Any]) -> str | None:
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


def _with_state_of_namesake(job: Job, target: Target) -> Job:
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
    return not turns_state_off(str(memory)) or bool(topology.caller.context.awx)
