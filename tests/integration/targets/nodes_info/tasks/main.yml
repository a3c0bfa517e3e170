---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
- name: Discover
  module_defaults:
    group/selfheal.cluster.cluster:
      topology: chat
      strategy: dns
      config: "{{ setup_world_config }}"
  block:
    - name: Discover all nodes
      selfheal.cluster.nodes_info:
      register: nodes_info_all

    - name: Discover in check mode
      selfheal.cluster.nodes_info:
      check_mode: true
      register: nodes_info_checked

    - name: Remove one node from DNS
      ansible.builtin.include_role:
        name: setup_world
        tasks_from: send
      vars:
        setup_world_request: "{{ ['publish'] + setup_world_nodes[1:] }}"

    - name: Discover the remaining nodes
      selfheal.cluster.nodes_info:
      register: nodes_info_others

    - name: Remove all nodes from DNS
      ansible.builtin.include_role:
        name: setup_world
        tasks_from: send
      vars:
        setup_world_request: [publish]

    - name: Discover a name that does not exist
      selfheal.cluster.nodes_info:
      register: nodes_info_failed
      ignore_errors: true # noqa: ignore-errors

- name: Discover with an option of another strategy
  selfheal.cluster.nodes_info:
    topology: chat
    strategy: static
    config:
      nodes: [app@127.0.0.1]
      query: app.example.test
  register: nodes_info_wrong
  ignore_errors: true # noqa: ignore-errors

- name: Check what was discovered
  ansible.builtin.assert:
    that:
      - nodes_info_all is not changed
      - nodes_info_all.status == 'complete'
      - nodes_info_all.reasons == []
      - nodes_info_all.nodes | map(attribute='name') | sort == setup_world_nodes | sort
      - nodes_info_all.nodes | map(attribute='state') | unique == ['ready']
      - nodes_info_all.nodes | map(attribute='address') | sort == setup_world_nodes | map('split', '@') | map('last') | sort
      - nodes_info_checked.nodes == nodes_info_all.nodes
      - nodes_info_others.nodes | map(attribute='name') | sort == setup_world_nodes[1:] | sort
      - nodes_info_failed is failed
      - nodes_info_failed.status == 'failed'
      - nodes_info_failed.nodes == []
      - "'NXDOMAIN' in nodes_info_failed.msg"
      - nodes_info_wrong is failed
      - "\"topology 'chat'\" in nodes_info_wrong.msg"
      - "'query' in nodes_info_wrong.msg"
