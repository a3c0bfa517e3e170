---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# chat.cluster.yml
plugin: selfheal.cluster.nodes
discover: false
topologies:
  chat:
    strategy: static
    config:
      nodes: [chat@10.0.0.1, chat@10.0.0.2, chat@10.0.0.3]
    driver_config: {cookie_file: /etc/chat/cookie, port: 9100}
    on_event: chat.yml
