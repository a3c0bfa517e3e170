---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - schedule role - ``schedule_kubernetes_replicas`` runs a loop in several pods, with a PodDisruptionBudget.
  - membership module - a loop reports at once that it waits for the lock. If the holder of a lock in Kubernetes has not
    renewed it for 15 seconds, the loop connects Erlang nodes without it.
bugfixes:
  - schedule role - a loop with its state in ConfigMaps leaves a lost node after 15 seconds instead of five minutes, and
    its rollout no longer waits for the pod of that node. The Deployment's condition ``Available`` is now always true, so
    wait with ``kubectl rollout status``, and alert on the number of available replicas.
  - schedule role - a loop's pod is not ready before its loop runs, even if Ansible needs over a minute to start.
  - schedule role - with ``schedule_kubernetes_wide_roles``, the pod always mounts the Secret named after the schedule.
  - membership module - with ``include_not_ready``, a loop gives an unready Erlang node a minute to boot before it reports
    ``connect_failed`` and ``verdict_changed``. The verdict and the metrics are unchanged.
