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
from .._model.plan import KEEP, PRUNE, REFUSE, Action
from .._model.policy import PRUNE_WINDOW, AbsenceEvidence, Policy, format_minutes
from .._model.reasons import Reason
from .._rules.base import Rules, refuse_prune_for
from .candidates import keep_if_exempt, may_prune_running_members, undesired_members
from .delay import refuse_until_due
from .other_membership import is_in_database, why_disconnect_is_unsafe

_DELETE_DATABASE_ADVICE = (
    ". Delete the member's database before you start it again, or it will rejoin the cluster by itself"
)
_TEMPORARY_REFUSALS = (Reason.NO_ANSWER, Reason.NO_MEMORY, Reason.NOT_YET, Reason.UNCONFIRMED)
"""A member refused for one of these reasons will be pruned later, so it already counts towards the limits."""
_DRAINING = (
    "the node has left the source and is still linked, and the policy keeps it. In a scale-down, let it stop. If it "
    "should stay, check the source"
)
_LIST_MAY_BE_OLD = (
    "the member is still running, and a written list may be out of date. If a colleague has added the member, update "
    "your list"
)
_NO_TIME = "unless it stops by itself, the member will also stay after the delay"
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
        verdict = (
            keep_if_exempt(name, observation, policy)
            or (_keep_guest(name, discovery, absence) if name in guests else None)
            or _keep_during_handover(name, policy, absence)
            or _refuse_unless_named(name, observation, policy)
            or (_refuse_prune(name, kept[name].code, kept[name].cause) if name in kept else None)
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
        if not verdict and (early := refuse_until_due(name, observation, policy, absence)):
            # The delay is still the reason, because the old nodes of a deploy stop by themselves.
            later = early.code == Reason.NOT_YET and _refuse_unless_approved(name, discovery, observation, policy)
            verdict = _refuse_prune(name, early.code, f"{_NO_TIME}: {later.detail}" if later else early.cause)
        if verdict and verdict.reason not in _TEMPORARY_REFUSALS:
            yield verdict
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
        if name in too_few:
            yield _refuse_prune(name, Reason.TOO_FEW_DESIRED, too_few[name])
        elif limit_refusal:
            yield _refuse_prune(name, limit_refusal.code, limit_refusal.cause)
        elif verdict:
            yield verdict
        elif name not in leaving:
            needed = f"the member must be absent from {policy.confirmations} complete discoveries in a row"
            yield _refuse_prune(
                name,
                Reason.UNCONFIRMED,
                f"{needed} (policy.confirmations). A converge run repeats the discovery to confirm this",
            )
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
        return action._replace(is_draining=True, is_scale_down=True, detail=_DRAINING)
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
        detail = (
            "the node runs, and no state shows that the source has ever listed it, so it stays as a guest. If it "
            "should leave, stop it, or name it in converge_remove (in a module's task, remove). Runs prune a running "
            "node by themselves if they keep a state (options topology and memory), and have seen the node listed"
        )
    else:
        outdated = "" if discovery.may_generate(name) else "If a colleague has added it, update your node list. "
        detail = (
            "the node runs, and no run with this state has seen it in the source, so it stays as a guest. "
            f"{outdated}If it should leave, stop it, or name it in converge_remove"
        )
    return Action(KEEP, name, Reason.GUEST, detail=detail)


def _keep_during_handover(name: str, policy: Policy, absence: AbsenceEvidence) -> Action | None:
    is_endless = name in absence.of_other_lists and name in absence.restarted  # the schedule's list may be old
    if is_endless or absence.elapsed.get(name, 0.0) >= policy.handover_for:
        return None
    if absence.no_timers or not absence.clock:
        why = absence.no_timers or absence.state_problem or "set the option memory"
        return _refuse_prune(name, Reason.NO_MEMORY, f"policy.handover_for needs a state that lasts: {why}")
    detail = f"the member stays linked for {policy.handover_for:.0f} s after it left the source (policy.handover_for)"
    return Action(KEEP, name, Reason.HANDOVER, detail=detail)


def _refuse_unless_named(name: str, observation: Observation, policy: Policy) -> Action | None:
    if policy.remove is None or observation.member_key(name) in policy.remove:
        return None
    return _refuse_prune(name, Reason.NOT_NAMED, "this run removes only the members that converge_remove names")


def _refuse_if_absence_unproven(
    listed_as: str, name: str, discovery: Discovery, policy: Policy, absence: AbsenceEvidence
) -> Action | None:
    """Return a refusal if pruning is off or the source does not prove that the member is gone."""
    if not policy.prune:
        return refuse_prune_for(name, Refusal.from_template("planner.prune_off"))
    if not discovery.authoritative and not policy.prune_unauthoritative:
        return _refuse_prune(
            name,
            Reason.UNAUTHORITATIVE,
            "this discovery strategy cannot list every node, so the member may still be wanted. To prune anyway, set "
            "policy.prune_unauthoritative: true",
        )
    if not policy.scope:
        pattern = f"{name.partition('@')[0]}@*" if "@" in name else "web*"
        advice = f"Set policy.scope to the names that may be pruned, such as {[pattern]}"
        return _refuse_prune(name, Reason.NO_SCOPE, f"no member may be pruned without a scope. {advice}")
    if discovery.samples or (absence.samples and policy.remove is None):
        return _refuse_prune(name, Reason.SAMPLES, absence.samples or "; ".join(discovery.reasons))
    if discovery.status != COMPLETE:
        return _refuse_prune(name, Reason.PARTIAL, "pruning waits for a complete discovery")
    if listed_as in absence.claimed and (policy.remove is None or listed_as not in absence.claimed_before_edit):
        return _refuse_prune(name, Reason.CLAIMED, absence.claimed[listed_as])
    if listed_as in absence.of_other_lists and policy.remove is None:
        return _refuse_prune(name, Reason.SUPERSEDED, absence.of_other_lists[listed_as])
    if name in absence.never_listed and policy.remove is None and not policy.prune_unauthoritative:
        return _refuse_prune(
            name,
            Reason.NEVER_LISTED,
            "the member has run, and no stored node list has had it, so the schedule's copy of the project "
            "may be outdated. To keep the member, list it and update the schedule. Otherwise approve its removal by "
            "name (converge_remove)",
        )
    return None


def _refuse_if_pod_exists(
    name: str, discovery: Discovery, observation: Observation, policy: Policy, absence: AbsenceEvidence
) -> Action | None:
    """Refuse the removal of a member whose pod runs or may still start. A table's member could not return."""
    entry = observation.member_table.by_name.get(name) if observation.member_table else None
    if entry and policy.remove is not None:
        return None
    if observation.name_in_source(name, absence.known) in discovery.still_running:
        return _refuse_prune(
            name,
            Reason.STILL_RUNNING,
            "the source does not list the member, but its pod is still running or starting. Pruning waits until the "
            "pod has stopped or is deleted",
        )
    if not entry or entry.lost or entry.state == RUNS:
        return None
    own = absence.pods.get(entry.id)
    pending = discovery.pending_pods if own is None else discovery.pending_pods & {own}
    if not pending:
        return None
    detail = (
        f"the pod {min(pending)} is pending, and may start with this member's data. Pruning waits until the "
        "pod has started or is deleted. If its data is gone, name the member in converge_remove"
    )
    return _refuse_prune(name, Reason.STILL_RUNNING, detail)


def _refuse_if_back(
    name: str, observation: Observation, policy: Policy, rules: Rules, absence: AbsenceEvidence
) -> Action | None:
    if name not in absence.returned:
        return None
    detail = (
        "the node was disconnected and is back, probably through its application, or a schedule or checkout that "
        "still lists it. It now stays, because each forced leave disturbs the application. Update any such copy of the "
        "project, and stop the node, list it in the source, or add it to policy.protect"
    )
    if rules.can_fence and not (policy.fence or _find_fragile_library(name, observation)):
        detail += ". If it may run alone, with its own singletons, you can also set policy.fence: true"
    if "disconnect" not in rules.by_link:
        detail += ". If your disconnect call had no effect, correct it, and name the node in converge_remove"
    if absence.no_timers or not absence.clock:
        detail += ". Without a state that lasts (option memory), each new run or loop disconnects it again"
    return _refuse_prune(name, Reason.RECONNECTS, detail)


def _refuse_if_cluster_state_forbids_prune(
    name: str,
    discovery: Discovery,
    observation: Observation,
    policy: Policy,
    rules: Rules,
    other_names: frozenset[str],
    unmatched: Mapping[str, str],
    aliases: AliasIndex,
) -> Action | None:
    why_not = why_disconnect_is_unsafe(name, observation, rules)
    if why_not:
        return _refuse_prune(name, Reason.OTHER_MEMBERSHIP, why_not)
    blocker = rules.why_all_removals_are_blocked(observation)
    if blocker:
        return _refuse_prune(name, blocker.code, blocker.cause)
    if name in other_names:
        return _refuse_prune(
            name,
            Reason.OTHER_NAME,
            "a node that the source lists under another name reports this member's name as its own, so they are "
            "probably the same node. Check the node's name and address in the source, and any config.node_basename or "
            "config.mode",
        )
    misspelt = _find_alternate_spelling(observation.member_aliases(name), unmatched)
    if misspelt:
        return _refuse_prune(
            name,
            Reason.OTHER_NAME,
            f"the source lists {misspelt!r}, which may be a misspelling of this member. Correct that entry",
        )
    unidentified = _refuse_if_unreachable_node_matches(name, observation, aliases)
    if unidentified:
        return unidentified
    unsteady = rules.why_member_may_not_be_removed(name, observation)
    if unsteady:
        return refuse_prune_for(name, unsteady)
    if name not in observation.responding_or_linked_nodes:
        # For a member table, the rules have already checked that a majority of voters is running and agrees.
        return None if rules.keeps_table else _refuse_without_majority(name, discovery, observation)
    if not may_prune_running_members(policy, rules):
        cause = _LIST_MAY_BE_OLD if discovery.may_be_written(name) else "the member is still running"
        detail = f"{cause}. If it should leave, stop it, or allow its removal with policy.prune_live"
        return _refuse_prune(name, Reason.PRUNE_LIVE, detail)
    if rules.leaves_itself and name not in observation.views:
        return _refuse_prune(
            name,
            Reason.NO_ANSWER,
            "the member is unreachable, and making the other members disconnect it would break healthy links. "
            "This clears when it responds or the other members drop it",
        )
    return None


def _refuse_if_unreachable_node_matches(name: str, observation: Observation, aliases: AliasIndex) -> Action | None:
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
    detail = (
        f"the listed node {alias.node.name} is unreachable and may be this member, because its {alias.origin} matches "
        "the member. The member stays until that node responds. Correct that node's address or "
        f"{'name' if alias.origin == 'address' else alias.origin} in the source, or remove the node from the source"
    )
    return _refuse_prune(
        name, Reason.UNIDENTIFIED, f"{detail}. {entry.to_remove}" if entry and is_dead and entry.to_remove else detail
    )


def _refuse_if_list_may_be_old(
    name: str, discovery: Discovery, observation: Observation, policy: Policy, absence: AbsenceEvidence
) -> Action | None:
    """Refuse the removal of a running member that a written list omits, unless a person has allowed it."""
    is_allowed = policy.prune_live or policy.remove is not None or name not in observation.responding_or_linked_nodes
    is_written = discovery.may_be_written(name) and name not in absence.only_generated
    if is_allowed or not is_written or not (discovery.nodes or policy.allow_empty):  # the limits refuse an empty list
        return None
    return _refuse_unless_approved(name, discovery, observation, policy) or _refuse_prune(
        name,
        Reason.PRUNE_LIVE,
        f"{_LIST_MAY_BE_OLD}. If it should leave, stop it, or name it in converge_remove (in a module's task, remove)",
    )


def _refuse_unless_approved(name: str, discovery: Discovery, observation: Observation, policy: Policy) -> Action | None:
    """Refuse the removal of a running member that is due, if a person has to decide about it."""
    if policy.remove is not None or name not in observation.responding_or_linked_nodes:
        return None
    if policy.unplaced:
        return _refuse_prune(
            name,
            Reason.UNPLACED,
            f"policy.protect has {', '.join(policy.unplaced)}, which matches no known node or inventory host, and may "
            "mean this running member. Write the node's full name or address there, delete the entry, or name the "
            "member in converge_remove",
        )
    empty = next((one.label for one in discovery.possible_sources(name) if not one.names), None)
    if empty:
        return _refuse_prune(
            name,
            Reason.EMPTY,
            f"the member runs, although {empty} lists no nodes. Check that source's name or selector. If it is right, "
            "stop the member, or name it in converge_remove",
        )
    library = _find_fragile_library(name, observation)
    if library and not policy.prune_live:
        return _refuse_prune(
            name,
            Reason.RECONNECTS,
            f"the node or its peers have loaded {library}. If {library} runs, it reconnects the node, and any forced "
            "leave can lose the state of processes on all members, even one that you approve by name. Stop the node, "
            "list it in the source, or add it to policy.protect",
        )
    return None


def _find_fragile_library(name: str, observation: Observation) -> str:
    """Return the library that the node runs. If the node is unreachable, it is assumed to run what its peers run."""
    if name in observation.views:
        return observation.views[name].fragile
    return max((view.fragile for view in observation.views.values() if name in view.peers), default="")


def _refuse_without_majority(name: str, discovery: Discovery, observation: Observation) -> Action | None:
    """Refuse a prune unless a majority of the desired nodes respond.

    The nodes of a minority may be cut off by a partition, and would then report healthy members as dead.
    """
    for desired in (discovery.names, *(one.names for one in discovery.possible_sources(name))):
        answering = desired.intersection(observation.views)
        if desired and 2 * len(answering) <= len(desired):
            return _refuse_prune(
                name,
                Reason.NO_ANSWER,
                f"only {len(answering)} of {len(desired)} desired nodes respond, too few to confirm that the member "
                "is dead. This clears when a majority responds",
            )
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
        return Refusal(
            "the source lists no nodes at all. Check the source, or set policy.allow_empty: true if that is expected",
            Reason.EMPTY,
        )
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
            return replace(refusal, cause=f"counting only {source.label}, {refusal.cause}")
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
    leaving = counted | recently_pruned
    if counted and len(leaving) > limit:
        within = f" (including {len(recently_pruned)} pruned in the last {format_minutes(PRUNE_WINDOW)})"
        recent = within if recently_pruned else ""
        wait = "wait until the earlier prunes no longer count towards the limit, or " if recently_pruned else ""
        return Refusal(
            f"{len(leaving)} of the members would be pruned{recent}, but policy.max_prune {policy.max_prune} allows "
            f"{limit}. If the source is correct, {wait}approve the removals by name (converge_remove)",
            Reason.MAX_PRUNE,
        )
    left = len(members - frozenset(candidates) - observation.down.difference(observation.peer_lists))
    if left < policy.min_nodes:
        return Refusal(
            f"{left} of the members would remain, but policy.min_nodes is {policy.min_nodes}. Add nodes, or lower "
            "policy.min_nodes",
            Reason.MIN_NODES,
        )
    return None


def refuse_if_source_lists_minority(
    candidates: Sequence[str], discovery: Discovery, table: MemberTable | None
) -> Mapping[str, str]:
    """Refuse prunes if the source lists at most half of the voters, because it may describe another cluster.

    A dead member is exempt if the user has declared it lost. It is also exempt if the source is clearly replacing dead
    members, which would otherwise block their replacements from joining.

    :returns: the refusal message for each member that must stay.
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
    detail = (
        f"the source lists only {len(listed)} of the {len(table.voters)} voting members, so it may describe another "
        "cluster. If the source is right, approve the removal by name (converge_remove)"
    )
    refusals = {}
    for name in candidates:
        entry = table.by_name.get(name)
        if not (entry and entry.state == DEAD and (is_replacement or entry.lost)):
            refusals[name] = detail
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


def _refuse_prune(name: str, reason: Reason, detail: str) -> Action:
    return Action(REFUSE, name, reason, refused=PRUNE, detail=detail)
