# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  A topology is data. A cluster file changes nothing for your other plays, and any play can heal a topology by its name.
  Read the porting guide before you upgrade.
breaking_changes:
  - >-
    nodes inventory - ``all`` and wildcards no longer include topologies. Write ``hosts: topologies`` in a play for them.
  - >-
    nodes inventory - a node on one of your machines is that host. Beside your own inventory, other nodes are in ``all``
    only with ``hostnames``, ``pod_hosts`` or ``topology_hosts: false``.
  - >-
    nodes inventory - AWX imports the topologies' hosts only from a source with ``SELFHEAL_CLUSTER_DISCOVER: false``,
    which installed schedules have. Add that variable where your own templates run the collection's playbooks.
  - >-
    all modules - ``policy`` and ``driver_config`` are merged by key from every place that sets them, and ``protect`` adds
    up. Delete the keys in ``group_vars`` that a cluster file has hidden and that must not apply.
  - >-
    all modules - a task for a cluster file's topology cannot select another state, or be delegated to a remote host. Set
    the option in the cluster file, or the connection in the topology's ``host_vars``.
  - >-
    maintenance - the topology's templates no longer see the server's variables. Give the topology ``vars_from``.
minor_changes:
  - converge role - with ``topology_name``, run once and on the controller in a play for any hosts, with the hooks.
  - >-
    nodes inventory - a topology may have the name of a group, and its file may lie in the directory that the strategy
    ``inventory`` reads.
  - >-
    all modules - find a topology by name with ``topology_hosts: false``, and after an import into AWX.
  - all modules - the hosts of a batch share one run, and report one change.
bugfixes:
  - >-
    all modules - apply the ``environment`` of a play for the controller, so that its ``KUBECONFIG`` selects the cluster.
    Refuse a task if the environment of the servers' play could select another cluster.
  - all modules - accept the action group's ``module_defaults`` that only other modules of the group use.
