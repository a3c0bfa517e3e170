# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Calls ``advance`` with readings built from a few arguments, and checks that it leaves the old state alone."""

from copy import deepcopy

from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import Policy
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import VotingRules
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.clock import ClockReading
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.advance import advance
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import (
    ClusterReading,
    Extras,
    OwnList,
    ProjectCopy,
    Run,
    SourceReading,
    Stage,
)

from ..._planner.plans import EXCLUSIVE

TABLE_RULES = VotingRules(reversible=False)
POLICY = Policy(scope=("*",), absent_for=300, absent_for_live=300)
RUN = Run(POLICY)
LAPTOP = ProjectCopy("laptop", "laptop", owner="laptop")
WALL = 1_800_000_000.0


def clock(seconds):
    return ClockReading("a boot", seconds, WALL + seconds)


def own_list(discovery, copy=LAPTOP, **fields):
    is_whole = discovery.status == "complete"
    return OwnList(copy, discovery.names, copy.key, f"query of {copy.key}", is_whole, copy.key)._replace(**fields)


def discover(state, discovery, at=0.0, run=RUN, own=None, **fields):
    return _advance(state, SourceReading(run, clock(at), discovery, own or own_list(discovery), **fields))


def observe(state, discovery, observation, at=0.0, run=RUN, own=None, stage=Stage.DRAFT, rules=None, **fields):
    """``observation`` may be a bare member table, and ``fields`` may be those of ``Extras``."""
    if not isinstance(observation, Observation):
        observation = Observation({}, member_table=observation)
    extras = Extras(**{key: fields.pop(key) for key in Extras._fields if key in fields})
    rules = rules or (TABLE_RULES if observation.member_table else EXCLUSIVE)
    own = own or own_list(discovery)
    return _advance(
        state, ClusterReading(run, clock(at), discovery, own, observation, rules, stage, extras=extras, **fields)
    )


def _advance(state, reading):
    before = deepcopy(state)
    after = advance(state, reading)
    assert state == before
    return after
