---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
breaking_changes:
  - >-
    nodes inventory - beside other inventories, a cluster file adds no host and no group of nodes, and queries nothing. For
    ``cluster_<topology>``, ``compose``, ``filters``, ``groups`` or ``keyed_groups``, set ``discover`` to ``true``. Every node is then in
    ``all``, and a machine has its ``node_`` variables in every play.
  - >-
    nodes inventory - a topology is a host only in the collection's playbooks. In your own plays, give the module or the role the option
    ``topology``. For ``import_playbook``, a bastion or ``become``, set ``topology_hosts`` to ``true``, and write ``all:!topologies`` for
    your other plays. A role for a bastion or with ``become`` also needs ``delegate_to``.
  - >-
    nodes inventory - a topology without nodes has no group, and a play for the group of a failed discovery finds no hosts. To fail such a
    run, set ``ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED=true``. A group ``cluster_<topology>`` that already has your hosts is refused.
  - >-
    The settings of a cluster file's topology come from the file, from the inventory's variables for ``all``, ``topologies`` and its
    name, and from the call. A ``topology_`` variable in a play, in ``vars_files``, in ``set_fact``, in a role's files, in your servers' variables
    or in the ``vars`` of ``import_playbook`` is refused. Move it to one of those places.
  - >-
    A task fails if a template of its topology uses a variable that has another value for the play's host. Give both the same value, or
    add the variable to ``own_variables``.
  - >-
    A task with its own ``strategy`` and the name of an inventory's topology uses that topology's state. It fails if it runs on another
    host or as another user. Remove the strategy, or choose another name.
  - >-
    nodes lookup - in a play for servers, the lookup no longer applies its task's ``environment``, and fails if that could select another
    cluster. Add ``delegate_to`` with ``localhost``.
minor_changes:
  - converge role - the option ``topology`` names the topology, as in the modules.
  - converge role - a run without hooks or task files has three tasks, and a failure prints its cause once.
  - report role - it shows the topologies for which the role ``converge`` has run in a play for any hosts.
  - schedule role - it refuses a ``schedule_playbook`` with a play that would have no hosts.
bugfixes:
  - >-
    nodes inventory - a cluster file no longer changes other plays. It could run a play for a missing group on the controller, put machines
    into a group of ``constructed``, run ``all`` on the nodes if another inventory failed, and hide ``host_vars`` that a play had written.
  - Templates in the options of a task or of the role see the variables of the play's host, so a limit such as ``prune`` is not lost.
  - converge role - with the strategy ``free``, the hook ``on_event`` gets each event once.
  - nodes inventory - it looks up at most 100 host names of your inventory in DNS.
  - A task whose topology needs a cluster file that the run lacks, as in another AWX project, names that cause.
