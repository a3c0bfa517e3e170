---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - nodes inventory plugin - a short run with a cluster file uses about a tenth less CPU time, because Python's garbage
    collector skips the code that is already loaded.
