# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The summary and the list of nodes are views of the records in ``nodes``."""

import json

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Finding
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import GOOD_STATES, NodeState
from ansible_collections.selfheal.cluster.plugins.module_utils._results.findings import finding_to_result
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.check import (
    Criteria,
    format_check_json,
    format_check_line,
)
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.history import history_lines
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.page import render_page
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.summary import summarize_cluster
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.table import format_report_table, result_text
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result

from tests.harness.report.output import read_report
from tests.harness.report.results import TIME, finding, names, node, result

NAMES = names(4)
DNS = {"description": "DNS chat.example.net"}


def web(number, state="member", **more):
    return node(NAMES[number - 1], state, **{"host": f"web{number}", **more})


def chat(*records, **more):
    """Return a result with these records, and with members for the other nodes."""
    nodes = {one["name"]: one for one in (*map(web, range(1, 5)), *records)}
    return result([NAMES], nodes=list(nodes.values()), **{"verdict": "not_whole", "source": DNS, **more})


def unusable(*causes, **facts):
    """Return a result in which the last nodes cannot be used, each with a finding of its own."""
    first = 5 - len(causes)
    found = [
        finding("login_failed", {NAMES[number - 1]: "its address"}, template=template, facts=facts)
        for number, template in enumerate(causes, first)
    ]
    return chat(*(web(number, "unusable") for number in range(first, 5)), findings=found)


def converged(*records):
    return {key: value for key, value in chat(*records, verdict="whole").items() if key != "plan"}


def lines(given, **options):
    return [one.text for one in format_report_table([parse_result("chat", given)], **options)]


def test_status_of_one_topology_has_the_verdict_the_source_and_the_nodes():
    given = chat(web(3, "down", since="2026-11-22T05:12:44Z"), web(4, since="2026-11-22T01:00:00Z"))
    assert lines(given, name_inventories=lambda _result: "production") == [
        "chat: not whole: 3 of 4 connected; web3 is down",
        "  source: DNS chat.example.net; inventory: production",
        "  NODE          HOST  STATE",
        "  app@10.0.0.1  web1  member",
        "  app@10.0.0.2  web2  member",
        "  app@10.0.0.3  web3  down since 05:12 UTC",
        "  app@10.0.0.4  web4  member",
    ]
    assert "down since 2026-11-21 05:12:44 UTC" in lines(chat(web(3, "down", since="2026-11-21T05:12:44Z")))[-2]


@pytest.mark.parametrize(
    ("given", "summary"),
    [
        (unusable("erlang.wrong_cookie", is_odd=True), "3 of 4 connected; web4 has the wrong cookie"),
        (unusable(*["erlang.wrong_cookie"] * 4), "0 of 4 connected; web1, web2, web3, web4 rejected the cookie"),
        (
            unusable("", "stages.unknown_ca", "stages.certificate_expired"),
            "1 of 4 connected; TLS to web3, web4 fails; web2 is unusable",
        ),
        (
            chat(web(1, "apart"), web(2, "apart"), web(4, "down")),
            "1 of 4 connected; web4 is down; web1, web2 are apart",
        ),
        (chat(web(4, "leaving", listed=False)), "3 of 3 connected; web4 is not listed, but is still a member"),
        (chat(web(3, "down", host=None, pod="chat-2")), "3 of 4 connected; chat-2 is down"),
        (chat(web(3, "down", host="web4")), "3 of 4 connected; app@10.0.0.3 is down"),
        (converged(web(3, action="connect"), web(4, action="connect")), "4 of 4 connected; joined web3, web4"),
        (converged(web(4, "removed", listed=False, action="prune")), "3 of 3 connected; pruned web4"),
    ],
)
def test_summary_counts_the_members_and_names_the_other_nodes(given, summary):
    assert summarize_cluster(parse_result("chat", given)) == summary


@pytest.mark.parametrize(
    ("last", "source", "summary"),
    [
        ("member", "DNS chat.example.net", "The DNS lookup failed. The 4 last known members are connected."),
        ("apart", "DNS x", "The DNS lookup failed. 3 of the 4 last known members are connected; web4 is apart."),
        ("member", "DNS x + static list", "The source cannot be read. The 4 last known members are connected."),
    ],
)
def test_summary_reports_the_last_known_members_while_the_source_is_down(last, source, summary):
    records = [*(web(one, listed=None) for one in (1, 2, 3)), web(4, last, listed=None)]
    given = chat(*records, verdict="discovery_failed", status="failed", desired=[], source={"description": source})
    assert lines(given)[0] == f"chat: discovery failed: {summary}"


@pytest.mark.parametrize("state", [one.value for one in NodeState if one not in GOOD_STATES])
def test_every_report_has_the_same_summary_and_the_same_word_for_a_state(state):
    given = chat(web(4, state))
    parsed = parse_result("chat", given)
    headline, *_others, row = lines(given)
    summary = summarize_cluster(parsed)
    assert "web4" in summary
    assert row.endswith(f"web4  {state}")
    assert (
        headline == format_check_line(parsed) == result_text("chat", given, False)[0] == f"chat: not whole: {summary}"
    )
    assert json.loads(format_check_json([parsed], Criteria(), TIME))["topologies"]["chat"]["text"] == summary
    page = render_page([parsed], "", TIME)
    assert summary in page
    assert f"web4: {state}<" in page
    fleet = "\n".join(one.text for one in format_report_table([parsed, parse_result("pay", chat())]))
    assert read_report(fleet, "chat") == read_report(headline, "chat")


@pytest.mark.parametrize(
    ("template", "record", "more", "advice"),
    [
        ("port_closed", web(4, "down"), {}, "Start the node, or delete it from the source."),
        ("port_closed", web(4, "down", pod="web4"), {}, "Check the pod's log."),
        ("port_closed", web(4, "down"), {"views": {}, "members": []}, "10.0.0.4:9100."),
        ("no_route", web(4, "down"), {}, "If its host is gone, delete it from the source."),
        ("no_route", web(4, "down", pod="web4"), {}, "rejects the port."),
        ("no_route", web(4, "unreachable"), {}, "rejects the port."),
    ],
)
def test_message_on_a_silent_node_has_the_word_of_its_state_and_the_next_step(template, record, more, advice):
    found = Finding.from_template(f"stages.{template}", nodes=(NAMES[3],), evidence=("10.0.0.4:9100",))
    found = found.with_facts(is_down=record["state"] == "down")
    given = chat(record, unreachable={NAMES[3]: "no"}, findings=[finding_to_result(found)], **more)
    message = lines(given)[-1]
    assert format_check_line(parse_result("chat", given)).count("web4 is ") == 1
    assert message.startswith(f"  web4 is {record['state']}: ")
    assert message.endswith(advice)


def test_member_that_lacks_links_is_explained():
    found = [finding_to_result(Finding.from_template("members.lacks_links", nodes=(NAMES[3],), peers=(NAMES[0],)))]
    assert lines(chat(web(4, "apart", member=True), findings=found))[-1] == "  web4 has no link to web1."
    assert lines(chat(web(4, "apart"), findings=found))[-1].endswith("web4  apart")


@pytest.mark.parametrize(
    ("healthy", "alone", "rows", "notes"),
    [
        (19, 1, 20, []),
        (20, 1, 1, ["  20 healthy members not shown"]),
        (30, 22, 20, ["  … and 2 more nodes to attend to", "  30 healthy members not shown"]),
    ],
)
def test_large_cluster_lists_only_the_nodes_that_need_attention(healthy, alone, rows, notes):
    shown = lines(result([names(healthy), *([one] for one in names(alone, "new"))]))[2:]
    assert shown[rows:] == notes
    assert sum("apart" in one for one in shown) == min(alone, 20)


@pytest.mark.parametrize(
    ("event", "time", "is_shown"),
    [("member_left", "13:10", True), ("member_left", "13:00", False), ("member_joined", "14:00", False)],
)
def test_brief_history_has_only_the_trouble_of_the_last_hour(event, time, is_shown):
    past = {"event": event, "node": NAMES[2], "time": f"2026-11-22T{time}:00Z", "reason": "it crashed"}
    results = [parse_result("chat", chat(history=[past]))]
    brief = [one.text for one in history_lines(results, only_recent=True)][1:]
    assert brief == [f"  {time} UTC chat: web3 left: it crashed"] * is_shown
    assert "web3" in list(history_lines(results))[-1].text
