---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - membership - add the option ``wait_timeout``, which waits until the nodes of the play's current hosts are connected
    members, and otherwise fails with the nodes and the cause.
  - membership, membership_info - add the result keys ``missing`` and ``extra``.
  - membership, membership_info - if no pod accepts a direct connection, the error names
    ``driver_config.transport=port_forward``.
bugfixes:
  - membership - ``remove`` no longer fails for a node that has already stopped or left. An unknown name causes only a
    warning if the cluster has no member table, and no other unlisted member that the name could mean.
