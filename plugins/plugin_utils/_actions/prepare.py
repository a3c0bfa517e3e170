# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks a call against its topology, and returns its job. A task, the role and a fleet all start here."""

from collections.abc import Mapping
from typing import Any

from ...module_utils._io.awx_job import require_lasting_state
from ...module_utils._model.errors import add_topology_prefix
from .._inventory.source_options import TopologyError
from .._topology.agreement import describe_disagreement
from .._topology.caller import ROLE, Caller, Kind
from .._topology.definition import TopologyDefinition
from .._topology.layers import SETTINGS
from .._topology.place import Place, Target, find_place
from .jobs import Job, build_job
from .same_state import describe_other_state, with_state_of_namesake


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
    place = find_place(topology, target)
    is_in_inventory = bool(topology and topology.host)
    if topology and is_in_inventory and (misuse := _describe_misuse(topology, spec, given, needs_driver, place)):
        raise InvalidCallError(add_topology_prefix(topology.name, misuse))
    # Outside the role, a machine's other variables may resemble ours.
    if topology and (is_in_inventory or caller.kind is Kind.ROLE) and (problem := topology.find_problem()):
        raise InvalidCallError(problem)
    job = build_job(caller, topology, spec, given, place)
    if topology and topology.is_in_other_play:
        settings = SETTINGS if caller.kind is Kind.ROLE else [f"topology_{option}" for option in spec]
        if problem := describe_disagreement(topology, settings):
            raise TopologyError(problem)
    if is_in_inventory and not (caller.is_in_our_playbook or caller.kind is Kind.ROLLING):
        require_lasting_state()
    return job if is_in_inventory or is_read_only else with_state_of_namesake(job, target)


def _describe_misuse(
    topology: TopologyDefinition, spec: Mapping[str, Any], given: Mapping[str, Any], needs_driver: bool, place: Place
) -> str:
    if "memory" in spec and (problem := describe_other_state(topology, given)):
        return problem
    if needs_driver and "topology_list_nodes_tasks" in topology.variables:
        return f"this module needs a driver, and does not work with list_nodes_tasks. Use the role {ROLE}"
    return place.refusal
