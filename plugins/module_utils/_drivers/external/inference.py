# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Completes the member table with what no member's own reply shows. No I/O.

That is the state of arbiters and of members that have left the list, and the weight of each vote.
"""

from collections.abc import Iterable, Mapping
from dataclasses import replace

from ..._model.member_table import DEAD, RUNS, SILENT, MemberDetails, MemberEntry, MemberTable
from ..._model.nodes import Node
from ..tables.member_lists import ClusterSnapshot, Member, MemberReport
from .protocol import Json


def match_members_without_address(
    members: Iterable[Member], unanswered: Iterable[str], listed_as: Mapping[str, str]
) -> dict[str, str]:
    """Return the desired node of each member that has no address, by id.

    :param unanswered: the desired nodes that did not respond as a member.
    :param listed_as: the name that the source gave each member in an earlier run, by id.
    """
    free, found = set(unanswered), {}
    for member in (one for one in members if not one.clients):
        name = next((one for one in (member.id, member.name, listed_as.get(member.id)) if one in free), None)
        if name:
            found[member.id] = name
            free.remove(name)
    return found


def find_non_voter_hosts(node: Node, members: Iterable[Member]) -> frozenset[str]:
    """Return the hosts of the non-voters that are stored under the node's name, with or without a domain.

    The controller may be unable to resolve that name. A member that has not joined yet would then look unlisted.
    """
    listed, hostname = node.name.rpartition("@")[2].partition(":")[0], node.attributes.get("hostname")
    names = (listed,) if listed.startswith(f"{hostname}.") else (listed, hostname)  # other domains reuse a pod's name
    prefixes = tuple(f"{name}.".lower() for name in names if name)
    return frozenset(
        host for one in members if not one.voter for host in one.hosts if f"{host}.".lower().startswith(prefixes)
    )


def arbiter_ids(reply: Json) -> frozenset[str]:
    """Return the members that are never read, because they have neither an address nor data."""
    return frozenset(one["id"] for one in reply["members"] if "address" not in one and not one.get("holds_data", True))


def with_reported_states(table: MemberTable, lead: Json, replies: Mapping[str, Json]) -> MemberTable:
    """Take the state of arbiters, and of unresponsive members without votes, from the confirmed replies.

    :param lead: the reply that speaks for the cluster.
    :param replies: the reply of each member that responded, by id.
    """
    if not (lead["confirmed"] and "unreachable" in lead):
        return table
    lost = {key for one in replies.values() if one["confirmed"] for key in one.get("unreachable", ())}
    arbiters = arbiter_ids(lead) - replies.keys()

    def infer(entry: MemberEntry) -> MemberEntry:
        if entry.state != SILENT or entry.id in replies:
            return entry
        if entry.id in arbiters and entry.id not in lost:
            return entry._replace(state=RUNS)
        return entry._replace(state=DEAD) if not table.has_votes and entry.id in lead["unreachable"] else entry

    # Requests go to the first running voter, and an arbiter takes none.
    return replace(table, entries=tuple(sorted(map(infer, table.entries), key=lambda one: one.id in arbiters)))


def with_weights(table: MemberTable, lead: Json, replies: Mapping[str, Json]) -> MemberTable:
    """Give each voter its weight. A member's own word counts first, because a node may know only its own weight."""
    entries = [
        *(one for reply in (*replies.values(), lead) for one in reply["members"]),
        *(one for key, reply in replies.items() for one in reply["members"] if one["id"] == key),
    ]
    stated = {one["id"]: one["weight"] for one in entries if "weight" in one}
    weights = {one.id: stated.get(one.id, 1) for one in table.voters}
    unassigned = 0
    if "total_weight" in lead:
        unknown = weights.keys() - stated.keys()
        rest = max(0, lead["total_weight"] - sum(weights[key] for key in weights.keys() - unknown))
        # Of several unknown weights any one may be 0, so none of these voters is relied on.
        weights.update(dict.fromkeys(unknown, rest if len(unknown) == 1 else 0))
        unassigned = 0 if len(unknown) == 1 else rest
        stated = {**stated, **dict.fromkeys(unknown if len(unknown) == 1 else (), rest)}
    else:
        stated = weights
    if not unassigned and set(weights.values()) == {1}:
        return table
    details = {one.name: table.details[one.name]._replace(extra={"weight": stated.get(one.id)}) for one in table.voters}
    return replace(
        table,
        entries=tuple(one._replace(weight=weights.get(one.id, 1)) for one in table.entries),
        unassigned_votes=unassigned,
        details={**table.details, **details},
    )


def with_departed_members[R: MemberReport](
    table: MemberTable, snapshot: ClusterSnapshot[R], lead: Json, outsiders: Mapping[str, str]
) -> MemberTable:
    """Add the desired nodes that have dropped out of the member list, as members whose votes do not count.

    :param outsiders: a message for each desired node that responds with the cluster's id, but is not in the list.
    """
    is_awaited = snapshot.refusing.keys() if lead.get("add_before_start") else ()
    stopped = table.missing.difference(snapshot.foreign_nodes, is_awaited)
    known = {*snapshot.responding_reports, *arbiter_ids(lead)}
    if any(one.id not in known and one.name not in snapshot.silent and one.state != DEAD for one in table.entries):
        stopped = frozenset()  # any of these nodes could be that member, under another address
    earlier_ids = {name: key for key, name in snapshot.listed_as.items()}
    taken, added = {one.id for one in table.entries}, []
    for name in sorted({*stopped, *outsiders} - table.by_name.keys()):
        own = snapshot.foreign_nodes[name].id if name in outsiders else ""
        key = next((one for one in (own, earlier_ids.get(name), name) if one and one not in taken), None)
        if key:
            taken.add(key)
            state = DEAD if lead["confirmed"] and name in stopped else SILENT
            added.append(MemberEntry(name, key, state, (key,), weight=0, peer_problem=outsiders.get(name, "")))
    names = {one.name for one in added}
    return replace(
        table,
        entries=(*table.entries, *added),
        missing=table.missing - names,
        foreign_nodes={name: why for name, why in table.foreign_nodes.items() if name not in names},
        details={**table.details, **dict.fromkeys(names, MemberDetails())},
        member_lists={**table.member_lists, **dict.fromkeys(names.intersection(outsiders), frozenset())},
    )
