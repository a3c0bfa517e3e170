# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A new order of a topology's sources keeps its pause."""

import time

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Pause
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.erlang.beam import COOKIE, beams
from tests.harness.erlang.clusters import run_once


def with_sources(first, *others, **options):
    return parse_topology({"topology": "chat", **first, "extra_sources": list(others), **options})


def pause(topology, memory):
    open_state(topology, memory).pause.set_or_clear_pause(Pause(time.time() + 3600, "upgrade"))


@pytest.mark.parametrize("is_status", [True, False])
def test_new_first_source_that_was_tried_alone(is_status, tmp_path):
    with beams(2) as nodes:
        old, new = ({"strategy": "command", "config": {"argv": ["echo", one.name], "format": "lines"}} for one in nodes)
        options, memory = {"driver_config": {"cookie": COOKIE, "port": nodes[0].port}}, str(tmp_path)
        before, trial, after, restored = (
            with_sources(*one, **options) for one in ([old], [new], [new, old], [old, new])
        )
        run_once(before, memory=memory)
        run_once(trial, inspects=is_status, memory=memory)
        assert len(list(tmp_path.glob("chat-*"))) == 2
        pause(before, memory)
        for order in (after, restored):
            result = run_once(order, memory=memory)
            assert (result["changed"], [one["reason"] for one in result["refused"]]) == (False, ["paused"])

        # The topology stays in its state, whatever runs with one source alone.
        run_once(trial, memory=memory)
        assert run_once(after, memory=memory)["memory"]["paused"]


@pytest.mark.parametrize("is_same_cluster", [True, False])
def test_replaced_source_obeys_the_earlier_pause_of_its_own_cluster(is_same_cluster, tmp_path):
    with beams(2) as nodes:
        options, memory = {"driver_config": {"cookie": COOKIE, "port": nodes[0].port}}, str(tmp_path)
        before = with_sources({"strategy": "static", "config": {"nodes": [nodes[0].name]}}, **options)
        config = {"argv": ["echo", nodes[0 if is_same_cluster else 1].name], "format": "lines"}
        after = with_sources({"strategy": "command", "config": config}, **options)
        run_once(before, memory=memory)
        pause(before, memory)
        assert bool(run_once(after, memory=memory)["memory"]["paused"]) == is_same_cluster
