---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
sections:
  - title: Erlang and Elixir on Kubernetes
    toctree:
      - kubernetes_tutorial
      - kubernetes_rollouts
      - erlang
  - title: Other ways to start
    toctree:
      - quickstart
      - install
      - start_application
      - elixir
      - coming_from_libcluster
  - title: Using it from Ansible
    toctree:
      - topologies
      - own_playbooks
      - diff
      - inventory
  - title: Sources
    toctree:
      - kubernetes
      - kubernetes_rbac
      - strategies
      - recipes
  - title: Scheduling
    toctree:
      - awx
      - schedule_kubernetes
      - schedule
      - loop
      - events
  - title: Safety
    toctree:
      - safeguards
      - policy
      - memory
      - holds
      - faults
  - title: Operating
    toctree:
      - troubleshooting
      - rolling
      - hooks
      - monitoring
      - report
  - title: Other systems
    toctree:
      - choosing_a_driver
      - start_rabbitmq
      - rabbitmq
      - existing_inventory
      - etcd
      - redis_cluster
      - mongodb
      - patroni
      - galera
      - ejabberd
  - title: Runbooks
    toctree:
      - rabbitmq_runbook
      - etcd_runbook
      - redis_runbook
  - title: Your own system
    toctree:
      - extending
      - external_protocol
      - exec
      - role
  - title: Reference
    toctree:
      - glossary
      - values
      - results
      - stability
      - porting
      - versions
      - performance
