#!/usr/bin/python
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Say which nodes should be in a cluster, which are, and what would heal it."""

from __future__ import annotations

DOCUMENTATION = r"""
module: membership_info
short_description: Show which nodes are in a cluster, which should be, and what would heal it
version_added: 0.1.0
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - Discovers the nodes that should be in the cluster, reads the view of every member, and returns both, the islands
    that the views fall into, and the plan that M(selfheal.cluster.membership) would carry out.
  - It changes nothing and waits for no confirmation. Prunes that M(selfheal.cluster.membership) would have confirmed
    first are marked C(unconfirmed).
extends_documentation_fragment:
  - selfheal.cluster.discovery
  - selfheal.cluster.membership
  - selfheal.cluster.membership.views
  - selfheal.cluster.attributes
  - selfheal.cluster.attributes.action_group
  - selfheal.cluster.attributes.in_process
  - selfheal.cluster.attributes.read_only
options:
  node:
    description:
      - The node whose RV(story) is told as well. It is found by its name, its host, an address, or what the source
        calls it, such as the name of its pod.
    type: str
seealso:
  - module: selfheal.cluster.membership
  - module: selfheal.cluster.nodes_info
"""

EXAMPLES = r"""
- name: Read the state of a cluster
  selfheal.cluster.membership_info:
    topology: chat
    strategy: dns
    config:
      query: chat.example.net
      node_basename: chat
    driver_config:
      cookie: "{{ chat_cookie }}"
  register: chat

- name: Show the mesh
  ansible.builtin.debug:
    var: chat.picture

- name: Stop if the cluster is split
  ansible.builtin.assert:
    that: chat.islands | length == 1
"""

RETURN = r"""
debug_log:
  description: The debug log, which shows what was discovered, what each member reported, each decision with its
    reason, and each call with its duration. Secrets are masked. It has the newest 5,000 lines.
  returned: with C(-vvv) or more, also on failure
  type: list
  elements: str
  sample:
    - "2026-11-22T14:03:07.412Z chat: discovery is complete and lists 3 nodes"
status:
  description: The status of the discovery, V(complete), V(partial) or V(failed).
  returned: always
  type: str
  sample: complete
reasons:
  description:
    - Why RV(status) is not V(complete), and why the cluster is not whole although all links may exist.
  returned: always
  type: list
  elements: str
  sample: []
desired:
  description: The names of the nodes that should be in the cluster.
  returned: always
  type: list
  elements: str
  sample: [chat@10.0.0.1, chat@10.0.0.2]
members:
  description: The names of all nodes that answered or are listed by a member that did.
  returned: always
  type: list
  elements: str
  sample: [chat@10.0.0.1, chat@10.0.0.2]
views:
  description: The peers that each observer lists, by its name. In a large cluster only views that differ from the whole
    are returned, unless O(full=true).
  returned: always
  type: dict
  sample:
    chat@10.0.0.1: [chat@10.0.0.2]
    chat@10.0.0.2: [chat@10.0.0.1]
islands:
  description: The names of the members in each island, a group that is linked with no other. More than one island is a
    split cluster.
  returned: always
  type: list
  elements: list
  sample:
    - [chat@10.0.0.1, chat@10.0.0.2]
refusal_causes:
  description: The explanations of the refusals in RV(plan). Nodes that are refused for the same cause share one entry.
  returned: always
  type: list
  elements: dict
  sample:
    - action: prune
      reason: prune_off
      nodes: [chat@10.0.0.5]
      detail: policy.prune is false
keeps_table:
  description: Whether the cluster keeps a member table, as etcd and RabbitMQ do, instead of links. It is V(false) if
    the run ended before it made a plan.
  returned: always
  type: bool
  sample: false
unreachable_nodes:
  description: The nodes that gave no answer, from name to reason.
  returned: always
  type: dict
  sample:
    chat@10.0.0.9: "no epmd for chat@10.0.0.9 on 10.0.0.9:4369: Connection refused"
verdict:
  description:
    - One word that describes the topology. It is the first of the following that is true.
    - V(discovery_failed) means that the source cannot be read. V(no_node_answers) means that nodes were asked and none
      answered. V(empty) means that the source lists no node. V(partitioned) means that members of one cluster disagree
      on who is in it. V(no_quorum) means that too few voters answer each other. V(split) means that ready nodes are in
      more than one island. V(changing) means that a change is not finished. V(not_whole) means that something is left
      to do or was refused, that a ready node does not answer, or that the discovery is partial. Otherwise it is
      V(whole).
    - It is V(none) if the run ended before it saw the cluster.
  returned: always
  type: str
  sample: whole
verdict_reasons:
  description: All words of RV(verdict) that are true, in the same order.
  returned: always
  type: list
  elements: str
  sample: [whole]
failed_on:
  description: The words of O(fail_on) that hold and made the task fail.
  returned: when they did
  type: list
  elements: str
  sample: [split]
converged:
  description:
    - Whether nothing is left to do, refused actions included, and nothing else shows that the cluster is not whole. If
      the members keep a member table, links alone are not enough.
  returned: always
  type: bool
  sample: true
memory:
  description: What the runs with the same O(memory) know.
  returned: always
  type: dict
  contains:
    folder:
      description: The topology's own folder, V(none) without a memory.
      type: str
    missing:
      description: The members that the source does not list, and since when.
      type: dict
    paused:
      description: Why nothing is changed now, V(none) if it is not paused.
      type: str
    changed:
      description: When a run last changed something, in UTC, V(none) if none is known.
      type: str
  sample:
    folder: /home/ann/.ansible/selfheal.cluster/chat-0f343b0931126a20
    missing:
      chat@10.0.0.4: "2026-11-22T14:03:07Z"
    paused:
    changed: "2026-11-22T13:50:00Z"
picture:
  description: The mesh as lines of text.
  returned: always
  type: list
  elements: str
  sample:
    - "chat: 2 desired, 2 members, 1 island"
    - ""
    - "  chat@10.0.0.1    ●"
    - "  chat@10.0.0.2  ●"
table:
  description:
    - The list of members that the cluster itself keeps, V(none) where links decide who is a member.
    - RV(table.quorum) voters have to agree on a change, and RV(table.tolerance) more may fail before they cannot.
  returned: always
  type: dict
  contains:
    system:
      description: The name of the system, such as V(etcd) or V(RabbitMQ).
      type: str
    leader:
      description: The member that leads, V(none) if there is none.
      type: str
    quorum:
      description: How many voters have to agree.
      type: int
    tolerance:
      description: How many voters may still fail. Below 0 there is no quorum.
      type: int
    members:
      description: All members. A value that is unknown, or that the system does not have, is V(none).
      type: list
      elements: dict
      contains:
        name:
          description: The name in plans, steps and events. It is the name in the source while the source lists the
            member.
          type: str
        display_name:
          description: The member's own name, which is the same whether or not the source lists it.
          type: str
        id:
          description: The id that the system gave it.
          type: str
        state:
          description: V(runs), V(silent), V(dead) if most voters have lost it too, or V(unstarted) if it has never run.
          type: str
        role:
          description: V(leader), V(voter) or V(learner). V(member) in RabbitMQ, whose members are all equal.
          type: str
        voter:
          description: Whether its vote counts. It is false for a learner.
          type: bool
        endpoint:
          description: The URL at which it serves clients (etcd).
          type: str
        version:
          description: The version of the server.
          type: str
        lag:
          description: By how many entries of the Raft log it is behind the leader (etcd).
          type: int
        holds:
          description: How many C(queues) and C(streams) have a replica on it (running members of RabbitMQ).
          type: dict
        db_size:
          description: The size of its database in bytes (etcd).
          type: int
        raft_term:
          description: Its Raft term (etcd).
          type: int
        raft_index:
          description: Its Raft index (etcd).
          type: int
        start:
          description: The environment with which it joins, if it was added and has never run. Otherwise empty.
          type: dict
  sample:
    system: etcd
    leader: 10.0.0.1
    quorum: 1
    tolerance: 0
    members:
      - name: 10.0.0.1
        display_name: kv1
        id: 8e9e05c52164694d
        state: runs
        role: leader
        voter: true
        endpoint: http://10.0.0.1:2379
        version: 3.5.21
        lag: 0
        holds: null
        db_size: 20480
        raft_term: 2
        raft_index: 9
        start: {}
time:
  description: When the cluster was read, in UTC.
  returned: always
  type: str
  sample: "2026-11-22T14:03:07Z"
timings:
  description: Seconds that each part took.
  returned: always
  type: dict
  sample:
    discover: 0.01
    observe: 0.02
changes:
  description: The last 20 changes that runs with the same O(memory) made within 30 days, the oldest first.
  returned: always
  type: list
  elements: dict
  contains:
    time:
      description: When the run ended, in UTC.
      type: str
    run:
      description: The process and the host of the run.
      type: str
    event:
      description: V(joined), V(added), V(left) or V(came_back), see M(selfheal.cluster.membership).
      type: str
    node:
      description: The name of the node.
      type: str
    reason:
      description: A text for people.
      type: str
    observer:
      description: The member on which the call was made.
      type: str
    operation:
      description: What was done to the member table, such as V(promote). V(none) where links decide who is a member.
      type: str
  sample:
    - time: "2026-11-22T14:03:07Z"
      run: 4711@control
      event: left
      node: chat@10.0.0.4
      reason: discovery does not list it
      observer: chat@10.0.0.4
      operation: null
changing:
  description: The run that changes the cluster at this moment, V(none) if there is none.
  returned: always
  type: str
  sample: process 4711 on control, which began at 2026-11-22 14:03 UTC
story:
  description:
    - How it is with O(node), in the order in which it becomes a member.
  returned: if O(node) is given and the source could be read
  type: dict
  contains:
    nodes:
      description: The names of the nodes that may be meant. There is a story if it is one.
      type: list
      elements: str
      sample: [chat@10.0.0.3]
    lines:
      description:
        - The story. C(part) is what a line is about, and C(good) whether it is as it should be, if that can be said.
      type: list
      elements: dict
      sample:
        - part: cookie
          text: "cookie rejected by chat@10.0.0.3 (10.0.0.3:41235): check driver_config.cookie or cookie_file, and the
            cookie there"
          good: false
plan:
  description: What would heal the cluster, one action for each line of the plan. For C(operation) see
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

from ..module_utils._config.argument_spec import TOPOLOGY_SPEC
from ..module_utils._config.topology import topology_of
from ..module_utils._model.results import Returned
from ..module_utils._module import Command, Request, run
from ..module_utils._reconcile.runs import failing_on, inspect
from ..module_utils._state.topology_state import open_state


def run_module(request: Request) -> Returned:
    params = request.params

    def look() -> Returned:
        topology = topology_of(params)
        return inspect(topology, params["full"], open_state(topology, params["memory"]), params["node"])

    return failing_on(params["fail_on"], look)


COMMAND = Command(
    {
        **TOPOLOGY_SPEC,
        "fail_on": {"type": "list", "elements": "str", "default": []},
        "full": {"type": "bool", "default": False},
        "node": {"type": "str"},
    },
    run_module,
)


def main() -> None:
    run(COMMAND)


if __name__ == "__main__":
    main()
