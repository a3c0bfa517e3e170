# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How the node list of each copy is stored, and what the lists show about removed nodes and other schedules."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import SourceListing
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import (
    ANY_SCHEDULE,
    NodeList,
    Removal,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.schema import State
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.lists import (
    find_new_machines,
    find_other_schedules,
    find_removed,
    with_list,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import ProjectCopy

from ..._planner.plans import listing, table
from .readings import LAPTOP, WALL, own_list

SCHEDULE = ProjectCopy("nightly", "the schedule", is_schedule=True)
AB, ABX = listing("ab"), listing("abx")
REMOVAL = Removal(WALL, "a colleague", "")
DAY = 86400


def stored(key, is_scheduled=False, at=WALL):
    return NodeList(AB.names, key, at, (key,), is_scheduled)


@pytest.mark.parametrize(
    ("copy", "is_whole", "may_return"),
    [(LAPTOP, True, True), (LAPTOP, False, True), (SCHEDULE, True, True), (SCHEDULE, False, False)],
)
def test_removed_node_may_return_if_a_person_lists_it_or_a_whole_list_adds_it(copy, is_whole, may_return):
    state = State(node_lists=[stored(copy.key)], removed={"x": REMOVAL})
    assert ("x" not in with_list(state, own_list(ABX, copy, is_whole=is_whole), WALL).removed) == may_return


@pytest.mark.parametrize("is_scheduled", [True, False])
def test_run_by_hand_does_not_change_whether_a_schedule_uses_its_list(is_scheduled):
    (new,) = with_list(State(node_lists=[stored(LAPTOP.key, is_scheduled)]), own_list(ABX), WALL).node_lists
    assert (new.names, new.is_scheduled) == (ABX.names, is_scheduled)


@pytest.mark.parametrize(("last_copy", "dropped"), [(LAPTOP.key, set()), ("another", {"job 0"})])
def test_oldest_list_makes_room_only_for_a_new_copy(last_copy, dropped):
    lists = [*(stored(f"job {number}", at=number) for number in range(15)), stored(last_copy)]
    kept = with_list(State(node_lists=lists), own_list(ABX), WALL).node_lists
    assert {one.by for one in lists} - {one.by for one in kept} == dropped


@pytest.mark.parametrize(("generated", "withheld"), [("a", {"x": REMOVAL}), ("ax", {})])
def test_schedule_adds_a_removed_node_again_if_a_generated_source_lists_it(generated, withheld):
    parts = SourceListing("DNS", frozenset(generated), is_generated=True), SourceListing("written", frozenset("bx"))
    discovery = ABX.derive(listings=parts)
    assert find_removed(State(removed={"x": REMOVAL}), own_list(discovery, SCHEDULE), discovery) == withheld


@pytest.mark.parametrize(("successor", "moved"), [("x at 192.0.2.9", {"y": "a colleague"}), ("", {})])
def test_member_is_a_new_machine_only_if_the_list_that_removed_the_name_had_a_successor(successor, moved):
    state = State(removed={"x": REMOVAL._replace(successor=successor)})
    seen = table("aby", y={"names": ("x", "192.0.2.9")})
    assert find_new_machines(state, own_list(ABX, SCHEDULE), ABX, seen) == moved


@pytest.mark.parametrize(("copy", "count"), [(LAPTOP, 1), (SCHEDULE, 0)])
def test_own_list_of_a_schedule_is_not_among_the_other_schedules(copy, count):
    state = State(node_lists=[stored(SCHEDULE.key, is_scheduled=True)])
    assert len(find_other_schedules(state, own_list(ABX, copy), WALL)) == count


@pytest.mark.parametrize(("gaps", "seconds"), [(None, DAY), ([60.0, 3600.0], DAY + 3600)])
def test_schedule_counts_as_running_for_a_day_and_its_longest_interval(gaps, seconds):
    state = State(node_lists=[stored(SCHEDULE.key, is_scheduled=True)], schedule_gaps=gaps)
    assert find_other_schedules(state, own_list(ABX), WALL + seconds - 1) == state.node_lists
    assert find_other_schedules(state, own_list(ABX), WALL + seconds) == []


@pytest.mark.parametrize(("copy", "count"), [(SCHEDULE, 1), (LAPTOP, 2)])
def test_only_a_schedule_replaces_the_list_of_an_upgraded_schedule(copy, count):
    state = State(node_lists=[stored(ANY_SCHEDULE, is_scheduled=True)])
    assert len(with_list(state, own_list(ABX, copy), WALL).node_lists) == count


def test_lists_differ_only_if_their_entries_and_their_queries_do():
    own, other = own_list(ABX), stored("another")
    assert own.differs_from(other)
    assert not own.differs_from(other._replace(names=own.entries))
    assert not own.differs_from(other._replace(copies=("another", own.query)))
