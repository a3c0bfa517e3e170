---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
breaking_changes:
  - >-
    rolling playbook - refuses to stop a member if a schedule of the cluster uses another state, because that schedule could remove the
    member. Share the schedule's state, or pause the schedule for longer than ``rolling_wait_timeout`` plus ``rolling_expires_after``. The
    error has the command. The module ``maintenance`` only warns.
  - >-
    pause playbook - also reaches a schedule that lists mostly the same nodes under another topology name, and fails if it cannot. Run it
    as root or as the schedule's user, or set ``paused_until`` in the schedule's topology.
bugfixes:
  - >-
    pause playbook - no longer claims to apply to, or fails because of, another cluster's schedule whose topology has the same name.
    ``converge`` no longer advises that schedule's cluster file, and ``maintenance`` no longer uses its state. Run the role ``schedule``
    again, so that it records which cluster the schedule manages.
  - >-
    schedule role - also refuses an installation that would miss a pause that was set for the same nodes from another checkout.
  - >-
    pause playbook - names the pause that it replaces or ends, and says "would" in check mode.
  - >-
    membership - a run by hand that no member has answered no longer puts the schedule's node list behind its own.
