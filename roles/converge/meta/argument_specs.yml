---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
argument_specs:
  main:
    short_description: Converge one topology
    version_added: 1.0.0
    author:
      - The selfheal.cluster maintainers (@selfheal)
    description:
      - Connects missing nodes to a cluster and prunes members that no longer belong. Most variables are options of
        M(selfheal.cluster.membership) with the prefix C(topology_). That module documents their values and defaults.
      - In a play for any hosts, give the name of a cluster file's topology in O(topology). The role and its hooks then
        run once for each batch, on the controller.
      - To change that topology's settings for one call, give the variables as parameters or C(vars) of the role or of
        its include, or with C(-e). They are refused anywhere else in a play.
      - Without a cluster file (P(selfheal.cluster.nodes#inventory)), set O(topology_strategy) and the other variables
        yourself. The role then runs on the play's host.
      - The role sets the variable C(converge_result) to the result of the module, even if the role fails.
      - Hooks are your own task files that run when a node joins or leaves, or the verdict changes. Task files can also
        replace the driver. See the guides to R(hooks,ansible_collections.selfheal.cluster.docsite.hooks) and
        R(task files,ansible_collections.selfheal.cluster.docsite.role).
    examples: |
      - name: Heal the topology chat after a deploy, and wait for the nodes of these servers
        hosts: web
        roles:
          - role: selfheal.cluster.converge
            topology: chat
            topology_wait_timeout: 2m

      - name: Heal the topology chat of a cluster file, which is given with -i
        hosts: localhost
        gather_facts: false
        roles:
          - role: selfheal.cluster.converge
            topology: chat
    options: &options
      topology:
        description:
          - The name of the topology, as in the modules. It counts only as a parameter or in the C(vars) of the role, so
            that your other variables of this name have no effect.
        type: raw
        version_added: 3.0.0
      topology_name:
        description:
          - The name of the topology, from a variable in any place. With O(topology_strategy), the default is the name of the host.
          - The name selects the stored state. Use the name that your schedule uses for this cluster, or the role does
            not wait for the schedule's lock. A topology of a cluster file always keeps its name in that file.
        type: str
      topology_strategy:
        description:
          - The source that lists the nodes that should be in the cluster, such as V(dns) or V(kubernetes).
          - It is required unless the topology is in a cluster file.
        type: str
      topology_config:
        description: The options of the strategy.
        type: dict
      topology_extra_sources:
        description: Further sources of the same mesh, each a dictionary with C(strategy) and C(config).
        type: list
        elements: dict
      topology_driver:
        description: The kind of cluster, V(erlang) (the default), V(ejabberd), V(etcd), V(rabbitmq), V(redis_cluster), V(external) or V(exec).
        type: str
      topology_driver_config:
        description: The options of the driver.
        type: dict
      topology_connect:
        description: The driver's call or command that connects two nodes.
        type: list
        elements: raw
      topology_disconnect:
        description: The driver's call or command that disconnects two nodes.
        type: list
        elements: raw
      topology_list_nodes:
        description: The driver's call or command that lists a node's peers.
        type: list
        elements: raw
      topology_policy:
        description: The limits on what a run may change, such as C(max_prune) and C(protect). Its keys are merged from all
          places that set them, as are those of O(topology_driver_config).
        type: dict
      topology_max_rounds:
        description: The maximum number of rounds in one run. A round reads the cluster, plans, and applies the plan.
        type: int
      topology_fail_on:
        description: The verdicts and other outcomes that make the role fail after it has done all its work. See
          O(selfheal.cluster.membership#module:fail_on).
        type: list
        elements: str
      topology_wait_timeout:
        description: How long to wait until the nodes of the play's current hosts are connected. See
          O(selfheal.cluster.membership#module:wait_timeout).
        type: str
        version_added: 2.0.0
      topology_full:
        description: Whether C(converge_result) includes every member's view in a cluster of more than 50 members.
        type: bool
      topology_duration:
        description:
          - How long to keep running as a loop after the first run, such as V(1h). The default is 0, which means a
            single run.
          - The hooks O(topology_on_join), O(topology_on_leave) and O(topology_on_verdict) run only when the loop has
            ended. O(topology_on_event) runs at once.
        type: str
      topology_interval:
        description: With O(topology_duration), the time from one run to the next, or V(ttl) for the time to live of the DNS records.
        type: str
      topology_events_file:
        description:
          - With O(topology_duration), a file to which each event is appended as it happens, as a line of JSON. Several
            topologies may share one file.
          - The file is on the host that runs the module. On the controller, a relative path starts at the directory of
            the cluster file.
        type: str
      topology_lock_timeout:
        description: How long to wait for the lock while another run is changing the cluster.
        type: str
      topology_memory:
        description: The state directory or the V(kubernetes://NAMESPACE) that the runs of this topology share, or V(false)
          to store no state.
        type: str
      converge_also_fail_on:
        description: Values that are added to O(topology_fail_on) of every topology. The role
          P(selfheal.cluster.schedule#role) sets it to V(state_unusable).
        type: list
        elements: str
      converge_default_memory:
        description: The value of O(topology_memory) for topologies that do not set it.
        type: str
      converge_remove:
        description: Removes these members, by name or ID, and no others. It is a list, or a dictionary of lists by
          topology. See O(selfheal.cluster.membership#module:remove).
        type: raw
      converge_clear_holds:
        description: Ends all holds before the run, so that it may repeat the steps that did harm.
        type: bool
      converge_driver_override:
        description: Keys of O(topology_driver_config) to change for this run. See
          O(selfheal.cluster.membership#module:driver_override).
        type: dict
      converge_policy_override:
        description: Keys of O(topology_policy) to change for this run. The other keys stay as they are.
        type: dict
      topology_paused_until:
        description: Pauses changes until this time, such as V(2026-12-24T18:00:00Z). Runs still read the cluster.
        type: str
      topology_watch:
        description:
          - With O(topology_duration), whether to start a run as soon as the source changes. V(auto), the default,
            watches if the strategy supports it, as C(kubernetes) and the DNS strategies do. V(true) with any other
            strategy gives a warning.
        type: str
      topology_on_event:
        description:
          - A task file that is included for each event, in order and at least once, with the event in C(converge_event).
          - It also gets the changes that no run has made, and failures. It needs stored state (O(topology_memory)).
        type: str
      topology_event_timeout:
        description:
          - The time limit of O(topology_on_event), such as V(5m). The default is 60 seconds.
          - In a loop it applies to each event, and otherwise to each task of the hook.
        type: str
      topology_on_join:
        description:
          - A task file that is included once for each node that joined, with the event in C(converge_event).
          - The path of this and every other task file is relative to O(topology_directory).
        type: str
      topology_on_leave:
        description: A task file that is included once for each node that left, with the event in C(converge_event).
        type: str
      topology_on_verdict:
        description:
          - A task file that is included for each change of the verdict. C(converge_event) has the verdicts C(before)
            and C(after).
          - C(before) is the previous run's verdict. Without stored state, it is the verdict at the start of this run.
          - With O(topology_duration) it is included for every change during the loop.
        type: str
      topology_on_awaiting_start:
        description:
          - For clusters with a member table, such as etcd. A task file that starts a member that has just been added.
          - It is included once for each such member. C(converge_event) has the member's name in C(node), its
            C(address), its inventory C(host), and its environment variables in C(start).
          - The cluster is converged again once the member has started. See O(topology_start_timeout).
          - It is not included in check mode, and cannot be combined with O(topology_duration).
        type: str
      topology_start_timeout:
        description:
          - How long to wait for a member to start after O(topology_on_awaiting_start), such as V(5m). The role fails if
            it has not started by then. The default is 30 seconds.
          - With V(0) the role neither waits nor fails, which suits a hook that only orders a server or notifies someone.
        type: str
      topology_list_nodes_tasks:
        description:
          - A task file that queries the nodes in C(converge_nodes) for their peers and sets C(converge_views),
            C(converge_unreachable) and C(converge_down). It also runs in check mode, so it must change nothing.
          - Together with O(topology_connect_tasks) and O(topology_disconnect_tasks), which are then required, it
            replaces the driver.
        type: str
      topology_connect_tasks:
        description: A task file that connects one node. C(converge_action) has the C(observer) and the C(node).
        type: str
      topology_disconnect_tasks:
        description: A task file that disconnects one node. C(converge_action) has the C(observer) and the C(node).
        type: str
      topology_facts:
        description: How the cluster behaves, if task files replace the driver.
        type: dict
        options:
          reversible:
            description: Whether a connect can bring back a live member that was disconnected. If so, live members may
              be pruned.
            type: bool
            default: false
          transitive:
            description: Whether one connect between two parts of the cluster merges them.
            type: bool
            default: false
      topology_own_variables:
        description:
          - Patterns for your own variables whose names resemble this collection's, so that they are not reported as
            typos.
          - Otherwise a near miss of a C(topology_) variable, or a key of the policy written as a variable (such as
            C(topology_prune)), is an error. A near miss of any other role variable causes a warning.
        type: list
        elements: str
      topology_directory:
        description:
          - The base directory for relative paths of task files. The default is the directory of the playbook.
          - For a topology from an inventory file, it is the directory of that file.
        type: str
  status:
    short_description: Show one topology
    version_added: 1.0.0
    author:
      - The selfheal.cluster maintainers (@selfheal)
    description:
      - Prints the members of the cluster and the changes that it needs, without changing anything.
      - It sets the variable C(converge_result) to the result of M(selfheal.cluster.membership_info).
    options: *options
