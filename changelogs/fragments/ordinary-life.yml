---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - >-
    A loop with a DNS strategy looks up the name up to twice a second, and connects a new node at once. ``watch: false``
    turns that off. With the ``erlang`` driver, a lost link and a node that begins to respond also start a round.
  - >-
    The finding ``former_members`` reports Erlang nodes that still run apart after a blue/green deploy. The option
    ``policy.handover_for`` links them to the listed nodes.
  - The event ``connect_refused`` reports each refused connect.
  - >-
    The metric ``node_down`` and the alert ``ClusterNodeDown`` report a node that stays down. Install the example alert
    rules again, so that long deploys, and scaling to zero with ``policy.allow_empty``, fire no alert.
bugfixes:
  - A deploy that stops the member through which a node was joining no longer keeps that node out for 10 minutes.
  - A join that waits for an unresponsive Erlang member no longer fails the run or stores a hold.
  - The verdict is ``changing``, not ``not_whole``, while the only members left to remove are running and not yet due.
  - A loop whose application was scaled to zero reports ``empty``, not ``no_node_answers``.
  - In a loop, a dead address no longer delays other joins, and ``joined`` is emitted once a node has all its links.
  - A partition of Mnesia gives the verdict ``partitioned``, also with ``mesh_only``.
