# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each word that a result may have as a verdict, a status or a reason is explained on the page "Messages", and the
messages that the guides explain are those that are printed."""

from __future__ import annotations

import ast
import re
from pathlib import Path

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import COMPLETE, FAILED, PARTIAL
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason, Verdict
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.words import REASONS

ROOT = Path(__file__).parents[3]
GUIDES = ROOT / "docs" / "docsite" / "rst"
PAGE = GUIDES / "messages.rst"
OF_OTHERS = (
    "Specified inventory, host pattern and/or --limit leaves us with no hosts to target",
    "couldn't resolve module/action 'selfheal.cluster.…'",
    "the playbook: selfheal.cluster.… could not be found",
    "Connection attempt from node '…' rejected. Invalid challenge reply.",
    "'global' at node … requested disconnect from node … in order to prevent overlapping partitions",
)
"""Messages of Ansible and Erlang."""
VALUES = r"…|\d+|[:,;()]|\{\w+\}|Connection refused|not_allowed|nok|SIGKILL"
"""What stands between the fixed parts of a message."""


def explained(heading: str) -> set[str]:
    """The words in the first column of the tables below a heading of the page."""
    _before, text = PAGE.read_text().split(f"\n{heading}\n---", 1)
    section = re.split(r"\n.*\n-{4,}\n", text)[0]
    return set(re.findall(r"^   \* - ``(\w+)``$", section, flags=re.MULTILINE))


@pytest.mark.parametrize(
    ("headings", "words"),
    [
        (["Verdicts"], set(Verdict)),
        (["The status of a discovery"], {COMPLETE, PARTIAL, FAILED}),
        (["Refused", "Kept", "Done or planned"], set(Reason)),
    ],
)
def test_each_word_is_explained_and_no_other(headings: list[str], words: set[str]) -> None:
    assert set().union(*map(explained, headings)) == words


def test_the_table_and_the_status_page_explain_the_same_reasons() -> None:
    assert set(REASONS) == set(Reason)


def messages_in(page: Path) -> set[str]:
    """The literals in the first column of its tables whose heading is a message."""
    found = set()
    for table in page.read_text().split(".. list-table::")[1:]:
        rows = re.split(r"\n   \* - ", table)
        if rows[1].partition("\n")[0] in ("message", "reason", "you see") and "  - what to do" in rows[1]:
            for row in rows[2:]:
                cell = " ".join(row.split("\n     - ")[0].split())
                found |= set(re.findall(r"``(.+?)``", cell))
    return found


def texts() -> str:
    """All strings in the code of the collection."""
    found = []
    for file in (ROOT / "plugins").rglob("*.py"):
        constants = (node for node in ast.walk(ast.parse(file.read_text())) if isinstance(node, ast.Constant))
        found += [node.value for node in constants if isinstance(node.value, str)]
    found += [" ".join(file.read_text().split()) for file in (ROOT / "playbooks").rglob("*.yml")]
    return "\n".join(found)


def is_in(printed: str, part: str) -> bool:
    """Whether it is there, in one piece or in two: a value such as the name of an option may stand between them."""
    words = part.strip(" '").split()
    return any(" ".join(words[:at]) in printed and " ".join(words[at:]) in printed for at in range(len(words) or 1))


def test_the_guides_explain_messages_that_are_printed() -> None:
    printed = texts()
    wrong = [
        (page, message)
        for page in ("troubleshooting", "messages", "erlang", "exec")
        for message in messages_in(GUIDES / f"{page}.rst")
        if message not in OF_OTHERS and not all(is_in(printed, part) for part in re.split(VALUES, message))
    ]
    assert wrong == []
