# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the settings and the state of one server mean for the data and the clients that it may take over. No I/O."""

import re
from collections.abc import Mapping
from typing import NamedTuple

from ..._model.findings import Refusal
from ..._model.names import abbreviate_names
from ..._model.reasons import Reason
from .replies import NodeReport, count_keys_by_database, counted_memory, info_number, parse_version

_DEFAULT_NODE_TIMEOUT = 15.0
_FULL = 0.95
"""The fraction of its memory limit up to which a migration fills a server. The rest is for buffers and new writes."""
_NOT_DATA = (
    "used_memory_startup",
    "mem_total_replication_buffers",
    "mem_clients_normal",
    "mem_cluster_links",
    "mem_aof_buffer",
)
_BUILT_IN_MODULES = frozenset({"lua"})
_LONGEST_ORDINARY_PAUSE = 15
"""Seconds. A failover, a shutdown and an atomic migration each pause the writes for up to 10 s."""
_REDIS_7_2, _REDIS_7_4, _REDIS_8_2, _REDIS_8_4 = (7, 2), (7, 4), (8, 2), (8, 4)


class Server(NamedTuple):
    """One responding server. ``name``: its name in plans and messages."""

    name: str
    report: NodeReport

    def setting(self, name: str) -> str | None:
        """Return the value of a setting that ``nodes.READS`` requests, or None if the server did not show it."""
        return (self.report.settings or {}).get(name)

    def number(self, field: str) -> int:
        """Return a numeric field of INFO, or 0 if the server has no such field."""
        return info_number(self.report.info, field)

    def format_command(self, *words: str) -> str:
        """Return a command that the driver's user may run on this server, followed by its form for a shell."""
        return f"{' '.join(words)} on {self.name} ({self.report.cli.command(*words)})"

    @property
    def data_bytes(self) -> int:
        """The memory that the keys take, with the tables that index them."""
        return max(0, self.number("used_memory") - sum(map(self.number, _NOT_DATA)))

    @property
    def evicts(self) -> bool:
        return bool(self.number("maxmemory")) and self.report.info.get("maxmemory_policy") != "noeviction"

    @property
    def node_timeout(self) -> float:
        """The setting cluster-node-timeout in seconds, or its default if it could not be read."""
        return info_number(self.report.settings or {}, "cluster-node-timeout") / 1000 or _DEFAULT_NODE_TIMEOUT

    @property
    def min_replicas(self) -> int:
        """The number of replicas without which the server refuses writes as a primary.

        INFO shows only whether min-replicas-to-write is in force. Without CONFIG GET, the number is taken to be 1.
        """
        if "min_slaves_good_slaves" not in self.report.info:
            return 0
        return info_number(self.report.settings or {}, "min-replicas-to-write") or 1

    @property
    def replica_buffer_limit(self) -> int:
        """The bytes of unsent writes at which the server disconnects a replica. 0 if unlimited or unknown."""
        found = re.search(r"(?:slave|replica) ([0-9]+)", self.setting("client-output-buffer-limit") or "")
        return int(found[1]) and max(int(found[1]), self.number("repl_backlog_size")) if found else 0

    @property
    def fails_over_automatically(self) -> bool:
        return "nofailover" not in self.report.own_cluster_nodes_line.flags

    @property
    def is_known_not_to_persist(self) -> bool:
        return self.setting("save") == "" and not self.number("aof_enabled")

    @property
    def may_lack_log(self) -> bool:
        """Whether the append-only file is on, but may not exist yet.

        The file begins with a rewrite, also after each full copy from a primary. INFO shows that rewrite like any
        other. Only a first rewrite is scheduled again when it has failed.
        """
        is_rewriting = self.number("aof_rewrite_in_progress") or self.number("aof_rewrite_scheduled")
        return bool(self.number("aof_enabled") and is_rewriting)

    @property
    def is_valkey(self) -> bool:
        return "valkey_version" in self.report.info

    @property
    def hides_stray_keys(self) -> bool:
        """Whether the server counts no keys in a slot that it neither owns nor imports."""
        return parse_version(self.report.info["redis_version"]) >= _REDIS_8_4

    @property
    def deletes_stray_keys(self) -> bool:
        """Whether the server deletes the keys of other primaries' slots when it starts as a primary."""
        return self.is_valkey or self.hides_stray_keys

    @property
    def is_out_of_memory(self) -> bool:
        """Whether the server is above maxmemory and has no key that it may evict, so that it refuses writes (OOM)."""
        is_volatile = self.report.info.get("maxmemory_policy", "").startswith("volatile")
        can_evict = self.evicts and (self.report.expiring_keys if is_volatile else self.report.keys)
        return 0 < self.number("maxmemory") < counted_memory(self.report.info) and not can_evict

    @property
    def write_problem(self) -> str:
        """Why a failed write to disk or a pause keeps the server from taking writes as a primary, if it does."""
        info, pause = self.report.info, self.number("paused_timeout_milliseconds") // 1000
        if pause > _LONGEST_ORDINARY_PAUSE or self.report.holds_writes:
            unpause = self.report.cli.admin_command("CLIENT", "UNPAUSE")
            return f"{self.name} has paused its clients (CLIENT PAUSE). Wait until the pause ends, or run {unpause}"
        stops = self.setting("stop-writes-on-bgsave-error") != "no" and self.setting("save") != ""
        if info.get("rdb_last_bgsave_status") == "err" and stops:
            unread = "" if self.report.settings else ". If that setting is off, allow the driver's user +config|get"
            save = self.report.cli.admin_command("BGSAVE")
            return f"{self.name} could not save (stop-writes-on-bgsave-error). Repair its disk, and run {save}{unread}"
        if info.get("aof_last_write_status") == "err" and self.number("aof_enabled"):
            return f"{self.name} could not write its append-only file. Repair its disk"
        return ""

    @property
    def modules(self) -> frozenset[str]:
        return frozenset(key[len("module:") :] for key in self.report.info if key[:7] == "module:") - _BUILT_IN_MODULES

    @property
    def data_format(self) -> tuple[bool, tuple[int, ...]]:
        """Whether the server writes Valkey's own data format, and the first release with the server's format."""
        valkey = parse_version(self.report.info.get("valkey_version", ""))
        if valkey:
            return (True, valkey[:1]) if valkey >= (9,) else (False, _REDIS_7_2)
        redis = parse_version(self.report.info["redis_version"])
        return False, _REDIS_7_4 if _REDIS_7_4 <= redis <= _REDIS_8_2 else redis


class MemoryLimit(NamedTuple):
    """The most memory that a shard can use, and the server that sets this limit. ``size``: 0 for no limit."""

    size: int = 0
    server: str = ""

    def why_data_does_not_fit(self, needed: int, info: Mapping[str, str]) -> str:
        """Return why the shard's primary, which sent ``info``, cannot receive this many bytes."""
        free = max(0, int(_FULL * self.size) - counted_memory(info))
        if not self.size or needed <= free:
            return ""
        return (
            f"the keys need about {needed:,} bytes on {self.server}, which has {free:,} bytes free below "
            f"{_FULL:.0%} of its memory limit ({self.size:,} bytes). Raise maxmemory, add a shard, or delete keys. "
            "For a cache that evicts keys, you can set driver_config.accept_eviction: true"
        )


def shard_memory_limit(servers: list[Server], accept_eviction: bool) -> MemoryLimit:
    """Return the lowest limit among a primary and its replicas: maxmemory, and the memory of the host."""
    limits = [
        MemoryLimit(one.number(field), one.name)
        for one in servers
        for field in ("maxmemory", "total_system_memory")
        if not (accept_eviction and one.evicts)
        or (field != "maxmemory" and one.number(field) < one.number("maxmemory"))
    ]
    return min((limit for limit in limits if limit.size), key=lambda limit: limit.size, default=MemoryLimit())


def why_data_cannot_be_loaded(receiver: Server, sender: Server) -> Refusal | None:
    """Return why a server cannot load the keys of another, whether they are migrated or replicated."""
    (is_valkey, release), (reads_valkey, newest) = sender.data_format, receiver.data_format
    # Valkey and Redis share the formats up to Redis 7.2.
    is_common = not is_valkey and release <= _REDIS_7_2
    if release > newest or not (is_common or is_valkey == reads_valkey):
        return Refusal(
            f"{receiver.name} runs {receiver.report.details.version}, which cannot load the data of {sender.name} "
            f"({sender.report.details.version}). Install that release on {receiver.name}",
            Reason.OTHER_VERSION,
        )
    databases = receiver.setting("cluster-databases")
    highest = max(count_keys_by_database(sender.report.info), default=0)
    if databases and databases.isdecimal() and highest >= int(databases):
        return Refusal(
            f"{sender.name} has keys in database {highest}, and {receiver.name} has cluster-databases {databases}. "
            f"Raise that setting on {receiver.name}",
            Reason.DATA,
        )
    missing = sender.modules - receiver.modules
    if missing:
        return Refusal(
            f"{receiver.name} lacks modules that {sender.name} has loaded ({abbreviate_names(missing)}), so it cannot "
            f"load keys of their types. Load the modules on {receiver.name}",
            Reason.OTHER_VERSION,
        )
    return None


def why_replica_cannot_take_over(replica: Server, primary: Server, accept_eviction: bool) -> str:
    """Return why a replica that is in sync would lose keys or refuse writes as the primary, or an empty string."""
    limit, own_limit = replica.number("maxmemory"), primary.number("maxmemory")
    is_too_small = 0 < limit < counted_memory(primary.report.info) and not 0 < own_limit <= limit
    if is_too_small and not (accept_eviction and replica.evicts):
        return (
            f"replica {replica.name} would {'evict keys' if replica.evicts else 'refuse writes'} as a primary, because "
            f"{primary.name} uses more than the replica's maxmemory of {limit:,} bytes. Raise the replica's maxmemory"
        )
    if primary.report.stray_keys and replica.is_valkey:
        return (
            f"replica {replica.name} would delete keys as a primary, because {primary.name} has them in slots that it "
            "does not own. First follow 'A divided slot' in docs/docsite/rst/redis_runbook.rst"
        )
    problem = replica.write_problem
    return problem and f"replica {replica.name} would refuse writes as a primary: {problem}"


def describe_missing_users(successor: Server, server: Server) -> str:
    """Describe the ACL users that could not follow their keys from ``server`` to ``successor``, if there are any."""
    if successor.report.users is None or not (server.report.users or frozenset()) - successor.report.users:
        return ""
    missing = abbreviate_names((server.report.users or frozenset()) - successor.report.users)
    return (
        f"{successor.name} lacks ACL users that {server.name} has ({missing}), so their clients could not log in "
        f"there. Create the users on {successor.name}"
    )
