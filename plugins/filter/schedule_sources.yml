# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
DOCUMENTATION:
  name: schedule_sources
  short_description: Internal - read the files of a schedule
  author:
    - The selfheal.cluster maintainers (@selfheal)
  description:
    - For P(selfheal.cluster.schedule#role) only. It may change in any release.
    - Files that are encrypted with Ansible Vault stay encrypted.
  options:
    _input:
      description: The project, as M(selfheal.cluster.schedule_step) returns it.
      type: dict
      required: true
    loops:
      description: Whether the schedule is a loop.
      type: bool
      default: false
    secrets:
      description: The schedule's secrets, each of which becomes a file.
      type: dict
      default: {}
    own:
      description: The text of the role's own files, by name.
      type: dict
      default: {}
EXAMPLES: |
  ---
  - name: Show which files the role would install
    ansible.builtin.debug:
      msg: "{{ found.project | selfheal.cluster.schedule_sources | map(attribute='path') }}"
RETURN:
  _value:
    description: The option O(selfheal.cluster.schedule_files#module:files).
    type: list
    elements: dict
    sample:
      - {path: inventory/hosts.ini, content: MTAuMC4wLjEK, executable: false}
