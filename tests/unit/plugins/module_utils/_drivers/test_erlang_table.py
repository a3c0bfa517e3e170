# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of detecting a RabbitMQ or Mnesia member table on an Erlang node."""

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.beam.table_systems import (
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
        ((Atom("mnesia"), [Atom("b@x")], []), EmbeddedDatabaseReport(MNESIA)),
        (
            (Atom("mnesia"), [Atom("b@x"), Atom("c@x")], [Atom("a@x"), Atom("b@x")]),
            EmbeddedDatabaseReport(MNESIA, side=A | B, apart=C, members=A | B | C),
        ),
        ((Atom("mnesia"), [], []), None),
        (
            (Atom("mnesia"), [], [Atom("a@x")]),
            EmbeddedDatabaseReport(MNESIA, side=A, is_ignored=True, members=A, is_local=True),
        ),
        ([], EmbeddedDatabaseReport(RABBITMQ)),
        ([Atom("app@10.0.0.2")], EmbeddedDatabaseReport(RABBITMQ, frozenset({"app@10.0.0.2"}))),
        (Atom("unknown"), EmbeddedDatabaseReport(RABBITMQ, None)),
    ],
)
def test_reply_to_the_check_for_rabbitmq_and_mnesia_is_parsed(answer, table) -> None:
    assert parse_table_report(answer) == table


@pytest.mark.parametrize("answer", [None, 1, Atom("true"), b"mnesia", [1], (Atom("mnesia"),), [Atom("a\nb")]])
def test_malformed_reply_to_the_check_for_rabbitmq_and_mnesia_is_an_error(answer) -> None:
    with pytest.raises(UnreachableError):
        parse_table_report(answer)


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
