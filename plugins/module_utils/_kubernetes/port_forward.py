# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Forwards a port of a pod to a socket, through the API server.

A port-forward is a WebSocket of the subprotocol v4.channel.k8s.io, which the API server passes on to the kubelet. The
protocol is in ``k8s.io/kubelet/pkg/cri/streaming/portforward/websocket.go``: each message starts with the number of its
channel, 0 for data and 1 for errors. The first message on each channel is the port, two bytes little endian, which does
not yet mean that anything listens there.

``kubernetes.stream.portforward`` is not used: it opens without a timeout, cannot be interrupted, waits with select(),
which fails beyond 1,024 files, and buffers unread data without a limit.
"""

import asyncio
import contextlib
import functools
import logging
import socket
import ssl
import traceback
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

lazy from websockets.asyncio.client import ClientConnection, connect
lazy from websockets.exceptions import ConnectionClosed, InvalidHandshake, InvalidProxy, InvalidStatus
lazy from websockets.typing import Subprotocol

from .._io.net import Address, open_tcp_socket, resolve_host, split_deadline_among_addresses
from .._io.text import truncate_to_one_line
from .._io.threads import to_thread
from .._model.errors import ClusterError, MissingLibraryError, PortForwardError
from .auth import ApiConnection, build_api_connection
from .credential_plugin import evict_tokens
from .diagnostics import http_error_advice, is_pod_not_found, status_message, tls_advice
from .names import USER_AGENT
from .pods import Pod

CLOSE_TIMEOUT = 1.0
"""Seconds for the peer's closing handshake of a WebSocket."""
CREDENTIALS_TIMED_OUT = "timed out getting the credentials and the address of the API server"
_MAX_MESSAGE = 1 << 20

# The websockets library logs the headers, and one of them is the token. This logger discards everything.
_silent_logger = logging.getLogger(f"{__name__}.websocket")
_silent_logger.propagate = False
_silent_logger.setLevel(logging.CRITICAL + 1)


def require_websockets() -> None:
    """Raise MissingLibraryError unless websockets 15 or newer is installed."""
    try:
        from websockets.asyncio import client
        from websockets.exceptions import ProxyError  # new in 15, like the other features used here
    except ImportError:
        raise MissingLibraryError("websockets>=15", traceback.format_exc()) from None
    del client, ProxyError


@dataclass(frozen=True)
class ApiServer:
    """The connection settings for an API server, shared by any number of port-forwards.

    ``addresses``: the server's resolved IP addresses; empty if a proxy is used.
    """

    connection: ApiConnection
    proxy: str | None
    addresses: Sequence[Address]

    @classmethod
    async def open(cls, config: Mapping[str, Any], deadline: float) -> ApiServer:
        """Load the credentials and resolve the API server's address.

        :param config: the options of strategy ``kubernetes``.
        :param deadline: a time on the event loop's clock.
        :raises PortForwardError: there are no credentials, or the API server's name has no address.
        """
        connecting = to_thread(lambda: build_api_connection(config))
        try:
            connection = await asyncio.wait_for(connecting, _time_left(deadline))
        except TimeoutError:
            raise PortForwardError(CREDENTIALS_TIMED_OUT) from None
        except ClusterError as error:
            raise PortForwardError(str(error)) from None
        proxy = _proxy_url(connection)
        host = urlsplit(connection.host).hostname or ""
        try:
            return cls(connection, proxy, [] if proxy else await resolve_host(host, deadline, PortForwardError))
        except PortForwardError as error:
            raise PortForwardError(f"the API server is unreachable: {error.finding.cause}; check config.host") from None

    async def open_websocket(self, pod: Pod, port: int, deadline: float) -> ClientConnection:
        """Open the WebSocket that forwards one port of a pod. Nothing is read from it yet.

        :param deadline: a time on the event loop's clock.
        :raises PortForwardError: the API server is unreachable, or rejects the port-forward.
        """
        host, is_gone = self.connection.host, False
        try:
            return await asyncio.wait_for(self._connect_websocket(pod, port, deadline), _time_left(deadline))
        except TimeoutError:
            problem = f"{host} did not respond in time"
        except InvalidStatus as error:
            if error.response.status_code == 401:
                evict_tokens(self.connection.secrets)
            problem = self._describe_http_error(pod, error.response)
            is_gone = is_pod_not_found(bytes(error.response.body or b""), pod.name)
        except ssl.SSLError as error:
            problem = f"TLS with {host} failed: {error}; {tls_advice(self.connection, error)}"
        except OSError as error:
            way = "the proxy" if self.proxy else host
            problem = f"{way} is unreachable: {error.strerror or type(error).__name__}; check config.host"
        except InvalidHandshake as error:
            problem = (
                f"{host} rejected the WebSocket handshake ({truncate_to_one_line(str(error))}); check that it is the "
                f"API server and not a proxy"
            )
        except ImportError:
            problem = "a SOCKS proxy requires the Python library python-socks[asyncio], which is missing"
        except InvalidProxy:
            problem = "the proxy set in the kubeconfig or the environment cannot be used for WebSockets"
        raise PortForwardError(evidence=f"port-forward to {pod}: {problem}", is_down=is_gone)

    async def _connect_websocket(self, pod: Pod, port: int, deadline: float) -> ClientConnection:
        path = f"/api/v1/namespaces/{pod.namespace}/pods/{pod.name}/portforward?ports={port}"
        options: dict[str, Any] = (
            {"proxy": self.proxy} if self.proxy else {"sock": await self._connect_socket(deadline)}
        )
        if self.connection.tls:
            options["ssl"] = self.connection.tls
            if self.connection.configuration.tls_server_name:
                options["server_hostname"] = self.connection.configuration.tls_server_name
        headers = self.connection.headers
        return await _websocket_connector()(
            f"ws{self.connection.host.removeprefix('http')}{path}",
            subprotocols=[Subprotocol("v4.channel.k8s.io")],
            compression=None,
            additional_headers=[header for header in headers if header[0] not in ("Accept", "User-Agent")],
            user_agent_header=USER_AGENT,
            open_timeout=None,  # the caller enforces the deadline
            ping_interval=None,  # Erlang distribution ticks keep the connection alive
            close_timeout=CLOSE_TIMEOUT,
            max_size=_MAX_MESSAGE,
            logger=_silent_logger,
            **options,
        )

    async def _connect_socket(self, deadline: float) -> socket.socket:
        url = urlsplit(self.connection.host)
        port = url.port or (443 if self.connection.tls else 80)
        failure: Exception = OSError("it has no address")
        for address, address_deadline in split_deadline_among_addresses(self.addresses, deadline):
            try:
                return await open_tcp_socket(address, port, address_deadline)
            except OSError as error:
                failure = error
        raise failure

    def _describe_http_error(self, pod: Pod, response: Any) -> str:
        status = response.status_code
        problem = f"{self.connection.host} answered {status}: "
        body = bytes(response.body or b"")
        problem += status_message(self.connection, body, response.headers)
        if explained := http_error_advice(self.connection, status, body):
            return f"{problem}; {explained}"
        if status == 403:
            return (
                f"{problem}; RBAC must allow the verbs 'get' and 'create' on 'pods/portforward' of apiGroup '' in "
                f"namespace {pod.namespace!r}"
            )
        if status == 404:
            return f"{problem}; the pod may have been deleted"
        return problem


@functools.lru_cache
def _websocket_connector() -> type[connect]:
    class ConnectorWithoutRedirects(connect):
        def process_redirect(self, exc: Exception) -> Exception:
            """Refuse to follow redirects, which could send the API token to another host."""
            return exc

    return ConnectorWithoutRedirects


def _proxy_url(connection: ApiConnection) -> str | None:
    """Return the proxy URL for the API server, or None if there is none or NO_PROXY exempts the host."""
    pool = connection.pool
    used = getattr(pool, "proxy", None) or getattr(pool, "proxy_url", None)
    return connection.configuration.proxy if used else None


def _time_left(deadline: float) -> float:
    return max(0.0, deadline - asyncio.get_running_loop().time())


_DATA, _ERROR = b"\x00", b"\x01"
_CHUNK_BYTES = 32768
REFUSED = "Connection refused"
_RESET = (b"connection reset by peer", b"broken pipe")


class PortForward:
    """A forwarded pod port, exposed as a local socket. Closing ``socket`` closes the whole port-forward.

    ``problem`` is why the kubelet could not connect to the port. It is set before the socket reaches EOF. The kubelet
    also reports an error if the pod's process resets the connection, which is only an EOF here, as on a direct socket.
    """

    def __init__(self, websocket: ClientConnection, port: int) -> None:
        near, self._inner = socket.socketpair()
        self._websocket = websocket
        self.port = port
        self._closed: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self.problem: str | None = None
        self.task = asyncio.ensure_future(self._relay_data())
        self.socket: socket.socket = _SocketWithCloseCallback(near, self.close)
        for end in (self.socket, self._inner):
            end.setblocking(False)

    @classmethod
    async def open(cls, server: ApiServer, pod: Pod, port: int, deadline: float) -> PortForward:
        """Open a port-forward to one port of a pod.

        :param deadline: a time on the event loop's clock.
        :raises PortForwardError: the port-forward cannot be opened. A closed port is reported later, in ``problem``.
        """
        websocket = await server.open_websocket(pod, port, deadline)
        try:
            await asyncio.wait_for(_read_port_headers(websocket, port), _time_left(deadline))
            return cls(websocket, port)
        except BaseException as error:
            websocket.transport.abort()
            what, host = f"port-forward to {pod}", server.connection.host
            if isinstance(error, TimeoutError):
                raise PortForwardError(f"{host} opened the WebSocket but sent no data in time", evidence=what) from None
            if isinstance(error, _NotAPortForwardError):
                raise PortForwardError(
                    f"{host} opened a WebSocket that is not a port-forward; check for a proxy in between", evidence=what
                ) from None
            raise

    def close(self) -> None:
        """Start closing the port-forward; ``task`` finishes once it is closed. Safe to call twice."""
        if not self._closed.done():
            self._closed.set_result(None)

    async def _relay_data(self) -> None:
        pumps = [asyncio.ensure_future(way) for way in (self._copy_to_pod(), self._copy_from_pod())]
        try:
            await asyncio.wait([*pumps, self._closed], return_when=asyncio.FIRST_COMPLETED)
        finally:
            for way in pumps:
                way.cancel()
            await asyncio.wait(pumps)
            self._inner.close()
            try:
                # The WebSocket's own close timeout does not apply while data is still unsent.
                await asyncio.wait_for(self._websocket.close(), CLOSE_TIMEOUT)
            except TimeoutError:
                pass
            finally:
                self._websocket.transport.abort()

    async def _copy_to_pod(self) -> None:
        loop = asyncio.get_running_loop()
        with contextlib.suppress(OSError, ConnectionClosed):
            while True:
                data = await loop.sock_recv(self._inner, _CHUNK_BYTES)
                if not data:
                    break
                await self._websocket.send(_DATA + data)

    async def _copy_from_pod(self) -> None:
        loop = asyncio.get_running_loop()
        with contextlib.suppress(OSError, ConnectionClosed):
            while True:
                message = await self._websocket.recv()
                if not isinstance(message, bytes) or message[:1] not in (_DATA, _ERROR):
                    self.problem = "the port-forward sent an invalid message"
                    break
                if message[:1] == _ERROR:
                    self.problem = None if any(text in message for text in _RESET) else _kubelet_error(message[1:])
                    break
                await loop.sock_sendall(self._inner, message[1:])


class _SocketWithCloseCallback(socket.socket):
    """A socket that calls ``on_close`` when it is closed."""

    def __init__(self, sock: socket.socket, on_close: Callable[[], None]) -> None:
        super().__init__(sock.family, sock.type, sock.proto, sock.detach())
        self._on_close = on_close

    def close(self) -> None:
        super().close()
        self._on_close()


class _NotAPortForwardError(Exception):
    pass


async def _read_port_headers(websocket: ClientConnection, port: int) -> None:
    for channel in (_DATA, _ERROR):
        try:
            message = await websocket.recv()
        except ConnectionClosed:
            raise _NotAPortForwardError from None
        if message != channel + port.to_bytes(2, "little"):
            raise _NotAPortForwardError


def _kubelet_error(message: bytes) -> str:
    """Return the text of a kubelet's error, reduced to "Connection refused" for a closed port.

    A closed port is the most common error. Each container runtime words it differently and adds local paths.
    """
    text = truncate_to_one_line(message.decode(errors="replace"))
    return REFUSED if REFUSED.lower() in text.lower() else text or "no reason given"
