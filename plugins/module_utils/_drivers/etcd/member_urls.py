# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derives the URLs and etcd flags for a new or moved member from the existing members' URLs. No I/O."""

from collections.abc import Callable, Iterable, Mapping, Sequence, Set
from dataclasses import dataclass
from operator import attrgetter
from typing import Any, NamedTuple

from ..._model.addresses import canonical_ip, normalize_host
from ..._model.endpoints import HTTP, HTTPS, Endpoint, parse_port, try_parse_endpoint
from ..._model.nodes import MEMBER_NAME, Node, node_host
from ..tables.member_lists import (
    Member,
    PortsAndHostsForMatching,
    hosts_and_ports_in_urls,
    hosts_in_urls,
    ports_in_urls,
)
from .ports import CLIENT_PORT, PEER_PORT, is_beyond_reach_of, is_loopback_host, node_peer_addresses
from .settings import MemberSettings, choose_inherited_variables, format_start_options

_SET_PEER_PORT = "set the node's peer_port, or give its peer address with a port in driver_config.peer_addresses"
_member_peer_urls, _member_client_urls = attrgetter("peers"), attrgetter("clients")


class GrpcAndHttpPorts(NamedTuple):
    """The ports of a member that serves gRPC and HTTP separately (``--listen-client-http-urls``)."""

    http: int
    grpc: int


class GuessedPeerUrls(NamedTuple):
    """The probable new peer URLs of a member that has moved.

    ``is_certain``: whether the URLs are certain enough to be registered automatically.
    """

    urls: tuple[str, ...] = ()
    is_certain: bool = False


@dataclass(frozen=True)
class MemberUrlGuesser:
    """Derives the URLs and ports of a new or moved member from those of the existing members.

    ``members``: the member list, without members whose data is gone.
    ``examples``: a ``(node, member)`` pair for each discovered node that responded as a healthy member.
    ``addresses``: the IP addresses of each host, empty if the host name does not resolve.
    ``voters``: the settings of the voters that responded, which a new member inherits.
    """

    config: Mapping[str, Any]
    members: Sequence[Member] = ()
    examples: Sequence[tuple[Node, Member]] = ()
    addresses: Mapping[str, Set[str]] = frozendict()
    http_port: GrpcAndHttpPorts | None = None
    voters: Sequence[MemberSettings] = ()

    def expected_ports_and_hosts(self, node: Node, queried: int) -> PortsAndHostsForMatching:
        """Return the ports and hosts expected in a node's URLs, which are used to match the node to a member.

        :param queried: the port on which the node is queried.
        """
        given = node_peer_addresses(node, self.config)
        own_hosts = {normalize_host(host) for host in (node_host(node), node.name.rpartition("@")[2])}
        listed = {port for port in (node.port, node.peer_port) if port and port != queried}
        return PortsAndHostsForMatching(
            self._new_member_client_port(node),
            (given[0].port if given else None) or self._new_member_peer_port(node),
            frozenset((host, port) for host in own_hosts for port in listed),
            frozenset([*(one.host for one in given), self._choose_url_host(node, _member_peer_urls)]),
        )

    def peer_urls(self, node: Node) -> tuple[str, ...]:
        """Return the peer URLs to register when a node is added.

        :raises ValueError: the URLs cannot be derived, or a member already uses one. The message names the option to
            set.
        """
        given = node_peer_addresses(node, self.config)
        if not given and self._uses_separate_network_for_peers():
            example, member = next(
                pair for pair in self.examples if not self._urls_point_to_node(pair[0], pair[1].peers)
            )
            raise ValueError(
                "the node's peer address is unknown, because the members' peer URLs differ from their discovered "
                f"addresses ({example.name} was discovered at {node_host(example)} and has the peer URL "
                f"{','.join(member.peers)}). Set the new node's peer address in driver_config.peer_addresses, or as "
                "its peer_address. If the member's peer URL is outdated, correct it with etcdctl member update"
            )
        lacks_peer_host = not given and self._is_address_unclear(node, _member_peer_urls)
        if lacks_peer_host or (self._is_address_unclear(node, _member_client_urls) and not self._has_one_host()):
            found = ", ".join(sorted(self.addresses.get(node_host(node), ()))) or "no address"
            option = " or in driver_config.peer_addresses" if self._has_one_host() else ""
            raise ValueError(
                f"the node's address is unclear: the members' URLs have IP addresses, and {node_host(node)} resolves "
                f"to {found}. Give the node's IP address in the source{option}"
            )
        # A mix of schemes means that the cluster is migrating to https.
        is_encrypted = any(url.startswith("https:") for one in self.members if one.started for url in one.peers)
        port = self._new_member_peer_port(node)
        endpoints = given or [Endpoint(self._choose_url_host(node, _member_peer_urls))]
        if not port and not all(one.port for one in endpoints):
            raise ValueError(f"the node's peer port cannot be derived from the ports of the members: {_SET_PEER_PORT}")
        urls = _build_sorted_urls(endpoints, HTTPS if is_encrypted else HTTP, port)
        taken = self._find_url_in_use(urls, self.members)
        if taken and (given or self._new_member_client_port(node)):
            raise ValueError(
                f"the node's peer URL would be {taken}, but a member already uses that host and port: {_SET_PEER_PORT}"
            )
        return urls

    def guess_new_peer_urls(self, node: Node, member: Member) -> GuessedPeerUrls:
        """Guess the current peer URLs of a member that the other members can no longer reach at its registered URLs."""
        old = next(filter(None, map(try_parse_endpoint, member.peers)), None)
        given, host = node_peer_addresses(node, self.config), self._choose_url_host(node, _member_peer_urls)
        if not old or not (given or (len(member.peers) == 1 and not self._uses_separate_network_for_peers())):
            return GuessedPeerUrls()
        if not given and self._is_address_unclear(node, _member_peer_urls):
            return GuessedPeerUrls()
        port = self.config["peer_port"] or node.peer_port or old.port
        urls = _build_sorted_urls(given or [Endpoint(host)], old.scheme or HTTP, port)
        if set(urls) == set(member.peers) or (
            not given and self._urls_point_to_node(node, member.peers) and port == old.port
        ):
            return GuessedPeerUrls()
        # A member publishes its client URLs at each start. A host name is never replaced by an address.
        is_confirmed = self._urls_point_to_node(node, member.clients) and not (
            canonical_ip(host) and not canonical_ip(old.host)
        )
        others = [one for one in self.members if one.id != member.id]
        return GuessedPeerUrls(urls, bool(given or is_confirmed) and not self._find_url_in_use(urls, others))

    def guess_external_peer_url(self, node: Node, member: Member) -> str:
        """Return the URL to replace a member's peer URL on loopback, or an empty string if the node is there too."""
        old = try_parse_endpoint(member.peers[0]) or Endpoint("")
        new = next(iter(node_peer_addresses(node, self.config)), Endpoint(node_host(node)))
        if not is_beyond_reach_of(new.host, hosts_in_urls(member.peers)):
            return ""
        return _build_sorted_urls([new], old.scheme or HTTP, old.port)[0]

    def startup_environment(
        self, member: Member, members: Sequence[Member], name: str, node: Node | None
    ) -> dict[str, str]:
        """Return the environment variables needed to start etcd on a newly added member.

        :param members: the whole member list.
        """
        name = str((node and node.attributes.get(MEMBER_NAME)) or name)
        if any(one.name == name for one in members):
            name = f"{name}-{member.id}"  # etcd would take two entries of one name for one member
        cluster = [f"{one.name or one.id}={url}" for one in members if one.id != member.id for url in one.peers]
        clients = (try_parse_endpoint(url) for one in members for url in one.clients)
        usual = next(filter(None, clients), Endpoint("", CLIENT_PORT, HTTP))
        peer_host = next(iter(hosts_in_urls(member.peers)), "")
        host = self._choose_client_host(node, peer_host) if node else peer_host
        client = _build_url(usual.scheme or HTTP, host, (node and self._new_member_client_port(node)) or usual.port)
        options = {
            "ETCD_NAME": name,
            "ETCD_LISTEN_PEER_URLS": _listen_urls(member.peers),
            "ETCD_LISTEN_CLIENT_URLS": _listen_urls([client]),
        }
        if self.http_port:
            port = self.config["client_port"] or (node and node.known_port) or self.http_port.http
            options["ETCD_LISTEN_CLIENT_HTTP_URLS"] = _listen_urls([_build_url(usual.scheme or HTTP, host, port)])
        return {
            **options,
            "ETCD_ADVERTISE_CLIENT_URLS": client,
            "ETCD_INITIAL_ADVERTISE_PEER_URLS": ",".join(member.peers),
            "ETCD_INITIAL_CLUSTER": ",".join([*cluster, *(f"{name}={url}" for url in member.peers)]),
            "ETCD_INITIAL_CLUSTER_STATE": "existing",
            **choose_inherited_variables(self.voters),
        }

    def format_start_advice(self, member: Member, options: Mapping[str, str]) -> str:
        """Return instructions for starting a new member with the result of :meth:`startup_environment`."""
        settings = format_start_options(options, self.voters)
        return f"start etcd for member {member.id} with an empty data directory and {settings}"

    def _new_member_client_port(self, node: Node) -> int | None:
        """Return the port for a new member's client URL, derived from the port that discovery gives for the node.

        Return None if discovery gives no port, or if ``driver_config.client_port`` is set.
        """
        port = None if self.config["client_port"] else node.known_port
        return parse_port(port - self.http_port.http + self.http_port.grpc) if port and self.http_port else port

    def _new_member_peer_port(self, node: Node) -> int | None:
        """Return the port for a new member's peer URL, or None if it cannot be derived.

        A configured peer port is used if there is one. A node with the default client port gets 2380. Any other node
        gets its client port plus the offset between client and peer port, which must be the same on all members.
        """
        configured: int | None = self.config["peer_port"] or node.peer_port
        client = self._new_member_client_port(node)
        if configured or client is None or client == CLIENT_PORT:
            return configured or PEER_PORT
        distances = {
            peer - own
            for one in self.members
            for peer in ports_in_urls(one.peers)
            for own in ports_in_urls(one.clients)
        }
        return parse_port(client + distances.pop()) if len(distances) == 1 else None

    def _choose_url_host(self, node: Node, urls_of: Callable[[Member], Sequence[str]]) -> str:
        """Return the host for a node's URL: its name if the members are registered by name, otherwise its address.

        The name is shortened or extended to match the form of the members' names, such as ``etcd-3.etcd`` in a
        StatefulSet.
        """
        addresses = self._find_url_addresses(node, urls_of) or ()
        if len(addresses) == 1:
            return addresses[0]
        name = node_host_name(node)
        names = [
            (node_host_name(one), host)
            for one, member in self.examples
            for host in _host_names_in_urls(urls_of(member))
        ]
        if not name or not names:
            return node_host(node)
        if any(listed == host for listed, host in names):
            return name
        for listed, host in names:
            if listed and listed.startswith(f"{host}.") and name.endswith(listed[len(host) :]):
                return name[: len(host) - len(listed)]
        domains = {host[len(listed) :] for listed, host in names if listed and host.startswith(f"{listed}.")}
        if len(domains) == 1 and "." not in name:
            return name + domains.pop()
        return name if "." in name else node_host(node)

    def _find_url_addresses(self, node: Node, urls_of: Callable[[Member], Sequence[str]]) -> list[str] | None:
        """Return those addresses of a node's host name that are of the same kind as the addresses in the members' URLs.

        Return None if the source gives the node's address, or if the members are not registered by their addresses.
        """
        if not _host_names_in_urls([node_host(node)]):
            return None
        own = [
            host
            for one, member in self.examples
            for host in map(normalize_host, hosts_in_urls(urls_of(member)))
            if self._host_name_and_addresses(host) & self._host_name_and_addresses(node_host(one))
        ]
        if not own or not all(map(canonical_ip, own)):
            return None
        kinds = set(map(_address_kind, own))
        return [one for one in self.addresses.get(node_host(node), ()) if _address_kind(one) in kinds]

    def _is_address_unclear(self, node: Node, urls_of: Callable[[Member], Sequence[str]]) -> bool:
        addresses = self._find_url_addresses(node, urls_of)
        return addresses is not None and len(addresses) != 1

    def _has_one_host(self) -> bool:
        """Return True if every member has the same hosts in its client URLs and its peer URLs."""
        return all(set(hosts_in_urls(one.peers)) == set(hosts_in_urls(one.clients)) for _node, one in self.examples)

    def _choose_client_host(self, node: Node, peer_host: str) -> str:
        """Return the host for a node's client URL.

        If every member has the same host in its client URL and its peer URL, this is normally ``peer_host``.
        """
        is_unclear = self._is_address_unclear(node, _member_client_urls)
        is_derived = not node_peer_addresses(node, self.config)
        return (
            peer_host
            if self._has_one_host() and (is_derived or is_unclear or self._uses_separate_network_for_peers())
            else self._choose_url_host(node, _member_client_urls)
        )

    def _uses_separate_network_for_peers(self) -> bool:
        """Return True if the members seem to use a separate network for peer traffic.

        This is assumed if most members have a peer URL that differs from the name and address found by discovery.
        """
        at_node = {member.id for node, member in self.examples if self._urls_point_to_node(node, member.peers)}
        return 2 * len(at_node) < len({member.id for _node, member in self.examples})

    def _urls_point_to_node(self, node: Node, urls: Sequence[str]) -> bool:
        """Return True if one of the URLs has the node's name or address."""
        own = self._host_name_and_addresses(node_host(node)) | {self._choose_url_host(node, _member_peer_urls)}
        # A name that does not resolve here is a client host too, so it is not on a separate network.
        shared = {
            host
            for _node, one in self.examples
            for host in _host_names_in_urls(one.clients)
            if not self.addresses.get(host)
        }
        return any(
            own & self._host_name_and_addresses(host) or normalize_host(host) in shared for host in hosts_in_urls(urls)
        )

    def _host_name_and_addresses(self, host: str) -> set[str]:
        return {normalize_host(place) for place in (host, *self.addresses.get(host, ()))}

    def _find_url_in_use(self, urls: Iterable[str], members: Sequence[Member]) -> str | None:
        """Return the first URL whose host and port are already used by a member, or None."""
        used = hosts_and_ports_in_urls(url for member in members for url in (*member.peers, *member.clients))
        return next((url for url in urls if hosts_and_ports_in_urls([url]) & used), None)


def node_host_name(node: Node) -> str | None:
    """Return the host name in a node's name, or None if the name holds an IP address or no host."""
    return next(iter(_host_names_in_urls([node.name.rpartition("@")[2]])), None)


def _address_kind(address: str) -> tuple[bool, bool]:
    """Return whether an address is IPv6, and whether it is local. Debian resolves a host's own name to 127.0.1.1."""
    return ":" in address, is_loopback_host(address)


def _host_names_in_urls(urls: Iterable[str]) -> list[str]:
    """Return the hosts of URLs that are names and not IP addresses."""
    return [normalize_host(host) for host in hosts_in_urls(urls) if not canonical_ip(host.partition("%")[0])]


def _build_url(scheme: str, host: str, port: int | None) -> str:
    return f"{scheme}://{Endpoint(host, port).host_and_port}"


def _build_sorted_urls(endpoints: Iterable[Endpoint], scheme: str, port: int | None) -> tuple[str, ...]:
    """Return the endpoints as URLs, sorted as etcd stores them. ``scheme`` and ``port`` fill in missing parts."""
    return tuple(sorted({_build_url(one.scheme or scheme, one.host, one.port or port) for one in endpoints}))


def _listen_urls(urls: Iterable[str]) -> str:
    """Convert advertised URLs to listen URLs. etcd cannot bind to a host name, so a name becomes ``0.0.0.0``."""
    endpoints = [one for one in map(try_parse_endpoint, urls) if one]
    named = {one.port for one in endpoints if not canonical_ip(one.host)}
    listen = (one._replace(host="0.0.0.0") if one.port in named else one for one in endpoints)  # noqa: S104
    return ",".join(_build_sorted_urls(listen, HTTP, None))
