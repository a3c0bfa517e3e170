---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
breaking_changes:
  - >-
    maintenance, rolling - refuse to stop a RabbitMQ node whose file of definitions would overwrite the cluster's passwords, permissions,
    policies or parameters, and a node that has a shared Mnesia table only in its memory. The refusal prints the remedy and the override.
  - >-
    maintenance, rolling - refuse to stop a member of etcd or RabbitMQ that is stored under its pod's IP address. If your tasks keep the
    pods, name the members in ``rolling_will_return``. For etcd, ``driver_config.update_peer_urls`` allows the stop too.
  - >-
    maintenance, rolling - refuse to stop a node that runs CouchDB, because nodes without volumes lost most documents. If each node has
    a lasting volume, add ``unchecked:*`` to ``policy.accept_loss``.
  - >-
    rolling playbook - refuses to start if a task may reboot a machine whose members can never all stop. It only warned. Restart only
    the service, or skip these members.
minor_changes:
  - >-
    converge, rolling - one printed command accepts all doubts about a step, always through ``converge_policy_override``. For a Redis
    shard, one command removes the primary and its replicas. The result key ``overrides`` has ``risks``.
bugfixes:
  - >-
    maintenance, rolling - a member of etcd, Redis, MongoDB or Patroni does not stop while it serves a backup or a full copy.
  - >-
    maintenance, rolling - an etcd member that returns at a new address is back only when its peer URL is corrected. Restarting all
    members in that way left them without links.
  - >-
    maintenance, rolling - warn if an ejabberd member holds the only running replica of a table.
  - >-
    maintenance, rolling - a member that was ready before its maintenance is back only when the source calls it ready again. A pod
    counted as back as soon as it was linked, which could leave an application without a ready pod.
  - >-
    check, converge, status - fail if one of several cluster files cannot be read. They still work on the other files.
  - >-
    erlang driver - a custom ``connect`` is now always called on an existing member, with the new node as its argument. It was called on
    either end, so a function that erases the joining node could erase members.
  - >-
    kubernetes strategy - a member of etcd, RabbitMQ, Redis or another member table stays while its pod is Pending, so that it can return
    with its volume. ``converge_remove`` still removes it.
  - >-
    redis_cluster driver - slots now move to a node without ``maxmemory``, if it grows by at most a quarter or gets no fuller than the
    fullest primary. A stock cluster refused every move of a key.
  - >-
    rolling playbook - fails before the first stop if a later RabbitMQ member has a refusal that cannot clear. It restarted the others,
    and then waited for its timeout.
  - >-
    membership - ``remove`` accepts the name of the pod in which a member ran, also after the pod was deleted.
  - >-
    redis_cluster driver - a failover waits while the replica rewrites its append-only file, and is refused if the replica has failed to
    create that file.
