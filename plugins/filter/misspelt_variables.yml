# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: misspelt_variables
  short_description: Internal - find misspelt variables of the roles
  version_added: 0.1.0
  author:
    - The selfheal.cluster maintainers (@selfheal)
  description:
    - For P(selfheal.cluster.schedule#role) only. It may change in any release.
    - A name counts as misspelt if it is not a variable of the roles and becomes one by at most two edits after its first
      underscore. If that part has less than six letters, it is one edit that replaces no letter. After C(converge_), an
      additional or missing C(s) at the end does not count.
  options:
    _input:
      description:
        - The names of variables.
      type: list
      elements: str
      required: true
    own:
      description:
        - Patterns of names that are accepted.
      type: list
      elements: str
      default: []
EXAMPLES: |
  ---
  - name: Show a misspelt variable
    ansible.builtin.debug:
      msg: "{{ ['schedule_intervall'] | selfheal.cluster.misspelt_variables }}"
RETURN:
  _value:
    description: The misspelt names. Each has been shown in a warning.
    type: list
    elements: str
    sample: [schedule_intervall]
