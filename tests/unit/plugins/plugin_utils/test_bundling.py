# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A bundle is all that a host has of the collection, beside what Ansible packs for any module."""

from __future__ import annotations

import ast
import json
import os
import subprocess
import sys
import traceback
from functools import cache
from importlib import import_module
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._bundle import BundleImporter, bundle_of
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers import registry as drivers
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies import registry as strategies
from ansible_collections.selfheal.cluster.plugins.plugin_utils import _bundling

_PLUGINS = Path(_bundling.__file__).parents[1]
_OURS = "ansible_collections.selfheal.cluster.plugins"
_CORE = f"{_OURS}.module_utils"
_FILES = {
    ".".join((_OURS, *file.relative_to(_PLUGINS).with_suffix("").parts)): file
    for file in (_PLUGINS / "module_utils").rglob("*.py")
    if file.stem != "__init__"
}
_IMPORT_ALL = f"""
import json, sys
from importlib import import_module
import {_OURS}.modules.bundled as bundled

packed = set(sys.modules)
given = json.load(sys.stdin)
importer = bundled.BundleImporter(given["sources"])
sys.meta_path.insert(0, importer)
for name in (given["module"], *sys.argv[1:]):
    import_module(name)
later = (name for name in set(sys.modules) - packed if name.startswith("ansible"))
print(*(name for name in later if sys.modules[name].__loader__ is not importer))
"""


@pytest.mark.parametrize("module", ["membership", "membership_info", "membership_pause", "nodes_info"])
def test_nothing_is_imported_that_a_host_would_lack(module: str) -> None:
    done = subprocess.run(
        [sys.executable, "-c", _IMPORT_ALL, *_FILES],
        input=json.dumps(_bundling.bundle_for(_PLUGINS / "modules" / f"{module}.py", {"driver": "unknown"})),
        env={**os.environ, "PYTHONPATH": os.pathsep.join([str(_PLUGINS.parents[3]), *sys.path])},
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    assert (done.returncode, done.stdout.split()) == (0, []), done.stderr


def _left_out(**arguments: Any) -> set[str]:
    importer = BundleImporter(_bundling.bundle_for(_PLUGINS / "modules" / "membership.py", arguments)["sources"])
    return {name for name in _FILES if not importer.find_spec(name)}


@cache
def _imported_by(name: str) -> set[str]:
    """Also inside of functions, which only a prune or a loop may call."""
    imports = [node for node in ast.walk(ast.parse(_FILES[name].read_bytes())) if isinstance(node, ast.ImportFrom)]
    return {one for node in imports for part in node.names for one in (f"{node.module}", f"{node.module}.{part.name}")}


@pytest.mark.parametrize(
    ("driver", "strategy"),
    [*((driver, "static") for driver in drivers.NAMES), *(("erlang", strategy) for strategy in strategies.NAMES)],
)
def test_only_what_was_not_chosen_is_left_out(driver: str, strategy: str) -> None:
    left_out = _left_out(driver=driver, strategy=strategy)
    assert left_out
    assert not left_out & {drivers.class_of(driver).__module__, strategies.discovery_by(strategy).__module__}
    by_choice = {f"{_CORE}._drivers.registry", f"{_CORE}._strategies.registry"}
    if strategy != "kubernetes":  # the options refuse that transport then
        by_choice.add(f"{_CORE}._drivers.common.beam.port_forward")
    assert not [name for name in _FILES.keys() - left_out - by_choice if _imported_by(name) & left_out]


def test_the_default_driver_comes_with_the_one_that_its_preset_means() -> None:
    assert {name.split(".")[-2] for name in _left_out()} == set(drivers.NAMES) - {"erlang", "ejabberd"}


@pytest.mark.parametrize("wrong", ["misspelt", ["static"], {"a": 1}, 1])
def test_a_wrong_choice_is_for_the_module_to_tell(wrong: Any) -> None:
    assert not _left_out(driver=wrong, strategy=wrong)


def test_a_traceback_has_the_file_and_the_line(monkeypatch: pytest.MonkeyPatch) -> None:
    importer = BundleImporter(bundle_of({"in_a_bundle.py": "\nraise KeyError('◐')\n".encode()}))
    monkeypatch.setattr(sys, "meta_path", [importer, *sys.meta_path])
    with pytest.raises(KeyError, match="◐") as raised:
        import_module("in_a_bundle")
    last = traceback.extract_tb(raised.tb)[-1]
    assert (last.filename, last.lineno, last.line) == ("in_a_bundle.py", 2, "raise KeyError('◐')")
