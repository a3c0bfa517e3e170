# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determines whether each replica has the data of its primary. A link that is up does not prove that."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Mapping
from contextlib import suppress
from dataclasses import replace

from ..._model.endpoints import Endpoint
from ..._model.errors import ClusterError, UnreachableError
from ..._model.findings import Code, Finding
from ..._model.nodes import Node
from ..common.polling import poll_until
from .connection import NodeConnection
from .replies import BEHIND, COPYING, DOWN, UP, WRONG_PRIMARY, NodeReport, count_keys_by_database, info_number
from .shards import slot_list

_CATCH_UP = 2.0
"""Seconds for a replica to reach its primary's offset, or to connect. A replica tries to connect every second."""
_LONGEST_COPY = 3600
"""Seconds after which a replica that has lost its link and is still copying counts as down."""
_POLL = 0.05
_REJECTIONS = {
    "errorstat_WRONGPASS": ("rejecting logins (WRONGPASS)", "correct masterauth and masteruser on the replica"),
    "errorstat_NOAUTH": ("rejecting commands without a login (NOAUTH)", "set masterauth on the replica"),
    "errorstat_NOPERM": ("denying commands (NOPERM)", "give the replica's masteruser +psync +replconf +ping"),
    "rejected_connections": ("rejecting connections", "check maxclients and protected-mode on the primary"),
    "errorstat_ERR": ("rejecting commands (ERR)", "if the primary has no password, remove masterauth from the replica"),
}
"""The primary's INFO counters that a failing replica raises. A wrong password raises the first two."""
_OWN_ERRORS = ("errorstat_NOPERM", "errorstat_ERR")


class LinkReader:
    """Completes the reports of replicas with the fields ``link``, ``link_problem`` and ``has_keys_of_shard``.

    :param responding: each responding member and its report, by id.
    :param others: the reports of all responding nodes, including those that are not members.
    """

    def __init__(
        self,
        responding: Mapping[str, tuple[Node, NodeReport]],
        others: Iterable[NodeReport],
        read: Callable[[Node], Awaitable[NodeReport]],
        connection_to: Callable[[Node], NodeConnection],
    ) -> None:
        self._responding = responding
        self._read = read
        self._connection_to = connection_to
        self._primaries_by_history = {
            one.info.get("master_replid"): one.id for one in others if not one.own_cluster_nodes_line.primary
        }

    async def complete_reports(self) -> dict[str, NodeReport]:
        """Return the completed report of each replica, by id."""
        replicas = [one for one in self._responding.values() if one[1].own_cluster_nodes_line.primary]
        return {one.id: one for one in await asyncio.gather(*(self._complete_report(*one) for one in replicas))}

    async def _complete_report(self, node: Node, replica: NodeReport) -> NodeReport:
        number = str(replica.own_cluster_nodes_line.primary)
        copied = self._primaries_by_history.get(replica.info.get("master_replid"), number)
        if number in self._responding:
            link, latest = await self._wait_for_link(node, replica, *self._responding[number])
            problem = _explain_broken_link(replica, self._responding[number][1], latest) if link == DOWN else None
            link = WRONG_PRIMARY if link == BEHIND and copied != number else link
            return replace(replica, link=link, link_problem=problem)
        # A replica copies whichever server answers at its primary's last address.
        has_keys_of_shard = await self._has_keys_of_shard(node, replica, number)
        if not replica.keys and self._is_address_reused(number):  # Redis 8.4 drops the keys of other shards
            has_keys_of_shard = False
        link = WRONG_PRIMARY if copied != number or has_keys_of_shard is False else UP if _is_up(replica) else DOWN
        return replace(replica, link=link, has_keys_of_shard=has_keys_of_shard)

    def _is_address_reused(self, number: str) -> bool:
        """Return True if another server has answered at a member's address, in a cluster that has keys."""
        reports = [report for _node, report in self._responding.values()]
        is_flagged = any(number in one.lines and "noaddr" in one.lines[number].flags for one in reports)
        return is_flagged and any(one.keys for one in reports)

    async def _wait_for_link(
        self, node: Node, replica: NodeReport, primary_node: Node, primary: NodeReport
    ) -> tuple[str, NodeReport]:
        """Let the replica connect and catch up. Return the link's state, and the primary's last report."""
        offset = primary.replication_offset
        link = _link_state(replica, primary, offset)

        async def is_settled() -> bool:
            nonlocal link, primary
            latest = await self._read(node)
            if not (_is_up(latest) and _share_history(latest, primary)):
                primary = await self._read(primary_node)
            link = _link_state(latest, primary, offset)
            return link in (UP, COPYING)

        if link not in (UP, COPYING):
            with suppress(UnreachableError):
                await poll_until(is_settled, _CATCH_UP, _POLL)
        return link, primary

    async def _has_keys_of_shard(self, node: Node, replica: NodeReport, primary: str) -> bool | None:
        """Return whether most of the replica's keys are in the slots of its primary, or None if that is unknown."""
        keys, line = count_keys_by_database(replica.info).get(0), replica.lines.get(primary)
        if not (keys and line and line.slots):
            return None
        commands = [("CLUSTER", "COUNTKEYSINSLOT", slot) for slot in slot_list(line.slots)]
        try:
            counts = await self._connection_to(node).run_pipeline(commands)
        except ClusterError:
            return None
        return 2 * sum(count for count in counts if isinstance(count, int)) > keys


def _explain_broken_link(replica: NodeReport, before: NodeReport, primary: NodeReport) -> Finding | None:
    """Return why a replica cannot connect, from the settings and from two reports of its primary, 2 s apart.

    The replica tries every second, so the primary's counters show how the attempts end. Other clients raise the same
    counters, so a counter is only evidence. The driver never reads a password.
    """

    def has_grown(field: str) -> bool:
        old, new = (one.info.get(field, "0").replace("count=", "") for one in (before, primary))
        return old.isdecimal() and new.isdecimal() and int(new) > int(old)

    port = info_number(replica.info, "master_port")
    mismatch = _describe_tls_mismatch(replica, primary, port)
    if mismatch:
        return mismatch
    for field, (fact, remedy) in _REJECTIONS.items():
        # A primary counts it as an error when it refuses the driver's own CONFIG GET or ACL USERS.
        if has_grown(field) and not (field in _OWN_ERRORS and None in (primary.settings, primary.users)):
            code = Code.REQUEST_REFUSED if field in ("errorstat_NOPERM", "rejected_connections") else Code.LOGIN_FAILED
            return Finding(f"The primary is {fact}, probably the replica's", code, remedy)
    if primary.info.get("rdb_last_bgsave_status") == "err":
        cause = "The primary could not save the snapshot that a full sync may need"
        return Finding(cause, Code.REQUEST_REFUSED, "repair its disk")
    if before is primary:
        return None
    if has_grown("total_connections_received"):
        cause = "The primary is accepting connections and is rejecting no login"
        return Finding(cause, Code.PEER_UNREACHABLE, "see the replica's log")
    address = Endpoint(replica.info.get("master_host", ""), port).host_and_port
    tls = ", and the certificates of both" if (replica.settings or {}).get("tls-replication") == "yes" else ""
    remedy = f"check that the replica can connect to {address}{tls}"
    return Finding("The primary is receiving no connection from it", Code.PEER_UNREACHABLE, remedy)


def _describe_tls_mismatch(replica: NodeReport, primary: NodeReport, port: int) -> Finding | None:
    """Compare the replica's tls-replication with the kind of the primary's port that it connects to."""
    if not (replica.settings and primary.settings):
        return None
    tls_port, uses_tls = info_number(primary.settings, "tls-port"), replica.settings.get("tls-replication") == "yes"
    if not uses_tls and tls_port and port in (0, tls_port):
        cause = "The replica connects without TLS, and the primary needs TLS"
        return Finding(cause, Code.TLS_FAILED, "set tls-replication yes on the replica")
    if uses_tls and (not tls_port or tls_port != port == info_number(primary.info, "tcp_port")):
        cause = "The replica has tls-replication yes, and connects to a port without TLS"
        return Finding(
            cause, Code.TLS_FAILED, "turn that setting off, or set tls-port and tls-cluster yes on all nodes"
        )
    return None


def _is_up(replica: NodeReport) -> bool:
    return replica.info.get("master_link_status") == "up"


def _share_history(replica: NodeReport, primary: NodeReport) -> bool:
    return replica.info.get("master_replid") == primary.info.get("master_replid")


def _link_state(replica: NodeReport, primary: NodeReport, offset: int) -> str:
    if _is_up(replica):
        return UP if _share_history(replica, primary) and replica.replication_offset >= offset else BEHIND
    if info_number(replica.info, "master_link_down_since_seconds") > _LONGEST_COPY:
        return DOWN
    # Valkey reports a sync in progress even while the primary rejects its login.
    is_receiving = any(info_number(replica.info, key) for key in ("master_sync_read_bytes", "loading", "async_loading"))
    return COPYING if primary.sends_full_copy or is_receiving else DOWN
