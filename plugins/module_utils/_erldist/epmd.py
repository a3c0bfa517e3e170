# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A client for epmd, the Erlang port mapper ("EPMD Protocol" in ``erl_dist_protocol``, ERTS User's Guide)."""

import asyncio
import re
from collections.abc import Callable, Sequence

from .._io.net import (
    Address,
    Dial,
    build_connect_error,
    open_tcp_socket,
    reply_by,
    resolve_host,
    split_deadline_among_addresses,
)
from .._io.text import make_printable
from .._model.errors import UnreachableError
from .._model.findings import Code
from .errors import EpmdUnreachable, NotRegistered, ProtocolError

_NAMES_REQUEST = b"\x00\x01\x6e"
_PORT2_REQ = 122
_PORT2_RESP = 119
_MAX_PORT_RESPONSE = 4096
_MAX_NAMES_RESPONSE = 1024 * 1024
_MAX_SHOWN_NAMES = 10
_NAMES_HINT_TIMEOUT = 2.0
_NAME_LINE = re.compile(r"name (\S+) at port ([0-9]{1,5})")


async def look_up_port(
    node: str, address: Address, epmd_port: int, deadline: float, dial: Dial = open_tcp_socket
) -> int:
    """Look up the distribution port of a node in epmd.

    :param node: the full node name. epmd registers only the part before the first ``@``.
    :param deadline: a time on the event loop's clock.
    :raises EpmdUnreachable: epmd refused or dropped the connection, or did not respond in time.
    :raises NotRegistered: the node is not registered with epmd.
    :raises ProtocolError: the service on that port is not epmd.
    """
    where = address.format_with_port(epmd_port)
    name = node.partition("@")[0].encode()
    request = (len(name) + 1).to_bytes(2, "big") + bytes((_PORT2_REQ,)) + name
    response = await _query_epmd(
        where, address, epmd_port, request, _MAX_PORT_RESPONSE, _is_complete_port_response, deadline, dial
    )
    if response[:2] == bytes((_PORT2_RESP, 1)):
        registered = await _try_list_nodes(where, address, epmd_port, deadline, dial)
        error = NotRegistered.at(where, "erlang.not_running", registered=_join_names(registered or ()))
        error.registered = [basename for basename, _port in registered or ()]
        raise error
    port = _parse_port(response, name)
    if not port:
        raise ProtocolError.at(where, "erlang.not_epmd")
    return port


async def list_registered_nodes(host: str, epmd_port: int, timeout: float) -> list[tuple[str, int]]:
    """Return the name (without ``@host``) and the distribution port of each node registered with epmd on ``host``.

    :param timeout: seconds for the whole operation.
    :raises EpmdUnreachable: the host does not resolve, or epmd did not finish its response in time.
    :raises ProtocolError: the service on that port is not epmd, or the response is truncated.
    """
    deadline = asyncio.get_running_loop().time() + timeout
    failures: list[EpmdUnreachable] = []
    for address, address_deadline in split_deadline_among_addresses(
        await resolve_host(host, deadline, EpmdUnreachable), deadline
    ):
        where = address.format_with_port(epmd_port)
        try:
            response = await _query_epmd(
                where, address, epmd_port, _NAMES_REQUEST, _MAX_NAMES_RESPONSE, None, address_deadline, open_tcp_socket
            )
        except EpmdUnreachable as error:
            failures.append(error)
            continue
        entries = _parse_names(response)
        if entries is None:
            raise ProtocolError.at(where, "erlang.bad_epmd_list")
        return entries
    raise failures[-1]


def describe_names(registered: Sequence[tuple[str, int]]) -> str:
    """Format the node names that are registered with an epmd, for use in a message."""
    return f"epmd lists {_join_names(registered) or 'no nodes'}"


def _join_names(registered: Sequence[tuple[str, int]]) -> str:
    found = sorted({make_printable(name[:80]) for name, _port in registered})
    more = f" and {len(found) - _MAX_SHOWN_NAMES} more" if len(found) > _MAX_SHOWN_NAMES else ""
    return f"{', '.join(found[:_MAX_SHOWN_NAMES])}{more}"


async def _try_list_nodes(
    where: str, address: Address, epmd_port: int, deadline: float, dial: Dial
) -> list[tuple[str, int]] | None:
    """Return the names and ports that epmd lists, or None if the query fails."""
    deadline = min(deadline, asyncio.get_running_loop().time() + _NAMES_HINT_TIMEOUT)
    try:
        response = await _query_epmd(
            where, address, epmd_port, _NAMES_REQUEST, _MAX_NAMES_RESPONSE, None, deadline, dial
        )
    except UnreachableError:
        return None
    return _parse_names(response)


def _is_complete_port_response(response: bytes) -> bool:
    """Return True if epmd's response to a port lookup (PORT2_RESP) has arrived in full.

    The response's fields are tag, result, port, type, protocol, two versions, name and extra. For an unknown node it
    has only the tag and the result.
    """
    if response[:1] != bytes((_PORT2_RESP,)) or response[1:2] not in (b"", b"\x00"):
        return len(response) >= 2
    extra_at = 12 + int.from_bytes(response[10:12], "big")
    return len(response) >= extra_at + 2 + int.from_bytes(response[extra_at : extra_at + 2], "big")


def _parse_port(response: bytes, name: bytes) -> int | None:
    if response[:2] != bytes((_PORT2_RESP, 0)) or not _is_complete_port_response(response):
        return None
    if response[10 : 12 + len(name)] != len(name).to_bytes(2, "big") + name:
        return None
    return int.from_bytes(response[2:4], "big")


def _parse_names(response: bytes) -> list[tuple[str, int]] | None:
    """Parse a NAMES response (epmd's port in four bytes, then one line per node). Return None if it is malformed."""
    if len(response) < 4:
        return None
    try:
        lines = response[4:].decode().split("\n")
    except UnicodeDecodeError:
        return None
    if lines.pop():
        return None
    matches = [_NAME_LINE.fullmatch(line) for line in lines]
    if not all(matches):
        return None
    return [(match.group(1), int(match.group(2))) for match in matches if match]


async def _query_epmd(
    where: str,
    address: Address,
    epmd_port: int,
    request: bytes,
    limit: int,
    is_complete: Callable[[bytes], bool] | None,
    deadline: float,
    dial: Dial,
) -> bytes:
    """Send a request to epmd, and read until ``is_complete`` returns True or epmd closes the connection."""
    try:
        sock = await dial(address, epmd_port, deadline)
    except OSError as error:
        failure = build_connect_error(EpmdUnreachable, where, error, service="epmd")
        failure.is_down = failure.finding.code == Code.PORT_CLOSED
        raise failure from None
    loop, response = asyncio.get_running_loop(), b""
    try:
        async with reply_by(deadline):
            await loop.sock_sendall(sock, request)
            while data := await loop.sock_recv(sock, 65536):
                response += data
                if len(response) > limit or (is_complete and is_complete(response)):
                    break
        return response
    except TimeoutError:
        failure = EpmdUnreachable.at(where, "erlang.epmd_silent")
        failure.silent = not response
        raise failure from None
    except OSError as error:
        raise EpmdUnreachable.at(where, "erlang.epmd_lost", error=error.strerror or str(error)) from None
    finally:
        sock.close()
