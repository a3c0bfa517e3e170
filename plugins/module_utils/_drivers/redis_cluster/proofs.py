# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the proofs that a step lacks. Each has its own name in ``policy.accept_loss``. No I/O."""

import re
from collections.abc import Iterable, Iterator, Sequence

from ..._rules.doubts import Doubt
from .server import Server

_ALLOW_CONFIG = "Allow CONFIG GET (+config|get)"
_FSYNC: dict[str | None, int] = {"no": 0, "everysec": 1, "always": 2}
_SMALL = 0.25
"""The growth of a process that is taken to fit in its container. Ordinary writes and a snapshot need as much."""


def doubt_about(kind: str, server: Server, cause: str) -> Doubt:
    return Doubt(cause, (f"{kind}:{server.name}",))


def doubt_failover(heir: Server, primary: Server) -> Iterator[Doubt]:
    yield from _doubt_users(heir, primary)
    if _needs_unfinished_log(heir, primary) and _has_failed_first_rewrite(heir):
        cause = f"{heir.name} has failed to create its append-only file, so a crash after a failover could lose writes"
        yield doubt_about("persistence", heir, f"{cause}. Check its log and its disk. It retries by itself")
    elif _may_save_less(heir, primary):
        cause = f"{heir.name} saves less to disk than {primary.name}, so a crash after a failover could lose the shard"
        remedy = f"Give {heir.name} the same appendonly, appendfsync and save"
        if heir.report.settings is None or primary.report.settings is None:
            cause, remedy = f"it is unknown whether {cause}", _ALLOW_CONFIG
        yield doubt_about("persistence", heir, f"{cause}. {remedy}")
    if heir.is_valkey:
        yield from doubt_stray_keys(primary)


def doubt_move(source: Server, target: Server, accept_eviction: bool) -> Iterator[Doubt]:
    yield from _doubt_users(target, source)
    if not (accept_eviction and target.evicts):
        yield from doubt_stray_keys(target)
    for server in (one for one in (source, target) if source.report.keys and one.report.settings is None):
        cause = f"the settings of {server.name} that limit the size of a moving key cannot be read. {_ALLOW_CONFIG}"
        yield doubt_about("key_size", server, cause)


def doubt_memory(target: Server, needed: int, primaries: Iterable[Server], source: Server) -> Iterator[Doubt]:
    """Doubt that a receiver without maxmemory has room for so many bytes, unless the cluster shows that it has.

    The source counts with its peak, because it shrinks during the move, which must not be refused halfway.
    """
    peak = source.number("used_memory_peak") - source.number("used_memory_startup")
    is_small = needed <= _SMALL * max(target.number("used_memory"), target.number("used_memory_rss"))
    is_usual = target.data_bytes + needed <= max(peak, *(one.data_bytes for one in primaries))
    if not (target.number("maxmemory") or is_small or is_usual):
        cause = (
            f"{target.name} would get about {needed:,} more bytes, and hold more than any primary does now. It has no "
            "maxmemory, so it could be killed for lack of memory, and lose the moved keys"
        )
        yield doubt_about("maxmemory", target, f"{cause}. Set maxmemory below the limit of its host or container")


def doubt_measured_growth(target: Server, growth: int, primaries: Sequence[Server], source: Server) -> Iterator[Doubt]:
    """Doubt a move whose keys have turned out much larger than planned, as with one crowded slot."""
    if any(doubt_memory(target, int(growth / (1 + _SMALL)), primaries, source)):
        yield from doubt_memory(target, growth, primaries, source)


def doubt_stray_keys(primary: Server) -> Iterator[Doubt]:
    if why := primary.report.why_keys_are_unchecked:
        cause = f"{primary.name} could not be checked for keys in the slots of other primaries, which could be lost"
        yield doubt_about("stray_keys", primary, f"{cause}: {why}")


def doubt_min_replicas(primary: Server) -> Iterator[Doubt]:
    if primary.min_replicas and primary.report.settings is None:
        cause = f"{primary.name} could refuse writes (NOREPLICAS), because its min-replicas-to-write cannot be read"
        yield doubt_about("min_replicas", primary, f"{cause}. {_ALLOW_CONFIG}")


def doubt_libraries(node: Server, primary: Server) -> Iterator[Doubt]:
    own, others = node.report.libraries, primary.report.libraries or {}
    if own is None or not own.items() <= others.items():
        cause = f"as a replica, {node.name} would lose any function library that {primary.name} lacks"
        remedy = f"Load its libraries on all primaries, or run {node.report.cli.admin_command('FUNCTION', 'FLUSH')}"
        yield doubt_about("functions", node, f"{cause}. {'Allow +function|list' if own is None else remedy}")


def why_failover_must_wait(heir: Server, primary: Server) -> str:
    """Return why a failover is safe only in a moment, unless the rewrite has failed, which is a doubt."""
    if _needs_unfinished_log(heir, primary) and not _has_failed_first_rewrite(heir):
        return f"{heir.name} takes over from {primary.name} when it has finished rewriting its append-only file"
    return ""


def _has_failed_first_rewrite(server: Server) -> bool:
    """Return True while Redis pauses between its attempts. A running attempt may be one of a later rewrite."""
    return server.report.info.get("aof_last_bgrewrite_status") == "err" and not server.number("aof_rewrite_in_progress")


def _needs_unfinished_log(heir: Server, primary: Server) -> bool:
    return heir.may_lack_log and not primary.is_known_not_to_persist


def _may_save_less(heir: Server, primary: Server) -> bool:
    """Return True if a crash could cost the heir more writes. Without CONFIG, an AOF, which INFO shows, is enough."""
    if primary.number("aof_enabled"):
        own, wanted = heir.setting("appendfsync"), primary.setting("appendfsync")
        return not heir.number("aof_enabled") or _FSYNC.get(own, _FSYNC["always"]) < _FSYNC.get(wanted, _FSYNC["no"])
    return not heir.number("aof_enabled") and (
        primary.report.settings is None
        or not all(
            any(seconds <= longest and changes <= most for seconds, changes in _save_points(heir))
            for longest, most in _save_points(primary)
        )
    )


def _save_points(server: Server) -> list[tuple[int, int]]:
    return [(int(one), int(other)) for one, other in re.findall("([0-9]+) ([0-9]+)", server.setting("save") or "")]


def _doubt_users(successor: Server, server: Server) -> Iterator[Doubt]:
    for one in (one for one in (successor, server) if one.report.users is None):
        cause = f"the ACL users of {one.name} cannot be read, so clients could be locked out"
        yield doubt_about("acl_users", one, f"{cause}. Allow ACL USERS (+acl|users)")
