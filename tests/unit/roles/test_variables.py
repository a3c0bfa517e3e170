# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that a role's private variables are prefixed, so that a user's ``-e version=1`` cannot override them."""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.plugin_utils._inventory.variables import ROLE_VARIABLES

ROOT = Path(__file__).parents[3]
ROLES = sorted(path.name for path in (ROOT / "roles").iterdir())
SET_FACT = ("ansible.builtin.set_fact", "set_fact")


def names_set_in(tasks: Any) -> Iterator[str]:
    """Yield the names of the variables that these tasks set, including those in nested blocks."""
    if isinstance(tasks, list):
        for task in tasks:
            yield from names_set_in(task)
    elif isinstance(tasks, dict):
        for key, value in tasks.items():
            if key in ("vars", *SET_FACT):
                yield from (name for name in value if name != "cacheable")
            elif key in ("register", "loop_var", "index_var"):
                yield value
            else:
                yield from names_set_in(value)


def names_of(role: str) -> Iterator[tuple[str, str]]:
    """Yield ``(file, name)`` for each variable that the role sets."""
    directory = ROOT / "roles" / role
    for file in sorted(directory.rglob("*.yml")):
        kind = file.relative_to(directory).parts[0]
        content = yaml.safe_load(file.read_text())
        if kind in ("tasks", "handlers"):
            names = list(names_set_in(content))
        else:
            names = list(content) if kind == "vars" else []
        yield from ((str(file.relative_to(ROOT)), name) for name in names)


@pytest.mark.parametrize("role", ROLES)
def test_private_variables_are_prefixed_with_the_role_name(role: str) -> None:
    others = [
        f"{file}: {name}"
        for file, name in names_of(role)
        if not name.startswith(f"__{role}_") and name not in {*ROLE_VARIABLES[role], "ansible_become"}
    ]
    assert others == []


@pytest.mark.parametrize("role", ROLES)
def test_no_loop_hides_the_item_of_a_loop_around_the_role(role: str) -> None:
    for file in (ROOT / "roles" / role / "tasks").rglob("*.yml"):
        loops, names = (len(re.findall(rf"(?m)^ *{key}:", file.read_text())) for key in ("loop", "loop_var"))
        assert loops == names, file


@pytest.mark.parametrize("role", ROLES)
def test_no_failure_is_decided_by_failed_when_which_would_replace_its_message(role: str) -> None:
    texts = [file.read_text() for file in (ROOT / "roles" / role / "tasks").rglob("*.yml")]
    assert {value for text in texts for value in re.findall("(?m)^ *failed_when: (.*)", text)} <= {"false"}


@pytest.mark.parametrize("directory", ["playbooks", "roles"])
def test_no_template_calls_query_which_a_user_variable_could_shadow(directory: str) -> None:
    """``query`` is a likely name of a variable. ``lookup`` with ``wantlist=true`` does the same."""
    files = [file for file in (ROOT / directory).rglob("*") if file.suffix in (".yml", ".j2")]
    assert files
    assert [str(file) for file in files if re.search(r"\b(query|q)\(", file.read_text())] == []


def test_role_variable_scanner_finds_set_fact_register_loop_and_vars_names() -> None:
    task = {
        "block": [{"ansible.builtin.set_fact": {"fact": 1, "cacheable": True}, "register": "registered"}],
        "rescue": [{"loop_control": {"loop_var": "one", "index_var": "number"}}],
        "vars": {"of_block": {"vars": 1}},
    }
    assert sorted(names_set_in([task])) == ["fact", "number", "of_block", "one", "registered"]
    assert len(list(names_of("schedule"))) > 50
