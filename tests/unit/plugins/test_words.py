# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The troubleshooting page explains every verdict, discovery status and code, and quotes only real messages."""

import ast
import re
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import COMPLETE, FAILED, PARTIAL
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason, Verdict

ROOT = Path(__file__).parents[3]
GUIDES = ROOT / "docs" / "docsite" / "rst"
PAGE = GUIDES / "troubleshooting.rst"
FOREIGN_PHRASES = {"--limit", "Invalid challenge reply", "overlapping partitions", "NXDOMAIN", "not_allowed"}
"""Quoted phrases that come from Ansible, Erlang or a nameserver."""


def codes_under(heading: str) -> set[str]:
    """Return the codes in the first column of the tables under a heading of the page."""
    _before, text = PAGE.read_text().split(f"\n{heading}\n---", 1)
    section = re.split(r"\n.*\n-{4,}\n", text)[0]
    return set(re.findall(r"^``(\w+)``  ", section, flags=re.MULTILINE))


@pytest.mark.parametrize(
    ("headings", "codes"),
    [
        (["Verdicts"], set(Verdict)),
        (["Findings"], set(Code)),
        (["Discovery status"], {COMPLETE, PARTIAL, FAILED}),
        (["Refused", "Kept, planned or done"], set(Reason)),
    ],
)
def test_guide_lists_exactly_the_existing_verdicts_statuses_and_codes(headings: list[str], codes: set[str]) -> None:
    assert set().union(*map(codes_under, headings)) == codes


def quoted_phrases() -> set[str]:
    """Return the literals in the first column of the page's symptom tables."""
    tables = re.findall(r"^Symptom .*\n(=+) .*\n((?:.+\n)+)", PAGE.read_text(), flags=re.MULTILINE)
    cells = [line[: len(border)] for border, rows in tables for line in rows.splitlines()]
    return {phrase for cell in cells for phrase in re.findall(r"``(.+?)``", cell)}


def source_strings() -> str:
    """Return all string constants of the plugins, and the text of the playbooks."""
    found = []
    for file in (ROOT / "plugins").rglob("*.py"):
        constants = (node for node in ast.walk(ast.parse(file.read_text())) if isinstance(node, ast.Constant))
        found += [node.value for node in constants if isinstance(node.value, str)]
    found += [" ".join(file.read_text().split()) for file in (ROOT / "playbooks").rglob("*.yml")]
    return "\n".join(found)


def test_messages_quoted_in_the_guides_exist_in_the_source_code() -> None:
    source = source_strings()
    phrases = quoted_phrases() - FOREIGN_PHRASES
    assert phrases
    assert [phrase for phrase in sorted(phrases) if phrase not in source] == []
