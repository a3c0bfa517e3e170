# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows the recipe that makes a new pod wait for its join, with real nodes, controllers and a loop."""

import json
import os
import re
import signal
import subprocess
import time
from contextlib import ExitStack, contextmanager

import pytest
import yaml

from tests.harness.ansible.background import descendants_of, events_in, run
from tests.harness.ansible.command import Ansible
from tests.harness.dns.nameserver import nameserver
from tests.harness.docs.code_blocks import files, guide
from tests.harness.erlang.beam import COOKIE, write_cookie
from tests.harness.erlang.hosts import hosts, network
from tests.harness.kubernetes.double import RealCluster
from tests.harness.kubernetes.node import CONTAINED, node, probe_command
from tests.harness.kubernetes.own_cluster import own_cluster
from tests.harness.waiting import wait_until

APPS = "/apis/apps/v1/namespaces/chat"
FOREVER = 3000
"""A value of JOIN_SECONDS with which only a join makes a pod ready before the test times out."""


def _shown(index):
    return yaml.safe_load(guide("kubernetes_rollouts")[index].text)


def _tutorial(file):
    return yaml.safe_load(files(guide("kubernetes_tutorial"))[file])


class Application:
    """The tutorial's Erlang node or the Elixir guide's release, with the page's probe."""

    def __init__(self, language, home):
        self.home, self.is_release = home, language == "elixir"
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(home), "LC_ALL": "C.UTF-8"}
        self.driver_config = {"cookie_file": str(write_cookie(home, COOKIE))}
        if self.is_release:
            self.driver_config["port"] = 9100
            (home / "rel").mkdir()
            for name, content in files(guide("elixir")).items():
                (home / name).write_text(content)
            subprocess.run(["mix", "release", "--path", "app"], cwd=home, env=self.environment, check=True)

    def container(self, join_seconds, boot_seconds=0):
        (main,) = _tutorial("chat.yml")["spec"]["template"]["spec"]["containers"]
        limit, _address, cookie = main["env"]
        limit["value"] = str(join_seconds)
        if self.is_release:
            main |= json.loads(json.dumps(_shown(-1)).replace("/app/", f"{self.home}/app/"))
            main["command"][-1] = f"CHAT_ADDRESS=$POD_IP LC_ALL=C.UTF-8 exec {self.home}/app/bin/chat start"
            cookie["name"] = "RELEASE_COOKIE"
            del main["readinessProbe"]
        main["command"][-1] = f"sleep {boot_seconds}; {main['command'][-1]}"
        return main

    def peers(self, address):
        """Return the addresses of a node's visible peers, or None if the node does not respond."""
        target = ["-address", f"{address}:9100"] if self.is_release else ["-name", f"chat@{address}"]
        command = ["erl_call", "-R", *target, "-timeout", "30", "-a", "erlang nodes"]
        done = subprocess.run(command, env=self.environment, capture_output=True, text=True, check=False)
        return None if done.returncode else set(re.findall(r"@([^']+)", done.stdout))


class Cluster:
    """The namespace ``chat``. While a test waits, the nameserver follows the page's Service, like cluster DNS."""

    def __init__(self, api, names, application):
        self.api, self._names, self._application, self._records = api, names, application, []
        api.request("POST", "/api/v1/namespaces", {"metadata": {"name": "chat"}})
        api.write("POST", "secrets", "chat", body={"metadata": {"name": "chat"}, "stringData": {"cookie": COOKIE}})
        api.write("POST", "services", "chat", body=_shown(1))
        plain = {"clusterIP": "None", "selector": {"app": "chat"}}
        api.write("POST", "services", "chat", body={"metadata": {"name": "chat"}, "spec": plain})

    def spec(self, replicas, *seconds):
        spec = _tutorial("chat.yml")["spec"] | {"replicas": replicas}
        spec["template"]["spec"]["containers"] = [self._application.container(*seconds)]
        return spec

    def change(self, spec):
        self.api.request("PATCH", f"{APPS}/deployments/chat", {"spec": spec})

    def ready(self, count, at_least=0):
        """Wait for this many ready pods, and return their addresses. There must never be fewer than ``at_least``."""

        def has_count():
            time.sleep(0.3)
            if (records := self._endpoints("chat-nodes")) != self._records:
                self._names.replace("chat.test", A=records)
                self._records = records
            found[:] = self._endpoints("chat")
            assert len(found) >= at_least, "an outage"
            return len(found) == count

        found = []
        wait_until(has_count, 180, f"{count} ready pods")
        return set(found)

    def _endpoints(self, service):
        path = "/apis/discovery.k8s.io/v1/namespaces/chat/endpointslices?labelSelector=kubernetes.io/service-name%3D"
        listed = [one for part in self.api.request("GET", path + service)["items"] for one in part["endpoints"] or []]
        return sorted(one["addresses"][0] for one in listed if one["conditions"]["ready"])

    def assert_meshed(self, addresses):
        """Assert that the nodes are all linked before an old pod would stop."""
        peers = self._application.peers
        wait_until(lambda: all(peers(one) == addresses - {one} for one in addresses), 15, "the mesh", exact=True)

    @contextmanager
    def loop(self, strategy):
        """Run a loop, and yield its file of events."""
        home = self._application.home
        config = {
            "kubernetes": {**_shown(0)["config"], **self.api.auth},
            "dns": {"query": "chat.test", "node_basename": "chat", **self._names.config},
        }
        options = {"strategy": strategy, "config": config[strategy], "driver_config": self._application.driver_config}
        options |= {"duration": "1h", "interval": 5, "events_file": str(home / "events")}
        with run(Ansible(home), options) as running:
            try:
                assert running.shows("started", 180), running.output
                yield home / "events"
            finally:
                running.descendants()
                running.shows("ended:", 0)
                print(running.output)


@contextmanager
def _cluster(application, directory):
    with own_cluster() as kubeconfig, node(api := RealCluster(str(kubeconfig)), directory), nameserver() as names:
        yield Cluster(api, names, application)


@pytest.mark.runs("kubernetes_rollouts.rst", "include_not_ready", "minReadySeconds", '-name "chat@')
def test_tutorial_uses_the_recipe():
    source, rollout, probe = map(_shown, (0, 2, 3))
    spec = _tutorial("chat.yml")["spec"]
    assert source.items() <= _tutorial("chat.cluster.yml")["topologies"]["chat"].items()
    assert rollout.items() <= spec.items()
    assert probe.items() <= spec["template"]["spec"]["containers"][0].items()


@pytest.mark.isolated
@pytest.mark.timeout(900)
@pytest.mark.parametrize(("language", "strategy"), [("erlang", "kubernetes"), ("elixir", "dns")])
def test_new_pods_wait_for_their_join(language, strategy, tmp_path_factory):
    application = Application(language, tmp_path_factory.mktemp("home"))
    with _cluster(application, tmp_path_factory.mktemp("node")) as cluster:
        # Without a loop, a single pod starts and is replaced.
        cluster.api.request("POST", f"{APPS}/deployments", {"metadata": {"name": "chat"}, "spec": cluster.spec(1, 10)})
        first = cluster.ready(1)
        cluster.change(cluster.spec(1, 16))
        (second,) = cluster.ready(2, at_least=1) - first
        assert cluster.ready(1, at_least=1) == {second}
        wait_until(lambda: application.peers(second) == set(), 120, "a node without peers")

        with cluster.loop(strategy) as events:
            # A pod that boots slowly joins its predecessor.
            cluster.change(cluster.spec(1, FOREVER, 8))
            (third,) = cluster.ready(2, at_least=1) - {second}
            assert application.peers(third) == {second}
            assert cluster.ready(1, at_least=1) == {third}

            # Two new pods outnumber the old one.
            cluster.change({"replicas": 3})
            cluster.assert_meshed(cluster.ready(3, at_least=1))
            assert "round_failed" not in {event["event"] for event in events_in(events)}


@pytest.mark.isolated
@pytest.mark.timeout(900)
@pytest.mark.runs("kubernetes_rollouts.rst", "include_not_ready", "kind: Service")
def test_stateful_set_starts_from_nothing(tmp_path_factory):
    application = Application("erlang", tmp_path_factory.mktemp("home"))
    with _cluster(application, tmp_path_factory.mktemp("node")) as cluster, cluster.loop("kubernetes"):
        spec = cluster.spec(3, 30, 3) | {"serviceName": "chat"}
        del spec["strategy"]
        cluster.api.request("POST", f"{APPS}/statefulsets", {"metadata": {"name": "chat"}, "spec": spec})
        for count in (1, 2, 3):
            cluster.assert_meshed(cluster.ready(count))


@pytest.mark.isolated
@pytest.mark.timeout(600)
@pytest.mark.parametrize(
    "language", ["erlang", pytest.param("elixir", marks=pytest.mark.runs("kubernetes_rollouts.rst", "/app/erts"))]
)
def test_probe_succeeds_after_its_time_whatever_the_node_does(language, tmp_path):
    application, address, seconds = Application(language, tmp_path), "127.0.0.1", 3
    main = application.container(seconds)
    environment = application.environment | {"POD_IP": address, "COOKIE": COOKIE, "RELEASE_COOKIE": COOKIE}

    def assert_waits_and_succeeds(client="erl_call", **changes):
        command = [*CONTAINED, *(word.replace("erl_call", client) for word in probe_command(main, "startup"))]
        variables, start = {**environment, "JOIN_SECONDS": str(seconds), **changes}, time.monotonic()
        done = subprocess.run(command, env=variables, capture_output=True, timeout=seconds + 20, check=True)
        assert time.monotonic() - start >= seconds
        assert done.stdout + done.stderr == b""

    assert_waits_and_succeeds()  # no node
    with ExitStack() as stack:
        process = stack.enter_context(subprocess.Popen([*CONTAINED, *main["command"]], env=environment))
        stack.callback(process.kill)
        wait_until(lambda: application.peers(address) == set(), 120, "the node")
        assert_waits_and_succeeds()  # the probe is not a peer
        assert_waits_and_succeeds(client="missing_program")
        os.kill(beam := descendants_of(process.pid)[0], signal.SIGSTOP)
        assert_waits_and_succeeds()
        os.kill(beam, signal.SIGCONT)
        (other := tmp_path / "other").mkdir()
        write_cookie(other, "wrong")
        assert_waits_and_succeeds(HOME=str(other), RELEASE_COOKIE="wrong")


@pytest.mark.parametrize(("old", "join_each_other"), [(2, False), (1, True)])
def test_two_new_nodes_that_cannot_reach_the_old_ones(old, join_each_other):
    with network(2, old) as net, hosts(net) as nodes:
        net.converge(nodes[2:])
        net.cut()
        assert ([one.name for one in nodes[:2]] in net.converge(nodes)["islands"]) is join_each_other
