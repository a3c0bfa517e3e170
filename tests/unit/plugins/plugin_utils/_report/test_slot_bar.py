# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The shards of a Redis Cluster in the terminal, on the page and in the metrics."""

import re

from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.metrics import format_metrics
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.page import render_page
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table import format_report_table
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from tests.harness.report.results import TIME, member, table_result


def sharded(state_of_third="runs", last_slot=16383, **first):
    members = [member(1, role="primary", **first), member(2, role="primary"), member(3, state_of_third, role="primary")]
    raw = table_result(
        [*members, member(4, role="replica", voter=False), member(5, role="replica", voter=False, link="wrong_primary")]
    )
    raw["table"]["shards"] = [
        {"primary": "kv1", "replicas": ["kv4"], "synced_replicas": ["kv4"], "slots": [[0, 4095]]},
        {"primary": "kv2", "replicas": ["kv5"], "synced_replicas": [], "slots": [[4096, 8191], [12288, last_slot]]},
        {"primary": "kv3", "replicas": [], "synced_replicas": [], "slots": [[8192, 12287]]},
    ]
    return parse_result("cache", raw)


def terminal(result):
    return "\n".join(line.text for line in format_report_table([result]))


def test_status_lists_replicas_below_their_primaries_and_draws_the_slots():
    text = terminal(sharded())
    assert re.findall(r"(kv\d) +a\d +([A-C]) +(\w+)", text) == [
        ("kv1", "A", "primary"),
        ("kv4", "A", "replica"),
        ("kv2", "B", "primary"),
        ("kv5", "B", "replica"),
        ("kv3", "C", "primary"),
    ]
    assert re.search("kv2 .* 4096-8191, 12288-16383 .*\n.*kv5 .* not in sync", text)
    assert f"[{'A' * 16}{'B' * 16}{'C' * 16}{'B' * 16}]" in text
    assert "16384 of 16384 slots served" in text
    assert "5 of 5 connected" in text


def test_slots_of_a_dead_primary_and_a_single_unowned_slot_are_marked():
    text = terminal(sharded("dead", last_slot=16382))
    assert f"[{'A' * 16}{'B' * 16}{'!' * 16}{'B' * 15}!]" in text
    assert "12287 of 16384 slots served" in text


def test_slots_of_a_primary_that_answers_clusterdown_are_not_served():
    assert "12288 of 16384 slots served" in terminal(sharded(serving=False))


def test_status_shows_memory_against_its_limit_and_the_replication_link():
    text = terminal(sharded(memory_used=85_000_000, memory_limit=100_000_000))
    assert re.search("MEMORY +LINK(?s:.*)kv1 .* 85 MB of 100 MB(?s:.*)kv5 .* wrong primary", text)


def test_html_report_draws_one_bar_segment_for_each_redis_slot_range():
    page = str(render_page([sharded("dead")], "Clusters", TIME))
    assert "promoted" not in page
    assert re.findall(r'<title>slots ([^<]*)</title>\s*<rect x="([\d.]+)%" width="25.0%"', page) == [
        ("0-4095: kv1", "0.0"),
        ("4096-8191: kv2", "25.0"),
        ("8192-12287: not served", "50.0"),
        ("12288-16383: kv2", "75.0"),
    ]


def test_metrics_count_slots_and_synced_replicas():
    lines = format_metrics([sharded("dead")]).splitlines()
    assert 'selfheal_cluster_unserved_slots{topology="cache"} 4096' in lines
    assert 'selfheal_cluster_shard_slots{topology="cache",primary="kv2"} 8192' in lines
    assert 'selfheal_cluster_shard_replicas{topology="cache",primary="kv1"} 1' in lines
    assert 'selfheal_cluster_shard_replicas{topology="cache",primary="kv2"} 0' in lines
    assert "slots" not in format_metrics([parse_result("kv", table_result([member(1)]))])
