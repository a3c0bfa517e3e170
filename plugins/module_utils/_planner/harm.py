# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares a cluster with what it had before a run's steps, and decides whether those steps caused a loss."""

from collections.abc import Iterable, Sequence, Set
from itertools import combinations

from .._model.graph import find_connected_groups, missing_links, missing_links_within_connected_groups, vertex_cover
from .._model.harm import SILENT, Baseline, BrokenPath, Harm, Hold, StepKey
from .._model.names import abbreviate_names
from .._model.observation import Observation
from .._model.plan import CONNECT, PRUNE, Action
from .._rules.base import Rules


def is_connect_harmless(rules: Rules, observation: Observation) -> bool:
    """Return True if a connect only adds a link, and no member drops other links in response."""
    if not rules.is_mesh or CONNECT not in rules.by_link:
        return False
    return all(view.synced is None for view in observation.views.values())


def take_baseline(
    before: Observation, listed: Set[str], actions: Sequence[Action], earlier: Iterable[StepKey], at: float
) -> Baseline:
    """Summarize the cluster as it was before the actions.

    :param earlier: earlier steps that have not taken full effect, and so can still do harm.
    """
    table, rejoining = before.member_table, {action.node for action in actions if action.rejoin}
    voters = {entry.id: entry.name for entry in table.running_voters} if table else {}
    running = sorted({*voters.values(), *(listed & before.peer_lists.keys())})
    steps = [*earlier]
    settled = set() if table else (listed & before.views.keys()) - {step.node for step in steps}
    lacking = missing_links_within_connected_groups(before.views, settled)
    groups = find_connected_groups(before.views, settled - rejoining - set(vertex_cover(lacking, before.uptimes)))
    meshes = tuple(group for group in groups if len(group) > 1)
    for action in actions:
        if table or action.kind == PRUNE:
            steps.append(StepKey(action.kind, action.node, action.operation_name))
        else:  # either end may be the one that was brought in
            steps += [StepKey(CONNECT, name) for name in (action.node, str(action.observer))]
    joined = {step.node for step in steps if step.kind == CONNECT}
    steps += [StepKey(CONNECT, name) for mesh in meshes if not joined.isdisjoint(mesh) for name in mesh]
    largest = frozenset(meshes[0] if meshes else ())
    return Baseline(
        at,
        tuple(step for step in dict.fromkeys(steps) if step.node not in largest),
        meshes,
        {
            **{name: before.incarnations.get(name, "") for name in running},
            **dict.fromkeys(before.silent_members, SILENT),
        },
        voters,
        bool(table and len(table.running_voters) >= table.quorum),
        not lacking,
    )


def drop_retired_voters(baseline: Baseline, listed: Set[str], now: Observation) -> Baseline:
    """Return the baseline without the unlisted voters that were removed by no step, as by a person between two runs."""
    ids = {entry.id for entry in now.member_table.entries} if now.member_table else set()
    watched = {*listed, *(step.node for step in baseline.steps)}
    return baseline._replace(
        voters={key: name for key, name in baseline.voters.items() if key in ids or name in watched}
    )


def find_lost_links(baseline: Baseline, now: Observation) -> list[tuple[str, str]]:
    """Return the pairs that were linked and no longer are, although both nodes still run and none left on purpose."""
    views, lost = now.views, []
    running = {name for name in views if _is_same_process(name, baseline, now) and not views[name].rejoined}
    for mesh in baseline.meshes:
        staying = running.intersection(mesh)
        lacking = sorted(name for name in staying if staying - views[name].connected_peers - {name})
        lost += [
            (one, other)
            for one, other in combinations(lacking, 2)
            if other not in views[one].connected_peers and one not in views[other].connected_peers
        ]
    return lost


def find_harm(baseline: Baseline, now: Observation, broken: Sequence[BrokenPath]) -> Harm | None:
    """Return what the cluster has lost since the baseline was taken, or None if the steps cost it nothing.

    :param broken: the lost links whose two nodes cannot reach each other. No step causes such a fault.
    """
    if broken or not baseline.steps:
        return None
    harm = _find_link_harm(baseline, now) or _find_voter_harm(baseline, now) or _find_quorum_harm(baseline, now)
    if not harm:
        return None
    absent = baseline.silent_members.union(step.node for step in baseline.steps if step.kind == PRUNE)
    stopped = [name for name in baseline.running if name not in absent and not _is_same_process(name, baseline, now)]
    if baseline.is_complete:
        return harm._replace(doubt="the cluster still worked after that step")
    if not baseline.was_steady:
        return harm._replace(doubt="the mesh already lacked links before the step")
    if stopped:
        return harm._replace(
            doubt=f"{abbreviate_names(stopped)} stopped, restarted or began to leave at about that time"
        )
    return harm


def _is_same_process(name: str, baseline: Baseline, now: Observation) -> bool:
    """Return True if a node still responds, is not stopping, and is not known to have restarted."""
    view, table = now.views.get(name), now.member_table
    responds = name in now.peer_lists or (table and name in table.foreign_nodes)
    if not responds:
        return name in now.unreachable and now.unreachable[name].lacks_quorum
    return not (view and view.stopping) and baseline.running.get(name) == now.incarnations.get(name, "")


def _find_link_harm(baseline: Baseline, now: Observation) -> Harm | None:
    lost = find_lost_links(baseline, now)
    if not lost:
        return None
    total = sum(len(mesh) * (len(mesh) - 1) // 2 for mesh in baseline.meshes)
    ends = sorted({name for pair in lost for name in pair})
    # Without incarnations, a node that restarted looks like a node that lost all its links.
    alone = [name for name in ends if not baseline.running[name] and not now.views[name].connected_peers]
    restarted = next((name for name in alone if all(name in pair for pair in lost)), None)
    return Harm(
        baseline.steps,
        f"{len(lost):,} of {total:,} links were lost, among {abbreviate_names(ends)}",
        f"{restarted} may have restarted" if restarted else "",
        baseline.meshes[0],
    )


def _find_voter_harm(baseline: Baseline, now: Observation) -> Harm | None:
    """Return the voters that lost their place although no step concerned them."""
    table, changed = now.member_table, {step.node for step in baseline.steps}
    if not table:
        return None
    # A vote that moves to a replica is a failover. An id that moves to a new node displaces the member.
    kept = {one.id for one in table.entries if (one.voter or table.fails_over) and one.name not in changed}
    lost = sorted(name for member_id, name in baseline.voters.items() if member_id not in kept and name not in changed)
    if not lost:
        return None
    count = f"{len(lost)} of {len(baseline.voters)}"
    return Harm(baseline.steps, f"{count} running voters lost their vote: {abbreviate_names(lost)}")


def _find_quorum_harm(baseline: Baseline, now: Observation) -> Harm | None:
    table = now.member_table
    if not baseline.has_quorum or not table or len(table.running_voters) >= table.quorum:
        return None
    loss = f"the quorum was lost: {len(table.running_voters)} of {len(table.voters)} voters run"
    changed = {step.node for step in baseline.steps}
    gained = any(entry.name in changed and entry.id not in baseline.voters for entry in table.voters)
    dropped = any(member_id not in {entry.id for entry in table.voters} for member_id in baseline.voters)
    return Harm(baseline.steps, loss, "" if gained or dropped else "the step did not change the running voters")


def find_stalled_connect(baseline: Baseline, now: Observation) -> Harm | None:
    """Return the connected nodes that are linked to only a part of the mesh. The caller must have allowed them time."""
    if baseline.is_complete or now.silent_members or not (baseline.was_steady and baseline.meshes):
        return None
    mesh = baseline.meshes[0]
    if not all(_is_same_process(name, baseline, now) for name in mesh):
        return None  # the join may have waited for that member until a moment ago
    stalled = [step for step in baseline.steps if step.kind == CONNECT and _is_partly_linked(step.node, mesh, now)]
    if not stalled:
        return None
    node = stalled[0].node
    lacking = abbreviate_names((now.views.keys() & mesh) - now.views[node].peers)
    return Harm(
        tuple(stalled), f"{node} stayed without a link to {lacking}, which blocks cluster-wide locks", mesh=mesh
    )


def _is_partly_linked(name: str, mesh: Sequence[str], now: Observation) -> bool:
    responding, view = now.views.keys() & mesh, now.views.get(name)
    return bool(view and responding & view.peers and responding - view.peers)


def have_links_settled(baseline: Baseline, now: Observation) -> bool:
    """Return True if the nodes that the steps connected form one full mesh with the largest earlier mesh."""
    joined = {step.node for step in baseline.steps if step.kind == CONNECT}
    nodes = joined.union(*baseline.meshes[:1])
    return not missing_links(now.views, nodes) and all(
        joined - {name} <= now.views[name].connected_peers for name in nodes & now.views.keys()
    )


def find_nodes_back_in_mesh(hold: Hold, now: Observation) -> frozenset[str]:
    """Return the nodes of a held connect that are now linked to all the responding nodes that they were kept from."""
    mesh = now.views.keys() & frozenset(hold.mesh)
    if not mesh:
        return frozenset()
    missing = missing_links(now.views, [*mesh, *hold.nodes])
    return frozenset(
        name
        for name in hold.nodes
        if mesh.isdisjoint(missing.get(name, ())) and all(name in now.views[one].connected_peers for one in mesh)
    )


def doubt_harm_of_repair(harm: Harm, holds: Sequence[Hold]) -> Harm:
    """Add a doubt if the steps only reconnected a mesh that a held node has broken, and may be breaking again."""
    for hold in holds:
        if not harm.doubt and {step.node for step in harm.steps} <= set(hold.mesh):
            return harm._replace(doubt=f"the held connect of {abbreviate_names(hold.nodes)} may still be the cause")
    return harm


def find_connects_to_undo(holds: Sequence[Hold], now: Observation) -> list[Hold]:
    """Return the holds whose nodes are linked to their mesh while links are missing, each with only those nodes."""
    if now.embedded_database_reports:  # cutting links would partition the database
        return []
    found = []
    for hold in holds:
        linked = [name for name in hold.nodes if name in now.views and not now.views[name].peers.isdisjoint(hold.mesh)]
        if linked and missing_links(now.views, [*hold.mesh, *linked]):
            found.append(hold._replace(nodes=tuple(linked)))
    return found
