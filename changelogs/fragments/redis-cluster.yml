---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
major_changes:
  - >-
    New driver ``redis_cluster`` for Redis 7 and 8 and Valkey 8 and 9. It creates a cluster, adds replicas and shards,
    replaces dead nodes, drains primaries, and reconnects nodes whose addresses have all changed. It needs the Python library ``redis``.
minor_changes:
  - >-
    The result key ``table`` has ``shards``. For Redis Cluster, ``status`` and the status page draw the slots by shard, and
    the metrics have ``unserved_slots``, ``shard_slots`` and ``shard_replicas``.
