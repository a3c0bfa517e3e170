# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that the event source masks a topology's secrets in the messages of a discovery."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.plugin_utils._events.topologies import parse_topology_source
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.source_options import (
    PluginError,
    check_discovery,
)

TOPOLOGY = {"strategy": "command", "config": {"argv": ["nodes"]}, "driver_config": {"cookie": "hunter2\n"}}


def test_secret_of_the_driver_is_masked_in_a_failed_discovery() -> None:
    source = parse_topology_source("chat", TOPOLOGY)
    with pytest.raises(PluginError, match=r"failed: rejected \*{8}$"):
        check_discovery(source, Discovery.failed(["rejected hunter2"]), lambda: source.secrets)


def test_secrets_are_not_resolved_for_a_discovery_without_messages() -> None:
    found = Discovery.complete([])
    assert check_discovery(parse_topology_source("chat", TOPOLOGY), found, lambda: pytest.fail("resolved")) == found
