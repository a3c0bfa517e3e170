# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Queries a member about its cluster. The queries change nothing, and raise ``UnreachableError`` if they fail."""

from collections.abc import Mapping, Sequence, Set
from typing import Any

from ..._erldist.calls import RemoteCall
from ..._erldist.errors import BadRpc
from ..._erldist.terms import Atom, charlist
from ..._model.errors import UnreachableError
from ..._model.findings import Code
from ..beam.members import BeamMembers
from .generated_scripts import AT_RISK, CLUSTER_DEFINITIONS, MISSING_FUNCTIONS, PROBE_NODE, PROVE_QUORUM, REPLICA_STATUS
from .replies import (
    Definition,
    RabbitNodeStatus,
    ReplicaStatus,
    merge_quorum_check_result,
    parse_definitions,
    parse_function_names,
    parse_queue_names,
    parse_replica_status,
)
from .script_parts import LISTING_TIME, build_script_call, describe_script_failure, seconds_to_milliseconds

HOST_TIMEOUT = 2.0
"""Seconds for the host of an unresponsive member to accept or refuse a connection."""


class ClusterQueries:
    """The read-only queries about a RabbitMQ cluster.

    In each method, ``member`` is the node to query, and ``running`` is the set of members that respond.

    :param config: the driver's options.
    """

    def __init__(self, members: BeamMembers, config: Mapping[str, Any]) -> None:
        self._members = members
        self._config = config

    async def probe_reachable_peers(self, member: RabbitNodeStatus, running: Set[str]) -> RabbitNodeStatus:
        """Make a member call its peers, and return the member's status with the peers that it reached."""
        seconds = self._config["timeout"]
        inputs = {"nodes": running, "store": Atom(member.store), "timeout": seconds_to_milliseconds(seconds)}
        call = build_script_call(PROVE_QUORUM, "the quorum check", **inputs)
        return merge_quorum_check_result(member, await self._call_member(member, call, seconds))

    async def read_definitions(self, member: RabbitNodeStatus) -> frozenset[Definition]:
        call = build_script_call(CLUSTER_DEFINITIONS, "the query for definitions")
        return parse_definitions(await self._call_member(member, call, LISTING_TIME))

    async def is_free_of_alarms(self, member: RabbitNodeStatus) -> bool:
        alarms = await self._call_member(member, RemoteCall("rabbit_alarm", "get_alarms", []))
        return bool(alarms == [])

    async def find_queues_at_risk(
        self, member: RabbitNodeStatus, running: Set[str], node: str, is_emptied: bool = False
    ) -> tuple[str, ...]:
        """Return the queues and streams that would lose their last replica or their quorum if a node were removed.

        :param is_emptied: whether the node has already lost its replicas and will rejoin.
        """
        call = build_script_call(
            AT_RISK,
            "the query for queues that depend on the node",
            node=Atom(node),
            members=running,
            is_emptied=is_emptied,
        )
        return parse_queue_names(await self._call_member(member, call, LISTING_TIME))

    async def read_replica_status(
        self,
        member: RabbitNodeStatus,
        running: Set[str],
        nodes: Set[str],
        joining: Set[str] = frozenset(),
        room: Sequence[tuple[str, int]] = (),
        unfit: Set[str] = frozenset(),
        listed: Set[str] = frozenset(),
        leaving: Set[str] = frozenset(),
    ) -> ReplicaStatus:
        """Return which of ``nodes`` lack queue replicas, and which existing replicas cannot vote.

        :param joining: the nodes that may join, for which the size of their future replicas is measured.
        :param room: the bytes that members can take, which decides where a forgotten member's replicas go.
        :param unfit: the drained and terminating members, which get none of those replicas.
        :param listed: the members, running or not, that could take the replicas of the running members ``leaving``.
        """
        inputs = {"nodes": nodes, "members": running, "store": Atom(member.store), "grow": self._config["grow"]}
        inputs.update(listed=listed, leaving=leaving)
        free = [(Atom(name), size) for name, size in room]
        call = build_script_call(
            REPLICA_STATUS, "the query for replicas", heirs=nodes - unfit, joining=joining, room=free, **inputs
        )
        return parse_replica_status(await self._call_member(member, call, LISTING_TIME))

    async def find_missing_functions(self, node: RabbitNodeStatus, scripts: Sequence[str]) -> tuple[str, ...]:
        """Return the functions that the scripts need on an untested release, and that the node lacks."""
        texts = [one.encode() for one in scripts]
        call = build_script_call(MISSING_FUNCTIONS, "the query for functions", scripts=texts, repairs=False)
        return parse_function_names(await self._call_member(node, call, LISTING_TIME))

    async def is_node_gone(self, member: RabbitNodeStatus, node: str) -> bool:
        """Make a member probe a node's host, and return True if the host confirms that the node is not running."""
        call = build_host_probe_call(node, self._config["port"], self._config["epmd_port"], HOST_TIMEOUT)
        return bool(await self._call_member(member, call, 2 * HOST_TIMEOUT) == "gone")

    async def _call_member(self, member: RabbitNodeStatus, call: RemoteCall, extra: float = 0.0) -> Any:
        try:
            return await self._members.call_member(member.observer, call, extra)
        except BadRpc as error:
            raise UnreachableError(evidence=describe_script_failure(error), code=Code.REQUEST_REFUSED) from None


def build_host_probe_call(node: str, port: int | None, epmd_port: int, seconds: float) -> RemoteCall:
    """Build the remote call that makes a member probe another node's host, to find out whether that node still runs.

    :param port: the distribution port of all nodes, or None to look the port up in epmd.
    :param seconds: the timeout for each response from the host.
    """
    base, _at, host = node.partition("@")
    return build_script_call(
        PROBE_NODE,
        "the probe of a host",
        host=charlist(host),
        base_name=base.encode(),
        port=port or Atom("epmd"),
        epmd_port=epmd_port,
        timeout=seconds_to_milliseconds(seconds),
    )
