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
    the missing nodes, prunes (removes) the members that the source does not list, and checks the result. A failed or
    doubtful discovery never removes a member.
  - If a cluster file defines the topology, give only its name in O(topology). Otherwise, an Erlang cluster also needs
    O(driver_config.cookie), O(config.node_basename) and one of the following sources. Most tasks need no other
    option, and the section EXAMPLES has whole tasks.
  - For DNS, set O(strategy=dns) and O(config.query=chat.example.net).
  - For Kubernetes, set O(strategy=kubernetes), O(config.namespace=prod) and O(config.service_name=chat).
  - For a fixed list, set O(strategy=static), and C(config.nodes) to a list of the hosts.
  - Give the cluster a name in O(topology), so that its runs keep the state that they need to prune a running node.
  - Most plays need only two keys of the result. RV(verdict) is V(whole) for a healthy cluster. RV(nodes) has each
    node's C(name), C(address), C(host), C(pod), C(listed), C(member), C(state), C(since), C(action) and C(problem).
  - The task can succeed although the cluster stays unhealthy. After a restart, set O(wait_timeout). To require a
    healthy cluster, set O(fail_on=[not_whole]).
requirements:
  - The Python library dnspython >= 2.7 or kubernetes >= 37, for those sources, where the module runs. That is the
    controller if the task names a topology.
extends_documentation_fragment:
  - selfheal.cluster.membership.topology
  - selfheal.cluster.discovery.usual_config
  - selfheal.cluster.attributes
  - selfheal.cluster.attributes.action_group
  - selfheal.cluster.attributes.in_process
options:
  cluster_file:
    description: Internal. Do not set it.
    type: path
  clear_holds:
    description: Lets the run repeat the steps that did harm in earlier runs, and that are therefore on hold.
    type: bool
    default: false
  driver_override:
    description: Keys of O(driver_config) to change for this run. It accepts those whose value is a boolean or an
      integer, and the key C(lost) of etcd and Redis.
    type: dict
  fail_on:
    description:
      - The outcomes that fail the task, after all its work. The values are the verdicts V(discovery_failed),
        V(no_node_answers), V(empty), V(partitioned), V(no_quorum), V(split), V(changing), V(not_whole) and V(whole),
        V(busy) for another run's lock, and V(state_unusable) for a lasting problem with O(memory).
      - V(not_whole) also matches a split cluster. Check mode tests the verdict before the predicted changes.
      - Without O(wait_timeout), the task always fails if the discovery fails or no node responds.
    type: list
    elements: str
    default: []
  full:
    description: Whether to return all C(views) of more than 50 members.
    type: bool
    default: false
  lock_timeout:
    description: How long to wait for another run's lock. The run then ends without changes, and does not fail.
    type: str
    default: "30"
  max_rounds:
    description: How many rounds a run may take. Each round reads the cluster, and makes the next changes.
    type: int
    default: 5
  memory_settle:
    description:
      - For a system that stores its member list (a member table), such as etcd. Declares that an unanswered change will
        not take effect, so that it blocks no further changes.
    type: bool
    default: false
  policy_override:
    description: Keys of O(policy) to change for this run.
    type: dict
  remove:
    description:
      - Removes these members, by name or ID, and no others. The delays, O(policy.max_prune) and O(policy.prune) do not
        apply, but the source must omit them. An empty list removes none. The task fails if a named member stays. An
        unknown name fails the task if it could mean a member or the cluster has a member table, and otherwise warns.
        Cannot be combined with O(duration).
      - In a mesh, a running member that a static list or an inventory file omits stays until you name it here.
    type: list
    elements: str
  wait_timeout:
    description:
      - How long to repeat the run until the nodes on the hosts of the current C(serial) batch are connected, such as
        V(5m). The task then fails with the cause. If no host of the play is a node, it waits for every listed node.
      - Cannot be combined with O(duration) or C(async).
        R(The guide,ansible_collections.selfheal.cluster.docsite.own_playbooks) has the rare cases.
    type: str
    version_added: 2.0.0
  duration:
    description:
      - How long to keep running as a loop, such as V(1h). The loop prints its events, and outlasts failed runs. The
        task fails if the last run failed. Check mode makes a single run.
    type: str
    default: "0"
  interval:
    description:
      - The time between the starts of a loop's runs. Failed actions are retried sooner. V(ttl) follows the DNS records'
        time to live, between 1 and 300 seconds.
    type: str
    default: "30"
  watch:
    description:
      - Whether a loop also runs as soon as the source changes. V(auto) watches DNS for new nodes, and Kubernetes if the
        account has the verb C(watch). V(true) also warns of any other source.
    type: str
    default: auto
  queue_events:
    description: Internal. Do not set it.
    type: bool
  hook_id:
    description: Internal. Do not set it.
    type: str
  events_file:
    description: A file to which a loop appends each of its RV(events) as a line of JSON, and also V(started), V(alive)
      and V(ended). A single run appends only V(waiting).
    type: path
attributes:
  check_mode:
    support: full
  diff_mode:
    support: full
  idempotent:
    support: full
notes:
  - The result also has these keys of M(selfheal.cluster.membership_info) - C(converged), C(debug_log), C(desired),
    C(failed_on), C(islands), C(keeps_table), C(memory), C(not_ready), C(overrides), C(picture), C(reasons),
    C(refusal_causes), C(refused), C(removable), C(status), C(table), C(time), C(timings), C(unreachable_nodes),
    C(verdict_reasons) and C(views).
  - A failed task returns only C(msg), RV(verdict), C(failed_on) and its changes, unless the play can read more.
seealso:
  - ref: ansible_collections.selfheal.cluster.docsite.results
    description: The keys inside RV(findings) and RV(events), and the types of events.
  - module: selfheal.cluster.membership_info
  - plugin: selfheal.cluster.nodes
    plugin_type: inventory
"""

EXAMPLES = r"""
- name: Heal the topology chat, which a cluster file defines, and wait until the nodes of the current hosts are in it
  selfheal.cluster.membership:
    topology: chat
    wait_timeout: 5m

- name: Heal the topology chat, and keep the result
  selfheal.cluster.membership:
    topology: chat
  register: healed

- name: Show what is still wrong
  ansible.builtin.debug:
    msg: "{{ healed.nodes | selectattr('problem') | map(attribute='problem.message') }}"
  when: healed.verdict != 'whole'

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
nodes:
  description: One record for each node after the run, with its C(name), inventory C(host), C(state) and C(problem), and
    the run's C(action) on it. See RV(selfheal.cluster.membership_info#module:nodes).
  returned: always
  type: list
  elements: dict
  version_added: 4.0.0
  sample: [{name: chat@10.0.0.3, host: web3, state: member, action: connect, problem: null}]
verdict:
  description: The cluster's health after the run. M(selfheal.cluster.membership_info) explains the values. It is
    null if the run ended before it read the cluster.
  returned: always
  type: str
  sample: whole
missing:
  description: The listed nodes that are not connected after the run, or did not respond, without terminating ones. It
    is empty if the discovery failed. Check mode returns those before the run.
  returned: always
  type: list
  elements: str
  version_added: 2.0.0
  sample: [chat@10.0.0.3]
extra:
  description: The members in O(policy.scope) that a complete discovery does not list, after the run.
  returned: always
  type: list
  elements: str
  version_added: 2.0.0
  sample: [chat@10.0.0.4]
members:
  description: The nodes that responded, and their peers. A lost host stays in it until the members drop the link.
  returned: always
  type: list
  elements: str
  sample: [chat@10.0.0.1, chat@10.0.0.2]
findings:
  description: The problems that the run found, also those of no single node. Test their C(code) and C(nodes), and show
    their C(message). See RV(selfheal.cluster.membership_info#module:findings).
  returned: always
  type: list
  elements: dict
  sample: [{code: login_failed, nodes: [chat@10.0.0.9]}]
connected:
  description: The successful connects, or in check mode the planned ones.
  returned: always
  type: list
  elements: dict
  sample: [{observer: chat@10.0.0.1, node: chat@10.0.0.3}]
pruned:
  description: The successful prunes, or in check mode the planned ones.
  returned: always
  type: list
  elements: dict
  sample: [{observer: chat@10.0.0.4, node: chat@10.0.0.4}]
steps:
  description: The last 1,000 attempted changes. Steps of one C(stage) ran concurrently. C(state) is V(done), V(failed),
    V(pending), V(unknown) or V(planned). C(operation) is the change of a member table, such as V(promote), or null.
  returned: always
  type: list
  elements: dict
  sample:
    - {stage: 1, verb: connect, operation: null, node: chat@10.0.0.3, observer: chat@10.0.0.1, state: done,
       reason: chat@10.0.0.1 does not list it, progress: ""}
events:
  description: The net changes of the run, or the last 1,000 of a loop. Empty in check mode. Each has the keys C(event),
    C(node) and C(reason). See RV(selfheal.cluster.membership_info#module:history).
  returned: always
  type: list
  elements: dict
  sample: [{event: joined, node: chat@10.0.0.3}]
waiting_events:
  description: How many events await the hook C(on_event).
  returned: always
  type: int
  version_added: 1.1.0
  sample: 0
busy:
  description: Which run's lock prevented changes, or null.
  returned: always
  type: str
  sample: "busy: process 4711 on control is changing this cluster"
identities:
  description: The C(hosts) and C(names) of each node that was C(added) or C(removed), for hooks.
  returned: always
  type: dict
  sample: {added: {kv4: {hosts: [10.0.0.4], names: [kv4]}}, removed: {}}
unknown_names:
  description: The names in O(remove) that match nothing.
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

# An older Python could not parse "lazy import".
__lazy_modules__ = [
    "ansible_collections.selfheal.cluster.plugins.module_utils._loop.loop",
    "ansible_collections.selfheal.cluster.plugins.module_utils._loop.preload",
    "ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.wait_status",
]

from contextlib import nullcontext
from dataclasses import replace
from functools import partial

from ..module_utils import _python_check  # noqa: F401  # pylint: disable=unused-import
from ..module_utils._config.argument_spec import TOPOLOGY_SPEC
from ..module_utils._config.topology import parse_topology
from ..module_utils._config.values import parse_duration
from ..module_utils._loop.loop import run_loop
from ..module_utils._loop.preload import preload_code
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
    if timing.duration and not request.check_mode:
        preload_code(topology)
    if params["wait_timeout"] is not None and params["wait_timeout"] != REPEATED:
        parse_wait_timeout(params)
    lock_timeout = parse_duration("lock_timeout", params["lock_timeout"])
    state = open_state(
        topology,
        params["memory"],
        lock_timeout,
        context=request.context._replace(skips_writes=request.check_mode),
        converges=not request.check_mode,
        loops=bool(timing.duration),
        cluster_file=params["cluster_file"],
    )
    if params["memory_settle"]:
        state.table.clear_pending_change()
    if params["clear_holds"]:
        state.holds.clear()
    state.schedule.mask_secrets = state.events.mask_secrets = request.mask_secrets
    state.events.has_hook, state.events.hook_id = params["queue_events"], params["hook_id"] or ""
    announcing_failure = nullcontext() if request.check_mode else state.events.recording_failure()
    with state.schedule.recording_failure(bool(timing.duration)), announcing_failure:  # such as a missing cookie file
        events = EventsFile(topology.name, params["events_file"], request.mask_secrets)
        if request.check_mode or not timing.duration:
            run = partial(converge, topology, request.check_mode, params["max_rounds"], params["full"], state)
            if params["wait_timeout"] is None:
                return run(events.append)
            reporter = WaitReporter(topology, state, params)
            return run(events.append, lambda record: {WAIT_STATUS: reporter.describe(record)})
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
