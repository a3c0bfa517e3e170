# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Converts the result of an Erlang script that changes a RabbitMQ cluster into a readable outcome. No I/O."""

import logging
from collections.abc import Sequence
from typing import Any

from ..._model.findings import Code
from ..._model.names import abbreviate_names
from ..._model.outcomes import Failed, Unknown
from .replies import parse_queue_names

type FailedOrUnknown = Failed | Unknown

_MOST_ATOMS = 12
_RETRY = "The next run tries again"
_COUNTED = {
    "clients": f"{{}} of the node's clients could not be disconnected, so nothing was changed. {_RETRY}",
    "copies_left": f"{{}} quorum queues or streams still list a replica on the node. {_RETRY}",
    "critical": (
        "{} queues or streams would have no quorum without the node. Add replicas on other members with "
        "driver_config.grow: true, or bring back the members that are down"
    ),
}
_KNOWN = {
    # The results of the scripts.
    "aborted": f"another run is changing this cluster, so nothing was changed. {_RETRY}",
    "runs": "the node is running again, so nothing was changed",
    "not_alone": "the node has joined a cluster since it was checked, so it was not reset",
    "not_empty": (
        "the node has received data or definitions since it was checked, or one of its queues did not respond, so it "
        "was not reset"
    ),
    "no_members": f"the node returned no member list, as while RabbitMQ restarts, so it was not reset. {_RETRY}",
    "store_not_ready": f"the node did not become the leader of its own Khepri store, so it was not reset. {_RETRY}",
    "no_leader": f"a quorum queue that had a replica on the node has no leader, so nothing was changed. {_RETRY}",
    "still_a_member": f"Khepri could not remove the node's old member entry, which needs a quorum. {_RETRY}",
    "not_stopped": "RabbitMQ did not stop on the node. See the node's log for the reason",
    # The errors of RabbitMQ.
    "rabbit_still_running": "RabbitMQ is running on the node again",
    "active": "Mnesia is running on the node again",
    "inconsistent_cluster": f"the node and the cluster disagree on whether the node is a member. {_RETRY}",
    "incompatible_feature_flags": (
        "the node does not support all feature flags of the cluster. Compare the versions, the plugins and the output "
        "of `rabbitmqctl list_feature_flags`"
    ),
}
_NOT_CONNECTED = {"node_unreachable", "nodedown", "noconnection", "cannot_discover_cluster", "no_running_cluster_nodes"}

log = logging.getLogger(__name__)


def parse_change_failure(result: Any, node: str) -> FailedOrUnknown | None:
    """Return why a script failed to change the cluster, or None if it succeeded.

    :param node: the node that ran the script. Its log contains the script's result.
    """
    match result:
        case "ok" | tuple(("ok", "already_member")):
            return None
        case tuple(("lost", queues)):
            return data_loss_failure(parse_queue_names(queues))
        case tuple(("behind", streams)):
            stream = parse_queue_names(streams)[0]
            return Failed(f"the other replicas of {stream} have not caught up yet, or too few of them run. {_RETRY}")
        case tuple((str() as what, count)) if what in _COUNTED:
            return Failed(_COUNTED[what].format(count))
    atoms = _extract_result_atoms(result)
    log.debug("the script on %s returned: %s", node, " ".join(atoms))
    if any("timeout" in atom for atom in atoms):
        return Unknown(f"RabbitMQ timed out, and may still make the change. The log of {node} has the details")
    known = next((_KNOWN[atom] for atom in atoms if atom in _KNOWN), None)
    if not known and _NOT_CONNECTED.intersection(atoms):
        remedy = f"Search the log of {node} for selfheal.cluster"
        return Failed("a call between the node and a member failed", Code.PEER_UNREACHABLE, remedy)
    return Failed(known or f"RabbitMQ refused the change. Search the log of {node} for selfheal.cluster to see why")


def is_already_forgotten(result: Any) -> bool:
    return "not_a_cluster_node" in _extract_result_atoms(result)


def data_loss_failure(queues: Sequence[str]) -> Failed:
    return Failed(
        f"{abbreviate_names(queues)} would be lost if the node were removed now, and policy.accept_loss does not "
        "allow that"
    )


def _extract_result_atoms(result: Any) -> list[str]:
    """Return the first few Erlang atoms in a script's result, for logging and for identifying the error.

    All other Erlang terms are left out, because they could contain user data.
    """
    found: list[str] = []
    rest: list[Any] = [result]
    while rest and len(found) < _MOST_ATOMS:
        one = rest.pop(0)
        if isinstance(one, tuple):
            rest = [*one, *rest]
        elif isinstance(one, str) and one.isprintable():
            found.append(str(one))
    return found
