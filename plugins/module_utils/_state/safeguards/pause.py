# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determines whether a topology is paused, by the option ``paused_until`` or by the module ``membership_pause``."""

from collections.abc import Sequence
from functools import partial
from typing import Any

from ..._model.nodes import Discovery
from ..._model.observation import Observation
from ..document.clock import ClockReading, format_utc
from ..document.records import Pause, PausedCluster
from ..document.schema import State
from ..identity.namesakes import ListedCluster
from ..identity.sameness import ClusterDescription, Likeness, compare_clusters
from ..storage.backend import StateBackend, StateError
from ..storage.store import StateStore
from .other_pauses import StoredPause, describe_paused_cluster, list_pauses


class PauseSwitch:
    """The pauses that apply to a topology.

    :param neighbours: the back ends in whose groups the cluster may have a pause, beside this host's defaults.
    """

    def __init__(self, store: StateStore, cluster: ListedCluster, neighbours: Sequence[StateBackend]) -> None:
        self.cluster = cluster
        self._store, self._neighbours = store, neighbours
        until = cluster.topology.paused_until
        self._configured = Pause(until, "paused_until") if until else None
        self._elsewhere: Pause | None = None
        self._seen: tuple[Discovery, Observation] | None = None

    def pause_message(self, reread: bool = False) -> str | None:
        """Return the pause message if the topology is paused. ``reread`` reads the states again first."""
        stored = self._store.read_latest_state() if reread else None
        if stored:
            self._store.state.pause = stored.pause
        elif self._store.is_lost or (reread and self._store.backend and self._store.has_missed_updates):
            return "the state could not be read, and may hold a pause"
        if reread:
            self.read_other_states_again()
        return describe_pause(last) if (last := self.find_pause()) else None

    def find_pause(self) -> Pause | None:
        """Return the pause that ends last, if it is not over."""
        last = max(filter(None, (self._configured, self._store.state.pause, self._elsewhere)), default=None)
        return last if last and last.until > self._store.clock().wall else None

    def read_other_states(self, discovery: Discovery, observation: Observation, may_be_old: bool = False) -> None:
        """Find the longest pause that another state has for this cluster.

        :param may_be_old: whether the caller calls :meth:`read_other_states_again` before it changes the cluster.
        """
        self._seen, now = (discovery, observation), self._store.clock()

        def find_longest(may_be_old: bool) -> list[Any]:
            pauses = self.list_other_pauses(now, may_be_old)
            if not pauses:  # the digests of the cluster take time
                return []
            seen = self.describe_cluster(discovery, observation)
            same = (one for one in pauses if self.compare(one, seen) >= Likeness.UNKNOWN)
            found = [*max(map(self.name_pause, same), default=())]
            return find_longest(False) if found and may_be_old else found  # the pause may have ended

        find = partial(find_longest, may_be_old)
        found = self._neighbours[0].run_once(find) if self._neighbours else find()
        self._elsewhere = Pause(*found) if found else None

    def read_other_states_again(self) -> None:
        if self._seen:
            self.read_other_states(*self._seen)

    def list_other_pauses(self, now: ClockReading, may_be_old: bool = False) -> list[StoredPause]:
        """Return the pauses of any cluster in the other states that this run can read."""
        own, pauses = self._store.backend, list_pauses(self._neighbours, now, may_be_old)
        return [one for one in pauses if not (own and one.location == own.location and one.group is own)]

    def compare(self, other: StoredPause, seen: ClusterDescription) -> Likeness:
        """Compare a pause's cluster with this run's. A pause of release 1 is for all that had its state."""
        own = self._store.backend
        if own and own.location.startswith(f"{other.location}.") and not other.state.paused_cluster:
            return Likeness.SAME
        return compare_clusters(seen, describe_paused_cluster(other.state))

    def name_pause(self, other: StoredPause) -> Pause:
        """Return a pause of another state, with the name of its topology if that differs."""
        name = other.state.topology
        if name == self.cluster.topology.name:
            return other.pause
        return other.pause._replace(by=f"{other.pause.by or 'a user'} for topology {name!r}, which has the same nodes")

    def describe_cluster(self, discovery: Discovery, observation: Observation) -> ClusterDescription:
        table = observation.member_table
        listed = self.cluster.describe({node.name: node.address for node in discovery.nodes})
        return listed._replace(members=observation.members, id=(table.cluster_id or "") if table else "")

    def set_or_clear_pause(self, pause: Pause | None, paused: PausedCluster | None = None) -> None:
        """Store a pause in the topology's own state, or delete the stored pause if None is given.

        :raises StateError: there is no usable state, so later runs would not find the pause.
        """

        def replace_pause(state: State) -> None:
            state.pause, state.paused_cluster = pause, paused

        if self._store.backend:
            self._store.update(replace_pause, synced=True)
        if not self._store.backend:
            raise StateError(self._store.problem or "this topology has no state directory to store a pause in")


def describe_pause(pause: Pause) -> str:
    return f"no changes are made until {describe_end(pause)}"


def describe_end(pause: Pause) -> str:
    """Return the time at which a pause ends, with its reason and its author."""
    return f"{format_utc(pause.until)} ({describe_reason(pause)})"


def describe_reason(pause: Pause) -> str:
    """Return why a pause was set, and by whom."""
    return ", ".join(filter(None, (pause.why, pause.by and f"paused by {pause.by}")))
