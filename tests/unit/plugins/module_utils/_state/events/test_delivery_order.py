# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests which events the hook ``on_event`` gets while it fails for others."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.clock import iso_time
from ansible_collections.selfheal.cluster.plugins.module_utils._state.events import backlog

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.hooked_runs import HookedRuns

NODES = ["app@a", "app@b"]


class Hook(HookedRuns):
    """An event is written as ``TYPE NODE``, or as ``began NAME`` and ``ended NAME`` for trouble."""

    def add(self, *texts):
        def build(text):
            kind, _space, name = text.partition(" ")
            event = {"id": text, "time": iso_time(self.clock().wall), "event": kind, "node": name or None}
            is_trouble = kind in ("began", "ended")
            return (
                {**event, "event": f"trouble_{kind}", "node": None, "trouble": f"began {name}"} if is_trouble else event
            )

        def change(state):
            state.backlog = backlog.with_events(state.backlog, list(map(build, texts)))

        self.open_state().store.update_or_fail(change)

    def deliver(self, *rejected, **options):
        """Try each event that is due, as a scheduled run does. Return the attempts, with ``!`` for a failure."""
        queue, attempts, failed = self.queue(), [], []
        event = queue.advance(**options).event
        while event:
            is_rejected = event["id"].startswith(rejected)
            attempts.append(event["id"] + "!" * is_rejected + "+" * event["missed"])
            if is_rejected:
                queue.record_failure()
                failed.append(event["id"])
            event = queue.advance(None if is_rejected else event["id"], failed=failed, **options).event
        self.clock.advance(60)
        return attempts

    def end_play_at_next_event(self, **options):
        event = self.queue().advance(**options).event
        self.clock.advance(100)
        return event and event["id"]


@pytest.fixture
def hook(tmp_path):
    made = Hook(tmp_path, Cluster(NODES))
    made.converge(NODES)
    return made


def test_hook_that_succeeds_gets_the_events_in_order(hook):
    events = ["member_left a", "began 1", "left a", "began 2", "member_joined a", "ended 1", "joined a"]
    hook.add(*events)
    assert hook.deliver() == events


def test_trouble_passes_the_events_of_a_balancer_that_is_down(hook):
    hook.add("member_left a", "verdict_changed", "began 1", "member_joined a", "ended 1")
    assert hook.deliver("member_", "verdict") == ["member_left a!", "began 1", "ended 1"]
    assert hook.deliver() == ["member_left a", "verdict_changed", "member_joined a"]


def test_revoked_webhook_does_not_freeze_the_balancer(hook):
    hook.add("began 1", "left a", "ended 1", "member_joined b", "joined b", "member_left b")
    passed = ["member_joined b", "joined b", "member_left b"]
    assert hook.deliver("began", "ended", "left") == ["began 1!", "left a!", *passed]
    assert hook.deliver() == ["began 1", "ended 1", "left a"]


def test_node_does_not_return_before_its_removal_was_delivered(hook):
    hook.add("left a", "member_joined a", "member_joined b")
    assert hook.deliver("left") == ["left a!"]


def test_rejected_alarm_holds_back_only_its_own_end(hook):
    hook.add("began 1", "began 2", "ended 1", "ended 2")
    assert hook.deliver("began 1") == ["began 1!", "began 2", "ended 2"]
    assert hook.deliver() == ["began 1", "ended 1"]


def test_alarm_that_goes_through_ends_the_pause_of_the_others(hook):
    hook.add("began 1")
    for _minute in range(7):
        hook.deliver("")
    hook.clock.advance(-59)
    hook.add("began 2")
    assert hook.deliver() == ["began 2", "began 1"]


def test_events_that_end_the_play_take_turns(hook):
    hook.add("member_left a", "began 1", "began 2")
    turns = [hook.end_play_at_next_event() for _run in range(5)]
    assert turns == ["member_left a", "began 1", "member_left a", "began 2", "member_left a"]


def test_trouble_that_ends_the_play_lets_every_second_run_start_its_member(hook):
    hook.add("member_left a", "began 1", "began 2")
    assert [hook.end_play_at_next_event(only_trouble=True) for _run in range(4)] == ["began 1", None, "began 2", None]
    assert hook.deliver(only_trouble=True) == ["began 1", "began 2"]


def test_hook_that_hangs_for_many_alarms_takes_a_quarter_of_the_time(hook):
    hook.add(*(f"began {number}" for number in range(5)))
    hook.deliver("")
    queue, hanging = hook.queue(), 0
    for _minute in range(40):
        is_taken = bool(queue.advance().event)
        hook.clock.advance(60)
        if is_taken:
            hanging += 1
            queue.record_failure()
    assert hanging == 10


def test_end_that_is_always_rejected_expires_after_a_week(hook):
    hook.add("ended 1")
    for _day in range(8):
        assert hook.deliver("ended") == ["ended 1!"]
        hook.clock.advance(86400)
    hook.add("member_left a")
    assert hook.deliver("ended") == ["member_left a+"]


def test_trouble_that_stands_never_expires_and_neither_does_an_end(hook):
    hook.add("began 1", "began 2", "ended 2", "member_left a", "verdict_changed")
    for _minute in range(130):
        hook.deliver("")
    assert sorted(hook.deliver()) == ["began 1", "ended 2", "verdict_changed++"]


def test_full_backlog_keeps_the_trouble_that_stands_and_room_for_other_events(hook, monkeypatch):
    monkeypatch.setattr(backlog, "MAX_EVENTS", 4)
    hook.add("began 1", *(f"{kind} {number}" for number in (2, 3, 4) for kind in ("began", "ended")))
    hook.add(*(f"member_left {name}" for name in "abc"))
    assert hook.deliver() == ["began 1", "ended 4", "member_left b++++++", "member_left c"]


def test_hook_that_keeps_failing_is_trouble_until_it_works(hook):
    def live(minutes, *rejected):
        found = []
        for minute in range(minutes):
            found += [(minute, one["reason"]) for one in hook.converge(NODES)["events"]]
            hook.deliver(*rejected)
        return found

    hook.add("member_left a")
    assert live(3, "member_") + live(5) == []
    hook.add("member_left b")
    ((minute, reason),) = live(20, "member_")
    assert (minute, "the hook on_event has failed repeatedly" in reason) == (4, True)
    ((_minute, reason),) = live(3)
    assert reason.startswith("the trouble with the hook on_event since")


def test_hook_that_is_running_has_not_failed(hook):
    hook.add("member_left a")
    hook.queue().advance()
    assert backlog.find_failed_event(hook.open_state().store.state, hook.clock().wall) is None
    assert backlog.find_failed_event(hook.open_state().store.state, hook.clock().wall + 91)
