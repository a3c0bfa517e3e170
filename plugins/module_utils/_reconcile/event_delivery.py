# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Opens the backlog of the hook ``on_event`` outside a run, for the code that delivers its events."""

from collections.abc import Mapping
from typing import Any

from .._config.argument_spec import TOPOLOGY_SPEC
from .._config.topology import parse_topology_for_state
from .._io.run_context import RunContext
from .._model.roster import PERSON
from .._state.topology_state import open_state
lazy from .._state.events.event_queue import EventQueue
lazy from .._state.events.unsaved_trouble import SingleRunQueue

QUEUE_SPEC: dict[str, dict[str, Any]] = {**TOPOLOGY_SPEC, "cluster_file": {"type": "path"}, "hook_id": {"type": "str"}}
DEFAULT_TIMEOUT = "60"
"""The default of the option ``event_timeout``."""
_EARLY_FAILURE = "the run failed before it read the cluster. Its output has the cause"
"""Ansible's own message may quote a secret."""


def open_queue(
    params: Mapping[str, Any], context: RunContext, holder: str, timeout: float, failed_early: bool, loops: bool = False
) -> EventQueue:
    """Return the topology's queue of events.

    :param failed_early: whether the run has failed, and may not have got far enough to store that event.
    :raises OptionError: the options that locate the state are invalid.
    """
    topology = parse_topology_for_state(params)
    state = open_state(topology, params["memory"], context=context, converges=True, cluster_file=params["cluster_file"])
    hook_id = params["hook_id"] or ""
    if failed_early:
        state.events.has_hook, state.events.hook_id = True, hook_id
        state.events.record_failure(_EARLY_FAILURE)
    queue = EventQueue if loops else SingleRunQueue
    return queue(state.store, holder, timeout, hook_id if state.run_log.by == PERSON else "")
