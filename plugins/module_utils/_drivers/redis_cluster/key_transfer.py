# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists, measures and sends the keys of slots from one primary to another with MIGRATE.

Keys travel directly between the two nodes. The driver holds only the key names, a limited number at a time.
"""

import re
from collections.abc import Iterable, Iterator, Sequence, Set
from itertools import accumulate, batched, groupby
from typing import Any, NamedTuple

from .connection import (
    BUS_OFFSET,
    Command,
    CommandRefusedError,
    ConnectionSettings,
    NodeConnection,
    raise_first_refusal,
)
from .options import MIGRATE_TIMEOUT
from .replies import (
    ClusterNodesLine,
    count_keys_by_database,
    info_number,
    is_valkey_9_or_newer,
    parse_info,
    parse_keys,
)
from .server import Server

_KEYS_PER_CALL = 100
BYTES_PER_CALL = 2**20
"""The limits of one MIGRATE command, which blocks the clients of both nodes. A larger key is sent alone."""
_SIZES_PER_PIPELINE = 2000
_BYTES_PER_PIPELINE = 16 * 2**20
"""The limits of one pipeline of measurements, during which the server may serve no other client."""
_EXACT = (b"SAMPLES", b"0")
_KEY_IS_GONE = ("ASK", "MOVED", "TRYAGAIN")
"""The errors that, like nil, are the reply for a key that has just been deleted or has expired."""
_BYTES_PER_SECOND = 20_000_000
"""The memory of one key that may move for each second of cluster-node-timeout. A sorted set moves 4 times faster."""


class MigrationEndpoint(NamedTuple):
    """A primary whose keys are counted or moved. ``replicas``: its replicas that are in sync."""

    server: Server
    connection: NodeConnection
    replicas: tuple[NodeConnection, ...] = ()

    @property
    def id(self) -> str:
        return self.server.report.id

    async def read_info(self, *sections: str) -> dict[str, str]:
        return parse_info(await self.connection.call("INFO", *sections))

    async def databases(self) -> list[int]:
        """Return the databases that may hold keys now. Before Valkey 9, a cluster has only database 0."""
        if not is_valkey_9_or_newer(self.server.report.info):
            return [0]
        return sorted({0, *count_keys_by_database(await self.read_info("keyspace"))})

    async def try_in_database(
        self, database: int, commands: Sequence[Command], timeout: float | None = None
    ) -> list[Any]:
        """Run commands in a database and return their replies or errors. The connection stays in database 0."""
        if not database:
            return await self.connection.try_pipeline(commands, timeout)
        await self.connection.run_status_commands([("SELECT", database)])
        return (await self.connection.try_pipeline([*commands, ("SELECT", 0)], timeout))[:-1]

    async def count_keys(self, slots: Sequence[int]) -> int:
        """Return the number of keys that the node has in these slots, in all databases."""
        return sum((await self.count_keys_by_slot(slots)).values())

    async def count_keys_by_slot(self, slots: Sequence[int]) -> dict[int, int]:
        counts = [await self.count_keys_in_database(database, slots) for database in await self.databases()]
        return dict(zip(slots, map(sum, zip(*counts, strict=False)), strict=False))

    async def count_keys_in_database(self, database: int, slots: Sequence[int]) -> list[int]:
        counts = raise_first_refusal(await self.try_in_database(database, count_commands(slots)))
        if not all(isinstance(count, int) for count in counts):
            raise ValueError("the number of keys is malformed")
        return counts


def count_commands(slots: Iterable[int]) -> list[Command]:
    return [("CLUSTER", "COUNTKEYSINSLOT", slot) for slot in slots]


class Key(NamedTuple):
    """One key. ``size``: the bytes of memory that it takes."""

    database: int
    slot: int
    name: bytes
    size: int


class KeyTransfer:
    """Sends keys from ``sender`` to ``receiver``.

    ``size_limit``: the memory of the largest key that can move within ``node_timeout``.

    :param address: the sender's CLUSTER NODES line about the receiver.
    :param is_importing: whether the sender imports the slots, and so shows their keys only after ASKING.
    """

    def __init__(
        self,
        sender: MigrationEndpoint,
        receiver: MigrationEndpoint,
        address: ClusterNodesLine,
        access: ConnectionSettings,
        is_importing: bool = False,
    ) -> None:
        self.sender = sender
        self.receiver = receiver
        self.node_timeout = min(one.server.node_timeout for one in (sender, receiver))
        self.size_limit = int(self.node_timeout * _BYTES_PER_SECOND)
        self._ip = address.ip
        self._port = _choose_port(sender.server, receiver.server, address, bool(access.tls))
        self._access = access
        self._is_importing = is_importing
        self._databases = {0}

    async def list_keys(
        self, slots: Sequence[int], limit: int, skipped: Set[tuple[int, bytes]] = frozenset()
    ) -> list[Key]:
        """Return the sender's first keys in these slots, in all databases, without their sizes.

        :param limit: the most keys to list in each database. Earlier slots are listed first.
        :param skipped: the databases and names of keys that are left out, and that do not count towards the limit.
        """
        keys: list[Key] = []
        for database in await self.sender.databases():
            left, wanted = limit + len(skipped), {}
            for slot, count in zip(slots, await self.sender.count_keys_in_database(database, slots), strict=False):
                if count and left:
                    wanted[slot] = min(count, left)
                    left -= wanted[slot]
            commands = [("CLUSTER", "GETKEYSINSLOT", slot, count) for slot, count in wanted.items()]
            replies = raise_first_refusal(await self.sender.try_in_database(database, commands))
            keys += [
                Key(database, slot, name, 0)
                for slot, names in zip(wanted, map(parse_keys, replies), strict=False)
                for name in names
                if (database, name) not in skipped
            ]
        return keys

    async def measure(self, keys: Sequence[Key]) -> list[Key]:
        """Return the keys with their current sizes, if the receiver has their databases.

        An exact measurement visits every element and blocks the server, so it is left out for a key that a sample
        already shows to be too large to move. The sample is left out if all data together is not that large.
        """
        measured: list[Key] = []
        for database, group in groupby(keys, key=lambda key: key.database):
            await self._check_database(database)
            for part in batched(group, _SIZES_PER_PIPELINE, strict=False):
                sizes = await self._measure_names(database, [key.name for key in part])
                measured += [Key(database, key.slot, key.name, sizes[key.name]) for key in part]
        return measured

    async def probe(self, key: Key) -> None:
        """Offer the receiver a copy of a key that it must redirect or already has, which changes nothing.

        The receiver gives those answers only after it has accepted the connection, the login, the size and the
        permissions.

        :raises CommandRefusedError: the receiver gave another answer.
        """
        try:
            is_stored = await self.send([key], "COPY")
        except CommandRefusedError as error:
            if not re.search("error: (MOVED|ASK|BUSYKEY) ", str(error)):
                raise
            return
        if is_stored:
            raise CommandRefusedError(
                f"the server that {self.sender.server.name} reaches at port {self._port} of {self._ip} is not "
                f"{self.receiver.server.name}: it has accepted a copy of a key in slot {key.slot}. Check the address "
                "and ports that the receiver announces"
            )

    async def _measure_names(self, database: int, names: Sequence[bytes]) -> dict[bytes, int]:
        if self.sender.server.data_bytes <= self.size_limit:
            return await self._read_sizes(database, names, *_EXACT)
        sizes = await self._read_sizes(database, names)
        movable = [name for name in names if sizes[name] <= self.size_limit]
        totals = dict(zip(movable, accumulate(sizes[name] for name in movable), strict=True))
        for _number, group in groupby(movable, key=lambda name: totals[name] // _BYTES_PER_PIPELINE):
            sizes.update(await self._read_sizes(database, list(group), *_EXACT))
        return sizes

    async def _read_sizes(self, database: int, names: Sequence[bytes], *options: bytes) -> dict[bytes, int]:
        commands: list[Command] = [("MEMORY", "USAGE", name, *options) for name in names]
        if self._is_importing:
            commands = [one for command in commands for one in (("ASKING",), command)]
        replies = await self.sender.try_in_database(database, commands)
        raise_first_refusal([one for one in replies if getattr(one, "code", "") not in _KEY_IS_GONE])
        sizes = replies[1::2] if self._is_importing else replies
        return {name: size if isinstance(size, int) else 0 for name, size in zip(names, sizes, strict=False)}

    async def send(self, keys: Sequence[Key], *options: str) -> bool:
        """Run one MIGRATE command, and return False if none of the keys exists.

        The commands are not pipelined: if the receiver hung, each would block the sender for its whole timeout.
        """
        database, login, server = keys[0].database, self._access.credentials, self.sender.server
        # The command blocks the sender, and should end before the other nodes flag the sender as failed.
        timeout = server.node_timeout / 2
        if keys[0].size >= BYTES_PER_CALL:
            timeout = max(timeout, MIGRATE_TIMEOUT)
        command: list[str | bytes | int] = ["MIGRATE", self._ip, self._port, "", database, int(timeout * 1000)]
        command += [*options, *(("AUTH2", *login) if login else ()), "KEYS", *(key.name for key in keys)]
        (reply,) = await self.sender.try_in_database(database, [command], MIGRATE_TIMEOUT + timeout)
        if isinstance(reply, CommandRefusedError):
            raise self._explain(reply, keys[0])
        self.sender.connection.check_statuses([reply])
        return bool(reply != b"NOKEY")

    async def _check_database(self, database: int) -> None:
        """Check that the receiver has a database. Otherwise MIGRATE would overwrite the keys of another database."""
        if database not in self._databases:
            try:
                await self.receiver.try_in_database(database, [])
            except CommandRefusedError as error:
                raise CommandRefusedError(
                    f"{error}. The receiver needs database {database}: check its cluster-databases"
                ) from None
            self._databases.add(database)

    def _explain(self, error: CommandRefusedError, first: Key) -> CommandRefusedError:
        """Add the likely cause to an error that the servers word vaguely."""
        if error.code != "IOERR" and "Protocol error" not in str(error):
            return error
        cause = (
            f"A key in slot {first.slot} takes {first.size:,} bytes: check proto-max-bulk-len and "
            "client-query-buffer-limit on the receiver"
            if first.size >= BYTES_PER_CALL
            else f"Check that the sender reaches port {self._port} of {self._ip}, with TLS exactly if it has "
            "tls-cluster yes, and that no key exceeds the receiver's proto-max-bulk-len"
        )
        return CommandRefusedError(f"{error}. {cause}", error.code)


def _choose_port(sender: Server, receiver: Server, address: ClusterNodesLine, uses_tls: bool) -> int:
    """Return the receiver's port for MIGRATE, which uses TLS exactly if the sender has tls-cluster yes.

    From Redis 7.2 on, CLUSTER NODES shows the TLS port to a TLS client, whatever tls-cluster is. The default bus port
    follows that setting, and so shows it if CONFIG GET is refused.
    """
    plain = info_number(receiver.report.settings or {}, "cluster-announce-port") or receiver.number("tcp_port")
    tls_cluster = sender.setting("tls-cluster") or ("no" if address.bus_port == plain + BUS_OFFSET else "yes")
    return plain if uses_tls and tls_cluster == "no" else address.port


def split_into_calls(keys: Iterable[Key]) -> Iterator[list[Key]]:
    """Yield the keys of each MIGRATE command. The keys of one command must be in one slot and one database.

    The highest slot goes first, so that a failure leaves the other slots complete or untouched. Within a slot, large
    keys go first, because they are the most likely to be refused.
    """
    call: list[Key] = []
    size = 0
    for key in sorted(keys, key=lambda key: (-key.slot, key.size < BYTES_PER_CALL, key.database)):
        if call and (call[0][:2] != key[:2] or len(call) == _KEYS_PER_CALL or size + key.size > BYTES_PER_CALL):
            yield call
            call, size = [], 0
        call.append(key)
        size += key.size
    if call:
        yield call
