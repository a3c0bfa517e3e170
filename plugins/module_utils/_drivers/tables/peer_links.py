# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explains the links between members that are down, for systems whose members report only up or down.

The driver tests the members' peer ports itself, but only at the IP addresses at which it has just reached the members.
Another address may belong to a network that only the members can reach, so a failure there would prove nothing.
"""

import asyncio
from collections.abc import Mapping, Sequence, Set
from datetime import UTC, datetime
from typing import NamedTuple

from ..._io.port_probe import Certificate, PortProbe, probe_port
from ..._io.tls import matches_host
from ..._model.addresses import canonical_ip
from ..._model.endpoints import Endpoint
from ..._model.findings import Code, Finding

type Addresses = Mapping[str, Set[str]]
"""The IP addresses of each host name, empty if the name does not resolve."""
type _Place = tuple[str, int]

_OPEN_PORT = "open the port between the members"
_SEEN_FROM_HERE = {
    Code.PORT_CLOSED: (
        "the port refuses this host, so nothing listens on it or a firewall rejects it",
        "check the address and port on which the member listens for its peers",
    ),
    Code.NO_ROUTE: ("the port is unreachable from this host, so a firewall probably rejects it", _OPEN_PORT),
    Code.CONNECT_TIMEOUT: ("this host gets no reply from the port, so a firewall probably drops it", _OPEN_PORT),
}


class PeerPort(NamedTuple):
    """The port on which a member listens for its peers.

    ``reached_at``: the IP address at which the driver has reached the member, if it has.
    ``is_tls``: whether the member's settings turn on TLS for this port, or None if they are unknown.
    ``may_get_handshake``: whether the test may start a TLS handshake. A server may log a warning if it expects none.
    """

    endpoint: Endpoint
    reached_at: str
    is_tls: bool | None = None
    may_get_handshake: bool = True


class DownLink(NamedTuple):
    """A link that ``observer`` does not have to ``target``. Both are given by name.

    ``is_tls``: whether the observer connects with TLS, or None if that is unknown.
    ``is_tried``: whether the observer is known to try to connect.
    ``needs_cause``: whether to report the link only if a test finds a fault.
    """

    observer: str
    target: str
    endpoint: Endpoint
    is_tls: bool | None
    is_tried: bool = True
    needs_cause: bool = False


class PeerTls(NamedTuple):
    """A system's rules for TLS between its members, and its remedies for a fault."""

    checks_host: bool
    use_on_both: str
    trust_each_other: str


class PeerLinks(NamedTuple):
    """The links between members. ``up``: the pairs of observer and target whose link works. ``ports``: by name."""

    down: Sequence[DownLink]
    up: Set[tuple[str, str]]
    ports: Mapping[str, PeerPort]
    tls: PeerTls


class PeerLinkTester:
    """Tests the members' peer ports, each at most once until :meth:`clear` is called."""

    def __init__(self) -> None:
        self._probes: dict[_Place, PortProbe] = {}

    def clear(self) -> None:
        self._probes.clear()

    async def explain(self, links: PeerLinks, addresses: Addresses) -> tuple[Finding, ...]:
        """Return the findings for the links that are down, sorted by the names of their members."""
        diagnosis = _Diagnosis(links, addresses, self._probes)
        untested = {place: name for place, name in diagnosis.places.items() if place not in self._probes}
        probes = (probe_port(*place, links.ports[name].may_get_handshake) for place, name in untested.items())
        self._probes.update(zip(untested, await asyncio.gather(*probes), strict=True))
        return tuple(
            sorted(filter(None, map(diagnosis.describe, links.down)), key=lambda one: (one.observer, one.nodes))
        )


class _Diagnosis:
    """Finds the first stage at which a link fails. The ports and links that work can disprove a guess."""

    def __init__(self, links: PeerLinks, addresses: Addresses, probes: Mapping[_Place, PortProbe]) -> None:
        self._links = links
        self._addresses = addresses
        self._probes = probes
        self._reached = {target for _observer, target in links.up}

    @property
    def places(self) -> dict[_Place, str]:
        """The addresses and ports to test, each with its member."""
        endpoints = [(name, port.endpoint) for name, port in self._links.ports.items()]
        endpoints += [(link.target, link.endpoint) for link in self._links.down]
        return {place: name for name, endpoint in endpoints if (place := self._find_place(name, endpoint))}

    def describe(self, link: DownLink) -> Finding | None:
        probe = self._find_probe(link.target, link.endpoint)
        found = self._compare_protocols(link, probe) or self._check_port(link, probe) or self._check_tls(link, probe)
        if not found and link.needs_cause:
            return None
        found = found or self._list_suspects(link, probe)
        fact = "has no link to" if link.is_tried else "may not be able to connect to"
        evidence = f"{link.observer} {fact} {link.target} at {link.endpoint.host_and_port}"
        return Finding(found.cause, found.code, found.remedy, (evidence,), (link.target,), link.observer)

    def _find_place(self, name: str, endpoint: Endpoint) -> _Place | None:
        reached_at, hosts = self._links.ports[name].reached_at, (endpoint.host, *self._addresses.get(endpoint.host, ()))
        is_same = reached_at and canonical_ip(reached_at) in map(canonical_ip, hosts)
        return (reached_at, endpoint.port) if is_same and endpoint.port else None

    def _find_probe(self, name: str, endpoint: Endpoint | None = None) -> PortProbe | None:
        place = name in self._links.ports and self._find_place(name, endpoint or self._links.ports[name].endpoint)
        return self._probes[place] if place else None

    def _find_certificate(self, name: str) -> Certificate | None:
        probe = self._find_probe(name)
        return probe.certificate if probe else None

    def _compare_protocols(self, link: DownLink, probe: PortProbe | None) -> Finding | None:
        is_tls = self._links.ports[link.target].is_tls
        is_tls = probe.is_tls if probe and is_tls is None else is_tls
        if None in (is_tls, link.is_tls) or is_tls == link.is_tls:
            return None
        how, port = ("without", "requires") if is_tls else ("with", "does not use")
        cause = f"the connection is made {how} TLS, and the port {port} TLS"
        return Finding(cause, Code.TLS_FAILED, self._links.tls.use_on_both)

    def _check_port(self, link: DownLink, probe: PortProbe | None) -> Finding | None:
        if not probe or probe.failure not in _SEEN_FROM_HERE or self._is_reached_by_others(link):
            return None
        others = {name: one for name in self._links.ports if name != link.target and (one := self._find_probe(name))}
        # Peer ports are often open to the members only.
        may_be_shut_out = link.needs_cause or not self._reached.isdisjoint(others)
        if may_be_shut_out and all(one.failure for one in others.values()):
            return None
        cause, remedy = _SEEN_FROM_HERE[probe.failure]
        return Finding(cause, probe.failure, remedy)

    def _is_reached_by_others(self, link: DownLink) -> bool:
        return link.target in self._reached and link.endpoint == self._links.ports[link.target].endpoint

    def _check_tls(self, link: DownLink, probe: PortProbe | None) -> Finding | None:
        own, other = self._find_certificate(link.observer), probe.certificate if probe else None
        # Members that generate their own certificates do not verify them.
        if not other or (other.is_self_signed and (not own or own.is_self_signed)):
            return None
        for name, one in ((link.target, other), (link.observer, own)):
            if one and one.expires < datetime.now(UTC):
                cause = f"the peer certificate of {name} expired on {one.expires:%Y-%m-%d}"
                return Finding(cause, Code.TLS_FAILED, "renew that certificate")
        host = link.endpoint.host
        if own and not _has_same_issuer(own, other) and not self._do_issuers_work_together(own, other):
            issuer = "another CA of the same name" if own.issuer == other.issuer else repr(own.issuer)
            cause = (
                f"{link.target} has a peer certificate from {other.issuer!r}, and {link.observer} has one from "
                f"{issuer}, so one probably does not trust the other's CA"
            )
            return Finding(cause, Code.TLS_FAILED, self._links.tls.trust_each_other)
        is_accepted = self._is_reached_by_others(link) or matches_host(list(other.hosts), host)
        if self._links.tls.checks_host and not is_accepted:
            hosts = ", ".join(other.hosts[:5]) or "no host"
            cause = f"the peer certificate of {link.target} is valid for {hosts}, and not for {host}"
            return Finding(cause, Code.TLS_FAILED, "issue a certificate that has this host as an alternative name")
        return None

    def _do_issuers_work_together(self, one: Certificate, other: Certificate) -> bool:
        """Return True if two members with certificates from these CAs have a link."""
        certificates = {name: found for name in self._links.ports if (found := self._find_certificate(name))}
        first, second = (
            {name for name, found in certificates.items() if _has_same_issuer(found, wanted)} for wanted in (one, other)
        )
        return any(first.intersection(pair) and second.intersection(pair) for pair in self._links.up)

    def _list_suspects(self, link: DownLink, probe: PortProbe | None) -> Finding:
        host, cause = link.endpoint.host, ""
        works_in_reverse = (link.target, link.observer) in self._links.up
        uses_tls = link.is_tls or (link.is_tls is None and probe and probe.is_tls)
        suspects = ["the firewall between the members"]
        suspects += [] if canonical_ip(host) else ["how they resolve the host name"]
        suspects += ["their TLS settings for peers"] if uses_tls and not works_in_reverse else []
        if self._is_reached_by_others(link):
            cause = "other members reach that port"
        elif probe and not probe.failure:
            cause = "the port accepts connections from this host"
        elif not canonical_ip(host) and not self._addresses.get(host, True):
            cause = "the host name does not resolve on this host, and may not resolve for the members either"
        if works_in_reverse:
            cause = ", and ".join(filter(None, (cause, "the link in the other direction works")))
        return Finding(cause, Code.PEER_UNREACHABLE, f"check {', '.join(suspects)}, and their logs")


def _has_same_issuer(one: Certificate, other: Certificate) -> bool:
    return one.issuer == other.issuer and (
        None in (one.issuer_key, other.issuer_key) or one.issuer_key == other.issuer_key
    )
