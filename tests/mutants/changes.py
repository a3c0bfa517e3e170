# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the functions that have changed since a commit."""

import ast
import subprocess
from collections.abc import Iterator
from pathlib import Path


def find_changed_functions(path: Path, commit: str) -> set[str]:
    """Return the qualified names of the functions that are new in a file, or that differ from the commit's."""
    old = _git("show", f"{commit}:{path}") if _git("ls-tree", commit, str(path)) else ""
    return {name for name, _code in set(_functions(ast.parse(path.read_text()))) - set(_functions(ast.parse(old)))}


def _functions(parent: ast.AST, prefix: str = "") -> Iterator[tuple[str, str]]:
    for node in ast.iter_child_nodes(parent):
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
            yield prefix + node.name, ast.dump(node)
            yield from _functions(node, f"{prefix}{node.name}.")
        else:
            yield from _functions(node, prefix)


def _git(*arguments: str) -> str:
    result = subprocess.run(["git", *arguments], capture_output=True, text=True, check=False)
    if result.returncode:
        raise SystemExit(f"git: {result.stderr.strip()}")
    return result.stdout
