---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
namespace: selfheal
name: cluster
version: 4.0.0-a3
readme: README.md
authors:
  - The selfheal.cluster maintainers
description: >-
  Keep the membership of Erlang, Elixir, RabbitMQ, etcd, Redis, Valkey, ejabberd and MongoDB clusters in step with an
  inventory, DNS or Kubernetes, and restart their members, or those of Patroni and Galera, without losing the quorum.
  A failed discovery never removes a member.
license:
  - GPL-3.0-or-later
tags:
  - application
  - cluster
  - kubernetes
  - dns
  - erlang
  - elixir
  - ejabberd
  - etcd
  - rabbitmq
  - redis
  - valkey
  - discovery
dependencies: {}
# Galaxy requires this key. The domain is reserved for examples: set the real URL before you publish.
repository: https://git.example.com/selfheal/cluster
# ansible-galaxy also copies untracked files, such as a user's inventory or Vault password. The key "manifest" could
# list what to ship, but installing would then need the library distlib.
build_ignore:
  # Each of a path's first five characters must occur at that position in one of the shipped names: CHANGELOG.md,
  # CODE_OF_CONDUCT.md, CONTRIBUTING.md, COPYING, LICENSES, README.md, REUSE.toml, SECURITY.md, changelogs, docs/,
  # extensions, meta/, playbooks, plugins, roles.
  - "[!CLRScdempr]*"
  - "?[!EHIOehlox]*"
  - "??[!ACDNPUacltu]*"
  - "???[!DENSTUYaegnsy]*"
  - "????[!/EGIMNR_bgins]*"
  # Likely names that pass those patterns
  - play
  - play[!b]*
  - playbook[!s]*
  - playbooks[!/]*
  - roles[!/]*
  - README.*.*
  - "*/.*"
  - "*.tar.gz"
  - docs/examples/image/context
