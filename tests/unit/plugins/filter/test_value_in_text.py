# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the filter that reads a plain-text secret from an inventory file."""

from ansible_collections.selfheal.cluster.plugins.filter.value_in_text import value_in_text

_TEXT = """
plugin: selfheal.cluster.nodes
topologies:
  chat:
    driver_config: {cookie: "one !vault two", port: 7}
  pay:
    config: {nodes: [!unsafe a@b]}
    driver_config:
      password: !vault |
        $ANSIBLE_VAULT;1.1;AES256
        6162
"""


def test_option_value_is_read_verbatim_from_yaml_that_contains_ansible_tags() -> None:
    assert value_in_text(_TEXT, "chat", "driver_config", "cookie") == "one !vault two"
    assert value_in_text(_TEXT, "chat", "driver_config", "port") == 7
