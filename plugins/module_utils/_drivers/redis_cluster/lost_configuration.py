# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Findings about nodes that have started with their keys, but without their nodes.conf.

Such a server takes a new id and starts as a primary, even if it was a replica. It claims each slot in which it has a
key, with configuration epoch 0. If it then meets a node that claims the same slot, the node with the lower epoch
deletes its keys of that slot. So the advice introduces only nodes whose claims cannot lose.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from itertools import combinations

from ..._model.findings import Code, Finding
from ..._model.names import abbreviate_names, natural_sorted
from .cli import Cli
from .replies import ClusterNodesLine, NodeReport, info_number
from .shards import ALL_SLOTS, format_slot_ranges, unite_slots
lazy from ..._model.messages.renderer import advise_new_cluster

_CAUSE = "the node has keys and no cluster configuration, as after a start without its nodes.conf"
_GUIDE = "See 'A lost nodes.conf' in docs/docsite/rst/redis_runbook.rst"
_EMPTY = (
    "save its keys with {save}, and run FLUSHALL and CLUSTER RESET HARD in the session {session}. A run then adds it"
)
"""In each remedy, ``{save}``, ``{session}`` and ``{fix}`` stand for the commands that reach the finding's node."""
_BY_HAND = (
    "Its keys do not match one shard, so a CLUSTER MEET could delete keys. Save the keys of every node, this "
    f"one with {{save}}, and choose the copies to keep by hand. {_GUIDE}"
)


def has_lost_configuration(report: NodeReport) -> bool:
    """Return True if a node has keys, knows no other node, and has never had an epoch or served all slots."""
    own = report.own_cluster_nodes_line
    return bool(report.keys) and len(report.lines) == 1 and not own.epoch and own.slots != ALL_SLOTS


def describe_lost_configurations(reports: Mapping[str, NodeReport], absent: Sequence[str]) -> dict[str, Finding]:
    """Return a finding for each node that has lost its configuration, with a remedy that keeps its keys.

    :param reports: the reports of all responding nodes, by name.
    :param absent: the desired nodes that did not respond.
    """
    lost = {name: reports[name] for name in natural_sorted(reports) if has_lost_configuration(reports[name])}
    if not lost:
        return {}
    members = {name: one for name, one in reports.items() if name not in lost and not one.blank}
    # A replica with the history of a running primary has copied that server, and has no keys of its own.
    histories = {one.info.get("master_replid") for one in reports.values() if not one.own_cluster_nodes_line.primary}
    copies = {name: one for name, one in members.items() if one.keys and one.info.get("master_replid") not in histories}
    served, lines = _union(members.values()), [line for one in members.values() for line in one.lines.values()]
    epoch = max((line.epoch for line in lines), default=0)
    remedies: dict[str, str] = {}
    unowned = []
    for group in _group_by_shard(lost):
        best, slots = _choose_newest(group), _union(group.values())
        owners = {line.id: line for line in lines if line.slots & slots}
        if slots and not slots & ~served:
            serving = [one for one in members.values() if _slots(one) & slots]
            remedies.update(dict.fromkeys(group, _advise_on_served_slots(group, serving)))
            continue
        is_one_shard = all(_slots(one) & _slots(other) for one, other in combinations(group.values(), 2))
        if not slots or slots & served or len(owners) > 1 or not is_one_shard:
            remedies.update(dict.fromkeys(group, _BY_HAND))
            continue
        remedy = (
            f"{best} has a copy of the same shard, with a later snapshot or at least as many keys. More keys do not "
            f"prove newer data: to use this node's copy instead, take {best} out of the source and run status again. "
            "Otherwise keep this node as it is, without CLUSTER MEET, until the cluster serves all slots. "
            f"Then {_EMPTY}"
        )
        remedies.update(dict.fromkeys(group, remedy))
        if owners:
            epoch += 1
            views = [one for one in lines if one.id in owners]
            remedies[best] = _advise_on_owned_slots(views, copies, members, epoch, absent)
        else:
            unowned.append(best)
    remedies.update(dict.fromkeys(unowned, _advise_on_unowned_slots(natural_sorted(unowned), members, absent)))
    return {
        name: Finding(
            _CAUSE,
            Code.CONFIGURATION_LOST,
            _insert_commands(remedies[name], report.cli),
            (f"found {report.keys:,} keys and no peer",),
        )
        for name, report in lost.items()
    }


def _insert_commands(remedy: str, cli: Cli) -> str:
    commands = {"{save}": cli.save_command, "{session}": cli.admin_command(), "{fix}": cli.fix_command}
    return re.sub("|".join(map(re.escape, commands)), lambda found: commands[found[0]], remedy)


def _advise_on_served_slots(group: Mapping[str, NodeReport], serving: Iterable[NodeReport]) -> str:
    start = "Members serve its slots, so do not introduce it with CLUSTER MEET"
    if 2 * sum(one.keys for one in serving) >= max(one.keys for one in group.values()):
        return f"{start}. Instead, {_EMPTY}"
    return (
        f"{start}. Keep its keys, because those members have far fewer, and it may have the only copy. Save the keys "
        f"with {{save}}, and copy the missing ones into the cluster before you empty the node. {_GUIDE}"
    )


def _advise_on_unowned_slots(names: Sequence[str], members: Mapping[str, NodeReport], absent: Sequence[str]) -> str:
    if absent:
        return f"Keep its keys, and bring back {absent[0]} first, which may have another shard or a newer copy"
    introduce = ", ".join([*names, *sorted(members)[:1]])
    return (
        f"To keep the keys, introduce only these nodes to each other with CLUSTER MEET: {introduce}. When each lists "
        "all of them, run {fix} once, which assigns the slots without keys. Then "
        f"{advise_new_cluster()}. To reach this node, run {{session}}. {_GUIDE}"
    )


def _advise_on_owned_slots(
    views: Sequence[ClusterNodesLine],
    copies: Mapping[str, NodeReport],
    members: Mapping[str, NodeReport],
    epoch: int,
    absent: Sequence[str],
) -> str:
    """Advise on a node whose slots belong to an unresponsive primary. ``views``: the members' lines about that."""
    owner = max(views, key=lambda line: line.epoch)
    replica = _find_replica(owner.id, copies)
    if replica:
        return (
            f"Keep its keys, and do not introduce it with CLUSTER MEET. Replica {replica} has its own copy of the "
            f"shard, with {copies[replica].keys:,} keys. If that replica does not take over by itself, run "
            f"{copies[replica].cli.command('CLUSTER', 'FAILOVER', 'TAKEOVER')}. To use this node's keys instead, stop "
            "the replica and run status again"
        )
    if all(line.flags.isdisjoint(("fail", "fail?", "noaddr")) for line in views):
        return f"Keep its keys. The members still reach primary {owner.id}, which owns its slots: list that primary"
    # A replica that returns after these commands replaces its keys with this node's.
    first = f"First bring back {abbreviate_names(absent)} if you can, which may have a newer copy. " if absent else ""
    return first + (
        f"This node may have the only copy of its shard. If primary {owner.id} can start with its nodes.conf, start "
        f"it. Otherwise open the session {{session}}, and run in this order: CLUSTER SET-CONFIG-EPOCH {epoch}; "
        "CLUSTER ADDSLOTS for "
        f"each of the slots {', '.join(format_slot_ranges(owner.slots))} that it lacks; CLUSTER MEET with "
        f"{min(members)}. Without the first command, the node would delete its keys. {_GUIDE}"
    )


def _find_replica(primary: str, reports: Mapping[str, NodeReport]) -> str | None:
    replicas = [name for name, one in reports.items() if one.own_cluster_nodes_line.primary == primary]
    return _choose_newest({name: reports[name] for name in replicas}) if replicas else None


def _group_by_shard(lost: Mapping[str, NodeReport]) -> list[dict[str, NodeReport]]:
    """Group the nodes that claim a common slot, directly or through another node."""
    groups: list[dict[str, NodeReport]] = []
    for name, report in lost.items():
        touched = [group for group in groups if _union(group.values()) & _slots(report)]
        groups = [group for group in groups if not _union(group.values()) & _slots(report)]
        groups.append({**{key: one for group in touched for key, one in group.items()}, name: report})
    return groups


def _choose_newest(group: Mapping[str, NodeReport]) -> str:
    """Return the node with the latest snapshot of a shared replication history, or else the one with most keys."""
    is_comparable = len({one.info.get("master_replid2") for one in group.values()}) == 1
    return max(
        group, key=lambda name: (is_comparable * info_number(group[name].info, "second_repl_offset"), group[name].keys)
    )


def _slots(report: NodeReport) -> int:
    return report.own_cluster_nodes_line.slots


def _union(reports: Iterable[NodeReport]) -> int:
    return unite_slots(map(_slots, reports))
