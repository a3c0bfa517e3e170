---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    Driver ``erlang`` - reads, connects and prunes the members of an Erlang cluster from outside, optionally over TLS
    (``driver_config.tls``) or through the Kubernetes API server (``driver_config.transport``). Removing a node or
    healing a split keeps the other members' links up, also with ``dist_auto_connect`` set to ``once`` or ``never``.
  - >-
    Driver ``erlang`` - refuses to remove members that run RabbitMQ or share a Mnesia schema, because links do not
    decide membership there. For Mnesia, ``driver_config.mesh_only`` overrides this.
  - Driver ``erlang`` - ``policy.fence`` keeps a removed node out, even if its own code reconnects.
  - >-
    Driver ``ejabberd`` - joins empty nodes and removes dead members. Live members are removed only with
    ``policy.prune_live``. A member with the last copy of a table stays unless ``policy.accept_loss`` names the table.
  - >-
    Driver ``etcd`` - removes dead members, adds new ones as learners and promotes them, one change at a time and only
    with quorum. It reports etcd's alarms, and changes nothing while the members' data differs. ``driver_config.backup``
    saves a snapshot first, and the hook ``on_awaiting_start`` can start a new member.
  - >-
    Driver ``rabbitmq`` - joins empty nodes and removes dead members, for RabbitMQ 3.10 to 4.3. A member with the last
    replica of a queue or stream stays unless ``policy.accept_loss`` names it. A member that lost its disk gets new
    replicas of its quorum queues.
  - >-
    Driver ``rabbitmq`` - the Erlang code that runs on the brokers is in
    ``plugins/module_utils/_drivers/rabbitmq/scripts``, with one documented file for each operation.
  - >-
    Driver ``exec`` - manages any system that has commands to list, connect and disconnect members. It is tested with
    Serf.
  - >-
    Role ``converge`` - task files can replace the driver (``topology_list_nodes_tasks``, ``topology_connect_tasks``,
    ``topology_disconnect_tasks``), and hooks run for nodes that joined or left (``topology_on_join``,
    ``topology_on_leave``).
  - >-
    Drivers ``etcd`` and ``rabbitmq`` - ``table.members`` shows each member's role, name and version. It adds lag,
    database size, Raft term and index for etcd, and the number of queues and streams for RabbitMQ. Steps, refusals and
    events have an ``operation``, such as ``add_learner`` or ``forget``.
