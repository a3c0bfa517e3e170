---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    Documentation - the manual has new pages on choosing a driver, on when a member is removed, and on the stable
    interface. All verdicts, reason codes and symptoms are on the troubleshooting page.
