# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Begins a maintenance: waits until the members can stop safely, records that, and hands over their work."""

import asyncio

from .._io.commands import describe_variable
from .._model.errors import PermanentError, RoundAborted
from .._model.findings import Code, Finding, Refusal, findings_with_code
from .._model.names import abbreviate_names
from .._model.reasons import Reason
from .._rules.stopping import StopDecision
from .._state.safeguards.unaware_schedules import find_unaware_schedules
from .ownership import refuse_if_other_play_holds
from .poll import ClusterPoll
from .request import MaintenanceRequest
from .restarts import is_restart_due
from .selection import Selection
from .session import Session
from .waiting import POLL_SECONDS, format_obstacles

_RESPONSE_TIMEOUT = 30.0
"""Seconds for which a member that has handed over its work is given to respond again."""


class Beginning:
    """One attempt to begin a maintenance, and the changes to undo if it times out."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._is_new = False  # whether this call began the maintenance
        self._handed_over: set[str] = set()
        self._handed_over_at = 0.0
        self._cannot_hand_over = False

    async def run(self, poll: ClusterPoll, members: Selection) -> None:
        """Wait until the members can stop safely, record the maintenance, hand over their work, and check again."""
        session, request, outcome = self._session, self._session.request, self._session.outcome
        self._check_schedules(poll)
        if not request.force:
            self._check_reboots(poll, members)
            self._check_later_members(poll, members)
        is_recorded = False
        while True:
            if not is_recorded:
                members, warnings = _include_neighbours(members, poll, request, session.driver.rules.keeps_table)
                outcome.members = members
            await self._fail_if_play_would_wait_for_itself(poll, members)
            obstacles = self._reasons_not_to_stop(poll, members)
            if not (obstacles or is_recorded or request.check_mode):
                poll, members, obstacles = await self._acquire_lock(poll, members)
            if not (obstacles or is_recorded):
                self._store_records(poll, members)
                outcome.findings += findings_with_code(Code.STOP_RISK, *warnings)
                is_recorded = True
            session.state.lock.release()
            in_place = poll.readiness.restart_first.intersection(members.names if request.leader_first else ())
            active = [name for name in members.names if name in poll.readiness.active - in_place]
            if not obstacles:  # before a hand-over, which can remove the cause of a warning
                outcome.findings += findings_with_code(Code.STOP_RISK, *self._decide(poll, members).warnings)
            if active and not obstacles:
                is_first = not self._handed_over.issuperset(active)
                problems = {name: await self._hand_over(name, members) for name in active}
                if is_first and not (any(problems.values()) or request.check_mode):
                    poll, members = await session.read_again(members)
                    continue
                if not request.check_mode:
                    name = next(filter(problems.get, active), active[0])
                    why = problems[name] or "the cluster has not confirmed the hand-over yet"
                    detail = f"{name} has not handed over its work: {why}"
                    obstacles = self._apply_force_option([Refusal(detail, Reason.CHANGING)])
            outcome.obstacles = obstacles
            if not obstacles:
                if not await self._is_restarting_after_hand_over():
                    return
                await asyncio.sleep(POLL_SECONDS)
            elif self._cannot_hand_over or any(one.code == Reason.CANNOT_RETURN for one in obstacles):
                consequence = await self._roll_back(poll, members)
                raise RoundAborted(f"{members.subject} may not stop: {format_obstacles(obstacles)}. {consequence}")
            elif not await session.waiter.wait_for_next_poll(f"{members.subject} may not stop yet", obstacles):
                consequence = await self._roll_back(poll, members)
                raise session.waiter.timeout_error(f"{members.subject} may not stop", obstacles, consequence)
            poll, members = await session.read_again(members)

    def _check_schedules(self, poll: ClusterPoll) -> None:
        """Stop ``rolling`` if a schedule would not see the maintenance. A task of the user's gets a warning."""
        request, state = self._session.request, self._session.state
        own = state.pause.describe_cluster(poll.discovery, poll.observation)
        seconds = request.wait_timeout + request.expires_after
        found = list(find_unaware_schedules(state.pause.cluster, own, state.store, seconds, state.context))
        if found and request.rolling:
            raise RoundAborted(". ".join(dict.fromkeys(f"{one.cause}. {one.remedy}" for one in found)))
        self._session.outcome.findings += [Finding(one.cause, Code.STATE_NOT_SHARED, one.remedy) for one in found]

    def _check_reboots(self, poll: ClusterPoll, members: Selection) -> None:
        """Fail before the first stop if the tasks may reboot a machine whose members can never all stop."""
        request, rules = self._session.request, poll.rules
        for names in members.rebooted:
            why = rules.why_members_can_never_stop_together(set(names))
            if why and any(one.code != Reason.MAINTENANCE for one in rules.may_stop(*names).obstacles):
                skip = describe_variable(self._session.state.context, "rolling_skip", ",".join(names))
                raise RoundAborted(
                    f"{abbreviate_names(names)} run on one machine, and cannot all stop: {why}. But "
                    f"{request.reboot_task} may reboot that machine, so no member was stopped for it. Restart only the "
                    f"service, move members to other machines, or leave these out: {skip}"
                )

    def _check_later_members(self, poll: ClusterPoll, members: Selection) -> None:
        """Fail before the first stop if ``rolling`` would wait in vain for a later member. Check mode visits each."""
        request, why_never = self._session.request, poll.rules.why_member_can_never_stop
        stuck = [] if request.check_mode else list(filter(why_never, request.later))
        if stuck:
            option = describe_variable(self._session.state.context, "rolling_skip", ",".join(stuck))
            skip = f". To work on the other members first, add {option}"
            raise RoundAborted(
                f"the run could not finish, because {stuck[0]} may not stop: {why_never(stuck[0])}"
                f"{'' if any(map(why_never, members.names)) else skip}"
            )

    async def _fail_if_play_would_wait_for_itself(self, poll: ClusterPoll, members: Selection) -> None:
        """Fail at once if the play's hosts move in step, and would wait for a maintenance that only they can end."""
        request, names = self._session.request, frozenset(members.names)
        others = _other_members_of_play(members, poll, request)
        if not others:
            return
        why = "this cluster allows one maintenance at a time"
        if not self._session.driver.rules.keeps_table:
            why = poll.rules.why_members_can_never_stop_together(names | others)
            if request.force or not why or poll.rules.why_members_can_never_stop_together(names):
                return
        detail = f"this play also takes {abbreviate_names(others)} into maintenance, but {why}"
        self._session.outcome.obstacles = [Refusal(detail, Reason.MAINTENANCE)]
        raise RoundAborted(
            f"{members.subject} may not stop: {detail}. The play would wait for itself. Set serial: 1 on the play, and "
            f"end each maintenance before the next begins. {await self._roll_back(poll, members)}"
        )

    def _reasons_not_to_stop(self, poll: ClusterPoll, members: Selection) -> list[Refusal]:
        held = refuse_if_other_play_holds(members.own_records(poll.records), self._session.request, self._session.state)
        return held + self._apply_force_option(list(self._decide(poll, members).obstacles))

    def _decide(self, poll: ClusterPoll, members: Selection) -> StopDecision:
        return poll.rules.may_stop(*members.names, will_return=members.will_return)

    def _apply_force_option(self, obstacles: list[Refusal]) -> list[Refusal]:
        """Return the obstacles that still block stopping the member, after applying the option ``force``.

        With ``force``, every obstacle becomes a warning, except a conflicting maintenance.
        """
        if not self._session.request.force:
            return obstacles
        waived = [one for one in obstacles if one.code != Reason.MAINTENANCE]
        self._session.outcome.findings += [
            Finding(f"force: allowing the member to stop although that is not safe: {one.cause}", Code.FORCED)
            for one in waived
        ]
        return [one for one in obstacles if one not in waived]

    async def _acquire_lock(
        self, poll: ClusterPoll, members: Selection
    ) -> tuple[ClusterPoll, Selection, list[Refusal]]:
        """Acquire the cluster lock and repeat the safety checks, observing again if another run held the lock."""
        lock = self._session.state.lock
        holder = await lock.acquire(POLL_SECONDS)
        if holder:
            return poll, members, [Refusal(f"{holder} is changing this cluster", Reason.CHANGING)]
        if lock.was_contended:
            poll, members = await self._session.read_again(members)
        return poll, members, self._reasons_not_to_stop(poll, members)

    def _store_records(self, poll: ClusterPoll, members: Selection) -> None:
        """Store the members' maintenance records, or renew the existing ones."""
        session, request, state = self._session, self._session.request, self._session.state
        old = members.own_records(poll.records)
        if not request.check_mode:
            until = state.store.clock().wall + request.expires_after
            new = [
                (poll.records[name] if session.is_replaced(name, poll) else poll.describe_member(name))._replace(
                    until=until,
                    called=request.node,
                    holder=request.holder,
                    voter=poll.should_vote(name),
                    ready_before=poll.count_ready_before(name),
                    rolling=request.rolling,
                    run_id=poll.records[name].run_id if name in poll.records else None,
                    is_restart_due=is_restart_due(poll.records.get(name), request, name in members.target_names),
                )
                for name in members.names
            ]
            state.maintenance.replace_records(old, new)
        self._is_new = not old
        if len(old) < len(members.names) and state.location:
            session.outcome.add_operation("record")

    async def _hand_over(self, name: str, members: Selection) -> str:
        session = self._session

        async def hand_over(member: str) -> None:
            try:
                await session.driver.hand_over(member, frozenset(members.names))
            except PermanentError:
                self._cannot_hand_over = True
                raise

        if name not in self._handed_over and not session.request.check_mode:
            session.outcome.processes[name] = await session.driver.read_process(name)
        self._handed_over.add(name)
        problem = await session.call_driver("hand_over", hand_over, name)
        self._handed_over_at = session.waiter.elapsed
        return problem

    async def _is_restarting_after_hand_over(self) -> bool:
        """Return True while a member that had a run id before its hand-over reports none, for a limited time.

        A former primary may restart to become a replica. That restart must not count as the work of the user's tasks.
        """
        session = self._session
        if session.waiter.elapsed >= min(self._handed_over_at + _RESPONSE_TIMEOUT, session.request.wait_timeout):
            return False
        known = [name for name, process in session.outcome.processes.items() if process.run_id]
        return not all(one.run_id for one in await asyncio.gather(*map(session.driver.read_process, known)))

    async def _roll_back(self, poll: ClusterPoll, members: Selection) -> str:
        """Undo this call's changes, unless an earlier call began the maintenance. Return a message on the outcome."""
        session, state = self._session, self._session.state
        if members.own_records(poll.records) and not self._is_new and state.location:
            return "The member stays in maintenance"
        for name in sorted(self._handed_over):
            problem = await session.call_driver("undo_hand_over", session.driver.undo_hand_over, name)
            if problem:
                return f"The member stays in maintenance, because its hand-over could not be undone: {problem}"
        if "record" in session.outcome.operations:
            stored = state.maintenance.unexpired_records(poll.observation.member_table, poll.discovery.nodes)
            state.maintenance.replace_records(members.own_records(stored))
        # Only a drain can be undone. A new leader or primary keeps its role.
        moved = self._handed_over.difference(poll.readiness.active, poll.readiness.drained)
        session.outcome.operations = ["hand_over"] if moved else []
        if moved:
            return f"No member was stopped, but {abbreviate_names(moved)} handed over its work"
        return "Nothing was changed"


def _include_neighbours(
    members: Selection, poll: ClusterPoll, request: MaintenanceRequest, keeps_table: bool
) -> tuple[Selection, list[str]]:
    """Add the running members of the same machine, which a reboot stops too. Return a warning if they cannot stop."""
    rules, names, required = poll.rules, members.current_names, members.including(())
    everyone = members.including(
        one for one in members.neighbours if names[one] not in poll.records and not rules.is_down(names[one])
    )
    if not everyone.included:
        return required, []
    batch = () if keeps_table else _other_members_of_play(required, poll, request)
    why = rules.why_members_can_never_stop_together({*everyone.names, *batch})
    # Only a reboot, which would stop the neighbours too, may hold up the repair of a member.
    if not (why or request.reboot_task) and all(map(rules.is_down, required.names)):
        why = format_obstacles(rules.may_stop(*everyone.names).obstacles)
    if why:
        return required, [
            f"{abbreviate_names(everyone.names)} run on one machine, and cannot all stop: {why}. Only "
            f"{required.subject} is in maintenance, so do not reboot the machine"
        ]
    return everyone, []


def _other_members_of_play(members: Selection, poll: ClusterPoll, request: MaintenanceRequest) -> set[str]:
    """Return the other members that a play whose hosts move in step has in maintenance, or is about to."""
    if request.batch is None:
        return set()
    held = {name for name, record in poll.records.items() if request.holder and record.holder == request.holder}
    return held.difference(members.names) | members.batch.difference(members.required)
