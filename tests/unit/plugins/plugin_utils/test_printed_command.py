# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A printed command keeps the environment variables that select a cluster, and shows no secret."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import BY_HAND
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.printed_command import with_command


@pytest.mark.parametrize("name", ["K8S_AUTH_CONTEXT", "K8S_AUTH_KUBECONFIG", "K8S_AUTH_HOST", "AWS_PROFILE"])
def test_command_has_the_variable_that_selects_the_cluster(monkeypatch, name):
    monkeypatch.setenv(name, "prod")
    assert f"{name}=prod" in with_command(BY_HAND).command.split()


def test_command_has_no_credentials():
    added = {"K8S_AUTH_API_KEY": "hush", "AWS_SECRET_ACCESS_KEY": "hush", "K8S_AUTH_HOST": "https://ann:hush@api.test"}
    command = with_command(BY_HAND, added).command
    assert ("hush" in command, "K8S_AUTH_HOST=https://api.test" in command.split()) == (False, True)


@pytest.mark.parametrize(("home", "is_printed"), [("/srv/ansible", True), ("~/.ansible", False)])
def test_command_has_the_home_that_selects_the_default_state(home, is_printed):
    assert ("ANSIBLE_HOME=" in with_command(BY_HAND, {"ANSIBLE_HOME": home}).command) == is_printed
