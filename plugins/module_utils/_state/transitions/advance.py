# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Computes the next state from the old one and a reading. Pure: it does no I/O, and changes none of its arguments.

A round discovers, observes, plans and applies. It calls :func:`advance` after each discovery and each observation, and
stores the result in one write if it differs. A write that loses against another run's is computed again. Each rule
gets the state that the rules above it have returned.

A discovery is stored before the cluster is observed, which can take seconds. Otherwise two runs would store their
discoveries out of order, and count the same seconds of an absence twice.
"""

from collections.abc import Callable, Sequence

from ..document.schema import State
from . import claims, cluster, forgetting, list_owners, lists, nodes, outsiders, pods, runs, timers
from .readings import ClusterReading, SourceReading, Stage

type Rule[Reading] = Callable[[State, Reading], State]

_AFTER_DISCOVERY: Sequence[Rule[SourceReading]] = (
    nodes.record_unlisted,  # before the poll replaces the claims, which show what was listed
    pods.record_pod,
    runs.record_run,
    nodes.restart_timers_of_returned_pods,
    lists.record_list,
    timers.record_poll,
)
_AFTER_OBSERVATION: Sequence[Rule[ClusterReading]] = (
    claims.record_answer,
    nodes.record_source_names,
    nodes.record_places,
    nodes.record_addresses,
    timers.restart_timers_of_returned_members,
    timers.record_members,
    timers.record_lag,
    nodes.record_listed_before_edit,
    nodes.record_source_kinds,
    nodes.record_unknown_to_schedule,
    nodes.record_aliases,
    list_owners.record_list_owner,
    nodes.record_processes,
    cluster.record_fork,
    forgetting.forget_nodes,
)
_IN_MAINTENANCE: Sequence[Rule[ClusterReading]] = (claims.record_answer, nodes.record_places, cluster.record_fork)
_IDENTITY: Sequence[Rule[ClusterReading]] = (cluster.record_revision, cluster.record_identity)
_BY_STAGE = {
    Stage.DRAFT: _AFTER_OBSERVATION,
    Stage.FINAL: (*_AFTER_OBSERVATION, outsiders.record_outsiders, nodes.record_last_members, *_IDENTITY),
    Stage.MAINTENANCE: _IN_MAINTENANCE,
    Stage.BEFORE_STOP: _IDENTITY,  # so that the member returns only to this cluster
}


def advance(state: State, reading: SourceReading | ClusterReading) -> State:
    """Return the state after a reading."""
    if isinstance(reading, SourceReading):
        return _apply(_AFTER_DISCOVERY, state, reading)
    return _apply(_BY_STAGE[reading.stage], state, reading)


def _apply[Reading](rules: Sequence[Rule[Reading]], state: State, reading: Reading) -> State:
    for rule in rules:
        state = rule(state, reading)
    return state
