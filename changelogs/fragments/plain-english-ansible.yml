---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - Task names, the status page, the plugin documentation, and the messages of the roles and controller plugins are in plain English.
  - schedule role - the comments in the generated files are reworded, so the next run reports a change and restarts the systemd unit once.
  - The playbook ``demo`` lists the changes that healed the cluster, and has no skipped tasks.
bugfixes:
  - membership_info - the documentation lists the return value ``refused``.
