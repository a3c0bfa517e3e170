#!/usr/bin/python
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let no run change a cluster for a time."""

from __future__ import annotations

DOCUMENTATION = r"""
module: membership_pause
short_description: Let no run change a cluster for a time
version_added: 0.1.0
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - Writes a time into the memory of a topology. Until then, every run that has the same O(memory) looks at the cluster
    and changes nothing. What it would do is refused as C(paused).
  - Runs with another memory, on another host say, go on. The option O(paused_until) of the topology stops them too.
extends_documentation_fragment:
  - selfheal.cluster.discovery
  - selfheal.cluster.membership
  - selfheal.cluster.attributes
  - selfheal.cluster.attributes.action_group
  - selfheal.cluster.attributes.in_process
options:
  for:
    description:
      - For how long, such as V(90s), V(30m), V(2h) or V(1d). V(0) ends the pause.
      - Required with O(state=present).
    type: str
  why:
    description:
      - What the pause is for. It is shown wherever something is refused because of it.
    type: str
    default: ""
  state:
    description:
      - V(present) begins a pause, or changes the one that there is. V(absent) ends it.
    type: str
    choices: [present, absent]
    default: present
attributes:
  check_mode:
    description: Can run in check mode and return changed status prediction without modifying target.
    support: full
  diff_mode:
    description: Will return details on what has changed (or possibly needs changing in check mode), when in diff mode.
    support: none
  idempotent:
    description: When run twice in a row outside check mode, with the same arguments, the second invocation indicates
      no change.
    support: partial
    details:
      - A duration counts from the moment at which the task runs, so that a second run makes the pause longer.
seealso:
  - module: selfheal.cluster.membership
"""

EXAMPLES = r"""
- name: Change nothing while the cluster is upgraded
  selfheal.cluster.membership_pause:
    topology: web
    strategy: dns
    config:
      query: web.example.net
      node_basename: web
    for: 2h
    why: upgrade

- name: End the pause
  selfheal.cluster.membership_pause:
    topology: web
    strategy: dns
    config:
      query: web.example.net
      node_basename: web
    state: absent
"""

RETURN = r"""
debug_log:
  description: The debug log, which shows which state directory was used. Secrets are masked.
  returned: with C(-vvv) or more, also on failure
  type: list
  elements: str
  sample:
    - "2026-11-22T14:03:07.412Z chat: state directory is /home/ann/.ansible/selfheal.cluster/chat-0f343b0931126a20"
msg:
  description: The same in a sentence, with the runs that it counts for.
  returned: success
  type: str
  sample: "nothing is changed before 2026-11-22 16:03 UTC (upgrade, ann): this counts for runs on control with the
    memory /home/ann/.ansible/selfheal.cluster. Others go on, unless the topology says paused_until"
folder:
  description: The topology's folder in the memory, in which runs find the pause.
  returned: success
  type: str
  sample: /home/ann/.ansible/selfheal.cluster/web-0f343b0931126a20
paused:
  description: Until when, what for and by whom, V(none) if it is not paused.
  returned: success
  type: str
  sample: nothing is changed before 2026-11-22 16:03 UTC (upgrade, ann)
"""

import getpass
import os
import socket
import time

from ..module_utils._config.argument_spec import TOPOLOGY_SPEC
from ..module_utils._config.topology import topology_of
from ..module_utils._config.values import duration_of
from ..module_utils._model.errors import OptionError
from ..module_utils._model.results import Returned
from ..module_utils._module import Command, Request, run
from ..module_utils._state.schema import Pause
from ..module_utils._state.topology_state import open_state

_LONGEST = 999_999_999 * 86400
"""The state file cannot hold a later time."""


def run_module(request: Request) -> Returned:
    params = request.params
    state = open_state(topology_of(params), params["memory"])
    if not state.folder:
        problem = "; ".join(state.problems) or "this topology has no memory, so that no run would find the pause"
        raise OptionError("memory", f"{problem}: set memory to a folder, or paused_until in the topology")
    pause = None
    if params["state"] == "present":
        if not params["for"]:
            raise OptionError("for", "is required, such as 2h")
        seconds = duration_of("for", params["for"], most=_LONGEST)
        if seconds:
            pause = Pause(time.time() + seconds, str(request.masked(params["why"])), _user())
    changed = pause is not None or state.pause.is_stored
    if changed and not request.check_mode:
        state.pause.set(pause)
    paused = state.pause.reason()
    text = (
        f"{paused or 'it is not paused'}: this counts for runs on {socket.gethostname()} with the memory "
        f"{os.path.dirname(state.folder)}. Others go on, unless the topology says paused_until"
    )
    return Returned({"changed": changed, "folder": state.folder, "paused": paused, "msg": text}, state.problems)


def _user() -> str:
    """Who asked for it; containers often run as a user that has no name."""
    try:
        return getpass.getuser()
    except (KeyError, OSError):
        return f"user {os.getuid()}"


COMMAND = Command(
    {
        **TOPOLOGY_SPEC,
        "for": {"type": "str"},
        "why": {"type": "str", "default": ""},
        "state": {"type": "str", "default": "present", "choices": ["present", "absent"]},
    },
    run_module,
)


def main() -> None:
    run(COMMAND)


if __name__ == "__main__":
    main()
