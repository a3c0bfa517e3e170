# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What RabbitMQ's settings mean for a stop or a removal, in the cases that need many or stopped members."""

import shlex
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq import settings
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.messages import sync_advice
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.rabbitmq.replies import (
    NodeSettings,
    RabbitNodeStatus,
    ReplicaProblem,
)


def running(names: str, **values: Any) -> dict[str, RabbitNodeStatus]:
    """Return the statuses of some of the members a to e. A string of letters stands for a set of nodes."""
    plain = ("cleanup_backend", "pauses_in_minority", "free_bytes", "can_drain")
    given = {key: value if key in plain else frozenset(value) for key, value in values.items()}
    return {name: RabbitNodeStatus(name, frozenset("abcde") - {name}, settings=NodeSettings(**given)) for name in names}


@pytest.mark.parametrize(
    ("names", "values", "stop", "removal"),
    [
        ("abcde", {"preferred_nodes": "ab"}, [], None),
        ("acde", {"preferred_nodes": "ab"}, ["no_quorum"], "no_quorum"),
        ("abcde", {"preferred_nodes": "ax"}, ["no_quorum"], None),
        ("abcd", {"pauses_in_minority": True}, [], None),
        ("abc", {"pauses_in_minority": True}, ["no_quorum"], None),
        ("abcde", {"disc_nodes": "ab"}, [], None),
        ("acde", {"disc_nodes": "ab"}, ["last_copy"], "last_copy"),
        ("abcde", {"cleanup_backend": "rabbit_peer_discovery_k8s"}, [None], None),
        ("abcde", {"cleanup_backend": "classic_config", "cleanup_keeps": "abcde"}, [], None),
        ("abcde", {"can_drain": False}, ["drain"], None),
        ("ab", {"disc_nodes": "ac"}, ["last_copy"], "last_copy"),
        ("a", {"disc_nodes": "a"}, [], None),
        ("bcde", {"disc_nodes": "a"}, None, "last_copy"),
    ],
)
def test_settings_decide_whether_a_member_may_stop_or_leave(
    names: str, values: dict[str, Any], stop: list[str | None] | None, removal: str | None
) -> None:
    views = running(names, **values)
    assert stop is None or [risk.refusal and risk.code for risk in settings.find_stop_risks("a", views)] == stop
    assert getattr(settings.why_member_must_stay("a", views), "code", None) == removal


@pytest.mark.parametrize(
    ("values", "incoming", "room", "fits"),
    [
        ({"free_bytes": 10}, 10, [10], True),
        ({"free_bytes": 10}, 11, [10], False),
        ({"free_bytes": 10, "own_alarms": ["memory"]}, 0, [-1], False),
        ({}, 11, [], True),
        ({"free_bytes": -1}, 0, [-1], True),
    ],
)
def test_node_takes_only_the_replicas_that_fit(
    values: dict[str, Any], incoming: int, room: list[int], fits: bool
) -> None:
    views = running("a", **values)
    assert [size for _name, size in settings.measure_room(views)] == room
    assert (settings.why_node_has_no_room(views["a"], incoming) is None) is fits


@pytest.mark.parametrize(
    ("values", "faults", "warnings"),
    [
        ({"cleanup_backend": "rabbit_peer_discovery_k8s"}, True, False),
        ({"cleanup_backend": "rabbit_peer_discovery_aws"}, True, False),
        ({"cleanup_backend": "classic_config", "cleanup_keeps": "abcd"}, True, False),
        ({"cleanup_backend": "classic_config", "cleanup_keeps": "abcdex"}, False, False),
        ({"preferred_nodes": "a"}, True, False),
        ({"disc_nodes": "a"}, False, True),
        ({"disc_nodes": "ab"}, False, False),
    ],
)
def test_settings_under_which_one_failure_loses_data_are_reported(
    values: dict[str, Any], faults: bool, warnings: bool
) -> None:
    views = running("abcde", **values)
    assert any(settings.describe_setting_faults(views)) is faults
    assert any(settings.describe_setting_warnings(views)) is warnings


@pytest.mark.parametrize(
    ("members", "values", "faults", "warnings"),
    [
        ("ab", {"preferred_nodes": "b"}, False, False),
        ("abc", {"preferred_nodes": "b"}, True, False),
        ("abc", {"preferred_nodes": "a"}, False, False),
        ("abc", {"preferred_nodes": "bc"}, False, False),
        ("abc", {"preferred_nodes": "x"}, False, True),
        ("a", {"preferred_nodes": "x", "disc_nodes": "a"}, False, False),
    ],
)
def test_settings_are_judged_by_the_size_of_the_cluster(
    members: str, values: dict[str, Any], faults: bool, warnings: bool
) -> None:
    views = {"a": replace(running("a", **values)["a"], peers=frozenset(members) - {"a"})}
    assert any(settings.describe_setting_faults(views)) is faults
    assert any(settings.describe_setting_warnings(views)) is warnings


def test_stop_is_refused_if_any_member_would_forget_the_stopped_one() -> None:
    views = {**running("abcd"), **running("e", cleanup_backend="rabbit_peer_discovery_aws")}
    assert [risk.loses for risk in settings.find_stop_risks("a", views)] == [("cleanup:a",)]
    assert not any(settings.find_stop_risks("e", views))


@pytest.mark.parametrize(("disc_nodes", "advice"), [("a", "Add a new node"), ("ac", "Start c")])
def test_last_running_disc_node_is_replaced_by_a_stopped_one_if_that_exists(disc_nodes: str, advice: str) -> None:
    assert advice in settings.why_member_must_stay("a", running("ab", disc_nodes=disc_nodes)).cause


def test_stop_is_judged_by_the_preferred_nodes_of_the_members_that_keep_running() -> None:
    assert any(settings.find_stop_risks("a", {**running("abcde"), **running("b", preferred_nodes="a")}))
    assert not any(settings.find_stop_risks("a", {**running("abcde"), **running("a", preferred_nodes="a")}))


def test_tolerance_counts_the_running_preferred_nodes() -> None:
    assert list(settings.count_spare_preferred_nodes(running("abd", preferred_nodes="abc"))) == [1]


def test_two_preferred_nodes_of_five_are_a_warning() -> None:
    views = running("abcde", preferred_nodes="ab")
    assert not list(settings.describe_setting_faults(views))
    assert "pauses if a, b are down" in next(settings.describe_setting_warnings(views))


def test_sync_command_quotes_the_names() -> None:
    advice = sync_advice([ReplicaProblem("unsynchronised", "a", "", ("eu/shop", "a b; c"))])
    assert shlex.split(advice.split("`")[1]) == ["rabbitmqctl", "sync_queue", "--vhost", "eu/shop", "a b; c"]
