# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The maintenance of etcd members: the leader hands over before it stops, which spares the clients an election.

Lag needs no query of its own. A voter counts as running only if it has just applied a request that went through the
Raft log, and with it everything that was committed before.
"""

from __future__ import annotations

from typing import Optional

from ..._model.member_table import MemberEntry, MemberTable
from ..._model.nodes import Node
from ..._model.readiness import Readiness
from .members import EtcdMembers
from .replies import id_to_decimal


def readiness_from_table(table: Optional[MemberTable]) -> Readiness:
    """Report the leader as active, if another voter can take over."""
    return (
        Readiness(active=frozenset({table.leader})) if table and table.leader and _next_leader(table) else Readiness()
    )


async def hand_over_leadership(members: EtcdMembers, leader: Node, table: MemberTable) -> None:
    """Transfer the leadership. etcd replies once the successor leads."""
    successor = _next_leader(table)
    if successor:
        gateway = members.gateway(leader)
        await gateway.call("maintenance/transfer-leadership", members.seconds, targetID=id_to_decimal(successor.id))


def _next_leader(table: MemberTable) -> Optional[MemberEntry]:
    """Return the voter that should take over the leadership: the first by name that runs and is not the leader.

    A rolling restart goes by name, so it has already restarted that voter, and the leader changes only once.
    """
    return min((entry for entry in table.running if entry.name != table.leader), key=lambda one: one.name, default=None)
