# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A lone node opens all its links at once, and a loop links a node soon after its network has healed."""

import asyncio
import json
import threading
from contextlib import ExitStack
from unittest.mock import AsyncMock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.erlang import connector, joins
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.erlang.driver import ErlangDriver
from ansible_collections.selfheal.cluster.plugins.module_utils._loop import path_watch, timing
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.reconciler import Reconciler
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.links import transitive

from tests.harness.certificates import CertificateAuthority
from tests.harness.dns.nameserver import nameserver
from tests.harness.erlang.beam import beams, join, wait_whole
from tests.harness.erlang.clusters import (
    NO_GUESTS,
    SLOW_TICKS,
    connect_from_own_address,
    heal,
    looping,
    lost_links,
    run_once,
    topology,
    with_warnings,
)
from tests.harness.erlang.tls import NodeTls
from tests.harness.firewall import both_ways, dropping
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.long


@pytest.fixture(autouse=True)
def patient_path_test(monkeypatch):
    monkeypatch.setattr(joins, "QUICK_TIMEOUT", 3.0)


def join_without_global(monkeypatch, listed, mesh, memory, before=lambda: None, **options):
    """Converge, and assert that the first step alone links ``mesh``. Meanwhile, ``global`` adds no link."""
    perform, steps = ErlangDriver.perform, []

    async def perform_alone(*arguments):
        monkeypatch.setattr(ErlangDriver, "perform", perform)
        before()
        for node in mesh:
            node.eval("sys:suspend(global_name_server)")
        await perform(*arguments)
        wait_whole(mesh, 20, steady=False)
        steps.append(arguments)
        for node in mesh:
            node.eval("sys:resume(global_name_server)")

    monkeypatch.setattr(ErlangDriver, "perform", perform_alone)
    result = run_once(topology([node.name for node in listed], listed[0].port, **options), memory=str(memory))
    assert (len(steps), result.get("msg"), result["memory"]["holds"]) == (1, None, [])
    wait_whole(mesh)
    assert lost_links(mesh, but=[node for node in listed if node not in mesh]) == {}
    return result


@pytest.mark.parametrize(
    ("new", "kernel"),
    [(1, {}), (3, {}), (2, {"pop": False}), (2, {"arguments": ["-kernel", "dist_auto_connect", "never"]})],
    ids=["one", "several", "no partition prevention", "no auto connect"],
)
def test_lone_nodes_open_all_their_links_in_one_step(new, kernel, monkeypatch, tmp_path):
    with beams(3 + new, **kernel) as nodes:
        assert heal(nodes[new:])["converged"]
        assert join_without_global(monkeypatch, nodes, nodes, tmp_path)["verdict"] == "whole"


def test_lone_node_opens_all_its_links_over_tls(monkeypatch, tmp_path):
    authority = CertificateAuthority(tmp_path)
    tls = {"ca_cert": str(authority.certificate), "client_cert": str(authority.issue("driver"))}
    with beams(4, tls=NodeTls(authority)) as nodes:
        join(nodes[:3])
        join_without_global(monkeypatch, nodes, nodes, tmp_path / "state", driver_config={"tls": tls, "timeout": 20})


@pytest.mark.parametrize("policy", [{"absent_for": "1h"}, {"scope": ["other@*"]}], ids=["draining", "out of scope"])
def test_lone_nodes_also_dial_the_members_that_the_source_has_dropped(policy, monkeypatch, tmp_path):
    with beams(5) as nodes:
        join(nodes[2:])
        join_without_global(monkeypatch, nodes[:3], nodes, tmp_path, policy=policy)


@pytest.mark.isolated
def test_node_that_cannot_reach_a_member_outside_the_scope_stays_out(tmp_path):
    with beams(3) as nodes, beams(1, basename="worker", port=nodes[0].port) as (worker,):
        *mesh, new = nodes
        connect_from_own_address([*nodes, worker])
        join([*mesh, worker])
        wanted = topology([node.name for node in nodes], new.port, {"scope": None})
        with dropping(both_ways(new.address, [worker.address]), verdict="reject with tcp reset"):
            warnings = " ".join(run_once(wanted, memory=str(tmp_path))["warnings"])
        assert (bool(new.peers()), lost_links([*mesh, worker])) == (False, {})
        assert (worker.name in warnings, "stopped responding" in warnings) == (True, False), warnings
        run_once(wanted, memory=str(tmp_path))
        wait_whole([*nodes, worker])


def test_lone_node_does_not_dial_a_member_that_the_same_round_removes():
    with beams(5) as nodes:
        removed, *listed = nodes
        join(nodes[:4])
        assert heal(listed, policy=NO_GUESTS)["verdict"] == "whole"
        assert not removed.ups()


@pytest.mark.isolated
@pytest.mark.parametrize("blocked", ["to one member", "to all members", "from all members"])
def test_path_that_is_open_in_one_direction_is_dialled_in_that_direction(blocked, monkeypatch, tmp_path):
    with beams(4) as nodes:
        new, *mesh = sorted(nodes, key=lambda node: node.name, reverse=blocked == "from all members")
        connect_from_own_address(nodes)
        join(mesh)
        if blocked == "from all members":  # as on a busy machine, the test of the open direction fails too
            monkeypatch.setattr(joins, "QUICK_TIMEOUT", 0.0)
        pairs = [(new.address, one.address) for one in (mesh[-1:] if blocked == "to one member" else mesh)]
        with dropping([pair[::-1] for pair in pairs] if blocked == "from all members" else pairs):
            assert join_without_global(monkeypatch, nodes, nodes, tmp_path)["verdict"] == "whole"


def test_members_dial_a_node_whose_own_attempts_fail(monkeypatch, tmp_path):
    with beams(4) as nodes:
        join(nodes[:3])
        nodes[3].eval("application:set_env(kernel, inet_dist_connect_options, [no_such_option])")
        assert join_without_global(monkeypatch, nodes, nodes, tmp_path)["verdict"] == "whole"


@pytest.mark.isolated
def test_node_that_only_the_members_reach_joins():
    with beams(4) as nodes:
        connect_from_own_address(nodes)
        join(nodes[:3])
        with dropping([("127.0.0.1", nodes[3].address)]):
            assert [one["node"] for one in heal(nodes)["connected"]] == [nodes[3].name]
        wait_whole(nodes)


@pytest.mark.parametrize("in_loop", [False, True], ids=["one run", "loop"])
@pytest.mark.parametrize("beside_another", [False, True], ids=["alone", "beside another join"])
def test_node_that_comes_up_after_the_plan_opens_all_its_links_too(beside_another, in_loop, monkeypatch):
    perform, open_links, dialled = ErlangDriver.perform, connector.open_links, set()

    async def start_node_first(*arguments):
        monkeypatch.setattr(ErlangDriver, "perform", perform)
        late.restart()
        late.wait_ready()
        await asyncio.sleep(1.5 * in_loop)  # the loop's retries reach the node
        await perform(*arguments)
        assert not late.peers()
        is_up.set()

    async def record_links(members, links):
        linked = await open_links(members, links)
        dialled.update(linked)
        return linked

    monkeypatch.setattr(ErlangDriver, "perform", start_node_first)
    monkeypatch.setattr(connector, "open_links", record_links)
    with beams(4) as nodes, ExitStack() as stack:
        *others, late = nodes
        is_up = threading.Event()
        join(nodes[: 3 - beside_another])
        late.kill()
        wanted = topology([node.name for node in nodes], late.port)
        if in_loop:
            stack.enter_context(looping(wanted))
        else:
            result = with_warnings(converge(wanted, False, 1))
            assert (result["verdict"], result["warnings"]) == ("whole", [])
            assert {step["state"] for step in result["steps"]} == {"done"}
        wait_until(is_up.is_set, 60, "the first step")
        wait_until(lambda: dialled >= {(late.name, one.name) for one in others}, 60, "the links of the late node")
        wait_whole(nodes)


@pytest.mark.isolated
def test_member_that_cannot_reach_a_late_node_does_not_cancel_its_other_links(monkeypatch):
    perform = ErlangDriver.perform

    async def start_node_first(*arguments):
        monkeypatch.setattr(ErlangDriver, "perform", perform)
        late.restart()
        late.wait_ready()
        connect_from_own_address([late])
        await perform(*arguments)

    monkeypatch.setattr(ErlangDriver, "perform", start_node_first)
    with beams(3, connect_all=False) as nodes:
        cut_off, other, late = nodes
        connect_from_own_address(nodes)
        join(nodes[:2])
        late.kill()
        with dropping(both_ways(late.address, [cut_off.address]), verdict="reject with tcp reset"):
            heal(nodes)
        assert late.peers() == {other.name}


@pytest.mark.parametrize("stopping", [0, 2])
def test_member_that_stops_after_the_plan_causes_no_failure(stopping, monkeypatch, tmp_path):
    with beams(4) as nodes:
        join(nodes[:3])
        staying = [node for node in nodes if node is not nodes[stopping]]
        result = join_without_global(monkeypatch, nodes, staying, tmp_path, nodes[stopping].kill)
        assert [one["state"] for one in result["steps"] if one["node"] == nodes[3].name] == ["done"]


@pytest.mark.isolated
@pytest.mark.parametrize("sizes", [(3, 2), (1, 1)], ids=["refused by the path test", "no links, so no path test"])
def test_loop_makes_no_round_while_a_partition_lasts_and_one_when_it_ends(sizes, monkeypatch):
    monkeypatch.setattr(timing.Backoff, "pause", lambda _self, _worked, longest: longest)
    monkeypatch.setattr(path_watch, "_INTERVAL", 0.2)
    run, test, calls = Reconciler.converge, ErlangDriver.find_broken_paths, []

    async def count_run(*arguments):
        try:
            return await run(*arguments)
        finally:
            calls.append("run")

    async def count_test(*arguments):
        calls.append("test")
        return await test(*arguments)

    monkeypatch.setattr(Reconciler, "converge", count_run)
    monkeypatch.setattr(ErlangDriver, "find_broken_paths", count_test)
    with beams(sum(sizes)) as nodes, ExitStack() as stack:
        sides = nodes[: sizes[0]], nodes[sizes[0] :]
        connect_from_own_address(nodes)
        for side in sides:
            join(side)
        cut = [pair for one in sides[0] for pair in both_ways(one.address, [other.address for other in sides[1]])]
        wanted = topology([node.name for node in nodes], nodes[0].port)
        with dropping(cut, verdict="reject with tcp reset"):
            stack.enter_context(looping(wanted))
            wait_until(lambda: calls[-12:] == ["test"] * 12, 60, "tests of the path without a run")
        wait_whole(nodes)
        assert lost_links(nodes) == {}


@pytest.mark.parametrize("rejecting", [1, 3])
def test_node_that_members_do_not_allow_gets_in_through_no_other_node(rejecting, monkeypatch):
    monkeypatch.setattr(transitive, "select_youngest", lambda names, _uptimes: names)
    with beams(5) as nodes:
        *allowed, rejected = nodes
        join(nodes[:3])
        names = ["driver@127.0.0.1", *(node.name for node in allowed)]
        options = {"driver_config": {"node_name": names[0]}}
        for member in nodes[:rejecting]:
            member.eval(f"net_kernel:allow({names})")
        heal(nodes, **options)
        wait_whole(allowed)
        assert (rejected.ups(), lost_links(nodes)) == ([], {})


def test_nodes_with_certificates_for_other_hosts_get_no_link(tmp_path):
    authority = CertificateAuthority(tmp_path)
    tls = {
        "ca_cert": str(authority.certificate),
        "client_cert": str(authority.issue("driver")),
        "check_hostname": False,
    }
    with (
        beams(2, tls=NodeTls(authority)) as members,
        beams(2, port=members[0].port, tls=lambda host: NodeTls(authority)(f"not-{host}.test")) as new,
    ):
        join(members)
        assert not heal([*members, *new], driver_config={"tls": tls, "timeout": 20})["changed"]
        assert not any(node.ups() for node in (*members, *new))


def test_listing_of_a_partly_linked_node_starts_a_round_beside_a_silent_member(monkeypatch):
    monkeypatch.setattr(timing.Backoff, "pause", lambda _self, _worked, longest: longest)
    with beams(4, arguments=SLOW_TICKS) as nodes, nameserver() as server:
        *members, silent, new = nodes
        join(nodes[:3])
        silent.freeze()
        config = {"query": "app.example.test", "node_basename": "app", "nameservers": [server.spec]}
        server.set_addresses(config["query"], [node.address for node in members])
        new.connect(members[0])
        with looping(topology([], new.port, strategy="dns", config=config)) as events:
            wait_until(lambda: f"waits for {silent.name}" in str(events), 60, "the end of the first run")
            assert new.peers() == {members[0].name}
            server.set_addresses(config["query"], [node.address for node in (*members, new)])
            wait_until(lambda: members[1].name in new.peers(), 60, "the missing link")


def start_listener(node, module):
    """Start a server that records the number of links at each new link. No package has Horde, so it stands in."""
    forms = (
        f"-module('{module}').",
        "-export([init/1, handle_call/3, handle_info/2]).",
        "init(_) -> net_kernel:monitor_nodes(true), {ok, []}.",
        "handle_call(_, _, Seen) -> {reply, Seen, Seen}.",
        "handle_info(_, Seen) -> {noreply, Seen ++ [length(nodes())]}.",
    )
    parse = "element(2, erl_parse:parse_form(element(2, erl_scan:string(Text))))"
    node.eval(
        f"{{ok, M, C}} = compile:forms([{parse} || Text <- {json.dumps(forms)}]), code:load_binary(M, [], C), "
        "{ok, _} = gen_server:start({local, listener}, M, [], [])"
    )


def seen_by_listener(node):
    return node.eval('lists:flatten(io_lib:format("~w", [gen_server:call(listener, seen, infinity)]))').strip('"')


@pytest.mark.parametrize(("module", "seen"), [("Elixir.Horde.NodeListener", "[2,2]"), ("other", "[1,2]")])
def test_only_hordes_listener_waits_for_the_link_of_a_slow_member(module, seen, monkeypatch):
    monkeypatch.setattr(joins, "_LONGEST_SUSPENSION", 60.0)
    dial = joins._dial

    async def dial_in_turn(members, pairs):
        monkeypatch.setattr(joins, "_dial", dial)
        new.connect(first)
        if module == "other":
            wait_until(lambda: seen_by_listener(new) == "[1]", 20, "the first link")
        return await dial(members, pairs)

    monkeypatch.setattr(joins, "_dial", dial_in_turn)
    with beams(3, connect_all=False) as nodes:
        first, _slow, new = nodes
        join(nodes[:2])
        start_listener(new, module)
        assert heal(nodes)["verdict"] == "whole"
        assert seen_by_listener(new) == seen


def test_hordes_listener_also_waits_if_it_starts_between_two_slow_handshakes(monkeypatch):
    monkeypatch.setattr(joins, "_LONGEST_SUSPENSION", 60.0)
    dial = joins._dial

    async def start_between_dials(members, pairs):
        monkeypatch.setattr(joins, "_dial", dial)
        new.eval("{ok, _} = gen_server:start({local, listener}, 'Elixir.Horde.NodeListener', [], [])")
        state = "{status, _, _, [_, State | _]} = sys:get_status(listener), State"
        wait_until(lambda: new.eval(state) == "suspended", 10, "the suspension")
        new.connect(first)
        return await dial(members, pairs)

    monkeypatch.setattr(joins, "_dial", start_between_dials)
    with beams(3, connect_all=False) as nodes:
        first, _slow, new = nodes
        join(nodes[:2])
        start_listener(new, "Elixir.Horde.NodeListener")
        new.eval("gen_server:stop(listener)")  # a release has loaded the module long before
        assert heal(nodes)["verdict"] == "whole"
        assert seen_by_listener(new) == "[2,2]"


def test_nodes_with_horde_form_their_first_mesh_in_turn(monkeypatch, tmp_path):
    with beams(4) as nodes:
        for node in nodes:
            start_listener(node, "Elixir.Horde.NodeListener")
        assert join_without_global(monkeypatch, nodes, nodes, tmp_path)["verdict"] == "whole"
        assert seen_by_listener(max(nodes, key=lambda node: node.name)) == "[3,3,3]"


@pytest.mark.parametrize("exits", [False, True], ids=["still running", "exits during the join"])
def test_hordes_listener_waits_for_a_stopping_member_while_it_runs(exits, monkeypatch):
    monkeypatch.setattr(joins, "_LONGEST_SUSPENSION", 600.0)
    dial = joins._dial

    async def dial_before_global(members, pairs):
        monkeypatch.setattr(joins, "_dial", dial)
        if exits:
            stopping.kill()
            wait_whole(staying)
        new.eval("sys:suspend(global_name_server)")
        results = await dial(members, pairs)
        assert {peer for _node, peer in results} == new.peers() == {one.name for one in staying}
        await asyncio.sleep(0.5)
        new.eval("sys:resume(global_name_server)")
        return results

    monkeypatch.setattr(joins, "_dial", dial_before_global)
    with beams(4) as nodes:
        *staying, stopping, new = nodes
        join(nodes[:3])
        stopping.eval("erlang:suspend_process(whereis(application_controller)), init:stop()")
        start_listener(new, "Elixir.Horde.NodeListener")
        result = heal([*staying, new], policy={"absent_for": "1h"})
        assert [step["state"] for step in result["steps"]] == ["done"]
        assert seen_by_listener(new) == ("[2,2]" if exits else "[3,3,3]")


def test_hordes_listener_continues_if_the_run_ends_before_its_dials(monkeypatch):
    monkeypatch.setattr(joins, "_LONGEST_SUSPENSION", 1.0)
    monkeypatch.setattr(joins, "_dial", AsyncMock(side_effect=RuntimeError("the run ends")))
    with beams(3) as nodes:
        join(nodes[:2])
        start_listener(nodes[2], "Elixir.Horde.NodeListener")
        with pytest.raises(RuntimeError, match="the run ends"):
            heal(nodes)
        assert (nodes[2].peers(), seen_by_listener(nodes[2])) == (frozenset(), "[]")


def test_hordes_listener_continues_although_calls_to_a_frozen_member_block(monkeypatch):
    async def link_one_and_fill_its_buffer(_members, _pairs):
        new.connect(first)
        first.freeze()
        new.eval(f"spawn(fun() -> [{{nobody, '{first.name}'}} ! <<0:8000000>> || _ <- lists:seq(1, 30)] end)")
        raise RuntimeError("the run ends")

    monkeypatch.setattr(joins, "_dial", link_one_and_fill_its_buffer)
    with beams(3, connect_all=False, arguments=SLOW_TICKS) as nodes:
        first, _other, new = nodes
        join(nodes[:2])
        start_listener(new, "Elixir.Horde.NodeListener")
        with pytest.raises(RuntimeError, match="the run ends"):
            heal(nodes)
        assert seen_by_listener(new) == "[1]"


def test_listener_that_an_operator_has_suspended_stays_suspended():
    with beams(3) as nodes:
        join(nodes[:2])
        start_listener(nodes[2], "Elixir.Horde.NodeListener")
        nodes[2].eval("sys:suspend(listener)")
        assert heal(nodes)["verdict"] == "whole"
        assert nodes[2].eval("{status, _, _, [_, State | _]} = sys:get_status(listener), State") == "suspended"
