# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the Kubernetes tutorial in one shell, against a real API server and controller manager."""

import os
import re

import pytest

from tests.harness.ansible.bundle import with_bundle
from tests.harness.ansible.command import Ansible
from tests.harness.docs.code_blocks import SHELL, guide
from tests.harness.kubernetes.double import RealCluster
from tests.harness.kubernetes.node import node
from tests.harness.kubernetes.own_cluster import own_cluster
from tests.harness.processes import run_merged

_NOT_RUN = ("pip", "ansible-galaxy", "podman", "kind")
"""The test's environment has the libraries and collections, and its node needs no image."""


@pytest.mark.isolated
@pytest.mark.timeout(1200)
@pytest.mark.runs("kubernetes_tutorial.rst")
def test_tutorial_prints_the_documented_output(tmp_path_factory):
    blocks, script = guide("kubernetes_tutorial"), ["set -e", *(f"{program}() {{ :; }}" for program in _NOT_RUN)]
    for block in blocks:
        if block.language in SHELL:
            script.append(block.text)
        elif block.file:
            script.append(f"cat >{block.file} <<'END_OF_FILE'\n{block.text}END_OF_FILE")
    home = tmp_path_factory.mktemp("home")
    with own_cluster() as kubeconfig, node(RealCluster(str(kubeconfig)), tmp_path_factory.mktemp("node")):
        environment = Ansible(home, KUBECONFIG=str(kubeconfig), RESULTS_FILE=os.devnull, **with_bundle()).environment
        done = run_merged(["timeout", "900", "bash", "-c", "\n".join(script)], cwd=home, env=environment)
    print(done.stdout)
    assert done.returncode == 0, done.stdout[-2000:]
    shown = [line for block in blocks if block.language == "text" for line in block.text.splitlines() if line != "…"]
    assert re.search(".*".join(map(re.escape, shown)), done.stdout, re.DOTALL)
    assert (home / "cookie").read_text() not in done.stdout
