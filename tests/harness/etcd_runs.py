# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""One run of ``membership`` on a cluster of :func:`~tests.harness.etcd.etcds`."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import topology_of
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge
from ansible_collections.selfheal.cluster.plugins.module_utils._state.clock import Moment, now
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import Backend, open_state

from tests.harness.erlang.clusters import with_warnings
from tests.harness.etcd import Member

AT_ONCE = {"absent_for": 0, "confirmation_interval": 0.1}


def heal(
    nodes: Sequence[Member], *, check: bool = False, clock: Callable[[], Moment] = now, **options: Any
) -> dict[str, Any]:
    """The result of one ``membership`` run that wants exactly these nodes."""
    params = {
        "topology": "kv",
        "strategy": "static",
        "config": {"nodes": [node.node for node in nodes]},
        "driver": "etcd",
        "policy": AT_ONCE,
        **options,
    }
    topology = topology_of(params)
    memory = open_state(topology, str(nodes[0].directory.parent / "memory"), backend=Backend(clock=clock))
    return with_warnings(converge(topology, check, 5, state=memory))


def refusals(result: dict[str, Any]) -> dict[str, str]:
    return {refused["node"]: refused["reason"] for refused in result["refused"]}
