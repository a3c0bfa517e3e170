# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The base class of the queries with which a driver reads an Erlang node's list of peers."""

from collections.abc import Sequence
from typing import Any

from ..._erldist.calls import CallResult, RemoteCall
from ..._erldist.connection import NodeConnection
from ..._erldist.errors import BadRpc
from ..._model.errors import UnreachableError
from ..._model.observation import View


class PeerListQuery:
    """The base class of the queries that read an Erlang node's view (its list of peers).

    ``desired``: the names of the desired nodes.
    ``calls``: the remote calls to make on each member. On a new connection they are sent together with the handshake.
    """

    desired: frozenset[str]
    calls: Sequence[RemoteCall]

    async def build_view(self, connection: NodeConnection, answers: Sequence[CallResult]) -> View:
        """Build the member's peer list from its replies, making further remote calls if needed.

        :param answers: the member's reply to each of this query's ``calls``.
        :raises UnreachableError: a call failed on the member, or a reply is malformed.
        """
        raise NotImplementedError


def result_or_raise(answer: CallResult) -> Any:
    """Return the result of a remote call.

    :raises UnreachableError: the call failed on the member.
    """
    if isinstance(answer, BadRpc):
        raise UnreachableError.at(answer.reason, "erlang.call_failed")
    return answer
