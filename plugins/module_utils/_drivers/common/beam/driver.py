# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The options and the base class of all drivers whose members are Erlang nodes."""

from __future__ import annotations

from typing import Any, Callable, Iterable, Mapping, Sequence

from ...._model.errors import OptionError
from ...._model.harm import BrokenPath
from ...._model.names import check_node_name
from ...._model.nodes import Node
from ...._model.observation import Observation
from ...._model.options import (
    Option,
    StrategyOptions,
    duration_option,
    overridden_port_warnings,
    port_option,
    positive_int_option,
)
from ...._model.readiness import ServerProcess
from ...base import Driver
from ..polling import observe_until_settled
from ..tls_config import TLS
from .members import BeamMembers
from .node_transports import PORT_FORWARD
from .paths import find_broken_paths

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


def warn_of_overridden_ports(config: Mapping[str, Any], nodes: Sequence[Node]) -> list[str]:
    """Return a warning if the driver's option ``port`` overrides the ports in a static list of nodes."""
    return overridden_port_warnings("port", config["port"], {node.name: node.known_port for node in nodes})


class BeamDriver(Driver):
    """The base class of drivers that read Erlang nodes over persistent connections.

    Each subclass implements how nodes are added and removed.
    """

    _poll = 0.1

    def __init__(self, members: BeamMembers) -> None:
        self.phases = members.phases
        self._members = members

    async def observe(self, desired: Sequence[Node], in_scope: Callable[[str], bool]) -> Observation:
        return await self._observe(desired, in_scope, retry_unreachable=True)

    async def settle(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool], done: Callable[[Observation], bool]
    ) -> Observation:
        return await observe_until_settled(
            lambda: self._observe(desired, in_scope, retry_unreachable=False), done, self._poll
        )

    async def find_broken_paths(self, pairs: Iterable[tuple[str, str]]) -> Sequence[BrokenPath]:
        return await find_broken_paths(self._members, pairs)

    async def read_process(self, member: str) -> ServerProcess:
        return await self._members.read_process(member)

    async def close(self) -> None:
        await self._members.close()

    async def _observe(
        self, desired: Sequence[Node], in_scope: Callable[[str], bool], retry_unreachable: bool
    ) -> Observation:
        return await self._members.observe(desired, in_scope, retry_unreachable)
