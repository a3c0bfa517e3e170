---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - >-
    paused_until - accepts times such as ``2099-01-24 8:00 UTC``, ``2099/1/24 8:00 pm`` and ``2099-01-24 08:00 +01``.
  - >-
    inventory strategy - reads hosts files in UTF-16, or with a byte order mark.
  - >-
    command and static strategies - accept ``#`` comments in a list with one node per line. ``command`` also reads UTF-16.
  - >-
    static strategy - no longer needs gigabytes of memory to refuse a huge name.
  - >-
    ``node``, ``converge_remove``, ``rolling_skip`` and ``will_return`` accept a member's address, and any name that the inventory has
    for its host. A name that matches members on several machines is an error.
  - >-
    status playbook - the history no longer says that healing is paused after the pause has ended, and shows separate incidents on
    separate lines. The ``reason`` of a member's event is in the past tense.
