# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Members that do not connect each other by themselves (``dist_auto_connect``)."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import combinations

import pytest

from tests.harness.erlang.beam import Beam, beams, is_whole
from tests.harness.erlang.clusters import forget, heal, lost
from tests.harness.waiting import wait_until


@pytest.fixture(params=["once", "never"])
def six(request: pytest.FixtureRequest) -> Iterator[list[Beam]]:
    """A mesh that was whole once, so that no member connects another one again."""
    with beams(6, arguments=["-kernel", "dist_auto_connect", request.param]) as nodes:
        assert heal(nodes)["converged"]
        assert is_whole(nodes)
        yield nodes


def _part(nodes: Sequence[Beam]) -> None:
    for node in nodes:
        node.eval("global:disconnect()")
    wait_until(lambda: not any(node.peers() for node in nodes), 30, "all to be alone")


def test_two_halves_are_healed_and_nobody_loses_a_link(six: list[Beam]) -> None:
    _part(six)
    for half in (six[:3], six[3:]):
        assert heal(half)["converged"]
        assert is_whole(half)
    forget(six)
    result = heal(six)
    assert lost(six) == {}
    assert is_whole(six)
    assert (result["converged"], len(result["connected"])) == (True, 9)
    assert heal(six)["changed"] is False


def test_a_link_that_is_missing_alone_is_made(six: list[Beam]) -> None:
    """On a busy machine ``global`` may never finish with links that are made by hand too fast under ``once``. Under
    ``never`` it may not finish while a link is missing, so nothing is waited for there (OTP 25)."""
    _part(six)
    is_once = six[0].eval("application:get_env(kernel, dist_auto_connect)") == "{ok,once}"
    for node, other in combinations(six, 2):
        if {node, other} != {six[1], six[2]}:
            node.connect(other)
            if is_once:
                wait_until(lambda: all(one.steady() for one in six), 30, "global to be synchronised")
    assert heal(six)["converged"]
    assert is_whole(six)


def test_a_prune_costs_the_others_nothing_and_it_can_come_back(six: list[Beam]) -> None:
    forget(six)
    *staying, stray = six
    assert heal(staying)["converged"]
    assert not stray.peers()
    assert heal(six)["converged"]
    assert lost(staying, but=[stray]) == {}
    assert is_whole(six)
