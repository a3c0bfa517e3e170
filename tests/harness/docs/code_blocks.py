# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Extraction of code blocks from the reStructuredText and Markdown pages of the documentation.

guide("policy")                    # the blocks of docs/docsite/rst/policy.rst
files(guide("role"))               # the blocks that start with a file name, by that name
"""

import re
import textwrap
from collections import UserDict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path

from tests.harness.paths import ROOT

GUIDES = ROOT / "docs" / "docsite" / "rst"
PAGES = (
    *sorted(GUIDES.glob("*.rst")),
    ROOT / "README.md",
    ROOT / "CONTRIBUTING.md",
    *sorted((ROOT / "roles").glob("*/README.md")),
    *sorted((ROOT / "docs" / "internals").glob("*.md")),
    ROOT / "tests" / "README.md",
    *sorted((ROOT / "tests").glob("*/README.md")),
)
SHELL = ("shell", "sh")
READ: set[str] = set()
"""The blocks and example directories that the current test has read. See declarations.py."""

_DIRECTIVE = re.compile(r"(?P<indent> *)\.\. code-block:: *(?P<language>\S+)")
_FENCE = re.compile(r"(?P<indent> *)```(?P<language>.*)")
_LITERAL = re.compile(r"(?!\s*\.\. ).*::\s*|\s*\.\. (code|sourcecode|parsed-literal|literalinclude|highlight)::.*")
_FILE = re.compile(r"(?:#|--|%%) (?P<name>[\w./-]*\.\w+)\n(?P<content>.*)", re.DOTALL)


@dataclass(frozen=True)
class Block:
    """A code block. ``line`` is the number of its first line of code, and ``text`` ends with a newline."""

    page: str
    line: int
    language: str
    _text: str

    def __str__(self) -> str:
        return f"{self.page}:{self.line}"

    def __contains__(self, words: str) -> bool:
        return words in self._text

    @property
    def text(self) -> str:
        """The code. Unlike ``file`` and ``in``, which only select a block, this counts as reading it."""
        READ.add(str(self))
        return self._text

    @property
    def file(self) -> str | None:
        """The file name in the block's first comment line, if there is one."""
        found = _FILE.match(self._text)
        return found["name"] if found else None

    @property
    def content(self) -> str:
        """The text without the file name comment."""
        found = _FILE.match(self.text)
        return found["content"] if found else self.text


def guide(name: str) -> list[Block]:
    return blocks(GUIDES / f"{name}.rst")


def blocks(page: Path) -> list[Block]:
    """Return the code blocks of a page.

    :raises AssertionError: the page shows code outside a ``code-block`` directive or a fence.
    """
    lines = page.read_text().splitlines()
    read = _directives if page.suffix == ".rst" else _fences
    name = page.name if page.suffix == ".rst" else str(page.relative_to(ROOT))
    return [Block(name, number, language, text) for number, language, text in read(lines, name)]


def all_blocks() -> list[Block]:
    return [block for page in PAGES for block in blocks(page)]


def files(shown: Iterable[Block]) -> Mapping[str, str]:
    """Return the content of the blocks that start with a file name, by that name.

    :raises AssertionError: two blocks have the same name.
    """
    found = _Files()
    for block in shown:
        if block.file:
            assert block.file not in found, f"{block}: {block.file} appears twice"
            found[block.file] = block
    return found


class _Files(UserDict):
    """A mapping that reads a block only when its file is looked up."""

    def __getitem__(self, name: str) -> str:
        return self.data[name].content


def _directives(lines: list[str], page: str) -> Iterator[tuple[int, str, str]]:
    number = 0
    while number < len(lines):
        assert not _LITERAL.fullmatch(lines[number]), f"{page}:{number + 1}: show code with code-block"
        directive = _DIRECTIVE.fullmatch(lines[number])
        number += 1
        if directive:
            indent = len(directive["indent"]) + 1
            assert not lines[number].strip(), f"{page}:{number + 1}: code-block options are not supported"
            start = number = number + 1
            while number < len(lines) and (not lines[number].strip() or lines[number][:indent].isspace()):
                number += 1
            yield start + 1, directive["language"], _dedent(lines[start:number])


def _fences(lines: list[str], page: str) -> Iterator[tuple[int, str, str]]:
    opening, start = None, 0
    for number, line in enumerate(lines):
        fence = _FENCE.fullmatch(line)
        if fence and opening is None:
            opening, start = fence, number + 1
        elif opening is not None and line == opening["indent"] + "```":
            yield start + 1, opening["language"].strip(), _dedent(lines[start:number])
            opening = None
    assert opening is None, f"{page}:{start}: the code fence is not closed"


def _dedent(lines: list[str]) -> str:
    return textwrap.dedent("\n".join(lines)).strip("\n") + "\n"
