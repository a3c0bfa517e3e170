---
# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
minor_changes:
  - maintenance, rolling - ``majority`` in ``policy.accept_loss`` allows a stop that cannot avoid the loss of the
    majority, as in a cluster of two. Unlike ``force``, it keeps the check for lag and all other checks.
  - external driver - a program can describe a system without votes (``min_copies``), rules for some of the members
    (``groups``), unequal votes (``weight``, ``total_weight``), members without an address, and members that leave the
    list when they stop (``members_leave``). It can warn of a stop (``warning``), or block every stop (``blocked``).
  - external driver - ``node`` has an ``id`` in every operation that changes the cluster, and ``hand_over`` lists the
    ``candidates``.
bugfixes:
  - external driver - ``needed`` holds for a member that does not respond, also while no quorum is confirmed.
  - external driver - a refused hand-over is offered to the next member, and three crashes in a row end the wait.
  - rolling - ``RESTARTED`` is known for a leader that restarts as part of its hand-over.
