# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Every plugin's documentation is short, and has valid examples and a sample for each return value."""

import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.harness.ansible.command import Ansible
from tests.harness.docs import checks
from tests.harness.docs.reference import FILES, PLUGINS, documentation, return_values
from tests.harness.paths import ROOT


def _name(file: Path) -> str:
    return str(file.relative_to(PLUGINS))


LONGEST_PAGES = {
    **{f"module {name}": 900 for name in ("membership", "nodes_info")},
    "module membership_info": 560,
    **{f"module {name}": 500 for name in ("maintenance", "membership_pause", "external_check", "state_copy")},
    "lookup nodes": 500,
}
"""How many lines ``ansible-doc`` may print on a terminal of 80 columns."""


@pytest.mark.parametrize("page", LONGEST_PAGES)
def test_reference_page_is_short_and_states_each_default_once(page: str, ansible: Ansible) -> None:
    kind, name = page.split()
    shown = ansible.run("ansible-doc", "--type", kind, f"selfheal.cluster.{name}").ok()
    assert re.search(r"choices(: \[| are `)kubernetes", shown.text)
    assert len(shown.stdout.splitlines()) <= LONGEST_PAGES[page]
    assert not re.search(r"(?i)the default is|by default", shown.text)


@pytest.mark.parametrize("file", FILES, ids=_name)
def test_plugin_examples_are_valid(file: Path, ansible: Ansible) -> None:
    examples, *more = yaml.safe_load_all(documentation(file)["EXAMPLES"])
    if isinstance(examples, dict):
        for one in (examples, *more):
            checks.check_inventories(ansible, ansible.home, {file.name: one})
        return
    plays = examples if all("hosts" in item for item in examples) else [{"hosts": "localhost", "tasks": examples}]
    checks.check_plays(plays)
    playbook = ansible.home / "playbook.yml"
    playbook.write_text(yaml.safe_dump(plays, sort_keys=False))
    ansible.run("ansible-playbook", "--syntax-check", "-i", "localhost,", str(playbook)).ok()


@pytest.mark.parametrize("file", [file for file in FILES if file.parent.name != "inventory"], ids=_name)
def test_every_return_value_has_a_sample(file: Path) -> None:
    shown = return_values(file)
    assert shown
    assert list(_without_sample(shown, "")) == []


@pytest.mark.parametrize("file", FILES, ids=_name)
def test_internal_plugin_is_marked_as_internal(file: Path) -> None:
    """ansible-doc cannot hide a plugin, so a plugin that the README does not list must be marked as internal."""
    content = (ROOT / "README.md").read_text().partition("## Included content")[2].partition("\n## ")[0]
    documented = yaml.safe_load(documentation(file)["DOCUMENTATION"])
    is_for_users = f"`{file.stem}`" in content
    assert documented["short_description"].startswith("Internal - ") is not is_for_users
    assert is_for_users or "may change in any release" in documented["description"][0]


def _without_sample(returned: Mapping[str, Any], path: str) -> Iterator[str]:
    """Yield the return keys that have no sample in themselves, a parent, or all their children."""
    for name, entry in returned.items():
        contains = entry.get("contains", {})
        sample = entry.get("sample")
        if contains and sample is not None:
            first = sample[0] if isinstance(sample, list) else sample
            assert set(first) <= set(contains), f"{path}{name}: its sample has {set(first) - set(contains)}"
        elif contains:
            yield from _without_sample(contains, f"{path}{name}.")
        elif sample is None:
            yield f"{path}{name}"
