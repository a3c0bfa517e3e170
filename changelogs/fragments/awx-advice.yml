---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - In an AWX job, advice names the template to launch, the holder of a lock or a maintenance is the job, and a pause is
    credited to the AWX user.
  - schedule - the operation ``clear_holds`` in ``schedule_awx_operations`` adds a template that tries held steps again.
bugfixes:
  - An AWX job that was launched by hand no longer counts as a scheduled run.
