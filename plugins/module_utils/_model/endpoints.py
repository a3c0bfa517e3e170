# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses ``host``, ``host:port``, ``[v6]:port`` and URLs."""

from __future__ import annotations

import re
from typing import Any, NamedTuple, Optional, Sequence

from .addresses import canonical_ip

HTTP, HTTPS = "http", "https"

_WITH_PORT = re.compile(r"\[(?P<v6>[^\[\]]*)\](?::(?P<v6_port>.*))?|(?P<host>[^:]*):(?P<port>[^:]*)", re.DOTALL)
_HOST = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.%-]{0,254}")
_UNFINISHED_CREDENTIALS = re.compile(r"https?://[^:]*:[^@]*$", re.IGNORECASE)
_ZONE = re.compile(r"[A-Za-z0-9_.-]*")


class Endpoint(NamedTuple):
    """A host with an optional port and URL scheme. An IPv6 ``host`` is stored without brackets."""

    host: str
    port: Optional[int] = None
    scheme: Optional[str] = None

    @property
    def host_and_port(self) -> str:
        """The endpoint formatted as ``host``, ``host:port`` or ``[v6]:port``."""
        if self.port is None:
            return self.host
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


def parse_endpoint(text: str) -> Endpoint:
    """Parse a host with an optional port, or an HTTP or HTTPS URL without a path.

    An IPv6 address has a port only in brackets: ``fd00::1:2379`` is an address.

    :raises ValueError: the text is none of these. The message is a phrase such as "has a path", and never quotes
        the text, which may hold a password.
    """
    scheme, is_url, rest = text.partition("://")
    if not is_url:
        rest = text
    if "@" in rest:
        raise ValueError("has a user name or a password")
    if is_url:
        if scheme.lower() not in (HTTP, HTTPS):
            raise ValueError("has a scheme other than http and https")
        rest = rest[:-1] if rest.endswith("/") else rest
    if re.search(r"[/?#]", rest):
        raise ValueError("has a path, a query or a fragment")
    host, port, is_v6 = rest, None, ":" in rest
    if match := _WITH_PORT.fullmatch(rest):
        is_v6 = match["v6"] is not None
        host, port = match.group("v6", "v6_port") if is_v6 else match.group("host", "port")
    elif is_url and is_v6:
        raise ValueError("has several colons: write an IPv6 address in brackets")
    if not (_is_ipv6(host) if is_v6 else _HOST.fullmatch(host)):
        raise ValueError("has no valid host name or IP address")
    if port is not None and parse_port(port) is None:
        raise ValueError("has a port that is not a number from 1 to 65535")
    return Endpoint(host, parse_port(port), scheme.lower() if is_url else None)


def try_parse_endpoint(text: str) -> Optional[Endpoint]:
    """Parse like :func:`parse_endpoint`, but return None for text that is not an endpoint."""
    try:
        return parse_endpoint(text)
    except ValueError:
        return None


def has_credentials(text: str) -> bool:
    """Return True if the text has ``user:password@`` or is a URL with a user. No message may quote such text."""
    return ":" in text.rpartition("@")[0]


def rejoin_split_passwords(entries: Sequence[Any]) -> list[Any]:
    """Rejoin URLs that Ansible split into list items at a comma in the password.

    Otherwise the parts would not be recognised as a password, and could appear in an error message.
    """
    joined: list[Any] = []
    start = None
    for entry in entries:
        text = entry.strip() if isinstance(entry, str) else None
        if text is None or "://" in text:
            start = len(joined) if text and _UNFINISHED_CREDENTIALS.search(text) and not _is_url(text) else None
        if start is not None and text and "@" in text:
            joined[start:] = [",".join([*joined[start:], entry])]
        else:
            joined.append(entry)
    return joined


def _is_url(text: str) -> bool:
    endpoint = try_parse_endpoint(text)
    return endpoint is not None and ("." in endpoint.host or ":" in endpoint.host)


def parse_port(value: Any) -> Optional[int]:
    """Convert an integer or a string of digits to a port number. Return None if the value is not a valid port."""
    if isinstance(value, str) and re.fullmatch(r"[0-9]{1,5}", value):
        value = int(value)
    return int(value) if isinstance(value, int) and not isinstance(value, bool) and 0 < value < 65536 else None


def _is_ipv6(host: str) -> bool:
    address, _percent, zone = host.partition("%")
    return ":" in address and bool(canonical_ip(address) and _ZONE.fullmatch(zone))
