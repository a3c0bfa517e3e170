# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Redis Cluster and Valkey in a soak: three shards with one or two replicas each.

Replication is asynchronous, so a write counts as acknowledged only once the replicas have it too. Even seeds use
``rebalance``. The driver moves the highest slots first, so the last slot holds the data that is hard to move.
"""

import random
import re
import subprocess
import time
from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from typing import Any

import redis
from redis.crc import key_slot

from tests.harness.redis_cluster import SLOTS, ClusterClient, call_on, connect, keys_in_slots
from tests.harness.waiting import wait_until
from tests.soak.network import Network
from tests.soak.server import Server
from tests.soak.systems.base import MEMBERS, Job, Options, Result, System, VotingGroups, messages_of, spare_votes

_PORT = 6379
_SETTINGS = {
    "protected-mode": "no",
    "cluster-enabled": "yes",
    "cluster-node-timeout": "4000",
    "appendonly": "yes",
    "appendfsync": "always",
    "repl-diskless-sync-delay": "0",
    "repl-backlog-size": "64kb",
}
_CHOICES = {
    "maxmemory": ("2gb", "256mb"),
    "maxmemory-policy": ("noeviction", "volatile-lru", "allkeys-lfu"),
    "min-replicas-to-write": ("0", "0", "1"),
    "repl-diskless-sync": ("yes", "no"),
    "repl-diskless-load": ("disabled", "on-empty-db", "swapdb"),
    "replica-serve-stale-data": ("yes", "no"),
    "cluster-allow-replica-migration": ("yes", "no"),
    "cluster-replica-validity-factor": ("10", "0"),
    "cluster-require-full-coverage": ("yes", "no"),
}
_MANAGE = 240
"""Seconds for a command of redis-cli's cluster manager."""
_TTL = 100_000
_BALLAST = frozenset(f"ballast-{number}" for number in range(3000))
"""Keys of 8 kB with a TTL. They give the slots a weight, and an eviction would take them first."""
_LAST_SLOT = "{39296}"
"""A hash tag that puts a key into the last slot."""
_CROWD = 10_000
"""The number of short lists in the last slot."""
_SPREAD_LISTS = 500
_OVERSIZED = f"{_LAST_SLOT}oversized"
_OVERSIZED_BYTES = 90_000_000
"""More than the driver moves within the node timeout."""
_BUSY_WRITE_INTERVAL = 0.04
"""It applies while a key is oversized, so that some appends fall into the moment in which a migration fails."""
_SKEWED_ELEMENTS = ["s" * 100] * 1000 + ["L" * 500_000] * 32
"""``MEMORY USAGE`` samples the start of a list."""
_UNBALANCED_SLOTS = 600
_ROOMS = {"tight": 1_200_000, "skewed": 10_000_000}
"""The free bytes of the receiver: too few for the slots, or enough for all their keys but the skewed list."""
_READ_KEYS = """
    local lines = {}
    for _, key in ipairs(redis.call('KEYS', '*')) do
        local kind = redis.pcall('TYPE', key).ok
        if kind == 'list' and not key:find('^skewed') then
            lines[#lines + 1] = table.concat(redis.call('LRANGE', key, 0, -1), ' ')
        elseif kind == 'string' and redis.call('TTL', key) > 0 then
            lines[#lines + 1] = key
        end
    end
    return table.concat(lines, ',')"""
"""A script that returns the elements of each list, and the name of each string that still has its TTL."""


class RedisCluster(System):
    driver = "redis_cluster"
    detection_time = 8.0
    sees_partitions_at_once = False
    program = "redis"

    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self._servers: dict[str, Server] = {}
        self._added_by_hand: dict[Server, str] = {}  # the node id of each server that the operator has added
        self._rng = random.Random(f"limits {seed}")
        self._sizes: dict[tuple[str, str], int] = {}  # what a command must return for each large key
        # With min-replicas-to-write, a shard needs a second replica for a rolling restart.
        self._replicas = int(self.settings["min-replicas-to-write"]) + 1
        self._databases = int(self.settings.get("cluster-databases", 1))
        self.rebalances = seed % 2 == 0
        self.fewest_servers = 3 * (self._replicas + 1)
        # With rebalance, a further server would become a shard without a replica.
        self.most_servers = self.fewest_servers + (0 if self.rebalances else 2)

    def choose_settings(self, rng: random.Random) -> dict[str, str]:
        return {name: rng.choice(values) for name, values in _CHOICES.items()}

    def options(self) -> Options:
        own = {"timeout": 2, "replicas": self._replicas, "create": True, "rebalance": self.rebalances}
        return {"driver_config": own}

    def start_first(self, servers: Sequence[Server]) -> None:
        for server in servers:
            self.boot(server)

    def create_data(self, server: Server) -> list[str]:
        """Redis 7.0 lists the keys of a slot by age, so the key that will be oversized is created amid the crowd."""
        listed = list(self._servers.values())
        for owner, slots in _slots_by_owner(listed).items():
            own = [key for key in _BALLAST if key_slot(key.encode()) in slots]
            _pipeline(owner, [("SET", key, key.ljust(8000), "EX", _TTL) for key in own])
        elements = [f"first-{number}" for number in range(_CROWD)]
        commands = [("RPUSH", f"{_LAST_SLOT}{number}", element) for number, element in enumerate(elements)]
        commands.insert(_CROWD // 2, ("SET", _OVERSIZED, ""))
        _pipeline(_owner_of(_LAST_SLOT, listed), commands)
        for owner in _slots_by_owner(listed):
            self._write_and_replicate(owner, [])
        return elements

    def unbalance(self, kind: str, listed: Sequence[Server]) -> None:
        """Give more slots to the owner of the last slot, so that the next run moves that slot to another primary."""
        taker = _owner_of(_LAST_SLOT, listed)
        giver = self._rng.choice([server for server in _slots_by_owner(listed) if server is not taker])
        self._lift_memory_limits(listed)
        self._shrink_large_keys(listed)
        self._reshard(giver, taker, listed)
        if kind == "oversized":
            self._write_and_replicate(taker, [("SETRANGE", _OVERSIZED, _OVERSIZED_BYTES - 1, "x")])
            self._sizes["STRLEN", _OVERSIZED] = _OVERSIZED_BYTES
            self.write_interval = _BUSY_WRITE_INTERVAL
        if kind == "skewed":
            # These slots move soon after the crowded one, but in other batches, whose size is estimated separately.
            slots = set(sorted(_slots_by_owner(listed)[taker])[-300:-100])
            key = keys_in_slots(slots, 1, "skewed")[0]
            self._write_and_replicate(taker, [("RPUSH", key, element) for element in _SKEWED_ELEMENTS])
            self._sizes["LLEN", key] = len(_SKEWED_ELEMENTS)
        if kind in _ROOMS:
            used = int(re.findall(r"^used_memory:(\d+)", _call(giver, "INFO", "memory"), flags=re.MULTILINE)[0])
            _call(giver, "CONFIG", "SET", "maxmemory", used + _ROOMS[kind])

    def _reshard(self, giver: Server, taker: Server, listed: Sequence[Server]) -> None:
        ids = [_call(server, "CLUSTER", "MYID") for server in (giver, taker)]
        options = f"--cluster-from {ids[0]} --cluster-to {ids[1]} --cluster-slots {_UNBALANCED_SLOTS} --cluster-yes"
        self._manage("reshard", giver, *options.split())

    def _manage(self, verb: str, server: Server, *words: str) -> str:
        """Run a command of redis-cli's cluster manager, and return it."""
        command = [f"{self.program}-cli", "--cluster", verb, f"{server.address}:{_PORT}", *words]
        subprocess.run(command, check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, timeout=_MANAGE)
        return " ".join(command)

    def _lift_memory_limits(self, servers: Sequence[Server]) -> None:
        for server in servers:
            _call(server, "CONFIG", "SET", "maxmemory", self.settings["maxmemory"])

    def _shrink_large_keys(self, servers: Sequence[Server]) -> None:
        for query, key in list(self._sizes):
            command = ("SET", key, "") if key == _OVERSIZED else ("DEL", key)
            self._write_and_replicate(_owner_of(key, servers), [command])
            del self._sizes[query, key]
        self.write_interval = System.write_interval

    def _write_and_replicate(self, primary: Server, commands: Sequence[Sequence[Any]]) -> None:
        """Run commands, and wait until the replicas have all that the primary has."""
        _pipeline(primary, commands)
        offset = _offset(primary)
        own_id = _call(primary, "CLUSTER", "MYID")
        for replica in (self._servers[_host_of(line)] for line in _lines(primary) if line[3] == own_id):
            wait_until(lambda one=replica: _offset(one) >= offset, 60, f"{replica.name} to copy {primary.name}")

    def boot(self, server: Server) -> None:
        """As the guide advises, a primary without its disk waits, so that its replica does not copy an empty server."""
        self._servers[server.address] = server
        if not any(server.disk.iterdir()):
            self._added_by_hand.pop(server, None)
        lines = [line for other in self._servers.values() for line in _lines(other)]
        is_primary = any(_host_of(line) == server.address and line[8:] for line in lines)
        if any(server.disk.iterdir()) or not is_primary:
            settings = {**_SETTINGS, **self.settings}
            flags = [word for key in settings for word in (f"--{key}", settings[key])]
            server.start([f"{self.program}-server", *flags], {})

    def after_run(self, result: Result, listed: Sequence[Server]) -> None:
        """Redis needs no hook."""

    def apply_remedies(self, result: Result, listed: Sequence[Server], options: Options) -> Iterator[str]:
        text = messages_of(result)
        if "Split or delete the key" in text and ("STRLEN", _OVERSIZED) in self._sizes:
            with suppress(redis.RedisError):  # the slot may be open, or not served yet
                self._check_large_keys(listed)
                self._shrink_large_keys(listed)
                yield "empty the oversized key"
        for server in listed:
            for mode, names in re.findall(r"CLUSTER FAILOVER (TAKEOVER|FORCE) on ([\d.:]+(?: and [\d.:]+)*)", text):
                if server.address in re.findall(r"\d+(?:\.\d+){3}", names):
                    with suppress(redis.ResponseError):  # it has become a primary since the run
                        _call(server, "CLUSTER", "FAILOVER", mode)
                        yield f"CLUSTER FAILOVER {mode} on {server.name}"
                    break
            if re.search("Raise (the replica's )?maxmemory", text) and server.is_up:
                self._lift_memory_limits([server])
                yield f"raise maxmemory on {server.name}"
            if "CLUSTER RESET HARD" in result["unreachable_nodes"].get(server.address, ""):
                _call(server, "CLUSTER", "RESET", "HARD")
                yield f"CLUSTER RESET HARD on {server.name}"

    def intervene(self, kind: str, job: Job) -> Iterator[str]:
        """``change`` gives a new replica to the largest shard, and promotes a replica. Every kind closes open slots."""
        running = [one for one in (*job.staying, *job.joining, *job.leaving) if _lines(one)]
        owners = _slots_by_owner(running)
        if sum(map(len, owners.values())) != SLOTS:
            return
        with suppress(subprocess.SubprocessError, redis.RedisError):  # the operator gives up
            if any(line[-1].startswith("[") for owner in running for line in _lines(owner)):
                if ("STRLEN", _OVERSIZED) in self._sizes:
                    return
                self._lift_memory_limits(running)
                self._empty_migrating_slots(running)
                yield self._manage("fix", next(iter(owners)))
            if kind == "undo":
                yield from self._remove_new_replicas(job, running)
                return
            if kind == "finish":
                yield from _forget_dead_nodes(running)
            for server in (one for one in job.joining if one in running):
                yield from self._add_replica(server, running, min if kind == "finish" else max)
            replicas = [one for shard in _synced_replicas(running).values() for one in shard if one in job.staying]
            # Redis 7 reuses an election that a replica has won a moment ago.
            if kind == "change" and replicas:
                time.sleep(2 * self.detection_time)
                yield _operate(self._rng.choice(replicas), "FAILOVER")

    def _empty_migrating_slots(self, running: Sequence[Server]) -> None:
        """``fix`` would assign a divided slot before it moves the keys, and the client would create second copies."""
        addresses = {_call(server, "CLUSTER", "MYID"): server.address for server in running}
        for owner in _slots_by_owner(running):
            for slot, target in re.findall(r"\[(\d+)->-(\w+)", _call(owner, "CLUSTER", "NODES")):
                if target not in addresses:
                    raise redis.RedisError("the receiver is down")
                for database in range(self._databases):
                    while keys := _pipeline(owner, [("CLUSTER", "GETKEYSINSLOT", slot, 100)], database)[0]:
                        command = ("MIGRATE", addresses[target], _PORT, "", database, 60_000, "KEYS", *keys)
                        _pipeline(owner, [command], database)

    def _add_replica(self, server: Server, running: Sequence[Server], choose: Callable[..., Server]) -> Iterator[str]:
        shards = _synced_replicas(running)
        if server in shards or "role:master" not in _call(server, "INFO", "replication"):
            return
        primary = choose(shards, key=lambda one: len(shards[one]))
        primary_id = _call(primary, "CLUSTER", "MYID")
        yield _operate(server, "MEET", primary.address, str(_PORT))
        wait_until(lambda: any(line[0] == primary_id for line in _lines(server)), 60, f"{server.name} to join")
        yield _operate(server, "REPLICATE", primary_id)
        self._added_by_hand[server] = _call(server, "CLUSTER", "MYID")

    def _remove_new_replicas(self, job: Job, running: Sequence[Server]) -> Iterator[str]:
        """A shard's last replica goes only after the one loss of a disk that may happen between two recoveries."""
        is_loss_over = any(one.lost_data for one in (*job.joining, *job.leaving))
        shards = _synced_replicas(running)
        needed = {one for shard in shards.values() if set(job.staying).isdisjoint(shard) for one in shard}
        for server in job.joining:
            if len(_lines(server)) > 1 and server not in shards and (is_loss_over or server not in needed):
                self._added_by_hand.pop(server, None)
                yield self._manage("del-node", next(iter(shards)), _call(server, "CLUSTER", "MYID"))

    def watch(self, listed: Sequence[Server], servers: Sequence[Server], network: Network) -> Callable[[], str]:
        def harm() -> str:
            for server, node_id in self._added_by_hand.items():
                if server in listed and any("myself" in line[2] and line[0] != node_id for line in _lines(server)):
                    return f"a run reset {server.name}, which the operator had added"
            return ""

        return harm

    def tolerated_failures(self, listed: Sequence[Server]) -> dict[str, int]:
        """Each server has a host of its own. Replicas beyond ``driver_config.replicas`` may move."""
        shards = _synced_replicas(listed)
        return {
            "the majority of the primaries": spare_votes(len(shards), len(shards)),
            "the weakest shard": min([self._replicas, *map(len, shards.values())]),
        }

    def voting_groups(self, server: Server) -> VotingGroups:
        lines = _lines(server)
        hosts = {server.address if "myself" in line[2] else _host_of(line) for line in lines}
        return {MEMBERS: frozenset(hosts - {""})} if len(lines) > 1 else {}

    def health_problem(self, listed: Sequence[Server]) -> str:
        for server in listed:
            lines = _lines(server)
            if len(lines) != len(listed) or self.voting_groups(server)[MEMBERS] != {one.address for one in listed}:
                return f"{server.name} lists {[line[1] for line in lines]}"
            if any(word.startswith("[") for line in lines for word in line[8:]):
                return f"{server.name} has open slots"
            if f"cluster_slots_ok:{SLOTS}" not in _call(server, "CLUSTER", "INFO"):
                return f"{server.name} does not report all slots as served"
            if "master_link_status:down" in _call(server, "INFO", "replication"):
                return f"{server.name} is not in sync with its primary"
        return ""

    @contextmanager
    def writer(self, server: Server) -> Generator[Callable[[str], None]]:
        database = int(server.name[1:]) % self._databases
        with closing(ClusterClient(lambda: [(server.address, _PORT)], timeout=3, db=database)) as client:

            def append(element: str) -> None:
                command = _command_that_stores(element)
                _exists, info = client.call("EXISTS", command[1], then=[("INFO", "replication")])
                replicas = max(1, len(re.findall(r"^slave\d+:", info, flags=re.MULTILINE)))
                _done, copies = client.call(*command, then=[("WAIT", replicas, 1000)])
                assert copies >= replicas

            yield append

    def stored_lists(self, server: Server) -> list[list[str]]:
        servers = list(self._servers.values())
        lists = [
            line.split()
            for owner in _slots_by_owner(servers)
            for database in range(self._databases)
            for line in _pipeline(owner, [("EVAL", _READ_KEYS, 0)], database)[0].split(",")
        ]
        missing = _BALLAST.difference(*lists)
        assert not missing, f"{len(missing)} keys with a TTL were evicted or lost"
        self._check_large_keys(servers)
        return lists

    def _check_large_keys(self, servers: Sequence[Server]) -> None:
        for (query, key), size in self._sizes.items():
            assert _call(_owner_of(key, servers), query, key) == size, f"the key {key} is lost or incomplete"


class Valkey(RedisCluster):
    """Valkey 9 has several databases in a cluster."""

    program = "valkey"
    package = "valkey-server=9"

    def choose_settings(self, rng: random.Random) -> dict[str, str]:
        return {**super().choose_settings(rng), "cluster-databases": rng.choice(("1", "4", "4"))}


def _command_that_stores(element: str) -> tuple[Any, ...]:
    """Half of the elements go to the crowded slot, a quarter to lists in other slots, and a quarter to new keys."""
    rng = random.Random(element)
    crowded = ("RPUSH", f"{_LAST_SLOT}{rng.randrange(_CROWD)}", element)
    spread = ("RPUSH", f"list-{rng.randrange(_SPREAD_LISTS)}", element)
    return rng.choice((crowded, crowded, spread, ("SET", element, element, "EX", _TTL)))


def _slots_by_owner(servers: Sequence[Server]) -> dict[Server, set[int]]:
    """Return the slots that each primary reports as its own."""
    own = {server: line[8:] for server in servers for line in _lines(server) if "myself" in line[2] and line[8:]}
    ranges = {server: [word.split("-") for word in words if word[0] != "["] for server, words in own.items()}
    return {
        server: {slot for bounds in found for slot in range(int(bounds[0]), int(bounds[-1]) + 1)}
        for server, found in ranges.items()
    }


def _synced_replicas(servers: Sequence[Server]) -> dict[Server, list[Server]]:
    """Return the replicas whose link is up, for each primary that has slots."""
    infos = {}
    for server in servers:
        with suppress(redis.RedisError):
            infos[server] = set(_call(server, "INFO", "replication").split())
    return {
        owner: [one for one, info in infos.items() if {f"master_host:{owner.address}", "master_link_status:up"} <= info]
        for owner in _slots_by_owner(servers)
    }


def _forget_dead_nodes(running: Sequence[Server]) -> Iterator[str]:
    alive = {_call(server, "CLUSTER", "MYID") for server in running}
    for server in running:
        for line in _lines(server):
            if line[0] not in alive and not line[8:] and "handshake" not in line[2]:
                yield _operate(server, "FORGET", line[0])


def _operate(server: Server, *words: str) -> str:
    _call(server, "CLUSTER", *words)
    return f"CLUSTER {' '.join(words)} on {server.name}"


def _owner_of(key: str, servers: Sequence[Server]) -> Server:
    for server, slots in _slots_by_owner(servers).items():
        if key_slot(key.encode()) in slots:
            return server
    raise redis.RedisError(f"no running server owns the slot of {key}")


def _offset(server: Server) -> int:
    return int(re.findall(r"^master_repl_offset:(\d+)", _call(server, "INFO", "replication"), flags=re.MULTILINE)[0])


def _call(server: Server, *command: Any) -> Any:
    return _pipeline(server, [command])[0]


def _pipeline(server: Server, commands: Sequence[Sequence[Any]], database: int = 0) -> list[Any]:
    connection = connect(server.address, _PORT, timeout=10, db=database)
    try:
        return call_on(connection, *commands)
    finally:
        connection.disconnect()


def _lines(server: Server) -> list[list[str]]:
    """Return the words of each line of CLUSTER NODES; none if the server does not respond."""
    try:
        return [line.split() for line in _call(server, "CLUSTER", "NODES").splitlines()] if server.is_up else []
    except redis.RedisError:
        return []


def _host_of(line: Sequence[str]) -> str:
    return line[1].partition(":")[0]
