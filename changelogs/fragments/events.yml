---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - converge - the new hook ``on_event`` gets every join, departure and failure, in order and at least once. A loop runs
    it at once. The playbook ``test_event`` and the variable ``schedule_test_event`` send a test event through it.
  - membership - ``events`` also has the changes that no run has made, and the start and end of a failure, as
    ``member_joined``, ``member_left``, ``member_failed``, ``member_recovered``, ``run_failed`` and ``run_recovered``.
  - membership - a loop prints each finding when it appears, and warns of the hooks that run only at its end.
  - status - the output ends with the last changes and failures, and says whether a schedule or a person caused them.
    ``membership_info`` returns them as ``history``.
