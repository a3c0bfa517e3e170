# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for reading the plain-text secrets of a cluster file without their templates."""

import json

import pytest
from ansible.parsing.dataloader import DataLoader
from ansible.template import is_trusted_as_template
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.hidden_secrets import (
    hide_secrets,
    with_secrets_read,
)

VARIABLE = "topology_driver_config"


def variables_of(path, topology, cookies):
    topologies = {name: {"driver_config": {"cookie": cookie, "port": 7}} for name, cookie in cookies.items()}
    path.write_text(json.dumps({"topologies": topologies}))
    hidden = hide_secrets(topologies[topology], lambda _value: False)
    return {"inventory_hostname": topology, "topology_file": str(path), VARIABLE: hidden["driver_config"]}


@pytest.mark.parametrize("cookie", ["second-cookie", "{{ 7 * 7 }}", " 007 ", 1234567])
def test_topology_gets_its_own_secret_as_it_is_written(tmp_path, cookie):
    variables = variables_of(tmp_path / "app.cluster.yml", "web", {"chat": "first-cookie", "web": cookie})
    read = with_secrets_read(VARIABLE, variables[VARIABLE], variables, DataLoader())
    assert read == {"cookie": cookie, "port": 7}
    assert not is_trusted_as_template(read["cookie"])
    assert str(cookie) not in str(variables[VARIABLE])


def test_variable_that_replaces_the_secret_is_kept(tmp_path):
    variables = variables_of(tmp_path / "app.cluster.yml", "chat", {"chat": "first-cookie"})
    variables[VARIABLE] = {"cookie": "{{ from_host_vars }}"}
    assert with_secrets_read(VARIABLE, variables[VARIABLE], variables, DataLoader()) == {
        "cookie": "{{ from_host_vars }}"
    }


@pytest.mark.parametrize("text", [None, "", "topologies: {}", "topologies: {chat: {driver_config: {}}}", "a: [b"])
def test_template_stays_if_the_file_no_longer_has_the_secret(tmp_path, text):
    path = tmp_path / "app.cluster.yml"
    variables = variables_of(path, "chat", {"chat": "first-cookie"})
    path.unlink()
    if text is not None:
        path.write_text(text)
    assert with_secrets_read(VARIABLE, variables[VARIABLE], variables, DataLoader()) is variables[VARIABLE]
