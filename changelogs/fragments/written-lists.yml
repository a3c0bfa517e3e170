---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
breaking_changes:
  - >-
    converge, membership - in a mesh, a running member that a static list or an INI, YAML or TOML inventory omits now
    stays, with the reason ``prune_live``. Stop the node, or name it in ``converge_remove`` (in a module's task,
    ``remove``). ``policy.prune_live: true`` removes such members too, but also disconnects guests.
  - >-
    converge, membership - a schedule or a loop never removes a member that only another node list has had, even with
    ``policy.prune_live`` or ``policy.prune_unauthoritative``. Name the member in ``converge_remove``. With a written
    list, it does not add again a member that another list has removed, now also in a mesh. To bring that member back,
    run ``converge`` by hand.
  - >-
    converge, membership - runs no longer decide which copy's node list is newer, and never run git. Delete
    ``converge_make_current`` and the module option ``make_current``. Pull before a run by hand, because an old checkout
    can remove a member that stays dead for the whole delay.
  - >-
    membership, membership_info - the result key ``memory.superseded`` and the override with the reason ``superseded``
    are gone. Read ``refused`` and ``removable`` instead.
  - >-
    schedule - upgrade a schedule before anyone runs ``converge`` with this release on its state. Release 3 takes the list
    of the last run by hand for the newest, so after a run from an old checkout it can remove a newer member.
bugfixes:
  - >-
    converge - with the default policy, an old checkout or schedule no longer disconnects a newer running member.
  - >-
    converge - a run by hand promises no time for a removal while a schedule still lists the member. It says to install
    the schedule again, or to name the member.
