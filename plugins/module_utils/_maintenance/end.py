# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ends a maintenance: returns the members to service, waits until they have recovered, and deletes the records."""

import asyncio

from .._model.findings import Code, Finding, Refusal
from .._model.plan import CONNECT
from .._model.reasons import Reason
from .._rules.tables.replaceable import ReplaceableMemberRules
from .._state.transitions.readings import Extras, Stage
from .ownership import refuse_if_other_play_holds
from .poll import ClusterPoll
from .reconnect import Reconnector
from .restarts import RestartWatch, describe_missing_restart
from .selection import Selection
from .session import Session
from .waiting import POLL_SECONDS, format_obstacles

_GOOD_POLLS = 2
"""The consecutive polls in which a member must be back. One poll could catch it just before it stops."""
_FOLLOWER_WAIT = 30.0
"""Seconds for which the other members may replay the new settings of a leader that has restarted first."""
_FORCED_WAIT = 5.0
"""Seconds for which a forced end of maintenance waits for its own change to show."""


async def end_maintenance(session: Session, reconnector: Reconnector, poll: ClusterPoll, members: Selection) -> None:
    """Undo each hand-over once the member has restarted, wait until all are back, and delete the records."""
    request, outcome, waiter = session.request, session.outcome, session.waiter
    if not members.own_records(poll.records):  # only the drain shows that a neighbour was in maintenance
        drained = poll.readiness.drained.difference(poll.records)
        members = outcome.members = members.including(name for name in members.neighbours if name in drained)
    good_polls, back_at, restarts = 0, 0.0, RestartWatch(session, poll, members)
    while True:
        obstacles = refuse_if_other_play_holds(members.own_records(poll.records), request, session.state)
        away = members.names
        if request.force or not obstacles:
            causes = await _return_restarted_members(session, reconnector, restarts, poll, members)
            away = [name for name in away if causes[name]] or away
            details = [f"{name}: {causes[name]}" if len(away) > 1 else causes[name] for name in away if causes[name]]
            obstacles += [Refusal(detail, Reason.CHANGING) for detail in details]
        lacks = "back" if obstacles else "done"
        outcome.obstacles = obstacles = obstacles or _refuse_if_members_are_lost(session, poll, members)
        subject = f"{' and '.join(away)} {'are' if len(away) > 1 else 'is'} not {lacks}"
        table = poll.observation.member_table
        if obstacles and table and not table.can_commit_changes:
            subject = f"the whole cluster may be down, and {subject}"  # or only the controller is cut off
            outage = table.blocker.cause if table.blocker else "no member confirms that the cluster takes writes"
            obstacles += [] if outage in format_obstacles(obstacles) else [Refusal(outage, Reason.NO_QUORUM)]
        good_polls, back_at = (0, waiter.elapsed) if obstacles else (good_polls + 1, back_at)
        kept_its_role = request.leader_first and table and table.leader in members.names
        awaits_followers = kept_its_role and poll.readiness.lag_causes and not request.force
        is_settled = not awaits_followers or waiter.elapsed >= min(back_at + _FOLLOWER_WAIT, request.wait_timeout)
        if good_polls and (request.check_mode or (good_polls >= _GOOD_POLLS and is_settled)):
            break
        if not obstacles:
            await asyncio.sleep(POLL_SECONDS)
        elif request.force and not (outcome.operations and waiter.elapsed < _FORCED_WAIT):
            cause = f"force: the maintenance ends although {subject}: {format_obstacles(obstacles)}"
            outcome.findings.append(Finding(cause, Code.FORCED))
            outcome.obstacles = ()
            break
        elif not await waiter.wait_for_next_poll(f"{subject} yet", obstacles):
            consequence = (
                "The member stays in maintenance. Repair it and run again. To end its maintenance without a "
                "repair, run selfheal.cluster.maintenance with state: absent and the option force"
            )
            raise waiter.timeout_error(subject, obstacles, consequence if members.own_records(poll.records) else "")
        poll, members = await session.read_again(members)
    restarts.warn_of_unconfirmed(members)
    _delete_records(session, poll, members)


def _refuse_if_members_are_lost(session: Session, poll: ClusterPoll, members: Selection) -> list[Refusal]:
    """Return an obstacle if the restart may have cost the cluster other members, as a forced new cluster does."""
    before = set().union(*map(poll.find_members_before, members.names)) or session.request.members_before
    lost = poll.find_lost(before).difference(members.names)
    template = "members.lost_from_table" if session.driver.rules.keeps_table else "members.lost_from_mesh"
    return [Refusal.from_template(template, nodes=tuple(sorted(lost)), restarted=tuple(members.names))] if lost else []


def _delete_records(session: Session, poll: ClusterPoll, members: Selection) -> None:
    records = members.own_records(poll.records)
    if not records:
        return
    if not session.request.check_mode:
        replaced = {poll.records[name].id: name for name in members.names if session.is_replaced(name, poll)}
        session.state.recorder.record_observation(
            poll.discovery, poll.observation, session.driver.rules, Stage.MAINTENANCE, Extras(replaced=replaced)
        )
        session.state.maintenance.replace_records(records)
    session.outcome.add_operation("clear")


async def _return_restarted_members(
    session: Session, reconnector: Reconnector, restarts: RestartWatch, poll: ClusterPoll, members: Selection
) -> dict[str, str]:
    """Return why each member is not back, or an empty string. A process that is still to restart gets no work."""
    causes, missing = {}, await restarts.find_missing(poll, members)
    for name in members.names:
        cause = "" if missing.get(name) else await _return_to_service(session, reconnector, name, poll)
        causes[name] = cause or (describe_missing_restart(missing[name]) if name in missing else "")
        if poll.lacks_readiness(name) and not (causes[name] or session.request.check_mode):
            causes[name] = "the member has joined, but the source does not call it ready"
    return causes


async def _return_to_service(session: Session, reconnector: Reconnector, name: str, poll: ClusterPoll) -> str:
    """Resume a drained member, or reconnect a node. Return why it has not recovered, or an empty string."""
    why, table, rules = (
        poll.rules.why_member_has_not_recovered(name),
        poll.observation.member_table,
        session.driver.rules,
    )
    if name in poll.readiness.drained:
        session.state.check_lasts_if_required(f"so {name} stays drained")
        problem = await session.call_driver("undo_hand_over", session.driver.undo_hand_over, name)
        return "" if session.request.check_mode else f"{why}{problem and f': {problem}'}"
    if table and isinstance(rules, ReplaceableMemberRules) and (name in table.joinable or poll.has_new_id(name)):
        planned = reconnector.plan_table_additions(poll.discovery, poll.observation)
        actions, why = rules.plan_return_of_empty_node(name, planned, table, why)
    elif table and name in table.by_name and table.by_name[name].peer_problem:
        planned = reconnector.plan_table_additions(poll.discovery, poll.observation)
        actions = [one for one in planned if (one.kind, one.node, one.reason) == (CONNECT, name, Reason.PEER_URL)]
    elif not rules.keeps_table and name in poll.observation.views:
        actions = await reconnector.plan_mesh_links(name, poll.discovery, poll.observation)
    elif table and not why and poll.should_vote(name) and not table.by_name[name].voter:
        return (
            "the member has lost its vote. If the cluster does not promote it, end the maintenance with the option "
            "force, and run converge"
        )
    else:
        return why
    connects = [action for action in actions if action.kind == CONNECT]
    if why and not actions and poll.observation.silent_members:
        silent = tuple(sorted(poll.observation.silent_members))
        return Finding.from_template("planner.silent_members", silent=silent).reason
    if not connects:
        return ": ".join([why, *(action.detail for action in actions[:1])]) if why else ""
    session.state.check_lasts_if_required(f"so {name} was not connected")
    session.outcome.add_operation("connect")
    if session.request.check_mode:
        return ""
    failure = await reconnector.apply(connects, poll.discovery)
    return ": ".join(filter(None, (why or "it lacks links to other nodes", failure)))
