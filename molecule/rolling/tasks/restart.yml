---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Kill the node and start it again
  ansible.builtin.command:
    argv: "{{ world_command + ['tell', world_handle, 'restart_node', rolling_node.name] }}"
    chdir: "{{ world_directory }}"
  register: restarted
  changed_when: true

- name: Note the peers that the node had when it was killed
  ansible.builtin.lineinfile:
    path: "{{ world.directory }}/restarts"
    line: "{{ rolling_node.name }} {{ restarted.stdout | from_json | length }}"
    create: true
    mode: "0600"
