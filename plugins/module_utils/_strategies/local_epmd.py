# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Strategy ``local_epmd``: every node that is registered with the epmd of this machine."""

import asyncio
import socket
from collections.abc import Iterable, Mapping
from typing import Any

from .._erldist import epmd
from .._model.endpoints import parse_port
from .._model.errors import DiscoveryError, OptionError, UnreachableError
from .._model.names import check_node_name
from .._model.nodes import Discovery, Node

_ADDRESS = "127.0.0.1"


def discover(config: Mapping[str, Any], attempt: int) -> Discovery:
    """List the nodes in the local epmd.

    :raises OptionError: ``node_host`` cannot be the host part of a node name.
    :raises DiscoveryError: epmd is not running, or another service listens on its port.
    """
    # The default is the short host name, as with erl -sname.
    host = config["node_host"] or socket.gethostname().partition(".")[0]
    check_node_name("config.node_host", f"name@{host}")
    try:
        registered = asyncio.run(epmd.list_registered_nodes(_ADDRESS, config["epmd_port"], config["timeout"]))
    except UnreachableError as error:
        raise DiscoveryError(
            f"{error}: check that an Erlang node runs on this machine and that config.epmd_port is correct"
        ) from error
    nodes, left_out = nodes_from_epmd_entries(host, _ADDRESS, registered)
    return Discovery.partial(nodes, left_out) if left_out else Discovery.complete(nodes)


def nodes_from_epmd_entries(
    host: str, address: str, registered: Iterable[tuple[str, int]]
) -> tuple[list[Node], list[str]]:
    """Turn the entries of one epmd into nodes.

    :param host: the part after the ``@`` of each name.
    :param address: the address of the epmd, which is also the address of its nodes.
    :param registered: each name without its host, and the distribution port.
    :returns: the nodes sorted by name, and a reason for each name that is invalid or registered twice.
    """
    nodes: list[Node] = []
    left_out: list[str] = []
    ports: dict[str, list[int]] = {}
    for base, dist_port in sorted(registered):
        ports.setdefault(base, []).append(dist_port)
    for base, dist_ports in ports.items():
        try:
            name = check_node_name("epmd", f"{base}@{host}")
        except OptionError as error:
            left_out.append(f"epmd: {error.problem}")
            continue
        if len(dist_ports) > 1:
            left_out.append(f"epmd: {len(dist_ports)} nodes share the name {base!r}, so they would count as one node")
        # A restart changes the port, so drivers still query epmd first.
        nodes.append(
            Node(name, address, attributes={"port": dist_ports[0]}, port=parse_port(dist_ports[0]), port_is_hint=True)
        )
    return nodes, left_out
