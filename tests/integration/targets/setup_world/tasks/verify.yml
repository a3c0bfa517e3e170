---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# Check on the nodes themselves that setup_world_mesh is one cluster with no interrupted link, and that the other nodes
# have no peers.
- name: Query each node directly for its peers
  ansible.builtin.include_tasks: send.yml
  vars:
    setup_world_request: [ask]

- name: Check each node's peers
  ansible.builtin.assert:
    that:
      - (item.value.peers | sort) == ((setup_world_mesh | difference([item.key]) | sort) if item.key in setup_world_mesh else [])
      - item.key not in setup_world_mesh or item.value.lost | intersect(setup_world_mesh) | length == 0
    fail_msg: "Not one cluster of {{ setup_world_mesh | join(', ') or 'no nodes' }}: {{ setup_world_reply }}"
    quiet: true
  loop: "{{ setup_world_reply | dict2items }}"
  loop_control:
    label: "{{ item.key }}"
