# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the custom statistics that AWX stores as job artifacts."""

from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.host_outcomes import custom_stats
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result


def test_stats_list_the_changes_and_refusals_of_each_topology() -> None:
    result = {
        "verdict": "not_whole",
        "connected": [{"observer": "a", "node": "b"}, {"observer": "c", "node": "b"}],
        "pruned": [],
        "refused": [{"action": "prune", "node": "d", "reason": "max_prune"}],
    }
    stats = custom_stats([parse_result("chat", result), parse_result("web", None, "no cookie")])["data"][
        "selfheal_cluster"
    ]
    assert stats == {
        "chat": {
            "verdict": "not_whole",
            "connected": ["b"],
            "pruned": [],
            "refused": {"d": "max_prune"},
            "removable": [],
        },
        "web": {"verdict": "run_failed", "connected": [], "pruned": [], "refused": {}, "removable": []},
    }


def test_jinja_syntax_in_node_names_is_neutralised_in_ansible_stats() -> None:
    result = {"pruned": [{"node": "{{ secret }}"}], "connected": [{"node": "{% if x %}"}, {"node": "{{{# x"}]}
    stats = custom_stats([parse_result("chat", result)])["data"]["selfheal_cluster"]["chat"]
    assert (stats["pruned"], stats["connected"]) == (["{ { secret }}"], ["{ % if x %}", "{ { { # x"])


def test_ansible_stats_have_the_cause_of_each_failure() -> None:
    healthy = parse_result("chat", {"verdict": "whole"})
    assert list(custom_stats([healthy])["data"]) == ["selfheal_cluster"]
    data = custom_stats([healthy, parse_result("web", {"verdict": "split"}, "no\n{{ cookie }}")])["data"]
    assert data["selfheal_cluster_failures"] == {"web": "no { { cookie }}"}


def test_error_of_ansible_is_not_published_because_it_may_quote_a_secret() -> None:
    data = custom_stats([parse_result("web", None, "Unable to access the file 's3cret'")])["data"]
    assert "s3cret" not in str(data["selfheal_cluster_failures"])


def test_cause_of_an_unusable_state_is_that_of_its_finding() -> None:
    finding = {"code": "state_unusable", "cause": "the token was rejected", "remedy": "", "evidence": [], "nodes": []}
    result = {"verdict": "whole", "findings": [{**finding, **dict.fromkeys(("observer", "action", "operation"))}]}
    data = custom_stats([parse_result("chat", result, "fail_on: the stored state cannot be used")])["data"]
    assert data["selfheal_cluster_failures"] == {"chat": "the token was rejected"}
