# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The comparison of the tolerated failures at the end of a rolling restart, in virtual time."""

from unittest.mock import AsyncMock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import ClusterBefore
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import ClusterError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code, Finding, Refusal
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.readiness import HandBack
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.lock import FileLock
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError

from .scenes import Servers, TimedScene, findings
from .test_maintenance import A, B, C

BEFORE = ClusterBefore(2)


class Crowded(Servers):
    """B should hand its work back to C. ``stays_crowded``: the cluster undoes that."""

    stays_crowded = False

    def plan_hand_back(self, former_voters):
        return HandBack() if B in self.drained and not self.stays_crowded else HandBack("move it by hand", (B, C))


@pytest.mark.parametrize(("tolerance", "is_warned_of"), [(0, False), (1, False), (2, True)])
def test_member_that_is_down_is_warned_of_only_if_the_cluster_was_safer_before(tmp_path, tolerance, is_warned_of):
    scene = TimedScene(tmp_path)
    scene.begin(A)
    scene.driver.down.add(B)
    result = scene.end(A, before=ClusterBefore(tolerance), wait_timeout=600)
    assert ("msg" in result, scene.recorded, findings(result)) == (False, [], ["cluster_risk"] * is_warned_of)
    assert (f"(1 instead of 2): {B}: the member does not respond" in str(result["warnings"])) == is_warned_of


@pytest.mark.parametrize(
    ("lags", "seconds", "is_warned_of"), [(True, 90, False), (True, 110, True), (False, 25, False), (False, 35, True)]
)
def test_comparison_waits_for_a_replica_that_is_behind_and_briefly_otherwise(tmp_path, lags, seconds, is_warned_of):
    scene = TimedScene(tmp_path)
    scene.driver.table["data_tolerance"] = 1
    scene.driver.readiness["lag_causes"] = {B: "it is behind"} if lags else {}
    scene.after(seconds, scene.driver.table.clear)
    assert findings(scene.end(A, before=BEFORE, wait_timeout=100)) == ["cluster_risk"] * is_warned_of


def test_brief_wait_begins_when_the_last_replica_has_caught_up(tmp_path):
    scene = TimedScene(tmp_path)
    scene.driver.table["data_tolerance"] = 1
    scene.driver.readiness["lag_causes"] = {B: "it is behind"}
    scene.after(60, scene.driver.readiness.clear)
    scene.after(85, scene.driver.table.clear)
    assert findings(scene.end(A, before=BEFORE, wait_timeout=100)) == []


def test_risk_that_remains_without_a_loss_is_warned_of_only_at_the_end_of_a_rolling_run(tmp_path):
    scene = TimedScene(tmp_path)
    scene.driver.table["notes"] = (Finding("a host is crowded", Code.CLUSTER_RISK), Finding("no", Code.CHECK_SKIPPED))
    assert (findings(scene.end(A)), findings(scene.end(A, before=BEFORE))) == ([], ["cluster_risk"])


@pytest.mark.parametrize("outcome", ["works", "fails", "is undone"])
def test_hand_back_is_tried_once_and_never_fails_the_call(tmp_path, outcome):
    scene = TimedScene(tmp_path, Crowded())
    scene.driver.errors = {B: ClusterError("not elected")} if outcome == "fails" else {}
    scene.driver.stays_crowded = outcome == "is undone"
    result = scene.end(A, before=BEFORE)
    assert (scene.driver.hand_overs, result["changed"], "msg" in result) == ([B], True, False)
    text = str(result["warnings"])
    assert ("move it by hand" in text, "not elected" in text) == (outcome != "works", outcome == "fails")


@pytest.mark.parametrize("obstacle", ["check mode", "lock", "maintenance"])
def test_nothing_is_handed_back_in_check_mode_or_beside_other_work(tmp_path, obstacle):
    scene = TimedScene(tmp_path, Crowded())
    if obstacle == "maintenance":
        scene.begin(C)
    lock = scene.lock()
    if obstacle != "lock":
        lock.release()
    result = scene.end(A, before=BEFORE, check_mode=obstacle == "check mode")
    lock.release()
    assert (B in scene.driver.hand_overs, bool(result["warnings"])) == (False, obstacle != "check mode")


@pytest.mark.parametrize("obstacle", ["a slot is migrating", f"{C} is in maintenance", "cannot be elected again yet"])
def test_advice_for_a_hand_back_that_the_run_has_not_dared_names_the_obstacle(tmp_path, obstacle):
    scene = TimedScene(tmp_path, Crowded())
    if "maintenance" in obstacle:
        scene.begin(C)

    def plan_hand_back(_former_voters):
        scene.driver.readiness["problem"] = obstacle if "slot" in obstacle else ""
        return HandBack("move it by hand", (B, C), 60 if "elected" in obstacle else 0)

    scene.driver.plan_hand_back = plan_hand_back
    text = str(scene.end(A, before=BEFORE)["warnings"])
    assert B not in scene.driver.hand_overs
    assert obstacle in text.partition("move it by hand, but only once this has cleared")[2]


def test_hand_back_waits_until_the_taker_can_be_elected_again(tmp_path):
    scene = TimedScene(tmp_path, Crowded())
    plan = scene.driver.plan_hand_back
    scene.driver.plan_hand_back = lambda voters: plan(voters)._replace(delay=60)
    early = []
    scene.after(59, lambda: early.extend(scene.driver.hand_overs))
    result = scene.end(A, before=BEFORE, wait_timeout=100)
    assert (early, scene.driver.hand_overs, findings(result)) == ([], [B], [])


def test_move_that_the_cluster_no_longer_needs_under_the_lock_is_not_made(tmp_path):
    scene = TimedScene(tmp_path, Crowded())
    plans = iter([HandBack("move it by hand", (B, C))])
    scene.driver.plan_hand_back = lambda _voters: next(plans, HandBack())
    assert (findings(scene.end(A, before=BEFORE)), scene.driver.hand_overs) == ([], [])


@pytest.mark.parametrize("obstacle", ["the network is partitioned", "no member returned a member list"])
def test_nothing_is_handed_back_unless_the_member_table_allows_changes(tmp_path, obstacle):
    scene = TimedScene(tmp_path, Crowded())
    plan = scene.driver.plan_hand_back

    def plan_and_block(voters):
        if "partitioned" in obstacle:
            scene.driver.table["blocker"] = Refusal(obstacle, Reason.PARTITIONED)
        else:
            scene.driver.observe = AsyncMock(return_value=Observation({}))
        return plan(voters)

    scene.driver.plan_hand_back = plan_and_block
    result = scene.end(A, before=BEFORE)
    assert (scene.driver.hand_overs, f"has cleared: {obstacle}" in str(result["warnings"])) == ([], True)


def test_crowding_that_no_move_can_fix_is_warned_of_at_once(tmp_path):
    scene = TimedScene(tmp_path)
    plans = [HandBack(), HandBack("move it by hand")]
    scene.driver.plan_hand_back = lambda _voters: plans[-1]
    scene.after(10, plans.pop)
    assert findings(scene.end(A, before=BEFORE, wait_timeout=100)) == ["cluster_risk"]


def test_crowding_waits_for_a_replica_that_is_behind_and_so_cannot_take_over_yet(tmp_path):
    scene = TimedScene(tmp_path, Crowded())
    scene.driver.readiness["lag_causes"] = {C: "it is behind"}
    plan = scene.driver.plan_hand_back
    scene.driver.plan_hand_back = lambda voters: HandBack("wait") if scene.driver.readiness else plan(voters)
    scene.after(60, scene.driver.readiness.clear)
    assert (findings(scene.end(A, before=BEFORE, wait_timeout=100)), scene.driver.hand_overs) == ([], [B])


def test_no_other_move_follows_a_failed_one(tmp_path):
    scene = TimedScene(tmp_path)
    scene.driver.errors = {B: ClusterError("not elected")}
    scene.driver.plan_hand_back = lambda _voters: HandBack("crowded", (C, A) if scene.driver.hand_overs else (B, C))
    scene.end(A, before=BEFORE)
    assert scene.driver.hand_overs == [B]


def test_loss_without_a_move_to_make_names_its_fault_and_no_obstacle(tmp_path):
    scene = TimedScene(tmp_path)
    scene.begin(C)
    scene.driver.table.update(data_tolerance=1, faults=(Finding("a replica is lost", Code.CLUSTER_FAULT),))
    text = str(scene.end(A, before=BEFORE)["warnings"])
    assert ("a replica is lost. Run" in text, "has cleared" in text) == (True, False)


def test_lock_that_cannot_be_used_fails_only_the_hand_back(tmp_path, monkeypatch):
    scene = TimedScene(tmp_path, Crowded())
    monkeypatch.setattr(FileLock, "acquire", AsyncMock(side_effect=StateError("the API is down")))
    result = scene.end(A, before=BEFORE)
    assert (scene.driver.hand_overs, "msg" in result) == ([], False)
    assert "move it by hand. The run's own attempt failed: the API is down" in str(result["warnings"])


def test_nothing_is_handed_back_when_a_maintenance_begins(tmp_path):
    scene = TimedScene(tmp_path, Crowded())
    assert findings(scene.begin(A, before=BEFORE)) == []
