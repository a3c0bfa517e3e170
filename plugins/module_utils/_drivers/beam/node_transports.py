# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The transport that reaches Erlang nodes directly."""

import asyncio
from collections.abc import Sequence
from typing import Any

from ..._erldist import epmd
from ..._erldist.connection import NodeConnection
from ..._model.errors import UnreachableError
from ..._model.nodes import ADDRESSES, Node

_LOOKUP_TIMEOUT = 1.0
"""Seconds to wait for a combined port lookup in epmd. After a timeout, each node's port is looked up separately."""
_MAX_ADDRESSES = 16


class Transport:
    """The default transport, which connects to Erlang nodes directly. Subclasses reach the nodes in other ways."""

    def __init__(self) -> None:
        self._ports: dict[str, int] = {}

    async def look_up_ports(self, nodes: Sequence[Node], epmd_port: int) -> None:
        """Look up the ports of nodes that share an epmd (the Erlang port mapper), with one query for each epmd.

        Errors are left to :meth:`open`, which looks up any port that is still missing. Each port is used for only one
        connection, because a node gets a new port when it restarts.
        """
        by_host: dict[str, list[Node]] = {}
        for node in nodes:
            by_host.setdefault(node.address or _host_of_node(node), []).append(node)
        shared = [host for host, on_host in by_host.items() if len(on_host) > 1]
        ports_per_host = await asyncio.gather(*(_query_epmd_ports(host, epmd_port) for host in shared))
        self._ports = {
            node.name: ports[_short_name(node)]
            for host, ports in zip(shared, ports_per_host, strict=True)
            for node in by_host[host]
            if _short_name(node) in ports
        }

    async def open(
        self, node: Node, *, timeout: float, cookie: str, port: int | None, **options: Any
    ) -> NodeConnection:
        """Connect to a node.

        :param options: the other parameters of :meth:`NodeConnection.open`.
        :raises UnreachableError: the node cannot be reached.
        """
        port = port or self._ports.pop(node.name, None)
        return await NodeConnection.open(
            node.name, node.address, others=_all_addresses(node), timeout=timeout, cookie=cookie, port=port, **options
        )

    def clear_cache(self) -> None:
        """Discard cached data that may have expired, such as credentials. The default transport caches nothing."""

    async def close(self) -> None:
        """Release the transport's resources after all connections are closed."""


async def _query_epmd_ports(host: str, epmd_port: int) -> dict[str, int]:
    try:
        return dict(await epmd.list_registered_nodes(host, epmd_port, _LOOKUP_TIMEOUT))
    except UnreachableError:
        return {}


def _all_addresses(node: Node) -> list[str]:
    """Return all addresses that discovery found for a node."""
    listed = node.attributes.get(ADDRESSES)
    if not isinstance(listed, (list, tuple)):
        return []
    return [address for address in listed[:_MAX_ADDRESSES] if isinstance(address, str)]


def _short_name(node: Node) -> str:
    return node.name.partition("@")[0]


def _host_of_node(node: Node) -> str:
    return node.name.partition("@")[2]
