# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Distinguishes a listed node whose join stopped halfway from a node that must not join. No I/O."""

from collections.abc import Set

from ..._model.findings import Refusal
from ..._model.reasons import Reason
from .replies import NodeReport
from .shards import describe_slots


def is_half_joined(report: NodeReport, member_ids: Set[str]) -> bool:
    """Return True if a node is empty and knows members of this cluster, none of which knows the node.

    CLUSTER MEET ends like this if the members cannot connect to the node's bus port. The node may also list members
    that were removed since, but it must have no link to a node outside the cluster.
    """
    peers = [line for line in report.lines.values() if line.id != report.id]
    return (
        is_empty_primary(report)
        and report.id not in member_ids
        and any(line.id in member_ids for line in peers)
        and not any(line.has_bus_link and line.id not in member_ids for line in peers)
    )


def describe_half_join(report: NodeReport) -> str:
    """Return the cause and the remedy for a node that is half joined."""
    return (
        "the node reaches the members, but they cannot connect to its cluster bus port, "
        f"{report.own_cluster_nodes_line.bus_port}. Open that port, and the next run finishes the join"
    )


def is_empty_primary(report: NodeReport) -> bool:
    own = report.own_cluster_nodes_line
    return not (report.keys or own.slots or own.importing or own.primary)


def why_node_may_not_join(report: NodeReport) -> Refusal:
    """Return why a node that is neither blank nor half joined is not added."""
    peers, slots = len(report.lines) - 1, report.own_cluster_nodes_line.slots
    if report.clone:
        return Refusal(report.clone.reason, Reason.OTHER_CLUSTER)
    if is_empty_primary(report) and not peers:
        return Refusal(
            "the node is not a member, and its handshake with another node has not ended. That takes up to "
            "cluster-node-timeout, and a later run adds the node if it is still alone. If this persists, the node "
            "cannot connect to the members' cluster bus ports: open them",
            Reason.CHANGING,
        )
    facts = {
        f"knows {peers} other nodes": peers,
        f"owns {describe_slots(slots)}": slots,
        f"has {report.keys} keys": report.keys,
    }
    found = " and ".join(fact for fact, holds in facts.items() if holds) or "is not empty"
    # A replica drops its keys in a reset, and a primary that has keys refuses the reset.
    flush = "FLUSHALL and " if report.keys and not report.own_cluster_nodes_line.primary else ""
    save = f"save its keys with {report.cli.save_command}" if flush else report.cli.replica_save_advice
    save = f"{save}. Then " if report.keys else ""
    return Refusal(
        f"the node is not a member, and it {found}. Adding it could merge two clusters and lose data. Remove it from "
        "the discovery source. Or, if neither it nor its peers have data that you need, "
        f"{save}run {flush}CLUSTER RESET HARD on it, in the session {report.cli.admin_command()}",
        Reason.OTHER_CLUSTER,
    )
