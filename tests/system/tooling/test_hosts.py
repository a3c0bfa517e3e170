# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of Erlang nodes on separate hosts (network namespaces), each with its own epmd, including a partition."""

from contextlib import ExitStack
from typing import Any

from tests.harness.erlang import beam
from tests.harness.erlang.beam import Beam, is_whole
from tests.harness.erlang.clusters import clear_link_events, heal, lost_links
from tests.harness.erlang.hosts import hosts, network
from tests.harness.waiting import wait_until

# Declare a peer dead after 3 seconds instead of 60, and give up a connect after 2.
SHORT_TIMEOUTS = ("-kernel", "net_ticktime", "3", "-kernel", "net_setuptime", "2")


def test_network_partition_is_healed_once_the_network_is_restored() -> None:
    with network(3, 2) as net, hosts(net, *SHORT_TIMEOUTS) as nodes:
        here, there = nodes[:3], nodes[3:]
        result = net.converge(nodes)
        assert (result["changed"], result["converged"]) == (True, True), result
        assert is_whole(nodes)

        net.cut()
        wait_until(lambda: is_whole(here, steady=False) and is_whole(there, steady=False), 30, "two islands")
        wait_until(lambda: is_whole(here) and is_whole(there), 30, "two steady islands")
        clear_link_events(nodes)
        seen = net.inspect(nodes)
        assert sorted(seen["islands"]) == sorted(sorted(node.name for node in site) for site in (here, there))
        assert (seen["unreachable_nodes"], seen["converged"]) == ({}, False), "the controller still sees all of them"

        tried = net.converge(nodes)
        assert (tried["converged"], len(tried["islands"])) == (False, 2)
        assert lost_links(nodes) == {}, "a failed connect must not affect existing links"

        net.mend()
        result = net.converge(nodes)
        assert (result["changed"], result["converged"]) == (True, True), result
        assert is_whole(nodes)
        assert lost_links(nodes) == {}
        assert net.converge(nodes)["changed"] is False


def test_pruning_an_ipv6_node_keeps_the_other_nodes_connected() -> None:
    with network(3, family=6) as net, hosts(net) as nodes:
        assert all(node.name.startswith("app@fd00:") for node in nodes)
        assert net.converge(nodes)["converged"]
        assert is_whole(nodes)
        clear_link_events(nodes)
        *staying, stray = nodes
        result = net.converge(staying, remove=[stray.name])
        assert ([pruned["node"] for pruned in result["pruned"]], result["converged"]) == ([stray.name], True), result
        assert lost_links(staying, but=[stray]) == {}
        assert is_whole(staying)
        assert not stray.peers()


def test_short_names_work_with_epmd_on_a_custom_port() -> None:
    with beam.epmd() as port, ExitStack() as stack:
        options: dict[str, Any] = {"driver_config": {"epmd_port": port}, "policy": {"scope": ["*@localhost"]}}
        nodes: list[Beam] = [
            stack.enter_context(beam.beam(f"app{n}@localhost", "127.0.0.1", port=None, epmd_port=port, short=True))
            for n in (1, 2, 3)
        ]
        result = heal(nodes, **options)
        assert (result["changed"], result["converged"]) == (True, True), result
        assert is_whole(nodes)
        clear_link_events(nodes)
        *staying, stray = nodes
        result = heal(staying, remove=[stray.name], **options)
        assert ([pruned["node"] for pruned in result["pruned"]], result["converged"]) == ([stray.name], True), result
        assert lost_links(staying, but=[stray]) == {}
        assert not stray.peers()
