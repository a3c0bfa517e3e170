# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: play_hosts
  short_description: Internal - select the hosts of a play of the collection's playbooks
  author:
    - The selfheal.cluster maintainers (@selfheal)
  description:
    - For the collection's own playbooks only. It may change in any release.
  options:
    _input:
      description:
        - V(run) selects all topologies. It fails if there are none, or if an inventory file does not exist.
        - V(report) selects one host that prints the report, and then the hosts that must fail.
      type: str
      choices: [run, report]
      required: true
    allow:
      description:
        - For the playbook C(selfheal.cluster.check), the verdicts to accept in addition to V(whole).
      type: list
      elements: str
    needs_schedule:
      description: For that playbook, whether a schedule that fails or has stopped fails the check.
      type: bool
      default: false

EXAMPLES: |
  - name: Report
    hosts: "{{ 'report' | selfheal.cluster.play_hosts }}"
    tasks: []

RETURN:
  _value:
    description: Host patterns.
    type: list
    elements: str
    sample: [topologies]
