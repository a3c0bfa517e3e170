---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    Driver ``erlang`` - reads, connects and prunes the members of an Erlang cluster from outside, with TLS (``driver_config.tls``) or through the Kubernetes
    API server (``driver_config.transport``) where needed. A prune costs the other members no link.
    Nor does healing a split, also where ``dist_auto_connect`` is ``once`` or ``never``. A busy member is not told to leave.
  - >-
    Driver ``erlang`` - recognises members that run RabbitMQ or share a Mnesia. It prunes none of them, since links do not decide there who is a member.
    ``driver_config.mesh_only`` changes that for Mnesia.
  - Driver ``erlang`` - ``policy.fence`` keeps a pruned node out, even if its own code connects it again.
  - >-
    Driver ``ejabberd`` - forms, extends and cleans clusters of ejabberd. Only nodes without data join, and live members leave only with
    ``policy.prune_live``. A member stays while nobody else has one of its tables, unless ``policy.accept_loss`` names it.
  - >-
    Driver ``etcd`` - removes dead members, adds new ones as learners and gives them their vote, one change at a time, and never without a quorum.
    It tells alarms of etcd, and changes nothing while the data of members differ.
    A dead member goes although most nodes on the source's list are new and do not run yet.
    ``driver_config.backup`` saves a snapshot first, and ``topology_on_awaiting_start`` of the role ``converge`` starts a new member.
  - >-
    Driver ``rabbitmq`` - joins new nodes that have no data, and removes members that are gone, for RabbitMQ 3.10 to 4.3. What no other member has a copy of
    is lost only if ``policy.accept_loss`` names it. A member that lost its disk is given new copies of its quorum queues,
    also if Khepri has made it a member again by itself.
  - >-
    Driver ``rabbitmq`` - the Erlang code that it evaluates on the brokers can be reviewed in ``plugins/module_utils/_drivers/rabbitmq/scripts``,
    one documented file for each operation.
  - Driver ``exec`` - works with any system that has commands to list, connect and disconnect its members. It is tested with Serf.
  - >-
    Role ``converge`` - Ansible task files can take the place of a driver (``topology_list_nodes_tasks``, ``topology_connect_tasks``,
    ``topology_disconnect_tasks``), and are called for nodes that joined or left (``topology_on_join``, ``topology_on_leave``).
  - >-
    Drivers ``etcd`` and ``rabbitmq`` - each entry of ``table.members`` has a role, a display name and a version, with lag, database size,
    Raft term and index for etcd and the number of queues and streams for RabbitMQ. Steps, refusals and events have an ``operation``, such as
    ``add_learner`` or ``forget``. An unresponsive member costs a run one timeout.
