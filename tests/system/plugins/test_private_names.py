# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that the collection still works if ansible-core renames the private names that it uses."""

import ast
import re
import shutil
from pathlib import Path

import ansible as ansible_core
import pytest
import yaml

from tests.harness.ansible.command import AS_MODULE, RUNNER, Ansible
from tests.harness.erlang.beam import COOKIE, beams, is_whole
from tests.harness.paths import ROOT

USED = {"_verbosity", "_inventory", "_ds", "_run_is_verbose", "_handle_warnings_and_exception"}
FOR_SUBCLASSES = {
    *("_task", "_templar", "_loader", "_connection", "_execute_module"),
    *("_read_config_data", "_cache", "_vars", "_compose", "_set_composite_vars"),
    *("_add_host_to_composed_groups", "_add_host_to_keyed_groups"),
}
"""The underscore names that Ansible's developer guide documents for action and inventory plugins."""
NOT_ANSIBLE = {"_replace", "_asdict", "_fields", "_make", "_exit", "_cleanup_temp_files"}


def foreign_private_names(file: Path) -> set[str]:
    """Return the private attributes that a file uses and does not define."""
    nodes = list(ast.walk(ast.parse(file.read_text())))
    used = {node.attr for node in nodes if isinstance(node, ast.Attribute)}
    used |= {alias.name for node in nodes if isinstance(node, ast.ImportFrom) for alias in node.names}
    used |= set(re.findall(r'getattr\(\w+, "(\w+)"', file.read_text()))
    defined = {node.name for node in nodes if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)}
    stored = [node for node in nodes if isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store)]
    defined |= {node.attr for node in stored if ast.unparse(node.value) == "self"}
    return {name for name in used - defined if re.match("_[a-z]", name)}


def test_private_ansible_api_is_used_in_only_one_file() -> None:
    found = {}
    for file in (*(ROOT / "plugins").rglob("*.py"), *(ROOT / "extensions").rglob("*.py")):
        touches_ansible = re.search(r"^\s*(from|import) ansible\b", file.read_text(), re.MULTILINE)
        if touches_ansible or "module_utils" not in file.parts or file.name == "_private_api.py":
            found[file.name] = found.get(file.name, set()) | foreign_private_names(file) - FOR_SUBCLASSES - NOT_ANSIBLE
    assert {name: names for name, names in found.items() if names} == {"_private_api.py": USED}


@pytest.fixture(scope="module")
def renamed_core(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return a copy of ansible-core in which the private names in use, and ``_no_log_values``, are renamed."""
    place = tmp_path_factory.mktemp("core")
    shutil.copytree(Path(ansible_core.__file__).parent, place / "ansible", ignore=shutil.ignore_patterns("*.pyc"))
    names = re.compile(rf"""(?<=[.'"])({"|".join((*USED, "_no_log_values"))})\b|(?<=def )({"|".join(USED)})\b""")
    renamed = set()
    for file in place.rglob("*.py"):
        text = file.read_text()
        renamed |= {match[0] for match in names.finditer(text)}
        file.write_text(names.sub(r"\g<0>_renamed", text))
    assert renamed >= USED
    return place


@pytest.mark.extended
def test_each_private_ansible_api_has_a_fallback(ansible: Ansible, tmp_path: Path, renamed_core: Path) -> None:
    ansible.forks = False
    settings = {"PYTHONPATH": str(renamed_core), "ANSIBLE_STDOUT_CALLBACK": "selfheal.cluster.summary"}
    assert str(renamed_core) in ansible.run("ansible", "--version", **settings).stdout
    with beams(2) as nodes:
        chat = {"strategy": "static", "config": {"nodes": [node.name for node in nodes]}}
        access = {"cookie": COOKIE, "port": nodes[0].port}
        file = tmp_path / "app.cluster.yml"
        topologies = {"chat": chat, "broken": {**chat, "max_rounds": 0}}
        file.write_text(yaml.safe_dump({"plugin": "selfheal.cluster.nodes", "topologies": topologies}))
        imported = {"import_playbook": "selfheal.cluster.converge", "vars": {"topology_driver_config": access}}
        run = ansible.playbook([imported], "-i", str(file), **settings)
        assert run.code == 2, run.output
        assert is_whole(nodes), run.output
        assert not any(line["action"] == RUNNER for line in run.results), "without _inventory, each has its own task"
        assert re.search(r"^chat +whole", run.stdout, re.MULTILINE), run.output
        assert "max_rounds: 0 is less than 1" in run.stdout

        read = {"selfheal.cluster.membership_info": {**chat, "driver_config": access}, "register": "found"}
        tasks = [{**read, "failed_when": "not found.converged", **way} for way in ({}, AS_MODULE)]
        run = ansible.playbook([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}], "-vvv", **settings).ok()
        assert COOKIE not in run.output
