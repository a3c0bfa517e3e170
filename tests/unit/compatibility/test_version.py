# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the collection's version, and for the versions of Python and ansible-core that it needs."""

import re
import sys
from pathlib import Path

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import SCHEDULE_VARIABLE
from ansible_collections.selfheal.cluster.plugins.module_utils._io.version import read_version
from ansible_collections.selfheal.cluster.plugins.module_utils._state.transitions import runs as rules
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.footer import state_lines
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from tests.harness.simulation.cluster import Cluster
from tests.harness.simulation.runs import RunsWithMemory

from ..plugins.module_utils._planner.plans import names

ROOT = Path(__file__).parents[3]
VERSION = yaml.safe_load((ROOT / "galaxy.yml").read_text())["version"]


def test_installed_collection_has_its_version_in_the_manifest(tmp_path):
    assert read_version(tmp_path) == ""
    (tmp_path / "MANIFEST.json").write_text('{"collection_info": {"version": "1.2.3"}}')
    assert read_version(tmp_path) == "1.2.3"


@pytest.mark.parametrize(("version", "shown"), [(VERSION, ""), ("", ""), ("9.0.0", "9.0.0")])
def test_status_shows_the_version_of_the_schedule_if_it_differs(version, shown, tmp_path, monkeypatch):
    nodes = names(1, 2)
    runs = RunsWithMemory(str(tmp_path), Cluster(nodes))
    with monkeypatch.context() as patched:
        patched.setenv(SCHEDULE_VARIABLE, "nightly")
        patched.setattr(rules, "COLLECTION_VERSION", version)
        runs.converge(nodes)
    result = parse_result("chat", runs.inspect(nodes))
    (line,) = state_lines([result])
    assert line.text.partition("Version: ")[2] == VERSION + (shown and f"; schedule of {result.topology}: {shown}")


def test_changelog_announces_no_internal_plugin():
    assert "description: Internal" not in (ROOT / "changelogs/changelog.yaml").read_text()


def test_ansible_before_the_declared_version_is_refused(monkeypatch):
    source = (ROOT / "plugins/__init__.py").read_text()
    minor = int(re.search(r'requires_ansible: ">=2\.(\d+)', (ROOT / "meta/runtime.yml").read_text())[1])
    for version in (f"2.{minor}.0rc1", "2.100.0", "3.0.0"):
        monkeypatch.setattr("ansible.module_utils.ansible_release.__version__", version)
        exec(source, {})
    monkeypatch.setattr("ansible.module_utils.ansible_release.__version__", f"2.{minor - 1}.9")
    with pytest.raises(SystemExit, match=f"ansible-core 2.{minor} or newer, but .* ansible-core 2.{minor - 1}.9"):
        exec(source, {})


@pytest.mark.parametrize("file", ["__init__.py", "module_utils/_python_check.py"])
def test_python_before_the_declared_version_is_refused(file, monkeypatch, capsys):
    source = (ROOT / "plugins" / file).read_text()
    minor = int((ROOT / ".python-version").read_text().split(".")[1])
    with monkeypatch.context() as patch:
        patch.setattr(sys, "version_info", (3, minor, 0))
        exec(source, {})
        patch.setattr(sys, "version_info", (3, minor - 1, 99))
        with pytest.raises(SystemExit) as ended:
            exec(source, {})
    assert f"needs Python 3.{minor} " in f"{ended.value} {capsys.readouterr().out}"
