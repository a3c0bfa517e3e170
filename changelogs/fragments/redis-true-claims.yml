---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - >-
    The driver ``redis_cluster`` overwrites a key that is on both primaries of a migration only if the same run has made
    the receiver's copy. After one timeout, a sender that had restarted could overwrite newer keys with old copies.
  - >-
    The driver ``redis_cluster`` compares the key counts of each slot before it reconnects a replica to a primary with
    an append-only file, and warns if it cannot prove that the primary has all writes of the replica.
  - >-
    The driver ``redis_cluster`` tells servers that were cloned with their ``nodes.conf`` from a server that is listed
    twice, and changes nothing while a clone poses as a member.
  - >-
    The verdict for Redis servers that have all lost their ``nodes.conf`` is ``no_quorum`` instead of
    ``no_node_answers``.
  - >-
    A Redis Cluster is not ``whole`` while a primary refuses writes because of ``maxmemory``, or while Valkey reports a
    long ``CLIENT PAUSE``. A server that is loading its files counts as not running in every release.
  - >-
    The ``redis-cli`` commands that the driver ``redis_cluster`` prints have the node's address, the TLS settings and
    the user, and prompt for the password.
