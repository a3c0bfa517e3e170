#!/usr/bin/python
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The documentation of the action plugin ``playbook_step``."""

DOCUMENTATION = r"""
module: playbook_step
short_description: Internal - a step of the collection's playbooks
author:
  - The selfheal.cluster maintainers (@selfheal)
description:
  - For the collection's own playbooks only. It may change in any release.
options:
  step:
    description:
      - V(converge) and V(read) run all topologies of the play concurrently.
      - V(record) reports the change of the current host, and sets C(converge_result).
      - V(pause) prints C(pause_result).
      - V(removals) adds the members that a person may remove to Ansible's custom statistics, and fails
        if there are none.
      - V(table) and V(check) print C(converge_result) and C(converge_failure) of all topologies on the first host of
        the play, and fail each host whose topology failed.
    type: str
    choices: [converge, read, record, pause, removals, table, check]
    required: true
  together:
    description: For V(converge). With V(false), each topology runs as an ordinary task instead.
    type: bool
    default: true
  node:
    description: For V(read) and V(table). See O(selfheal.cluster.membership_info#module:node).
    type: str
  after_role:
    description: For V(record). Add the outcome that the role has left to Ansible's custom statistics instead.
    type: bool
  allow:
    description: For V(check). The verdicts to accept in addition to V(whole).
    type: list
    elements: str
    default: []
  check_schedule:
    description: For V(check). Whether a schedule that fails or has stopped fails the check.
    type: bool
    default: true
  output:
    description: For V(check). A file to which the outcome is written as JSON.
    type: path
  page:
    description: For V(table). See O(selfheal.cluster.report_files#module:page).
    type: path
  metrics:
    description: For V(table). See O(selfheal.cluster.report_files#module:metrics).
    type: path
  title:
    description: For V(table). See O(selfheal.cluster.report_files#module:title).
    type: str
    default: Clusters
  refresh:
    description: For V(table). See O(selfheal.cluster.report_files#module:refresh).
    type: str
    default: "0"
  mode:
    description: For V(table). See O(selfheal.cluster.report_files#module:mode).
    type: raw
    default: "0644"
extends_documentation_fragment:
  - selfheal.cluster.attributes.internal
attributes:
  diff_mode:
    support: full
"""

EXAMPLES = r"""
- name: Converge all topologies of the play
  selfheal.cluster.playbook_step:
    step: converge
  run_once: true
"""

RETURN = r"""
topologies:
  description: The result of each finished topology as JSON, keyed by host.
  returned: for V(converge) and V(read)
  type: dict
  sample: {chat: '{"changed": false, "verdict": "whole"}'}
pending:
  description: What the role P(selfheal.cluster.converge#role) has left to do for each host, C(run) or C(hooks).
  returned: for V(converge) and V(read)
  type: dict
  sample: {chat: hooks}
"""
