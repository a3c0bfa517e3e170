---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - >-
    membership - with a ``cluster-node-timeout`` above 60 seconds, the driver ``redis_cluster`` could give up too early
    while it waited to assign slots to another primary. It now waits as long as that timeout.
