---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# chat.cluster.yml
plugin: selfheal.cluster.nodes
discover: false    # the group exists only after all inventories are read
topologies:
  chat:
    strategy: static
    config:
      nodes: >-
        {%- set states = {'pending': 'not_ready', 'running': 'ready', 'stopping': 'terminating'} -%}
        {%- set nodes = namespace(all=[]) -%}
        {%- for instance in groups['ec2_chat'] | map('extract', hostvars) -%}
        {%- set nodes.all = nodes.all + [{
              'name': 'chat@' ~ instance.ec2_private_ip_address,
              'state': states[instance.ec2_state.name],
            }] -%}
        {%- endfor -%}
        {{ nodes.all }}
    driver_config: {cookie_file: /etc/chat/cookie, port: 9100}
    policy: {scope: ["chat@*"]}
