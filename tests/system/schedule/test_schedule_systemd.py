# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the systemd units that the role ``schedule`` writes, and for the commands in them."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.harness.erlang.beam import COOKIE, beams, is_whole
from tests.harness.schedule.machine import Machine
from tests.harness.schedule.role import SECRET, Scheduler, Service, changed, scheduler, topology_of_nodes

UNITS = "/etc/systemd/system"
CONFIG_DIR = "/etc/selfheal/selfheal"
TIMEOUT = 100
pytestmark = pytest.mark.timeout(1800)


@pytest.fixture
def schedule(tmp_path: Path) -> Iterator[Scheduler]:
    with scheduler(tmp_path, backend="systemd") as made:
        made.inventory(chat={"strategy": "static", "config": {"nodes": ["a@127.0.0.1"]}})
        yield made


def written(schedule: Scheduler) -> dict[str, str]:
    return {path: what for path, what in schedule.host.written().items() if not path.startswith("/run/")}


def assert_valid_and_hardened(host: Machine, *units: str) -> None:
    """Assert that systemd-analyze finds no problem in the units, and that their exposure score is low."""
    files = [f"{UNITS}/{unit}" for unit in units]
    verified = host.run("systemd-analyze", "verify", "--recursive-errors=no", *files)
    assert (verified.returncode, verified.stdout) == (0, "")
    analysis = host.run("systemd-analyze", "security", "--offline=true", "--no-pager", files[0]).stdout
    (exposure,) = re.findall(r"Overall exposure level for .*: ([\d.]+)", analysis)
    assert float(exposure) < 1.5, analysis


@pytest.mark.long
def test_systemd_schedule_switches_from_timer_to_loop_and_is_removed_completely(schedule: Scheduler) -> None:
    before = written(schedule)
    secret = {"schedule_secrets": {"CHAT_COOKIE": SECRET}}

    predicted = schedule.apply("--check", "--diff", "-vvv", **secret)
    assert changed(predicted) > 0
    assert written(schedule) == before
    made = schedule.apply("--diff", "-vvv", **secret)
    assert changed(made) == changed(predicted) + 1, "only enabling the unit is not predicted"
    assert SECRET not in predicted.output + made.output
    assert "+ExecStart=" in made.stdout
    assert "journalctl --unit selfheal.service" in made.stdout.rpartition("TASK")[2]
    assert not re.search(r"WARNING\](?!: No inventory|: provided hosts)", made.output)
    there = written(schedule)
    assert sorted(set(there) - set(before)) == [
        "/etc/selfheal",
        "/etc/selfheal-selfheal.json",
        "/etc/selfheal-selfheal.pauses",
        CONFIG_DIR,
        f"{CONFIG_DIR}/.sources",
        f"{CONFIG_DIR}/CHAT_COOKIE.secret",
        f"{CONFIG_DIR}/app.cluster.yml",
        f"{UNITS}/selfheal.service",
        f"{UNITS}/selfheal.timer",
        f"{UNITS}/timers.target.wants/selfheal.timer",
        "/var/lib/selfheal-selfheal",
    ]
    assert there[CONFIG_DIR].startswith("d700")
    assert there[f"{CONFIG_DIR}/CHAT_COOKIE.secret"].startswith("f600 root")
    assert there[f"{CONFIG_DIR}/app.cluster.yml"].startswith("f600 root")
    assert_valid_and_hardened(schedule.host, "selfheal.service", "selfheal.timer")
    assert changed(schedule.apply(**secret)) == 0
    assert written(schedule) == there

    assert changed(schedule.apply(schedule_secrets={"CHAT_COOKIE": "rotated"})) == 1
    assert schedule.host.read(f"{CONFIG_DIR}/CHAT_COOKIE.secret") == "rotated"

    loop = {"schedule_loop": True, "schedule_watch": True, "schedule_interval": 0.5}
    schedule.apply(**loop, schedule_systemd_user="backup", schedule_systemd_settings={"ProtectProc": "default"}).ok()
    assert_valid_and_hardened(schedule.host, "selfheal.service")
    service = Service(schedule.host, "selfheal")
    assert service.one("User") == "backup"
    assert service.all("ProtectProc") == ["invisible", "default"]
    assert " ".join(service.command).endswith(
        "--extra-vars topology_interval=0.5 --extra-vars topology_watch=auto "
        "--extra-vars converge_also_fail_on=state_unusable selfheal.cluster.converge"
    )
    assert "internal_poll_interval" in schedule.host.read(f"{CONFIG_DIR}/ansible.cfg")
    now = written(schedule)
    assert f"{UNITS}/multi-user.target.wants/selfheal.service" in now
    assert [path for path in now if "timer" in path or "COOKIE" in path] == []

    schedule.apply(**secret).ok()
    assert written(schedule) == there
    assert changed(schedule.apply("--check", schedule_state="absent")) > 0
    assert written(schedule) == there
    assert changed(schedule.apply(schedule_state="absent")) > 0
    assert written(schedule) == before
    assert changed(schedule.apply(schedule_state="absent")) == 0


@pytest.mark.long
def test_systemd_service_heals_the_cluster_as_an_unprivileged_user(schedule: Scheduler) -> None:
    with beams(3) as nodes:
        schedule.inventory(chat=topology_of_nodes(nodes))
        schedule.apply(schedule_secrets={"CHAT_COOKIE": COOKIE}).ok()
        process = Service(schedule.host, "selfheal").start()
        output = process.communicate(timeout=TIMEOUT)[0]
        assert process.returncode == 0, output
        assert "connected; joined " in output
        assert "state.json" in schedule.host.run("ls", "-R", "/var/lib/selfheal-selfheal/memory").stdout
        assert COOKIE not in output
        assert is_whole(nodes)


@pytest.mark.long
def test_systemd_unit_escapes_percent_signs_and_converts_durations_to_seconds(schedule: Scheduler) -> None:
    proxy = "http://m%40e%C3%A9%s@proxy.test:3128"
    lines = [f"HTTPS_PROXY={proxy} SHARE=5%", "FILE=%d/own ESCAPED=http://a%%40b@proxy.test"]
    settings = {"Environment": lines, "CPUQuota": "50%"}
    schedule.apply(schedule_systemd_settings=settings, schedule_interval="1h30m", schedule_deadline="PT2M").ok()
    assert_valid_and_hardened(schedule.host, "selfheal.service", "selfheal.timer")
    service = Service(schedule.host, "selfheal")
    assert [service.environment[name] for name in ("HTTPS_PROXY", "SHARE", "FILE", "ESCAPED")] == [
        *(proxy, "5%", "/run/credentials/selfheal.service/own", "http://a%40b@proxy.test")
    ]
    assert (service.one("CPUQuota"), service.one("TimeoutStartSec")) == ("50%", "120")
    assert "OnUnitInactiveSec=5400\n" in schedule.host.read(f"{UNITS}/selfheal.timer")
