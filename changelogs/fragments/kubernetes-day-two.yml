---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - example alerts - ``ClusterLoopDown`` reports a loop in Kubernetes that is down, and all rules tolerate a missed scrape.
  - schedule role - warns about a sidecar that would keep the Jobs of a CronJob from ending.
  - schedule role - if Kubernetes rejects the pod of the trial, the warning quotes the reason.
bugfixes:
  - schedule role - a loop that was scaled to 0 stays off, like a suspended CronJob, and the role reports both.
