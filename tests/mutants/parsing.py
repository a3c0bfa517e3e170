# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses a source file with parso, whose grammar lacks some of Python's syntax.

That syntax is first overwritten with syntax that parso has. Every expression keeps its line and column.
"""

import ast
import re
from collections.abc import Iterator
from itertools import accumulate
from pathlib import Path

from cosmic_ray.ast import ast_nodes, get_ast
from parso.tree import NodeOrLeaf

type Position = tuple[int, int]
"""A line, from 1, and a column."""


class Source:
    """A source file. Its offsets count characters, whereas the columns of ``ast`` count bytes."""

    def __init__(self, path: Path) -> None:
        self.path, self.text = path, path.read_text()
        self.tree = ast.parse(self.text, path)
        self.lines = self.text.splitlines(keepends=True)
        self._starts = [0, *accumulate(map(len, self.lines))]

    def start(self, node: ast.AST) -> Position:
        return node.lineno, len(self.lines[node.lineno - 1].encode()[: node.col_offset].decode())

    def end(self, node: ast.AST) -> Position:
        return node.end_lineno, len(self.lines[node.end_lineno - 1].encode()[: node.end_col_offset].decode())

    def parse(self) -> NodeOrLeaf:
        """Return parso's tree. Exit if parso cannot parse a part, because that part would have no mutants."""
        text = self.text
        for start, end, new in (mask for node in ast.walk(self.tree) for mask in self._masks(node)):
            text = text[:start] + new + re.sub(r".", " ", text[start + len(new) : end]).replace("\n", "\0") + text[end:]
        tree = get_ast(text.replace("\0", "\\\n"))
        for node in ast_nodes(tree):
            if node.type in ("error_node", "error_leaf"):
                where = f"{self.path}:{node.start_pos[0]}"
                raise SystemExit(f"{where}: parso cannot parse this syntax. Add it to tests/mutants/parsing.py.")
        return tree

    def pattern_faults(self) -> Iterator[tuple[Position, Position, str]]:
        """Yield the edits that make a ``case`` never match, or ignore an alternative or a value of its pattern."""
        for case in (node for node in ast.walk(self.tree) if isinstance(node, ast.match_case)):
            if not case.guard:  # FixCondition mutates a guard
                colon = self._find(":", self._span(case.pattern)[1]).start()
                line = self.text.count("\n", 0, colon) + 1
                column = colon - self._starts[line - 1]
                yield (line, column), (line, column + 1), " if False:"
            for parent in ast.walk(case.pattern):
                for part in ast.iter_child_nodes(parent):
                    if isinstance(parent, ast.MatchOr):
                        others = [one for one in parent.patterns if one is not part]
                        yield self.start(parent), self.end(parent), ast.unparse(ast.MatchOr(others))
                    elif isinstance(part, (ast.MatchValue, ast.MatchSingleton)) and not isinstance(parent, ast.MatchAs):
                        yield self.start(part), self.end(part), "_"

    def _span(self, node: ast.AST) -> tuple[int, int]:
        (first, start), (last, end) = self.start(node), self.end(node)
        return self._starts[first - 1] + start, self._starts[last - 1] + end

    def _find(self, pattern: str, start: int) -> re.Match[str]:
        """Return the next match that is not in a comment."""
        matches = re.compile(rf"#.*|{pattern}").finditer(self.text, start)
        return next(one for one in matches if not one[0].startswith("#"))

    def _masks(self, node: ast.AST) -> Iterator[tuple[int, int, str]]:
        """Yield the start and end of each part to overwrite, and the text with which the blank part begins."""
        match node:
            case ast.Import(is_lazy=1) | ast.ImportFrom(is_lazy=1) | ast.TypeAlias():
                yield *self._span(node), "pass"
            case ast.ExceptHandler(type=ast.expr() as caught):
                yield self._span(node)[0], self._find(r":", self._span(caught)[1]).start(), "except"
            case ast.withitem(optional_vars=ast.expr() as target):
                yield self._find(r"\bas\b", self._span(node.context_expr)[1]).start(), self._span(target)[1], ""
            case ast.Match():
                start = self._span(node)[0]
                yield start, start + len("match"), "with"
                previous = node.subject
                for case in node.cases:
                    start = self._find(r"\bcase\b", self._span(previous)[1]).start()
                    if case.guard:
                        yield start, self._find(r"\bif\b", self._span(case.pattern)[1]).end(), "if"
                    else:
                        yield start, self._find(r":", self._span(case.pattern)[1]).start(), "if ..."
                    previous = case.body[-1]
