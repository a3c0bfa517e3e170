# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options and capabilities of the driver ``redis_cluster``."""

from collections.abc import Mapping, Sequence
from typing import Any

from ..._model.addresses import normalize_host
from ..._model.errors import OptionError
from ..._model.nodes import Node, node_host
from ..._model.options import DriverOptions, Option, duration_option, port_option, positive_int_option
from ..common.tls_config import TLS
from .display import COLUMNS, METRICS, build_display
from .operations import RedisOperation
from .shards import FEWEST_PRIMARIES

DEFAULT_PORT = 6379
MIGRATE_TIMEOUT = 60.0
"""Seconds for which MIGRATE of a large key waits for the receiver, as in redis-cli."""
_MOST_REPLICAS = 100


def node_client_port(node: Node, config: Mapping[str, Any]) -> int:
    """Return a node's client port: the port from discovery, or else ``driver_config.port``, or else 6379.

    A discovered port that is marked as only a guess (``port_is_hint``) is ignored.
    """
    return int(node.known_port or config["port"] or DEFAULT_PORT)


def check_nodes(config: Mapping[str, Any], nodes: Sequence[Node]) -> None:
    """Check the nodes of a static list against ``driver_config``.

    :raises OptionError: a node is given as a URL or with peer settings, or two entries have the same host and port.
    """
    seen: dict[tuple[str, int], Node] = {}
    for index, node in enumerate(nodes):
        option = f"config.nodes[{index}]"
        if node.scheme:
            raise OptionError(
                option, "the node is given as an HTTP URL: write host:port, and set driver_config.tls for TLS"
            )
        if node.peer_port or node.peer_address:
            raise OptionError(
                option, "remove peer_port and peer_address: the driver reads the cluster bus address from Redis"
            )
        first = seen.setdefault((normalize_host(node_host(node)), node_client_port(node, config)), node)
        if first is not node:
            raise OptionError(option, f"{node.name!r} has the address and port of {first.name!r}: list each node once")


def _check_replica_count(option: str, value: int) -> None:
    if not 0 <= value <= _MOST_REPLICAS:
        raise OptionError(option, f"{value!r} is not between 0 and {_MOST_REPLICAS}")


OPTIONS = DriverOptions(
    {
        "accept_eviction": Option("bool", default=False),
        "create": Option("bool", default=False),
        "min_primaries": positive_int_option(FEWEST_PRIMARIES),
        "password": Option(no_log=True),
        "port": port_option(),
        "rebalance": Option("bool", default=False),
        "replicas": Option("int", check=_check_replica_count),
        "timeout": duration_option(5.0),
        "tls": TLS,
        "username": Option(),
    },
    step_timeout=2 * MIGRATE_TIMEOUT,
    policy=("accept_loss", "allow_new_cluster", "drain", "min_tolerance"),
    keeps_table=True,
    check_nodes=check_nodes,
    operations=tuple(RedisOperation),
    columns=COLUMNS,
    metrics=METRICS,
    display=build_display,
)
