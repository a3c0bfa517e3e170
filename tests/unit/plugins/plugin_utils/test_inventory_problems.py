# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where in its file a mistake is."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.problems import InventoryProblems
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.source_options import PluginError

CONTENT = """plugin: selfheal.cluster.nodes
topologies:
  chat:
    strategy: static
    config:
      nodes:
        - a@h
        - !vault x
"""


@pytest.mark.parametrize(
    ("topology", "option", "line"),
    [
        ("chat", "config.nodes[1]", ":8"),
        ("chat", "config.nodes[9]", ":6"),
        ("chat", "config.nodez", ":5"),
        ("chat", "", ":3"),
        (None, "plugin", ":1"),
        (None, "", ""),
    ],
)
def test_the_line_is_that_of_the_last_key_that_is_there(
    tmp_path: Path, topology: str | None, option: str, line: str
) -> None:
    file = tmp_path / "app.cluster.yml"
    file.write_text(CONTENT)
    assert InventoryProblems(str(file)).text(PluginError("odd", option), topology) == f"odd ({file}{line})"


def test_a_file_that_cannot_be_read_has_no_lines_and_one_that_is_named_is_not_named_again() -> None:
    assert InventoryProblems("/none").text(PluginError("odd", "plugin")) == "odd (/none)"
    assert InventoryProblems("/none").text(PluginError("/none and /other")) == "/none and /other"
