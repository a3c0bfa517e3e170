# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A pruned node that reconnects is made to leave once, and each remedy that the run names works."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.loop import run_loop
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.timing import LoopTiming

from tests.harness.erlang.beam import beams, join, wait_whole
from tests.harness.erlang.clusters import (
    MODES,
    NO_GUESTS,
    generated_topology,
    heal,
    keep_reconnecting,
    lost_links,
    run_once,
    topology,
)
from tests.harness.firewall import dropping
from tests.harness.simulation.runs import refusals

pytestmark = pytest.mark.long


def run(nodes, memory, inspects=False, **options):
    result = run_once(generated_topology(memory, nodes, **options), memory=str(memory), inspects=inspects)
    assert (result.get("msg"), result["memory"]["holds"]) == (None, [])
    return result


def events(result, node):
    return [one["event"] for one in result["events"] if one["node"] == node.name and "id" not in one]


@pytest.fixture
def nodes(tmp_path):
    """Yield a mesh whose last node was pruned and has reconnected."""
    with beams(4) as started:
        run(started, tmp_path)
        assert events(run(started[:3], tmp_path), started[3]) == ["left"]
        join(started)
        yield started


@pytest.mark.parametrize("mode", MODES)
def test_loop_disconnects_the_node_once_and_names_the_remedies(mode):
    with beams(4, **MODES[mode]) as nodes:
        *staying, stray = nodes
        heal(nodes)
        keep_reconnecting(stray, staying[0])
        emitted = []
        wanted = topology([node.name for node in staying], stray.port, NO_GUESTS)
        result = run_loop(wanted, 5, False, LoopTiming(duration=15, interval=1), emitted.append).values
        assert staying[0].downs() == [stray.name]
        assert (result["verdict"], refusals(result)) == ("not_whole", {stray.name: "reconnects"})
        assert result["changed"]
        assert events(result, stray).count("prune_refused") == 1
        (advice,) = (one["reason"] for one in emitted if "policy.fence" in one["reason"])
        assert stray.name in advice
        assert lost_links(staying, but=[stray]) == {}


def test_later_runs_report_the_node_at_once_and_leave_it_alone(nodes, tmp_path):
    *staying, stray = nodes
    for policy in ({}, {"absent_for": 300}):
        result = run(staying, tmp_path, policy=policy)
        assert (result["verdict"], result["changed"]) == ("not_whole", False)
        assert refusals(result) == {stray.name: "reconnects"}
    assert staying[0].downs() == []


@pytest.mark.parametrize("remedy", ["stop", "list", "protect"])
def test_remedy_makes_the_cluster_whole_without_a_step(nodes, tmp_path, remedy):
    *staying, stray = nodes
    if remedy == "stop":
        stray.kill()
        wait_whole(staying)
    policy = {"protect": [stray.name]} if remedy == "protect" else {}
    result = run(nodes if remedy == "list" else staying, tmp_path, policy=policy)
    assert (result["verdict"], result["changed"], result["warnings"]) == ("whole", False, [])


@pytest.mark.parametrize("cause", ["restart", "name", "fence"])
def test_node_is_disconnected_once_more_after_a_restart_or_a_decision(nodes, tmp_path, cause):
    *staying, stray = nodes
    if cause == "restart":
        stray.restart()
        stray.wait_ready()
        join(nodes)
    policy, named = {"fence": cause == "fence"}, {"remove": [stray.name]} if cause == "name" else {}
    result = run(staying, tmp_path, policy=policy, **named)
    assert (result["verdict"], events(result, stray)) == ("whole", ["came_back"])

    stray.eval("[erlang:set_cookie(N, C) || {N, C} <- persistent_term:get(selfheal_cluster_fence, [])], ok")
    join(nodes)
    assert refusals(run(staying, tmp_path, policy=policy)) == {stray.name: "reconnects"}


def test_forced_leave_that_was_undone_counts_towards_max_prune(tmp_path):
    with beams(4) as nodes:
        run(nodes, tmp_path)
        keep_reconnecting(nodes[3], nodes[0])
        run(nodes[:3], tmp_path, policy={"max_prune": 1})
        assert refusals(run(nodes[:2], tmp_path, policy={"max_prune": 1}))[nodes[2].name] == "max_prune"


def test_node_is_removed_by_name_after_a_disconnect_function_without_effect(tmp_path):
    with beams(3) as nodes:
        join(nodes)
        result = run(nodes[:2], tmp_path, policy={"prune_live": True}, disconnect=["erlang", "is_atom", []])
        assert "If your disconnect call had no effect" in result["refusal_causes"][0]["detail"]
        assert events(run(nodes[:2], tmp_path, remove=[nodes[2].name]), nodes[2]) == ["left"]


def load_horde(node):
    """No package has Horde, so an empty module with its name stands in for it."""
    node.eval(
        "{ok, M, Code} = compile:forms([{attribute, 1, module, 'Elixir.Horde.Registry'}]), "
        'code:load_binary(M, "", Code)'
    )


@pytest.mark.isolated
@pytest.mark.parametrize("has_horde", [True, False])
def test_node_that_only_its_peers_reach_is_assumed_to_run_horde_if_they_do(tmp_path, has_horde):
    with beams(3, pop=False) as nodes:
        for node in nodes:
            own = f"[{{ip, {{{node.address.replace('.', ',')}}}}}]"
            node.eval(f"application:set_env(kernel, inet_dist_connect_options, {own})")
            if has_horde:
                load_horde(node)
        join(nodes)
        run(nodes, tmp_path, inspects=True)
        with dropping([("127.0.0.1", nodes[2].address)]):
            result = run(nodes[:2], tmp_path, driver_config={"timeout": 2})
        assert (bool(result["pruned"]), "reconnects" in refusals(result).values()) == (not has_horde, has_horde)


def test_node_with_horde_stays_unless_the_policy_asks_for_its_removal(tmp_path):
    with beams(3) as nodes:
        run(nodes, tmp_path)
        load_horde(nodes[2])
        assert run(nodes[:2], tmp_path, policy={"absent_for": 300})["verdict"] == "changing"
        result = run(nodes[:2], tmp_path)
        assert (refusals(result), lost_links(nodes)) == ({nodes[2].name: "reconnects"}, {})
        assert run(nodes[:2], tmp_path, policy={"prune_live": True})["pruned"]
        join(nodes)
        assert "fence" not in " ".join(run(nodes[:2], tmp_path)["warnings"])
