# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Errors of the Erlang distribution client. Their messages are in ``_model/messages/erlang.py``."""

from collections.abc import Sequence

from .._model.errors import ClusterError, UnreachableError
from .._model.findings import Code

EPMD, PORT, HANDSHAKE, COOKIE = "epmd", "port", "handshake", "cookie"
"""The phases of connecting to a node, in order."""


class EpmdUnreachable(UnreachableError):
    """The host name does not resolve, or epmd on the host does not respond."""

    phase = EPMD


class NotRegistered(UnreachableError):
    """epmd responds, but the node is not registered with it. ``registered``: the basenames that are."""

    registered: Sequence[str] = ()
    is_down = True
    phase = PORT


class NodeUnreachable(UnreachableError):
    """The node's port does not accept connections, or its host name does not resolve."""

    phase = PORT


class TlsFailed(UnreachableError):
    """One side rejected the other's certificate, or only one side uses TLS."""


class HandshakeRefused(UnreachableError):
    """The node refused the driver's connection during the Erlang distribution handshake."""


class NameInUse(HandshakeRefused):
    """The node already has a connection to a peer with the same node name as the driver."""


class WrongNode(UnreachableError):
    """The node at the address has a different name than expected."""

    is_down = True


class CookieRejected(UnreachableError):
    """The node's cookie differs from the cluster's cookie that the driver uses."""

    is_down = True
    phase = COOKIE


class ProtocolError(UnreachableError):
    """The peer violated the protocol, or its message exceeds our size limits."""


class ConnectionLost(UnreachableError):
    """The connection was closed before the reply arrived."""

    default_code = Code.CONNECTION_LOST


class CallTimeout(UnreachableError):
    """A handshake or a call timed out. ``silent`` is True if no data at all arrived in that time."""


class BadRpc(ClusterError):
    """A remote call reached the node and failed there.

    ``missing`` is the undefined function, as ``module:function/arity``, if that caused the failure.
    ``summary`` names the call and the node. ``reason`` adds the Erlang error.
    """

    def __init__(self, summary: str, detail: str = "", missing: str | None = None) -> None:
        self.summary = summary
        self.reason = f"{summary}: {detail}" if detail else summary
        self.missing = missing
        super().__init__(self.reason)
