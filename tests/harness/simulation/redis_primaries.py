# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Simulates two Redis primaries for the commands of a slot migration, so that a test can place a fault between any two.

The servers do not gossip. Each has its own view of the owners of slots and of the configuration epochs.
"""

import asyncio
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from functools import cache
from itertools import count
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.connection import (
    CommandRefusedError,
    ConnectionSettings,
    NodeConnection,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.replies import build_node_report
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.server import Server
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.redis_cluster.slot_survey import slot_of_key

ACCESS = ConnectionSettings(timeout=1)
type Fault = Callable[[], str | None]


@cache
def key(slot: int, suffix: str = "") -> bytes:
    """Return the name of a key in this slot."""
    if suffix:
        return key(slot) + suffix.encode()
    return next(name for name in (b"{%d}" % number for number in count()) if slot_of_key(name) == slot)


class Primary(NodeConnection):
    """A server, and the driver's connection to it.

    ``data``: the size of each key, by database and name. Tests tell two copies of a key apart by their sizes.
    ``log``: the commands that all servers have received, each after the name of its server.
    ``hides_keys``: whether the server, like Redis 8.4, counts no keys in a slot that it neither owns nor imports.
    """

    def __init__(self, name: str, number: int, owners: dict[int, Primary], log: list[str]) -> None:
        super().__init__(f"192.0.2.{number}", 6379, ACCESS)
        self.name, self.id, self.owners, self.log = name, f"{number:040x}", owners, log
        self.epochs: dict[Primary, int] = {}
        self.unlinked: set[Primary] = set()
        self.routes: dict[tuple[str, int], Primary] = {}
        self.migrating: dict[int, Primary] = {}
        self.importing: dict[int, Primary] = {}
        self.data: dict[tuple[int, bytes], int] = {}
        self.info: dict[str, object] = {"redis_version": "7.0.15", "master_repl_offset": 1}
        self.settings: dict[str, str] = {}
        self.primary: Primary | None = None
        self.databases, self.state, self.hides_keys, self.latency = 1, "ok", False, 0.0
        self._database, self._is_asking = 0, False
        self._faults: list[tuple[str, Fault, Iterator[bool]]] = []

    def before(self, command: str, fault: Fault | str, skip: int = 0, times: int = 1) -> None:
        """Call ``fault`` before the commands that contain a text. A text as its result, or as itself, is an error."""
        action = fault if callable(fault) else lambda: fault
        self._faults.append((command, action, iter([False] * skip + [True] * times)))

    def put(self, slot: int, suffix: str = "", size: int = 10, database: int = 0) -> None:
        self.data[database, key(slot, suffix)] = size

    @property
    def slots(self) -> list[int]:
        return [slot for slot, owner in self.owners.items() if owner is self]

    def as_server(self) -> Server:
        report = build_node_report(self._read_info(), self._list_nodes(), b"cluster_state:ok", [], self.host)
        return Server(self.name, replace(report, settings=self.settings, users=frozenset()))

    async def try_pipeline(self, commands: Any, timeout: float | None = None) -> list[Any]:
        replies = []
        await asyncio.sleep(self.latency)
        for command in commands:
            text = " ".join(word.decode() if isinstance(word, bytes) else str(word) for word in command)
            self.log.append(f"{self.name} {text}")
            errors = [fault() for part, fault, due in self._faults if part in text and next(due, False)]
            reply = next((one for one in errors if isinstance(one, str)), None) or self._reply(*command)
            self._is_asking = text == "ASKING"
            is_error = isinstance(reply, str)
            replies.append(CommandRefusedError(reply, reply.partition(" ")[0]) if is_error else reply)
        return replies

    def _reply(self, name: str, *words: Any) -> Any:
        """Return the reply to a command. A ``str`` is an error."""
        if name == "SELECT":
            if words[0] >= self.databases:
                return "ERR DB index is out of range"
            self._database = words[0]
            return b"OK"
        if name == "MEMORY":
            return self._redirect(self._database, words[1], self._is_asking) or self.data.get(
                (self._database, words[1])
            )
        replies = {
            "ASKING": lambda: b"OK",
            "INFO": lambda *_sections: "\n".join(map(":".join, self._read_info().items())).encode(),
            "SCAN": lambda *_options: [b"0", [one for database, one in self.data if database == self._database]],
            "DBSIZE": lambda: sum(database == self._database for database, _name in self.data),
            "MIGRATE": self._migrate,
            "CLUSTER INFO": lambda: f"cluster_state:{self.state}".encode(),
            "CLUSTER NODES": self._list_nodes,
            "CLUSTER COUNTKEYSINSLOT": lambda slot: len(self._list_keys(slot)),
            "CLUSTER GETKEYSINSLOT": lambda slot, limit: self._list_keys(slot)[:limit],
            "CLUSTER SETSLOT": self._set_slot,
        }
        return replies[f"{name} {words[0]}"](*words[1:]) if name == "CLUSTER" else replies[name](*words)

    def _read_info(self) -> dict[str, str]:
        databases = [database for database, _name in self.data]
        keyspace = {f"db{one}": f"keys={databases.count(one)}" for one in databases}
        fields = {"used_memory": sum(self.data.values()), **keyspace, **self.info}
        return {field: str(value) for field, value in fields.items()}

    def _list_nodes(self) -> bytes:
        lines = []
        for node, epoch in self.epochs.items():
            role = f"slave {node.primary.id}" if node.primary else "master -"
            slots = [str(slot) for slot, owner in self.owners.items() if owner is node]
            if node is self:
                role = f"myself,{role}"
                slots += [f"[{slot}->-{peer.id}]" for slot, peer in self.migrating.items()]
                slots += [f"[{slot}-<-{peer.id}]" for slot, peer in self.importing.items()]
            link = "disconnected" if node in self.unlinked else "connected"
            lines.append(" ".join([f"{node.id} {node}@16379 {role} 0 0 {epoch} {link}", *slots]))
        return "\n".join(lines).encode()

    def _list_keys(self, slot: int) -> list[bytes]:
        if self.hides_keys and slot not in (*self.slots, *self.importing):
            return []
        return [name for database, name in self.data if (database, slot_of_key(name)) == (self._database, slot)]

    def _redirect(self, database: int, name: bytes, is_asking: bool) -> str | None:
        slot = slot_of_key(name)
        if slot not in self.owners:
            return "CLUSTERDOWN Hash slot not served"
        if self.owners[slot] is not self:
            return None if is_asking and slot in self.importing else f"MOVED {slot} {self.owners[slot]}"
        has_left = slot in self.migrating and (database, name) not in self.data
        return f"ASK {slot} {self.migrating[slot]}" if has_left else None

    def _set_slot(self, slot: int, state: str, node_id: str = "") -> bytes | str:
        node, is_owner = next((one for one in self.epochs if one.id == node_id), self), slot in self.slots
        if self.primary:
            return "ERR Please use SETSLOT only with masters."
        if state == "IMPORTING":
            if is_owner:
                return f"ERR I'm already the owner of hash slot {slot}"
            self.importing[slot] = node
        elif state == "MIGRATING":
            if not is_owner:
                return f"ERR I'm not the owner of hash slot {slot}"
            self.migrating[slot] = node
        elif state == "STABLE":
            self.importing.pop(slot, None)
            self.migrating.pop(slot, None)
        else:
            if is_owner and node is not self and self._list_keys(slot):
                return f"ERR Can't assign hashslot {slot} to a different node while I still hold keys for it."
            self.owners[slot] = node
            (self.importing if node is self else self.migrating).pop(slot, None)
            self.primary = node if is_owner and not self.slots else None
        return b"OK"

    def _migrate(self, host: str, port: int, _key: str, database: int, _timeout: int, *words: Any) -> bytes | str:
        """Send keys. As in Redis, those that the receiver accepts are deleted even if it refuses others."""
        names = [name for name in words[words.index("KEYS") + 1 :] if (self._database, name) in self.data]
        receiver, errors = self.routes.get((host, port)), []
        if not names:
            return b"NOKEY"
        if not receiver:
            return "IOERR error or timeout connecting to the client"
        for name in names:
            is_busy = (database, name) in receiver.data and "REPLACE" not in words
            error = receiver._redirect(database, name, is_asking=True)
            if error or is_busy:
                errors.append(error or "BUSYKEY Target key name already exists.")
                continue
            receiver.data[database, name] = self.data[self._database, name]
            if "COPY" not in words:
                del self.data[self._database, name]
        return f"ERR Target instance replied with error: {errors[0]}" if errors else b"OK"


def create_primaries(source_slots: Iterable[int], target_slots: Iterable[int]) -> tuple[Primary, Primary]:
    """Return two empty primaries that agree on everything."""
    log: list[str] = []
    source, target = Primary("source", 1, {}, log), Primary("target", 2, {}, log)
    owners = {**dict.fromkeys(source_slots, source), **dict.fromkeys(target_slots, target)}
    for node, peer in ((source, target), (target, source)):
        node.owners, node.epochs, node.routes = dict(owners), {source: 5, target: 2}, {(peer.host, peer.port): peer}
    return source, target
