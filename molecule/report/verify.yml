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

    - name: Check that the page and the metrics match the nodes
      ansible.builtin.assert:
        that:
          - world.nodes | reject('in', page) | length == 0
          - metrics is search('selfheal_cluster_desired_nodes{topology="chat"} ' ~ world.nodes | length ~ '\n')
          - metrics is search('selfheal_cluster_islands{topology="chat"} ' ~ islands ~ '\n')
        fail_msg: "{{ islands }} islands according to the nodes: {{ node_states }}. The metrics: {{ metrics }}"
        quiet: true
      vars:
        node_states: "{{ queried.stdout | from_json }}"
        # Each node is linked to every other node of its island
        islands: "{{ node_states | dict2items | map(attribute='value.peers') | zip(node_states) | map('flatten') | map('sort') | unique | length }}"
        page: "{{ lookup('ansible.builtin.file', report_page) }}"
        metrics: "{{ lookup('ansible.builtin.file', report_metrics) }}"
