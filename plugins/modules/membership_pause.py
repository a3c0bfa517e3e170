#!/usr/bin/python
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The module that pauses all changes to a cluster for a given time."""

DOCUMENTATION = r"""
module: membership_pause
short_description: Pause all changes to a cluster for a given time
version_added: 1.0.0
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - Pauses the topology O(topology) for the time O(for). Until the pause ends, runs still read the cluster, but refuse
    each change with the reason C(paused).
  - The pause is stored in the state (O(memory)) of the machine where this task runs, and also stops the runs there that
    have the same cluster in another state. The task fails if a schedule that is installed on that machine, or from it,
    would not see the pause, and in a job whose state ends with its container.
  - Runs on another controller see the pause only if they share O(memory). To pause them too, set O(paused_until).
extends_documentation_fragment:
  - selfheal.cluster.discovery
  - selfheal.cluster.membership
  - selfheal.cluster.attributes
  - selfheal.cluster.attributes.action_group
  - selfheal.cluster.attributes.in_process
options:
  cluster_file:
    description: Internal. Do not set it.
    type: path
    version_added: 2.0.0
  for:
    description:
      - The length of the pause, such as V(90s), V(30m), V(2h) or V(1d). V(0) ends the pause.
      - It is required with O(state=present), and not used with O(state=absent).
    type: str
  why:
    description:
      - The reason for the pause. It is shown with every change that the pause blocks.
    type: str
    default: ""
  state:
    description:
      - V(present) starts a pause or replaces the current one. V(absent) ends it.
    type: str
    choices: [present, absent]
    default: present
attributes:
  check_mode:
    support: full
  diff_mode:
    support: none
  idempotent:
    support: partial
    details:
      - The duration counts from when the task runs, so a second run extends the pause.
seealso:
  - module: selfheal.cluster.membership
"""

EXAMPLES = r"""
- name: Pause the topology chat, which a cluster file defines
  selfheal.cluster.membership_pause:
    topology: chat
    for: 2h
    why: upgrade
  run_once: true

- name: End the pause
  selfheal.cluster.membership_pause:
    topology: chat
    state: absent
  run_once: true
"""

RETURN = r"""
debug_log:
  description: The last lines of the debug log. See RV(selfheal.cluster.membership_info#module:debug_log).
  returned: with C(-vvv) or more, also on failure
  type: list
  elements: str
msg:
  description: A message that describes the pause and the runs to which it applies.
  returned: success
  type: str
  sample: "Topology 'chat' is paused: no changes are made until 2026-11-22 16:03 UTC (upgrade, paused by ann). This
    applies to the schedule 'heal-app' on admin1. A scheduled run last used this state at 2026-11-22 14:01 UTC."
location:
  description: The directory or ConfigMap in which the pause is stored.
  returned: success
  type: str
  sample: kubernetes://ops/selfheal-state-chat
folder:
  description: The same as RV(location) if that is a directory, and otherwise null.
  returned: success
  type: str
  sample: /home/ann/.ansible/selfheal.cluster/chat-0f343b0931126a20
paused:
  description: The end time, reason and author of the pause, or null if the topology is not paused.
  returned: success
  type: str
  sample: no changes are made until 2026-11-22 16:03 UTC (upgrade, paused by ann)
"""

import getpass
import os
import socket

from ..module_utils import _python_check  # noqa: F401  # pylint: disable=unused-import
from ..module_utils._config.argument_spec import TOPOLOGY_SPEC
from ..module_utils._config.topology import parse_topology
from ..module_utils._config.values import parse_duration
from ..module_utils._io.awx_job import USE_STATE_OF_SCHEDULE, AwxJob
from ..module_utils._model.errors import OptionError
from ..module_utils._model.findings import Code
from ..module_utils._model.results import ModuleResult
from ..module_utils._module import Command, CommandRequest, run_as_module
from ..module_utils._state.document.clock import format_utc
from ..module_utils._state.document.records import Pause
from ..module_utils._state.safeguards.pause import describe_end, describe_pause
from ..module_utils._state.safeguards.pause_change import PauseChange
from ..module_utils._state.storage.backend import StateError
from ..module_utils._state.topology_state import open_state

_MAX_PAUSE_SECONDS = 999_999_999 * 86400
"""The state file cannot hold a later time."""


def run_module(request: CommandRequest) -> ModuleResult:
    params = request.params
    topology = parse_topology(params, uses_driver=False)
    state = open_state(topology, params["memory"], context=request.context, cluster_file=params["cluster_file"])
    location, backend, state.store.only_reads = state.location, state.store.backend, None
    if state.must_last and not state.lasts:
        problem = state.store.problem or "this job's state ends with the job"
        raise StateError(f"the pause was not changed: {problem}. {USE_STATE_OF_SCHEDULE}")
    if state.why_temporary:
        raise OptionError("memory", f"a pause would not reach the next job: {state.why_temporary}")
    if state.store.is_out_of_reach:
        raise StateError(f"the pause was not changed: {state.store.problem}")
    if not (location and backend):
        problem = "; ".join(state.problems) or "this topology has no state directory in which to store the pause"
        raise OptionError("memory", f"{problem}. Set memory to a directory, or set paused_until in the topology.")
    pause, user = None, _current_user(request.context.awx)
    if params["state"] == "present":
        if not params["for"]:
            raise OptionError("for", "give the length of the pause, or 0 to end it. For the playbook, add -e for=2h")
        seconds = parse_duration("for", params["for"], most=_MAX_PAUSE_SECONDS)
        if seconds:
            pause = Pause(state.store.clock().wall + seconds, str(request.mask_secrets(params["why"])), user)
    change = PauseChange(state.pause, state.store, backend, pause)
    changed, earlier = change.is_needed, change.earlier
    if request.check_mode:
        state.store.state.pause = pause  # only in memory, to predict the result
    elif changed:
        change.apply()
    paused = state.pause.pause_message() or (change.remaining and describe_pause(change.remaining))
    if not request.check_mode and (pause or (earlier and not paused)):
        state.run_log.record_pause(bool(pause), f"until {describe_end(pause)}" if pause else f"by {user}")
    runs = (
        f"the runs on every controller that use {location.rpartition('/')[0]}"
        if state.store.is_remote
        else _describe_local_runs(os.path.dirname(location), change)
    )
    if request.check_mode and changed:
        outcome = f"would be paused: {paused}" if paused else "would be resumed"
    else:
        outcome = f"is paused: {paused}" if paused else "is resumed" if earlier else "is not paused"
    if earlier:
        outcome += f". This {'replaces' if pause else 'ends'} the pause that was set until {describe_end(earlier)}"
    scheduled = state.store.state.scheduled
    others = ". To pause runs that use another state, set paused_until in the topology" if pause else ""
    if scheduled is not None:
        others = f". A scheduled run last used this state at {format_utc(state.store.clock().to_unix_time(scheduled))}"
    elif not change.schedules:
        others = f". No scheduled run has used this state{others}"
    values = {
        "changed": changed,
        "folder": None if state.store.is_remote else location,
        "location": location,
        "paused": paused,
        "msg": f"Topology {topology.name!r} {outcome}. This applies to {runs}{others}.",
    }
    return ModuleResult(values, [one.reason for one in state.findings if one.code != Code.STATE_NOT_SHARED])


def _describe_local_runs(directory: str, change: PauseChange) -> str:
    """Name the cluster's schedules on this host, or else the state directory."""
    doubt = " (if it manages this cluster)"
    if reached := change.reached.values():
        return " and ".join(one.subject + ("" if change.is_certain_to_reach(one) else doubt) for one in reached)
    return f"runs on {socket.gethostname()} that use the state directory {directory}"


def _current_user(job: AwxJob | None) -> str:
    """Return the current user's name, or the user ID if there is no name, as is common in containers."""
    if job:  # the container's user is always root
        return f"{job.user} in {job.name}" if job.user else job.name
    try:
        return getpass.getuser()
    except (KeyError, OSError):
        return f"user {os.getuid()}"


COMMAND = Command(
    {
        **TOPOLOGY_SPEC,
        "cluster_file": {"type": "path"},
        "for": {"type": "str"},
        "why": {"type": "str", "default": ""},
        "state": {"type": "str", "default": "present", "choices": ["present", "absent"]},
    },
    run_module,
)


def main() -> None:
    run_as_module(COMMAND)


if __name__ == "__main__":
    main()
