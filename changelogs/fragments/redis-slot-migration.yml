---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    redis_cluster - a step that moves slots reports evicted and missing keys with their number. Expiry, clients' deletes
    and evictions with ``accept_eviction`` do not count.
  - >-
    redis_cluster - the documented ACL rule has ``+scan`` in place of ``+del``. Accounts with the former rule keep
    working, but list the keys of a crowded slot all at once.
  - >-
    redis_cluster - a run that moves keys to a server without ``maxmemory`` warns that a container may have less memory
    than its host.
bugfixes:
  - >-
    redis_cluster - slots move key by key on Valkey 9 too, which takes longer. ``CLUSTER MIGRATESLOTS`` moved keys that
    were not measured, and could crash a replica in every run.
  - >-
    redis_cluster - a slot whose keys have begun to move is no longer undone, which could lose clients' writes. It stays
    open until the cause is fixed, also if the drain is cancelled.
  - >-
    redis_cluster - every key is measured exactly before its slot opens. An estimate could make the receiver evict keys.
  - >-
    redis_cluster - if a key is on both primaries after the sender has restarted or failed over, both copies are kept.
  - >-
    redis_cluster - no slots move to a primary that lacks search indexes, or whose announced address leads to another
    server. A migration waits for the receiver's replicas after every 4 MB or 2,000 keys.
