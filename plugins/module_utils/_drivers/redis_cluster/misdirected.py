# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the replicas that do not replicate directly from their shard's primary, and whether a repair is safe. No I/O.

Such a replica follows another replica, or connects to an address that its primary no longer has. CLUSTER REPLICATE
repairs both, but the replica then drops any data that the primary lacks. So does a replica that is reconnected to its
primary on the cluster bus.
"""

from typing import NamedTuple

from ..._model.endpoints import Endpoint
from ..._rules.doubts import Doubt, describe_doubts, merge_doubts
from .proofs import doubt_about
from .replies import UP, ClusterNodesLine, NodeReport, info_number
from .server import Server, why_data_cannot_be_loaded
from .shard_servers import Layout


class Misdirection(NamedTuple):
    """What is wrong with one replica.

    ``primary``: the running primary to attach the replica to, or None if a run must not do that.
    ``cause``, ``remedy``: the two halves of the message.
    ``may_have_only_copy``: whether the replica may have keys that the primary lacks.
    """

    primary: str | None
    cause: str
    remedy: str
    may_have_only_copy: bool = False

    @property
    def message(self) -> str:
        return f"{self.cause}. {self.remedy}"


def find_misdirected_replicas(layout: Layout) -> dict[str, Misdirection]:
    found = {name: find_misdirection(layout, name) for name in sorted(layout.members) if name in layout.servers}
    return {name: one for name, one in found.items() if one}


def find_misdirection(layout: Layout, name: str) -> Misdirection | None:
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
    command = f"run {replica.format_command('CLUSTER', 'REPLICATE', primary.report.id)}"
    obstacle = why_data_cannot_be_loaded(replica, primary)
    if obstacle:
        return Misdirection(None, cause, obstacle.cause)
    if not _may_drop_copy(layout, replica, primary):
        remedy = f"No run repairs it, because {_describe_choice(layout, [(replica, primary)])}"
        return Misdirection(None, cause, remedy, may_have_only_copy=True)
    if name not in layout.desired:
        return Misdirection(None, cause, f"The source does not list the replica. To repair it, {command}")
    return Misdirection(top, cause, f"Run converge, or {command}")


def may_have_only_copy(layout: Layout, name: str) -> bool:
    """Return True if a member is a misdirected replica that may have keys which its primary lacks."""
    found = find_misdirection(layout, name) if name in layout.servers else None
    return bool(found and found.may_have_only_copy)


def why_reconnect_would_lose_keys(layout: Layout) -> str:
    """Return a message about the replicas that would find their primaries and lose keys, or an empty string."""
    pairs, orphans = (
        _find_endangered_replicas(layout),
        describe_doubts(_doubt_orphans(layout).values(), layout.accept_loss),
    )
    causes = ([orphans] if orphans else []) + ([_describe_choice(layout, pairs)] if pairs else [])
    return f"not all members are reconnected, because {'. Also, '.join(causes)}" if causes else ""


def _doubt_orphans(layout: Layout) -> dict[str, Doubt]:
    """Return the replicas that have restarted at an address that no other shard knows, while their primary is down.

    Once reconnected, such a replica would copy a primary that returns with older data, or be elected with its own.
    """
    doubts = {}
    for name in layout.cut_off:
        replica, primary = layout.servers[name], str(layout.members[name].primary)
        if primary in layout.may_return and layout.members[primary].slots and _has_never_synced(replica):
            peers = layout.members.keys() & layout.servers.keys() - set(layout.replicas_of_primary(primary))
            lines = (layout.servers[one].report.lines.get(replica.report.id) for one in peers)
            place = replica.report.peer_ip, replica.report.own_cluster_nodes_line.port
            is_found = any(line and (line.ip, line.port) == place for line in lines)
            cause = f"replica {name} may have writes that its unresponsive primary {primary} lacks. Start the primary"
            if _has_data(replica) and not is_found:
                doubts[name] = doubt_about("replica", replica, cause)
    return doubts


def _describe_choice(layout: Layout, pairs: list[tuple[Server, Server]]) -> str:
    """Return how to save both sides, and keep one. A primary is downloaded: SAVE could overwrite a better snapshot."""
    refusal = describe_doubts((_doubt_copy(*pair) for pair in pairs), layout.accept_loss)
    copies = "; ".join(
        f"for {replica.name}, {replica.report.cli.replica_save_advice}; "
        f"for {primary.name}, run {primary.report.cli.save_command}"
        for replica, primary in pairs
    )
    takeovers = " or ".join(
        replica.format_command("CLUSTER", "FAILOVER", "TAKEOVER")
        for replica, primary in pairs
        if layout.members[replica.name].primary == primary.name and _would_takeover_last(replica, primary)
    )
    other = (  # Redis keeps a primary flagged as failed for two node timeouts, and would elect the old primary again
        ". To keep the data of one replica of a shard and discard its primary's, wait for three times "
        f"cluster-node-timeout after the last reconnect, and run {takeovers}"
    )
    return f"{refusal}{other if takeovers else ''}. Before you choose, copy both sides: {copies}"


def _would_takeover_last(replica: Server, primary: Server) -> bool:
    """A takeover exceeds only the epochs that the replica knows. If it loses, the replica copies the primary."""
    return any(line.epoch >= primary.report.own_cluster_nodes_line.epoch for line in replica.report.lines.values())


def _doubt_copy(replica: Server, primary: Server) -> Doubt:
    verb = "has" if _is_ahead(replica.report, primary.report) else "may have"
    cause = f"replica {replica.name} {verb} writes that primary {primary.name} lacks, and would lose them in a sync"
    return doubt_about("replica", replica, cause)


def find_members_to_reconnect(layout: Layout) -> list[str]:
    """Return the running members that can be introduced to each other without making a replica lose keys.

    An endangered replica is left out, so that its primary serves. A primary that is known to have lost writes is left
    out instead, with its other replicas: it then takes no writes, and a takeover loses nothing. No member is returned
    if gossip could spread the primary's address, or if the members could elect the replica on their own.
    """
    running, pairs = layout.members.keys() & layout.servers.keys(), _find_endangered_replicas(layout)
    heirs = {primary.name: replica for replica, primary in pairs if _has_lost_writes(primary, replica)}
    apart = {*heirs, *(replica.name for replica, _primary in pairs)}
    apart.update(name for name, doubt in _doubt_orphans(layout).items() if merge_doubts([doubt], layout.accept_loss))
    left_out = {name for name in running if apart & {name, *_follow_primaries(layout, name)}}
    left_out -= {one.name for one in heirs.values()}
    others = sorted(running - left_out)
    is_linked = any(_has_link(layout, a, b) or _has_link(layout, b, a) for a in left_out for b in others)
    return [] if is_linked or any(map(_may_be_elected, heirs.values())) else others


def find_waiting_replicas(layout: Layout) -> set[str]:
    """Return the replicas that stay cut off until the user chooses whose data to keep, if all primaries may serve."""
    left_out = layout.members.keys() & layout.servers.keys() - set(find_members_to_reconnect(layout))
    return left_out if left_out.isdisjoint(layout.slot_counts_by_primary) else set()


def _has_lost_writes(primary: Server, replica: Server) -> bool:
    return _is_ahead(replica.report, primary.report) or not (primary.report.keys or primary.is_known_not_to_persist)


def _may_be_elected(replica: Server) -> bool:
    """Return False if a replica is known not to stand for election when its primary is flagged as failed."""
    is_too_old = _has_never_synced(replica) and replica.setting("cluster-replica-validity-factor") not in (None, "0")
    return replica.fails_over_automatically and not is_too_old


def _has_never_synced(replica: Server) -> bool:
    return replica.report.info.get("master_link_down_since_seconds") == "-1"


def _has_data(server: Server) -> bool:
    return bool(server.report.keys or server.number("number_of_libraries"))


def find_cut_off_members(layout: Layout) -> list[str]:
    """Return the members that another member cannot reach, and that a run may reconnect."""
    members = find_members_to_reconnect(layout) if layout.cut_off else []
    return [
        name
        for name in layout.cut_off
        if name in members and not all(_has_link(layout, one, name) for one in members if one != name)
    ]


def _has_link(layout: Layout, name: str, other: str) -> bool:
    line = layout.servers[name].report.lines.get(layout.servers[other].report.id)
    return bool(line and line.has_bus_link)


def _find_endangered_replicas(layout: Layout) -> list[tuple[Server, Server]]:
    """Return each replica that a reconnect could make lose keys, with its primary. The most advanced come last."""
    pairs = [
        (layout.servers[one], layout.servers[name])
        for name in sorted(layout.slot_counts_by_primary.keys() & layout.servers.keys() if layout.cut_off else ())
        for one in layout.replicas_of_primary(name)
        if one in layout.servers and not _is_reconnect_harmless(layout, layout.servers[one], layout.servers[name])
    ]
    return sorted(pairs, key=lambda pair: pair[0].report.replication_offset)


def _is_reconnect_harmless(layout: Layout, replica: Server, primary: Server) -> bool:
    """Return True if a reconnect is known to cost a replica nothing, or if the user accepts the loss."""
    dialled = replica.report.info.get("master_host"), replica.number("master_port")
    if dialled == (primary.report.peer_ip, primary.report.own_cluster_nodes_line.port):
        return True  # the replica copies its primary with or without the cluster bus
    return _connects_to_old_address(replica, primary) or _may_drop_copy(layout, replica, primary)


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
    if not (line and line.has_bus_link and host):
        return False
    place = host, replica.number("master_port")

    def is_dialled(one: ClusterNodesLine) -> bool:
        return (one.ip, one.port) == place

    if is_dialled(line) or _has_separate_client_address(primary):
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
    if not _has_data(replica):
        return True
    owners = [layout.servers[name] for name in layout.slot_counts_by_primary if name in layout.servers]
    has_proof = any(_has_all_writes(one.report, replica.report) for one in (primary, *owners))
    return has_proof or not merge_doubts([_doubt_copy(replica, primary)], layout.accept_loss)


def _is_ahead(replica: NodeReport, primary: NodeReport) -> bool:
    """Return True if the primary has started from an earlier point of the replica's replication history."""
    is_same_history = replica.info.get("master_replid") == primary.info.get("master_replid2")
    return is_same_history and not _has_all_writes(primary, replica)


def _has_all_writes(primary: NodeReport, replica: NodeReport) -> bool:
    """Return True if the replica's position is in the primary's replication history, the test that PSYNC makes."""
    history = replica.info.get("master_replid")
    return history == primary.info.get("master_replid") or (
        history == primary.info.get("master_replid2")
        and replica.replication_offset < info_number(primary.info, "second_repl_offset")
    )
