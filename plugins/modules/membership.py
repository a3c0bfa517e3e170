#!/usr/bin/python
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep a cluster whole: discover, compare, connect what is missing and prune what no longer belongs."""

from __future__ import annotations

DOCUMENTATION = r"""
module: membership
short_description: Connect the nodes that are missing in a cluster, and prune those that no longer belong
version_added: 0.1.0
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - Discovers the nodes that should be in the cluster, reads the view of every member, connects what is missing,
    prunes what no longer belongs, and reads again, for up to O(max_rounds) rounds.
  - A failed or doubtful discovery never removes a member. Only a complete discovery, confirmed, inside the limits of
    O(policy), prunes.
extends_documentation_fragment:
  - selfheal.cluster.discovery
  - selfheal.cluster.membership
  - selfheal.cluster.membership.views
  - selfheal.cluster.attributes
  - selfheal.cluster.attributes.action_group
  - selfheal.cluster.attributes.in_process
options:
  lock_timeout:
    description:
      - How long to wait for another run that has the same O(memory) and changes the cluster. After that this
        run ends without a change and does not fail. RV(reasons) names the other run.
    type: str
    default: "30"
  max_rounds:
    description:
      - How many rounds may be made until the cluster has converged.
    type: int
    default: 5
  memory_settle:
    description:
      - For a cluster that keeps a table of its members, such as that of O(driver=etcd). A change that got no answer may
        be carried out later, so nothing else is changed until it is known what became of it. With this option you say
        that nothing will come of it any more.
    type: bool
    default: false
  duration:
    description:
      - How long to continue after the first run of up to O(max_rounds) rounds, such as V(1h), with a run every
        O(interval). The connections to the members stay open in between.
      - With V(0) there is one run. In check mode there is always only one.
      - A failed discovery, or a cluster in which no node answers, does not end the loop. The task fails if this is the
        state at the end.
      - Each event is shown on the standard error as it happens, if the task runs on the control host itself without
        C(become) and without C(async).
    type: str
    default: "0"
  interval:
    description:
      - With O(duration), the time from the beginning of one run to that of the next. Failed actions are tried again
        sooner, after 1, 2, 4 seconds and so on.
      - V(ttl) follows the time to live of the DNS records, between 1 and 300 seconds, for O(strategy=dns),
        O(strategy=dns_srv), O(strategy=kubernetes_dns) and O(strategy=kubernetes_dns_srv).
    type: str
    default: "30"
  watch:
    description:
      - With O(duration), whether the source is watched, so that a run follows each of its changes at once, at most one
        a second. There still is a run every O(interval).
      - V(auto) watches the source if it can be watched, which only O(strategy=kubernetes) supports. V(false) never
        watches, and V(true) with another strategy polls and gives a warning.
      - It needs the verb C(watch) on what is listed. If that right is missing, this is reported once, and the runs
        follow O(interval).
    type: str
    default: auto
  events_file:
    description:
      - With O(duration), a file to which each event is appended as it happens, as a line of JSON with C(time),
        C(topology), C(event), C(node), C(reason) and C(observer), as in RV(events).
      - There are also V(started), V(alive) every 5 minutes, and V(ended), which say how the loop itself is. RV(events)
        does not have them.
      - Without O(duration) there is V(waiting) alone, which says what a run that takes long is waiting for.
    type: path
attributes:
  check_mode:
    description: Can run in check mode and return changed status prediction without modifying target.
    support: full
    details:
      - It waits for confirmations as the real run does, and predicts its actions node by node.
  diff_mode:
    description: Will return details on what has changed (or possibly needs changing in check mode), when in diff mode.
    support: full
  idempotent:
    description: When run twice in a row outside check mode, with the same arguments, the second invocation indicates
      no change.
    support: full
    details:
      - A cluster that has converged is not changed.
seealso:
  - module: selfheal.cluster.membership_info
  - module: selfheal.cluster.nodes_info
  - plugin: selfheal.cluster.nodes
    plugin_type: inventory
"""

EXAMPLES = r"""
- name: Keep the chat cluster whole
  selfheal.cluster.membership:
    topology: chat
    strategy: kubernetes
    config:
      namespace: prod
      service_name: chat
      node_basename: chat
    driver_config:
      cookie: "{{ lookup('ansible.builtin.env', 'CHAT_COOKIE') }}"

- name: Connect nodes and prune none
  selfheal.cluster.membership:
    topology: web
    strategy: dns
    config:
      query: web.example.net
      node_basename: web
    driver_config:
      cookie_file: /etc/web/cookie
    policy:
      prune: false

- name: Keep the chat cluster whole for an hour, at once when Kubernetes reports a change
  selfheal.cluster.membership:
    topology: chat
    strategy: kubernetes
    config:
      namespace: prod
      service_name: chat
      node_basename: chat
    driver_config:
      cookie_file: /etc/chat/cookie
    duration: 3600
    interval: 60

- name: Keep a cluster of Serf agents whole
  selfheal.cluster.membership:
    topology: web
    strategy: dns
    config:
      query: web.example.net
    driver: exec
    driver_config:
      format: json
      path: members[?status=='alive'].name
      down_path: members[?status=='failed'].name
      unsettled_path: members[?status=='leaving'].name
      transitive: true
    list_nodes: [serf, members, -format=json, "-rpc-addr={observer_address}:7373"]
    connect: [serf, join, "-rpc-addr={observer_address}:7373", "{node_address}:7946"]
    disconnect: [serf, force-leave, "-rpc-addr={observer_address}:7373", "{node}"]
    policy:
      scope: ["10.*"]

- name: Take the nodes from an inventory group
  selfheal.cluster.membership:
    topology: queue
    strategy: static
    config:
      nodes: "{{ groups['queue'] | map('regex_replace', '^', 'queue@') }}"
    policy:
      scope: ["queue@*"]
      max_prune: "1"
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
  description: The explanations of RV(refused). Nodes that are refused for the same cause share one entry.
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
connected:
  description: The node of each connect that worked, and the member that connected it. In check mode, those planned.
  returned: always
  type: list
  elements: dict
  sample:
    - observer: chat@10.0.0.1
      node: chat@10.0.0.3
pruned:
  description: The node of each prune that worked, and the member on which it was called. In check mode, those planned.
  returned: always
  type: list
  elements: dict
  sample:
    - observer: chat@10.0.0.4
      node: chat@10.0.0.4
steps:
  description:
    - Every call that was begun, in order, and what became of it. It shows what RV(connected) and RV(pruned) do not
      have, such as a member that is still joining. Only the last 1,000 are kept.
    - In a cluster that votes on its members each RV(steps[].stage) has one step.
  returned: always
  type: list
  elements: dict
  contains:
    stage:
      description: Steps with the same number were taken side by side. With O(duration) each run begins at 1.
      type: int
    verb:
      description: V(connect) or V(prune).
      type: str
    operation:
      description:
        - What the step does to the member table, V(none) where links decide who is a member.
        - With etcd V(add_learner), V(promote) or V(remove). With RabbitMQ V(join), V(add_replica) or V(forget).
        - V(add_learner) is V(pending) once the learner is on the list. RV(refused) then has V(promote) with the reason
          V(awaiting_start), until the learner is started.
      type: str
    node:
      description: The node that it is about.
      type: str
    observer:
      description: The member on which the call was made.
      type: str
    state:
      description: V(done), V(failed), V(pending) if it goes on, V(unknown) if it may be carried out later, and in check
        mode V(planned).
      type: str
    reason:
      description: Why it was done, or why it is not done yet.
      type: str
    progress:
      description: How far it is, if it is V(pending).
      type: str
  sample:
    - stage: 1
      verb: connect
      operation: null
      node: chat@10.0.0.3
      observer: chat@10.0.0.1
      state: done
      reason: no member lists it
      progress: ""
refused:
  description: Actions that are necessary and were not allowed, each with the reason in one word. The guide
    R(Troubleshooting,ansible_collections.selfheal.cluster.docsite.troubleshooting) explains each word, and RV(refusal_causes) has
    the details.
    For C(operation) see RV(steps[].operation).
  returned: always
  type: list
  elements: dict
  sample:
    - node: chat@10.0.0.5
      action: prune
      operation: null
      reason: max_prune
events:
  description:
    - The net changes of the run. Each node appears at most once per event type. What was undone in the same run is left
      out.
    - V(joined) means that the desired node was linked into the largest island. V(added) means that it is on the list of
      the members and has not started yet. V(left) means that it was pruned, and no
      member lists it any more. V(came_back) means the same of a node that had left before. V(connect_failed) means that
      it could not be connected and still lacks the link. V(prune_refused) means that the policy keeps it.
      V(verdict_changed) has no node and means that RV(verdict) differs from that of the run before, or from that at the
      beginning of this run if nothing is remembered.
    - In check mode it is empty. The planned actions are in RV(connected), RV(pruned) and RV(refused).
    - With O(duration) it has the events of all runs in the order in which they happened. V(connect_failed) and
      V(prune_refused) appear once, when they begin. V(lost) means that a listed node no longer answers, V(back) that it
      answers again. V(round_failed) means that a run was aborted, V(recovered) that the next one succeeded,
      V(watch) that a watch was lost or works again, and V(memory) that the O(memory) cannot be used or can be again.
      These four have no node. Only the last 1,000 events are kept, as in RV(connected) and RV(pruned).
  returned: always
  type: list
  elements: dict
  contains:
    event:
      description: V(joined), V(added), V(left), V(came_back), V(connect_failed), V(prune_refused) or
        V(verdict_changed), with O(duration) also V(lost), V(back), V(round_failed), V(recovered),
        V(watch) or V(memory).
      type: str
    node:
      description: The name of the node, V(none) if the event is not about one.
      type: str
    reason:
      description: With V(prune_refused) the word that RV(refused) has, with V(connect_failed) the last error, otherwise
        a text for people.
      type: str
    observer:
      description: The member on which the call was made, V(none) if there was no call.
      type: str
    operation:
      description: The RV(steps[].operation) of the step that caused it, or V(none).
      type: str
    before:
      description: The verdict before. Only with V(verdict_changed).
      type: str
    after:
      description: The verdict now. Only with V(verdict_changed).
      type: str
    time:
      description: When it happened, in UTC. Only with O(duration).
      type: str
  sample:
    - event: joined
      node: chat@10.0.0.3
      reason: it is in the largest island now
      observer: chat@10.0.0.1
      operation: null
busy:
  description: Which other run changed the cluster, so that this one changed nothing, V(none) if there was none.
  returned: always
  type: str
  sample: "busy: process 4711 on control, which began at 2026-11-22 14:03 UTC, is changing this cluster, so nothing was
    changed; the next run goes on"
rounds:
  description: How many rounds were made.
  returned: always
  type: int
  sample: 1
"""

from dataclasses import replace

from ..module_utils._config.argument_spec import TOPOLOGY_SPEC
from ..module_utils._config.topology import topology_of
from ..module_utils._config.values import duration_of
from ..module_utils._model.errors import RoundError
from ..module_utils._model.results import Returned
from ..module_utils._module import Command, Request, run
from ..module_utils._reconcile.loop import keep_whole
from ..module_utils._reconcile.pace import pace_of
from ..module_utils._reconcile.runs import converge, failing_on
from ..module_utils._results.events_file import EventsFile
from ..module_utils._state.topology_state import open_state


def run_module(request: Request) -> Returned:
    return failing_on(request.params["fail_on"], lambda: _run(request))


def _run(request: Request) -> Returned:
    params = request.params
    topology = topology_of(params)
    pace = pace_of(topology.source, params)
    topology = replace(topology, warnings=topology.warnings + pace.warnings)
    state = open_state(topology, params["memory"], duration_of("lock_timeout", params["lock_timeout"]))
    if params["memory_settle"]:
        state.table.override_intent(for_later_runs=not request.check_mode)
    events = EventsFile(topology.name, params["events_file"], request.masked)
    if request.check_mode or not pace.duration:
        return converge(topology, request.check_mode, params["max_rounds"], params["full"], state, events.append)
    try:
        kept = keep_whole(topology, params["max_rounds"], params["full"], pace, events.append, state)
    except RoundError as error:
        error.warnings = [*error.warnings, *events.problems]
        raise
    return kept._replace(warnings=[*kept.warnings, *events.problems])


COMMAND = Command(
    {
        **TOPOLOGY_SPEC,
        "fail_on": {"type": "list", "elements": "str", "default": []},
        "full": {"type": "bool", "default": False},
        "lock_timeout": {"type": "str", "default": "30"},
        "max_rounds": {"type": "int", "default": 5},
        "memory_settle": {"type": "bool", "default": False},
        "duration": {"type": "str", "default": "0"},
        "interval": {"type": "str", "default": "30"},
        "watch": {"type": "str", "default": "auto"},
        "events_file": {"type": "path"},
    },
    run_module,
)


def main() -> None:
    run(COMMAND)


if __name__ == "__main__":
    main()
