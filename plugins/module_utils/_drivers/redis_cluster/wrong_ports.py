# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explains a failed query of a Redis node that went to its cluster bus port, or to a server of another system."""

from collections.abc import Iterable
from dataclasses import replace

from ..._model.addresses import normalize_host
from ..._model.endpoints import Endpoint
from ..._model.findings import Code
from ..._model.observation import Unreachable
from .connection import NodeConnection
from .replies import NodeReport

_LIKE_A_BUS_PORT = (Code.CONNECTION_LOST, Code.TLS_FAILED)
"""A bus port closes the connection of a client, and may differ from the client port in its use of TLS."""
_CHECK_PORT = "Check the node's address and port in the source, and driver_config.port"


def explain_wrong_port(why: Unreachable, failed: NodeConnection, reports: Iterable[NodeReport]) -> Unreachable:
    """Name a bus port that a responding node lists. If none responds, the connection's own message suggests it."""
    if why.code == Code.WRONG_PROTOCOL and not why.remedy:
        return replace(why, cause="the server on this port is not Redis", remedy=_CHECK_PORT)
    hosts = {normalize_host(one) for one in (failed.host, failed.peer_ip) if one}
    lines = (line for report in reports for line in report.lines.values() if line.bus_port == failed.port)
    line = next((one for one in lines if hosts & {normalize_host(one.ip), normalize_host(one.hostname)}), None)
    if line and line.port and why.code in _LIKE_A_BUS_PORT:
        return replace(
            why,
            code=Code.WRONG_PORT,
            evidence=(f"{failed} is the cluster bus port of {Endpoint(failed.host, line.port).host_and_port}",),
            cause="the run queried the bus port instead of the client port",
            remedy="Give the node's client port in the source, or set driver_config.port",
        )
    remedy = ". ".join(filter(None, (why.remedy, "The port may also belong to another program", _CHECK_PORT)))
    return replace(why, remedy=remedy) if why.code == Code.CONNECTION_LOST else why
