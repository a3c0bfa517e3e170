# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The one rule by which the facts about a node end."""

from collections.abc import Set

from ..._model.list_entries import name_in_entry
from ..._model.policy import PRUNE_WINDOW, SECONDS_PER_DAY
from ..document.known_nodes import KnownNode
from ..document.schema import State
from .lists import find_removed
from .nodes import is_back, with_records
from .pods import find_rivals
from .readings import ClusterReading

_RETENTION = 7 * SECONDS_PER_DAY
"""Seconds for which a disconnected node that stays out is recognised if it returns."""


def forget_nodes(state: State, reading: ClusterReading) -> State:
    """Forget each node that is no longer a member, because another node may get its name and its address.

    A mesh's node may still run or return, so its process and its eviction are kept until the process has ended.
    ``dropped_by`` lasts as long, because a handover or the end of a partition may make the node a member again. It also
    lasts while an old list has the node, so that the schedule can still remove it. ``was_listed`` lasts as long as the
    eviction, so that a disconnected node that restarts and returns is not a guest.
    """
    known, observation, table = state.known_nodes, reading.observation, reading.observation.member_table
    # A lone node without data lists no old member.
    knows_members = reading.has_listed_node_answered and (not table or table.established)
    members = observation.members.union(entry.id for entry in (table.entries if table else ()))
    members = members.union(known.get(key).listed_as for key in members)
    ended = {*state.left, *reading.extras.stopped}
    lists = state.node_lists if not table and any(one.dropped_by for one in known.records.values()) else ()
    in_lists = {name_in_entry(entry) for one in lists for entry in one.names}
    changed = {
        key: KnownNode(
            was_listed=one.was_listed and bool(one.eviction),
            dropped_by=one.dropped_by if (one.process and key not in ended) or key in in_lists else frozenset(),
            process=one.process,
            eviction=one.eviction,
        )
        for key, one in known.records.items()
        if knows_members and key not in members
    }
    if not reading.run.is_read_only:  # it may run where the nodes cannot be reached, or with an untried list
        for name in known.processes.keys() & ended:
            changed[name] = changed.get(name, known.get(name))._replace(process=None)
        for name in _find_ended_evictions(state, reading):
            changed[name] = changed.get(name, known.get(name))._replace(eviction=None)
    return with_records(state, changed)


def _find_ended_evictions(state: State, reading: ClusterReading) -> Set[str]:
    """Return the disconnected nodes that should be members again, and those that have stayed out."""
    evictions, observation, now = state.known_nodes.evictions, reading.observation, reading.now.wall
    if not (evictions and observation.views):
        return frozenset()
    held = (hold.nodes for hold in state.holds if hold.until is None or hold.until > now)
    wanted = reading.discovery.names.difference(*held, find_removed(state, reading.own_list, reading.discovery))
    if find_rivals(state):
        wanted = wanted.difference(*observation.peer_lists.values())  # an old list excuses no node that is back
    # Without an incarnation, only a quick return shows that the node has not restarted.
    return {
        name
        for name, one in evictions.items()
        if name in wanted
        or not (is_back(name, one, observation) or now - one.at < (_RETENTION if one.incarnation else PRUNE_WINDOW))
    }
