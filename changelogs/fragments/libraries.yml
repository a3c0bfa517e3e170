---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
breaking_changes:
  - >-
    The Python library kubernetes must be 37 or newer, and urllib3 2.2 or newer. A run with an older release fails with the
    command that upgrades it.
