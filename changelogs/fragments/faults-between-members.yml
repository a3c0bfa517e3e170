---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - etcd and Redis Cluster - a run names TLS faults between members, such as TLS on one side only, or a peer certificate
    that has expired, is from another CA or lacks the host. It also names an etcd member that has another cluster id.
  - Redis Cluster - ``status`` names a blocked bus port or a TLS difference that keeps a node from joining.
bugfixes:
  - Redis Cluster - a bus link that is blocked in one direction can prevent a failover. The verdict is now
    ``partitioned`` instead of ``whole``.
  - Redis Cluster - the advice for a stopped primary no longer begins with starting it. A primary without persistence
    comes back empty, and its replica then copies it.
  - RabbitMQ - a failed query no longer counts as proof that an auto-delete queue is safe, that a node has no clients,
    that a replica has its log, or that a virtual host runs.
  - RabbitMQ - the advice no longer suggests importing all definitions of a new node, which overwrites passwords.
  - etcd - if the members' revisions seem to differ and cannot be read again, nothing is changed in that run.
