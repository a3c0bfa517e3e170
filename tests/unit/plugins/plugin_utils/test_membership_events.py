# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the events that the event source derives from successive discoveries."""

from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.plugin_utils._events.membership_changes import (
    EMPTY_SOURCE_MESSAGE,
    MembershipDiff,
)

HOSTS = {"hosts": "chat"}


def _nodes(*names: str, state: str = "ready") -> list[Node]:
    return [Node(name, name.partition("@")[2], state) for name in names]


def _complete(*names: str) -> Discovery:
    return Discovery.complete(_nodes(*names))


def _event_node(name: str, **more: Any) -> dict[str, Any]:
    return {"name": name, "address": name.partition("@")[2], "state": "ready", **more}


def _diff_after(*names: str, authoritative: bool = True) -> MembershipDiff:
    diff = MembershipDiff("chat", authoritative)
    diff.record_discovery(_complete(*names))
    return diff


def test_first_discovery_emits_a_started_event_with_all_nodes() -> None:
    event = MembershipDiff("chat", True).record_discovery(_complete("b@h2", "a@h1"))
    assert event == {
        "topology": "chat",
        "event": "started",
        "status": "complete",
        "reasons": [],
        "desired": ["a@h1", "b@h2"],
        "meta": HOSTS,
    }


def test_unchanged_discovery_emits_no_event() -> None:
    assert _diff_after("a@h1").record_discovery(_complete("a@h1")) is None


def test_changed_event_lists_the_nodes_that_joined_and_left_and_all_desired_nodes() -> None:
    event = _diff_after("a@h1", "b@h2").record_discovery(_complete("b@h2", "c@h3", "d@h4"))
    assert event == {
        "topology": "chat",
        "event": "changed",
        "status": "complete",
        "reasons": [],
        "desired": ["b@h2", "c@h3", "d@h4"],
        "joined": [_event_node("c@h3"), _event_node("d@h4")],
        "left": [_event_node("a@h1")],
        "meta": HOSTS,
    }


def test_changed_state_or_address_is_reported_as_updated() -> None:
    diff = MembershipDiff("chat", True)
    diff.record_discovery(Discovery.complete([*_nodes("a@h1", state="not_ready"), *_nodes("b@h2", "c@h3")]))
    event = diff.record_discovery(Discovery.complete([*_nodes("a@h1"), Node("b@h2", "h9"), *_nodes("c@h3")]))
    assert event is not None
    assert event["updated"] == [
        _event_node("a@h1", previous_state="not_ready"),
        {**_event_node("b@h2", previous_state="ready"), "address": "h9"},
    ]
    assert not {"joined", "left"} & set(event)


def test_failed_discovery_is_reported_once_and_removes_no_node() -> None:
    diff = _diff_after("a@h1", "b@h2")
    event = diff.record_discovery(Discovery.failed(["no answer"]))
    assert event == {
        "topology": "chat",
        "event": "discovery_failed",
        "status": "failed",
        "reasons": ["no answer"],
        "meta": HOSTS,
    }
    assert diff.record_discovery(Discovery.failed(["still no answer"])) is None
    assert diff.build_unchanged_event() is None


def test_node_changes_during_a_discovery_outage_are_reported_on_recovery() -> None:
    diff = _diff_after("a@h1", "b@h2")
    diff.record_discovery(Discovery.failed(["no answer"]))
    event = diff.record_discovery(_complete("b@h2", "c@h3"))
    assert event is not None
    assert (event["event"], event["joined"], event["left"]) == (
        "discovery_recovered",
        [_event_node("c@h3")],
        [_event_node("a@h1")],
    )
    assert diff.record_discovery(_complete("b@h2", "c@h3")) is None


def test_recovery_of_discovery_is_reported_even_if_no_node_changed() -> None:
    diff = _diff_after("a@h1")
    diff.record_discovery(Discovery.failed(["no answer"]))
    event = diff.record_discovery(_complete("a@h1"))
    assert event is not None
    assert event["event"] == "discovery_recovered"
    assert not {"joined", "left", "updated"} & set(event)


def test_started_event_is_delayed_until_the_source_is_readable() -> None:
    diff = MembershipDiff("chat", True)
    failed = diff.record_discovery(Discovery.failed(["no answer"]))
    started = diff.record_discovery(_complete("a@h1"))
    assert failed is not None
    assert started is not None
    assert (failed["event"], started["event"], started["desired"]) == ("discovery_failed", "started", ["a@h1"])


def test_partial_discovery_reports_joined_nodes_but_no_left_nodes() -> None:
    diff = _diff_after("a@h1", "b@h2")
    event = diff.record_discovery(Discovery.partial(_nodes("b@h2", "c@h3"), ["namespace 'x': 403"]))
    assert event is not None
    assert "left" not in event
    assert (event["joined"], event["desired"]) == ([_event_node("c@h3")], ["a@h1", "b@h2", "c@h3"])
    assert (event["status"], event["reasons"]) == ("partial", ["namespace 'x': 403"])
    assert diff.record_discovery(Discovery.partial(_nodes("b@h2", "c@h3"), ["namespace 'x': 403"])) is None


def test_next_complete_discovery_reports_nodes_that_left_during_partial_discoveries() -> None:
    diff = _diff_after("a@h1", "b@h2")
    diff.record_discovery(Discovery.partial(_nodes("c@h3"), ["half"]))
    event = diff.record_discovery(_complete("b@h2"))
    assert event is not None
    assert event["left"] == [_event_node("a@h1"), _event_node("c@h3")]


def test_non_authoritative_source_reports_no_node_as_left() -> None:
    diff = _diff_after("a@h1", "b@h2", authoritative=False)
    assert diff.record_discovery(_complete("a@h1")) is None


def test_node_that_reappears_in_a_non_authoritative_source_is_reported_as_joined_again() -> None:
    diff = _diff_after("a@h1", "b@h2", authoritative=False)
    diff.record_discovery(_complete("a@h1"))
    event = diff.record_discovery(_complete("a@h1", "b@h2"))
    assert event is not None
    assert event["joined"] == [_event_node("b@h2")]


def test_suddenly_empty_source_is_reported_and_removes_no_node() -> None:
    """Rulebooks act on events without confirmation, so an empty list must not look as if all nodes had left."""
    diff = _diff_after("a@h1", "b@h2")
    event = diff.record_discovery(_complete())
    assert event == {
        "topology": "chat",
        "event": "changed",
        "status": "complete",
        "reasons": [EMPTY_SOURCE_MESSAGE],
        "empty": True,
        "desired": ["a@h1", "b@h2"],
        "meta": HOSTS,
    }
    assert diff.record_discovery(_complete()) is None
    again = diff.build_unchanged_event()
    assert again is not None
    assert (again["event"], again["empty"], again["desired"]) == ("unchanged", True, ["a@h1", "b@h2"])


def test_left_nodes_are_reported_when_an_empty_source_lists_nodes_again() -> None:
    diff = _diff_after("a@h1", "b@h2")
    diff.record_discovery(_complete())
    event = diff.record_discovery(_complete("b@h2", "c@h3"))
    assert event is not None
    assert (event["joined"], event["left"]) == ([_event_node("c@h3")], [_event_node("a@h1")])
    assert "empty" not in event


def test_recovery_of_an_empty_source_is_reported_even_if_the_nodes_are_unchanged() -> None:
    diff = _diff_after("a@h1")
    diff.record_discovery(_complete())
    event = diff.record_discovery(_complete("a@h1"))
    assert event is not None
    assert (event["event"], event["desired"], event["reasons"]) == ("changed", ["a@h1"], [])
    assert not {"joined", "left", "updated", "empty"} & set(event)


def test_empty_source_after_an_outage_removes_no_node() -> None:
    diff = _diff_after("a@h1")
    diff.record_discovery(Discovery.failed(["no answer"]))
    event = diff.record_discovery(_complete())
    assert event is not None
    assert (event["event"], event["empty"], event["desired"]) == ("discovery_recovered", True, ["a@h1"])
    assert "left" not in event


def test_started_event_is_flagged_as_empty_if_discovery_finds_no_nodes() -> None:
    diff = MembershipDiff("chat", True)
    event = diff.record_discovery(_complete())
    assert event is not None
    assert (event["event"], event["empty"], event["desired"]) == ("started", True, [])
    joined = diff.record_discovery(_complete("a@h1"))
    assert joined is not None
    assert joined["joined"] == [_event_node("a@h1")]


def test_non_authoritative_source_is_never_reported_as_empty() -> None:
    assert _diff_after("a@h1", authoritative=False).record_discovery(_complete()) is None


def test_event_of_type_unchanged_lists_the_known_nodes() -> None:
    event = _diff_after("a@h1").build_unchanged_event()
    assert event is not None
    assert (event["event"], event["desired"]) == ("unchanged", ["a@h1"])


def test_event_of_type_unchanged_is_not_emitted_before_the_first_discovery() -> None:
    assert MembershipDiff("chat", True).build_unchanged_event() is None


def test_jinja_syntax_from_the_discovery_source_is_neutralised_in_events() -> None:
    diff = MembershipDiff("chat", True)
    diff.record_discovery(_complete())
    attributes = {"label": "{{ 1 + 1 }}"}
    joined = diff.record_discovery(Discovery.complete([Node("a@h1", "{{{ 1 }}", attributes=attributes)]))
    failed = diff.record_discovery(Discovery.failed(["{{ 1 }} {% x %} {# c #}"]))
    for event in (joined, failed):
        assert not any(mark in str(event) for mark in ("{{", "{%", "{#")), str(event)
    assert "label" not in str(joined)
