# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests which problems become trouble, and when. A schedule runs once a minute."""

import subprocess
from contextlib import suppress

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import (
    NOT_READY,
    TERMINATING,
    Discovery,
    Node,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.trouble import (
    CLUSTER,
    QUORUM,
    Checkup,
    Symptom,
    Troubles,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import MaintenanceRecord, Pause
from ansible_collections.selfheal.cluster.plugins.module_utils._state.events.event_log import News
from ansible_collections.selfheal.cluster.plugins.module_utils._state.events.troubles import advance_troubles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards.maintenance import process_identity
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.history import history_lines
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.hooked_runs import HookedRuns

A, B, C, D = NODES = [f"app@10.0.0.{number}" for number in range(1, 5)]
FAILED = Discovery.failed(["SERVFAIL"])


class Life(HookedRuns):
    def events(self, prefix="trouble_"):
        return [one for one in self.open_state().store.state.backlog.events if one["event"].startswith(prefix)]

    def live(self, minutes, down=(), listed=NODES):
        """Return the minute, the kind and the nodes of each new trouble event."""
        self.cluster.alive, found = set(NODES).difference(down), []
        for name in down:
            self.cluster.isolate(name)
        for minute in range(minutes):
            known = len(self.events())
            with suppress(RoundAborted):
                self.converge(listed)
            found += [(minute, one["event"][8:], *one["nodes"]) for one in self.events()[known:]]
            self.clock.advance(60)
        return found


@pytest.fixture
def life(tmp_path):
    made = Life(tmp_path, Cluster(NODES), policy={"absent_for": "10m", "prune_live": True})
    made.converge(NODES)
    return made


def _listing(name, state):
    return Discovery.complete([Node(name, state=state), *map(Node, NODES)])


def test_each_node_has_its_own_trouble(life):
    assert life.live(70, [A]) == [(3, "began", A)]
    assert life.live(5, [A, B]) == [(3, "began", B)]
    assert life.live(2, [B]) == [(0, "ended", A)]
    assert life.live(2, [B], [A, C, D]) == [(0, "ended", B)]
    first, second, *ends = life.events()
    assert [one["trouble"] for one in ends] == [first["id"], second["id"]]


def test_node_whose_host_gives_no_reply_is_not_called_down(life):
    life.live(4, [A])
    assert life.events()[0]["reason"].startswith(f"{A} is down since ")


def test_nodes_that_fail_together_share_their_events(life):
    assert life.live(4, [A, B]) == [(3, "began", A, B)]
    assert life.live(2, [A]) + life.live(1) == [(0, "ended", A, B)]


def test_long_deploys_in_short_succession_are_no_trouble(life):
    for name in NODES * 5:
        assert life.live(2, [name]) == []
    assert life.live(15) == []


@pytest.mark.parametrize("crashing", [[A], [A, B]])
def test_repeated_crashes_are_one_trouble(life, crashing):
    found = [life.live(1, crashing) + life.live(1) for _crash in range(8)]
    assert found == [[(0, "began", *crashing)] if crash == 3 else [] for crash in range(1, 9)]
    assert life.live(15) == [(8, "ended", *crashing)]


@pytest.mark.parametrize("source", [FAILED, Discovery.partial([Node(B)], ["SERVFAIL"])])
def test_failing_source_is_trouble_and_ends_no_other(life, source):
    life.live(4, [A])
    assert life.live(20, [A], source) == [(3, "began")]
    assert "SERVFAIL" in life.events()[-1]["reason"]
    assert life.live(5, [A]) == [(0, "ended")]


def test_outage_of_all_nodes_is_new_trouble_and_lasts_until_all_are_back(life):
    life.live(4, listed=FAILED)
    assert life.live(5, NODES) == [(3, "began", *NODES)]
    assert life.live(5, [A]) + life.live(1) == [(0, "ended"), (0, "ended", *NODES)]


def test_source_that_keeps_failing_again_stays_in_trouble(life):
    found = [one[1] for _cycle in range(12) for one in life.live(4, listed=FAILED) + life.live(1)]
    assert found == ["began", "ended", "began", "ended", "began"]
    life.copy = "renamed schedule"
    assert [one[1] for one in life.live(10)] == ["ended"]


def test_unready_node_is_trouble_only_if_it_stays_out(life):
    assert life.live(12, listed=_listing(D, NOT_READY)) == []
    life.cluster.isolate(D)
    assert life.live(12, listed=_listing(D, NOT_READY)) == [(10, "began", D)]


def test_deploys_of_one_of_two_applications_are_no_crashes():
    troubles, web = Troubles(), ["web@a", "web@b"]
    for minute, name in enumerate(web * 5):
        troubles, events = advance_troubles(troubles, Checkup(), [name], NODES + web, 120 * minute)
        assert events == []


def test_delay_of_a_removal_is_no_trouble_but_a_refusal_is(life):
    assert life.live(20, listed=[A, B, C]) == []
    assert life.events("left")
    assert life.live(70, listed=[A]) == [(63, "began", B, C)]


def test_maintenance_is_no_trouble_until_it_expires(life):
    life.open_state().maintenance.replace_records([], [MaintenanceRecord(life.clock().wall + 600, name=A)])
    assert life.live(15, [A]) == [(13, "began", A)]
    assert life.events("member_left")[0]["reason"] == "the node was in maintenance"
    assert life.events("verdict_")[0]["cause"] == f"{A} is in maintenance"


@pytest.mark.parametrize("how", ["gives up", "is killed", "goes on", "is elsewhere", "is a play that has ended"])
def test_rolling_restart_excuses_its_member_only_while_it_runs(life, how):
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        holder = "1:1@elsewhere/0" if how == "is elsewhere" else process_identity(process.pid)
        rolling = "" if "play" in how else "running"
        record = MaintenanceRecord(life.clock().wall + 3600, name=A, holder=holder, rolling=rolling)
        life.open_state().maintenance.replace_records([], [record])
        assert life.live(15, [A]) == []
        if how == "gives up":
            life.open_state().maintenance.abandon_records(holder)
        elif how != "goes on":
            process.communicate()
        is_over = how in ("gives up", "is killed")
        assert life.live(5, [A]) == [(3, "began", A)] * is_over
        assert [one["reason"].startswith(f"{A} is down since ") for one in life.events()] == [True] * is_over
        assert ("may be planned" in str(life.converge(NODES)["findings"])) != is_over
        assert list(life.open_state().maintenance.unexpired_records()) == [A]


def test_late_end_says_that_the_trouble_has_begun_again(life):
    life.live(4, [A])
    life.live(1)
    life.live(4, [A])
    queue, events = life.queue(), [None]
    while event := queue.advance(events[-1] and events[-1]["id"]).event:
        events.append(event)
    (end,) = (one for one in events[1:] if one["event"] == "trouble_ended")
    assert (end["reason"].endswith("is over, but has begun again since"), "subjects" in end) == (True, False)


def test_member_at_which_rolling_has_given_up_is_trouble_although_the_source_drops_it(life):
    record = MaintenanceRecord(life.clock().wall + 3600, name=A, rolling="stopped")
    life.open_state().maintenance.replace_records([], [record])
    assert life.live(5, listed=[B, C, D]) == [(3, "began", A)]


def test_quick_deploys_are_one_trouble_that_hides_no_dead_node(life):
    found = [one for name in NODES * 7 for one in life.live(1, [name]) + life.live(1)]
    assert found == [(0, "began")]
    assert life.live(5, [A]) == [(3, "began", A)]
    assert sorted(one[1:] for one in life.live(15)) == [("ended",), ("ended", A)]


def test_maintenance_between_two_runs_explains_only_the_next_departure(life):
    life.open_state().maintenance.replace_records([MaintenanceRecord(0, name=A)])
    for down in ([A], [], [A]):
        life.live(1, down)
    reasons = [one["reason"] for one in life.events("member_left")]
    assert reasons == ["the node was in maintenance", "the node could not be reached"]


def test_pause_is_trouble_only_if_it_keeps_a_node_out(life):
    life.open_state().pause.set_or_clear_pause(Pause(life.clock().wall + 3600, "network work"))
    assert life.live(5) + life.live(1, [D]) + life.live(5) == [(2, "began", D)]
    assert "network work" in life.events()[0]["reason"]


@pytest.mark.parametrize(
    ("name", "state", "minute"), [(A, NOT_READY, 3), ("app@new", NOT_READY, 10), (A, TERMINATING, 60)]
)
def test_pod_gets_more_time_to_start_or_to_stop_than_after_a_crash(life, name, state, minute):
    assert life.live(minute + 2, [name], _listing(name, state)) == [(minute, "began", name)]


def test_run_by_hand_begins_and_ends_trouble_only_without_a_schedule(life):
    life.live(4, [A])
    life.copy = "laptop"
    assert life.live(5, [B]) + life.live(5, listed=FAILED) == []
    life.clock.advance(90000)
    assert life.live(5, [B]) == [(0, "ended", A), (3, "began", B)]


def test_new_hook_hears_of_standing_trouble(life):
    life.live(4, [A])
    for life.has_hook in (False, True):
        life.converge(NODES)
    assert [one["nodes"] for one in life.events()] == [[A]]


def test_loop_times_its_failure_during_an_outage_of_the_state(life):
    life.live(4, [A])
    state = life.open_state()
    state.store.stop_using_backend(StateError("the API is down"))
    for _minute in range(6):
        state.events.record_failure("the API is down", is_at_start=False)
        life.clock.advance(60)
    state.store.start_round()
    state.events.note_outcome("")
    state.events.record(News())
    assert [(one["event"][8:], one["nodes"]) for one in life.events()] == [("began", [A]), ("began", []), ("ended", [])]


@pytest.mark.parametrize(
    ("crashing", "gap", "times"), [([A, B, C], 60, 6), ([A], 10, 19), ([A], 599, 3), ([A], 600, 0)]
)
def test_crashes_count_if_they_are_frequent_and_lasting(crashing, gap, times):
    troubles, reported = Troubles(), 0
    for number in range(1, 30):
        troubles, events = advance_troubles(troubles, Checkup(), crashing, NODES, number * gap)
        reported += number * len(events)
    assert reported == times


def _first_event(*timeline):
    troubles = Troubles()
    for now, limits in timeline:
        symptoms = {subject: Symptom(subject, limit) for subject, limit in limits.items()}
        troubles, events = advance_troubles(troubles, Checkup(symptoms), (), NODES, now)
        if events:
            return now, events[0]["nodes"]
    return None


def test_short_limit_after_a_long_change_counts_from_its_end():
    assert _first_event((0, {CLUSTER: 3600}), *((now, {CLUSTER: 180}) for now in (900, 1079, 1080))) == (1080, [])


def test_lost_quorum_names_the_nodes_that_are_down():
    assert _first_event(*((now, {QUORUM: 60, A: 180, B: 3600}) for now in (0, 59, 60))) == (60, [A])


def test_deploy_hides_no_trouble_in_the_status(life):
    life.live(4, [A])
    life.live(30)
    for name in NODES * 4:
        life.live(1, [name])
    life.live(1)
    lines = [one.text for one in history_lines([parse_result("chat", life.inspect(NODES))])]
    assert "trouble began" in lines[2]
    assert "left and came back (32 events until" in lines[-1]
    for name in NODES:
        life.live(4, [name])
    hint = list(history_lines([parse_result("chat", life.inspect(NODES))]))[1].text
    assert "trouble_began" in subprocess.check_output(["sh", "-c", hint.partition("run: ")[2]], text=True)


def _history(life):
    return [one.text.partition("chat: ")[2] for one in history_lines([parse_result("chat", life.inspect(NODES))])][1:]


def test_history_keeps_two_incidents_apart_and_puts_an_ended_pause_in_the_past(life):
    life.open_state().pause.set_or_clear_pause(Pause(life.clock().wall + 3600, "network work"))
    life.live(1, [B])
    life.live(1, [B, D])
    life.open_state().pause.set_or_clear_pause(None)
    life.live(1, [D])
    first, second = _history(life)
    cause = "the node could not be reached. Healing was paused at the time"
    assert first.startswith(f"{B} left and came back (2 events")
    assert first.endswith(cause)
    assert second == f"{D} left: {cause}"


def test_history_of_release_2_does_not_claim_a_pause(life):
    state = life.open_state()
    reason = "the node has restarted. Healing is paused: no changes are made until 10:05 (ops)"
    state.run_log.append_events([state.events.build_event("member_left", A, reason, False)])
    assert _history(life) == [f"{A} left: the node has restarted. Healing was paused at the time"]


def test_history_quotes_the_advice_of_past_trouble(life):
    life.live(4, [A])
    assert _history(life)[1].startswith('trouble began (observed). The report then was: "')
