# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Determines what the brokers' settings and resources mean for a join, a removal or a stop. No I/O.

Each node has its own configuration, so a step is judged by the settings of the members that keep running.
"""

from collections.abc import Collection, Iterator, Set

from ..._model.findings import Refusal
from ..._model.member_table import quorum_size
from ..._model.names import abbreviate_names
from ..._model.readiness import FORCE, ReplicaGroup, StopRisk
from ..._model.reasons import Reason
from .clusters import Views
from .replies import RabbitNodeStatus

_CLEANUP = "cluster_formation.node_cleanup.only_log_warning"
_DROPPING_SERIES = ("3.8", "3.9", "3.10", "3.11")
"""The releases that confirm and drop the messages for a durable classic queue whose node is down."""
_LIMITS = {"disk": "disk_free_limit", "memory": "vm_memory_high_watermark"}
_PREFERRED = "cluster_partition_handling.pause_if_all_down.nodes"
# The command change_cluster_node_type is not advised, because it resets the node.
_ADD_DISC_NODE = "Add a new node to the source, which joins as a disc node"


def find_stop_risks(name: str, running: Views) -> Iterator[StopRisk]:
    """Yield the risks of stopping one of the running members."""
    view = running[name]
    others = [other for other in running.values() if other is not view]
    pausing = _members_that_pause_without(name, running)
    if pausing:
        detail = f"{_describe_pause(name, pausing)}. Start another node of that list, or extend the list"
        yield StopRisk.of(name, f"{detail}. To accept the outage, set {FORCE}", Reason.NO_QUORUM)
    minority = [one for one in others if len(others) < quorum_size(len(one.members))]
    pausing = [one.observer for one in minority if one.settings.pauses_in_minority]
    if pausing:  # policy.accept_loss does not cover this, because the checks of a stop are not made for these members
        detail = (
            f"pause_minority would also stop {abbreviate_names(pausing)} without {name}, which deletes the transient "
            f"messages there. Start or add members, or change cluster_partition_handling, or set {FORCE}"
        )
        yield StopRisk.of(name, detail, Reason.NO_QUORUM)
    if others and view.settings.disc_nodes.intersection(running) == {name}:
        detail = f"{name} is the only running disc node, so the metadata would be only in memory while it is stopped"
        yield StopRisk.of(name, f"{detail}. {_disc_node_advice(view, name)}, or set {FORCE}", Reason.LAST_COPY)
    forgetting = [one for one in others if one.settings.cleanup_backend and name not in one.settings.cleanup_keeps]
    if forgetting:
        detail = (
            f"peer discovery on {abbreviate_names(one.observer for one in forgetting)} forgets {name} and deletes its "
            f"classic queues if a lookup omits the stopped node. Set {_CLEANUP} = true, which needs a restart"
        )
        yield StopRisk.of(name, detail, is_lasting=True, loses=(f"cleanup:{name}",))
    if not view.settings.can_drain:
        detail = f"{name} cannot be drained. Run on it: `rabbitmqctl enable_feature_flag maintenance_mode_status`"
        yield StopRisk.of(name, detail, Reason.DRAIN, is_lasting=True)


def find_dropped_messages(name: str, running: Views, classic: Collection[ReplicaGroup]) -> Iterator[StopRisk]:
    """Yield a risk if other members would drop the messages for the durable classic queues that stop with a member."""
    queues = sorted(group.name for group in classic if group.current == {name})
    if queues and any(view.release_series in _DROPPING_SERIES for other, view in running.items() if other != name):
        detail = (
            f"while {name} is stopped, brokers before RabbitMQ 3.12 confirm and drop the messages for "
            f"{abbreviate_names(queues)}. Mirror these queues, or replace them with quorum queues"
        )
        is_unmirrored = any(group.replicas == {name} for group in classic if group.name in queues)
        is_lasting = is_unmirrored and running.keys() >= running[name].members  # a stopped member may have a mirror
        yield StopRisk.of(
            name, detail, is_lasting=is_lasting, loses=tuple(f"incoming:{queue.partition(':')[2]}" for queue in queues)
        )


def why_member_must_stay(name: str, running: Views) -> Refusal | None:
    """Return why the settings forbid the removal of a member, which may be running or dead."""
    view = next((other for other in running.values() if other.observer != name), None)
    if view and view.settings.disc_nodes.intersection([name, *running]) == {name}:
        detail = "the other running members are RAM nodes, which keep the metadata only in memory"
        return Refusal(f"{detail}. {_disc_node_advice(view, name)}", Reason.LAST_COPY)
    # RabbitMQ ignores a list without any member, so the last member of the list may leave.
    pausing = [one for one in _members_that_pause_without(name, running) if len(_preferred_members(running[one])) > 1]
    if pausing:
        return Refusal(
            f"{_describe_pause(name, pausing)}. Start or remove the other nodes of that list first", Reason.NO_QUORUM
        )
    return None


def why_node_has_no_room(view: RabbitNodeStatus, incoming: int) -> Refusal | None:
    """Return why a node may not join or receive ``incoming`` bytes of replicas now."""
    alarms, free = view.settings.own_alarms, view.settings.free_bytes
    if alarms:
        return Refusal(
            f"the node has raised an alarm for {' and '.join(sorted(alarms))}, and an alarm on any member blocks all "
            f"publishers. The step waits until the alarm clears. {advise_on_alarms(alarms)}",
            Reason.NOT_READY,
        )
    if incoming and free is not None and incoming > free:
        return Refusal(
            f"the node's replicas need {incoming:,} bytes, and it has {max(free, 0):,} above disk_free_limit. Its disk "
            "alarm would block all publishers. Enlarge the disk, or consume messages",
            Reason.NOT_READY,
        )
    return None


def advise_on_alarms(alarms: Set[str]) -> str:
    limits = " and ".join(_LIMITS.get(one, "its limit") for one in sorted(alarms))
    return f"Free the resource, or change {limits}, also in the node's configuration file"


def measure_room(running: Views) -> Iterator[tuple[str, int]]:
    """Yield each member with the bytes of replicas that it can take, if known. A member with an alarm has -1."""
    for name, view in running.items():
        free = -1 if view.settings.own_alarms else view.settings.free_bytes
        if free is not None:
            yield name, free


def describe_setting_faults(running: Views) -> Iterator[str]:
    """Yield a message if a single failure would delete queues, or stop a cluster whose size should tolerate it."""
    if any(view.settings.cleanup_backend and view.peers - view.settings.cleanup_keeps for view in running.values()):
        yield f"peer discovery can forget a member that is down, and delete its queues. Set {_CLEANUP} = true"
    for view in running.values():
        preferred = _preferred_members(view)
        if len(preferred) == 1 and len(view.members) > 2 and view.observer not in preferred:
            yield (
                f"the cluster does not tolerate the failure of {min(preferred)}, the only member in {_PREFERRED}. Add "
                "members to that list"
            )
            return


def describe_setting_warnings(running: Views) -> Iterator[str]:
    """Yield a message for each setting that makes the cluster less safe than it looks."""
    for view in running.values():
        count, preferred, disc_nodes = len(view.members), _preferred_members(view), view.settings.disc_nodes
        if 1 < len(preferred) <= count - quorum_size(count):
            yield f"the cluster pauses if {abbreviate_names(preferred)} are down, because only they are in {_PREFERRED}"
        if view.peers and view.settings.preferred_nodes and not preferred:
            yield f"{_PREFERRED} names no member, so no side of a partition pauses. Update that list"
        if view.peers and len(disc_nodes) == 1:
            yield f"only {min(disc_nodes)} stores the metadata on disk. {_ADD_DISC_NODE}"


def count_spare_preferred_nodes(running: Views) -> Iterator[int]:
    """Yield, for each member that ``pause_if_all_down`` can pause, how many nodes of its list may fail before that."""
    for name, view in running.items():
        preferred = _preferred_members(view)
        if preferred and name not in preferred:
            yield len(preferred.intersection(running)) - 1


def _preferred_members(view: RabbitNodeStatus) -> frozenset[str]:
    return view.settings.preferred_nodes & view.members


def _members_that_pause_without(name: str, running: Views) -> list[str]:
    return [
        other
        for other, view in running.items()
        if other != name and _preferred_members(view).intersection(running) == {name}
    ]


def _describe_pause(name: str, pausing: list[str]) -> str:
    return f"{abbreviate_names(pausing)} would pause without {name}, the only running member in {_PREFERRED}"


def _disc_node_advice(view: RabbitNodeStatus, name: str) -> str:
    stopped = view.settings.disc_nodes - {name}
    return f"Start {abbreviate_names(stopped)}" if stopped else _ADD_DISC_NODE
