# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How a loop reacts to harm, errors, interruptions and changed secrets, and when it retries."""

import asyncio
from unittest.mock import AsyncMock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._loop import loop, secret_files
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.loop import ReconcileLoop
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.loop_observer import (
    LoopObserver,
    current_observer,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.timing import LoopTiming
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError, RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT
from ansible_collections.selfheal.cluster.plugins.module_utils._results.history import LoopHistory

from tests.harness.simulation import virtual_time
from tests.harness.simulation.runs import pruned

from .._reconcile.scenes import FOUR, THREE, C, D, Mesh, Scene, X, Y, listing

FAILED = Discovery.failed(["SERVFAIL"])


def run_loop(scene, *answers, duration=25, interval=10, signal_at=None, observer=None, files=None, watch=False):
    async def run(reconciler):
        current_observer.set(observer)
        if signal_at:
            asyncio.get_running_loop().call_later(signal_at, asyncio.current_task().cancel)
        await ReconcileLoop(
            reconciler, history, scene.topology.source, 5, LoopTiming(duration, interval, watch), files=files
        ).run()

    history = LoopHistory("chat", False, lambda _event: None)
    scene.record = history.record
    virtual_time.run(scene.run(answers, run))
    return history.build_module_result()


@pytest.mark.parametrize("signal_at", [None, 15])
def test_loop_that_did_harm_fails_although_its_later_runs_succeed(tmp_path, signal_at):
    def connect_and_break(*_pair):
        del scene.cluster.connect
        scene.cluster.links.clear()
        return True

    scene = Scene(tmp_path, Mesh(THREE, [X]))
    scene.cluster.connect = connect_and_break
    with pytest.raises(RoundAborted, match="did harm"):
        run_loop(scene, [*THREE, X], signal_at=signal_at)


def test_signal_is_an_ordinary_end_only_after_a_run_has_succeeded(tmp_path):
    scene = Scene(tmp_path, Mesh(FOUR), confirmation_interval=2)
    with pytest.raises(asyncio.CancelledError):
        run_loop(scene, THREE, signal_at=1)
    assert pruned(run_loop(scene, THREE, signal_at=3)) == [D]


def test_loop_that_its_monitor_cancels_fails(tmp_path):
    observer = LoopObserver()
    observer.hang = "the loop hangs"
    with pytest.raises(RoundAborted, match="the loop hangs"):
        run_loop(Scene(tmp_path, Mesh(THREE)), THREE, signal_at=1, observer=observer)


def test_invalid_option_ends_a_loop_only_if_no_run_has_succeeded(tmp_path):
    def invalid(_now):
        raise OptionError("kubeconfig", "the file is empty")

    scene = Scene(tmp_path, Mesh(THREE))
    with pytest.raises(RoundAborted, match="the file is empty"):
        run_loop(scene, invalid, THREE)
    assert run_loop(scene, THREE, invalid, THREE)["verdict"] == "whole"


@pytest.mark.parametrize(
    ("answers", "polls"),
    [
        pytest.param([THREE], [0, 10, 20], id="healthy"),
        pytest.param([FAILED, FAILED, THREE], [0, 1, 3, 13, 23], id="the source fails"),
        pytest.param([FOUR], [0, 1, 3, 7, 15], id="a node is down"),
        pytest.param([*[FOUR] * 4, [*FOUR, X]], [0, 1, 3, 7, 15, 16, 18, 22], id="another node cannot join"),
    ],
)
def test_unfinished_work_is_retried_with_a_backoff(tmp_path, answers, polls):
    scene = Scene(tmp_path, Mesh(THREE, [X]))
    scene.driver.failing_connects = 100
    run_loop(scene, *answers)
    assert scene.polls == polls


def test_loop_without_an_interval_follows_the_ttl(tmp_path):
    scene = Scene(tmp_path, Mesh(THREE))
    run_loop(scene, listing(THREE, ttl=12), interval=None)
    assert scene.polls == [0, 12, 24]


def test_last_members_are_observed_and_stay_when_the_source_becomes_empty(tmp_path):
    scene = Scene(tmp_path, Mesh(THREE))
    assert (run_loop(scene, THREE, [])["members"], scene.steps) == ([*THREE], [])


@pytest.mark.parametrize(("changed", "drivers"), [("cookie", 1), ("ca", 1), ("other", 0), ("directory/other", 0)])
def test_driver_is_replaced_once_when_one_of_its_files_changes(tmp_path, monkeypatch, changed, drivers):
    config = {"cookie_file": str(tmp_path / "cookie"), "tls": {"ca_cert": str(tmp_path / "ca")}}
    if changed == "directory/other":
        config["cookie_file"] = str(tmp_path / "directory")
        (tmp_path / "directory").mkdir()
    scene, created = Scene(tmp_path, Mesh(THREE), {"driver_config": config}), []
    new = Mesh(*([name] for name in THREE))
    monkeypatch.setattr(secret_files, "create_driver", lambda _topology: created.append(new) or new)
    scene.after(5, (tmp_path / changed).write_text, "new")
    result = run_loop(scene, THREE, files=secret_files.SecretFiles(scene.topology))
    assert (len(created), result["changed"]) == (drivers, bool(drivers))


def test_member_is_removed_in_the_first_run_after_another_topology_has_released_it(tmp_path):
    scene = Scene(tmp_path, Mesh(FOUR), confirmations=1)
    other = Scene(tmp_path, scene.driver, {"topology": "other"}, confirmations=1)
    other.converge(FOUR)
    scene.after(15, other.open_state().recorder.record_discovery, listing(THREE))
    assert (pruned(run_loop(scene, THREE)), scene.polls) == ([D], [0, 10, 20, 20])


def test_broken_watch_ends_the_loop_at_once(tmp_path, monkeypatch):
    scene = Scene(tmp_path, Mesh(THREE))
    monkeypatch.setattr(loop, "watch", AsyncMock(side_effect=OptionError("watch", "it is forbidden")))
    with pytest.raises(RoundAborted, match="it is forbidden"):
        run_loop(scene, THREE, watch=True)
    assert scene.polls == [0]


def test_restart_of_a_member_excuses_only_the_last_connect_of_each_node(tmp_path):
    scene = Scene(tmp_path, Mesh(THREE, [X], [Y]))
    scene.cluster.connect = lambda _hub, _node: True
    scene.after(10, scene.driver.restarted.add, C)
    scene.after(10, scene.driver.firewalled.add, C)  # some rounds pass before the next connect
    scene.after(20, scene.driver.firewalled.clear)
    run_loop(scene, [*THREE, X, Y], duration=40)
    assert [scene.steps.count((CONNECT, node)) for node in (X, Y)] == [3, 3]
