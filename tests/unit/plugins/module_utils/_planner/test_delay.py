# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Behind a DNS cache, independent answers confirm a removal, and the promised time allows for the TTL."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Refusal
from ansible_collections.selfheal.cluster.plugins.module_utils._model.policy import AbsenceEvidence
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.delay import refuse_until_due

from tests.harness.planner import plan

from .plans import AT_ONCE, EXCLUSIVE, discovered, mesh, name, table

GONE = name(5)
STALE = Refusal("the answer may be stale", Reason.UNCONFIRMED)
DELAY = {"absent_for": 300.0, "absent_for_live": 300.0}


def decide(policy=None, queries=2, **evidence):
    policy = replace(AT_ONCE, **{"confirmations": 2, **(policy or {})})
    absence = AbsenceEvidence(**{"clock": lambda ago: -ago, "omissions": {GONE: 1}, **evidence})
    discovery = discovered(1, 2, 3, 4)
    earlier = (discovery,) * (queries - 1)
    actions = plan(discovery, mesh((1, 2, 3, 4, 5)), policy, EXCLUSIVE, earlier, frozenset(), absence).actions
    (action,) = (one for one in actions if one.node == GONE)
    return action.reason if action.kind == "refuse" else action.kind, action.finding


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        pytest.param({}, "not_yet", id="one independent answer"),
        pytest.param({"omissions": {GONE: 2}}, "prune", id="two"),
        pytest.param({"omissions": {GONE: 3}}, "prune", id="three"),
        pytest.param({"omissions": {GONE: 2}, "queries": 1}, "unconfirmed", id="the second query can still veto"),
        pytest.param({"omissions": None}, "prune", id="no cache"),
        pytest.param({"policy": DELAY, "missing": {GONE: 300.0}}, "prune", id="completed delay"),
        pytest.param({"policy": DELAY, "missing": {GONE: 300.0}, "stale": STALE}, "unconfirmed", id="stale"),
        pytest.param({"samples": "differ", "omissions": None}, "samples", id="samples"),
        pytest.param({"samples": "differ", "policy": {"remove": (GONE,)}}, "prune", id="named despite samples"),
        pytest.param({"policy": {**DELAY, "remove": (GONE,)}, "stale": STALE}, "prune", id="named"),
        pytest.param({"no_timers": "the state is temporary"}, "no_memory", id="temporary state"),
        pytest.param({"clock": None}, "not_yet", id="no state"),
    ],
)
def test_removal_needs_independent_answers_or_a_completed_delay_or_a_name(given, expected):
    assert decide(**given)[0] == expected


@pytest.mark.parametrize(
    ("given", "promise"),
    [
        ({}, (2, 1, 2)),
        ({"cached_for": 121.5, "last_poll_age": 21.5}, (100, 1, 122)),
        ({"cached_for": 120, "omissions": {}}, (240, 2, 120)),
        ({"policy": DELAY, "cached_for": 120, "missing": {GONE: 0}}, (360, 3, 120)),
        ({"policy": DELAY, "cached_for": 120}, (480, 4, 120)),
        ({"policy": DELAY, "cached_for": 30, "missing": {GONE: 0}}, (300, 3, 100)),
        ({"policy": DELAY, "last_poll_age": 50}, (300, 3, 100)),
    ],
)
def test_promise_counts_from_the_last_poll_and_allows_for_the_cache(given, promise):
    assert tuple(decide(**given)[1].facts[key] for key in ("due", "runs", "gap")) == promise


@pytest.mark.parametrize(("policy", "advice"), [({}, "policy.confirmations: 1"), (DELAY, "policy.absent_for: 0")])
def test_run_without_a_state_promises_nothing_and_names_the_option(policy, advice):
    assert decide(policy, clock=None)[1].reason.endswith(advice)


@pytest.mark.parametrize(
    ("problem", "cause"), [("", "requires a state directory"), ("the disk is full", "disk is full")]
)
def test_table_without_a_state_says_why(problem, cause):
    assert (
        cause
        in refuse_until_due(
            "x", discovered(), table("ab", dead="x"), AT_ONCE, AbsenceEvidence(state_problem=problem)
        ).cause
    )


@pytest.mark.parametrize(("interval", "by"), [(0, None), (60, 365), (3600, 10815)])
def test_time_of_the_disconnect_is_promised_only_under_a_schedule(interval, by):
    assert decide(DELAY, interval=interval, missing={GONE: 0})[1].facts.get("by") == by
