# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the role ``schedule`` with Debian's cron, on a machine that has no other cron jobs."""

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.harness import http_service
from tests.harness.dns.faults import faulty_nameserver, silence
from tests.harness.erlang.beam import COOKIE, beams, is_whole
from tests.harness.messages import mentions
from tests.harness.receiver import POST, Receiver
from tests.harness.report.output import read_report
from tests.harness.schedule.machine import AS_NOBODY, CRON_PID_FILE
from tests.harness.schedule.role import SECRET, Scheduler, changed, scheduler, topology_of_nodes
from tests.harness.timers import age_timers
from tests.harness.waiting import wait_until

CONFIG_DIR = "/etc/selfheal/selfheal"
HOME = "/var/lib/selfheal/selfheal"
LOG = "/var/log/selfheal.log"
TIMEOUT = 100
pytestmark = pytest.mark.timeout(1800)
AS_CRON = {"HOME": "/", "LOGNAME": "nobody", "PATH": "/usr/bin:/bin", "SHELL": "/bin/sh"}
"""The environment that cron gives a job."""


@pytest.fixture
def schedule(tmp_path: Path) -> Iterator[Scheduler]:
    with scheduler(tmp_path, backend="cron", cron_user="nobody", cron_log=LOG) as made:
        made.inventory(chat={"strategy": "static", "config": {"nodes": ["a@127.0.0.1"]}})
        yield made


@pytest.mark.long
def test_cron_job_needs_cron_and_a_mailer_and_then_heals_and_mails_its_failure(schedule: Scheduler) -> None:
    host = schedule.host
    options = {"schedule_secrets": {"CHAT_COOKIE": COOKIE}, "schedule_cron_mailto": "a@example.net, b@example.net"}
    overlay = "mkdir /run/u /run/w; mount -t overlay -o lowerdir=/usr/sbin,upperdir=/run/u,workdir=/run/w o /usr/sbin"
    host.run("sh", "-ec", f"{overlay}; rm -f /usr/sbin/sendmail {CRON_PID_FILE}").check_returncode()
    with beams(3) as nodes:
        schedule.inventory(chat=topology_of_nodes(nodes))
        assert "cron is not running" in schedule.apply(schedule_trial=True, **options).text
        with host.running_cron():
            assert "has no /usr/sbin/sendmail" in schedule.apply(schedule_trial=True, **options).text
            host.write("/usr/sbin/sendmail", f"#!/bin/sh\ncat >{HOME}/draft && mv {HOME}/draft {HOME}/mail\n", 0o755)
            schedule.apply(schedule_trial=True, **options).ok()
            host.write(f"{CONFIG_DIR}/run", host.read(f"{CONFIG_DIR}/run").replace("status=$?", "status=1"), 0o700)
            wait_until(lambda: host.exists(f"{HOME}/mail"), 60 + TIMEOUT, "cron's mail")
        assert "To: a@example.net,b@example.net" in host.read(f"{HOME}/mail")
        assert "connected; joined " in host.read(LOG)
        assert COOKIE not in host.read(LOG)
        assert is_whole(nodes)


@pytest.mark.long
def test_run_with_unusable_state_heals_the_mesh_and_fails(schedule: Scheduler) -> None:
    with beams(2) as nodes:
        schedule.inventory(chat={**topology_of_nodes(nodes), "memory": "/etc/chat-state"})
        refused = schedule.apply(schedule_secrets={"CHAT_COOKIE": COOKIE}, schedule_trial=True)
        assert "the job cannot use its state: state directory /etc/chat-state" in refused.text
        assert not schedule.host.exists(CONFIG_DIR)
        schedule.apply(schedule_secrets={"CHAT_COOKIE": COOKIE}, schedule_trial=False).ok()
        run = schedule.host.start(*AS_NOBODY, f"{CONFIG_DIR}/run", environment=AS_CRON)
        output = run.communicate(timeout=TIMEOUT)[0]
        assert (run.returncode, is_whole(nodes)) == (2, True), output
        assert "the stored state cannot be used" in output


@pytest.mark.long
def test_run_without_news_logs_one_line(schedule: Scheduler) -> None:
    with beams(2) as nodes:
        schedule.inventory(chat=topology_of_nodes(nodes))
        schedule.apply(schedule_secrets={"CHAT_COOKIE": COOKIE}, schedule_trial=False).ok()
        for _run in range(2):
            schedule.host.start(*AS_NOBODY, f"{CONFIG_DIR}/run", environment=AS_CRON).communicate(timeout=TIMEOUT)
    logged = [line.partition(" ")[2].strip() for line in schedule.host.read(LOG).splitlines()]
    assert logged == [f"chat: whole: 2 of 2 connected{changes}" for changes in (f"; joined {nodes[1].name}", "")]


@pytest.mark.long
def test_python_warning_of_a_source_makes_its_list_partial(schedule: Scheduler) -> None:
    with beams(1) as nodes:
        script = f"import warnings; warnings.warn('zone b is missing'); print('{nodes[0].name}')"
        config = {"argv": ["python3", "-c", script], "format": "lines"}
        schedule.inventory(chat={**topology_of_nodes(nodes), "strategy": "command", "config": config})
        schedule.apply(schedule_secrets={"CHAT_COOKIE": COOKIE}, schedule_trial=False).ok()
        schedule.host.start(*AS_NOBODY, f"{CONFIG_DIR}/run", environment=AS_CRON).communicate(timeout=TIMEOUT)
    assert mentions(schedule.host.read(LOG), "the discovery is partial", "zone b is missing")


@pytest.mark.long
def test_hook_runs_a_script_although_dev_shm_forbids_that_and_the_advised_state_directory_works(
    schedule: Scheduler,
) -> None:
    host, state = schedule.host, "/var/lib/chat-state"
    host.run("mount", "-t", "tmpfs", "-o", "noexec,mode=1777", "shm", "/dev/shm").check_returncode()
    host.run("install", "-d", "-o", "nobody", state).check_returncode()
    with beams(1) as nodes:
        host.write(schedule.file.with_name("post.sh"), "#!/bin/sh\n", 0o755)
        host.write(schedule.file.with_name("event.yml"), json.dumps([{"ansible.builtin.script": "post.sh"}]))
        schedule.inventory(chat={**topology_of_nodes(nodes), "on_event": "event.yml", "memory": state})
        schedule.apply(schedule_secrets={"CHAT_COOKIE": COOKIE}, schedule_trial=True, schedule_test_event=True).ok()
        run = host.start(*AS_NOBODY, f"{CONFIG_DIR}/run", environment=AS_CRON)
        assert (run.communicate(timeout=TIMEOUT)[0], run.returncode) == ("", 0)
        assert "whole" in host.read(f"{HOME}/output")


@pytest.mark.long
def test_job_on_a_full_disk_heals_the_mesh_and_posts_trouble(schedule: Scheduler) -> None:
    host = schedule.host

    def run() -> str:
        return host.start(*AS_NOBODY, f"{CONFIG_DIR}/run", environment=AS_CRON).communicate(timeout=TIMEOUT)[0]

    with beams(3) as nodes, http_service.running(Receiver()) as receiver:
        post = {"ansible.builtin.uri": {**POST["ansible.builtin.uri"], "url": receiver.url}}
        host.write(schedule.file.with_name("event.yml"), json.dumps([post]))
        schedule.inventory(chat={**topology_of_nodes(nodes), "on_event": "event.yml"})
        schedule.apply(schedule_secrets={"CHAT_COOKIE": COOKIE}, schedule_trial=False).ok()
        host.run("mount", "-t", "tmpfs", "-o", "size=1m,uid=65534,mode=700", "home", HOME).check_returncode()
        assert run() == ""
        host.run("sh", "-c", f": >{HOME}/output; cat /dev/zero >{HOME}/full")
        nodes[1].restart()
        nodes[2].kill()
        nodes[1].wait_ready()
        assert "No space left on device" in run()
        assert is_whole(nodes[:2])
        age_timers(host.path(f"{HOME}/.ansible/selfheal.cluster"), 180, "reserve.json")
        output = run()
        assert receiver.named("trouble_") == [("trouble_began", None)], output
        began = receiver.wait_for("trouble_began")
        assert began["nodes"] == [nodes[2].name]
        assert began["reason"].count("No space left on device") == 1, began["reason"]
        refused = schedule.apply(schedule_secrets={"CHAT_COOKIE": COOKIE}, schedule_trial=True)
        assert "is full. Free some space" in refused.text, refused.output


@pytest.mark.long
def test_cron_runs_do_not_overlap_and_are_stopped_at_the_deadline(schedule: Scheduler) -> None:
    with faulty_nameserver(silence) as server:
        config = {**server.config, "query": "app.example.test", "node_basename": "app", "timeout": 600}
        schedule.inventory(chat={"strategy": "dns", "config": config, "driver_config": {"cookie": COOKIE}})
        schedule.apply(schedule_deadline=20).ok()
        first = schedule.host.start(*AS_NOBODY, f"{CONFIG_DIR}/run", environment=AS_CRON)
        wait_until(lambda: bool(server.queries) or first.poll() is not None, TIMEOUT, "the run to query the nameserver")
        assert server.queries, first.communicate()[0]
        second = schedule.host.start(*AS_NOBODY, f"{CONFIG_DIR}/run", environment=AS_CRON)
        assert second.communicate(timeout=TIMEOUT)[0] == ""
        assert second.returncode == 0
        assert "the previous run has not finished" in schedule.host.read(LOG)
        output = first.communicate(timeout=TIMEOUT)[0]
        assert first.returncode == 124
        assert "stopped after 20 seconds." in output
        assert read_report(output, "chat")
        assert all(line in schedule.host.read(LOG) for line in output.splitlines())
        lock = f"flock --nonblock {HOME}/lock true"
        wait_until(lambda: schedule.host.run("sh", "-c", lock).returncode == 0, TIMEOUT, "all processes to end")


@pytest.mark.long
def test_changing_the_cron_user_or_removing_the_schedule_waits_for_the_current_run(schedule: Scheduler) -> None:
    host, before = schedule.host, schedule.host.written()
    with faulty_nameserver(silence) as server:
        config = {**server.config, "query": "app.example.test", "node_basename": "app", "timeout": 600}
        schedule.inventory(chat={"strategy": "dns", "config": config, "driver_config": {"cookie": COOKIE}})
        options = {"schedule_deadline": 30, "schedule_cron_log": None}

        schedule.apply(schedule_cron_user="root", **options).ok()
        root_run = host.start(f"{CONFIG_DIR}/run", environment=AS_CRON)
        wait_until(lambda: bool(server.queries) or root_run.poll() is not None, TIMEOUT, "root's run to query")
        schedule.apply(**options).ok()
        assert "stopped after 30 seconds." in root_run.communicate(timeout=1)[0]
        assert host.run("find", HOME, "!", "-user", "nobody").stdout == ""

        server.queries.clear()
        unprivileged_run = host.start(f"{CONFIG_DIR}/run", environment=AS_CRON)  # the script changes to the user
        wait_until(
            lambda: bool(server.queries) or unprivileged_run.poll() is not None, TIMEOUT, "nobody's run to query"
        )
        assert host.run("find", HOME, "!", "-user", "nobody").stdout == ""
        schedule.apply(schedule_state="absent", **options).ok()
        assert "stopped after 30 seconds." in unprivileged_run.communicate(timeout=1)[0]
    assert host.written() == before


@pytest.mark.long
def test_schedule_can_switch_between_cron_and_systemd(schedule: Scheduler) -> None:
    host, before = schedule.host, schedule.host.written()
    schedule.apply(schedule_cron_log=None).ok()
    by_cron = host.written()
    schedule.apply(schedule_backend="systemd").ok()
    cron_files = ("/etc/cron.d/selfheal", f"{CONFIG_DIR}/run", "/var/lib/selfheal")
    assert [path for path in cron_files if host.exists(path)] == []
    schedule.apply(schedule_cron_log=None).ok()
    assert host.written() == by_cron
    schedule.apply(schedule_backend="systemd", schedule_state="absent").ok()
    assert host.written() == before

    # For example, the state directory of AWX jobs
    host.write(f"{HOME}/state.json", "{}")
    schedule.apply(schedule_backend="systemd").ok()
    schedule.apply(schedule_backend="systemd", schedule_state="absent").ok()
    assert set(host.written()) - set(before) == {"/var/lib/selfheal", HOME, f"{HOME}/state.json"}


@pytest.mark.long
def test_role_does_not_follow_symlinks_planted_by_the_cron_user(schedule: Scheduler) -> None:
    host, log = schedule.host, "/var/log/of-nobody/selfheal.log"
    host.write("/etc/of-root", "for root alone", 0o600)
    host.run("install", "-d", "-o", "nobody", "/var/log/of-nobody")
    done = host.run(*AS_NOBODY, "ln", "-s", "/etc/of-root", log)
    assert done.returncode == 0, done.stdout
    schedule.apply(schedule_cron_log=log).ok()
    assert host.run("stat", "-c", "%a %U", "/etc/of-root").stdout == "600 root\n"
    for name in ("run", "app.cluster.yml", "CHAT_COOKIE.secret"):
        done = host.run(*AS_NOBODY, "ln", "-sf", "/etc", f"{CONFIG_DIR}/{name}")
        assert "Permission denied" in done.stdout, done.stdout


@pytest.mark.long
def test_cron_job_is_created_and_removed_without_leftovers(schedule: Scheduler) -> None:
    before = schedule.host.written()
    options = {
        "schedule_secrets": {"CHAT_COOKIE": SECRET},
        "schedule_cron_log": None,
        "schedule_interval": 900,
        "schedule_inventories": schedule.file.name,
    }
    predicted = schedule.apply("--check", "--diff", "-vvv", **options)
    assert changed(predicted) > 0
    assert schedule.host.written() == before
    made = schedule.apply("--diff", "-vvv", **options)
    assert changed(made) == changed(predicted)
    assert SECRET not in predicted.output + made.output
    summary = ("every 15 min", "/etc/cron.d/selfheal", f"{HOME}/output", "nobody is notified", "schedule_cron_mailto")
    assert mentions(made.output.rpartition("TASK")[2], *summary)
    assert "nobody is notified" not in predicted.output
    there = schedule.host.written()
    assert {path: what.split()[:2] for path, what in there.items() if path not in before} == {
        "/etc/cron.d/selfheal": ["f644", "root"],
        "/etc/selfheal": ["d755"],
        "/etc/selfheal-selfheal.json": ["f644", "root"],
        "/etc/selfheal-selfheal.pauses": ["d755"],
        CONFIG_DIR: ["d711"],
        f"{CONFIG_DIR}/.sources": ["f600", "root"],
        f"{CONFIG_DIR}/CHAT_COOKIE.secret": ["f600", "nobody"],
        f"{CONFIG_DIR}/app.cluster.yml": ["f600", "nobody"],
        f"{CONFIG_DIR}/run": ["f700", "nobody"],
        "/var/lib/selfheal": ["d755"],
        HOME: ["d700"],
    }
    assert f"\n*/15 * * * * nobody {CONFIG_DIR}/run\n" in schedule.host.read("/etc/cron.d/selfheal")
    assert changed(schedule.apply(**options)) == 0
    assert schedule.host.written() == there
    assert "mails them to a@example.net" in schedule.apply(schedule_cron_mailto="a@example.net", **options).output

    for place in ("/etc/selfheal/other", "/var/lib/selfheal/other"):
        schedule.host.write(f"{place}/file", "of another schedule")
    assert changed(schedule.apply(schedule_state="absent")) > 0
    left = {path for path in schedule.host.written() if path not in before}
    others = {f"{place}/other{file}" for place in ("/etc/selfheal", "/var/lib/selfheal") for file in ("", "/file")}
    assert left == {"/etc/selfheal", "/var/lib/selfheal", *others}
    assert changed(schedule.apply(schedule_state="absent")) == 0


@pytest.mark.long
@pytest.mark.parametrize("backend", ["cron", "systemd"])
def test_failed_change_of_the_backend_leaves_the_schedule(tmp_path: Path, backend: str) -> None:
    other = "systemd" if backend == "cron" else "cron"
    job = "/etc/cron.d/selfheal" if backend == "cron" else "/etc/systemd/system/selfheal.timer"
    with scheduler(tmp_path, backend=backend, cron_user="root") as schedule:
        schedule.inventory(idle={"strategy": "static", "config": {"nodes": []}})
        schedule.apply().ok()
        before = schedule.host.read(job)
        schedule.host.write(f"{CONFIG_DIR}/NEW.secret", "a file of the user")
        assert "is in the way" in schedule.apply(schedule_backend=other, schedule_secrets={"NEW": "secret"}).text
        assert schedule.host.read(job) == before
        if backend == "cron":
            script = schedule.host.read(f"{CONFIG_DIR}/run")
            assert schedule.apply(schedule_cron_log="/no-such-directory/log").code
            assert schedule.host.read(f"{CONFIG_DIR}/run") == script
