# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A member that should go is gone when a report has promised it, and each printed command removes it at once.

Each seed draws a cluster, its sources, its state, a schedule, the way in which the member leaves the source, and what
happens between the runs. Set REMOVAL_SEEDS to try more seeds: a number, or a range such as 1000-2000.
"""

import os
import random
import re
from contextlib import ExitStack, closing

import pytest

from tests.harness.simulation.removals import LEAVING, Scene, Setup, parse_minute
from tests.harness.simulation.sources import CACHES, RESOLVERS

_HAVE_FAILED = (263, 358, 492, 661, 711)
SEEDS = sorted({*range(*map(int, os.environ.get("REMOVAL_SEEDS", "24").split("-"))), *_HAVE_FAILED})
KINDS = ("static", "static", "command", "pods", "service", *RESOLVERS, *CACHES)
DELAYS = ({}, {}, {}, {"absent_for": 0}, {"absent_for": 60}, {"absent_for": 0, "confirmations": 3})
OTHER_POLICIES = (*[{}] * 6, *[{"prune_live": True}] * 3, {"prune": False}, {"protect": ["db9"]}, {"min_tolerance": 2})
MOST_RUNS = 120
OTHER_STEPS = r"loaded Horde.*Stop the node|policy\.min_tolerance"


def draw_setup(choose):
    system, ttl = (
        choose.choice([*["mesh"] * 5, *["etcd"] * 3, "horde"]),
        choose.choice([0, 1, 5, 30, 60, 120, 300, 3600]),
    )
    sources = choose.choices(KINDS, k=1 if system == "etcd" else choose.choice([1, 2]))
    interval = choose.choice([one for one in (10, 30, 60, 180, 600, 3600) if one * 12 >= ttl])
    policy = {**choose.choice(DELAYS), **choose.choice(OTHER_POLICIES)}
    if system != "etcd":
        policy.pop("min_tolerance", None)
    return Setup(system, sources, ttl, interval, interval < 60, choose.random() < 0.5, policy)


class Story:
    """Yields the reports of the schedule and of a person, after the member has left the source."""

    def __init__(self, scene, choose):
        self.scene, self.choose = scene, choose
        self.scheduled_at = scene.clock().wall
        self.by_hand_at = float("inf")
        self.unrest = choose.choice([0, 0, 0.3])

    def begin(self):
        scene, choose = self.scene, self.choose
        for _run in range(choose.choice([1, 2, 6])):
            self.run_schedule()
        scene.wait_until(choose.uniform(scene.clock().wall, self.scheduled_at))
        if choose.random() < 0.3:
            scene.cluster.restart(LEAVING)
        if choose.random() < 0.05:
            scene.edit(paused_until="2099-01-01T00:00:00Z")
            scene.install()
        if scene.setup.system == "etcd" and choose.random() < 0.7:
            scene.cluster.stop(LEAVING)
        if scene.setup.sources[-1] == "static" or choose.random() < 0.25:
            scene.edit(lacks_member=True)
            if choose.random() < 0.5:
                scene.install()
        else:
            scene.drop_from_source()
        if scene.checkout != scene.installed or choose.random() < 0.3:
            self.by_hand_at = scene.clock().wall

    def run_schedule(self):
        self.scene.wait_until(self.scheduled_at)
        report = self.scene.run_schedule()
        self.scheduled_at = max(report.ended, report.began + self.scene.setup.interval) + self.choose.uniform(0, 2)
        return report

    def run_by_hand(self):
        """Run ``converge``, and come back when its report says."""
        self.scene.wait_until(self.by_hand_at)
        report = self.scene.run_by_hand()
        pause = report.promise.gap if report.promise else max(self.scene.setup.interval, 200)
        self.by_hand_at = report.ended + pause * self.choose.choice([1, 1, 1.5]) + 1
        return report

    def disturb(self):
        scene, event = self.scene, self.choose.choice(["status", "status", "converge", "node", "controller", "install"])
        scene.wait_until(self.choose.uniform(scene.clock().wall, min(self.scheduled_at, self.by_hand_at)))
        if event == "node":
            scene.cluster.restart(self.choose.randint(1, LEAVING))
        elif event == "controller":
            scene.reboot_controller()
        elif event == "install":
            scene.install()
        else:
            yield from (scene.run_by_hand(event) for _run in range(self.choose.choice([1, 1, 3])))

    def __iter__(self):
        self.begin()
        for _run in range(MOST_RUNS):
            if self.choose.random() < self.unrest:
                yield from self.disturb()
            yield self.run_by_hand() if self.by_hand_at < self.scheduled_at else self.run_schedule()


@pytest.fixture
def story(seed, tmp_path, monkeypatch):
    choose = random.Random(seed)
    print(setup := draw_setup(choose))
    with closing(Scene(setup, tmp_path, monkeypatch)) as scene:
        yield Story(scene, choose)


def assert_promise_is_not_overdue(report, later):
    """The member is still there after the ``later`` runs."""
    promise, counted_at, counted = report.promise, report.ended, 0
    for run in (one for one in later if one.kind != "status" and one.project == report.project):
        if run.began - counted_at >= promise.gap:
            counted_at, counted = run.ended, counted + 1
        assert counted < promise.runs or run.began < promise.due, f"the promise was broken: {report.detail}"
        assert run.ended < report.facts.get("by", float("inf")), f"the schedule is too late: {report.detail}"


def has_way_out(report):
    """Return True if a refusal has a time or a command, or needs a step other than a removal."""
    awaits_converge = report.kind == "status" and report.reason == "unconfirmed"
    needs_other_step = report.project.paused_until or re.search(OTHER_STEPS, report.detail)
    return is_waiting(report) or report.commands or awaits_converge or needs_other_step


def is_waiting(report):
    """Return True if a report has a time, or waits for a node to stop or for the schedule to get an edit."""
    return report.promise or re.search("ait ends at|In a scale-down|Once it has run", report.detail)


def is_stuck(reports, scene):
    """Return True if the last runs of the checkout's project have left the removal to a person."""
    last = [one for one in reports if one.project == scene.checkout and one.kind != "status"][-4:]
    if scene.checkout != scene.installed and len(last) == 4 and all(one.reason == "claimed" for one in last):
        return True  # the schedule keeps renewing its claim
    return len(last) == 4 and not any(one.is_listed or is_waiting(one) for one in last)


@pytest.mark.parametrize("seed", SEEDS)
def test_member_is_gone_after_the_promised_time_and_runs(story):
    scene, reports, claim_ends = story.scene, [], float("inf")
    for report in story:
        if scene.is_gone:
            return
        reports.append(report)
        for index, one in enumerate(reports):
            if one.promise:
                assert_promise_is_not_overdue(one, reports[index + 1 :])
        if (end := re.search(r"ait ends at (.{16})", report.detail)) and scene.checkout == scene.installed:
            claim_ends = min(claim_ends, parse_minute(end[1]))
            assert report.began < claim_ends, "the claim of the earlier state has outlasted its promised end"
        if is_stuck(reports, scene):
            assert not any(one.promise for one in reports), "a run has promised a removal that needs a person"
            return


@pytest.mark.parametrize("seed", SEEDS)
def test_each_refusal_has_a_time_or_a_command_that_removes_the_member(story):
    scene, reports, patience = story.scene, [], story.choose.choice([0, 0, 1, 3])
    for report in story:
        if scene.is_gone:
            return
        reports.append(report)
        assert report.is_listed or has_way_out(report), "the report has neither a time nor a command"
        if (report.kind, report.reason) == ("status", "unconfirmed") and not report.project.paused_until:
            scene.run_by_hand()
            assert scene.is_gone, "status has reported that only converge is missing"
            return
        if "Install the schedule again" in report.detail and scene.checkout != scene.installed:
            scene.install()
        if report.commands and (patience := patience - 1) < 0:
            scene.run_by_hand(**story.choose.choice(report.commands))
            assert scene.is_gone, "the printed command has not removed the member"
            return
        if is_stuck(reports, scene):
            return


@pytest.fixture
def drop(tmp_path, monkeypatch):
    """Return a function that sets up a scene, and drops the member after two scheduled runs."""

    def set_up(**options):
        scene = stack.enter_context(closing(Scene(Setup(**options), tmp_path, monkeypatch)))
        for _run in range(2):
            scene.wait_until(scene.run_schedule().began + scene.setup.interval)
        scene.drop_from_source()
        return scene

    with ExitStack() as stack:
        yield set_up


@pytest.mark.parametrize(
    ("options", "obstacle"),
    [
        ({"system": "horde"}, "loaded Horde"),
        ({"policy": {"protect": ["db9"]}}, "policy.protect"),
        ({"system": "etcd", "policy": {"min_tolerance": 2, "prune_live": True}}, "policy.min_tolerance"),
    ],
)
def test_known_obstacle_replaces_the_promised_time(drop, options, obstacle):
    report = drop(**options).run_schedule()
    assert (report.reason, report.promise) == ("not_yet", None)
    assert obstacle in report.detail


def test_paused_mesh_promises_no_time(drop):
    scene = drop()
    scene.edit(paused_until="2099-01-01T00:00:00Z")
    report = scene.run_by_hand()
    assert (report.reason, report.promise) == ("not_yet", None)


@pytest.mark.parametrize(("source", "reason"), [("cache", "not_yet"), ("nameserver", "unconfirmed")])
def test_status_predicts_whether_converge_can_confirm(drop, source, reason):
    scene = drop(sources=[source], ttl=120, interval=180, policy={"absent_for": 0})
    assert scene.run_by_hand("status").reason == reason
    scene.run_by_hand()
    assert scene.is_gone is (reason == "unconfirmed")


def test_status_between_hourly_runs_does_not_restart_the_delay_in_a_config_map(drop):
    scene = drop(interval=3600, has_config_map=True)
    for _run in range(4):
        began = scene.run_schedule().began
        for _status in range(5):
            scene.run_by_hand("status")
        scene.wait_until(began + 3600)
    assert scene.is_gone
