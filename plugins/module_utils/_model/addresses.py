# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses, normalises and compares IP addresses.

Addresses are stored as integers. The objects of ``ipaddress`` are several times slower to create and compare, and their
treatment of IPv4-mapped addresses depends on the Python release.
"""

from __future__ import annotations

import ipaddress
import re
import socket
from typing import Any, Iterable, Iterator, NamedTuple, Optional, Sequence


class IpAddress(NamedTuple):
    """An IP address. Addresses sort by version, then by number."""

    version: int
    number: int


class Ipv6Prefix(NamedTuple):
    """An IPv6 network prefix: its bits as an integer, and its length."""

    bits: int
    length: int


_IPV4_MAPPED_PREFIX = Ipv6Prefix(0xFFFF, 96)
_NAT64 = Ipv6Prefix(0x0064FF9B << 64, 96)
# RFC 8215
_LOCAL_NAT64 = Ipv6Prefix(0x0064FF9B0001, 48)
# RFC 6052 section 2.2
_PREFIX_LENGTHS = (32, 40, 48, 56, 64, 96)
# RFC 7050: 192.0.0.170 and 192.0.0.171, from which a DNS64 resolver synthesises the AAAA records of ipv4only.arpa.
_IPV4_ONLY = (0xC00000AA, 0xC00000AB)
_IPV4_MASK = (1 << 32) - 1
_LOW_56_BITS = (1 << 56) - 1
_MAY_BE_ADDRESS = re.compile(r"[0-9.]+$|[0-9A-Fa-f]*:").match
# Fast checks on the text of an address, which avoid parsing it in the common cases.
_IPV4_OCTETS = frozenset(map(str, range(256)))
_IPV6_GROUP = "[1-9a-f][0-9a-f]{0,3}"
_WITHOUT_ZEROS = re.compile(f"{_IPV6_GROUP}(?::{_IPV6_GROUP})*(?:::(?:{_IPV6_GROUP}(?::{_IPV6_GROUP})*)?)?")
_MAY_BE_UNUSABLE = re.compile(r"0\.|2[235]|::$|::ffff:|f[ef]", re.IGNORECASE).match


def parse_ip(text: str) -> IpAddress:
    """Parse an IP address.

    :raises ValueError: the text is not an address, or has a zone.
    """
    try:
        if ":" in text:
            return IpAddress(6, int.from_bytes(socket.inet_pton(socket.AF_INET6, text), "big"))
        return IpAddress(4, int.from_bytes(socket.inet_pton(socket.AF_INET, text), "big"))
    except OSError:
        raise ValueError(f"{text!r} is not an IP address") from None


def format_address(ip: IpAddress) -> str:
    """Format an IP address in canonical form (RFC 5952).

    An IPv4-mapped address is written as ``::ffff:10.0.0.1``, which ``ipaddress`` does only from Python 3.13.
    """
    version, number = ip
    if version == 4:
        return socket.inet_ntop(socket.AF_INET, number.to_bytes(4, "big"))
    if _has_prefix(number, _IPV4_MAPPED_PREFIX):
        return f"::ffff:{format_address(IpAddress(4, number & _IPV4_MASK))}"
    return str(ipaddress.IPv6Address(number))


def canonical_ip(text: Any) -> Optional[str]:
    """Return the canonical text of an address, or None if the value is not an address or has a zone."""
    if not isinstance(text, str):
        return None
    if _is_plain_ipv4(text) or _is_plain_ipv6(text):
        return text
    try:
        return format_address(parse_ip(text))
    except ValueError:
        return None


def _is_plain_ipv4(text: str) -> bool:
    parts = text.split(".", 4)
    return len(parts) == 4 and _IPV4_OCTETS.issuperset(parts)


def _is_plain_ipv6(text: str) -> bool:
    """Return True if a quick check shows that the IPv6 address is already in canonical form and needs no parsing.

    Addresses with a zero group or a leading ``::`` always need full parsing.
    """
    if len(text) > 45 or not _WITHOUT_ZEROS.fullmatch(text):
        return False
    colons = text.count(":")
    return colons <= 6 if "::" in text else colons == 7


def normalize_host(host: str) -> str:
    """Normalise an IP address (RFC 5952) or a host name (lower case, no trailing dot)."""
    return normalize_address(host.lower().rstrip("."))


def normalize_address(text: str) -> str:
    """Normalise an IP address, and return any other text unchanged."""
    if _is_plain_ipv4(text) or not _MAY_BE_ADDRESS(text):
        return text
    address, percent, zone = text.partition("%")
    try:
        return f"{format_address(parse_ip(address))}{percent}{zone}"
    except ValueError:
        return text


def why_address_is_unusable(ip: IpAddress) -> Optional[str]:
    """Return why no host can be reached at an address, or None if the address is usable."""
    version, number = ip
    if version == 6 and not _has_prefix(number, _IPV4_MAPPED_PREFIX):
        if number >> 118 == 0x3FA:
            return "a link-local address is unusable without a zone ID"
        is_not_unicast = not number or number >> 120 == 0xFF
    else:
        number &= _IPV4_MASK
        is_not_unicast = number in (0, _IPV4_MASK) or number >> 28 == 0xE
    # Unspecified, multicast, broadcast. DNS filters answer a blocked name with 0.0.0.0 or ::
    return "it is not a unicast address" if is_not_unicast else None


def usable_addresses(texts: Sequence[str]) -> Sequence[str]:
    """Return the given addresses, leaving out those at which no host can be reached."""
    if not any(map(_MAY_BE_UNUSABLE, texts)):
        return texts
    return [text for text in texts if why_address_is_unusable(parse_ip(text)) is None]


def embedded_ipv4(number: int, prefixes: Sequence[Ipv6Prefix] = ()) -> Iterator[int]:
    """Yield the IPv4 addresses that may be embedded in an IPv4-mapped (RFC 4291) or NAT64 (RFC 6052) IPv6 address.

    :param prefixes: the network's own NAT64 prefixes, in addition to the well-known ones.
    """
    if _has_prefix(number, _IPV4_MAPPED_PREFIX) or _has_prefix(number, _NAT64):
        yield number & _IPV4_MASK
    elif _has_prefix(number, _LOCAL_NAT64):
        yield from (_extract_ipv4(number, length) for length in _PREFIX_LENGTHS if length >= _LOCAL_NAT64.length)
    yield from (_extract_ipv4(number, prefix.length) for prefix in prefixes if _has_prefix(number, prefix))


def possible_embedded_ipv4(number: int) -> Sequence[int]:
    """Return every IPv4 address that may be embedded in an IPv6 address: one per NAT64 prefix length (RFC 6052)."""
    return [_extract_ipv4(number, length) for length in _PREFIX_LENGTHS]


def nat64_prefixes(synthesized: Iterable[str]) -> list[Ipv6Prefix]:
    """Determine the network's NAT64 prefixes.

    :param synthesized: the AAAA records that DNS64 synthesised for the IPv4-only name ``ipv4only.arpa`` (RFC 7050
        section 3).
    """
    numbers = [parse_ip(text).number for text in synthesized]
    prefixes = {
        Ipv6Prefix(number >> (128 - length), length)
        for number in numbers
        for length in _PREFIX_LENGTHS
        if _extract_ipv4(number, length) in _IPV4_ONLY
    }
    return sorted(prefixes)


def _extract_ipv4(number: int, length: int) -> int:
    """Extract the embedded IPv4 address. Bits 64 to 71 are skipped unless the prefix covers them (RFC 6052, 2.2)."""
    if length > 64:
        return number >> (96 - length) & _IPV4_MASK
    return (number >> 64 << 56 | number & _LOW_56_BITS) >> (88 - length) & _IPV4_MASK


def _has_prefix(number: int, prefix: Ipv6Prefix) -> bool:
    return number >> (128 - prefix.length) == prefix.bits
