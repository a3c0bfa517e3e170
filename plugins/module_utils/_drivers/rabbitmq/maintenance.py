# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Supports the maintenance of RabbitMQ nodes: checks which replicas have caught up, and drains and revives a node."""

from __future__ import annotations

from typing import Any, Mapping, cast

from ..._erldist.errors import BadRpc
from ..._erldist.terms import Atom, parse_node_names
from ..._model.errors import ClusterError, UnreachableError
from ..._model.observation import Observation
from ..._model.readiness import ReplicaGroup, ReplicationState
from ..common.beam.members import BeamMembers
from .generated_scripts import CURRENT_REPLICAS, DRAIN, REVIVE
from .replies import RabbitNodeStatus
from .script_parts import build_script_call, describe_script_failure, seconds_to_milliseconds

_REPLICA_TIMEOUT = 1.0
"""Seconds to wait for a replica to respond. The same timeout then applies to the replica catching up."""
_QUERY_TIMEOUT = 15.0
_CHANGE_TIMEOUT = 120.0
_SERVICES = {"coordinator": "the stream coordinator", "metadata": "the metadata store"}


async def read_readiness(members: BeamMembers, observation: Observation) -> ReplicationState:
    """Query one running member to find out which queue replicas in the cluster have caught up."""
    table = observation.member_table
    running = table.running_member_names.intersection(observation.views) if table else frozenset()
    if not running:
        return ReplicationState()
    views = cast(Mapping[str, RabbitNodeStatus], observation.views)
    marked = frozenset(name for name in running if views[name].drained)
    member = min(running - marked or running)
    inputs = {
        "members": running,
        "store": Atom(views[member].store),
        "timeout": seconds_to_milliseconds(_REPLICA_TIMEOUT),
    }
    call = build_script_call(CURRENT_REPLICAS, "the query for current replicas", **inputs)
    try:
        groups, suspended = _parse_readiness(await members.call_member(member, call, _QUERY_TIMEOUT))
    except (UnreachableError, BadRpc) as error:
        cause = describe_script_failure(error) if isinstance(error, BadRpc) else error.reason
        return ReplicationState((), running - marked, marked, f"the replicas could not be checked on {member}: {cause}")
    return ReplicationState(groups, running - marked - suspended, marked | suspended)


async def drain_node(members: BeamMembers, node: str) -> None:
    await _run_maintenance_script(members, node, DRAIN, "the drain")


async def revive_node(members: BeamMembers, node: str) -> None:
    await _run_maintenance_script(members, node, REVIVE, "the revival")


async def _run_maintenance_script(members: BeamMembers, node: str, script: str, purpose: str) -> None:
    try:
        is_done = await members.call_member(node, build_script_call(script, purpose), _CHANGE_TIMEOUT) == "true"
    except BadRpc as error:
        raise ClusterError(describe_script_failure(error)) from None
    if not is_done:
        raise ClusterError(f"{purpose} failed. See the log of {node}")


def _parse_readiness(answer: Any) -> tuple[tuple[ReplicaGroup, ...], frozenset[str]]:
    """Parse the reply of ``current_replicas.erl``, which reports the replicas that have caught up.

    :raises UnreachableError: the reply is malformed.
    """
    try:
        rows, suspended = answer
        return tuple(_parse_replica_group(*row) for row in rows), parse_node_names(
            suspended, "the query for drained nodes"
        )
    except (TypeError, ValueError, AttributeError):
        raise UnreachableError("the node returned a malformed list of queue replicas") from None


def _parse_replica_group(kind: bytes, host: bytes, name: bytes, replicas: Any, current: Any) -> ReplicaGroup:
    kind_text, path = kind.decode(), (host + b"/" + name).decode("utf-8", "replace")
    is_classic = kind_text == "classic"
    return ReplicaGroup(
        _SERVICES.get(kind_text) or f"{'queue' if is_classic else kind_text}:{path}",
        parse_node_names(replicas, "the query for replicas"),
        parse_node_names(current, "the query for current replicas"),
        needs_majority=not is_classic,
        is_optional=is_classic,
    )
