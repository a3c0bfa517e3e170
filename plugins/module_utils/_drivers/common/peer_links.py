# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explains the links between members that the members report as down, for systems that report only up or down.

The driver tests the same port itself, but only at the IP address at which the member has just responded. Another
address may belong to a network that only the members can reach, so a failure there would prove nothing.
"""

from __future__ import annotations

import asyncio
from typing import Iterable, NamedTuple, Optional

from ..._io.net import DeadlinePassed, classify_connect_error, open_tcp_socket, parse_ip_literal
from ..._model.addresses import canonical_ip
from ..._model.endpoints import Endpoint
from ..._model.findings import Code, Finding
from .member_lists import ClusterSnapshot, R

_TIMEOUT = 1.0
_OPEN_PORT = "open the port between the members"
_SEEN_FROM_HERE = {
    Code.PORT_CLOSED: (
        "the port refuses this host too, so nothing listens on it or a firewall rejects it",
        "check the address and port on which the member listens for its peers",
    ),
    Code.NO_ROUTE: ("the port is unreachable from this host too, so a firewall probably rejects it", _OPEN_PORT),
    Code.CONNECT_TIMEOUT: ("this host gets no reply from the port either, so a firewall probably drops it", _OPEN_PORT),
}


class DownLink(NamedTuple):
    """A member's report that it has no link to another member. Both respond to the driver, and are given by id."""

    observer: str
    target: str
    endpoint: Endpoint
    is_tls: bool


class PeerLinkTester:
    """Tests the ports of links that are down, each at most once until :meth:`clear` is called."""

    def __init__(self) -> None:
        self._failures: dict[tuple[str, int], Optional[Code]] = {}

    def clear(self) -> None:
        self._failures.clear()

    async def explain(self, snapshot: ClusterSnapshot[R], links: Iterable[DownLink]) -> tuple[Finding, ...]:
        """Return a finding for each link, sorted by the names of its members."""
        places = {link: _find_testable_place(snapshot, link) for link in links}
        untested = sorted(set(filter(None, places.values())) - self._failures.keys())
        if untested:
            self._failures.update(zip(untested, await asyncio.gather(*(_test_port(*one) for one in untested))))
        found = (self._describe(snapshot, link, place) for link, place in places.items())
        return tuple(sorted(found, key=lambda one: (one.observer, one.nodes)))

    def _describe(self, snapshot: ClusterSnapshot[R], link: DownLink, place: Optional[tuple[str, int]]) -> Finding:
        observer, target = snapshot.member_names_by_id[link.observer], snapshot.member_names_by_id[link.target]
        host, failure = link.endpoint.host, self._failures[place] if place else None
        suspects = ["the firewall between the members"]
        suspects += [] if canonical_ip(host) else ["how they resolve the host name"]
        suspects += ["their TLS settings for peers"] if link.is_tls else []
        code, cause, remedy = Code.PEER_UNREACHABLE, "", f"check {', '.join(suspects)}, and their logs"
        if failure in _SEEN_FROM_HERE:
            code, (cause, remedy) = failure, _SEEN_FROM_HERE[failure]
        elif place and not failure:
            cause = "the port accepts connections from this host"
        elif not canonical_ip(host) and not snapshot.addresses.get(host, True):
            cause = "the host name does not resolve on this host, and may not resolve for the members either"
        evidence = f"{observer} has no link to {target} at {link.endpoint.host_and_port}"
        return Finding(cause, code, remedy, (evidence,), (target,), observer)


def _find_testable_place(snapshot: ClusterSnapshot[R], link: DownLink) -> Optional[tuple[str, int]]:
    reached_at, (host, port, _scheme) = snapshot.responding_reports[link.target].peer_ip, link.endpoint
    is_same = reached_at and canonical_ip(reached_at) in map(canonical_ip, (host, *snapshot.addresses.get(host, ())))
    return (reached_at, port) if is_same and port else None


async def _test_port(ip: str, port: int) -> Optional[Code]:
    """Return why a TCP connection fails, or None if it succeeds."""
    address = parse_ip_literal(ip)
    if not address:
        return Code.UNREACHABLE
    try:
        (await open_tcp_socket(address, port, asyncio.get_running_loop().time() + _TIMEOUT)).close()
    except (OSError, DeadlinePassed) as error:
        return classify_connect_error(error)
    return None
