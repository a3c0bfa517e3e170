# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the replicas that do not replicate directly from their shard's primary, and whether a repair is safe. No I/O.

Such a replica follows another replica, or connects to an address that its primary no longer has. CLUSTER REPLICATE
repairs both, but the replica then drops any data that the primary lacks.
"""

from __future__ import annotations

from typing import NamedTuple, Optional

from ..._model.endpoints import Endpoint
from ..._rules.base import is_data_loss_accepted
from .layout import Layout
from .replies import UP, ClusterNodesLine, NodeReport, info_number
from .server import Server, why_data_cannot_be_loaded
from .shards import format_slot_ranges

ADDRESS_SETTINGS = ("cluster-announce-client-*", "tls-replication")
"""The settings with which a replica rightly connects to another address than CLUSTER NODES shows."""


class Misdirection(NamedTuple):
    """What is wrong with one replica.

    ``primary``: the running primary to attach the replica to, or None if a run must not do that.
    ``cause``, ``remedy``: the two halves of the message.
    ``may_have_only_copy``: whether the replica may have keys that the primary lacks.
    """

    primary: Optional[str]
    cause: str
    remedy: str
    may_have_only_copy: bool = False

    @property
    def message(self) -> str:
        return f"{self.cause}. {self.remedy}"


def find_misdirected_replicas(layout: Layout) -> dict[str, Misdirection]:
    found = {name: find_misdirection(layout, name) for name in sorted(layout.members) if name in layout.servers}
    return {name: one for name, one in found.items() if one}


def find_misdirection(layout: Layout, name: str) -> Optional[Misdirection]:
    """Return what is wrong with the source of a running member's replication, or None if nothing is."""
    chain = _follow_primaries(layout, name)
    if not chain:
        return None
    replica, top = layout.servers[name], chain[-1]
    is_chained = bool(layout.members[chain[0]].primary)
    if is_chained:
        cause = f"replica {name} follows {chain[0]}, which is itself a replica, so {name} cannot take over a shard"
    elif top in layout.servers and _connects_to_old_address(replica, layout.servers[top]):
        address = Endpoint(replica.report.info["master_host"], replica.number("master_port")).host_and_port
        cause = f"replica {name} still connects to {address}, an address that its primary {top} no longer has"
    else:
        return None
    if layout.members[top].primary:
        remedy = "These replicas follow each other in a circle. Run CLUSTER REPLICATE on each, with the id of a primary"
        return Misdirection(None, cause, remedy)
    if top not in layout.servers:
        return Misdirection(None, cause, f"Start the primary {top}, and a run attaches the replica to it")
    primary = layout.servers[top]
    command = f"run CLUSTER REPLICATE {primary.report.id} on {name}"
    obstacle = why_data_cannot_be_loaded(replica, primary)
    if obstacle:
        return Misdirection(None, cause, obstacle.detail)
    if not _may_drop_copy(layout, replica, primary):
        keep = f"run CLUSTER FAILOVER TAKEOVER on {name}, which discards the primary's keys"
        remedy = (
            f"The replica may have keys that {top} lacks (it has {replica.report.keys:,}, and the primary has "
            f"{primary.report.keys:,}), so no run repairs it. To keep the primary's keys and discard the replica's, "
            f"{command}. To keep the replica's, {'first save them with redis-cli --rdb' if is_chained else keep}"
        )
        return Misdirection(None, cause, remedy, may_have_only_copy=True)
    if name not in layout.desired:
        return Misdirection(None, cause, f"The source does not list the replica. To repair it, {command}")
    return Misdirection(top, cause, f"Run converge, or {command}")


def may_have_only_copy(layout: Layout, name: str) -> bool:
    """Return True if a member is a misdirected replica that may have keys which its primary lacks."""
    found = find_misdirection(layout, name) if name in layout.servers else None
    return bool(found and found.may_have_only_copy)


def why_reconnect_would_lose_keys(layout: Layout) -> str:
    """Return a message if a replica that has keys would find its primary empty and copy it, or an empty string."""
    for name in sorted(layout.slot_counts_by_primary.keys() & layout.servers.keys()) if layout.cut_off else ():
        primary = layout.servers[name]
        for replica in (layout.servers[one] for one in layout.replicas_of_primary(name) if one in layout.servers):
            line = replica.report.lines.get(primary.report.id)
            if not (primary.report.keys or (line and line.has_bus_link) or _may_drop_copy(layout, replica, primary)):
                return (
                    f"the members are not reconnected, because primary {name} has no keys, and its replica "
                    f"{replica.name} would copy it and lose {replica.report.keys:,} keys. To keep them, run CLUSTER "
                    f"FAILOVER TAKEOVER on {replica.name}. To discard them, list "
                    f"{' and '.join(_name_slots(layout, name))} in policy.accept_loss"
                )
    return ""


def _name_slots(layout: Layout, primary: str) -> list[str]:
    return [f"slots:{one}" for one in format_slot_ranges(layout.members[primary].slots)]


def _follow_primaries(layout: Layout, name: str) -> list[str]:
    """Return the member that ``name`` follows, the member that this one follows, and so on."""
    chain: list[str] = []
    above = layout.members[name].primary
    while above and above in layout.members and above not in chain:
        chain.append(above)
        above = layout.members[above].primary
    return chain


def _connects_to_old_address(replica: Server, primary: Server) -> bool:
    """Return True if a replica reaches its primary on the cluster bus, but replicates from another address.

    Redis does not redirect the replication if the replica learns the primary's new address from a third node.
    """
    report = replica.report
    line, host = report.lines.get(primary.report.id), report.info.get("master_host")
    if not (line and line.has_bus_link and host) or _has_separate_client_address(primary):
        return False
    place = host, replica.number("master_port")

    def is_dialled(one: ClusterNodesLine) -> bool:
        return (one.ip, one.port) == place

    if is_dialled(line):
        return False
    if report.link == UP:  # another node of the shard may have taken the address, and pass the writes on
        return any(is_dialled(one) for one in report.lines.values())
    return host != line.ip or _has_only_one_port(replica)


def _has_separate_client_address(server: Server) -> bool:
    settings = server.report.settings or {}
    return any(key.startswith("cluster-announce-client-") and settings[key] not in ("", "0") for key in settings)


def _has_only_one_port(server: Server) -> bool:
    """Return True if the server is known to replicate from the port that it shows in CLUSTER NODES."""
    settings = server.report.settings
    return settings is not None and "yes" not in (settings.get("tls-cluster"), settings.get("tls-replication"))


def _may_drop_copy(layout: Layout, replica: Server, primary: Server) -> bool:
    """Return True if a replica loses nothing by copying ``primary``, or if the user accepts the loss."""
    slots = _name_slots(layout, primary.name)
    if slots and all(is_data_loss_accepted(one, layout.accept_loss) for one in slots):
        return True
    owners = [layout.servers[name] for name in layout.slot_counts_by_primary if name in layout.servers]
    if not replica.report.keys or any(_has_all_writes(one.report, replica.report) for one in (primary, *owners)):
        return True
    # A server that starts from its append-only file has its writes, but a new replication id. Only the primary
    # deletes expired keys, so keys with a timeout are not compared.
    return (
        bool(primary.number("aof_enabled") and primary.report.keys)
        and replica.report.info.get("master_replid") != primary.report.info.get("master_replid2")
        and _count_lasting_keys(primary.report) >= _count_lasting_keys(replica.report)
    )


def _has_all_writes(primary: NodeReport, replica: NodeReport) -> bool:
    """Return True if the replica's position is in the primary's replication history, the test that PSYNC makes."""
    history = replica.info.get("master_replid")
    return history == primary.info.get("master_replid") or (
        history == primary.info.get("master_replid2")
        and replica.replication_offset < info_number(primary.info, "second_repl_offset")
    )


def _count_lasting_keys(report: NodeReport) -> int:
    databases = [text for key, text in report.info.items() if key[:2] == "db"]
    fields = [dict(field.partition("=")[::2] for field in text.split(",")) for text in databases]
    return report.keys - sum(info_number(one, "expires") for one in fields)
