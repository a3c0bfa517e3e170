---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - erlang driver - a handover links an old side in which a member has restarted and reconnected since the last run.
  - erlang driver - a handshake that a node gave up after 7 seconds is no longer reported as a rejected cookie.
