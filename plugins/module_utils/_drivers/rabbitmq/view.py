# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Queries a node about itself and its cluster."""

from __future__ import annotations

from dataclasses import replace
from typing import Sequence

from ..._erldist.calls import CallResult
from ..._erldist.connection import NodeConnection
from ..._erldist.errors import BadRpc
from ..._erldist.terms import Atom
from ..._model.errors import UnreachableError
from ..common.beam.query import ViewQuery, result_or_raise
from .cluster_queries import replica_status_call, replica_status_in
from .generated_scripts import LONE_NODE_CONTENTS, NODE_STATUS
from .replies import NO_QUEUES, RabbitView, ReplicaStatus, view_in, with_own
from .script_parts import script_call

_PARTITIONS = 2000
"""Milliseconds for RabbitMQ's monitor to answer."""


class RabbitQuery(ViewQuery):
    """The same question whoever is desired. The first one is asked for the queues of all too, while the others answer.

    :param timeout: seconds for what not every node is asked.
    :param grow: see :func:`replica_status_call`.
    """

    calls = (script_call(NODE_STATUS, timeout=_PARTITIONS),)

    def __init__(self, timeout: float, grow: bool, desired: frozenset[str]) -> None:
        self.desired = desired
        self._timeout = timeout
        self._grow = grow
        self._first = min(desired, default="")

    async def view(self, connection: NodeConnection, answers: Sequence[CallResult]) -> RabbitView:
        view = view_in(connection.name, result_or_raise(answers[0]))
        if view.peers and connection.name != self._first:
            return view
        if view.peers:
            return replace(view, replicas=await self._queues(connection))
        (own,) = await connection.call_all([script_call(LONE_NODE_CONTENTS, store=Atom(view.store))], self._timeout)
        return with_own(view, result_or_raise(own))

    async def _queues(self, connection: NodeConnection) -> ReplicaStatus:
        """On RabbitMQ 4.0 a member does not answer this while another one is frozen, and is well all the same."""
        try:
            (queues,) = await connection.call_all([replica_status_call(self.desired, self._grow)], self._timeout)
            return NO_QUEUES if isinstance(queues, BadRpc) else replica_status_in(queues)
        except UnreachableError:
            if connection.closed:
                raise
            return NO_QUEUES
