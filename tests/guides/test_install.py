# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs the collection in each way that the manual shows. A local repository stands in for the git URL."""

import json
import os
import re
import shlex
import subprocess
import sys

import pytest

from tests.harness.ansible.command import Ansible, copy_checkout
from tests.harness.docs.code_blocks import guide
from tests.harness.paths import COLLECTIONS, ROOT
from tests.harness.processes import output_of

EXAMPLE_URL = "https://git.example.com/selfheal"
STATIC = {"strategy": "static", "config": {"nodes": ["app@127.0.0.1"]}}


@pytest.mark.isolated
@pytest.mark.runs("install.rst", "git.example.com")
def test_collection_is_installed_from_git(tmp_path):
    command_line, requirements = (block for block in guide("install") if EXAMPLE_URL in block)
    repository = tmp_path / "cluster.git"
    copy_checkout(repository)
    commit = "git init -qb main && git add -A && git -c user.name=test -c user.email=test@example.net commit -qm All"
    subprocess.run(commit, shell=True, cwd=repository, check=True)
    (tmp_path / "requirements.yml").write_text(requirements.text.replace(EXAMPLE_URL, str(tmp_path)))
    by_url = command_line.text.replace(EXAMPLE_URL, f"file://{tmp_path}")
    for number, command in enumerate((by_url, f"ansible-galaxy collection install -r {tmp_path}/requirements.yml")):
        place = tmp_path / str(number)
        ansible = Ansible(tmp_path, ANSIBLE_COLLECTIONS_PATH=str(place))
        ansible.run(*shlex.split(command)).ok()
        assert (place / "ansible_collections/selfheal/cluster/docs/examples/awx/schedule.yml").exists()
    # The demo looks for the process ansible-playbook, which the harness's forked commands lack.
    environment = {**ansible.environment, "RESULTS_FILE": str(tmp_path / "results")}
    demo = subprocess.check_output(["ansible-playbook", "selfheal.cluster.demo"], env=environment, text=True)
    assert "●" in demo
    assert "\\n" not in demo


@pytest.fixture
def shell(tmp_path):
    """Return a function that runs a script as a user who has Python and uv, and returns all its output."""
    path = f"{tmp_path}/venv/bin:{ROOT}/.venv/uv/bin:{os.environ['PATH']}"
    environment = {**os.environ, "PATH": path, "ANSIBLE_COLLECTIONS_PATH": str(tmp_path / "collections")}

    def run(script):
        return output_of(["sh", "-ec", f"exec 2>&1; {script}"], cwd=tmp_path, env=environment, input="")

    return run


def test_offline_host_gets_ansible_and_the_collection(shell):
    download, install = re.findall(r"``(pip .*?wheels.*?)``", (ROOT / "docs/docsite/rst/install.rst").read_text())
    shell(f"{sys.executable} -m venv venv; {download}; ansible-galaxy collection build {ROOT}")

    offline = (
        f"{install}; venv/bin/ansible-galaxy collection install *.tar.gz; "
        "venv/bin/ansible-playbook --syntax-check selfheal.cluster.converge"
    )
    assert "converge.yml" in shell(f"unshare --net sh -ec {shlex.quote(offline)}")


@pytest.mark.parametrize("create", ["{} -m venv venv", "uv venv --python {} venv"], ids=["pip", "uv"])
def test_printed_command_installs_a_missing_library(shell, create):
    shell(create.format(sys.executable))
    shell(f"uv pip install --python venv ansible-core; ansible-galaxy collection install {ROOT}")
    source = json.dumps({"strategy": "dns", "config": {"query": "chat.example.test", "node_basename": "chat"}})
    discover = f"unshare --net ansible localhost -m selfheal.cluster.nodes_info -a '{source}' || true"

    shell(re.search(r"Install it with: (.*')", shell(discover))[1])

    assert "chat.example.test" in (output := shell(discover))
    assert "is missing" not in output


@pytest.mark.runs("install.rst", "micromamba")
@pytest.mark.runs("porting.rst")
def test_python_is_installed_and_replaces_that_of_the_system_wide_installation(tmp_path):
    (get_python,) = (block.text for block in guide("install") if "micromamba" in block)
    (replace,) = (block.text for block in guide("porting"))
    (tmp_path / "bin").mkdir()
    steps = f"{get_python}{replace}".replace("sudo ", "").replace("/opt/", f"{tmp_path}/")
    script = f"""
        scripts/with-conda python=3.11 python3 -m venv --without-pip {tmp_path}/ansible
        PATH={tmp_path}/bin:$PATH
        {steps.replace("/usr/local/", f"{tmp_path}/")}
        {tmp_path}/ansible/bin/python -c 'import sys; print(sys.base_prefix)'
        {tmp_path}/ansible/bin/ansible localhost -m selfheal.cluster.nodes_info -a '{json.dumps(STATIC)}'
    """
    output = output_of(
        ["sh", "-ec", script], cwd=ROOT, env={**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(COLLECTIONS)}
    )
    assert f"\n{tmp_path}/python3.15\n" in output
    assert "app@127.0.0.1" in output
