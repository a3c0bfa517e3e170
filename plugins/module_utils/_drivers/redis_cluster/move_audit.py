# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the keys that a migration has cost, and tells them from expiry and from the work of clients.

The evidence is the number of keys on both primaries, and their counters in INFO before and after the move.
"""

import asyncio
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import NamedTuple

from ..._model.errors import ClusterError
from .connection import CommandRefusedError
from .key_transfer import MigrationEndpoint
from .replies import counted_memory, info_number

type Info = Mapping[str, str]

_SECTIONS = ("memory", "stats", "replication", "keyspace", "commandstats")
_CALLS = re.compile("calls=([0-9]+)")
_WITHOUT_DATA = re.compile(
    r"info|ping|auth|hello|select|asking|replconf|psync|scan|dbsize|migrate|restore-asking|config\|get|acl\|users"
    r"|multi|exec|pfcount|(client|command|memory|slowlog|latency|function)(\|.*)?|cluster\|(?!flush|reset).*"
)
"""The commands of the driver, of replicas and of monitoring."""
_NEVER_DELETING = re.compile(
    r"[hm]?get|hm?set|hgetall|m?set(nx|ex)?|exists|p?ttl|type|[lr]push|lrange|llen|[szx]add|append|h?(in|de)cr(by)?"
    r"|smembers|zrange|publish"
)
_DELETING = re.compile(r".*(del|unlink|pop|rem|trim|move|expire|getex|flush|rename|store).*")
_EXPIRING_FIELDS = re.compile("(subexpiry|keys_with_volatile_items)=[1-9]")
_REMOVED_BY_SERVER = ("expired_keys", "expired_subkeys", "expired_fields", "evicted_keys")


class Loss(NamedTuple):
    """Keys that a migration has lost, or may have lost. ``text`` has ``{}`` where their number belongs."""

    text: str
    keys: int
    is_certain: bool


class NodeActivity(NamedTuple):
    """What a server did between two replies to INFO."""

    before: Info
    after: Info

    def increase(self, field: str) -> int:
        return max(0, info_number(self.after, field) - info_number(self.before, field))

    @property
    def client_calls(self) -> dict[str, int]:
        """The calls of each command that can touch data or settings, including the calls within scripts."""
        earlier = _count_calls(self.before)
        return {
            name: abs(count - earlier.get(name, 0))
            for name, count in _count_calls(self.after).items()
            if count != earlier.get(name, 0) and not _WITHOUT_DATA.fullmatch(name)
        }

    @property
    def removals(self) -> int:
        """The keys that expired or were evicted, plus one for each call of a command that can delete a key."""
        deletes = sum(count for name, count in self.client_calls.items() if _DELETING.fullmatch(name))
        return deletes + sum(map(self.increase, _REMOVED_BY_SERVER))

    @property
    def may_have_removed_more(self) -> bool:
        """Whether more keys can have gone than ``removals`` counts. One DEL, for example, can delete many."""
        return not all(map(_NEVER_DELETING.fullmatch, self.client_calls)) or any(
            _EXPIRING_FIELDS.search(text) for name, text in self.before.items() if name[:2] == "db"
        )


class MoveAudit:
    """Watches the two primaries of one part of a migration. :meth:`read_counters` must be called before keys move.

    ``sent_keys``, ``sent_bytes``: what has been offered to the receiver. The caller adds to them.
    ``shortfall``: how many fewer keys the slots had after their move than before. The caller adds to it.
    """

    def __init__(self, sender: MigrationEndpoint, receiver: MigrationEndpoint, accept_eviction: bool) -> None:
        self.sent_keys = self.sent_bytes = self.shortfall = 0
        self.on_sender = self.on_receiver = NodeActivity({}, {})
        self._sender = sender
        self._receiver = receiver
        self._accept_eviction = accept_eviction
        self._counted_shortfall = 0
        self._is_receiver_lost = False

    async def read_counters(self) -> None:
        """Read both primaries. The receiver's counters are stored even if the sender fails."""

        async def read_sender() -> None:
            info = await self._sender.read_info(*_SECTIONS)
            self.on_sender = NodeActivity(self.on_sender.before or info, info)

        async def read_receiver() -> None:
            try:
                info = await self._receiver.read_info(*_SECTIONS)
            except ClusterError, ValueError:
                self._is_receiver_lost = True
                raise
            self.on_receiver, self._is_receiver_lost = NodeActivity(self.on_receiver.before or info, info), False

        for error in await asyncio.gather(read_sender(), read_receiver(), return_exceptions=True):
            if error:
                raise error
        # Only counters that were read after the keys were counted can explain a shortfall.
        self._counted_shortfall = self.shortfall

    async def read_last_counters(self) -> None:
        """Read the primaries after a failure, as far as they respond."""
        if self.sent_keys:
            with suppress(ClusterError, ValueError):
                await self.read_counters()

    def check_that_nothing_was_lost(self) -> None:
        """Raise ``CommandRefusedError`` if the receiver has evicted keys, or keys are certainly missing."""
        name, evicted = self._receiver.server.name, self._count_evictions()
        if evicted:
            raise CommandRefusedError(
                f"the migration was stopped, because {name} has evicted {evicted:,} keys. Raise its maxmemory. For a "
                "cache, you can set driver_config.accept_eviction: true"
            )
        missing = self._find_missing_keys()
        if missing.keys and missing.is_certain:
            raise CommandRefusedError(
                f"the migration was stopped, because {missing.text.format(missing.keys)}. Check that the address "
                f"that {name} announces leads to that node"
            )

    def find_losses(self) -> Iterator[Loss]:
        if not self.sent_keys:
            return
        sender, receiver = self._sender.server.name, self._receiver.server.name
        evicted, missing = self._count_evictions(), self._find_missing_keys()
        if evicted:
            text = f"{receiver} evicted {{:,}} keys while it received slots from {sender}"
            yield Loss(text, evicted, self._has_move_caused_evictions())
        if missing.keys:
            yield missing
        if self._is_receiver_lost:
            text = f"{receiver} stopped responding, so up to {{:,}} keys that {sender} sent to it could not be checked"
            yield Loss(text, self.sent_keys, is_certain=False)

    def _count_evictions(self) -> int:
        return 0 if self._accept_eviction else self.on_receiver.increase("evicted_keys")

    def _has_move_caused_evictions(self) -> bool:
        """Return True if no client used the receiver, or the moved keys alone exceed the room that it had."""
        sender, receiver = self.on_sender, self.on_receiver
        if "config|set" in receiver.client_calls:
            return False
        # The sender's memory also shows a key that grew after it was measured.
        freed = _dataset_bytes(sender.before) - _dataset_bytes(sender.after)
        moved = max(self.sent_bytes, 0 if sender.removals else freed)
        room = info_number(receiver.before, "maxmemory") - counted_memory(receiver.before)
        return room > 0 and (moved >= room or not receiver.client_calls)

    def _find_missing_keys(self) -> Loss:
        sides = self.on_sender, self.on_receiver
        keys = self._counted_shortfall and max(0, self._counted_shortfall - sum(one.removals for one in sides))
        is_certain = bool(keys) and not any(one.may_have_removed_more for one in sides)
        route = f"{self._sender.server.name} sent to {self._receiver.server.name}"
        return Loss(f"{{:,}} keys are missing from the slots that {route}", keys, is_certain)


def _dataset_bytes(info: Info) -> int:
    return info_number(info, "used_memory_dataset")


def _count_calls(info: Info) -> dict[str, int]:
    found = ((name, _CALLS.match(text)) for name, text in info.items() if name.startswith("cmdstat_"))
    return {name.removeprefix("cmdstat_"): int(calls[1]) for name, calls in found if calls}
