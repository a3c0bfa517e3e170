# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses, normalises and compares IP addresses."""

from collections.abc import Iterable, Iterator, Sequence
from ipaddress import IPv4Address, IPv6Address, IPv6Network
from typing import Any

type IpAddress = IPv4Address | IPv6Address

_IPV4_MAPPED, _NAT64 = IPv6Network("::ffff:0:0/96"), IPv6Network("64:ff9b::/96")
# RFC 8215
_LOCAL_NAT64 = IPv6Network("64:ff9b:1::/48")
# RFC 6052 section 2.2
_PREFIX_LENGTHS = (32, 40, 48, 56, 64, 96)
# RFC 7050: the addresses from which a DNS64 resolver synthesises the AAAA records of ipv4only.arpa.
_IPV4_ONLY = (IPv4Address("192.0.0.170"), IPv4Address("192.0.0.171"))
_BROADCAST = IPv4Address("255.255.255.255")


def parse_ip(text: str) -> IpAddress:
    """Parse an IP address.

    :raises ValueError: the text is not an address, or has a zone.
    """
    if "%" in text:
        raise ValueError(f"{text!r} is not an IP address")
    return IPv6Address(text) if ":" in text else IPv4Address(text)


def canonical_ip(text: Any) -> str | None:
    """Return the canonical text of an address, or None if the value is not an address or has a zone."""
    try:
        return str(parse_ip(text)) if isinstance(text, str) else None
    except ValueError:
        return None


def normalize_host(host: str) -> str:
    """Normalise an IP address (RFC 5952) or a host name (lower case, no trailing dot)."""
    return normalize_address(host.lower().rstrip("."))


def shorten_host(host: str) -> str:
    """Return a host name without its domain, or an IP address unchanged."""
    return host if canonical_ip(host) else host.partition(".")[0]


def normalize_address(text: str) -> str:
    """Normalise an IP address, and return any other text unchanged."""
    if ":" not in text:  # an IPv4 address has only one spelling
        return text
    address, percent, zone = text.partition("%")
    return f"{canonical_ip(address) or address}{percent}{zone}"


def why_address_is_unusable(ip: IpAddress) -> str | None:
    """Return why no host can be reached at an address, or None if the address is usable."""
    if isinstance(ip, IPv6Address):
        ip = ip.ipv4_mapped or ip
    if ip.version == 6 and ip.is_link_local:
        return "a link-local address is unusable without a zone ID"
    # DNS filters answer a blocked name with 0.0.0.0 or ::
    return "it is not a unicast address" if ip.is_unspecified or ip.is_multicast or ip == _BROADCAST else None


def usable_addresses(texts: Sequence[str]) -> Sequence[str]:
    """Return the given addresses, leaving out those at which no host can be reached."""
    return [text for text in texts if why_address_is_unusable(parse_ip(text)) is None]


def embedded_ipv4(ip: IpAddress, prefixes: Sequence[IPv6Network] = ()) -> Iterator[IPv4Address]:
    """Yield the IPv4 addresses that may be embedded in an IPv4-mapped (RFC 4291) or NAT64 (RFC 6052) IPv6 address.

    :param prefixes: the network's own NAT64 prefixes, in addition to the well-known ones.
    """
    if ip in _LOCAL_NAT64:
        yield from (_extract_ipv4(ip, length) for length in _PREFIX_LENGTHS if length >= _LOCAL_NAT64.prefixlen)
    yield from (_extract_ipv4(ip, prefix.prefixlen) for prefix in (_IPV4_MAPPED, _NAT64, *prefixes) if ip in prefix)


def possible_embedded_ipv4(ip: IpAddress) -> Sequence[IPv4Address]:
    """Return every IPv4 address that may be embedded in an IPv6 address: one per NAT64 prefix length (RFC 6052)."""
    return [_extract_ipv4(ip, length) for length in _PREFIX_LENGTHS]


def nat64_prefixes(synthesized: Iterable[str]) -> list[IPv6Network]:
    """Determine the network's NAT64 prefixes.

    :param synthesized: the AAAA records that DNS64 synthesised for the IPv4-only name ``ipv4only.arpa`` (RFC 7050
        section 3).
    """
    prefixes = {
        IPv6Network((ip, length), strict=False)
        for ip in map(IPv6Address, synthesized)
        for length in _PREFIX_LENGTHS
        if _extract_ipv4(ip, length) in _IPV4_ONLY
    }
    return sorted(prefixes)


def _extract_ipv4(ip: IpAddress, length: int) -> IPv4Address:
    """Extract the embedded IPv4 address. Bits 64 to 71 are skipped unless the prefix covers them (RFC 6052, 2.2)."""
    packed = ip.packed if length > 64 else ip.packed[:8] + ip.packed[9:]
    return IPv4Address(packed[length // 8 :][:4])
