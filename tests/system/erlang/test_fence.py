# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of ``policy.fence`` on real Erlang nodes that keep reconnecting by themselves."""

import asyncio
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.forms import (
    EMPTY,
    erlang_atom,
    erlang_match,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.erlang import fence as _erlang_fence
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.erlang.members import ErlangMembers
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.calls import RemoteCall
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.connection import NodeConnection
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError

from tests.harness.erlang.beam import COOKIE, Beam, beams, is_whole, join, wait_whole
from tests.harness.erlang.clusters import MODES, heal, join_by_one_link, keep_reconnecting, lost_links
from tests.harness.findings import templates_in, why_unreachable

FENCE = {"fence": True, "prune_live": True}

pytestmark = pytest.mark.long


@pytest.mark.parametrize("mode", MODES)
def test_fenced_node_cannot_reconnect_until_it_is_desired_again(mode: str) -> None:
    with beams(4, **MODES[mode]) as nodes:
        assert heal(nodes)["converged"]
        for node in nodes:
            node.forget()
        *staying, stray = nodes
        keep_reconnecting(stray, staying[0])

        predicted = heal(staying, policy=FENCE, check=True)
        assert stray.peers()
        assert stray.eval("erlang:get_cookie()") == f"'{COOKIE}'"
        result = heal(staying, policy=FENCE)
        assert (result["changed"], result["converged"]) == (True, True), result["warnings"]
        assert predicted["pruned"] == result["pruned"]
        assert not stray.peers()
        assert lost_links(staying, but=[stray]) == {}
        assert is_whole(staying)
        assert stray.eval("erlang:get_cookie()") != f"'{COOKIE}'"
        assert heal(staying, policy=FENCE)["changed"] is False

        result = heal(nodes, policy=FENCE)
        assert (result["changed"], result["converged"]) == (True, True), result["warnings"]
        wait_whole(nodes)
        assert lost_links(staying, but=[stray]) == {}
        cookies = stray.names("[erlang:get_cookie(Node) || Node <- [node() | nodes(known)]]")
        assert cookies == {COOKIE}
        assert heal(nodes, policy=FENCE)["changed"] is False


def test_fenced_node_stays_unreachable_in_a_run_with_fencing_disabled() -> None:
    with beams(3) as nodes:
        join(nodes)
        *staying, stray = nodes
        assert heal(staying, policy=FENCE)["converged"]
        result = heal(nodes)
        assert not result["converged"]
        assert why_unreachable(result, stray.name)["code"] == "login_failed"
        assert lost_links(staying, but=[stray]) == {}


def test_foreign_node_with_another_cookie_is_not_treated_as_fenced() -> None:
    with beams(2) as nodes, beams(1, cookie="another-cookie", port=nodes[0].port) as foreign_nodes:
        result = heal([*nodes, *foreign_nodes], policy=FENCE)
        assert why_unreachable(result, foreign_nodes[0].name)["code"] == "login_failed"
        assert is_whole(nodes)


def test_two_fenced_nodes_are_unfenced_in_one_run() -> None:
    with beams(5) as nodes:
        join(nodes)
        *staying, one, other = nodes
        assert heal(staying, policy={"max_prune": "2", **FENCE})["converged"]
        assert not one.peers()
        assert not other.peers()
        assert heal(nodes, policy=FENCE)["converged"]
        assert is_whole(nodes)
        assert lost_links(staying, but=[one, other]) == {}


def test_fencing_is_rolled_back_if_not_all_cookies_could_be_changed(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make the fence's final check fail, as if one peer had kept the old cookie."""
    failing_fence = replaced(
        _erlang_fence._FENCE,
        erlang_match(EMPTY, _erlang_fence._PEERS_WITH_OLD_COOKIE),
        erlang_match(EMPTY, erlang_atom("one")),
    )
    monkeypatch.setattr(_erlang_fence, "_FENCE", failing_fence)
    with beams(3) as nodes:
        join(nodes)
        *staying, stray = nodes
        result = heal(staying, policy=FENCE)
        assert result["pruned"] == []
        assert "links.not_fenced" in templates_in(result)
        assert is_whole(nodes)
        assert lost_links(nodes) == {}
        assert stray.names("[erlang:get_cookie(Node) || Node <- [node() | nodes(known)]]") == {COOKIE}


def replaced(form: Any, old: Any, new: Any) -> Any:
    if form == old:
        return new
    if isinstance(form, tuple):
        return tuple(replaced(part, old, new) for part in form)
    return [replaced(part, old, new) for part in form] if isinstance(form, list) else form


def test_fence_option_cannot_be_combined_with_a_custom_disconnect_function() -> None:
    with pytest.raises(OptionError, match=r"policy\.fence"):
        heal(["app@127.0.0.1"], 9100, policy=FENCE, disconnect=["net_kernel", "disconnect", []])


def test_node_that_was_fenced_twice_can_be_unfenced() -> None:
    """This happens with two concurrent controllers, or when a killed run is repeated."""
    with beams(3) as nodes:
        join(nodes)
        *staying, stray = nodes
        assert heal(staying, policy=FENCE)["converged"]
        fence = _erlang_fence.Fence(COOKIE)
        again = fence.build_leave_call(stray.name, [*(node.name for node in staying), "app@127.0.0.99"])
        call_on(stray, fence.derive_fenced_cookie(stray.name), again)
        assert heal(nodes, policy=FENCE)["converged"]
        wait_whole(nodes)
        assert stray.names("[erlang:get_cookie(Node) || Node <- ['app@127.0.0.99', node() | nodes(known)]]") == {COOKIE}
        assert lost_links(staying, but=[stray]) == {}


def test_connect_is_retried_if_it_fails_right_after_unfencing(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """A handshake that the node began with the fence's cookie can make our connect fail (about one run in sixty)."""
    refused: list[str] = []
    real = ErlangMembers.call_member

    async def call(members: ErlangMembers, name: str, call: RemoteCall, extra: float = 0.0) -> Any:
        if not refused and call.text.startswith("lists:map"):
            refused.append(call.text)
            return ["false"]
        return await real(members, name, call, extra)

    with beams(3) as nodes:
        join(nodes)
        *staying, stray = nodes
        assert heal(staying, policy=FENCE)["converged"]
        join_by_one_link(monkeypatch)
        monkeypatch.setattr(ErlangMembers, "call_member", call)
        result = heal(nodes, policy=FENCE)
        assert refused
        assert (result["changed"], result["converged"]) == (True, True), result["warnings"]
        assert is_whole(nodes)
        assert lost_links(staying, but=[stray]) == {}


def test_unfencing_restores_a_per_peer_cookie() -> None:
    with beams(3) as nodes:
        join(nodes)
        *staying, stray = nodes
        # Erlang lists a node in nodes(known) only after a connection attempt.
        stray.eval("erlang:set_cookie('elsewhere@127.0.0.99', 'for-elsewhere')")
        assert stray.eval("net_kernel:connect_node('elsewhere@127.0.0.99')") == "false"
        assert heal(staying, policy=FENCE)["converged"]
        assert stray.eval("erlang:get_cookie('elsewhere@127.0.0.99') =:= erlang:get_cookie()") == "true"
        assert heal(nodes, policy=FENCE)["converged"]
        assert stray.eval("erlang:get_cookie('elsewhere@127.0.0.99')") == "'for-elsewhere'"
        # Other peers get no per-peer cookie, so that the cluster's cookie can still be rotated.
        stray.eval("erlang:set_cookie(node(), 'rotated')")
        assert stray.eval(f"erlang:get_cookie('{staying[0].name}')") == "rotated"


def test_node_is_fenced_and_disconnected_on_otp_older_than_25_1(monkeypatch: pytest.MonkeyPatch) -> None:
    missing = replaced(_erlang_fence._FENCE, erlang_atom("disconnect"), erlang_atom("not_there_yet"))
    monkeypatch.setattr(_erlang_fence, "_FENCE", missing)
    with beams(3) as nodes:
        join(nodes)
        *staying, stray = nodes
        assert heal(staying, policy=FENCE)["converged"]
        assert not stray.peers()
        assert heal(nodes, policy=FENCE)["converged"]
        assert lost_links(staying, but=[stray]) == {}


def test_a_frozen_node_is_neither_fenced_nor_pruned() -> None:
    with beams(3, pop=False) as nodes:
        join(nodes)
        *staying, stray = nodes
        stray.freeze()
        result = heal(staying, policy=FENCE, driver_config={"timeout": 3})
        stray.thaw()
        assert [(refused["node"], refused["reason"]) for refused in result["refused"]] == [(stray.name, "no_answer")]
        wait_whole(nodes)
        assert lost_links(nodes) == {}


def call_on(node: Beam, cookie: str, call: RemoteCall) -> None:
    async def main() -> None:
        connection = await NodeConnection.open(node.name, node.address, cookie=cookie, port=node.port, timeout=5)
        await connection.call_all([call], 5)
        connection.close()

    asyncio.run(main())
