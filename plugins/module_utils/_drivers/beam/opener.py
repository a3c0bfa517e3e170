# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Opens connections to Erlang nodes, and chooses the advice for a connection that fails."""

import asyncio
import contextlib
from collections.abc import Mapping, Sequence
from fnmatch import fnmatchcase
from typing import Any

from ..._erldist.calls import RemoteCall
from ..._erldist.connection import NodeConnection
from ..._erldist.errors import (
    COOKIE,
    EPMD,
    HANDSHAKE,
    PORT,
    CookieRejected,
    EpmdUnreachable,
    NodeUnreachable,
    NotRegistered,
    WrongNode,
)
from ..._io.secrets import may_be_altered_by_yaml, secret_variants
from ..._model.errors import PortForwardError, UnreachableError
from ..._model.findings import Code, Fact
from ..._model.nodes import Node
from ..._model.options import Topology
from ..base import ConnectionPhase
from ..common.tls_config import load_tls
from .cookie import load_cookie
from .node_transports import Transport
from .options import PORT_FORWARD
lazy from .forwarded_transport import PortForwardTransport  # most runs need no Kubernetes client

_LOCAL_HOSTS = ("localhost", "127.0.0.1", "::1")
_UNREGISTERS_WITHIN = 0.2
"""Seconds after which epmd has dropped a node that has exited."""
_NETWORK_GUIDE = "erlang.rst#what-has-to-be-reachable"
_FORWARD_PHASE = ConnectionPhase(
    PortForwardError.phase,
    "check why the API server cannot forward a port to the pod",
    "erlang.rst#port-forwarding-in-kubernetes",
)
_EPMD_PHASE = ConnectionPhase(EPMD, "start the node, and check that this host can reach its epmd", _NETWORK_GUIDE)
_NODE_PHASES = (
    ConnectionPhase(PORT, "start the node, and check that this host can reach its distribution port", _NETWORK_GUIDE),
    ConnectionPhase(
        HANDSHAKE,
        "check that the node name is correct, and that both sides use TLS or neither does",
        "erlang.rst#names",
    ),
    ConnectionPhase(
        COOKIE, "set the topology's cookie to the Erlang cookie that the node uses", "erlang.rst#the-cookie"
    ),
    ConnectionPhase("view", "check the node's log", "troubleshooting.rst#an-erlang-node-is-unreachable"),
)


class ConnectionOpener:
    """Opens connections to the Erlang nodes of one topology, all with the same cookie, TLS settings and transport.

    :raises OptionError: a file with a cookie, a certificate or a key cannot be used.
    :raises MissingLibraryError: a Python library that the transport needs is not installed.
    """

    def __init__(self, topology: Topology) -> None:
        self._config = topology.driver_config
        self._source = topology.source
        self._is_mesh = topology.driver == "erlang"
        self._cookies = secret_variants(load_cookie(self._config))
        self._tls = load_tls(self._config)
        self.uses_tls = self._tls is not None
        self.transport = Transport()
        if self._config["transport"] == PORT_FORWARD:
            self.transport = PortForwardTransport(topology.source)

    async def look_up_ports(self, nodes: Sequence[Node]) -> None:
        """Look up the nodes' ports before connecting, with one query for each epmd that several nodes share."""
        if not self._config["port"]:
            await self.transport.look_up_ports(
                [node for node in nodes if not node.known_port], self._config["epmd_port"]
            )

    async def open(self, node: Node, calls: Sequence[RemoteCall]) -> NodeConnection:
        """Connect to a node. If the cookie has surrounding whitespace, try it stripped first, then as given.

        :param calls: the first remote calls, which are sent with the handshake.
        :raises UnreachableError: the node cannot be reached.
        """
        *others, last = self._cookies
        for cookie in others:
            with contextlib.suppress(CookieRejected):
                return await self._open_with_cookie(cookie, node, calls)
        try:
            return await self._open_with_cookie(last, node, calls)
        except CookieRejected as error:
            if self._config["cookie"] and may_be_altered_by_yaml(last):
                error.explain("erlang.unquoted_cookie")
            raise

    async def _open_with_cookie(self, cookie: str, node: Node, calls: Sequence[RemoteCall]) -> NodeConnection:
        """Connect to a node with the given cookie.

        A configured port is used if there is one. Otherwise epmd is queried, and the port from discovery is the
        fallback.
        """
        try:
            return await self._open_at_port(self._config["port"] or node.known_port, cookie, node, calls)
        except EpmdUnreachable as no_epmd:
            if no_epmd.is_down:
                no_epmd.explain("erlang.epmd_closed")
                no_epmd.facts_if_odd = frozendict(is_odd=True)
            # After a timeout of epmd, a second attempt would cost a second timeout.
            if not node.port or not no_epmd.is_down:
                raise
            try:
                return await self._open_at_port(node.port, cookie, node, calls)
            except CookieRejected:
                raise
            except UnreachableError:
                # The port may serve another protocol, so its failure proves nothing about the node.
                raise no_epmd from None

    async def _open_at_port(
        self, port: int | None, cookie: str, node: Node, calls: Sequence[RemoteCall], is_repeated: bool = False
    ) -> NodeConnection:
        try:
            return await self.transport.open(
                node,
                cookie=cookie,
                port=port,
                epmd_port=self._config["epmd_port"],
                own_name=self._config["node_name"],
                first=calls,
                tls=self._tls,
                timeout=self._config["timeout"],
            )
        except (WrongNode, NotRegistered) as error:
            if isinstance(error, NotRegistered):
                self._explain_missing_node(node, error)
            elif node.address:  # only the listed nodes have an address
                self._explain_other_name(node, error)
            if "other_applications" in self._config:
                self._check_for_other_application(node, error)
            raise
        except NodeUnreachable as error:
            if port or error.finding.code != Code.PORT_CLOSED:
                raise
            # Without a given port, epmd has just reported this one.
            if is_repeated:
                error.explain("erlang.port_closed_but_running")
                error.is_down = False
                raise
        await asyncio.sleep(_UNREGISTERS_WITHIN)
        return await self._open_at_port(port, cookie, node, calls, is_repeated=True)

    def _explain_missing_node(self, node: Node, error: NotRegistered) -> None:
        """Name the node that runs in place of a listed one, if the host has only one and its name is not configured."""
        patterns, listed = self._config.get("other_applications") or (), node.name.partition("@")[0]
        found = [one for one in error.registered if not any(fnmatchcase(one, pattern) for pattern in patterns)]
        is_single = node.address and len(found) == 1
        if is_single and (naming := self._source.advise_on_name(node, found[0] + node.name.removeprefix(listed))):
            self._advise_on_name(error, "erlang.other_basename", found=found[0], listed=listed, naming=naming)
        else:
            may_be_misnamed = bool(node.address and error.registered and self._source.config.get("node_basename"))
            error.finding = error.finding.with_facts(is_mesh=self._is_mesh, may_be_misnamed=may_be_misnamed)

    def _explain_other_name(self, node: Node, error: WrongNode) -> None:
        real_name, listed_hosts = str(error.answers_as), {node.address, node.name.partition("@")[2]}
        if real_name.partition("@")[2] in _LOCAL_HOSTS and listed_hosts.isdisjoint(_LOCAL_HOSTS):
            error.explain("erlang.local_name")
        elif (naming := self._source.advise_on_name(node, real_name)) or self._source.config.get("node_basename"):
            self._advise_on_name(error, "erlang.misnamed", naming=naming)

    def _advise_on_name(self, error: UnreachableError, template: str, **facts: Fact) -> None:
        """Advise a change to the source's naming options, unless they work for other nodes."""
        error.explain(template, **facts)
        if self._source.config.get("node_basename"):
            error.facts_if_odd = frozendict(naming="")

    def _check_for_other_application(self, node: Node, error: UnreachableError) -> None:
        """Mark the error if another application runs at the node's address, or else name the option that says so."""
        found = error.registered if isinstance(error, NotRegistered) else [str(error.answers_as).partition("@")[0]]
        if not found or node.name.partition("@")[0] in found:
            return
        patterns = self._config["other_applications"] or ()
        error.has_other_application = any(fnmatchcase(name, pattern) for name in found for pattern in patterns)
        has_basename = any(source.config.get("node_basename") for source in self._source.parts)
        if node.address and has_basename and not error.has_other_application:
            # If no node has the listed basename, the option would only hide that the basename is wrong.
            error.facts_if_odd = frozendict(error.facts_if_odd, may_be_shared=True)


def connection_phases(config: Mapping[str, Any]) -> Sequence[ConnectionPhase]:
    """Return the steps of connecting to a member, including the port-forward and epmd steps only if they are used."""
    forward = (_FORWARD_PHASE,) if config["transport"] == PORT_FORWARD else ()
    return (*forward, *(() if config["port"] else (_EPMD_PHASE,)), *_NODE_PHASES)
