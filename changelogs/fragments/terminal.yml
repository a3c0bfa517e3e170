---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - A Python library that is missing is told with the command that installs it, for the Python that misses it.
  - >-
    Playbook ``selfheal.cluster.status`` - ``-e node=NAME`` tells why a node is in or out: who lists it, how far it can be reached, what would be done, and
    what to do. ``membership_info`` has the option ``node`` and returns ``story``.
  - >-
    Inventory plugin ``nodes`` - a mistake is one message with the file and the line, where Ansible's own plugins added what they had against the file. A
    file with a mistake counts as read, unless Ansible is set to fail on those that cannot be read.
  - Check mode and ``membership_info`` no longer predict connects that no member can make, such as those of a node that does not run.
  - Module ``membership`` - a run that takes long says what it is waiting for.
  - Callback ``selfheal.cluster.summary`` - prints the table of topologies, warnings and failures, and nothing else.
  - Playbook ``selfheal.cluster.check`` - the line of a topology, and ``text`` in ``check_output``, name the nodes at fault.
  - Playbook ``selfheal.cluster.status`` and the status page - etcd and RabbitMQ clusters are shown as a member list with their quorum, and changes are
    named by their operation, such as ``added learner``. ``picture`` and ``--diff`` list their members instead of links.
  - The playbooks no longer warn of what their report shows. The modules return the explanation of each refusal as ``refusal_causes``, and ``keeps_table``.
