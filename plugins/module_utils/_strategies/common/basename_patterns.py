# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the node names that match a ``node_basename`` pattern such as ``shop-*``, through the epmd of each host."""

import asyncio
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from fnmatch import fnmatchcase
from typing import Any

from ..._erldist import epmd
from ..._model.errors import UnreachableError
from ..._model.findings import Code, Finding
from ..._model.names import is_basename
from ..._model.nodes import Discovery, Node

_PLACEHOLDER = "basename-from-epmd"
"""The basename that a strategy gives its nodes until the real ones are known."""
_MAX_CONCURRENT = 256
_MAX_TIMEOUT = 5.0

type EpmdAnswer = Sequence[tuple[str, int]] | str
"""The node names and distribution ports that one epmd lists, or the reason why the query failed."""


class UnresolvedHost(str):
    """The reason why a query failed, if the host's name does not resolve."""


def discover_with_pattern(config: Mapping[str, Any], discover: Callable[[Mapping[str, Any]], Discovery]) -> Discovery:
    """Discover the hosts, and then query each host's epmd for the nodes whose names match ``node_basename``.

    A host without a matching node makes the discovery partial, because a member may be running there under an unknown
    name.
    """
    pattern = config["node_basename"]
    found = discover({**config, "node_basename": _PLACEHOLDER})
    unlisted = [Node(name) for name in sorted(found.still_running)]
    hosts = list(dict.fromkeys(_node_host(node) for node in (*found.nodes, *unlisted) if _has_placeholder_name(node)))
    timeout = min(config.get("timeout", _MAX_TIMEOUT), _MAX_TIMEOUT)
    answers = dict(zip(hosts, asyncio.run(query_epmds(hosts, config["epmd_port"], timeout)), strict=True))
    nodes, problems = _resolve_node_names(found.nodes, pattern, answers)
    still_running, more_problems = _resolve_node_names(unlisted, pattern, answers)
    return found.derive(
        nodes,
        (*problems, *more_problems),
        reword=lambda one: replace(one, cause=one.cause.replace(_PLACEHOLDER, pattern)),
        still_running=frozenset(node.name for node in still_running),
        notes=tuple(note.replace(_PLACEHOLDER, pattern) for note in found.notes),
    )


async def query_epmds(hosts: Sequence[str], epmd_port: int, timeout: float) -> list[EpmdAnswer]:
    """Query the epmd of each host concurrently. The timeout applies to each host."""
    slots = asyncio.Semaphore(_MAX_CONCURRENT)

    async def query_one_epmd(host: str) -> EpmdAnswer:
        async with slots:
            try:
                return await epmd.list_registered_nodes(host, epmd_port, timeout)
            except UnreachableError as error:
                return UnresolvedHost(error) if error.finding.code == Code.NAME_NOT_RESOLVED else str(error)

    return await asyncio.gather(*map(query_one_epmd, hosts))


def _resolve_node_names(
    nodes: Sequence[Node], pattern: str, answers: Mapping[str, EpmdAnswer]
) -> tuple[list[Node], list[Finding]]:
    """Replace each node's placeholder name with the names on its host's epmd that match ``pattern``.

    :returns: the named nodes, and a finding for each node whose name was not found.
    """
    named: list[Node] = []
    problems: list[Finding] = []
    for node in nodes:
        if not _has_placeholder_name(node):
            named.append(node)
            continue
        host, answer = node.name.partition("@")[2], answers[_node_host(node)]
        if isinstance(answer, str):
            cause, remedy = "epmd cannot be queried for the node's name", "Check the host and config.epmd_port"
            problems.append(Finding(cause, Code.DISCOVERY_PARTIAL, remedy, (f"{pattern}@{host} ({answer})",)))
            continue
        matching = [
            base
            for base, port in sorted(answer)
            if fnmatchcase(base, pattern) and is_basename(base) and node.known_port in (None, port)
        ]
        if not matching:
            on_port = f" on port {node.known_port}" if node.known_port else ""
            evidence = f"{pattern}@{host}{on_port} ({epmd.describe_names(answer)})"
            remedy = "Start the node, or correct config.node_basename"
            problems.append(Finding("no node matches the pattern", Code.DISCOVERY_PARTIAL, remedy, (evidence,)))
        named += [node._replace(name=f"{base}@{host}") for base in matching]
    return named, problems


def _has_placeholder_name(node: Node) -> bool:
    return node.name.startswith(f"{_PLACEHOLDER}@")


def _node_host(node: Node) -> str:
    return node.address or node.name.partition("@")[2]
