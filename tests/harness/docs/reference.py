# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the documentation of the plugins."""

import ast
import re
import textwrap
from collections.abc import Iterator, Mapping
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from tests.harness.paths import ROOT

PLUGINS = ROOT / "plugins"
_LINK = r".*See RV\(selfheal\.cluster\.(\w+)#module:(\w+)\)\."
_SHARED_KEYS = r"The result also has these keys of M\(selfheal\.cluster\.(\w+)\)"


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


def return_values(file: Path) -> dict[str, Any]:
    """Return a plugin's RETURN block, completed with the entries of other modules to which it refers."""
    returned = dict(_own_return_values(file))
    for key, entry in returned.items():
        if link := re.fullmatch(_LINK, str(entry["description"]), re.DOTALL):
            shared = _own_return_values(PLUGINS / f"modules/{link[1]}.py")[link[2]]
            assert all(entry.get(part) == shared.get(part) for part in ("returned", "type", "elements")), key
            returned[key] = entry | {"sample": shared["sample"]}
    for note in yaml.safe_load(documentation(file)["DOCUMENTATION"]).get("notes", ()):
        if link := re.match(_SHARED_KEYS, note):
            shared = _own_return_values(PLUGINS / f"modules/{link[1]}.py")
            returned |= {key: shared[key] for key in re.findall(r"\bC\((\w+)\)", note)}
    return returned


@cache
def _own_return_values(file: Path) -> dict[str, Any]:
    return yaml.safe_load(documentation(file).get("RETURN", "")) or {}


def result_keys(file: Path) -> set[str]:
    """Return the paths of a result's documented keys. The manual lists the keys inside those of ``membership_info``."""
    keys = set(_paths(return_values(file)))
    manual = "".join(page.read_text() for page in ROOT.glob("docs/docsite/rst/*.rst"))
    for parent, entry in re.findall(r"^Keys in the result's ``([\w.]+)``.*\n(?:.+\n)*\n((?:.+\n)+)", manual, re.M):
        for path in ("history", "changes", "events") if parent == "history" else (parent,):
            if path.partition(".")[0] in keys:
                keys |= {path, *(f"{path}.{key}" for key in re.findall(r"^- ``(\w+)``", entry, re.M))}
    return keys - {"changes.by"}


def _paths(entries: Mapping[str, Any], prefix: str = "") -> Iterator[str]:
    for name, entry in entries.items():
        yield prefix + name
        if contains := entry.get("contains"):
            yield from _paths(contains, f"{prefix}{name}.")
        elif entry.get("elements") == "dict":  # the sample shows the keys
            yield from (f"{prefix}{name}.{key}" for sample in entry.get("sample", ()) for key in sample)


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
