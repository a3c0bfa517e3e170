# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which runs may use a topology's ConfigMap. tests/state/test_two_clusters.py has the real API server and playbooks."""

import copy
import json
import time
from uuid import uuid4

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import CONTEXT_VARIABLE
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.config_maps import ConfigMapClient
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import RoundAborted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import MaintenanceRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import registry

from ..._planner.plans import mesh
from .cluster_files import NODES, OTHERS, File

pytestmark = pytest.mark.usefixtures("host")
NAME = "selfheal-state-chat"
POD = {"SELFHEAL_CLUSTER_SCHEDULE": "heal", "KUBERNETES_SERVICE_HOST": "api", "SELFHEAL_CLUSTER_POD_NAMESPACE": "ops"}
HOSTS = {"strategy": "inventory", "config": {"sources": ["hosts.ini"], "hosts": "web", "node_basename": "app"}}


def dns(query="chat.test"):
    return {"strategy": "dns", "config": {"query": query, "node_basename": "app"}}


def pods(**config):
    return {"strategy": "kubernetes", "config": {"selector": "app=chat", "node_basename": "app", **config}}


def awx(inventory, schedule=""):
    launch = json.dumps({"launch": {"templates": {"converge": schedule} if schedule else None}})
    return {"JOB_ID": "1", "AWX_HOST": "awx", "INVENTORY_ID": inventory, CONTEXT_VARIABLE: launch}


def at(network):
    return {name: f"{network}.{number}" for number, name in enumerate(sorted(NODES), 1)}


class Site:
    """A namespace in memory, and the runs that keep their state there."""

    def __init__(self, directory, monkeypatch):
        self.objects, self.ahead, self.polls = {}, 0.0, 0
        self._directory, self._monkeypatch = directory, monkeypatch
        monkeypatch.setattr(ConfigMapClient, "server_time", lambda _client: time.time() + self.ahead)
        monkeypatch.setattr(ConfigMapClient, "list", lambda _client, _selector: copy.deepcopy(self.objects))
        monkeypatch.setattr(ConfigMapClient, "get", lambda _client, name: copy.deepcopy(self.objects.get(name)))
        monkeypatch.setattr(ConfigMapClient, "write", self._write)

    def _write(self, content, is_dry_run=False):
        created = {"uid": str(uuid4()), "creationTimestamp": "2020-01-01T00:00:00Z"}
        stored = {**content, "metadata": created | content["metadata"]}
        if not is_dry_run:
            self.objects[content["metadata"]["name"]] = stored
        return stored

    def file(self, place, nodes, memory="kubernetes://ops", **options):
        """Write a cluster file, whose source lists these nodes from now on. None is a source that fails."""
        addresses = nodes if isinstance(nodes, dict) else dict.fromkeys(nodes or ())
        found = Discovery.complete([Node(name, address=address) for name, address in addresses.items()])
        file = File(self._directory / place / "app.cluster.yml", frozenset(addresses), memory=memory, **options)
        file.found = Discovery.failed(["the source is down"]) if nodes is None else found

        def discover(_source):
            self.polls += 1
            return file.found

        self._monkeypatch.setattr(registry, "discover", discover)
        self.polls = 0
        return file

    def is_refused(self, place, nodes, environment=frozendict(), **options):
        """Converge a cluster that needs a connect. A refused run must store and change nothing."""
        file, before = self.file(place, nodes, **options), copy.deepcopy(self.objects)
        if nodes:
            file.cluster.isolate(max(nodes))
        with pytest.MonkeyPatch.context() as patch:
            for name, value in environment.items():
                patch.setenv(name, value)
            try:
                result = file.converge(file.found)
            except RoundAborted as error:
                if "belongs to another cluster" not in str(error):
                    assert nodes is None
                    return False
                assert self.objects == before
                return True
        assert result["memory"]["location"]
        assert bool(result["connected"]) == bool(nodes)
        return False

    def save_as_release_3(self):
        data = self.objects[NAME]["data"]
        data["state.json"] = json.dumps({k: v for k, v in json.loads(data["state.json"]).items() if k != "users"})


@pytest.fixture
def site(tmp_path, monkeypatch):
    return Site(tmp_path, monkeypatch)


ELSEWHERE = "kubernetes://ops?context=central"
TWO_CLUSTERS = {
    "static lists": (("production", NODES, {}), ("staging", OTHERS, {})),
    "hosts files": (("production", NODES, HOSTS), ("staging", OTHERS, HOSTS)),
    "DNS names": (("production", NODES, dns()), ("staging", OTHERS, dns("staging.test"))),
    "equal names": (("production", at("10.1.0"), HOSTS), ("staging", at("10.2.0"), HOSTS)),
    "equal names in two namespaces": (
        ("production", at("10.1.0"), {**pods(namespace="production"), "environment": POD}),
        ("staging", at("10.2.0"), pods(namespace="staging")),
    ),
    "contexts": (
        ("production", NODES, {**pods(context="production"), "memory": ELSEWHERE}),
        ("staging", OTHERS, {**pods(context="staging"), "memory": ELSEWHERE}),
    ),
    "schedule names": (
        ("pod", NODES, {"environment": POD}),
        ("pod", OTHERS, {"environment": POD | {"SELFHEAL_CLUSTER_SCHEDULE": "staging"}}),
    ),
    "namespaces of pods": (
        ("pod", NODES, {**dns(), "environment": POD}),
        ("pod", OTHERS, {**dns("staging.test"), "environment": POD | {"SELFHEAL_CLUSTER_POD_NAMESPACE": "staging"}}),
    ),
    "AWX schedules": (
        ("runner", NODES, {**dns(), "environment": awx("1", "production")}),
        ("runner", OTHERS, {**dns("staging.test"), "environment": awx("2", "staging")}),
    ),
    "AWX inventories": (("runner", NODES, {"environment": awx("1")}), ("runner", OTHERS, {"environment": awx("2")})),
    "staging at zero": (("production", NODES, HOSTS), ("staging", (), HOSTS)),
    "staging's source fails": (("production", NODES, HOSTS), ("staging", None, HOSTS)),
    "production at zero": (("production", (), dns()), ("staging", OTHERS, dns("staging.test"))),
}


@pytest.mark.parametrize(("first", "second"), TWO_CLUSTERS.values(), ids=TWO_CLUSTERS)
def test_second_cluster_is_refused_and_the_first_goes_on(site, first, second):
    outcomes = [site.is_refused(place, nodes, **options) for place, nodes, options in (first, second) * 2]
    assert outcomes == [False, True] * 2


ONE_CLUSTER = {
    "blue/green in a list": [("ann", NODES, {}), ("ann", OTHERS, {}), ("ann", NODES, {})],
    "blue/green in DNS": [("pod", NODES, {**dns(), "environment": POD}), ("ann", OTHERS, dns())],
    "blue/green by hand beside the schedule": [
        ("ann", NODES, {}),
        ("pod", NODES, {"environment": POD}),
        ("ann", OTHERS, {}),
        ("pod", NODES, {"environment": POD}),
    ],
    "edited source": [("ann", NODES, {}), ("ann", OTHERS, dns()), ("ann", NODES, dns("green.test"))],
    "edited scope": [("ann", NODES, dns()), ("bob", OTHERS, {**dns(), "policy": {"scope": ["*"]}})],
    "edited schedule": [("a", NODES, {"environment": POD}), ("b", OTHERS, {**dns(), "environment": POD})],
    "edited AWX schedule": [
        ("a", NODES, {"environment": awx("1", "heal")}),
        ("b", OTHERS, {**dns(), "environment": awx("2", "heal")}),
    ],
    "moved file": [("old", NODES, {}), ("new", NODES, dns())],
    "from zero": [("pod", NODES, {**dns(), "environment": POD}), ("ann", (), dns()), ("bob", OTHERS, dns())],
    "from zero in a hosts file": [
        ("pod", (), {**HOSTS, "environment": POD}),
        ("ann", NODES, HOSTS),
        ("pod", NODES, {**HOSTS, "environment": POD}),
    ],
    "to zero": [("pod", NODES, {**HOSTS, "environment": POD}), ("ann", (), HOSTS)],
    "failing source": [("pod", NODES, {**HOSTS, "environment": POD}), ("ann", None, HOSTS)],
    "two ways to the API": [
        ("pod", NODES, {**pods(), "environment": POD}),
        ("ann", OTHERS, {**pods(context="production"), "environment": {"KUBECONFIG": "/ann/config"}}),
    ],
    "two ways to the nodes": [
        ("pod", at("10.1.0"), {**HOSTS, "environment": POD}),
        ("ann", at("192.0.2"), HOSTS),
        ("pod", at("10.1.0"), {**HOSTS, "environment": POD}),
    ],
    "two sources and two ways to the nodes": [
        ("ann", at("127.0.0"), HOSTS),
        ("pod", at("10.1.0"), {**pods(), "environment": POD}),
    ],
}


@pytest.mark.parametrize("runs", ONE_CLUSTER.values(), ids=ONE_CLUSTER)
def test_one_cluster_is_never_refused(site, runs):
    assert not any(site.is_refused(place, nodes, **options) for place, nodes, options in runs)


@pytest.mark.parametrize(("namespace", "is_other"), [("staging", True), ("production", False)])
def test_selector_without_a_namespace_lists_the_cluster_of_its_context(site, tmp_path, namespace, is_other):
    contexts = [
        {"name": name, "context": {"cluster": "api", "namespace": default}}
        for name, default in (("ann", "production"), ("bob", namespace))
    ]
    clusters = [{"name": "api", "cluster": {"server": "https://127.0.0.1:1"}}]
    (tmp_path / "kubeconfig").write_text(json.dumps({"clusters": clusters, "contexts": contexts}))
    environment = {"KUBECONFIG": str(tmp_path / "kubeconfig")}
    assert not site.is_refused("ann", NODES, environment, **pods(context="ann"))
    assert site.is_refused("bob", OTHERS, environment, **pods(context="bob")) == is_other


def test_new_clone_may_replace_all_hosts_of_a_hosts_file(site, tmp_path):
    for clone, nodes in (("ann", NODES), ("job", OTHERS)):
        (tmp_path / clone / ".git").mkdir(parents=True)
        (tmp_path / clone / ".git/config").write_text("\turl = git@git.test:a/ops.git\n")
        file = site.file(clone, nodes, **HOSTS)
        file.topology.source.config["sources"][:] = [str(tmp_path / clone / "hosts.ini")]
        assert file.converge(nodes)["memory"]["location"]


def test_template_with_two_inventories_is_two_clusters(site, monkeypatch):
    def converge(stage, nodes):
        monkeypatch.setenv(CONTEXT_VARIABLE, json.dumps({"inventories": [f"/{stage}"]}))
        file = site.file("ann", nodes)
        file.path.write_text(json.dumps({"topologies": {"chat": {"strategy": "static", "config": "{{ nodes }}"}}}))
        file.converge(nodes)

    converge("production", NODES)
    with pytest.raises(RoundAborted, match="another cluster"):
        converge("staging", OTHERS)
    converge("production", OTHERS)


def test_config_map_is_free_a_day_after_its_last_use(site):
    assert not site.is_refused("production", NODES)
    site.ahead = 86000
    assert site.is_refused("staging", OTHERS)
    site.ahead = 86500
    assert [site.is_refused("staging", OTHERS), site.is_refused("production", NODES)] == [False, True]


@pytest.mark.parametrize(("production", "staging"), [({}, {}), (dns(), dns("staging.test"))])
@pytest.mark.parametrize("nodes", [NODES, frozenset({"app@new1", "app@new2"})], ids=["unchanged", "blue/green"])
def test_state_of_release_3_stays_with_its_cluster(site, production, staging, nodes):
    assert not site.is_refused("production", NODES, **production)
    site.save_as_release_3()
    assert site.is_refused("staging", OTHERS, **staging)
    assert not site.is_refused("production", nodes, **production)


def test_pause_or_maintenance_alone_is_a_use(site):
    site.file("production", NODES).pause()
    assert site.is_refused("staging", OTHERS)
    assert site.file("laptop", NODES).is_paused
    site.objects.clear()
    record = MaintenanceRecord(time.time() + 60, name=min(NODES), listed=tuple(NODES))
    site.file("production", NODES).open_state().store.update(lambda state: state.maintenance.update(a=record))
    assert [site.is_refused("staging", OTHERS), site.is_refused("laptop", NODES)] == [True, False]


def test_status_and_check_mode_fail_too(site):
    assert not site.is_refused("production", NODES)
    staging, before = site.file("staging", OTHERS), copy.deepcopy(site.objects)
    staging.open_state = lambda: open_state(staging.topology, staging.memory, cluster_file=str(staging.path))
    for run in (staging.inspect, lambda nodes: staging.converge(nodes, check=True)):
        with pytest.raises(RoundAborted, match=r"another cluster.*production/app\.cluster\.yml"):
            run(OTHERS)
    assert site.objects == before


def test_loop_that_opened_an_empty_config_map_is_refused_until_that_is_deleted(site):
    staging = site.file("staging", OTHERS)
    state = staging.open_state()
    staging.open_state = lambda: state
    state.store.start_round()
    assert not site.is_refused("production", NODES)
    with pytest.raises(RoundAborted, match="another cluster"):
        staging.converge(OTHERS)
    site.objects.clear()
    assert not staging.is_paused


def test_known_run_needs_no_further_poll_and_no_write(site):
    assert not any(site.is_refused(place, NODES) for place in ("ann", "bob"))
    users = json.loads(site.objects[NAME]["data"]["state.json"])["users"]
    assert not any(site.is_refused(place, NODES) for place in ("bob", "ann"))
    assert (site.polls, json.loads(site.objects[NAME]["data"]["state.json"])["users"]) == (0, users)


def test_state_of_another_cluster_is_not_reported_as_a_pause(site):
    assert not site.is_refused("production", NODES)
    staging = site.file("staging", OTHERS)
    state = staging.open_state()
    state.store.update(lambda _state: None)
    assert state.store.is_foreign
    assert state.build_state_summary(staging.found, mesh((5, 6)))["paused"] is None
