# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Digests of the options that decide whether stored state still describes a topology."""

import hashlib
import json
import os
from collections.abc import Collection, Sequence
from dataclasses import replace
from typing import Any

from ..._model.options import Source, Topology
from ..._strategies.registry import get_capabilities, get_declared_options

_ACCESS_OPTIONS = ("host", "context")
"""The options of a source that can differ between two controllers of the same cluster."""


def hash_topology(topology: Topology, source: int = 0) -> str:
    """Return a digest of the topology's name, one source, driver and scope. It is part of a directory's name.

    The other sources are left out, so that adding one keeps the lock, a pause and the rest of the state.

    :param source: the source's position among the topology's sources.
    """
    return _hash(topology, source, (), ())


def hash_topology_on_any_controller(topology: Topology) -> str:
    """Return a digest that covers all sources, but does not depend on how a controller reaches them."""
    return _hash(topology, 0, topology.source.extra, _ACCESS_OPTIONS)


def hash_topology_without_scope(topology: Topology) -> str:
    """Return what ``hash_topology_on_any_controller`` returned before the topology had any scope."""
    policy = replace(topology.policy, written_scopes=((),))
    return hash_topology_on_any_controller(replace(topology, policy=policy))


def hash_sources(topology: Topology, with_kubeconfig: bool = True, with_access: bool = True) -> str:
    """Return a digest of where the topology's nodes come from, whatever its name, driver and scope."""
    identity: list[Any] = []
    for one, options in zip(topology.source.parts, get_capabilities(topology.source), strict=False):
        left_out = _ACCESS_OPTIONS if options.uses_kubernetes_api and not with_access else ()
        identity += [one.strategy, *(one.config.get(name) for name in options.source if name not in left_out)]
        if options.uses_kubernetes_api and with_kubeconfig:
            identity.append(one.config.get("kubeconfig") or os.environ.get("KUBECONFIG"))
    return hashlib.sha256(json.dumps(identity).encode()).hexdigest()[:16]


def _hash(topology: Topology, main: int, extra: Sequence[Source], without: Collection[str]) -> str:
    def identify(source: Source) -> list[Any]:
        options = get_declared_options(source.strategy).source
        return [source.strategy, {name: source.config.get(name) for name in options if name not in without}]

    scope = topology.policy.written_scopes[main]
    identity = [topology.name, *identify(topology.source.parts[main]), topology.driver, scope, *map(identify, extra)]
    return hashlib.sha256(json.dumps(identity, sort_keys=True).encode()).hexdigest()[:16]
