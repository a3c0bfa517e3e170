# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of converging real Erlang nodes, with each combination of kernel settings."""

import re
import socket
from collections.abc import Iterator, Sequence
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.erlang import pruner
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist import handshake
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.calls import RemoteCall
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundError
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import inspect_cluster

from tests.harness.clock import within
from tests.harness.erlang.beam import Beam, beams, is_whole, join, wait_whole
from tests.harness.erlang.clusters import (
    MODES,
    NO_GUESTS,
    clear_link_events,
    heal,
    heal_after_deleting,
    keep_reconnecting,
    lost_links,
    run_once,
    topology,
)
from tests.harness.findings import templates_in, why_unreachable
from tests.harness.loopback import loopback_addresses
from tests.harness.waiting import wait_until


@pytest.fixture(params=MODES)
def five_nodes(request: pytest.FixtureRequest) -> Iterator[list[Beam]]:
    with beams(5, **MODES[request.param]) as nodes:
        yield nodes


def assert_whole(nodes: Sequence[Beam]) -> None:
    """Assert a full mesh, and wait for ``global``. A run waits for it only with ``prevent_overlapping_partitions``."""
    assert is_whole(nodes, steady=nodes[0].pop)
    wait_whole(nodes)


def test_isolated_nodes_form_a_mesh_and_pruning_one_keeps_the_others_connected(five_nodes: list[Beam]) -> None:
    result = heal(five_nodes)
    assert (result["changed"], result["converged"]) == (True, True)
    assert_whole(five_nodes)
    assert result["islands"] == [sorted(node.name for node in five_nodes)]
    assert heal(five_nodes)["changed"] is False

    clear_link_events(five_nodes)
    *staying, stray = five_nodes
    predicted = heal(staying, policy=NO_GUESTS, check=True)
    assert is_whole(five_nodes), "check mode changes nothing"
    result = heal_after_deleting([stray], staying)
    assert (result["changed"], result["converged"], result["refused"]) == (True, True, [])
    assert predicted["pruned"] == result["pruned"]
    assert {pruned["node"] for pruned in result["pruned"]} == {stray.name}
    assert lost_links(staying, but=[stray]) == {}
    assert is_whole(staying)
    assert not stray.peers()
    assert heal(staying)["changed"] is False


def test_check_mode_predicts_the_new_links(five_nodes: list[Beam]) -> None:
    predicted = heal(five_nodes, check=True)
    assert all(not node.peers() for node in five_nodes)
    result = heal(five_nodes)
    assert predicted["connected"] == result["connected"]
    assert predicted["diff"]["after"] == result["diff"]["after"]


def test_one_node_is_pruned_and_another_is_connected_in_the_same_round(five_nodes: list[Beam]) -> None:
    *old, newcomer = five_nodes
    assert heal(old)["converged"]
    assert_whole(old)
    clear_link_events(old)
    stray, *staying = old
    wanted = [*staying, newcomer]
    result = heal(wanted, policy={"max_prune": "1", **NO_GUESTS})
    assert result["converged"]
    assert result["rounds"] == 1
    assert_whole(wanted)
    assert lost_links(staying, but=[stray]) == {}
    assert {event["event"]: event["node"] for event in result["events"]} == {
        "left": stray.name,
        "member_left": stray.name,
        "joined": newcomer.name,
        "member_joined": newcomer.name,
        "verdict_changed": None,
    }


@pytest.mark.long
@pytest.mark.parametrize(
    "tries",
    [
        5,
        20,
    ],
)
def test_pruning_one_of_twenty_live_nodes_keeps_all_other_links(capsys: pytest.CaptureFixture[str], tries: int) -> None:
    costs = {}
    with beams(20) as nodes:
        join(nodes)
        for number in range(tries):
            stray = nodes[number]
            staying = [node for node in nodes if node is not stray]
            assert heal(staying, policy=NO_GUESTS)["converged"]
            found = [lost_links(staying, but=[stray]), is_whole(staying), stray.peers()]
            assert heal(nodes)["converged"]
            found.append(lost_links(staying, but=[stray]))
            if found != [{}, True, frozenset(), {}]:
                costs[number] = found
            clear_link_events(nodes)
    with capsys.disabled():
        clean = tries - len(costs)
        print(f"\npruned 1 of 20 live nodes {tries} times: {clean} times without one nodedown among the other 19")
    assert costs == {}, "per attempt: lost links, rest is whole, peers of the pruned node, links lost in the rejoin"


@pytest.mark.long
def test_several_live_nodes_are_pruned_at_once() -> None:
    with beams(12) as nodes:
        join(nodes)
        strays, staying = nodes[:3], nodes[3:]
        result = heal_after_deleting(strays, staying)
        assert {pruned["node"] for pruned in result["pruned"]} == {stray.name for stray in strays}
        assert lost_links(staying, but=strays) == {}
        assert is_whole(staying)


@pytest.mark.parametrize(
    "sizes",
    [
        pytest.param((12, 8), marks=pytest.mark.long),
        (6, 5, 1),
    ],
)
def test_split_cluster_is_healed_without_losing_a_link(sizes: Sequence[int]) -> None:
    with beams(sum(sizes)) as nodes:
        rest = list(nodes)
        for size in sizes:
            join(rest[:size])
            rest = rest[size:]
        seen = inspect_cluster(topology([n.name for n in nodes], nodes[0].port)).values
        assert [len(island) for island in seen["islands"]] == list(sizes)
        result = heal(nodes)
        assert result["converged"]
        assert len(result["connected"]) == len(sizes) - 1
        assert lost_links(nodes) == {}
        assert is_whole(nodes)


@pytest.fixture
def incomplete_mesh() -> Iterator[list[Beam]]:
    """Six nodes, two of which reject each other's cookie, so that the mesh is connected but incomplete."""
    with beams(6) as nodes:
        one, other = nodes[3:5]
        one.eval(f"erlang:set_cookie('{other.name}', other)")
        nodes[0].connect(*nodes[1:])
        wait_until(lambda: any(node.peers() for node in nodes[1:]), 30, "the first links")
        yield nodes


def test_incomplete_mesh_is_repaired_by_making_members_leave_and_rejoin(incomplete_mesh: list[Beam]) -> None:
    one, other = incomplete_mesh[3:5]
    one.eval(f"erlang:set_cookie('{other.name}', erlang:get_cookie())")
    bystanders = [node for node in incomplete_mesh if node not in (one, other)]
    wait_until(lambda: is_whole(bystanders, steady=False) or len(incomplete_mesh[0].peers()) >= 3, 20, "the bystanders")
    result = heal(incomplete_mesh)
    assert result["converged"]
    assert is_whole(incomplete_mesh)


@pytest.mark.long
def test_members_that_reject_each_other_are_reported_and_not_rejoined_repeatedly(incomplete_mesh: list[Beam]) -> None:
    result = heal(incomplete_mesh)
    assert not result["converged"]
    ups = [node.ups().count(peer.name) for node in incomplete_mesh for peer in incomplete_mesh]
    assert max(ups) <= 10, "at most two in each of five rounds: the driver's connect and the mesh's own"
    assert any(not heal(incomplete_mesh)["changed"] for _later in range(6))
    clear_link_events(incomplete_mesh)
    for _later in range(2):
        result = heal(incomplete_mesh)
        assert (result["changed"], result["converged"]) == (False, False)
        assert {refused["reason"] for refused in result["refused"]} & {"no_path", "unsteady"}
    assert lost_links(incomplete_mesh) == {}


@pytest.mark.long
def test_node_is_pruned_safely_on_otp_older_than_25_1(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pruner, "_LEAVE", RemoteCall("global", "not_there_yet", []))
    with beams(6) as nodes:
        join(nodes)
        *staying, stray = nodes
        assert heal(staying, policy=NO_GUESTS)["converged"]
        assert lost_links(staying, but=[stray]) == {}
        assert is_whole(staying)
        assert not stray.peers()
        assert heal(nodes)["converged"], "global was resumed"


def test_frozen_undesired_node_is_not_pruned() -> None:
    with beams(4) as nodes:
        join(nodes)
        *staying, stray = nodes
        stray.freeze()
        result = heal(staying, policy=NO_GUESTS, driver_config={"timeout": 3})
        assert result["refused"] == [{"node": stray.name, "action": "prune", "operation": None, "reason": "no_answer"}]
        assert (result["changed"], result["converged"]) == (False, False)
        assert any(one["code"] == "no_answer" and stray.name in one["nodes"] for one in result["findings"])
        stray.thaw()
        assert lost_links(nodes) == {}


@pytest.mark.long
def test_a_frozen_member_is_kept_as_long_as_discovery_lists_it() -> None:
    with beams(4) as nodes:
        join(nodes)
        nodes[3].freeze()
        result = heal(nodes, driver_config={"timeout": 3})
        assert (result["changed"], result["converged"]) == (False, False)
        assert list(result["unreachable_nodes"]) == [nodes[3].name]
        with pytest.raises(RoundError, match="on_unreachable"):
            heal(nodes, driver_config={"timeout": 3}, policy={"on_unreachable": "fail"})
        nodes[3].thaw()
        assert lost_links(nodes) == {}


@pytest.mark.long
def test_pruned_node_that_keeps_reconnecting_is_reported_after_one_round() -> None:
    with beams(4) as nodes:
        join(nodes)
        *staying, stray = nodes
        keep_reconnecting(stray, staying[0])
        result = heal(staying, policy=NO_GUESTS)
        assert not result["converged"]
        assert result["rounds"] == 1
        assert any("reconnected by itself" in warning for warning in result["warnings"])
        assert lost_links(staying, but=[stray]) == {}


@pytest.mark.long
def test_unresponsive_nodes_time_out_in_parallel_and_the_others_converge() -> None:
    with beams(4) as nodes:
        holes = [socket.create_server((address, nodes[0].port)) for address in loopback_addresses(10)]
        try:
            names = [f"app@{hole.getsockname()[0]}" for hole in holes]
            with within(6, work=1.5):
                result = heal([*nodes, *names], driver_config={"timeout": 6})
        finally:
            for hole in holes:
                hole.close()
        assert is_whole(nodes)
        assert sorted(result["unreachable_nodes"]) == sorted(names)
        assert {refused["reason"] for refused in result["refused"]} == {"no_answer"}


def test_failed_connect_to_a_dead_member_is_reported_with_its_cause() -> None:
    with beams(3) as nodes:
        nodes[2].kill()
        result = heal(nodes)
        assert is_whole(nodes[:2])
        assert not result["converged"]
        events = {event["event"]: event for event in result["events"]}
        assert events.keys() == {"connect_failed", "joined", "member_joined", "verdict_changed"}
        assert "links.unreachable_from_both" in templates_in(result)
        assert why_unreachable(result, nodes[2].name)["code"] == "port_closed"


def test_wrong_cookie_is_reported_for_each_member() -> None:
    with beams(2) as nodes, beams(1, cookie="another-cookie") as foreign_nodes:
        with pytest.raises(RoundError) as caught:
            heal(nodes, driver_config={"cookie": "wrong-cookie"})
        both = ", ".join(node.name for node in nodes)
        assert f"{both} rejected the cookie" in str(caught.value)
        (finding,) = caught.value.result["findings"]
        assert (finding["code"], finding["nodes"]) == ("login_failed", [node.name for node in nodes])
        assert "wrong-cookie" not in str(caught.value)
        assert caught.value.result["changed"] is False
        foreign_node = foreign_nodes[0]
        result = heal([nodes[0].name, nodes[1].name, foreign_node.name], nodes[0].port)
        assert is_whole(nodes)
        assert list(result["unreachable_nodes"]) == [foreign_node.name]


def test_no_node_is_pruned_if_the_plan_exceeds_max_prune() -> None:
    with beams(5) as nodes:
        join(nodes)
        result = heal_after_deleting(nodes[:2], nodes[2:])
        assert {refused["reason"] for refused in result["refused"]} == {"max_prune"}
        assert result["changed"] is False
        assert is_whole(nodes)
        assert lost_links(nodes) == {}


@pytest.mark.long
def test_prune_with_libcluster_default_functions_keeps_other_nodes_connected() -> None:
    with beams(4) as nodes:
        join(nodes)
        *staying, stray = nodes
        result = heal_after_deleting(
            [stray],
            staying,
            connect=["net_kernel", "connect_node", []],
            disconnect=["erlang", "disconnect_node", []],
            list_nodes=["erlang", "nodes", ["connected"]],
        )
        assert result["pruned"] == [{"observer": stray.name, "node": stray.name}]
        assert lost_links(staying, but=[stray]) == {}


@pytest.mark.long
def test_custom_connect_and_disconnect_functions_are_called_per_pair_of_nodes() -> None:
    with beams(3) as nodes:
        custom: dict[str, Any] = {
            "connect": ["net_kernel", "hidden_connect_node", []],
            "list_nodes": ["erlang", "nodes", ["hidden"]],
            "disconnect": ["net_kernel", "disconnect", []],
        }
        result = heal(nodes, **custom)
        assert len(result["connected"]) == 3
        assert result["converged"]
        assert all(not node.peers() for node in nodes), "no visible link"
        assert heal(nodes, **custom)["changed"] is False
        result = heal_after_deleting(nodes[2:], nodes[:2], **custom)
        assert [(refused["node"], refused["reason"]) for refused in result["refused"]] == [
            (nodes[2].name, "prune_live")
        ]
        result = heal(nodes[:2], policy={"prune_live": True}, **custom)
        assert result["converged"]
        assert {pruned["node"] for pruned in result["pruned"]} == {nodes[2].name}


_ERASING_JOIN = """
    Forms = fun(Text) -> {ok, Tokens, _} = erl_scan:string(Text), {ok, Form} = erl_parse:parse_form(Tokens), Form end,
    {ok, chat, Code} = compile:forms(lists:map(Forms, [
        "-module(chat).",
        "-export([add/1, join/1]).",
        "add(New) -> rpc:call(New, chat, join, [node()]).",
        "join(Member) -> persistent_term:erase(data), net_kernel:connect_node(Member)."
    ])),
    code:load_binary(chat, "chat", Code)
"""


@pytest.mark.long
@pytest.mark.parametrize("members", [[1], [1, 3]], ids=["one member", "two members"])
def test_wrapper_that_the_manual_advises_erases_no_member(members) -> None:
    with beams(4, connect_all=False) as nodes:
        old = [nodes[index] for index in members]
        wait_until(lambda: int(old[0].eval("element(1, statistics(wall_clock))")) > 2000, 10, "an uptime")
        for node in nodes:
            if node not in old:
                node.restart()
            node.eval(" ".join(_ERASING_JOIN.split()))
            node.eval("persistent_term:put(data, kept)")
        old[0].connect(*old[1:])
        assert heal(nodes, connect=["chat", "add", []])["converged"]
        assert [node for node in nodes if node.eval("persistent_term:get(data, lost)") == "kept"] == old


@pytest.mark.parametrize("trouble", ["unreachable", "restarted"])
def test_wrapper_erases_no_member_that_the_state_knows(tmp_path, trouble) -> None:
    with beams(2, connect_all=False) as (member, new):

        def run(*listed):
            return run_once(topology(listed, new.port, connect=["chat", "add", []]), memory=str(tmp_path))

        run(member.name)
        wait_until(lambda: int(new.eval("element(1, statistics(wall_clock))")) > 2000, 10, "an uptime")
        member.restart()
        for node in (member, new):
            node.eval(" ".join(_ERASING_JOIN.split()))
            node.eval("persistent_term:put(data, kept)")
        elsewhere = {"name": member.name, "address": loopback_addresses(1)[0]}
        result = run(elsewhere if trouble == "unreachable" else member.name, new.name)
        assert (result["changed"], member.eval("persistent_term:get(data, lost)")) == (trouble == "restarted", "kept")


def test_missing_custom_function_is_reported_with_name_and_arity() -> None:
    with beams(2) as nodes:
        result = heal(nodes, connect=["chat", "join", ["a"]])
        observers = "|".join(re.escape(node.name) for node in nodes)
        expected = rf"({observers}) has no function chat:join/2 \(option `connect`\)"
        assert any(re.search(expected, warning) for warning in result["warnings"])
        expected = f"{nodes[0].name} has no function chat:members/0 (option `list_nodes`)"
        with pytest.raises(RoundError, match=re.escape(expected)):
            heal(nodes, list_nodes=["chat", "members", []])


def test_custom_function_that_fails_internally_is_not_reported_as_missing() -> None:
    with beams(2) as nodes:
        result = heal(nodes, connect=["erlang", "apply", ["chat", "join"]])
        assert not any("has no function" in warning for warning in result["warnings"])


@pytest.mark.long
def test_repeated_runs_add_no_atoms_but_the_drivers_names(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(handshake, "_OWN_NAMES", 5)
    with beams(2) as nodes:

        def atoms() -> int:
            for _time in range(10):
                heal(nodes)
            return int(nodes[0].eval("erlang:system_info(atom_count)"))

        atoms()  # the first runs make the node load code
        before = atoms()
        assert atoms() - before < 5


@pytest.mark.long
def test_hidden_and_visible_nodes_form_a_full_mesh_that_a_second_run_keeps() -> None:
    with beams(2) as visible, beams(2, port=visible[0].port, arguments=["-hidden"]) as hidden:
        nodes = [*visible, *hidden]
        result = heal(nodes)
        assert (result["changed"], result["converged"]) == (True, True)
        assert all(len(node.names("nodes(connected)") & {other.name for other in nodes}) == 3 for node in nodes)
        clear_link_events(nodes)
        result = heal(nodes)
        assert (result["changed"], result["converged"]) == (False, True)
        assert lost_links(nodes) == {}


def test_member_that_is_discovered_under_another_name_is_not_pruned() -> None:
    with beams(3) as nodes:
        join(nodes)
        *staying, misnamed = nodes
        other_name = f"app@{misnamed.address.replace('127.', '127.0', 1)}"
        wanted: list[Any] = [{"name": other_name, "address": misnamed.address}, *(node.name for node in staying)]
        result = heal(wanted, nodes[0].port, policy=NO_GUESTS)
        assert {refused["reason"] for refused in result["refused"] if refused["node"] == misnamed.name} == {
            "other_name"
        }
        assert result["pruned"] == []
        assert lost_links(nodes) == {}


@pytest.mark.long
def test_prune_is_not_reported_as_done_if_no_member_can_confirm_it(monkeypatch: pytest.MonkeyPatch) -> None:
    with beams(3) as nodes:
        join(nodes)
        *staying, stray = nodes

        async def freeze_all(_pruner: pruner.ErlangPruner, _name: str) -> None:
            for node in nodes:
                node.freeze()

        monkeypatch.setattr(pruner.ErlangPruner, "disconnect_from_all_peers", freeze_all)
        result = heal(staying, policy=NO_GUESTS, driver_config={"timeout": 3})
        for node in nodes:
            node.thaw()
        assert (result["changed"], result["pruned"]) == (False, [])
        assert stray.name in " ".join(result["warnings"])
