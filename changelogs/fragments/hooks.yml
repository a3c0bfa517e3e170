---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    The event of a hook has the node's ``address``, and in ``host`` its host in your own inventory. If a hook or
    ``rolling`` cannot reach a host because the run lacks your inventory, the output names the ``-i`` option to add.
  - The etcd driver prints a new member's settings as flags, variables or configuration keys, whichever the voters use.
  - The new page "Your existing inventory" leads from ``status`` to a schedule that replaces etcd members.
  - A certificate, a key or a cookie file in ``driver_config`` can be named relative to the cluster file.
  - With the strategy ``inventory``, a node that answers under another name gets the ``name_variable`` that would match it.
    That option can be ``inventory_hostname_short``.
bugfixes:
  - >-
    A run calls ``on_awaiting_start`` only once for each member, and fails if the member has not started 30 seconds
    later. The new option ``start_timeout`` changes that time; with ``0`` the run neither waits nor fails. The result now
    includes the changes that the run made before it called the hook.
  - The message of a hook or task file that failed with ``no_log`` is no longer printed. For a loop, the message names the
    causes of the items that failed.
  - The manual's hook for starting an etcd member keeps the server's TLS settings, and works on a schedule.
