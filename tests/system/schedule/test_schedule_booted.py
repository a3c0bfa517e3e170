# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the behaviour of the role ``schedule``'s units under a running systemd."""

import base64
import json
import re
from collections.abc import Callable, Iterator
from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.harness.erlang.beam import BASENAME, COOKIE, Beam, beams, is_whole
from tests.harness.kubernetes.double import kube_api
from tests.harness.schedule.booted import ANSIBLE_PLAYBOOK, Booted, Control, booted
from tests.harness.schedule.machine import AS_NOBODY
from tests.harness.schedule.project import HOOK_OUTPUT, OPTIONS, project_files, write_project
from tests.harness.schedule.role import Role, changed, topology_of_nodes
from tests.harness.waiting import wait_until

UNIT = "selfheal.service"
CREDENTIAL = f"/run/credentials/{UNIT}/CHAT_COOKIE"
CONFIG_DIR = "/etc/selfheal/selfheal"
TIMEOUT = 120
LONG = 3600
"""A number of seconds that no test waits for."""
pytestmark = [pytest.mark.booted, pytest.mark.timeout(1800)]


@pytest.fixture(scope="module")
def host() -> Iterator[Booted]:
    with booted() as made:
        yield made


@pytest.fixture
def schedule(host: Booted) -> Iterator[Role]:
    made = Role(
        Control(host),
        host.write,
        schedule_backend="systemd",
        schedule_ansible_playbook=ANSIBLE_PLAYBOOK,
        schedule_collections_path=None,
        schedule_systemd_start=None,
        schedule_secrets={"CHAT_COOKIE": COOKIE},
    )
    yield made
    if host.exists(CONFIG_DIR):
        made.apply(schedule_state="absent").ok()


@pytest.fixture
def nodes() -> Iterator[list[Beam]]:
    with beams(3) as made:
        yield made


def unit_properties(host: Booted, unit: str = UNIT) -> dict[str, str]:
    return dict(line.split("=", 1) for line in host.ok("systemctl", "show", unit).splitlines())


def journal(host: Booted, *arguments: str) -> list[dict[str, Any]]:
    """Return the journal entries since the machine was installed."""
    lines = host.ok("journalctl", "--quiet", "--no-pager", "--all", "--output=json", *arguments).splitlines()
    return [json.loads(line) for line in lines]


def service_log(host: Booted) -> str:
    """Return the service's log, including systemd's messages about it."""
    return host.ok("journalctl", "--quiet", "--no-pager", f"--unit={UNIT}")


def runs(host: Booted) -> list[tuple[int, int]]:
    """Return the times of the first and last log entry of each run, in order."""
    times: dict[str, list[int]] = {}
    for line in journal(host, f"_SYSTEMD_UNIT={UNIT}"):
        times.setdefault(line["_SYSTEMD_INVOCATION_ID"], []).append(int(line["__REALTIME_TIMESTAMP"]))
    return sorted((min(seen), max(seen)) for seen in times.values())


def wait(host: Booted, condition: Callable[[], bool], what: str) -> None:
    try:
        wait_until(condition, TIMEOUT, what)
    except AssertionError as error:
        raise AssertionError(f"{error}: {unit_properties(host)['ActiveState']}: {service_log(host)[-5000:]}") from None


def assert_heals(host: Booted, nodes: list[Beam]) -> None:
    """Break the mesh, and wait until it is whole."""
    for node in nodes:
        node.forget()
    nodes[0].eval("global:disconnect()")
    wait_until(lambda: bool(nodes[0].downs()), TIMEOUT, "the mesh to break")
    wait(host, lambda: is_whole(nodes), "a whole mesh")


def assert_removed(host: Booted) -> None:
    listed = host.ok("systemctl", "list-units", "--all", "--plain", "--no-legend", "selfheal.*")
    found = host.ok("find", "/etc", "/run", "/var/lib", "-name", "selfheal*", "-not", "-path", "/run/host/*")
    assert (listed, found) == ("", "")


def assert_secret_is_private(host: Booted, cookie: str = COOKIE) -> None:
    """Check that an unprivileged user cannot read the secret, and that it is not in the journal or the unit."""
    for path in (f"{CONFIG_DIR}/CHAT_COOKIE.secret", f"{CONFIG_DIR}/app.cluster.yml", CREDENTIAL):
        denied = host.run(*AS_NOBODY, "cat", path)
        assert denied.returncode != 0, path
        assert "Permission denied" in denied.stdout, denied.stdout
    assert cookie not in host.ok("journalctl", "--quiet", "--no-pager", "--all", "--output=export")
    assert cookie not in host.ok("systemctl", "show", UNIT) + host.ok("systemctl", "cat", UNIT)


def test_systemd_timer_heals_the_cluster_every_few_seconds(schedule: Role, host: Booted, nodes: list[Beam]) -> None:
    schedule.inventory(chat=topology_of_nodes(nodes))
    assert changed(schedule.apply("--check", "--diff", schedule_interval=0.5)) > 0
    assert_removed(host)
    assert changed(schedule.apply(schedule_interval=0.5)) > 0
    wait(host, lambda: is_whole(nodes), "a whole mesh")
    assert changed(schedule.apply(schedule_interval=0.5)) == 0
    assert changed(schedule.apply("--check", schedule_interval=0.5)) == 0
    assert_heals(host, nodes)
    wait(host, lambda: len(runs(host)) > 3, "some runs")
    times = runs(host)
    assert all(before[1] <= after[0] for before, after in pairwise(times)), times
    assert "connected; joined " in service_log(host)
    no_news = "chat: whole: 3 of 3 connected"
    wait(host, lambda: re.search(f"{no_news}(?!;)", service_log(host)), "a run without news")
    entries = journal(host, f"_SYSTEMD_UNIT={UNIT}")
    quiet = next(one["_SYSTEMD_INVOCATION_ID"] for one in entries if one["MESSAGE"].strip() == no_news)
    assert [one["MESSAGE"].strip() for one in entries if one["_SYSTEMD_INVOCATION_ID"] == quiet] == [no_news]
    wait(host, lambda: host.exists(CREDENTIAL), "a run")
    assert "selfheal.timer" in host.ok("systemctl", "list-timers", "selfheal.timer")

    host.reboot()
    assert_heals(host, nodes)

    host.ok("systemctl", "stop", "selfheal.timer", UNIT)
    assert unit_properties(host)["ActiveState"] == "inactive", service_log(host)
    assert changed(schedule.apply(schedule_interval=0.5)) == 1, "only the start is a change"
    assert_heals(host, nodes)
    assert changed(schedule.apply(schedule_state="absent")) > 0
    assert_removed(host)
    assert changed(schedule.apply(schedule_state="absent")) == 0


def test_schedule_role_restarts_units_that_an_interrupted_run_left_outdated(
    schedule: Role, host: Booted, nodes: list[Beam]
) -> None:
    schedule.inventory(chat=topology_of_nodes(nodes[:1]))
    schedule.apply(schedule_interval=LONG).ok()
    # Write everything but start nothing, like an interrupted run
    written = {"schedule_systemd_start": False}
    schedule.inventory(chat=topology_of_nodes(nodes))
    schedule.apply(schedule_interval=0.5, **written).ok()
    assert changed(schedule.apply(schedule_interval=0.5)) == 1, "only the restart is a change"
    wait(host, lambda: is_whole(nodes), "a whole mesh")

    loop = {"schedule_loop": True, "schedule_interval": 0.5}
    wrong = {"schedule_secrets": {"CHAT_COOKIE": "another-cookie"}}
    schedule.apply(**loop, **wrong).ok()
    schedule.apply(**loop, **written).ok()
    assert changed(schedule.apply(**loop)) == 1, "only the restart is a change"
    assert_heals(host, nodes)
    assert changed(schedule.apply(**loop)) == 0


def test_systemd_timer_keeps_firing_after_a_failed_or_hung_run(schedule: Role, host: Booted, nodes: list[Beam]) -> None:
    chat = {
        **topology_of_nodes(nodes),
        "strategy": "erlang_hosts",
        "config": {"file": "/nowhere", "node_basename": BASENAME},
    }
    schedule.inventory(chat=chat)
    schedule.apply(schedule_interval=1).ok()
    wait(host, lambda: unit_properties(host)["Result"] == "exit-code", "a failed run")
    assert host.run("systemctl", "is-failed", UNIT).stdout.strip() == "failed"
    schedule.inventory(chat=topology_of_nodes(nodes))
    schedule.apply(schedule_interval=1, schedule_deadline=1).ok()
    wait(host, lambda: unit_properties(host)["Result"] == "timeout", "a run to time out")
    schedule.apply(schedule_interval=1).ok()
    wait(host, lambda: is_whole(nodes), "a whole mesh")
    wait(host, lambda: unit_properties(host)["Result"] == "success", "a run that succeeds")


def test_loop_service_keeps_healing_the_cluster_until_it_is_stopped(
    schedule: Role, host: Booted, nodes: list[Beam]
) -> None:
    schedule.inventory(chat=topology_of_nodes(nodes))
    loop = {"schedule_loop": True, "schedule_interval": 0.5}
    assert changed(schedule.apply(**loop)) > 0
    wait(host, lambda: is_whole(nodes), "a whole mesh")
    process = unit_properties(host)["MainPID"]
    assert changed(schedule.apply(**loop)) == 0
    assert unit_properties(host)["MainPID"] == process
    assert_heals(host, nodes)
    wait(host, lambda: f"joined {nodes[1].name}" in service_log(host), "the events")
    assert_secret_is_private(host)
    assert COOKIE not in host.ok("sh", "-c", f"cat /proc/{process}/environ /proc/{process}/cmdline | tr '\\0' '\\n'")
    assert unit_properties(host)["MainPID"] == process, "the same process healed the cluster"

    host.ok("systemctl", "kill", "--signal=KILL", UNIT)
    wait(host, lambda: unit_properties(host)["MainPID"] not in (process, "0"), "another one in its place")
    assert_heals(host, nodes)
    host.reboot()
    assert_heals(host, nodes)

    host.ok("systemctl", "stop", UNIT)
    ended = unit_properties(host)
    assert (ended["ActiveState"], ended["Result"]) == ("inactive", "success"), service_log(host)
    assert "Traceback" not in service_log(host)
    wait_until(lambda: not any(node.names("nodes(hidden)") for node in nodes), TIMEOUT, "the module to end")
    assert changed(schedule.apply(schedule_state="absent")) > 0
    assert_removed(host)
    assert changed(schedule.apply(schedule_state="absent")) == 0


def test_loop_service_in_watch_mode_picks_up_node_changes_and_a_new_secret(
    schedule: Role, host: Booted, tmp_path: Path
) -> None:
    loop = {"schedule_loop": True, "schedule_watch": True, "schedule_interval": LONG}
    with kube_api() as api, beams(4) as nodes:
        first = [api.endpoint(node.address, f"chat-{number}") for number, node in enumerate(nodes)]
        api.add_slice("chat-1", first[:3], service="chat", labels={"app": "chat"})
        of_api = {
            "kubeconfig": "{{ lookup('ansible.builtin.env', 'CHAT_KUBECONFIG_FILE') }}",
            "namespace": api.namespace,
            "node_basename": BASENAME,
            "selector": "app=chat",
        }
        schedule.inventory(chat={**topology_of_nodes(nodes), "strategy": "kubernetes", "config": of_api})
        kubeconfig = self_contained(Path(api.kubeconfig(tmp_path / "config")))
        wrong = {"CHAT_COOKIE": "another-cookie", "CHAT_KUBECONFIG": kubeconfig}
        schedule.apply(**loop, schedule_secrets=wrong).ok()
        wait(host, lambda: api.watches == 1, "the watch")
        assert not any(node.peers() for node in nodes)
        secrets = {"CHAT_COOKIE": COOKIE, "CHAT_KUBECONFIG": kubeconfig}
        assert changed(schedule.apply(**loop, schedule_secrets=secrets)) == 2, (
            "only the secret and the restart are changes"
        )
        wait(host, lambda: is_whole(nodes[:3]), "a whole mesh")
        api.set_slice("chat-1", first)
        wait(host, lambda: is_whole(nodes), "the newcomer")
        wait(host, lambda: f"joined {nodes[3].name}" in service_log(host), "the event")
        assert_secret_is_private(host)
        assert_secret_is_private(host, api.token)
        schedule.apply(schedule_secrets=secrets, schedule_interval=LONG).ok()
        wait(
            host,
            lambda: unit_properties(host)["Type"] == "oneshot" and api.watches == 0,
            "the loop to give way to a timer",
        )
        wait(host, lambda: unit_properties(host)["ActiveState"] == "inactive", "the timer's run to end")
        assert unit_properties(host)["Result"] == "success", service_log(host)


def self_contained(kubeconfig: Path) -> str:
    """Return the kubeconfig's text with its CA certificate inlined."""
    content = yaml.safe_load(kubeconfig.read_text())
    cluster = content["clusters"][0]["cluster"]
    authority = Path(cluster.pop("certificate-authority")).read_bytes()
    cluster["certificate-authority-data"] = base64.b64encode(authority).decode()
    return yaml.safe_dump(content)


def test_dynamic_user_takes_over_the_state_that_root_has_used_before_the_first_run(
    schedule: Role, host: Booted, nodes: list[Beam]
) -> None:
    file = schedule.inventory(chat=topology_of_nodes(nodes))
    schedule.apply(schedule_systemd_start=False).ok()
    schedule.ansible.environment["CHAT_COOKIE_FILE"] = f"{CONFIG_DIR}/CHAT_COOKIE.secret"
    schedule.ansible.playbook("selfheal.cluster.pause", "-i", str(file), "-e", "for=1h").ok()
    states = ("find", "/var/lib/selfheal-selfheal/", "-name", "state.json")
    (state,) = host.ok(*states).split()
    host.ok("systemctl", "daemon-reload")
    host.ok("systemctl", "start", UNIT)
    assert host.ok(*states).split() == [state]
    assert json.loads(host.ok("cat", state))["scheduled"]
    assert not is_whole(nodes)


def test_trial_runs_the_project_in_the_sandbox_and_a_failed_one_changes_nothing(
    schedule: Role, host: Booted, nodes: list[Beam]
) -> None:
    place = Path("/root/my site")
    write_project(place, project_files(nodes), host.write)
    options = {f"schedule_{name}": value for name, value in OPTIONS.items()}
    options |= {"schedule_trial": None, "schedule_interval": LONG}
    options["schedule_inventories"] = [str(place / name) for name in OPTIONS["inventories"]]
    schedule.ansible.environment["ANSIBLE_CONFIG"] = str(place / "ansible.cfg")
    run = schedule.apply(**options).ok()
    assert "chat split" in run.text, run.output
    wait(host, lambda: HOOK_OUTPUT in service_log(host), "the hook")
    assert is_whole(nodes[:2])
    assert changed(schedule.apply(**options)) == 0

    snapshot = ("sh", "-c", "find /etc/selfheal* /etc/systemd/system /run/systemd/system -type f -exec md5sum {} +")
    before = host.ok(*snapshot)
    # Root can read this file, and the service cannot.
    write_project(place, project_files(nodes, on_leave=f"{place}/hooks/joined.yml"), host.write)
    run = schedule.apply(**options)
    assert run.code != 0
    assert "the trial run failed: topology 'chat': on_leave" in run.text
    assert host.ok(*snapshot) == before
    assert "trial" not in host.ok("systemctl", "list-units", "--all")

    run = schedule.apply(**options, schedule_systemd_settings={"SupplementaryGroups": "absent"})
    assert run.code != 0
    assert "the trial has no result" in run.text
