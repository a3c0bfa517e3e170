# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    membership - keep a running node of a mesh that a generated list has never had, such as a FLAME runner, and report it
    as a ``guest``. To remove it, name it in ``remove``, or set ``policy.prune_live`` to ``true``.
  - >-
    membership - wait five minutes before removing a running member, with every source except ``static`` and inventory
    files. Only DNS had that delay. Set ``policy.absent_for`` to change it.
  - >-
    membership - keep every running member while a bare name in ``policy.protect`` matches no known node or host (reason
    ``unplaced``). Write the node's full name or address, or delete the entry.
minor_changes:
  - nodes_info - return ``generated`` for a list that no person writes.
bugfixes:
  - membership - accept the name of a member's inventory host in ``policy.protect``, also after the host was deleted.
  - membership - report trouble for a member that keeps losing all its links, although each run repairs it.
