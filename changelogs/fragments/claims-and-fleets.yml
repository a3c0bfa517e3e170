---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - >-
    converge, status - a large fleet no longer reads all stored states every second. A run that changes the cluster still reads them
    first, so it also obeys a pause that was set under another topology's name while it confirmed a removal.
  - >-
    membership - a topology that has never read its cluster, as with a wrong cookie, no longer keeps other topologies from removing its
    nodes for a day.
  - >-
    maintenance, rolling - an unlisted member whose host name no longer resolves is queried where the source last had it, as in
    ``converge``.
