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

    - name: Check that the listed nodes form one cluster and the others have no peers
      ansible.builtin.assert:
        that:
          - listed | length == world.nodes | length
          - (item.value.peers | sort) == ((listed | difference([item.key]) | sort) if item.key in listed else [])
        fail_msg: "{{ item.key }} should be linked to {{ listed if item.key in listed else 'none' }}. The nodes report: {{ node_states }}"
        quiet: true
      loop: "{{ node_states | dict2items }}"
      loop_control:
        label: "{{ item.key }}"
      vars: &node_states
        node_states: "{{ queried.stdout | from_json }}"
        listed: "{{ node_states | dict2items | selectattr('value.published') | map(attribute='key') }}"

    - name: Check that no link between listed nodes was interrupted
      ansible.builtin.assert:
        that: node_states[item].lost | intersect(listed) | length == 0
        fail_msg: "{{ item }} lost {{ node_states[item].lost | intersect(listed) | join(', ') }}"
        quiet: true
      loop: "{{ listed }}"
      vars: *node_states
