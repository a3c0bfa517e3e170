# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of detecting a RabbitMQ or Mnesia member table on an Erlang node."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.table_systems import (
    COUCHDB,
    MNESIA,
    RABBITMQ,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.erlang.table_probe import (
    build_call_to_read_member_table,
    parse_table_report,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.registry import create_driver
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.terms import Atom
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import UnreachableError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.member_table import EmbeddedDatabaseReport

A, B, C = (frozenset({f"{name}@x"}) for name in "abc")
STATIC = {
    "topology": "queue",
    "strategy": "static",
    "config": {"nodes": ["app@10.0.0.1"]},
    "driver_config": {"cookie": "cookie"},
}


@pytest.mark.parametrize(
    ("answer", "table"),
    [
        (Atom("false"), None),
        ((Atom("mnesia"), [Atom("b@x")], [], []), EmbeddedDatabaseReport(MNESIA)),
        (
            (Atom("mnesia"), [Atom("b@x"), Atom("c@x")], [Atom("a@x"), Atom("b@x")], Atom("unknown")),
            EmbeddedDatabaseReport(MNESIA, side=A | B, apart=C, members=A | B | C),
        ),
        ((Atom("mnesia"), [], [], []), None),
        (
            (Atom("mnesia"), [], [Atom("a@x")], []),
            EmbeddedDatabaseReport(MNESIA, side=A, is_ignored=True, members=A, is_local=True, sole_copies=frozenset()),
        ),
        ((Atom("mem3_nodes"), [Atom("a@x")]), EmbeddedDatabaseReport(COUCHDB, is_ignored=True, members=A)),
        ((Atom("mem3_nodes"), []), None),
        ([], EmbeddedDatabaseReport(RABBITMQ)),
        ([Atom("app@10.0.0.2")], EmbeddedDatabaseReport(RABBITMQ, frozenset({"app@10.0.0.2"}))),
        (Atom("unknown"), EmbeddedDatabaseReport(RABBITMQ, None)),
    ],
)
def test_reply_to_the_check_for_rabbitmq_and_mnesia_is_parsed(answer, table) -> None:
    assert parse_table_report(answer) == table


@pytest.mark.parametrize(
    "answer",
    [
        None,
        1,
        Atom("true"),
        b"mnesia",
        [1],
        (Atom("mnesia"),),
        (Atom("mnesia"), []),
        (Atom("mem3_nodes"), [], [], []),
        [Atom("a\nb")],
    ],
)
def test_malformed_reply_to_the_check_for_rabbitmq_and_mnesia_is_an_error(answer) -> None:
    with pytest.raises(UnreachableError):
        parse_table_report(answer)


@pytest.mark.parametrize(
    ("copies", "in_memory", "reads_from", "is_local", "holders"),
    [
        pytest.param("abc", "", "a@x", "false", "", id="on every disk"),
        pytest.param("abc", "abc", "a@x", "false", "", id="in every node's memory"),
        pytest.param("bc", "c", "nowhere", "false", "bc", id="only on stopped nodes"),
        pytest.param("ab", "", "nowhere", "false", "b", id="not loaded, because a newer copy may exist"),
        pytest.param("abc", "ac", "a@x", "false", "b", id="on one disk"),
        pytest.param("abc", "c", "a@x", "true", "b", id="local content"),
        pytest.param("bc", "c", "nowhere", "true", "b", id="local content of other nodes"),
    ],
)
def test_stopped_mnesia_node_holds_a_sole_copy_unless_a_running_node_replaces_it(
    copies, in_memory, reads_from, is_local, holders
) -> None:
    def nodes(letters):
        return [Atom(f"{one}@x") for one in letters]

    row = (Atom("orders"), nodes(copies), nodes(in_memory), Atom(reads_from), Atom(is_local), 0, Atom("false"))
    report = parse_table_report((Atom("mnesia"), nodes("bc"), nodes("a"), [row]))
    assert (report.sole_copies, report.without_majority) == ({(node, "orders") for node in nodes(holders)}, set())


@pytest.mark.parametrize(
    ("copies", "in_memory", "is_local", "size", "is_lost"),
    [
        ("a", "a", "false", 1, True),
        ("ac", "ac", "false", 1, True),
        ("ab", "ab", "false", 1, False),
        ("a", "", "false", 1, False),
        ("a", "a", "true", 1, False),
        ("a", "a", "false", 0, False),
    ],
)
def test_records_are_lost_with_the_only_running_copy_in_memory(copies, in_memory, is_local, size, is_lost) -> None:
    row = (
        Atom("t"),
        *(list(map(Atom, one)) for one in (copies, in_memory)),
        Atom("a"),
        Atom(is_local),
        size,
        Atom("false"),
    )
    report = parse_table_report((Atom("mnesia"), list(map(Atom, "bc")), list(map(Atom, "ab")), [row]))
    assert bool(report.only_in_memory) == is_lost


@pytest.mark.parametrize(("copies", "blocking"), [("abc", ""), ("abcd", "cd"), ("ac", "c")])
def test_table_lacks_its_majority_unless_most_of_its_holders_run(copies, blocking) -> None:
    row = (Atom("t"), list(map(Atom, copies)), [], Atom("a"), Atom("false"), 0, Atom("true"))
    report = parse_table_report((Atom("mnesia"), list(map(Atom, "bcd")), list(map(Atom, "ab")), [row]))
    assert report.without_majority == {(node, "t") for node in blocking}


@pytest.mark.parametrize("tables", [1, [1], [(Atom("t"), [], [], Atom("a@x"))], [(Atom("t"), [], [], 1, 2, 3, 4, 5)]])
def test_malformed_list_of_mnesia_tables_is_an_error(tables) -> None:
    with pytest.raises(UnreachableError):
        parse_table_report((Atom("mnesia"), [Atom("b@x")], [Atom("a@x")], tables))


def test_mesh_only_option_skips_the_check_for_couchdb_only() -> None:
    for mesh_only in (False, True):
        query = build_call_to_read_member_table(1.0, mesh_only).encoded
        assert (b"mem3" in query) != mesh_only
        assert b"rabbit" in query
        assert b"mnesia" in query


@pytest.mark.parametrize(
    ("option", "function"),
    [
        ("connect", ["my", "connect", []]),
        ("disconnect", ["my", "disconnect", []]),
        ("list_nodes", ["my", "list", []]),
    ],
)
def test_custom_connect_disconnect_or_list_function_is_not_assumed_to_use_erlang_links(option, function) -> None:
    everything = {"connect", "disconnect", "list_nodes"}
    assert create_driver(parse_topology(STATIC)).rules.by_link == everything
    assert create_driver(parse_topology({**STATIC, option: function})).rules.by_link == everything - {option}
