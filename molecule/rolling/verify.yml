---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Verify
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Query each node directly for its peers
      ansible.builtin.command:
        argv: "{{ world_command + ['tell', world_handle, 'ask'] }}"
        chdir: "{{ world_directory }}"
      register: queried
      changed_when: false

    - name: Check that each node was restarted while all others were connected, and is connected again
      ansible.builtin.assert:
        that:
          - item ~ ' ' ~ (world.nodes | length - 1) in restarts
          - (queried.stdout | from_json)[item].peers | sort == world.nodes | difference([item]) | sort
        fail_msg: "The restarts: {{ restarts }}. The nodes report: {{ queried.stdout }}"
        quiet: true
      loop: "{{ world.nodes }}"
      vars:
        restarts: "{{ lookup('ansible.builtin.file', world.directory ~ '/restarts').splitlines() }}"
