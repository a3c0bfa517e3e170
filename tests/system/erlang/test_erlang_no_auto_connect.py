# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests with Erlang nodes that do not reconnect automatically (``dist_auto_connect`` is ``once`` or ``never``)."""

from collections.abc import Iterator, Sequence

import pytest

from tests.harness.erlang.beam import Beam, beams, is_whole, wait_whole
from tests.harness.erlang.clusters import clear_link_events, heal, heal_after_deleting, lost_links
from tests.harness.waiting import wait_until


@pytest.fixture(params=["once", "never"])
def six_nodes(request: pytest.FixtureRequest) -> Iterator[list[Beam]]:
    """Six fully connected nodes that will not reconnect lost links by themselves."""
    with beams(6, arguments=["-kernel", "dist_auto_connect", request.param]) as nodes:
        assert heal(nodes)["converged"]
        assert is_whole(nodes)
        yield nodes


def _isolate_all(nodes: Sequence[Beam]) -> None:
    for node in nodes:
        node.eval("global:disconnect()")
    wait_until(lambda: not any(node.peers() for node in nodes), 30, "all to be alone")


@pytest.mark.long
def test_split_is_healed_without_losing_a_link_when_auto_connect_is_off(six_nodes: list[Beam]) -> None:
    _isolate_all(six_nodes)
    for half in (six_nodes[:3], six_nodes[3:]):
        assert heal(half)["converged"]
        assert is_whole(half)
    clear_link_events(six_nodes)
    result = heal(six_nodes)
    assert lost_links(six_nodes) == {}
    assert is_whole(six_nodes)
    assert (result["converged"], len(result["connected"])) == (True, 9)
    assert heal(six_nodes)["changed"] is False


@pytest.mark.long
@pytest.mark.parametrize("auto_connect", ["once", "never"])
def test_single_missing_link_is_restored(auto_connect: str) -> None:
    """Cut one link of a synchronised mesh, which stays cut only without ``prevent_overlapping_partitions``.

    Building the mesh without that link instead can leave ``global`` unsynchronised forever (OTP 25).
    """
    with beams(6, pop=False, arguments=["-kernel", "dist_auto_connect", auto_connect]) as six_nodes:
        assert heal(six_nodes)["converged"]
        wait_whole(six_nodes)
        one, other = six_nodes[1:3]
        one.eval(f"erlang:disconnect_node('{other.name}')")
        wait_until(lambda: one.name not in other.peers() and one.steady() and other.steady(), 30, "the link to be gone")
        clear_link_events(six_nodes)
        result = heal(six_nodes)
        assert [{link["observer"], link["node"]} for link in result["connected"]] == [{one.name, other.name}]
        assert (result["converged"], lost_links(six_nodes)) == (True, {})
        wait_whole(six_nodes)


@pytest.mark.long
def test_pruned_node_can_rejoin_and_the_others_keep_their_links(six_nodes: list[Beam]) -> None:
    clear_link_events(six_nodes)
    *staying, stray = six_nodes
    assert heal_after_deleting([stray], staying)["converged"]
    assert not stray.peers()
    assert heal(six_nodes)["converged"]
    assert lost_links(staying, but=[stray]) == {}
    assert is_whole(six_nodes)
