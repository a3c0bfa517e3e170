# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares an observation with the roster, to find who has joined, left or failed. No plan depends on this.

A hook may take a member out of a load balancer, so whatever the observation leaves in doubt stays as it is.
"""

from __future__ import annotations

from typing import AbstractSet, Collection, Iterator, NamedTuple

from .._model.findings import Code
from .._model.graph import find_connected_groups
from .._model.machines import identify_members
from .._model.member_table import DEAD, RUNS, UNSTARTED, MemberEntry, MemberTable
from .._model.nodes import COMPLETE, READY, Discovery
from .._model.observation import Observation
from .._model.plan import KEEP, Plan
from .._model.roster import FAILED, JOINED, LEFT, RECOVERED, KnownMember, Roster, RosterChange


class Sighting(NamedTuple):
    """An observation, with the discovery and the plan that belong to it."""

    discovery: Discovery
    observation: Observation
    plan: Plan


def update_roster(roster: Roster, seen: Sighting, is_final: bool, may_run: Collection[str] = ()) -> Roster:
    """Return the roster after an observation.

    :param is_final: whether the run is over. Until then, it may still make or repair the links of a node.
    :param may_run: the members of a mesh that no run has found stopped.
    """
    table = seen.observation.member_table
    if not seen.observation.peer_lists:
        return roster
    found = _read_table(roster, table, seen) if table else _read_mesh(roster, seen, is_final, may_run)
    new = [name for name, one in found.items() if name not in roster or not one.may_be(roster[name])]
    updated = {
        name: KnownMember(one.id or roster[name].id, roster[name].address, one.has_failed)
        for name, one in found.items()
        if name in roster
    }
    for name, identity in identify_members(new, seen.discovery.nodes, seen.observation).items() if new else ():
        is_in_name = identity.address == name.rpartition("@")[2]
        updated[name] = found[name]._replace(address="" if is_in_name else identity.address)
    return updated


def _read_table(roster: Roster, table: MemberTable, seen: Sighting) -> Roster:
    names_by_id = {one.id: name for name, one in roster.items() if one.id}
    found: dict[str, KnownMember] = {}
    for entry in table.entries:
        # A driver names a member differently once the source omits it.
        is_listed = entry.state == RUNS and entry.name in seen.discovery.names
        name = entry.name if is_listed else names_by_id.get(entry.id, entry.name)
        is_down = _is_reported_down(entry, table, seen.observation)
        # Redis keeps the entry of a member that was emptied, and has left the roster.
        is_leftover = bool(roster) and entry.state != RUNS and (is_down or entry.name not in seen.discovery.names)
        is_member = entry.id in names_by_id or not (entry.state == UNSTARTED or entry.awaits_vote or is_leftover)
        if is_member and (is_listed or name not in found):
            had_failed = name in roster and roster[name].has_failed
            found[name] = KnownMember(entry.id, has_failed=is_down or (had_failed and entry.state != RUNS))
    # A new or emptied node has a table too, and may be the only node that is listed or that this controller reaches.
    is_foreign = names_by_id.keys().isdisjoint(entry.id for entry in table.entries)
    is_lone_node = len(found) == 1 < len(roster) and is_foreign
    if table.blocker or is_lone_node or len(_find_unreachable(roster.keys() - found.keys(), seen)) >= len(found):
        return {name: found[name] if name in found and found[name].may_be(one) else one for name, one in roster.items()}
    return found


def _is_reported_down(entry: MemberEntry, table: MemberTable, observation: Observation) -> bool:
    """Return True if the other members miss this one, or its own host reports that the server is not running.

    A driver may need more proof before it calls a member dead. With Khepri, no peer misses a stopped broker whose
    Erlang node still runs.
    """
    why = observation.unreachable.get(entry.name)
    is_stopped = why is not None and why.code == Code.NOT_RUNNING
    views = [view for name, view in observation.views.items() if name in table.running_member_names]
    is_missed = 2 * len(views) >= len(table.entries) and all(entry.name in view.down for view in views)
    return entry.state == DEAD or (entry.state != RUNS and (is_missed or is_stopped))


def _read_mesh(roster: Roster, seen: Sighting, is_final: bool, may_run: Collection[str]) -> Roster:
    discovery, observation, plan = seen
    views, listed, candidates = observation.views, discovery.names, plan.managed.union(roster)
    running = {name: KnownMember(observation.incarnations.get(name, "")) for name in views}
    # A node that has restarted knows nothing of the other members.
    unchanged = {name for name, one in running.items() if name in roster and one.may_be(roster[name])}
    island = max(
        map(frozenset, find_connected_groups(views, candidates)),
        key=lambda one: (len(one & unchanged & listed), not one.isdisjoint(listed), len(one & unchanged), len(one)),
        default=frozenset(),
    )
    in_doubt = _find_unreachable(roster.keys() - island, seen)
    if roster and island.isdisjoint(unchanged):  # the whole cluster seems to be replaced
        is_outnumbered = len(in_doubt) >= len(island) or len((roster.keys() - listed).intersection(may_run)) > len(
            island
        )
        if is_outnumbered or not is_final or discovery.status != COMPLETE:
            return roster
    found = {name: running.get(name, KnownMember()) for name in island}
    down = candidates.intersection(frozenset().union(*(views[name].down for name in island if name in views)))
    found.update({name: KnownMember(has_failed=True) for name in down - island})
    silent = {name: roster[name] for name in in_doubt if not observation.unreachable[name].refused}
    if len(silent) > len(island):  # this controller may be on the small side of a partition
        found.update(silent)
    if is_final:
        return found
    peers = listed.intersection(island, views).difference(action.node for action in plan.actions_of_kind(KEEP))
    for name in island - unchanged:
        is_new = name in running or name not in roster
        if is_new and any(name not in views[peer].connected_peers for peer in peers - {name}):
            del found[name]
    return {**found, **{name: roster[name] for name in (unchanged - island) & listed}}


def _find_unreachable(names: AbstractSet[str], seen: Sighting) -> list[str]:
    """Return the listed nodes among these that may be running, although this controller cannot query them."""
    why = seen.observation.unreachable
    ready = (node.name for node in seen.discovery.nodes if node.name in names and node.state == READY)
    return [name for name in ready if name in why and why[name].code != Code.NOT_RUNNING]


def compare_rosters(before: Roster, after: Roster, seen: Sighting) -> Iterator[RosterChange]:
    """Yield the changes. A new member comes before the departures, unless it replaces a member of its name or address.

    A load balancer then keeps a member during a deploy, whether it knows the members by name or by address.
    """
    kept = {name for name in before.keys() & after.keys() if before[name].may_be(after[name])}
    new, gone = sorted(after.keys() - kept), sorted(before.keys() - kept)
    taken = {member_address(name, after[name]) for name in new}
    replaced = [name for name in gone if name in after or member_address(name, before[name]) in taken]
    for name in replaced:
        yield RosterChange(LEFT, name, _describe_departure(name, before[name], after, seen), before[name], None)
    for name in new:
        yield RosterChange(JOINED, name, "the node is now a member", None, after[name]._replace(has_failed=False))
    for name in gone:
        if name not in replaced:
            yield RosterChange(LEFT, name, _describe_departure(name, before[name], after, seen), before[name], None)
    for name, one in sorted(after.items()):
        old = before[name] if name in kept else one._replace(has_failed=False)
        if one.has_failed and not old.has_failed:
            yield RosterChange(FAILED, name, "the member is down", old, one)
        elif one != old:
            event = RECOVERED if old.has_failed and not one.has_failed else ""
            yield RosterChange(event, name, "the member is running again", old, one)


def member_address(name: str, member: KnownMember) -> str:
    return member.address or name.rpartition("@")[2]


def _describe_departure(name: str, member: KnownMember, after: Roster, seen: Sighting) -> str:
    if seen.observation.member_table:
        renamed = next((other for other, one in after.items() if one.id and one.id == member.id), None)
        return f"the member is now listed as {renamed}" if renamed else "the cluster no longer lists this member"
    if not member.may_be(KnownMember(seen.observation.incarnations.get(name, ""))):
        return "the node has restarted"
    source = "although the source lists it" if name in seen.discovery.names else "and the source does not list it"
    return f"the node is no longer linked to the cluster, {source}"
