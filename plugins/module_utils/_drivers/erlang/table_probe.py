# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects whether an Erlang node belongs to a RabbitMQ, Mnesia or CouchDB cluster, which keeps its own member table.

The query for a node's peers also checks whether such a system is loaded. If so, a second call reads the member
table. Neither call loads code on the node or can block indefinitely. A node on which Mnesia is stopped is still
detected, because the other members list it in their schema.
"""

from collections.abc import Iterator
from typing import Any

from ..._erldist.calls import RemoteCall
from ..._erldist.terms import parse_node_names
from ..._model.errors import UnreachableError
from ..._model.member_table import EmbeddedDatabaseReport
from ..beam.forms import (
    EMPTY,
    erlang_atom,
    erlang_call,
    erlang_if,
    erlang_integer,
    erlang_list,
    erlang_operator,
    erlang_tuple,
    erlang_variable,
    eval_call,
    list_comprehension,
    list_filter,
    try_catch,
)
from ..beam.table_systems import COUCHDB, MNESIA, RABBITMQ

_UNDEFINED = erlang_atom("undefined")
_MNESIA_SCHEMA = "mnesia"
_COUCHDB_NODES = "mem3_nodes"
_UNKNOWN = "unknown"
_NO_TABLE = "false"

# A loaded application is enough: it stays loaded when it is stopped.
_RABBITMQ = erlang_call("application", "get_key", erlang_atom("rabbit"), erlang_atom("vsn"))
# The table that mnesia:system_info(db_nodes) reads. It exists as long as Mnesia runs.
_MNESIA_SETTINGS = erlang_atom("mnesia_gvar")

_RABBIT_NODE_MONITOR = erlang_atom("rabbit_node_monitor")
_QUERY_MONITOR = erlang_call(
    "gen_server", "call", _RABBIT_NODE_MONITOR, erlang_atom("partitions"), erlang_variable("Milliseconds")
)
# RabbitMQ 4.3 and later use only Khepri, and have no function that reports partitions.
_HAS_PARTITIONS = erlang_call(
    "erlang", "function_exported", _RABBIT_NODE_MONITOR, erlang_atom("partitions"), erlang_integer(0)
)
_QUERY_MONITOR_IF_RUNNING = erlang_if(
    erlang_operator("=:=", erlang_call("erlang", "whereis", _RABBIT_NODE_MONITOR), _UNDEFINED),
    EMPTY,
    try_catch(_QUERY_MONITOR, erlang_atom(_UNKNOWN)),
)
_PARTITIONS = erlang_if(_HAS_PARTITIONS, _QUERY_MONITOR_IF_RUNNING, EMPTY)
_SCHEMA_COPIES = (
    erlang_call("ets", "lookup", _MNESIA_SETTINGS, erlang_tuple(erlang_atom("schema"), erlang_atom(of)))
    for of in ("disc_copies", "ram_copies")
)
_NODES = list_comprehension(
    erlang_tuple(erlang_variable("_"), erlang_variable("Nodes")),
    erlang_operator("++", *_SCHEMA_COPIES),
    erlang_variable("Nodes"),
)
_OTHER_NODES = erlang_operator("--", erlang_call("lists", "append", _NODES), erlang_list(erlang_call("erlang", "node")))
# mnesia:system_info(running_db_nodes) would wait for the other nodes.
_SIDE = erlang_if(
    erlang_operator("=:=", erlang_call("mnesia", "system_info", erlang_atom("is_running")), erlang_atom("yes")),
    erlang_call(
        "ets",
        "lookup_element",
        _MNESIA_SETTINGS,
        erlang_tuple(erlang_atom("current"), erlang_atom("db_nodes")),
        erlang_integer(2),
    ),
    EMPTY,
)
_TABLE = erlang_variable("Table")
_CSTRUCT, _RAM_COPIES, _READS_FROM, _IS_LOCAL, _NEEDS_MAJORITY, _SIZE, _ACTIVE = (
    erlang_call("mnesia", "table_info", _TABLE, erlang_atom(item))
    for item in ("cstruct", "ram_copies", "where_to_read", "local_content", "majority", "size", "active_replicas")
)
_IS_A_NODE_APART = erlang_operator("=/=", erlang_operator("--", _OTHER_NODES, _SIDE), EMPTY)
_HAS_ONE_OF_SEVERAL_NODES = erlang_operator(
    "andalso",
    erlang_operator("=/=", _OTHER_NODES, EMPTY),
    erlang_operator("=:=", _ACTIVE, erlang_list(erlang_call("erlang", "node"))),
)
_ALL_TABLES = erlang_operator(
    "--", erlang_call("mnesia", "system_info", erlang_atom("tables")), erlang_list(erlang_atom("schema"))
)
_TABLES_AT_RISK = list_comprehension(
    _TABLE,
    list_filter("Table", _ALL_TABLES, erlang_operator("orelse", _IS_A_NODE_APART, _HAS_ONE_OF_SEVERAL_NODES)),
    erlang_tuple(
        _TABLE,
        erlang_call("mnesia_lib", "cs_to_nodes", _CSTRUCT),
        _RAM_COPIES,
        _READS_FROM,
        _IS_LOCAL,
        _SIZE,
        _NEEDS_MAJORITY,
    ),
)
_SCHEMA = erlang_tuple(
    erlang_atom(_MNESIA_SCHEMA),
    _OTHER_NODES,
    try_catch(_SIDE, EMPTY),
    try_catch(_TABLES_AT_RISK, erlang_atom(_UNKNOWN)),
)
_MNESIA = try_catch(_SCHEMA, erlang_atom(_NO_TABLE))
_COUCHDB_OR_MNESIA = erlang_if(
    erlang_operator("=:=", erlang_call("ets", "whereis", erlang_atom(_COUCHDB_NODES)), _UNDEFINED),
    _MNESIA,
    try_catch(erlang_tuple(erlang_atom(_COUCHDB_NODES), erlang_call("mem3", "nodes")), erlang_atom(_NO_TABLE)),
)
_HAS_RABBITMQ = erlang_operator("=/=", _RABBITMQ, _UNDEFINED)


def build_call_to_read_member_table(timeout: float, mesh_only: bool = False) -> RemoteCall:
    """Build the remote call that reads a node's member table.

    :param timeout: seconds to wait for RabbitMQ to report whether it is partitioned.
    :param mesh_only: skip CouchDB's table.
    """
    table = erlang_if(_HAS_RABBITMQ, _PARTITIONS, _MNESIA if mesh_only else _COUCHDB_OR_MNESIA)
    return eval_call(table, {"Milliseconds": int(timeout * 1000)})


def parse_table_report(answer: Any) -> EmbeddedDatabaseReport | None:
    """Parse a node's reply to the call that reads its member table.

    :raises UnreachableError: the answer is malformed.
    """
    if answer == _NO_TABLE:
        return None
    if isinstance(answer, tuple) and len(answer) == 4 and answer[0] == _MNESIA_SCHEMA:
        others, side = (parse_node_names(names, "Mnesia's db_nodes") for names in answer[1:3])
        if not side:  # Mnesia is starting or stopping
            return EmbeddedDatabaseReport(MNESIA) if others else None
        return EmbeddedDatabaseReport(
            MNESIA,
            side=side,
            apart=others - side,
            is_ignored=not others,
            members=others | side,
            is_local=not others,
            sole_copies=None if answer[3] == _UNKNOWN else frozenset(_find_sole_copies(answer[3], side)),
            without_majority=frozenset(() if answer[3] == _UNKNOWN else _find_lost_majorities(answer[3], side)),
            only_in_memory=frozenset(() if answer[3] == _UNKNOWN else _find_tables_only_in_memory(answer[3], side)),
        )
    if isinstance(answer, tuple) and len(answer) == 2 and answer[0] == _COUCHDB_NODES:
        # The list is empty until the server has loaded it.
        members = parse_node_names(answer[1], "mem3:nodes()")
        return EmbeddedDatabaseReport(COUCHDB, is_ignored=True, members=members) if members else None
    return EmbeddedDatabaseReport(
        RABBITMQ, None if answer == _UNKNOWN else parse_node_names(answer, "rabbit_node_monitor:partitions()")
    )


def _find_sole_copies(tables: Any, running: frozenset[str]) -> Iterator[tuple[str, str]]:
    """Yield ``(node, table)`` for each copy of a Mnesia table on a stopped node that no running node replaces."""
    if not isinstance(tables, list) or not all(isinstance(row, tuple) and len(row) == 7 for row in tables):
        raise UnreachableError.at("not a list of tables", "erlang.invalid_answer", query="the query of Mnesia")
    for table, copies, ram_copies, reads_from, is_local, *_others in tables:
        holders = parse_node_names(copies, "the nodes of a Mnesia table")
        on_disk = holders - parse_node_names(ram_copies, "the nodes of a Mnesia table")
        # A running node does not load its copy while a stopped node may have a newer one.
        if reads_from == "nowhere" and is_local != "true":
            yield from ((node, str(table)) for node in holders - running)
        elif is_local == "true" or on_disk.isdisjoint(running):
            yield from ((node, str(table)) for node in on_disk - running)


def _find_lost_majorities(tables: Any, running: frozenset[str]) -> Iterator[tuple[str, str]]:
    """Yield ``(node, table)`` for each stopped holder of a table that needs a majority of its holders, and lacks it."""
    for table, copies, *_others, needs_majority in tables:
        holders = parse_node_names(copies, "the nodes of a Mnesia table")
        if needs_majority == "true" and 2 * len(holders & running) <= len(holders):
            yield from ((node, str(table)) for node in holders - running)


def _find_tables_only_in_memory(tables: Any, running: frozenset[str]) -> Iterator[str]:
    """Yield each shared table whose records are only in this node's memory. The size is the local copy's."""
    for table, copies, ram_copies, _reads_from, is_local, size, _needs_majority in tables:
        holders, in_memory = (parse_node_names(one, "the nodes of a Mnesia table") for one in (copies, ram_copies))
        if holders == in_memory and len(holders & running) == 1 and is_local != "true" and size not in (0, "undefined"):
            yield str(table)
