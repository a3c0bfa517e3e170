---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - >-
    The driver ``redis_cluster`` attaches a replica of a replica to the shard's primary. Until then the cluster is not
    ``whole``, and neither replica may stop.
  - >-
    The driver ``redis_cluster`` recognises a replica that still connects to its primary's old address, and attaches it
    again unless it may have keys that the primary lacks.
  - >-
    The driver ``redis_cluster`` finishes a join that stopped because the new node's cluster bus port was closed. It
    advises ``FLUSHALL`` only for a primary that has keys.
  - >-
    The old IDs of Redis nodes that have returned without their data, and are in sync again, no longer count towards
    ``policy.max_prune``. After ``rolling`` over pods without volumes, they exceeded the limit in every later run.
  - >-
    The driver ``redis_cluster`` does not reconnect a primary that has restarted with older data than its replica,
    which would make the replica lose data. It reconnects the other shards.
