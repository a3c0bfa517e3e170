#!/usr/bin/python
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the action plugin ``rolling_step``."""

DOCUMENTATION = r"""
module: rolling_step
short_description: Internal - a step of the playbook rolling
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - For the playbook C(selfheal.cluster.rolling) only. It may change in any release.
options:
  step:
    description:
      - V(plan) validates the playbook's variables, reads the cluster and puts the members in order.
      - V(advance) ends the maintenance of the previous member, and begins the maintenance of the next.
      - V(start) tests the connection to the member's host if the first task needs it.
      - V(finish) ends the last maintenance, compares the tolerated failures, and prints the outcomes.
      - After a failure, V(recover) ends a maintenance in which no task has run, and V(stop) prints the outcomes.
    type: str
    choices: [plan, advance, start, finish, recover, stop]
    required: true
extends_documentation_fragment:
  - selfheal.cluster.attributes.internal
"""

EXAMPLES = r"""
- name: Read the cluster, and put the members in order
  selfheal.cluster.rolling_step:
    step: plan
"""

RETURN = r"""
step:
  description: The member or machine to work on next.
  returned: for O(step=advance)
  type: dict
  sample: {name: kv1, address: 10.0.2.1, host: kv.kv1}
"""
