# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Resolves host names and opens TCP connections, each step with a deadline.

Deadlines are times on the clock of the running event loop.
"""

import asyncio
import errno
import os
import socket
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterable, Iterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass

from .._model.errors import UnreachableError
from .._model.findings import Code, Fact
from .text import make_printable
from .threads import to_thread


@dataclass(frozen=True)
class Address:
    """An IP address. ``flow_and_scope`` holds the flow info and scope ID of an IPv6 socket address."""

    family: int
    ip: str
    flow_and_scope: tuple[int, ...] = ()

    def format_with_port(self, port: int) -> str:
        return f"[{self.ip}]:{port}" if self.family == socket.AF_INET6 else f"{self.ip}:{port}"


@asynccontextmanager
async def reply_by(deadline: float) -> AsyncGenerator[None]:
    """Like ``asyncio.timeout_at``, but accept a reply that arrived while the event loop was held up.

    The reply and the timer are then due together. ``timeout_at`` would drop the reply, and a busy controller would
    report healthy members as unresponsive.
    """
    async with asyncio.timeout(None) as timeout:
        timer = asyncio.get_running_loop().call_at(deadline, timeout.reschedule, deadline)
        try:
            yield
        finally:
            timer.cancel()


async def resolve_host(host: str, deadline: float, error: type[UnreachableError]) -> list[Address]:
    """Resolve a host name to its addresses, in the resolver's order. An IP address resolves to itself.

    :param error: the class of the exception.
    :raises UnreachableError: the name has no address, or the resolver timed out.
    """
    address = parse_ip_literal(host)
    if address:
        return [address]
    try:
        async with reply_by(deadline):
            return await to_thread(lambda: _resolve_blocking(host))
    except TimeoutError:
        raise error.at(host, "stages.dns_timeout") from None
    except OSError as failure:
        raise error.at(make_printable(host), "stages.name_not_resolved", error=_describe(failure)) from None


def build_connect_error[E: UnreachableError](kind: type[E], where: str, error: Exception, **facts: Fact) -> E:
    """Return the error for a TCP connection to ``where`` that could not be opened, with the stage that failed."""
    return kind.at(where, f"stages.{classify_connect_error(error)}", error=_describe(error), **facts)


def _describe(error: Exception) -> str:
    return getattr(error, "strerror", None) or str(error) or type(error).__name__


def classify_connect_error(error: Exception) -> Code:
    """Return the code of the finding for an error that occurred while a TCP connection was opened."""
    if isinstance(error, (socket.gaierror, UnicodeError)):
        return Code.NAME_NOT_RESOLVED
    if isinstance(error, TimeoutError):
        return Code.CONNECT_TIMEOUT
    if isinstance(error, ConnectionRefusedError):
        return Code.PORT_CLOSED
    has_no_route = isinstance(error, OSError) and error.errno in (errno.EHOSTUNREACH, errno.ENETUNREACH)
    return Code.NO_ROUTE if has_no_route else Code.UNREACHABLE


async def resolve_hosts(hosts: Iterable[str], seconds: float) -> dict[str, frozenset[str]]:
    """Return the IP addresses of each host, empty if its name does not resolve in time."""
    deadline = asyncio.get_running_loop().time() + seconds

    async def resolve_one_host(host: str) -> tuple[str, frozenset[str]]:
        try:
            return host, frozenset(address.ip for address in await resolve_host(host, deadline, UnreachableError))
        except UnreachableError:
            return host, frozenset()

    return dict(await asyncio.gather(*map(resolve_one_host, hosts)))


def split_deadline_among_addresses(addresses: Sequence[Address], deadline: float) -> Iterator[tuple[Address, float]]:
    """Yield each address with a deadline that gives it an equal share of the remaining time.

    An address that drops all packets then leaves time to try the next address.
    """
    now = asyncio.get_running_loop().time
    for index, address in enumerate(addresses):
        yield address, now() + (deadline - now()) / (len(addresses) - index)


def parse_ip_literal(host: str) -> Address | None:
    """Parse ``host`` as an IP address; return None if it is a host name."""
    try:
        socket.inet_pton(socket.AF_INET, host)
        return Address(socket.AF_INET, host)
    except OSError, ValueError:
        pass
    if ":" not in host:
        return None
    try:
        return _getaddrinfo(host, socket.AI_NUMERICHOST)[0]
    except OSError, ValueError:
        return None


def _getaddrinfo(host: str, flags: int = 0) -> list[Address]:
    infos = socket.getaddrinfo(host, None, type=socket.SOCK_STREAM, flags=flags)
    return [Address(family, str(sockaddr[0]), sockaddr[2:]) for family, _type, _protocol, _name, sockaddr in infos]


def _resolve_blocking(host: str) -> list[Address]:
    try:
        return _getaddrinfo(host)
    except ValueError:
        raise OSError("it is not a host name") from None


type Dial = Callable[[Address, int, float], Awaitable[socket.socket]]
"""The type of :func:`open_tcp_socket`, for transports that reach members in another way."""


async def open_tcp_socket(address: Address, port: int, deadline: float) -> socket.socket:
    """Open a TCP connection and return its non-blocking socket.

    :raises OSError: the connection failed or timed out.
    """
    sock = socket.socket(address.family, socket.SOCK_STREAM)
    try:
        sock.setblocking(False)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        sockaddr = (address.ip, port, *address.flow_and_scope)
        async with reply_by(deadline):
            await asyncio.get_running_loop().sock_connect(sock, sockaddr)
    except BaseException as error:
        sock.close()
        if isinstance(error, OSError) and error.errno:  # asyncio's message names the address, not the cause
            raise OSError(error.errno, os.strerror(error.errno)) from None
        raise
    return sock
