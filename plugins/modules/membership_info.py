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
    topology, give only its name in O(topology). Most plays need only two keys of the result.
  - RV(nodes) has one record for each node that is listed or is a member, with its C(name), C(address), inventory
    C(host), C(state) and C(problem). A healthy node's state is V(member), and a crashed node's is V(down).
    R(Use the diff,ansible_collections.selfheal.cluster.docsite.diff) has plays that act on the records.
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
    description: Keys of O(driver_config) to change for this run.
      See O(selfheal.cluster.membership#module:driver_override).
    type: dict
  policy_override:
    description: Keys of O(policy) to change for this run.
    type: dict
  fail_on:
    description: The values of RV(verdict) that fail the task. V(not_whole) also matches a split cluster, and
      V(state_unusable) matches a lasting problem with O(memory). The task always fails if the source cannot be read
      or no node responds.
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
  - module: selfheal.cluster.membership
  - module: selfheal.cluster.nodes_info
"""

EXAMPLES = r"""
- name: Read the topology chat, which a cluster file defines
  selfheal.cluster.membership_info:
    topology: chat
  register: cluster

- name: Start the nodes that are down
  ansible.builtin.service:
    name: chat
    state: started
  delegate_to: "{{ item.host }}"
  loop: "{{ cluster.nodes | selectattr('state', 'eq', 'down') | selectattr('host') }}"
  run_once: true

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
  description: One record for each node that is listed or is a member, sorted by name.
  returned: always
  type: list
  elements: dict
  version_added: 4.0.0
  contains:
    name:
      description: The node's name in the cluster.
      type: str
    address:
      description: The host name or IP address at which the node is reached, or null.
      type: str
    host:
      description: The inventory host on which the node runs. It is null unless exactly one host has the node's name or
        address, and for a pod. With C(async), only the strategy V(inventory) sets it.
      type: str
    pod:
      description: The node's pod, or null.
      type: str
    listed:
      description: Whether the source lists the node, or null if that could not be read.
      type: bool
    member:
      description: Whether the node is in the member list, or in a mesh in the main island. Null if no node responded.
      type: bool
    state:
      description:
        - V(member) - runs, and is a full member with all its links.
        - V(joining) - is starting, or is catching up with the cluster.
        - V(apart) - runs, but is outside the cluster or lacks links.
        - V(down) - is listed, and is not running as far as the run can tell.
        - V(unreachable) - does not respond, but may be running.
        - V(unusable) - responds, but cannot be used, as with a wrong cookie.
        - V(maintenance) - was stopped on purpose, under M(selfheal.cluster.maintenance).
        - V(leaving) - is terminating, or is a member that the source no longer lists.
        - V(removed) - was pruned by this run.
        - V(guest) - runs as a member, but was never seen listed.
        - V(kept) - is not listed, and the policy protects it or its scope excludes it.
        - V(unknown) - has not been queried.
      type: str
    since:
      description: When the state began, in UTC, or null if the stored state does not show that.
      type: str
    action:
      description: V(connect), V(prune) or null. It is what M(selfheal.cluster.membership) did, or else would do.
      type: str
    problem:
      description: The C(code) and the C(message) of the finding that explains the state, or null.
      type: dict
  sample:
    - {name: chat@10.0.0.2, address: 10.0.0.2, host: web2, pod: null, listed: true, member: false, state: down,
       since: "2026-11-22T14:03:07Z", action: null, problem: {code: not_running, message: chat@10.0.0.2 is not running}}
verdict:
  description: The cluster's health in one word, from the list at the top of this page. It is null if the run ended
    before it read the cluster.
  returned: always
  type: str
  sample: whole
missing:
  description:
    - The listed nodes that are not connected members, without terminating ones. It is empty if the discovery failed.
    - A connected member of a mesh responds, and is linked with all listed nodes in the largest island. A connected
      member of a table runs, and needs no further step, such as a promotion.
  returned: always
  type: list
  elements: str
  sample: [chat@10.0.0.3]
  version_added: 2.0.0
extra:
  description: The members in C(policy.scope) that the source does not list, including guests and protected members. It
    is empty unless RV(status) is V(complete).
  returned: always
  type: list
  elements: str
  sample: []
  version_added: 2.0.0
members:
  description: The nodes that responded and their peers, in all islands. For the healthy members, select the state
    V(member) from RV(nodes).
  returned: always
  type: list
  elements: str
  sample: [chat@10.0.0.1, chat@10.0.0.2]
findings:
  description:
    - The problems that the run found, as data. Nodes that have the same problem share one entry.
    - Test the code and the nodes. The wording of the other keys may change in any release.
    - The R(troubleshooting guide,ansible_collections.selfheal.cluster.docsite.troubleshooting) explains each code.
  returned: always
  type: list
  elements: dict
  contains:
    code:
      description: The kind of problem. For a refused step, it is the reason in RV(refused).
      type: str
      sample: login_failed
    nodes:
      description: The nodes that have the problem. Empty if it concerns the whole topology.
      type: list
      elements: str
      sample: [chat@10.0.0.9]
    observer:
      description: The member that saw the problem or made the step, or null for the host that runs the module.
      type: str
      sample: chat@10.0.0.1
    action:
      description: V(connect) or V(prune) if the finding is about a step, or else null.
      type: str
      sample: connect
    operation:
      description: The operation on the member table of a step that did not finish, such as V(promote), or else null.
      type: str
      sample: promote
    evidence:
      description: What was observed.
      type: list
      elements: str
      sample: ["10.0.0.9:4370"]
    cause:
      description: What is wrong. Empty if the code and the evidence say it all.
      type: str
      sample: the node's certificate is not valid yet
    remedy:
      description: What to do. Empty if nothing is known, or if the cause includes the advice.
      type: str
      sample: Check that driver_config.cookie or cookie_file matches the node's cookie
    fatal:
      description: Whether the run failed with this finding. The task's error message then has it, and no warning does.
      type: bool
      sample: false
    message:
      description: The finding in one line, as in the module's warnings.
      type: str
      sample: "chat@10.0.0.9 is unreachable: connection refused at 10.0.0.9:4370."
converged:
  description:
    - Whether no action is outstanding or refused, and no other membership problem was found. In a cluster with a member
      table, it is not enough that all links exist.
    - It is false while a node is V(apart), V(unreachable), V(down) or V(unusable).
  returned: always
  type: bool
  sample: true
changes:
  description: The last 20 entries of RV(history) in which a run changed the cluster. Their C(event) is V(joined),
    V(rejoined), V(added), V(left) or V(came_back).
  returned: always
  type: list
  elements: dict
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
    - The changes and failures of the past 30 days in the state (O(memory)), oldest first, up to 300 events.
    - The C(events) of M(selfheal.cluster.membership) have the same form. There, a node appears at most once for each
      type, and a change that the run undid is omitted. A loop reports a failed connect or a refusal only when it
      begins.
  returned: always
  type: list
  version_added: 1.1.0
  elements: dict
  contains:
    event:
      description:
        - V(joined) - a desired node was linked into the largest island. With C(duration), it has all its links.
        - V(rejoined) - a member had to leave and rejoin, to repair its links. C(reason) gives the cause.
        - V(added) - a node was added to the member list and has not started yet.
        - V(left) - a node was pruned, and no member lists it any more.
        - V(held) - a step for this node did harm, and is now held. C(reason) says what was lost.
        - V(came_back) - a node that had left earlier reappeared and was pruned again.
        - V(connect_failed) - a node could not be connected and still lacks a link.
        - V(connect_refused) - a node was not connected, because that is unsafe or has to wait.
        - V(prune_refused) - the policy prevented the removal of a node.
        - V(verdict_changed) - RV(verdict) differs from the previous run's verdict. Without stored state, it is compared
          with the verdict at the start of this run.
        - V(member_joined) and V(member_left) - the members differ from the stored ones, whoever has changed them.
        - V(member_failed) and V(member_recovered) - the cluster still lists a member that is down, or the member runs
          again.
        - V(run_failed) and V(run_recovered) - runs have begun to fail, or succeed again.
        - V(trouble_began) and V(trouble_ended) - a problem has lasted for about three minutes, or is over.
        - V(events_dropped) - the hook C(on_event) will not get some events.
        - V(paused) and V(resumed) - a pause was set or ended.
        - The following types occur only in the result of a loop (C(duration)).
        - V(lost) and V(back) - a listed node stopped responding, or responds again.
        - V(round_failed) and V(recovered) - a run was aborted, or succeeded after an aborted run.
        - V(watch) - the watch on the source was lost or restored.
        - V(memory) - the stored state (O(memory)) became unusable or usable again.
      type: str
    node:
      description: The name of the node. It is V(none) if the event concerns the whole topology.
      type: str
    reason:
      description: The reason code from RV(refused) for V(prune_refused), that code and its explanation for
        V(connect_refused), the last error for V(connect_failed), and otherwise a human-readable explanation.
      type: str
    observer:
      description: The member on which the call was made, V(none) if there was no call.
      type: str
    operation:
      description: The operation of the step that caused the event, as in RV(plan), or V(none).
      type: str
    time:
      description: When it happened, in UTC. In C(events), only with C(duration) or an C(id).
      type: str
    by:
      description: V(schedule) or V(person) if such a run has caused the event, and otherwise V(none). In C(events),
        only with an C(id).
      type: str
    run:
      description: The process ID and host of the run. Not in C(events).
      type: str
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
          text: "cookie rejected by 10.0.0.3:41235"
          good: false
plan:
  description:
    - The actions that would reconcile the cluster, including the refused ones. A prune that
      M(selfheal.cluster.membership) would first confirm with further discoveries has the reason C(unconfirmed).
    - C(operation) is the change of the member table, or V(none) in a mesh. With etcd it is V(add_learner), V(promote),
      V(update_peer_url) or V(remove). With RabbitMQ it is V(join), V(add_replica) or V(forget). With Redis Cluster it
      is V(meet), V(add_slots), V(replicate), V(migrate_slots), V(finish_migration), V(failover), V(drain) or V(forget).
    - A step V(add_learner) is V(pending) once the learner is in the member list. Until the learner starts, RV(refused)
      contains V(promote) with the reason V(awaiting_start).
  returned: always
  type: list
  elements: dict
  sample:
    - action: connect
      operation: null
      observer: chat@10.0.0.1
      node: chat@10.0.0.3
      reason: island
debug_log:
  description: The last 5,000 lines of the debug log, which shows what was discovered, what each member reported, each
    decision with its reason, and each call with its duration. Secrets are masked.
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
    - Why RV(status) is not V(complete), and any problems that prevent the verdict V(whole) even if all links exist.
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
not_ready:
  description: The nodes of RV(desired) that are left out of connects because the source lists them as not ready. It is
    empty if C(config.include_not_ready) is true.
  returned: always
  type: list
  elements: str
  sample: [chat@10.0.0.3]
views:
  description: The peers that each member lists, keyed by member name. With more than 50 members, only the views that do
    not list all other members are returned, unless O(full=true).
  returned: always
  type: dict
  sample:
    chat@10.0.0.1: [chat@10.0.0.2]
    chat@10.0.0.2: [chat@10.0.0.1]
islands:
  description: The member names in each island. An island is a group of members with no link to any other group, so more
    than one island means that the cluster is split.
  returned: always
  type: list
  elements: list
  sample:
    - [chat@10.0.0.1, chat@10.0.0.2]
removable:
  description: The refused members and the guests that a run would remove if its option C(remove) named them. A member
    that has an ID is given by that ID.
  returned: always
  type: list
  elements: str
  sample: [chat@10.0.0.4]
overrides:
  description:
    - How a person can override the refusals that need more than a name (see RV(removable)), for one run. The quorum
      and a doubtful discovery have no override.
    - C(variables) is the JSON text of the extra variables for the playbook C(converge). C(gives_up) names the data
      that such a run loses, and C(risks) the checks that it skips. C(action), C(nodes) and C(reason) identify the step.
  returned: always
  type: list
  elements: dict
  sample:
    - action: prune
      reason: last_copy
      nodes: [rabbit@mq3]
      gives_up: [queue://mail]
      risks: []
      variables: '{"converge_remove": ["rabbit@mq3"], "converge_policy_override": {"accept_loss": ["queue://mail"]}}'
refusal_causes:
  description: The explanations of RV(refused). Nodes that are refused for the same cause share one entry.
  returned: always
  type: list
  elements: dict
  sample:
    - action: prune
      reason: prune_off
      nodes: [chat@10.0.0.5]
      detail: policy.prune is false
refused:
  description: The actions that are needed but were not allowed, each with a reason code. The guide
    R(Troubleshooting,ansible_collections.selfheal.cluster.docsite.troubleshooting) explains the codes, and
    RV(refusal_causes) has the details. For C(operation) see RV(plan).
  returned: always
  type: list
  elements: dict
  sample:
    - node: chat@10.0.0.5
      action: prune
      operation: null
      reason: max_prune
keeps_table:
  description: Whether the cluster keeps a member table, as etcd and RabbitMQ do, instead of links. It is V(false) if
    the run ended before it made a plan.
  returned: always
  type: bool
  sample: false
unreachable_nodes:
  description: The reason why each unreachable node did not respond, keyed by node name.
  returned: always
  type: dict
  sample:
    chat@10.0.0.9: "connection refused at 10.0.0.9:4369 (epmd)"
verdict_reasons:
  description: Every value of RV(verdict) that applies, in the order of the list at the top.
  returned: always
  type: list
  elements: str
  sample: [whole]
failed_on:
  description: The values of O(fail_on) that matched and made the task fail.
  returned: when O(fail_on) made the task fail
  type: list
  elements: str
  sample: [split]
memory:
  description: A summary of the state that is stored for this topology (O(memory)).
  returned: always
  type: dict
  contains:
    location:
      description: The directory or ConfigMap that holds the topology's state, or V(none) if no state is stored.
      type: str
    folder:
      description: The same as RV(memory.location) if that is a directory, and otherwise V(none).
      type: str
    lasts:
      description: Whether later runs will find the state. It is V(false) if the state ends with a job's container.
      type: bool
    scheduled:
      description: When a scheduled run last used the state, in UTC, or V(none). In Kubernetes it may lag by 5 minutes.
      type: str
    schedule_version:
      description:
        - The collection's version in the last scheduled run, or an empty string if that run could not read it.
        - It is V(none) if there was no such run.
      type: str
    missing:
      description: The time since which each member has been missing from the source, keyed by member name.
      type: dict
    paused:
      description: A description of the current pause, or V(none) if the topology is not paused.
      type: str
    holds:
      description:
        - The steps that did harm, and that runs refuse with the reason C(held).
        - Each has the keys C(action), C(operation), C(nodes), C(since), C(until) and C(detail). C(until) is V(none) if
          only C(clear_holds) ends the hold.
      type: list
      elements: dict
    changed:
      description: When a run last changed the cluster, in UTC, or V(none) if unknown.
      type: str
  sample:
    location: /home/ann/.ansible/selfheal.cluster/chat-0f343b0931126a20
    folder: /home/ann/.ansible/selfheal.cluster/chat-0f343b0931126a20
    lasts: true
    scheduled:
    schedule_version:
    missing:
      chat@10.0.0.4: "2026-11-22T14:03:07Z"
    paused:
    holds: []
    changed: "2026-11-22T13:50:00Z"
picture:
  description: A text diagram of the cluster's links or member table, as a list of lines.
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
    - The cluster's own member list, or V(none) for a cluster whose membership consists of links.
    - The manual's pages on etcd, Redis Cluster and your own systems describe the keys that only they use.
  returned: always
  type: dict
  contains:
    system:
      description: The name of the system, such as V(etcd) or V(RabbitMQ).
      type: str
    leader:
      description: The name of the leader, or V(none) if there is no leader.
      type: str
    quorum:
      description: How many votes a change needs, or V(none) if the system has no votes.
      type: int
    tolerance:
      description: How many more members can fail before the cluster or its replicated data stops working. Settings and
        the placement of replicas can lower it. A negative value means that quorum is lost.
      type: int
    members:
      description: All members. A value that is unknown, or that the system does not have, is V(none).
      type: list
      elements: dict
      contains:
        name:
          description: The name used in plans, steps and events. While the source lists the member, this is its name in
            the source.
          type: str
        display_name:
          description: The member's own name, which is the same whether or not the source lists it.
          type: str
        id:
          description: The member ID that the system assigned.
          type: str
        state:
          description: V(runs) if the member responds, V(silent) if it does not, V(dead) if a majority of voters cannot
            reach it either, or V(unstarted) if it was added but has never run.
          type: str
        role:
          description: V(leader), V(voter), V(learner) or V(non_voter). V(member) if all are equal, as in RabbitMQ.
            V(primary) or V(replica) in Redis Cluster. V(leader) or V(replica) in a system without votes.
          type: str
        voter:
          description: Whether the member votes. It is false for a learner. In Redis Cluster, primaries with slots vote.
          type: bool
        version:
          description: The version of the server.
          type: str
        holds:
          description: How many C(queues) and C(streams) have a replica on a running member of RabbitMQ, or how many
            C(slots) and C(keys) a running member of Redis Cluster has.
          type: dict
        start:
          description: The environment variables with which to start a member that was added but has never run.
            Otherwise empty.
          type: dict
  sample:
    system: etcd
    leader: 10.0.0.1
    quorum: 1
    tolerance: 0
    members:
      - {name: 10.0.0.1, display_name: kv1, id: 8e9e05c52164694d, state: runs, role: leader, voter: true}
time:
  description: When the cluster was read, in UTC.
  returned: always
  type: str
  sample: "2026-11-22T14:03:07Z"
timings:
  description: The duration of each phase of the run, in seconds.
  returned: always
  type: dict
  sample:
    discover: 0.01
    observe: 0.02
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
