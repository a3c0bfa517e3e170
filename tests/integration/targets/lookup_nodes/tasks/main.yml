---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Look up the nodes
  ansible.builtin.set_fact:
    lookup_nodes_found: "{{ query('selfheal.cluster.nodes', topology='chat', strategy='dns', config=setup_world_config) }}"
    lookup_nodes_terms: "{{ query('selfheal.cluster.nodes', {'config': {'nodes': ['a@h']}}, {'config': {'nodes': ['b@h']}}, strategy='static') }}"

- name: Remove all nodes from DNS
  ansible.builtin.include_role:
    name: setup_world
    tasks_from: send
  vars:
    setup_world_request: [publish]

- name: Look up a name that does not exist
  ansible.builtin.debug:
    msg: "{{ query('selfheal.cluster.nodes', topology='chat', strategy='dns', config=setup_world_config) }}"
  register: lookup_nodes_failed
  ignore_errors: true # noqa: ignore-errors

- name: Check what was found
  ansible.builtin.assert:
    that:
      - lookup_nodes_found | map(attribute='name') | sort == setup_world_nodes | sort
      - lookup_nodes_found | map(attribute='state') | unique == ['ready']
      - lookup_nodes_terms | map(attribute='name') == ['a@h', 'b@h']
      - lookup_nodes_failed is failed
      - "'the discovery failed' in lookup_nodes_failed.msg"
      - "'NXDOMAIN' in lookup_nodes_failed.msg"
