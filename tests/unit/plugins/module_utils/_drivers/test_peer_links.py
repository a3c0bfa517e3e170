# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A guess about a link between members is dropped if another link or port disproves it."""

import asyncio
from datetime import UTC, datetime

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.tables import peer_links
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.tables.peer_links import (
    DownLink,
    PeerLinks,
    PeerLinkTester,
    PeerPort,
    PeerTls,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._io.port_probe import Certificate, PortProbe
from ansible_collections.selfheal.cluster.plugins.module_utils._model.endpoints import Endpoint
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Code

ADDRESSES = {"a": "10.0.0.1", "b": "10.0.0.2", "c": "10.0.0.3"}
HOSTS = tuple(ADDRESSES.values())
CLOSED = PortProbe(Code.PORT_CLOSED)


def tls(issuer="CA", key=None, is_self_signed=False, hosts=HOSTS):
    expires = datetime(9999, 1, 1, tzinfo=UTC)
    return PortProbe(None, True, Certificate(issuer, key, is_self_signed, hosts, expires))


CASES = {
    "another CA": ((tls(), tls(), tls("other")), (), Code.TLS_FAILED),
    "another CA of the same name": ((tls(key=b"1"), tls(key=b"1"), tls(key=b"2")), (), Code.TLS_FAILED),
    "both CAs are trusted": ((tls(), tls(), tls("other")), ("cb",), Code.PEER_UNREACHABLE),
    "auto TLS": ([tls(name, is_self_signed=True, hosts=()) for name in "abc"], (), Code.PEER_UNREACHABLE),
    "another host": ((tls(), tls(), tls(hosts=("x",))), (), Code.TLS_FAILED),
    "another member accepts the host": ((tls(), tls(), tls(hosts=("x",))), ("bc",), Code.PEER_UNREACHABLE),
    "closed port": ((tls(), tls(), CLOSED), (), Code.PORT_CLOSED),
    "another member reaches the port": ((tls(), tls(), CLOSED), ("bc",), Code.PEER_UNREACHABLE),
    "working ports are closed to the controller too": ((CLOSED,) * 3, (), Code.PEER_UNREACHABLE),
}


@pytest.mark.parametrize(("probes", "up", "code"), CASES.values(), ids=CASES)
def test_link_from_a_to_c(probes, up, code, monkeypatch):
    async def probe_port(address, *_rest):
        return dict(zip(ADDRESSES.values(), probes, strict=True))[address]

    monkeypatch.setattr(peer_links, "probe_port", probe_port)
    ports = {name: PeerPort(Endpoint(address, 2380), address) for name, address in ADDRESSES.items()}
    down = [DownLink("a", "c", ports["c"].endpoint, True)]
    links = PeerLinks(down, set(map(tuple, ("ab", "ba", *up))), ports, PeerTls(True, "", ""))
    (found,) = asyncio.run(PeerLinkTester().explain(links, {}))
    assert (found.code, found.observer, found.nodes) == (code, "a", ("c",))
