# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects members whose data differs, which etcd notices only if its corruption check is on.

A linearizable read never returns an older revision than an earlier read did, whichever members serve the two. It does
if a majority lost its disks and started a new cluster with the same IDs.
"""

from collections.abc import Awaitable, Callable, Mapping
from dataclasses import replace

from ..._model.findings import TABLE_BLOCKER, Refusal
from ..._model.member_table import DataRevision, MemberTable
from ..._model.nodes import Node
from ..._model.reasons import Reason
from .replies import MemberStatus, Snapshot
lazy from ..._model.messages.renderer import advise_new_cluster


async def mark_diverged_members(
    read_revision: Callable[[Node], Awaitable[int | None]],
    responding: Mapping[str, tuple[Node, MemberStatus]],
    known: int = 0,
) -> dict[str, MemberStatus]:
    """Read the voters in turn, and return their new reports by id. A voter that cannot be read is no longer proven.

    :param known: a revision from an earlier run. A first reading below it may be stale, so it is repeated too.
    """
    voters = {number: one for number, one in responding.items() if one[1].proven}
    readings = [report.revision for _node, report in voters.values()]
    if all(one == max(readings) and one >= known for one in readings):
        return {}
    reports: dict[str, MemberStatus] = {}
    highest = 0
    for number in (*voters, *voters):  # twice, so that each voter is read after each other voter
        node, first = voters[number]
        report = reports.setdefault(number, first)
        revision = await read_revision(node) if report.proven else None
        if revision is None:
            reports[number] = replace(report, proven=False)
        else:
            reports[number] = replace(report, revision=revision, has_diverged=report.has_diverged or revision < highest)
            highest = max(highest, revision)
    return reports


def read_highest_revision(snapshot: Snapshot, known: DataRevision) -> DataRevision | None:
    """Return the revision of the members that have a quorum, and whether writes from before ``known`` are lost."""
    highest = max((one.revision for one in snapshot.responding_reports.values() if one.proven), default=0)
    seen = known._replace(number=0) if known.is_lost else DataRevision(known.cluster, highest, highest < known.number)
    return seen if highest else None


def block_after_data_loss(table: MemberTable) -> Refusal | None:
    if not (table.revision and table.revision.is_lost):
        return None
    return Refusal(
        "the cluster has lost writes: its revision went backwards between two runs, as after a restore or a start of "
        "most members with empty disks. No member is added, removed or restarted. A member that is down may have the "
        "only copy, which the others can overwrite when it starts, so first copy its data directory. Restore the data "
        f"if you can. Then, or to give up those writes, {advise_new_cluster()}",
        Reason.NEW_CLUSTER,
        facts=TABLE_BLOCKER,
    )
