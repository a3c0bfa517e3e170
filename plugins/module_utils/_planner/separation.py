# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which nodes stay out of the cluster, because linking them to its members would cost links.

A connect links every node of one island to every node of the other, so islands are accepted or kept out as a whole.
"""

from collections.abc import Iterator, Mapping, Sequence, Set
from dataclasses import replace
from typing import cast

from .._model.findings import Finding
from .._model.graph import find_connected_groups
from .._model.harm import BrokenPath, HoldStatus
from .._model.names import abbreviate_names, natural_sorted
from .._model.observation import Observation
from .._model.plan import Action
from .._model.reasons import Reason
from .._rules.base import refuse_connect


def find_pairs_to_be_linked(connects: Sequence[Action], observation: Observation) -> Iterator[tuple[str, str]]:
    """Yield each pair of nodes that the connects would link, except for hidden nodes and nodes that are down."""
    left_out = {name for name, view in observation.views.items() if view.hidden}
    down = {name for name, why in observation.unreachable.items() if why.is_down}
    # A node that rejects every new connection can still have its links.
    left_out.update(down.difference(*(view.connected_peers for view in observation.views.values())))
    earlier: list[str] = []
    for island in _find_islands_to_merge(connects, observation):
        visible = [name for name in island if name not in left_out]
        yield from ((name, other) for name in visible for other in earlier)
        earlier += visible


def find_nodes_to_keep_out(
    connects: Sequence[Action],
    observation: Observation,
    broken: Sequence[BrokenPath],
    holds: Sequence[HoldStatus],
    is_mesh: bool,
) -> Mapping[str, Action]:
    """Return the nodes that the connects may not bring into the cluster, each with its refusal.

    :param holds: of the islands whose hold is over, only one is accepted, so that a new loss shows its cause.
    :param is_mesh: whether any island can be the cluster. Otherwise nodes join the island of the connects' observer.
    """
    held = frozenset(name for status in holds if status.hold.mesh for name in status.hold.nodes)
    observers = frozenset(() if is_mesh else (action.observer for action in connects))

    def rank(island: frozenset[str]) -> tuple[bool, bool, int, int]:
        paths = sum(path.one in island or path.other in island for path in broken)
        return observers.isdisjoint(island), not held.isdisjoint(island), -len(island), paths

    accepted: set[str] = set()
    kept_out: dict[str, Action] = {}
    on_trial = ""
    for island in sorted(map(frozenset, _find_islands_to_merge(connects, observation)), key=rank):
        separating = [one for one in holds if _are_split(one.hold.nodes, one.hold.mesh, island, accepted)]
        obstacle = _why_hold_applies(separating, on_trial) or _why_paths_are_broken(broken, island, accepted)
        if obstacle:
            refusal = refuse_connect("", Reason(obstacle.code), obstacle.reason)._replace(finding=obstacle)
            kept_out.update((name, refusal._replace(node=name)) for name in island)
        else:
            accepted |= island
            on_trial = min(island) if separating else on_trial
    return kept_out


def _find_islands_to_merge(connects: Sequence[Action], observation: Observation) -> list[tuple[str, ...]]:
    """Return the islands that the connects involve, largest first. A node that must rejoin is an island of its own."""
    involved = {name for action in connects for name in (action.node, str(action.observer))}
    rejoining = {action.node for action in connects if action.rejoin}
    hidden = {name for name, view in observation.views.items() if view.hidden}
    silent = observation.silent_members.difference(observation.views)
    islands = find_connected_groups(observation.views, observation.members - rejoining - hidden - silent)
    for name in sorted(silent):  # it links no islands to each other, so it counts for the largest one that lists it
        peers = {one for one, view in observation.views.items() if name in view.peers}
        own = next((island for island in islands if not peers.isdisjoint(island)), None)
        islands = tuple((*island, name) if island is own else island for island in islands)
    alone = sorted(involved.difference(*islands))
    return [*(island for island in islands if not involved.isdisjoint(island)), *((name,) for name in alone)]


def _are_split(some: Sequence[str], others: Sequence[str], island: Set[str], rest: Set[str]) -> bool:
    """Return True if ``island`` has a node of one of the two groups, and ``rest`` has a node of the other."""
    return any(not island.isdisjoint(one) and not rest.isdisjoint(two) for one, two in ((some, others), (others, some)))


def _why_hold_applies(separating: Sequence[HoldStatus], on_trial: str) -> Finding | None:
    for status in separating:
        if not status.is_due:
            return status.hold.refusal
    if separating and on_trial:
        return Finding.from_template("planner.held.in_turn", first=on_trial)
    return None


def _why_paths_are_broken(broken: Sequence[BrokenPath], island: Set[str], accepted: Set[str]) -> Finding | None:
    paths = [path for path in broken if _are_split([path.one], [path.other], island, accepted)]
    if not paths:
        return None
    # Of two directions that fail alike, the one from the cluster stands for both.
    failures: dict[tuple[str, str, str], Finding] = {}
    for path in paths:
        for one in sorted(path.findings, key=lambda found: found.observer not in accepted):
            failures.setdefault((path.one, path.other, one.template), one)
    return _merge_failures(list(failures.values()), island)


def _merge_failures(failures: Sequence[Finding], island: Set[str]) -> Finding:
    """Return the refusal for the largest group of nodes that fail to reach the same nodes in the same way.

    It names the other paths too. Each has a finding of its own in the plan.
    """
    by_source: dict[tuple[str, object, str], list[Finding]] = {}
    for one in failures:
        facts = frozendict(one.facts, sources=(), ports=())
        by_source.setdefault((one.template, facts, str(one.observer)), []).append(one)
    groups: dict[tuple[str, object, tuple[str, ...]], list[Finding]] = {}
    for (template, shared, _source), own in by_source.items():
        groups.setdefault((template, shared, natural_sorted({one.nodes[0] for one in own})), []).extend(own)
    (_template, _shared, targets), largest = max(groups.items(), key=lambda group: len(group[1]))
    others = {f"{one.observer} to {one.nodes[0]}" for own in groups.values() if own is not largest for one in own}
    return replace(largest[0], code=Reason.NO_PATH, nodes=(), observer=None).with_facts(
        sources=natural_sorted({str(one.observer) for one in largest}),
        targets=() if len(island) == 1 and island == set(targets) else targets,  # lone nodes share a message
        ports=natural_sorted({port for one in largest for port in cast(tuple[str, ...], one.facts.get("ports", ()))}),
        others=abbreviate_names(others),
    )
