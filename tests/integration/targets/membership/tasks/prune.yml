---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: List only one of the three nodes in DNS
  ansible.builtin.include_role:
    name: setup_world
    tasks_from: send
  vars:
    setup_world_request: [publish, "{{ setup_world_nodes | first }}"]

- name: Converge when the prunes would exceed max_prune
  selfheal.cluster.membership:
  register: membership_refused

- name: Check that no member was pruned
  ansible.builtin.include_role:
    name: setup_world
    tasks_from: verify
  vars:
    setup_world_mesh: "{{ setup_world_nodes }}"

- name: List all nodes but one in DNS
  ansible.builtin.include_role:
    name: setup_world
    tasks_from: send
  vars:
    setup_world_request: "{{ ['publish'] + setup_world_nodes[1:] }}"

- name: Predict the prune in check mode
  selfheal.cluster.membership:
  check_mode: true
  register: membership_predicted

- name: Prune
  selfheal.cluster.membership:
  register: membership_pruned

- name: Check that one node was pruned and no other link was interrupted
  ansible.builtin.include_role:
    name: setup_world
    tasks_from: verify
  vars:
    setup_world_mesh: "{{ setup_world_nodes[1:] }}"

- name: Prune again
  selfheal.cluster.membership:
  register: membership_again

- name: Check the results
  ansible.builtin.assert:
    that:
      - membership_refused is not changed
      - not membership_refused.converged
      - membership_refused.refused | map(attribute='action') | unique == ['prune']
      - membership_refused.refused | map(attribute='reason') | unique == ['max_prune']
      - membership_refused.refused | map(attribute='node') | sort == setup_world_nodes[1:] | sort
      - membership_predicted is changed
      - membership_predicted.pruned | map(attribute='node') | unique == [setup_world_nodes | first]
      - membership_pruned is changed
      - membership_pruned.converged
      - membership_pruned.pruned | map(attribute='node') | unique == [setup_world_nodes | first]
      - membership_again is not changed
