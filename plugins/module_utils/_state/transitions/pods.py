# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The rule for the node lists of a schedule's pods, which differ while one revision replaces another."""

from dataclasses import replace

from ..._model.nodes import FAILED
from ..document.records import Replica
from ..document.schema import State
from .readings import OwnList, SourceReading

_SLOW_ROUND = 60.0
"""Seconds by which a round or a renewal may delay a pod's next round."""


def record_pod(state: State, reading: SourceReading) -> State:
    """Store the list of this run's pod, and drop the pods that have stopped renewing theirs."""
    own_list, copy, now = reading.own_list, reading.own_list.copy, reading.now.wall
    replicas, own = {pod: one for pod, one in state.replicas.items() if one.until > now}, state.replicas.get(copy.pod)
    if copy.pod and reading.discovery.status != FAILED:
        own = Replica(copy.key, own_list.pod_revision, own_list.entries, now)
    if own and own_list.is_stored:
        replicas[copy.pod] = own._replace(until=now + reading.run.write_delay + longest_gap(state))
    return replace(state, replicas=replicas)


def is_disputed(state: State, own: OwnList) -> bool:
    """Return True if a pod of another revision of this pod's schedule has another list."""
    return own.copy.pod in find_rivals(state)


def find_rivals(state: State) -> dict[str, Replica]:
    """Return the pods whose list differs from the list of another revision of their schedule."""
    return {
        pod: one
        for pod, one in state.replicas.items()
        for other in state.replicas.values()
        if one.owner == other.owner and one.revision != other.revision and one.entries != other.entries
    }


def longest_gap(state: State) -> float:
    """Return the seconds within which each pod has its next round."""
    return max(state.schedule_gaps or (), default=_SLOW_ROUND) + _SLOW_ROUND
