# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A round changes the cluster only under the lock. The one exception is a loop's plain connect."""

import asyncio
from dataclasses import replace
from unittest.mock import AsyncMock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.request_guard import (
    RequestBlockedError,
    check_request_allowed,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.harm import Harm, StepKey
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Pending
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.lock import FileLock
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Pause
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import Lock, StateError

from tests.harness.simulation.runs import pruned

from .scenes import FOUR, THREE, A, B, C, D, Mesh, Scene, X, Y, findings

NEVER = float("inf")


class Erlang(Mesh):
    """A mesh in which a connect only adds a link, unless the node is ``fenced``."""

    def __init__(self, *islands, fenced=(), **rules):
        super().__init__(*islands)
        self._fenced, self._rules = fenced, {"by_link": frozenset({CONNECT}), **rules}

    @property
    def rules(self):
        return replace(super().rules, **self._rules)

    def only_adds_link(self, connect):
        return not connect.rejoin and connect.node not in self._fenced


class TakenLease(Lock):
    """A lease whose holder stalls and releases it so many seconds into a run."""

    stalls, ends = 0, NEVER

    async def acquire(self, timeout):
        now = asyncio.get_running_loop().time
        await asyncio.sleep(min(timeout, self.ends - now()))
        self.has_stalled_holder = now() >= self.stalls
        return "another run" if now() < self.ends else None


@pytest.fixture
def lease(monkeypatch):
    lease = TakenLease()
    monkeypatch.setattr(StateFiles, "create_lock", lambda _files: lease)
    return lease


def run_in_loop(scene, *answers):
    return scene.converge(*answers, changed=asyncio.Event())


def pause(scene):
    scene.open_state().pause.set_or_clear_pause(Pause(scene.clock().wall + 600))


def hold_connect_of_x(scene):
    scene.open_state().holds.hold_steps(Harm((StepKey(CONNECT, X),), "links were lost", mesh=THREE))


def test_nothing_is_changed_while_another_run_holds_the_lock(tmp_path):
    scene = Scene(tmp_path, Mesh(FOUR))
    lock = scene.lock()
    assert (findings(scene.converge(THREE)), scene.steps) == (["busy"], [])
    assert findings(scene.converge(FOUR)) == findings(scene.converge(THREE, check=True)) == []
    with pytest.raises(RoundAborted, match="is changing this cluster"):
        Scene(tmp_path, scene.driver, {"remove": [D]}).converge(THREE)
    lock.release()


def test_source_is_read_again_after_another_run_has_held_the_lock(tmp_path):
    scene = Scene(tmp_path, Mesh(FOUR))
    scene.after(0.5, scene.lock().release)
    assert (scene.converge(THREE, THREE, FOUR)["verdict"], scene.steps) == ("whole", [])


@pytest.mark.parametrize(("is_remote", "removed"), [(False, [D]), (True, [])])
def test_unusable_lock_stops_removals_if_other_controllers_share_the_state(tmp_path, monkeypatch, is_remote, removed):
    async def fail(*_arguments):
        raise StateError("the lock is unusable")

    scene = Scene(tmp_path, Mesh(FOUR))
    scene.is_remote = is_remote
    monkeypatch.setattr(FileLock, "acquire", fail)
    result = scene.converge(THREE)
    assert (pruned(result), "state_unusable" in findings(result)) == (removed, True)
    assert result["memory"]["lasts"] != is_remote


def test_run_that_has_removed_the_named_member_does_not_fail_on_a_busy_lock(tmp_path, monkeypatch):
    scene = Scene(tmp_path, Mesh(FOUR, [X]), {"remove": [D]})
    scene.driver.outcomes = {X: Pending("it is slow")}
    monkeypatch.setattr(FileLock, "acquire", AsyncMock(side_effect=[None, "another run"]))
    result = scene.converge([*THREE, X])
    assert (pruned(result), "busy" in findings(result)) == ([D], True)


@pytest.mark.parametrize("is_remote", [False, True])
@pytest.mark.parametrize("step", ["prune", "named prune", "connect", "undo"])
def test_pause_that_is_stored_just_before_the_lock_is_obeyed(tmp_path, monkeypatch, is_remote, step):
    mesh = Mesh(*{"connect": (THREE, [X]), "undo": (THREE, [A, X])}.get(step, ([*FOUR, X],)))
    scene = Scene(tmp_path, mesh, {"remove": [D]} if step == "named prune" else {})
    scene.is_remote = is_remote
    if step == "undo":
        hold_connect_of_x(scene)
    monkeypatch.setattr(FileLock, "acquire", AsyncMock(side_effect=lambda _timeout: pause(scene)))
    if step == "named prune":
        with pytest.raises(RoundAborted, match="paused"):
            scene.converge([*THREE, X])
    else:
        assert scene.converge([*THREE, X])["memory"]["paused"]
    assert (scene.steps, mesh.undone) == ([], [])


def test_run_that_has_lost_its_lock_undoes_no_connect(tmp_path, monkeypatch):
    class Guarded(Mesh):
        async def undo_connects(self, nodes, mesh):
            check_request_allowed()
            return await super().undo_connects(nodes, mesh)

    def fail(_lock):
        raise RequestBlockedError("the lock has expired")

    scene = Scene(tmp_path, Guarded(THREE, [A, X]))
    hold_connect_of_x(scene)
    with monkeypatch.context() as patched:
        patched.setattr(FileLock, "check_still_held", fail)
        assert ("step_cancelled" in findings(scene.converge([*THREE, X])), scene.driver.undone) == (True, [])
    scene.converge([*THREE, X])
    assert scene.driver.undone == [X]


def test_loop_connects_a_node_at_once_but_removes_none_beside_a_stalled_holder(tmp_path, lease):
    scene = Scene(tmp_path, Erlang(FOUR, [X]), confirmations=1)
    result = run_in_loop(scene, [*THREE, X])
    assert (scene.steps, scene.seconds, findings(result)) == ([(CONNECT, X)], 0, ["busy"])


@pytest.mark.parametrize(
    ("is_loop", "stalls", "rules"),
    [(False, 0, {}), (True, NEVER, {}), (True, 0, {"comes_back": True}), (True, 0, {"by_link": frozenset()})],
    ids=["single run", "live holder", "stored membership", "the user's connect call"],
)
def test_any_other_connect_waits_for_the_lock_until_the_timeout(tmp_path, lease, is_loop, stalls, rules):
    scene, lease.stalls = Scene(tmp_path, Erlang(THREE, [X], **rules)), stalls
    result = scene.converge([*THREE, X], changed=asyncio.Event() if is_loop else None)
    assert (scene.steps, scene.seconds, findings(result)) == ([], 1, ["apart", "busy"])


@pytest.mark.parametrize("event", ["stalls", "ends"])
def test_loop_reports_its_wait_once_and_then_reads_the_source_again(tmp_path, lease, event):
    scene, lease.stalls, waits = Scene(tmp_path, Erlang(THREE, [X], [Y])), NEVER, []
    setattr(lease, event, 0.75)
    scene.after(0, lambda: setattr(scene.record, "report_wait", waits.append))
    result = run_in_loop(scene, [*THREE, X], [*THREE, Y])
    assert (scene.steps, scene.polls[:2], "busy" in findings(result)) == ([(CONNECT, Y)], [0, 0.75], False)
    assert waits.count("another run holds the lock of this topology") == 1


@pytest.mark.parametrize("obstacle", ["fence", "unlisted peer"])
def test_connect_that_does_more_than_add_a_link_needs_the_lock(tmp_path, lease, obstacle):
    mesh = Erlang(THREE, [X], [Y], fenced=[X]) if obstacle == "fence" else Erlang(THREE, [X, D], [Y])
    scene = Scene(tmp_path, mesh, confirmations=1)
    run_in_loop(scene, [*THREE, X, Y])
    assert (scene.steps, scene.seconds) == ([(CONNECT, Y)], 0)


@pytest.mark.parametrize("obstacle", ["rejoin", "pause", "undo", "harm"])
def test_no_node_is_connected_without_the_lock_to_a_mesh_that_is_paused_or_broken(tmp_path, lease, obstacle):
    scene = Scene(tmp_path, Erlang(THREE, [X], [Y]))
    if obstacle == "rejoin":
        scene.cluster.cut(B, C)
    elif obstacle == "pause":
        pause(scene)
    elif obstacle == "undo":
        scene.cluster.complete([A, X])
        hold_connect_of_x(scene)
    else:
        scene.cluster.connect = lambda *_pair: True
        scene.converge([*THREE, X], max_rounds=1, changed=asyncio.Event())
        scene.cluster.links.clear()
        scene.driver.started_actions.clear()
    result = run_in_loop(scene, [*THREE, X, Y])
    assert (scene.steps, scene.driver.undone, "busy" in findings(result)) == ([], [], obstacle != "pause")
