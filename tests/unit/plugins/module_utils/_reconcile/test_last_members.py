# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""While the source is down, a read-only run queries the members that the same source last listed."""

from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.reconciler import Reconciler
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import info_result
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._state.config_maps import config_map
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.schema import decode_state, encode_state

from tests.harness.simulation.cluster import Cluster, SimulatedDriver
from tests.harness.simulation.hooked_runs import HookedRuns

NAMES = A, B, C = [f"app@{host}" for host in "abc"]
NODES = [Node(name, f"10.0.0.{number}", port=4370, scheme="https") for number, name in enumerate(NAMES)]
DNS = {"strategy": "dns", "config": {"query": "chat.example.net", "node_basename": "app"}}
DOWN = Discovery.failed(["SERVFAIL"])


@pytest.fixture
def queried(monkeypatch):
    """The nodes of each observation."""
    calls, observe = [], SimulatedDriver.observe
    monkeypatch.setattr(SimulatedDriver, "observe", lambda *all: calls.append(list(all[1])) or observe(*all))
    return calls


@pytest.fixture
def runs(tmp_path):
    made = HookedRuns(tmp_path, Cluster(NAMES), **DNS)
    made.converge(Discovery.complete([*NODES, Node("app@gone", state="terminating")]).derive(is_generated=True))
    return made


def inspect_in_outage(runs):
    record = RunRecord("chat", False)
    with pytest.raises(RoundAborted, match="discovery failed"):
        runs._run(record, DOWN, Reconciler.inspect)
    return info_result(record)


def test_last_members_are_queried_where_the_source_listed_them(runs, queried):
    result = inspect_in_outage(runs)
    assert (result["verdict"], result["plan"], result["ok_to_stop"], queried) == ("discovery_failed", [], {}, [NODES])
    assert [(one["name"], one["listed"], one["state"]) for one in result["nodes"]] == [
        (name, None, "member") for name in NAMES
    ]


def test_lost_member_shows_and_moves_nothing_in_the_state(runs):
    inspect_in_outage(runs)
    before = runs.open_state().store.state
    runs.cluster.isolate(C)
    runs.cluster.alive.remove(C)
    result = inspect_in_outage(runs)
    assert [one["state"] for one in result["nodes"]] == ["member", "member", "unreachable"]
    assert replace(runs.open_state().store.state, gaps=before.gaps, schedule_gaps=before.schedule_gaps) == before


@pytest.mark.parametrize("readiness", ["ready", "not_ready"])
def test_node_that_was_down_before_the_outage_is_queried_and_is_not_called_down(runs, queried, readiness):
    runs.cluster.isolate(C)
    runs.cluster.alive.remove(C)
    runs.converge(Discovery.complete([*NODES[:2], NODES[2]._replace(state=readiness)]).derive(is_generated=True))
    queried.clear()
    result = inspect_in_outage(runs)
    assert {one["name"]: one["state"] for one in result["nodes"]} == {A: "member", B: "member", C: "unreachable"}
    assert queried == [NODES]


def test_converge_queries_no_node(runs, queried):
    runs.fail()
    assert queried == []


def test_members_of_another_source_are_not_queried(runs, queried):
    source = replace(runs.topology.source, config={**runs.topology.source.config, "query": "other.example.net"})
    runs.topology = replace(runs.topology, source=source)  # as in a ConfigMap, the name alone selects the state
    assert [inspect_in_outage(runs)["nodes"] for _run in range(2)] == [[], []]
    assert queried == []


def test_members_that_another_cluster_file_has_listed_are_not_queried(runs, queried, monkeypatch):
    state = runs.open_state()
    state.pause.cluster.reads_project, state.pause.cluster.label = True, "staging/chat.cluster.yml"
    monkeypatch.setattr(runs, "open_state", lambda: state)
    assert (inspect_in_outage(runs)["nodes"], queried) == ([], [])


@pytest.mark.parametrize(("is_listed_again", "count"), [(False, 0), (True, 3)])
def test_addresses_that_are_older_than_a_day_get_no_password(runs, queried, is_listed_again, count):
    runs.clock.advance(23 * 3600)
    assert len(inspect_in_outage(runs)["nodes"]) == 3
    if is_listed_again:
        runs.inspect(Discovery.complete(NODES).derive(is_generated=True))
    runs.clock.advance(2 * 3600)
    queried.clear()
    assert (len(inspect_in_outage(runs)["nodes"]), bool(queried)) == (count, is_listed_again)


def test_last_members_make_no_state_too_large_for_its_config_map(runs, monkeypatch):
    state, now = runs.open_state().store.state, runs.clock()
    limit = len(encode_state(replace(state, last_members=None), now))
    monkeypatch.setattr(config_map, "_MAX_STATE_BYTES", limit)
    document = config_map._encode_to_fit(state, now)
    assert (len(document), len(decode_state(document, now).polls.lists)) == (limit, 1)
