# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs the collection in each way that the manual shows. A local repository stands in for the git URL."""

from __future__ import annotations

import shlex
import subprocess

import pytest

from tests.harness.ansible.command import Ansible, copy_checkout
from tests.harness.docs.code_blocks import guide

EXAMPLE_URL = "https://git.example.com/selfheal"


@pytest.mark.isolated
def test_collection_is_installed_from_git(tmp_path):
    _from_checkout, command_line, requirements = guide("install")[:3]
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
