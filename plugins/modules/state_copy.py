#!/usr/bin/python
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The module that copies a topology's state from a directory into the Kubernetes API."""

DOCUMENTATION = r"""
module: state_copy
short_description: Copy a topology's state from a directory into the Kubernetes API
version_added: 1.0.0
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - Copies the pause, the maintenance records, any unfinished change and the history from the state directory O(src) to
    the place that O(memory) names. The directory is not changed.
  - Give the name in O(topology), or the same options as to M(selfheal.cluster.membership).
  - The absence timers are not copied, because a member may have been listed again since the directory was last used.
  - If runs have already stored state there, the two states are merged, and the timers of those runs stay.
extends_documentation_fragment:
  - selfheal.cluster.discovery
  - selfheal.cluster.membership
  - selfheal.cluster.attributes
  - selfheal.cluster.attributes.action_group
  - selfheal.cluster.attributes.in_process
options:
  src:
    description:
      - The state directory to copy from, which has one subdirectory for each topology.
    type: path
    required: true
attributes:
  check_mode:
    support: full
  diff_mode:
    support: none
  idempotent:
    support: full
seealso:
  - module: selfheal.cluster.membership
"""

EXAMPLES = r"""
- name: Copy the state of the topology chat into the namespace ops
  selfheal.cluster.state_copy:
    topology: chat
    src: ~/.ansible/selfheal.cluster
    memory: kubernetes://ops
  run_once: true
"""

RETURN = r"""
debug_log:
  description: The last lines of the debug log. See RV(selfheal.cluster.membership_info#module:debug_log).
  returned: with C(-vvv) or more, also on failure
  type: list
  elements: str
location:
  description: Where the topology's state is now.
  returned: success
  type: str
  sample: kubernetes://ops/selfheal-state-chat
msg:
  description: A message that describes what was copied.
  returned: success
  type: str
  sample: copied /home/ann/.ansible/selfheal.cluster/chat-0f343b0931126a20 to kubernetes://ops/selfheal-state-chat
"""

from ..module_utils import _python_check  # noqa: F401  # pylint: disable=unused-import
from ..module_utils._config.argument_spec import TOPOLOGY_SPEC
from ..module_utils._config.topology import parse_topology
from ..module_utils._model.errors import OptionError
from ..module_utils._model.results import ModuleResult
from ..module_utils._module import Command, CommandRequest, run_as_module
from ..module_utils._state.identity.namesakes import ListedCluster
from ..module_utils._state.places.copying import copy_state, find_state_to_copy
from ..module_utils._state.places.location import locate_state


def run_module(request: CommandRequest) -> ModuleResult:
    params = request.params
    topology = parse_topology(params, uses_driver=False)
    target = locate_state(params["memory"], topology, cluster=ListedCluster(topology, None, request.context)).backend
    if not (target and target.is_remote):
        raise OptionError("memory", "must name the place to copy to. Set it to kubernetes://NAMESPACE")
    source = find_state_to_copy(params["src"], topology)
    if not source:
        text = f"{params['src']} has no state for this topology, so nothing was copied"
        values = {"changed": False, "location": target.location, "msg": text}
        return ModuleResult(values, [f"topology {topology.name!r}: {text}"])
    changed = copy_state(source, target, topology, request.check_mode)
    verb = "already copied" if not changed else "would copy" if request.check_mode else "copied"
    text = f"{verb} {source.location} to {target.location}"
    return ModuleResult({"changed": changed, "location": target.location, "msg": text})


COMMAND = Command({**TOPOLOGY_SPEC, "src": {"type": "path", "required": True}}, run_module)


def main() -> None:
    run_as_module(COMMAND)


if __name__ == "__main__":
    main()
