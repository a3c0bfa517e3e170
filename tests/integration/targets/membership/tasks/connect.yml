---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Predict the connects in check mode
  selfheal.cluster.membership:
  check_mode: true
  diff: true
  register: membership_predicted

- name: Check that check mode connected no nodes
  ansible.builtin.include_role:
    name: setup_world
    tasks_from: verify
  vars:
    setup_world_mesh: []

- name: Connect
  selfheal.cluster.membership:
  diff: true
  register: membership_done

- name: Check that the nodes form one cluster
  ansible.builtin.include_role:
    name: setup_world
    tasks_from: verify
  vars:
    setup_world_mesh: "{{ setup_world_nodes }}"

- name: Connect again
  selfheal.cluster.membership:
  register: membership_again

- name: Check the results
  ansible.builtin.assert:
    that:
      - membership_predicted is changed
      - membership_done is changed
      - membership_done.converged
      - membership_done.diff == membership_predicted.diff
      - "'3 islands' in membership_done.diff.before"
      - "'1 island' in membership_done.diff.after"
      - membership_done.connected | map(attribute='node') | sort == membership_predicted.connected | map(attribute='node') | sort
      - membership_done.islands == [setup_world_nodes | sort]
      - membership_again is not changed
      - membership_again.converged
      - membership_again.connected == []
      - membership_again.pruned == []
