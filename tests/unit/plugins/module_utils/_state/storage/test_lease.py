# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lease's rules, on clocks that the test sets. tests/state has the same lock on a real API server."""

import asyncio
import threading
from unittest.mock import Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.request_guard import RequestBlockedError
from ansible_collections.selfheal.cluster.plugins.module_utils._state.config_maps import lease
from ansible_collections.selfheal.cluster.plugins.module_utils._state.config_maps.lease import (
    DURATION,
    VALID_FOR,
    Lease,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.clock import ClockReading
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError

from tests.harness.simulation import virtual_time


class Stored:
    """An object in memory, with the server's time and the holder's two clocks."""

    location = "kubernetes://ops/chat"

    def __init__(self):
        self.data, self.mutex = {}, threading.RLock()
        self.server_time, self.own_clocks = 1e9, (1000.0, 2000.0)
        self.repeats_write = False
        self.seconds_per_write = 0.0

    def clock(self):
        return ClockReading("", 0.0, self.server_time)

    def read(self):
        return dict(self.data)

    def modify(self, change):
        for _attempt in range(2 if self.repeats_write else 1):
            self.data = change(self.read()) or self.data
        self.server_time += self.seconds_per_write

    def expire_cache(self):
        pass

    def damaged_error(self, kind):
        return kind("damaged")


@pytest.fixture
def stored(monkeypatch):
    one = Stored()
    monkeypatch.setattr(lease, "_read_clocks", lambda: one.own_clocks)
    monkeypatch.setattr(lease, "RENEWAL_INTERVAL", 3600)
    return one


@pytest.fixture
def runs(stored):
    locks = Lease(stored), Lease(stored)
    yield locks
    for lock in locks:
        lock.release()


def takes(lock):
    return asyncio.run(lock.acquire(0)) is None


@pytest.mark.parametrize(("passed", "is_free"), [(0, False), (DURATION - 1, False), (DURATION, True)])
def test_lease_is_free_only_after_its_duration_on_the_servers_clock(stored, runs, passed, is_free):
    assert takes(runs[0])
    stored.server_time += passed
    assert (runs[1].describe_current_holder() is None, takes(runs[1])) == (is_free, is_free)


@pytest.mark.parametrize("clock", [0, 1], ids=["monotonic", "wall"])
def test_holder_stops_by_either_of_its_clocks_before_the_lease_is_free(stored, runs, clock):
    def advance(seconds):
        stored.own_clocks = tuple(now + seconds * (index == clock) for index, now in enumerate(stored.own_clocks))

    assert takes(runs[0])
    advance(VALID_FOR)
    runs[0].check_still_held()
    advance(1)
    with pytest.raises(RequestBlockedError):
        runs[0].check_still_held()
    assert VALID_FOR + 1 < DURATION


def test_renewal_extends_the_lease_for_both_the_holder_and_the_others(stored, runs):
    assert takes(runs[0])
    stored.server_time, stored.own_clocks = stored.server_time + 40, (1040.0, 2040.0)
    runs[0].renew()
    runs[0].check_still_held()
    stored.server_time += DURATION - 1
    assert not takes(runs[1])


def test_renewal_with_an_outdated_server_time_does_not_count(stored, runs):
    assert takes(runs[0])
    stored.own_clocks, stored.seconds_per_write = (1040.0, 2040.0), DURATION - VALID_FOR + 1
    runs[0].renew()
    with pytest.raises(RequestBlockedError):
        runs[0].check_still_held()


def test_run_that_lost_its_lease_can_neither_renew_nor_release_the_new_holders(stored, runs):
    assert takes(runs[0])
    stored.server_time += DURATION
    assert takes(runs[1])
    with pytest.raises(StateError, match="lost its lock") as raised:
        runs[0].renew()
    assert raised.value.is_temporary
    with pytest.raises(RequestBlockedError):
        runs[0].check_still_held()
    runs[0].release()
    assert not takes(runs[0])


@pytest.mark.parametrize("other_ran", [False, True])
def test_run_knows_whether_another_had_the_lease_since_it_read_the_cluster(runs, other_ran):
    runs[0].note_last_acquired_time()
    if other_ran:
        assert takes(runs[1])
        runs[1].release()
    assert (takes(runs[0]), runs[0].was_contended) == (True, other_ran)


def test_run_that_read_the_cluster_during_another_runs_lease_must_read_it_again(runs):
    assert takes(runs[1])
    runs[0].note_last_acquired_time()
    runs[1].release()
    assert (takes(runs[0]), runs[0].was_contended) == (True, True)


def test_write_whose_response_was_lost_gives_the_lease(stored, runs):
    stored.repeats_write = True
    runs[0].note_last_acquired_time()
    assert (runs[0].was_contended, takes(runs[0]), runs[0].was_contended) == (False, True, False)


def test_lease_that_lasts_a_hundred_times_too_long_is_damaged(stored, runs):
    assert takes(runs[0])
    stored.server_time -= 99 * DURATION - 1
    assert not takes(runs[1])
    stored.server_time -= 1
    with pytest.raises(StateError, match="damaged"):
        takes(runs[1])


@pytest.mark.parametrize(("is_held", "timeout", "waited"), [(False, 3, 0), (True, 0, 0), (True, 3, 3)])
def test_run_waits_only_for_a_held_lease_and_until_the_timeout(runs, is_held, timeout, waited):
    async def wait():
        return bool(await runs[1].acquire(timeout)), asyncio.get_running_loop().time()

    assert not is_held or takes(runs[0])
    assert virtual_time.run(wait()) == (is_held, waited)


def test_run_without_the_lease_has_nothing_to_lose_or_release(stored, runs):
    runs[0].release()
    assert stored.data == {}
    assert takes(runs[1])
    runs[0].check_still_held()
    runs[0].check_owner(stored.data)


def test_renewal_counts_if_exactly_the_holders_time_is_left(stored, runs):
    assert takes(runs[0])
    stored.own_clocks, stored.seconds_per_write = (1040.0, 2040.0), DURATION - VALID_FOR
    runs[0].renew()
    runs[0].check_still_held()


@pytest.mark.parametrize(("is_released", "renewals"), [([False, False], 2), ([False, True], 1)])
def test_thread_renews_the_lease_until_its_release_and_does_not_keep_the_process_alive(
    runs, monkeypatch, is_released, renewals
):
    """In the second case, the release comes while the thread waits for the object's mutex."""
    released = Mock(wait=Mock(side_effect=[False, False, True]), is_set=Mock(side_effect=is_released))
    monkeypatch.setattr(lease, "threading", Mock(Event=lambda: released))
    runs[0].renew = Mock(side_effect=StateError("timeout"))
    assert takes(runs[0])
    thread = lease.threading.Thread.call_args.kwargs
    thread["target"](*thread["args"])
    assert (runs[0].renew.call_count, thread["daemon"]) == (renewals, True)


def test_write_that_is_not_in_the_object_afterwards_does_not_give_the_lease(stored, runs):
    stored.modify = lambda change: change(stored.read())
    assert asyncio.run(runs[0].acquire(0)) == "another run"
