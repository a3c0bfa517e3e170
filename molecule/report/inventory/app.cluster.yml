---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
plugin: selfheal.cluster.nodes
discover: false
topology_hosts: true  # Molecule imports the collection's playbooks
topologies:
  chat:
    strategy: dns
    config:
      query: "{{ world.query }}"
      types: [A]
      node_basename: "{{ world.node_basename }}"
      nameservers: "{{ world.nameservers }}"
    driver_config:
      cookie_file: "{{ world.cookie_file }}"
      port: "{{ world.node_port }}"
