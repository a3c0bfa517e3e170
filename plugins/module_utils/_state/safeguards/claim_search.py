# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Searches the states of other topologies for the nodes that they still list."""

import json
import shlex
import threading
import time
from collections.abc import Hashable, Iterator, Sequence, Set
from contextlib import suppress
from typing import NamedTuple

from ..._io.sharing import get_shared_instance
from ..._model.findings import Fact
from ..._model.options import Topology
from ..document.clock import ClockReading
from ..document.schema import State, decode_state
from ..identity.namesakes import SCHEDULE_LABEL
from ..identity.sameness import ClusterDescription, Likeness, compare_clusters
from ..places.known_schedules import has_missed_runs
from ..storage.backend import LISTING_SECONDS_PER_STATE, StateBackend, StateError, StoredState
from ..storage.digests import hash_topology_without_scope
lazy from ..identity.definitions import is_withdrawn

_HOUR, _DAY = 3600.0, 86400.0
_ADDRESS_COMPARISON_WINDOW = 600.0
"""Addresses are compared only if polled within these seconds, in which a cluster does not replace all its addresses."""
_INDEX_LIFETIME = 5.0
_UNREADABLE_STATE_MESSAGE = (
    "the state in {0.location} (option memory) is damaged or from a newer selfheal.cluster, so nodes that may belong "
    "to its topology are not pruned. Pruning resumes after a day, or when that state is rewritten. If that topology no "
    "longer exists, run `{0.delete_command}`"
)
_LOOP_SILENCE = 900.0
"""Seconds without a write after which a loop that was started by hand counts as stopped."""


class NodeListedByOtherTopology(NamedTuple):
    """A node that this topology must not prune, because another topology's discovery source lists it.

    ``template``, ``facts``: the refusal, as JSON data. The template is empty if the claim has ended with an edit.
    ``problem``: a warning if that topology's state file cannot be read.
    ``is_own``: whether that topology is this one, before an edit.
    ``yields_to_name``: whether a removal by name overrides the claim.
    """

    node: str
    template: str
    facts: dict[str, Fact]
    problem: str = ""
    is_own: bool = False
    yields_to_name: bool = False


class _Claimant(NamedTuple):
    """Another topology's state that lists some of the nodes, and the time at which its claims end.

    ``is_own``: whether it is this topology's state from before an edit. ``is_scheduled``: whether a schedule uses it.
    """

    state: State
    stored: StoredState
    expiry: float
    is_own: bool
    is_scheduled: bool


def find_claims(
    topology: Topology,
    backend: StateBackend,
    own: State,
    names: Set[str],
    members: Set[str] | None,
    now: ClockReading,
    exact: bool,
) -> Iterator[NodeListedByOtherTopology]:
    """Read the other topologies' state files, and yield each of these nodes that they list for the same cluster.

    An unreadable state file that may mention any of the nodes is assumed to list them all.

    :param members: all members of the cluster.
    """
    wanted = [json.dumps(name).encode() for name in names]
    try:
        others = [other for other in backend.list_states(exact) if other.location != backend.location]
    except StateError as error:
        yield from (NodeListedByOtherTopology(name, "state.claimed.unlisted", {}, str(error)) for name in names)
        return
    ours = ClusterDescription.of_state(own)._replace(members=members or frozenset(), has_current_addresses=True)
    claimants = []
    for other in others:
        content = other.content or b""
        # Parsing thousands of states takes seconds, so skip those that mention none of the nodes. A truncated state may
        # have mentioned one.
        if content.endswith(b"}") and not any(name in content for name in wanted):
            continue
        try:
            state = decode_state(content, now)
        except ValueError:
            if other.age() < _DAY:
                problem = _UNREADABLE_STATE_MESSAGE.format(other)
                facts: dict[str, Fact] = {"path": other.location}
                yield from (NodeListedByOtherTopology(name, "state.claimed.damaged", facts, problem) for name in names)
            continue
        if state.ran is None or state.never_read:
            continue
        is_recent = _is_timestamp_recent(_ADDRESS_COMPARISON_WINDOW, state.polls.last, now)
        theirs = ClusterDescription.of_state(state)._replace(has_current_addresses=is_recent)
        is_other_cluster = compare_clusters(ours, theirs) is Likeness.OTHER
        is_own = _is_own_earlier_state(own, state)
        is_scheduled = _is_used_by_schedule(own, state, now, backend.write_delay) or (
            not is_own and _is_used_by_loop(state, now, backend.write_delay)
        )
        expiry = state.ran + (_HOUR if is_own else _DAY)
        if now.seconds < expiry and not is_other_cluster and names & state.nodes.keys() and not _is_abandoned(state):
            claimants.append(_Claimant(state, other, expiry, is_own, is_scheduled))
    earlier = {name for one in claimants if one.is_own for name in one.state.nodes}
    claimants = [one for one in claimants if not (one.is_own and _only_lacked_scope(topology, own, one.state))]
    claimed = {name for one in claimants for name in names & one.state.nodes.keys()}
    in_use = [one for one in claimants if one.is_scheduled or one.state.topology != own.topology]
    firm = {name for one in in_use for name in names & one.state.nodes.keys()}
    if firm:
        other_topologies = [one for one in in_use if one.state.topology != own.topology]
        template, facts = _describe_claims(other_topologies, _find_expiry(claimants, now))
        yield from (NodeListedByOtherTopology(name, template, facts, is_own=name in earlier) for name in sorted(firm))
    if yielding := claimed - firm:
        facts = {"until": _find_expiry([one for one in claimants if not yielding.isdisjoint(one.state.nodes)], now)}
        for name in sorted(yielding):
            yield NodeListedByOtherTopology(name, "state.claimed.edited", facts, "", name in earlier, True)
    yield from (NodeListedByOtherTopology(name, "", {}, is_own=True) for name in sorted(earlier & (names - claimed)))


def _find_expiry(claimants: Sequence[_Claimant], now: ClockReading) -> float:
    return now.to_unix_time(max(one.expiry for one in claimants))


def _only_lacked_scope(topology: Topology, own: State, other: State) -> bool:
    """Return True if this topology's earlier state had no scope, and the same source had the same list then."""
    if other.source != hash_topology_without_scope(topology):
        return False
    omitted = {name for name, (polls, _seconds) in other.unlisted.items() if polls}
    return other.nodes.keys() - omitted == own.nodes.keys() - own.unlisted.keys()


def _is_abandoned(state: State) -> bool:
    """Return True if the topology has only ever read the cluster, and its cluster file no longer defines it so."""
    return bool(state.only_read and is_withdrawn(state.only_read, state.topology))


def _describe_claims(claimants: Sequence[_Claimant], expiry: float) -> tuple[str, dict[str, Fact]]:
    """Return the template and the facts for the claims of other topologies, with one command that ends them all."""
    if not claimants:
        return "state.claimed.scheduled", {}
    # The commands of one back end differ only in their last word.
    commands = sorted(shlex.split(one.stored.delete_command) for one in claimants)
    return "state.claimed.several" if len(claimants) > 1 else "state.claimed", {
        "count": len(claimants),
        "other": ", ".join(sorted({repr(one.state.topology) for one in claimants})),
        "until": expiry,
        "command": shlex.join([*commands[0][:-1], *(words[-1] for words in commands)]),
    }


def _is_timestamp_recent(seconds: float, at: float | None, now: ClockReading) -> bool:
    return at is not None and now.seconds - at < seconds


def _is_used_by_schedule(own: State, other: State, now: ClockReading, write_delay: float) -> bool:
    """Return True if a schedule has used the other state, and has not stopped or moved to this topology's state."""
    if other.scheduled is None or has_missed_runs(other, now.seconds, write_delay):
        return False
    if own.scheduled is None or own.scheduled < other.scheduled:
        return True
    if schedules := {label for label in other.files if label.startswith(SCHEDULE_LABEL)}:
        return not schedules.issubset(own.files)
    return own.began is None or own.began < other.scheduled  # the runs of two schedules would alternate


def _is_used_by_loop(other: State, now: ClockReading, write_delay: float) -> bool:
    """Return True if a loop that was started by hand may still use the other state."""
    has_loop = other.scheduled is None and any(one.is_scheduled for one in other.node_lists)
    return has_loop and _is_timestamp_recent(_LOOP_SILENCE + write_delay, other.ran, now)


def has_schedule_moved(backend: StateBackend, own: State, now: ClockReading) -> bool:
    """Return True if the schedule that has used this state now uses the state of another version of the topology."""
    if own.scheduled is None or not is_possibly_listed_elsewhere(backend, own.nodes.keys(), now):
        return False
    with suppress(StateError):
        for stored in backend.list_states(exact=False):
            with suppress(ValueError):
                other = decode_state(stored.content or b"", now)
                is_later = other.scheduled is not None and other.scheduled > own.scheduled
                if is_later and stored.location != backend.location and _has_same_name_and_list(own, other):
                    return not _is_used_by_schedule(other, own, now, backend.write_delay)
    return False


def _has_same_name_and_list(own: State, other: State) -> bool:
    lists = (ClusterDescription(nodes=dict.fromkeys(one.nodes)) for one in (own, other))
    return own.topology == other.topology and compare_clusters(*lists) is Likeness.SAME


def _is_own_earlier_state(own: State, other: State) -> bool:
    """Return True if ``other`` looks like this topology's own state from before its source, driver or scope was edited.

    It must have the same topology name and mostly the same nodes, and its last run must precede this topology's first
    run. A second inventory that uses the same name looks the same on its first run, so such a state still counts for an
    hour.
    """
    if own.began is None or other.ran is None:
        return False
    return other.ran < own.began and _has_same_name_and_list(own, other)


def is_possibly_listed_elsewhere(backend: StateBackend, names: Set[str], now: ClockReading) -> bool:
    index = get_shared_instance(_TopologiesByNodeCache)
    claimants = index.topologies_by_listed_node(backend, now) if index else None
    return claimants is None or any(one != backend.location for name in names for one in claimants.get(name, ()))


class _TopologiesByNodeCache:
    """A per-process cache that maps each node name to the state locations of the topologies that list the node.

    Without the cache, every topology with a member to prune would read the states of all other topologies.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._read: dict[Hashable, tuple[float, dict[str, set[str]] | None]] = {}  # each index, and when it expires

    def topologies_by_listed_node(self, backend: StateBackend, now: ClockReading) -> dict[str, set[str]] | None:
        with self._lock:
            if backend.group not in self._read or time.monotonic() > self._read[backend.group][0]:
                index = _read_topologies_by_listed_node(backend, now)
                size = len(set[str]().union(*(index or {}).values()))
                lifetime = max(_INDEX_LIFETIME, size * LISTING_SECONDS_PER_STATE)
                self._read[backend.group] = (time.monotonic() + lifetime, index)
            return self._read[backend.group][1]

    def close(self) -> None:
        self._read.clear()


def _read_topologies_by_listed_node(backend: StateBackend, now: ClockReading) -> dict[str, set[str]] | None:
    """Read all states, and map each node name to the topologies that list the node.

    Return None if the state of an active topology is unreadable, because that topology may list any node.
    """
    claimants: dict[str, set[str]] = {}
    try:
        states = list(backend.list_states(exact=False))
    except StateError:
        return None
    for stored in states:
        try:
            for name in decode_state(stored.content or b"", now).nodes:
                claimants.setdefault(name, set()).add(stored.location)
        except ValueError:
            if stored.age() < _DAY:
                return None
    return claimants
