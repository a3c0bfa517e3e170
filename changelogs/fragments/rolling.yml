---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - maintenance - the new module waits until a member may stop without costing the quorum, hands over its work, and later waits until it has caught up.
  - rolling playbook - the new playbook runs a task file for each member, one at a time, between two calls of the module ``maintenance``.
  - membership_info - the result ``ok_to_stop`` says for each member whether it may stop now. The status table, the page and the metrics show it.
  - membership - a member in maintenance is not pruned or counted as absent, and its member table is not changed. The refusal has the reason ``maintenance``.
