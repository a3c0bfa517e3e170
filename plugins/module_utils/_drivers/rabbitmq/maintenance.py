# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Supports the maintenance of RabbitMQ nodes: checks which replicas have caught up, and drains and revives a node."""

from collections.abc import Iterator, Mapping, Sequence, Set
from functools import partial
from itertools import groupby
from typing import Any, cast

from ..._erldist.calls import RemoteCall
from ..._erldist.errors import BadRpc
from ..._erldist.terms import Atom, Pid, parse_node_names
from ..._model.errors import ClusterError, UnreachableError
from ..._model.names import abbreviate_names
from ..._model.observation import Observation
from ..._model.readiness import FORCE, ReplicaGroup, ReplicationState, StopRisk
from ..._model.reasons import Reason
from ..beam.members import BeamMembers
from .boot_imports import read_import_risks
from .generated_scripts import CURRENT_REPLICAS, DRAIN, REVIVE
from .messages import START_MIRRORS, sync_advice
from .replies import RabbitNodeStatus, ReplicaProblem, parse_replica_problems
from .script_parts import build_script_call, describe_script_failure, seconds_to_milliseconds
from .settings import find_dropped_messages, find_stop_risks

_REPLICA_TIMEOUT = 1.0
"""Seconds to wait for a replica to respond. The same timeout then applies to the replica catching up."""
_QUERY_TIMEOUT = 15.0
_CHANGE_TIMEOUT = 120.0
_SERVICES = {"coordinator": "the stream coordinator", "metadata": "the metadata store"}
_LOSSES = {
    "non_durable": "{queues} will be deleted when {node} stops (not durable), and later messages will be dropped",
    "transient": "the transient messages of {queues} will be lost when {node} stops",
    "exclusive": "{queues} will be deleted with messages when the clients of {node} are disconnected (exclusive)",
    "auto_delete": "{queues} will be deleted with messages when the consumers on {node} are disconnected (auto-delete)",
    "unread": "{queues} did not respond in time, and may lose messages when {node} stops",
}
"""The messages that a stop deletes because of the way in which a client declared a queue or published them."""
_EMPTY_QUEUE = "non_durable_empty"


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
        groups, costs, suspended = _parse_readiness(await members.call_member(member, call, _QUERY_TIMEOUT))
    except (UnreachableError, BadRpc) as error:
        cause = describe_script_failure(error) if isinstance(error, BadRpc) else error.reason
        return ReplicationState((), running - marked, marked, f"the replicas could not be checked on {member}: {cause}")
    statuses = {name: views[name] for name in sorted(running)}
    deleted = {one.queue for one in costs if one.problem in ("non_durable", _EMPTY_QUEUE)}
    groups = tuple(group for group in groups if group.name not in deleted)
    unsynchronised = {one.queue for one in costs if one.problem in ("unsynchronised", "mirror_down")}
    classic = [group for group in groups if group.is_optional and group.name not in unsynchronised]
    risks = (*_describe_stop_costs(costs), *await read_import_risks(members, statuses))
    for name in statuses:
        risks += (*find_stop_risks(name, statuses), *find_dropped_messages(name, statuses, classic))
    joint_risks = partial(_find_joint_risks, statuses, groups)
    return ReplicationState(
        groups, running - marked - suspended, marked | suspended, risks=risks, joint_risks=joint_risks
    )


async def read_run_id(members: BeamMembers, node: str) -> str | None:
    """Return the id of RabbitMQ's top supervisor, which also changes with ``stop_app`` and ``start_app``."""
    try:
        pid = await members.call_member(node, RemoteCall("erlang", "whereis", [Atom("rabbit_sup")]))
    except UnreachableError, BadRpc:
        return None
    return f"{pid.creation}.{pid.id}.{pid.serial}" if isinstance(pid, Pid) else None


def _find_joint_risks(
    statuses: Mapping[str, RabbitNodeStatus], groups: Sequence[ReplicaGroup], names: Set[str]
) -> Iterator[StopRisk]:
    for name in sorted(names & statuses.keys()):
        alone = {risk.code for risk in find_stop_risks(name, statuses)}
        others = {other: status for other, status in statuses.items() if other == name or other not in names}
        yield from (risk for risk in find_stop_risks(name, others) if risk.code not in alone)
    mirrored = [one.name for one in groups if one.is_optional and len(one.current) > 1 and one.current <= names]
    if mirrored:
        detail = (
            f"{abbreviate_names(names)} have the only synchronised copies of {abbreviate_names(mirrored)}. "
            f"Synchronise a mirror on another machine, or set {FORCE}"
        )
        yield StopRisk.of(min(names), detail, Reason.LAST_COPY)


def _describe_stop_costs(costs: Sequence[ReplicaProblem]) -> Iterator[StopRisk]:
    """Yield one risk for each kind of cost on each member. ``scripts/shared/classic.erl`` describes the kinds."""
    for (cost, node), group in groupby(costs, lambda one: (one.problem, one.node)):
        found = list(group)
        queues = abbreviate_names(one.queue for one in found)
        if cost == _EMPTY_QUEUE:
            yield StopRisk.of(node, f"{queues} will be deleted when {node} stops (not durable, and empty)")
        elif cost in _LOSSES:
            names = tuple(f"transient:{one.queue.partition(':')[2]}" for one in found)
            advice = "Use durable queues" if cost == "non_durable" else "Wait until those messages are consumed"
            yield StopRisk.of(node, f"{_LOSSES[cost].format(queues=queues, node=node)}. {advice}", loses=names)
        else:
            advice = sync_advice(found) if cost == "unsynchronised" else f"No mirror runs. {START_MIRRORS}"
            detail = f"{node} has the only synchronised copy of the messages of {queues}. {advice}"
            yield StopRisk.of(node, detail, Reason.LAST_COPY)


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


def _parse_readiness(answer: Any) -> tuple[tuple[ReplicaGroup, ...], tuple[ReplicaProblem, ...], frozenset[str]]:
    """Parse the reply of ``current_replicas.erl``, which reports the replicas that have caught up.

    :raises UnreachableError: the reply is malformed.
    """
    try:
        rows, costs, suspended = answer
        groups = tuple(_parse_replica_group(*row) for row in rows)
        return groups, parse_replica_problems(costs), parse_node_names(suspended, "the query for drained nodes")
    except TypeError, ValueError, AttributeError:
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
