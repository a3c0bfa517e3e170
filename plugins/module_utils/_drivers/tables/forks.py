# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects that a member list is a fork: some members were forced to drop the others, and may lack their writes. No I/O.

A fork keeps the cluster's id and has a quorum of its own, so only a former peer that still runs can expose it. Such a
peer looks like a removed member, except that a removed member is never ahead of the cluster, and rarely one of a
majority that was removed.
"""

from collections.abc import Callable
from typing import NamedTuple

from ..._model.member_table import quorum_size
from ..._model.names import abbreviate_names
from .member_lists import ClusterSnapshot, MemberReport


class Fork(NamedTuple):
    """The former peer that exposes a fork, and the message about it. Both are empty if there is no sign of a fork."""

    peer: str = ""
    message: str = ""


def find_fork[R: MemberReport](snapshot: ClusterSnapshot[R], position_of: Callable[[R], int | None], unit: str) -> Fork:
    """Return the sign that the members are a fork of the cluster that a desired node belongs to.

    :param position_of: returns how much data a node has applied, or None if that is unknown.
    :param unit: the system's word for that position.
    """
    main = snapshot.main
    positions = [one for one in map(position_of, snapshot.responding_reports.values()) if one is not None]
    for name, report in sorted(snapshot.foreign_nodes.items()):
        if report.cluster != main.cluster:
            continue
        position = position_of(report)
        if position is not None and positions and position > max(positions):
            evidence = f"is ahead of it ({unit} {position}, against {max(positions)})"
        elif _has_lost_a_quorum(main, report):
            evidence = "could form a quorum with the other voters that are missing from it"
        else:
            continue
        members = abbreviate_names(snapshot.member_names_by_id.values())
        return Fork(
            name,
            f"{name} is missing from the member list of {members}, but {evidence}. That list may have been forced, as "
            f"in a disaster recovery, and its members may lack acknowledged writes, so nothing is changed. Back up "
            "both sides first. Each may have writes that the other lacks, and the cluster keeps only one side's "
            f"writes. To keep the data of {name}, stop {members}, move that data away, and start the other voters "
            f"that {name} lists. To keep the data of {members} instead, stop {name} and those voters, and move their "
            "data away",
        )
    return Fork()


def _has_lost_a_quorum(main: MemberReport, former: MemberReport) -> bool:
    """Return True if the list of ``main`` has kept some of a former peer's voters, and dropped a quorum of them."""
    voters = {member.id for member in former.members if member.voter}
    return bool(voters & main.member_ids) and len(voters - main.member_ids) >= quorum_size(len(voters))
