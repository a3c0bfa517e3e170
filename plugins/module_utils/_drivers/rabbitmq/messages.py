# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Messages and advice about RabbitMQ nodes and queues that need an operator.

The advice never tells the operator to delete the only copy of any data.
"""

import json
import shlex
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from itertools import groupby

from ..._model.names import abbreviate_names
from .replies import MNESIA, Definition, HandOnObstacle, RabbitNodeStatus, ReplicaProblem
from .settings import advise_on_alarms

GUIDE = "docs/docsite/rst/rabbitmq_runbook.rst"
START_MIRRORS = (
    "Start the members that the policy names and their virtual hosts. If they run, set the policy again with another "
    "--priority, because RabbitMQ ignores an unchanged policy"
)
_MOST_COMMANDS = 3
_RESTART = "end the node's process and start it again"
_STOP_EMPTIED = (
    "With Mnesia, first run `rabbitmqctl stop_app` on any member that runs with an empty disk, even an unlisted one, "
    "or the boot fails"
)
_FORCE_BOOT = (
    "Mnesia also waits for the member that ran last. If that member's disk is lost for good, run "
    "`rabbitmqctl force_boot` before the restart, only on the remaining member that stopped last. That gives up the "
    "definitions that have changed since it stopped"
)
_EMPTY_QUEUES = "all its queues run and have no messages and no consumers. Consume the messages, or move them"
_EMPTY_PLUGINS = (
    f"{_EMPTY_QUEUES}. Wait until its delayed messages are due, and move its retained MQTT messages to the cluster"
)
_DELETE_LEFTOVERS = (
    "[ra:force_delete_server(quorum_queues, S) || Q <- rabbit_amqqueue:list(), {Name, _} <- [amqqueue:get_pid(Q)], "
    "not lists:member(node(), rabbit_quorum_queue:get_replicas(Q)), S <- [{Name, node()}], "
    "{ok, #{log := #{last_index := 0}}, _} <- [ra:member_overview(S)]]."
)
"""Checks each replica again, because the command may be entered much later."""

RUNS_OUTSIDE = (
    "a node with this member's name is running outside the cluster, for example because it lost its disk. To remove "
    "the member, shut the node down. To rejoin the node instead, list it in the discovery source"
)
FORGOTTEN = "the cluster has forgotten the node, but the node still considers itself a member"
REJOIN_FORGOTTEN = (
    "the node's member list is stale, so it cannot rejoin with its current data. First check that the cluster has "
    "your queues: if its members were replaced with empty nodes, this node has the only copy. If the cluster has "
    "the queues, its members need no restart. If the node serves clients, move its messages to the cluster. Then "
    "end the node's process, rename its data directory and start it again. The next run adds it to the cluster. "
    f'See "A forgotten node comes back" in {GUIDE}'
)
WARNINGS = {
    "few_replicas": "{queues} cannot tolerate a failure with fewer than three replicas. To add replicas, set "
    "driver_config.grow: true",
    "awaits_replica": "{queues} cannot tolerate a failure until a member can take the replica of a removed member",
    "left_over": "an empty replica of {queues} is left over on {node}, and keeps a new one from being added. While no "
    "replica is being added, run on that node: {delete_leftovers}",
    "unmirrored": "there is no mirror of {queues}, because ha-params names no other member. Update the policy",
    "mirror_behind": "some mirrors of {queues} are not synchronised. {sync}",
}
FAULTS = {
    "not_member": "{node} is not a member, but still counts towards the quorum of {queues}",
    "no_quorum": "{queues} cannot work without a quorum: too few replicas are running and able to vote. Bring back the "
    f'nodes with the other replicas, or see "A queue has no quorum" in {GUIDE}',
    "unsynchronised": "the messages of {queues} are on one node only, because no mirror is synchronised. {sync}",
    "mirror_down": "no mirror of {queues} runs, so the messages are on one node only. " + START_MIRRORS,
    "vhost_down": "virtual host {hosts} is down on {node}. See its log, then run there: {restart_hosts}",
    "vhost_unknown": "{node} did not report in time whether its virtual hosts run",
    "no_leader": "the stream coordinator has no leader. It elects one within seconds if most of its members run",
    "not_in_coordinator": "{node} is not yet a member of the stream coordinator. RabbitMQ adds it within a minute. If "
    "it does not, restart the members one at a time, which deletes their transient messages",
    "missing": "{node} has lost its replica of {queues}. To have the replica restored, list the node in the discovery "
    "source. Otherwise remove the node",
    "lost": "{node} has lost its replica of {queues}. Do not shrink the queue to this node, because that would delete "
    "the queue's messages",
    # Ra can miss the promotion of a replica that caught up from a snapshot, until the next log entry.
    "learner": "the new replica of {queues} on {node} has no vote until it has caught up. If this persists for an idle "
    "queue, publish a message to the queue. A replica that was added as non_voter never votes: replace it with "
    "rabbitmq-queues delete_member and add_member",
    "unknown": "{node} did not report in time whether its replica of {queues} runs",
    "stopped": "the replica of {queues} on {node} does not run. If the node is in maintenance mode, run "
    "`rabbitmq-upgrade revive` on it. Otherwise see its log, and restart it if the replica does not recover. A restart "
    "deletes the node's transient messages{streams}",
}


def format_command(*words: str) -> str:
    """Return a command in backticks, for a broker's host, whose settings name the node, cookie and TLS files."""
    return f"`{shlex.join(words)}`"


def advise_on_removal_by_hand(name: str) -> str:
    return (
        "Removing the node by hand deletes the queues and streams that only it holds. Move their messages, stop the "
        "node, keep its data directory, and run on a member: "
        f"{format_command('rabbitmqctl', 'forget_cluster_node', name)}"
    )


def restore_quorum_advice(main: RabbitNodeStatus, absent: frozenset[str], emptied: frozenset[str]) -> str:
    """Return advice on how to restore the cluster's quorum.

    :param emptied: the absent members that run with an empty disk. With Mnesia they keep other members from booting,
        because a booting member fails to merge its schema with theirs.
    """
    if_gone = f'see "Most members are gone" in {GUIDE}'
    if emptied and len(main.members) == 2:
        return _advise_on_emptied_partner(main, min(emptied))
    if emptied == absent:
        return f"{abbreviate_names(emptied)} run with empty disks. Start them with their old data, or {if_gone}"
    if not emptied or main.store != MNESIA:
        return f"Bring back {abbreviate_names(absent - emptied)}, or {if_gone}"
    return (
        f"Members cannot boot while {abbreviate_names(emptied)} runs with an empty disk. Run `rabbitmqctl stop_app` "
        f"on {abbreviate_names(emptied)}, start {abbreviate_names(absent - emptied)}, and then run "
        f"`rabbitmqctl start_app` on {abbreviate_names(emptied)}. If that is not possible, {if_gone}"
    )


def _advise_on_emptied_partner(survivor: RabbitNodeStatus, emptied: str) -> str:
    """Return the repair for one of two members, which does not stop the other. That one has every confirmed message."""
    name = survivor.observer
    if survivor.store == MNESIA:
        # The command forget_cluster_node also shrinks the quorum queues. One without a leader then takes no replica.
        forget = f"rabbit_mnesia:forget_cluster_node(list_to_atom({json.dumps(emptied)}), false)."
        steps = f"{format_command('rabbitmqctl', 'eval', forget)} on {name}"
        cost = f"That gives up the classic queues of {emptied}, and its old disk can no longer rejoin"
    else:
        steps = (
            f"`rabbitmqctl stop_app` on {emptied}, `rabbitmqctl force_standalone_khepri_boot` on {name}, "
            f"`rabbitmqctl start_app` on {emptied}"
        )
        cost = f"After that, the old disk of {emptied}, with its classic queues, can no longer rejoin"
    return (
        f"{emptied} runs with an empty disk. Keep {name} running, and copy its data directory. If the old data is "
        f"gone and you use no streams, run {steps}, and then converge. {cost}. "
        f'Otherwise see "One of two members lost its disk" in {GUIDE}'
    )


def stop_emptied_first_advice(emptied: frozenset[str]) -> str:
    """Return what must precede the restart that ends a Mnesia partition, if members run with an empty disk."""
    return (
        f"Before you restart a member, run rabbitmqctl stop_app on {abbreviate_names(emptied)}. Members cannot boot "
        "while another member runs with an empty disk"
    )


def describe_unconfirmed(why: str) -> str:
    """Explain why an unresponsive member does not count as down."""
    return (
        f"the node is not confirmed to be down: {why}. If you are sure that it is down, set policy.silent_is_dead for "
        "one run (converge_policy_override)"
    )


def why_rabbitmq_is_not_running(view: RabbitNodeStatus, running: Iterable[RabbitNodeStatus]) -> str:
    """Explain why RabbitMQ does not run on an Erlang node that responds.

    :param running: the nodes on which RabbitMQ runs.
    """
    peers = f" ({abbreviate_names(view.peers)})" if view.peers else ""
    if_gone = f'If the other members are gone for good, see "Most members are gone" in {GUIDE}'
    restart = f"{_RESTART}. {_STOP_EMPTIED}" if view.peers else _RESTART
    if view.state == "absent":
        return "RabbitMQ does not run on this Erlang node. Check the node's name and port"
    if view.state == "stopped":
        return (
            "RabbitMQ is stopped, although its Erlang node runs. Run `rabbitmqctl start_app` on it. If that fails, "
            f"{restart}"
        )
    if view.state == "autoheal":
        return "RabbitMQ is being restarted by autoheal after a partition, and resumes by itself"
    if view.state == "booting" and not view.peers:
        return "RabbitMQ is still booting"
    if view.state == "booting":
        if not any(one.peers and one.observer in view.peers for one in running):
            restart += f". {_FORCE_BOOT}"
        return (
            f"RabbitMQ is still booting, which is normal after a restart. If this lasts for minutes, it may be waiting "
            f"for the other members{peers}. If they run, {restart}. {if_gone}"
        )
    cause = "a majority of its cluster" if view.state == "pause_minority" else "any of its preferred nodes"
    text = (
        f"RabbitMQ is paused by {view.state}, because it cannot reach {cause}. It keeps its data, and resumes by "
        f"itself when the other members{peers} are back"
    )
    if view.state == "pause_minority":
        text += (
            ". After a partial partition it waits for all of them, even for a dead or removed one. So if it stays "
            f"paused although it can reach most of them, {restart}"
        )
    return f"{text}. {if_gone}"


def describe_data_lost_by_joining(
    view: RabbitNodeStatus, unshared: Collection[Definition], cluster: Iterable[Definition]
) -> str:
    """Explain which data or definitions a standalone node would lose by joining the cluster."""
    if view.data:
        advice = _EMPTY_PLUGINS if view.has_plugin_messages else _EMPTY_QUEUES
        return f"joining would delete the node's data: {abbreviate_names(view.data)}. The node is added once {advice}"
    defined = {(one.kind, one.name) for one in cluster}
    names = {
        f"{one.kind} {one.name}" + (" (differs from the cluster's)" if (one.kind, one.name) in defined else "")
        for one in unshared
    }
    return (
        f"joining would delete definitions that the cluster does not have: {abbreviate_names(names)}. Create them "
        "in the cluster, or delete them on the node. Import only these: the node's whole export would overwrite the "
        "cluster's passwords and policies, and add the node's default user"
    )


def describe_definitions_left_out(node: str, imports: Collection[Definition], users: Collection[str]) -> Iterator[str]:
    """Yield warnings about the definitions in a node's files, and the node's passwords, that its join left out."""
    if imports:
        names = abbreviate_names({f"{one.kind} {one.name}" for one in imports})
        yield (
            f"the configuration or the file of definitions on {node} differs from the cluster in {names}. The join "
            "did not import that, but the node's next start will. Update the file, or change the cluster"
        )
    if users:
        yield (
            f"{node} now has the cluster's password for {abbreviate_names(users)}. If you had set another password on "
            "the node, give its clients the cluster's"
        )


def describe_other_cluster(view: RabbitNodeStatus, main: RabbitNodeStatus, is_empty: bool) -> str:
    """Explain why a node that belongs to another cluster is not added."""
    start = f"the node is in another cluster, with {abbreviate_names(view.peers)}, and clusters are never merged"
    if is_empty:
        return (
            f"{start}. The node's cluster has no queues now. A reset deletes its users, policies and other "
            "definitions, and its delayed and retained messages. To give it up for the cluster of "
            f"{main.observer}, move its clients away and copy its data directories. Then run on each node of the "
            "empty cluster: "
            "`rabbitmqctl stop_app && rabbitmqctl reset && rabbitmqctl start_app`"
        )
    return f'{start}. See "Two clusters" in {GUIDE}'


def describe_equal_sized_clusters(main: RabbitNodeStatus, rival: RabbitNodeStatus) -> str:
    return (
        f"{main.observer} and {rival.observer} are in separate clusters of the same size, and each would lose data or "
        f'definitions by joining the other. See "Two clusters" in {GUIDE}'
    )


def describe_disagreement(one: RabbitNodeStatus, other: RabbitNodeStatus) -> str | None:
    """Describe how two running members disagree about the cluster, or return None if they agree."""
    names, advice = f"{one.observer} and {other.observer}", f'If this lasts, see "Partitions" in {GUIDE}'
    if one.members != other.members:
        return f"{names} list different members. {advice}"
    if one.observer in other.down or other.observer in one.down:
        return f"{names} both run, but are partitioned from each other. {advice}"
    return None


def describe_divergence(problems: Collection[ReplicaProblem]) -> str:
    """Describe the members whose metadata differs from the cluster's, or return an empty string if there are none."""
    diverged = [one for one in problems if one.problem == "diverged"]
    if not diverged:
        return ""
    nodes, queues = {one.node for one in diverged}, {one.queue for one in diverged}
    return (
        f"the members' metadata has diverged. These members have their own {abbreviate_names(queues)}: "
        f"{abbreviate_names(nodes)}. Do not restart them, because an empty queue could replace one with messages. "
        f'See "A member has its own queues" in {GUIDE}'
    )


def describe_blocked_hand_on(obstacles: Iterable[HandOnObstacle], running: Mapping[str, RabbitNodeStatus]) -> str:
    """Explain why a running member stays and how to go on, or return an empty string if there is no obstacle."""
    by_member = [list(group) for _member, group in groupby(sorted(obstacles), lambda one: one.member)]
    if not by_member:
        return ""
    queues = abbreviate_names({one.queue for found in by_member for one in found})
    causes = ". ".join(_describe_obstacle(found, running.get(found[0].member)) for found in by_member)
    text = f"this member stays until another member can take its replicas of {queues}. {causes}"
    if any(found[0].cause in ("down", "drained", "unfit") for found in by_member):
        return text  # no member may stop while another is down, drained or about to stop
    return (
        f"{text}. To go on with one replica less for now, check that `status` shows MAY STOP for the leaving member, "
        "and shut it down. It is then removed as a dead member"
    )


def _describe_obstacle(found: Sequence[HandOnObstacle], view: RabbitNodeStatus | None) -> str:
    member, cause = found[0].member, found[0].cause
    if cause == "down" or not view:
        return f"{member} is down: start it"
    if cause == "drained" or view.drained:
        return f"{member} is in maintenance mode: run `rabbitmq-upgrade revive` on it"
    if cause == "unfit":
        return f"{member} is terminating: wait until it is back or no longer listed"
    if cause == "unsynchronised":
        return f"{member} has mirrors that are not synchronised: see this run's other warnings"
    if cause == "refused":
        return f"RabbitMQ did not add a replica on {member}: see that node's log, and this run's other warnings"
    if view.settings.own_alarms:
        alarms = view.settings.own_alarms
        return f"{member} has raised an alarm for {' and '.join(sorted(alarms))}. {advise_on_alarms(alarms)}"
    return f"{member} lacks up to {sum(one.size for one in found):,} bytes of disk space: enlarge its disk"


def sync_advice(problems: Iterable[ReplicaProblem]) -> str:
    """Return the commands that synchronise the mirrors of these queues."""
    commands = _join_commands(("rabbitmqctl", "sync_queue", "--vhost", *one.path) for one in problems)
    return f"Unless the mirrors are synchronising already (ha-sync-mode: automatic), run on a member: {commands}"


def _join_commands(commands: Iterable[tuple[str, ...]]) -> str:
    lines = sorted(set(map(shlex.join, commands)))
    rest = f" (and likewise for {len(lines) - _MOST_COMMANDS} more)" if len(lines) > _MOST_COMMANDS else ""
    return f"`{' && '.join(lines[:_MOST_COMMANDS])}`{rest}"


def describe_replica_problems(
    problems: Iterable[ReplicaProblem], texts: Mapping[str, str], version: str = ""
) -> Iterator[str]:
    """Yield a message for each kind of problem on each node that ``texts`` (``FAULTS`` or ``WARNINGS``) has."""
    for (problem, node), group in groupby(sorted(problems), lambda one: (one.problem, one.node)):
        found = list(group)
        if problem == "not_member" and problem in texts:
            yield from _describe_leftover_replicas(node, found, version)
        elif problem in texts:
            hosts, has_stream = [one.path[1] for one in found], any(one.queue.startswith("stream:") for one in found)
            yield texts[problem].format(
                node=node,
                queues=abbreviate_names({one.queue for one in found}),
                sync=sync_advice(found),
                hosts=abbreviate_names(hosts),
                restart_hosts=_join_commands(("rabbitmqctl", "restart_vhost", "--vhost", host) for host in hosts),
                delete_leftovers=format_command("rabbitmqctl", "eval", _DELETE_LEFTOVERS),
                streams=f'. For a stream, first see "A stream replica stays stopped" in {GUIDE}' if has_stream else "",
            )


def _describe_leftover_replicas(node: str, problems: Collection[ReplicaProblem], version: str) -> Iterator[str]:
    queues = [one.queue for one in problems]
    streams = (one.path for one in problems if one.queue.startswith("stream:"))
    deletions = _join_commands(("rabbitmq-streams", "delete_replica", "--vhost", *path, node) for path in streams)
    remedies = {
        "queue": f"Run on a member: {format_command('rabbitmq-queues', 'shrink', node)}",
        "stream": f"Run on a member: {deletions}. Wait until a stream runs again before you remove another replica",
    }
    if version.startswith(("3.10.", "3.11.")):
        remedies["stream"] = f'See "A queue counts a forgotten node" in {GUIDE}'
    for kind, remedy in remedies.items():
        of_kind = [queue for queue in queues if queue.startswith(f"{kind}:")]
        if of_kind:
            yield f"{FAULTS['not_member'].format(node=node, queues=abbreviate_names(of_kind))}. {remedy}"
    if any(queue.startswith("coordinator:") for queue in queues):
        remedy = f'If this lasts for more than a minute, see "A queue counts a forgotten node" in {GUIDE}'
        yield f"{FAULTS['not_member'].format(node=node, queues='the stream coordinator')}. {remedy}"
