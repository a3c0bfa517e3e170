# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the declared keys of the modules' results, at any depth, with the documented ones."""

from collections.abc import Iterator
from typing import Any, get_args, get_type_hints, is_typeddict

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import (
    FindingResult,
    InfoResult,
    MembershipResult,
    NodeExplanation,
    SourceResult,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.private_keys import (
    store_private_keys,
    with_private_keys,
    without_private_keys,
)

from tests.harness.docs.reference import PLUGINS, result_keys, return_values

FINDING = {key: f"the {key}" for key in get_type_hints(FindingResult)}
(PUBLIC_FINDING,) = without_private_keys({"findings": [FINDING]})["findings"]


def _paths(hint: Any, prefix: tuple[str, ...] = ()) -> Iterator[tuple[str, ...]]:
    for inner in get_args(hint):
        yield from _paths(inner, prefix)
    for key, inner in get_type_hints(hint).items() if is_typeddict(hint) else ():
        if hint is not FindingResult or key in PUBLIC_FINDING:
            yield (*prefix, key)
            yield from _paths(inner, (*prefix, key))


def _is_named_by_parent(path: tuple[str, ...], documented: dict[str, Any]) -> bool:
    """Return True if the description or the sample of the nearest documented parent has the key."""
    entry = {"contains": documented}
    for key in path[:-1]:
        entry = entry.get("contains", {}).get(key, entry)
    return f"C({path[-1]})" in str(entry.get("description")) or f"'{path[-1]}':" in str(entry.get("sample"))


@pytest.mark.parametrize(
    ("module", "parts"),
    [
        ("membership", {(): MembershipResult}),
        ("membership_info", {(): InfoResult, ("source",): SourceResult, ("story",): NodeExplanation}),
    ],
)
def test_result_has_exactly_the_documented_keys(module: str, parts: dict[tuple[str, ...], Any]) -> None:
    file = PLUGINS / f"modules/{module}.py"
    declared = {path for prefix, hint in parts.items() for path in _paths(hint, prefix)}
    known, documented = result_keys(file), return_values(file)
    unknown = {path for path in declared if ".".join(path) not in known and not _is_named_by_parent(path, documented)}
    assert {path for path in unknown if path[0] not in ("changed", "diff")} == set()
    assert documented.keys() - {path[0] for path in declared} == {"debug_log", "failed_on"}


def test_report_gets_back_what_the_public_result_omits() -> None:
    result = {"findings": [FINDING]}
    public = without_private_keys(result)
    assert public != result
    assert with_private_keys(public, store_private_keys(result, {})) == result
