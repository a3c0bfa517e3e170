#!/usr/bin/python
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The module that connects missing nodes to a cluster and prunes members that the source does not list."""

DOCUMENTATION = r"""
module: membership
short_description: Connect missing nodes to a cluster and prune members that no longer belong
version_added: 1.0.0
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - Heals a cluster. It reads the nodes that should be in the cluster from a source, such as Kubernetes or DNS, connects
    the missing nodes, prunes (removes) the members that the source does not list, and checks the result.
  - Most plays need only five keys of the result. They are RV(verdict), RV(missing), RV(extra), RV(members) and
    RV(findings).
  - If a cluster file defines the topology, give only its name in O(topology). Otherwise also set O(strategy) and
    O(config) for the source, and O(driver) and O(driver_config) for the cluster. The examples show both.
  - A failed or doubtful discovery never removes a member. A member is pruned only after a complete, confirmed
    discovery, and only within the limits of O(policy).
  - The task can succeed although the cluster stays unhealthy. After a restart, set O(wait_timeout), so that the play
    continues only when the restarted nodes are back. To require a healthy cluster, set O(fail_on).
requirements:
  - The Python library dnspython for the DNS strategies, or kubernetes for the Kubernetes API, on the host that runs the
    module. That is the controller if the task names a topology, or has C(delegate_to=localhost).
extends_documentation_fragment:
  - selfheal.cluster.membership.topology
  - selfheal.cluster.discovery
  - selfheal.cluster.attributes
  - selfheal.cluster.attributes.action_group
  - selfheal.cluster.attributes.in_process
options:
  cluster_file:
    description: Set by the collection to the cluster file's path.
    type: path
  clear_holds:
    description:
      - Ends all holds (RV(memory.holds)) before the run, so that it may repeat the steps that did harm.
    type: bool
    default: false
  driver_override:
    description:
      - Keys of O(driver_config) to change for this run, such as C(grow) or C(create). It takes the switches, the whole
        numbers and C(lost).
    type: dict
  fail_on:
    description:
      - The verdicts and other outcomes that make the task fail. The run still does all its work and returns the full
        result.
      - Every value of RV(verdict) that applies is checked, not only the main one, so V(not_whole) also matches a split
        cluster.
      - V(busy) matches a run that changed nothing because another run held the lock.
      - V(state_unusable) matches a run that could not use its stored state for a reason that does not clear by itself,
        such as a rejected credential, a missing permission or a missing namespace. An outage of the Kubernetes API does
        not match.
      - Check mode heals nothing, so it tests the verdict before the predicted changes.
      - Without O(wait_timeout), the task always fails if the discovery fails or no node responds.
    type: list
    elements: str
    default: []
  full:
    description:
      - Whether to return every member's view in a cluster of more than 50 members. Otherwise such a cluster returns
        only the views that do not list all other members.
    type: bool
    default: false
  lock_timeout:
    description:
      - How long to wait for the lock while another run with the same state (O(memory)) is changing the
        cluster. On timeout, this run ends without changes and does not fail. RV(reasons) names the other run.
    type: str
    default: "30"
  make_current:
    description:
      - Makes this run's node list the current one, even if another copy of the project has superseded it (the refusal
        C(superseded)). A loop does this only once.
    type: bool
    default: false
  max_rounds:
    description:
      - The maximum number of rounds in one run. A round reads each member's view, which is its list of peers, plans,
        and applies the plan. An Erlang node that comes up during the last round gets one more.
    type: int
    default: 5
  memory_settle:
    description:
      - For clusters with a member table, such as etcd. A membership change that got no response may still take effect
        later, so all further changes are blocked until its outcome is known. Set this option to declare that the
        pending change will not take effect, which lifts the block.
    type: bool
    default: false
  policy_override:
    description:
      - Keys of O(policy) to change for this run. The other keys, and the topology's state, stay as they are.
    type: dict
  remove:
    description:
      - Removes these members, given by name or ID, and no others. An empty list removes no member.
      - For these members, the delays, O(policy.max_prune), O(policy.prune=false) and several other checks do not apply.
        R(The policy guide,ansible_collections.selfheal.cluster.docsite.policy) lists them. A complete discovery must
        still omit each member.
      - The task fails if a named member stays. A node that has already stopped or left needs no change.
      - A name that neither the cluster, the source nor the stored state shows is returned in RV(unknown_names). It
        fails the task before any change if the cluster has a member table, or another unlisted member that the name
        could mean. Otherwise it causes a warning.
      - Cannot be combined with O(duration).
    type: list
    elements: str
  wait_timeout:
    description:
      - How long to wait until the nodes of the play's current hosts are connected members, such as V(5m). The task
        repeats its run about once a second, and fails with the nodes and the cause when the time is over. If it is
        not set, there is a single run.
      - A node of a mesh is connected if it responds and is linked with every other listed node that responds. A member
        of a table is connected if it runs and needs no further step. While the later hosts of a first deploy have no
        server, one that accepts connections may still lack its quorum.
      - The current hosts are those of the C(serial) batch, or only the task's own host with the strategy C(free). If no
        host of the play is a node, as with C(localhost), the task waits for every listed node, and for at least one.
      - A host is a node if its name or address matches a listed node or a member, or if it is in the topology's group
        C(cluster_NAME). A source such as DNS may omit a node while it starts, so the members of the last run, and those
        that left in the last hour, count too. If a host has listed nodes, only those are awaited.
      - With such a source, every host of the play is awaited if any of them is a node, even one that C(--limit) leaves
        out. Put hosts without a node, such as proxies, into another play. If no host is a node yet, the source gets 15
        seconds to list one.
      - A failed discovery is retried, as is a run in which no node responds. The task does not wait for removals, or
        for the nodes in O(remove). The time that it waits does not count towards O(policy.absent_for).
      - O(fail_on) tests only the last run. Check mode does not wait, and warns instead of failing.
      - Cannot be combined with O(duration) or C(async).
    type: str
    version_added: 2.0.0
  duration:
    description:
      - How long to keep running as a loop after the first run, such as V(1h). The loop starts a run every O(interval)
        and keeps its connections to the members open.
      - With V(0), and in check mode, there is a single run.
      - The loop continues if a discovery fails or no node responds. The task fails only if that is still so when the
        loop ends.
      - Events are printed to standard error as they happen, if the task runs on the controller without C(become) or
        C(async).
    type: str
    default: "0"
  interval:
    description:
      - With O(duration), the time from the start of one run to the start of the next. Failed actions are retried
        sooner, after 1, 2, 4 seconds and so on.
      - V(ttl) follows the time to live of the DNS records, between 1 and 300 seconds, for O(strategy=dns),
        O(strategy=dns_srv), O(strategy=kubernetes_dns) and O(strategy=kubernetes_dns_srv).
    type: str
    default: "30"
  watch:
    description:
      - With O(duration), whether to watch the source and start a run when it changes, up to about once a second. Runs
        also continue every O(interval).
      - V(auto) watches if the strategy supports it, and V(false) never watches. O(strategy=kubernetes) uses a watch of
        the API. The DNS strategies query the name up to twice a second, and start a run only for a new node, unless
        O(interval=ttl). V(true) with any other strategy gives a warning.
      - Watching Kubernetes requires the RBAC verb C(watch) on the listed objects. If that permission is missing, the
        loop reports it once and polls every O(interval).
    type: str
    default: auto
  queue_events:
    description: Set by the collection to keep events for C(on_event).
    type: bool
  hook_id:
    description: Set by the collection to a digest of C(on_event).
    type: str
  events_file:
    description:
      - With O(duration), a file to which each event is appended as it happens, as a line of JSON with C(time),
        C(topology), C(event), C(node), C(reason) and C(observer), as in RV(events).
      - The file also gets the events V(started), V(alive) (every 5 minutes) and V(ended), which describe the loop
        itself and do not appear in RV(events).
      - Without O(duration) the only event is V(waiting), which reports what a slow run is waiting for.
    type: path
attributes:
  check_mode:
    support: full
    details:
      - It waits for confirmations as the real run does, and predicts its actions node by node.
  diff_mode:
    support: full
  idempotent:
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
- name: Heal the topology chat, which a cluster file defines, and wait until the nodes of the current hosts are in it
  selfheal.cluster.membership:
    topology: chat
    wait_timeout: 5m

- name: Heal a cluster of Kubernetes pods without a cluster file, and fail unless it is whole
  selfheal.cluster.membership:
    topology: chat
    strategy: kubernetes
    config:
      namespace: prod
      service_name: chat
      node_basename: chat
    driver_config:
      cookie: "{{ chat_cookie }}"
    fail_on: [not_whole]

- name: Connect the nodes that DNS lists, and prune none
  selfheal.cluster.membership:
    topology: chat
    strategy: dns
    config:
      query: chat.example.net
      node_basename: chat
    driver_config:
      cookie: "{{ chat_cookie }}"
    policy:
      prune: false

- name: Keep healing for an hour, and react at once to changes of the source
  selfheal.cluster.membership:
    topology: chat
    duration: "{{ heal_for | default('1h') }}"
  run_once: true

- name: Heal an etcd cluster whose members are an inventory group
  selfheal.cluster.membership:
    topology: kv
    strategy: static
    config:
      nodes: "{{ groups['etcd'] | map('extract', hostvars, 'ansible_host') }}"
    driver: etcd
"""

RETURN = r"""
verdict:
  description:
    - The state of the topology in one word. It is the first of the following values that applies.
    - V(discovery_failed) - the source cannot be read.
    - V(no_node_answers) - none of the queried nodes responded.
    - V(empty) - the source lists no nodes.
    - V(partitioned) - the members of one cluster disagree about its membership.
    - V(no_quorum) - too few voters can reach each other.
    - V(split) - the ready nodes are in more than one island.
    - V(changing) - a membership change is still in progress, or running members that have left the source are waiting
      for O(policy.absent_for).
    - V(not_whole) - an action is outstanding or was refused, a ready node is unreachable, the discovery is partial,
      or an unready node has stayed outside a member list for 10 minutes.
    - V(whole) - the cluster is healthy and matches the source.
    - It is V(none) if the run ended before it read the cluster.
  returned: always
  type: str
  sample: whole
missing:
  description:
    - The listed nodes that are not connected members after the run. Terminating nodes are left out.
    - A connected member of a mesh responds, and is linked with all listed nodes in the largest island. A connected
      member of a table runs, and needs no further step, such as a promotion.
    - It is empty if the discovery failed. In check mode, it describes the cluster before the predicted changes.
  returned: always
  type: list
  elements: str
  version_added: 2.0.0
  sample: [chat@10.0.0.3]
extra:
  description:
    - The members in O(policy.scope) that the source does not list after the run, such as a retired node that waits for
      O(policy.absent_for). Guests and protected members are included.
    - It is empty unless RV(status) is V(complete).
  returned: always
  type: list
  elements: str
  version_added: 2.0.0
  sample: [chat@10.0.0.4]
members:
  description: The names of all nodes that responded, and of all nodes that those list as peers.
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
      sample: ["cookie rejected by chat@10.0.0.9 (10.0.0.9:4370)"]
    cause:
      description: What is wrong. Empty if the code and the evidence say it all.
      type: str
      sample: the node's certificate is not valid yet
    remedy:
      description: What to do. Empty if nothing is known, or if the cause includes the advice.
      type: str
      sample: check that driver_config.cookie or cookie_file matches the node's cookie. If other nodes accept it,
        correct the cookie on the node
    fatal:
      description: Whether the run failed with this finding. The task's error message then has it, and no warning does.
      type: bool
      sample: false
    message:
      description: The finding in one line, as in the module's warnings.
      type: str
      sample: "chat@10.0.0.9 could not be queried: cookie rejected by chat@10.0.0.9 (10.0.0.9:4370)"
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
    chat@10.0.0.9: "cannot connect to epmd for chat@10.0.0.9 on 10.0.0.9:4369: Connection refused"
verdict_reasons:
  description: Every value of RV(verdict) that applies, in the order given there.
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
converged:
  description:
    - Whether no action is outstanding or refused, and no other membership problem was found. In a cluster with a member
      table, it is not enough that all links exist.
  returned: always
  type: bool
  sample: true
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
          only O(clear_holds) ends the hold.
      type: list
      elements: dict
    changed:
      description: When a run last changed the cluster, in UTC, or V(none) if unknown.
      type: str
    superseded:
      description:
        - V(none), unless another copy of the project has used a newer node list.
        - The keys are C(by) (that copy), C(is_older) (whether git shows that this run's list is older) and C(running)
          (the running members that this run's list omits, or V(none) if the cluster could not be read).
      type: dict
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
    superseded:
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
connected:
  description: The successful connects, each with the C(node) and the C(observer), the member that connected it. In
    check mode, the planned connects.
  returned: always
  type: list
  elements: dict
  sample:
    - observer: chat@10.0.0.1
      node: chat@10.0.0.3
pruned:
  description: The successful prunes, each with the C(node) and the C(observer), the member on which the call was made.
    In check mode, the planned prunes.
  returned: always
  type: list
  elements: dict
  sample:
    - observer: chat@10.0.0.4
      node: chat@10.0.0.4
steps:
  description:
    - Every attempted change and its outcome, in order. Unlike RV(connected) and RV(pruned), it includes failed and
      unfinished changes, such as a member that is still joining. Only the last 1,000 are kept.
    - In a cluster that votes on membership changes, each RV(steps[].stage) has exactly one step.
  returned: always
  type: list
  elements: dict
  contains:
    stage:
      description: The stage number. Steps in the same stage ran concurrently. With O(duration), each run starts again
        at 1.
      type: int
    verb:
      description: V(connect) or V(prune).
      type: str
    operation:
      description:
        - The operation on the member table, or V(none) for a cluster whose membership consists of links.
        - With etcd V(add_learner), V(promote), V(update_peer_url) or V(remove). With RabbitMQ V(join), V(add_replica)
          or V(forget).
        - With Redis Cluster V(meet), V(add_slots), V(replicate), V(migrate_slots), V(finish_migration), V(failover),
          V(drain) or V(forget).
        - V(add_learner) is V(pending) once the learner is in the member list. Until the learner starts, RV(refused)
          contains V(promote) with the reason V(awaiting_start).
      type: str
    node:
      description: The node that the step connects or prunes.
      type: str
    observer:
      description: The member on which the call was made.
      type: str
    state:
      description: V(done), V(failed), V(pending) if it is still in progress, V(unknown) if it may or may not take
        effect, or V(planned) in check mode.
      type: str
    reason:
      description: Why the step was taken, or why it has not completed.
      type: str
    progress:
      description: The progress of a V(pending) step.
      type: str
  sample:
    - stage: 1
      verb: connect
      operation: null
      node: chat@10.0.0.3
      observer: chat@10.0.0.1
      state: done
      reason: chat@10.0.0.1 does not list it
      progress: ""
refused:
  description: The actions that are needed but were not allowed, each with a reason code. The guide
    R(Troubleshooting,ansible_collections.selfheal.cluster.docsite.troubleshooting) explains the codes, and
    RV(refusal_causes) has the details. For C(operation) see RV(steps[].operation).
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
    - The net changes of the run. Each node appears at most once per event type, and a change that was undone in the
      same run is omitted. RV(events[].event) describes the types.
    - In check mode the list is empty. The planned actions are in RV(connected), RV(pruned) and RV(refused).
    - With O(duration) it contains the events of all runs in order. Failed connects and refusals appear only when the
      condition starts. Only the last 1,000 events are kept, as in RV(connected) and RV(pruned).
  returned: always
  type: list
  elements: dict
  contains:
    event:
      description:
        - V(joined) - a desired node was linked into the largest island. With O(duration), it has all its links.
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
        - The following types occur only with O(duration).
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
      description: The RV(steps[].operation) of the step that caused the event, or V(none).
      type: str
    before:
      description: The previous verdict. Only with V(verdict_changed).
      type: str
    after:
      description: The new verdict. Only with V(verdict_changed).
      type: str
    time:
      description: When it happened, in UTC. Only with O(duration), or with an C(id).
      type: str
    id:
      description: A unique ID. Only with the types that start with V(member_), V(run_) or V(events_).
      type: str
    by:
      description: V(schedule) or V(person) if such a run has caused the event, and otherwise V(none). Only with
        an C(id).
      type: str
  sample:
    - event: joined
      node: chat@10.0.0.3
      reason: the node is now in the largest island
      observer: chat@10.0.0.1
      operation: null
waiting_events:
  description: The number of events that the hook C(on_event) has yet to handle.
  returned: always
  type: int
  version_added: 1.1.0
  sample: 0
busy:
  description: A message that names the run that held the lock and so prevented this run from making changes, or
    V(none).
  returned: always
  type: str
  sample: "busy: process 4711 on control (started at 2026-11-22 14:03 UTC) is changing this cluster, so nothing was
    changed. The next run will try again"
identities:
  description:
    - The addresses of the nodes that the run concerned, from which hooks get C(converge_event.host).
    - Each part maps a node's name to its C(hosts), the first of which is its address, and to all its C(names).
  returned: always
  type: dict
  contains:
    added:
      description: The nodes that have joined, and the members that have not started yet.
      type: dict
      sample: {kv4: {hosts: [10.0.0.4], names: [kv4, 10.0.0.4]}}
    removed:
      description: The members that were removed.
      type: dict
      sample: {}
unknown_names:
  description: The names in O(remove) that match no member, former member or listed node.
  returned: always
  type: list
  elements: str
  sample: []
rounds:
  description: The number of rounds in the run.
  returned: always
  type: int
  sample: 1
"""

from contextlib import nullcontext
from dataclasses import replace
from functools import partial

from ..module_utils import _python_check  # noqa: F401  # pylint: disable=unused-import
from ..module_utils._config.argument_spec import TOPOLOGY_SPEC
from ..module_utils._config.topology import parse_topology
from ..module_utils._config.values import parse_duration
from ..module_utils._loop.timing import parse_loop_timing
from ..module_utils._model.errors import OptionError, RoundError
from ..module_utils._model.results import ModuleResult
from ..module_utils._module import Command, CommandRequest, run_as_module
from ..module_utils._reconcile.runs import converge, run_with_fail_on_check
from ..module_utils._reconcile.wait_status import REPEATED, WAIT_STATUS, WaitReporter, parse_wait_timeout
from ..module_utils._results.events_file import EventsFile
from ..module_utils._state.topology_state import open_state


def run_module(request: CommandRequest) -> ModuleResult:
    return run_with_fail_on_check(request.params["fail_on"], lambda: _converge_once_or_loop(request))


def _converge_once_or_loop(request: CommandRequest) -> ModuleResult:
    params = request.params
    topology = parse_topology(params)
    timing = parse_loop_timing(topology.source, params)
    topology = replace(topology, warnings=topology.warnings + timing.warnings)
    if timing.duration and params["remove"] is not None:
        raise OptionError("remove", "cannot be combined with duration, because it approves the removals of one run")
    if params["wait_timeout"] not in (None, REPEATED):
        parse_wait_timeout(params)
    lock_timeout = parse_duration("lock_timeout", params["lock_timeout"])
    state = open_state(
        topology,
        params["memory"],
        lock_timeout,
        converges=not request.check_mode,
        loops=bool(timing.duration),
        cluster_file=params["cluster_file"],
    )
    state.store.skips_writes = request.check_mode
    if params["memory_settle"]:
        state.table.clear_pending_change()
    if params["clear_holds"]:
        state.holds.clear()
    state.copies.makes_current = params["make_current"]
    state.schedule.mask_secrets = state.events.mask_secrets = request.mask_secrets
    state.events.has_hook, state.events.hook_id = params["queue_events"], params["hook_id"] or ""
    announcing_failure = nullcontext() if request.check_mode else state.events.recording_failure()
    with state.schedule.recording_failure(), announcing_failure:  # for example, a cookie file is missing
        events = EventsFile(topology.name, params["events_file"], request.mask_secrets)
        if request.check_mode or not timing.duration:
            run = partial(converge, topology, request.check_mode, params["max_rounds"], params["full"], state)
            if params["wait_timeout"] is None:
                return run(events.append)
            reporter = WaitReporter(topology, state, params["wait_timeout"] == REPEATED)
            return run(events.append, lambda record: {WAIT_STATUS: reporter.describe(record)})
        from ..module_utils._loop.loop import run_loop  # an older Python could not parse "lazy import"

        try:
            looped = run_loop(topology, params["max_rounds"], params["full"], timing, events.append, state)
        except RoundError as error:
            error.result, error.warnings = events.add_findings(ModuleResult(error.result, error.warnings))
            raise
    return events.add_findings(looped)


COMMAND = Command(
    {
        **TOPOLOGY_SPEC,
        "clear_holds": {"type": "bool", "default": False},
        "cluster_file": {"type": "path"},
        "driver_override": {"type": "dict"},
        "fail_on": {"type": "list", "elements": "str", "default": []},
        "full": {"type": "bool", "default": False},
        "hook_id": {"type": "str"},
        "lock_timeout": {"type": "str", "default": "30"},
        "make_current": {"type": "bool", "default": False},
        "max_rounds": {"type": "int", "default": 5},
        "memory_settle": {"type": "bool", "default": False},
        "policy_override": {"type": "dict"},
        "queue_events": {"type": "bool"},
        "remove": {"type": "list", "elements": "str"},
        "wait_timeout": {"type": "str"},
        "duration": {"type": "str", "default": "0"},
        "interval": {"type": "str", "default": "30"},
        "watch": {"type": "str", "default": "auto"},
        "events_file": {"type": "path"},
    },
    run_module,
)


def main() -> None:
    run_as_module(COMMAND)


if __name__ == "__main__":
    main()
