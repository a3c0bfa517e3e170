#!/usr/bin/python
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the action plugin ``role_step``."""

DOCUMENTATION = r"""
module: role_step
short_description: Internal - a step of the role converge
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - For the role P(selfheal.cluster.converge#role) only. It may change in any release.
options:
  step:
    description:
      - V(start) runs O(module) once for the batch, and sets C(converge_result) and the role's own variables.
      - V(call) runs O(module) with the further arguments in O(data), and sets the variable O(into).
      - V(next) computes the next step of a topology with task files. O(data) has the steps so far.
      - V(hooks) adds the address and the inventory host to each event in O(data). Until it is called without events,
        Ansible reports at its exit that a hook did not finish.
      - V(fail) fails with the message in C(converge_result).
    type: str
    choices: [start, call, next, hooks, fail]
    required: true
  module:
    description: The module to run.
    type: str
    choices: [membership, membership_info, nodes_info]
  data:
    description: The input of the step.
    type: raw
  into:
    description: For V(call). The name of the variable for the module's result.
    type: str
  has_run:
    description: For V(start). Whether C(converge_result) already has the module's result.
    type: bool
  is_delivered:
    description: For V(start). Whether the loop that gave that result has run the hook C(on_event) itself.
    type: bool
  needs_files:
    description: For V(start). Whether the role needs the paths of the hooks even without an event.
    type: bool
  is_shown:
    description: For V(start). Whether to print the outcome.
    type: bool
    default: true
extends_documentation_fragment:
  - selfheal.cluster.attributes.internal
attributes:
  diff_mode:
    support: full
"""

EXAMPLES = r"""
- name: Converge the role's topology
  selfheal.cluster.role_step:
    step: start
    module: membership
"""

RETURN = r"""
events:
  description: The events, each with C(address) and C(host).
  returned: for V(hooks)
  type: list
  elements: dict
  sample: [{event: joined, node: kv4, address: 10.0.0.4, host: node4}]
"""
