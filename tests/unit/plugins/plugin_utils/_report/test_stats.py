# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run leaves for AWX."""

from __future__ import annotations

from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.host_outcomes import custom_stats
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.reading import reading


def test_each_topology_says_what_was_done_and_what_was_not() -> None:
    result = {
        "verdict": "not_whole",
        "connected": [{"observer": "a", "node": "b"}, {"observer": "c", "node": "b"}],
        "pruned": [],
        "refused": [{"action": "prune", "node": "d", "reason": "max_prune"}],
    }
    told = custom_stats([reading("chat", result), reading("web", None, "no cookie")])["data"]["selfheal_cluster"]
    assert told == {
        "chat": {"verdict": "not_whole", "connected": ["b"], "pruned": [], "refused": {"d": "max_prune"}},
        "web": {"verdict": "run_failed", "connected": [], "pruned": [], "refused": {}},
    }


def test_no_name_is_a_template_for_the_next_job() -> None:
    result = {"pruned": [{"node": "{{ secret }}"}], "connected": [{"node": "{% if x %}"}, {"node": "{{{# x"}]}
    told = custom_stats([reading("chat", result)])["data"]["selfheal_cluster"]["chat"]
    assert (told["pruned"], told["connected"]) == (["{ { secret }}"], ["{ % if x %}", "{ { { # x"])
