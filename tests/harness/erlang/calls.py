# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes a single call over a connection of the distribution client."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.calls import RemoteCall
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.connection import NodeConnection
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.errors import BadRpc


async def rpc(connection: NodeConnection, module: str, function: str, args: Sequence[Any], timeout: float) -> Any:
    """Return the value of ``module:function(args...)``, or raise its BadRpc."""
    (answer,) = await connection.call_all([RemoteCall(module, function, args)], timeout)
    if isinstance(answer, BadRpc):
        raise answer
    return answer
