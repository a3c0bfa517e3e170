# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where the state is: invalid addresses, one-off jobs, and the schedules of the host."""

import json
import os
import re

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import (
    CONTEXT_VARIABLE,
    SCHEDULE_VARIABLE,
    read_run_context,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from ansible_collections.selfheal.cluster.plugins.module_utils._state.config_maps.address import (
    KubernetesAddress,
    object_name,
    parse_address,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Pause
from ansible_collections.selfheal.cluster.plugins.module_utils._state.identity import schedules
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage import jobs
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import Runs, RunsWithMemory, pruned, refusals

from ..._planner.plans import name, names

FIVE, FOUR = names(1, 2, 3, 4, 5), names(1, 2, 3, 4)
ANY_MEMBER = {"prune_unauthoritative": True, "prune_live": True}
"""The policy with which a schedule also removes a member that none of its lists has had."""
ROOT_MOUNT = "1 0 0:1 / / rw - overlay overlay rw\n"


@pytest.mark.parametrize(
    "memory",
    [
        "k8s://ops",
        "kubernetes:ops",
        "kubernetes://",
        "kubernetes://Ops",
        "kubernetes://ops/x",
        "kubernetes://u:hidden@ops",
        "kubernetes://ops?token=hidden",
        "kubernetes://ops?context=",
        "kubernetes://ops?context=a&context=b",
    ],
)
def test_invalid_address_is_an_error_that_quotes_no_secret(memory):
    with pytest.raises(OptionError, match="^memory: ") as raised:
        parse_address(memory)
    assert "hidden" not in str(raised.value)


def test_address_has_a_context_and_a_kubeconfig():
    address = parse_address("kubernetes://ops/?context=arn:aws:eks:eu:1:cluster/a+b&kubeconfig=/a%26b")
    assert address == KubernetesAddress("ops", "arn:aws:eks:eu:1:cluster/a+b", "/a&b")


def test_similar_topology_names_get_different_objects():
    assert len({object_name(one) for one in ("my-app", "my_app", "My-app", "my.app", "_")}) == 5


@pytest.fixture
def job(tmp_path, monkeypatch):
    """Return a function that starts an AWX job whose container has these mounts."""

    def start(number, mounts=""):
        (tmp_path / "mounts").write_text(ROOT_MOUNT + mounts)
        monkeypatch.setattr(jobs, "_MOUNTS", str(tmp_path / "mounts"))
        monkeypatch.setenv("AWX_HOST", "https://awx.example.net")
        monkeypatch.setenv("JOB_ID", str(number))

    return start


@pytest.mark.parametrize(
    ("mount", "reason"),
    [
        ("", "no_memory"),
        ("2 1 0:2 / {} rw - tmpfs tmpfs rw", "no_memory"),
        ("2 1 8:1 /pods/1/volumes/kubernetes.io~empty-dir/tmp {} rw - ext4 /dev/sda1 rw", "no_memory"),
        ("2 1 8:1 /srv {}2 rw - ext4 /dev/sda1 rw", "no_memory"),
        ("2 1 8:1 /srv {} rw shared:1 - ext4 /dev/sda1 rw", "not_yet"),
    ],
)
def test_job_promises_a_removal_time_only_on_a_lasting_volume(tmp_path, job, mount, reason):
    job(1, mount.format(tmp_path))
    runs = RunsWithMemory(str(tmp_path / "state"), Cluster(FIVE), policy={**ANY_MEMBER, "absent_for": 600})
    for _play in range(2):
        result = runs.converge(FOUR)
        assert (refusals(result), result["memory"]["lasts"]) == ({name(5): reason}, reason == "not_yet")
        assert (" UTC" in result["refusal_causes"][0]["detail"]) == (reason == "not_yet")


@pytest.mark.parametrize("length", [1, 48, 49, 50, 51, 52])
def test_pod_of_a_cronjob_is_recognized_even_if_its_name_was_cut(monkeypatch, length):
    def is_job(owner):
        pod = f"{owner}-"[:58] + "x7k2p"  # as the API server completes generateName
        monkeypatch.setattr("socket.gethostname", lambda: pod)
        return read_run_context().job == pod

    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
    assert is_job(f"{'a' * length}-29974110")
    assert not is_job(f"{'a' * length}-7d9c5b6f84"), "a Deployment's pod outlives a run"


def test_state_that_an_earlier_job_left_is_known_to_last(tmp_path, job):
    runs = RunsWithMemory(str(tmp_path / "state"), Cluster(FIVE), policy={**ANY_MEMBER, "absent_for": 600})
    for number, reason in enumerate(("no_memory", "not_yet", "not_yet")):
        job(number)
        assert refusals(runs.converge(FOUR)) == {name(5): reason}


def test_job_without_lasting_state_makes_a_removal_that_needs_no_time(tmp_path, job):
    job(1)
    assert pruned(RunsWithMemory(str(tmp_path / "state"), Cluster(FIVE), policy=ANY_MEMBER).converge(FOUR)) == [name(5)]


def install(tmp_path, schedule, topologies):
    (tmp_path / "etc" / schedule).mkdir(parents=True)
    record = schedules.ScheduleRecord(schedule, "host localhost", topologies, [], {one: {} for one in topologies})
    (tmp_path / f"etc-{schedule}.json").write_text(json.dumps(record._asdict()))


@pytest.fixture
def scheduled(tmp_path, monkeypatch):
    """Return the runs of a schedule that is installed on this host and has run once."""
    install(tmp_path, "nightly", ["chat"])
    monkeypatch.setattr(schedules, "SCHEDULES", str(tmp_path / "etc"))
    monkeypatch.setattr(schedules, "SCHEDULE_DIRECTORIES", (f"{tmp_path}/{{}}",))
    monkeypatch.setenv("ANSIBLE_HOME", str(tmp_path / "home"))
    monkeypatch.delenv("SELFHEAL_CLUSTER_MEMORY", raising=False)
    runs = RunsWithMemory(str(tmp_path / "nightly"), Cluster(FIVE), policy={"prune_live": True})
    with monkeypatch.context() as patched:
        patched.setenv(SCHEDULE_VARIABLE, "nightly")
        runs.converge(FIVE)
    return runs


def test_run_by_hand_uses_the_state_of_the_schedule(scheduled):
    by_hand = RunsWithMemory(None, scheduled.cluster, scheduled.clock)
    by_hand.open_state().pause.set_or_clear_pause(Pause(scheduled.clock.now.wall + 60))
    assert by_hand.inspect(FIVE)["memory"]["scheduled"] == "2027-01-15T08:00:00Z"
    assert refusals(scheduled.converge(FOUR)) == {name(5): "paused"}


def test_run_by_hand_says_why_it_cannot_use_the_state_of_the_schedule(scheduled, monkeypatch):
    def warnings(**options):
        return " ".join(RunsWithMemory(None, scheduled.cluster, **options).open_state().problems)

    def refuse(_path):
        raise PermissionError

    assert warnings(topology="web") == ""
    assert "another source, driver or scope" in warnings(policy={"scope": ["*"]})
    monkeypatch.setattr(os, "listdir", refuse)
    assert "Run the playbook as its user or as root" in warnings()


@pytest.mark.parametrize(("topologies", "warns"), [(["chat", "web"], True), (["old-web"], False)])
def test_schedule_that_has_not_run_is_reported_only_for_its_own_topologies(scheduled, tmp_path, topologies, warns):
    install(tmp_path, "new", topologies)
    problems = RunsWithMemory(None, scheduled.cluster, topology="web").open_state().problems
    assert ["has not run yet" in problem for problem in problems] == [True] * warns


@pytest.mark.parametrize(
    ("memory", "problem"),
    [
        ("{}/new/state", None),
        ("false", None),
        ("/var/lib/selfheal-heal/memory", None),
        ("state", "not an absolute path"),
        ("{}/file/state", "cannot write to .*file"),
        ("{}/shared", "writable by other users"),
        ("kubernetes://ops?kubeconfig={}/absent", "absent|kubernetes"),
    ],
)
def test_trial_on_a_host_checks_the_state_that_a_topology_names(tmp_path, monkeypatch, memory, problem):
    topology, memory = Runs(tmp_path / "other", Cluster(FOUR)).topology, memory.format(tmp_path)
    (tmp_path / "file").touch()
    (tmp_path / "shared").mkdir()
    (tmp_path / "shared").chmod(0o777)
    monkeypatch.setenv("SELFHEAL_CLUSTER_SCHEDULE", "heal")
    monkeypatch.setenv("SELFHEAL_CLUSTER_TRIAL", "true")
    monkeypatch.delenv("KUBERNETES_SERVICE_HOST", raising=False)
    problems = open_state(topology, memory).problems
    assert [bool(re.search(problem or "", one)) for one in problems] == [True] * bool(problem), problems
    assert not (tmp_path / "new").exists()
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")  # a pod's trial may lack the schedule's volume
    assert open_state(topology, memory).problems == (problems if memory.startswith("kubernetes") else [])


@pytest.fixture
def awx_trial(monkeypatch):
    """Return a function that makes the current AWX job a trial."""
    return lambda: monkeypatch.setenv(CONTEXT_VARIABLE, json.dumps({"launch": {"is_trial": True}}))


@pytest.mark.parametrize("has_volume", [True, False])
def test_trial_in_awx_writes_nothing_and_knows_whether_the_state_lasts(tmp_path, job, awx_trial, has_volume):
    job(1, f"2 1 8:1 /srv {tmp_path} rw - ext4 /dev/sda1 rw" * has_volume)
    awx_trial()
    runs = RunsWithMemory(str(tmp_path / "state"), Cluster(FIVE))
    assert (runs.inspect(FIVE)["memory"]["lasts"], runs.warnings) == (has_volume, [])
    assert not (tmp_path / "state").exists()


def test_trial_in_awx_leaves_a_state_as_it_is_and_sees_its_pause(tmp_path, job, awx_trial):
    job(1)
    production = RunsWithMemory(str(tmp_path / "state"), Cluster(FIVE))
    production.converge(FIVE)
    production.open_state().pause.set_or_clear_pause(Pause(production.clock.now.wall + 600))
    before = {one: one.read_bytes() for one in (tmp_path / "state").rglob("*.*")}
    awx_trial()
    staging = RunsWithMemory(str(tmp_path / "state"), Cluster(names(6, 7)), production.clock)
    assert staging.inspect(names(6, 7))["memory"]["paused"]
    assert {one: one.read_bytes() for one in (tmp_path / "state").rglob("*.*")} == before


def test_trial_in_awx_reports_a_directory_that_cannot_be_written(tmp_path, job, awx_trial):
    job(1)
    awx_trial()
    (tmp_path / "file").touch()
    (problem,) = RunsWithMemory(str(tmp_path / "file/state"), Cluster(FIVE)).open_state().problems
    assert "cannot write to" in problem


@pytest.mark.parametrize(
    ("blocks", "inodes", "is_full"),
    [((9, 0), (9, 1), True), ((9, 1), (9, 0), True), ((9, 1), (9, 1), False), ((0, 0), (0, 0), False)],
)
def test_trial_on_a_host_reports_a_full_disk(tmp_path, monkeypatch, blocks, inodes, is_full):
    monkeypatch.setattr(os, "geteuid", lambda: 1000)  # root may use the reserved blocks
    topology = Runs(tmp_path / "other", Cluster(FOUR)).topology
    monkeypatch.setenv("SELFHEAL_CLUSTER_TRIAL", "true")
    monkeypatch.delenv("KUBERNETES_SERVICE_HOST", raising=False)
    disk = os.statvfs_result((4096, 4096, blocks[0], 5, blocks[1], inodes[0], 5, inodes[1], 0, 255))
    monkeypatch.setattr(os, "statvfs", lambda _path: disk)
    for memory in (None, str(tmp_path / "new")):
        assert ["is full" in one for one in open_state(topology, memory).problems] == [True] * is_full
