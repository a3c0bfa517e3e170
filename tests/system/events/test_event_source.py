# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the event source with real sources, and with a queue of size one as in ansible-rulebook."""

import asyncio
import json
import runpy
import time
from typing import Any

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.plugin_utils._events.membership_changes import EMPTY_SOURCE_MESSAGE
from ansible_collections.selfheal.cluster.plugins.plugin_utils._events.source import SPEC, emit_events

from tests.harness.dns.nameserver import nameserver
from tests.harness.eda.event_source import (
    EVENT_TIMEOUT,
    QUERY,
    Events,
    chat_topology,
    names_of,
    run_source,
    warnings_of,
    web_topology,
)
from tests.harness.kubernetes.double import kube_api
from tests.harness.paths import ROOT

SOURCE = ".build/collections/ansible_collections/selfheal/cluster/extensions/eda/plugins/event_source/membership.py"
STATIC = {"strategy": "static", "config": {"nodes": ["a@127.0.0.1"]}}
LONG_INTERVAL = 3600


def test_event_source_docs_match_its_argument_spec() -> None:
    options = yaml.safe_load(runpy.run_path(str(ROOT / SOURCE))["DOCUMENTATION"])["options"]
    documented = {
        name: {key: value for key, value in option.items() if key != "description"} for name, option in options.items()
    }
    assert documented == SPEC


def test_source_without_watch_support_falls_back_to_polling_with_one_warning(caplog: pytest.LogCaptureFixture) -> None:
    async def test(events: Events) -> None:
        assert [(await events.next())["event"] for _ in range(2)] == ["started", "unchanged"]

    run_source(test, topologies={"web": STATIC}, watch=True, interval="100ms", pause="0s", repeat="PT0.2S")
    assert ["cannot be watched" in warning for warning in warnings_of(caplog)] == [True]


def test_polling_reports_joined_and_left_nodes() -> None:
    async def test(events: Events) -> None:
        started = await events.next()
        assert (started["event"], started["desired"]) == ("started", ["web@127.0.8.1", "web@127.0.8.2"])
        await events.assert_quiet()
        server.set_addresses(QUERY, ["127.0.8.2", "127.0.8.3"])
        changed = await events.next()
        assert (changed["event"], changed["topology"]) == ("changed", "web")
        assert (names_of(changed["joined"]), names_of(changed["left"])) == (["web@127.0.8.3"], ["web@127.0.8.1"])
        assert changed["desired"] == ["web@127.0.8.2", "web@127.0.8.3"]

    with nameserver({QUERY: ["127.0.8.1", "127.0.8.2"]}) as server:
        run_source(test, topologies={"web": web_topology(server)}, interval=0.1)


def test_discovery_outage_emits_no_node_left_event(caplog: pytest.LogCaptureFixture) -> None:
    async def test(events: Events) -> None:
        await events.next()
        server.stop()
        failed = await events.next()
        assert (failed["event"], failed["status"]) == ("discovery_failed", "failed")
        assert "Connection refused" in failed["reasons"][0]
        assert not {"left", "desired"} & set(failed)
        await events.assert_quiet()
        server.start()
        recovered = await events.next()
        assert (recovered["event"], recovered["desired"]) == ("discovery_recovered", ["web@127.0.8.1"])
        assert not {"left", "joined"} & set(recovered)

    with nameserver({QUERY: ["127.0.8.1"]}) as server:
        run_source(test, topologies={"web": web_topology(server)}, interval=0.1)
    warnings = warnings_of(caplog)
    assert len(warnings) == 2, warnings
    assert warnings[0].startswith("topology 'web': the discovery failed: ")
    assert warnings[1] == "topology 'web': the discovery is complete again"


def test_changes_during_an_outage_are_reported_on_recovery() -> None:
    async def test(events: Events) -> None:
        await events.next()
        server.remove(QUERY)
        assert (await events.next())["event"] == "discovery_failed"
        server.set_addresses(QUERY, ["127.0.8.2", "127.0.8.3"])
        recovered = await events.next()
        assert recovered["event"] == "discovery_recovered"
        assert (names_of(recovered["joined"]), names_of(recovered["left"])) == (["web@127.0.8.3"], ["web@127.0.8.1"])

    with nameserver({QUERY: ["127.0.8.1", "127.0.8.2"]}) as server:
        run_source(test, topologies={"web": web_topology(server)}, interval=0.1)


def test_failed_first_discovery_is_retried_long_before_the_interval_ends() -> None:
    async def test(events: Events) -> None:
        assert (await events.next())["event"] == "discovery_failed"
        server.start()
        started = await events.next()
        assert (started["event"], started["desired"]) == ("started", ["web@127.0.8.1"])

    with nameserver({QUERY: ["127.0.8.1"]}) as server:
        server.stop()
        run_source(test, topologies={"web": web_topology(server)}, interval=LONG_INTERVAL)


def test_pause_option_sets_the_minimum_time_between_outage_and_recovery_events() -> None:
    pause = 1.5

    async def test(events: Events) -> None:
        began = time.monotonic()
        assert (await events.next())["event"] == "started"
        server.stop()
        assert (await events.next())["event"] == "discovery_failed"
        server.start()
        assert (await events.next())["event"] == "discovery_recovered"
        assert time.monotonic() - began >= 2 * pause

    with nameserver({QUERY: ["127.0.8.1"]}) as server:
        run_source(test, topologies={"web": web_topology(server)}, interval=0.1, pause=pause)


def test_suddenly_empty_discovery_is_reported_without_node_left_events(caplog: pytest.LogCaptureFixture) -> None:
    async def test(events: Events) -> None:
        await events.next()
        api.remove_pod("chat-1")
        empty = await events.next()
        assert (empty["event"], empty["empty"], empty["desired"]) == ("changed", True, ["chat@10.1.0.1"])
        assert "left" not in empty
        api.add_pod("chat-2", "10.1.0.2")
        changed = await events.next()
        assert (names_of(changed["joined"]), names_of(changed["left"])) == (["chat@10.1.0.2"], ["chat@10.1.0.1"])

    with kube_api() as api:
        api.add_pod("chat-1", "10.1.0.1")
        run_source(test, topologies={"chat": chat_topology(api)}, interval=LONG_INTERVAL)
    warnings = warnings_of(caplog)
    assert warnings == [f"topology 'chat': {EMPTY_SOURCE_MESSAGE}", "topology 'chat': the source lists nodes again"]


def test_event_source_merges_changes_and_loses_none_while_its_queue_is_full() -> None:
    last = {f"web@127.0.8.{number}" for number in (3, 9)}

    async def test(events: Events) -> None:
        desired = set((await events.next())["desired"])
        for number in range(2, 9):
            server.set_addresses(QUERY, ["127.0.8.1", f"127.0.8.{number}"])
            await asyncio.sleep(0.2)
        server.set_addresses(QUERY, ["127.0.8.3", "127.0.8.9"])
        taken = []
        while desired != last:
            event = await events.next()
            taken.append(event)
            desired = desired - set(names_of(event.get("left", []))) | set(names_of(event.get("joined", [])))
            assert desired == set(event["desired"]), json.dumps(event)
        assert len(taken) <= 3, json.dumps(taken)  # one queued, one blocked, and one with all later changes
        await events.assert_quiet()

    with nameserver({QUERY: ["127.0.8.1"]}) as server:
        run_source(test, topologies={"web": web_topology(server)}, interval=0.1)


def test_error_from_an_event_filter_is_raised_unwrapped() -> None:
    """ansible-rulebook prints the text of a source's exception, and an exception group has no useful text."""

    class Filtered:
        async def put(self, _event: dict[str, Any]) -> None:
            raise KeyError("no such key")

    with pytest.raises(KeyError, match="no such key"):
        asyncio.run(
            asyncio.wait_for(emit_events(Filtered(), {"topologies": {"chat": STATIC, "web": STATIC}}), EVENT_TIMEOUT)
        )


def test_failing_topology_does_not_affect_the_others() -> None:
    async def test(events: Events) -> None:
        both = {event["topology"]: event["event"] for event in (await events.next(), await events.next())}
        assert both == {"chat": "discovery_failed", "web": "started"}
        server.set_addresses(QUERY, ["127.0.8.2"])
        assert (await events.next())["topology"] == "web"

    with nameserver({QUERY: ["127.0.8.1"]}) as server:
        chat = {"strategy": "kubernetes", "config": {"kubeconfig": "/nonexistent", "node_basename": "chat"}}
        run_source(test, topologies={"chat": chat, "web": web_topology(server)}, interval=0.1)


def test_repeat_option_periodically_emits_an_event_although_nothing_changed() -> None:
    async def test(events: Events) -> None:
        assert (await events.next())["event"] == "started"
        for _time in range(2):
            event = await events.next()
            assert (event["event"], event["desired"]) == ("unchanged", ["a@127.0.0.1"])

    run_source(test, topologies={"chat": STATIC}, interval=LONG_INTERVAL, repeat=0.5)
