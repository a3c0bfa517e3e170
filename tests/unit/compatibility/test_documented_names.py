# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result keys and events that the manual shows exist in the code."""

import re
from typing import get_args, get_type_hints, is_typeddict

import pytest
import yaml
from ansible_collections.selfheal.cluster.plugins.module_utils._model import results

from tests.harness.docs.reference import PLUGINS, documentation, result_keys
from tests.harness.paths import ROOT


def _keys_of_type(kind, prefix=""):
    """Yield the path of each key that a type of result has. mypy checks the code against these types."""
    for inner in get_args(kind):
        yield from _keys_of_type(inner, prefix)
    for name, inner in get_type_hints(kind).items() if is_typeddict(kind) else ():
        yield prefix + name
        yield from _keys_of_type(inner, f"{prefix}{name}.")


@pytest.mark.parametrize("module", ["membership", "membership_info"])
def test_every_documented_result_key_is_in_the_code(module):
    own = results.MembershipResult if module == "membership" else results.InfoResult
    keys = {"debug_log", "failed_on", *_keys_of_type(own)}
    if module == "membership":
        keys.update(_keys_of_type(tuple[results.StoredEvent, results.VerdictEvent, results.PastEvent], "events."))
    else:
        keys.update(["source", "story"], _keys_of_type(results.NodeExplanation, "story."))
    assert result_keys(PLUGINS / f"modules/{module}.py") - keys == set()


def _find_unused(texts, package):
    names = re.findall(r"\bV\((\w+)\)", " ".join(texts))
    code = "".join(file.read_text() for file in (PLUGINS / package).rglob("*.py"))
    assert names
    return [name for name in names if f'"{name}"' not in code]


def test_every_documented_event_is_in_the_code():
    hooks, keys = ((ROOT / f"docs/docsite/rst/{page}.rst").read_text() for page in ("hooks", "results"))
    tables = hooks.partition("These events describe")[2].partition("The hook gets")[0] + keys.partition("have these")[2]
    names = re.findall(r"\w+", " ".join(re.findall(r"^``[\w`, ]+?``  ", tables, re.MULTILINE)))
    assert _find_unused((f"V({name})" for name in names), "module_utils") == []
    source = documentation(ROOT / "extensions/eda/plugins/event_source/membership.py")["DOCUMENTATION"]
    notes = (line for line in yaml.safe_load(source)["notes"] if line.startswith("C(event)"))
    assert _find_unused(notes, "plugin_utils/_events") == []
