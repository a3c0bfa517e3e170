# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Uses the collection with the ansible-core releases of common distributions, which come from PyPI."""

import json
import os
import subprocess

import pytest

from tests.harness.paths import ROOT
from tests.harness.processes import run_command

PYTHON = (ROOT / ".venv/ansible-2.19/bin/python").resolve()
SOURCE = {"strategy": "static", "config": {"nodes": ["app@127.0.0.1"]}}
VARIABLES = {"topology_strategy": "static", "schedule_backend": "cron"}
pytestmark = pytest.mark.timeout(900)


@pytest.fixture(params=["2.14", "2.16", "2.18"])
def core(request):
    return request.param


@pytest.fixture
def shell(core, tmp_path):
    uv, venv = ROOT / ".venv/uv/bin/uv", tmp_path / "old"
    subprocess.run([uv, "venv", "--quiet", "--python", PYTHON, venv], check=True)
    subprocess.run([uv, "pip", "install", "--quiet", "--python", venv, f"ansible-core~={core}.0"], check=True)
    cluster_file = {"plugin": "selfheal.cluster.nodes", "topologies": {"app": SOURCE}}
    (tmp_path / "app.cluster.yml").write_text(json.dumps(cluster_file))
    environment = {
        **os.environ,
        "HOME": str(tmp_path),
        "PATH": f"{venv}/bin:{os.environ['PATH']}",
        "ANSIBLE_COLLECTIONS_PATH": str(ROOT / ".build/collections"),
    }
    return lambda command: run_command(command, shell=True, cwd=tmp_path, env=environment, input="")


def test_every_entry_point_stops_with_one_line(shell, core, tmp_path):
    commands = [f"ansible-playbook selfheal.cluster.{file.stem}" for file in (ROOT / "playbooks").glob("*.yml")]
    commands += ["ansible-inventory -i app.cluster.yml --list", "ansible localhost -m selfheal.cluster.nodes_info"]
    for role, entry in [("converge", "status"), *((one.name, "main") for one in (ROOT / "roles").iterdir())]:
        task = {"include_role": {"name": f"selfheal.cluster.{role}", "tasks_from": entry}}
        play = {"hosts": "localhost", "gather_facts": False, "vars": VARIABLES, "tasks": [task]}
        (tmp_path / f"{role}-{entry}.yml").write_text(json.dumps([play]))
        commands.append(f"ansible-playbook {role}-{entry}.yml")
    for command in commands:
        done = shell(command)
        assert (done.returncode, done.stderr.count("ERROR")) == (1, 1), done
        assert f"needs ansible-core 2.19 or newer, but this is {core}." in done.stderr.splitlines()[-1], done
    # The distribution's Ansible also finds the collection in /usr/share/ansible, and must still do its other work.
    for command in ("ansible-doc --list --type lookup", "ansible localhost -m debug"):
        done = shell(command)
        assert done.returncode == 0, done


@pytest.mark.parametrize("core", ["2.18"])
def test_printed_command_installs_an_ansible_that_works(shell):
    command = "ansible-inventory -i app.cluster.yml --list"
    advice = shell(command).stderr.strip().partition("run: ")[2]
    done = shell(f"{advice} && {command}")
    assert "app@127.0.0.1" in done.stdout, done
