# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The planner: a pure function from the desired and the observed membership to a plan. It uses no I/O and no clock."""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from .._model.findings import Code, Finding, Refusal, findings_with_code
from .._model.nodes import COMPLETE, FAILED, NOT_READY, READY, TERMINATING, Discovery
from .._model.observation import Observation, without_other_applications
from .._model.plan import CONNECT, PRUNE, Action, Plan
from .._model.policy import AbsenceEvidence, Policy
from .._model.reasons import Reason
from .._rules.base import Rules, refuse_connect_for
from .candidates import keep, undesired_members
from .gates import ChangeBlockers
from .other_membership import compare_member_lists, describe_embedded_database_faults, refuse_harmful_connects
from .protection import is_protected, with_placed_entries
lazy from .prune import mark_if_draining, prune_actions
lazy from .separation import find_nodes_to_keep_out


class StoredFacts(NamedTuple):
    """All that the planner gets to know about earlier runs, other topologies and other copies of the project.

    ``gates``: the conditions that block an otherwise valid change, such as a pause.
    ``absence``: how long each member has been missing from the source, and who else lists it.
    ``recently_pruned``: the nodes pruned within PRUNE_WINDOW, which count towards ``max_prune``.
    """

    gates: ChangeBlockers
    absence: AbsenceEvidence = AbsenceEvidence()
    recently_pruned: frozenset[str] = frozenset()


def plan(
    discovery: Discovery,
    observation: Observation,
    policy: Policy,
    rules: Rules,
    facts: StoredFacts,
    earlier: Sequence[Discovery] = (),
) -> Plan:
    """Return the actions that would bring the observed membership in line with the discovered nodes.

    :param earlier: the preceding discoveries, oldest first, used to confirm that a node has left the source.
    :raises ValueError: the discovery failed. Nothing is ever planned from a failed discovery.
    """
    if discovery.status == FAILED:
        raise ValueError("cannot plan from a failed discovery")
    gates, absence, recently_pruned = facts
    policy = policy.with_resolved_scope(discovery).with_delay_for(discovery)
    policy = with_placed_entries(policy, discovery, observation, absence.aliases, absence.known)
    held = (Action(PRUNE, name, Reason.NOT_DESIRED) for status in gates.holds for name in status.hold.nodes)
    kept = _find_held_actions(held, observation, rules, gates)
    kept.update(gates.maintenance)
    if gates.dispute:
        kept.update(dict.fromkeys(observation.members, Refusal(gates.dispute, Reason.SUPERSEDED)))
    prunes: tuple[Action, ...] = ()
    if undesired_members(discovery, observation):  # a healthy cluster does not load the checks
        prunes = tuple(
            mark_if_draining(action, discovery, observation, policy, rules, absence)
            for action in prune_actions(discovery, observation, policy, rules, earlier, recently_pruned, absence, kept)
        )
    # The removals were decided with these nodes listed and down, so leaving them out makes no member removable.
    discovery, observation = without_other_applications(discovery, observation)
    members = _desired_and_in_scope_nodes(discovery, observation, policy)
    leaving = frozenset(action.node for action in prunes if action.kind == PRUNE)
    # Every member of a table takes part in its votes, whatever the scope.
    staying = members.union(observation.member_table.by_name if observation.member_table else ()) - leaving
    old_side = absence.old_side
    connects = _plan_connects(discovery, observation, policy, rules, staying | old_side, gates, old_side)
    linked = refuse_harmful_connects(connects, observation, rules)
    blockers = (
        *filter(None, [gates.new_cluster]),
        *_find_faults(observation),
        *findings_with_code(
            Code.CLUSTER_FAULT,
            *_describe_source_problems(discovery, observation, policy),
            *describe_embedded_database_faults(observation, rules),
            *compare_member_lists(discovery, observation, lambda name: is_protected(name, policy)),
        ),
    )
    actions = tuple(
        rules.label_actions_with_operations(map(gates.refuse_action_if_blocked, (*prunes, *linked)), observation)
    )
    if gates.holds:
        actions = tuple(map(gates.refuse_action_if_held, actions))
    links = tuple(one for path in gates.broken_paths for one in path.findings)
    links += observation.member_table.broken_links if observation.member_table else ()
    return Plan(actions, members, blockers, rules.group_into_stages, links)


def _plan_connects(
    discovery: Discovery,
    observation: Observation,
    policy: Policy,
    rules: Rules,
    staying: frozenset[str],
    gates: ChangeBlockers,
    old_side: frozenset[str],
) -> Iterator[Action]:
    """Select the discovered nodes that should be members now, and yield the actions that connect them.

    :param staying: the managed nodes that the plan does not prune. Two nodes linked through them count as connected.
    :param old_side: former members that are connected too, for a handover.
    """
    wanted: set[str] = set()
    for node in sorted(discovery.nodes, key=lambda node: node.name):
        view = observation.views.get(node.name)
        if node.state == TERMINATING or (view and view.stopping):
            yield keep(node.name, "planner.terminating")
        elif node.state == NOT_READY and not policy.connects_if_not_ready(node.name, discovery):
            yield keep(node.name, "planner.not_ready")
        else:
            wanted.add(node.name)
    if not wanted.isdisjoint(observation.views):
        wanted.update(name for name in old_side & observation.views.keys() if not observation.views[name].stopping)
    if gates.holds or gates.broken_paths or gates.withheld:
        # The other nodes are planned without these nodes, so that they do not wait for them or connect through them.
        additions = rules.plan_additions(discovery, observation, frozenset(wanted), staying)
        connects = [action for action in additions if action.kind == CONNECT]
        members = observation.member_table.by_name if observation.member_table else {}
        new = (action for action in connects if action.node not in members)
        held = _find_held_actions(new, observation, rules, gates)
        adding = {action.node for action in connects if action.reason != Reason.REPAIR}
        kept_out = {
            **find_nodes_to_keep_out(connects, observation, gates.broken_paths, gates.holds, gates.is_mesh),
            **{name: refuse_connect_for(name, why) for name, why in held.items()},
            **{
                name: gates.refuse_to_add_back(name) for name in gates.withheld if name in adding or name not in members
            },
        }
        yield from (kept_out[name] for name in sorted(wanted.intersection(kept_out)))
        wanted.difference_update(kept_out)
    yield from rules.plan_additions(discovery, observation, frozenset(wanted), staying)


def _find_held_actions(
    actions: Iterable[Action], observation: Observation, rules: Rules, gates: ChangeBlockers
) -> dict[str, Refusal]:
    """Return the refusal for each node whose action is held."""
    labelled = rules.label_actions_with_operations(actions, observation)
    return {one.node: refusal for one in labelled if (refusal := gates.find_hold(one))}


def _find_faults(observation: Observation) -> Iterator[Finding]:
    if table := observation.member_table:
        faults = filter(None, (table.blocker, table.in_progress, *table.faults))
        yield from (Finding(one.reason, Code.CLUSTER_FAULT, facts=one.facts) for one in faults)
    if observation.silent_members:
        yield Finding.from_template("planner.silent_members", silent=tuple(sorted(observation.silent_members)))
    elif observation.is_synchronising:
        cause = "global names and locks are not yet synchronised over all links. This usually clears within seconds"
        yield Finding(cause, Code.CLUSTER_FAULT)


def _describe_source_problems(discovery: Discovery, observation: Observation, policy: Policy) -> Iterator[str]:
    yield from _describe_lack_of_ready_nodes(discovery, policy)
    yield from _describe_unused_address_family(discovery, observation)
    if not discovery.nodes and (observation.members or not policy.allow_empty):
        advice = "Check the source, or set policy.allow_empty: true if an empty list is expected"
        if discovery.status != COMPLETE:
            advice = "Part of the source could not be read: fix that first"
        yield (
            f"the discovery is empty: the source lists no nodes, so the cluster is not reported as healthy. {advice}"
        )


def _describe_lack_of_ready_nodes(discovery: Discovery, policy: Policy) -> Iterator[str]:
    """Yield a message if the plan leaves out every listed node, so that an empty plan proves nothing."""
    states = {node.state for node in discovery.nodes}
    if states == {TERMINATING}:
        yield "every listed node is terminating, so none is connected. This clears when the source lists a ready node"
    elif (
        states
        and READY not in states
        and not any(policy.connects_if_not_ready(name, discovery) for name in discovery.names)
    ):
        yield (
            "no listed node is ready, so none is connected. If the nodes become ready only after they have joined, set "
            "config.include_not_ready: true, or list them as ready if the strategy does not have that option"
        )


def _describe_unused_address_family(discovery: Discovery, observation: Observation) -> Iterator[str]:
    """Yield a message if a DNS name has A and AAAA records, and only the nodes of one record type are running."""
    questions = {answer.question for answer in discovery.answers}
    if not any(f"{one[:-2]} AAAA" in questions for one in questions if one.endswith(" A")):
        return
    types = {node.name: "AAAA" if ":" in (node.address or "") else "A" for node in discovery.nodes}
    used = {types[name] for name in discovery.names & observation.responding_or_linked_nodes}
    failing = {types[name] for name in discovery.names.intersection(observation.unreachable)} - used
    if used and failing:
        yield (
            f"the DNS name has A and AAAA records, and each record counts as a node, but no node of an {min(failing)} "
            f"record responds. If the nodes use only one address family, set config.types to [{min(used)}]"
        )
    elif len(failing) == len(set(types.values())) == 1:
        (listed,), other = failing, min({"A", "AAAA"} - failing)
        yield (
            f"the Service has A and AAAA records, and no node responds at an address of its {listed} records. If the "
            f"nodes use the other address family, set config.types to [{other}]"
        )


def _desired_and_in_scope_nodes(discovery: Discovery, observation: Observation, policy: Policy) -> frozenset[str]:
    """Return the nodes that the plan manages: those in the source, plus other members that match ``policy.scope``.

    If no scope is set, all members are included.

    :param policy: the policy, with its scope already resolved for this discovery.
    """
    undesired = undesired_members(discovery, observation)
    if not policy.scope:
        return discovery.names | undesired
    return discovery.names.union(
        name for name in undesired if policy.is_member_in_scope(*observation.member_aliases(name))
    )
