---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
breaking_changes:
  - >-
    membership, maintenance, converge - in an AWX job, a task that names a topology in your own play fails before its first change
    unless it can read a lasting state. It used to ignore the schedule's pause. Give the template the schedule's state and credential,
    or set ``topology_memory`` to ``false``.
minor_changes:
  - >-
    schedule - the AWX credential for the state is called ``<schedule_name> state``, and keeps its name and ID when its token is
    replaced, so your own templates can use it. The role renames the credential of an existing schedule.
