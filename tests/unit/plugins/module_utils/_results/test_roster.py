# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests which observations change the roster, and which leave it in doubt."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import (
    DEAD,
    RUNS,
    SILENT,
    UNSTARTED,
    MemberEntry,
    MemberTable,
    first_blocker,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery, Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation, Unreachable, View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import Plan
from ansible_collections.selfheal.cluster.plugins.module_utils._model.roster import KnownMember
from ansible_collections.selfheal.cluster.plugins.module_utils._results.roster import (
    Sighting,
    compare_rosters,
    update_roster,
)
from hypothesis import given
from hypothesis import strategies as st

ROSTER = {name: KnownMember(name) for name in "abc"}


def _changes(listed, observation, is_final=True, roster=ROSTER, problems=(), may_run=()):
    discovery = Discovery.complete([Node(name) for name in listed]).derive(problems=problems)
    seen = Sighting(discovery, observation, Plan(managed=frozenset("abcdef")))
    changes = compare_rosters(roster, update_roster(roster, seen, is_final, may_run), seen)
    return ", ".join(f"{one.node} {one.event.removeprefix('member_')}" for one in changes if one.event)


def _mesh(islands, cut_off="", stopped=""):
    """A capital letter is a node that has restarted."""
    views = {
        name: View(name, frozenset(island) - {name})
        for island in islands.lower().split()
        for name in island
        if name not in cut_off
    }
    unreachable = dict.fromkeys(cut_off, Unreachable("", Code.CONNECT_TIMEOUT))
    unreachable |= dict.fromkeys(stopped, Unreachable("", Code.NOT_RUNNING))
    return Observation(views, unreachable, incarnations={one.lower(): one for one in islands if one.lower() in views})


@pytest.mark.parametrize(
    ("listed", "observation", "expected"),
    [
        ("abc", _mesh("abc", cut_off="bc"), ""),
        ("abc", _mesh("", cut_off="abc"), ""),
        ("a", _mesh("abc"), ""),
        ("abc", _mesh("abcx"), ""),  # a guest outside the scope
        ("abc", _mesh("abcd"), "d joined"),
        ("abc", _mesh("ab", cut_off="c"), "c left"),
        ("abc", _mesh("ab c"), "c left"),
        ("abc", _mesh("a", cut_off="bc"), ""),
        ("abc", _mesh("a", cut_off="b", stopped="c"), "b left, c left"),
        ("abc", _mesh("abC"), "c left, c joined"),
        ("abd", _mesh("abd"), "d joined, c left"),
        ("abdef", _mesh("ab def"), "c left"),
        ("abcd", _mesh("d", cut_off="abc"), ""),
        ("abc", _mesh("A", cut_off="bc"), ""),
        ("abc", _mesh("A", cut_off="b", stopped="c"), ""),
        ("abc", _mesh("AB", cut_off="c"), "a left, a joined, b left, b joined, c left"),
        ("abcd", _mesh("ABCd"), "d joined, a left, a joined, b left, b joined, c left, c joined"),
        ("abc", _mesh("A", stopped="bc"), "a left, a joined, b left, c left"),
        ("de", _mesh("de"), "d joined, e joined, a left, b left, c left"),
    ],
)
def test_mesh(listed, observation, expected):
    assert _changes(listed, observation) == expected


def test_partial_discovery_does_not_replace_the_whole_cluster():
    assert _changes("de", _mesh("de"), problems=["one source has failed"]) == ""


def test_members_of_a_failed_source_leave_only_when_they_have_stopped():
    failed = ["one source has failed"]
    assert _changes("a", _mesh("a"), problems=failed, may_run="bc") == ""
    assert _changes("a", _mesh("a"), problems=failed, may_run="b") == "c left"
    assert _changes("a", _mesh("a"), problems=failed, roster={**ROSTER, "b": KnownMember()}) == "c left"


_ROSTERS = st.dictionaries(
    st.sampled_from("abcde"), st.builds(KnownMember, st.sampled_from("12"), st.sampled_from("vwxyz"), st.booleans())
)


@given(_ROSTERS, _ROSTERS)
def test_changes_lead_to_the_new_roster_and_no_departure_undoes_a_join(before, after):
    members, joined_at, lost_at = dict(before), set(), set()
    for one in compare_rosters(before, after, Sighting(Discovery.complete([]), _mesh(""), Plan())):
        assert members.pop(one.node, None) == one.before
        members |= {one.node: one.after} if one.after else {}
        if not one.before:
            joined_at.add(one.after.address)
            lost_at.discard(one.after.address)
        if not one.after:
            lost_at.add(one.before.address)
    assert members == after
    assert not joined_at & lost_at


def test_nodes_of_one_machine_leave_and_join_in_turn():
    before, after = ({name: KnownMember(number, "host") for name in "abc"} for number in "12")
    changes = compare_rosters(before, after, Sighting(Discovery.complete([]), _mesh(""), Plan()))
    assert "".join(one.node for one in changes) == "aabbcc"


def test_unlisted_members_that_still_run_leave_only_for_as_many_new_ones():
    assert _changes("de", _mesh("de"), may_run="abc") == "d joined, e joined"
    both = {name: KnownMember(name) for name in "abcde"}
    assert _changes("de", _mesh("de"), roster=both, may_run="abc") == ""
    assert _changes("de", _mesh("de"), roster=both, may_run="ab") == "a left, b left, c left"
    assert _changes("def", _mesh("def"), may_run="abc").endswith("a left, b left, c left")


def test_run_in_progress_announces_a_crash_but_no_node_that_it_may_still_link():
    assert _changes("abc", _mesh("ab", stopped="c"), is_final=False) == "c left"
    assert _changes("abc", _mesh("ab c"), is_final=False) == ""
    assert _changes("de", _mesh("de"), is_final=False) == ""
    half = Observation({**_mesh("abc").views, "d": View("d", frozenset("a"))})
    assert _changes("abcd", half, is_final=False) == ""


def _table(*entries, cut_off="", **options):
    entries = tuple(MemberEntry(one, one, RUNS) if isinstance(one, str) else MemberEntry(*one) for one in entries)
    lists = {entries[0].name: frozenset(one.name for one in entries[1:])}
    return Observation({}, _mesh("", cut_off).unreachable, MemberTable("kv", entries, member_lists=lists, **options))


@pytest.mark.parametrize(
    ("listed", "observation", "expected"),
    [
        ("abc", _table(*"ab", ("c", "c", SILENT), cut_off="c"), ""),
        ("abc", _table(*"ab", ("c", "c", DEAD)), "c failed"),
        ("ab", _table(*"ab", ("own-name", "c", DEAD)), "c failed"),
        ("abd", _table(*"ab", ("d", "c", RUNS)), "d joined, c left"),
        ("abc", _table(*"ab", ("c", "new-id", RUNS)), "c left, c joined"),
        ("abcd", _table(*"abc", ("d", "d", UNSTARTED)), ""),
        ("abc", _table(*"ab", cut_off="c"), "c left"),
        ("abc", _table("a", cut_off="bc"), ""),
        ("d", _table("d"), ""),
        ("de", _table(*"de"), "d joined, e joined, a left, b left, c left"),
        ("abc", _table(*"abc", ("old-id", "old-id", DEAD)), ""),
        ("abd", _table(*"abd", blocker=first_blocker("the members disagree")), ""),
    ],
)
def test_member_table(listed, observation, expected):
    assert _changes(listed, observation) == expected


def test_failed_member_recovers_only_when_it_runs():
    roster = {**ROSTER, "c": KnownMember("c", has_failed=True)}
    assert _changes("abc", _table(*"ab", ("c", "c", SILENT)), roster=roster) == ""
    assert _changes("abc", _table(*"abc"), roster=roster) == "c recovered"
    assert _changes("abc", _table(*"bc", ("a", "a", DEAD)), roster=roster) == "c recovered, a failed"
