# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rule that stores the node list of each copy of the project, and the questions that those lists answer.

The lists have no order, because no run can know which is newest. A schedule runs unattended, so it removes only the
members that its own list has had, and does not undo the removals of another list.
"""

from collections.abc import Iterable, Set
from dataclasses import replace

from ..._model.aliases import AliasIndex
from ..._model.list_entries import address_in_entry, are_related, name_in_entry
from ..._model.nodes import Discovery, Node
from ..._model.observation import Observation
from ..._model.policy import SECONDS_PER_DAY
from ..document.records import NodeList, Removal
from ..document.schema import State
from .pods import is_disputed
from .readings import OwnList, SourceReading

_KEPT_LISTS = 16
"""A CI system may use a new checkout for each run."""
_RENEWAL = 3600.0
"""Seconds after which a schedule stores its unchanged list again, to show that it still runs."""


def record_list(state: State, reading: SourceReading) -> State:
    own = reading.own_list
    return with_list(state, own, reading.now.wall) if own.is_stored and not is_disputed(state, own) else state


def with_list(state: State, own: OwnList, now: float) -> State:
    """Return the state with a run's list in place of its copy's last list, if the run's list is whole."""
    replaced = [one for one in state.node_lists if own.replaces(one)]
    last = replaced[-1] if replaced else NodeList(own.entries)
    if not own.copy.is_unattended or own.is_whole:
        wanted = _select_removed(state, own.entries - last.names if own.copy.is_unattended else own.entries)
        removed = {name: one for name, one in state.removed.items() if name not in wanted}
        fresh = {name: state.known_nodes.get(name)._replace(dropped_by=frozenset()) for name in wanted}
        state = replace(state, removed=removed, known_nodes=state.known_nodes.with_records(fresh))
    new = NodeList(own.entries, own.copy.label, now, own.ids, own.copy.is_unattended or last.is_scheduled)
    is_due = own.copy.is_unattended and now - last.at > _RENEWAL
    if not own.is_whole or (new._replace(by=last.by, at=last.at) == last and not is_due):
        return state
    others = [one for one in state.node_lists if one not in replaced]
    replaced += sorted(others, key=lambda one: (_is_in_use(state, one, now), one.at))[: -_KEPT_LISTS + 1]
    known = state.known_nodes
    for one in replaced:
        dropped = {name: known.get(name) for name in map(name_in_entry, one.names - own.entries)}
        known = known.with_records(
            {name: node._replace(dropped_by=node.dropped_by.union(one.copies)) for name, node in dropped.items()}
        )
    return replace(state, node_lists=[*(one for one in others if one not in replaced), new], known_nodes=known)


def select_own(state: State, own: OwnList, names: Iterable[str]) -> set[str]:
    """Return the unlisted nodes that this run's list has had: in an earlier run of its copy, or with the same query."""
    same = (one.names - own.entries for one in state.node_lists if own.is_among(one.copies))
    listed = set(map(name_in_entry, frozenset().union(*same)))
    return {name for name in names if name in listed or own.is_among(state.known_nodes.get(name).dropped_by)}


def find_in_other_lists(state: State, own: OwnList, names: Set[str]) -> dict[str, str]:
    """Return the unlisted nodes that only other lists have had, each with such a list's copy in words."""
    names = names - select_own(state, own, names)
    found = {name: "another copy of the project" for name in names if state.known_nodes.get(name).dropped_by}
    for one in state.node_lists if names else ():
        found.update((name, one.by) for name in map(name_in_entry, one.names - own.entries) if name in names)
    return found


def select_wanted_elsewhere(state: State, own: OwnList, names: Set[str]) -> set[str]:
    """Return the unlisted nodes that another list has, and that no list has dropped. This list may just lack them."""
    return {name for name in find_in_other_lists(state, own, names) if not state.known_nodes.get(name).dropped_by}


def find_removed(state: State, own: OwnList, discovery: Discovery) -> dict[str, Removal]:
    """Return the nodes that a run has removed, and that this run must not add because its written list may be old."""
    generated = (one.names for one in discovery.parts if one.is_generated)
    names = _select_removed(state, own.entries).difference(*generated) if own.copy.is_unattended else ()
    return {name: state.removed[name] for name in names}


def find_new_machines(state: State, own: OwnList, discovery: Discovery, observation: Observation) -> dict[str, str]:
    """Return the unlisted members to which another list has moved a name of this list, each with that list's copy."""
    moved = {name: one for name, one in find_removed(state, own, discovery).items() if one.successor}
    machines = AliasIndex(Node(name, address_in_entry(one.successor)) for name, one in moved.items())
    return {
        observation.name_in_source(member, state.known_nodes.source_names): moved[alias.node.name].by
        for member in observation.members - discovery.names
        if (alias := machines.find_match(observation.member_aliases(member)))
    }


def find_other_schedules(state: State, own: OwnList, now: float) -> list[NodeList]:
    """Return the lists of this cluster's schedules that still run, except this run's own."""
    in_use = (one for one in state.node_lists if _is_in_use(state, one, now) and not own.replaces(one))
    return [one for one in in_use if are_related(one.names, own.entries)]


def _is_in_use(state: State, stored: NodeList, now: float) -> bool:
    return stored.is_scheduled and now - stored.at < SECONDS_PER_DAY + max(state.schedule_gaps or (), default=0.0)


def _select_removed(state: State, entries: Set[str]) -> set[str]:
    named = ((name_in_entry(one), one) for one in entries) if state.removed else ()
    return {name for name, entry in named if name in state.removed and entry != state.removed[name].successor}
