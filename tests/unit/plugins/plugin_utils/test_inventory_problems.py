# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the file name and line number in inventory errors."""

from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.problems import InventoryProblems
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.source_options import (
    LocatedError,
    PluginError,
)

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
def test_error_gives_the_line_of_the_most_specific_key_in_the_file(
    tmp_path: Path, topology: str | None, option: str, line: str
) -> None:
    file = tmp_path / "app.cluster.yml"
    file.write_text(CONTENT)
    assert (
        InventoryProblems(str(file)).format_with_location(PluginError("odd", option), topology) == f"odd ({file}{line})"
    )


def test_error_for_an_unreadable_file_has_no_line_number_and_names_the_file_once() -> None:
    assert InventoryProblems("/none").format_with_location(PluginError("odd", "plugin")) == "odd (/none)"
    assert InventoryProblems("/none").format_with_location(LocatedError("/none and /other")) == "/none and /other"
