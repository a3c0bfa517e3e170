# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the terminal table of topologies and the details below it."""

from itertools import dropwhile
from typing import Any

from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table import (
    format_report_table,
    omitted_from_table,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.words import describe_reason
from hypothesis import given
from hypothesis import strategies as st

from tests.harness.report.results import finding, names, result

NAMES = names(4)


def lines(*readings, **options):
    """Return the table of topologies and what follows it."""
    texts = [line.text for line in format_report_table(readings, **options)]
    return list(dropwhile(lambda text: not text.startswith("TOPOLOGY"), texts))


def test_healthy_topology_is_shown_as_one_table_row() -> None:
    assert lines(parse_result("chat", result([NAMES]))) == [
        "TOPOLOGY  VERDICT  NODES  ISLANDS  UNREACHABLE  REFUSED  DONE",
        "chat      whole      4/4        1            0        0  -",
    ]


def test_nodes_that_are_left_out_as_not_ready_are_counted_even_if_the_cluster_is_whole() -> None:
    _headings, row, below = lines(parse_result("chat", result([NAMES], not_ready=NAMES[2:])))
    assert "whole" in row
    assert below == f"  chat: 2 of 4 nodes left out as not ready (see config.include_not_ready): {', '.join(NAMES[2:])}"


def test_rows_are_sorted_naturally_and_columns_are_aligned() -> None:
    shown = lines(*(parse_result(name, result([NAMES])) for name in ("web10", "web9", "a-long-name")))
    assert [line.split()[0] for line in shown] == ["TOPOLOGY", "a-long-name", "web9", "web10"]
    assert {line.index("whole") for line in shown[1:]} == {shown[0].index("VERDICT")}


def test_status_table_lists_connected_and_pruned_nodes() -> None:
    done = result([NAMES], connected=[{"node": NAMES[1]}, {"node": NAMES[0]}], pruned=[{"node": "gone"}])
    row, *below = lines(parse_result("chat", done))[1:]
    assert row.endswith("connected 2, pruned 1")
    assert below == ["  chat: connected app@10.0.0.1, app@10.0.0.2", "  chat: pruned gone"]
    row, *below = lines(parse_result("chat", done), would=True)[1:]
    assert row.endswith("would connect 2, would prune 1")
    assert below[1] == "  chat: would prune gone"


def test_status_table_shows_a_multiline_error_on_one_line() -> None:
    failed = {"failed": True, "msg": "these variables are unknown\ntopology_polcy: did you mean topology_policy?"}
    assert lines(parse_result("chat", failed))[2:] == [
        "  chat: these variables are unknown; topology_polcy: did you mean topology_policy?"
    ]


def test_status_table_lists_planned_actions() -> None:
    plan = [{"action": "connect", "node": NAMES[3], "observer": NAMES[0], "reason": "island"}]
    assert lines(parse_result("chat", result([NAMES[:3], NAMES[3:]], plan=plan)))[1:] == [
        "chat      split      3/4        2            0        0  -",
        "  chat: would connect app@10.0.0.4",
    ]


def test_status_table_groups_nodes_with_the_same_error_on_one_line() -> None:
    everyone = names(40)
    silent = {name: f"{name.partition('@')[2]}:4369: Connection refused" for name in everyone[1:]}
    found = [finding("port_closed", silent)]
    refused = [{"action": "prune", "node": f"old{number}", "reason": "max_prune"} for number in (10, 9)]
    below = lines(parse_result("chat", result([everyone], unreachable=silent, refused=refused, findings=found)))[2:]
    assert below == [
        "  chat: no answer from app@10.0.0.2, app@10.0.0.3, app@10.0.0.4, app@10.0.0.5, app@10.0.0.6 and 34 more: "
        "nothing listens on the port (for example, 10.0.0.2:4369: Connection refused)",
        f"  chat: refused to prune old9, old10: {describe_reason('max_prune')}",
    ]


def test_status_table_shows_since_when_a_member_is_missing_and_which_process_holds_the_lock() -> None:
    refused = [{"node": NAMES[2], "action": "prune", "reason": "not_yet"}]
    memory = {"missing": {NAMES[2]: "2026-11-22T14:02:00Z"}}
    changing = "process 4711 on control (started at 2026-11-22 14:03 UTC)"
    shown = lines(parse_result("chat", result([NAMES], refused=refused, memory=memory, changing=changing)))
    assert f"  chat: being changed by {changing}" in shown
    assert shown[-1].endswith("(policy.absent_for) (missing since 2026-11-22 14:02:00 UTC)")


def test_status_table_prints_the_cause_of_a_failure_only_once() -> None:
    silent = dict.fromkeys(NAMES, "Connection refused")
    refused = [{"node": name, "action": "connect", "reason": "no_answer"} for name in NAMES]
    failed: dict[str, Any] = {"failed": True, "msg": "none of the 3 desired nodes answered: Connection refused"}
    seen = result([], desired=NAMES, unreachable=silent, refused=refused, verdict="no_node_answers", **failed)
    _headings, _row, *details = lines(parse_result("chat", seen))
    assert len(details) == 1, details


def test_status_table_shows_unknown_counts_as_dashes() -> None:
    failed = result(
        [], verdict="discovery_failed", status="failed", failed=True, msg="topology 'chat': 403", reasons=["403"]
    )
    failed["findings"] = [finding("discovery_failed", {}, fatal=True)]
    assert lines(parse_result("chat", failed))[1:] == [
        "chat      discovery failed      -        -            -        -  -",
        "  chat: 403",
    ]


def test_status_table_shows_an_error_even_if_failed_when_suppressed_it() -> None:
    suppressed = result([NAMES], msg="topology 'chat': interrupted", failed=False, failed_when_result=False)
    assert lines(parse_result("chat", suppressed))[2:] == ["  chat: interrupted"]
    crashed = {"failed": False, "failed_when_result": False, "failed_when_suppressed_exception": "(no traceback)"}
    assert lines(parse_result("chat", crashed))[2:] == ["  chat: the run failed without a reason"]
    worked = result([NAMES], failed=False, failed_when_result=False)
    assert len(lines(parse_result("chat", worked))) == 2


def test_status_table_shows_three_reasons_and_moves_the_rest_to_a_warning() -> None:
    partial = result(
        [NAMES], verdict="not_whole", status="partial", reasons=[f"pod {n} has no address" for n in range(9)]
    )
    below = lines(parse_result("chat", partial))[2:]
    assert below == [
        "  chat: the discovery is partial: pod 0 has no address",
        *(f"  chat: pod {n} has no address" for n in (1, 2)),
        "  chat: and 6 more reasons",
    ]
    (warning,) = omitted_from_table(parse_result("chat", partial))
    assert warning == f"topology 'chat': {'; '.join(partial['reasons'][3:])}"


def test_wrapping_does_not_split_a_command() -> None:
    command = "`redis-cli -h 10.0.0.4 -p 6379 --tls --askpass CLUSTER RESET HARD`"
    given = result([], desired=names(1), unreachable=dict.fromkeys(names(1), f"run {command} first"))
    assert any(command in line for line in lines(parse_result("chat", given), width=60))


def test_wrapping_does_not_split_node_names() -> None:
    silent = dict.fromkeys(names(40), "a reason that is rather long, and that has to be wrapped on a small terminal")
    shown = lines(parse_result("chat", result([], desired=names(40), unreachable=silent)), width=60)[2:]
    assert max(map(len, shown)) <= 60
    assert all(name in " ".join(shown) for name in names(5))
    assert all(line.startswith("    ") for line in shown[1:])


@given(st.text(), st.text())
def test_untrusted_text_cannot_emit_control_characters(name, reason) -> None:
    hostile = parse_result(f"a\x1b[2J{name}", result([NAMES], unreachable={f"x\r{name}": f"\x1b]0;{reason}"}))
    assert all(text.isprintable() for text in lines(hostile))


def test_unconfirmed_removal_is_a_refusal_only_if_converge_would_not_make_it() -> None:
    inspected = result([names(3)], refused=[{"action": "prune", "node": "old", "reason": "unconfirmed"}], plan=[])
    _headings, row, message = lines(parse_result("chat", inspected))
    assert message == "  chat: converge will prune old (not listed), if another query of the source agrees"
    assert row.split()[-2] == "0"
    converged = {key: value for key, value in inspected.items() if key != "plan"}
    for refused in (converged, {**inspected, "memory": {"paused": "paused by alice"}}):
        assert "refused to prune old: unconfirmed" in " ".join(lines(parse_result("chat", refused)))
