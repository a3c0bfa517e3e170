---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
breaking_changes:
  - >-
    membership - with a list that you write too, a running node of a mesh stays as a ``guest`` unless the state has seen it listed, so a
    checkout that was not pulled no longer disconnects a colleague's new node. To remove a guest, name it in ``converge_remove``. If your
    runs keep no state and should prune running nodes, set ``policy.prune_live`` to ``true``, which also prunes nodes that run Horde.
  - membership_plan filter - it prunes a running node of a mesh only if ``policy.prune_live`` is ``true``, whatever the source.
minor_changes:
  - >-
    The report prints the command that removes the guests, and the result ``removable`` includes them. The approval workflow in AWX
    does not propose them.
