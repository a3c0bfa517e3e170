---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
breaking_changes:
  - >-
    In a hook or in the tasks of ``rolling``, ``groups.all`` includes the topologies, whose tasks run on the controller. Use the group of
    your servers, and not the lookup ``inventory_hostnames``.
  - >-
    nodes inventory - your own plays have no ``groups.topologies`` and no ``hostvars`` of a topology. List the names yourself, or set
    ``topology_hosts`` to ``true``. Run an ad hoc command on ``localhost``, with the argument ``topology``.
  - >-
    nodes inventory - each topology is stored in an empty group, ``selfheal_topology_<name>``. A template that takes a host from every
    group must skip the empty groups.
  - >-
    nodes inventory - in the collection's playbooks, a ``constructed`` inventory that follows the cluster file sees the topologies' hosts,
    and can fail with ``strict``. Pass the cluster file last, or rename it to sort last.
  - >-
    converge role - with hooks, it fails if your inventory's ``localhost`` or ``127.0.0.1`` is not the controller. Set that host's
    ``ansible_connection`` to ``local``, or rename the host.
  - >-
    erlang driver - a custom ``connect`` is always called on an existing member, with the new node as its argument. Check that your
    function works in that direction.
  - >-
    converge, maintenance, membership - runs in check mode no longer count towards the delay before a removal. If you relied on them,
    run ``status`` instead.
  - >-
    report role - after the role ``converge`` in a play for other hosts, the page and the metrics have the topology's name instead of the
    host's. Update any alert that selects a host's name, such as ``localhost``, in the label ``topology``.
minor_changes:
  - >-
    nodes inventory - warns if a play, a hook or ``rolling_tasks`` uses hosts or groups that the cluster file does not add, and names the
    remedy. A schedule fails if its own playbook has a play for a topology that is not a host.
