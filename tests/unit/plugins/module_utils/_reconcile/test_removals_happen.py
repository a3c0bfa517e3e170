# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Removals behind DNS caches. ``test_removal_properties.py`` draws many more cases at random."""

import random

import pytest

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Clock, Runs, pruned, refusals
from tests.harness.simulation.sources import CACHES, SimulatedSource

from .._planner.plans import discovered, name, names

LEAVING = name(5)
DNS = {"strategy": "dns", "config": {"query": "app.example.test", "node_basename": "app"}}


class RunsOfSource(Runs):
    def __init__(self, place, cluster, source, **options):
        super().__init__(place, cluster, source.clock, **DNS, **options)
        self.source = source

    def _wait(self, seconds):
        self.clock.advance(seconds)

    async def _discover(self, found, attempt):
        return self.source.answer()


class Scene:
    """A mesh of five nodes under a schedule. The source has just dropped the fifth."""

    def __init__(self, place, kind, ttl, interval, policy):
        self.clock, self.cluster = Clock(), Cluster(names(1, 2, 3, 4, 5))
        self.cluster.incarnations = dict.fromkeys(self.cluster.alive, "1")
        self.source = SimulatedSource(kind, ttl, self.clock, lambda number: discovered(number).nodes[0])
        self.interval, self.jitter = interval, lambda: 0.0
        self.runs_with = lambda **options: RunsOfSource(place, self.cluster, self.source, policy=policy, **options)
        self.runs = self.runs_with()
        self.run(), self.run()
        self.source.listed = (1, 2, 3, 4)

    def run(self):
        self.clock.advance(self.interval + self.jitter())
        self.began = self.clock().wall
        return self.runs.converge(())

    def run_until_noticed(self):
        return next(result for _run in range(200) if LEAVING not in (result := self.run())["desired"])

    @property
    def is_gone(self):
        return self.cluster.island(name(1)) == names(1, 2, 3, 4)


def explain(result):
    (cause,) = result["refusal_causes"]
    return cause["detail"]


def assert_promise_is_kept(scene):
    result = scene.run_until_noticed()
    if pruned(result):
        assert scene.is_gone
        return
    assert refusals(result) == {LEAVING: "not_yet"}
    (facts,) = (one["facts"] for one in result["findings"] if one["code"] == "not_yet")
    due, count, gap = -(-facts["due"] // 60) * 60, facts["runs"], facts["gap"]
    latest, counted_at, counted = due + int(count) * (scene.interval + 40), scene.clock().wall, 0
    while not scene.is_gone:
        assert counted < int(count) or scene.began < due, "the time and the runs have passed"
        assert scene.began < latest, "no run has come late enough to explain this"
        scene.run()
        if scene.began - counted_at >= int(gap):
            counted_at, counted = scene.clock().wall, counted + 1


@pytest.mark.parametrize("kind", CACHES)
@pytest.mark.parametrize("policy", [{}, {"absent_for": 0}])
def test_schedule_that_always_finds_the_cache_empty_prunes(tmp_path, kind, policy):
    assert_promise_is_kept(Scene(tmp_path, kind, 120, 180, policy))


@pytest.mark.parametrize("confirmations", [2, 3])
def test_without_a_delay_each_confirmation_needs_its_own_answer(tmp_path, confirmations):
    scene = Scene(tmp_path, "cache", 300, 50, {"absent_for": 0, "confirmations": confirmations})
    scene.run_until_noticed()
    fetches = {scene.source.fetched}
    while not scene.is_gone and len(fetches) <= confirmations:
        scene.run()
        fetches.add(scene.source.fetched)
    assert (scene.is_gone, len(fetches)) == (True, confirmations)


def test_answer_that_lists_the_member_again_ends_the_earlier_confirmation(tmp_path):
    scene = Scene(tmp_path, "cache", 120, 180, {"absent_for": 0})
    for listed in [(1, 2, 3, 4), (1, 2, 3, 4, 5)] * 3:
        scene.source.listed = listed
        assert not pruned(scene.run())


@pytest.mark.parametrize("policy", [{}, {"absent_for": 0}, {"absent_for": 60, "confirmations": 1}])
def test_expired_answer_advances_no_timer_and_says_so(tmp_path, policy):
    scene = Scene(tmp_path, CACHES[1], 120, 180, policy)
    scene.run_until_noticed()
    scene.source.is_cut_off = True
    for _run in range(10):
        result = scene.run()
        assert ("may have expired" in explain(result), result["verdict"]) == (True, "not_whole")
    scene.source.is_cut_off = False
    assert bool(pruned(scene.run())) is (policy == {"absent_for": 0})


def test_expired_answer_removes_no_member_whose_delay_is_over_except_by_name(tmp_path):
    scene = Scene(tmp_path, CACHES[1], 120, 180, {"prune": False})
    for _run in range(8):
        scene.run()
    scene.source.is_cut_off = True
    scene.clock.advance(180)
    allowed = {"policy_override": {"prune": True}}
    assert refusals(scene.runs_with(**allowed).converge(())) == {LEAVING: "unconfirmed"}
    assert pruned(scene.runs_with(remove=[LEAVING]).converge(())) == [LEAVING]


def test_expired_answer_is_no_copy_of_a_poll_whose_record_has_expired(tmp_path):
    scene = Scene(tmp_path, CACHES[2], 3600, 3500, {"prune": False})
    scene.interval = 3600
    for _run in range(6):
        scene.run()
    scene.source.is_cut_off = True
    scene.clock.advance(1800)
    assert not pruned(scene.runs_with(policy_override={"prune": True}).converge(()))


def test_schedule_that_always_comes_in_the_last_seconds_of_a_record_prunes(tmp_path):
    scene = Scene(tmp_path, CACHES[2], 60, 100, {})
    scene.jitter = lambda: (scene.source.fetched + 40 - scene.clock().wall - scene.interval) % 60
    assert_promise_is_kept(scene)


def test_node_that_only_expired_answers_have_listed_gets_its_whole_handover(tmp_path):
    scene = Scene(tmp_path, CACHES[1], 60, 180, {"handover_for": 1800})
    scene.source.listed = (1, 2, 3, 4, 5, 6)
    scene.cluster.alive.add(name(6))
    for _run in range(12):
        scene.run()
    scene.source.listed, left = (1, 2, 3, 4, 5), scene.clock().seconds
    assert any(pruned(scene.run()) for _run in range(20))
    assert scene.clock().seconds - left >= 1800


def test_deploy_behind_expired_records_raises_no_alarm(tmp_path):
    scene = Scene(tmp_path, CACHES[1], 120, 180, {"max_prune": "100%"})
    for step in (1, 2, 3):
        scene.source.listed = tuple(range(1 + step, 6 + step))
        scene.cluster.alive.add(name(5 + step))
        scene.cluster.connect(name(5 + step), name(5))
        assert scene.run()["verdict"] in ("whole", "changing")


@pytest.mark.parametrize("interval", [180, 3600, 86400])
def test_samples_behind_a_cache_remove_a_member_only_by_name(tmp_path, interval):
    scene, choose = Scene(tmp_path, "cache", 60, interval, {"max_prune": "100%"}), random.Random(interval)
    scene.cluster.alive.update(names(*range(6, 11)))
    scene.cluster.complete(scene.cluster.alive)
    for _run in range(80):
        scene.source.listed = choose.sample(range(1, 11), 8)
        assert not pruned(scene.run())
    scene.source.listed = (1, 2, 3, 4, 6, 7, 8, 9)
    assert refusals(scene.run())[LEAVING] == "samples"
    assert pruned(scene.runs_with(remove=[LEAVING]).converge(())) == [LEAVING]
