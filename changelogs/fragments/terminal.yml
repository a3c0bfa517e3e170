---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - Modules - the error for a missing Python library includes the command that installs it.
  - >-
    Playbook ``status`` - ``-e node=NAME`` explains why one node is in or out of the cluster, and what to do. The module
    ``membership_info`` has the option ``node``, and returns the explanation as ``story``.
  - >-
    Inventory plugin ``nodes`` - a mistake in a cluster file is reported once, with its file and line. The file still
    counts as parsed, unless Ansible is set to fail on unparsed inventories.
  - Check mode and module ``membership_info`` - leave out connects that cannot succeed, such as those to a stopped node.
  - Module ``membership`` - a slow run reports what it is waiting for.
  - Callback ``summary`` - prints only the table of topologies, warnings and failures.
  - Playbook ``check`` - each topology's line, and ``text`` in ``check_output``, name the nodes at fault.
  - >-
    Playbook ``status`` and the status page - show etcd and RabbitMQ clusters as a member list with their quorum, and
    name each change by its operation, such as ``added learner``. ``picture`` and ``--diff`` list the members of these
    clusters instead of links.
  - >-
    Playbooks - problems appear once, in the report, and are not repeated as warnings. The modules return the
    explanation of each refusal as ``refusal_causes``, and also return ``keeps_table``.
