# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares an observation with the roster, to find who has joined, left or failed. No plan depends on this.

A hook may take a member out of a load balancer, so whatever the observation leaves in doubt stays as it is.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Set
from typing import NamedTuple

from .._model.findings import NO_ANSWER_CODES, Code
from .._model.graph import find_connected_groups
from .._model.member_table import DEAD, RUNS, UNSTARTED, MemberEntry, MemberTable
from .._model.nodes import COMPLETE, READY, Discovery
from .._model.observation import Observation
from .._model.plan import KEEP, Plan
from .._model.roster import FAILED, JOINED, LEFT, RECOVERED, KnownMember, Roster, RosterChange, member_address
lazy from .._model.machines import identify_members, source_names

_PAST_SUMMARIES: Mapping[object, str] = {
    Code.UNREACHABLE: "the node could not be reached",
    Code.NAME_NOT_RESOLVED: "the host name did not resolve",
    Code.NO_ROUTE: "there was no route to the host",
    Code.PORT_CLOSED: "nothing listened on the port",
    Code.NOT_RUNNING: "the node was not running",
}
"""The reasons of events are in the past tense, because the history and the hook show them later."""


class Sighting(NamedTuple):
    """An observation, with the discovery and the plan that belong to it."""

    discovery: Discovery
    observation: Observation
    plan: Plan


def update_roster(
    roster: Roster, seen: Sighting, is_final: bool, may_run: Collection[str] = (), follows_moves: bool = True
) -> Roster:
    """Return the roster after an observation.

    :param is_final: whether the run is over. Until then, it may still make or repair the links of a node.
    :param may_run: the members of a mesh that are neither listed nor linked, and that no run has found stopped.
    :param follows_moves: whether this run's addresses replace the stored ones.
    """
    table = seen.observation.member_table
    if not seen.observation.peer_lists:
        return roster
    found = _read_table(roster, table, seen) if table else _read_mesh(roster, seen, is_final, may_run)
    new = [name for name, one in found.items() if name not in roster or not one.may_be(roster[name])]
    new += _find_moved(roster, table, seen).intersection(found) if table and follows_moves else ()
    updated = {
        name: KnownMember(one.id or roster[name].id, roster[name].address, one.has_failed)
        for name, one in found.items()
        if name in roster
    }
    for name, identity in identify_members(new, seen.discovery.nodes, seen.observation).items() if new else ():
        is_in_name = identity.address == name.rpartition("@")[2]
        updated[name] = found[name]._replace(address="" if is_in_name else identity.address)
    return updated


def _find_moved(roster: Roster, table: MemberTable, seen: Sighting) -> set[str]:
    """Return the members that run at another address, as a pod does after a restart."""
    return {
        node.name
        for node in seen.discovery.nodes
        if node.name in roster and node.name in table.running_member_names and node.address
        if member_address(node.name, roster[node.name]) not in source_names(node)
    }


def _read_table(roster: Roster, table: MemberTable, seen: Sighting) -> Roster:
    names_by_id = {one.id: name for name, one in roster.items() if one.id}
    found: dict[str, KnownMember] = {}
    for entry in table.entries:
        # A driver names a member differently once the source omits it.
        is_listed = entry.state == RUNS and entry.name in seen.discovery.names
        name = entry.name if is_listed else names_by_id.get(entry.id, entry.name)
        is_down = is_reported_down(entry, table, seen.observation)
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


def is_reported_down(entry: MemberEntry, table: MemberTable, observation: Observation) -> bool:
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
    is_replaced = roster and island.isdisjoint(unchanged)
    if is_replaced and (len(in_doubt) >= len(island) or not is_final or discovery.status != COMPLETE):
        return roster
    found = {name: running.get(name, KnownMember()) for name in island}
    found.update({name: roster[name] for name in _find_doubtful_omissions(roster, seen, len(island), may_run)})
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


def _find_doubtful_omissions(roster: Roster, seen: Sighting, linked: int, may_run: Collection[str]) -> Collection[str]:
    """Return the members that may be missing from the observation only because the source is wrong."""
    unseen = roster.keys() - seen.discovery.names - seen.observation.members
    running = unseen.intersection(may_run)
    if seen.discovery.status != COMPLETE:  # a member without an incarnation cannot be found stopped
        return running.union(name for name in unseen if not roster[name].id)
    return running if len(running) > linked else ()


def _find_unreachable(names: Set[str], seen: Sighting) -> list[str]:
    """Return the listed nodes among these that may be running, although this controller cannot query them."""
    why = seen.observation.unreachable
    ready = (node.name for node in seen.discovery.nodes if node.name in names and node.state == READY)
    return [name for name in ready if name in why and why[name].code != Code.NOT_RUNNING]


def compare_rosters(before: Roster, after: Roster, seen: Sighting) -> Iterator[RosterChange]:
    """Yield the changes in an order that keeps a load balancer's list long: gains first, and losses last."""
    kept = {name for name in before.keys() & after.keys() if before[name].may_be(after[name])}
    kept = {name for name in kept if before[name].address == after[name].address}
    failed = [
        name for name in sorted(after) if after[name].has_failed and not (name in kept and before[name].has_failed)
    ]
    for name in sorted(kept.difference(failed)):
        if after[name] != before[name]:
            event = RECOVERED if before[name].has_failed and not after[name].has_failed else ""
            yield RosterChange(event, name, "the member was running again", before[name], after[name])
    gone, new = ({name: one[name] for name in sorted(one.keys() - kept)} for one in (before, after))
    for event, name in _order_joins_and_departures(gone, new):
        if event == JOINED:
            yield RosterChange(JOINED, name, "the node became a member", None, new[name]._replace(has_failed=False))
        else:
            yield RosterChange(LEFT, name, _describe_departure(name, gone[name], after, seen), gone[name], None)
    for name in failed:
        old = before[name] if name in kept else after[name]._replace(has_failed=False)
        yield RosterChange(FAILED, name, _describe_silence(name, seen) or "the member was down", old, after[name])


def _order_joins_and_departures(gone: Roster, new: Roster) -> list[tuple[str, str]]:
    """Return each event with its node. A departure comes as late as it can without undoing a join.

    A receiver may know the members by name or by address, so the departure precedes the join of the same name, and the
    last join at the same address.
    """
    last_at = {member_address(name, one): name for name, one in new.items()}
    replaced = defaultdict(list, {name: [name] for name in new.keys() & gone.keys()})
    for name, one in gone.items():
        if (successor := last_at.get(member_address(name, one), name)) != name:
            replaced[successor].append(name)
    events = []
    for name in sorted(new, key=lambda name: len(replaced[name])):
        events += [*((LEFT, old) for old in replaced[name]), (JOINED, name)]
    return list(dict.fromkeys([*events, *((LEFT, name) for name in gone)]))


def _describe_departure(name: str, member: KnownMember, after: Roster, seen: Sighting) -> str:
    if seen.observation.member_table:
        renamed = next((other for other, one in after.items() if one.id and one.id == member.id), None)
        if renamed == name:
            return f"the member moved to {member_address(name, after[name])}"
        return f"the member was renamed to {renamed}" if renamed else "the cluster no longer listed this member"
    if not member.may_be(KnownMember(seen.observation.incarnations.get(name, ""))):
        return "the node restarted"
    if name not in seen.discovery.names:
        return "the source did not list the node, and no member was linked to it"
    return _describe_silence(name, seen) or "the node had lost its links, although the source listed it"


def _describe_silence(name: str, seen: Sighting) -> str:
    why = seen.observation.unreachable.get(name)
    if not why or why.code == Code.NOT_QUERIED:
        return ""
    if why.code in NO_ANSWER_CODES:
        return _PAST_SUMMARIES.get(why.code, why.code.summary)
    return why.reason_without_advice
