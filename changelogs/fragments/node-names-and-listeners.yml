---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - erlang, rabbitmq and ejabberd drivers - if a remote node is named after ``localhost`` or ``127.0.0.1``, the message
    says to rename the node. It advised listing the node under that name, which cannot form a cluster.
  - erlang, rabbitmq and ejabberd drivers - if epmd lists a node whose port refuses connections, the message names the
    listen address, the firewall and ``-proto_dist inet6_tcp``. The message about long and short names also covers
    ``-name`` with a host that has no dot.
  - redis_cluster driver - if a node announces an old address, the message says that ``converge`` repairs a move. It
    named only ``cluster-announce-ip``.
  - >-
    A node that epmd lists no longer counts as down if its port refuses the connection. With ``silent_is_dead``, a
    RabbitMQ member behind such a firewall could be removed while it ran.
