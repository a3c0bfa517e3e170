#!/usr/bin/python
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The module that waits until a cluster member can be stopped safely, and later until the member has recovered."""

DOCUMENTATION = r"""
module: maintenance
short_description: Wait until a cluster member may stop, and later until it is back
version_added: 1.0.0
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - Call it with O(state=present) before you restart or upgrade a member, and with O(state=absent) afterwards. The
    module does not stop or start anything itself. Give the member in O(node), and the name in O(topology) or the same
    options as to M(selfheal.cluster.membership).
  - An etcd member may stop if the other voters that have caught up form a quorum, and C(policy.min_tolerance) holds.
  - For RabbitMQ, the metadata store, the stream coordinator and every quorum queue and stream must also keep a majority
    of replicas that have caught up.
  - A node of a mesh may stop if the other nodes are connected, and C(policy.min_nodes) holds.
  - A member that is already down may stop, unless its start could overwrite the only copy of Redis's or etcd's data.
  - One member or one machine of a member table is in maintenance at a time. M(selfheal.cluster.membership) never prunes
    a member in maintenance, and makes no other change to its table.
  - The record of a maintenance is in the topology's state (O(memory)). Runs that use other state see only
    what the cluster itself shows. So in a play for the members, delegate a task that has its own O(strategy) to
    C(localhost).
  - The module warns if an installed schedule of the cluster uses another state and is not paused. The playbook
    C(rolling) refuses to stop a member then.
extends_documentation_fragment:
  - selfheal.cluster.discovery
  - selfheal.cluster.membership
  - selfheal.cluster.attributes
  - selfheal.cluster.attributes.action_group
  - selfheal.cluster.attributes.in_process
options:
  node:
    description:
      - The member, by any of its names, such as its node name, host, address or id, or by the name of its host in the
        inventory. It must match exactly one member, unless O(unit=machine).
    type: str
    required: true
  unit:
    description:
      - With V(member), the other running members on the same machine enter maintenance too, so that a reboot is safe.
        If they could never all stop, the module warns and maintains only the one member.
      - With V(machine), O(node) may match several members. They and all other members on their machine must be able to
        stop together.
    type: str
    choices: [member, machine]
    default: member
  state:
    description:
      - V(present) waits until the member may stop, records that it is in maintenance, and hands over its work. An etcd
        leader transfers its leadership, and a RabbitMQ node is drained.
      - V(absent) undoes the drain, connects the node of a mesh again, waits until the member runs and has caught up,
        and deletes the record. A Redis node that has returned empty becomes a replica, if all slots are served.
        A voter must also have its vote back, except in Redis, where a replica takes over the vote.
    type: str
    choices: [present, absent]
    default: present
  wait_timeout:
    description:
      - How long to wait, such as V(90s) or V(1h). After that the task fails and names the cause. V(0) checks once.
      - After a timeout, O(state=present) has changed nothing, and O(state=absent) leaves the member in maintenance.
    type: str
    default: 10m
  expires_after:
    description:
      - The time after which the record expires, so that a forgotten record does not block changes for ever. Choose more
        than the work on one member takes. Each call with O(state=present) renews the record.
    type: str
    default: 1h
  expect_restart:
    description:
      - If a task has reported a change since O(state=present), O(state=absent) waits until the member has restarted.
        Set V(false) for tasks that need no restart, such as a reload.
    type: bool
    default: true
    version_added: 2.0.0
  force:
    description:
      - With O(state=present), go on with a warning although the stop is not safe. This drops every check, also that
        of lag. The module still waits for the maintenance of another member.
      - For a cluster of one or two voters, add V(majority) to C(policy.accept_loss) instead, which keeps the other
        checks.
      - With O(state=absent), delete the record with a warning although the member is not back.
    type: bool
    default: false
  take_over:
    description:
      - Continue or end a maintenance that a run on another controller began in the Kubernetes API
        (O(memory)). Set this only if that run has ended, because this task cannot check that.
    type: bool
    default: false
  leader_first:
    description:
      - Stop the leader without a hand-over if a changed setting needs that, as a lower C(max_connections) does in
        Patroni. The cluster takes no writes until the leader is back. All other checks still apply.
      - Set it with O(state=absent) too. The task then waits up to 30 seconds for the other members to replay the
        leader's new settings.
    type: bool
    default: false
  will_return:
    description:
      - The names of the members that may stop despite the refusal V(cannot_return), because you have corrected their
        configuration file since they started, or because their pods stay.
    type: list
    elements: str
    default: []
  policy_override:
    description: Keys of O(policy) to change for this run.
    type: dict
  events_file:
    description:
      - A file to which the progress of a wait is appended, as JSON lines. The progress is also shown on the terminal if
        the module runs on the controller.
    type: path
  holder:
    description: Internal. Do not set it.
    type: str
    default: ""
  machines:
    description: Internal. Do not set it.
    type: dict
    default: {}
  batch:
    description: Internal. Do not set it.
    type: list
    elements: str
  before:
    description: Internal. Do not set it.
    type: dict
    suboptions:
      tolerance:
        description: The number of failures that the cluster tolerated.
        type: int
        required: true
      voters:
        description: The names of the members that had a vote, which in Redis are the primaries.
        type: list
        elements: str
        default: []
  rolling:
    description: Internal. Do not set it.
    type: str
    choices: [running, stopped]
  progress:
    description: Internal. Do not set it.
    type: dict
    default: {}
    version_added: 2.0.0
attributes:
  check_mode:
    support: full
    details:
      - Check mode does not wait. It fails at once if a real run would have to wait.
  diff_mode:
    support: none
  idempotent:
    support: full
seealso:
  - module: selfheal.cluster.membership_info
  - ref: ansible_collections.selfheal.cluster.docsite.rolling
    description: Rolling restarts and upgrades.
"""

EXAMPLES = r"""
- name: Upgrade the topology kv, one member at a time
  hosts: etcd
  serial: 1
  tasks:
    - name: Wait until this member may stop
      selfheal.cluster.maintenance:
        topology: kv
        node: "{{ inventory_hostname }}"

    - name: Upgrade and restart it with your own tasks
      ansible.builtin.include_tasks: upgrade.yml

    - name: Wait until this member has caught up
      selfheal.cluster.maintenance:
        topology: kv
        node: "{{ inventory_hostname }}"
        state: absent

- name: Begin a maintenance without a cluster file
  hosts: localhost
  tasks:
    - name: Wait until 10.0.0.2 may stop
      selfheal.cluster.maintenance:
        topology: kv
        strategy: static
        config:
          nodes: [10.0.0.1, 10.0.0.2, 10.0.0.3]
        driver: etcd
        node: 10.0.0.2
        wait_timeout: 2m
"""

RETURN = r"""
debug_log:
  description: The last lines of the debug log. See RV(selfheal.cluster.membership_info#module:debug_log).
  returned: with C(-vvv) or more, also on failure
  type: list
  elements: str
members:
  description: The members whose maintenance the call began or ended, starting with RV(node).
  returned: unless an option is invalid
  type: list
  elements: dict
  sample:
    - {name: rabbit@mq2, previous_name: rabbit@mq2, run_id: "1764079387.212.0", version: 4.2.5, pending_restart: null}
  contains:
    name:
      description: The member's name.
      type: str
    previous_name:
      description: The member's name when its maintenance began.
      type: str
    run_id:
      description: A text that changes when the server restarts, or V(none) if it is unknown.
      type: str
    version:
      description: The server's version, or V(none) if it is unknown.
      type: str
    pending_restart:
      description: A message about the changed settings that the server does not use yet, or V(none).
      type: str
node:
  description: The name of the member in results and messages, or V(none) if the cluster was not read.
  returned: unless an option is invalid
  type: str
  sample: rabbit@mq2
operations:
  description:
    - What the module changed, or would change in check mode, in order.
    - V(record) and V(clear) write and delete the record. V(hand_over) and V(undo_hand_over) move work off the member
      and let it serve again. V(connect) links the node of a mesh, or adds an empty Redis node.
  returned: unless an option is invalid
  type: list
  elements: str
  sample: [record, hand_over]
findings:
  description: The problems that the run found, as data. See RV(selfheal.cluster.membership_info#module:findings).
  returned: always
  type: list
  elements: dict
reasons:
  description: What still blocked the module when it failed. It is empty on success.
  returned: unless an option is invalid
  type: list
  elements: dict
  sample:
    - reason: no_quorum
      detail: "without kv1, 1 of 3 voters would run, and the quorum is 2. Down or behind: kv3"
  contains:
    reason:
      description: A reason code, such as V(no_quorum), V(min_tolerance), V(maintenance) or V(changing).
      type: str
    detail:
      description: The explanation for users.
      type: str
until:
  description: When the member's record expires, in UTC, or V(none) if it has no record.
  returned: unless an option is invalid
  type: str
  sample: "2026-11-22T15:03:07Z"
waited:
  description: The seconds that the call took, without the work for O(before).
  returned: unless an option is invalid
  type: float
  sample: 2.4
"""

from collections.abc import Mapping
from typing import Any

from ..module_utils import _python_check  # noqa: F401  # pylint: disable=unused-import
from ..module_utils._config.argument_spec import TOPOLOGY_SPEC
from ..module_utils._config.topology import parse_topology
from ..module_utils._config.values import parse_duration
from ..module_utils._io.awx_job import USE_STATE_OF_SCHEDULE
from ..module_utils._maintenance.request import ClusterBefore, MaintenanceRequest
from ..module_utils._maintenance.run import run_maintenance
from ..module_utils._model.errors import OptionError
from ..module_utils._model.results import ModuleResult
from ..module_utils._module import Command, CommandRequest, run_as_module
from ..module_utils._results.events_file import EventsFile
from ..module_utils._state.places.location import locate_state
from ..module_utils._state.safeguards.maintenance import RUNNING, STOPPED
from ..module_utils._state.topology_state import open_state

_MAX_EXPIRY = 366 * 86400.0


def run_module(request: CommandRequest) -> ModuleResult:
    params = request.params
    topology = parse_topology(params)
    if not (params["node"] or "").strip():
        raise OptionError("node", "is empty. Give the name, host or address of one member")
    maintenance = MaintenanceRequest(
        params["node"].strip(),
        params["state"] == "present",
        parse_duration("wait_timeout", params["wait_timeout"]),
        parse_duration("expires_after", params["expires_after"], least=1.0, most=_MAX_EXPIRY),
        params["force"],
        params["holder"],
        request.check_mode,
        params["unit"] == "machine",
        _parse_machines(params["machines"]),
        params["batch"],
        params["take_over"],
        params["leader_first"],
        params["will_return"] or (),
        ClusterBefore(params["before"]["tolerance"], params["before"]["voters"] or ()) if params["before"] else None,
        params["rolling"] or "",
        params["expect_restart"],
        bool(params["progress"].get("changed")),
        params["progress"].get("run_ids", {}),
        params["progress"].get("reboot_task", ""),
        params["progress"].get("later", ()),
        params["progress"].get("members_before", ()),
    )
    locate_state(params["memory"], topology)  # other modules only warn about a relative path
    context = request.context._replace(skips_writes=request.check_mode)
    state = open_state(topology, params["memory"], context=context, cluster_file=params["progress"].get("cluster_file"))
    state.store.only_reads = None
    if state.store.problem:  # it may hold the record of another member
        remedy = f". {USE_STATE_OF_SCHEDULE}" if state.must_last else ""
        raise OptionError("memory", state.store.problem + remedy)
    if maintenance.rolling == STOPPED:
        if not request.check_mode:
            is_due = maintenance.tasks_changed and maintenance.expect_restart
            state.maintenance.abandon_records(maintenance.holder, is_due, maintenance.is_machine)
        return ModuleResult({"changed": False})
    return run_maintenance(
        topology, maintenance, state, EventsFile(topology.name, params["events_file"], request.mask_secrets).append
    )


def _parse_machines(given: Mapping[str, Any]) -> dict[str, list[str]]:
    if not all(isinstance(names, list) and names for names in given.values()):
        raise OptionError("machines", "must map each host to a list of its addresses and names")
    return {str(host): [str(name) for name in names] for host, names in given.items()}


COMMAND = Command(
    {
        **TOPOLOGY_SPEC,
        "node": {"type": "str", "required": True},
        "state": {"type": "str", "default": "present", "choices": ["present", "absent"]},
        "wait_timeout": {"type": "str", "default": "10m"},
        "expires_after": {"type": "str", "default": "1h"},
        "force": {"type": "bool", "default": False},
        "expect_restart": {"type": "bool", "default": True},
        "take_over": {"type": "bool", "default": False},
        "leader_first": {"type": "bool", "default": False},
        "will_return": {"type": "list", "elements": "str", "default": []},
        "policy_override": {"type": "dict"},
        "events_file": {"type": "path"},
        "unit": {"type": "str", "default": "member", "choices": ["member", "machine"]},
        "holder": {"type": "str", "default": ""},
        "machines": {"type": "dict", "default": {}},
        "rolling": {"type": "str", "choices": [RUNNING, STOPPED]},
        "progress": {"type": "dict", "default": {}},
        "batch": {"type": "list", "elements": "str"},
        "before": {
            "type": "dict",
            "options": {
                "tolerance": {"type": "int", "required": True},
                "voters": {"type": "list", "elements": "str", "default": []},
            },
        },
    },
    run_module,
)


def main() -> None:
    run_as_module(COMMAND)


if __name__ == "__main__":
    main()
