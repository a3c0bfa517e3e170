---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - schedule role - with AWX, ``schedule_awx_state_namespace`` creates a Kubernetes account, a lasting token and the AWX
    credential for the jobs' state. ``schedule_awx_project_dir`` writes the playbooks that the project needs.
  - schedule role - with AWX, a notification and the preview name the members that an approval removes.
    ``schedule_awx_approvers`` and ``schedule_awx_approver_teams`` may approve, and read the preview.
  - schedule role - ``schedule_awx_notify`` also reports failed rolling jobs and workflows.
  - schedule role - AWX's rolling template asks for its time limits, and ``schedule_awx_rolling_become`` gives it privilege
    escalation. With several topologies, its jobs need a limit, which may be ``all``.
bugfixes:
  - schedule role - with AWX, the role refuses to remove the schedule during a rolling job, instead of removing half of it.
  - schedule role - the role no longer turns on a schedule that someone has turned off in AWX.
