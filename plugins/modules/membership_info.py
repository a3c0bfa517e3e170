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
  - Compares a cluster with its source, such as DNS or Kubernetes, and changes nothing. If a cluster file defines the
    topology, give only its name in O(topology). Most plays need only RV(nodes) and RV(verdict).
    R(Use the diff,ansible_collections.selfheal.cluster.docsite.diff) has such plays.
  - RV(nodes) has one record for each node that is listed or is a member, with the following keys.
  - C(name), C(address), C(pod) - the node's name in the cluster, where it is reached, and its pod or null.
  - C(host) - its inventory host. It is null for a pod, and unless exactly one host has its name or address.
  - C(listed), C(member) - whether the source lists it, and whether it is in the cluster. Null if that is unknown.
  - C(state) - V(member) (healthy), V(joining) (starting or catching up), V(apart) (runs, but is outside or lacks
    links), V(down) (listed, and not running), V(unreachable) (silent, but may be running), V(unusable) (responds, as
    with a wrong cookie), V(maintenance) (stopped on purpose), V(leaving) (terminating, or no longer listed),
    V(removed) (pruned by this run), V(guest) (never seen listed), V(kept) (not listed, but kept by the policy) or
    V(unknown) (not queried).
  - C(since) - when that state began, in UTC, or null.
  - C(action) - V(connect) or V(prune) if M(selfheal.cluster.membership) did that or would do it, or null.
  - C(problem) - the C(code) and the C(message) that explain the state, or null.
  - RV(verdict) is the cluster's health in one word, the first of the following that applies.
  - V(discovery_failed) - the source cannot be read. The task fails.
  - V(no_node_answers) - none of the queried nodes responded. The task fails.
  - V(empty) - the source lists no nodes.
  - V(partitioned) - the members of one cluster disagree about its membership.
  - V(no_quorum) - too few voters can reach each other.
  - V(split) - the ready nodes form several groups (islands) with no link between them.
  - V(changing) - a change is in progress, such as a deploy or the delay before a removal. It also applies if most
    listed nodes are unready and outside the cluster, and no stored state shows since when.
  - V(not_whole) - a node is V(down), V(apart), V(unreachable) or V(unusable), a step is outstanding or was refused, or
    the source was read only in part. An unready node counts if it was a member and is down, or after 10 minutes.
  - V(whole) - the cluster is healthy, and matches the source apart from its guests.
extends_documentation_fragment:
  - selfheal.cluster.discovery
  - selfheal.cluster.membership
  - selfheal.cluster.attributes
  - selfheal.cluster.attributes.action_group
  - selfheal.cluster.attributes.in_process
  - selfheal.cluster.attributes.read_only
options:
  cluster_file:
    description: Internal. Do not set it.
    type: path
  node:
    description:
      - A node to explain in detail, in RV(story). Give its name, its host, its address, or its name in the source, such
        as the name of its pod.
    type: str
  driver_override:
    description: Keys of O(driver_config) to change for this run, if their values are booleans or integers, or C(lost).
    type: dict
  policy_override:
    description: Keys of O(policy) to change for this run.
    type: dict
  fail_on:
    description:
      - The outcomes that fail the task. The values are the verdicts V(discovery_failed), V(no_node_answers),
        V(empty), V(partitioned), V(no_quorum), V(split), V(changing), V(not_whole) and V(whole), and also V(busy) and
        V(state_unusable).
      - V(not_whole) also matches a split cluster, and V(state_unusable) a lasting problem with O(memory). V(busy), for
        another run's lock, matches only in M(selfheal.cluster.membership).
    type: list
    elements: str
    default: []
  full:
    description: Whether to return all RV(views) of more than 50 members.
    type: bool
    default: false
notes:
  - A failed task returns only C(msg), RV(verdict) and RV(failed_on), because Ansible prints its whole result. It
    returns all keys if the play can read them, as with C(ignore_errors) and C(register), C(failed_when) or C(rescue),
    and with C(-v).
seealso:
  - ref: ansible_collections.selfheal.cluster.docsite.results
    description: The keys inside RV(findings), RV(history), RV(memory), RV(table) and others, and the types of events.
  - module: selfheal.cluster.membership
"""

EXAMPLES = r"""
- name: Read the topology chat, which a cluster file defines
  selfheal.cluster.membership_info:
    topology: chat
  register: cluster

- name: Start this host's node if it is down
  ansible.builtin.service:
    name: chat
    state: started
  loop: "{{ cluster.nodes | selectattr('state', 'eq', 'down') | selectattr('host', 'eq', inventory_hostname) }}"
  loop_control: {label: "{{ item.name }}"}

- name: Show what is wrong with each node
  ansible.builtin.debug:
    msg: "{{ cluster.nodes | selectattr('problem') | map(attribute='problem.message') }}"
  when: cluster.verdict != 'whole'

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
nodes:
  description: One record for each node, sorted by name, with the keys at the top of this page.
  returned: always
  type: list
  elements: dict
  version_added: 4.0.0
  sample:
    - {name: chat@10.0.0.2, address: 10.0.0.2, host: web2, pod: null, listed: true, member: false, state: down,
       since: "2026-11-22T14:03:07Z", action: null, problem: {code: not_running, message: chat@10.0.0.2 is not running}}
verdict:
  description: The cluster's health, from the list at the top of this page, or null if the run did not read it.
  returned: always
  type: str
  sample: whole
verdict_reasons:
  description: Every value of RV(verdict) that applies.
  returned: always
  type: list
  elements: str
  sample: [whole]
failed_on:
  description: The values of O(fail_on) that matched.
  returned: when O(fail_on) made the task fail
  type: list
  elements: str
  sample: [split]
missing:
  description: The listed nodes that are not connected members, without terminating ones. It is empty if the discovery
    failed.
  returned: always
  type: list
  elements: str
  version_added: 2.0.0
  sample: [chat@10.0.0.3]
extra:
  description: The members in C(policy.scope) that a complete discovery does not list, also guests and protected
    members.
  returned: always
  type: list
  elements: str
  version_added: 2.0.0
  sample: []
members:
  description: The nodes that responded and their peers, in all islands, healthy or not.
  returned: always
  type: list
  elements: str
  sample: [chat@10.0.0.1]
desired:
  description: The nodes that should be in the cluster.
  returned: always
  type: list
  elements: str
  sample: [chat@10.0.0.1]
not_ready:
  description: The nodes of RV(desired) that are not connected because the source lists them as not ready.
  returned: always
  type: list
  elements: str
  sample: []
findings:
  description: The problems that the run found. Test their C(code) and C(nodes), and show their C(message).
  returned: always
  type: list
  elements: dict
  sample: [{code: login_failed, nodes: [chat@10.0.0.9]}]
converged:
  description: Whether no action is outstanding or refused, and no node is V(apart), V(unreachable), V(down) or
    V(unusable).
  returned: always
  type: bool
  sample: true
history:
  description: The stored events of the past 30 days, oldest first, up to 300.
  returned: always
  type: list
  elements: dict
  version_added: 1.1.0
  sample: [{event: member_left, node: chat@10.0.0.4}]
changes:
  description: The last 20 entries of RV(history) in which a run changed the cluster.
  returned: always
  type: list
  elements: dict
  sample: [{event: left, node: chat@10.0.0.4}]
source:
  description: The source's C(description), and the C(hosts) and C(pods) that it gives, by node.
  returned: always
  type: dict
  sample: {description: Kubernetes prod/chat}
changing:
  description: The run that is currently changing the cluster, or null.
  returned: always
  type: str
  sample: process 4711 on control
ok_to_stop:
  description: Whether each member may stop now, one at a time, by the rules of M(selfheal.cluster.maintenance).
    Each has C(ok), C(reasons) (with C(reason) and C(detail)), C(warnings), C(maintenance_until), C(names) and C(hosts).
  returned: always
  type: dict
  sample: {kv1: {ok: true}}
story:
  description: The explanation of O(node), with one line for each condition of membership.
  returned: if O(node) is given and the source could be read
  type: dict
  sample: {nodes: [chat@10.0.0.3]}
plan:
  description: The steps that would reconcile the cluster. Their C(action) is V(connect), V(prune), or V(refuse) for a
    step that is not allowed.
  returned: always
  type: list
  elements: dict
  sample: [{action: connect, node: chat@10.0.0.3}]
refused:
  description: The steps that are needed but not allowed, each with a reason code.
  returned: always
  type: list
  elements: dict
  sample: [{node: chat@10.0.0.5, action: prune, operation: null, reason: max_prune}]
refusal_causes:
  description: The C(detail) of RV(refused), with one entry for each C(action), C(reason) and group of C(nodes).
  returned: always
  type: list
  elements: dict
  sample: []
removable:
  description: The names or IDs of the members that a run would remove if its option C(remove) named them.
  returned: always
  type: list
  elements: str
  sample: [chat@10.0.0.4]
overrides:
  description: How a person can override, for one run, the refusals that need more than a name.
  returned: always
  type: list
  elements: dict
  sample: []
debug_log:
  description: The last 5,000 lines of the debug log, with secrets masked.
  returned: with C(-vvv) or more, also on failure
  type: list
  elements: str
  sample: ["2026-11-22T14:03:07.412Z chat: discovery is complete"]
status:
  description: The status of the discovery, V(complete), V(partial) or V(failed).
  returned: always
  type: str
  sample: complete
reasons:
  description: Why RV(status) is not V(complete), or the verdict not V(whole) although all links exist.
  returned: always
  type: list
  elements: str
  sample: []
views:
  description: The peers that each member lists. Above 50 members, complete views need O(full=true).
  returned: always
  type: dict
  sample: {chat@10.0.0.1: [chat@10.0.0.2]}
islands:
  description: The groups of members that have no link to each other.
  returned: always
  type: list
  elements: list
  sample: [[chat@10.0.0.1]]
keeps_table:
  description: Whether the cluster keeps a member table, as etcd does. It is false if the run made no plan.
  returned: always
  type: bool
  sample: false
unreachable_nodes:
  description: Why each node that could not be queried failed, by name.
  returned: always
  type: dict
  sample: {chat@10.0.0.9: connection refused}
memory:
  description: A summary of the stored state (O(memory)), such as its location and the pause.
  returned: always
  type: dict
  sample: {paused: null}
picture:
  description: The lines of a text diagram of the links or the member table.
  returned: always
  type: list
  elements: str
  sample: ["chat: 2 desired, 2 members, 1 island"]
table:
  description: The cluster's own member list, with its C(leader), C(quorum) and C(members), or null for a mesh.
  returned: always
  type: dict
  sample: {system: etcd, leader: 10.0.0.1}
time:
  description: When the cluster was read, in UTC.
  returned: always
  type: str
  sample: "2026-11-22T14:03:07Z"
timings:
  description: The seconds that each phase of the run took.
  returned: always
  type: dict
  sample: {discover: 0.01}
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
        state = open_state(topology, params["memory"], context=request.context, cluster_file=params["cluster_file"])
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
