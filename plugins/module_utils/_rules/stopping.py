# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether members may be stopped for maintenance, and whether each has recovered afterwards.

A member counts as running only if it has just responded. An unreachable member does not automatically count as down,
because the other members may still reach it.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence, Set
from dataclasses import replace
from functools import cached_property
from typing import NamedTuple

from .._model.findings import Code, Refusal
from .._model.graph import find_connected_groups
from .._model.member_table import DEAD, RUNS, UNSTARTED, MemberTable
from .._model.names import abbreviate_names, natural_sorted
from .._model.observation import Observation
from .._model.policy import Policy
from .._model.readiness import FORCE, MAJORITY, ReplicaGroup, ReplicationState, StopRisk
from .._model.reasons import Reason
from .doubts import Doubt, describe_doubts, find_unaccepted
lazy from .._model.messages.renderer import describe_one_run

_MAX_ROLES_SHOWN = 3
_NEVER_SAFE = (
    f"With so few members or replicas, every stop causes an outage. Add members or replicas, or set {FORCE} to "
    "accept the outage"
)
_ACCEPT_MAJORITY = (
    "This stop always causes an outage. Add members or replicas on other machines, or accept the outage with "
    f"policy.accept_loss: [{MAJORITY}]"
)
_ACCEPT_CRASH = (
    "A clean stop may give up the member's votes, as in Galera, but a crash would cause an outage. Use three or more "
    f"voters of equal weight, or accept that risk with policy.accept_loss: [{MAJORITY}]"
)


class StopDecision(NamedTuple):
    """The result of checking whether a member can be stopped safely.

    ``obstacles``: the reasons not to stop the member. Empty if the stop is safe.
    ``warnings``: the outages to expect.
    """

    obstacles: tuple[Refusal, ...] = ()
    warnings: tuple[str, ...] = ()


class StopRules:
    """Decides, from one observation of the cluster, which members may be stopped and which have recovered.

    :param desired: the nodes that discovery lists.
    :param in_maintenance: a description for each member that is in maintenance.
    :param pending_change: the refusal while an earlier membership change may still take effect.
    """

    def __init__(
        self,
        desired: frozenset[str],
        observation: Observation,
        readiness: ReplicationState,
        policy: Policy,
        in_maintenance: Mapping[str, Refusal],
        pending_change: Refusal | None = None,
    ) -> None:
        self._desired = desired
        self._observation = observation
        self._table = observation.member_table
        self._readiness = readiness
        self._policy = policy
        self._in_maintenance = in_maintenance
        self._pending_change = pending_change

    @cached_property
    def members(self) -> frozenset[str]:
        """The cluster's members. For a mesh, these are the nodes that the source lists or ``policy.scope`` matches."""
        if self._table:
            return frozenset(self._table.by_name)
        return self._desired.union(filter(self._policy.is_member_in_scope, self._observation.members - self._desired))

    def is_down(self, name: str) -> bool:
        """Return True if the member is known to be down, not merely unreachable from the controller."""
        observation, table = self._observation, self._table
        entry = table.by_name.get(name) if table else None
        if entry and entry.state in (RUNS, DEAD, UNSTARTED):
            return entry.state != RUNS
        if name in observation.peer_lists or not observation.peer_lists or name in self._readiness.maybe_running:
            return False
        if table and not table.can_commit_changes:
            # The members that respond may be the minority of a partition, so their word proves nothing.
            why = observation.unreachable.get(name)
            return bool(why and (why.is_down or why.refused))
        return name not in observation.responding_or_linked_nodes

    def may_stop(self, *members: str, will_return: Collection[str] = ()) -> StopDecision:
        """Decide whether these members may all be stopped at the same time.

        :param will_return: the members whose configuration file the user has corrected since they started.
        """
        names = frozenset(members)
        if not self._observation.peer_lists:
            return StopDecision(
                (Refusal(f"no member responds: {self._why_unresponsive(members[0])}", Reason.NO_ANSWER),)
            )
        obstacles = list(self._refuse_while_others_are_in_maintenance(names))
        running = frozenset(name for name in names if not self.is_down(name))
        starts = self._apply_accept_loss(one for one in self._readiness.start_risks if one.member in names)
        obstacles += [risk.refusal for risk in starts if risk.refusal]
        if not running:
            return StopDecision(tuple(obstacles))
        if self._pending_change:
            obstacles.append(Refusal(self._pending_change.reason, Reason.UNKNOWN))
        if self._readiness.problem:
            obstacles.append(Refusal(self._readiness.problem, self._readiness.problem_reason))
        table = self._table
        obstacles += self._quorum_stop_blockers(running, table) if table else self._mesh_stop_blockers(running)
        at_risk = [group for group in self._readiness.groups if _is_replica_group_at_risk(group, running)]
        risks = [
            *(self._vote_risks(running, table) if table else ()),
            *_replica_risks([self._as_before_drain(one, running) for one in at_risk if not one.is_optional], running),
            *(_apply_will_return(risk, will_return) for risk in self._readiness.risks if risk.member in running),
            *self._joint_risks(running),
            *self._unchecked_system_risks(running),
        ]
        risks = self._apply_accept_loss(risks)
        obstacles += [risk.refusal for risk in risks if risk.refusal]
        warnings = (*self._stop_warnings(running, at_risk), *(risk.cause for risk in risks if not risk.refusal))
        return StopDecision(tuple({(one.code, one.reason): one for one in obstacles}.values()), warnings)

    def why_members_can_never_stop_together(self, names: Set[str]) -> str:
        """Return why these members could not all stop even if the cluster were healthy, or an empty string."""
        table, policy = self._table, self._policy
        if not table:
            staying = len(self.members - names)
            is_enough = staying >= policy.min_nodes
            return "" if is_enough else f"{staying} nodes would run, and policy.min_nodes is {policy.min_nodes}"
        voters = {entry.name for entry in table.voters}
        needs_votes = table.has_votes and not table.fails_over and voters & names
        if needs_votes and table.count_spare_voters(voters - names) < policy.min_tolerance:
            return f"{_describe_votes(voters - names, table)}, and {table.quorum + policy.min_tolerance} are needed"
        tolerance = policy.min_tolerance if table.fails_over else 0
        lost = [
            group.name
            for group in self._readiness.groups
            if group.replicas & names
            and not group.is_optional
            and len(group.replicas - names) < group.required + tolerance
        ]
        if lost:
            return f"too few replicas of {abbreviate_names(lost)} would be left"
        return next((risk.cause for risk in self._joint_risks(names) if risk.refusal and risk.is_lasting), "")

    def why_member_can_never_stop(self, name: str) -> str:
        """Return why a running member's own settings or data refuse its stop until a person acts, if they do."""
        risks = (*(one for one in self._readiness.risks if one.member == name), *self._unchecked_system_risks({name}))
        lasting = self._apply_accept_loss(one for one in risks if one.is_lasting)
        return next((one.cause for one in lasting if one.refusal), "")

    def why_member_has_not_recovered(self, name: str) -> str:
        """Return why a restarted member has not recovered, or an empty string if it is running and has caught up."""
        table = self._table
        entry = table.by_name.get(name) if table else None
        if name not in self._observation.peer_lists and not (entry and entry.state == RUNS):
            return f"the member does not respond: {self._why_unresponsive(name)}"
        if not table:
            return self._why_not_linked(name)
        if not entry:
            return "the node is not a member of the cluster"
        if entry.state != RUNS:
            cause = self._readiness.cut_off_causes.get(name)
            return cause or "the member responds, but has not caught up with the other members"
        if entry.peer_problem:
            return entry.peer_problem
        if name in self._readiness.drained:
            return "the member is still drained"
        behind = [
            group
            for group in self._readiness.groups
            if name in group.replicas and name not in group.current and not group.is_optional
        ]
        lagging = _describe_lag(behind) if behind else ""
        if table.blocker:
            return table.blocker.cause
        return self._readiness.problem or self._readiness.lag_causes.get(name) or lagging

    def _apply_accept_loss(self, risks: Iterable[StopRisk]) -> list[StopRisk]:
        """Turn the risks that ``policy.accept_loss`` does not cover into refusals. All doubts share one refusal."""
        accepted = self._policy.accept_loss
        risks = [self._apply_accepted_outage(one) if one.loses_majority else one for one in risks]
        doubted = [one for one in risks if find_unaccepted(one.loses, accepted)]
        if not doubted:
            return risks
        cause = describe_doubts((Doubt(one.cause, one.loses) for one in doubted), accepted, self._all_doubts)
        return [*(one for one in risks if one not in doubted), StopRisk.of(doubted[0].member, cause, Reason.LAST_COPY)]

    @cached_property
    def _all_doubts(self) -> list[Doubt]:
        risks = (*self._readiness.risks, *self._unchecked_system_risks(self.members))
        return [Doubt(one.cause, one.loses) for one in risks]

    def _apply_accepted_outage(self, risk: StopRisk) -> StopRisk:
        """Return the loss of a majority as a warning if the policy accepts it, and otherwise with advice."""
        if MAJORITY not in self._policy.accept_loss:  # a pattern such as * is about data only
            advice = _ACCEPT_CRASH if self._table and self._table.is_self_managed else _ACCEPT_MAJORITY
            return replace(risk, cause=f"{risk.cause}. {advice}")
        if self._policy.min_tolerance:
            detail = f"{risk.cause}. To accept this outage, also set policy.min_tolerance to 0"
            return replace(risk, cause=detail, code=Reason.MIN_TOLERANCE)
        return replace(risk, cause=f"{risk.cause}. policy.accept_loss accepts this outage", code=Code.STOP_RISK)

    def _unchecked_system_risks(self, names: Set[str]) -> Iterator[StopRisk]:
        """Yield a risk for each node of a mesh that runs a data system. It is a refusal if data can be lost."""
        for name in natural_sorted(names & self._observation.views.keys()) if not self._table else ():
            report = self._observation.views[name].table
            if report and not report.is_local:
                system = report.system
                fact = f"{name} runs {system.name}, but this topology's driver does not check its quorum and replicas"
                if system.to_stop:
                    yield StopRisk.of(name, f"{fact}. {system.to_stop}", is_lasting=True, loses=(f"unchecked:{name}",))
                else:
                    yield StopRisk.of(name, fact)
                if tables := natural_sorted(report.only_in_memory):
                    cause = f"{name} has the only copy of {abbreviate_names(tables)}, in its memory. {system.to_copy}"
                    yield StopRisk.of(name, cause, loses=tuple(f"table:{one}" for one in tables))

    def _as_before_drain(self, group: ReplicaGroup, names: Set[str]) -> ReplicaGroup:
        """Count the running replicas as current if the drain of these members has already cost the group its majority.

        Without a majority no replica can prove that it is current, so the check before the drain must do.
        """
        left = group.replicas - (names & self._readiness.drained)
        if self._table and group.needs_majority and len(left) < group.required:
            return group._replace(current=left & self._table.running_member_names)
        return group

    def _joint_risks(self, names: Set[str]) -> Iterable[StopRisk]:
        find = self._readiness.joint_risks
        return find(names) if find and len(names) > 1 else ()

    def _why_unresponsive(self, name: str) -> str:
        why = self._observation.unreachable.get(name)
        is_lost = self._table and any(entry.lost and entry.name == name for entry in self._table.entries)
        return why.reason if why else "its ID is in driver_config.lost" if is_lost else "the source does not list it"

    def _refuse_while_others_are_in_maintenance(self, names: Set[str]) -> Iterator[Refusal]:
        """Yield an obstacle for each other member that is in maintenance or drained.

        A cluster with a member table allows only one maintenance at a time. A drained member counts even if no
        maintenance is recorded for it, because another controller may have drained it.
        """
        if not self._table:
            return
        for other in sorted(self._in_maintenance.keys() - names):
            yield Refusal(self._in_maintenance[other].reason, Reason.MAINTENANCE)
        for other in sorted(self._readiness.drained - self._in_maintenance.keys() - names):
            advice = "To put that member back into service, run selfheal.cluster.maintenance for it with state: absent"
            yield Refusal(f"{other} is drained. {advice}", Reason.MAINTENANCE)

    def _shard_stop_blockers(self, names: Set[str], voters: Set[str]) -> Iterator[Refusal]:
        """Yield an obstacle if stopping the members would leave a shard fewer replicas than ``policy.min_tolerance``.

        The quorum of primaries needs no check, because a replica takes over before a primary stops.
        """
        for group in self._readiness.groups:
            spare = len((group.current or group.replicas & voters) - names) - 1
            if names & group.replicas and 0 <= spare < self._policy.min_tolerance:
                yield Refusal(
                    f"without {_list(names)}, the shard would tolerate {spare} more failures, and policy.min_tolerance "
                    f"is {self._policy.min_tolerance}. Add replicas, or lower policy.min_tolerance",
                    Reason.MIN_TOLERANCE,
                )

    def _quorum_stop_blockers(self, names: Set[str], table: MemberTable) -> Iterator[Refusal]:
        if table.blocker:
            yield table.blocker
        elif table.fails_over:
            yield from self._shard_stop_blockers(names, {entry.name for entry in table.voters})

    def _vote_risks(self, names: Set[str], table: MemberTable) -> Iterator[StopRisk]:
        """Yield a risk if too few votes would be left without these members."""
        voters = {entry.name for entry in table.voters}
        if table.blocker or table.fails_over or not table.has_votes or not names & voters:
            return
        # A voter that its peers cannot reach votes only through the links that it opens, so two of them have no link.
        staying = {entry.name for entry in table.running_voters if not entry.peer_problem} - names
        tolerance = table.count_spare_voters(staying)
        failed = voters - staying - names
        cause = f"Down or behind: {abbreviate_names(failed)}" if failed else ""
        if tolerance < 0:
            fact = f"without {_list(names)}, {_describe_votes(staying, table)}, and the quorum is {table.quorum}"
            advice = self._advise_on_lost_quorum(names, failed, table)
            yield StopRisk.of(
                min(names), f"{fact}. {advice}" if advice else fact, Reason.NO_QUORUM, loses_majority=not advice
            )
        elif tolerance < self._policy.min_tolerance:
            yield StopRisk.of(
                min(names),
                f"without {_list(names)}, the cluster would tolerate {tolerance} more failures, and "
                f"policy.min_tolerance is {self._policy.min_tolerance}. "
                f"{cause or 'Add members, or lower policy.min_tolerance'}",
                Reason.MIN_TOLERANCE,
            )

    def _advise_on_lost_quorum(self, stopping: Set[str], failed: Set[str], table: MemberTable) -> str:
        """Return the next step, or an empty string if a healthy cluster cannot avoid the loss of its quorum."""
        others = {entry.name for entry in table.voters} - stopping
        unhealthy = {*failed, *(one for one in others if one in self._readiness.lag_causes)}
        if unhealthy:
            return f"Down or behind: {abbreviate_names(unhealthy)}"
        joining = {entry.name for entry in table.entries if entry.awaits_vote and entry.state == RUNS}
        if table.count_votes((others | joining) - stopping) >= table.quorum_after_change(table.count_votes(joining)):
            advice = "If the cluster does not do that, run converge"
            return f"This needs the promotion of {abbreviate_names(joining)}. {advice}"
        if len(table.voters) > 1 and not others:  # no member could take over the work
            return f"Spread the voters over more machines, or set {FORCE} to accept the outage"
        if others and not table.count_votes(others):  # Galera, for one, does not recover from this by itself
            return "No other member has a vote. Give another member a weight above 0"
        return ""

    @cached_property
    def _serving_nodes(self) -> frozenset[str]:
        """The members that respond, and are neither stopping nor in maintenance."""
        views = self._observation.views
        running = frozenset(name for name in self.members.intersection(views) if not views[name].stopping)
        return running.difference(self._in_maintenance)

    @cached_property
    def _connected_groups(self) -> Sequence[Sequence[str]]:
        return find_connected_groups(self._observation.views, self._serving_nodes)

    @cached_property
    def _fully_linked_nodes(self) -> frozenset[str]:
        """The in-service nodes that are linked to every other in-service node.

        The mesh stays connected as long as one of these nodes keeps running.
        """
        views, serving = self._observation.views, self._serving_nodes
        if self._observation.is_full_mesh:
            return serving
        return frozenset(name for name in serving if serving - views[name].connected_peers <= {name})

    def _is_mesh_split_without(self, names: Set[str]) -> bool:
        """Return True if the running members would form disconnected groups if these members stopped.

        This is called for every member, so the common cases avoid a graph search.
        """
        if not self._fully_linked_nodes.issubset(names):
            return False
        if sum(any(one not in names for one in group) for group in self._connected_groups) > 1:
            return True
        return len(find_connected_groups(self._observation.views, self._serving_nodes - names)) > 1

    def _mesh_stop_blockers(self, names: Set[str]) -> Iterator[Refusal]:
        staying = len(self._serving_nodes) - len(self._serving_nodes & names)
        if staying < self._policy.min_nodes:
            out = self.members - self._serving_nodes - names
            yield Refusal(
                f"without {_list(names)}, {staying} nodes would run, and policy.min_nodes is {self._policy.min_nodes}. "
                + (
                    f"Down or in maintenance: {abbreviate_names(out)}"
                    if out
                    else "Add nodes, or lower policy.min_nodes"
                ),
                Reason.MIN_NODES,
            )
        elif self._is_mesh_split_without(names):
            advice = "Run selfheal.cluster.converge to connect them"
            yield Refusal(f"without {_list(names)}, the other nodes would not be connected. {advice}", Reason.SPLIT)

    def _why_not_linked(self, name: str) -> str:
        views = self._observation.views
        if views[name].stopping:
            return "the node is stopping"
        others = self._serving_nodes - {name}
        if others and not any(name in views[other].connected_peers for other in others):
            return "the node is not connected to the other nodes"
        if name in self._observation.nodes_with_unsynchronised_links:
            return (
                f"{self._observation.nodes_with_unsynchronised_links[name]} has not finished synchronising with the "
                "node"
            )
        return ""

    def _stop_warnings(self, names: Set[str], at_risk: Sequence[ReplicaGroup]) -> Iterator[str]:
        for name in natural_sorted(names):
            optional = [group.name for group in at_risk if group.is_optional and name in group.replicas]
            if optional:
                yield f"{abbreviate_names(optional)} will be unavailable while {name} is stopped"


def _apply_will_return(risk: StopRisk, will_return: Collection[str]) -> StopRisk:
    if risk.code != Reason.CANNOT_RETURN:
        return risk
    if risk.member in will_return:
        return StopRisk.of(risk.member, f"will_return: {risk.member} stops on your word that it can rejoin")
    how = describe_one_run({"rolling_will_return": risk.member})
    advice = f"If the run cannot see that the member will now rejoin, confirm that: run again {how} (or will_return)"
    return replace(risk, cause=f"{risk.cause}. {advice}")


def _describe_votes(running: Set[str], table: MemberTable) -> str:
    if table.unassigned_votes or any(entry.weight > 1 for entry in table.voters):
        return f"{table.count_votes(running)} of {table.total_votes} votes would be left"
    return f"{len(running)} of {len(table.voters)} voters would run"


def _is_replica_group_at_risk(group: ReplicaGroup, names: Set[str]) -> bool:
    return bool(names & group.replicas) and len(group.current - names) < group.required


def _describe_lag(behind: Sequence[ReplicaGroup]) -> str:
    names = abbreviate_names(group.name for group in behind)
    if any(group.is_role for group in behind):
        return f"the member is not ready for {names} yet"
    return f"the member's replicas of {names} have not caught up"


def _role_risk(group: ReplicaGroup, names: Set[str]) -> StopRisk:
    left = len(group.current - names)
    count = f"only {left} of the {group.required} members needed" if left else "no member"
    sentences = [f"stopping {_list(names)} would leave {count} for {group.name}"]
    sentences += [f"{name} does not count, because {why}" for name, why in group.excluded if name not in names]
    if len(group.replicas - names) >= group.required:
        sentences.append(f"Down or behind: {abbreviate_names(group.replicas - group.current - names)}")
        return StopRisk.of(min(names), ". ".join(sentences), Reason.NO_QUORUM)
    sentences += [group.advice or "Add a member", f"To accept an outage instead, set {FORCE}"]
    return StopRisk.of(min(names), ". ".join(sentences), Reason.LAST_COPY)


def _replica_risks(at_risk: Sequence[ReplicaGroup], names: Set[str]) -> Iterator[StopRisk]:
    roles = [_role_risk(group, names) for group in at_risk if group.is_role]
    for reason in (Reason.LAST_COPY, Reason.NO_QUORUM):
        yield from [risk for risk in roles if risk.code == reason][:_MAX_ROLES_SHOWN]
    at_risk = [group for group in at_risk if not group.is_role]
    too_small = [one for one in at_risk if len(one.replicas - names) < one.required]
    lasting = [one.name for one in too_small if not one.needs_majority]
    healthy = [one.name for one in too_small if one.needs_majority and one.replicas - names <= one.current]
    fact = f"stopping {_list(names)} would leave too few replicas of"
    if lasting:
        yield StopRisk.of(min(names), f"{fact} {abbreviate_names(lasting)}. {_NEVER_SAFE}", Reason.LAST_COPY)
    if healthy:
        yield StopRisk.of(min(names), f"{fact} {abbreviate_names(healthy)}", Reason.LAST_COPY, loses_majority=True)
    explained = {*lasting, *healthy}
    degraded = [group for group in at_risk if group.name not in explained]
    if degraded:
        behind = {member for group in degraded for member in group.replicas - group.current} - names
        yield StopRisk.of(
            min(names),
            f"stopping {_list(names)} would leave too few up-to-date replicas of "
            f"{abbreviate_names(group.name for group in degraded)}. Down or behind: the replicas on "
            f"{abbreviate_names(behind)}",
            Reason.NO_QUORUM,
        )


def _list(names: Set[str]) -> str:
    return " and ".join(natural_sorted(names))
