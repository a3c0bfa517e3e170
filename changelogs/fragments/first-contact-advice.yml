---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
bugfixes:
  - etcd - the advice for a member that accepts connections, but neither replies nor reaches its peers, names its peer URL
    and peer certificate.
  - etcd - the advice for a founding member with another cluster's data directory says how to start it.
  - redis_cluster - a join that does not finish names the missing links and their bus ports. A partition names
    ``cluster-announce-ip`` if a node announces another address than the one at which it responds.
