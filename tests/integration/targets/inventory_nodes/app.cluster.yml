---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
# The variables come from the JSON file that tests/harness/world.py writes.
plugin: selfheal.cluster.nodes
topologies:
  chat:
    strategy: dns
    config:
      query: "{{ query }}"
      types: [A]
      node_basename: "{{ node_basename }}"
      nameservers: "{{ nameservers }}"
      timeout: 2
    driver_config:
      cookie_file: "{{ cookie_file }}"
      port: "{{ node_port }}"
