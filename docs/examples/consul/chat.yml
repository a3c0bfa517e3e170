---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# chat.yml
- name: Converge the chat cluster to the instances in Consul
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Query Consul for all instances of the service, including unhealthy ones
      ansible.builtin.uri:
        url: http://127.0.0.1:8500/v1/health/service/chat
        headers:
          X-Consul-Token: "{{ lookup('ansible.builtin.env', 'CONSUL_HTTP_TOKEN') }}"
        follow_redirects: none
        timeout: 10
      register: consul
      check_mode: false
      failed_when: false    # the next task reports errors without showing the token
      no_log: true

    - name: Check that the response is complete
      ansible.builtin.assert:
        that:
          - consul.status == 200
          - consul.x_consul_knownleader == 'true'
          - consul.x_consul_results_filtered_by_acls | default('false') == 'false'
          - consul.json | length > 0
        fail_msg: "Consul returned {{ consul.status }} ({{ consul.msg }}). The list must be non-empty, unfiltered, and from a cluster with a leader."
        quiet: true

    - name: Converge the cluster
      ansible.builtin.include_role:
        name: selfheal.cluster.converge
      vars:
        topology_name: chat
        topology_strategy: static
        topology_config:
          nodes: >-
            {%- set nodes = namespace(all=[]) -%}
            {%- for instance in consul.json -%}
            {%- set nodes.all = nodes.all + [{
                  'name': 'chat@' ~ (instance.Service.Address or instance.Node.Address),
                  'state': 'not_ready' if instance.Checks | rejectattr('Status', 'eq', 'passing') else 'ready',
                }] -%}
            {%- endfor -%}
            {{ nodes.all }}
        topology_driver_config: {cookie_file: /etc/chat/cookie, port: 9100}
        topology_policy: {scope: ["chat@*"]}
