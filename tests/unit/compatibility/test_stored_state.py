# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state that an earlier release has stored opens whole. tests/state has the same test for a ConfigMap."""

import json
import shutil
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document import records
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.clock import ClockReading
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.schema import decode_state, encode_state
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.lists import (
    find_in_other_lists,
    find_removed,
    with_list,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions.readings import OwnList, ProjectCopy

STATE = Path(__file__).with_name("state-v1")
"""Written by commit 4cf7f7b for the topologies below, with a clock that ended at NOW."""
NOW = ClockReading("boot", 1200.0, 1_800_000_200.0)
CHAT = {
    "topology": "chat",
    "strategy": "dns",
    "config": {"query": "chat.example.net", "node_basename": "app"},
    # This is how Ansible splits the string "web@*, app@*". The scope is part of the directory's name.
    "policy": {"scope": ["web@*", " app@*"]},
}
KV = {"topology": "kv", "strategy": "static", "config": {"nodes": ["10.0.0.1", "10.0.0.2"]}, "driver": "etcd"}


@pytest.mark.parametrize("name", ["chat", "kv"])
def test_state_file_of_version_1_is_read_without_loss(name):
    (file,) = STATE.glob(f"{name}-*/state.json")
    written, again = json.loads(file.read_bytes()), json.loads(encode_state(decode_state(file.read_bytes(), NOW), NOW))
    assert {key: again[key] for key in written} == written


def read_with(**keys):
    """Return the state of chat as it is read with these keys. None leaves a key out."""
    (file,) = STATE.glob("chat-*/state.json")
    stored = {
        key: value for key, value in (json.loads(file.read_bytes()) | keys).items() if keys.get(key, 1) is not None
    }
    return decode_state(json.dumps(stored).encode(), NOW)


EVENT = {"id": "1", "time": "2027", "event": "left"}
LISTED = frozenset({"app@10.0.0.1", "app@10.0.0.2"})


@pytest.mark.parametrize(
    ("keys", "field", "expected"),
    [
        ({"longest": {"chat.example.net A": 30.0}}, "longest", {}),
        ({"intent": ["connect", "b", "a", 60.0]}, "intent", records.PendingChange("connect", "b", "a", 1140.0)),
        (dict.fromkeys(["changed", "intent", "ours", "known", "ran", "unlisted", "began"]), "ran", 1200.0),
        ({"known": {"1": "a", "2": "b"}}, "cluster", records.KnownCluster("", {"1": "a", "2": "b"})),
        ({"known": {"1": "a"}}, "cluster", None),
        (
            {"timed_pods": {"a": "uid", "b": "no timer"}, "troubles": [{"a": [9.0, 609.0, ""]}, {}, {}, {}]},
            "outside",
            {"uid": records.OutsideSince(9.0, True)},
        ),
        (
            {"node_lists": [[[2], "ops", 9.0, ["id"], True]]},
            "node_lists",
            [records.NodeList(LISTED, "the schedule", 9.0, ("schedule", "id"), True)],
        ),
        ({"backlog": ["ops", [EVENT], 3, "", 9.0, 0]}, "hook_attempts", {"1": records.HookAttempts(3, 9.0)}),
        ({"backlog": ["ops", [EVENT], 3, "a run", 9.0, 0]}, "hook_attempts", {"1": records.HookAttempts(3, 0.0)}),
    ],
)
def test_earlier_form_of_a_key_is_converted_and_keeps_the_pause(keys, field, expected):
    state = read_with(**keys)
    assert (getattr(state, field), state.pause.why) == (expected, "upgrade")
    assert decode_state(encode_state(state, NOW), NOW) == state


def test_absence_in_a_state_with_a_rounded_total_is_not_negative():
    looks = json.loads(encode_state(read_with(), NOW))["looks"]
    polls = read_with(looks={**looks, "counted": 1.234, "missing": {"a": [1.2344, 0.0, True]}}).polls
    assert polls.missing["a"].counted_from == polls.counted


def test_topologies_load_their_state_from_a_version_1_directory(tmp_path, monkeypatch):
    monkeypatch.setattr("time.time", lambda: NOW.wall)
    shutil.copytree(STATE, tmp_path / "state")
    chat, kv = (open_state(parse_topology(params), str(tmp_path / "state"), clock=lambda: NOW) for params in (CHAT, KV))
    assert (chat.problems, kv.problems) == ([], [])
    assert str(chat.pause.pause_message()).endswith("until 2027-01-15 09:00 UTC (upgrade, paused by ops)")
    assert chat.recorder.measure_absences(chat.store.clock().seconds).missing.keys() == {"app@10.0.0.3"}
    assert (chat.prune_budget.recently_pruned_nodes(), chat.run_log.verdict) == ({"app@10.0.0.4"}, "not_whole")
    assert [(change["event"], change["node"]) for change in chat.run_log.read_recent_changes()] == [
        ("left", "app@10.0.0.4")
    ]
    assert (kv.table.has_pending_change, kv.table.added_members, kv.table.source_names_by_member_id) == (
        True,
        {"b2"},
        {"a1": "10.0.0.1"},
    )


def test_state_of_release_2_is_read_and_written_back_whole():
    """Commit 718abd29 wrote it on real nodes, during a pause, a pending removal and a maintenance."""
    written = Path(__file__).with_name("state-2.0.json").read_bytes()
    now = ClockReading(*json.loads(written)["saved"].values())
    state = decode_state(written, now)
    assert (state.pause.why, *state.polls.missing, *state.maintenance) == (
        "upgrade",
        "app@127.216.0.4",
        "app@127.216.0.1",
    )
    assert (
        json.loads(encode_state(state, now))
        == {
            **{key: value for key, value in json.loads(written).items() if key != "timed_pods"},  # it is empty
            "member_pods": [],
            "outside": {},
            "last_members": None,
            "never_read": False,
            "maintenance_ready": {},
            "maintenance_not_members": {"app@127.216.0.1": None},
            "omissions": {"app@127.216.0.4": 1},
            "node_lists": [one[:5] for one in json.loads(written)["node_lists"]],  # without what ordered them
            "dropped_by": {"app@127.216.0.4": ["6a55115835f3"]},
            "removed": {},
            "source_kinds": {},
            "users": [],
        }
    )


def stored_list(lacking, copy, is_scheduled=False, is_unapplied=False):
    return [lacking, "a copy", 9.0, [copy], is_scheduled, [["abc", 1, True]], None, is_unapplied]


@pytest.mark.parametrize(
    ("lists", "is_own"),
    [
        pytest.param([stored_list([], "laptop"), stored_list([2], "old", True)], True, id="an earlier list"),
        pytest.param([stored_list([], "old", True)], True, id="its last list"),
        pytest.param([stored_list([2], "old", True), stored_list([], "laptop")], False, id="a later list"),
        pytest.param([stored_list([], "laptop", is_unapplied=True), stored_list([2], "old", True)], False, id="unused"),
    ],
)
def test_schedule_takes_its_own_members_from_the_lists_of_release_3(lists, is_own):
    own = OwnList(ProjectCopy(is_schedule=True), LISTED, "new", "query")
    state = with_list(read_with(node_lists=lists), own, NOW.wall)
    assert bool(find_in_other_lists(state, own, {"app@10.0.0.3"})) != is_own
    assert [one.copies for one in state.node_lists if one.is_scheduled] == [("new", "query")]


def test_list_does_not_grow_while_two_releases_take_turns():
    (converted,) = read_with(node_lists=[[[], "the schedule", 9.0, ["schedule", "old"], True]]).node_lists
    assert converted.copies == ("schedule", "old")


def test_schedule_does_not_add_again_what_release_3_has_removed():
    listed = Discovery.complete([Node("app@10.0.0.4")])
    own = OwnList(ProjectCopy(is_schedule=True), listed.names, "new", "query")
    assert find_removed(read_with(), own, listed).keys() == listed.names
