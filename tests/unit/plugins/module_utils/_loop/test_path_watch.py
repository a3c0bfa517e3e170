# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A loop makes a round for a failed path only when that path begins to work."""

import asyncio

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._loop import path_watch
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, Action, Plan
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.base import refuse_connect

from tests.harness.simulation.paths import blocked_path

SEEN = Observation({name: View(name, frozenset()) for name in "abxy"})
BLOCKED = [refuse_connect(name, Reason.NO_PATH, "") for name in "xy"]


def paths(pairs):
    return [blocked_path(*pair) for pair in pairs.split()]


@pytest.mark.parametrize(
    ("actions", "found", "still_broken", "tested", "has_round"),
    [
        pytest.param(BLOCKED, "xa xb ya yb", "xa xb ya yb", {"xa", "ya"}, False, id="the partition lasts"),
        pytest.param(BLOCKED, "xa xb ya yb yx", "xa xb yx", {"xa", "ya"}, True, id="one of two faults ends"),
        pytest.param([refuse_connect("x", Reason.HELD, "")], "xa", "", set(), False, id="held"),
        pytest.param([Action(CONNECT, "x", Reason.ISLAND, "a")], "", "", {"xa"}, False, id="rejected on a good path"),
        pytest.param([Action(CONNECT, "z", Reason.MISSING, "a")], "", "", set(), False, id="down"),
    ],
)
def test_one_pair_is_tested_for_each_node_that_stays_out(actions, found, still_broken, tested, has_round, monkeypatch):
    monkeypatch.setattr(path_watch, "_INTERVAL", 0)
    seen = set()

    async def test(pairs):
        seen.update(map("".join, pairs))
        return [path for path in paths(still_broken) if path[:2] in pairs]

    async def watch_briefly():
        changed = asyncio.Event()
        watch = path_watch.PathWatch(test, changed)
        watch.follow(Plan(tuple(actions)), SEEN, paths(found))
        task = asyncio.ensure_future(watch.run())
        for _turn in range(30):
            await asyncio.sleep(0)
        assert task.cancel()
        return changed.is_set()

    assert (asyncio.run(watch_briefly()), seen) == (has_round, tested)
