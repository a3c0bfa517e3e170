# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explains a failed query of a Redis node that went to its cluster bus port, or to a server of another system."""

from __future__ import annotations

import contextlib
from dataclasses import replace
from typing import Iterable, Optional

from ..._model.addresses import normalize_host
from ..._model.endpoints import Endpoint
from ..._model.errors import UnreachableError
from ..._model.findings import Code
from ..._model.observation import Unreachable
from .connection import BUS_OFFSET, CommandRefusedError, ConnectionSettings, NodeConnection
from .replies import NodeReport, parse_own_node_line

_SECONDS = 1.0
_LIKE_A_BUS_PORT = (Code.CONNECTION_LOST, Code.TLS_FAILED)
"""A bus port closes the connection of a client, and may differ from the client port in its use of TLS."""
_CHECK_PORT = "Check the node's address and port in the source, and driver_config.port"


class WrongPorts:
    """Finds the client port that belongs to a bus port. Each port is tested once until :meth:`clear` is called."""

    def __init__(self, access: ConnectionSettings) -> None:
        # The source does not list the port that is tested, so that port must not get the password.
        self._access = ConnectionSettings(min(access.timeout, _SECONDS), access.tls)
        self._tested: dict[tuple[str, int], Optional[bool]] = {}

    def clear(self) -> None:
        self._tested.clear()

    async def explain(self, why: Unreachable, failed: NodeConnection, reports: Iterable[NodeReport]) -> Unreachable:
        if why.code == Code.WRONG_PROTOCOL and not why.remedy:
            return replace(why, cause="the server on this port is not Redis", remedy=_CHECK_PORT)
        if why.code not in _LIKE_A_BUS_PORT:
            return why
        client_port, is_certain = _find_listed_client_port(failed, reports), True
        if not client_port and failed.port > BUS_OFFSET:
            place = failed.host, failed.port
            if place not in self._tested:
                self._tested[place] = await self._is_bus_port(*place)
            is_certain = bool(self._tested[place])
            client_port = None if self._tested[place] is False else failed.port - BUS_OFFSET
        if not client_port:
            guess = f"The port may also belong to another program. {_CHECK_PORT}"
            is_closed = why.code == Code.CONNECTION_LOST
            return replace(why, remedy=". ".join(filter(None, (why.remedy, guess)))) if is_closed else why
        client = Endpoint(failed.host, client_port).host_and_port
        if not is_certain:
            guess = f"A Redis server answers at {client}, so {failed.port} is probably its cluster bus port"
            return replace(why, remedy=". ".join(filter(None, (guess, why.remedy))))
        return replace(
            why,
            code=Code.WRONG_PORT,
            evidence=(f"{failed} is the cluster bus port of {client}",),
            cause="the run queried the bus port instead of the client port",
            remedy="Give the node's client port in the source, or set driver_config.port",
        )

    async def _is_bus_port(self, host: str, port: int) -> Optional[bool]:
        """Query the usual client port for its bus port. Return None if the server there demands a login."""
        with contextlib.closing(NodeConnection(host, port - BUS_OFFSET, self._access)) as connection:
            try:
                await connection.open()
                return parse_own_node_line(await connection.call("CLUSTER", "NODES")).bus_port == port
            except CommandRefusedError as error:
                return None if error.code in ("NOAUTH", "NOPERM") else False
            except (UnreachableError, ValueError):
                return False


def _find_listed_client_port(failed: NodeConnection, reports: Iterable[NodeReport]) -> Optional[int]:
    hosts = {normalize_host(one) for one in (failed.host, failed.peer_ip) if one}
    lines = (line for report in reports for line in report.lines.values() if line.bus_port == failed.port)
    return next((line.port for line in lines if hosts & {normalize_host(line.ip), normalize_host(line.hostname)}), None)
