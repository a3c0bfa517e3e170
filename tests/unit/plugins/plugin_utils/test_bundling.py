# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A bundle is all that a host has of the collection, beside what Ansible packs for any module."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import traceback
from importlib import import_module
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._bundle import BundleImporter, bundle_of
from ansible_collections.selfheal.cluster.plugins.plugin_utils import _bundling

_PLUGINS = Path(_bundling.__file__).parents[1]
_OURS = "ansible_collections.selfheal.cluster.plugins"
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
    files = (file.relative_to(_PLUGINS) for file in (_PLUGINS / "module_utils").rglob("*.py"))
    names = [".".join((_OURS, *file.with_suffix("").parts)) for file in files if file.stem != "__init__"]
    done = subprocess.run(
        [sys.executable, "-c", _IMPORT_ALL, *names],
        input=json.dumps(_bundling.bundle_for(_PLUGINS / "modules" / f"{module}.py")),
        env={**os.environ, "PYTHONPATH": os.pathsep.join([str(_PLUGINS.parents[3]), *sys.path])},
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )
    assert (done.returncode, done.stdout.split()) == (0, []), done.stderr


def test_a_traceback_has_the_file_and_the_line(monkeypatch: pytest.MonkeyPatch) -> None:
    importer = BundleImporter(bundle_of({"in_a_bundle.py": "\nraise KeyError('◐')\n".encode()}))
    monkeypatch.setattr(sys, "meta_path", [importer, *sys.meta_path])
    with pytest.raises(KeyError, match="◐") as raised:
        import_module("in_a_bundle")
    last = traceback.extract_tb(raised.tb)[-1]
    assert (last.filename, last.lineno, last.line) == ("in_a_bundle.py", 2, "raise KeyError('◐')")
