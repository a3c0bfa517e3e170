---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - The strategy ``inventory`` accepts a list of ports in the variable that ``port_variable`` names, for hosts that run
    several nodes.
  - The playbooks name ``enable_plugins`` if that setting keeps Ansible from reading cluster files.
bugfixes:
  - The ``converge_remove`` command that a scheduled run prints keeps the directories of the project's inventories.
