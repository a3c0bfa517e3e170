# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How long a step that did harm is held. _reconcile/test_harm.py has whole runs."""

from unittest.mock import Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.harm import Baseline, Harm, StepKey
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards.holds import Holds
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.store import StateStore

from tests.harness.simulation.runs import Clock

X, Y = StepKey(CONNECT, "x"), StepKey(CONNECT, "y")
LOST_LINKS, LOST_DATA = Harm((X,), "links were lost", mesh=("a", "b")), Harm((X,), "keys were lost")


@pytest.fixture
def store():
    return StateStore("chat", None, Clock(), pytest.fail)


@pytest.fixture
def holds(store):
    return Holds(store)


def held_nodes(holds):
    return [status.hold.nodes for status in holds.statuses()]


def test_delay_of_each_step_doubles_from_a_minute_to_an_hour(store, holds):
    now = store.clock().wall
    delays = [holds.hold_steps(LOST_LINKS)[0].until - now for _attempt in range(20)]
    assert delays == [60, 120, 240, 480, 960, 1920, *[3600] * 14]
    both = holds.hold_steps(LOST_LINKS._replace(steps=(X, Y)))
    assert [(hold.nodes, hold.attempts) for hold in both] == [(("x",), 21), (("y",), 1)]
    assert held_nodes(holds) == [("x",), ("y",)]


@pytest.mark.parametrize(
    ("harm", "passed", "is_due"), [(LOST_LINKS, 59, False), (LOST_LINKS, 60, True), (LOST_DATA, 1e8, False)]
)
def test_only_a_hold_for_lost_links_ends_by_itself(store, holds, harm, passed, is_due):
    holds.hold_steps(harm)
    store.clock.advance(passed)
    assert ([status.is_due for status in holds.statuses()], bool(holds.summarize())) == ([is_due], not is_due)


@pytest.mark.parametrize(
    ("harm", "second", "until", "promise"),
    [
        (LOST_LINKS, 0, "2027-01-15T08:01:00Z", "until 2027-01-15 08:01 UTC"),
        (LOST_LINKS, 1, "2027-01-15T08:01:01Z", "until 2027-01-15 08:02 UTC"),
        (LOST_DATA, 0, None, "until you have fixed the cause"),
    ],
)
def test_message_rounds_the_end_of_a_hold_up_to_the_minute(store, holds, harm, second, until, promise):
    store.clock.advance(second)
    holds.hold_steps(harm)
    (summary,) = holds.summarize()
    assert (summary["until"], promise in summary["detail"]) == (until, True)


def test_step_with_two_holds_continues_from_the_longer_one(store, holds):
    (hold,) = holds.hold_steps(LOST_LINKS)
    store.state.holds.append(hold._replace(attempts=3))
    assert [one.attempts for one in holds.hold_steps(LOST_LINKS)] == [4]


def test_only_a_held_connect_keeps_its_node_from_the_mesh(holds):
    added = holds.hold_steps(LOST_LINKS._replace(steps=(X, StepKey(PRUNE, "y"))))
    assert [hold.mesh for hold in added] == [("a", "b"), ()]


@pytest.mark.parametrize(
    ("harm", "passed", "is_kept"),
    [(LOST_LINKS, 60 + 86400, True), (LOST_LINKS, 60 + 86401, False), (LOST_DATA, 1e8, True)],
)
def test_hold_is_forgotten_a_day_after_its_end(store, holds, harm, passed, is_kept):
    holds.hold_steps(harm)
    store.clock.advance(passed)
    holds.release(lambda _hold: ())
    assert bool(holds.statuses()) is is_kept


def test_hold_is_released_for_single_nodes(holds):
    holds.hold_steps(LOST_LINKS._replace(steps=(X, Y)))
    holds.release(lambda _hold: "x")
    assert held_nodes(holds) == [("y",)]


def test_person_can_clear_all_holds(store, holds):
    holds.hold_steps(LOST_DATA)
    holds.clear()
    assert held_nodes(Holds(store)) == []


def test_new_hold_is_written_durably_and_a_run_without_holds_touches_neither_state_nor_clock(store, holds):
    store.update, store.clock = Mock(), Mock(wraps=store.clock)
    holds.release(lambda hold: hold.nodes)
    assert (holds.statuses(), store.update.called, store.clock.called) == ([], False, False)
    holds.hold_steps(LOST_DATA)
    assert store.update.call_args.kwargs == {"synced": True}


def test_baseline_of_a_later_run_is_not_replaced(holds):
    first, second = (Baseline(at, (X,), (), {}, {}, False, True) for at in (1.0, 2.0))
    holds.replace_baseline(None, first)
    holds.replace_baseline(None, second)
    holds.replace_baseline(first, None)
    assert holds.baseline == second
    holds.replace_baseline(second, None)
    assert holds.baseline is None
