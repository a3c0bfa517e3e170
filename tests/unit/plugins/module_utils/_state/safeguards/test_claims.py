# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reading the claims of other topologies, in a fleet that shares one state directory."""

import json
import os
import socket
import subprocess
from contextlib import nullcontext
from dataclasses import replace

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.sharing import share_instances
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories import files
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards import claim_search, other_pauses
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs, RunsWithoutGuests, pruned, refusals

from ..._planner.plans import name, names

FIVE, FOUR = names(1, 2, 3, 4, 5), names(1, 2, 3, 4)


def test_fleet_status_reads_the_state_file_of_each_topology_only_once(tmp_path, monkeypatch):
    fleet = [RunsWithoutGuests(tmp_path, Cluster(FIVE), topology=f"chat{number}") for number in range(20)]
    for runs in fleet:
        runs.inspect(FOUR)
    listings, list_states = [], files.StateFiles.list_states
    monkeypatch.setattr(
        files.StateFiles, "list_states", lambda own, exact: listings.append(own) or list_states(own, exact)
    )
    monkeypatch.setattr(claim_search, "_INDEX_LIFETIME", 3600)
    monkeypatch.setattr(other_pauses, "_CACHE_LIFETIME", 3600)
    with share_instances():
        assert [refusals(runs.inspect(FOUR)) for runs in fleet] == [{name(5): "unconfirmed"}] * len(fleet)
    # Once for the claims, and once for the pauses.
    assert [one.group for one in listings].count(str(tmp_path / "memory")) == 2


@pytest.mark.parametrize(("has_read", "expected"), [(False, {}), (True, {name(5): "claimed"})])
def test_topology_claims_its_nodes_only_if_it_has_ever_read_its_cluster(tmp_path, has_read, expected):
    cluster = Cluster(FIVE)
    chat, web = (RunsWithoutGuests(tmp_path, cluster, topology=topology) for topology in ("chat", "web"))
    for is_reachable in (False, has_read, False):
        cluster.unreachable = set() if is_reachable else set(FIVE)
        with nullcontext() if is_reachable else pytest.raises(RoundAborted):
            web.inspect(FIVE)
    cluster.unreachable = set()
    result = chat.converge(FOUR)
    assert (refusals(result), pruned(result)) == (expected, [] if has_read else [name(5)])


def test_state_of_an_earlier_release_claims_its_nodes(tmp_path):
    cluster = Cluster(FIVE)
    chat, web = (RunsWithoutGuests(tmp_path, cluster, topology=topology) for topology in ("chat", "web"))
    web.inspect(FIVE)
    stored = json.loads((web.folder / "state.json").read_text())
    del stored["never_read"]
    (web.folder / "state.json").write_text(json.dumps(stored, separators=(",", ":")))
    assert refusals(chat.converge(FOUR)) == {name(5): "claimed"}


def test_outdated_cache_of_other_topologies_state_does_not_allow_pruning_their_nodes(tmp_path):
    cluster = Cluster(FIVE)
    chat, web = (RunsWithoutGuests(tmp_path, cluster, topology=topology) for topology in ("chat", "web"))
    with share_instances():
        chat.inspect(FOUR)
        web.inspect(FIVE)
        assert refusals(chat.converge(FOUR)) == {name(5): "claimed"}
    with share_instances():
        assert refusals(chat.inspect(FOUR)) == {name(5): "claimed"}


def test_state_file_that_another_topology_is_still_creating_does_not_block_a_prune(tmp_path, monkeypatch):
    chat, web = (RunsWithoutGuests(tmp_path, Cluster(FIVE), topology=topology) for topology in ("chat", "web"))
    web.inspect(FOUR)

    def raise_not_found(place):
        raise FileNotFoundError(os.path.join(place, "state.json"))

    monkeypatch.setattr(files, "read_state", raise_not_found)
    assert pruned(chat.converge(FOUR)) == [name(5)]
    assert chat.warnings == []


class RunsOfFile(Runs):
    """Runs of a topology from a cluster file, which count as reading until ``converges`` is set."""

    converges = False

    def __init__(self, place, cluster, **options):
        super().__init__(place, cluster, **options)
        self.memory, self.file = str(place / "memory"), place / "project" / "prod.cluster.yml"

    def open_state(self):
        return open_state(
            self.topology, self.memory, converges=self.converges, cluster_file=str(self.file), clock=self.clock
        )


DNS = {"strategy": "dns", "config": {"query": "a.example.net"}}


def define(file, **topologies):
    file.parent.mkdir(exist_ok=True)
    file.write_text(f"topologies: {json.dumps(topologies)}\nx-secret: !vault abc\n")


@pytest.fixture
def experiment(tmp_path):
    runs = RunsOfFile(tmp_path, Cluster(FIVE), topology="old")
    define(runs.file, old=DNS)
    runs.inspect(FIVE)
    return runs


@pytest.mark.parametrize(
    ("edit", "lapses"),
    [
        (lambda file: define(file, new=DNS), True),
        (lambda file: define(file, old={**DNS, "config": {"query": "b.example.net"}}), True),
        (lambda file: define(file, old={**DNS, "driver": "etcd"}), True),
        (lambda file: define(file, old={**DNS, "policy": {"scope": ["a@*"]}}), True),
        (lambda file: file.unlink(), True),
        (lambda file: define(file, old=DNS, new=DNS), False),
        (lambda file: define(file, old={**DNS, "config": {"query": "a.example.net", "timeout": 1}}), False),
        (lambda file: file.write_text(""), False),
        (lambda file: file.write_text("topologies: ["), False),
        (lambda file: file.write_text("$ANSIBLE_VAULT;1.1;AES256\n3132"), False),
        (lambda file: file.parent.rename(file.parent.with_name("hidden")), False),
    ],
)
def test_claim_of_a_reader_lapses_only_if_its_file_is_known_to_have_dropped_it(tmp_path, experiment, edit, lapses):
    edit(experiment.file)
    result = RunsWithoutGuests(tmp_path, experiment.cluster, experiment.clock).converge(FOUR)
    assert (pruned(result), refusals(result)) == (([name(5)], {}) if lapses else ([], {name(5): "claimed"}))


@pytest.mark.parametrize("reason", ["converged", "other file", "other machine"])
def test_claim_stays_unless_all_runs_only_read_from_one_local_file(tmp_path, experiment, monkeypatch, reason):
    first = experiment.file
    if reason == "other machine":
        monkeypatch.setattr(socket, "gethostname", lambda: "another")
    else:
        experiment.converges = reason == "converged"
        experiment.file = first if experiment.converges else first.with_name("copy.cluster.yml")
        define(experiment.file, old=DNS)
        experiment.inspect(FIVE)
        experiment.converges, experiment.file = False, first
        experiment.inspect(FIVE)
    define(first, new=DNS)
    assert refusals(RunsWithoutGuests(tmp_path, experiment.cluster, experiment.clock).converge(FOUR)) == {
        name(5): "claimed"
    }


def test_one_command_ends_the_claims_of_all_topologies(tmp_path):
    place = tmp_path / "a place"
    chat = RunsWithoutGuests(place, Cluster(FIVE))
    for topology in ("one", "two"):
        RunsWithoutGuests(place, chat.cluster, chat.clock, topology=topology).converge(FIVE)
    (refusal,) = chat.converge(FOUR)["refusal_causes"]
    assert "2 stored states ('one', 'two')" in refusal["detail"]
    subprocess.run(["sh", "-c", refusal["detail"].split("`")[1]], check=True)
    assert pruned(chat.converge(FOUR)) == [name(5)]


class RunsOfSchedule(RunsOfFile):
    """Runs by hand of one definition of a topology, which a schedule may run too."""

    converges = True

    def converge_on_schedule(self, listed, schedule="heal"):
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("SELFHEAL_CLUSTER_SCHEDULE", schedule)
            patch.setenv("SELFHEAL_CLUSTER_INTERVAL", "60")
            self.converge(listed)
        self.clock.advance(60)

    def edit(self, **options):
        self.clock.advance(60)
        edited = {"strategy": "dns", "config": {"query": "b.example.net"}, "policy": {"prune_live": True}}
        return RunsOfSchedule(self.file.parent.parent, self.cluster, clock=self.clock, **edited | options)

    def remove(self, *members):
        topology = self.topology
        self.topology = replace(topology, policy=replace(topology.policy, remove=members))
        try:
            return pruned(self.converge(FOUR))
        finally:
            self.topology = topology

    def assert_name_is_refused(self, cause):
        assert self.converge(FOUR)["removable"] == []
        with pytest.raises(RoundAborted, match=rf"stays \(claimed\): .*{cause}"):
            self.remove(name(5))


@pytest.fixture
def unedited(tmp_path, host):
    return RunsOfSchedule(tmp_path, Cluster(FIVE), **DNS)


def test_name_overrides_the_claim_from_before_an_edit(unedited):
    unedited.converge(FIVE)
    edited = unedited.edit()
    result = edited.converge(FOUR)
    assert (refusals(result), result["removable"]) == ({name(5): "claimed"}, [name(5)])
    (claim,) = (one for one in result["findings"] if one["code"] == "claimed")
    assert "ends at 2027-01-15 09:00 UTC" in claim["message"]
    assert claim["next_step"]["variables"] == {"converge_remove": name(5)}
    assert edited.remove(*result["removable"]) == [name(5)]


@pytest.mark.parametrize("has_earlier_state", [False, True])
def test_name_does_not_override_the_claim_of_another_topology(tmp_path, unedited, has_earlier_state):
    RunsOfSchedule(tmp_path, unedited.cluster, clock=unedited.clock, topology="web", **DNS).converge(FIVE)
    if has_earlier_state:
        unedited.converge(FIVE)
    unedited.edit().assert_name_is_refused("'web'")


def test_two_checkouts_get_both_possibilities_and_no_advice_to_delete_a_state(unedited):
    unedited.converge(FIVE)
    edited = unedited.edit()
    edited.converge(FIVE)
    for own, other in ((unedited, edited), (edited, unedited)):
        edited.clock.advance(60)
        other.converge(FIVE)
        result = own.converge(FOUR)
        (refusal,) = result["refusal_causes"]
        assert "is newer, update this copy" in refusal["detail"]
        assert ("rm -r" in refusal["detail"], result["removable"]) == (False, [name(5)])
    assert edited.remove(name(5)) == [name(5)]


def test_command_for_another_topology_spares_the_states_of_this_one(tmp_path, unedited):
    web = RunsOfSchedule(tmp_path, unedited.cluster, clock=unedited.clock, topology="web", **DNS)
    web.converge(FIVE)
    unedited.converge(FIVE)
    edited = unedited.edit()
    (refusal,) = edited.converge(FOUR)["refusal_causes"]
    subprocess.run(["sh", "-c", refusal["detail"].split("`")[1]], check=True)
    assert (web.folder.exists(), unedited.folder.exists()) == (False, True)
    assert edited.remove(name(5)) == [name(5)]


def test_name_overrides_the_claim_only_once_a_loop_has_stopped(unedited):
    unedited.open_state = lambda: open_state(
        unedited.topology, unedited.memory, converges=True, loops=True, clock=unedited.clock
    )
    unedited.converge(FIVE)
    edited = unedited.edit()
    edited.converge(FOUR)
    edited.clock.advance(60)
    unedited.converge(FIVE)
    edited.assert_name_is_refused("restart a loop")
    edited.clock.advance(3600)
    assert edited.remove(name(5)) == [name(5)]


@pytest.mark.parametrize(("schedule", "warns"), [("heal", False), ("second", True)])
def test_list_that_the_schedule_has_left_behind_gives_no_warning(tmp_path, host, schedule, warns):
    old = RunsOfSchedule(tmp_path, Cluster(FIVE))
    old.converge_on_schedule(FIVE)
    old.edit().converge_on_schedule(FOUR, schedule)
    assert ("schedule_behind" in {one["code"] for one in old.converge(FOUR)["findings"]}) == warns


@pytest.mark.parametrize("runs_meanwhile", [0, 2])
def test_name_overrides_the_claim_once_the_schedule_is_installed_again(unedited, runs_meanwhile):
    unedited.converge_on_schedule(FIVE)
    edited = unedited.edit()
    edited.assert_name_is_refused("update this copy.*install the schedule again")
    for _run in range(runs_meanwhile):
        unedited.converge_on_schedule(FIVE)
        edited.assert_name_is_refused("update this copy.*install the schedule again")
    edited.converge_on_schedule(FOUR)
    assert edited.remove(name(5)) == [name(5)]


def test_name_overrides_the_claim_only_once_a_second_schedule_has_stopped(unedited):
    unedited.converge_on_schedule(FIVE)
    edited = unedited.edit()
    for _run in range(2):
        edited.converge_on_schedule(FOUR, "second")
        edited.assert_name_is_refused("would add it again")
        unedited.converge_on_schedule(FIVE)
    edited.clock.advance(7200)
    assert refusals(edited.converge(FOUR)) == {name(5): "claimed"}
    assert edited.remove(name(5)) == [name(5)]
