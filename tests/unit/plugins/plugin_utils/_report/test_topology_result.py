# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for parsing a module's result for the reports."""

from itertools import combinations

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.names import natural_sorted
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import VERDICTS
from ansible_collections.selfheal.cluster.plugins.module_utils._model.results import TaskResult
from ansible_collections.selfheal.cluster.plugins.module_utils._results.islands import find_link_state
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report import words
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.check import format_check_line
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table import format_report_table
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result
from hypothesis import given
from hypothesis import strategies as st

from tests.harness.report.results import names, result

NAMES = names(6)


def status(given, failure=""):
    return words.topology_status(parse_result("app", given, failure))


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        *((result([NAMES], verdict=one), words.STATUSES[one]) for one in VERDICTS),
        (
            result([NAMES], verdict="split", failed=True, msg="a hook failed"),
            words.STATUSES["split"]._replace(rank=words.RUN_FAILED.rank),
        ),
        (result([], verdict="discovery_failed", failed=True, msg="403"), words.STATUSES["discovery_failed"]),
        (result([], verdict="no_node_answers", failed=True, msg="no"), words.STATUSES["no_node_answers"]),
        (result([NAMES], verdict="another"), words.RUN_FAILED),
        ({"unreachable": True, "msg": "ssh"}, words.HOST_UNREACHABLE),
        ({"failed": True, "msg": "undefined"}, words.RUN_FAILED),
        ({}, words.RUN_FAILED),
        (None, words.RUN_FAILED),
    ],
)
def test_displayed_status_is_derived_from_the_verdict_or_the_run_failure(given, expected) -> None:
    assert status(given) == expected


def test_run_that_fails_after_its_health_verdict_keeps_the_verdict_with_a_higher_severity() -> None:
    found = status(result([NAMES]), "a task file failed")
    assert (found.label, found.level, found.rank) == ("whole", words.BAD, words.RUN_FAILED.rank)
    assert "a task file failed" in format_check_line(parse_result("app", result([NAMES]), "a task file failed"))


def test_failed_discovery_reports_no_undesired_members_or_missing_links() -> None:
    late = parse_result("app", result([NAMES[:3], NAMES[3:]], status="failed", desired=[], failed=True, msg="403"))
    assert not late.undesired_members
    assert late.missing_links is None
    assert late.members == frozenset(NAMES)


@given(
    st.sets(st.sampled_from(list(combinations(NAMES, 2)))),
    st.sets(st.sampled_from(list(combinations(NAMES, 2)))),
    st.sets(st.sampled_from(NAMES), max_size=5),
)
def test_link_counts_as_missing_if_a_responding_node_does_not_list_its_peer(missing, one_end, silent) -> None:
    read = parse_result(
        "app", result([NAMES], missing=missing, one_end=one_end, unreachable=dict.fromkeys(silent, "no"))
    )
    marks = {pair: find_link_state(*pair, read.views) for pair in combinations(NAMES, 2)}
    assert marks == {(a, b): find_link_state(b, a, read.views) for a, b in marks}
    assert read.missing_links == sum(mark in ("one", "none") for mark in marks.values())
    assert all(marks[pair] == "unknown" for pair in combinations(sorted(silent), 2))


def test_peer_lists_omitted_from_a_result_are_reconstructed_only_for_reachable_members() -> None:
    everyone = names(60)
    given = result([everyone], unreachable={everyone[0]: "no"}, one_end=[(everyone[1], everyone[2])])
    given["views"] = {everyone[1]: given["views"][everyone[1]]}
    read = parse_result("app", given)
    assert read.missing_links == 1
    assert everyone[0] not in read.views
    never_read = parse_result("app", {"status": "complete", "desired": NAMES, "failed": True, "msg": "interrupted"})
    assert not never_read.views


JSON = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(), inner, max_size=3),
    max_leaves=8,
)
KEYS = st.sampled_from(list(TaskResult.__annotations__))


@given(JSON | st.dictionaries(KEYS, JSON))
def test_any_malformed_result_has_a_status_and_a_summary(given) -> None:
    read = parse_result("app", given)
    assert isinstance(words.topology_status(read), words.Status)
    assert format_check_line(read).startswith("app: ")
    assert format_report_table([read])


def test_names_are_sorted_in_natural_order() -> None:
    assert natural_sorted({"a10", "a9", "a", "a9b", "²", "a\u0663"}) == tuple(
        sorted(
            ["a", "a9", "a9b", "a10", "a\u0663", "²"],
            key=natural_sorted(["a", "a\u0663", "a9", "a9b", "a10", "²"]).index,
        )
    )
    assert natural_sorted(["x@10.0.0.10", "x@10.0.0.9"]) == ("x@10.0.0.9", "x@10.0.0.10")
