---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
sections:
  - title: Start here
    toctree:
      - quickstart
      - topologies
      - values
      - coming_from_libcluster
  - title: When something is wrong
    toctree:
      - troubleshooting
      - glossary
  - title: Sources and policy
    toctree:
      - strategies
      - kubernetes_rbac
      - recipes
      - policy
      - memory
      - faults
  - title: Drivers, and tasks of your own
    toctree:
      - erlang
      - elixir
      - ejabberd
      - etcd
      - rabbitmq
      - exec
      - role
  - title: Running continuously
    toctree:
      - schedule
      - schedule_kubernetes
      - loop
      - monitoring
      - report
      - awx
      - events
  - title: Internals
    toctree:
      - performance
      - versions
      - architecture
      - extending
