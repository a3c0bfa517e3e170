# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects a cluster that has split into parts, each of which confirms a member list of its own. No I/O."""

from collections.abc import Iterable, Mapping, Sequence

from ..._model.names import abbreviate_names
from ..tables.member_lists import MemberReport


def find_rivals[R: MemberReport](shown: MemberReport, reports: Iterable[R]) -> list[R]:
    """Return one confirmed report for each part of the cluster that shares no member with ``shown``, largest first.

    Lists that overlap are not a split, because they may have been read before and after a member left.
    """
    seen, rivals = set(shown.member_ids), []
    for one in sorted(reports, key=lambda one: (-len(one.members), one.leader != one.id, one.id)):
        if shown.proven and one.proven and one.cluster == shown.cluster and seen.isdisjoint(one.member_ids):
            seen |= one.member_ids
            rivals.append(one)
    return rivals


def describe_split(parts: Sequence[MemberReport], names: Mapping[str, str]) -> str:
    """Return the members of each part, and a repair that keeps the data of all parts.

    :param names: the name of each node that is known, by member id.
    """

    def describe_part(part: MemberReport) -> str:
        members = {one.id: names.get(one.id, one.name_or_host) for one in part.members}
        primary = f", with the primary {members[part.leader]}" if part.leader and len(members) > 1 else ""
        return f"({abbreviate_names(members.values())}{primary})"

    kind = "primaries" if all(part.leader for part in parts) else "primary components"
    return (
        f"the cluster is split, and has {len(parts)} {kind}: {' and '.join(map(describe_part, parts))}. Each part may "
        "take writes that the rest lacks, so no member is stopped or changed. If they are meant to be separate "
        "clusters, list each in a topology of its own. Otherwise send all clients to the part that you keep, and back "
        "up every part. Then stop the other nodes, move their data away, and let them join that part. The cluster "
        "then lacks every write that only they have"
    )
