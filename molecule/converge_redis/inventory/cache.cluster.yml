---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
plugin: selfheal.cluster.nodes
topology_hosts: true  # Molecule imports the collection's playbooks
topologies:
  cache:
    strategy: static
    config:
      nodes: [127.63.79.1, 127.63.79.2, 127.63.79.3, 127.63.79.4, 127.63.79.5, 127.63.79.6]
    driver: redis_cluster
    driver_config: {replicas: 1, create: true}
    policy: {absent_for: 0, confirmation_interval: 0.1}
