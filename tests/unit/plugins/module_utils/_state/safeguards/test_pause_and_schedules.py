# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which schedules a pause, a run by hand and a maintenance take for their cluster's."""

import json
import os
import re
import shutil
import socket
import time
from unittest.mock import Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import read_run_context
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._state.directories.files import StateFiles
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.clock import iso_time, now
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Pause
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.schema import State, encode_state
from ansible_collections.selfheal.cluster.plugins.module_utils._state.identity import schedules
from ansible_collections.selfheal.cluster.plugins.module_utils._state.identity.sameness import Likeness
from ansible_collections.selfheal.cluster.plugins.module_utils._state.places.known_schedules import (
    TRIAL_KEY,
    describe_for_record,
    describe_topology,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.safeguards.unaware_schedules import (
    find_unaware_schedules,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._state.storage.backend import StateError
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import registry
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.pauses import ScheduledTopologies

from .cluster_files import NODES, OTHERS, File, command, install, is_schedule_paused

pytestmark = pytest.mark.usefixtures("host")
EDIT = {"policy": {"scope": ["*"]}}
HOUR = 3600


def static(_nodes):
    return {}


def dns(nodes):
    return {"strategy": "dns", "config": {"query": f"{'p' if nodes == NODES else 's'}.test", "node_basename": "app"}}


def selector(nodes):
    return {
        "strategy": "kubernetes",
        "config": {"node_basename": "app", "selector": f"env={dns(nodes)['config']['query']}"},
    }


def context(nodes):
    config = {"node_basename": "app", "selector": "a=b", "context": dns(nodes)["config"]["query"]}
    return {"strategy": "kubernetes", "config": config}


SOURCES = [static, command, dns, selector, context]


@pytest.fixture(autouse=True)
def live_sources(monkeypatch):
    """Answer for DNS and Kubernetes. A test can change the returned lists."""
    lists, discover = {"p.test": NODES, "s.test": OTHERS}, registry.discover

    def answer(source, *arguments):
        if source.strategy in ("static", "command"):
            return discover(source, *arguments)
        nodes = lists["p.test" if "p.test" in repr(source.config) else "s.test"]
        return Discovery.complete([*map(Node, nodes)]).derive(is_generated=True)

    monkeypatch.setattr(registry, "discover", answer)
    return lists


def schedule(tmp_path, file, place="host localhost", tried=None, inventories=()):
    """Leave the records that the role leaves."""
    topologies = ScheduledTopologies("nightly", place, [str(file.path), *inventories], (), tried or {})
    if place == "host localhost":
        (tmp_path / "etc/nightly").mkdir(parents=True, exist_ok=True)
        (tmp_path / "etc-nightly.pauses").mkdir(exist_ok=True)
        (tmp_path / "etc-nightly.json").write_text(json.dumps(topologies.record._asdict()))
    topologies.keep_record(True)


def trial(file):
    return {"chat": describe_topology(file.topology, registry.discover(file.topology.source))}


def template(tmp_path, nodes, source):
    """Return the runs of one file whose source comes from the inventory."""
    file = File(tmp_path / "app.cluster.yml", nodes, **source(nodes))
    written = {
        "strategy": file.topology.source.strategy,
        "config": dict.fromkeys(("nodes", "query", "argv", "selector"), "{{ x }}"),
    }
    file.path.write_text(json.dumps({"topologies": {"chat": written}}))
    return file


def as_other_user(monkeypatch, tmp_path):
    listdir = os.listdir

    def refuse(path):
        if str(path).startswith(str(tmp_path / "var")):
            raise PermissionError
        return listdir(path)

    monkeypatch.setattr(os, "listdir", refuse)
    monkeypatch.setattr(os, "access", lambda path, _mode: "etc-nightly" not in str(path))


def unaware(file, seconds=HOUR, inventories=("a b.yml",)):
    state = file.open_state()
    cluster = state.pause.cluster
    context = state.context._replace(command="ansible-playbook -i 'a b.yml'" if inventories else "")
    found = find_unaware_schedules(cluster, cluster.describe(cluster.nodes), state.store, seconds, context)
    return " ".join(f"{one.cause}. {one.remedy}" for one in found)


def assert_is_unrelated(staging):
    assert (staging.open_state().problems, unaware(staging)) == ([], "")
    assert "/var/nightly/" not in staging.open_state().location
    assert not staging.pause().reached


@pytest.mark.parametrize("is_root", [True, False])
@pytest.mark.parametrize("has_run", [True, False])
@pytest.mark.parametrize("source", SOURCES)
def test_staging_has_nothing_to_do_with_the_schedule_of_production(tmp_path, monkeypatch, source, has_run, is_root):
    schedule(tmp_path, File(tmp_path / "production/app.cluster.yml", **source(NODES)))
    assert not (has_run and is_schedule_paused(tmp_path, monkeypatch, **source(NODES)))
    with monkeypatch.context() as patched:
        if not is_root:
            as_other_user(patched, tmp_path)
        assert_is_unrelated(File(tmp_path / "staging/app.cluster.yml", OTHERS, **source(OTHERS)))
    assert not is_schedule_paused(tmp_path, monkeypatch, **source(NODES))


@pytest.mark.parametrize(
    "record", [None, "{", '{"files": [], "name": "nightly", "place": "host localhost", "topologies": ["web"]}']
)
def test_schedule_without_a_usable_record_blocks_a_pause_and_a_maintenance(tmp_path, record):
    file = File(tmp_path / "app.cluster.yml")
    file.pause()
    install(tmp_path)
    (tmp_path / "etc-nightly.json").unlink()
    if record:
        (tmp_path / "etc-nightly.json").write_text(record)
    with pytest.raises(StateError, match=r"'nightly'.*no usable record.*Install it again"):
        file.pause()
    assert "Install it again" in unaware(file)
    assert "Install it again" in " ".join(file.open_state().problems)
    assert file.is_paused
    file.pause(0)
    assert not file.is_paused


def test_directory_without_a_job_is_not_a_schedule(tmp_path):
    (tmp_path / "etc/secrets").mkdir(parents=True)
    assert_is_unrelated(File(tmp_path / "app.cluster.yml"))


def test_directory_with_the_name_of_the_users_own_service_is_not_a_schedule(tmp_path):
    (tmp_path / "etc/etcd").mkdir(parents=True)
    (tmp_path / "etcd.service").write_text("[Service]\nExecStart=etcd --trusted-ca-file /etc/selfheal/etcd/ca.pem\n")
    assert_is_unrelated(File(tmp_path / "app.cluster.yml"))


def test_task_without_a_file_does_not_use_the_state_of_another_clusters_schedule(tmp_path, monkeypatch):
    schedule(tmp_path, File(tmp_path / "production/app.cluster.yml"))
    assert not is_schedule_paused(tmp_path, monkeypatch)
    assert "/var/nightly/" not in open_state(File(tmp_path / "s.yml", OTHERS).topology, None).location


@pytest.mark.parametrize("place", ["host localhost", "host web1", "namespace ops"])
@pytest.mark.parametrize("source", [static, dns, selector])
def test_trial_separates_two_inventories_of_one_file(tmp_path, monkeypatch, source, place):
    production, staging = (template(tmp_path, nodes, source) for nodes in (NODES, OTHERS))
    schedule(tmp_path, production, place, trial(production), [str(tmp_path / "production.ini")])
    as_other_user(monkeypatch, tmp_path)
    assert "would not see the maintenance" in unaware(production)
    with pytest.raises(StateError, match="would not see the pause"):
        production.pause()
    assert_is_unrelated(staging)


@pytest.mark.parametrize("inventories", [("p.ini", "s.ini"), ((), ())])
def test_installation_of_staging_keeps_the_record_of_production_in_a_namespace_of_the_same_name(tmp_path, inventories):
    production, staging = (template(tmp_path, nodes, dns) for nodes in (NODES, OTHERS))
    for file, inventory in zip((production, staging), inventories, strict=True):
        schedule(tmp_path, file, "namespace ops", trial(file), [inventory] if inventory else [])
    assert unaware(production)
    ScheduledTopologies("nightly", "namespace ops", [str(production.path)], ()).keep_record(False)
    assert (unaware(production), unaware(staging)) == ("", "")


@pytest.mark.parametrize("source", [static, command, dns])
def test_other_inventory_of_one_file_does_not_end_the_pause_of_the_schedule(tmp_path, monkeypatch, source):
    production, staging = (template(tmp_path, nodes, source) for nodes in (NODES, OTHERS))
    schedule(tmp_path, production)
    assert unaware(staging).endswith("give the topologies different names")
    assert not is_schedule_paused(tmp_path, monkeypatch, **source(NODES))
    assert production.pause().reached["nightly"].likeness is Likeness.SAME
    assert_is_unrelated(staging)
    staging.pause(0)
    assert len(schedules.list_notices("nightly")) == 1
    assert is_schedule_paused(tmp_path, monkeypatch, **source(NODES))


@pytest.mark.parametrize("place", ["host localhost", "AWX"])
@pytest.mark.parametrize("source", SOURCES)
@pytest.mark.parametrize("twin", ["same file", "edited source", "second checkout", "new pods"])
def test_schedule_is_recognised_by_the_twins_of_its_file(tmp_path, monkeypatch, live_sources, twin, source, place):
    for clone in ("ann", "bob"):
        (tmp_path / clone / ".git").mkdir(parents=True)
        (tmp_path / clone / ".git/config").write_text("url = /srv/ops")
    schedule(tmp_path, File(tmp_path / "ann/app.cluster.yml", **source(NODES)), place)
    monkeypatch.setenv("KUBECONFIG", "/laptop")
    live_sources["p.test"] = OTHERS if twin == "new pods" else NODES
    options = command(NODES - {min(NODES)}) if twin == "edited source" else source(NODES)
    file = File(tmp_path / ("bob" if twin == "second checkout" else "ann") / "app.cluster.yml", **options)
    as_other_user(monkeypatch, tmp_path)
    assert re.fullmatch("the schedule 'nightly'.* uses another state(?!.*another cluster).*", unaware(file))
    with pytest.raises(StateError, match="would not see the pause"):
        file.pause()


def test_run_by_hand_shares_the_state_of_the_schedule_after_all_pods_are_new(tmp_path, monkeypatch, live_sources):
    install(tmp_path)
    assert not is_schedule_paused(tmp_path, monkeypatch, **dns(NODES))
    live_sources["p.test"] = OTHERS
    file = File(tmp_path / "app.cluster.yml", **dns(NODES))
    assert ("/var/nightly/" in file.open_state().location, unaware(file)) == (True, "")


def test_pause_reaches_a_schedule_whose_record_is_outdated(tmp_path, monkeypatch):
    schedule(tmp_path, File(tmp_path / "ann/app.cluster.yml", OTHERS))
    file = File(tmp_path / "bob/app.cluster.yml")
    assert not file.pause().reached
    assert is_schedule_paused(tmp_path, monkeypatch)
    file.pause(0)
    assert not schedules.list_notices("nightly")


def test_pause_without_nodes_does_not_stop_the_schedule_of_another_source(tmp_path, monkeypatch):
    schedule(tmp_path, File(tmp_path / "production/app.cluster.yml"))
    assert (
        not File(tmp_path / "staging/app.cluster.yml", strategy="command", config={"argv": ["false"]}).pause().reached
    )
    assert not is_schedule_paused(tmp_path, monkeypatch)


def test_only_the_schedules_own_cluster_is_advised_to_use_its_file(tmp_path, monkeypatch):
    schedule(tmp_path, File(tmp_path / "app.cluster.yml"))
    assert not is_schedule_paused(tmp_path, monkeypatch)
    assert "Use the schedule's cluster file" in File(tmp_path / "app.cluster.yml", **EDIT).open_state().problems[0]
    (warning,) = File(tmp_path / "other.cluster.yml", [], **EDIT).open_state().problems
    assert warning.endswith("another source, driver or scope")


@pytest.mark.parametrize("source", [static, dns])
@pytest.mark.parametrize(("nodes", "is_same"), [(NODES, True), (OTHERS, False)])
def test_schedule_with_the_same_nodes_under_another_name_misses_a_maintenance(
    tmp_path, monkeypatch, source, nodes, is_same
):
    schedule(tmp_path, File(tmp_path / "a.cluster.yml", **source(NODES)))
    assert not is_schedule_paused(tmp_path, monkeypatch, **source(NODES))
    talk = File(tmp_path / "b.cluster.yml", nodes, "talk", memory=str(tmp_path / "var/nightly"), **source(nodes))
    talk.open_state().store.update(lambda state: setattr(state, "scheduled", now().seconds))
    assert bool(unaware(talk)) == is_same
    talk.pause(2 * HOUR)
    assert (unaware(talk), is_schedule_paused(tmp_path, monkeypatch, **source(NODES))) == ("", is_same)


@pytest.mark.parametrize(
    ("source", "nodes", "expected"),
    [
        (static, NODES, "no longer exists"),
        (static, OTHERS, None),
        (dns, NODES, "no longer exists"),
        (dns, OTHERS, "If the schedule manages"),
    ],
)
def test_topology_that_has_left_the_file_may_have_been_renamed(tmp_path, source, nodes, expected):
    schedule(tmp_path, File(tmp_path / "app.cluster.yml", **source(NODES)), "AWX")
    refusal = unaware(File(tmp_path / "app.cluster.yml", nodes, "talk", **source(nodes)))
    assert re.findall("no longer exists|If the schedule manages", refusal)[-1:] == [*filter(None, [expected])]


def test_deleted_topology_is_not_mistaken_for_one_that_the_schedule_has_too(tmp_path, monkeypatch):
    file = File(tmp_path / "app.cluster.yml")
    install(tmp_path, ["chat", "web"], [file.path])
    assert not is_schedule_paused(tmp_path, monkeypatch)
    assert not unaware(file)


@pytest.mark.parametrize("query", ["{{ x }}.new", "{{ y }}", "s.test"])
def test_edit_of_a_template_does_not_hide_the_schedule(tmp_path, query):
    production = template(tmp_path, NODES, dns)
    schedule(tmp_path, production, "host web1", trial(production))
    edited = File(production.path, **dns(OTHERS))
    edited.path.write_text(json.dumps({"topologies": {"chat": {"strategy": "dns", "config": {"query": query}}}}))
    assert unaware(edited)
    assert not unaware(File(tmp_path / "staging.cluster.yml", OTHERS, **dns(OTHERS)))


def test_trial_shows_the_pause_in_an_encrypted_file(tmp_path):
    file = File(tmp_path / "app.cluster.yml", paused_until="2100-01-01T00:00:00Z")
    file.path.write_text("$ANSIBLE_VAULT;1.1;AES256\n3132")
    for tried, is_refused in (({}, True), (trial(file), False)):
        ScheduledTopologies("nightly", "host web1", [str(file.path)], ["chat"], tried).keep_record(True)
        assert bool(unaware(file)) == is_refused


def test_pause_must_outlast_the_maintenance(tmp_path, monkeypatch):
    schedule(tmp_path, File(tmp_path / "app.cluster.yml"))
    assert not is_schedule_paused(tmp_path, monkeypatch)
    assert not unaware(File(tmp_path / "app.cluster.yml"))
    file = File(tmp_path / "app.cluster.yml", paused_until="2100-01-01T00:00:00Z", **EDIT)  # not installed
    refusal = unaware(file, HOUR + 1)
    assert "`ansible-playbook -i 'a b.yml' --limit chat selfheal.cluster.pause -e for=3h`. To" in refusal
    assert "Its pause ends" not in refusal
    assert "run membership_pause with for: 2h" in unaware(file, inventories=())
    file.pause(HOUR - 1)
    assert "Its pause ends" in unaware(file)
    assert not unaware(file, HOUR - 600)
    as_other_user(monkeypatch, tmp_path)
    assert "` as root or as the schedule's user" in unaware(file)
    assert not unaware(file, HOUR - 600)


def test_pause_that_the_schedule_does_not_obey_does_not_count(tmp_path):
    file = File(tmp_path / "app.cluster.yml")
    file.pause(2 * HOUR)
    schedule(tmp_path, file)
    File(tmp_path / "staging/app.cluster.yml", OTHERS).pause(2 * HOUR)
    assert unaware(file)


@pytest.mark.parametrize(
    ("edit", "is_paused"), [(EDIT, True), ({"nodes": OTHERS}, True), ({"nodes": OTHERS, **EDIT}, False)]
)
def test_pause_of_an_edited_file_is_promised_only_if_the_schedule_obeys_it(tmp_path, monkeypatch, edit, is_paused):
    schedule(tmp_path, File(tmp_path / "app.cluster.yml"))
    assert not is_schedule_paused(tmp_path, monkeypatch)
    change = File(tmp_path / "app.cluster.yml", **edit).pause()
    assert (
        change.is_certain_to_reach(change.reached["nightly"]) == is_schedule_paused(tmp_path, monkeypatch) == is_paused
    )


def test_schedule_elsewhere_is_paused_by_its_installed_file(tmp_path):
    file = File(tmp_path / "app.cluster.yml")
    schedule(tmp_path, file, "namespace ops")
    until = re.findall(r'set paused_until: "(.+?)"', unaware(file))[0]
    assert iso_time(time.time() + 2 * HOUR - 60) < until <= iso_time(time.time() + 2 * HOUR)
    file = File(file.path, paused_until=until)
    assert unaware(file)
    schedule(tmp_path, file, "namespace ops")
    assert (unaware(file), "Its pause ends" in unaware(file, 3 * HOUR)) == ("", True)


def test_schedule_elsewhere_neither_shares_the_state_nor_reads_the_notices_of_one_here(tmp_path, monkeypatch):
    file = File(tmp_path / "app.cluster.yml")
    for place in ("host localhost", "AWX"):
        schedule(tmp_path, file, place)
    assert not is_schedule_paused(tmp_path, monkeypatch)
    file.pause(2 * HOUR)
    assert re.findall(r"the schedule 'nightly' (\S+)", unaware(file)) == ["(AWX)"]


@pytest.mark.parametrize("is_this_host", [True, False])
def test_record_of_a_schedule_that_another_user_has_removed_is_ignored(tmp_path, monkeypatch, is_this_host):
    file = File(tmp_path / "app.cluster.yml")
    schedule(tmp_path, file)
    (tmp_path / "etc/nightly").rmdir()
    (tmp_path / "etc-nightly.json").unlink()
    if not is_this_host:  # the home directory is shared
        monkeypatch.setattr(socket, "gethostname", lambda: "another")
    assert bool(unaware(file)) != is_this_host


def run_as_schedule(file, age=0.0):
    file.open_state().store.update(lambda state: setattr(state, "scheduled", now().seconds - age))


def test_schedule_that_names_the_same_directory_shares_the_state_until_it_moves(tmp_path):
    file = File(tmp_path / "app.cluster.yml", memory=str(tmp_path / "shared"))

    def install_with(memory):
        file.path.write_text(json.dumps({"topologies": {"chat": {**written, "memory": memory}}}))
        schedule(tmp_path, file)

    written = json.loads(file.path.read_text())["topologies"]["chat"]
    install_with(file.memory)
    assert not unaware(file)
    assert unaware(File(tmp_path / "b.cluster.yml", memory="false"))
    run_as_schedule(file, 60)
    for memory in (str(tmp_path / "moved"), str(tmp_path / "z"), "kubernetes://ops?kubeconfig=/private"):
        install_with(memory)
        assert unaware(file)
    assert "private" not in (tmp_path / "etc-nightly.json").read_text()
    install_with("{{ from_the_inventory }}")
    assert not unaware(file)


@pytest.mark.parametrize(("is_remote", "age", "is_shared"), [(True, 60, True), (False, 60, False), (False, -1, True)])
def test_schedule_elsewhere_shares_a_state_that_it_has_used(tmp_path, monkeypatch, is_remote, age, is_shared):
    file = File(tmp_path / "app.cluster.yml")
    schedule(tmp_path, file, "AWX")
    monkeypatch.setattr(StateFiles, "is_remote", is_remote)
    run_as_schedule(file, age)
    assert bool(unaware(file)) != is_shared


def test_state_that_the_schedule_has_left_is_not_shared(tmp_path, monkeypatch):
    file = File(tmp_path / "app.cluster.yml")
    schedule(tmp_path, file)
    assert not is_schedule_paused(tmp_path, monkeypatch)
    run_as_schedule(file, 60)
    assert not unaware(file)
    assert not is_schedule_paused(tmp_path, monkeypatch, **EDIT)
    assert unaware(file)


def test_second_schedule_does_not_share_the_state_of_the_first(tmp_path, monkeypatch):
    file = File(tmp_path / "app.cluster.yml")
    schedule(tmp_path, file)
    assert not is_schedule_paused(tmp_path, monkeypatch)
    (tmp_path / "etc/second").mkdir()
    shutil.copy(tmp_path / "etc-nightly.json", tmp_path / "etc-second.json")
    assert re.findall(r"the schedule '(\w+)'", unaware(file)) == ["second"]


def test_only_a_trial_describes_its_cluster_and_only_with_a_lasting_list(tmp_path, monkeypatch):
    cluster, whole = Mock(topology=File(tmp_path / "app.cluster.yml").topology), Discovery.complete([Node("a@b")])
    cluster.context = read_run_context()
    assert describe_for_record(cluster, whole) == {}
    monkeypatch.setenv("SELFHEAL_CLUSTER_TRIAL", "true")
    cluster.context = read_run_context()
    discoveries = (whole, None, whole.derive(is_generated=True), Discovery.partial(whole.nodes, ["cut off"]))
    assert [list(describe_for_record(cluster, one)[TRIAL_KEY]["nodes"]) for one in discoveries] == [["a@b"], [], [], []]


def test_record_has_no_secret(tmp_path):
    secrets = {"driver_config": {"cookie": "hidden"}, "strategy": "command", "config": {"argv": ["list", "hidden"]}}
    schedule(tmp_path, File(tmp_path / "app.cluster.yml", **secrets))
    assert schedules.read_public_record("nightly").describe("chat").sources
    assert "hidden" not in (tmp_path / "etc-nightly.json").read_text()


def test_schedule_is_found_behind_others_and_before_its_first_state(tmp_path, monkeypatch):
    monkeypatch.setattr(schedules, "SCHEDULE_DIRECTORIES", (f"{tmp_path}/systemd/{{}}", f"{tmp_path}/var/{{}}"))
    file = File(tmp_path / "app.cluster.yml")
    schedule(tmp_path, file)
    for directory in ("etc/a", "var/a", "var/nightly"):  # a has no record and no job
        (tmp_path / directory).mkdir(parents=True)
    assert not unaware(file)
    edited = File(tmp_path / "edited.cluster.yml", **EDIT)
    assert unaware(edited).startswith(f"the schedule 'nightly' on {socket.gethostname()} uses")
    assert not is_schedule_paused(tmp_path, monkeypatch)
    (tmp_path / "var/nightly/chat-0").mkdir()
    assert not unaware(file)


def test_run_does_not_look_for_the_state_of_a_schedule_with_another_name(tmp_path):
    schedule(tmp_path, File(tmp_path / "a.cluster.yml", **dns(NODES)))
    assert File(tmp_path / "a.cluster.yml", name="talk", **dns(NODES)).open_state().problems == []


def test_encrypted_file_may_be_that_of_the_schedule(tmp_path):
    schedule(tmp_path, File(tmp_path / "a.cluster.yml", **command(NODES)))
    file = File(tmp_path / "b.cluster.yml", **command(NODES))
    file.path.write_text("$ANSIBLE_VAULT;1.1;AES256\n3132")
    assert unaware(file)


def test_pause_without_nodes_counts_for_the_schedule_here_but_not_for_the_next(tmp_path):
    file = File(tmp_path / "app.cluster.yml", strategy="command", config={"argv": ["false"]})
    for place in ("host localhost", "AWX"):
        schedule(tmp_path, file, place)
    state = file.open_state()
    notice = State("chat", pause=Pause(time.time() + 2 * HOUR))
    schedules.notice_path("nightly", state.location).write_bytes(encode_state(notice, now()))
    assert re.findall(r"the schedule 'nightly' (\S+)", unaware(file)) == ["(AWX)"]


def test_equal_directory_on_another_host_is_another_state(tmp_path, monkeypatch):
    file = File(tmp_path / "app.cluster.yml", memory=str(tmp_path / "own"))
    written = json.loads(file.path.read_text())["topologies"]["chat"]
    file.path.write_text(json.dumps({"topologies": {"chat": {**written, "memory": file.memory}}}))
    schedule(tmp_path, file, "host web1")
    assert unaware(file)
    run_as_schedule(file, -0.1)  # both hosts mount the directory
    time.sleep(0.2)
    assert not is_schedule_paused(tmp_path, monkeypatch)  # leaves a newer state of an uninstalled schedule here
    shutil.rmtree(tmp_path / "etc")
    assert not unaware(file)


@pytest.mark.parametrize("source", SOURCES)
def test_trial_does_not_change_the_record_of_a_file_without_templates(tmp_path, source):
    file = File(tmp_path / "app.cluster.yml", **source(NODES))
    records = [ScheduledTopologies("one", "host a", [str(file.path)], (), tried).record for tried in ({}, trial(file))]
    assert records[0] == records[1]
