# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connects to the nodes of a Redis Cluster, reads their state, and holds the lock that excludes concurrent runs."""

import asyncio
import itertools
import random
import re
import secrets
from collections.abc import Iterable, Mapping
from contextlib import closing
from dataclasses import replace
from typing import Any, NamedTuple

from ..._model.addresses import canonical_ip
from ..._model.endpoints import try_parse_endpoint
from ..._model.errors import ClusterError, UnreachableError
from ..._model.findings import Code
from ..._model.nodes import Node, node_host
from ..common.tls_config import load_tls
from .cli import Cli
from .cli_settings import build_cli
from .connection import (
    CommandRefusedError,
    ConnectionSettings,
    NodeConnection,
    NoReplyError,
    raise_first_refusal,
)
from .options import node_client_port
from .replies import (
    LIST_LIBRARIES,
    NodeReport,
    build_node_report,
    command_to_list_migrations,
    mark_stalled_links,
    parse_info,
    parse_libraries,
    parse_settings,
    parse_users,
    why_server_is_unsupported,
)
from .server import Server
from .slot_survey import slot_of_key
from .stray_keys import add_stray_keys

_LOCK_PREFIX = "selfheal-cluster-"
_LOCK_HOLDER = re.compile(rf" addr=(\S+) .* name=({_LOCK_PREFIX}[0-9a-f]+) ")
_LOCK_WAIT = 2.0
_SLOT_IS_ELSEWHERE = ("MOVED", "ASK", "CLUSTERDOWN", "LOADING")
"""The errors of a primary that has just given up a slot or its role, or whose outage is reported already."""
_DISK_SETTINGS = ("appendfsync", "save", "stop-writes-on-bgsave-error")
READS = (
    ("INFO", "server", "replication", "keyspace", "memory", "persistence", "stats", "errorstats", "modules", "clients"),
    ("CLUSTER", "NODES"),
    ("CLUSTER", "INFO"),
    ("CONFIG", "GET", "cl*", "min-replicas-to-write", *_DISK_SETTINGS, "tls-cluster", "tls-port", "tls-replication"),
    ("ACL", "USERS"),
)
"""The commands that read one node. The account may lack the permission for the last two.

None may have over ten words, or a server at which the login has failed closes the connection instead of saying so.
"""


class NodeEndpoint(NamedTuple):
    """The address at which a Redis node is queried. ``names``: further host names to accept in its certificate."""

    host: str
    port: int
    names: tuple[str, ...] = ()


class RedisNodes:
    """The connections to the nodes of a Redis Cluster: one for each node, kept open and reused."""

    def __init__(self, config: Mapping[str, Any]) -> None:
        # A YAML block and ansible-vault both end a value with a newline.
        password = config["password"] and config["password"].rstrip("\r\n")
        self.access = ConnectionSettings(config["timeout"], load_tls(config), config["username"], password)
        self._config = config
        self._cli = build_cli(config)
        self._connections: dict[NodeEndpoint, NodeConnection] = {}
        self._lock_name = _LOCK_PREFIX + secrets.token_hex(8)
        self._locked: set[NodeConnection] = set()

    def node_connection_id(self, node: Node) -> NodeEndpoint:
        named = try_parse_endpoint(node.name) if self.access.tls else None
        names = (named.host,) if named and named.host != node_host(node) and not canonical_ip(named.host) else ()
        return NodeEndpoint(node_host(node), node_client_port(node, self._config), names)

    def connection_to_node(self, node: Node) -> NodeConnection:
        place = self.node_connection_id(node)
        if place not in self._connections:
            self._connections[place] = NodeConnection(place.host, place.port, self.access, place.names)
        return self._connections[place]

    async def read_node_report(self, node: Node) -> NodeReport:
        """Query a node for its own view of the cluster.

        Only this method opens connections. Later commands reuse the connection, so they never reach a server process
        that has restarted since it was read.

        :raises UnreachableError: the node gave no valid reply, or is not a cluster node.
        """
        connection = self.connection_to_node(node)
        try:
            if connection.is_open:
                try:
                    return await _read_node_report(connection, self._cli)
                except NoReplyError as error:  # the node may have restarted, or closed an idle connection
                    if error.silent:
                        raise
            await connection.open()
            return await _read_node_report(connection, self._cli)
        except CommandRefusedError as error:
            connection.close()
            if error.code == "LOADING":
                raise NoReplyError(evidence=f"{connection} is loading its data", code=Code.NOT_RUNNING) from None
            code = Code.LOGIN_FAILED if error.code in ("NOAUTH", "WRONGPASS") else Code.REQUEST_REFUSED
            raise NoReplyError(evidence=str(error), code=code) from None
        except ValueError as error:
            connection.close()
            raise NoReplyError(evidence=f"the reply from {connection} is not a valid Redis reply: {error}") from None

    async def check_keys_and_writes(self, node: Node, report: NodeReport) -> NodeReport:
        if not self.connection_to_node(node).is_open:  # the node has stopped responding since it was read
            return report
        place = self.node_connection_id(node)
        with closing(NodeConnection(place.host, place.port, self.access, place.names)) as connection:
            report = await add_stray_keys(report, connection, lambda: _read_node_report(connection, self._cli))
            return await _check_for_pause(report, connection)

    async def may_reuse_election(self, node: Node, replica: Server) -> bool:
        """Return True if a replica may still hold on to its last election, which lasts four node timeouts.

        For two of them, the replica promotes itself with its old epoch, takes writes, and loses them when it is demoted
        again. For the other two, a failover only blocks the primary's writes, and times out. The election is older than
        the replica's connection to its primary.
        """
        if not replica.report.was_candidate:
            return False
        clients = await self.connection_to_node(node).call("CLIENT", "LIST", "TYPE", "master")
        age = re.search(rb" age=(\d{1,12}) ", clients) if isinstance(clients, bytes) else None
        return not age or int(age[1]) < 4 * replica.node_timeout

    async def lock_cluster(self, nodes: Iterable[Node]) -> str | None:
        """Lock the cluster against concurrent runs, including runs that use another state directory.

        A run sets a special client name on its connections to the primaries, and then checks that no other client has
        such a name. The lock is released when the connections close, so a killed run leaves no lock behind.

        :returns: None if this run got the lock, or else the address of the controller that holds the lock.
        :raises CommandRefusedError: a primary rejected one of the commands for the lock.
        """
        now = asyncio.get_running_loop().time
        deadline, connections = now() + _LOCK_WAIT, [self.connection_to_node(node) for node in nodes]
        while True:
            self._locked.update(connections)
            holder = next(filter(None, await asyncio.gather(*map(self._find_other_lock_holder, connections))), None)
            if not holder:
                return None
            await self.unlock_cluster()
            if now() > deadline:
                return holder
            await asyncio.sleep(random.uniform(0.05, 0.5))  # noqa: S311 - two controllers must not retry in step

    async def unlock_cluster(self) -> None:
        async def release_node_lock(connection: NodeConnection) -> None:
            try:
                await connection.call("CLIENT", "SETNAME", "")
            except UnreachableError, CommandRefusedError:
                connection.close()

        locked, self._locked = self._locked, set()
        await asyncio.gather(*map(release_node_lock, locked))

    def close_connections_except(self, nodes: Iterable[Node]) -> None:
        """Close all connections except those to ``nodes``, so that a long-running process does not leak connections."""
        for place in self._connections.keys() - set(map(self.node_connection_id, nodes)):
            self._connections.pop(place).close()

    async def _find_other_lock_holder(self, connection: NodeConnection) -> str | None:
        commands = [("CLIENT", "SETNAME", self._lock_name), ("CLIENT", "LIST", "TYPE", "normal")]
        try:
            _named, clients = await connection.run_pipeline(commands)
        except UnreachableError as error:
            raise CommandRefusedError(f"the cluster could not be locked: {error}") from None
        holders = _LOCK_HOLDER.findall(clients.decode("utf-8", "replace")) if isinstance(clients, bytes) else []
        if not any(name == self._lock_name for _address, name in holders):
            raise CommandRefusedError(
                f"the cluster could not be locked: CLIENT LIST on {connection} does not show this run's connection"
            )
        return next((address for address, name in holders if name != self._lock_name), None)


async def _read_node_report(connection: NodeConnection, cli: Cli) -> NodeReport:
    *required, settings, users = await connection.try_pipeline(READS)
    try:
        text, nodes, state = raise_first_refusal(required)
    except CommandRefusedError:
        # INFO tells a Sentinel, a standalone server and an old release apart.
        _check_server(connection, parse_info(await connection.call("INFO", "server")))
        raise
    info = parse_info(text)
    _check_server(connection, info)
    # Newer servers answer while they load their files. A replica then has the role of a primary, and too few keys.
    if info.get("loading") == "1" and info.get("role") == "master":
        raise CommandRefusedError(f"{connection} is loading its data", "LOADING")
    command = command_to_list_migrations(info) if info.get("role") == "master" else None
    (jobs,) = await connection.try_pipeline([command]) if command else ([],)
    refusal = str(jobs) if isinstance(jobs, CommandRefusedError) else ""
    report = build_node_report(info, nodes, state, [] if refusal else jobs, connection.peer_ip)
    report = replace(report, why_jobs_are_unknown=refusal)
    if info.get("role") == "master" and info.get("number_of_libraries", "0") != "0":
        (reply,) = await connection.try_pipeline([LIST_LIBRARIES])
        report = replace(report, libraries=None if isinstance(reply, CommandRefusedError) else parse_libraries(reply))
    is_locked = await _is_locked(connection) if report.own_cluster_nodes_line.migrating else None
    program = "valkey-cli" if "valkey_version" in info else "redis-cli"
    cli = cli._replace(host=connection.host, port=connection.port, program=program)
    report = replace(report, settings=parse_settings(settings), users=parse_users(users), is_locked=is_locked, cli=cli)
    return mark_stalled_links(report, Server("", report).node_timeout)


async def _check_for_pause(report: NodeReport, connection: NodeConnection) -> NodeReport:
    """Detect a pause that INFO does not show. PFCOUNT of a missing key changes nothing, but waits like a write."""
    slots = report.own_cluster_nodes_line.slots
    if not slots or "paused_timeout_milliseconds" in report.info:
        return report
    names = (b"selfheal-probe-%d" % number for number in itertools.count())
    try:
        if not connection.is_open:
            await connection.open()
        try:
            await connection.call("PFCOUNT", next(name for name in names if slots >> slot_of_key(name) & 1))
        except NoReplyError as error:
            if not error.silent:
                raise
            await connection.open()
            return replace(report, holds_writes=bool(await connection.call("CLUSTER", "INFO")))
    except ClusterError as error:
        if not (isinstance(error, CommandRefusedError) and error.code in _SLOT_IS_ELSEWHERE):
            return replace(report, why_writes_are_unchecked=str(error))
    return report


def _check_server(connection: NodeConnection, info: Mapping[str, str]) -> None:
    if problem := why_server_is_unsupported(info):
        connection.close()
        raise NoReplyError(problem[0], code=Code.UNSUPPORTED_SERVER, evidence=str(connection), remedy=problem[1])


async def _is_locked(connection: NodeConnection) -> bool | None:
    """Return whether any controller holds the lock on a node, or None if the account may not list clients."""
    (clients,) = await connection.try_pipeline([("CLIENT", "LIST", "TYPE", "normal")])
    return bool(_LOCK_HOLDER.search(clients.decode("utf-8", "replace"))) if isinstance(clients, bytes) else None
