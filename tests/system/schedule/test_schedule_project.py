# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A schedule runs a copy of the user's project, after a trial."""

import json
from pathlib import Path

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret

from tests.harness.erlang.beam import COOKIE, beams, is_whole
from tests.harness.etcd_networks import routed
from tests.harness.schedule.machine import AS_NOBODY
from tests.harness.schedule.project import HOOK_OUTPUT, OPTIONS, PASSWORD, project_files, write_project
from tests.harness.schedule.role import Service, changed, scheduler
from tests.harness.ssh import ssh_machines

CONFIG_DIR = "/etc/selfheal/selfheal"
HOME = "/var/lib/selfheal/selfheal"
pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]


def test_cron_job_runs_the_project_and_survives_a_failed_trial(tmp_path: Path) -> None:
    with scheduler(tmp_path, backend="cron", cron_user="nobody", trial=None, **OPTIONS) as schedule, beams(3) as nodes:
        host, files = schedule.host, project_files(nodes)
        write_project(tmp_path, {**files, "inventory/old/hosts.ini": "old.example.net"})
        run = schedule.apply("-vvv", "--diff").ok()
        assert "chat split" in run.text
        assert PASSWORD not in run.output
        assert COOKIE not in run.output
        assert host.run("ls", "-A", HOME).stdout == "", "the trial stores nothing"
        assert host.read(f"{CONFIG_DIR}/inventory/group_vars/all/vault.yml").startswith("$ANSIBLE_VAULT")
        assert host.run("find", CONFIG_DIR, "-type", "f", "-perm", "/077").stdout == ""
        assert host.run(*AS_NOBODY, "find", CONFIG_DIR + "/inventory", "-type", "d", "-writable").stdout == ""

        installed = host.written()
        mistaken = project_files(nodes, on_leave="{{ 'hooks/absent.yml' }}")["prod.cluster.yml"]
        write_project(tmp_path, {"prod.cluster.yml": mistaken.replace("bin/list nodes", "{{ lister }}", 1)})
        run = schedule.apply(schedule_interval=120, schedule_files=["bin"])
        assert run.code != 0
        assert "topology 'chat': on_leave: the file" in run.text
        assert "'lister' is undefined" in run.text
        assert host.written() == installed

        done = host.run(f"{CONFIG_DIR}/run")
        assert done.returncode == 0, done.stdout
        assert is_whole(nodes[:2])
        assert HOOK_OUTPUT in host.read(f"{HOME}/output")

        (tmp_path / "inventory/old/hosts.ini").unlink()
        write_project(tmp_path, {**files, "bin/list nodes": "#!/bin/sh\nexit 1\n"})
        run = schedule.apply()
        assert run.code
        assert "could not read the cluster: topology 'web': discovery failed" in run.text
        assert "-e schedule_trial=false" in run.text
        assert changed(schedule.apply(schedule_trial="false")) == 2, "the project and the record"
        assert not host.exists(f"{CONFIG_DIR}/inventory/old")
        assert not host.exists(f"{CONFIG_DIR}/data")


def test_trial_fails_until_the_hooks_secret_has_the_schedules_vault_password(tmp_path: Path) -> None:
    with scheduler(tmp_path, backend="cron", cron_user="nobody", trial=None, **OPTIONS) as schedule, beams(3) as nodes:
        files = {**project_files(nodes), "hooks/joined.yml": '- debug: {msg: "{{ url | length }}"}'}
        for password in ("the password of another team", PASSWORD):
            secret = json.dumps(VaultLib().encrypt("a-secret-url", VaultSecret(password.encode())).decode())
            files["inventory/group_vars/all/chat.yml"] = f"url: '{{{{ vault_url }}}}'\nvault_url: !vault {secret}"
            write_project(tmp_path, files)
            run = schedule.apply()
            assert bool(run.code) == ("cannot decrypt the variable vault_url" in run.text) == (password != PASSWORD)
            assert "a-secret-url" not in run.output


def test_systemd_service_runs_the_project(tmp_path: Path) -> None:
    with scheduler(tmp_path, backend="systemd", **OPTIONS) as schedule, beams(3) as nodes:
        write_project(tmp_path, project_files(nodes))
        schedule.apply().ok()
        process = Service(schedule.host, "selfheal").start()
        output = process.communicate(timeout=300)[0]
        assert process.returncode == 0, output
        assert is_whole(nodes[:2])
        assert HOOK_OUTPUT in output


@pytest.mark.parametrize("is_configured", [False, True])
def test_hook_uses_the_remote_directory_of_a_run_by_hand(tmp_path: Path, is_configured: bool) -> None:
    remote = tmp_path / "only-root-may-create-this"
    places = {"remote": {"delegate_to": "server"}, "localhost": {"delegate_to": "localhost"}, "topology": {}}
    hook = [{"ansible.builtin.script": "where.sh", "register": f"in_{name}", **place} for name, place in places.items()]
    hook += [{"ansible.builtin.debug": {"msg": f"{name} used {{{{ in_{name}.stdout }}}}"}} for name in places]
    with (
        routed(1) as net,
        ssh_machines(net, dict.fromkeys(net.addresses, list)) as site,
        scheduler(tmp_path, backend="cron", cron_user="nobody", **OPTIONS) as schedule,
        beams(3) as nodes,
    ):
        files = project_files(nodes)
        files["ansible.cfg"] += f"remote_tmp = {remote}\n" if is_configured else ""
        files["ansible.cfg"] += "private_key_file = ssh/key\n[ssh_connection]\ntransfer_method = piped\n"
        files["ansible.cfg"] += "ssh_args = -F none -o UserKnownHostsFile=ssh/known_hosts\n"
        files |= {f"ssh/{name}": (site.ansible.home / name).read_text() for name in ("key", "known_hosts")}
        files["inventory/servers.ini"] = f"server ansible_host={site.ssh_addresses[0]} ansible_user=root"
        files |= {
            "hooks/joined.yml": json.dumps(hook),
            "hooks/files/where.sh": '#!/bin/sh\necho "$0" | sed "s|^$HOME|HOME|"\n',
        }
        write_project(tmp_path, files)
        schedule.apply().ok()
        done = schedule.host.run(f"{CONFIG_DIR}/run")
        assert done.returncode == 0, done.stdout
        output = schedule.host.read(f"{HOME}/output")
        for name in places:
            expected = remote if is_configured and name == "remote" else "HOME/.ansible/tmp"
            assert f"{name} used {expected}/ansible-tmp-" in output, output
