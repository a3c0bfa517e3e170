---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - >-
    schedule - the trial in AWX no longer writes the state. A refused installation for staging could store its nodes in
    production's state.
  - >-
    schedule - the trial fails if the runs could not write their ConfigMap, for example because of a quota, also with
    the backends systemd, cron and kubernetes.
  - >-
    schedule - runs by hand on the schedule's host share its state as soon as it is installed, or installed again after
    an edit. They also follow it to a directory that the schedule's topology names in ``memory``.
  - >-
    membership_pause - a pause before the first run of a written list no longer makes the schedule, or another checkout,
    start a second state in the same directory.
breaking_changes:
  - >-
    schedule - the trial no longer checks whether the node list is outdated, and the role no longer runs git. Delete
    ``schedule_make_current``, and ``make_current`` from ``schedule_awx_operations``. To remove a member that the
    schedule keeps, name it in ``converge_remove``.
