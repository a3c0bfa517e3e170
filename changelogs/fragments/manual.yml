---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - The manual has a table of options, with defaults, for each strategy and driver.
bugfixes:
  - The installation guide, ``galaxy.yml`` and the example decision environment no longer name a GitHub repository that
    does not belong to this project. If you copied that URL, replace it with the URL that you cloned.
