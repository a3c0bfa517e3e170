# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses a schedule whose jobs would lose their state, and with it their removals, pauses and alarms."""

from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._model.names import abbreviate_names
from ....module_utils._state.places.location import turns_state_off
from ..._inventory.source_options import PluginError
from .options import AwxOptions

_WAYS = (
    "Set schedule_awx_state_namespace to a Kubernetes namespace, or schedule_memory_path to a directory on a volume "
    "that is mounted into the jobs' containers, or memory: kubernetes://NAMESPACE in each topology"
)


def check_imported_topologies(options: AwxOptions, topologies: Mapping[str, Mapping[str, Any]]) -> None:
    """Fail if the cluster files show that a topology needs a state and has none.

    A state can also come from ``group_vars`` or from the image, which only a trial can see.

    :param topologies: the variables that AWX has imported for each topology.
    """
    stateless = [name for name, variables in topologies.items() if not _names_state(options, variables)]
    if options.joins_only:
        if hooked := [name for name in stateless if topologies[name].get("topology_on_event")]:
            raise PluginError(
                f"schedule_awx_joins_only: the hook on_event of {abbreviate_names(hooked)} cannot work without stored "
                f"state. Remove the hook, or remove this option and give the jobs a state: {_WAYS}."
            )
    elif not options.has_trial:
        refuse_stateless(options, stateless)


def refuse_stateless(options: AwxOptions, topologies: Sequence[str], consequence: str = "") -> None:
    """Fail if there are topologies without a lasting state, unless the user has asked for joins only."""
    if options.joins_only or not topologies:
        return
    advice = f"{_WAYS}. For jobs that only add nodes, set schedule_awx_joins_only: true"
    if options.default_memory:
        mount = f"Mount a persistent volume for {options.memory_path} into the jobs' containers. "
        advice = f"{mount if options.memory_path else ''}If a topology sets the option memory, remove that option"
    raise PluginError(
        f"AWX's jobs cannot keep the state of {abbreviate_names(topologies)}, because each job starts in a new "
        "container. They would not report a node that stays down, remove a retired node, or obey a pause. "
        f"{consequence}{advice}."
    )


def _names_state(options: AwxOptions, variables: Mapping[str, Any]) -> bool:
    memory = variables.get("topology_memory")
    return not turns_state_off(options.default_memory if memory is None else str(memory))
