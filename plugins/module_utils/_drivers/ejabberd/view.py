# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the query that reads an ejabberd node's list of cluster members, and parses the reply. No I/O."""

from collections.abc import Sequence
from typing import Any

from ..._erldist.calls import CallResult
from ..._erldist.connection import NodeConnection
from ..._erldist.terms import parse_node_names
from ..._model.errors import UnreachableError
from ..._model.findings import Code
from ..._model.observation import View
from ..beam.forms import (
    Form,
    erlang_atom,
    erlang_call,
    erlang_if,
    erlang_integer,
    erlang_length,
    erlang_operator,
    erlang_tuple,
    erlang_variable,
    eval_call,
    list_comprehension,
    list_filter,
)
from ..beam.query import PeerListQuery, result_or_raise

_NOT_RUNNING = "not_running"
_TABLE = erlang_variable("Table")


def _mnesia_table_info_call(item: str) -> Form:
    return erlang_call("mnesia", "table_info", _TABLE, erlang_atom(item))


# Every other storage type keeps its records over a restart, also an external one such as leveldb.
_SURVIVES_RESTART = erlang_operator("=/=", _mnesia_table_info_call("storage_type"), erlang_atom("ram_copies"))
_LOCAL_TABLES = erlang_call("mnesia", "system_info", erlang_atom("local_tables"))
TABLES_WITH_RECORDS = list_filter(
    "Table",
    _LOCAL_TABLES,
    erlang_operator("=/=", _TABLE, erlang_atom("schema")),
    _SURVIVES_RESTART,
    erlang_operator(">", _mnesia_table_info_call("size"), erlang_integer(0)),
)
"""The Mnesia tables that have records on the node's disk."""
# While a table is being loaded, it looks empty.
IS_LOADED = erlang_operator(
    "=:=", erlang_call("mnesia", "wait_for_tables", _LOCAL_TABLES, erlang_integer(0)), erlang_atom("ok")
)
KNOWN_NODES = erlang_call("ejabberd_cluster", "get_known_nodes")
"""All members, including the node itself and members that are down."""
RUNNING_NODES = erlang_call("ejabberd_cluster", "get_nodes")
"""The node itself and the members that it is connected to."""

_REPLICA_HOLDERS = erlang_call("mnesia_lib", "copy_holders", _mnesia_table_info_call("cstruct"))
_UNREADABLE_TABLES = list_filter(
    "Table",
    erlang_call("mnesia", "system_info", erlang_atom("tables")),
    erlang_operator("=:=", _mnesia_table_info_call("where_to_read"), erlang_atom("nowhere")),
    erlang_operator("=/=", _mnesia_table_info_call("ram_copies"), _REPLICA_HOLDERS),
)
_PARTLY_REPLICATED_TABLES = list_filter(
    "Table", TABLES_WITH_RECORDS, erlang_operator("<", erlang_length(_REPLICA_HOLDERS), erlang_length(KNOWN_NODES))
)
_UNDER_REPLICATED_TABLES = list_comprehension(
    _TABLE, erlang_operator("++", _UNREADABLE_TABLES, _PARTLY_REPLICATED_TABLES), erlang_tuple(_TABLE, _REPLICA_HOLDERS)
)
"""The disk tables that are not replicated to every member, each with the nodes that hold a replica.

These are the tables that the member cannot read (for example, of a module that only one node has enabled), and its own
non-empty tables that some member lacks. The number of records on other nodes is unknown.
"""

_IS_RUNNING = erlang_call(
    "lists", "keymember", erlang_atom("ejabberd"), erlang_integer(1), erlang_call("application", "which_applications")
)
_VIEW_FIELDS = erlang_tuple(
    KNOWN_NODES, RUNNING_NODES, TABLES_WITH_RECORDS, erlang_call("init", "get_status"), _UNDER_REPLICATED_TABLES
)
_VIEW_CALL = eval_call(
    erlang_if(erlang_operator("andalso", _IS_RUNNING, IS_LOADED), _VIEW_FIELDS, erlang_atom(_NOT_RUNNING)), {}
)
"""The call that returns the members and the non-empty tables, or ``not_running`` while ejabberd is starting."""


class EjabberdQuery(PeerListQuery):
    """The query that reads an ejabberd member's list of peers. It does not depend on the desired nodes."""

    calls = (_VIEW_CALL,)

    def __init__(self, desired: frozenset[str]) -> None:
        self.desired = desired

    async def build_view(self, connection: NodeConnection, answers: Sequence[CallResult]) -> View:
        return parse_view(connection.name, result_or_raise(answers[0]))


def parse_view(observer: str, answer: Any) -> View:
    """Parse an ejabberd member's reply into its list of peers.

    :raises UnreachableError: ejabberd is not running on the member, or the reply is malformed.
    """
    if answer == _NOT_RUNNING:
        raise UnreachableError(
            evidence=f"ejabberd is not running on {observer}, or is still starting", code=Code.NOT_RUNNING
        )
    if not isinstance(answer, tuple) or len(answer) != 5:
        raise UnreachableError("the member returned a malformed reply to the membership query")
    known, running, tables, status, rare = answer
    linked = parse_node_names(running, "ejabberd_cluster:get_nodes") - {observer}
    peers = parse_node_names(known, "ejabberd_cluster:get_known_nodes").union(linked) - {observer}
    down = peers - linked
    return View(
        observer,
        peers,
        down=down,
        stopping=isinstance(status, tuple) and status[:1] == ("stopping",),
        holds=parse_node_names(tables, "mnesia:system_info(local_tables)"),
        partly_replicated=_parse_under_replicated(rare, down, observer),
    )


def _parse_under_replicated(answer: Any, down: frozenset[str], observer: str) -> frozenset[tuple[str, str]]:
    """Parse the Mnesia tables that have too few replicas into ``(node that holds a replica, table)`` pairs.

    Each member reports the tables that it holds itself, plus the tables whose replicas are all on stopped nodes.
    """
    if not isinstance(answer, list) or not all(isinstance(one, tuple) and len(one) == 2 for one in answer):
        raise UnreachableError("the member returned a malformed list of table replicas")
    pairs: set[tuple[str, str]] = set()
    for table, owners in answer:
        names = parse_node_names(owners, "mnesia_lib:copy_holders")
        if observer in names or names <= down:
            pairs.update((name, f"table:{table}") for name in names)
    return frozenset(pairs)
