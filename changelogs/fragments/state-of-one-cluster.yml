---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
breaking_changes:
  - state - a run fails, and stores and changes nothing, if another cluster has used its ConfigMap within a day. Two
    clusters with one topology name and ``memory`` in one Kubernetes namespace shared their timers and pauses. Rename one
    of the topologies, or give it another namespace.
bugfixes:
  - converge - after an edit of a topology's source or scope, ``converge_remove`` no longer waits an hour for the claim of
    the topology's earlier state, unless a schedule still uses that state. The refused run prints the command.
  - schedule - the advice to set another ``schedule_name`` also says when the topology needs another name.
  - converge - a run by hand that does not share the state of its cluster's schedule on the same host, as after an edit of
    the source, keeps the members that the schedule lists (``claimed``). The schedule would add them again.
  - converge - the claim of another version of the same topology no longer advises deleting that state, which may be the
    newer one. The warning ``schedule_behind`` ignores a list in a state that the schedule has left.
