# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The interface through which a driver queries an Erlang node for its view."""

from __future__ import annotations

from typing import Any, Sequence

from ...._erldist.calls import CallResult, RemoteCall
from ...._erldist.connection import NodeConnection
from ...._erldist.errors import BadRpc
from ...._model.errors import UnreachableError
from ...._model.observation import View


class ViewQuery:
    """The base class of all view queries.

    ``desired``: the names of the desired nodes. ``calls``: sent to each member, together with the handshake if the
    connection is new.
    """

    desired: frozenset[str]
    calls: Sequence[RemoteCall]

    async def view(self, connection: NodeConnection, answers: Sequence[CallResult]) -> View:
        """Build the member's view from the answers, making further calls if needed.

        :param answers: one for each of ``calls``.
        :raises UnreachableError: a call failed on the member, or its answer is malformed.
        """
        raise NotImplementedError


def result_or_raise(answer: CallResult) -> Any:
    """Return the value of a call.

    :raises UnreachableError: the call failed on the member.
    """
    if isinstance(answer, BadRpc):
        raise UnreachableError(answer.reason)
    return answer
