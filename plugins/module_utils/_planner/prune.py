# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The half of the planner that prunes. Every other action in here has the reason why a member is not pruned."""

from __future__ import annotations

from fnmatch import fnmatchcase
from typing import Iterator, Mapping, Optional, Sequence

from .._model.names import loose_name
from .._model.nodes import COMPLETE, Discovery
from .._model.observation import Observation
from .._model.plan import KEEP, PRUNE, REFUSE, Action
from .._model.policy import PRUNED_LATELY, Absence, Policy, minutes
from .._model.reasons import Reason
from .._rules.base import Rules
from .other_membership import may_not_leave

_COMES_BACK = "; delete its database before it is started again, or it comes back as a member by itself"
_WILL_GO = (Reason.NO_ANSWER, Reason.NO_MEMORY, Reason.NOT_YET)
"""A member that is refused for one of these goes later, so it counts towards the limits."""


def prune_actions(
    discovery: Discovery,
    observation: Observation,
    policy: Policy,
    rules: Rules,
    earlier: Sequence[Discovery],
    recently_pruned: frozenset[str],
    absence: Absence,
) -> Iterator[Action]:
    """One decision for each undesired member that is linked to a desired node, in the order of their names."""
    candidates = []
    other_names = _other_names(discovery, observation)
    unmatched = {loose_name(name): name for name in sorted(discovery.names - observation.members)}
    for name in sorted(undesired_members(discovery, observation)):
        verdict = (
            _exempt(name, observation, policy)
            or _refused_by_source(observation.listed_as(name, absence.known), name, discovery, policy, absence)
            or _refused_alone(name, discovery, observation, policy, rules, other_names, unmatched)
            or _not_yet(name, observation, policy, absence)
        )
        if verdict and verdict.reason not in _WILL_GO:
            yield verdict
        else:
            candidates.append((name, verdict))
    refused_together = _refused_together(
        [name for name, _why in candidates], discovery, observation, policy, recently_pruned
    )
    looks = [one for one in (*earlier, discovery) if one.status != COMPLETE or one.nodes or policy.allow_empty]
    confirmed = [name for name, _why in candidates if _confirmations(name, looks) >= policy.confirmations]
    going = frozenset(confirmed).difference(name for name, verdict in candidates if verdict)
    why = f"discovery does not list it{_COMES_BACK if rules.comes_back else ''}"
    for name, verdict in candidates:
        if refused_together:
            yield _refuse(name, *refused_together)
        elif verdict:
            yield verdict
        elif name not in going:
            needed = f"{policy.confirmations} complete discoveries in a row have to miss it"
            yield _refuse(name, Reason.UNCONFIRMED, f"{needed}, and a run that changes something asks for them")
        else:
            yield from rules.removals(name, going, observation, why)


def undesired_members(discovery: Discovery, observation: Observation) -> frozenset[str]:
    """The members that are not desired and are linked to a desired node; it is enough if one end lists the link. If no
    node is desired, these are all members."""
    if not discovery.nodes:
        return observation.members
    listed = frozenset().union(*(view.peers for name, view in observation.views.items() if name in discovery.names))
    linked = (name for name, view in observation.views.items() if not view.peers.isdisjoint(discovery.names))
    return listed.union(linked) - discovery.names


def prune_candidates(discovery: Discovery, observation: Observation, policy: Policy) -> list[str]:
    """Return the undesired members that a plan would prune or refuse to prune."""
    policy = policy.over(discovery)
    return [name for name in undesired_members(discovery, observation) if not _exempt(name, observation, policy)]


def _exempt(name: str, observation: Observation, policy: Policy) -> Optional[Action]:
    names = observation.names_of(name)
    if policy.scope and not policy.in_scope(*names):
        return Action(KEEP, name, Reason.OUT_OF_SCOPE, detail=f"policy.scope is {', '.join(policy.scope)}")
    if any(_protects(pattern, own) for own in names for pattern in policy.protect):
        return Action(KEEP, name, Reason.PROTECTED, detail=f"policy.protect is {', '.join(policy.protect)}")
    if name in observation.views and observation.views[name].stopping:
        return Action(KEEP, name, Reason.TERMINATING, detail="it reports that it is stopping")
    return None


def _protects(pattern: str, name: str) -> bool:
    """Match generously: in any spelling, and a pattern without ``@`` also against the host alone."""
    if fnmatchcase(name, pattern):
        return True
    loose = loose_name(pattern)
    # Patterns are split at blanks, so a name that has blanks is matched word by word.
    words = [loose_name(word) for word in name.split()]
    return any(fnmatchcase(part, loose) for word in words for part in (word, word.rpartition("@")[2]))


def _refused_by_source(
    listed_as: str, name: str, discovery: Discovery, policy: Policy, absence: Absence
) -> Optional[Action]:
    """A refusal if the source does not prove that the node is gone."""
    if not policy.prune:
        return _refuse(name, Reason.PRUNE_OFF, "policy.prune is false")
    if not discovery.authoritative and not policy.prune_unauthoritative:
        return _refuse(
            name, Reason.UNAUTHORITATIVE, "the strategy cannot list every node (policy.prune_unauthoritative)"
        )
    if not policy.scope:
        return _refuse(
            name, Reason.NO_SCOPE, "set policy.scope to the names that may go, such as ['app@*'] or ['web*']"
        )
    if discovery.samples or absence.samples:
        return _refuse(name, Reason.SAMPLES, absence.samples or "; ".join(discovery.reasons))
    if discovery.status != COMPLETE:
        return _refuse(name, Reason.PARTIAL, f"the discovery is {discovery.status}: {'; '.join(discovery.reasons)}")
    if listed_as in absence.claimed:
        return _refuse(name, Reason.CLAIMED, _claimed_by(absence.claimed[listed_as]))
    if listed_as in discovery.still_running:
        return _refuse(name, Reason.STILL_RUNNING, "the source's list lacks it, and its pod runs or waits to start")
    return None


def _claimed_by(topology: str) -> str:
    if not topology:
        return "another topology may list it, and the memory could not be read: a later run looks again"
    return (
        f"topology {topology!r} lists it and sees the same members: give each topology a policy.scope of its own, or "
        "make one topology of both"
    )


def _refused_alone(
    name: str,
    discovery: Discovery,
    observation: Observation,
    policy: Policy,
    rules: Rules,
    other_names: frozenset[str],
    unmatched: Mapping[str, str],
) -> Optional[Action]:
    why_not = may_not_leave(observation, rules)
    if why_not:
        return _refuse(name, Reason.OTHER_MEMBERSHIP, why_not)
    nobody = rules.nobody_leaves(observation)
    if nobody:
        return _refuse(name, *nobody)
    if name in other_names:
        return _refuse(
            name, Reason.OTHER_NAME, "a desired node's address answers by this name: check node_basename and mode"
        )
    misspelt = _misspelt_as(observation.names_of(name), unmatched)
    if misspelt:
        return _refuse(name, Reason.OTHER_NAME, f"the source lists {misspelt!r}, which may mean it: correct that entry")
    unsteady = rules.is_unsteady(name, observation)
    if unsteady:
        return _refuse(name, *unsteady)
    if name not in observation.alive:
        # Rules that keep a table have made sure that most of its voters run and agree.
        return None if rules.keeps_table else _refused_as_dead(name, discovery, observation)
    if not (rules.reversible if policy.prune_live is None else policy.prune_live):
        return _refuse(name, Reason.PRUNE_LIVE, "it is alive as far as the members know (policy.prune_live)")
    if rules.leaves_itself and name not in observation.views:
        why = observation.unreachable.get(name)
        return _refuse(
            name,
            Reason.NO_ANSWER,
            f"it accepts no call ({why.reason if why else 'it was not asked'}), and dropping it from the other side "
            "would cost healthy links; it goes once the members drop it",
        )
    return None


def _not_yet(name: str, observation: Observation, policy: Policy, absence: Absence) -> Optional[Action]:
    if observation.member_table and not absence.clock:
        # Nor could a later run know of a change that got no answer.
        return _refuse(
            name,
            Reason.NO_MEMORY,
            absence.state_problem
            or "members of a cluster that keeps a table are removed only by runs that have a memory: give the topology "
            "a name, or name a folder for it (memory)",
        )
    needed = policy.absent_for_live if name in observation.alive else policy.absent_for
    listed_as = observation.listed_as(name, absence.known)
    missing = absence.seconds(listed_as)
    if missing >= needed:
        return None
    counted = f"it counts as missing for {missing:.0f} s of the {needed:.0f} s of policy.absent_for"
    if not absence.clock:
        detail = (
            f"{counted}: this needs runs that have a memory, or a longer run (duration), with at least four "
            "discoveries; or set policy.absent_for: 0, if each answer of the source lists every node"
        )
        return _refuse(name, Reason.NOT_YET, detail)
    since = f"missing since {absence.clock(absence.off[listed_as])}" if listed_as in absence.off else "not on the list"
    return _refuse(name, Reason.NOT_YET, f"{since}, may go from {absence.clock(missing - needed)} on: {counted}")


def _refused_as_dead(name: str, discovery: Discovery, observation: Observation) -> Optional[Action]:
    """A refusal if too few desired nodes answer: a minority that is cut off reports all others dead."""
    answering = discovery.names.intersection(observation.views)
    if not discovery.nodes or 2 * len(answering) > len(discovery.nodes):
        return None
    return _refuse(
        name,
        Reason.NO_ANSWER,
        f"{len(answering)} of {len(discovery.nodes)} desired nodes answer, which is not a majority: too few to decide "
        "that it is dead",
    )


def _refused_together(
    candidates: Sequence[str],
    discovery: Discovery,
    observation: Observation,
    policy: Policy,
    recently_pruned: frozenset[str],
) -> Optional[tuple[Reason, str]]:
    if not candidates:
        return None
    if not discovery.nodes and not policy.allow_empty:
        return Reason.EMPTY, "the discovery is complete and empty (policy.allow_empty)"
    members = undesired_members(discovery, observation) | (discovery.names & observation.members)
    in_scope = frozenset(name for name in members if policy.in_scope(*observation.names_of(name)))
    going = frozenset(candidates) | recently_pruned
    limit = policy.prune_limit(len(in_scope | recently_pruned))
    if len(going) > limit:
        within = f", {len(recently_pruned)} of them within the last {minutes(PRUNED_LATELY)}"
        lately = within if recently_pruned else ""
        return Reason.MAX_PRUNE, f"{len(going)} would go{lately}, policy.max_prune {policy.max_prune} allows {limit}"
    table = observation.member_table
    desired = [entry for entry in table.voters if entry.name in discovery.names] if table else []
    if table and 2 * len(desired) <= len(table.voters):
        return Reason.TOO_FEW_DESIRED, (
            f"discovery lists {len(desired)} of the {len(table.voters)} members that vote, which is not most of them, "
            "so this may be the list of another cluster"
        )
    left = len(members - frozenset(candidates) - (observation.down - frozenset(observation.views)))
    if left < policy.min_nodes:
        return Reason.MIN_NODES, f"{left} would be left, policy.min_nodes is {policy.min_nodes}"
    return None


def _other_names(discovery: Discovery, observation: Observation) -> frozenset[str]:
    """The names under which desired nodes answer that differ from discovery's, such as another spelling of an IP
    address."""
    found = (observation.unreachable.get(node.name) for node in discovery.nodes)
    return frozenset(why.answers_as for why in found if why and why.answers_as)


def _misspelt_as(names: Sequence[str], unmatched: Mapping[str, str]) -> Optional[str]:
    """Return a listed name that is another spelling of one of a member's names.

    :param unmatched: the listed names that no member has, by their :func:`loose_name`.
    """
    for name in names:
        listed = unmatched.get(loose_name(name))
        if listed and listed not in names and not _differ_in_port(name, listed):
            return listed
    return None


def _differ_in_port(one: str, other: str) -> bool:
    """Whether both names have a port and the ports differ, so that they are two members on one host."""
    return one.count(":") == other.count(":") == 1 and one.partition(":")[2] != other.partition(":")[2]


def _confirmations(name: str, discoveries: Sequence[Discovery]) -> int:
    confirmed = 0
    for one in reversed(discoveries):
        if one.status != COMPLETE or name in one.names:
            break
        confirmed += 1
    return confirmed


def _refuse(name: str, reason: Reason, detail: str) -> Action:
    return Action(REFUSE, name, reason, refused=PRUNE, detail=detail)
