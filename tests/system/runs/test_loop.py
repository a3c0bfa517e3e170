# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A loop on real nodes heals faults as they occur, and reports each event immediately."""

import json
import os
import re
import shutil
import signal
import sys
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.harness.ansible.background import MEMBERSHIP, STATUS_EVENTS, events_in, run, run_playbook
from tests.harness.ansible.command import Ansible
from tests.harness.ansible.inventories import write
from tests.harness.dns.nameserver import Nameserver, nameserver
from tests.harness.erlang.beam import BASENAME, COOKIE, Beam, beams, is_whole, join, static_mesh
from tests.harness.erlang.clusters import lost_links
from tests.harness.kubernetes.double import kube_api
from tests.harness.leaks import sockets
from tests.harness.report.output import read_report
from tests.harness.waiting import wait_until

LONG = 3600
"""A duration in seconds that no test waits out."""
QUERY = "app.example.test"

pytestmark = pytest.mark.long


def by_dns(server: Nameserver, nodes: list[Beam], **options: Any) -> dict[str, Any]:
    return {
        "topology": "chat",
        "strategy": "dns",
        "config": {**server.config, "query": QUERY, "node_basename": BASENAME, "types": ["A"]},
        "driver_config": {"cookie": COOKIE, "port": nodes[0].port},
        "policy": {"confirmation_interval": 0.1, "absent_for": 0},
        "duration": LONG,
        "interval": 0.5,
        **options,
    }


def by_list(nodes: list[Beam], **options: Any) -> dict[str, Any]:
    return static_mesh(nodes, topology="chat") | options


def stored_verdicts(ansible: Ansible) -> dict[str, str]:
    """Return the verdict of each topology's last finished run, from the default state directory."""
    files = Path(ansible.environment["ANSIBLE_HOME"], "selfheal.cluster").glob("*/state.json")
    states = (json.loads(file.read_text() or "{}") for file in files)
    return {state["topology"]: state["verdict"][0] for state in states if state.get("verdict")}


class Events:
    """Checks the events in an events file, each of which is expected exactly once."""

    def __init__(self, file: Path) -> None:
        self._file = file
        self._expected: list[tuple[str, str | None]] = []

    @property
    def all(self) -> list[tuple[str, str | None]]:
        return [(event["event"], event["node"]) for event in events_in(self._file)]

    def expect(self, *events: tuple[str, str | None]) -> None:
        """Wait for the next events, and assert that they are these, in any order."""
        known = len(self._expected)
        self._expected += sorted(events, key=str)
        wait_until(lambda: len(self.all) >= len(self._expected), 60, f"{events} after {self.all}")
        seen = self.all
        assert [*seen[:known], *sorted(seen[known:], key=str)] == self._expected
        self._expected = seen


@pytest.fixture
def events(tmp_path: Path) -> Events:
    return Events(tmp_path / "events")


def test_loop_handles_discovery_changes_and_failures_without_reconnecting(
    ansible: Ansible, tmp_path: Path, events: Events
) -> None:
    with beams(5) as nodes, nameserver({QUERY: [node.address for node in nodes[:4]]}) as server:
        *staying, gone, newcomer = nodes
        with run(ansible, by_dns(server, nodes, events_file=str(tmp_path / "events"))) as running:
            events.expect(*(("joined", node.name) for node in nodes[1:4]))
            ours = staying[0].names("nodes(hidden)")
            server.set_addresses(QUERY, [node.address for node in nodes])
            events.expect(("joined", newcomer.name))
            server.set_addresses(QUERY, [node.address for node in (*staying, newcomer)])
            events.expect(("left", gone.name))
            server.remove(QUERY)
            events.expect(("round_failed", None))
            assert is_whole([*staying, newcomer])
            server.set_addresses(QUERY, [node.address for node in nodes])
            events.expect(("joined", gone.name), ("recovered", None))
            assert is_whole(nodes)
            assert lost_links([*staying, newcomer], but=[gone]) == {}
            assert staying[0].names("nodes(hidden)") == ours
            expected = f"round_failed: discovery failed, so nothing was changed: DNS query {QUERY} A"
            assert running.shows(expected), running.output
            assert running.process.poll() is None
            os.kill(running.worker, signal.SIGTERM)
            output = running.ends()
            result = running.result
        assert is_whole(nodes)
    assert not result.get("failed"), result
    in_result = [
        (event["event"], event["node"])
        for event in result["events"]
        if event["event"] not in STATUS_EVENTS and "id" not in event
    ]
    assert in_result == events.all
    assert (result["changed"], result["converged"], result["status"]) == (True, True, "complete"), json.dumps(result)
    assert COOKIE not in output


def test_loop_reports_when_a_frozen_member_stops_and_resumes_responding(
    ansible: Ansible, tmp_path: Path, events: Events
) -> None:
    with beams(3) as nodes:
        join(nodes[:2])
        other = nodes[2]
        options = by_list(nodes, interval=0.5, duration=LONG, events_file=str(tmp_path / "events"))
        with run(ansible, {**options, "driver_config": {**options["driver_config"], "timeout": 1}}) as running:
            assert running.shows("chat "), running.output
            assert running.shows(" started: until "), running.output
            # A node is reported as lost only if it responded in an earlier run. The verdict appears when a run ends.
            assert running.shows("verdict_changed: whole"), running.output
            other.freeze()
            assert running.shows(f"lost {other.name}: the node stopped responding: "), running.output
            assert running.shows("verdict_changed: not_whole (was whole)"), running.output
            other.thaw()
            assert running.shows(f"back {other.name}: the node is responding again"), running.output
            assert running.shows("verdict_changed: whole (was not_whole)"), running.output
            os.kill(running.worker, signal.SIGTERM)
            assert " ended: interrupted; " in running.ends()
    assert {("lost", other.name), ("back", other.name)} <= set(events.all)


def test_loop_reads_a_changed_cookie_file_again(ansible: Ansible, tmp_path: Path) -> None:
    file = tmp_path / "cookie"
    file.write_text("a-cookie-that-no-node-has")
    with beams(2) as nodes:
        options = by_list(nodes, interval=0.5, duration=LONG)
        with run(ansible, {**options, "driver_config": {"port": nodes[0].port, "cookie_file": str(file)}}) as running:
            assert running.shows("rejected the cookie"), running.output
            file.write_text(COOKIE)
            assert running.shows(" recovered: "), running.output
            assert is_whole(nodes)
            file.unlink()
            assert running.shows("round_failed: driver_config.cookie_file: there is no file"), running.output


def test_temporarily_missing_ca_file_does_not_end_the_loop(ansible: Ansible, tmp_path: Path, events: Events) -> None:
    with kube_api() as api, beams(2) as nodes:
        api.add_slice("chat-1", [api.endpoint(node.address) for node in nodes])
        certificates, elsewhere = tmp_path / "ca.crt", tmp_path / "elsewhere"
        shutil.copy(api.ca_cert, certificates)
        options = by_list(nodes, interval=0.5, duration=LONG, events_file=str(tmp_path / "events"))
        config = {"namespace": api.namespace, "node_basename": BASENAME, **api.auth, "ca_cert": str(certificates)}
        with run(ansible, {**options, "strategy": "kubernetes", "config": config}) as running:
            events.expect(("joined", nodes[1].name))
            certificates.rename(elsewhere)
            expected = "round_failed: config.ca_cert: "
            wait_until(lambda: running.shows(expected), 60, f"{expected!r} in {running.output}")
            elsewhere.rename(certificates)
            wait_until(lambda: events.all[-1] == ("recovered", None), 60, f"recovery after {events.all}")
            # A run that was just reading the file fails with a different message, so there may be several events.
            assert set(events.all[1:-1]) == {("round_failed", None)}
            assert is_whole(nodes)


def test_members_that_join_and_leave_do_not_leak_sockets(ansible: Ansible, tmp_path: Path, events: Events) -> None:
    with beams(3) as nodes, nameserver({QUERY: [node.address for node in nodes]}) as server:
        options = by_dns(server, nodes, events_file=str(tmp_path / "events"))
        with run(ansible, options) as running:
            *staying, other = nodes
            events.expect(*(("joined", node.name) for node in nodes[1:]))
            # The count may include one DNS query, but three leaked sockets would still exceed it.
            before = sockets(running.worker)
            for _time in range(3):
                server.set_addresses(QUERY, [node.address for node in staying])
                events.expect(("left", other.name))
                wait_until(
                    lambda: other.names("nodes(hidden)") == frozenset(), 30, "the old connection to close", exact=True
                )
                server.set_addresses(QUERY, [node.address for node in nodes])
                events.expect(("joined", other.name))
            wait_until(lambda: sockets(running.worker) <= before, 30, f"no more than {before} sockets", exact=True)


def test_loop_ends_after_its_duration_and_leaves_a_healthy_cluster_unchanged(ansible: Ansible) -> None:
    with beams(3) as nodes:
        join(nodes)
        result = ansible.module(MEMBERSHIP, **by_list(nodes, duration=3, interval=0.5))
        assert (result["changed"], result["converged"]) == (False, True), json.dumps(result)
        assert 1 < result["rounds"] <= 6
        assert result["events"] == []

        nodes[2].kill()
        nodes[1].kill()
        nodes[0].kill()
        run_ = ansible.task(MEMBERSHIP, **by_list(nodes, duration=1, interval=0.3, driver_config={"cookie": COOKIE}))
        assert "none of the 3 desired nodes answered" in run_.output


def test_check_mode_runs_once_instead_of_looping(ansible: Ansible) -> None:
    with beams(2) as nodes:
        run_ = ansible.task(MEMBERSHIP, "--check", **by_list(nodes, duration=LONG))
        assert not nodes[0].peers()
        assert "joined" not in run_.ok().output


@pytest.mark.parametrize(
    ("options", "problem"),
    [
        ({"duration": -1}, "duration: '-1' is not between 0 and 31622400 seconds"),
        ({"interval": "often"}, "interval: 'often' is not a duration"),
        ({"interval": "0"}, "interval: '0' is not between 0.1 and 86400 seconds"),
        ({"interval": "ttl"}, "interval: the value 'ttl' needs DNS records, which strategy 'static'"),
        ({"watch": "maybe"}, "watch: 'maybe' is not 'auto', true or false"),
        ({"events_file": "/nowhere/at/all"}, "events_file: '/nowhere/at/all': No such file or directory"),
    ],
)
def test_invalid_loop_option_is_rejected_before_the_loop_starts(
    ansible: Ansible, options: dict[str, Any], problem: str
) -> None:
    options = {"strategy": "static", "config": {"nodes": ["app@127.0.0.1"]}, "duration": LONG, **options}
    run_ = ansible.task(MEMBERSHIP, topology="chat", **options)
    assert f"topology 'chat': {problem}" in run_.text


@pytest.mark.parametrize(
    ("number", "packed"),
    [
        pytest.param(signal.SIGINT, ["pay"], id="Ctrl-C, one as a module"),
        pytest.param(signal.SIGTERM, [], id="SIGTERM"),
        pytest.param(signal.SIGTERM, ["chat", "pay"], id="SIGTERM, both as modules"),
    ],
)
def test_interrupted_playbook_still_prints_its_summary_and_writes_the_status_page(
    ansible: Ansible, tmp_path: Path, number: signal.Signals, packed: list[str]
) -> None:
    with beams(3) as nodes:
        topology = static_mesh(nodes, duration=LONG)
        topologies = {"chat": topology, "pay": topology}
        file = write(tmp_path, topologies, discover=False)
        (tmp_path / "python").symlink_to(Path(sys.executable).resolve())
        another_python = {"ansible_python_interpreter": str(tmp_path / "python")}
        hosts = tmp_path / "hosts.yml"
        hosts.write_text(yaml.safe_dump({"topologies": {"hosts": dict.fromkeys(packed, another_python)}}))
        page = tmp_path / "status.html"
        arguments = ("selfheal.cluster.converge", "-i", str(file), "-i", str(hosts), "-e", f"report_page={page}")
        with run_playbook(ansible, *arguments) as running:
            for name in topologies:
                assert running.shows(f"\n{name} ", 60), running.output
            wait_until(lambda: is_whole(nodes), 60, "the loops to heal")
            wait_until(lambda: stored_verdicts(ansible) == dict.fromkeys(topologies, "whole"), 60, "both runs to end")
            running.descendants()
            running.process.send_signal(number)
            assert running.shows("PLAY RECAP"), running.output
            output = running.ends()
        assert running.process.returncode == -number
        assert is_whole(nodes)
    for name in topologies:
        assert f"{name} " in output
        assert re.search(rf"{name} [\d:]+ ended: interrupted; whole, 3 of 3 connected; ", output), output
        assert f">{name}<" in page.read_text()
    assert read_report(output, name).verdict == "whole"
    assert "ERROR" not in output
