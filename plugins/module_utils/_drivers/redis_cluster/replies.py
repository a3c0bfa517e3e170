# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses the replies of one Redis or Valkey node. No I/O. Every function raises ValueError for a malformed reply."""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from functools import cached_property, lru_cache
from typing import Any, Mapping, NamedTuple, Optional

from ..._model.endpoints import Endpoint
from ..._model.member_table import MemberDetails
from ..._model.shards import SLOT_COUNT, slot_count, slot_set
from ..common.member_lists import Member, MemberReport

_LINE = re.compile(
    r"([0-9a-f]{40}) ([0-9A-Fa-f:.]*):([0-9]{1,5})@([0-9]{1,5})(?:,([A-Za-z0-9_.-]*)\S*)? (\S+) ([0-9a-f]{40}|-) "
    r"([0-9]+) [0-9]+ ([0-9]+) (connected|disconnected)(?: (.*))?"
)
_SLOTS = re.compile(r"([0-9]{1,5})(?:-([0-9]{1,5}))?|\[([0-9]{1,5})-([<>])-([0-9a-f]{40})\]")
_ENDED = ("success", "failed", "cancelled", "canceled", "completed")

OpenSlots = Mapping[int, str]
"""A map from each slot that is being migrated to the id of the other node in that migration."""


class ClusterNodesLine(NamedTuple):
    """One line of CLUSTER NODES, in which the reporting node describes another node or itself.

    ``primary``: the id of the primary that the described node replicates.
    ``awaits_pong``: whether a ping to the described node is still unanswered.
    ``migrating`` and ``importing``: the slots being moved out and in. A node reports these only about itself.
    """

    id: str
    ip: str
    port: int
    bus_port: int
    hostname: str
    flags: frozenset[str]
    primary: Optional[str]
    awaits_pong: bool
    epoch: int
    is_connected: bool
    slots: int
    migrating: OpenSlots
    importing: OpenSlots

    @property
    def has_bus_link(self) -> bool:
        """Whether the node that ran CLUSTER NODES has a working cluster bus link to the node that this line describes.

        The flag ``fail`` alone does not mean a broken link, because the flag stays set for a while after a node is
        back.
        """
        if "fail" in self.flags and self.awaits_pong:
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
    """An atomic slot migration, as Valkey 9 and Redis 8.4 list it."""

    name: str
    state: str
    message: str

    @property
    def is_active(self) -> bool:
        return self.state not in _ENDED


@dataclass(frozen=True)
class NodeReport(MemberReport):
    """The state that one Redis node reported.

    ``lines``: the node's CLUSTER NODES lines by node id, except those of nodes that are still in the handshake.
    ``peer_ip``: the IP address at which the driver reached the node.
    """

    lines: Mapping[str, ClusterNodesLine] = field(default_factory=dict)
    info: Mapping[str, str] = field(default_factory=dict)
    is_ok: bool = False
    keys: int = 0
    jobs: tuple[MigrationJob, ...] = ()
    peer_ip: str = ""

    @cached_property
    def member_ids(self) -> frozenset[str]:
        return frozenset(self.lines)

    @property
    def own_cluster_nodes_line(self) -> ClusterNodesLine:
        return self.lines[self.id]

    @property
    def is_synced(self) -> bool:
        return bool(self.own_cluster_nodes_line.primary) and self.info.get("master_link_status") == "up"

    @property
    def replication_offset(self) -> int:
        """The position in the replication stream, in bytes."""
        return int(self.info.get("master_repl_offset", 0))

    @property
    def has_keys_outside_db0(self) -> bool:
        return any(key != "db0" for key in self.info if re.fullmatch("db[0-9]+", key))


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
    """Parse INFO or CLUSTER INFO."""
    return {
        key: value for key, colon, value in (line.partition(":") for line in _decode_reply(reply).splitlines()) if colon
    }


def parse_migration_jobs(reply: Any) -> tuple[MigrationJob, ...]:
    """Parse CLUSTER GETSLOTMIGRATIONS or CLUSTER MIGRATION STATUS ALL."""
    if not isinstance(reply, list) or not all(isinstance(job, list) for job in reply):
        raise ValueError("the list of slot migrations is malformed")
    jobs = [{_decode_reply(key): value for key, value in zip(job[::2], job[1::2])} for job in reply]
    return tuple(
        MigrationJob(
            _decode_reply(job.get("name", job.get("id"))),
            _decode_reply(job.get("state")),
            _decode_reply(job.get("message", b"")),
        )
        for job in jobs
    )


def parse_keys(reply: Any) -> list[bytes]:
    """Parse CLUSTER GETKEYSINSLOT."""
    if not isinstance(reply, list) or not all(isinstance(key, bytes) for key in reply):
        raise ValueError("the list of keys is malformed")
    return reply


def supports_migrateslots(info: Mapping[str, str]) -> bool:
    return _parse_version(info.get("valkey_version", "0")) >= (9,)


def command_to_list_migrations(info: Mapping[str, str]) -> Optional[tuple[str, ...]]:
    """Return the command that lists atomic slot migrations, or None if the server does not support them."""
    if supports_migrateslots(info):
        return ("CLUSTER", "GETSLOTMIGRATIONS")
    return ("CLUSTER", "MIGRATION", "STATUS", "ALL") if _parse_version(info["redis_version"]) >= (8, 4) else None


def why_server_is_unsupported(info: Mapping[str, str]) -> str:
    """Return why this server cannot be in a cluster that the driver manages, or an empty string."""
    mode = info.get("redis_mode") or info.get("server_mode")
    if not mode or "redis_version" not in info:
        raise ValueError("the INFO reply lacks the server's version or mode")
    if mode == "sentinel":
        return "the server is a Sentinel, and this driver manages only Redis Cluster: list cluster nodes instead"
    if mode != "cluster":
        return "the server does not run in cluster mode: start it with cluster-enabled yes"
    return "" if _parse_version(info["redis_version"]) >= (7,) else "the server is older than Redis 7.0: upgrade it"


def build_node_report(info: Mapping[str, str], nodes: Any, cluster_info: Any, jobs: Any, peer_ip: str) -> NodeReport:
    """Build a node's report from its replies."""
    listed = parse_cluster_nodes(nodes)
    own = next(line for line in listed if "myself" in line.flags)
    state = parse_info(cluster_info)
    if "cluster_state" not in state or not info.get("master_repl_offset", "").isdigit():
        raise ValueError("INFO or CLUSTER INFO is incomplete")
    keys = sum(int(value.partition(",")[0][len("keys=") :]) for key, value in info.items() if key[:2] == "db")
    version = f"Valkey {info['valkey_version']}" if "valkey_version" in info else f"Redis {info['redis_version']}"
    return NodeReport(
        own.id,
        (own.as_member_entry,),
        blank=len(listed) == 1 and not (own.slots or keys or own.importing),
        details=MemberDetails(version=version, holds={"slots": slot_count(own.slots), "keys": keys}),
        lines={line.id: line for line in listed if "handshake" not in line.flags or line is own},
        info=info,
        is_ok=state["cluster_state"] == "ok",
        keys=keys,
        jobs=parse_migration_jobs(jobs),
        peer_ip=peer_ip,
    )


def _decode_reply(reply: Any) -> str:
    if not isinstance(reply, bytes):
        raise ValueError("a reply is not text")
    return reply.decode("utf-8", "replace")


def _parse_version(text: str) -> tuple[int, ...]:
    return tuple(map(int, re.findall("[0-9]{1,9}", text)[:2]))


@lru_cache(maxsize=1024)
def _build_nodes_line(fields: tuple[str, ...]) -> ClusterNodesLine:
    """Parse the text fields of one CLUSTER NODES line. Cached, because most nodes report the same fields."""
    number, ip, port, bus_port, hostname, flags, primary, ping, epoch, link, slots = fields
    address = ip, int(port), int(bus_port), hostname
    role = frozenset(flags.split(",")), None if primary == "-" else primary
    owned, migrating, importing = _parse_slots(slots)
    return ClusterNodesLine(
        number, *address, *role, ping != "0", int(epoch), link == "connected", owned, migrating, importing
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
