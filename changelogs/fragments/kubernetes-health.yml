---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - schedule role - a loop in Kubernetes is ready only while the rounds of all topologies succeed, restarts a topology
    or a process that hangs, and publishes its changes and failures as Events (``schedule_kubernetes_events``).
  - schedule role - with ``schedule_kubernetes_metrics_port``, Prometheus can scrape a loop in Kubernetes.
  - schedule role - a loop in Kubernetes is renewed without a restart of its container, and starts again when its Secret
    or ConfigMap changes. ``schedule_loop_duration`` no longer has a minimum.
  - schedule role - the grace period of a pod follows the timeouts of its drivers.
  - membership - a loop reads ``driver_config.cookie_file`` and the files in ``driver_config.tls`` again when they
    change, and reports when a pause begins and ends.
bugfixes:
  - schedule role - ``schedule_kubernetes_pod_spec`` merges containers, variables and volumes by name, instead of
    appending an invalid container.
  - schedule role - a Job that exceeds ``schedule_deadline`` keeps its pod and its log, which ends with the cause.
  - schedule role - if Python 3.13 rejects the CA of a Kubernetes cluster, the role explains what to do.
  - membership - a working loop that is stopped with SIGTERM or Ctrl-C is no longer reported as failed.
