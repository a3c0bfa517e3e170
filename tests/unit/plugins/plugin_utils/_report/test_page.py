# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for the status page's content, escaping and colours."""

import re
from html.parser import HTMLParser
from itertools import combinations, pairwise
from math import dist
from xml.etree import ElementTree

import pytest
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.markup import build_element, escape_invisible
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.page import render_page, without_timestamps
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.style import STYLE, STYLE_HASH
from ansible_collections.selfheal.cluster.plugins.plugin_utils._report.topology_result import parse_result
from hypothesis import given
from hypothesis import strategies as st

from tests.harness.report.results import TIME, member, names, result, table_result

HOSTILE = [
    "<script>alert(1)</script>",
    "</style></title><img src=x onerror=alert(1)>",
    '" onload="alert(1)',
    "' x='",
    "{{ 7 * 7 }}{% raw %}",
    "]]>&amp;&#60;",
    "two\nlines\r\t\x00",
    "\u202egnp.exe\u2066\u200b",
    "\udce9",
    "javascript:alert(1)",
    "a" * 5000,
]
VOID = {"meta", "link"}
ALLOWED = frozenset(
    re.findall(
        r"\w+",
        "html head meta title link style body header main footer nav section h1 h2 h3 p div span ul ol li dl dt dd a"
        " bdi time figure svg g path circle rect text details summary pre code",
    )
)


class ParsedPage(HTMLParser):
    """Parses a page, asserts that every element is closed, and collects its tags, attributes and text."""

    def __init__(self, text) -> None:
        super().__init__()
        self.open: list[str] = []
        self.tags: set[str] = set()
        self.attributes: set[str] = set()
        self.words: list[str] = []
        self.feed(text)
        self.close()
        assert self.open == []

    def handle_starttag(self, tag, attrs) -> None:
        self.tags.add(tag)
        self.attributes |= {key for key, _value in attrs}
        if tag not in VOID:
            self.open.append(tag)

    def handle_endtag(self, tag) -> None:
        assert self.open.pop() == tag

    def handle_data(self, data) -> None:
        if not {"style"} & set(self.open):
            self.words.append(data)


def parsed_page(*readings):
    return ParsedPage(render_page(readings, "Clusters", TIME))


def text_of(*readings):
    return "".join(parsed_page(*readings).words)


def hostile(bad):
    return parse_result(
        bad,
        result(
            [[bad, f"{bad}2"], [f"{bad}3"]],
            unreachable={f"{bad}2": bad, bad: bad},
            status="partial",
            reasons=[bad],
            time=bad,
            msg=bad,
            failed=True,
            plan=[{"action": "connect", "node": bad, "observer": f"{bad}3", "reason": bad}],
            refused=[{"action": bad, "node": bad, "reason": bad}],
            connected=[{"node": bad, "observer": bad}],
            events=[{"event": bad, "node": bad, "reason": bad, "time": bad}],
        ),
        bad,
    )


@pytest.mark.parametrize("bad", HOSTILE, ids=ascii)
def test_untrusted_data_cannot_inject_html_tags_or_attributes(bad) -> None:
    harmless = parsed_page(hostile("harmless"))
    seen = ParsedPage(render_page([hostile(bad)], bad, TIME))
    assert seen.tags <= ALLOWED
    assert seen.tags == harmless.tags
    assert seen.attributes == harmless.attributes
    assert not any(key.startswith("on") or key in ("style", "src") for key in seen.attributes)
    assert escape_invisible(bad)[:60] in "".join(seen.words)


@given(st.lists(st.text(), min_size=1, max_size=4, unique=True), st.text())
def test_any_node_name_gives_well_formed_html_without_control_characters(nodes, reason) -> None:
    text = render_page([parse_result("app", result([nodes], unreachable={nodes[0]: reason}))], reason, TIME)
    text.encode()
    assert ParsedPage(text).tags <= ALLOWED
    assert not re.search("[\x00-\x09\x0b-\x1f\x7f\u202a-\u202e\u2066-\u2069]", text)


@pytest.mark.parametrize("size", [3, 40, 41, 300])
def test_each_svg_is_well_formed_xml(size) -> None:
    everyone = names(size)
    lost = everyone[-1]
    text = render_page([parse_result("app", result([everyone[:-1], [lost]], unreachable={lost: "<"}))], "x", TIME)
    pictures = re.findall(r"<svg .*?</svg>", text, re.DOTALL)
    assert pictures
    for picture in pictures:
        ElementTree.fromstring(picture)


def test_html_report_lists_every_topology_worst_first() -> None:
    everyone = names(5)
    readings = [
        parse_result("whole", result([everyone])),
        parse_result("split10", result([everyone[:2], everyone[2:]])),
        parse_result("split9", result([everyone[:2], everyone[2:]])),
        parse_result("failed", result([], status="failed", converged=False, failed=True, msg="403 Forbidden")),
        parse_result("gone", {"unreachable": True, "msg": "No route to host"}),
        parse_result("never", {}),
    ]
    found = re.findall(r'<h2 id="t\w+-name"><bdi class="name">(\w+)<', render_page(readings, "Clusters", TIME))
    assert found == ["gone", "failed", "never", "split9", "split10", "whole"]
    text = text_of(*readings)
    assert "5 of 6 topologies need attention" in text
    for words in ("403 Forbidden", "No route to host", "there is no result", "3 of 5 connected"):
        assert words in text


def test_html_report_shows_node_problems_planned_actions_and_refusals() -> None:
    everyone = names(4)
    plan = [
        {"action": "connect", "node": everyone[2], "observer": everyone[0], "reason": "rejoin"},
        {"action": "keep", "node": everyone[1], "observer": None, "reason": "terminating"},
    ]
    given = result(
        [[*everyone, "stray@10.0.0.9"]],
        desired=[*everyone, "dead@10.0.0.7"],
        missing=[(everyone[0], everyone[2])],
        one_end=[(everyone[1], everyone[3])],
        unreachable={"dead@10.0.0.7": "Connection refused"},
        refused=[{"node": "stray@10.0.0.9", "action": "prune", "reason": "max_prune"}],
        plan=plan,
    )
    text = text_of(parse_result("app", given))
    for words in (
        "Connection refused",
        "dead@10.0.0.7down",
        "stray@10.0.0.9leaving",
        "would join app@10.0.0.3",
        "max_prune",
        "In no island · 1 node",
    ):
        assert words in text


def test_html_report_collapses_a_long_node_list_but_keeps_nodes_with_problems_visible() -> None:
    def lists(given):
        text = render_page([parse_result("app", given)], "x", TIME)
        folded = "".join(re.findall("<details>.*?</details>", text, re.DOTALL))
        return folded.count('class="name"'), text.count("<bdi") - folded.count("<bdi") - 1

    assert lists(result([names(29)])) == (29, 0)
    assert lists(result([names(29)], unreachable=dict.fromkeys(names(2), "no"))) == (29, 2)
    assert lists(result([names(14)])) == (0, 14)


def test_converge_command_is_shown_only_if_changes_are_planned() -> None:
    plan = [{"action": "connect", "node": names(2)[1], "observer": names(2)[0], "reason": "missing"}]
    readings = [
        parse_result("split", result([[one] for one in names(2)], plan=plan)),
        parse_result("other", result([[one] for one in names(2)], plan=plan)),
        parse_result("whole", result([names(2)])),
    ]
    text = render_page(readings, "x", TIME, commands={name: f"heal <{name}>" for name in ("split", "whole")})
    assert re.findall("<code>(.*)</code>", text) == ["heal &lt;split&gt;"]


def test_html_report_reloads_only_with_the_refresh_option() -> None:
    assert 'http-equiv="refresh"' not in render_page([], "x", TIME)
    assert '<meta http-equiv="refresh" content="60">' in render_page([], "x", TIME, refresh=60)


def test_html_report_explains_why_fully_connected_rabbitmq_nodes_may_not_be_a_healthy_cluster() -> None:
    reason = "links do not show whether this cluster is whole: RabbitMQ keeps its own member table"
    text = text_of(parse_result("queue", result([names(2)], verdict="not_whole", reasons=[reason])))
    for words in ("not whole", "2 of 2 connected", "Problems", reason):
        assert words in text


def test_html_report_does_not_show_unknown_counts_as_zero() -> None:
    text = text_of(
        parse_result("app", result([], status="failed", reasons=["403"], converged=False, failed=True, msg="403"))
    )
    assert "403" in text
    assert not re.search(r"\b0\b", text)


def test_html_report_draws_a_graph_a_matrix_or_nothing_depending_on_cluster_size() -> None:
    for size, mark in ((40, 'class="graph"'), (41, 'class="matrix"'), (1000, 'class="matrix"')):
        assert mark in render_page([parse_result("app", result([names(size)]))], "x", TIME)
    text = render_page([parse_result("app", result([names(1001)]))], "x", TIME)
    assert "<svg" not in text
    assert "1,001 nodes are too many" in text
    assert "app@10.0.0.1001" in text


@pytest.mark.parametrize("size", [41, 60, 61, 120, 121, 250, 251, 500, 501, 1000])
def test_matrix_labels_do_not_overlap(size) -> None:
    text = render_page([parse_result("app", result([names(size)]))], "x", TIME)
    for place, least in (('y="([0-9.]+)" class="row"', 11), ('x="([0-9.]+)" y="[0-9.]+" class="column"', 26)):
        found = [float(number) for number in re.findall(place, text)]
        assert len(found) > 5
        assert min(after - before for before, after in pairwise(found)) >= least


def test_link_matrix_is_not_drawn_if_it_is_too_irregular() -> None:
    everyone = names(400)
    pairs = [(a, b) for at, a in enumerate(everyone) for b in everyone[at + 1 :: 2]]
    text = render_page([parse_result("app", result([everyone], missing=pairs))], "x", TIME)
    assert "too irregular to draw" in text
    assert len(text) < 400_000


def test_html_report_shows_the_newest_events_first_and_counts_the_omitted_ones() -> None:
    events = [
        {"event": "joined", "node": f"app@10.0.0.{number}", "reason": "x", "time": TIME} for number in range(1, 101)
    ]
    given = result([names(3)], events=events, connected=[], pruned=[])
    del given["plan"]
    text = text_of(parse_result("app", given))
    assert text.index("app@10.0.0.100") < text.index("app@10.0.0.60")
    assert "app@10.0.0.50" not in text
    assert "50 more are not shown" in text
    assert "None were needed" in text


def test_pages_that_differ_only_in_timestamps_compare_equal() -> None:
    before, later = result([names(3)]), result([names(3)], time="2026-11-22T15:00:00Z")
    pages = [
        render_page([parse_result("app", before)], "x", TIME),
        render_page([parse_result("app", later)], "x", "2026-11-22T15:00:01Z"),
    ]
    assert pages[0] != pages[1]
    assert without_timestamps(pages[0]) == without_timestamps(pages[1])
    assert "15:00:0" not in without_timestamps(pages[1])
    assert without_timestamps(render_page([parse_result("app", result([names(4)]))], "x", TIME)) != without_timestamps(
        pages[0]
    )


def test_html_report_loads_no_external_resources_and_allows_only_its_own_style() -> None:
    text = render_page([parse_result("app", result([names(3)]))], "x", TIME)
    policy = f"default-src &#39;none&#39;; style-src &#39;{STYLE_HASH}&#39;; img-src data:"
    assert policy in text
    assert f"<style>{STYLE}</style>" in text
    assert not re.search(r"url\(|@import|<script|http://(?!www.w3.org/2000/svg)|https://", text)


def test_html_builder_escapes_text_but_not_nested_elements() -> None:
    assert (
        build_element("g", build_element("text", "<"), "<", class_='"', id=None)
        == '<g class="&#34;"><text>&lt;</text>&lt;</g>'
    )


LIGHT, DARK = (
    dict(re.findall(r"--([\w-]+): (#[0-9a-f]{6})", part)) for part in STYLE.split("prefers-color-scheme")[:2]
)
PAIRS = [
    *(("text", ground) for ground in ("ground", "card", "quiet")),
    *(("soft", ground) for ground in ("ground", "card", "quiet")),
    *((level, f"{level}-ground") for level in ("bad", "warn", "notice", "good")),
    *(("card", level) for level in ("bad", "warn", "notice", "good")),
    ("notice", "card"),
    ("bad", "card"),
    *(("number", f"i{island}") for island in ("", 0, 1, 2, 3, 4, 5)),
]


def _linear(colour):
    parts = [int(colour[at : at + 2], 16) / 255 for at in (1, 3, 5)]
    return [part / 12.92 if part <= 0.03928 else ((part + 0.055) / 1.055) ** 2.4 for part in parts]


def _luminance(colour):
    return sum(weight * part for weight, part in zip((0.2126, 0.7152, 0.0722), _linear(colour), strict=True))


@pytest.mark.parametrize("colours", [LIGHT, DARK], ids=["light", "dark"])
def test_text_colours_have_enough_contrast(colours) -> None:
    for text, ground in PAIRS:
        low, high = sorted((_luminance(colours[text]), _luminance(colours[ground])))
        contrast = (high + 0.05) / (low + 0.05)
        assert contrast >= 4.5, f"{text} on {ground}: {contrast:.2f}"


def _perceived(colour):
    """Convert a colour to OKLab, in which equal distances look equally different."""
    red, green, blue = _linear(colour)
    long, medium, short = (
        (a * red + b * green + c * blue) ** (1 / 3)
        for a, b, c in ((0.4122, 0.5363, 0.0514), (0.2119, 0.6807, 0.1074), (0.0883, 0.2817, 0.6300))
    )
    return (
        0.2105 * long + 0.7936 * medium - 0.0041 * short,
        1.9780 * long - 2.4286 * medium + 0.4506 * short,
        0.0259 * long + 0.7828 * medium - 0.8087 * short,
    )


@pytest.mark.parametrize("colours", [LIGHT, DARK], ids=["light", "dark"])
def test_island_colours_differ_from_each_other_and_from_link_states(colours) -> None:
    drawn = ["bad", "warn", *(f"i{island}" for island in ("", 0, 1, 2, 3, 4, 5))]
    for one, other in combinations(drawn, 2):
        distance = dist(_perceived(colours[one]), _perceived(colours[other]))
        assert distance >= 0.08, f"{one} and {other}: {distance:.3f}"


@pytest.mark.parametrize(
    ("states", "level", "outlook"),
    [
        (("runs", "runs", "runs"), "good", "1 failure tolerated"),
        (("runs", "runs", "dead"), "warn", "no further failure is tolerated"),
        (("runs", "silent", "silent"), "bad", "the quorum is lost"),
    ],
)
def test_html_report_of_an_etcd_cluster_shows_members_and_quorum_instead_of_a_graph(states, level, outlook) -> None:
    members = [member(number, state) for number, state in enumerate(states, start=1)]
    html = render_page(
        [parse_result("kv", table_result([*members, member(4, "unstarted", role="learner")]))], "kv", TIME
    )
    seen = ParsedPage(html)
    words = " ".join(" ".join(seen.words).split())
    assert f'class="quorum {level}"' in html
    assert (html.count('class="vote cast"'), html.count('class="vote')) == (states.count("runs"), 3)
    for expected in (outlook, "kv1 a1 leader member 3.5.1", "kv4 a4 learner down"):
        assert expected in words
    assert "svg" not in seen.tags
    assert not re.search("island|link", words)


@pytest.mark.parametrize("bad", HOSTILE, ids=ascii)
def test_member_details_are_escaped(bad) -> None:
    def seen(text):
        given = dict.fromkeys(("name", "display_name", "role", "version", "endpoint"), text)
        return parsed_page(parse_result("kv", table_result([member(1, **given, id=f"{text}1", holds={text: 1})])))

    assert (seen(bad).tags, seen(bad).attributes) == (seen("harmless").tags, seen("harmless").attributes)


def test_html_report_does_not_change_with_raft_index_lag_or_database_size() -> None:
    def text(**details):
        return without_timestamps(render_page([parse_result("kv", table_result([member(1, **details)]))], "kv", TIME))

    assert text(raft_index=5, lag=0, db_size=1) == text(raft_index=9, lag=2, db_size=2) != text(version="3.6.0")
