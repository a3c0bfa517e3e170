# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options that all drivers for Erlang nodes share."""

from collections.abc import Mapping, Sequence
from typing import Any

from ..._model.errors import OptionError
from ..._model.names import check_node_name
from ..._model.nodes import Node
from ..._model.options import (
    Option,
    StrategyOptions,
    duration_option,
    port_option,
    positive_int_option,
    refuse_overridden_ports,
)
from ..common.tls_config import TLS

PORT_FORWARD = "port_forward"

BEAM_OPTIONS: Mapping[str, Option] = {
    "cookie": Option(no_log=True),
    "cookie_file": Option("path"),
    "epmd_port": port_option(4369),
    "node_name": Option(check=check_node_name),
    "parallel": positive_int_option(64),
    "port": port_option(),
    "timeout": duration_option(5.0),
    "tls": TLS,
    "transport": Option(default="direct", choices=("direct", PORT_FORWARD)),
}


def check_transport_fits_strategy(config: Mapping[str, Any], strategy: str, options: StrategyOptions) -> None:
    """Check that the configured transport can be used with the discovery strategy.

    :raises OptionError: ``port_forward`` is used with a strategy other than ``kubernetes``.
    """
    if config["transport"] == PORT_FORWARD and not options.uses_kubernetes_api:
        raise OptionError(
            "driver_config.transport",
            "'port_forward' needs the API server of strategy 'kubernetes', but the strategy is "
            f"{strategy!r}: use strategy 'kubernetes', or transport 'direct'",
        )


def check_node_ports(config: Mapping[str, Any], nodes: Sequence[Node]) -> None:
    """Raise :class:`OptionError` if the driver's option ``port`` overrides the ports in a static list of nodes."""
    refuse_overridden_ports("port", config["port"], {node.name: node.known_port for node in nodes})
