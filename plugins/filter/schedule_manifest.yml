# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: schedule_manifest
  short_description: Internal - format a manifest of a schedule
  author:
    - The selfheal.cluster maintainers (@selfheal)
  description:
    - For P(selfheal.cluster.schedule#role) only. It may change in any release.
    - Writes scripts and files as literal blocks, and quotes each string that Kubernetes could read as another type.
  options:
    _input:
      description: One YAML document.
      type: str
      required: true
EXAMPLES: |
  ---
  - name: Show an object in block style
    ansible.builtin.debug:
      msg: "{{ {'data': {'answer': 'y'}} | to_json | selfheal.cluster.schedule_manifest }}"
RETURN:
  _value:
    description: The same document, without its comments.
    type: str
    sample: "data:\n  answer: \"y\"\n"
