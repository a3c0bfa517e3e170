# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Real Redis or Valkey nodes on loopback, each with its own address and directory, and a client that writes to them.

    with redis_cluster(3, replicas=1) as cluster:    # cluster[:3] are the primaries, cluster[3:] their replicas
        cluster.fill(1000)
        with Writer(cluster) as writer:
            result = cluster.heal([*cluster, cluster.newcomer()])
        assert writer.lost() == []

The server is valkey-server if that is on the PATH, and otherwise redis-server. scripts/with-conda chooses a release.
"""

import itertools
import json
import re
import shutil
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Generator, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pytest
import redis
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.connection import NodeConnection
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.request import MaintenanceRequest
from ansible_collections.selfheal.cluster.plugins.module_utils._maintenance.run import run_maintenance
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.runs import converge, inspect_cluster
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import open_state
from redis.crc import key_slot

from tests.harness.erlang.clusters import run_once, with_warnings
from tests.harness.loopback import loopback_addresses
from tests.harness.processes import start_server
from tests.harness.starting import starting
from tests.harness.waiting import scaled, wait_frozen, wait_until

SLOTS = 16384
NODE_TIMEOUT = 4
ROOMY = "4gb"
"""A maxmemory that no test reaches. Slots move only to a server that has one."""
AT_ONCE = {"absent_for": 0, "confirmation_interval": 0.1}
LIVE = {**AT_ONCE, "prune_live": True, "drain": True}
PATIENCE = 90
"""Seconds for any condition. They pass only in a test that fails."""


def server_program() -> str:
    return "valkey-server" if shutil.which("valkey-server") else "redis-server"


@cache
def server_version() -> tuple[int, ...]:
    output = subprocess.run([server_program(), "--version"], capture_output=True, text=True, check=True).stdout
    return tuple(map(int, output.partition("v=")[2].split()[0].split(".")))


def has_atomic_migration() -> bool:
    """Return True if the server is Valkey 9 or newer."""
    return server_program() == "valkey-server" and server_version() >= (9,)


def call_on(connection: redis.Connection, *commands: Sequence[Any]) -> list[Any]:
    """Run commands in one pipeline, and return the replies as the server sent them."""
    try:
        connection.send_packed_command(connection.pack_commands(commands))
        return [connection.read_response() for _command in commands]
    except redis.ResponseError:
        if len(commands) > 1:
            connection.disconnect()
        raise


def connect(host: str, port: int, timeout: float = 30, **options: Any) -> redis.Connection:
    kind = redis.SSLConnection if "ssl_ca_certs" in options else redis.Connection
    return kind(
        host=host, port=port, socket_timeout=timeout, decode_responses=True, protocol=2, driver_info=None, **options
    )


class RedisNode:
    """One server process, which can be killed and started again.

    ``options``: settings that add to the usual ones or replace them. ``access``: how the test itself connects.
    """

    process: subprocess.Popen[bytes]

    def __init__(self, address: str, directory: Path, port: int = 6379) -> None:
        self.address = address
        self.port = port
        self.directory = directory
        self.options: dict[str, Any] = {}
        self.access: dict[str, Any] = {}
        self.id = ""
        self.is_frozen = False
        self.program = server_program()
        self.prefix: Sequence[str] = ()
        self._idle: dict[str, redis.Connection] = {}

    @property
    def name(self) -> str:
        return f"[{self.address}]:{self.port}" if ":" in self.address else f"{self.address}:{self.port}"

    @property
    def is_up(self) -> bool:
        return hasattr(self, "process") and self.process.poll() is None and not self.is_frozen

    def start(self) -> RedisNode:
        self.directory.mkdir(exist_ok=True)
        usual = {
            "bind": self.address,
            "bind-source-addr": self.address,
            "port": self.port,
            "protected-mode": "no",
            "cluster-enabled": "yes",
            "cluster-node-timeout": NODE_TIMEOUT * 1000,
            "repl-diskless-sync-delay": 0,
            "repl-ping-replica-period": 1,
            "save": '""',
            "maxmemory": ROOMY,
            "dir": self.directory,
            "logfile": "log",
        }
        settings = "".join(f"{key} {value}\n" for key, value in {**usual, **self.options}.items())
        (self.directory / "server.conf").write_text(settings)
        self.process = start_server([self.program, self.directory / "server.conf"], prefix=self.prefix)

        def is_ready() -> bool:
            assert self.process.poll() is None, (self.directory / "log").read_text()
            with suppress(redis.ConnectionError):
                is_clustered = self.options.get("cluster-enabled") != "no"
                self.id = self.call("CLUSTER", "MYID") if is_clustered else self.call("PING")
                return True
            return False

        wait_until(is_ready, PATIENCE, f"{self.name} to start")
        return self

    def call(self, *command: Any) -> Any:
        """Run a command, and repeat it while the node replies LOADING, as a Redis 8 replica does in a full sync."""
        replies: list[Any] = []

        def is_answered() -> bool:
            with suppress(redis.BusyLoadingError):
                replies.extend(self.pipeline([command]))
            return bool(replies)

        wait_until(is_answered, PATIENCE, f"{self.name} to load its data")
        return replies[0]

    def pipeline(self, commands: Sequence[Sequence[Any]]) -> list[Any]:
        """Run commands on a new connection. Polls reuse theirs, because they leave no state or large buffer in it."""
        is_poll = all(command[0] in ("CLUSTER", "INFO") for command in commands)
        settings = repr((self.process.pid, self.name, self.access))
        connection = (is_poll and self._idle.pop(settings, None)) or connect(self.address, self.port, **self.access)
        try:
            return call_on(connection, *commands)
        finally:
            if is_poll:
                self._idle = {settings: connection}
            else:
                connection.disconnect()

    def configure(self, **settings: Any) -> None:
        self.call(
            "CONFIG", "SET", *(word for key, value in settings.items() for word in (key.replace("_", "-"), value))
        )

    def number(self, field: str) -> int:
        """Return a numeric field of INFO."""
        return int(self.call("INFO").partition(f"\n{field}:")[2].split()[0])

    def lines(self) -> dict[str, list[str]]:
        """Return the words of each line of CLUSTER NODES, by node id."""
        return {line.split()[0]: line.split() for line in self.call("CLUSTER", "NODES").splitlines()}

    def _own_line(self) -> list[str]:
        """Return the node's line about itself. A reset gives it another id than ``id``."""
        return next(line for line in self.lines().values() if "myself" in line[2])

    def flags_of(self, other: RedisNode) -> set[str]:
        return set(self.lines()[other.id][2].split(","))

    @property
    def slots(self) -> list[int]:
        ranges = [word.split("-") for word in self._own_line()[8:] if not word.startswith("[")]
        return [slot for bounds in ranges for slot in range(int(bounds[0]), int(bounds[-1]) + 1)]

    @property
    def open_slots(self) -> list[str]:
        return [word for word in self._own_line()[8:] if word.startswith("[")]

    @property
    def primary_id(self) -> str:
        return self._own_line()[3]

    def kill(self) -> None:
        if hasattr(self, "process"):
            self.process.kill()
            self.process.wait()
        self.is_frozen, self._idle = False, {}

    def freeze(self) -> None:
        self.process.send_signal(signal.SIGSTOP)
        wait_frozen(self.process.pid)
        self.is_frozen = True

    def thaw(self) -> None:
        self.process.send_signal(signal.SIGCONT)
        self.is_frozen = False

    def lose_disk(self) -> None:
        """Restart at the same address with an empty directory, and so with a new id."""
        self.kill()
        shutil.rmtree(self.directory)
        self.start()


class Cluster(list[RedisNode]):
    """The first members of a cluster. ``made`` also has the nodes from :meth:`newcomer`, which are stopped too.

    ``driver_config``: what every run gets.
    """

    def __init__(self, home: Path, configure: Callable[[RedisNode], None] | None) -> None:
        super().__init__()
        self.home = home
        self.made: list[RedisNode] = []
        self.driver_config: dict[str, Any] = {}
        self.addresses = iter(loopback_addresses(60))
        self._configure = configure
        self._filled = 0

    def newcomer(self, **options: Any) -> RedisNode:
        """Start an empty node."""
        node = RedisNode(next(self.addresses), self.home / f"node{len(self.made)}")
        self.made.append(node)
        if self._configure:
            self._configure(node)
        node.options.update({key.replace("_", "-"): value for key, value in options.items()})
        return node.start()

    def form(self, primaries: int, first_slots: int = 0) -> None:
        """Form the cluster without the driver. Replica N follows primary N modulo the number of primaries.

        :param first_slots: how many slots the first primary gets, if not its share. Fewer make its drain cheaper.
        """
        first = first_slots or SLOTS // primaries
        bounds = [0, *(first + (SLOTS - first) * number // (primaries - 1) for number in range(primaries))]
        for number, node in enumerate(self):
            node.call("CLUSTER", "SET-CONFIG-EPOCH", number + 1)
            if number < primaries:
                node.call("CLUSTER", "ADDSLOTSRANGE", bounds[number], bounds[number + 1] - 1)
        for node, other in itertools.combinations(self, 2):
            node.call("CLUSTER", "MEET", other.address, other.port)
        wait_until(lambda: not problem_of(self), PATIENCE, "the nodes to meet")
        for number, node in enumerate(self[primaries:]):
            node.call("CLUSTER", "REPLICATE", self[number % primaries].id)
        wait_healthy(self)
        # A replica can be in sync before its primary has reaped the child that sent the data. Until then SAVE fails.
        wait_until(
            lambda: all("rdb_bgsave_in_progress:0" in node.call("INFO", "persistence") for node in self),
            PATIENCE,
            "the primaries to reap the child processes of the sync",
        )

    def fill(self, count: int, size: int = 0) -> None:
        """Write keys with their own names as values, padded to ``size``, and wait until the replicas have them."""
        self._filled = count
        keys = [f"key:{number}" for number in range(count)]
        for node, own in _by_owner(self, keys):
            for start in range(0, len(own), 5000):
                node.pipeline([("SET", key, key.ljust(size)) for key in own[start : start + 5000]])
        self.wait_replicated()

    def wait_replicated(self) -> None:
        def offset(node: RedisNode) -> int:
            return int(node.call("INFO", "replication").partition("master_repl_offset:")[2].split()[0])

        written = {node.id: offset(node) for node in self.running}

        def is_copied() -> bool:
            return all(offset(node) >= written.get(node.primary_id, 0) for node in self.running)

        wait_until(is_copied, PATIENCE, "the replicas to have all keys")

    @property
    def running(self) -> list[RedisNode]:
        return [node for node in self.made if node.is_up]

    def missing(self, keys: Iterable[str] | None = None) -> list[str]:
        """Return the keys, by default those of :meth:`fill`, that the owner of their slot does not have."""
        wanted = [f"key:{number}" for number in range(self._filled)] if keys is None else list(keys)
        found = set()
        for node, own in _by_owner(self.running, wanted):
            for start in range(0, len(own), 5000):
                found.update(
                    (value or "").rstrip() for value in node.pipeline([("GET", k) for k in own[start:][:5000]])
                )
        return [key for key in wanted if key not in found]

    def topology(self, nodes: Sequence[Any], policy: Mapping[str, Any] = AT_ONCE, **config: Any) -> dict[str, Any]:
        return {
            "topology": "cache",
            "strategy": "static",
            "config": {"nodes": [node.name if isinstance(node, RedisNode) else node for node in nodes]},
            "driver": "redis_cluster",
            "driver_config": {"timeout": 10, **self.driver_config, **config},
            "policy": dict(policy),
        }

    def heal(self, nodes: Sequence[Any], policy: Mapping[str, Any] = AT_ONCE, **config: Any) -> dict[str, Any]:
        """Run ``membership`` once with these desired nodes and this ``driver_config``, and return its result."""
        return run_once(parse_topology(self.topology(nodes, policy, **config)), memory=str(self.home / "state"))

    def heal_until_whole(
        self, nodes: Sequence[Any], policy: Mapping[str, Any] = AT_ONCE, **config: Any
    ) -> list[dict[str, Any]]:
        """Run as a schedule would. A run does nothing beside a migration that the servers are still performing."""
        results, deadline = [self.heal(nodes, policy, **config)], time.monotonic() + PATIENCE + scaled(PATIENCE)
        while results[-1]["verdict"] != "whole":
            assert time.monotonic() < deadline, messages(results[-1])
            results.append(self.heal(nodes, policy, **config))
        return results

    def status(self, nodes: Sequence[Any] = (), **config: Any) -> dict[str, Any]:
        """Run ``membership_info`` with these desired nodes, by default the first members."""
        return with_warnings(inspect_cluster(parse_topology(self.topology(nodes or self, **config))))

    def status_when(self, text: str, nodes: Sequence[Any] = (), **config: Any) -> dict[str, Any]:
        """Return the first status whose messages contain ``text``."""
        deadline = time.monotonic() + scaled(PATIENCE)
        while text not in messages(result := self.status(nodes, **config)):
            assert time.monotonic() < deadline, messages(result)
            time.sleep(0.2)
        return result

    def check(self, nodes: Sequence[Any], policy: Mapping[str, Any] = AT_ONCE, **config: Any) -> dict[str, Any]:
        """Like :meth:`heal`, in check mode."""
        topology = parse_topology(self.topology(nodes, policy, **config))
        return with_warnings(converge(topology, True, 5, state=open_state(topology, str(self.home / "state"))))

    def wait_listed(self, nodes: Sequence[RedisNode]) -> None:
        ids = {node.id for node in nodes}
        wait_until(lambda: all(node.lines().keys() == ids for node in nodes), PATIENCE, "the nodes to list each other")

    def wait_served(self, nodes: Sequence[RedisNode] = ()) -> None:
        """Wait until these nodes, by default the first members that run, report that all slots are served."""
        for node in nodes or [one for one in self if one.is_up]:
            wait_until(lambda one=node: "cluster_state:ok" in one.call("CLUSTER", "INFO"), PATIENCE, "the state ok")

    def wait_failed(self, dead: RedisNode) -> None:
        members = [node for node in self.running if dead.id in node.lines()]
        wait_until(lambda: all("fail" in node.flags_of(dead) for node in members), PATIENCE, f"{dead.name} to fail")


def keys_in_slots(slots: Iterable[int], count: int, prefix: str = "extra") -> list[str]:
    wanted, names = set(slots), (f"{prefix}:{number}" for number in itertools.count())
    return list(itertools.islice((name for name in names if key_slot(name.encode()) in wanted), count))


def _by_owner(nodes: Iterable[RedisNode], keys: Sequence[str]) -> Iterator[tuple[RedisNode, list[str]]]:
    slots = [key_slot(key.encode()) for key in keys]
    for node in nodes:
        own = set(node.slots)
        yield node, [key for key, slot in zip(keys, slots, strict=True) if slot in own]


def problem_of(nodes: Sequence[RedisNode]) -> str:
    """Return why these nodes are not exactly one healthy cluster, or an empty string. It does not use the driver."""
    try:
        views = [node.lines() for node in nodes]
        for node, view in zip(nodes, views, strict=True):
            if view.keys() != {one.id for one in nodes}:
                return f"{node.name} lists other nodes: {view}"
            if any({"fail", "fail?", "noaddr", "handshake"} & set(line[2].split(",")) for line in view.values()):
                return f"{node.name} flags a node: {view}"
            if any(line[7] != "connected" for line in view.values()):
                return f"{node.name} lacks a link: {view}"
            if any(
                view[one.id][8:] != own[one.id][8:]
                for one, own in zip(nodes, views, strict=True)
                if own[one.id][3] == "-"
            ):
                return f"{node.name} disagrees about the slots, or a slot is open: {view}"
            if any(view[one.id][3] != own[one.id][3] for one, own in zip(nodes, views, strict=True)):
                return f"{node.name} disagrees about a role: {view}"
            state, replication = node.pipeline([("CLUSTER", "INFO"), ("INFO", "replication")])
            if (
                "cluster_state:ok" not in state
                or f"cluster_slots_ok:{SLOTS}" not in state
                or "status:down" in replication
            ):
                return f"{node.name} is not ok, or not in sync"
    except redis.ConnectionError as error:
        return str(error)
    return ""


def wait_healthy(nodes: Sequence[RedisNode]) -> None:
    deadline = time.monotonic() + scaled(PATIENCE)
    while problem := problem_of(nodes):
        assert time.monotonic() < deadline, problem
        time.sleep(0.1)


@contextmanager
def empty_nodes(count: int, configure: Callable[[RedisNode], None] | None = None) -> Generator[Cluster]:
    """Start nodes that know no other. ``configure`` changes each node and newcomer before it starts."""
    with TemporaryDirectory(prefix="redis-") as home:
        cluster = Cluster(Path(home), configure)
        try:
            with starting(server_program()):
                cluster += [cluster.newcomer() for _number in range(count)]
            yield cluster
        finally:
            for node in cluster.made:
                node.kill()


@contextmanager
def redis_cluster(
    primaries: int = 3,
    replicas: int = 1,
    keys: int = 2000,
    first_slots: int = 0,
    configure: Callable[[RedisNode], None] | None = None,
) -> Generator[Cluster]:
    """Start a healthy cluster that has some keys."""
    with empty_nodes(primaries * (replicas + 1), configure) as cluster:
        cluster.form(primaries, first_slots)
        cluster.fill(keys)
        yield cluster


@contextmanager
def cheap_drain(replicas: int = 0, keys: int = 2000, **options: Any) -> Generator[Cluster]:
    """Start three shards, of which the first has few slots and may be drained."""
    with redis_cluster(replicas=replicas, keys=keys, first_slots=600, **options) as cluster:
        cluster.driver_config["min_primaries"] = 2
        yield cluster


def two_on_each_machine(
    addresses: Sequence[str], more: Callable[[RedisNode], None] | None = None
) -> Callable[[RedisNode], None]:
    """Return a ``configure`` that puts a primary and the replica of another primary at each of three addresses."""
    places = iter([*((one, 7000) for one in addresses), *((one, 7001) for one in (*addresses[1:], addresses[0]))])

    def configure(node: RedisNode) -> None:
        node.address, node.port = next(places)
        if more:
            more(node)

    return configure


class ClusterClient:
    """A client that follows MOVED and ASK.

    :param seeds: returns the addresses and ports at which to begin.
    """

    def __init__(self, seeds: Callable[[], Sequence[tuple[str, int]]], timeout: float = 30, **access: Any) -> None:
        self._seeds = seeds
        self._connect = lambda place: connect(*place, timeout, **access)
        self._connections: dict[tuple[str, int], redis.Connection] = {}
        self._owners: dict[int, tuple[str, int]] = {}
        self._turns = itertools.count()

    def call(self, name: str, key: str, *arguments: Any, then: Sequence[Sequence[Any]] = ()) -> list[Any]:
        """Run a command on the owner of its key, followed by the commands in ``then``. Return all their replies."""
        slot, seeds = key_slot(key.encode()), self._seeds()
        place, asking = self._owners.get(slot) or seeds[next(self._turns) % len(seeds)], False
        for _redirect in range(50):
            if place not in self._connections:
                self._connections[place] = self._connect(place)
            connection = self._connections[place]
            try:
                if asking:
                    call_on(connection, ("ASKING",))
                return call_on(connection, (name, key, *arguments)) + (call_on(connection, *then) if then else [])
            except redis.exceptions.AskError as error:
                place, asking = (error.host, error.port), not isinstance(error, redis.exceptions.MovedError)
                if not asking:
                    self._owners[slot] = place
            except redis.RedisError:
                self._owners.clear()
                raise
        raise redis.ResponseError("too many redirects")

    def close(self) -> None:
        for connection in self._connections.values():
            connection.disconnect()


class Writer:
    """Writes one key after another in a thread. ``written``: the keys whose write was acknowledged."""

    def __init__(self, cluster: Cluster, interval: float = 0.005) -> None:
        self.written: list[str] = []
        self.errors: list[str] = []
        self.latencies: list[float] = []
        self._cluster = cluster
        self._interval = interval
        self._is_over = threading.Event()
        self._thread = threading.Thread(target=self._write)

    def __enter__(self) -> Writer:
        self._thread.start()
        wait_until(lambda: bool(self.written), PATIENCE, "the first write")
        return self

    def __exit__(self, *_error: object) -> None:
        self._is_over.set()
        self._thread.join()

    def lost(self) -> list[str]:
        """Return the acknowledged keys, and those of ``fill``, that the cluster does not have."""
        return self._cluster.missing(self.written) + self._cluster.missing()

    def _write(self) -> None:
        # The seeds are the first members that run, so that a node which has not joined yet gets no write.
        client = ClusterClient(
            lambda: [(node.address, node.port) for node in self._cluster if node.is_up], **self._cluster[0].access
        )
        for number in itertools.count():
            if self._is_over.wait(self._interval):
                break
            key, start = f"written:{id(self)}:{number}", time.perf_counter()
            try:
                client.call("SET", key, key)
            except redis.RedisError as error:
                self.errors.append(repr(error))
            else:
                self.written.append(key)
                self.latencies.append(time.perf_counter() - start)
        client.close()


@contextmanager
def at_call(word: str, fault: Callable[[], None], *, is_after: bool) -> Generator[None]:
    """Inject a fault once, just before or after the first pipeline in which a command has this word.

    A MIGRATE that only probes the target does not count.
    """
    pipeline, pending = NodeConnection.try_pipeline, [fault]

    async def faulty(self: NodeConnection, commands: Any, timeout: float | None = None) -> Any:
        is_hit = any(word in command[:2] and "COPY" not in command for command in commands)
        if is_hit and pending and not is_after:
            pending.pop()()
        replies = await pipeline(self, commands, timeout)
        if is_hit and pending:
            pending.pop()()
        return replies

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(NodeConnection, "try_pipeline", faulty)
        yield
    assert not pending, f"the driver never sent {word}"


def maintenance(cluster: Cluster, node: RedisNode, is_present: bool, wait: float = PATIENCE, **policy: Any) -> Any:
    """Begin or end the maintenance of a node, and return the result with its warnings."""
    topology = parse_topology(cluster.topology(cluster, {**AT_ONCE, **policy}))
    state = open_state(topology, str(cluster.home / "state"))
    return with_warnings(
        run_maintenance(topology, MaintenanceRequest(node.name, is_present, wait), state, lambda _event: None)
    )


def steps(result: Mapping[str, Any]) -> list[tuple[str, str]]:
    """Return the operation and the node of each step that was done, or planned in check mode."""
    return [(step["operation"], step["node"]) for step in result["steps"] if step["state"] in ("done", "planned")]


def printed_override(text: str) -> dict[str, Any]:
    """Return the policy options of the first ``converge_policy_override`` in a message."""
    return dict(json.loads(re.findall("-e '(.*?)'", text)[0])["converge_policy_override"])


def offered_override(result: Mapping[str, Any]) -> dict[str, Any]:
    """Return the policy options of the only command that a run offers."""
    (override,) = result["overrides"]
    return dict(json.loads(override["variables"])["converge_policy_override"])


def messages(result: Mapping[str, Any]) -> str:
    return "\n".join([result.get("msg", ""), *result["warnings"]])
