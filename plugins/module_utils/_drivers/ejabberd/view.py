# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The question for a member's view of the cluster, and its answer (pure: terms in, view out)."""

from __future__ import annotations

from typing import Any, Sequence

from ..._erldist.calls import CallResult
from ..._erldist.connection import NodeConnection
from ..._erldist.terms import names_in
from ..._model.errors import UnreachableError
from ..._model.observation import View
from ..common.beam.forms import (
    Form,
    atom,
    call,
    evaluation,
    for_each,
    if_true,
    integer,
    length,
    operation,
    those_of,
    tuple_of,
    variable,
)
from ..common.beam.query import ViewQuery, returned

_NOT_RUNNING = "not_running"
_TABLE = variable("Table")


def _about_table(item: str) -> Form:
    return call("mnesia", "table_info", _TABLE, atom(item))


# Every other storage type keeps its records over a restart, also an external one such as leveldb.
_OUTLIVES_A_START = operation("=/=", _about_table("storage_type"), atom("ram_copies"))
_LOCAL_TABLES = call("mnesia", "system_info", atom("local_tables"))
TABLES_WITH_RECORDS = those_of(
    "Table",
    _LOCAL_TABLES,
    operation("=/=", _TABLE, atom("schema")),
    _OUTLIVES_A_START,
    operation(">", _about_table("size"), integer(0)),
)
"""The tables with records on the node's disc."""
# While a table is being loaded, it looks empty.
IS_LOADED = operation("=:=", call("mnesia", "wait_for_tables", _LOCAL_TABLES, integer(0)), atom("ok"))
KNOWN = call("ejabberd_cluster", "get_known_nodes")
"""Every member, the node itself and those that are down included."""
RUNNING = call("ejabberd_cluster", "get_nodes")
"""The members that the node is connected with, and itself."""

_OWNERS = call("mnesia_lib", "copy_holders", _about_table("cstruct"))
_OUT_OF_REACH = those_of(
    "Table",
    call("mnesia", "system_info", atom("tables")),
    operation("=:=", _about_table("where_to_read"), atom("nowhere")),
    operation("=/=", _about_table("ram_copies"), _OWNERS),
)
_NOT_EVERYWHERE = those_of("Table", TABLES_WITH_RECORDS, operation("<", length(_OWNERS), length(KNOWN)))
_RARE = for_each(_TABLE, operation("++", _OUT_OF_REACH, _NOT_EVERYWHERE), tuple_of(_TABLE, _OWNERS))
"""The tables that some node has on its disc and that the member cannot read, such as that of a module that only one
node has enabled yet, and its own that not every member has. How many records others have is not known."""

_RUNS = call("lists", "keymember", atom("ejabberd"), integer(1), call("application", "which_applications"))
_ANSWER = tuple_of(KNOWN, RUNNING, TABLES_WITH_RECORDS, call("init", "get_status"), _RARE)
_VIEW_CALL = evaluation(if_true(operation("andalso", _RUNS, IS_LOADED), _ANSWER, atom(_NOT_RUNNING)), {})
"""Asks for the members, and for the tables with records. An ejabberd that is starting or is loading its tables answers
that it does not run."""


class EjabberdQuery(ViewQuery):
    """The same question whoever is desired."""

    calls = (_VIEW_CALL,)

    def __init__(self, desired: frozenset[str]) -> None:
        self.desired = desired

    async def view(self, connection: NodeConnection, answers: Sequence[CallResult]) -> View:
        return view_in(connection.name, returned(answers[0]))


def view_in(observer: str, answer: Any) -> View:
    """:raises UnreachableError: ejabberd does not run there, or the answer has an unexpected shape."""
    if answer == _NOT_RUNNING:
        raise UnreachableError(f"ejabberd does not run on {observer}, or is starting")
    if not isinstance(answer, tuple) or len(answer) != 5:
        raise UnreachableError("its answer to the query for its view is malformed")
    known, running, tables, status, rare = answer
    linked = names_in(running, "ejabberd_cluster:get_nodes") - {observer}
    peers = names_in(known, "ejabberd_cluster:get_known_nodes").union(linked) - {observer}
    down = peers - linked
    return View(
        observer,
        peers,
        down=down,
        stopping=isinstance(status, tuple) and status[:1] == ("stopping",),
        holds=names_in(tables, "mnesia:system_info(local_tables)"),
        rare=_rare_in(rare, down, observer),
    )


def _rare_in(answer: Any, down: frozenset[str], observer: str) -> frozenset[tuple[str, str]]:
    """See :class:`View`: the observer's tables, and those of which only nodes that are down have copies."""
    if not isinstance(answer, list) or not all(isinstance(one, tuple) and len(one) == 2 for one in answer):
        raise UnreachableError("its list of tables that not all have is malformed")
    found: set[tuple[str, str]] = set()
    for table, owners in answer:
        names = names_in(owners, "mnesia_lib:copy_holders")
        if observer in names or names <= down:
            found.update((name, f"table:{table}") for name in names)
    return frozenset(found)
