# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Addresses and TCP connections, each step with a deadline.

A deadline is a time of the running loop.
"""

from __future__ import annotations

import asyncio
import os
import socket
from dataclasses import dataclass
from typing import Any, Awaitable, Callable, Iterator, Optional, Sequence

from .._model.errors import UnreachableError
from .threads import to_thread


class DeadlinePassed(Exception):
    """The deadline came first."""


@dataclass(frozen=True)
class Address:
    """One IP address. ``flow_and_scope``: the last two parts of a socket address of IPv6."""

    family: int
    ip: str
    flow_and_scope: tuple[int, ...] = ()

    def text(self, port: int) -> str:
        return f"[{self.ip}]:{port}" if self.family == socket.AF_INET6 else f"{self.ip}:{port}"


async def before(deadline: float, work: Awaitable[Any]) -> Any:
    """Return the result of the work, or cancel it and raise DeadlinePassed.

    Unlike ``asyncio.wait_for``, this never loses a cancellation, and does not mistake a TimeoutError of the work for
    its own.
    """
    future = asyncio.ensure_future(work)
    try:
        await asyncio.wait([future], timeout=deadline - asyncio.get_running_loop().time())
        if not future.done():
            raise DeadlinePassed
        return future.result()
    finally:
        if future.cancel():
            await asyncio.wait([future])  # the loop has to release a socket before the caller closes it


async def addresses_of(host: str, deadline: float, error: Callable[[str], UnreachableError]) -> list[Address]:
    """Every address of a host name, in the resolver's order, or the address that ``host`` itself is.

    :raises UnreachableError: it has none, or the resolver does not answer in time: what ``error`` makes of the problem.
    """
    address = literal(host)
    if address:
        return [address]
    try:
        return list(await before(deadline, to_thread(lambda: _look_up(host))))
    except DeadlinePassed:
        raise error(f"host {host!r}: the resolver did not answer in time") from None
    except OSError as failure:
        raise error(f"host {host!r} has no address: {failure.strerror or failure}") from None


def shared_out(addresses: Sequence[Address], deadline: float) -> Iterator[tuple[Address, float]]:
    """Each address with its own deadline: an equal share of what is left, so that one that swallows everything leaves
    time for the next."""
    now = asyncio.get_running_loop().time
    for index, address in enumerate(addresses):
        yield address, now() + (deadline - now()) / (len(addresses) - index)


def literal(host: str) -> Optional[Address]:
    """The address that ``host`` itself is, None where it is a name."""
    try:
        socket.inet_pton(socket.AF_INET, host)
        return Address(socket.AF_INET, host)
    except (OSError, ValueError):
        pass
    if ":" not in host:
        return None
    try:
        return _addresses(host, socket.AI_NUMERICHOST)[0]
    except (OSError, ValueError):
        return None


def _addresses(host: str, flags: int = 0) -> list[Address]:
    found = socket.getaddrinfo(host, None, type=socket.SOCK_STREAM, flags=flags)
    return [Address(family, str(place[0]), place[2:]) for family, _type, _protocol, _name, place in found]


def _look_up(host: str) -> list[Address]:
    try:
        return _addresses(host)
    except ValueError:
        raise OSError("it is not a host name") from None


Dial = Callable[[Address, int, float], Awaitable[socket.socket]]
"""The type of :func:`dial`, for transports that reach members in another way."""


async def dial(address: Address, port: int, deadline: float) -> socket.socket:
    """A connected, non-blocking TCP socket.

    :raises OSError: nothing takes the connection.
    :raises DeadlinePassed: nothing answered in time.
    """
    sock = socket.socket(address.family, socket.SOCK_STREAM)
    try:
        sock.setblocking(False)
        sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        place = (address.ip, port, *address.flow_and_scope)
        await before(deadline, asyncio.get_running_loop().sock_connect(sock, place))
    except BaseException as error:
        sock.close()
        if isinstance(error, OSError) and error.errno:  # asyncio's text has the address in place of the cause
            raise OSError(error.errno, os.strerror(error.errno)) from None
        raise
    return sock
