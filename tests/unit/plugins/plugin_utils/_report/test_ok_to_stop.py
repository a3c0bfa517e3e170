# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How the terminal, the page and the metrics show whether each member may stop."""

from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.metrics import format_metrics
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.section import build_section
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table import detail_lines, format_report_table
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from tests.harness.report.results import member, result, table_result

BLOCKED = {"ok": False, "reasons": [{"reason": "maintenance", "detail": "kv3 is in maintenance"}]}
STOPS = {"kv1": BLOCKED, "kv2": BLOCKED, "kv3": {"ok": True, "maintenance_until": "2026-11-22T15:03:07Z"}}
KV = parse_result("kv", table_result([member(1), member(2), member(3)], ok_to_stop=STOPS))


def test_status_table_has_a_may_stop_column_and_a_maintenance_line() -> None:
    lines = [line.text for line in format_report_table([KV])]
    at = lines[2].index("MAY STOP")
    assert [line[at:] for line in lines[3:6]] == ["no: maintenance", "no: maintenance", "yes"]
    assert "kv3 is in maintenance until 2026-11-22 15:03" in lines[-1]


def test_status_of_a_healthy_mesh_names_the_nodes_that_may_not_stop() -> None:
    blocked = {"ok": False, "reasons": [{"reason": "min_nodes"}]}
    chat = parse_result("chat", result([["a", "b"]], ok_to_stop={"a": blocked, "b": blocked}))
    assert detail_lines(chat) == ["may not stop: a, b (min_nodes)"]


def test_ok_to_stop_metric_has_a_sample_for_each_member() -> None:
    lines = format_metrics([KV]).splitlines()
    assert [line[-1] for line in lines if line.startswith("selfheal_cluster_ok_to_stop{")] == ["0", "0", "1"]
    assert 'selfheal_cluster_maintenance{topology="kv",node="kv3"} 1' in lines


def test_page_shows_a_maintenance() -> None:
    parts = {part.title: part.rows for part in build_section(KV, "kv", "").parts}
    assert [row.text for row in parts["Notices"]] == ["kv3 is in maintenance until 2026-11-22 15:03:07 UTC"]


def test_page_does_not_suggest_that_several_members_may_stop_at_once() -> None:
    stops = {name: {"ok": True} for name in ("kv1", "kv2", "kv3", "not_a_member")}
    healthy = parse_result("kv", table_result([member(1), member(2), member(3)], ok_to_stop=stops))
    for cluster, shown in ((healthy, "any one of 3"), (KV, "1")):
        assert [fact.value for fact in build_section(cluster, "kv", "").facts if fact.name == "may stop"] == [shown]
