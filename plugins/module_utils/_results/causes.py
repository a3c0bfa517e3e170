# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Groups nodes that have the same problem, so that each cause is reported once."""

from __future__ import annotations

import re
from typing import Mapping

from .._model.names import natural_sorted

_PLACEHOLDER = "…"
"""Replaces each node's own name and address in a cause that several nodes share."""

_ADDRESS_SUFFIX = re.compile(rf" \({_PLACEHOLDER}(:[0-9]+)?\)")


def group_by_cause(problems: Mapping[str, str]) -> list[tuple[tuple[str, ...], str]]:
    """Return ``(nodes, cause)`` for each distinct cause, with the nodes in natural order.

    :param problems: the problem of each node, by name. Problems that differ only in the node's own name and address
    count as one cause.
    """
    by_cause: dict[str, list[str]] = {}
    for name in natural_sorted(problems):
        by_cause.setdefault(_without_node_name(problems[name], name), []).append(name)
    return [(tuple(names), problems[names[0]] if len(names) == 1 else cause) for cause, names in by_cause.items()]


def _without_node_name(problem: str, name: str) -> str:
    host = name.partition("@")[2]
    text = problem.replace(name, _PLACEHOLDER)
    text = text.replace(host, _PLACEHOLDER) if host else text
    return re.sub(f"^{_PLACEHOLDER} ", "", _ADDRESS_SUFFIX.sub("", text))
