# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Findings about etcd nodes that run, but not as members of the cluster."""

from collections.abc import Iterable
from dataclasses import replace

from ..._model.findings import Code, Finding
from ..._model.member_table import UNSTARTED, MemberEntry
from ..tables.member_lists import Member
from .replies import MemberStatus

_KEEP_WRITES = (
    "The node has accepted writes that this cluster lacks, so save a snapshot of it first. If its data is the one to "
    "keep, list only its cluster in the source. To give up those writes instead"
)
_BACK_UP = (
    "Copy the data directories of both sides first, because the cluster loses the keys of the side that you give up"
)
_FOUNDED = "the node has founded a cluster of its own, as etcd does if it starts with initial-cluster-state new"
_REJOIN = (
    "move its data directory away, and start it with initial-cluster-state existing and the other options that "
    "converge prints"
)
START_AGAIN = f"Stop it, {_REJOIN}"


def describe_founded_cluster(own_id: str, cluster_id: str, revision: int | None) -> Finding:
    remedy = f"{_KEEP_WRITES}, stop the node, {_REJOIN}" if (revision or 0) > 1 else START_AGAIN
    return Finding(_FOUNDED, Code.FOUNDED_CLUSTER, remedy, (_compare_ids(own_id, cluster_id),))


def describe_survivor(own_id: str, cluster_id: str) -> Finding:
    """Return the finding for a node that serves no clients, and is a member of another cluster that has run."""
    return Finding(
        "the node is a member of another cluster and serves no clients, as after a restart without a quorum",
        Code.FOREIGN_NODE,
        "Keep its data, which may be the only copy. If its cluster is the one to keep, the other nodes were wrongly "
        "started with initial-cluster-state new: stop them, and restore that cluster's quorum. Otherwise stop the "
        "node, and move its data directory away",
        (_compare_ids(own_id, cluster_id),),
    )


def describe_foreign_node(report: MemberStatus, main: MemberStatus, entry: MemberEntry | None) -> Finding:
    """Return the finding for a desired node that responds but is not a member of the cluster.

    :param entry: the member that is registered at the node's address, if there is one.
    """
    remedy = (
        "If the node is listed by mistake, or has the data to keep, leave it as it is and correct the source. To add "
        "it to this cluster without its data, stop it and move its data directory away. The next run prints the "
        "options to start etcd with"
    )
    if report.cluster == main.cluster:
        found = Finding("the node was removed from this cluster and is still running", Code.FOREIGN_NODE, remedy)
    elif _awaits(main, report):
        return Finding(
            "the node belongs to another cluster, and this cluster was founded with the node in its initial-cluster",
            Code.FOREIGN_NODE,
            f"{_BACK_UP}. If the node's cluster is the one to keep, the other nodes were wrongly started with "
            "initial-cluster-state new: stop them, and move their data directories away. Otherwise stop the node, move "
            "its data directory away, and start it with this cluster's initial-cluster and initial-cluster-state "
            "existing",
            (_compare_ids(report.cluster, main.cluster),),
        )
    elif len(report.members) == 1 or _awaits(report, main):
        found = describe_founded_cluster(report.cluster, main.cluster, report.revision)
    else:
        evidence = (_compare_ids(report.cluster, main.cluster),)
        found = Finding("the node belongs to another cluster", Code.FOREIGN_NODE, remedy, evidence)
    if not entry or entry.state == UNSTARTED:
        return found
    listed = f"This cluster still lists member {entry.id} at the node's address"
    return replace(found, remedy=f"{found.remedy}. {listed}. {advise_on_lost_data(entry.id)}")


def find_cluster_that_added(report: MemberStatus, others: Iterable[MemberStatus]) -> MemberStatus | None:
    """Return the report of another cluster that has added this node as a member and is waiting for it to start."""
    urls = _own_peer_urls(report)
    return next(
        (
            other
            for other in others
            if other.cluster != report.cluster
            and any(not member.started and urls.intersection(member.peers) for member in other.members)
        ),
        None,
    )


def advise_on_lost_data(member_id: str) -> str:
    return (
        f"If the member's data is gone, add {member_id} to driver_config.lost, and the node is added again as a new "
        "member"
    )


def advise_on_isolated_member(member: Member) -> str:
    """Return the remedy for a member that accepts connections, but neither replies nor is connected to a peer."""
    urls = ",".join(member.peers)
    certificate = ", and that its peer certificate is from their CA and valid for that host" * ("https://" in urls)
    return (
        f"The port accepts connections, so etcd is probably running, but no other member is connected to member "
        f"{member.id}. After a start, etcd serves no clients until it reaches its peers. Read its log, and check that "
        f"the members can connect to {urls}{certificate}. If the process hangs, restart it. "
        f"{advise_on_lost_data(member.id)}"
    )


def advise_on_waiting_node(link: Finding | None, is_assumed: bool = False) -> str:
    """Return the remedy for a node that accepts connections and does not reply.

    :param link: the fault that a test has found between the members, if any.
    :param is_assumed: whether the test had to assume the members' peer URLs.
    """
    fact = "After a start, etcd serves no clients until it reaches a quorum of its peers"
    if not link:
        return f"{fact}. Read its log. Check that the other members run, and check their peer ports and certificates"
    found = f"{fact}. {'If the peer URLs have the listed addresses' if is_assumed else 'Here'}, {link.reason}"
    # A process that has hung for long accepts no more connections on its busiest port.
    return f"{found}. If the process hangs, restart it" if link.code == Code.CONNECT_TIMEOUT else found


def _awaits(founder: MemberStatus, node: MemberStatus) -> bool:
    """Return True if a cluster was founded with ``node`` in its initial-cluster, and that node has never joined.

    Such an entry has a name and no client URL. An entry from ``member add`` has neither.
    """
    urls = _own_peer_urls(node)
    return any(one.name and not one.clients and urls.intersection(one.peers) for one in founder.members)


def _own_peer_urls(report: MemberStatus) -> set[str]:
    return {url for member in report.members if member.id == report.id for url in member.peers}


def _compare_ids(own_id: str, cluster_id: str) -> str:
    return f"the node's cluster id is {own_id}, and this cluster's is {cluster_id}"
