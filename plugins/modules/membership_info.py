#!/usr/bin/python
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The read-only module that returns the desired and actual members of a cluster, and the plan to reconcile them."""

DOCUMENTATION = r"""
module: membership_info
short_description: Show the actual and desired members of a cluster, and the changes it needs
version_added: 1.0.0
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - Reports a cluster's health without changing it. Give the name in O(topology), or the same options as to
    M(selfheal.cluster.membership). RV(verdict) is the health in one word, RV(plan) has the changes that would heal the
    cluster, and RV(ok_to_stop) says which members may restart.
  - Most plays need only five keys of the result. They are RV(verdict), RV(missing), RV(extra), RV(members) and
    RV(findings).
  - It does not wait for confirming discoveries. A prune that M(selfheal.cluster.membership) would first confirm is
    reported with the reason C(unconfirmed).
extends_documentation_fragment:
  - selfheal.cluster.discovery
  - selfheal.cluster.membership
  - selfheal.cluster.attributes
  - selfheal.cluster.attributes.action_group
  - selfheal.cluster.attributes.in_process
  - selfheal.cluster.attributes.read_only
options:
  cluster_file:
    description: Set by the collection to the cluster file's path.
    type: path
  node:
    description:
      - A node to explain in detail, in RV(story). Give its name, its host, its address, or its name in the source, such
        as the name of its pod.
    type: str
  driver_override:
    description: See O(selfheal.cluster.membership#module:driver_override).
    type: dict
  policy_override:
    description: See O(selfheal.cluster.membership#module:policy_override).
    type: dict
  fail_on:
    description: See O(selfheal.cluster.membership#module:fail_on).
    type: list
    elements: str
    default: []
  full:
    description: See O(selfheal.cluster.membership#module:full).
    type: bool
    default: false
notes:
  - The result also has these keys of M(selfheal.cluster.membership) - C(debug_log), C(desired), C(failed_on),
    C(islands), C(keeps_table), C(memory), C(not_ready), C(overrides), C(picture), C(reasons),
    C(refusal_causes), C(refused), C(removable), C(status), C(table), C(time), C(timings), C(unreachable_nodes),
    C(verdict_reasons) and C(views).
seealso:
  - module: selfheal.cluster.membership
  - module: selfheal.cluster.nodes_info
"""

EXAMPLES = r"""
- name: Read the topology chat, which a cluster file defines
  selfheal.cluster.membership_info:
    topology: chat
  register: chat_health

- name: Show the links between its nodes
  ansible.builtin.debug:
    var: chat_health.picture

- name: Fail if a cluster is split, without a cluster file
  selfheal.cluster.membership_info:
    topology: chat
    strategy: dns
    config:
      query: chat.example.net
      node_basename: chat
    driver_config:
      cookie: "{{ chat_cookie }}"
    fail_on: [split]
"""

RETURN = r"""
verdict:
  description: See RV(selfheal.cluster.membership#module:verdict).
  returned: always
  type: str
missing:
  description: The listed nodes that are not connected members. See RV(selfheal.cluster.membership#module:missing).
  returned: always
  type: list
  elements: str
  sample: [chat@10.0.0.3]
  version_added: 2.0.0
extra:
  description: The members that the source does not list. See RV(selfheal.cluster.membership#module:extra).
  returned: always
  type: list
  elements: str
  sample: []
  version_added: 2.0.0
members:
  description: See RV(selfheal.cluster.membership#module:members).
  returned: always
  type: list
  elements: str
findings:
  description: See RV(selfheal.cluster.membership#module:findings).
  returned: always
  type: list
  elements: dict
converged:
  description: See RV(selfheal.cluster.membership#module:converged).
  returned: always
  type: bool
changes:
  description: The last 20 changes of the past 30 days by runs that share the state directory (O(memory)), oldest first.
  returned: always
  type: list
  elements: dict
  contains:
    time:
      description: When the run ended, in UTC.
      type: str
    run:
      description: The process ID and host of the run.
      type: str
    event:
      description: V(joined), V(rejoined), V(added), V(left) or V(came_back), see M(selfheal.cluster.membership).
      type: str
    node:
      description: The name of the node.
      type: str
    reason:
      description: A human-readable explanation.
      type: str
    observer:
      description: The member on which the call was made.
      type: str
    operation:
      description: The operation on the member table, such as V(promote), or V(none) for a cluster whose membership
        consists of links.
      type: str
  sample:
    - time: "2026-11-22T14:03:07Z"
      run: 4711@control
      event: left
      node: chat@10.0.0.4
      reason: the source does not list the member
      observer: chat@10.0.0.4
      operation: null
history:
  description:
    - Like RV(changes), but also with the changes that no run has made, and with failures, up to 300 events. See
      RV(selfheal.cluster.membership#module:events[].event) for the types.
    - The key C(by) is V(schedule) or V(person) if such a run has caused the event, and otherwise V(none).
  returned: always
  type: list
  version_added: 1.1.0
  elements: dict
  sample:
    - time: "2026-11-22T14:03:07Z"
      run: 4711@control
      by: null
      event: member_left
      node: chat@10.0.0.4
      reason: the node restarted
      observer: null
      operation: null
source:
  description: The source in a few words, and the inventory host and the pod that it gives for each node.
  returned: always
  type: dict
  sample: {description: Kubernetes prod/chat, hosts: {}, pods: {chat@10.0.0.1: chat-0}}
changing:
  description: The run that is currently changing the cluster, or V(none).
  returned: always
  type: str
  sample: process 4711 on control (started at 2026-11-22 14:03 UTC)
ok_to_stop:
  description:
    - Whether each member may stop now, by the rules of M(selfheal.cluster.maintenance). The answers hold for one member
      at a time. The dictionary is empty if the cluster could not be read.
    - C(ok) is the answer. C(reasons) lists what blocks a stop, each with a C(reason) code and a C(detail). C(warnings)
      names what a stop makes unavailable. C(maintenance_until) is when the member's maintenance expires, or V(none).
      C(names) lists the member's names and addresses, and C(hosts) the hosts at which it is queried and at which its
      peers reach it.
  returned: always
  type: dict
  sample:
    kv1:
      ok: false
      reasons:
        - reason: no_quorum
          detail: "without kv1, 1 of 3 voters would run, and the quorum is 2. Down or behind: kv3"
      warnings: []
      maintenance_until: null
      names: [kv1, 10.0.2.1, "10.0.2.1:2379"]
      hosts: [10.0.2.1]
story:
  description:
    - The explanation of O(node). It checks each condition for membership, in the order in which a joining node must
      meet them.
  returned: if O(node) is given and the source could be read
  type: dict
  contains:
    nodes:
      description: The names of the nodes that match O(node). An explanation is given only if exactly one matches.
      type: list
      elements: str
      sample: [chat@10.0.0.3]
    lines:
      description:
        - The lines of the explanation. C(part) names the check and C(text) gives the finding. C(good) says whether the
          check passed, and is V(none) for a neutral line.
      type: list
      elements: dict
      sample:
        - part: cookie
          text: "cookie rejected by chat@10.0.0.3 (10.0.0.3:41235): check that driver_config.cookie or cookie_file
            matches the node's cookie. If other nodes accept it, correct the cookie on the node"
          good: false
plan:
  description: The actions that would reconcile the cluster, including the refused ones. For C(operation) see
    RV(selfheal.cluster.membership#module:steps[].operation).
  returned: always
  type: list
  elements: dict
  sample:
    - action: connect
      operation: null
      observer: chat@10.0.0.1
      node: chat@10.0.0.3
      reason: island
"""

from ..module_utils import _python_check  # noqa: F401  # pylint: disable=unused-import
from ..module_utils._config.argument_spec import TOPOLOGY_SPEC
from ..module_utils._config.topology import parse_topology
from ..module_utils._model.results import ModuleResult
from ..module_utils._module import Command, CommandRequest, run_as_module
from ..module_utils._reconcile.runs import inspect_cluster, run_with_fail_on_check
from ..module_utils._state.topology_state import open_state


def run_module(request: CommandRequest) -> ModuleResult:
    params = request.params

    def inspect_topology() -> ModuleResult:
        topology = parse_topology(params)
        state = open_state(topology, params["memory"], cluster_file=params["cluster_file"])
        return inspect_cluster(topology, params["full"], state, params["node"])

    return run_with_fail_on_check(params["fail_on"], inspect_topology)


COMMAND = Command(
    {
        **TOPOLOGY_SPEC,
        "cluster_file": {"type": "path"},
        "driver_override": {"type": "dict"},
        "fail_on": {"type": "list", "elements": "str", "default": []},
        "full": {"type": "bool", "default": False},
        "node": {"type": "str"},
        "policy_override": {"type": "dict"},
    },
    run_module,
)


def main() -> None:
    run_as_module(COMMAND)


if __name__ == "__main__":
    main()
