---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - The strategy ``inventory`` reads any Ansible inventory, such as EC2, Azure or NetBox, again for every poll and
    confirmation. A source that cannot be parsed makes the discovery fail, and a plugin's warning makes it partial.
  - The strategy ``command`` runs a program that prints the nodes as a JSON list.
  - The option ``config.node_basename`` may be a pattern such as ``shop-*``, for node names that change with each deploy.
    The names are looked up in the epmd of each host.
  - The role ``schedule`` installs the files beside a cluster file that these strategies read, and refuses a topology
    whose files it cannot install.
  - If a node is not registered with epmd, the message lists the names that are.
bugfixes:
  - The commands of the driver ``exec`` no longer keep running after the run is killed with SIGKILL.
