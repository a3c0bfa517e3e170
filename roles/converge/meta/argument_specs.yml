---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
argument_specs:
  main:
    short_description: Converge one topology
    version_added: 0.1.0
    author:
      - The selfheal.cluster maintainers (@selfheal)
    description:
      - Connects the nodes that are missing in a cluster and prunes those that no longer belong. See
        M(selfheal.cluster.membership) for the full meaning of each variable.
      - The inventory plugin P(selfheal.cluster.nodes#inventory) sets these variables on the hosts of the group C(topologies). On any other
        host set them yourself.
      - The role sets the variable C(converge_result) to the result of the module.
      - Your own task files can be called for each node that joined or left, and can take the place of the driver. The
        guide R(to the role,ansible_collections.selfheal.cluster.docsite.role) shows how.
    options: &options
      topology_name:
        description: The name of the topology. Every message begins with it. The default is the name of the host.
        type: str
      topology_strategy:
        description: Where the list of desired nodes comes from.
        type: str
        required: true
      topology_config:
        description: The options of the strategy.
        type: dict
      topology_driver:
        description: How the actual membership is read and changed.
        type: str
      topology_driver_config:
        description: The options of the driver.
        type: dict
      topology_connect:
        description: The call or command of the driver that connects.
        type: list
        elements: raw
      topology_disconnect:
        description: The call or command of the driver that disconnects.
        type: list
        elements: raw
      topology_list_nodes:
        description: The call or command of the driver that lists peers.
        type: list
        elements: raw
      topology_policy:
        description: What a plan may do.
        type: dict
      topology_max_rounds:
        description: How many rounds may be made until the cluster has converged.
        type: int
      topology_fail_on:
        description: The verdicts that make the role fail, once all else is done.
        type: list
        elements: str
      topology_full:
        description: Whether C(converge_result) has all views if the cluster is large.
        type: bool
      topology_duration:
        description:
          - How long to continue after the first run, such as V(1h). The default is 0, which is one run.
          - The task files of O(topology_on_join), O(topology_on_leave) and O(topology_on_verdict) are called at the end of this time.
        type: str
      topology_interval:
        description: With O(topology_duration), the time from one run to the next, or V(ttl) for the time to live of the DNS records.
        type: str
      topology_lock_timeout:
        description: How long to wait for another run that changes the cluster.
        type: str
      topology_memory:
        description: The folder in which the runs of this topology remember what those before them saw and did, or V(false).
        type: str
      topology_paused_until:
        description: A time before which runs look at the cluster and change nothing, such as V(2026-12-24T18:00:00Z).
        type: str
      topology_watch:
        description:
          - With O(topology_duration), whether a run follows each change of the source at once. V(auto), the default, does so if the
            source can be watched, which only the strategy C(kubernetes) supports. V(true) with another strategy polls and gives a warning.
        type: str
      topology_on_join:
        description:
          - A task file that is included once for each node that joined, with the event in C(converge_event).
          - A relative path starts at O(topology_directory).
        type: str
      topology_on_leave:
        description: The same for each node that left.
        type: str
      topology_on_verdict:
        description:
          - The same for each change of the verdict. C(converge_event) has the verdicts C(before) and C(after).
          - C(before) is the verdict of the last run, or without a memory that at the beginning of this one.
          - With O(topology_duration) each change in that time counts.
        type: str
      topology_on_awaiting_start:
        description:
          - For a cluster that keeps a table of its members, such as that of the driver C(etcd). A task file that starts a member that was added.
          - It is included for each of them with the name C(node) and the environment C(start) in C(converge_event), and then the cluster is
            converged again. In check mode it is not included.
        type: str
      topology_list_nodes_tasks:
        description:
          - A task file that asks the nodes in C(converge_nodes) for their peers and sets C(converge_views), C(converge_unreachable)
            and C(converge_down). It also runs in check mode, so it must change nothing.
          - It replaces the driver, together with O(topology_connect_tasks) and O(topology_disconnect_tasks).
        type: str
      topology_connect_tasks:
        description: A task file that makes one connect, with the action in C(converge_action).
        type: str
      topology_disconnect_tasks:
        description: A task file that makes one disconnect, with the action in C(converge_action).
        type: str
      topology_facts:
        description: Facts about the cluster that the task files read and change.
        type: dict
        options:
          reversible:
            description: Whether a connect brings back a live member that was disconnected. Then live members may be pruned.
            type: bool
            default: false
          transitive:
            description: Whether one connect between two parts of the cluster merges them.
            type: bool
            default: false
      topology_own_variables:
        description:
          - Patterns of your own variables whose names look like a typo of ours. Without it, a near miss of a C(topology_) variable, or
            a nested key such as C(topology_prune), is an error. A near miss of another variable of the roles gives a warning.
        type: list
        elements: str
      topology_directory:
        description:
          - The directory at which relative paths of task files start. The default is the directory of the playbook.
          - On the hosts of an inventory file it is the directory of that file.
        type: str
  status:
    short_description: Show one topology
    version_added: 0.1.0
    author:
      - The selfheal.cluster maintainers (@selfheal)
    description:
      - Shows which nodes are in the cluster and what would heal it, and changes nothing.
      - It sets the variable C(converge_result) to the result of M(selfheal.cluster.membership_info).
    options: *options
