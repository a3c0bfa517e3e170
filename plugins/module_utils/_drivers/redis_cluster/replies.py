# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses the replies of one Redis or Valkey node. No I/O. Every function raises ValueError for a malformed reply."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import cached_property, lru_cache
from typing import Any, NamedTuple

from ..._io.text import make_printable
from ..._model.endpoints import Endpoint
from ..._model.findings import Finding
from ..._model.member_table import MemberDetails
from ..tables.member_lists import Member, MemberReport
from .cli import Cli
from .shards import SLOT_COUNT, slot_count, slot_set

_LINE = re.compile(
    r"([0-9a-f]{40}) ([A-Za-z0-9_:.-]*):([0-9]{1,5})@([0-9]{1,5})(?:,([A-Za-z0-9_.-]*)\S*)? (\S+) "
    r"([0-9a-f]{40}|-) ([0-9]+) [0-9]+ ([0-9]+) (connected|disconnected)(?: (.*))?"
)
_SLOTS = re.compile(r"([0-9]{1,5})(?:-([0-9]{1,5}))?|\[([0-9]{1,5})-([<>])-([0-9a-f]{40})\]")
_MODULE = re.compile(r"module:name=([\w.-]+)")
_ENDED = ("success", "cancelled", "canceled", "completed")

UP, COPYING, BEHIND, DOWN, WRONG_PRIMARY = "up", "copying", "behind", "down", "wrong_primary"
"""The states of a replica's link. UP: the replica has applied the writes up to an offset read from its primary."""

LIST_LIBRARIES = ("FUNCTION", "LIST", "WITHCODE")
type OpenSlots = Mapping[int, str]
"""A map from each slot that is being migrated to the id of the other node in that migration."""


class ClusterNodesLine(NamedTuple):
    """One line of CLUSTER NODES, in which the reporting node describes another node or itself.

    ``ip``: an IP address, or whatever name the described node has in ``cluster-announce-ip``.
    ``primary``: the id of the primary that the described node replicates.
    ``ping_sent``: when the oldest unanswered ping to the described node was sent, in milliseconds, or 0.
    ``migrating`` and ``importing``: the slots being moved out and in. A node reports these only about itself.
    ``is_stalled``: whether that ping is older than cluster-node-timeout.
    """

    id: str
    ip: str
    port: int
    bus_port: int
    hostname: str
    flags: frozenset[str]
    primary: str | None
    ping_sent: int
    epoch: int
    is_connected: bool
    slots: int
    migrating: OpenSlots
    importing: OpenSlots
    is_stalled: bool = False

    @property
    def awaits_pong(self) -> bool:
        return bool(self.ping_sent)

    @property
    def has_bus_link(self) -> bool:
        """Whether the node that ran CLUSTER NODES has a working cluster bus link to the node that this line describes.

        The flag ``fail`` alone does not mean a broken link, because the flag stays set for a while after a node is
        back. If only this direction is blocked, no flag is set, and the link shows as connected while Redis dials.
        """
        if self.is_stalled or ("fail" in self.flags and self.awaits_pong):
            return False
        return self.is_connected and self.flags.isdisjoint(("fail?", "noaddr"))

    @property
    def as_member_entry(self) -> Member:
        """This CLUSTER NODES line, converted to an entry of a member list.

        The address is omitted if the line has the flag ``noaddr``, which means that a different node now uses it.
        """
        hosts = () if "noaddr" in self.flags or not self.port else filter(None, (self.ip, self.hostname))
        clients = tuple(Endpoint(host, self.port).host_and_port for host in hosts)
        return Member(self.id, clients[-1] if clients else "", clients=clients, voter=bool(self.slots))


class MigrationJob(NamedTuple):
    """An atomic slot migration, as Valkey 9 and Redis 8.4 list it.

    ``message``: the cause of the last failure.
    ``is_retried``: whether the server starts the job again whenever it fails, as Redis does with an import.
    """

    name: str
    state: str
    message: str
    is_retried: bool = False

    @property
    def is_active(self) -> bool:
        return self.is_retried if self.state == "failed" else self.state not in _ENDED

    @property
    def is_failing(self) -> bool:
        return self.is_retried and self.is_active and bool(self.message or self.state == "failed")


class StrayKeys(NamedTuple):
    """The keys that a primary holds in slots which it does not own. ``slots`` is empty if the server hides them."""

    keys: int
    slots: int
    databases: tuple[int, ...]


@dataclass(frozen=True)
class NodeReport(MemberReport):
    """The state that one Redis node reported.

    ``lines``: the node's CLUSTER NODES lines by node id, except those of nodes that are still in the handshake.
    ``settings``, ``users``: the replies to CONFIG GET and ACL USERS, or None if the node refused the command.
    ``link``: for a replica, the state of its replication, as ``replication.py`` determines it.
    ``link_problem``: for a replica whose link is down, the cause and the remedy, as far as the servers show them.
    ``has_keys_of_shard``: for a replica whose primary does not respond, whether the replica's keys are in that
    primary's slots. None if that is unknown.
    ``clone``: the finding that another server has the same node id.
    ``cli``: formats the commands with which the user reaches the node.
    ``is_locked``: for a primary, whether a controller holds the lock. It is read only while slots are open.
    ``was_candidate``: whether the process has stood for election since its start.
    ``why_jobs_are_unknown``: for a primary, its refusal to list the atomic migrations.
    ``why_keys_are_unchecked``: for a primary, why ``stray_keys`` could not be determined.
    ``libraries``: for a primary, the code of each function library by name, or None if it refused to list them.
    ``holds_writes``: for a primary, whether it responds but leaves writes waiting, as under CLIENT PAUSE.
    ``why_writes_are_unchecked``: for a primary, why ``holds_writes`` could not be determined.
    """

    lines: Mapping[str, ClusterNodesLine] = frozendict()
    info: Mapping[str, str] = frozendict()
    is_ok: bool = False
    keys: int = 0
    jobs: tuple[MigrationJob, ...] = ()
    settings: Mapping[str, str] | None = None
    users: frozenset[str] | None = None
    link: str = ""
    link_problem: Finding | None = None
    has_keys_of_shard: bool | None = None
    clone: Finding | None = None
    cli: Cli = Cli()  # noqa: RUF009 - it is immutable
    is_locked: bool | None = None
    was_candidate: bool = False
    stray_keys: StrayKeys | None = None
    why_jobs_are_unknown: str = ""
    why_keys_are_unchecked: str = ""
    is_key_check_denied: bool = False
    libraries: Mapping[str, bytes] | None = frozendict()
    holds_writes: bool = False
    why_writes_are_unchecked: str = ""

    @cached_property
    def member_ids(self) -> frozenset[str]:
        return frozenset(self.lines)

    def is_foreign_to(self, main: MemberReport) -> bool:
        """Also count a node that the cluster still lists, but that was reset and has joined another cluster."""
        shares_too_few = len(self.member_ids & main.member_ids) < min(2, len(main.member_ids))
        return self.id not in main.member_ids or (shares_too_few and not self.blank)

    @property
    def own_cluster_nodes_line(self) -> ClusterNodesLine:
        return self.lines[self.id]

    @property
    def expiring_keys(self) -> int:
        """The number of keys that have an expiry."""
        databases = [text for key, text in self.info.items() if key[:2] == "db"]
        return sum(int(count) for text in databases for count in re.findall(",expires=([0-9]+)", text))

    @property
    def sends_full_copy(self) -> bool:
        """Whether a replica, or a backup by ``redis-cli --rdb``, is waiting for a snapshot or receiving it."""
        return any(re.fullmatch("slave[0-9]+", key) and "state=online" not in text for key, text in self.info.items())

    @property
    def replication_offset(self) -> int:
        """The position in the replication stream up to which the node has applied the writes, in bytes."""
        return info_number(self.info, "slave_repl_offset") or info_number(self.info, "master_repl_offset")


def parse_cluster_nodes(reply: Any) -> list[ClusterNodesLine]:
    """Parse CLUSTER NODES."""
    lines = []
    for text in _decode_reply(reply).splitlines():
        found = _LINE.fullmatch(text)
        if not found:
            raise ValueError("CLUSTER NODES has a malformed line")
        lines.append(_build_nodes_line(found.groups("")))
    if sum("myself" in line.flags for line in lines) != 1:
        raise ValueError("CLUSTER NODES does not have exactly one line for the node itself")
    return lines


def parse_own_node_line(reply: Any) -> ClusterNodesLine:
    """Return a node's line about itself in CLUSTER NODES."""
    return next(line for line in parse_cluster_nodes(reply) if "myself" in line.flags)


def parse_info(reply: Any) -> dict[str, str]:
    """Parse INFO or CLUSTER INFO. Each loaded module becomes a key ``module:NAME``."""
    lines = _decode_reply(reply).splitlines()
    info = {key: value for key, colon, value in (line.partition(":") for line in lines) if colon}
    if "module" in info:
        info.update((f"module:{found[1]}", "") for found in map(_MODULE.match, lines) if found)
    return info


def info_number(info: Mapping[str, str], key: str) -> int:
    """Return a field of INFO or a setting as a number, or 0 if it is missing or is not a whole number."""
    text = info.get(key, "")
    return int(text) if text.isdecimal() else 0


def count_keys_by_database(info: Mapping[str, str]) -> dict[int, int]:
    """Return the number of keys in each database that INFO lists."""
    return {
        int(key[2:]): int(value.partition(",")[0][len("keys=") :]) for key, value in info.items() if key[:2] == "db"
    }


def counted_memory(info: Mapping[str, str]) -> int:
    """Return the bytes that the server compares with maxmemory."""
    return info_number(info, "used_memory") - info_number(info, "mem_not_counted_for_evict")


def parse_settings(reply: Any) -> dict[str, str] | None:
    """Parse CONFIG GET. Return None if the node refused the command."""
    words = _decode_list(reply)
    return None if words is None else dict(zip(words[::2], words[1::2], strict=False))


def parse_users(reply: Any) -> frozenset[str] | None:
    """Parse ACL USERS. Return None if the node refused the command."""
    words = _decode_list(reply)
    return None if words is None else frozenset(map(make_printable, words))


def parse_libraries(reply: Any) -> dict[str, bytes]:
    """Parse FUNCTION LIST WITHCODE into the code of each library, by name."""
    if not isinstance(reply, list) or not all(isinstance(library, list) for library in reply):
        raise ValueError("the list of function libraries is malformed")
    libraries = [dict(zip(map(_decode_reply, library[::2]), library[1::2], strict=False)) for library in reply]
    return {make_printable(_decode_reply(one.get("library_name"))): one.get("library_code", b"") for one in libraries}


def parse_migration_jobs(reply: Any) -> tuple[MigrationJob, ...]:
    """Parse CLUSTER GETSLOTMIGRATIONS or CLUSTER MIGRATION STATUS ALL."""
    if not isinstance(reply, list) or not all(isinstance(job, list) for job in reply):
        raise ValueError("the list of slot migrations is malformed")
    jobs = [{_decode_reply(key): value for key, value in zip(job[::2], job[1::2], strict=False)} for job in reply]
    return tuple(
        MigrationJob(
            _decode_reply(job.get("name", job.get("id"))),
            _decode_reply(job.get("state")),
            make_printable(_decode_reply(job.get("message") or job.get("last_error") or b"")),
            is_retried="retries" in job and job.get("operation") == b"import",
        )
        for job in jobs
    )


def parse_keys(reply: Any) -> list[bytes]:
    """Parse CLUSTER GETKEYSINSLOT."""
    if not isinstance(reply, list) or not all(isinstance(key, bytes) for key in reply):
        raise ValueError("the list of keys is malformed")
    return reply


def is_valkey_9_or_newer(info: Mapping[str, str]) -> bool:
    return parse_version(info.get("valkey_version", "0")) >= (9,)


def command_to_list_migrations(info: Mapping[str, str]) -> tuple[str, ...] | None:
    """Return the command that lists atomic slot migrations, or None if the server does not support them."""
    if is_valkey_9_or_newer(info):
        return ("CLUSTER", "GETSLOTMIGRATIONS")
    return ("CLUSTER", "MIGRATION", "STATUS", "ALL") if parse_version(info["redis_version"]) >= (8, 4) else None


def why_server_is_unsupported(info: Mapping[str, str]) -> tuple[str, str] | None:
    """Return the cause and the remedy if this server cannot be in a cluster that the driver manages."""
    mode = info.get("redis_mode") or info.get("server_mode")
    if not mode or "redis_version" not in info:
        raise ValueError("the INFO reply lacks the server's version or mode")
    if mode == "sentinel":
        return "the server is a Sentinel, and this driver manages only Redis Cluster", "list cluster nodes instead"
    if mode != "cluster":
        return "the server does not run in cluster mode", "start it with cluster-enabled yes"
    return (
        None if parse_version(info["redis_version"]) >= (7,) else ("the server is older than Redis 7.0", "upgrade it")
    )


def build_node_report(info: Mapping[str, str], nodes: Any, cluster_info: Any, jobs: Any, peer_ip: str) -> NodeReport:
    """Build a node's report from its replies."""
    listed = parse_cluster_nodes(nodes)
    own = next(line for line in listed if "myself" in line.flags)
    state = parse_info(cluster_info)
    if "cluster_state" not in state or not info.get("master_repl_offset", "").isdigit():
        raise ValueError("INFO or CLUSTER INFO is incomplete")
    keys = sum(count_keys_by_database(info).values())
    version = f"Valkey {info['valkey_version']}" if "valkey_version" in info else f"Redis {info['redis_version']}"
    return NodeReport(
        own.id,
        (own.as_member_entry,),
        blank=len(listed) == 1 and not (own.slots or keys or own.importing),
        details=MemberDetails(
            version=version,
            holds={"slots": slot_count(own.slots), "keys": keys},
            extra={
                "memory_used": counted_memory(info) if "used_memory" in info else None,
                "memory_limit": info_number(info, "maxmemory") or None,
                "serving": state["cluster_state"] == "ok",
            },
        ),
        lines={line.id: line for line in listed if "handshake" not in line.flags or line is own},
        info=info,
        is_ok=state["cluster_state"] == "ok",
        keys=keys,
        jobs=parse_migration_jobs(jobs),
        peer_ip=peer_ip,
        was_candidate="cluster_stats_messages_auth-req_sent" in state,
    )


def mark_stalled_links(report: NodeReport, node_timeout: float) -> NodeReport:
    """Mark the lines whose ping has had no reply for ``node_timeout`` seconds, by the server's own clock."""
    limit = info_number(report.info, "server_time_usec") / 1000 - node_timeout * 1000
    stalled = {key: one._replace(is_stalled=True) for key, one in report.lines.items() if 0 < one.ping_sent < limit}
    return replace(report, lines={**report.lines, **stalled}) if stalled else report


def _decode_reply(reply: Any) -> str:
    if not isinstance(reply, bytes):
        raise ValueError("a reply is not text")
    return reply.decode("utf-8", "replace")


def _decode_list(reply: Any) -> list[str] | None:
    return list(map(_decode_reply, reply)) if isinstance(reply, list) else None


def parse_version(text: str) -> tuple[int, ...]:
    return tuple(map(int, re.findall("[0-9]{1,9}", text)[:2]))


@lru_cache(maxsize=1024)
def _build_nodes_line(fields: tuple[str, ...]) -> ClusterNodesLine:
    """Parse the text fields of one CLUSTER NODES line. Cached, because most nodes report the same fields."""
    number, ip, port, bus_port, hostname, flags, primary, ping, epoch, link, slots = fields
    address = ip, int(port), int(bus_port), hostname
    role = frozenset(flags.split(",")), None if primary == "-" else primary
    owned, migrating, importing = _parse_slots(slots)
    return ClusterNodesLine(
        number, *address, *role, int(ping), int(epoch), link == "connected", owned, migrating, importing
    )


def _parse_slots(text: str) -> tuple[int, OpenSlots, OpenSlots]:
    """Parse the slot fields of a CLUSTER NODES line into the owned, the migrating and the importing slots."""
    ranges = []
    open_slots: dict[str, dict[int, str]] = {">": {}, "<": {}}
    for word in text.split():
        found = _SLOTS.fullmatch(word)
        if not found:
            raise ValueError("CLUSTER NODES has a malformed slot")
        first, last = int(found[1] or found[3]), int(found[2] or found[1] or found[3])
        if not first <= last < SLOT_COUNT:
            raise ValueError("CLUSTER NODES has a slot out of range")
        if found[4]:
            open_slots[found[4]][first] = found[5]
        else:
            ranges.append((first, last))
    return slot_set(ranges), open_slots[">"], open_slots["<"]
