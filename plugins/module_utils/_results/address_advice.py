# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds the advice on unreachable nodes that depends on their source, or on whether the other nodes respond."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from .._model.findings import Code
from .._model.nodes import ADDRESS_CANDIDATES, CLUSTER_IP_OF, EXTRA_SOURCE, Node
from .._model.observation import Observation

_NOT_AT_THIS_ADDRESS = (
    *(Code.UNREACHABLE, Code.NAME_NOT_RESOLVED, Code.NO_ROUTE),
    *(Code.CONNECT_TIMEOUT, Code.PORT_CLOSED, Code.NOT_RUNNING),
)
_NO_DIRECT_ACCESS = "the nodes run, but this host cannot reach the ports of pods"


def with_address_advice(observation: Observation, nodes: Sequence[Node]) -> Observation:
    return _blame_cluster_ips(_suggest_address_variable(_blame_odd_nodes(observation, nodes), nodes), nodes)


def with_port_forward_advice(observation: Observation, is_in_pod: bool) -> Observation:
    """Suggest the transport ``port_forward`` if no pod has responded directly.

    :param is_in_pod: whether the run is in a pod, where a closed port shows only that the node is down.
    """
    if observation.peer_lists:
        return observation
    obstacle = "a NetworkPolicy or another network keeps this pod from the nodes" if is_in_pod else _NO_DIRECT_ACCESS
    advice = f"If {obstacle}, set driver_config.transport: port_forward"
    advised = {
        name: replace(why, remedy=". ".join(filter(None, (why.remedy, advice))))
        for name, why in observation.unreachable.items()
        if why.code in _NOT_AT_THIS_ADDRESS and why.code != Code.NOT_RUNNING and not (is_in_pod and why.is_down)
    }
    return replace(observation, unreachable={**observation.unreachable, **advised})


def _blame_odd_nodes(observation: Observation, nodes: Sequence[Node]) -> Observation:
    """Advise no change to options that work for other nodes, which would only move the fault to those nodes."""
    working = {node.attributes.get(EXTRA_SOURCE) for node in nodes if node.name in observation.peer_lists}
    blamed = {
        node.name: why.with_facts(**why.facts_if_odd)
        for node in nodes
        if (why := observation.unreachable.get(node.name))
        and why.facts_if_odd
        and node.attributes.get(EXTRA_SOURCE) in working
    }
    return replace(observation, unreachable={**observation.unreachable, **blamed}) if blamed else observation


def _blame_cluster_ips(observation: Observation, nodes: Sequence[Node]) -> Observation:
    blamed = {
        node.name: replace(why, template="stages.cluster_ip", remedy="").with_facts(
            name=str(node.attributes[CLUSTER_IP_OF])
        )
        for node in nodes
        if CLUSTER_IP_OF in node.attributes
        and (why := observation.unreachable.get(node.name))
        and why.code in (*_NOT_AT_THIS_ADDRESS, Code.WRONG_IDENTITY)
    }
    return replace(observation, unreachable={**observation.unreachable, **blamed}) if blamed else observation


def _suggest_address_variable(observation: Observation, nodes: Sequence[Node]) -> Observation:
    """Add the advice to set ``address_variable`` to each unreachable node whose host has a second address.

    Add nothing if any host with a second address has responded at its default address, which is then correct.
    """
    candidates = {node.name: node.attributes.get(ADDRESS_CANDIDATES) for node in nodes}
    variables = {name: next(iter(found)) for name, found in candidates.items() if found and isinstance(found, Mapping)}
    unreachable = dict(observation.unreachable)
    if not variables or any(name not in unreachable for name in variables):
        return observation
    for name, variable in variables.items():
        why = unreachable[name]
        if why.code in _NOT_AT_THIS_ADDRESS:
            advice = f"If the cluster uses the host variable {variable}, set config.address_variable: {variable}"
            unreachable[name] = replace(why, remedy=". ".join(filter(None, (why.remedy, advice))))
    return replace(observation, unreachable=unreachable)
