# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The claims, and the timers that are not a member's absence."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.absence import MissingMember, PollHistory
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.links.pairwise import ConnectEveryPairRules
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.known_nodes import KnownNode, KnownNodes
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Eviction
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.schema import State
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import Run

from ..._planner.plans import EXCLUSIVE, lettered, listing
from .readings import POLICY, TABLE_RULES, WALL, discover, observe

NO_DELAY = replace(POLICY, absent_for_live=0, confirmations=3)


@pytest.mark.parametrize(
    ("is_authoritative", "policy", "polls"),
    [(True, NO_DELAY, 3), (False, replace(NO_DELAY, prune_unauthoritative=True), 3), (False, NO_DELAY, None)],
)
def test_claim_ends_with_the_poll_that_would_allow_the_removal(is_authoritative, policy, polls):
    state, omitting = discover(State(), listing("abc")), Discovery.complete(listing("ab").nodes, is_authoritative)
    claimed = ["c" in (state := discover(state, omitting, at, Run(policy))).nodes for at in range(1, 6)]
    assert claimed == [polls is None or number < polls for number in range(1, 6)]


def test_lag_counts_from_the_first_observation_in_which_only_unlisted_members_answer():
    state, new = State(), lettered("xy")
    for at, listed, seen, rules, began in (
        (1, "ab", Observation({}), EXCLUSIVE, None),
        (2, "", new, EXCLUSIVE, None),
        (3, "ab", new, TABLE_RULES, None),
        (4, "ab", new, EXCLUSIVE, 4),
        (5, "ab", new, EXCLUSIVE, 4),
        (6, "ab", Observation({}), EXCLUSIVE, 4),
        (7, "ax", new, EXCLUSIVE, None),
    ):
        state = observe(state, listing(listed), seen, at, rules=rules)
        assert state.lag_began == began


@pytest.mark.parametrize(
    ("pruned", "links", "stored", "rules", "is_restarted"),
    [
        pytest.param({"c": 6.0}, "abc", {}, None, True, id="back after a removal"),
        pytest.param({"c": 5.0}, "abc", {}, None, False, id="removed when the absence began"),
        pytest.param({"c": 4.0}, "abc", {}, None, False, id="removed earlier"),
        pytest.param({}, "abc", {}, None, False, id="never removed"),
        pytest.param(
            {"c": 6.0}, "abc", {"c": KnownNode(eviction=Eviction("", WALL, False))}, None, False, id="evicted"
        ),
        pytest.param({"c": 6.0}, "abc", {}, EXCLUSIVE, False, id="a removal can be undone"),
        pytest.param({"c": 6.0}, "abc", {}, TABLE_RULES, False, id="a table has IDs"),
        pytest.param({"c": 6.0}, "down", {}, None, False, id="it does not run"),
    ],
)
def test_timer_restarts_for_a_member_that_runs_after_its_removal_began(pruned, links, stored, rules, is_restarted):
    seen = lettered("abc")
    if links == "down":
        seen = Observation({one: replace(seen.views[one], down=frozenset("c")) for one in "ab"})
    polls = PollHistory(last=9.0, missing={"c": MissingMember(0.0, 5.0)})
    state = State(polls=polls, pruned=pruned, known_nodes=KnownNodes(stored))
    state = observe(state, listing("ab"), seen, 9, rules=rules or ConnectEveryPairRules(reversible=False))
    assert ("c" not in state.polls.missing) == is_restarted


@pytest.mark.parametrize(("status", "timed"), [("complete", {"x"}), ("late", set())])
def test_member_that_a_late_source_omits_gets_no_timer(status, timed):
    discovery = listing("ab").derive(problems=["late"] * (status == "late"))
    state = observe(discover(State(), listing("ab"), 1), discovery, lettered("abx"), 1, polled_at=1)
    assert state.polls.missing.keys() == timed


@pytest.mark.parametrize(
    ("stored", "at", "fields", "gaps"),
    [
        pytest.param({}, 70, {"interval": 30.0}, [30.0], id="installed"),
        pytest.param({"scheduled": None}, 70, {}, [], id="the first run"),
        pytest.param({}, 70, {}, [60.0], id="measured"),
        pytest.param({}, 5, {}, [0.0], id="never negative"),
        pytest.param({"schedule_gaps": [1.0, 2.0, 3.0]}, 70, {}, [2.0, 3.0, 60.0], id="the last three"),
        pytest.param({}, 70, {"is_first_round": False}, [], id="a later round"),
        pytest.param({"schedule_gaps": [1.0, 60.0]}, 70, {"is_first_round": False}, [1.0, 60.0], id="a loop as usual"),
        pytest.param({"schedule_gaps": [60.0]}, 65, {"is_first_round": False}, [60.0], id="a faster loop"),
        pytest.param({"schedule_gaps": [60.0]}, 71, {"is_first_round": False}, [60.0, 61.0], id="a slower loop"),
    ],
)
def test_interval_of_a_schedule_is_measured_unless_it_is_installed(stored, at, fields, gaps):
    before = State(**{"scheduled": 10.0, **stored})
    state = discover(before, listing("ab"), at, Run(POLICY, is_scheduled=True, **fields))
    assert (state.scheduled, state.schedule_gaps) == (at, gaps)
    assert discover(before, listing("ab"), at).scheduled == before.scheduled
