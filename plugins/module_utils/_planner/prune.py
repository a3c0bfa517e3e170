# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether to prune each undesired member (one that the source does not list), and gives the reason."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from .._model.aliases import AliasIndex
from .._model.findings import Refusal
from .._model.member_table import DEAD, RUNS, MemberTable
from .._model.names import has_port, spelling_insensitive_key
from .._model.nodes import COMPLETE, Discovery
from .._model.observation import Observation
from .._model.plan import KEEP, PRUNE, Action
from .._model.policy import PRUNE_WINDOW, AbsenceEvidence, Policy, format_minutes
from .._model.reasons import Reason
from .._rules.base import Rules, refuse_prune_for
from .candidates import keep, keep_if_exempt, may_prune_running_members, undesired_members
from .delay import refuse_until_due
from .gates import with_explanation
from .other_membership import is_in_database, why_disconnect_is_unsafe

_refuse = Refusal.from_template

_DELETE_DATABASE_ADVICE = (
    ". Delete the member's database before you start it again, or it will rejoin the cluster by itself"
)
_TEMPORARY_REFUSALS = (Reason.NO_ANSWER, Reason.NO_MEMORY, Reason.NOT_YET, Reason.UNCONFIRMED)
"""A member refused for one of these reasons will be pruned later, so it already counts towards the limits."""
_MOOT_DURING_DELAY = (Reason.MAX_PRUNE, Reason.PRUNE_OFF)
"""The refusals that a member of a mesh gets in an ordinary deploy, and that end when the member stops."""
_LONGEST_DRAIN = 3600.0
"""Seconds for which the old side of a blue/green deploy, which is too large to be pruned, may take to stop."""


def prune_actions(
    discovery: Discovery,
    observation: Observation,
    policy: Policy,
    rules: Rules,
    earlier: Sequence[Discovery],
    recently_pruned: frozenset[str],
    absence: AbsenceEvidence,
    kept: Mapping[str, Refusal],
) -> Iterator[Action]:
    """Yield a prune, keep or refuse action for each member that the source does not list, ordered by name.

    Only members that are linked to a listed node are considered.

    :param kept: the members that must stay for now, such as those in maintenance.
    """
    if policy.remove is not None:
        policy = replace(policy, prune=True, handover_for=0.0, max_prune="100%")
    candidates = []
    other_names = _names_reported_by_desired_nodes(discovery, observation)
    unmatched = {spelling_insensitive_key(name): name for name in sorted(discovery.names - observation.members)}
    undesired = sorted(undesired_members(discovery, observation))
    unidentified = observation.unreachable.keys() - observation.responding_or_linked_nodes if undesired else set()
    aliases = AliasIndex(node for node in discovery.nodes if node.name in unidentified)
    guests = _find_guests(discovery, observation, policy, rules, absence)
    for name in undesired:
        if stays := keep_if_exempt(name, observation, policy) or (
            name in guests and _keep_guest(name, discovery, absence)
        ):
            yield stays
            continue
        verdict = (
            _refuse_during_handover(name, policy, absence)
            or _refuse_unless_named(name, observation, policy)
            or kept.get(name)
            or _refuse_if_absence_unproven(
                observation.name_in_source(name, absence.known), name, discovery, policy, absence
            )
            or _refuse_if_pod_exists(name, discovery, observation, policy, absence)
            or _refuse_if_back(name, observation, policy, rules, absence)
            or _refuse_if_cluster_state_forbids_prune(
                name, discovery, observation, policy, rules, other_names, unmatched, aliases
            )
            or _refuse_if_list_may_be_old(name, discovery, observation, policy, absence)
        )
        if not verdict and (early := refuse_until_due(name, discovery, observation, policy, absence)):
            # The delay is still the reason, because the old nodes of a deploy stop by themselves.
            later = early.code == Reason.NOT_YET and _refuse_unless_approved(name, discovery, observation, policy)
            verdict = replace(later.with_facts(is_early=True), code=early.code) if later else early
        if verdict and verdict.code not in _TEMPORARY_REFUSALS:
            action = refuse_prune_for(name, verdict)
            yield action._replace(kind=KEEP, refused=None) if verdict.code == Reason.HANDOVER else action
        else:
            candidates.append((name, verdict or _refuse_unless_approved(name, discovery, observation, policy)))
    replaced = frozenset(name for name, _why in candidates if _is_replaced(name, observation, rules, absence))
    members = (discovery.names & observation.members).union(undesired) - guests
    limit_refusal = _refuse_if_over_prune_limits(
        [name for name, _why in candidates], replaced, members, discovery, observation, policy, recently_pruned
    )
    too_few = refuse_if_source_lists_minority([name for name, _why in candidates], discovery, observation.member_table)
    if policy.remove is not None or (limit_refusal and limit_refusal.code != Reason.MIN_NODES):
        too_few = {}
    polls = [one for one in (*earlier, discovery) if one.status != COMPLETE or one.nodes or policy.allow_empty]
    confirmed = [
        name
        for name, _why in candidates
        if _count_consecutive_polls_without_member(name, polls) >= policy.confirmations
    ]
    leaving = frozenset(confirmed).difference(name for name, verdict in candidates if verdict or name in too_few)
    why = f"the source does not list the member{_DELETE_DATABASE_ADVICE if rules.comes_back else ''}"
    for name, verdict in candidates:
        if refusal := too_few.get(name) or limit_refusal or verdict:
            yield refuse_prune_for(name, refusal)
        elif name not in leaving:
            yield refuse_prune_for(name, _refuse("planner.unconfirmed", confirmations=policy.confirmations))
        else:
            entry = observation.member_table.by_name.get(name) if observation.member_table else None
            cause = "driver_config.lost has the member" if entry and entry.lost else why
            for action in rules.plan_removals(name, leaving, observation, cause):
                yield action._replace(is_replaced=True) if action.kind == PRUNE and name in replaced else action


def mark_if_draining(
    action: Action,
    discovery: Discovery,
    observation: Observation,
    policy: Policy,
    rules: Rules,
    absence: AbsenceEvidence,
) -> Action:
    """Mark the refused prune of a running member that has left the source, and may still stop by itself."""
    is_ordinary = action.reason == Reason.NOT_YET or (rules.is_mesh and action.reason in _MOOT_DURING_DELAY)
    if action.reason == Reason.MIN_NODES:  # one of several sources may always have fewer nodes
        is_ordinary = len(discovery.names.intersection(observation.views)) >= policy.min_nodes
    if not (is_ordinary and absence.clock and action.node in observation.responding_or_linked_nodes):
        return action
    absent = absence.seconds_absent(observation.name_in_source(action.node, absence.known))
    drain = _LONGEST_DRAIN if action.reason == Reason.MAX_PRUNE else 0.0
    if absent >= max(drain, policy.absent_for_live):
        return action
    if action.reason != Reason.NOT_YET and discovery.may_generate(action.node):
        return with_explanation(action, "planner.draining")._replace(is_draining=True, is_scale_down=True)
    return action._replace(is_draining=True)


def _find_guests(
    discovery: Discovery, observation: Observation, policy: Policy, rules: Rules, absence: AbsenceEvidence
) -> frozenset[str]:
    """Return the running nodes of a mesh that this state has never seen listed, unless a person allows removal."""
    if not rules.is_mesh or policy.prune_live:
        return frozenset()
    unknown = observation.responding_or_linked_nodes.difference(
        discovery.names, absence.once_listed, policy.remove or ()
    )
    return frozenset(name for name in unknown if not is_in_database(name, observation))


def _keep_guest(name: str, discovery: Discovery, absence: AbsenceEvidence) -> Action:
    if absence.no_timers or not absence.clock:
        return keep(name, "planner.guest.no_state")
    return keep(name, "planner.guest", is_written=not discovery.may_generate(name))


def _refuse_during_handover(name: str, policy: Policy, absence: AbsenceEvidence) -> Refusal | None:
    is_endless = name in absence.of_other_lists and name in absence.restarted  # the schedule's list may be old
    if is_endless or absence.elapsed.get(name, 0.0) >= policy.handover_for:
        return None
    if absence.no_timers or not absence.clock:
        return _refuse("planner.no_memory.handover", problem=absence.no_timers or absence.state_problem)
    return _refuse("planner.handover", seconds=policy.handover_for)


def _refuse_unless_named(name: str, observation: Observation, policy: Policy) -> Refusal | None:
    if policy.remove is None or observation.member_key(name) in policy.remove:
        return None
    return _refuse("planner.not_named")


def _refuse_if_absence_unproven(
    listed_as: str, name: str, discovery: Discovery, policy: Policy, absence: AbsenceEvidence
) -> Refusal | None:
    """Return a refusal if pruning is off or the source does not prove that the member is gone."""
    if not policy.prune:
        return _refuse("planner.prune_off")
    if not discovery.authoritative and not policy.prune_unauthoritative:
        return _refuse("planner.unauthoritative")
    if not policy.scope:
        return _refuse("planner.no_scope", pattern=f"{name.partition('@')[0]}@*" if "@" in name else "web*")
    if discovery.samples or (absence.samples and policy.remove is None):
        return Refusal(absence.samples, Reason.SAMPLES) if absence.samples else _refuse("planner.samples")
    if discovery.status != COMPLETE:
        return _refuse("planner.partial")
    if listed_as in absence.claimed and (policy.remove is None or listed_as not in absence.claimed_before_edit):
        return absence.claimed[listed_as]
    if listed_as in absence.of_other_lists and policy.remove is None:
        return _refuse("state.superseded.prune", by=absence.of_other_lists[listed_as])
    if name in absence.never_listed and policy.remove is None and not policy.prune_unauthoritative:
        return _refuse("planner.never_listed")
    return None


def _refuse_if_pod_exists(
    name: str, discovery: Discovery, observation: Observation, policy: Policy, absence: AbsenceEvidence
) -> Refusal | None:
    """Refuse the removal of a member whose pod runs or may still start. A table's member could not return."""
    entry = observation.member_table.by_name.get(name) if observation.member_table else None
    if entry and policy.remove is not None:
        return None
    if observation.name_in_source(name, absence.known) in discovery.still_running:
        return _refuse("planner.still_running")
    if not entry or entry.lost or entry.state == RUNS:
        return None
    own = absence.pods.get(entry.id)
    pending = discovery.pending_pods if own is None else discovery.pending_pods & {own}
    return _refuse("planner.still_running.pending", pod=min(pending)) if pending else None


def _refuse_if_back(
    name: str, observation: Observation, policy: Policy, rules: Rules, absence: AbsenceEvidence
) -> Refusal | None:
    if name not in absence.returned:
        return None
    return _refuse(
        "planner.reconnects",
        can_fence=rules.can_fence and not (policy.fence or _find_fragile_library(name, observation)),
        is_custom="disconnect" not in rules.by_link,
        forgets=bool(absence.no_timers or not absence.clock),
    )


def _refuse_if_cluster_state_forbids_prune(
    name: str,
    discovery: Discovery,
    observation: Observation,
    policy: Policy,
    rules: Rules,
    other_names: frozenset[str],
    unmatched: Mapping[str, str],
    aliases: AliasIndex,
) -> Refusal | None:
    why_not = why_disconnect_is_unsafe(name, observation, rules)
    if why_not:
        return Refusal(why_not, Reason.OTHER_MEMBERSHIP)
    if blocker := rules.why_all_removals_are_blocked(observation):
        return replace(blocker, doubted=())
    if name in other_names:
        return _refuse("planner.other_name")
    if misspelt := _find_alternate_spelling(observation.member_aliases(name), unmatched):
        return _refuse("planner.other_name.misspelt", entry=misspelt)
    if unidentified := _refuse_if_unreachable_node_matches(name, observation, aliases):
        return unidentified
    if unsteady := rules.why_member_may_not_be_removed(name, observation):
        return unsteady
    if name not in observation.responding_or_linked_nodes:
        # For a member table, the rules have already checked that a majority of voters is running and agrees.
        return None if rules.keeps_table else _refuse_without_majority(name, discovery, observation)
    if not may_prune_running_members(policy, rules):
        return _refuse("planner.prune_live", is_written=discovery.may_be_written(name))
    if rules.leaves_itself and name not in observation.views:
        return _refuse("planner.no_answer")
    return None


def _refuse_if_unreachable_node_matches(name: str, observation: Observation, aliases: AliasIndex) -> Refusal | None:
    """Refuse to prune a member that the source may list under an address at which the member does not respond.

    :param aliases: the aliases of the listed nodes that are unreachable and that no member is linked to.
    """
    names = observation.member_aliases(name)
    entry = observation.member_table.by_name.get(name) if observation.member_table else None
    if entry and (entry.lost or entry.may_be):
        return None  # the user has declared the member lost, or the driver's rules already refuse the removal
    is_dead = entry is not None and entry.state == DEAD
    if is_dead:
        # A replacement often takes the dead member's name, and may be unable to start until that member is removed.
        names = tuple(one for one in names if "@" in one or has_port(one))
    alias = aliases.find_match(names)
    if not alias:
        return None
    field = "name" if alias.origin == "address" else alias.origin
    remedy = entry.to_remove if entry and is_dead else ""
    return _refuse("planner.unidentified", entry=alias.node.name, origin=alias.origin, field=field, remedy=remedy)


def _refuse_if_list_may_be_old(
    name: str, discovery: Discovery, observation: Observation, policy: Policy, absence: AbsenceEvidence
) -> Refusal | None:
    """Refuse the removal of a running member that a written list omits, unless a person has allowed it."""
    is_allowed = policy.prune_live or policy.remove is not None or name not in observation.responding_or_linked_nodes
    is_written = discovery.may_be_written(name) and name not in absence.only_generated
    if is_allowed or not is_written or not (discovery.nodes or policy.allow_empty):  # the limits refuse an empty list
        return None
    return _refuse_unless_approved(name, discovery, observation, policy) or _refuse("planner.prune_live.written")


def _refuse_unless_approved(
    name: str, discovery: Discovery, observation: Observation, policy: Policy
) -> Refusal | None:
    """Refuse the removal of a running member that is due, if a person has to decide about it."""
    if policy.remove is not None or name not in observation.responding_or_linked_nodes:
        return None
    if policy.unplaced:
        return _refuse("planner.unplaced", patterns=", ".join(policy.unplaced))
    if empty := next((one.label for one in discovery.possible_sources(name) if not one.names), None):
        return _refuse("planner.empty.one_source", source=empty)
    if (library := _find_fragile_library(name, observation)) and not policy.prune_live:
        return _refuse("planner.reconnects.library", library=library)
    return None


def _find_fragile_library(name: str, observation: Observation) -> str:
    """Return the library that the node runs. If the node is unreachable, it is assumed to run what its peers run."""
    if name in observation.views:
        return observation.views[name].fragile
    return max((view.fragile for view in observation.views.values() if name in view.peers), default="")


def _refuse_without_majority(name: str, discovery: Discovery, observation: Observation) -> Refusal | None:
    """Refuse a prune unless a majority of the desired nodes respond.

    The nodes of a minority may be cut off by a partition, and would then report healthy members as dead.
    """
    for desired in (discovery.names, *(one.names for one in discovery.possible_sources(name))):
        answering = desired.intersection(observation.views)
        if desired and 2 * len(answering) <= len(desired):
            return _refuse("planner.no_answer.minority", answering=len(answering), desired=len(desired))
    return None


def _is_replaced(name: str, observation: Observation, rules: Rules, absence: AbsenceEvidence) -> bool:
    """Return True if a dead member has no vote and no data, and its listed node is now another member that is in sync.

    The cluster is no smaller without such a member, and the source has not dropped its node.
    """
    table = observation.member_table
    entry = table.by_name.get(name) if table else None
    if not (table and entry) or entry.state != DEAD or entry.voter or entry.sole_replicas:
        return False
    successor = absence.ran_on.get(entry.id, "")
    return successor in table.running_member_names and rules.is_member_in_sync(successor, observation)


def _refuse_if_over_prune_limits(
    candidates: Sequence[str],
    replaced: frozenset[str],
    members: frozenset[str],
    discovery: Discovery,
    observation: Observation,
    policy: Policy,
    recently_pruned: frozenset[str],
) -> Refusal | None:
    if not candidates:
        return None
    if not discovery.nodes and not policy.allow_empty:
        return _refuse("planner.empty")
    refusal = _refuse_if_too_many_leave(candidates, replaced, members, observation, policy, recently_pruned)
    if refusal:
        return refusal
    # The nodes of one source must not raise the limits of another.
    unlisted = (members - discovery.names) | recently_pruned
    for source in discovery.listings:
        own = source.names.union(name for name in unlisted if source in discovery.possible_sources(name))
        leaving = [name for name in candidates if name in own]
        limits = replace(policy, min_nodes=0) if source.allow_empty else policy
        refusal = _refuse_if_too_many_leave(
            leaving, replaced, members & own, observation, limits, recently_pruned & own
        )
        if leaving and refusal:
            return refusal.with_facts(source=source.label)
    return None


def _refuse_if_too_many_leave(
    candidates: Sequence[str],
    replaced: frozenset[str],
    members: frozenset[str],
    observation: Observation,
    policy: Policy,
    recently_pruned: frozenset[str],
) -> Refusal | None:
    in_scope = frozenset(name for name in members if policy.is_member_in_scope(*observation.member_aliases(name)))
    limit = policy.prune_limit(len((in_scope - replaced) | recently_pruned))
    counted = frozenset(candidates) - replaced if limit else frozenset(candidates)
    if counted and len(counted | recently_pruned) > limit:
        return _refuse(
            "planner.max_prune",
            count=len(counted),
            recent=len(recently_pruned - counted),
            window=format_minutes(PRUNE_WINDOW),
            max_prune=policy.max_prune,
            limit=limit,
            can_wait=len(counted) <= policy.prune_limit(len(in_scope - replaced)),
        )
    left = len(members - frozenset(candidates) - observation.down.difference(observation.peer_lists))
    if left < policy.min_nodes:
        return _refuse("planner.min_nodes", left=left, min_nodes=policy.min_nodes)
    return None


def refuse_if_source_lists_minority(
    candidates: Sequence[str], discovery: Discovery, table: MemberTable | None
) -> Mapping[str, Refusal]:
    """Refuse prunes if the source lists at most half of the voters, because it may describe another cluster.

    A dead member is exempt if the user has declared it lost. It is also exempt if the source is clearly replacing dead
    members, which would otherwise block their replacements from joining.

    :returns: the refusal for each member that must stay.
    """
    listed = [entry for entry in table.voters if entry.name in discovery.names] if table else []
    if not table or 2 * len(listed) > len(table.voters):
        return {}
    is_replacement = (
        any(entry.state == RUNS for entry in listed)
        and not table.foreign_nodes
        and not any(why.code in (Reason.SPLIT, Reason.OTHER_CLUSTER) for why in table.unjoinable.values())
        and 2 * (len(listed) + len(table.missing)) > len(table.voters)
    )
    refusal = _refuse("planner.too_few_desired", listed=len(listed), voters=len(table.voters))
    refusals = {}
    for name in candidates:
        entry = table.by_name.get(name)
        if not (entry and entry.state == DEAD and (is_replacement or entry.lost)):
            refusals[name] = refusal
    return refusals


def _names_reported_by_desired_nodes(discovery: Discovery, observation: Observation) -> frozenset[str]:
    """Return the names that nodes report for themselves, where these differ from their names in the source.

    For example, a node may write its IP address in another notation.
    """
    failures = (observation.unreachable.get(node.name) for node in discovery.nodes)
    return frozenset(why.answers_as for why in failures if why and why.answers_as)


def _find_alternate_spelling(names: Sequence[str], unmatched: Mapping[str, str]) -> str | None:
    """Return the name under which the source lists a member in a different spelling, or None.

    :param names: the member's names.
    :param unmatched: the names in the source that match no member exactly, keyed by their normalised spelling.
    """
    for name in names:
        listed = unmatched.get(spelling_insensitive_key(name))
        if listed and listed not in names and not _have_different_ports(name, listed):
            return listed
    return None


def _have_different_ports(one: str, other: str) -> bool:
    """Return True if two ``host:port`` names have different ports, and so cannot be the same member."""
    return one.count(":") == other.count(":") == 1 and one.partition(":")[2] != other.partition(":")[2]


def _count_consecutive_polls_without_member(name: str, discoveries: Sequence[Discovery]) -> int:
    confirmed = 0
    for one in reversed(discoveries):
        if one.status != COMPLETE or name in one.names:
            break
        confirmed += 1
    return confirmed
