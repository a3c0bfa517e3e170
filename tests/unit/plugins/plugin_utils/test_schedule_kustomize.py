# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.source_options import PluginError
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.kubernetes_files import (
    PodFile,
    kustomize_files,
    secret_references,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.kubernetes_objects import (
    required_rbac_rules,
    state_rbac_rules,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._schedule.project import Project


def placed(home: Path, path: str, directory: str, content: bytes = b"a") -> dict[str, str]:
    (home / path).parent.mkdir(parents=True, exist_ok=True)
    (home / path).write_bytes(b"a")
    project = Project(**{**dict.fromkeys(Project._fields), "files": {path: str(home / path)}})
    (file,) = kustomize_files(project, [PodFile(path, "key", content, False, False)], "heal", directory)
    return file


def test_file_in_the_directory_of_the_kustomization_is_not_copied(tmp_path: Path) -> None:
    assert placed(tmp_path, "out/a/b.yml", str(tmp_path / "out")) == {"key": "key", "path": "a/b.yml"}


def test_file_that_kustomize_cannot_use_in_place_is_copied(tmp_path: Path) -> None:
    out, copy = str(tmp_path / "out"), {"key": "key", "path": "heal.project/key", "content": "YQ=="}
    assert placed(tmp_path, "outside/a.yml", out) == copy
    assert placed(tmp_path, "out/a=b.yml", out) == copy
    assert placed(tmp_path, "out/a.yml", "") == copy
    assert placed(tmp_path, "out/ansible.cfg", out, b"b") == {**copy, "content": "Yg=="}


@pytest.mark.parametrize(("text", "problem"), [("a\n\x85", "line 2: .* U.0085"), ("\ta\n", "line 1: .* U.0009")])
def test_text_that_kustomize_would_change_or_reject_is_refused(tmp_path: Path, text: str, problem: str) -> None:
    with pytest.raises(PluginError, match=f"a.txt: {problem}"):
        placed(tmp_path, "a.txt", "", text.encode())


def test_project_file_among_the_copies_is_refused(tmp_path: Path) -> None:
    with pytest.raises(PluginError, match=r"the role overwrites heal\.project"):
        placed(tmp_path, "heal.project/a.yml", str(tmp_path))


@pytest.mark.parametrize(
    "value",
    [
        "hunter2",
        {"name": "hunter2"},
        {"name": "hunter2", "key": 1},
        {"name": "hunter2", "key": "a", "namespace": "b"},
        {"name": "hunter2!", "key": "a"},
        {"name": "a", "key": "hunter2!"},
    ],
)
def test_invalid_secret_reference_is_refused_without_its_values(value: Any) -> None:
    with pytest.raises(PluginError, match="secret_refs: COOKIE") as error:
        secret_references({"COOKIE": value})
    assert "hunter2" not in str(error.value)


def test_wide_roles_cover_every_lookup_and_state_but_no_port_forward_or_other_namespace() -> None:
    chat = {"strategy": "kubernetes", "config": {"namespace": "prod", "lookup": "pods"}, "memory": False}
    files = {"app.cluster.yml": {"chat": chat}}
    ((namespace, rules),) = required_rbac_rules(files, "ops", True, is_wide=True).items()
    assert namespace == "prod"
    assert {rule["resources"][0]: rule["verbs"] for rule in rules} == {
        **{resource: ["list", "watch"] for resource in ("endpoints", "endpointslices", "pods")},
        "services": ["list"],
    }
    assert ["resourceNames" in rule for rule in state_rbac_rules(files, "ops", True, True)["ops"]] == [False, False]
    assert state_rbac_rules(files, "ops", False, True) == {}
