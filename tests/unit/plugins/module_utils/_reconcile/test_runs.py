# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options and the context of a run's entry points."""

import asyncio
import contextvars
from unittest.mock import Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.loop import run_loop
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.loop_observer import (
    LoopObserver,
    current_observer,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.timing import LoopTiming, parse_loop_timing
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError, RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import ModuleResult
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile import runs

from tests.harness.simulation import virtual_time

from .scenes import FOUR, THREE, Mesh, Scene, listing


@pytest.fixture
def scene(tmp_path, monkeypatch):
    scene = Scene(tmp_path, Mesh(THREE))
    monkeypatch.setattr(runs, "create_driver", lambda _topology: scene.driver)
    monkeypatch.setattr(runs, "discover", lambda _source, _attempt: listing(THREE))
    monkeypatch.setattr(runs, "to_thread", virtual_time.run_without_thread)
    monkeypatch.setattr(asyncio, "run", virtual_time.run)
    return scene


def test_run_needs_at_least_one_round(scene):
    with pytest.raises(OptionError, match="max_rounds"):
        runs.converge(scene.topology, False, 0)


def test_verdict_is_compared_with_that_of_the_previous_run(scene):
    scene.converge(FOUR)
    result = runs.converge(scene.topology, False, 1, state=scene.open_state()).values
    assert [event["event"] for event in result["events"]] == ["verdict_changed"]


def test_monitor_gets_the_means_to_cancel_its_loop(scene):
    observer, context = Mock(LoopObserver), contextvars.copy_context()
    context.run(current_observer.set, observer)
    context.run(run_loop, scene.topology, 1, False, LoopTiming(1), lambda _event: None)
    observer.start_loop.assert_called_once()


def test_static_source_needs_no_watch_and_has_no_ttl_to_follow(scene):
    options = {"duration": "1m", "interval": "5s", "watch": "auto"}
    assert parse_loop_timing(scene.topology.source, options) == LoopTiming(60, 5)
    with pytest.raises(OptionError, match="needs DNS records"):
        parse_loop_timing(scene.topology.source, {**options, "interval": "ttl"})


def test_fail_on_fails_a_run_only_if_an_entry_matches():
    def check(*codes):
        values = {"verdict": "whole", "verdict_reasons": ["whole"], "findings": [{"code": code} for code in codes]}
        return runs.run_with_fail_on_check(["busy", "state_unusable"], lambda: ModuleResult(values, []))

    assert check("stop_risk").values["verdict"] == "whole"
    with pytest.raises(RoundError, match="state_unusable"):
        check("stop_risk", "state_unusable")


def test_loop_follows_each_of_several_sources_in_its_own_way(tmp_path):
    dns = {"strategy": "dns", "config": {"query": "app.example", "node_basename": "app"}}
    pods = {"strategy": "kubernetes", "config": {"selector": "app=a", "node_basename": "app"}}
    source = Scene(tmp_path, Mesh(), {"extra_sources": [dns, pods]}).topology.source
    options = {"duration": "1m", "interval": "5s", "watch": "auto"}
    assert parse_loop_timing(source, options) == LoopTiming(60, 5, watch=True, polls=True)
    assert parse_loop_timing(source, {**options, "interval": "ttl"}).interval is None
