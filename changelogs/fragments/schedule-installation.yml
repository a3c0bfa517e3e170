---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
breaking_changes:
  - >-
    schedule role - refuses to replace a schedule with one that heals none of its clusters. A copy of ``schedule.yml`` for staging
    silently replaced the schedule of production. Set another ``schedule_name``, or first use ``schedule_state=absent``.
minor_changes:
  - >-
    schedule role - its summary names the topologies that the schedule heals, and those that it no longer heals.
bugfixes:
  - >-
    schedule role - a failed installation leaves the previous schedule running. In AWX, a mistyped Vault password, image or repository
    stopped it. So did an object that Kubernetes rejected, a cron log that could not be created, and a failed change between cron and
    systemd.
  - >-
    schedule role - in AWX, the workflow ``remove`` proposes a member that the jobs refuse as ``never_listed``. Its preview, and the
    template ``status``, get the defaults of ``schedule_awx_survey``.
