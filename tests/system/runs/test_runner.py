# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that the runner handles all topologies in one process without one affecting another."""

import json
import os
import re
import signal
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.harness.ansible.background import run_playbook
from tests.harness.ansible.command import RUNNER, Ansible
from tests.harness.ansible.inventories import write
from tests.harness.dns.faults import faulty_nameserver, silence
from tests.harness.erlang.beam import COOKIE, beams, is_whole, static_mesh
from tests.harness.erlang.simulated import address, simulated
from tests.harness.kubernetes.credential_plugin import CredentialPlugin
from tests.harness.kubernetes.double import kube_api
from tests.harness.kubernetes.watching import params_of, requests
from tests.harness.loopback import free_port
from tests.harness.paths import BASE_PYTHON
from tests.harness.report.output import read_reports
from tests.harness.waiting import wait_until

CONVERGE = "selfheal.cluster.converge"
LONG = 600
THREADS_OF_ONE_RUN = 5
"""The number of threads in a process whose only run is waiting for a nameserver."""

pytestmark = pytest.mark.long


def inventory(directory: Path, **topologies: Any) -> Path:
    return write(directory, topologies, discover=False)


def with_hosts(directory: Path, **topologies: Any) -> Path:
    """Write a cluster file for a playbook that imports ours."""
    return write(directory, topologies, discover=False, topology_hosts=True)


def test_templates_and_invalid_text_from_a_source_stay_text_in_the_result(ansible, tmp_path):
    listing = tmp_path / "nodes.json"
    with beams(1) as nodes:
        listing.write_text(json.dumps([{"name": nodes[0].name, "attributes": {"a": "caf\udce9", "b": "{{ 6 * 7 }}"}}]))
        file = inventory(tmp_path, chat=static_mesh(nodes, strategy="command", config={"argv": ["cat", str(listing)]}))
        run = ansible.playbook("selfheal.cluster.status", "-i", str(file), "-e", f"node={nodes[0].name}").ok()
    assert "caf?" in run.stdout
    assert "{{ 6 * 7 }}" in run.stdout


def test_failure_of_one_topology_does_not_affect_the_others(ansible: Ansible, tmp_path: Path) -> None:
    with (
        beams(2) as one,
        beams(2, basename="web") as other,
        beams(2, basename="tell") as third,
        faulty_nameserver(silence) as silent,
    ):
        file = inventory(
            tmp_path,
            split=static_mesh(one),
            web=static_mesh(other),
            hanging={
                "strategy": "dns",
                "config": {"query": "x.test", "node_basename": "x", "timeout": 3, **silent.config},
                "driver_config": {"cookie": COOKIE},
            },
            misspelt=static_mesh(one, polcy={}),
            telling=static_mesh(third, on_join="hook.yml"),
        )
        message = "{{ inventory_hostname }} has {{ converge_event.node }}"
        (tmp_path / "hook.yml").write_text(yaml.safe_dump([{"ansible.builtin.debug": {"msg": message}}]))
        arguments = (CONVERGE, "-i", str(file), "-e", f"report_page={tmp_path / 'status.html'}")
        checked = ansible.playbook(*arguments, "--check", "--diff", "--limit", "split")
        assert re.search(r"split: split: 1 of 2 connected; .* would join ", checked.stdout), checked.output
        assert "--- before: split" in checked.stdout
        assert not is_whole(one)
        run = ansible.playbook(*arguments)
        assert run.code == 2, run.output
        assert is_whole(one)
        assert is_whole(other)
        lines = {line.split()[0]: line for line in run.stdout.splitlines() if re.match(r"[a-z]+  +\w", line)}
        assert {name: line.split()[1] for name, line in lines.items() if name in ("split", "web")} == {
            "split": "whole",
            "web": "whole",
        }
        assert "joined " in lines["split"]
        assert "hanging: discovery failed" in run.stdout
        assert "did you mean policy?" in run.stdout
        assert re.search("telling has tell@", run.stdout), run.stdout
        page = (tmp_path / "status.html").read_text()
        assert all(f">{name}<" in page for name in ("split", "web", "hanging"))
        assert COOKIE not in run.output + page


def test_runner_resolves_variables_as_an_ordinary_task_would(ansible: Ansible, tmp_path: Path) -> None:
    """This covers templates with ``hostvars``, dates and omitted options, whatever the first host or strategy is."""
    # Ansible redacts each value of an encrypted file in all output, so the port is not a short number.
    alone = {
        "strategy": "static",
        "config": {"nodes": ["app@127.0.0.1"]},
        "driver_config": {"cookie": COOKIE, "port": free_port("127.0.0.1")},
    }
    servers = "{{ ['server'] | map('extract', hostvars, 'ansible_host') | map('regex_replace', '^', 'app@') | list }}"
    file = inventory(
        tmp_path,
        dated={**alone, "paused_until": datetime(2099, 12, 24, 18, tzinfo=UTC)},
        elsewhere=alone,
        grouped={**alone, "config": {"nodes": servers}},
        omitted={**alone, "policy": "{{ nothing | default(omit) }}"},
        undefined={**alone, "on_join": "{{ nothing }}.yml"},
        without={**alone, "on_join": "missing.yml"},
    )
    password = tmp_path / "password"
    password.write_text("secret")
    ansible.run("ansible-vault", "encrypt", "--vault-password-file", str(password), str(file)).ok()
    hosts = tmp_path / "hosts.yml"
    server = {"server": {"ansible_host": "127.0.0.9"}}
    elsewhere = {"elsewhere": {"ansible_connection": "no.such.plugin"}}
    hosts.write_text(yaml.safe_dump({"all": {"hosts": server}, "topologies": {"hosts": elsewhere}}))
    run = ansible.playbook(
        *(CONVERGE, "-i", str(file), "-i", str(hosts), "--vault-password-file", str(password)),
        ANSIBLE_STRATEGY="free",
    )
    assert run.code == 2
    lines = dict(re.findall(r"^([a-z]+)  +(\w+(?: \w+)*)  ", run.stdout, re.MULTILINE))
    unreachable = dict.fromkeys(("dated", "grouped", "omitted", "undefined"), "no node answers")
    assert lines == {**unreachable, "elsewhere": "run failed", "without": "run failed"}, run.output
    assert "paused: no changes are made until 2099-12-24 18:00 UTC" in run.stdout
    assert re.search("^  grouped: server is down: .* at 127.0.0.9:", run.stdout, re.MULTILINE), run.output
    assert COOKIE not in run.output


def test_runner_respects_earlier_plays(ansible: Ansible, tmp_path: Path) -> None:
    """Earlier results and failed hosts carry over. The ``vars`` of ``import_playbook`` are no place for settings."""
    with beams(2) as one, beams(2, basename="web") as other:
        file = with_hosts(
            tmp_path, chat=static_mesh(one), held=static_mesh(other), web=static_mesh(other, on_join="missing.yml")
        )
        metrics = tmp_path / "metrics.prom"
        status = {"import_playbook": "selfheal.cluster.status"}
        report = {"include_role": {"name": "selfheal.cluster.report"}, "vars": {"report_metrics": str(metrics)}}
        hold = {"fail": {"msg": "held"}, "when": "inventory_hostname == 'held'"}
        between = {"hosts": "topologies", "gather_facts": False, "tasks": [report, hold]}
        for together in ("true", "false"):
            options = ("-i", str(file), "-e", f"converge_together={together}")
            run = ansible.playbook([status, between, {"import_playbook": CONVERGE}], *options)
            assert run.code == 2
            assert 'selfheal_cluster_verdict{topology="chat",verdict="split"} 1' in metrics.read_text()
            lines = [report[:2] for report in read_reports(run.stdout) if report.topology != "held"]
            assert lines == [("chat", "split"), ("web", "split"), ("chat", "whole"), ("web", "run failed")], run.output
            assert not other[0].peers()
            one[0].eval(f"erlang:disconnect_node('{one[1].name}')")
        for playbook in ("selfheal.cluster.status", CONVERGE):
            given = {"import_playbook": playbook, "vars": {"topology_driver_config": {"cookie": COOKIE, "port": 1}}}
            run = ansible.playbook([given], "-i", str(file))
            assert run.code == 2
            assert "topology_driver_config: is set in the vars of the play or of import_playbook" in run.stdout
            assert not is_whole(one)


def test_hook_option_that_is_not_a_path_fails_every_topology(ansible: Ansible, tmp_path: Path) -> None:
    alone = {"strategy": "static", "config": {"nodes": ["app@127.0.0.1"]}}
    file = inventory(tmp_path, chat=alone, web=alone)
    run = ansible.playbook(CONVERGE, "-i", str(file), "-e", '{"topology_on_join": 5}')
    reasons = re.findall("^  (chat|web): on_join: must be the path", run.stdout, re.MULTILINE)
    assert reasons == ["chat", "web"], run.output


def test_results_of_finished_topologies_survive_a_killed_runner_process(ansible: Ansible, tmp_path: Path) -> None:
    with beams(2) as one, beams(2, basename="web") as other, faulty_nameserver(silence) as silent:
        hanging = {
            "strategy": "dns",
            "config": {"query": "x.test", "node_basename": "x", "timeout": LONG, **silent.config},
            "driver_config": {"cookie": COOKIE},
        }
        file = inventory(tmp_path, chat=static_mesh(one), hanging=hanging, web=static_mesh(other, on_join="hook.yml"))
        (tmp_path / "hook.yml").write_text(yaml.safe_dump([{"ansible.builtin.debug": {"msg": "the hook of web ran"}}]))
        page = tmp_path / "status.html"
        with run_playbook(ansible, CONVERGE, "-i", str(file), "-e", f"report_page={page}") as running:
            wait_until(lambda: is_whole(one) and is_whole(other), 60, "the others to be healed")
            wait_until(
                lambda: not one[0].names("nodes(hidden)") and not other[0].names("nodes(hidden)"), 60, "their end"
            )
            wait_until(lambda: bool(silent.queries), 60, "the hanging query")
            # A run closes its connections before it sends its result, and its thread ends after that.
            runner = running.worker
            wait_until(lambda: len(os.listdir(f"/proc/{runner}/task")) <= THREADS_OF_ONE_RUN, 30, "their results")
            os.kill(runner, signal.SIGKILL)
            assert running.shows("PLAY RECAP"), running.output
            output = running.ends()
        lines = dict(re.findall(r"^([a-z]+)  +(\w+(?: \w+)*)  ", output, re.MULTILINE))
        assert lines == {"chat": "whole", "hanging": "run failed", "web": "whole"}, output
        assert "hanging: the runner process was ended by SIGKILL" in output
        assert "topology 'hanging': the run failed" in output
        assert "the hook of web ran" in output
        assert ">hanging<" in page.read_text()


def test_fleet_converges_with_more_members_than_the_open_file_limit(ansible: Ansible, tmp_path: Path) -> None:
    ansible.prefix = ("prlimit", "--nofile=128")
    with simulated() as port:
        fleet = {
            f"chat{number}": {
                "strategy": "static",
                "config": {"nodes": [f"app@{address(number * 10 + member)}" for member in range(1, 11)]},
                "driver_config": {"cookie": COOKIE, "port": port},
            }
            for number in range(40)
        }
        run = ansible.playbook(CONVERGE, "-i", str(inventory(tmp_path, **fleet))).ok()
    assert {run.of(name, RUNNER)["verdict"] for name in fleet} == {"whole"}


@pytest.mark.parametrize("whom", ["playbook", "worker"])
def test_loop_stops_when_its_parent_is_killed(ansible: Ansible, tmp_path: Path, whom: str) -> None:
    with beams(2) as nodes:
        file = inventory(tmp_path, chat=static_mesh(nodes, duration=LONG))
        with run_playbook(ansible, CONVERGE, "-i", str(file)) as running:
            wait_until(lambda: is_whole(nodes), 60, "the loop to heal")
            assert running.worker
            worker = running.descendants()[0]
            # A worker holds the lock of Ansible's result queue while it prints, and Ansible needs that lock to exit.
            assert running.shows("verdict_changed: whole"), running.output
            threads = Path(f"/proc/{worker}/task")
            wait_until(lambda: all(") S " in one.read_text() for one in threads.glob("*/stat")), 60, "an idle worker")
            os.kill(running.process.pid if whom == "playbook" else worker, signal.SIGKILL)
            running.ends()
        assert is_whole(nodes)


def test_playbook_writes_the_events_of_a_loop_to_its_events_file(ansible: Ansible, tmp_path: Path) -> None:
    """Two topologies share a file beside the cluster file, and each event is still printed once."""
    events = tmp_path / "events.jsonl"
    with beams(2) as nodes:
        loop = static_mesh(nodes, duration=LONG, events_file=events.name)
        file = inventory(tmp_path, chat=loop, web=loop)
        with run_playbook(ansible, CONVERGE, "-i", str(file)) as running:
            wait_until(lambda: events.exists() and events.read_text().count('"started"') == 2, 60, "both loops")
            running.process.send_signal(signal.SIGINT)
            output = running.ends()
    written = [json.loads(line) for line in events.read_text().splitlines()]
    assert sorted(one["topology"] for one in written if one["event"] == "ended") == ["chat", "web"]
    assert output.count(" started: ") == 2, output


def test_loop_that_cannot_start_is_reported_at_once(ansible: Ansible, tmp_path: Path) -> None:
    """A loop is retried if that can help. Invalid topologies do not keep the others out of the runner."""
    cookie = tmp_path / "cookie"
    with beams(2) as one, beams(2, basename="web") as other:
        late = static_mesh(other, driver_config={"cookie_file": str(cookie), "port": other[0].port})
        file = inventory(
            tmp_path,
            chat=static_mesh(one),
            late=late,
            misspelt=static_mesh(one, config={"nodez": []}),
            starting=static_mesh(one, on_awaiting_start="start.yml"),
            undefined=static_mesh(one, config="{{ nothing }}"),
        )
        (tmp_path / "start.yml").write_text("[]")
        with run_playbook(ansible, CONVERGE, "-i", str(file), "-e", f"topology_duration={LONG}") as running:
            assert running.shows("round_failed: driver_config.cookie_file: there is no file"), running.output
            for name, problem in (
                ("misspelt", "config.nodez"),
                ("starting", "on_awaiting_start: cannot be combined with duration"),
                ("undefined", "config: "),
            ):
                assert running.shows("ended: the loop failed: " + problem), running.output
                assert re.search(
                    f"^ *{name} .* ended: the loop failed: {re.escape(problem)}", running.output, re.MULTILINE
                )
            wait_until(lambda: is_whole(one), 60, "the healthy loop")
            assert not is_whole(other)
            cookie.write_text(COOKIE)
            cookie.chmod(0o600)
            wait_until(lambda: is_whole(other), 60, "the late one")
            running.process.send_signal(signal.SIGINT)
            assert running.shows("PLAY RECAP"), running.output
            output = running.ends()
        lines = dict(re.findall(r"^([a-z]+)  +(\w+(?: \w+)*)  ", output, re.MULTILINE))
        assert lines["misspelt"] == lines["starting"] == lines["undefined"] == "run failed", output


def test_when_condition_and_hook_errors_are_evaluated_per_topology(ansible: Ansible, tmp_path: Path) -> None:
    """Ansible evaluates the condition of a ``run_once`` task only for the first host, so the runner must do it."""
    with beams(2) as one, beams(2, basename="web") as other:
        file = with_hosts(
            tmp_path,
            chat=static_mesh(one),
            homeless=static_mesh(one, on_join="~nobody-of-this-name/joined.yml"),
            listed=static_mesh(one, on_join=["joined.yml"]),
            web=static_mesh(other),
        )
        for skipped, healed in (("web", one), ("chat", other)):
            run = ansible.playbook(
                [{"import_playbook": CONVERGE, "when": f"inventory_hostname != '{skipped}'"}], "-i", str(file)
            )
            assert run.code == 2
            assert is_whole(healed), run.output
            assert is_whole(other) == (skipped == "chat")
            lines = dict(re.findall(r"^([a-z]+)  +(\w+(?: \w+)*)  ", run.stdout, re.MULTILINE))
            assert skipped not in lines
            assert lines["homeless"] == lines["listed"] == "run failed", run.output


@pytest.mark.double("a real cluster does not expose its requests")
def test_credential_plugin_runs_once_for_all_topologies(ansible: Ansible, tmp_path: Path) -> None:
    with beams(1) as nodes, kube_api() as api:
        api.add_pod("chat", nodes[0].address)
        plugin = CredentialPlugin(api, tmp_path)
        config = {"kubeconfig": plugin.kubeconfig(), "namespace": "prod", "lookup": "pods", "node_basename": "app"}
        each = static_mesh(nodes, strategy="kubernetes", config=config)
        ansible.playbook(CONVERGE, "-i", str(inventory(tmp_path, chat=each, shop=each, pay=each))).ok()
        assert (plugin.runs, len(api.requests)) == (1, 3)


def test_loops_for_topologies_in_one_namespace_share_a_kubernetes_watch(ansible: Ansible, tmp_path: Path) -> None:
    with beams(2) as nodes, kube_api() as api:
        topologies = {}
        for node, name in zip(nodes, ("chat", "shop"), strict=True):
            api.add_pod(name, node.address, labels={"app": name})
            source = params_of(api, node_basename="app", selector=f"app={name}")
            topologies[name] = static_mesh(nodes, **source, duration=LONG)
        with run_playbook(ansible, CONVERGE, "-i", str(inventory(tmp_path, **topologies))) as running:
            selectors = "labelSelector", "app in (chat,shop)"
            wait_until(lambda: any(selectors in one.query.items() for one in requests(api)[1]), 60, "their watch")
            assert running.shows(" started: "), running.output
            assert api.watches <= 1
            running.process.send_signal(signal.SIGINT)
            running.ends()


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM], ids=["Ctrl-C", "SIGTERM"])
def test_interrupted_loops_return_their_results(ansible: Ansible, tmp_path: Path, number: signal.Signals) -> None:
    with beams(3) as nodes:
        loop = static_mesh(nodes, duration=LONG)
        file = inventory(tmp_path, chat=loop, pay=loop)
        with run_playbook(ansible, CONVERGE, "-i", str(file)) as running:
            wait_until(lambda: is_whole(nodes), 60, "the loops to heal")
            assert running.shows(" started: "), running.output
            running.process.send_signal(number)
            assert running.shows("PLAY RECAP"), running.output
            output = running.ends()
        assert running.process.returncode == -number
        assert is_whole(nodes)
        assert not list((ansible.home / "local").glob("*"))
        for name in ("chat", "pay"):
            assert f"{name} " in output.partition("TOPOLOGY")[2]


def recap(output: str) -> dict[str, tuple[int, int]]:
    """Return the changed and failed counts of each host."""
    found = re.findall(r"^(\w+) +: ok=\d+ +changed=(\d+) +unreachable=\d+ +failed=(\d+)", output, re.MULTILINE)
    return {host: (int(changed), int(failed)) for host, changed, failed in found}


@pytest.mark.parametrize(
    "options",
    [
        (),
        ("-v",),
        ("-e", "converge_together=false"),
    ],
    ids=["plain", "-v", "tasks"],
)
def test_each_topology_has_its_own_result_and_recap_line(ansible: Ansible, tmp_path: Path, options) -> None:
    with beams(1) as healthy, beams(2, basename="web") as split:
        broken = static_mesh(healthy, config={"nodez": []})
        file = with_hosts(tmp_path, broken=broken, healthy=static_mesh(healthy), split=static_mesh(split))
        checks = [
            "converge_result.converged",
            "converge_result.changed == (inventory_hostname == 'split')",
            "converge_result is not failed",
            "(converge_result.together[inventory_hostname] | default(converge_result)).converged",
            "'config.nodez' in hostvars.broken.converge_result.msg",
        ]
        if "-e" not in options:
            checks.append("hostvars.broken.converge_result is failed")
        after = {"hosts": "topologies", "gather_facts": False, "tasks": [{"assert": {"that": checks}}]}
        run = ansible.playbook([{"import_playbook": CONVERGE}, after], "-i", str(file), *options)
    assert recap(run.stdout) == {"broken": (0, 1), "healthy": (0, 0), "split": (1, 0)}, run.output
    assert sorted(line["host"] for line in run.results if line["action"] == "assert") == ["healthy", "split"]
    by_runner = {line["host"] for line in run.results if line["action"] == RUNNER}
    assert by_runner == (set() if "-e" in options else {"broken", "healthy", "split"})


def test_task_that_shows_a_diff_reports_the_change_of_that_topology_only(ansible: Ansible, tmp_path: Path) -> None:
    with beams(1) as healthy, beams(2, basename="web") as split:
        file = inventory(tmp_path, healthy=static_mesh(healthy), split=static_mesh(split))
        run = ansible.playbook(CONVERGE, "-i", str(file), "--diff").ok()
    (task,) = [text for text in run.stdout.split("TASK [") if "--- before: " in text]
    assert re.findall("^(?:--- before|changed): .*", task, re.MULTILINE) == ["--- before: split", "changed: [split]"]
    assert recap(run.stdout) == {"healthy": (0, 0), "split": (1, 0)}
    assert " joined " in run.stdout


@pytest.mark.parametrize("options", [(), ("-e", "converge_together=false")], ids=["runner", "tasks"])
def test_custom_stats_are_set_even_if_every_topology_fails(ansible: Ansible, tmp_path: Path, options) -> None:
    silent = {"strategy": "static", "config": {"nodes": ["app@127.0.0.1"]}}
    silent["driver_config"] = {"cookie": COOKIE, "port": 1}
    file = inventory(tmp_path, chat=silent, web={**silent, "config": {"nodez": []}})
    run = ansible.playbook(CONVERGE, "-i", str(file), *options, ANSIBLE_SHOW_CUSTOM_STATS="true")
    assert recap(run.stdout) == {"chat": (0, 1), "web": (0, 1)}
    stats = json.loads(run.stdout.rpartition("RUN: ")[2])["selfheal_cluster"]
    assert {name: one["verdict"] for name, one in stats.items()} == {"chat": "no_node_answers", "web": "run_failed"}


def test_topology_whose_ansible_host_is_unreachable_is_reported_as_failed(ansible: Ansible, tmp_path: Path) -> None:
    file = inventory(tmp_path, chat={"strategy": "static", "config": {"nodes": []}})
    ssh = tmp_path / "ssh"
    ssh.write_text("#!/bin/sh\necho 'no route to host' >&2; exit 255\n")
    ssh.chmod(0o755)
    remote = ("-e", f"ansible_connection=ssh ansible_ssh_executable={ssh}")
    run = ansible.playbook(CONVERGE, "-i", str(file), *remote, ANSIBLE_SHOW_CUSTOM_STATS="true")
    assert run.code == 4, run.output
    assert re.search("^chat: unreachable for Ansible\n  .*no route to host", run.stdout, re.MULTILINE), run.output
    assert '"verdict": "run_failed"' in run.stdout


@pytest.mark.parametrize("options", [(), ("-e", f"ansible_python_interpreter={BASE_PYTHON}")], ids=["here", "module"])
def test_debug_log_appears_with_vvv_and_holds_no_secret(ansible: Ansible, tmp_path: Path, options) -> None:
    with beams(2) as nodes:
        file = inventory(tmp_path, chat=static_mesh(nodes))
        run = ansible.playbook(CONVERGE, "-i", str(file), "-vvv", *options).ok()
    assert ("Using module file" in run.output) == bool(options)
    logged = [line for line in run.stdout.splitlines() if re.match(r"\S+Z chat: ", line)]
    assert any(nodes[1].name in line and "island" in line for line in logged), run.output
    assert COOKIE not in run.output
