# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Queries a RabbitMQ node for its status and its member list."""

from collections.abc import Sequence

from ..._erldist.calls import CallResult
from ..._erldist.connection import NodeConnection
from ..._erldist.terms import Atom
from ..beam.query import PeerListQuery
from .generated_scripts import LONE_NODE_CONTENTS, NODE_STATUS
from .replies import RUNNING, RabbitNodeStatus, merge_standalone_node_data, parse_node_status
from .script_parts import LISTING_TIME, build_script_call, unwrap_query_result

_PARTITIONS = 2000
"""Milliseconds for RabbitMQ's node monitor to report partitions."""


class RabbitStatusQuery(PeerListQuery):
    """The query that reads a RabbitMQ node's status and, for a standalone node, its data and definitions.

    :param timeout: the driver's timeout in seconds.
    """

    calls = (build_script_call(NODE_STATUS, "the status query", timeout=_PARTITIONS),)

    def __init__(self, timeout: float, desired: frozenset[str]) -> None:
        self.desired = desired
        self._timeout = timeout

    async def build_view(self, connection: NodeConnection, answers: Sequence[CallResult]) -> RabbitNodeStatus:
        view = parse_node_status(connection.name, unwrap_query_result(answers[0]))
        if view.peers or view.state != RUNNING:
            return view
        call = build_script_call(
            LONE_NODE_CONTENTS, "the query for the node's data and definitions", store=Atom(view.store)
        )
        (contents,) = await connection.call_all([call], self._timeout + LISTING_TIME)
        return merge_standalone_node_data(view, unwrap_query_result(contents))
