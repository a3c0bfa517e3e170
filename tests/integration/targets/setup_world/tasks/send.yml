---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Send setup_world_request, a verb and its arguments, to the test nodes' supervisor. The reply is in setup_world_reply.
- name: Send the command to the supervisor
  ansible.builtin.command:
    argv: "{{ setup_world_command + ['tell', setup_world_handle] + setup_world_request }}"
    chdir: "{{ setup_world_root }}"
  register: setup_world_answer
  changed_when: true

- name: Store the reply
  ansible.builtin.set_fact:
    setup_world_reply: "{{ setup_world_answer.stdout | from_json }}"
