# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check mode applies the rules of a real run to its own copy of the state, and stores nothing."""

import os
from unittest.mock import Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import RunContext
from ansible_collections.selfheal.cluster.plugins.module_utils._model.harm import Harm, StepKey

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs, pruned, refusals

from .._planner.plans import name, names

THREE, FOUR = names(1, 2, 3), names(1, 2, 3, 4)


def read_files(runs):
    return {path.name: path.read_bytes() for path in runs.folder.iterdir()}


def test_first_check_creates_no_state(tmp_path):
    runs = Runs(tmp_path, Cluster(THREE, names(4)))
    assert runs.converge(FOUR, check=True)["connected"]
    assert (runs.warnings, list(tmp_path.iterdir())) == ([], [])


def test_check_predicts_the_end_of_a_delay_and_does_not_hasten_it(tmp_path):
    runs = Runs(tmp_path, Cluster(FOUR), policy={"absent_for": 300, "prune_live": True})
    runs.converge(FOUR)
    for _run in range(3):
        assert refusals(runs.converge(THREE)) == {name(4): "not_yet"}
        runs.clock.advance(50)
        before = read_files(runs)
        assert not pruned(runs.converge(THREE, check=True))
        assert read_files(runs) == before
        runs.clock.advance(50)
    assert pruned(runs.converge(THREE, check=True)) == pruned(runs.converge(THREE)) == [name(4)]


def test_check_of_a_mistaken_list_claims_nothing(tmp_path):
    runs, other = (
        Runs(tmp_path, Cluster(FOUR), topology=one, policy={"prune_live": True}) for one in ("chat", "draft")
    )
    runs.converge(FOUR)
    other.converge(FOUR, check=True)
    assert pruned(runs.converge(THREE)) == [name(4)]


@pytest.mark.parametrize(("user", "reserved", "is_full"), [(0, 0, True), (0, 1, False), (1000, 1, True)])
def test_check_warns_of_a_disk_on_which_a_real_run_could_not_write(tmp_path, monkeypatch, user, reserved, is_full):
    runs = Runs(tmp_path, Cluster(FOUR))
    runs.converge(FOUR)
    monkeypatch.setattr(os, "statvfs", lambda _path: Mock(f_blocks=9, f_bavail=0, f_bfree=reserved))
    monkeypatch.setattr(os, "geteuid", lambda: user)
    runs.converge(THREE, check=True)
    assert ("is full" in str(runs.warnings)) == is_full


def test_check_ends_holds_and_a_pending_change_only_for_itself(tmp_path):
    runs = Runs(tmp_path, Cluster(THREE))
    runs.open_state().holds.hold_steps(Harm((StepKey("connect", name(4)),), "a key was lost"))
    runs.open_state().table.store_pending_change("connect", name(4), name(1))
    runs.context = RunContext(skips_writes=True)
    state = runs.open_state()
    runs.context = RunContext()
    state.holds.clear()
    state.table.clear_pending_change()
    state.store.start_round()
    state.store.update(lambda _state: None)
    assert (state.holds.statuses(), state.table.has_pending_change) == ([], False)
    assert runs.open_state().holds.statuses()
    assert runs.open_state().table.has_pending_change
