---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# chat.cluster.yml
plugin: selfheal.cluster.nodes
topologies:
  chat:
    strategy: inventory
    config:
      sources: [chat.aws_ec2.yml]
      hosts: aws_ec2
      address_variable: ec2_private_ip_address
      state_variable: node_state
      node_basename: chat
    driver_config: {cookie_file: /etc/chat/cookie, port: 9100}
