# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets the real kubectl run commands in the API double's pods. A container is a directory on this machine.

The subprotocol is v5.channel.k8s.io: each message starts with its channel, and 255 closes the channel that follows.
"""

import asyncio
import json
import os
from contextlib import suppress
from pathlib import Path

from aiohttp import web

_PODS = {"name": "pods", "singularName": "pod", "namespaced": True, "kind": "Pod", "verbs": ["get", "list"]}
_DISCOVERY = {
    "/api": {"kind": "APIVersions", "versions": ["v1"]},
    "/apis": {"kind": "APIGroupList", "apiVersion": "v1", "groups": []},
    "/api/v1": {"kind": "APIResourceList", "groupVersion": "v1", "resources": [_PODS]},
}


async def serve_exec(root: Path, request: web.BaseRequest) -> web.StreamResponse | None:
    """Run a command with ``root/POD/CONTAINER`` as its home. Pass this to ``KubeDouble.serve``."""
    if request.path in _DISCOVERY:
        return web.json_response(_DISCOVERY[request.path])
    if not request.path.endswith("/exec"):
        return None
    home = root / request.path.split("/")[-2] / request.query["container"]
    home.mkdir(parents=True, exist_ok=True)
    websocket = web.WebSocketResponse(protocols=("v5.channel.k8s.io",))
    await websocket.prepare(request)
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), asyncio.subprocess.PIPE)
    environment = {"PATH": os.defpath, "HOME": str(home)}
    process = await asyncio.create_subprocess_exec(*request.query.getall("command"), cwd=home, env=environment, **pipes)

    async def feed() -> None:
        async for message in websocket:
            if message.data[0] == 0:
                process.stdin.write(message.data[1:])
            else:
                process.stdin.close()

    feeding = asyncio.ensure_future(feed())
    outputs = await asyncio.gather(process.stdout.read(), process.stderr.read())
    code = await process.wait()
    failure = {"reason": "NonZeroExitCode", "details": {"causes": [{"reason": "ExitCode", "message": str(code)}]}}
    status = {"status": "Failure", **failure} if code else {"status": "Success"}
    for channel, data in enumerate((*outputs, json.dumps(status).encode()), 1):
        await websocket.send_bytes(bytes((channel,)) + data)
    feeding.cancel()
    with suppress(asyncio.CancelledError):
        await feeding
    process.stdin.close()
    await websocket.close()
    return websocket
