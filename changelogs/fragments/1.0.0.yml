---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
release_summary: >-
  The first release, with a stable interface. It reads which nodes belong in a cluster from Kubernetes, DNS, Ansible
  inventories and other sources, and keeps the members of Erlang, Elixir, RabbitMQ, etcd, Redis, Valkey and ejabberd
  clusters in step with them. A program of yours adds any other quorum system, and one for MongoDB is included.
  It runs from a laptop, systemd, cron, Kubernetes, AWX or Event-Driven Ansible, with one
  shared state. It also restarts members without losing the quorum. A failed or doubtful discovery never removes a
  member.
breaking_changes:
  - >-
    If you ran an untagged commit, first update the collection in the jobs' image or AWX project, because an untagged
    commit does not find the state where the role now puts it. Then run the role ``schedule`` again. In Kubernetes,
    the state is then kept in ConfigMaps unless ``schedule_memory_claim`` is set, so the account that installs
    it needs permission to update them.
  - >-
    If an untagged commit fenced a RabbitMQ or Mnesia member with the driver ``erlang``, restart that member to restore
    its cookie.
  - >-
    Unlike untagged commits, the driver ``redis_cluster`` does not drain a primary if fewer than three would remain. To
    allow that, set ``driver_config.min_primaries``.
