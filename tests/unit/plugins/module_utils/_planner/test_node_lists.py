# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When a copy of the project is behind, and which node lists are kept. test_project_copies.py has whole runs."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.revision import Commit, Revision
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.list_order import GivenList, find_missed_changes
from ansible_collections.selfheal.cluster.plugins.module_utils._planner.node_lists import (
    MissedChanges,
    NodeList,
    are_related,
    list_entry,
    name_in_entry,
    with_awaited_nodes,
    with_commit,
    with_list_of_run,
)


def parse(text):
    """Return lists such as ``abc:12*``: the nodes a, b and c, used by the copies 1 and 2 and by the schedule."""
    parts = (one.partition(":") for one in text.split())
    return [
        NodeList(frozenset(nodes), copies=tuple(by.rstrip("*")), is_scheduled="*" in by) for nodes, _colon, by in parts
    ]


def letters(nodes):
    return "".join(sorted(nodes))


@pytest.mark.parametrize(
    ("address", "entry"), [(None, "app@web1"), ("web1", "app@web1"), ("10.0.0.1", "app@web1 at 10.0.0.1")]
)
def test_entry_has_the_address_only_if_the_name_lacks_it(address, entry):
    assert (list_entry("app@web1", address), name_in_entry(entry)) == (entry, "app@web1")


@pytest.mark.parametrize(
    ("one", "other", "is_related"),
    [
        ("kv1", "kv1", True),
        ("kv1", "kv2", False),
        ("kv1 at 10.0.0.1", "kv1 at 10.0.0.2", True),
        ("kv1 at 10.0.0.1", "kv2 at 10.0.0.2", False),
        ("kv1 at 10.0.0.1", "kv2 at 10.0.0.1", True),
        ("kv1 at 10.0.0.1", "10.0.0.1:2379", True),
        ("10.0.0.1", "10.0.0.1:2379", False),
    ],
)
def test_lists_are_related_if_they_share_a_name_or_an_address(one, other, is_related):
    assert are_related({one}, {other}) is are_related({other}, {one}) is is_related


@pytest.mark.parametrize(
    ("lists", "nodes", "members", "expected"),
    [
        pytest.param("", "abc", None, None, id="the first run"),
        pytest.param("abc:1", "ab", None, None, id="an edit of the newest list"),
        pytest.param("ab:2 abc:1", "ab", None, None, id="a revert of the newest list"),
        pytest.param("abc:1 abcd:2", "abc", None, ("d", "", ""), id="a missed addition"),
        pytest.param("abc:1 ab:2", "abc", None, ("", "c", ""), id="a missed removal"),
        pytest.param("abc:1 ab:2", "ab", None, None, id="an updated copy"),
        pytest.param("abc:1 abcd:2", "abde", None, None, id="an updated copy with its own edits"),
        pytest.param("abc:1 abcd:2", "abe", None, ("cd", "e", ""), id="its own edits of an old list"),
        pytest.param("abc:1 abcd:2", "x", None, ("abcd", "x", ""), id="an old copy that replaces every node"),
        pytest.param("abc:1 xyz:2", "abc", None, None, id="a list of another cluster"),
        pytest.param("abc:1 abcd:2 xyz:3", "abc", None, ("d", "", ""), id="and a newer list before that one"),
        pytest.param("abc: abcd:2", "abc", None, ("d", "", ""), id="an unknown copy with an old list"),
        pytest.param("abc: abcd:2", "abce", None, ("d", "e", ""), id="an unknown copy near an old list"),
        pytest.param("abc: abcd:2", "abcde", None, None, id="an unknown copy near the newest list"),
        pytest.param("abc: abd:2", "abcd", None, None, id="an unknown copy equally near both"),
        pytest.param("a: abcd:2", "x", None, None, id="an unknown copy of another cluster"),
        pytest.param("x: ax: abx:2", "b", None, None, id="and only related lists are compared"),
        pytest.param("abc: abcd:2", "abce", "abcd", None, id="an unknown live source"),
        pytest.param("abc: abcd:2", "abc", "abcd", ("d", "", ""), id="an unknown live source with an old list"),
        pytest.param("abc:1 abcd:2", "abc", "abcd", ("d", "", ""), id="a live source lacks a new member"),
        pytest.param("abc:1 abcde:2", "abc", "abcd", ("de", "", ""), id="or one of two new nodes"),
        pytest.param("abc:1 abcd:2", "abc", "abc", ("d", "", "d"), id="or a node that is no member yet"),
        pytest.param("abc:1 ab:2", "abc", "ab", ("", "c", ""), id="a live source has a dropped node"),
        pytest.param("ab: abc:1 abcd:2", "ab", "abc", ("cd", "", "d"), id="a live source returns to an old list"),
        pytest.param("abd: abc:1 abcd:2", "abd", "abcd", None, id="and has the new node"),
        pytest.param("abd: abc:1 abcd:2", "abd", None, ("c", "", ""), id="a file returns to an old list"),
    ],
)
def test_copy_is_behind_if_its_list_lacks_a_change_of_another_copy(lists, nodes, members, expected):
    given = GivenList(frozenset(nodes), "1", is_live=bool(members))
    missed = find_missed_changes(parse(lists), given, set(members or ()))
    assert (missed and tuple(map(letters, missed[1:4]))) == expected
    assert not missed or missed.is_behind != bool(missed.awaited)


@pytest.mark.parametrize(
    ("lists", "own", "expected"),
    [
        pytest.param("abc:1 ab:2", {}, ("", "c"), id="a missed removal"),
        pytest.param("abc:1 abd:2", {}, ("", "c"), id="an omission proves nothing"),
        pytest.param("abc:1 abcd:2", {}, None, id="only an omission"),
        pytest.param("ab:1 abd:2", {}, None, id="its own addition"),
        pytest.param("abc:1 abcd:2", {"names": frozenset("a")}, None, id="only omissions"),
        pytest.param("abc:1 ab:2", {"names": frozenset("ac")}, ("", "c"), id="a short list with a removed node"),
        pytest.param("abc:1 ab:2", {"editor": ""}, None, id="the same copy with another query"),
        pytest.param("abc:1 abd:2", {"editor": "a laptop", "is_whole": True}, ("d", "c"), id="another copy"),
        pytest.param("abc:1 ab:T", {"twins": "T"}, None, id="the same written part"),
    ],
)
def test_partial_or_live_list_is_behind_only_another_copy(lists, own, expected):
    given = GivenList(frozenset("abc"), "1", is_whole=False, is_live="editor" in own)._replace(**own)
    missed = find_missed_changes(parse(lists), given, set("abcd"))
    assert (missed and (letters(missed.added), letters(missed.dropped))) == expected


@pytest.mark.parametrize(
    ("lists", "unapplied", "members", "is_behind"),
    [
        ("abc:1 abx:2", "abx", "abc", False),
        ("abc:1 abx:2", "", "abc", True),
        ("abc:1 abx:2", "abx", "abcx", True),
        ("abc:1 abx:2", "abx", "ab", True),
        ("abc:1 abx: aby:2", "abx aby", "abc", False),
        ("abc:1 abx: aby:2", "aby", "abc", True),
        ("abc:1 abx: aby:2", "abx aby", "abcy", True),
        ("acd:1 abcx:2", "acd abcx", "abc", True),
    ],
)
def test_list_that_has_left_the_cluster_as_it_was_puts_no_copy_behind(lists, unapplied, members, is_behind):
    marked = [one._replace(is_unapplied=letters(one.names) in unapplied.split()) for one in parse(lists)]
    assert find_missed_changes(marked, GivenList(frozenset("abc"), "1"), set(members)).is_behind == is_behind


@pytest.mark.parametrize(
    ("lists", "given", "is_current", "has_history", "expected"),
    [
        ("", "ab:1", True, True, "ab:1"),
        ("ab:1", "abc:1", True, True, "ab: abc:1"),
        ("ab:1", "abc:1", True, False, "abc:1"),
        ("ab:12", "abc:1", True, False, "ab:2 abc:1"),
        ("ab:12", "ab:1", True, True, "ab:12"),
        ("ab:2", "ab:1", True, True, "ab:21"),
        ("ab:2 abc:1", "ab:1", True, True, "abc: ab:21"),
        ("ab:2 abc:1", "ab:1", False, False, "ab:21 abc:"),
        ("ab:1 abc:2", "abd:1", False, True, "ab:1 abc:2"),
        ("ab:1 xy:2", "ab:1", True, True, "ab:1 xy:2"),
        (":2 ab:1", ":1", True, True, ":21 ab:"),
        ("ab:2* abc:3", "abc:1", True, True, "ab:2* abc:31"),
        ("ab:2* abc:3", "abc:1*", True, True, "ab:2 abc:31*"),
        ("ab:ABCDEFGHIJKLMNOP", "ab:1", True, True, "ab:BCDEFGHIJKLMNOP1"),
    ],
)
def test_copy_belongs_to_its_last_list_and_only_a_current_list_becomes_the_newest(
    lists, given, is_current, has_history, expected
):
    assert with_list_of_run(parse(lists), *parse(given), is_current, has_history) == parse(expected)


@pytest.mark.parametrize(
    ("oldest", "kept"), [("a: b:", "b:"), ("a:2 b:", "a:2"), ("a:* b:2", "a:*"), ("a:2 b:3", "b:3")]
)
def test_sixteen_lists_are_kept_and_an_unused_one_is_dropped_first(oldest, kept):
    others = " ".join(f"{node}:{node}" for node in "ABCDEFGHIJKLMN")
    assert with_list_of_run(parse(f"{oldest} {others}"), *parse("z:1"), True, True) == parse(f"{kept} {others} z:1")


@pytest.mark.parametrize(
    ("lists", "given", "expected"),
    [
        pytest.param("ab:1 abx:2", "ab:1", "ab:1 abx:2", id="no change"),
        pytest.param("ab:1 abx:2 yz:3", "ab:1", "ab:1 abx:2 yz:3", id="no change beside another cluster"),
        pytest.param("ab:1 abx:2", "abc:1", "ab: abx:2 abc:1 abcx:", id="its own addition"),
        pytest.param("a:1 abx:2", "ab:1", "a: ab:1 abx:2", id="a part of the other copy's change"),
        pytest.param("a:3 ab:1 abx:2", "a:1", "ab: abx:2 a:31 ax:", id="its own return to an old list"),
    ],
)
def test_newest_list_keeps_an_awaited_node_and_takes_the_changes_of_the_copy_that_lacks_it(lists, given, expected):
    missed = MissedChanges(*parse("abx:2"), frozenset("x"), frozenset(), frozenset("x"))
    assert with_awaited_nodes(parse(lists), *parse(given), missed, True) == parse(expected)


def committed(text, *commits):
    """Return the lists of :func:`parse`, each with commits such as ``"35"``, whose IDs are also their times.

    The commits 4 and 7 are merged.
    """
    pairs = zip(parse(text), commits, strict=True)
    return [
        one._replace(commits=tuple(Commit(time, int(time), time in "47") for time in times)) for one, times in pairs
    ]


def revision(time, ancestors="", **others):
    return Revision(Commit(str(time), time, time in (4, 7)), tuple(ancestors), **others)


def compare(lists, given, **others):
    missed = find_missed_changes(lists, GivenList(frozenset("ab"), "1", revision=given, **others), set("abc"))
    return missed and (letters(missed.added), letters(missed.dropped), missed.is_older)


@pytest.mark.parametrize(
    ("lists", "given", "is_schedule", "expected"),
    [
        pytest.param("ab:1 abc:2", revision(6, "5"), True, None, id="a later commit returns to a list"),
        pytest.param("ab:1 abc:2", revision(6), True, ("c", "", False), id="it has not fetched"),
        pytest.param("abd: abc:1", revision(4), True, ("c", "", True), id="an old job of the same runner"),
        pytest.param("abd: abc:2", revision(4), False, ("c", "", True), id="an old checkout"),
        pytest.param("ab: abc:1", revision(4), False, ("c", "", True), id="the same checkout goes back"),
        pytest.param("ab: abc:1", revision(6), False, ("c", "", False), id="or switches to a branch"),
        pytest.param("a: ac:1", revision(6), False, ("c", "b", False), id="whose list is new"),
        pytest.param("abd: a:1", revision(6), False, None, id="a branch that only adds a new node"),
        pytest.param("ab: a:1", revision(6), False, ("", "b", False), id="or adds one back"),
        pytest.param("ab: a:1", revision(4), False, ("", "b", True), id="an older commit that omits nothing"),
        pytest.param("ab: abc:1", revision(7, horizon=7), False, ("c", "", False), id="only a later time"),
        pytest.param("abd: abc:2", revision(7, horizon=7), True, None, id="and a list that has the changes"),
        pytest.param("ab: abc:1", revision(5), True, None, id="the same commit gives another list"),
        pytest.param("abc: ab:2", revision(4), True, None, id="an old commit has the newest list"),
        pytest.param("x: xy:2", revision(4), True, None, id="another cluster"),
    ],
)
def test_commits_decide_before_the_lists_do(lists, given, is_schedule, expected):
    assert compare(committed(lists, "", "5"), given, is_schedule=is_schedule) == expected


@pytest.mark.parametrize(
    ("commits", "given", "expected"),
    [
        ("5", revision(5), "same"),
        ("5", revision(5, is_edited=True), "newer"),
        ("5", revision(3, "5"), "newer"),
        ("5", Revision(Commit("x", 5)), "diverged"),
        ("57", revision(6, "5"), "older"),
        ("57", revision(6, "5", is_edited=True), "branched"),
        ("57", revision(6, is_edited=True), "older"),
        ("57", revision(8, "5"), "branched"),
        ("57", revision(5, is_edited=True), "branched"),
        ("57", revision(5), "older"),
        ("85", revision(8), "diverged"),
        ("47", revision(8, "4"), "branched"),
        ("48", revision(7, "4"), "newer"),
        ("48", revision(6, "4"), "older"),
        ("38", revision(7, "3"), "older"),
        ("48", revision(7), "older"),
        ("45", revision(8, "4"), "newer"),
        ("35", revision(8, "3"), "newer"),
        ("4", revision(7, main_edits=(4, 3)), "diverged"),
        ("4", revision(7, main_edits=(5, 3)), "newer"),
        ("5", revision(7, main_edits=(7, 5)), "unproven"),
        ("5", revision(7, main_edits=(7, 6)), "newer"),
        ("4", revision(7, horizon=4), "diverged"),
        ("4", revision(7, horizon=5), "newer"),
        ("5", revision(7, horizon=6, main_edits=(7,)), "unproven"),
    ],
)
def test_ancestry_or_the_times_of_merged_commits_order_a_revision(commits, given, expected):
    assert given.compare(committed("ab:", commits)[0].commits).value == expected


@pytest.mark.parametrize(
    ("lists", "given", "expected"),
    [
        ("ab: abc:1", revision(6, "5"), None),
        ("ab:1 abc:2", revision(6, "5"), ("c", "", False)),
        ("ab: abc:1", revision(6), ("c", "", False)),
        ("ab: abc:1", revision(6, "5", lacks_edit=True), ("c", "", False)),
        ("ab: abc:1", revision(3, lacks_edit=True), ("c", "", True)),
    ],
)
def test_only_its_own_copy_follows_an_uncommitted_list_and_only_from_its_base(lists, given, expected):
    earlier, newest = parse(lists)
    assert compare([earlier, newest._replace(base=Commit("5", 5))], given, is_schedule=True) == expected


@pytest.mark.parametrize(("given", "is_behind"), [(revision(6), True), (revision(6, "5"), False)])
def test_empty_list_must_follow_the_newest_list_too(given, is_behind):
    missed = find_missed_changes(committed("abc:1", "5"), GivenList(frozenset(), "1", revision=given), set("abc"))
    assert bool(missed) == is_behind


@pytest.mark.parametrize(
    ("commits", "given", "own", "is_behind"),
    [
        ("57", revision(8, "5"), {}, False),
        ("57", revision(8, "5"), {"is_schedule": True}, True),
        ("5", None, {}, False),
        ("5", None, {"is_checkout": True}, True),
        ("", None, {"is_checkout": True}, False),
    ],
)
def test_copy_that_had_the_newest_list_may_revert_it_unless_git_raises_a_doubt(commits, given, own, is_behind):
    assert bool(compare(committed("ab: abc:1", "", commits), given, **own)) == is_behind


@pytest.mark.parametrize(
    ("copy", "commits", "given", "is_behind"),
    [
        ("1", "5", revision(6, "3"), False),
        ("2", "5", revision(6, "3"), True),
        ("1", "45", revision(6, "3"), True),
        ("1", "5", revision(6), True),
    ],
)
def test_copy_may_amend_its_own_unapplied_list_unless_that_is_on_the_main_branch(copy, commits, given, is_behind):
    applied, typo = committed(f"abc: abcx:{copy}", "3", commits)
    assert bool(compare([applied, typo._replace(is_unapplied=True)], given)) == is_behind


def test_copy_takes_back_its_own_unapplied_list():
    applied, typo = parse("ab: abx:1")
    assert compare([applied, typo._replace(is_unapplied=True)], None) is None


@pytest.mark.parametrize("recorded", [{"base": Commit("6", 6)}, {"commits": (Commit("6", 6),)}])
def test_replaced_list_does_not_return_with_the_same_commit(recorded):
    replaced, newest = committed("ab:1 abc:2", "", "5")
    lists = [*parse("a:"), replaced._replace(**recorded), newest]
    assert (compare(lists, revision(6, "5")), compare(lists, revision(8, "56"))) == (("c", "", False), None)
    assert compare([replaced._replace(**recorded), newest._replace(copies=("1",))], revision(6))


@pytest.mark.parametrize(
    ("base", "given", "expected"),
    [
        (None, revision(5, is_edited=True), ("5", "")),
        (Commit("3", 3), revision(5, is_edited=True), ("3", "")),
        (None, revision(3), ("3", "")),
        (Commit("6", 6), revision(5), ("6", "")),
        (Commit("5", 5), revision(5), ("5", "5")),
        (Commit("5", 5), revision(6), ("5", "6")),
    ],
)
def test_commit_that_does_not_explain_a_list_is_only_its_base(base, given, expected):
    earlier, newest = committed("abc: ab:1", "4", "")
    _earlier, newest = with_commit([earlier, newest._replace(base=base)], frozenset("ab"), given)
    assert (newest.base.id, "".join(one.id for one in newest.commits)) == expected


@pytest.mark.parametrize(("time", "base"), [(6, "6"), (3, "5")])
def test_edits_of_a_schedule_move_the_base_only_forward(time, base):
    lists = [one._replace(base=Commit("5", 5)) for one in parse("ab:1")]
    assert with_commit(lists, frozenset("ab"), revision(time, is_edited=True), is_schedule=True)[0].base.id == base


@pytest.mark.parametrize(
    ("before", "given", "after"),
    [
        (("", "", ""), revision(3), ("", "", "3")),
        (("7", "2", "3"), revision(4), ("7", "2", "34")),
        (("", "2", "13"), revision(3), ("", "2", "13")),
        (("", "3", ""), revision(3), ("", "3", "")),
        (("", "4", ""), revision(3), ("", "4", "")),
        (("", "4", ""), revision(3, "4"), ("", "4", "3")),
        (("", "5", ""), revision(3), ("", "5", "3")),
        (("", "", "5"), revision(3), ("", "", "5")),
        (("", "", "4"), revision(3), ("", "", "4")),
        (("", "", "12345678"), revision(9), ("", "", "13456789")),
    ],
)
def test_only_the_latest_commit_of_a_cluster_is_added_to_its_list(before, given, after):
    lists = "xy: abc: ab:1"
    updated = with_commit(committed(lists, *before), frozenset("ab"), given)
    assert [one._replace(base=None) for one in updated] == committed(lists, *after)


def test_commit_stays_merged_and_a_list_that_becomes_the_newest_again_has_no_commit():
    lists = committed("abc: ab:1", "1", "23")
    for is_merged in (True, False):
        lists = with_commit(lists, frozenset("ab"), Revision(Commit("3", 3, is_merged)))
        assert lists[-1].commits == (Commit("2", 2), Commit("3", 3, True))
    assert with_list_of_run(lists, *parse("abc:1"), True, True)[-1].commits == ()


@pytest.mark.parametrize(
    ("lists", "expected"),
    [("", None), ("xy:2", None), ("ab:2", None), ("a:2", None), ("a:2 abc:1", None), ("ac:2 xy:3", ("c", "b"))],
)
def test_only_a_copy_that_has_never_run_needs_a_confirmation_to_omit_a_node(lists, expected):
    for given in (None, revision(5, is_edited=True)):
        assert compare(parse(lists), given, has_trial=True) == (expected and (*expected, False))
    assert compare(parse(lists), revision(5), has_trial=True) is None


@pytest.mark.parametrize(
    ("text", "given"),
    [
        ("abc-17-0-0", Revision(Commit("abc", 17))),
        ("abc-17-1-5-def-123", Revision(Commit("abc", 17, True), ("def", "123"), 5)),
        ("abc-17e-0-0-t16-t15-lacks-def", Revision(Commit("abc", 17), ("def",), 0, (16, 15), True, True)),
    ],
)
def test_schedule_gets_its_revision_as_one_word(text, given):
    assert (given.to_text(), Revision.from_text(text), Revision.from_text("")) == (text, given, None)
