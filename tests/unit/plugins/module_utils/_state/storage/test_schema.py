# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that the absence timers survive the conversion to and from the state file."""

import json

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.harm import Baseline, Hold, StepKey
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import DataRevision
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import DnsAnswerMetadata, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.roster import KnownMember
from ansible_collections.selfheal.cluster.plugins.module_utils._model.trouble import (
    OpenTrouble,
    Series,
    Timer,
    Troubles,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.absence import (
    MissingMember,
    NodeListSnapshot,
    OmissionOfRunningMember,
    PollHistory,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.clock import ClockReading
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.known_nodes import KnownNode, KnownNodes
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import (
    AbsenceCount,
    Backlog,
    Definition,
    Eviction,
    HookAttempts,
    KnownCluster,
    LastMembers,
    LastVerdict,
    ListOwner,
    MaintenanceRecord,
    MemberProcess,
    NodeList,
    OutsideSince,
    Pause,
    PausedCluster,
    PendingChange,
    Removal,
    Replica,
    Report,
    ScheduleFailure,
    StateUser,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.schema import (
    DamagedStateError,
    State,
    decode_state,
    encode_state,
)

NOW = ClockReading("boot", 100.0, 1e9)


def encode_first_absence(counted):
    return encode_state(State(polls=PollHistory(counted, 100.0, missing={"a": MissingMember(counted, 100.0)})), NOW)


def seconds_absent(content):
    polls = decode_state(content, NOW).polls
    return polls.counted - polls.missing["a"].counted_from


@pytest.mark.parametrize("counted", [1.2344, 1.2346, 0.1 + 0.2])
def test_first_absence_is_read_back_as_zero_seconds(counted):
    assert seconds_absent(encode_first_absence(counted)) == 0


EVERY_FIELD = State(
    topology="chat",
    roster={"app@a": KnownMember("7", "10.0.0.1", True)},
    roster_owner="the schedule",
    schedule_hook="3fa1",
    maintained=frozenset("a"),
    member_pods=frozenset(["uid"]),
    outside={"uid": OutsideSince(1e9, True)},
    last_members=LastMembers(
        "digest", (Node("a", "10.0.0.1", port=2379, port_is_hint=True, scheme="https"), Node("b")), 1e9
    ),
    troubles=Troubles(
        {"a": Timer(1.0, 2.0, "id")},
        {"a": Series(2, 1.0, 3.0)},
        {"id": OpenTrouble(1.0, ("a",))},
        {"a": Series(1, 2.0, 2.0)},
    ),
    replicas={"loop-a": Replica("the schedule", "1f", frozenset("ax"), 9.0)},
    reports={"2e": Report(("loop-a",), 9.0)},
    announced={"verdict": "whole"},
    backlog=Backlog("the schedule", ({"id": "1", "time": "2027", "event": "left", "by": None},), 2, "1@ctl", 9.0, 3),
    hook_attempts={"1": HookAttempts(2, 9.0)},
    schedule_gaps=[60.0],
    schedule_version="1.2.3",
    schedule_failure=ScheduleFailure(40.0, "the cookie is wrong"),
    polls=PollHistory(
        12.5,
        99.0,
        [DnsAnswerMetadata("q", "s", 98.0, 30.0)],
        {"c": MissingMember(2.5, 90.0, True, 2)},
        [NodeListSnapshot(80.0, frozenset("abc")), NodeListSnapshot(90.0, frozenset("ab"))],
        [OmissionOfRunningMember("b", 70.0, 75.0)],
        400.0,
        "proof",
        {"c": 3.0, "d": None},
    ),
    source="digest",
    longest={"q": DnsAnswerMetadata("q", "s", 50.0, 60.0)},
    nodes={"a": "10.0.0.1", "b": None},
    unlisted={"c": AbsenceCount(2, 10.0)},
    node_lists=[NodeList(frozenset("ad"), "a laptop", 1e9, ("id", "query"), True)],
    removed={"e": Removal(1e9, "a laptop", "e at 10.0.0.5")},
    members=["a", "b"],
    known_nodes=KnownNodes(
        {
            "1": KnownNode("a", "pod"),
            "a": KnownNode(
                address=MemberProcess("", "10.0.0.1", 25672), process=MemberProcess("7", "10.0.0.1", 4371, 1e9)
            ),
            "e": KnownNode(eviction=Eviction("7", 1e9, True)),
            "n": KnownNode(is_unknown_to_schedule=True),
            "o": KnownNode(was_listed=True, dropped_by=frozenset({"id"}), source_kind="written"),
        }
    ),
    cluster=KnownCluster("id", {"1": "a"}),
    fork_peer="b",
    data_revision=DataRevision("c1", 51, True),
    verdict=LastVerdict("whole", 99.0),
    pruned={"e": 10.0},
    left={"e": 11.0},
    aliases={"web1": frozenset("a")},
    list_owners={"k": ListOwner("a laptop", "id", "origin", frozenset("f"), frozenset("fg"))},
    lag_began=12.0,
    never_read=True,
    changed=11.0,
    intent=PendingChange("prune", "c", "a", 95.0, "1", "10.0.0.3"),
    added_members=frozenset("23"),
    pause=Pause(2e9, "why", "who"),
    paused_cluster=PausedCluster("app.cluster.yml of ops", "/ops/app.cluster.yml", "1f", "2e", "erlang", {"a@b": None}),
    files=["app.cluster.yml of ops"],
    users=[StateUser("app.cluster.yml of ops", "1f", "2e", ("staging",), True, True, False)],
    maintenance={
        "a": MaintenanceRecord(2e9, "1", "alias", "holder", "a", "pod", ("a", "b"), True, "stopped", not_members=("b",))
    },
    holds=[Hold("connect", ("d",), "add", "loss", 1e9, 2e9, 2, ("a", "b"))],
    baseline=Baseline(1e9, (StepKey("connect", "d"),), (("a", "b"),), {"a": "7"}, {"1": "a"}, True, False, True),
    began=1.0,
    ran=99.5,
    scheduled=40.0,
    gaps=[60.0],
    job="awx-1",
    copied="digest of a file",
    only_read=Definition("machine", "path", "digest"),
    container={"uid": "u"},
    saved=NOW,
)


def test_every_field_is_read_back_as_it_was_written():
    assert [name for name, value in vars(EVERY_FIELD).items() if value == getattr(State(), name)] == []
    assert vars(decode_state(encode_state(EVERY_FIELD, NOW), NOW)) == vars(EVERY_FIELD)


@pytest.mark.parametrize("key", ["nodes", "pause", "pruned", "looks"])
def test_state_without_a_key_that_every_version_wrote_is_damaged(key):
    stored = json.loads(encode_state(EVERY_FIELD, NOW))
    del stored[key]
    with pytest.raises(DamagedStateError):
        decode_state(json.dumps(stored).encode(), NOW)
