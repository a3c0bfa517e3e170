# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Explains a failed query of an etcd node with what its peer port and the members' lists show.

A peer port answers ``GET /members`` without a login or a quorum, so these requests carry no password.
"""

import contextlib
import http.client
import json
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Any, NamedTuple

from ..._io.http import read_body
from ..._io.tls import TlsSettings
from ..._model.addresses import normalize_host
from ..._model.endpoints import HTTPS, Endpoint, try_parse_endpoint
from ..._model.errors import UnreachableError
from ..._model.findings import Code, Finding
from ..._model.observation import Unreachable
from ..common.tls_config import load_tls
from ..tables.member_lists import Member, hosts_and_ports_in_urls, ports_in_urls
from .connection import Connection
from .foreign_nodes import START_AGAIN, describe_founded_cluster, describe_survivor
from .ports import CLIENT_PORT, PEER_PORT

_SECONDS = 1.0
_MAX_BYTES = 1024 * 1024
_LIKE_A_PEER_PORT = (Code.WRONG_PROTOCOL, Code.TLS_FAILED, Code.CONNECTION_LOST)
"""The codes with which a client request to a peer port fails. The peers may use other TLS settings than clients."""
_USE_CLIENT_PORT = "Give the node's client port in the source, or set driver_config.client_port"


class PeerReply(NamedTuple):
    """The cluster id and the member list that a peer port returned. The members have only their URLs."""

    cluster: str
    members: Sequence[Member]


class _PeerConnection(Connection):
    async def read_members(self) -> PeerReply | None:
        with contextlib.closing(self), contextlib.suppress(UnreachableError):
            return await self._send_and_receive(_read_members, _SECONDS, _SECONDS)
        return None


class PeerPorts:
    """Queries peer ports, each at most once until :meth:`clear` is called."""

    def __init__(self, config: Mapping[str, Any]) -> None:
        self._config = config
        self._replies: dict[tuple[str, int, bool], PeerReply | None] = {}

    def clear(self) -> None:
        self._replies.clear()

    async def explain_wrong_port(self, why: Unreachable, host: str, port: int, known: Iterable[Member]) -> Unreachable:
        """Return a finding that names the peer port, if the query went to one. ``known``: the members, if any."""
        if why.code not in _LIKE_A_PEER_PORT:
            return why
        member = _find_member_with_peer_port(known, host, port)
        reply = None if member else await self._query(host, port, False) or await self._query(host, port, True)
        if not (member or reply):
            return _add_guess(why, port)
        member = member or _find_member_with_peer_port(reply.members if reply else (), host, port)
        clients = " or ".join(map(str, sorted(ports_in_urls(member.clients)))) if member else ""
        evidence = f"{Endpoint(host, port).host_and_port} serves etcd's peers"
        return replace(
            why,
            code=Code.WRONG_PORT,
            evidence=(f"{evidence}, and the member's client port is {clients}" if clients else evidence,),
            cause="the run queried the peer port instead of the client port",
            remedy=_USE_CLIENT_PORT,
        )

    async def explain_silent_newcomer(self, why: Unreachable, urls: Sequence[str], cluster: str) -> Unreachable:
        """Return a finding that a node is in another cluster, if its peer port shows that."""
        found = await self.find_other_cluster(urls, cluster)
        if found:
            return Unreachable.from_finding(found, silent=why.silent, phase=why.phase)
        if await self._query_urls(urls):
            return why
        guess = (
            "If the node has never held data and etcd's log on it shows 'cluster ID mismatch', it was started with "
            f"state new. {START_AGAIN}"
        )
        return replace(why, remedy=". ".join(filter(None, (why.remedy, guess)))) if urls and why.silent else why

    async def find_other_cluster(self, urls: Sequence[str], cluster: str) -> Finding | None:
        """Return a finding if the node at these peer URLs is not in ``cluster``.

        A node serves no clients until it has had a quorum. It may be a founder that the other founders reject, or a
        restarted member of an older cluster. Only a cluster that has had a quorum lists client URLs.
        """
        reply = await self._query_urls(urls)
        if not reply or reply.cluster == cluster:
            return None
        if any(member.clients for member in reply.members):
            return describe_survivor(reply.cluster, cluster)
        return describe_founded_cluster(reply.cluster, cluster, revision=0)

    async def _query_urls(self, urls: Sequence[str]) -> PeerReply | None:
        for one in filter(None, map(try_parse_endpoint, urls)):
            reply = await self._query(one.host, one.port or PEER_PORT, one.scheme == HTTPS)
            if reply:
                return reply
        return None

    async def _query(self, host: str, port: int, is_https: bool) -> PeerReply | None:
        key = host, port, is_https
        if key not in self._replies:
            self._replies[key] = await _PeerConnection(host, port, self._tls if is_https else None).read_members()
        return self._replies[key]

    @property
    def _tls(self) -> TlsSettings | None:
        """TLS settings that accept any certificate, because peers often have their own CA."""
        return load_tls({"tls": {**(self._config["tls"] or {}), "validate_certs": False}})


def _add_guess(why: Unreachable, port: int) -> Unreachable:
    if port == PEER_PORT:
        guess = f"Port {PEER_PORT} is usually etcd's peer port, and {CLIENT_PORT} its client port"
    elif why.code == Code.WRONG_PROTOCOL:
        guess = "The port may belong to another program"
    else:
        return why
    return replace(why, remedy=". ".join(filter(None, (why.remedy, guess))))


def _find_member_with_peer_port(members: Iterable[Member], host: str, port: int) -> Member | None:
    place = normalize_host(host), port
    return next((one for one in members if place in hosts_and_ports_in_urls(one.peers)), None)


def _read_members(client: http.client.HTTPConnection) -> PeerReply | None:
    client.request("GET", "/members", None, {})
    with client.getresponse() as response:
        cluster = response.getheader("X-Etcd-Cluster-ID", "") if response.status == http.client.OK else ""
        if not re.fullmatch("[0-9a-f]{1,16}", cluster):
            return None
        try:
            entries = json.loads(read_body(response, _MAX_BYTES))
            urls = [[tuple(map(str, one.get(key) or ())) for key in ("peerURLs", "clientURLs")] for one in entries]
        except ValueError, TypeError, AttributeError, RecursionError:
            return None
    return PeerReply(cluster, [Member("", peers=peers, clients=clients) for peers, clients in urls])
