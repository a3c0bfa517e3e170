# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The JSON gateway of one member: ``POST /v3/…``, and its metrics (measured on etcd 3.4.23)."""

from __future__ import annotations

import asyncio
import contextlib
import http.client
import json
import socket
import ssl
from dataclasses import dataclass
from typing import Any, Callable, Mapping, Optional

from ..._erldist.tls_session import Tls
from ..._io.net import DeadlinePassed, before
from ..._io.text import one_line
from ..._io.threads import to_thread
from ..._model.endpoints import Endpoint
from ..._model.errors import ClusterError, UnreachableError

CONNECTION, ANSWER = "connection", "answer"
"""The phases of a request."""
UNAVAILABLE, NOT_FOUND = 14, 5
"""Codes of gRPC."""
_EXPIRED = "invalid auth token"
_MAX_BYTES = 16 * 1024 * 1024
_SILENCE = 30.0
"""Seconds without a byte after which a long answer counts as broken off."""


class NotConnected(UnreachableError):
    """Nothing was sent, since no connection was made."""

    phase = CONNECTION


class NoAnswer(UnreachableError):
    """Whether the request was carried out is unknown."""

    phase = ANSWER


class Refused(ClusterError):
    """etcd has refused the request. ``code``: that of gRPC."""

    def __init__(self, code: int, text: str) -> None:
        super().__init__(text)
        self.code = code


@dataclass(frozen=True)
class Access:
    """What all members take. ``username`` is None where they have no users."""

    tls: Optional[Tls] = None
    username: Optional[str] = None
    password: Optional[str] = None


class Gateway:
    """One member. It keeps its connection; one request is made at a time.

    :param host: its address, or its name.
    """

    def __init__(self, host: str, port: int, access: Access) -> None:
        self.host = host
        self.port = port
        self.access = access
        self._connection: Optional[http.client.HTTPConnection] = None
        self._token: Optional[str] = None

    async def call(self, what: str, seconds: float, **content: Any) -> Mapping[str, Any]:
        """
        :param what: the path below ``/v3/``.
        :raises UnreachableError: see :class:`NotConnected` and :class:`NoAnswer`.
        :raises Refused: etcd answered with an error.
        """
        if self.access.username and not self._token:
            await self._log_in(seconds)
        try:
            return await self._call(what, seconds, content)
        except Refused as refused:
            if _EXPIRED not in str(refused):
                raise
            # A token ends after some minutes, and with the member that gave it.
            await self._log_in(seconds)
            return await self._call(what, seconds, content)

    async def metrics(self, seconds: float) -> str:
        """Its metrics, in the text format of Prometheus."""
        _status, body = await self._exchange("GET", "/metrics", None, seconds)
        return body.decode("utf-8", "replace")

    async def read_lines(self, what: str, seconds: float, take: Callable[[bytes], None]) -> None:
        """Hand each line of a long answer to ``take``, in a thread.

        :raises UnreachableError: it broke off, or took longer.
        """
        if self.access.username:
            await self._log_in(seconds)
        deadline = asyncio.get_running_loop().time() + seconds
        self.close()
        connection = self._connection = await to_thread(lambda: self._connect(_SILENCE))
        try:
            await before(deadline, to_thread(lambda: self._stream_lines(connection, what, take)))
        except DeadlinePassed:
            raise NoAnswer(f"{self} took longer than {seconds:g} s") from None
        finally:
            self._abandon()

    def _stream_lines(self, connection: http.client.HTTPConnection, what: str, take: Callable[[bytes], None]) -> None:
        try:
            connection.request("POST", f"/v3/{what}", b"{}", self._headers)
            with connection.getresponse() as response:
                while line := response.readline(_MAX_BYTES):
                    take(line)
        except (OSError, http.client.HTTPException) as error:
            raise NoAnswer(f"{self} broke off: {_why(error)}") from None

    @property
    def _headers(self) -> dict[str, str]:
        return {"Authorization": self._token} if self._token else {}

    def close(self) -> None:
        if self._connection:
            self._connection.close()
            self._connection = None

    async def _log_in(self, seconds: float) -> None:
        self._token = None
        given = {"name": self.access.username, "password": self.access.password}
        self._token = str((await self._call("auth/authenticate", seconds, given)).get("token", ""))

    async def _call(self, what: str, seconds: float, content: Mapping[str, Any]) -> Mapping[str, Any]:
        status, body = await self._exchange("POST", f"/v3/{what}", json.dumps(content).encode(), seconds)
        try:
            answer = json.loads(body)
        except (ValueError, RecursionError):
            answer = None
        if not isinstance(answer, dict):
            raise NoAnswer(f"what answers on {self} is not etcd's JSON gateway (HTTP {status})")
        if status != 200:
            code = answer.get("code")
            text = one_line(str(answer.get("message") or answer.get("error") or f"HTTP {status}"))
            raise Refused(code if isinstance(code, int) else 0, text)
        return answer

    async def _exchange(self, method: str, path: str, body: Optional[bytes], seconds: float) -> tuple[int, bytes]:
        deadline = asyncio.get_running_loop().time() + seconds
        # A step of its own, so that it is certain whether a request may have been sent.
        is_connected = False
        try:
            connection = self._connection or await before(deadline, to_thread(lambda: self._connect(seconds)))
            self._connection = connection
            is_connected = True
            return await before(deadline, to_thread(lambda: self._ask(connection, method, path, body)))  # type: ignore[no-any-return]
        except DeadlinePassed:
            self._abandon()
            raise (NoAnswer if is_connected else NotConnected)(
                f"no answer from {self} within {seconds:g} s", silent=is_connected
            ) from None
        except asyncio.CancelledError:
            self._abandon()
            raise

    def _ask(
        self, connection: http.client.HTTPConnection, method: str, path: str, body: Optional[bytes]
    ) -> tuple[int, bytes]:
        is_whole = False
        try:
            connection.request(method, path, body, self._headers)
            with connection.getresponse() as response:
                content = response.read(_MAX_BYTES + 1)
                if len(content) > _MAX_BYTES:
                    raise NoAnswer(f"the answer of {self} is larger than {_MAX_BYTES >> 20} MiB")
                if response.length:
                    raise NoAnswer(f"{self} broke off: its answer is cut off")
                is_whole = True
                return response.status, content
        except socket.timeout:
            # On a busy machine it comes before the event loop notices that the time is over.
            raise DeadlinePassed from None
        except (OSError, http.client.HTTPException) as error:
            raise NoAnswer(f"{self} broke off: {_why(_alert(connection) or error)}") from None
        finally:
            # An answer that comes late must not be taken for that of the next request.
            if not is_whole:
                connection.close()
            if connection.sock is None and self._connection is connection:
                self._connection = None

    def _connect(self, seconds: float) -> http.client.HTTPConnection:
        tls = self.access.tls
        if tls:
            tls.context.check_hostname = tls.check_hostname
            connection: http.client.HTTPConnection = http.client.HTTPSConnection(
                self.host, self.port, timeout=seconds, context=tls.context
            )
        else:
            connection = http.client.HTTPConnection(self.host, self.port, timeout=seconds)
        try:
            connection.connect()
        except (OSError, UnicodeError) as error:
            connection.close()
            raise NotConnected(f"{self}: {_why(error)}") from None
        return connection

    def _abandon(self) -> None:
        """Wake the thread that waits for the member."""
        connection, self._connection = self._connection, None
        if connection and connection.sock:
            with contextlib.suppress(OSError):
                connection.sock.shutdown(socket.SHUT_RDWR)

    def __str__(self) -> str:
        return Endpoint(self.host, self.port).authority


def _alert(connection: http.client.HTTPConnection) -> Optional[ssl.SSLError]:
    """What a member that refuses our certificate has said. With TLS 1.3 it does so only after our first words."""
    if isinstance(connection.sock, ssl.SSLSocket):
        try:
            connection.sock.recv(1)
        except ssl.SSLError as alert:
            return alert
        except OSError:
            pass
    return None


def _why(error: Exception) -> str:
    if isinstance(error, ssl.SSLCertVerificationError):
        return f"its certificate is not accepted: {error.verify_message} (driver_config.tls)"
    if isinstance(error, ssl.SSLError):
        return f"TLS failed: {(error.reason or str(error)).lower().replace('_', ' ')} (driver_config.tls)"
    if isinstance(error, http.client.RemoteDisconnected):
        return "it closed the connection without an answer; does it want TLS (driver_config.tls)?"
    if isinstance(error, http.client.HTTPException):
        return "it does not speak HTTP"
    return getattr(error, "strerror", None) or str(error) or type(error).__name__
