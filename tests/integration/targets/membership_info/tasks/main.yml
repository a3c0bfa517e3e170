---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Read the cluster in several states
  module_defaults:
    selfheal.cluster.membership_info:
      topology: chat
      strategy: dns
      config: "{{ setup_world_config }}"
      driver_config: "{{ setup_world_driver_config }}"
      memory: "{{ setup_world_memory }}"
      policy: {absent_for: 0}
  block:
    - name: Read three unconnected nodes
      selfheal.cluster.membership_info:
      register: membership_info_alone

    - name: Check that nothing was done
      ansible.builtin.include_role:
        name: setup_world
        tasks_from: verify
      vars:
        setup_world_mesh: []

    - name: Connect the nodes
      ansible.builtin.include_role:
        name: setup_world
        tasks_from: send
      vars:
        setup_world_request: [join]

    - name: Read the connected cluster
      selfheal.cluster.membership_info:
      register: membership_info_whole

    - name: Remove one node from DNS
      ansible.builtin.include_role:
        name: setup_world
        tasks_from: send
      vars:
        setup_world_request: "{{ ['publish'] + setup_world_nodes[1:] }}"

    - name: Read the cluster with an unlisted member
      selfheal.cluster.membership_info:
      register: membership_info_retired

    - name: Stop another node
      ansible.builtin.include_role:
        name: setup_world
        tasks_from: send
      vars:
        setup_world_request: [stop_node, "{{ setup_world_nodes | last }}"]

    - name: Read the cluster with an unreachable node
      selfheal.cluster.membership_info:
      register: membership_info_gone

    - name: Read the cluster with a missing cookie file
      selfheal.cluster.membership_info:
        driver_config: "{{ setup_world_driver_config | combine({'cookie_file': wrong}) }}"
      vars:
        wrong: "{{ setup_world_facts.directory }}/none"
      register: membership_info_no_cookie
      ignore_errors: true # noqa: ignore-errors

- name: Check the results
  ansible.builtin.assert:
    that:
      - membership_info_alone is not changed
      - membership_info_alone.desired | sort == setup_world_nodes | sort
      - membership_info_alone.islands | length == 3
      - not membership_info_alone.converged
      - membership_info_alone.plan | map(attribute='action') | unique == ['connect']
      - membership_info_whole is not changed
      - membership_info_whole.converged
      - membership_info_whole.plan == []
      - membership_info_whole.islands == [setup_world_nodes | sort]
      - membership_info_whole.views[setup_world_nodes | first] == setup_world_nodes[1:] | sort
      - membership_info_retired.plan | map(attribute='node') | unique == [setup_world_nodes | first]
      - membership_info_retired.plan | map(attribute='reason') | unique == ['unconfirmed']
      - setup_world_nodes | last in membership_info_gone.unreachable_nodes
      - membership_info_gone.plan | selectattr('action', 'eq', 'prune') | length == 0
      - membership_info_gone.plan | selectattr('reason', 'eq', 'unconfirmed') | map(attribute='node') | unique == [setup_world_nodes | first]
      - membership_info_no_cookie is failed
    fail_msg: "With an unlisted member: {{ membership_info_retired }}. With an unreachable node: {{ membership_info_gone }}"
