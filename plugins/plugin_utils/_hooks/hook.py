# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The hook ``on_event`` of one topology, and what its delivery needs from the topology's variables."""

import time
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

from ansible import constants as C
from ansible.errors import AnsibleError

from ...module_utils._config.topology import discovery_options_with_defaults
from ...module_utils._io.run_context import RunContext
from ...module_utils._model.findings import Code
from ...module_utils._model.nodes import COMPLETE
from ...module_utils._reconcile.event_delivery import QUEUE_SPEC
from ...module_utils._state.events.backlog import new_event
from .._runner.interruption import is_interrupted
from .._topology.arguments import build_arguments, build_validated_request
from .._topology.definition import TopologyDefinition

_SECONDS_IN_SCHEDULED_RUN = 45.0
"""The time after which a scheduled run starts no further hook, because the next run's joins would have to wait."""


class Hook(NamedTuple):
    """``host``: the topology's inventory host. ``path``: the task file. ``timeout``: the seconds for one event."""

    host: str
    path: str
    timeout: float


def build_test_event(result: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return the test event. A hook may write ``members`` to a load balancer, so that key is either true or missing.

    :param result: the result of reading the cluster.
    """
    event = {**new_event("test", None, "this is a test of the hook on_event", time.time()), "missed": 0}
    is_known = result.get("islands") and result["status"] == COMPLETE and not result["unreachable_nodes"]
    if not is_known or any(one["code"] == Code.FORMER_MEMBERS for one in result["findings"]):
        return event
    hosts = {name: one["hosts"][0] for name, one in result["ok_to_stop"].items()}
    addresses = {name: hosts.get(name) or name.rpartition("@")[2] for name in sorted(result["islands"][0])}
    return {**event, "members": list(addresses), "addresses": addresses}


def find_queue_arguments(topology: TopologyDefinition, given: Mapping[str, Any]) -> dict[str, Any]:
    """Return the module arguments that locate the topology's state, or nothing if they are invalid.

    A secret that cannot be read must not keep the hook from reporting that runs fail.

    :param given: the task's arguments, such as ``module_defaults``.
    """
    for options in (QUEUE_SPEC.keys(), QUEUE_SPEC.keys() - {"driver_config"}):
        with suppress(AnsibleError, TypeError, ValueError):
            defaults = {option: given[option] for option in options & given.keys()}
            found = build_arguments(topology, options, defaults)
            task_file = topology.variables.get("topology_list_nodes_tasks")
            found |= discovery_options_with_defaults({**found, "list_nodes_tasks": task_file})
            build_validated_request(found, QUEUE_SPEC, False)
            return found
    return {}


def has_time_for_event(context: RunContext) -> bool:
    """Return False if this playbook should leave the remaining events to the next run."""
    first = Path(C.DEFAULT_LOCAL_TMP, "first-event")
    with suppress(FileExistsError):
        first.touch(exist_ok=False)
    is_late = is_interrupted() or time.time() - first.stat().st_mtime > _SECONDS_IN_SCHEDULED_RUN
    return not (is_late and context.is_scheduled)
