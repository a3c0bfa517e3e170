---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    converge, maintenance, membership - check mode stores nothing in the state. It no longer starts or advances the delay before a
    removal, and a check of a mistaken list claims no nodes. Runs of ``status`` still count towards the delay.
bugfixes:
  - >-
    converge, status - a large fleet no longer reads all stored states every second. A run still reads them before it changes the
    cluster, to obey a pause under another topology's name. With the state in Kubernetes, a loop can take a minute to see such a pause.
  - >-
    membership - a topology that has never read its cluster, as with a wrong cookie, no longer keeps other topologies from removing its
    nodes for a day.
  - >-
    maintenance, rolling - an unlisted member whose host name no longer resolves is queried where the source last had it, as in
    ``converge``.
