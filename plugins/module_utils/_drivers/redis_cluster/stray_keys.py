# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the keys that a primary holds in slots which it does not own. Clients cannot read such keys.

They remain if a partly moved slot is closed on both primaries. Redis does that when both fail over.
"""

import math
from collections.abc import Awaitable, Callable, Mapping
from dataclasses import replace

from ..._model.errors import ClusterError
from .connection import CommandRefusedError, NodeConnection, raise_first_refusal
from .key_transfer import MigrationEndpoint, count_commands
from .replies import NodeReport, StrayKeys, count_keys_by_database, counted_memory, parse_settings
from .server import Server
from .shards import ALL_SLOTS, as_slot_set, slot_count, slot_list

_BYTES_PER_SLOT = 512
"""More than the memory that a server needs to queue one command of a transaction, and its reply."""


async def add_stray_keys(
    report: NodeReport, connection: NodeConnection, reread: Callable[[], Awaitable[NodeReport]]
) -> NodeReport:
    """Complete a member's report with ``stray_keys``, or with ``why_keys_are_unchecked``.

    :param connection: a connection that is not open yet. A failed transaction must not affect the one for changes.
    """
    if not _may_be_counted(report):
        return report
    server, slots = Server("", report), _visible_slots(report)
    needed = _BYTES_PER_SLOT * slot_count(slots)
    is_full = 0 < server.number("maxmemory") < counted_memory(report.info) + needed
    node, databases = MigrationEndpoint(server, connection), sorted(count_keys_by_database(report.info))
    try:
        await connection.open()
        # A user without the permissions gets a few refusals, and not thousands.
        await (node.count_keys([0]) if is_full else _count_keys_outside(node, 0, 1))
        # The transaction would evict keys, or make the server close its largest client.
        is_tight = is_full or needed > await _read_free_client_memory(connection, server)
        if is_tight and server.hides_stray_keys:
            return replace(report, why_keys_are_unchecked="memory is short. Raise maxmemory or maxmemory-clients")
        for _attempt in range(2):  # a migration can begin and end between two reads of the node
            counts = {one: await _count_keys_outside(node, one, slots, is_tight) for one in databases}
            databases = [one for one in databases if counts[one] > 0]
            latest = await reread() if databases else None
            if not (latest and _may_be_counted(latest) and _visible_slots(latest) == slots):
                return report
        stray = await _locate_keys(node, {one: counts[one] for one in databases}, ALL_SLOTS & ~slots)
        return replace(report, stray_keys=stray)
    except (ClusterError, ValueError) as error:
        is_denied = isinstance(error, CommandRefusedError) and error.code == "NOPERM"
        rule = "+multi +exec +dbsize +cluster|countkeysinslot" + " +select" * any(databases)
        why = f"the driver's user needs {rule}" if is_denied else str(error)
        return replace(report, why_keys_are_unchecked=why, is_key_check_denied=is_denied)


async def find_remaining_keys(node: MigrationEndpoint) -> StrayKeys | None:
    """Return the keys of a primary whose own slots have all been emptied.

    Clients cannot create keys there, so this needs no transaction, and works where ``add_stray_keys`` is skipped.
    """
    info = await node.read_info("replication", "keyspace")
    counts = {} if info.get("role") == "slave" else count_keys_by_database(info)
    for database in counts:  # unlike INFO, DBSIZE omits the copies that an atomic migration has left behind
        (size,) = await node.try_in_database(database, [("DBSIZE",)])
        if isinstance(size, int):
            counts[database] = size
    counts = {database: count for database, count in counts.items() if count}
    return await _locate_keys(node, counts, ALL_SLOTS) if counts else None


def _may_be_counted(report: NodeReport) -> bool:
    """Return True for a primary with keys and no atomic migration. DBSIZE omits the keys that one has left behind."""
    is_migrating = any(job.is_active for job in report.jobs)
    return bool(report.keys) and not (report.own_cluster_nodes_line.primary or is_migrating)


def _visible_slots(report: NodeReport) -> int:
    """Return the slots in which clients find the primary's keys, directly or through a redirection."""
    line = report.own_cluster_nodes_line
    return line.slots | as_slot_set(line.importing)


async def _read_free_client_memory(connection: NodeConnection, server: Server) -> float:
    """Return the bytes that clients may still take below maxmemory-clients, which may be a percentage of maxmemory."""
    (reply,) = await connection.try_pipeline([("CONFIG", "GET", "maxmemory-clients")])
    text = (parse_settings(reply) or {}).get("maxmemory-clients", "0")
    limit = int(text[:-1]) * server.number("maxmemory") // 100 if text.endswith("%") else int(text)
    return limit - server.number("mem_clients_normal") if limit else math.inf


async def _count_keys_outside(node: MigrationEndpoint, database: int, slots: int, is_tight: bool = False) -> int:
    """Count the keys in all other slots. No key is written or expires during a transaction, so the count is exact."""
    if is_tight:  # twice as many commands, but none is queued
        return sum(await node.count_keys_in_database(database, slot_list(ALL_SLOTS & ~slots)))
    commands = [("MULTI",), ("DBSIZE",), *count_commands(slot_list(slots)), ("EXEC",)]
    replies = raise_first_refusal(await node.try_in_database(database, commands))[-1]
    is_complete = isinstance(replies, list) and len(replies) == slot_count(slots) + 1
    if not (is_complete and all(isinstance(one, int) for one in replies)):
        raise CommandRefusedError(f"{node.connection} did not count its keys")
    return int(replies[0] - sum(replies[1:]))


async def _locate_keys(node: MigrationEndpoint, counts: Mapping[int, int], slots: int) -> StrayKeys:
    """Find the given slots that have keys. Redis 8.4 and newer count no keys in another primary's slot.

    :param counts: the number of stray keys in each database that has any.
    """
    numbers, found = slot_list(slots), 0
    for database in counts:
        keys = await node.count_keys_in_database(database, numbers)
        found |= as_slot_set(slot for slot, count in zip(numbers, keys, strict=False) if count)
    return StrayKeys(sum(counts.values()), found, tuple(counts))
