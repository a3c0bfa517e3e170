---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The report must match the real nodes, first while they are unconnected and then as one cluster.
scenario:
  name: report
ansible:
  playbooks:
    side_effect: side_effect.yml
    verify: verify.yml
