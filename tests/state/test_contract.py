# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What both back ends must do, on simulated clusters."""

import asyncio

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import MaintenanceRecord, Pause

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Clock, RunsWithMemory, pruned, refusals

FIVE = [f"app@10.0.0.{number}" for number in range(1, 6)]


class Place:
    def __init__(self, memory, relay):
        self.memory, self.relay, self.clock, self.cluster = memory, relay, Clock(), Cluster(frozenset(FIVE))

    def runs(self, policy=frozendict(), **options):
        return RunsWithMemory(self.memory, self.cluster, self.clock, policy={"prune_live": True, **policy}, **options)

    def wait(self, seconds):
        self.clock.advance(seconds)
        self.relay.ahead += seconds


@pytest.fixture(params=["directory", "kubernetes"])
def place(request, memory, relay, tmp_path):
    return Place(str(tmp_path / "state") if request.param == "directory" else memory, relay)


def test_absence_adds_up_across_runs_and_the_removal_is_in_the_history(place):
    runs = place.runs(policy={"absent_for": 570})
    runs.converge(FIVE)
    for _minute in range(10):
        assert refusals(runs.converge(FIVE[:4])) == {FIVE[4]: "not_yet"}
        place.wait(60)
    assert pruned(runs.converge(FIVE[:4])) == [FIVE[4]]
    assert [(one["event"], one["node"]) for one in runs.inspect(FIVE[:4])["changes"]] == [("left", FIVE[4])]


def test_member_that_is_listed_again_starts_from_zero(place):
    runs = place.runs(policy={"absent_for": 150})
    for listed in (FIVE[:4], FIVE[:4], FIVE[:4], FIVE, FIVE[:4], FIVE[:4]):
        assert pruned(runs.converge(listed)) == []
        place.wait(60)


def test_prune_limit_counts_earlier_runs(place):
    runs = place.runs(policy={"max_prune": "1"})
    assert pruned(runs.converge(FIVE[:4])) == [FIVE[4]]
    assert refusals(runs.converge(FIVE[:3])) == {FIVE[3]: "max_prune"}
    place.wait(310)
    assert pruned(runs.converge(FIVE[:3])) == [FIVE[3]]


def test_node_that_another_topology_lists_stays(place):
    place.runs(topology="Other_app").inspect(FIVE)
    assert refusals(place.runs().converge(FIVE[:4])) == {FIVE[4]: "claimed"}


def test_pause_and_maintenance_hold_until_they_end(place):
    runs = place.runs()
    state = runs.open_state()
    now = state.store.clock().wall
    state.pause.set_or_clear_pause(Pause(now + 100))
    state.maintenance.replace_records([], [MaintenanceRecord(now + 200, name=FIVE[4])])
    assert refusals(runs.converge(FIVE[:3])) == {FIVE[3]: "paused", FIVE[4]: "maintenance"}
    place.wait(110)
    result = runs.converge(FIVE[:3])
    assert (pruned(result), refusals(result)) == ([FIVE[3]], {FIVE[4]: "maintenance"})


def test_updates_from_outdated_readers_are_all_kept(place):
    one, other = (place.runs().open_state() for _controller in range(2))
    one.table.store_pending_change("connect", "kv4", "kv1")
    other.pause.set_or_clear_pause(Pause(other.store.clock().wall + 100))
    one.prune_budget.reserve_prunes({"kv5"})
    later = place.runs().open_state()
    assert later.table.has_pending_change
    assert later.pause.pause_message()
    assert later.prune_budget.recently_pruned_nodes() == {"kv5"}


def test_lock_has_one_holder_and_shows_that_it_changed_hands(place):
    one, other = (place.runs().open_state().lock for _controller in range(2))
    for lock in (one, other):
        lock.note_last_acquired_time()
    assert asyncio.run(one.acquire(0)) is None
    assert not one.was_contended
    assert asyncio.run(other.acquire(0)).startswith("process ")
    assert place.runs().converge(FIVE[:4])["busy"]
    one.release()
    assert asyncio.run(other.acquire(0)) is None
    assert other.was_contended
    other.release()


def test_check_mode_stores_nothing(place):
    runs = place.runs()
    assert runs.converge(FIVE, check=True)["findings"] == []
    assert runs.open_state().store.state.saved is None
    runs.converge(FIVE)
    assert pruned(runs.converge(FIVE[:4], check=True)) == [FIVE[4]]
    stored = runs.open_state().store.state
    assert (stored.polls.missing, sorted(stored.nodes)) == ({}, FIVE)
