# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the query for an Erlang node's connections and kernel settings, and parses the reply. No I/O."""

from collections.abc import Collection
from functools import cache, partial, reduce
from typing import Any, NamedTuple

from ..._erldist.encoder import EncodedTerm, encode_nested_term
from ..._erldist.terms import Atom, parse_node_names
from ..._model.errors import UnreachableError
from ..._model.member_table import EmbeddedDatabaseReport
from ..._model.observation import View
from ..._model.policy import REJOIN_WINDOW
from ..beam.forms import (
    EMPTY,
    erlang_atom,
    erlang_block,
    erlang_call,
    erlang_if,
    erlang_integer,
    erlang_length,
    erlang_match,
    erlang_operator,
    erlang_tuple,
    erlang_variable,
    eval_call,
)

_MAY_HAVE_TABLE = reduce(
    partial(erlang_operator, "or"),
    (
        erlang_call("erlang", "function_exported", erlang_atom(module), erlang_atom("module_info"), erlang_integer(0))
        for module in ("rabbit", "mnesia", "mem3_nodes")
    ),
)
"""Erlang code that cheaply detects RabbitMQ, Mnesia or CouchDB, whose modules stay loaded once they have started."""

_LONG_AGO = 10**9

_NOW = erlang_call("erlang", "monotonic_time", erlang_atom("second"))
_REJOIN_MARK_KEY = erlang_atom("selfheal_cluster_rejoined")
MARK_REJOIN = erlang_call("persistent_term", "put", _REJOIN_MARK_KEY, _NOW)
"""Erlang code that records on a member that it is about to leave and rejoin. A restart discards the record."""

_DESIRED, _VISIBLE, _MISSING = (erlang_variable(name) for name in ("Desired", "Visible", "Missing"))
_COMPARE = (
    erlang_match(_VISIBLE, erlang_call("erlang", "nodes", erlang_atom("visible"))),
    erlang_match(_MISSING, erlang_operator("--", _DESIRED, _VISIBLE)),
)
_NO_EXTRA_PEERS = erlang_operator(
    "=:=", erlang_length(_VISIBLE), erlang_operator("-", erlang_length(_DESIRED), erlang_length(_MISSING))
)
_STATE = (
    _MISSING,
    erlang_if(_NO_EXTRA_PEERS, EMPTY, erlang_operator("--", _VISIBLE, _DESIRED)),
    erlang_call("erlang", "nodes", erlang_atom("hidden")),
    erlang_call("init", "get_status"),
    erlang_if(
        erlang_operator("=:=", _VISIBLE, EMPTY),
        erlang_call("init", "get_argument", erlang_atom("hidden")),
        erlang_atom("error"),
    ),
    erlang_call("application", "get_env", erlang_atom("kernel"), erlang_atom("prevent_overlapping_partitions")),
    erlang_call("application", "get_env", erlang_atom("kernel"), erlang_atom("connect_all")),
    erlang_call("application", "get_env", erlang_atom("kernel"), erlang_atom("dist_auto_connect")),
    erlang_operator(
        "-",
        _NOW,
        erlang_call("persistent_term", "get", _REJOIN_MARK_KEY, erlang_operator("-", _NOW, erlang_integer(_LONG_AGO))),
    ),
)
_SYNCED = erlang_call(
    "gen_server", "call", erlang_atom("global_name_server"), erlang_atom("get_synced"), erlang_variable("Milliseconds")
)


@cache
def _encoded_expression(with_global: bool) -> EncodedTerm:
    """Return the query's expression, which is large and the same for all topologies."""
    unsynced = erlang_operator("--", _VISIBLE, _SYNCED) if with_global else _VISIBLE
    return EncodedTerm(encode_nested_term(erlang_block(*_COMPARE, erlang_tuple(*_STATE, _MAY_HAVE_TABLE, unsynced))))


class ConnectionsAndSettingsQuery:
    """The Erlang expression that a member evaluates to report its connections and kernel settings.

    To keep replies short, the member returns only the differences between its peers and the desired nodes.
    ``without_global`` is the variant of the query for a member whose ``global`` name server does not respond; it
    reports every peer as not synchronised.

    :param global_timeout: seconds to wait for the ``global`` name server.
    """

    def __init__(self, desired: Collection[str], global_timeout: float) -> None:
        self.desired = frozenset(desired)
        bindings = {"Desired": list(map(Atom, sorted(self.desired))), "Milliseconds": int(global_timeout * 1000)}
        self.with_global = eval_call(_encoded_expression(with_global=True), bindings)
        self.without_global = eval_call(_encoded_expression(with_global=False), bindings)

    def parse_member_state(self, answer: Any) -> MemberState:
        """Parse a member's answer.

        :raises UnreachableError: the answer is malformed.
        """
        if not isinstance(answer, tuple) or len(answer) != len(_STATE) + 2:
            raise UnreachableError.at("not the expected tuple", "erlang.invalid_answer", query="the membership query")
        missing, extra, hidden, status, hidden_flag, *kernel, rejoined_ago, has_table, unsynced = answer
        prevent_overlapping, connect_all, auto_connect = kernel
        peers = self.desired - parse_node_names(missing, "nodes(visible)")
        if extra:
            peers |= parse_node_names(extra, "nodes(visible)")
        is_hidden = isinstance(hidden_flag, tuple) and hidden_flag[:1] == ("ok",)
        global_mesh = connect_all != ("ok", "false") and not is_hidden
        return MemberState(
            visible=peers,
            # The same object where possible: with thousands of members these sets take most of the memory.
            synced=peers - parse_node_names(unsynced, "get_synced") if unsynced else peers,
            hidden=parse_node_names(hidden, "nodes(hidden)"),
            stopping=isinstance(status, tuple) and status[:1] == ("stopping",),
            is_hidden=is_hidden,
            global_mesh=global_mesh,
            exclusive=global_mesh and prevent_overlapping == ("ok", "true"),
            by_hand=auto_connect in (("ok", "once"), ("ok", "never")),
            rejoined=isinstance(rejoined_ago, int) and rejoined_ago < REJOIN_WINDOW,
            may_have_table=has_table == "true",
        )


class MemberState(NamedTuple):
    """The connections and kernel settings that one Erlang node reported.

    ``synced``: the visible peers with which the node's ``global`` name server has synchronised.
    ``global_mesh``: whether the node automatically connects to all peers of its peers.
    ``exclusive``: whether the node also has ``prevent_overlapping_partitions`` set.
    ``by_hand``: whether lost connections need an explicit connect (``dist_auto_connect`` is ``once`` or ``never``).
    ``rejoined``: whether a recent run made the node leave and rejoin.
    ``may_have_table``: whether RabbitMQ, Mnesia or CouchDB is loaded on the node.
    """

    visible: frozenset[str]
    synced: frozenset[str]
    hidden: frozenset[str]
    stopping: bool
    is_hidden: bool
    global_mesh: bool
    exclusive: bool
    by_hand: bool
    rejoined: bool
    may_have_table: bool


def peer_list_from_reported_connections(
    observer: str,
    state: MemberState,
    desired: frozenset[str],
    own_name: str,
    table: EmbeddedDatabaseReport | None,
    busy: bool,
) -> View:
    """Build a member's view (its list of peers) from the connections that it reported.

    All visible nodes count as peers. A hidden node counts only if it is desired, which excludes tools such as remote
    shells. If the member is itself a hidden node, Erlang reports all its connections as hidden, so all of them count as
    peers.
    """
    hidden = state.hidden - {own_name} if state.is_hidden else state.hidden & desired
    return View(
        observer,
        state.visible | hidden if hidden else state.visible,
        (state.synced | hidden if hidden else state.synced) if state.exclusive else None,
        stopping=state.stopping,
        hidden=state.is_hidden,
        rejoined=state.rejoined,
        table=table,
        busy="`global`" if busy else "",
    )
