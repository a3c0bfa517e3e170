# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the mutants of a source file that change a decision, and leaves out those that change a message."""

import copy
import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

from cosmic_ray.ast import ast_nodes
from parso.tree import NodeOrLeaf

from .operators import OPERATORS
from .parsing import Position, Source
from .scope import SOURCES


class Key(NamedTuple):
    """The identity of a mutant, which edits elsewhere in the file do not change."""

    file: str
    function: str
    original: str
    mutated: str
    occurrence: int = 1
    """Tells equal lines of one function apart."""


@dataclass(frozen=True)
class Mutant:
    key: Key
    path: Path
    source: str
    """The whole mutated file, with the line numbers of the original."""
    lines: range
    """The lines of the expression. A test that runs none of them cannot notice the mutant."""


def find_mutants(path: Path) -> Iterator[Mutant]:
    source = Source(path)
    lines = source.lines
    seen: Counter[Key] = Counter()
    sources = {source.text}
    for function, (first, start), (last, end), text, span in _edits(source):
        changed = lines[first - 1][:start] + text + lines[last - 1][end:]
        padding = "\n" * (last - first - text.count("\n"))
        mutated = "".join((*lines[: first - 1], changed, padding, *lines[last:]))
        if mutated in sources:
            continue
        sources.add(mutated)
        original = "".join(lines[first - 1 : last])
        key = Key(str(path.relative_to(SOURCES)), function, _one_line(original), _one_line(changed))
        seen[key] += 1
        yield Mutant(key._replace(occurrence=seen[key]), path, mutated, span)


def _edits(source: Source) -> Iterator[tuple[str, Position, Position, str, range]]:
    """Yield the function, start, end and new text of each fault, and the lines that a test must run to notice it."""
    tree = source.parse()
    for node in filter(_is_decision, ast_nodes(tree)):
        around = node if node.parent.type == "if_stmt" else node.parent
        span = range(around.start_pos[0], node.end_pos[0] + 1)
        for text in _replacements(node):
            yield _function_name(node), node.start_pos, node.end_pos, text, span
    for start, end, text in source.pattern_faults():
        case = tree.get_leaf_for_position(end, include_prefixes=True).search_ancestor("if_stmt")
        if _is_decision(case):
            yield _function_name(case), start, end, text, range(case.start_pos[0], end[0] + 1)


def _replacements(node: NodeOrLeaf) -> Iterator[str]:
    prefix = node.get_first_leaf().prefix
    for operator in OPERATORS:
        for index, _position in enumerate(operator.mutation_positions(node)):
            # cosmic-ray's operators edit the node that they are given.
            is_ours = type(operator).__module__.startswith(__package__)
            given = node if is_ours else copy.deepcopy(node, {id(node.parent): node.parent})
            yield operator.mutate(given, index).get_code().removeprefix(prefix).strip()


def _is_decision(node: NodeOrLeaf) -> bool:
    """Return True for code in the body of a function, except message text and numbers that are not limits."""
    lineage = list(_lineage(node))
    if not any(one.type == "suite" and one.parent.type == "funcdef" for one in lineage):
        return False
    if any(one.type == "fstring" or _chooses_wording(one) for one in lineage[1:]):
        return False
    if node.type == "number":
        is_compared = any(one.type in ("comparison", "arith_expr", "term") for one in lineage)
        return is_compared and not any(one.type == "trailer" and one.children[0] == "[" for one in lineage)
    return True


def _chooses_wording(node: NodeOrLeaf) -> bool:
    """Return True for an expression that chooses between two messages, or adds a part to a message."""
    if node.type == "test":
        one, other = node.children[0], node.children[-1]
        return (_is_text(one) and (_is_text(other) or _extends(one, other))) or (
            _is_text(other) and _extends(other, one)
        )
    if node.type == "arith_expr":
        return any(map(_is_text, node.children))
    return node.type == "or_test" and _is_text(node.children[-1])


def _is_text(node: NodeOrLeaf) -> bool:
    if node.type == "atom" and node.children[0] == "(":
        return _is_text(node.children[1])
    return node.type in ("fstring", "string", "strings") and " " in node.get_code().strip()


def _extends(text: NodeOrLeaf, other: NodeOrLeaf) -> bool:
    """Return True if the text contains the other expression, or is part of a sentence and the other one is empty."""
    code, short = text.get_code().strip(), other.get_code().strip()
    return f"{{{short}}}" in code or (short == '""' and bool(re.search(r'^f?"[ .,;:]| "$', code)))


def _lineage(node: NodeOrLeaf | None) -> Iterator[NodeOrLeaf]:
    while node is not None:
        yield node
        node = node.parent


def _function_name(node: NodeOrLeaf) -> str:
    return ".".join(reversed([one.name.value for one in _lineage(node) if one.type in ("funcdef", "classdef")]))


def _one_line(code: str) -> str:
    return " ".join(re.sub(r"  # .*", "", code).split())
