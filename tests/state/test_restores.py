# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A ConfigMap that is restored from a backup causes no removal, and a write without a response takes effect once."""

import json
import time

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Pause
from ansible_collections.selfheal.cluster.plugins.module_utils._state.places.copying import (
    copy_state,
    find_state_to_copy,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.places.location import locate_state

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import RunsWithMemory, pruned, refusals

FIVE = [f"app@10.0.0.{number}" for number in range(1, 6)]
FOUR, NAME = FIVE[:4], "selfheal-state-chat"


class Schedule:
    """Runs every 25 s. A member is removed by the sixth run that misses it."""

    def __init__(self, memory, relay):
        self.runs = RunsWithMemory(memory, Cluster(frozenset(FIVE)), policy={"absent_for": 115, "prune_live": True})
        self.relay = relay

    def run(self, *lists):
        for listed in lists:
            assert pruned(self.runs.converge(listed)) == []
            self.relay.ahead += 25
            self.runs.clock.advance(25)

    def assert_removes_after(self, count):
        self.run(*[FOUR] * count)
        assert pruned(self.runs.converge(FOUR)) == [FIVE[4]]


def path(api, name=""):
    return f"/api/v1/namespaces/{api.namespace}/configmaps{name and '/'}{name}"


def export(api):
    found = api.request("GET", path(api, NAME))
    return {**found, "metadata": {key: found["metadata"][key] for key in ("name", "labels", "annotations")}}


def create_again(api, backup):
    api.request("DELETE", path(api, NAME))
    api.request("POST", f"{path(api)}?fieldManager=kubectl-create", backup)


def create_with_the_old_field_managers(api, backup):
    """Restore the object as Velero does."""
    managers = api.request("GET", path(api, NAME))["metadata"]["managedFields"]
    api.request("DELETE", path(api, NAME))
    api.request("POST", f"{path(api)}?fieldManager=velero", backup)
    api.request("PATCH", path(api, NAME), {"metadata": {"managedFields": managers}})


def replace(api, backup):
    api.request("PUT", f"{path(api, NAME)}?fieldManager=kubectl-replace", backup)


def apply(api, backup):
    api.request("PATCH", f"{path(api, NAME)}?fieldManager=kubectl-client-side-apply", backup)


def as_an_earlier_version_wrote_it(backup):
    state = json.loads(backup["data"]["state.json"])
    del state["container"], backup["metadata"]["annotations"]["selfheal.cluster/writes"]
    backup["data"]["state.json"] = json.dumps(state)


@pytest.mark.parametrize("is_earlier_version", [False, True])
@pytest.mark.parametrize("restore", [create_again, create_with_the_old_field_managers, replace, apply])
def test_restored_object_restarts_the_timers(api, memory, relay, restore, is_earlier_version):
    relay.ahead = -165  # the backup is restored at the server's real time
    schedule = Schedule(memory, relay)
    schedule.run(FIVE, *[FOUR] * 4)
    backup = export(api)
    if is_earlier_version:
        as_an_earlier_version_wrote_it(backup)
    schedule.run(FIVE, FOUR)
    restore(api, backup)
    schedule.run(FOUR)
    assert "was restored or copied" in " ".join(schedule.runs.warnings)
    schedule.assert_removes_after(4)


def test_restored_object_keeps_its_pause(api, memory, relay):
    runs = Schedule(memory, relay).runs
    runs.converge(FOUR)
    runs.open_state().pause.set_or_clear_pause(Pause(time.time() + 3600))
    create_again(api, export(api))
    assert runs.converge(FOUR)["memory"]["paused"]


@pytest.mark.parametrize("is_earlier_version", [False, True])
def test_timers_go_on_after_an_upgrade_and_after_another_program_labels_the_object(
    api, memory, relay, is_earlier_version
):
    schedule = Schedule(memory, relay)
    schedule.run(FIVE, *[FOUR] * 3)
    if is_earlier_version:
        earlier = export(api)
        as_an_earlier_version_wrote_it(earlier)
        api.request("PUT", f"{path(api, NAME)}?fieldManager=ansible-selfheal.cluster", earlier)
    api.request("PATCH", f"{path(api, NAME)}?fieldManager=kubectl-label", {"metadata": {"labels": {"team": "ops"}}})
    schedule.assert_removes_after(2)


def test_copy_of_a_directory_brings_no_timer(memory, relay, tmp_path):
    old, schedule = Schedule(str(tmp_path / "old"), relay), Schedule(memory, relay)
    old.run(FIVE, *[FOUR] * 4)
    topology = schedule.runs.topology
    source = find_state_to_copy(str(tmp_path / "old"), topology)
    assert copy_state(source, locate_state(memory, topology).backend, topology, False)
    schedule.assert_removes_after(5)


def test_write_whose_response_is_lost_takes_effect_once(memory, relay):
    runs = RunsWithMemory(memory, Cluster(frozenset(FIVE)), policy={"prune_live": True})
    runs.converge(FIVE)
    relay.loses_response = bool  # of every write
    assert pruned(runs.converge(FOUR)) == [FIVE[4]]
    assert [(one["event"], one["node"]) for one in runs.inspect(FOUR)["changes"]] == [("left", FIVE[4])]
    assert runs.open_state().lock.describe_current_holder() is None


def test_poll_whose_response_is_lost_does_not_end_a_claim_early(memory, relay):
    cluster = Cluster(frozenset(FIVE))
    other = RunsWithMemory(memory, cluster, topology="other", policy={"confirmations": 2})
    other.inspect(FIVE)
    relay.loses_response = bool
    other.inspect(FOUR)
    assert refusals(RunsWithMemory(memory, cluster, policy={"prune_live": True}).converge(FOUR)) == {FIVE[4]: "claimed"}
