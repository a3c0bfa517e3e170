# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the action plugin ``awx_step``."""

from __future__ import annotations

DOCUMENTATION = r"""
module: awx_step
short_description: Internal - a query of the role schedule to AWX
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - For P(selfheal.cluster.schedule#role) and the playbook C(selfheal.cluster.alert) only.
    It may change in any release.
  - Reads the role's variables, compares them with the objects in AWX, and returns what has to change.
options:
  step:
    description: The name of the query or comparison.
    type: str
    required: true
  data:
    description: The results of earlier tasks that the step needs.
    type: dict
    default: {}
attributes:
  check_mode:
    description: Can run in check mode and return changed status prediction without modifying target.
    support: full
  diff_mode:
    description: Will return details on what has changed (or possibly needs changing in check mode), when in diff mode.
    support: none
  platform:
    description: Platforms that the module runs on.
    support: full
    platforms: posix
"""

EXAMPLES = r"""
- name: Find the schedule's objects in AWX
  selfheal.cluster.awx_step:
    step: plan
"""

RETURN = r"""
found:
  description: The IDs of the objects that have the schedule's names.
  returned: for the step V(plan)
  type: dict
  sample: {organization: "2", project: "8"}
"""
