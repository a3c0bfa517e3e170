# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the documentation of the plugins."""

from __future__ import annotations

import ast
import textwrap
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

from tests.harness.paths import ROOT

PLUGINS = ROOT / "plugins"


def documentation(file: Path) -> dict[str, str]:
    """Return a plugin's DOCUMENTATION, EXAMPLES and RETURN as text."""
    if file.suffix == ".yml":
        return {key: value if isinstance(value, str) else yaml.safe_dump(value) for key, value in _yaml(file).items()}
    assigned = [node for node in ast.parse(file.read_text()).body if isinstance(node, ast.Assign)]
    names = {node.targets[0].id: node.value for node in assigned if isinstance(node.targets[0], ast.Name)}
    return {
        name: str(value.value)
        for name, value in names.items()
        if name in ("DOCUMENTATION", "EXAMPLES", "RETURN") and isinstance(value, ast.Constant)
    }


def _yaml(file: Path) -> dict[str, Any]:
    found: dict[str, Any] = yaml.safe_load(file.read_text())
    return found


def _documented() -> Iterator[Path]:
    for kind in ("modules", "inventory", "lookup", "filter"):
        for file in sorted((PLUGINS / kind).iterdir()):
            if file.is_file() and _has_documentation(file):
                yield file


def _has_documentation(file: Path) -> bool:
    return file.suffix == ".yml" or (file.suffix == ".py" and "\nDOCUMENTATION = " in file.read_text())


FILES = list(_documented())


def examples_as_playbook(file: Path, hosts: str) -> str:
    """Return a plugin's EXAMPLES as they are printed. If they are tasks, they are put in a play for ``hosts``."""
    text = documentation(file)["EXAMPLES"].removeprefix("---\n")
    if all("hosts" in item for item in yaml.safe_load(text)):
        return text
    return f"- hosts: {hosts}\n  tasks:\n{textwrap.indent(text, '    ')}"
