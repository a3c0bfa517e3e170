---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - etcd driver - a run names the cause if a new member was started with ``initial-cluster-state new``
    (``founded_cluster``), or if the source gives the peer port as the client port (``wrong_port``).
  - redis_cluster driver - a node that has keys but has lost its ``nodes.conf`` is reported as ``configuration_lost``,
    with the steps that keep its keys. A bus port given as the client port is reported as ``wrong_port``, and a server
    without cluster mode as ``unsupported_server``.
  - redis_cluster driver - the warning about a replica whose link is down names the cause that the servers show, and a
    removal that waits for a stalled join names the blocked bus port.
  - The troubleshooting guide has tables for etcd, RabbitMQ and Redis Cluster.
