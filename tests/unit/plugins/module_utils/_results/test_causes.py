# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Grouping the problems of nodes by cause."""

from __future__ import annotations

from ansible_collections.selfheal.cluster.plugins.module_utils._model.names import abbreviate_names
from ansible_collections.selfheal.cluster.plugins.module_utils._results.causes import group_by_cause


def test_errors_that_differ_only_in_node_name_and_address_are_grouped() -> None:
    nodes = ("app@10.0.0.9", "app@10.0.0.10")
    problems = {name: f"{name} ({name[4:]}:{4000 + len(name)}) is silent" for name in nodes}
    assert group_by_cause(problems) == [(nodes, "is silent")]
    problems = {name: f"cookie rejected by {name} ({name[4:]}:{4000 + len(name)}): check it" for name in nodes}
    assert group_by_cause(problems) == [(nodes, "cookie rejected by …: check it")]


def test_error_that_affects_only_one_node_keeps_its_original_text() -> None:
    assert group_by_cause({"app@10.0.0.9": "no epmd on 10.0.0.9"}) == [(("app@10.0.0.9",), "no epmd on 10.0.0.9")]


def test_problems_with_different_causes_are_not_grouped() -> None:
    assert group_by_cause({"web2": "refused", "web1": "timed out", "web3": "refused"}) == [
        (("web1",), "timed out"),
        (("web2", "web3"), "refused"),
    ]
    assert group_by_cause({}) == []


def test_long_name_list_is_abbreviated_with_a_count() -> None:
    assert abbreviate_names([f"a{number}" for number in range(10, 0, -1)]) == "a1, a2, a3, a4, a5 and 5 more"
    assert abbreviate_names({"b", "a"}) == "a, b"
