# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What has to work before a node of Erlang gives its view, and what to do where it does not (pure)."""

from __future__ import annotations

from typing import Any, Mapping, Sequence

from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.base import Phase
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.common.beam.options import PORT_FORWARD
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.errors import COOKIE, EPMD, HANDSHAKE, PORT
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import PortForwardError

_REACHED = "erlang.rst#what-has-to-be-reachable"
_FORWARD = Phase(PortForwardError.phase, "see why the API server forwards no port to its pod", _REACHED)
_EPMD = Phase(EPMD, "start the node, and see that this host reaches its epmd", _REACHED)
_LATER = (
    Phase(PORT, "start the node, and see that this host reaches its distribution port", _REACHED),
    Phase(
        HANDSHAKE,
        "see that the name is the node's own, and that both sides use TLS or neither does",
        "erlang.rst#names",
    ),
    Phase(COOKIE, "give the topology and the node the same cookie", "erlang.rst#the-cookie"),
    Phase("view", "see what the node itself logs", "erlang.rst#messages"),
)


def phases_of(config: Mapping[str, Any]) -> Sequence[Phase]:
    """
    :param config: the driver's.
    """
    forward = (_FORWARD,) if config["transport"] == PORT_FORWARD else ()
    return (*forward, *(() if config["port"] else (_EPMD,)), *_LATER)
