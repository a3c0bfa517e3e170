# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects members whose data differs, which etcd notices only if its corruption check is on.

Members that have applied the same log entries must have the same revision. They differ if a majority lost its disks
and started a new cluster with the same IDs.
"""

from __future__ import annotations

import asyncio
from dataclasses import replace
from itertools import permutations
from typing import Mapping

from ..._model.errors import UnreachableError
from ..._model.nodes import Node
from .gateway import EtcdRefusedError
from .members import EtcdMembers
from .replies import MemberStatus

_PAUSE = 0.2
"""Seconds between the readings. A status is not atomic, so one reading during a write proves nothing."""


async def mark_diverged_members(
    members: EtcdMembers, responding: Mapping[str, tuple[Node, MemberStatus]]
) -> dict[str, MemberStatus]:
    """Return the reports of the voters whose data differs from another's, by id, with ``has_diverged`` set.

    If the data seems to differ and cannot be read again, return all voters' reports with ``is_unconfirmed`` set.
    """
    voters = {number: one for number, one in responding.items() if one[1].proven}
    pairs = permutations((report for _node, report in voters.values()), 2)
    if not any(one.applied_index >= other.applied_index and one.revision < other.revision for one, other in pairs):
        return {}

    async def read_positions() -> dict[str, tuple[int, int]]:
        await asyncio.sleep(_PAUSE)
        gateways = [members.gateway_for_node(node) for node, _report in voters.values()]
        statuses = await asyncio.gather(*(gateway.read_status(members.seconds) for gateway in gateways))
        return {one.member: (one.applied_index, one.revision) for one in statuses if one.member in voters}

    try:
        first, second = await read_positions(), await read_positions()
    except (UnreachableError, EtcdRefusedError, ValueError, KeyError):
        return {number: replace(report, is_unconfirmed=True) for number, (_node, report) in voters.items()}
    steady = {number: position for number, position in second.items() if first.get(number) == position}
    return {
        number: replace(voters[number][1], revision=revision, has_diverged=True)
        for number, (index, revision) in steady.items()
        if any(other[0] == index and other[1] != revision for other in steady.values())
    }
