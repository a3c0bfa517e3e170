# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A round that asks for a fresh look keeps the lock for the next round. Such rounds are few, and skip no check."""

import asyncio
from unittest.mock import AsyncMock, Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.harm import Harm, StepKey
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import DEAD, RUNS, MemberEntry
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories import files
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import MaintenanceRecord, Pause
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.simulation.config_maps import SimulatedConfigMaps

from .scenes import FOUR, THREE, A, B, C, D, Mesh, Scene, Table, X, findings
from .test_round import Unsettled


def test_maintenance_that_cannot_be_deleted_does_not_repeat_the_round_for_ever(tmp_path, monkeypatch):
    scene = Scene(tmp_path, Table(THREE))
    members = (*(MemberEntry(name, f"id-{name}", RUNS) for name in THREE), MemberEntry(D, "d", DEAD, lost=True))
    scene.driver.fields = {"entries": members}
    scene.open_state().maintenance.replace_records((), [MaintenanceRecord(1e12, "d", name=D, rolling="stopped")])
    monkeypatch.setattr(files, "replace_file", Mock(side_effect=OSError(28, "No space left on device")))
    result = scene.converge(*[THREE] * 9, Discovery.failed(["the round was repeated too often"]))
    assert (len(scene.polls), scene.steps, "state_unusable" in findings(result)) == (1, [], True)


@pytest.mark.parametrize("make_driver", [lambda: Mesh(THREE, [X]), lambda: Table(THREE)], ids=["mesh", "table"])
def test_pause_in_a_config_map_is_obeyed_after_a_wait_for_the_lock(tmp_path, monkeypatch, make_driver):
    scene = Scene(tmp_path, make_driver())
    SimulatedConfigMaps(scene.clock, monkeypatch)
    scene.open_state = lambda: open_state(scene.topology, "kubernetes://ops", 5, converges=True, clock=scene.clock)
    scene.converge(THREE)
    scene.after(0.75, scene.lock().release)
    observe = scene.driver.observe

    async def observe_and_pause(*arguments):
        if len(scene.polls) == 2:
            scene.open_state().pause.set_or_clear_pause(Pause(scene.clock().wall + 600))
        return await observe(*arguments)

    scene.driver.observe = observe_and_pause
    result = scene.converge([*THREE, X])
    assert (len(scene.polls), scene.steps, bool(result["memory"]["paused"])) == (2, [], True)


def cancel_run(_time):
    raise asyncio.CancelledError


@pytest.mark.parametrize(
    ("answer", "error"), [(Discovery.failed(["timed out"]), RoundAborted), (cancel_run, asyncio.CancelledError)]
)
def test_lock_is_released_if_the_next_round_fails(tmp_path, answer, error):
    scene, states = Scene(tmp_path, Mesh(THREE, [X])), []
    scene.after(0.5, scene.lock().release)
    other, open_own = scene.open_state().lock, scene.open_state
    scene.open_state = lambda: states.append(open_own()) or states[-1]
    with pytest.raises(error):
        scene.converge([*THREE, X], answer)
    assert (len(scene.polls), scene.steps, other.describe_current_holder()) == (2, [], None)


def test_fresh_look_does_not_count_as_a_round(tmp_path):
    scene = Scene(tmp_path, Mesh((A, B, C), [D]))
    scene.after(0.5, scene.lock().release)
    result = scene.converge(FOUR, max_rounds=1)
    assert (len(scene.polls), result["rounds"], result["verdict"]) == (2, 1, "whole")


def test_earlier_change_is_settled_only_once_if_the_state_cannot_be_written(tmp_path, monkeypatch):
    scene = Scene(tmp_path, Unsettled(THREE))
    scene.open_state().table.store_pending_change(PRUNE, D, A)
    scene.driver.settle_change = AsyncMock()
    monkeypatch.setattr(files, "replace_file", Mock(side_effect=OSError(28, "No space left on device")))
    scene.converge(*[THREE] * 9, Discovery.failed(["the round was repeated too often"]))
    assert (scene.driver.settle_change.await_count, len(scene.polls)) == (1, 2)


def test_cluster_is_read_again_after_a_connect_was_undone(tmp_path):
    scene = Scene(tmp_path, Mesh(THREE, [A, X]))
    scene.open_state().holds.hold_steps(Harm((StepKey(CONNECT, X),), "links were lost", mesh=THREE))
    scene.converge([*THREE, X], max_rounds=1)
    assert (scene.driver.undone, len(scene.polls), scene.steps) == ([X], 2, [])


@pytest.mark.parametrize("work", ["steps", "undo", "settle"])
def test_check_mode_writes_nothing_and_takes_no_lock(tmp_path, work):
    scene = Scene(
        tmp_path, Unsettled(THREE, [D]) if work == "settle" else Mesh(FOUR, [A, X] if work == "undo" else [X])
    )
    state = scene.open_state()
    state.store.update(lambda _state: None)
    if work == "settle":
        state.table.store_pending_change(PRUNE, D, A)
    elif work == "undo":
        state.holds.hold_steps(Harm((StepKey(CONNECT, X),), "links were lost", mesh=FOUR))

    def read_files():
        return {path: path.read_bytes() for path in tmp_path.rglob("*") if path.is_file()}

    before = read_files()
    scene.converge([*THREE, X], check=True)
    assert (read_files(), scene.steps, scene.driver.undone) == (before, [], [])
