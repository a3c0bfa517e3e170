---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - schedule role - with AWX, the role refuses to move the jobs to an empty state when the kubeconfig selects another
    Kubernetes cluster.
  - schedule role - with AWX, the notification of a preview that was launched by hand no longer looks like a proposal
    that waits for approval.
  - schedule role - in Kubernetes, the failures of a loop that runs in its own Ansible task make the pod unready too.
  - schedule role - a loop that starts again for a changed Secret gets ``schedule_deadline`` for its last step and its hooks.
  - schedule role - probes in ``schedule_kubernetes_pod_spec`` no longer apply to the trial.
