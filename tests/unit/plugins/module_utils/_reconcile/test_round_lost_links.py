# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A member that keeps losing its links is trouble, although each run repairs it."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs

from .._planner.plans import name, names

FOUR = names(1, 2, 3, 4)


def troubles(result):
    return [(one["event"], one["reason"]) for one in result["events"] if one["event"].startswith("trouble_")]


@pytest.mark.parametrize(("gap", "is_trouble"), [(40, True), (5, False), (700, False)])
def test_repeated_repairs_of_one_member_are_trouble_once(tmp_path, gap, is_trouble):
    runs, found = Runs(tmp_path, Cluster(FOUR)), []
    runs.converge(FOUR)
    for _loss in range(8):
        runs.clock.advance(gap)
        runs.cluster.isolate(name(1))
        result = runs.converge(FOUR)
        assert result["verdict"] == "whole"
        found += troubles(result) + troubles(runs.converge(FOUR))
    assert [f"{name(1)} has stopped or lost its links 6 times" in text for _event, text in found] == [True] * is_trouble
    runs.clock.advance(601)
    assert [event for event, _text in troubles(runs.converge(FOUR))] == ["trouble_ended"] * is_trouble


def test_run_that_reaches_no_node_counts_no_loss_of_links(tmp_path):
    runs = Runs(tmp_path, Cluster(FOUR))
    runs.converge(FOUR)
    runs.cluster.unreachable.update(FOUR)
    with pytest.raises(RoundAborted):
        runs.converge(FOUR)
    assert runs.open_state().store.state.troubles.crashes == {}


def test_first_join_is_no_loss_of_links(tmp_path):
    runs = Runs(tmp_path, Cluster(names(1, 2, 3), names(4)))
    runs.converge(names(1, 2, 3))
    assert runs.converge(FOUR)["changed"]
    assert runs.open_state().store.state.troubles.crashes == {}
