---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Change the nodes that DNS lists
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Start one more node
      ansible.builtin.command:
        argv: "{{ world_command + ['tell', world_handle, 'start_node'] }}"
        chdir: "{{ world_directory }}"
      register: newcomer
      changed_when: true

    - name: Add the new node to DNS and remove the first
      ansible.builtin.command:
        argv: "{{ world_command + ['tell', world_handle, 'publish'] + world.nodes[1:] + [newcomer.stdout | from_json] }}"
        chdir: "{{ world_directory }}"
      changed_when: true
