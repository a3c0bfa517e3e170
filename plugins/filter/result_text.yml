# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: result_text
  short_description: Internal - describe a result in words
  author:
    - The selfheal.cluster maintainers (@selfheal)
  description:
    - For the collection's own roles only. It may change in any release.
  options:
    _input:
      description: A result of M(selfheal.cluster.membership) or M(selfheal.cluster.membership_info).
      type: dict
      required: true
    check_mode:
      description: Whether the changes were only predicted.
      type: bool
      default: false
EXAMPLES: |
  ---
  - name: Show the result
    ansible.builtin.debug:
      msg: "{{ converge_result | selfheal.cluster.result_text }}"
RETURN:
  _value:
    description: One line for a run that converges, or the lines of the diagram and the plan for an inspection.
    type: raw
    sample: connected 2, pruned 0; now 3 of 3 nodes in one cluster
