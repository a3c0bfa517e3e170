# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses ``host``, ``host:port``, ``[v6]:port`` and URLs."""

import re
from collections.abc import Sequence
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from .addresses import canonical_ip

HTTP, HTTPS = "http", "https"

_HOST = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.%-]{0,254}")
_UNFINISHED_CREDENTIALS = re.compile(r"https?://[^:]*:[^@]*$", re.IGNORECASE)
_NO_VALID_HOST = "has no valid host name or IP address"
_ZONE = re.compile(r"[A-Za-z0-9_.-]+")


class Endpoint(NamedTuple):
    """A host with an optional port and URL scheme. An IPv6 ``host`` is stored without brackets."""

    host: str
    port: int | None = None
    scheme: str | None = None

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
    if "@" in text:
        raise ValueError("has a user name or a password")
    if _is_ipv6(text):
        return Endpoint(text)
    url = text if "://" in text else f"//{text}"
    try:
        parts = urlsplit(url)
    except ValueError:
        raise ValueError(_NO_VALID_HOST) from None
    if "://" in text and parts.scheme not in (HTTP, HTTPS):
        raise ValueError("has a scheme other than http and https")
    if parts.path not in ("", "/" if parts.scheme else "") or "?" in text or "#" in text:
        raise ValueError("has a path, a query or a fragment")
    # urlsplit drops white space, and its hostname is in lower case.
    host = parts.netloc.lstrip("[")[: len(parts.hostname or "")]
    before, _host, after = parts.netloc.partition(f"[{host}]" if _is_ipv6(host) else host or " ")
    if parts.netloc.count(":") > 1 and "[" not in text:
        raise ValueError("has several colons: write an IPv6 address in brackets")
    if (
        before
        or after[:1] not in ("", ":")
        or re.search(r"[\0- ]", text)
        or not (_HOST.fullmatch(host) or _is_ipv6(host))
    ):
        raise ValueError(_NO_VALID_HOST)
    if after and parse_port(after[1:]) is None:
        raise ValueError("has a port that is not a number from 1 to 65535")
    return Endpoint(host, parse_port(after[1:]), parts.scheme or None)


def try_parse_endpoint(text: str) -> Endpoint | None:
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


def parse_port(value: Any) -> int | None:
    """Convert an integer or a string of digits to a port number. Return None if the value is not a valid port."""
    if isinstance(value, str) and re.fullmatch(r"[0-9]{1,5}", value):
        value = int(value)
    return int(value) if isinstance(value, int) and not isinstance(value, bool) and 0 < value < 65536 else None


def _is_ipv6(host: str) -> bool:
    address, percent, zone = host.partition("%")
    return address.count(":") > 1 and bool(canonical_ip(address) and (not percent or _ZONE.fullmatch(zone)))
