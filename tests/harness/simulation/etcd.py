# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A simulated etcd cluster behind the real driver, which reaches it through a replaced HTTP connection and resolver.

The replies and refusals are those of etcd 3.4 with its strict reconfiguration check.
"""

import http.client
import io
import itertools
import json
import re
import socket
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.etcd.driver import EtcdDriver
from ansible_collections.selfheal.cluster.plugins.module_utils._io import http as http_layer
from ansible_collections.selfheal.cluster.plugins.module_utils._io import threads
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.options import Topology

from tests.harness.simulation.tables import Result, SimulatedTable

_UNAVAILABLE, _NOT_FOUND, _PRECONDITION = 14, 5, 9


@dataclass(eq=False)
class Server:
    """``host``: its name or address, as in its URLs. ``member_id``: the id on its disk. ``is_gone``: the host and its
    DNS record were deleted. ``is_cut_off``: from the other servers, not from the controller."""

    name: str
    address: str
    host: str
    member_id: int | None = None
    is_running: bool = False
    is_gone: bool = False
    is_cut_off: bool = False


@dataclass
class Member:
    """An entry of the member list. It has a ``name`` once it has started."""

    peer_url: str
    name: str = ""
    is_learner: bool = False


class RefusedError(Exception):
    """An error reply, with its gRPC code and its text."""


class SimulatedEtcd(SimulatedTable[Server]):
    driver_name = "etcd"

    def __init__(self, seed: int, state_directory: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        super().__init__(seed, state_directory, monkeypatch)
        self.uses_host_names = self.rng.random() < 0.5
        self.servers: list[Server] = []
        self.members: dict[int, Member] = {}
        self._ids = itertools.count(0xE7CD01)
        self.listed = [self.new_server() for _number in range(self.rng.choice((1, 3, 3, 3, 4, 5)))]
        for server in self.listed:
            self._add(_peer_url(server), is_learner=False)
            self.start_as_new_member(server)
        self.history.append(f"{len(self.listed)} members with {'host names' if self.uses_host_names else 'addresses'}")
        monkeypatch.setattr(http.client, "HTTPConnection", lambda host, *_more, **_options: _Connection(self, host))
        monkeypatch.setattr(socket, "getaddrinfo", self._getaddrinfo)
        monkeypatch.setattr(threads, "start_daemon_thread", _without_thread)
        monkeypatch.setattr(http_layer, "WorkerThread", _InlineWorker)

    def listed_nodes(self) -> list[Node]:
        return [Node(server.host, server.host) for server in self.listed]

    def driver(self, topology: Topology) -> EtcdDriver:
        return EtcdDriver(topology)

    def has_quorum(self) -> bool:
        return 2 * len(self._active_voters()) > len(self._voters())

    def lists_a_member(self) -> bool:
        return not set(self._active_voters()).isdisjoint(self.listed)

    def is_whole(self) -> bool:
        return set(self._active_voters()) == set(self.listed) and len(self.members) == len(self.listed)

    # The faults.

    def faults(self) -> Sequence[Callable[[], str]]:
        return [
            *[lambda: self._break(self.rng.choice(self.listed))] * 6,
            *[self.break_learner] * 2,
            self.list_new_server,
            self.add_by_hand,
            self.lose_next_reply,
        ]

    def _break(self, server: Server) -> str:
        faults = self.kill, self.wipe, self.cut_off, self.unlist, self.swap, self.replace, self.delete_host
        return self.rng.choice(faults)(server)

    def new_server(self) -> Server:
        name, address = f"kv{len(self.servers) + 1}", f"192.0.2.{len(self.servers) + 1}"
        self.servers.append(Server(name, address, f"{name}.example.test" if self.uses_host_names else address))
        return self.servers[-1]

    def wipe(self, server: Server) -> str:
        server.is_running, server.member_id = False, None
        return f"wipe {server.name}"

    def break_learner(self) -> str:
        """List a new server, let a run add it, start it, and inject a fault before it is promoted."""
        self.history.append(self.list_new_server())
        self.history += self.start_added(self.run())
        return self._break(self.listed[-1])

    def unlist(self, server: Server) -> str:
        if len(self.listed) == 1:
            return ""
        self.listed.remove(server)
        return f"unlist {server.name}"

    def swap(self, server: Server) -> str:
        """List a new server in place of one that keeps running."""
        return self.unlist(server) and f"unlist {server.name}, {self.list_new_server()}"

    def replace(self, server: Server) -> str:
        return self.unlist(server) and f"unlist and {self.wipe(server)}, {self.list_new_server()}"

    def add_by_hand(self) -> str:
        """Another tool adds a member and never starts it."""
        server, is_learner, is_listed = self.new_server(), self.rng.random() < 0.5, self.rng.random() < 0.5
        try:
            self._check_addition(_peer_url(server), is_learner)
        except RefusedError:
            return ""
        self._add(_peer_url(server), is_learner)
        self.listed += [server] if is_listed else []
        return f"add {server.name} by hand: learner {is_learner}, listed {is_listed}"

    def end_faults(self) -> None:
        self._loses_next_reply = False
        for server in self.servers:
            server.is_cut_off = False
            server.is_running = server.member_id in self.members and (server.is_running or server in self.listed)

    # The operator.

    def start_added(self, result: Result) -> Iterator[str]:
        options = [member["start"] for member in (result["table"] or {}).get("members", ()) if member["start"]]
        for server in self.listed:
            if any(one["ETCD_INITIAL_ADVERTISE_PEER_URLS"] == _peer_url(server) for one in options):
                self.start_as_new_member(server)
                yield f"start {server.name}"

    def start_as_new_member(self, server: Server) -> None:
        for member_id, member in self.members.items():
            if member.peer_url == _peer_url(server) and not member.name:
                server.member_id, server.is_running, member.name = member_id, True, server.name

    def apply_remedies(self, message: str) -> Iterator[str]:
        """The operator knows which members are wiped or unwanted, but takes the id and the action from the message."""
        if "no earlier run has stored this cluster" in message:
            self.policy["allow_new_cluster"] = True
            yield "set policy.allow_new_cluster"
        words = re.findall(r"\w+", message)
        for member_id in sorted(self.members.keys() - {server.member_id for server in self.listed}):
            text, lost = f"{member_id:x}", self.driver_config.setdefault("lost", [])
            is_awaited = not self.members[member_id].name and self.members[member_id].peer_url in self._listed_urls()
            if is_awaited or text not in words or text in lost:
                continue
            if "driver_config.lost" in message:
                lost.append(text)
                yield f"add {text} to driver_config.lost"
            elif f"etcdctl member remove {text}" in message and self._may_remove(member_id):
                self._remove(member_id)
                yield f"etcdctl member remove {text}"

    def _may_remove(self, member_id: int) -> bool:
        """Return False if etcd would refuse the removal, because the other voters would have no quorum."""
        running = {server.member_id for server in self._active_voters()}
        return 2 * len(running - {member_id}) > len(self._voters() - {member_id})

    def _listed_urls(self) -> set[str]:
        return set(map(_peer_url, self.listed))

    # etcd itself.

    def server_at(self, host: str) -> Server:
        """Return the server that accepts a connection.

        :raises OSError: as a socket does.
        """
        address = self._getaddrinfo(host)[0][4][0]
        server = next(one for one in self.servers if one.address == address)
        if server.is_gone:
            raise OSError(113, "No route to host")
        if not server.is_running:
            raise ConnectionRefusedError(111, "Connection refused")
        return server

    def _getaddrinfo(self, host: str, *_more: Any, **_options: Any) -> list[Any]:
        for server in self.servers:
            if host == server.address or (host == server.host and not server.is_gone):
                return [(socket.AF_INET, socket.SOCK_STREAM, 0, "", (server.address, 0))]
        raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")

    def metrics(self, server: Server) -> str:
        peers = [one for one in self._active() if one is not server and not server.is_cut_off]
        lines = [
            f'etcd_network_active_peers{{Local="{server.member_id:x}",Remote="{one.member_id:x}"}} 1' for one in peers
        ]
        return "\n".join(["", "etcd_server_quota_backend_bytes 2.147483648e+09", *lines, ""])

    def reply(self, server: Server, path: str, request: dict[str, Any]) -> dict[str, Any]:
        """Handle a request to the JSON gateway."""
        is_learner = self.members[server.member_id].is_learner
        has_leader = self.has_quorum() and not server.is_cut_off
        header = {"header": {"cluster_id": "1", "member_id": str(server.member_id)}}
        if path == "maintenance/status":
            leader = self._active_voters()[0].member_id if has_leader else 0
            indexes = {"raftIndex": "9", "raftAppliedIndex": "9"}
            return {**header, "version": "3.4.23", "leader": str(leader), "isLearner": is_learner, **indexes}
        if is_learner:
            raise RefusedError(_UNAVAILABLE, "rpc not supported for learner")
        if path != "cluster/member/list" and not has_leader:
            raise RefusedError(_UNAVAILABLE, "request timed out")
        if path in ("maintenance/alarm", "maintenance/transfer-leadership"):
            return header
        if path != "cluster/member/list":
            self._change(path.removeprefix("cluster/member/"), request)
        return {**header, "members": [_member_json(*one) for one in self.members.items()]}

    def _change(self, operation: str, request: dict[str, Any]) -> None:
        member_id = int(request.get("ID", 0))
        if operation == "add":
            self._check_addition(request["peerURLs"][0], request["isLearner"])
            self._add(request["peerURLs"][0], request["isLearner"])
        elif member_id not in self.members:
            raise RefusedError(_NOT_FOUND, "member not found")
        elif operation == "promote":
            if member_id not in {server.member_id for server in self._active()}:
                raise RefusedError(_PRECONDITION, "can only promote a learner member which is in sync with leader")
            self.members[member_id].is_learner = False
        else:
            assert operation == "remove", operation
            self._remove(member_id)
        if self._loses_next_reply:
            self._loses_next_reply = False
            raise TimeoutError

    def _check_addition(self, peer_url: str, is_learner: bool) -> None:
        if len(self._active_voters()) < len(self._voters()):
            raise RefusedError(_UNAVAILABLE, "unhealthy cluster")
        if any(member.peer_url == peer_url for member in self.members.values()):
            raise RefusedError(_PRECONDITION, "Peer URLs already exists")
        if is_learner and len(self._voters()) < len(self.members):
            raise RefusedError(_PRECONDITION, "too many learner members in cluster")

    def _add(self, peer_url: str, is_learner: bool) -> None:
        self.members[next(self._ids)] = Member(peer_url, is_learner=is_learner)

    def _remove(self, member_id: int) -> None:
        server = next((one for one in self.servers if one.member_id == member_id), None)
        assert server not in self.listed, f"{server} is listed and has its data"
        del self.members[member_id]
        assert self.has_quorum(), "the removal took the quorum away"
        if server:
            server.is_running = False

    def _voters(self) -> set[int]:
        return {member_id for member_id, member in self.members.items() if not member.is_learner}

    def _active(self) -> list[Server]:
        return [one for one in self.servers if one.is_running and not one.is_cut_off and one.member_id in self.members]

    def _active_voters(self) -> list[Server]:
        voters = self._voters()
        return [server for server in self._active() if server.member_id in voters]


class _Connection:
    """Replaces ``http.client.HTTPConnection``. Without a ``sock``, the driver connects again for each request."""

    sock = None

    def __init__(self, cluster: SimulatedEtcd, host: str) -> None:
        self._cluster, self._host = cluster, host

    def connect(self) -> None:
        self._server = self._cluster.server_at(self._host)

    def request(self, _method: str, path: str, body: bytes | None, _headers: Any) -> None:
        if path == "/metrics":
            self._response = _Response(200, self._cluster.metrics(self._server))
            return
        if path == "/debug/vars":
            variables = {"cmdline": ["etcd"], "raft.status": {"id": f"{self._server.member_id:x}"}}
            self._response = _Response(200, json.dumps(variables))
            return
        try:
            reply = self._cluster.reply(self._server, path.removeprefix("/v3/"), json.loads(body or "{}"))
            self._response = _Response(200, json.dumps(reply))
        except RefusedError as error:
            code, text = error.args
            self._response = _Response(503, json.dumps({"code": code, "message": f"etcdserver: {text}"}))

    def getresponse(self) -> _Response:
        return self._response

    def close(self) -> None:
        pass


class _Response(io.BytesIO):
    def __init__(self, status: int, body: str) -> None:
        super().__init__(body.encode())
        self.status = status


class _InlineWorker:
    """Replaces the thread of a connection, because virtual time does not wait for threads."""

    def submit(self, function: Callable[[], Any]) -> Future[Any]:
        return _without_thread(function)

    def stop(self) -> None:
        pass


def _peer_url(server: Server) -> str:
    return f"http://{server.host}:2380"


def _member_json(member_id: int, member: Member) -> dict[str, Any]:
    started = {"name": member.name, "clientURLs": [f"http://{urlsplit(member.peer_url).hostname}:2379"]}
    entry = {"ID": str(member_id), "peerURLs": [member.peer_url], "isLearner": member.is_learner}
    return {**entry, **started} if member.name else entry


def _without_thread(function: Callable[[], Any]) -> Future[Any]:
    """Replaces ``start_daemon_thread``, because virtual time does not wait for threads."""
    future: Future[Any] = Future()
    try:
        future.set_result(function())
    except Exception as error:
        future.set_exception(error)
    return future
