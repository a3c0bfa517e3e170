# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Members whose ``global`` is busy: nobody stays out by our doing."""

from __future__ import annotations

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.erlang import connector
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.links import exclusive

from tests.harness.erlang.beam import beams, is_whole, join, wait_whole
from tests.harness.erlang.clusters import heal, lost
from tests.harness.waiting import wait_until

_SLEEP = "sys:suspend(global_name_server)"
_WAKE = "sys:resume(global_name_server)"

pytestmark = pytest.mark.long


@pytest.mark.parametrize("count", [2, 5])
def test_a_busy_member_is_told_and_nobody_has_to_leave(count: int) -> None:
    with beams(count) as nodes:
        join(nodes)
        busy = nodes[0]
        busy.eval(_SLEEP)
        result = heal(nodes)
        busy.eval(_WAKE)
        assert is_whole(nodes), "nor does anybody leave later"
        assert lost(nodes) == {}
        assert (result["changed"], result["converged"]) == (False, False)
        assert any(f"`global` of {busy.name} does not answer" in warning for warning in result["warnings"])
        assert heal(nodes)["converged"]


def test_who_leaves_too_late_comes_back_without_the_run(monkeypatch: pytest.MonkeyPatch) -> None:
    """As if it had become busy right after it was asked for its view."""
    monkeypatch.setattr(exclusive, "_obstacle", lambda *_island: None)
    monkeypatch.setattr(connector, "_COMES_BACK", 1.0)
    with beams(5) as nodes:
        join(nodes)
        busy = nodes[2]
        busy.eval(_SLEEP)
        assert not heal(nodes, driver_config={"timeout": 2})["converged"]
        assert lost(nodes) == {}
        busy.eval(_WAKE)
        wait_until(lambda: len(busy.downs()) == 4, 30, "the late leaving")
        wait_whole(nodes)
        assert lost([node for node in nodes if node is not busy], but=[busy]) == {}
