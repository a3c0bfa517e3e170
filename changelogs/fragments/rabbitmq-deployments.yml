---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - rabbitmq driver - empty nodes do not form a cluster in place of the one that the state directory knows. The refusal is ``new_cluster``, and
    ``policy.allow_new_cluster`` lifts it. A cluster without queues never outranks a node with messages.
  - rabbitmq driver - a node joins if its queues are empty and unused and the cluster has them too, as with a pod that loads definitions at boot.
  - rabbitmq driver - a node that is paused by ``pause_minority``, is still booting, or has come back after it was forgotten is named as such, with
    the steps that repair it.
bugfixes:
  - rabbitmq driver - with Khepri, a member that lost its disk and rejoined during its boot kept empty replicas of idle quorum queues, and the
    verdict was ``whole``. The driver now replaces these replicas, or names them if their queue has no quorum.
  - rabbitmq driver - with Khepri, a member that rejoined with the queues that it had loaded at boot counted as healthy. The verdict is now
    ``partitioned``, and no member may stop for maintenance.
  - rabbitmq driver - a RabbitMQ 3.10 node that booted without feature flags after it lost its disk is joined again.
  - rabbitmq driver - with Mnesia, a stopped member cannot boot while another member runs with an empty disk. The ``no_quorum`` message gives the steps.
  - rabbitmq driver - ``whole`` requires that the members reach each other and that every replica of a quorum queue or stream can vote. A queue that
    counts a forgotten node is named, and ``grow`` removes that replica before it adds one.
  - rabbitmq driver - a node with global parameters, user limits or virtual host metadata that the cluster lacks is refused as ``data``.
  - rabbitmq driver - a removed member is also removed from the stream coordinator, and on RabbitMQ 3.10 from its streams.
  - rabbitmq driver - a frozen member costs a run one timeout, and on RabbitMQ 3.10 does not make the other members time out.
  - rabbitmq driver - a join to a cluster that has lost its majority is refused as ``no_quorum`` instead of ``split``.
