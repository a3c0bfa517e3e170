---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# chat.cluster.yml
plugin: selfheal.cluster.nodes
topologies:
  chat:
    strategy: dns
    config:
      query: chat.service.consul
      node_basename: chat
      nameservers: ["127.0.0.1:8600"]
      tcp: true    # over UDP, Consul silently omits records
    driver_config: {cookie_file: /etc/chat/cookie, port: 9100}
