# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The events of a run: each appears once, and changes that were undone have none."""

import dataclasses

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Done, Failed, Pending, Unknown
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, Action
from ansible_collections.selfheal.cluster.plugins.module_utils._results.events import EventCollector, joined_nodes
from ansible_collections.selfheal.cluster.plugins.module_utils._results.islands import find_islands

from tests.harness.planner import plan

from .._planner.plans import AT_ONCE, IRREVERSIBLE, PAIRWISE, TRANSITIVE, discovered, mesh, name, names


class PlannedEvents(EventCollector):
    """Events whose :meth:`observe` also makes the plan for each observation."""

    def __init__(self, *desired, policy=AT_ONCE, rules=TRANSITIVE) -> None:
        super().__init__()
        self.discovery = discovered(*desired)
        self.policy, self.rules = policy, rules

    def observe(self, observation):
        planned = plan(self.discovery, observation, self.policy, self.rules)
        self.record_observation(self.discovery.names, observation, planned, find_islands(observation, planned))
        return planned

    def of(self, kind):
        return [event["node"] for event in self.build_events() if event["event"] == kind]


def prune(node, observer):
    return Action(PRUNE, name(node), "not_desired", name(observer), detail="discovery does not list it")


def connect(node, observer):
    return Action(CONNECT, name(node), "missing", name(observer))


def listing(**peers):
    """Build an observation in which ``_1=(2, 3)`` means that node 1 lists nodes 2 and 3."""
    return Observation({name(int(key[1:])): View(name(int(key[1:])), names(*others)) for key, others in peers.items()})


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        pytest.param(["1", "2", "3"], ["123"], "23", id="all were alone"),
        pytest.param(["123", "4"], ["1234"], "4", id="one newcomer"),
        pytest.param(["12", "345"], ["12345"], "12", id="the smaller part joins"),
        pytest.param(["345", "12"], ["12", "34"], "", id="another is the largest since one died"),
        pytest.param(["1", "2", "3"], ["23"], "3", id="the first one froze meanwhile"),
        pytest.param(["12"], ["123"], "3", id="it was not there before"),
        pytest.param(["12"], [], "", id="no nodes afterwards"),
        pytest.param([], ["12"], "12", id="no nodes before"),
        pytest.param(["12", "3"], ["12", "3"], "", id="nothing happened"),
    ],
)
def test_nodes_added_to_the_largest_connected_group_count_as_joined(before, after, expected) -> None:
    assert joined_nodes([tuple(part) for part in before], [tuple(part) for part in after]) == frozenset(expected)


def test_node_to_which_the_run_has_added_the_others_has_not_joined() -> None:
    assert joined_nodes(["1", "2", "3"], ["123"], added="12") == {"1", "2"}


def test_node_connected_over_several_rounds_has_one_joined_event() -> None:
    events = PlannedEvents(1, 2, 3, rules=PAIRWISE)
    events.observe(mesh((1, 2), (3,)))
    events.record_outcomes({connect(3, 1): Done(), connect(3, 2): Done()})
    events.observe(mesh((1, 2, 3)))
    events.observe(mesh((1, 2), (3,)))
    events.record_outcomes({connect(3, 2): Done()})
    events.observe(mesh((1, 2, 3)))
    assert events.build_events() == [
        {
            "event": "joined",
            "node": name(3),
            "reason": "the node is now in the largest island",
            "observer": name(2),
            "operation": None,
        }
    ]


def test_node_that_is_disconnected_again_has_no_joined_event() -> None:
    events = PlannedEvents(1, 2, 3)
    events.observe(mesh((1, 2), (3,)))
    events.record_outcomes({connect(3, 1): Done()})
    events.observe(mesh((1, 2, 3)))
    events.observe(mesh((1, 2), (3,)))
    assert events.build_events() == []


def test_joined_event_has_no_observer_if_the_node_was_connected_indirectly() -> None:
    events = PlannedEvents(1, 2, 3, 4, 5)
    events.observe(mesh((1, 2, 3), (4, 5)))
    events.record_outcomes({connect(4, 1): Done()})
    events.observe(mesh((1, 2, 3, 4, 5)))
    assert [(event["node"], event["observer"]) for event in events.build_events()] == [
        (name(4), name(1)),
        (name(5), None),
    ]


def test_undesired_node_has_no_joined_event() -> None:
    events = PlannedEvents(1, 2, 3, policy=dataclasses.replace(AT_ONCE, prune=False))
    events.observe(mesh((1, 2), (3, 4)))
    events.record_outcomes({connect(3, 1): Done()})
    events.observe(mesh((1, 2, 3, 4)))
    assert events.of("joined") == [name(3)]


def test_node_pruned_on_several_observers_has_one_left_event() -> None:
    events = PlannedEvents(1, 2)
    events.observe(mesh((1, 2, 3)))
    events.record_outcomes({prune(3, 1): Done(), prune(3, 2): Done()})
    assert events.of("left") == [name(3)], "the run may end before the next observation"
    events.observe(mesh((1, 2)))
    assert events.build_events() == [
        {
            "event": "left",
            "node": name(3),
            "reason": "discovery does not list it",
            "observer": name(1),
            "operation": None,
        }
    ]


def test_node_still_listed_by_a_member_has_no_left_event() -> None:
    events = PlannedEvents(1, 2)
    events.observe(mesh((1, 2, 3)))
    events.record_outcomes({prune(3, 1): Done(), prune(3, 2): Failed("it is busy")})
    assert events.of("left") == []
    events.observe(listing(_1=(2,), _2=(1, 3)))
    assert events.of("left") == []
    events.observe(listing(_1=(2,), _2=(1,)))
    assert events.of("left") == [name(3)]


def test_no_left_event_while_a_member_whose_prune_failed_is_unreachable() -> None:
    events = PlannedEvents(1, 2)
    events.observe(mesh((1, 2, 3)))
    events.record_outcomes({prune(3, 1): Done(), prune(3, 2): Failed("it froze")})
    events.observe(Observation(mesh((1,)).views, {name(2): Unreachable("it froze")}))
    assert events.of("left") == []


def test_node_that_reconnected_has_no_left_event() -> None:
    events = PlannedEvents(1, 2)
    events.observe(mesh((1, 2, 3)))
    events.record_outcomes({prune(3, 1): Done(), prune(3, 2): Done()})
    events.observe(listing(_1=(2,), _2=(1,), _3=(1,)))
    assert events.of("left") == []
    events.observe(listing(_1=(2,), _2=(1,), _3=()))
    assert events.of("left") == [name(3)]


def test_events_are_unchanged_by_an_observation_in_which_no_node_responds() -> None:
    events = PlannedEvents(1, 2, 3)
    events.observe(mesh((1, 2, 4), (3,)))
    events.record_outcomes({prune(4, 1): Failed("it is busy"), prune(4, 2): Failed("it is busy")})
    events.record_outcomes({connect(3, 1): Done()})
    events.observe(mesh((1, 2, 3, 4)))
    before = events.build_events()
    events.observe(Observation({}, {name(n): Unreachable("gone") for n in (1, 2, 3)}))
    assert events.build_events() == before
    assert events.of("joined") == [name(3)]


def test_connect_failed_event_has_the_last_reason() -> None:
    events = PlannedEvents(1, 2, 3)
    events.observe(mesh((1, 2), (3,)))
    events.record_outcomes({connect(3, 1): Failed("refused")})
    events.observe(mesh((1, 2), (3,)))
    events.record_outcomes({connect(3, 2): Failed("timed out")})
    events.observe(mesh((1, 2), (3,)))
    assert events.build_events() == [
        {"event": "connect_failed", "node": name(3), "reason": "timed out", "observer": name(2), "operation": None},
    ]


def test_connect_that_succeeds_on_retry_has_no_failure_event() -> None:
    events = PlannedEvents(1, 2, 3)
    events.observe(mesh((1, 2), (3,)))
    events.record_outcomes({connect(3, 1): Failed("refused")})
    events.observe(mesh((1, 2), (3,)))
    events.record_outcomes({connect(3, 2): Done()})
    events.observe(mesh((1, 2, 3)))
    assert [event["event"] for event in events.build_events()] == ["joined"]


def test_failed_connect_has_no_event_if_the_link_appears_anyway() -> None:
    events = PlannedEvents(1, 2)
    events.observe(mesh((1,), (2,)))
    events.record_outcomes({connect(2, 1): Failed("refused")})
    events.observe(mesh((1, 2)))
    assert events.of("connect_failed") == []


def test_failed_connect_is_reported_while_either_end_lacks_the_link() -> None:
    events = PlannedEvents(1, 2, 3, rules=PAIRWISE)
    events.observe(mesh((1, 3), (2, 3)))
    events.record_outcomes({connect(2, 1): Failed("refused")})
    events.observe(listing(_1=(3, 2), _2=(3,), _3=(1, 2)))
    assert events.of("connect_failed") == [name(2)]


def test_prune_refused_event_has_the_reason_code() -> None:
    events = PlannedEvents(1, 2, rules=IRREVERSIBLE)
    events.observe(mesh((1, 2, 3)))
    events.observe(mesh((1, 2, 3)))
    assert events.build_events() == [
        {"event": "prune_refused", "node": name(3), "reason": "prune_live", "observer": None, "operation": None}
    ]


@pytest.mark.parametrize("outcome", [Pending("it copies", "1 of 3 tables"), Unknown("it timed out")])
def test_pending_or_unknown_action_has_no_event(outcome) -> None:
    events = PlannedEvents(1, 2, 3)
    events.observe(mesh((1, 2, 4), (3,)))
    events.record_outcomes({prune(4, 1): outcome})
    events.record_outcomes({connect(3, 1): outcome})
    assert events.build_events() == []
