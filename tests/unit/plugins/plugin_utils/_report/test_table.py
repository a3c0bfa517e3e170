# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the terminal table of topologies and the details below it."""

from typing import Any

from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table import (
    format_report_table,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result
from hypothesis import given
from hypothesis import strategies as st

from tests.harness.report.results import finding, names, result

NAMES = names(4)


def lines(*readings, **options):
    return [line.text for line in format_report_table(readings, **options)]


def details(given, **options):
    """Return the lines below a fleet's table."""
    return lines(parse_result("chat", given), parse_result("pay", result([NAMES])), **options)[3:]


def test_fleet_is_a_table_with_details_only_for_the_topologies_that_need_attention() -> None:
    plan = [{"action": "connect", "node": NAMES[3], "observer": NAMES[0], "reason": "island"}]
    fleet = [parse_result("chat", result([NAMES[:3], NAMES[3:]], plan=plan)), parse_result("pay", result([NAMES]))]
    assert lines(*fleet) == [
        "TOPOLOGY  VERDICT  NODES  NOTE",
        "chat      split      3/4  app@10.0.0.4 is apart",
        "pay       whole      4/4",
        "  chat: converge would join app@10.0.0.4",
    ]
    assert sum("STATE" in line for line in lines(*fleet, is_limited=True)) == 2


def test_nodes_that_are_left_out_as_not_ready_are_named_even_if_the_cluster_is_whole() -> None:
    (below,) = details(result([NAMES], not_ready=NAMES[2:]))
    assert below == f"  chat: left out as not ready (see config.include_not_ready): {', '.join(NAMES[2:])}"


def test_rows_are_sorted_naturally_and_columns_are_aligned() -> None:
    shown = lines(*(parse_result(name, result([NAMES])) for name in ("web10", "web9", "a-long-name")))
    assert [line.split()[0] for line in shown] == ["TOPOLOGY", "a-long-name", "web9", "web10"]
    assert {line.index("whole") for line in shown[1:]} == {shown[0].index("VERDICT")}


def test_converge_prints_one_line_with_its_changes() -> None:
    done = result([NAMES], connected=[{"node": NAMES[1]}, {"node": NAMES[0]}], pruned=[{"node": NAMES[2]}])
    del done["plan"]
    start = "chat: whole: 4 of 4 connected; "
    assert lines(parse_result("chat", done)) == [f"{start}joined app@10.0.0.1, app@10.0.0.2; pruned app@10.0.0.3"]
    (line,) = lines(parse_result("chat", done), would=True)
    assert line == f"{start}would join app@10.0.0.1, app@10.0.0.2; would prune app@10.0.0.3"


def test_status_table_shows_a_multiline_error_on_one_line() -> None:
    failed = {"failed": True, "msg": "these variables are unknown\ntopology_polcy: did you mean topology_policy?"}
    assert details(failed) == ["  chat: these variables are unknown; topology_polcy: did you mean topology_policy?"]


def test_status_table_groups_nodes_with_the_same_error_on_one_line() -> None:
    everyone = names(40)
    silent = {name: f"{name.partition('@')[2]}:4369: Connection refused" for name in everyone[1:]}
    found = [finding("port_closed", silent)]
    refused = [{"action": "prune", "node": f"old{number}", "reason": "max_prune"} for number in (10, 9)]
    below = details(result([everyone], unreachable=silent, refused=refused, findings=found))
    assert len(below) == 2
    assert "app@10.0.0.6 and 34 more" in below[0]
    assert "old9, old10" in below[1]


def test_status_table_shows_which_process_holds_the_lock() -> None:
    changing = "process 4711 on control (started at 2026-11-22 14:03 UTC)"
    assert details(result([NAMES], changing=changing)) == [f"  chat: being changed by {changing}"]


def test_status_table_prints_the_cause_of_a_failure_only_once() -> None:
    silent = dict.fromkeys(NAMES, "Connection refused")
    refused = [{"node": name, "action": "connect", "reason": "no_answer"} for name in NAMES]
    failed: dict[str, Any] = {"failed": True, "msg": "none of the 3 desired nodes answered: Connection refused"}
    seen = result([], desired=NAMES, unreachable=silent, refused=refused, verdict="no_node_answers", **failed)
    assert len(details(seen)) == 1


def test_status_table_shows_unknown_counts_as_dashes() -> None:
    failed = result(
        [], verdict="discovery_failed", status="failed", failed=True, msg="topology 'chat': 403", reasons=["403"]
    )
    failed["findings"] = [finding("discovery_failed", {}, fatal=True)]
    fleet = lines(parse_result("chat", failed), parse_result("pay", result([NAMES])))
    assert fleet[1::2] == ["chat      discovery failed      -", "  chat: 403"]
    assert lines(parse_result("chat", failed)) == ["chat: discovery failed", "  403"]


def test_status_table_shows_an_error_even_if_failed_when_suppressed_it() -> None:
    suppressed = result([NAMES], msg="topology 'chat': interrupted", failed=False, failed_when_result=False)
    assert details(suppressed) == ["  chat: interrupted"]
    crashed = {"failed": False, "failed_when_result": False, "failed_when_suppressed_exception": "(no traceback)"}
    assert details(crashed) == ["  chat: the run failed without a reason"]
    worked = result([NAMES], failed=False, failed_when_result=False)
    assert details(worked) == []


def test_status_table_shows_three_reasons_and_counts_the_rest() -> None:
    partial = result(
        [NAMES], verdict="not_whole", status="partial", reasons=[f"pod {n} has no address" for n in range(9)]
    )
    below = details(partial)
    assert below == [
        "  chat: the discovery is partial: pod 0 has no address",
        *(f"  chat: pod {n} has no address" for n in (1, 2)),
        "  chat: and 6 more reasons, which status shows with -v",
    ]


def test_wrapping_does_not_split_a_command() -> None:
    command = "`redis-cli -h 10.0.0.4 -p 6379 --tls --askpass CLUSTER RESET HARD`"
    given = result([], desired=names(1), unreachable=dict.fromkeys(names(1), f"run {command} first"))
    assert any(command in line for line in lines(parse_result("chat", given), width=60))


def test_wrapping_does_not_split_node_names() -> None:
    silent = dict.fromkeys(names(40), "a reason that is rather long, and that has to be wrapped on a small terminal")
    shown = details(result([], desired=names(40), unreachable=silent), width=60)
    assert max(map(len, shown)) <= 60
    assert all(name in " ".join(shown) for name in names(5))
    assert all(line.startswith("    ") for line in shown[1:])


@given(st.text(), st.text())
def test_untrusted_text_cannot_emit_control_characters(name, reason) -> None:
    hostile = parse_result(f"a\x1b[2J{name}", result([NAMES], unreachable={f"x\r{name}": f"\x1b]0;{reason}"}))
    assert all(text.isprintable() for text in lines(hostile))


def test_unconfirmed_removal_is_a_refusal_only_if_converge_would_not_make_it() -> None:
    inspected = result([names(3)], refused=[{"action": "prune", "node": "old", "reason": "unconfirmed"}], plan=[])
    assert "converge will prune old" in details(inspected)[0]
    converged = {key: value for key, value in inspected.items() if key != "plan"}
    for refused in (converged, {**inspected, "memory": {"paused": "paused by alice"}}):
        assert "converge will" not in " ".join(details(refused))
