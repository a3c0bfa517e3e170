---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
DOCUMENTATION:
  name: role_value
  short_description: Internal - compute a value for the collection's roles
  author:
    - The selfheal.cluster maintainers (@selfheal)
  description:
    - For the collection's own roles and playbooks only. It may change in any release.
  positional: function
  options:
    _input:
      description: The first argument of the function.
      type: raw
      required: true
    function:
      description: The name of the function, which also gets all further arguments.
      type: str
      required: true
EXAMPLES: |
  ---
  - name: Show the result
    ansible.builtin.debug:
      msg: "{{ converge_result | selfheal.cluster.role_value('role_result', 'chat', false) }}"
RETURN:
  _value:
    description: The function's result.
    type: raw
    sample: "chat: connected 2, pruned 0; now 3 of 3 nodes in one cluster"
