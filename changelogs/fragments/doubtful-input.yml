---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - >-
    schedule role - a Python warning of a source's command makes the list partial in scheduled runs too, so no member is removed.
  - >-
    paused_until - accepts zones such as ``America/New_York`` again, and refuses a range such as ``22:00-2:00``.
  - >-
    command and inventory strategies - refuse UTF-16 that ends within a character, or that is followed by another encoding.
  - >-
    static strategy - refuses a list on one line whose ``#`` comment has a semicolon, because the comment may hide nodes.
  - >-
    ``node``, ``converge_remove``, ``rolling_skip`` and ``will_return`` no longer accept a short name that also fits another inventory host.
