# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The transport that reaches Erlang nodes through Kubernetes port-forwards."""

import asyncio
import socket
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from ..._erldist.connection import NodeConnection
from ..._erldist.errors import EpmdUnreachable, NodeUnreachable
from ..._io.net import Address
from ..._io.threads import to_thread
from ..._kubernetes.pods import Pod, find_pod_by_ip, is_pod_name, pod_hints_from_node_name
from ..._kubernetes.port_forward import CREDENTIALS_TIMED_OUT, REFUSED, ApiServer, PortForward, require_websockets
from ..._model.errors import DiscoveryError, OptionError, PortForwardError, UnreachableError
from ..._model.nodes import Node
from ..._model.options import Source
from .node_transports import Transport

_LOCALHOST = "127.0.0.1"
"""The address of a port-forward's far end, inside the pod's network."""


class PortForwardTransport(Transport):
    """A transport that reaches each Erlang node through a Kubernetes port-forward to the node's pod.

    It uses the same API server as the discovery strategy ``kubernetes``.
    """

    def __init__(self, source: Source) -> None:
        require_websockets()
        self._config = source.config
        self._server: asyncio.Task[ApiServer] | None = None
        self._forwards: set[PortForward] = set()

    async def look_up_ports(self, nodes: Sequence[Node], epmd_port: int) -> None:
        """Do nothing. Port lookups cannot be combined, because each pod has its own epmd (Erlang port mapper)."""

    async def open(
        self, node: Node, *, timeout: float, cookie: str, port: int | None, **options: Any
    ) -> NodeConnection:
        deadline = asyncio.get_running_loop().time() + timeout
        opened: list[PortForward] = []
        server = await self._api_server(deadline)
        pod = await self._pod_of_node(node, server, deadline)

        async def open_forwarded_socket(_address: Address, port: int, address_deadline: float) -> socket.socket:
            forward = await self._open_port_forward(server, pod, port, address_deadline)
            opened.append(forward)
            return forward.socket

        remaining = round(deadline - asyncio.get_running_loop().time(), 1)
        try:
            connect_options = {"dial": open_forwarded_socket, "timeout": remaining, **options}
            return await NodeConnection.open(node.name, _LOCALHOST, cookie=cookie, port=port, **connect_options)
        except PortForwardError:
            raise
        except UnreachableError as error:
            raise _add_port_forward_error(error, pod, opened, port is None) from None

    def clear_cache(self) -> None:
        # Authenticate again: tokens are short-lived, especially those from credential plugins.
        if self._server and self._server.done():
            self._server = None

    async def close(self) -> None:
        ending: list[asyncio.Task[Any]] = [forward.task for forward in self._forwards]
        for forward in self._forwards:
            forward.close()
        if self._server:
            self._server.cancel()
            ending.append(self._server)
        if ending:
            await asyncio.wait(ending)

    async def _api_server(self, deadline: float) -> ApiServer:
        """Return the Kubernetes API client, which is created once per round and shared by all members."""
        if not self._server:
            self._server = asyncio.ensure_future(ApiServer.open(self._config, deadline))
            self._server.add_done_callback(_silence_task_exception)
        server = self._server
        await asyncio.wait([server], timeout=deadline - asyncio.get_running_loop().time())
        if not server.done():
            raise PortForwardError(CREDENTIALS_TIMED_OUT)
        problem = server.exception()
        if isinstance(problem, PortForwardError):
            raise PortForwardError(problem.reason)
        return server.result()

    async def _open_port_forward(self, server: ApiServer, pod: Pod, port: int, deadline: float) -> PortForward:
        forward = await PortForward.open(server, pod, port, deadline)
        self._forwards.add(forward)
        forward.task.add_done_callback(lambda _task: self._forwards.discard(forward))
        return forward

    async def _pod_of_node(self, node: Node, server: ApiServer, deadline: float) -> Pod:
        if not node.attributes:
            return await self._find_undesired_member_pod(node.name, server, deadline)
        pod_name, namespace = node.attributes.get("pod_name"), node.attributes.get("namespace")
        if not is_pod_name(pod_name) or not is_pod_name(namespace):
            raise PortForwardError("discovery did not report the node's pod, so a port-forward is not possible")
        return Pod(str(namespace), str(pod_name))

    async def _find_undesired_member_pod(self, name: str, server: ApiServer, deadline: float) -> Pod:
        """Find the pod of an undesired member from the member's node name.

        The name is untrusted input, because it comes from another member's peer list.
        """
        trace = pod_hints_from_node_name(name.partition("@")[2], self._config["mode"], self._config["cluster_domain"])
        namespaces = trace.candidate_namespaces(server.connection.namespaces(self._config)) if trace else []
        if not trace or not namespaces:
            raise PortForwardError(
                "the node's pod is unknown: discovery does not list the node, and its name does not contain the "
                "address of a pod"
            )
        if trace.pod_name:
            return Pod(namespaces[0], trace.pod_name)
        ip, remaining = str(trace.ip), deadline - asyncio.get_running_loop().time()
        search = to_thread(lambda: find_pod_by_ip(server.connection, ip, namespaces, remaining))
        try:
            pod = await asyncio.wait_for(search, remaining)
        except TimeoutError:
            raise PortForwardError("discovery does not list the node, and the search for its pod timed out") from None
        except (DiscoveryError, OptionError) as error:
            raise PortForwardError(
                f"discovery does not list the node, and the search for its pod failed: {error}"
            ) from None
        if not pod:
            raise PortForwardError(
                f"discovery does not list the node, and no pod in {_format_namespaces(namespaces)} has its address",
                is_down=True,
            )
        return pod


def _silence_task_exception(server: asyncio.Task[ApiServer]) -> None:
    """Mark a task's exception as retrieved, so that asyncio does not log it when all waiters have been cancelled."""
    if not server.cancelled():
        server.exception()


def _format_namespaces(namespaces: list[str]) -> str:
    return "namespace " + " or ".join(map(repr, namespaces))


def _add_port_forward_error(
    error: UnreachableError, pod: Pod, forwards: list[PortForward], has_epmd: bool
) -> UnreachableError:
    """Extend a connection error with the error that Kubernetes reported for the port-forward, if any."""
    problem = next((forward.problem for forward in forwards if forward.problem), None)
    if not problem:
        evidence = tuple(f"{one} of {pod}" for one in error.finding.evidence)
        error.finding = replace(error.finding, evidence=evidence)
        return error
    is_epmd = has_epmd and len(forwards) == 1
    template = "stages.port_closed" if problem == REFUSED else "erlang.forward_failed"
    where, kind = f"{_LOCALHOST}:{forwards[-1].port} of {pod}", EpmdUnreachable if is_epmd else NodeUnreachable
    return kind.at(where, template, error=problem, service="epmd" if is_epmd else "")
