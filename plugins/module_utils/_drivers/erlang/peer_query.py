# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The query that reads an Erlang node's peers, and the kernel settings that the nodes have reported."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..._erldist.calls import CallResult
from ..._erldist.connection import NodeConnection
from ..._erldist.errors import BadRpc
from ..._erldist.terms import parse_node_names
from ..._model.errors import UnreachableError
from ..._model.member_table import EmbeddedDatabaseReport
from ..._model.observation import View
from ..beam.query import PeerListQuery, result_or_raise
from .mfa import CustomFunction
from .view import ConnectionsAndSettingsQuery, MemberState, peer_list_from_reported_connections
lazy from .table_probe import build_call_to_read_member_table, parse_table_report

_SERVER_TIMEOUT = 2.0
"""Seconds to wait for a member's ``global`` name server or RabbitMQ to respond.

After a timeout, the member is read without that service's data, and still counts as responding.
"""


@dataclass
class ClusterKernelSettings:
    """The Erlang kernel settings that a cluster's members have reported. A flag is true if any member has it set.

    ``global_mesh``: nodes automatically connect to the peers of their peers.
    ``exclusive``: nodes also have ``prevent_overlapping_partitions`` set.
    ``by_hand``: nodes do not restore lost connections automatically.
    ``rejoined``: the nodes that were made to leave and rejoin during this run.
    """

    global_mesh: bool = False
    exclusive: bool = False
    by_hand: bool = False
    rejoined: set[str] = field(default_factory=set)


class PeersAndSettingsQuery(PeerListQuery):
    """The query that reads a member's kernel settings and peers.

    The peers are the connected nodes, or the result of the user's ``list_nodes`` function if one is configured.
    """

    def __init__(
        self,
        mesh: ClusterKernelSettings,
        config: Mapping[str, Any],
        list_nodes: CustomFunction | None,
        desired: frozenset[str],
    ) -> None:
        self.desired = desired
        self._mesh = mesh
        self._list_nodes = list_nodes
        self._timeout: float = config["timeout"]
        self._server_timeout = min(_SERVER_TIMEOUT, self._timeout / 2)
        self._mesh_only: bool = config["mesh_only"]
        self._query = query = ConnectionsAndSettingsQuery(desired, self._server_timeout)
        self.calls = (query.without_global, list_nodes.build_remote_call()) if list_nodes else (query.with_global,)

    async def build_view(self, connection: NodeConnection, answers: Sequence[CallResult]) -> View:
        if self._list_nodes:
            return await self._peer_list_from_custom_function(connection, self._list_nodes, *answers)
        busy = isinstance(answers[0], BadRpc)
        if busy:
            answers = await connection.call_all([self._query.without_global], self._timeout)
        state = self._record_kernel_settings(answers[0])
        if connection.name in self._mesh.rejoined:
            state = state._replace(rejoined=False)
        table = await self._read_member_table_report(connection, state)
        return peer_list_from_reported_connections(
            connection.name, state, self.desired, connection.own_name, table, busy
        )

    async def _peer_list_from_custom_function(
        self, connection: NodeConnection, list_nodes: CustomFunction, answer: CallResult, listing: CallResult
    ) -> View:
        state = self._record_kernel_settings(answer)
        if isinstance(listing, BadRpc):
            failure = list_nodes.describe_failure(connection.name, list_nodes.build_remote_call(), listing)
            raise UnreachableError.at(failure.cause, "erlang.call_failed")
        peers = parse_node_names(listing, "list_nodes") - {connection.own_name, connection.name}
        return View(
            connection.name,
            peers,
            stopping=state.stopping,
            table=await self._read_member_table_report(connection, state),
        )

    def _record_kernel_settings(self, answer: CallResult) -> MemberState:
        state = self._query.parse_member_state(result_or_raise(answer))
        self._mesh.global_mesh |= state.global_mesh
        self._mesh.exclusive |= state.exclusive
        self._mesh.by_hand |= state.by_hand
        return state

    async def _read_member_table_report(
        self, connection: NodeConnection, state: MemberState
    ) -> EmbeddedDatabaseReport | None:
        if not state.may_have_table:
            return None
        call = build_call_to_read_member_table(self._server_timeout, self._mesh_only)
        (answer,) = await connection.call_all([call], self._timeout)
        report = parse_table_report(result_or_raise(answer))
        if not (report and self._mesh_only and report.system.allows_connects):
            return report
        # The links alone decide who leaves, so only the listed nodes have to share the schema.
        return report._replace(is_ignored=True, members=report.members and report.members & self.desired)
