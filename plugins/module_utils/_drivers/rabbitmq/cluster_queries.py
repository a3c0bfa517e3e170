# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds and parses the queries about other members: whether a node is down, what would be lost with it, and which
members lack replicas. No I/O."""

from __future__ import annotations

from typing import Any, Optional

from ..._erldist.calls import RemoteCall
from ..._erldist.terms import Atom, charlist, parse_node_names
from ..._model.errors import UnreachableError
from .generated_scripts import AT_RISK, PROBE_NODE, REPLICA_STATUS
from .replies import ReplicaStatus, text_in
from .script_parts import atoms, script_call

GONE = "gone"


def boolean(value: bool) -> Atom:
    return Atom("true" if value else "false")


def is_gone_call(node: str, port: Optional[int], epmd_port: int, seconds: float) -> RemoteCall:
    """Build the call in which a member probes the host of a node to find out whether the node still runs.

    :param port: the port on which all nodes listen, None if epmd knows it.
    :param seconds: for each answer of the host.
    """
    base, _at, host = node.partition("@")
    return script_call(
        PROBE_NODE,
        host=charlist(host),
        base_name=base.encode(),
        port=port or Atom("epmd"),
        epmd_port=epmd_port,
        timeout=int(seconds * 1000),
    )


def at_risk_call(node: str, emptied: frozenset[str] = frozenset()) -> RemoteCall:
    """Build the query for the queues and streams that would lose their last replica or their quorum with a node.

    :param emptied: the nodes that have already lost their replicas and will rejoin.
    """
    return script_call(AT_RISK, node=Atom(node), emptied_nodes=atoms(emptied))


def at_risk_in(answer: Any) -> tuple[str, ...]:
    """Parse the reply to :func:`at_risk_call` into names such as ``queue:shop/orders``.

    :raises UnreachableError: the answer has an unexpected shape.
    """
    if not isinstance(answer, list) or not all(isinstance(one, tuple) and len(one) == 3 for one in answer):
        raise UnreachableError("its list of what nobody else has is malformed")
    return tuple(f"{text_in(kind)}:{text_in(host)}/{text_in(name)}" for kind, host, name in answer)


def replica_status_call(nodes: frozenset[str], grow: bool) -> RemoteCall:
    """Build the query for the nodes that need replicas, and for the quorum queues and streams without a quorum.

    :param grow: the nodes need a replica of every queue and stream, not only of those that they had.
    """
    return script_call(REPLICA_STATUS, nodes=atoms(nodes), grow=boolean(grow))


def replica_status_in(answer: Any) -> ReplicaStatus:
    """Parse the reply to :func:`replica_status_call`.

    :raises UnreachableError: the answer has an unexpected shape.
    """
    if not isinstance(answer, tuple) or len(answer) != 4 or not isinstance(answer[1], int):
        raise UnreachableError("what it says of its quorum queues is malformed")
    lacking, stuck, named, counts = answer
    if not isinstance(named, list) or not all(isinstance(one, tuple) and len(one) == 2 for one in named):
        raise UnreachableError("its list of quorum queues is malformed")
    if not isinstance(counts, list) or not all(map(_is_count, counts)):
        raise UnreachableError("its counts of replicas are malformed")
    held = {str(node): {"queues": queues, "streams": streams} for node, queues, streams in counts}
    names = tuple(f"{text_in(host)}/{text_in(name)}" for host, name in named)
    return ReplicaStatus(parse_node_names(lacking, "its list of members without copies"), stuck, names, held)


def _is_count(term: Any) -> bool:
    return isinstance(term, tuple) and len(term) == 3 and all(isinstance(number, int) for number in term[1:])
