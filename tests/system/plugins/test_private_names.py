# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that the collection still works if ansible-core or a library renames the private names that it uses."""

import ast
import re
import shutil
import tempfile
from pathlib import Path

import ansible as ansible_core
import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._private_api import remove_kubernetes_key_files

from tests.harness.ansible.command import AS_MODULE, RUNNER, Ansible
from tests.harness.ansible.inventories import write
from tests.harness.erlang.beam import COOKIE, beams, is_whole
from tests.harness.paths import ROOT

USED = {"_verbosity", "_inventory", "_ds", "_run_is_verbose", "_handle_warnings_and_exception"}
USED |= {"_evaluate_patterns", "_subset", "_parent", "_uuid", "_getframe", "_tqm", "_stats"}
FOR_SUBCLASSES = {
    *("_task", "_templar", "_loader", "_connection", "_execute_module"),
    *("_read_config_data", "_cache", "_vars", "_compose", "_set_composite_vars"),
    *("_add_host_to_composed_groups", "_add_host_to_keyed_groups"),
}
"""The underscore names that Ansible's developer guide documents for action and inventory plugins."""
STANDARD_LIBRARY = {"_replace", "_asdict", "_fields", "_make", "_exit", "_value_"}
"""The underscore names that Python documents."""


def defined_names(tree: ast.AST) -> set[str]:
    """Return the functions, the variables and the attributes of ``self`` that a file or class defines."""
    names = set()
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            names.add(node.name)
        elif isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store):
            names.add(node.id)
        elif isinstance(node, ast.Attribute) and isinstance(node.ctx, ast.Store) and ast.unparse(node.value) == "self":
            names.add(node.attr)
    return names


def foreign_private_names(tree: ast.AST, own_classes: list[ast.ClassDef]) -> set[str]:
    """Return the private names that a file imports, overrides, or uses without defining or inheriting them."""

    def inherited(child: ast.ClassDef) -> set[str]:
        bases = {ast.unparse(base).partition("[")[0] for base in child.bases} - {child.name}
        return {name for one in own_classes if one.name in bases for name in defined_names(one) | inherited(one)}

    used, foreign, own = set(), set(), defined_names(tree)
    for node in ast.walk(tree):
        if isinstance(node, ast.Import | ast.ImportFrom):
            if not ast.unparse(node).removeprefix("lazy ").startswith(("from .", "from ansible_collections.selfheal.")):
                foreign.update(*(f"{getattr(node, 'module', '')}.{one.name}".split(".") for one in node.names))
        elif isinstance(node, ast.Attribute):
            used.add(node.attr)
        elif isinstance(node, ast.Call) and getattr(node.func, "id", "") in ("getattr", "hasattr", "setattr"):
            used.add(node.args[1].value if isinstance(node.args[1], ast.Constant) else "")
        elif isinstance(node, ast.ClassDef):
            own |= inherited(node)
            if node.bases and node.col_offset:  # libraries are imported lazily, so their subclasses are nested
                foreign |= defined_names(node)
    return {name for name in foreign | (used - own) if re.match("_[A-Za-z]", name)}


@pytest.mark.parametrize(
    "code",
    [
        "import library._x",
        "from library._x import name",
        "lazy from library._x import name",
        "from library import _x as x",
        "response._x.read()",
        "getattr(self.pool, '_x', None)",
        "class A(Base):\n def f(self): return self._x",
        "def f():\n class A(Base):\n  def _x(self): pass",
        "def f():\n class A(Base):\n  def f(self): self._x = 1",
    ],
)
def test_each_way_to_use_a_private_name_is_detected(code: str) -> None:
    assert foreign_private_names(ast.parse(code), []) == {"_x"}


@pytest.mark.long
def test_private_names_of_other_packages_are_used_in_only_one_file() -> None:
    files = [file for top in ("plugins", "extensions", "playbooks", "roles") for file in (ROOT / top).rglob("*.py")]
    trees = {file: ast.parse(file.read_text()) for file in files}
    classes = [node for tree in trees.values() for node in tree.body if isinstance(node, ast.ClassDef)]
    found = {}
    for file, tree in trees.items():
        documented = STANDARD_LIBRARY if "module_utils" in file.parts else STANDARD_LIBRARY | FOR_SUBCLASSES
        if names := foreign_private_names(tree, classes) - documented:
            found[file.name] = names
    assert found == {"_private_api.py": {*USED, "_cleanup_temp_files"}}


@pytest.mark.parametrize("is_renamed", [False, True])
def test_kubernetes_key_files_are_deleted_or_left_in_the_given_directory(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, is_renamed: bool
) -> None:
    from kubernetes.config import kube_config

    monkeypatch.setattr(kube_config, "_temp_files", {})
    with remove_kubernetes_key_files(str(tmp_path)):
        file = Path(kube_config.FileOrData({"client-key-data": "a2V5"}, "client-key").as_file())
        if is_renamed:
            monkeypatch.delattr(kube_config, "_cleanup_temp_files")
    assert (file.parent, file.exists()) == (tmp_path, is_renamed)
    assert tempfile.gettempdir() != str(tmp_path)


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
        file = write(tmp_path, {"chat": chat, "broken": {**chat, "max_rounds": 0}})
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
