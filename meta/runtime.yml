---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
requires_ansible: ">=2.22.0"
action_groups:
  cluster:
    - event_queue
    - external_check
    - maintenance
    - membership
    - membership_info
    - membership_pause
    - nodes_info
    - state_copy
