---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - >-
    membership - ``not_yet`` promises no time if a pause, Horde, an unknown entry in ``policy.protect`` or another known
    obstacle would keep the member after the delay. It names the obstacle instead.
  - >-
    membership - runs by hand between the runs of a slow schedule no longer restart the delay of a removal, as they did
    with a state in a ConfigMap or after a reboot.
  - >-
    membership_info - with ``policy.absent_for: 0`` behind a DNS cache, report ``not_yet`` and its time, as ``membership``
    does.
