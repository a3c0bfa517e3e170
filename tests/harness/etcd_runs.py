# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs ``membership`` on a cluster from :func:`~tests.harness.etcd.etcds`, and reads its result."""

from collections.abc import Callable, Sequence
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Topology
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge, inspect_cluster
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.clock import ClockReading, now
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state

from tests.harness.erlang.clusters import with_warnings
from tests.harness.etcd import Member
from tests.harness.rolling import maintain_once

AT_ONCE = {"absent_for": 0, "confirmation_interval": 0.1}
LIVE = {**AT_ONCE, "prune_live": True, "drain": True}


def heal(
    nodes: Sequence[Member], *, check: bool = False, clock: Callable[[], ClockReading] = now, **options: Any
) -> dict[str, Any]:
    """Run ``membership`` once with these nodes as the desired nodes, and return its result."""
    topology = _topology(nodes, options)
    state = open_state(topology, str(nodes[0].directory.parent / "memory"), clock=clock)
    return with_warnings(converge(topology, check, 5, state=state))


def may_stop(nodes: Sequence[Member], **options: Any) -> dict[str, Any]:
    """Run ``membership_info``, and return its ``ok_to_stop``."""
    return dict(inspect_cluster(_topology(nodes, options)).values["ok_to_stop"])


def check_stop(nodes: Sequence[Member], member: Member, **options: Any) -> dict[str, Any]:
    """Run ``maintenance`` in check mode, with the state that :func:`heal` stores."""
    request = MaintenanceRequest(member.name, True, 0, check_mode=True)
    return maintain_once(_topology(nodes, options), nodes[0].directory.parent / "memory", request)


def _topology(nodes: Sequence[Member], options: dict[str, Any]) -> Topology:
    params = {
        "topology": "kv",
        "strategy": "static",
        "config": {"nodes": [node.node for node in nodes]},
        "driver": "etcd",
        "policy": AT_ONCE,
        **options,
    }
    return parse_topology(params)


def refusals(result: dict[str, Any]) -> dict[str, str]:
    return {refused["node"]: refused["reason"] for refused in result["refused"]}


def warnings(result: dict[str, Any]) -> str:
    return "\n".join(result["warnings"])


def operations(entries: Sequence[dict[str, Any]]) -> list[str]:
    """Return the operations of a result's steps, refusals or events."""
    return [entry["operation"] for entry in entries if entry["operation"]]


def start_options(result: dict[str, Any]) -> dict[str, str]:
    """Return the start options of the one member that has been added and has not started."""
    found = [member["start"] for member in result["table"]["members"] if member["start"]]
    assert len(found) == 1, warnings(result)
    return dict(found[0])
