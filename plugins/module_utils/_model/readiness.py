# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a driver reports, beyond the membership, so that the rules can decide whether a member may stop."""

from __future__ import annotations

from dataclasses import dataclass
from typing import NamedTuple


class ReplicaGroup(NamedTuple):
    """The replicas of one piece of data, such as a queue or a shard.

    ``name``: for messages, such as ``queue:shop/orders``.
    ``replicas``: the members that are listed with a replica, running or not.
    ``current``: the members whose replica has just responded and has caught up.
    ``needs_majority``: False if one current replica keeps the data available.
    ``is_optional``: an outage of this data causes a warning and does not block a stop.
    """

    name: str
    replicas: frozenset[str]
    current: frozenset[str]
    needs_majority: bool = True
    is_optional: bool = False


@dataclass(frozen=True)
class Readiness:
    """The state of a cluster's data, read just now. Members have their names from the observation.

    ``groups``: the data that has its own replicas. Data that every voter holds needs no group.
    ``active``: the members that have work to hand over before they stop, such as a leader.
    ``drained``: the members that do not serve until their hand-over is undone.
    ``problem``: why the state could not be read. No running member may stop then.
    """

    groups: tuple[ReplicaGroup, ...] = ()
    active: frozenset[str] = frozenset()
    drained: frozenset[str] = frozenset()
    problem: str = ""
