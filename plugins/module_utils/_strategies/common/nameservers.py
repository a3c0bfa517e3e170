# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the nameservers, and sends one query to one nameserver (RFC 1035 section 4.2, RFC 7766).

dnspython sends, receives and parses the messages. This module decides when to resend, when to
drop EDNS and when to switch to TCP.
"""

import contextlib
import importlib
import itertools
import socket
import time
import traceback
from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

lazy import dns.exception
lazy import dns.flags
lazy import dns.message
lazy import dns.query
lazy import dns.rcode
lazy from dns.message import Message
lazy from dns.name import Name

from ..._model.addresses import canonical_ip
from ..._model.endpoints import Endpoint, try_parse_endpoint
from ..._model.errors import DiscoveryError, MissingLibraryError, OptionError

RESOLV_CONF = Path("/etc/resolv.conf")
_MAX_BYTES = 65536
_RESEND_AFTER = 1.0
_UDP_PAYLOAD = 1232
"""The largest UDP payload that is not fragmented on any common network path (DNS flag day 2020)."""
_NEARLY_FULL = 900
"""Consul drops the records that do not fit into a UDP answer, and may not set the truncation flag."""
_DATAGRAM_SIZE = "datagram_size"
"""Our attribute of a UDP response. Encoding the response again would give another size, since compression differs."""
_EDNS_REFUSALS = ("FORMERR", "SERVFAIL", "NOTIMP", "REFUSED", "BADVERS")
"""The rcodes with which servers and middleboxes reject EDNS. Others drop the query or send an invalid response."""
_UNRELATED_RESPONSE = "the DNS response does not match the query"


class NameserverError(Exception):
    """A nameserver returned no usable answer. The message gives the reason and the next step."""


@dataclass(frozen=True)
class Nameserver:
    address: str
    port: int

    def __str__(self) -> str:
        return Endpoint(self.address, self.port).host_and_port


def require_dnspython() -> None:
    """Raise MissingLibraryError unless dnspython is installed."""
    try:
        importlib.import_module("dns.message")
    except ImportError:
        raise MissingLibraryError("dnspython>=2.7", traceback.format_exc()) from None


def choose_nameservers(config: Mapping[str, Any], attempt: int) -> list[Nameserver]:
    """Return the nameservers from ``config`` or resolv.conf, rotated so that each poll starts at a different server.

    :raises OptionError: an entry is not ``ip``, ``ip:port`` or ``[ipv6]:port``.
    :raises DiscoveryError: none is configured, and resolv.conf has none either.
    """
    entries, port = config["nameservers"], config["port"]
    if entries is None:
        servers = _system_nameservers(port)
    else:
        servers = [_parse_nameserver(f"config.nameservers[{i}]", entry, port) for i, entry in enumerate(entries)]
    if not servers:
        raise DiscoveryError(f"{RESOLV_CONF} contains no nameserver: set config.nameservers")
    first = attempt % len(servers)
    return servers[first:] + servers[:first]


def _system_nameservers(default_port: int) -> list[Nameserver]:
    """Return the nameservers in resolv.conf. Like the C library, skip an entry that is not an address."""
    servers = []
    for entry, *_rest in _read_resolv_conf("nameserver"):
        with contextlib.suppress(OptionError):
            servers.append(_parse_nameserver(str(RESOLV_CONF), entry, default_port))
    return servers


def search_domains() -> list[str]:
    """Return the search list in resolv.conf. The last ``search`` or ``domain`` line wins.

    :raises DiscoveryError: resolv.conf cannot be read.
    """
    lines = _read_resolv_conf("search", "domain")
    return [word.strip(".") for word in lines[-1] if word.strip(".")] if lines else []


def _read_resolv_conf(*keywords: str) -> list[list[str]]:
    """Return the values of the resolv.conf lines that start with one of these keywords.

    dnspython's parser is not used, because it rejects the whole file if one line is malformed.
    """
    try:
        with RESOLV_CONF.open(encoding="utf-8", errors="replace") as file:
            lines = [line.split() for line in file.read(_MAX_BYTES).splitlines()]
    except OSError as error:
        raise DiscoveryError(f"{RESOLV_CONF}: {error.strerror}: set config.nameservers") from error
    return [words[1:] for words in lines if len(words) > 1 and words[0] in keywords]


def _parse_nameserver(option: str, entry: str, default_port: int) -> Nameserver:
    address, explicit_port, scheme = try_parse_endpoint(entry) or Endpoint("")
    port = explicit_port or default_port
    if scheme or not canonical_ip(address.partition("%")[0]) or not 0 < port < 65536:
        examples = "'10.0.0.53', '10.0.0.53:5353' or '[fd00::53]:5353'"
        raise OptionError(option, f"{entry!r} is not an address such as {examples}")
    return Nameserver(address, port)


def query_nameserver(server: Nameserver, name: Name, rdtype: str, deadline: float, tcp: bool) -> Message:
    """Send a DNS query to one nameserver and return the complete response, even if it has an error code.

    Each record is returned in a separate RRset. A merged RRset would keep only one spelling of an SRV target.

    A server that rejects EDNS is queried again without it (RFC 6891 section 6.2.2), within the same deadline.

    :param deadline: a time of ``time.monotonic``.
    :param tcp: skip UDP.
    :raises NameserverError: no response to this query arrived in time, or only a truncated one.
    """
    queries = [
        dns.message.make_query(name, rdtype, use_edns=0, payload=_UDP_PAYLOAD),
        dns.message.make_query(name, rdtype),
    ]
    started = time.monotonic()
    if not tcp:
        try:
            response, query = _query_with_edns_fallback(_query_over_udp, server, queries, deadline)
        except OSError as error:
            raise NameserverError(
                f"{_describe_os_error(error, started)} (UDP). Check that the nameserver runs and can be reached"
            ) from error
        if not response.flags & dns.flags.TC:
            return response
        if query is queries[-1]:
            queries = [query]
    context = "TCP" if tcp else "the UDP answer is truncated, and TCP failed"
    try:
        response, _query = _query_with_edns_fallback(_query_over_tcp, server, queries, deadline)
    except OSError as error:
        raise NameserverError(
            f"{context}: {_describe_os_error(error, started)}: open TCP port {server.port} on the nameserver"
        ) from error
    except NameserverError as error:
        raise NameserverError(f"{context}: {error}") from error
    if response.flags & dns.flags.TC:
        raise NameserverError("the answer is truncated even over TCP: it has too many records")
    return response


def is_nearly_full(response: Message) -> bool:
    """Return True if a response is so near to the limit of UDP that records may be missing."""
    return bool(getattr(response, _DATAGRAM_SIZE, 0) >= _NEARLY_FULL)


def _query_with_edns_fallback(
    transport: Callable[[Nameserver, Sequence[Message], float], tuple[Message, Message]],
    server: Nameserver,
    queries: Sequence[Message],
    deadline: float,
) -> tuple[Message, Message]:
    """Send a DNS query, and repeat it without EDNS if the server rejects EDNS.

    :param queries: the query with EDNS and then without, or only the latter.
    :returns: the response, and the query that it answers.
    """
    response, query = transport(server, queries, deadline)
    if query is not queries[-1] and dns.rcode.to_text(response.rcode()) in _EDNS_REFUSALS:
        with contextlib.suppress(OSError, NameserverError):
            return transport(server, queries[-1:], deadline)
    return response, query


def _query_over_udp(server: Nameserver, queries: Sequence[Message], deadline: float) -> tuple[Message, Message]:
    """Send a DNS query over UDP, and resend it until a valid response arrives or the deadline passes.

    A server that does not support EDNS may stay silent or send an invalid packet. After one invalid packet or two
    timeouts, the retries therefore alternate between the query without and with EDNS.
    """
    skipped = ""
    schedule: Iterator[Message] = itertools.chain(queries[:1], itertools.cycle(queries))
    interval = min(_RESEND_AFTER, (deadline - time.monotonic()) / (len(queries) + 1))
    family, *_rest, address = socket.getaddrinfo(server.address, server.port, flags=socket.AI_NUMERICHOST)[0]
    with socket.socket(family, socket.SOCK_DGRAM) as sock:
        # On a connected socket the kernel drops packets from other hosts, and reports a closed port at once.
        sock.connect(address)
        while time.monotonic() < deadline:
            sock.send(next(schedule).to_wire())
            resend_at = min(time.monotonic() + interval, deadline)
            while (timeout := resend_at - time.monotonic()) > 0:
                try:
                    return _receive_datagram(sock, queries, timeout)
                except TimeoutError:
                    break
                except NameserverError as error:
                    is_first, skipped = not skipped, str(error)
                    if is_first and len(queries) > 1:
                        schedule = itertools.cycle(queries[::-1])
                        break
    raise NameserverError(f"no valid answer: {skipped}") if skipped else TimeoutError()


def _receive_datagram(sock: socket.socket, queries: Sequence[Message], timeout: float) -> tuple[Message, Message]:
    """Receive one datagram, and return it with the query that it answers."""
    sock.settimeout(timeout)
    datagram = sock.recv(_MAX_BYTES)
    with _translate_dns_errors():
        try:
            response = dns.message.from_wire(datagram, one_rr_per_rrset=True, raise_on_truncation=True)
        except dns.message.Truncated as error:  # it may end in the middle of a record
            response = error.kwargs["message"]
    setattr(response, _DATAGRAM_SIZE, len(datagram))
    # Some servers truncate a response to its header. Only the ID can be checked then, but its content is never used.
    is_cut_to_header = response.flags & dns.flags.QR and response.flags & dns.flags.TC and not response.question
    for query in queries:
        if query.is_response(response) or (is_cut_to_header and response.id == query.id):
            return response, query
    raise NameserverError(_UNRELATED_RESPONSE)


def _query_over_tcp(server: Nameserver, queries: Sequence[Message], deadline: float) -> tuple[Message, Message]:
    """Send a DNS query over TCP. If the server disconnects or sends a malformed response, retry without EDNS."""
    query, *fallback = queries
    try:
        with _translate_dns_errors():
            timeout = deadline - time.monotonic()
            return dns.query.tcp(query, server.address, timeout, server.port, one_rr_per_rrset=True), query
    except NameserverError, ConnectionResetError, BrokenPipeError:
        if not fallback:
            raise
    return _query_over_tcp(server, fallback, deadline)


@contextlib.contextmanager
def _translate_dns_errors() -> Generator[None]:
    """Turn each error of dnspython into a :class:`NameserverError` or an ``OSError``."""
    try:
        yield
    except OSError:
        raise
    except dns.exception.Timeout:
        raise TimeoutError from None
    except EOFError:
        raise NameserverError("the server closed the TCP connection before its answer was complete") from None
    except dns.query.BadResponse:
        raise NameserverError(_UNRELATED_RESPONSE) from None
    except Exception as error:  # any parser error means that the message is malformed
        raise NameserverError(f"the response is not a DNS message ({type(error).__name__})") from error


def _describe_os_error(error: OSError, started: float) -> str:
    if isinstance(error, TimeoutError):
        return f"no answer in {time.monotonic() - started:.1f} s"
    return error.strerror or str(error)
