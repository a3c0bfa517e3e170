---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - >-
    A RabbitMQ node is no longer drained for a stop while that would delete transient messages, or the messages of a
    non-durable, exclusive or auto-delete queue. A removal also waits for the node's exclusive queues. To stop with only
    a warning, add ``transient:*`` to ``policy.accept_loss``.
  - >-
    A dead RabbitMQ member is no longer forgotten while the cluster keeps retained MQTT messages on each node, unless
    ``policy.accept_loss`` has ``plugin:mqtt/retained``.
  - >-
    The example program for MongoDB no longer adds a former member whose last write the primary lacks. After a forced
    reconfig, that rolled back writes which a majority had acknowledged. Copy ``mongodb.py`` again to get this fix.
