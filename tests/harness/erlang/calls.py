# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Opens a connection of the distribution client, and makes a single call over it."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.calls import RemoteCall
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.connection import NodeConnection
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.errors import BadRpc

from tests.harness.erlang.beam import COOKIE, Beam


async def rpc(connection: NodeConnection, module: str, function: str, args: Sequence[Any], timeout: float) -> Any:
    """Return the value of ``module:function(args...)``, or raise its BadRpc."""
    (answer,) = await connection.call_all([RemoteCall(module, function, args)], timeout)
    if isinstance(answer, BadRpc):
        raise answer
    return answer


def connect(node: Beam, **options: Any) -> Awaitable[NodeConnection]:
    return NodeConnection.open(node.name, **{"cookie": COOKIE, "port": node.port, "timeout": 20, **options})


def with_connection(node: Beam, work: Callable[[NodeConnection], Awaitable[Any]], **options: Any) -> Any:
    async def run() -> Any:
        connection = await connect(node, **options)
        try:
            return await work(connection)
        finally:
            connection.close()

    return asyncio.run(run())
