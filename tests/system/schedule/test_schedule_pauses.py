# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A schedule obeys a pause. Otherwise, the pause or the installation fails."""

import json
import re
import shlex
import subprocess
from collections.abc import Generator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.harness.ansible.command import Ansible
from tests.harness.ansible.inventories import static, write
from tests.harness.erlang.beam import COOKIE, beams, is_whole
from tests.harness.paths import COLLECTIONS
from tests.harness.schedule.machine import ANSIBLE_PLAYBOOK, AS_NOBODY
from tests.harness.schedule.role import Scheduler, Service, scheduler

RUN = "/etc/selfheal/selfheal/run"
OUTPUT = "/var/lib/selfheal/selfheal/output"
HOME = "/var/lib/ann"
FILE = f"{HOME}/app.cluster.yml"
pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]


def write_file(schedule: Scheduler, nodes, file=FILE, name="chat", **options):
    chat = static(*(one.name for one in nodes), driver_config={"cookie": COOKIE, "port": nodes[0].port}, **options)
    schedule.host.write(file, json.dumps({"plugin": "selfheal.cluster.nodes", "topologies": {name: chat}}))


def as_user(schedule: Scheduler, playbook: str, *arguments: str, file=FILE) -> tuple[bool, str]:
    variables = {"HOME": HOME, "ANSIBLE_REMOTE_TEMP": f"{HOME}/tmp", "ANSIBLE_COLLECTIONS_PATH": COLLECTIONS}
    environment = ["env", "-i", "PATH=/usr/bin:/bin", "LC_ALL=C.UTF-8", *(f"{k}={v}" for k, v in variables.items())]
    command = [ANSIBLE_PLAYBOOK, "-i", file, f"selfheal.cluster.{playbook}", *arguments]
    done = schedule.host.run(*AS_NOBODY, *environment, *command)
    return done.returncode == 0, " ".join(done.stdout.split())


def as_root(schedule: Scheduler, duration: str):
    schedule.ansible.playbook("selfheal.cluster.pause", "-i", FILE, "-e", f"for={duration}").ok()


def is_schedule_paused(schedule: Scheduler) -> bool:
    schedule.host.run(RUN)
    return "no changes are made until" in " ".join(schedule.host.read(OUTPUT).split())


@pytest.mark.parametrize("backend", ["cron", "systemd"])
def test_root_shares_the_state_of_another_users_schedule_before_its_first_run(tmp_path: Path, backend: str) -> None:
    options = {"backend": backend, f"{backend}_user": "nobody", "trial": backend == "cron", "inventories": [FILE]}
    home = "/var/lib/selfheal/selfheal" if backend == "cron" else "/var/lib/selfheal-selfheal"
    with scheduler(tmp_path, **options) as schedule, beams(2) as nodes:
        write_file(schedule, nodes)
        schedule.apply().ok()
        schedule.ansible.playbook("selfheal.cluster.converge", "-i", FILE, "--check").ok()
        assert schedule.host.run("ls", "-A", home).stdout == "", "neither the trial nor check mode has stored anything"
        as_root(schedule, "1h")
        tasks = [
            {"selfheal.cluster.membership_info": {"topology": "chat"}},
            {"selfheal.cluster.membership": {"topology": "chat"}},
            {"selfheal.cluster.membership": {"topology": "chat", "duration": 1, "interval": 1}},
            {"ansible.builtin.include_role": {"name": "selfheal.cluster.converge"}, "vars": {"topology_name": "chat"}},
        ]
        for playbook in ("selfheal.cluster.status", [{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]):
            assert "does not share" not in schedule.ansible.playbook(playbook, "-i", FILE).ok().text
        assert schedule.host.run("find", home, "-not", "-user", "nobody").stdout == ""

        if backend == "cron":
            schedule.host.run(RUN)
        else:
            Service(schedule.host, "selfheal").start().communicate(timeout=300)
        assert not is_whole(nodes)
        (state,) = schedule.host.run("find", home, str(tmp_path), "-name", "state.json").stdout.split()
        assert state.startswith(home)
        assert "last used by a sch" in schedule.ansible.playbook("selfheal.cluster.status", "-i", FILE, "-v").text


def test_ordinary_user_beside_the_cron_job_of_root(tmp_path: Path) -> None:
    with scheduler(tmp_path, backend="cron", cron_user="root", inventories=[FILE]) as schedule, beams(2) as nodes:
        schedule.host.run("install", "-d", "-o", "nobody", HOME)
        write_file(schedule, nodes)
        schedule.apply().ok()
        succeeded, output = as_user(schedule, "pause", "-e", "for=2h")
        assert not succeeded
        assert "Run the playbook as root or as the schedule's user" in output
        web = {"plugin": "selfheal.cluster.nodes", "topologies": {"web": static("web@127.0.0.1")}}
        schedule.host.write(f"{HOME}/web.cluster.yml", json.dumps(web))
        assert as_user(schedule, "pause", "-e", "for=1s", file=f"{HOME}/web.cluster.yml")[0]

        as_root(schedule, "2h")  # before the schedule's first run
        assert is_schedule_paused(schedule)
        assert "no changes are made until" in as_user(schedule, "converge")[1]
        assert not as_user(schedule, "pause", "-e", "for=0")[0]

        write_file(schedule, nodes, policy={"scope": ["*"]})
        schedule.apply(schedule_trial=None).ok()
        assert is_schedule_paused(schedule)
        assert not is_whole(nodes)
        as_root(schedule, "0")
        assert not is_schedule_paused(schedule)
        assert is_whole(nodes)


@pytest.mark.parametrize(
    "trial",
    [
        True,
        False,
    ],
)
def test_installation_during_a_pause_fails_until_the_file_has_the_pause(tmp_path: Path, trial: bool) -> None:
    options = {"backend": "cron", "cron_user": "nobody", "inventories": [FILE], "trial": trial}
    with scheduler(tmp_path, **options) as schedule, beams(2) as nodes:
        write_file(schedule, nodes)
        as_root(schedule, "2h")
        refused = schedule.apply()
        assert (bool(refused.code), schedule.host.exists("/etc/cron.d/selfheal")) == (True, False)
        write_file(schedule, nodes, paused_until=re.findall(r"set paused_until: \W*([\dTZ:-]+)", refused.text)[0])
        schedule.apply().ok()
        assert is_schedule_paused(schedule)
        assert not is_whole(nodes)


def test_pause_fails_on_the_controller_that_has_installed_a_schedule_elsewhere(tmp_path: Path) -> None:
    ansible = Ansible(tmp_path)
    (tmp_path / "staging").mkdir()
    file, staging = write(tmp_path, {"chat": static("a@a")}), write(tmp_path / "staging", {"chat": static("b@b")})
    options = {"backend": "kubernetes", "inventories": [str(file)], "kubernetes_namespace": "ops"}
    options.update(kubernetes_output=str(tmp_path / "manifests"), kubernetes_image="selfheal:test")

    def install():
        variables = json.dumps({f"schedule_{name}": value for name, value in options.items()})
        return ansible.playbook("selfheal.cluster.schedule", "-e", variables)

    def pause(path):
        return ansible.playbook("selfheal.cluster.pause", "-i", str(path), "-e", "for=2h")

    pause(staging).ok()
    install().ok()
    refused = pause(file)
    assert refused.code
    assert "the schedule 'selfheal' (namespace ops) would not see the pause" in refused.text
    pause(staging).ok()
    subprocess.run(shlex.split(re.findall(r"run `(rm [^`]+)`", refused.text)[0]), check=True)
    pause(file).ok()
    assert "so it was not installed" in install().text


@contextmanager
def staging_beside_production(tmp_path: Path) -> Generator[tuple[Scheduler, str]]:
    """One cluster file has a template, which each inventory fills with its own nodes.

    Check that staging stays apart, and then yield the schedule of production and the inventory of staging.
    """
    production, staging = f"{HOME}/production.json", f"{HOME}/staging.json"
    options = {"backend": "cron", "cron_user": "root", "inventories": [production, FILE], "trial": True}
    with scheduler(tmp_path, **options) as schedule, beams(4) as nodes:
        schedule.host.run("install", "-d", "-o", "nobody", HOME)
        for inventory, own in ((production, nodes[:2]), (staging, nodes[2:])):
            schedule.host.write(inventory, json.dumps({"all": {"vars": {"chat_nodes": [one.name for one in own]}}}))
        chat = {**static(), "config": {"nodes": "{{ chat_nodes }}"}}
        chat["driver_config"] = {"cookie": COOKIE, "port": nodes[0].port}
        schedule.host.write(FILE, json.dumps({"plugin": "selfheal.cluster.nodes", "topologies": {"chat": chat}}))
        schedule.apply().ok()
        assert COOKIE not in schedule.host.read("/etc/selfheal-selfheal.json")

        succeeded, output = as_user(schedule, "converge", "-i", staging)
        assert (succeeded, "the schedule" in output, is_whole(nodes[2:])) == (True, False, True), output
        succeeded, output = as_user(schedule, "pause", "-i", staging, "-e", "for=2h")
        assert (succeeded, "the schedule" in output) == (True, False), output

        def pause_as_root(inventory: str) -> str:
            return (
                schedule.ansible.playbook("selfheal.cluster.pause", "-i", inventory, "-i", FILE, "-e", "for=2h")
                .ok()
                .text
            )

        assert "the schedule" not in pause_as_root(staging)
        assert not is_schedule_paused(schedule)
        assert is_whole(nodes[:2])
        assert "This applies to the schedule 'selfheal'" in pause_as_root(production)
        assert is_schedule_paused(schedule)
        yield schedule, staging


def test_staging_is_apart_from_the_schedule_of_production(tmp_path: Path) -> None:
    with staging_beside_production(tmp_path) as (schedule, staging):
        refused = schedule.apply(schedule_inventories=[staging, FILE])
        assert (bool(refused.code), "another schedule_name" in refused.text) == (True, True), refused.text
        assert is_schedule_paused(schedule)


def test_staging_is_installed_under_another_name_or_after_the_removal_of_production(tmp_path: Path) -> None:
    with staging_beside_production(tmp_path) as (schedule, staging):
        assert (
            "Heals: chat (" in schedule.apply(schedule_inventories=[staging, FILE], schedule_name="staging").ok().text
        )
        schedule.apply(schedule_inventories=[staging, FILE], schedule_state="absent").ok()
        schedule.apply(schedule_inventories=[staging, FILE]).ok()


def test_rolling_refuses_until_the_schedule_that_would_miss_it_is_paused(tmp_path: Path) -> None:
    tasks, log = f"{HOME}/restart.yml", f"{HOME}/visited"
    with scheduler(tmp_path, backend="cron", cron_user="root", inventories=[FILE]) as schedule, beams(2) as nodes:
        schedule.host.run("install", "-d", "-o", "nobody", HOME)
        write_file(schedule, nodes)
        visit = {"ansible.builtin.shell": f"echo {{{{ rolling_node.name }}}} >>{log}", "changed_when": False}
        schedule.host.write(tasks, json.dumps([{**visit, "delegate_to": "localhost"}]))
        schedule.apply().ok()
        assert not is_schedule_paused(schedule)
        rolling = ("-e", f"rolling_tasks={tasks}")
        schedule.ansible.playbook("selfheal.cluster.rolling", "-i", FILE, *rolling, "--check").ok()  # shares the state

        for mode in (["--check"], []):
            succeeded, output = as_user(schedule, "rolling", *rolling, *mode)
            assert (succeeded, "would not see the maintenance" in output) == (False, True), output
        assert not schedule.host.exists(log)

        arguments = shlex.split(re.findall(r"run `[^`]*ansible-playbook ([^`]+)` as root", output)[0])
        schedule.ansible.playbook(*arguments).ok()
        assert is_schedule_paused(schedule)
        succeeded, output = as_user(schedule, "rolling", *rolling)
        assert succeeded, output
        assert sorted(schedule.host.read(log).split()) == sorted(one.name for one in nodes)


def test_template_keeps_its_schedule_when_the_same_inventory_gets_all_new_nodes(tmp_path: Path) -> None:
    production, staging = f"{HOME}/production.ini", f"{HOME}/staging.ini"
    options = {"backend": "cron", "cron_user": "nobody", "inventories": [production, FILE], "trial": True}
    with scheduler(tmp_path, **options) as schedule, beams(4) as nodes:

        def write_inventory(path, own):
            schedule.host.write(path, f"[all:vars]\nchat_nodes={[one.name for one in own]}\n")

        def pause(inventory):
            schedule.ansible.playbook("selfheal.cluster.pause", "-i", inventory, "-i", FILE, "-e", "for=2h").ok()
            return is_schedule_paused(schedule)

        schedule.host.run("install", "-d", "-o", "nobody", HOME)
        write_inventory(production, nodes[:2])
        write_file(schedule, nodes, config={"nodes": "{{ chat_nodes }}"})
        schedule.apply().ok()
        schedule.host.run(RUN)
        write_inventory(production, nodes[2:3])
        write_inventory(staging, nodes[3:])
        assert (pause(staging), pause(production)) == (False, True)


@pytest.mark.parametrize(("backend", "keys"), [("cron", ("name", "place", "topologies", "files")), ("systemd", ())])
def test_schedule_without_a_usable_record_is_upgraded_by_the_printed_steps(tmp_path, backend, keys):
    record = "/etc/selfheal-selfheal.json"
    with scheduler(tmp_path, backend=backend, inventories=[FILE]) as schedule, beams(2) as nodes:
        host = schedule.host
        write_file(schedule, nodes)
        schedule.apply().ok()
        kept = "/var/lib/selfheal/selfheal/kept" if backend == "cron" else "/var/lib/selfheal-selfheal/kept"
        host.write(kept, "state")
        stored = json.loads(host.read(record))
        host.run("rm", record)
        if keys:
            host.write(record, json.dumps({key: stored[key] for key in keys}))

        paused = schedule.ansible.playbook("selfheal.cluster.pause", "-i", FILE, "-e", "for=1h")
        assert paused.code != 0
        assert "Install it again with the playbook selfheal.cluster.schedule" in paused.text
        refused = schedule.apply()
        assert refused.code != 0
        step = re.search(r"no usable record.*?`(.+?)`, and run the role again", refused.text)[1]
        assert host.run("sh", "-c", step).returncode == 0
        schedule.apply().ok()

        assert (json.loads(host.read(record)), host.read(kept)) == (stored, "state")
        as_root(schedule, "1h")
        assert host.run("sh", "-c", "ls /etc/selfheal-selfheal.pauses/*.pause").returncode == 0
