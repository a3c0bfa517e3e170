# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster keeps one table of its members, and changes it by a vote.

So one change is made at a time, and each only while most voters run and agree. The dead go first, since each of them
costs the others a vote. Then newcomers join, one after the other, without a vote until they have caught up. A member
that runs goes last, alone, and only if the others have a quorum without it.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import AbstractSet, ClassVar, Iterable, Iterator, Mapping, Optional, Sequence

from ..._model.member_table import DEAD, RUNS, SILENT, UNSTARTED, Entry, MemberTable, quorum_of
from ..._model.nodes import Discovery
from ..._model.observation import Observation
from ..._model.plan import CONNECT, KEEP, PRUNE, REFUSE, Action, Stage
from ..._model.reasons import Operation, Reason
from ..base import Obstacle, Rules, refused

_CANNOT_MAKE_IT = frozenset({RUNS, DEAD})
"""The states of a member that has nothing to pass on."""


@dataclass(frozen=True)
class Table(Rules):
    """
    min_tolerance, drain: the options of the policy.
    """

    guarded: ClassVar[bool] = True
    keeps_table: ClassVar[bool] = True

    by_link: frozenset[str] = frozenset()
    min_tolerance: int = 0
    drain: bool = False

    def is_settled(self, asked: str, observation: Observation) -> bool:
        """A request has passed through the log since, so what is not on the list now never will be: unless the member
        that was asked still has it to pass on."""
        table = observation.member_table
        if not table or table.doubt:
            return False
        entry = next((one for one in table.entries if asked in (one.id, one.name)), None)
        return not entry or entry.state in _CANNOT_MAKE_IT

    def additions(
        self, discovery: Discovery, observation: Observation, wanted: frozenset[str], staying: frozenset[str]
    ) -> Iterator[Action]:
        table = observation.member_table
        known = table.by_name if table else {}
        obstacle = self._nobody_joins(observation, staying)
        joining = next((entry.name for entry in known.values() if not entry.voter), None)
        for node in sorted(wanted):
            entry, silent = known.get(node), observation.unreachable.get(node)
            if silent and (silent.answers_as or silent.hopeless):
                continue  # it is in by another name, or no member could reach it
            if table and node in table.strangers:
                yield refused(node, Reason.OTHER_CLUSTER, table.strangers[node])
            elif entry and entry.state == UNSTARTED:
                yield refused(node, Reason.AWAITING_START, entry.todo)
            elif entry and (entry.voter or entry.state != RUNS):
                continue
            elif obstacle:
                yield refused(node, *obstacle)
            elif not entry and joining:
                yield refused(node, Reason.CHANGING, f"one member joins after the other, and {joining} is before it")
            else:
                joining = node
                why = "it has no vote yet" if entry else "it is not on the list of the members"
                yield Action(CONNECT, node, Reason.MISSING, asked(table, node), detail=why)

    def nobody_leaves(self, observation: Observation) -> Optional[Obstacle]:
        table = observation.member_table
        if not table:
            return Obstacle(Reason.NO_QUORUM, "no member says who is in the cluster")
        if table.doubt:
            return Obstacle(Reason.PARTITIONED if table.parted else Reason.NO_QUORUM, table.doubt)
        unstarted = [entry for entry in table.voters if entry.state == UNSTARTED]
        if unstarted:
            name, number = unstarted[0].name, unstarted[0].id
            return Obstacle(
                Reason.UNSTARTED, f"{name} (id {number}) has a vote and has never started: {unstarted[0].todo}"
            )
        return None

    def _nobody_joins(self, observation: Observation, staying: AbstractSet[str]) -> Optional[Obstacle]:
        """Why no node may be added now.

        :param staying: without the members that are removed before.
        """
        table = observation.member_table
        for entry in table.voters if table else ():
            if entry.state != RUNS and entry.name in staying:
                why = f"{entry.name} has a vote and gives no answer: nobody new is taken until it does or is removed"
                return self.nobody_leaves(observation) or Obstacle(Reason.CHANGING, why)
        return self.nobody_leaves(observation)

    def is_unsteady(self, name: str, observation: Observation) -> Optional[Obstacle]:
        """Why this member may not be removed now: it may be another one than it seems, or may run."""
        entry = _entry(name, observation)
        if not entry:
            return None
        if entry.state == UNSTARTED and not (entry.ours and not entry.voter):
            return Obstacle(Reason.UNSTARTED, f"somebody has added it (id {entry.id}) and may be about to start it")
        if entry.may_be:
            detail = f"it may be {entry.may_be}, which gives no answer; it is judged again once that one does"
            return Obstacle(Reason.UNIDENTIFIED, detail)
        if entry.state == SILENT:
            return Obstacle(Reason.NO_ANSWER, f"it gives no answer, but {entry.why}")
        return None

    def removals(self, name: str, going: frozenset[str], observation: Observation, detail: str) -> Iterator[Action]:
        table, entry = observation.member_table, _entry(name, observation)
        if not table or not entry:
            return
        why_not = self._stays(entry, going, table) if entry.state == RUNS else None
        if why_not:
            yield Action(REFUSE, name, why_not.reason, refused=PRUNE, detail=why_not.detail)
        else:
            yield Action(PRUNE, name, Reason.NOT_DESIRED, asked(table, name), detail=detail)

    def _stays(self, entry: Entry, going: frozenset[str], table: MemberTable) -> Optional[Obstacle]:
        """Why a member that runs does not go now."""
        if not self.drain:
            return Obstacle(
                Reason.DRAIN, "it runs: set policy.drain: true to have it hand over what it does and then go"
            )
        others = [one for one in table.entries if one.name in going and one != entry]
        first = [one.name for one in others if one.state == DEAD or _comes_before(one, entry, table)]
        first += sorted(table.missing) + [one.name for one in table.entries if not one.voter and one != entry]
        if first:
            return Obstacle(Reason.CHANGING, f"one change is made after the other, and {first[0]} is before it")
        if not entry.voter:
            return None
        voters, running = len(table.voters) - 1, len(table.running) - 1
        tolerance = running - quorum_of(voters)
        if tolerance < 0:
            return Obstacle(Reason.NO_QUORUM, f"{running} of {voters} voters would run without it, which is no quorum")
        if tolerance < min(self.min_tolerance, table.tolerance):
            return Obstacle(
                Reason.MIN_TOLERANCE,
                f"without it {tolerance} more may fail, and policy.min_tolerance is {self.min_tolerance}",
            )
        return None

    def with_operations(self, actions: Iterable[Action], observation: Observation) -> Iterator[Action]:
        for action in actions:
            if action.kind == KEEP:
                yield action
            else:
                verb = action.refused or action.kind
                yield action._replace(operation=self.operation(verb, action.node, observation.member_table))

    def operation(self, verb: str, node: str, table: Optional[MemberTable]) -> Operation:
        """Return the operation that connects or prunes (``verb``) this node next."""
        if verb == PRUNE:
            return Operation.REMOVE
        return Operation.PROMOTE if table and node in table.by_name else Operation.ADD_LEARNER

    def stages(self, actions: Sequence[Action]) -> tuple[Stage, ...]:
        """One change at a time."""
        prunes = [(action,) for action in actions if action.kind == PRUNE]
        return (*prunes, *((action,) for action in actions if action.kind == CONNECT))

    def guard(self, stage: Stage, observation: Observation) -> Mapping[Action, Obstacle]:
        """A member that runs is never removed in a later stage, so one that answers by now has come back."""
        found = {action: self._held_back(action, observation) for action in stage}
        return {action: obstacle for action, obstacle in found.items() if obstacle}

    def _held_back(self, action: Action, observation: Observation) -> Optional[Obstacle]:
        if action.kind == CONNECT:
            return self._nobody_joins(observation, observation.members)
        entry = _entry(action.node, observation)
        if entry and entry.state == RUNS:
            return Obstacle(Reason.PRUNE_LIVE, "it answers again")
        return self.nobody_leaves(observation) or self.is_unsteady(action.node, observation)


def _entry(name: str, observation: Observation) -> Optional[Entry]:
    return observation.member_table.by_name.get(name) if observation.member_table else None


def _comes_before(one: Entry, other: Entry, table: MemberTable) -> bool:
    """Of two that run and go: the leader is the last, since nobody can write while it changes."""
    return (one.name == table.leader, one.name) < (other.name == table.leader, other.name)


def asked(table: Optional[MemberTable], node: str) -> Optional[str]:
    """The member that is asked for a change of ``node``: the leader, or another one for the leader itself."""
    if not table:
        return None
    running = [entry.name for entry in table.running if entry.name != node]
    return table.leader if table.leader in running else next(iter(running), None)
