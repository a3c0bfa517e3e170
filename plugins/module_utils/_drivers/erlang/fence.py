# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fencing: keeps a removed Erlang node out of the cluster until discovery lists the node again.

Without fencing, a node whose application reconnects automatically is back within a second. A fenced node changes its
cookie before it leaves, so that neither side accepts the other's connections. The new cookie is derived from the
cluster's cookie and the node's name, so any later run that has the cluster's cookie can let the node in again.

The node keeps its former cookies in memory and restores them from there, so that the cluster's cookie is never sent
over the network. Restarting the node ends the fence.
"""

import contextlib
import hashlib
import hmac
from collections.abc import Sequence
from typing import Any

from ..._erldist.calls import RemoteCall
from ..._erldist.connection import NodeConnection
from ..._erldist.errors import CookieRejected
from ..._erldist.terms import Atom
from ..._model.nodes import Node
from ..._model.options import Topology
from ..._model.outcomes import Failed
from ..beam.forms import (
    EMPTY,
    erlang_atom,
    erlang_block,
    erlang_call,
    erlang_if,
    erlang_integer,
    erlang_list,
    erlang_match,
    erlang_operator,
    erlang_tuple,
    erlang_variable,
    eval_call,
    list_comprehension,
    list_filter,
    try_catch,
)
from ..beam.opener import ConnectionOpener

_HMAC_PREFIX = b"selfheal.cluster fence of "
_NOT_FENCED = "not_fenced"
_MUST_LEAVE = "must_leave"

_ALL, _NEW, _NODE, _OLD, _BEFORE, _OTHERS = (
    erlang_variable(name) for name in ("All", "New", "Node", "Old", "Before", "Others")
)
_SELF = erlang_call("erlang", "node")
_FENCE_STORAGE_KEY = erlang_atom("selfheal_cluster_fence")
_SAVED_COOKIES = erlang_call("persistent_term", "get", _FENCE_STORAGE_KEY, EMPTY)
_COOKIE = erlang_call("erlang", "get_cookie", _NODE)
# nodes(known) always includes nonode@nohost, the name before distribution started. It cannot have a cookie.
_KNOWN_NODES = erlang_operator("++", erlang_variable("Members"), erlang_call("erlang", "nodes", erlang_atom("known")))
_ALL_PEERS = erlang_operator(
    "--", erlang_call("lists", "usort", _KNOWN_NODES), erlang_list(erlang_atom("nonode@nohost"), _SELF)
)
_RESTORE_COOKIES = erlang_block(
    list_comprehension(erlang_tuple(_NODE, _OLD), _SAVED_COOKIES, erlang_call("erlang", "set_cookie", _NODE, _OLD)),
    erlang_call("persistent_term", "erase", _FENCE_STORAGE_KEY),
)
_PEERS_WITH_OLD_COOKIE = list_filter("Node", _ALL, erlang_operator("=/=", _COOKIE, _NEW))
LEAVE = erlang_if(
    erlang_call("erlang", "function_exported", erlang_atom("global"), erlang_atom("disconnect"), erlang_integer(0)),
    erlang_call("global", "disconnect"),
    erlang_atom(_MUST_LEAVE),
)
"""Erlang code that makes a member disconnect from all peers, or report that its OTP version is too old for this."""
_CHANGE_COOKIES_AND_LEAVE = erlang_block(
    erlang_match(
        _BEFORE,
        erlang_if(
            erlang_operator("=:=", _SAVED_COOKIES, EMPTY),
            erlang_list(erlang_tuple(_SELF, erlang_call("erlang", "get_cookie"))),
            _SAVED_COOKIES,
        ),
    ),
    erlang_call("persistent_term", "put", _FENCE_STORAGE_KEY, _BEFORE),
    erlang_call("erlang", "set_cookie", _SELF, _NEW),
    # A node uses its own cookie for every other node for which no other cookie was set.
    erlang_match(_ALL, _ALL_PEERS),
    erlang_match(_OTHERS, list_comprehension(_NODE, _PEERS_WITH_OLD_COOKIE, erlang_tuple(_NODE, _COOKIE))),
    erlang_call("persistent_term", "put", _FENCE_STORAGE_KEY, erlang_operator("++", _OTHERS, _BEFORE)),
    list_comprehension(erlang_tuple(_NODE, _OLD), _OTHERS, erlang_call("erlang", "set_cookie", _NODE, _NEW)),
    erlang_match(EMPTY, _PEERS_WITH_OLD_COOKIE),
    LEAVE,
)
_FENCE = try_catch(_CHANGE_COOKIES_AND_LEAVE, erlang_block(_RESTORE_COOKIES, erlang_atom(_NOT_FENCED)))
_UNFENCE = erlang_block(_RESTORE_COOKIES, erlang_operator("=/=", erlang_call("erlang", "get_cookie"), _NEW))


def is_global_disconnect_unsupported(answer: Any) -> bool:
    """Return True if the leave call failed because the member lacks ``global:disconnect/0``, added in OTP 25.1."""
    return bool(answer == _MUST_LEAVE)


class Fence:
    """Builds the remote calls that lock a node out of the cluster by changing its cookie, and that let it in again.

    :param cookie: the cluster's cookie.
    """

    def __init__(self, cookie: str) -> None:
        self._cookie = cookie.encode("latin-1")

    def derive_fenced_cookie(self, name: str) -> str:
        """Derive a fenced node's cookie from the cluster's cookie and the node's name (hexadecimal HMAC-SHA-256)."""
        return hmac.new(self._cookie, _HMAC_PREFIX + name.encode(), hashlib.sha256).hexdigest()

    def build_leave_call(self, name: str, members: Sequence[str]) -> RemoteCall:
        """Build the remote call that fences a node: the node changes its cookie for every peer, and then disconnects.

        If any cookie cannot be changed, the node restores all cookies and stays connected, because a node that can
        still reach only some members would split the cluster. Repeating the call does not overwrite the saved original
        cookies.
        """
        names = [Atom(member) for member in members if member != name]
        return eval_call(_FENCE, {"Members": names, "New": Atom(self.derive_fenced_cookie(name))})

    @staticmethod
    def describe_leave_failure(answer: Any) -> Failed | None:
        return Failed.from_template("links.not_fenced") if answer == _NOT_FENCED else None

    def build_unfence_call(self, name: str) -> RemoteCall:
        """Build the remote call that makes a fenced node restore its original cookies.

        The call returns ``true`` if the cookies were restored, by this call or an earlier one.
        """
        return eval_call(_UNFENCE, {"New": Atom(self.derive_fenced_cookie(name))})


class FencedNodeOpener(ConnectionOpener):
    """A connection opener that also reaches fenced nodes, whose cookie was changed to keep them out of the cluster.

    ``fenced``: the nodes that accepted the changed cookie.
    """

    def __init__(self, topology: Topology) -> None:
        super().__init__(topology)
        self.fence = Fence(self._cookies[0])
        self.fenced: set[str] = set()

    async def open(self, node: Node, calls: Sequence[RemoteCall]) -> NodeConnection:
        """Connect to a node with the cluster's cookie or, if the node is fenced, with its changed cookie.

        If both fail, the cluster's cookie is tried again, because another run may just have restored that cookie.
        """
        self.fenced.discard(node.name)
        try:
            return await super().open(node, calls)
        except CookieRejected as error:
            rejected = error
        try:
            connection = await self._open_with_cookie(self.fence.derive_fenced_cookie(node.name), node, calls)
        except CookieRejected:
            with contextlib.suppress(CookieRejected):
                return await super().open(node, calls)
            raise rejected from None
        self.fenced.add(node.name)
        return connection
