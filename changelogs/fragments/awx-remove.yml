---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    schedule - in AWX, the workflow ``remove`` has a survey for the members to propose, so it can remove any member that
    ``converge_remove`` can, including a guest. Run the role again to add the survey.
bugfixes:
  - >-
    schedule - an AWX job no longer advises variables that its template ignores. It names the workflow ``remove`` or a
    survey, or says which prompt a template needs, and prints variables as JSON.
  - >-
    schedule - if AWX launches the workflow ``remove`` on a schedule, it no longer requests approval for a member that
    only waits for its delay, or for the old nodes of a deploy.
