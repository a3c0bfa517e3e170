# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds and removes members by running the user's commands, and verifies each change in the members' lists.

Verification is needed because a command can succeed without connecting the node, or connect it under another name. Some
systems need the disconnect command on every member; others propagate a removal by themselves.
"""

from collections.abc import Collection, Mapping, Sequence

from ..._model.nodes import Node
from ..._model.observation import View
from ..._model.plan import PRUNE, Action
from ..base import RECONNECTED, FailureCauses, OutcomeCallback, report_action_outcomes
from ..common.atomic import run_with_protected_final_step
from ..common.polling import poll_until, poll_until_stable
from .commands import CommandTemplate
from .members import POLL_INTERVAL, ExecClusterClient

_CONNECT_TIMEOUT = 5.0
"""Seconds to wait for a member to list a node after the connect command."""
_SPREAD_TIMEOUT = 3.0
"""Seconds to wait for a removal to propagate, before the disconnect command is run for the other members too."""
_REMOVAL_TIMEOUT = 5.0
"""Seconds to wait for all members to stop listing a removed node."""
_WATCH_SECONDS = 1.0
"""Seconds to keep checking the members' lists after a removal, in case the node comes back."""
_MAY_BE_DESIRED = "this member may be a desired node that discovery lists under a different name"
_NODE_ALIVE_MESSAGE = "nothing was done: the node is alive again"
_UNRESPONSIVE_MESSAGE = "nothing was done: {} stopped responding"


class ExecConnector:
    def __init__(self, members: ExecClusterClient, connect: CommandTemplate) -> None:
        self._members = members
        self._connect = connect

    async def connect(self, actions: Sequence[Action], report: OutcomeCallback) -> None:
        """Run the connect command for responsive nodes first, then for the others, and verify the new connections.

        Unresponsive nodes come last because some systems, such as Serf, join one node at a time, so a join that hangs
        delays all later joins.
        """
        responsive = [action for action in actions if self._members.is_responding(action.node)]
        unresponsive = [action for action in actions if not self._members.is_responding(action.node)]
        problems: dict[Action, str | None] = {}

        async def run_commands() -> None:
            for group in (responsive, unresponsive):
                await self._members.run_command_for_each_action(self._connect, group, problems)

        async def verify_and_report() -> None:
            worked = [action for action, problem in problems.items() if problem is None]
            unlinked, views = await _wait_until_peer_lists_reflect_actions(self._members, worked, _CONNECT_TIMEOUT)
            report_action_outcomes(
                {**problems, **{action: _why_connect_failed(action, views) for action in unlinked}}, report
            )

        await run_with_protected_final_step(run_commands, verify_and_report)


def _why_connect_failed(action: Action, views: Mapping[str, View]) -> str:
    observer = str(action.observer)
    if observer not in views:
        return f"{observer} stopped responding, so the connect could not be verified"
    if action.node in views[observer].down:
        return f"the command succeeded, but {observer} still reports {action.node} unreachable"
    return (
        f"the command succeeded, but {action.node} is not listed by {observer}: check whether the cluster "
        f"uses another name for {action.node}"
    )


class ExecPruner:
    """Removes members by running the user's ``disconnect`` command.

    :param spreads: whether the cluster propagates a removal from one member to the others.
    :param only_dead: whether only dead nodes may be removed.
    """

    def __init__(self, members: ExecClusterClient, disconnect: CommandTemplate, spreads: bool, only_dead: bool) -> None:
        self._members = members
        self._disconnect = disconnect
        self._spreads = spreads
        self._only_dead = only_dead

    async def prune(self, actions: Sequence[Action], desired: Sequence[Node], report: OutcomeCallback) -> None:
        """Remove nodes with the disconnect command: run it for one member, then for each member still listing the node.

        Success is determined from the peer lists of the remaining members, whatever the commands report.
        """
        kept = [action for action in actions if self._members.may_be_desired_node(action.node)]
        refused: dict[Action, str | None] = dict.fromkeys(kept, _MAY_BE_DESIRED)
        if self._only_dead:
            refused.update(
                await self._confirm_nodes_are_dead([action for action in actions if action not in refused], desired)
            )
        report_action_outcomes(refused, report)
        await self._prune([action for action in actions if action not in refused], desired, report)

    async def _confirm_nodes_are_dead(
        self, actions: Sequence[Action], desired: Sequence[Node]
    ) -> dict[Action, str | None]:
        """Check again that the nodes to remove are dead, because some commands would also remove a live node.

        :returns: the removals to refuse, each with a reason. A removal is refused if its node is alive again. All
            removals are refused if a member that responded during planning no longer responds.
        """
        gone = {action.node for action in actions}
        observers = self._members.responding_members - gone
        views = await self._members.read_views(gone.union(observers, (node.name for node in desired)))
        unresponsive = sorted(observers.difference(views))
        reason = _UNRESPONSIVE_MESSAGE.format(unresponsive[0]) if unresponsive else None
        alive = gone.intersection(views).union(*(view.connected_peers for view in views.values()))
        blockers = {action: _NODE_ALIVE_MESSAGE if action.node in alive else reason for action in actions}
        return {action: blocker for action, blocker in blockers.items() if blocker}

    async def _prune(self, actions: Sequence[Action], desired: Sequence[Node], report: OutcomeCallback) -> None:
        problems: dict[Action, str | None] = {}
        started: Collection[Action] = problems

        async def run_commands() -> None:
            nonlocal started
            first = list({action.node: action for action in reversed(actions)}.values())
            await self._members.run_command_for_each_action(self._disconnect, first, problems)
            others = [action for action in actions if action not in first]
            succeeded = not any(problems.values())
            remaining, _views = await _wait_until_peer_lists_reflect_actions(
                self._members, others, _SPREAD_TIMEOUT * (self._spreads and succeeded)
            )
            await self._members.run_command_for_each_action(self._disconnect, remaining, problems)
            started = actions

        async def verify_and_report() -> None:
            if not started:
                return
            gone = frozenset(action.node for action in started)
            observers = {str(action.observer) for action in started}.union(node.name for node in desired)
            views, returned = await self._watch_removal(gone, observers - gone or observers)
            prune_problems: FailureCauses = {
                action: RECONNECTED
                if action.node in returned
                else _why_prune_failed(action, problems.get(action), views, gone)
                for action in started
            }
            report_action_outcomes(prune_problems, report)

        await run_with_protected_final_step(run_commands, verify_and_report)

    async def _watch_removal(self, gone: frozenset[str], observers: set[str]) -> tuple[Mapping[str, View], set[str]]:
        """Poll the members until the removed nodes stay out of all peer lists for a short time.

        Polling also ends if a removed node is still listed after the timeout, or reappears in a list.

        :returns: the last lists, and the nodes that have reappeared in them.
        """
        views: Mapping[str, View] = {}
        have_left: set[str] = set()

        async def are_all_removed() -> bool:
            nonlocal views
            views = await self._members.read_views(observers)
            have_left.update(gone.difference(*(view.peers for view in views.values())) if views else ())
            return not any(view.peers & gone for view in views.values())

        await poll_until_stable(are_all_removed, _REMOVAL_TIMEOUT, _WATCH_SECONDS, POLL_INTERVAL)
        return views, {name for view in views.values() for name in view.connected_peers & have_left}


async def _wait_until_peer_lists_reflect_actions(
    members: ExecClusterClient, actions: Sequence[Action], seconds: float
) -> tuple[Sequence[Action], Mapping[str, View]]:
    """Poll the members until their peer lists show the effect of the actions, or the timeout expires.

    :returns: the actions whose effect was not seen, and the last peer lists.
    """
    left = actions
    views: Mapping[str, View] = {}

    async def do_peer_lists_reflect_all_actions() -> bool:
        nonlocal left, views
        views = await members.read_views({str(action.observer) for action in left})
        left = [action for action in left if not _peer_list_reflects_action(views.get(str(action.observer)), action)]
        return not left

    await poll_until(do_peer_lists_reflect_all_actions, seconds, POLL_INTERVAL)
    return left, views


def _peer_list_reflects_action(view: View | None, action: Action) -> bool:
    if view is None:
        return False
    return action.node not in view.peers if action.kind == PRUNE else action.node in view.connected_peers


def _why_prune_failed(
    action: Action, problem: str | None, views: Mapping[str, View], gone: frozenset[str]
) -> str | None:
    """Return why the removal of a node failed, or None if it succeeded.

    To confirm the removal, the member that ran the disconnect command must still respond. If that member was removed as
    well, any other member may confirm it.
    """
    listing = [observer for observer in sorted(views) if action.node in views[observer].peers]
    if listing:
        return problem or (
            f"{listing[0]} still lists the node: the disconnect command had no effect, or the node is alive and "
            "rejoined"
        )
    if action.observer not in views and not (action.observer in gone and views):
        return problem or f"{action.observer} stopped responding, so the removal could not be verified"
    return None
