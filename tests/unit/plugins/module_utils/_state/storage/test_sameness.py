# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The comparison of two clusters."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import (
    AbsenceCount,
    KnownCluster,
    PausedCluster,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.schema import State
from ansible_collections.selfheal.cluster.plugins.module_utils._state.identity.sameness import (
    ClusterDescription,
    Likeness,
    compare_clusters,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.identity.schedules import ScheduleRecord

OTHER, OVERLAPPING, UNKNOWN, SAME = Likeness
HERE, THERE = {"a": "10.0.0.1", "b": "10.0.0.2"}, {"a": "10.1.0.1", "b": "10.1.0.2"}
PAUSED = PausedCluster("label", "/file", "definition", "sources", "erlang", HERE)
CHAT = ClusterDescription("chat", **PAUSED._asdict())
NEW, TALK = {"nodes": {"c": None}}, {"topology": "talk"}
ELSEWHERE = {"file": "/other", "label": "other"}
NO_FILE = {"file": "", "label": ""}
CURRENT = {"has_current_addresses": True}


def listed(names):
    return {"nodes": dict.fromkeys(names)}


def members(names):
    return {"members": frozenset(names)}


CASES = {
    "live source with new nodes": (NEW | ELSEWHERE | {"is_live": True}, {}, SAME),
    "unknown live sources": (NEW | ELSEWHERE | {"is_live": True, "sources": ""}, {"sources": ""}, OVERLAPPING),
    "another written list": (NEW | ELSEWHERE, {}, OVERLAPPING),
    "edited list": (NEW, {}, SAME),
    "edited source": (NEW | {"sources": "new", "definition": "new"}, {}, SAME),
    "edited source, the other way": (NEW | {"sources": "z", "definition": "a"}, {}, SAME),
    "a template's other cluster": (NEW | {"sources": "other"}, {}, OVERLAPPING),
    "a template's other source": ({"sources": "other"}, {}, SAME),
    "another source in another file": (NEW | ELSEWHERE | {"sources": "z", "definition": "z"}, {}, OVERLAPPING),
    "another clone": (NEW | {"file": "/a"}, {}, OVERLAPPING),
    "the label stands in for the own path": (NEW | {"file": ""}, {}, SAME),
    "the label stands in for the other path": (NEW, {"file": ""}, SAME),
    "a later label": (NEW | {"file": "", "label": "z"}, {}, OVERLAPPING),
    "an earlier label": (NEW | {"file": "", "label": "a"}, {}, OVERLAPPING),
    "two tasks": (NEW | NO_FILE, NO_FILE, OVERLAPPING),
    "same pod names": (ELSEWHERE | {"nodes": THERE}, {}, OVERLAPPING),
    "a common member": (ELSEWHERE | NEW | members("x"), members("x"), SAME),
    "a node that is no longer listed": (ELSEWHERE, {"unlisted": {"a", "b"}, **members("x")}, OVERLAPPING),
    "only a name": ({}, ClusterDescription("chat")._asdict(), UNKNOWN),
    "no own nodes": (NO_FILE | listed(""), {}, UNKNOWN),
    "no nodes, another file": (ELSEWHERE, listed(""), OVERLAPPING),
    "no nodes, another definition": (NO_FILE | {"definition": "a"}, listed(""), OVERLAPPING),
    "no nodes, another live source": (NO_FILE | {"sources": "z", "is_live": True}, listed(""), OVERLAPPING),
    "no nodes, another path of the inventory": (NO_FILE | {"sources": "z"}, listed(""), UNKNOWN),
    "no nodes, an unknown live source": (NO_FILE | {"is_live": True}, {"sources": "", **listed("")}, UNKNOWN),
    "the same members": (TALK | members("xy"), members("xy"), SAME),
    "no names": ({"topology": ""}, {"topology": "", **listed("")}, OVERLAPPING),
    "another name": (TALK, {}, SAME),
    "an earlier name without nodes": ({"topology": "app"}, listed(""), OVERLAPPING),
    "a later name without nodes": (TALK, listed(""), OVERLAPPING),
    "another name, same pod names": (TALK | {"nodes": THERE}, {}, OVERLAPPING),
    "half of the nodes": (TALK | listed("abcd"), listed("abef"), OVERLAPPING),
    "a third of the nodes": (TALK | listed("abc"), listed("aef"), OVERLAPPING),
    "most of the nodes": (TALK | listed("abcde"), listed("abcfg"), SAME),
    "three of seven nodes": (TALK | listed("abcdefg"), listed("abchijk"), OVERLAPPING),
    "all of the shorter list": (TALK | listed("a"), listed("abcd"), SAME),
    "another driver": (TALK | {"driver": "etcd"}, {}, OVERLAPPING),
    "an unknown driver": (TALK, {"driver": ""}, SAME),
    "another ID": (TALK | {"id": "8"}, {"id": "7"}, OVERLAPPING),
    "a cluster without an ID": (TALK | {"id": ""}, {"id": "7"}, OVERLAPPING),
    "the same ID": (TALK | {"id": "7"}, {"id": "7"}, SAME),
    "own ID unknown": (TALK, {"id": "7"}, SAME),
    "other ID unknown": (TALK | {"id": "8"}, {}, SAME),
    "other members": (TALK | members("xy"), members("z"), OTHER),
    "own members unknown": (TALK, members("z"), SAME),
    "other members unknown": (TALK | members("xy"), {}, SAME),
    "one common member": (TALK | NEW | members("ax"), {}, OTHER),
    "two common members": (TALK | NEW | members("ax"), members("x"), OVERLAPPING),
    "three common members": (TALK | NEW | members("abx"), members("x"), OVERLAPPING),
    "other machines": (CURRENT | {"nodes": THERE}, CURRENT, OTHER),
    "other machines, the other way": (CURRENT, CURRENT | {"nodes": THERE}, OTHER),
    "three other machines": (
        CURRENT | {"nodes": HERE | {"c": "::1"}},
        CURRENT | {"nodes": THERE | {"c": "::2"}},
        OTHER,
    ),
    "further nodes": (CURRENT | {"nodes": THERE | {"c": "::1"}}, CURRENT, OTHER),
    "old addresses": (CURRENT | {"nodes": THERE}, {}, SAME),
    "own old addresses": ({"nodes": THERE}, CURRENT, SAME),
    "one new address": (CURRENT | {"nodes": HERE | {"a": "10.1.0.1"}}, CURRENT, SAME),
    "one known address": (CURRENT | {"nodes": THERE | {"a": None}}, CURRENT, SAME),
    "no known address": (CURRENT | listed("ab"), CURRENT, SAME),
}


@pytest.mark.parametrize(("own", "other", "expected"), CASES.values(), ids=CASES)
def test_comparison(own, other, expected):
    assert compare_clusters(CHAT._replace(**own), CHAT._replace(**other)) is expected


@pytest.mark.parametrize(
    ("one", "other", "is_common"),
    [
        ("10.0.0.1", "10.0.0.1", True),
        ("10.0.0.1", "10.1.0.1", False),
        ("fd00::1", "fd00:0::1", True),
        (None, "web1.prod.test", True),
        ("web1.Prod.test", "web1.prod.test", True),
        ("web1.prod.test", "web1.staging.test", False),
        ("web1.prod.test", "10.0.0.1", True),
        (None, "10.0.0.1", True),
    ],
)
def test_equal_name_is_a_common_node_unless_its_addresses_differ(one, other, is_common):
    both = ClusterDescription("chat", {"n": one, "a": None}), ClusterDescription("chat", {"n": other, "b": None})
    assert [compare_clusters(*pair) is SAME for pair in (both, both[::-1])] == [is_common] * 2


@pytest.mark.parametrize(
    ("known", "expected"), [(None, None), (KnownCluster("", {}), None), (KnownCluster("7", {}), "7")]
)
def test_state_describes_its_members_and_listed_nodes(known, expected):
    state = State("chat", nodes=HERE, unlisted={"b": AbsenceCount()}, members=["m"], cluster=known)
    described = ClusterDescription.of_pause(state)
    assert (described.last_nodes, described.id) == ({"a": "10.0.0.1", "m": None}, expected)


def test_pause_keeps_its_nodes_with_their_newest_addresses():
    nodes, unlisted = {**THERE, "gone": None}, dict.fromkeys(("b", "gone"), AbsenceCount())
    described = ClusterDescription.of_pause(State("chat", nodes=nodes, unlisted=unlisted, paused_cluster=PAUSED))
    assert described.last_nodes == {"a": THERE["a"], "b": HERE["b"]}
    assert described.to_paused_cluster()._replace(nodes=HERE) == PAUSED


@pytest.mark.parametrize(
    ("files", "stored", "expected"),
    [
        (["other"], {"definition": "definition", "sources": "old"}, ("other", "old")),
        ([], {}, ("", "")),
        (["other", "label"], {"definition": "definition", "sources": "old"}, ("label", "sources")),
        (["label"], {"definition": "a", "sources": "old"}, ("label", "old")),
        (["label"], {"definition": "z", "sources": "old"}, ("label", "old")),
        (["label"], {"is_template": True, "sources": "old", "of a later release": 1}, ("", "old")),
    ],
)
def test_file_of_a_schedule_counts_unless_it_is_a_template(files, stored, expected):
    described = ClusterDescription.of_schedule(
        ScheduleRecord("one", "AWX", ["chat"], files, {"chat": stored}), "chat", CHAT
    )
    assert (described.label, described.sources) == expected


@pytest.mark.parametrize(
    ("recorded", "own", "is_same_file"),
    [(["a"], ["a"], True), (["a"], ["b"], False), (["b"], ["a"], False), ([], [], False)],
)
def test_template_counts_as_the_same_file_beside_the_same_inventories(recorded, own, is_same_file):
    record = ScheduleRecord("one", "AWX", ["chat"], ["label"], {"chat": {"is_template": True, "inventories": recorded}})
    assert bool(ClusterDescription.of_schedule(record, "chat", CHAT._replace(inventories=own)).label) == is_same_file


def test_unknown_definitions_do_not_show_that_the_sources_are_equal():
    record, own = ScheduleRecord("one", "AWX", ["chat"], ["label"]), CHAT._replace(definition="")
    assert not ClusterDescription.of_schedule(record, "chat", own).sources
