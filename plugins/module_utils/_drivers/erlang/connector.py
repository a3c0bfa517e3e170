# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connects Erlang nodes in batches. If missing connections cannot be added directly, a node leaves and rejoins."""

import asyncio
from collections.abc import Collection, Mapping, Sequence
from functools import partial
from typing import Any

from ..._erldist.calls import RemoteCall
from ..._erldist.errors import BadRpc
from ..._erldist.terms import Atom, ExportFun
from ..._model.errors import UnreachableError
from ..._model.findings import Code
from ..._model.graph import missing_links_within_connected_groups
from ..._model.nodes import Node
from ..._model.outcomes import Failed, Pending
from ..._model.plan import Action
from ..base import FailureCause, FailureCauses, OutcomeCallback, report_action_outcomes
from ..beam.forms import (
    erlang_atom,
    erlang_block,
    erlang_call,
    erlang_list,
    erlang_match,
    erlang_variable,
    eval_call,
)
from ..beam.members import watch_removal
from ..beam.paths import explain_failed_link
from ..common.atomic import run_uninterrupted, run_with_protected_final_step
from ..common.polling import poll_until
from .fence import LEAVE, FencedNodeOpener, is_global_disconnect_unsupported
from .joins import find_first_member, find_links_of_joins, open_links, select_finished
from .members import ErlangMembers
from .mfa import CustomFunction
from .pruner import ErlangPruner, group_actions_by_performing_member
from .view import MARK_REJOIN

_CONNECT_NODE = ExportFun(Atom("net_kernel"), Atom("connect_node"), 1)

_PEERS, _LEFT = erlang_variable("Peers"), erlang_variable("Left")
_LEAVE_AND_RECONNECT = erlang_block(
    MARK_REJOIN,
    erlang_match(_PEERS, erlang_call("erlang", "nodes")),
    erlang_match(_LEFT, LEAVE),
    erlang_call(
        "timer",
        "apply_after",
        erlang_variable("Milliseconds"),
        erlang_atom("lists"),
        erlang_atom("any"),
        erlang_list(erlang_variable("Connect"), _PEERS),
    ),
    _LEFT,
)
"""Erlang code that drops all links of a member and schedules a reconnect to a former peer.

The reconnect covers a run that was killed, or a member that left only after the run ended. It has no effect if the
member is linked by then. The code returns the value of ``LEAVE``.
"""
_CONNECT_TIMEOUT = 8.0
"""Seconds to wait for a connect. It exceeds Erlang's net_setuptime (7 s), the wait for a host that drops packets."""
_LEAVE_TIMEOUT = 5.0
"""Seconds to wait for all desired nodes to stop listing a node that left."""
_RECONNECT_DELAY = 15.0
"""Seconds after which a node that was made to leave reconnects by itself. The delay lets other nodes rejoin first."""
_UNDO_ATTEMPTS = 4
_UNDO_WATCH_SECONDS = 3.0
_HAS_COME_UP = Pending("the node has come up since the plan was made", is_postponed=True)
"""The next round tests the node's paths, and opens all its links at once."""


class ErlangConnector:
    """``forced_out``: the nodes that have left for a rejoin, and that the run has not reported yet."""

    def __init__(self, members: ErlangMembers, pruner: ErlangPruner, connect: CustomFunction | None) -> None:
        self._members = members
        self._pruner = pruner
        self._connect = connect
        self.forced_out: set[str] = set()

    async def connect(self, actions: Sequence[Action], desired: Sequence[Node], report: OutcomeCallback) -> None:
        """Connect nodes to the cluster concurrently. Nodes that must rejoin are first disconnected, one at a time.

        If the run is interrupted during the disconnects, the nodes that are already disconnected are reconnected, and
        the other actions are skipped.
        """
        names = {name for action in actions for name in (action.node, str(action.observer))}
        unfenced = await run_uninterrupted(partial(self._unfence_nodes, names))
        problems: dict[Action, FailureCause] = {}

        async def disconnect_rejoining_node(action: Action) -> None:
            problems[action] = await self._disconnect_before_rejoin(action.node, desired)

        async def prepare_nodes() -> None:
            refused = {a: unfenced.get(a.node) or unfenced.get(str(a.observer)) for a in actions}
            for action in actions:
                if action.rejoin and not refused[action]:
                    await run_uninterrupted(partial(disconnect_rejoining_node, action))
            problems.update((action, problem) for action, problem in refused.items() if problem or not action.rejoin)

        async def connect_and_report() -> None:
            prepared = [action for action in actions if action in problems and problems[action] is None]
            joined = await self._join_lone_nodes(prepared)
            tried = await self._connect_with_retry([one for one in prepared if one not in joined], unfenced)
            report_action_outcomes({**problems, **tried}, report)

        await run_with_protected_final_step(prepare_nodes, connect_and_report)

    async def undo_connects(self, names: Sequence[str], mesh: Sequence[str]) -> Sequence[str]:
        """Make the nodes leave, and return those that stay out. An unfinished ``global`` can bring a node back."""
        leaving = listed = frozenset(filter(self._members.is_responding, names))
        self._members.leaving.update(leaving)
        for _attempt in range(_UNDO_ATTEMPTS):
            if not listed:
                break
            for name in sorted(listed):
                await run_uninterrupted(partial(self._pruner.disconnect_from_all_peers, name))
            listed = (await watch_removal(self._members, leaving, list(map(Node, mesh)), _UNDO_WATCH_SECONDS)).listed
        return sorted(leaving - listed)

    async def _join_lone_nodes(self, actions: Sequence[Action]) -> Collection[Action]:
        """Link each lone node to the whole mesh. Return the actions that need no further call."""
        if self._connect:
            return ()
        members = self._members
        # Each member that replaces its old link to a name makes the others drop their new links to it.
        actions = [one for one in actions if members.pings.replaced.isdisjoint((one.node, one.observer))]
        left_out, first = members.pings.silent | members.pruned, await find_first_member(members, actions)
        links = find_links_of_joins(actions, members.views, members.links_spread, left_out, first)
        return select_finished(actions, await open_links(members, links), members.views) if links else ()

    async def _connect_with_retry(self, actions: Sequence[Action], unfenced: Collection[str]) -> FailureCauses:
        tried = await self._connect_all(actions)
        # A handshake that began with the cookie of the fence may still fail after the node was unfenced: try once more.
        failed = [action for action, problem in tried.items() if problem]
        retried = [action for action in failed if action.node in unfenced or action.observer in unfenced]
        return {**tried, **await self._connect_all(retried)}

    async def _connect_all(self, actions: Sequence[Action]) -> FailureCauses:
        # A member cannot connect to a name to which it is still linked, but accepts a connection from that name.
        replaced = () if self._connect else self._members.pings.replaced
        turned = {
            one._replace(node=str(one.observer), observer=one.node): one for one in actions if one.node in replaced
        }
        actions = [*turned, *(one for one in actions if one.node not in replaced)]
        outcomes = await asyncio.gather(
            *(
                self._make_member_connect_to_nodes(observer, batch)
                for observer, batch in group_actions_by_performing_member(actions)
            )
        )
        problems = {turned.get(action, action): problem for one in outcomes for action, problem in one.items()}
        # Another member's failure must not end the run before the next round.
        late = {action.node for action, problem in problems.items() if problem is _HAS_COME_UP}
        return {action: _HAS_COME_UP if one and action.node in late else one for action, one in problems.items()}

    async def _unfence_nodes(self, names: Collection[str]) -> Mapping[str, FailureCause]:
        """Restore the original cookie on fenced (locked-out) nodes. Return why that failed for each, or None."""
        fencing = self._members.fencing
        if not fencing:
            return {}
        fenced = sorted(fencing.fenced.intersection(names))
        return dict(
            zip(fenced, await asyncio.gather(*(self._unfence_node(fencing, name) for name in fenced)), strict=True)
        )

    async def _unfence_node(self, fencing: FencedNodeOpener, name: str) -> FailureCause:
        try:
            answer = await self._members.call_member(name, fencing.fence.build_unfence_call(name))
        except (UnreachableError, BadRpc) as error:
            return error.reason
        if answer != "true":
            return Failed.from_template("links.cookie_lost", member=name)
        fencing.fenced.discard(name)
        return None

    async def _disconnect_before_rejoin(self, name: str, desired: Sequence[Node]) -> FailureCause:
        """Disconnect a node so that it can rejoin. Do nothing if its missing connections have since been restored."""
        names = frozenset(node.name for node in desired)
        views = await self._members.read_views(desired, names)
        if name not in missing_links_within_connected_groups(views, names):
            return None
        self._members.mesh.rejoined.add(name)
        self._members.leaving.add(name)
        bindings = {"Milliseconds": int(_RECONNECT_DELAY * 1000), "Connect": _CONNECT_NODE}
        try:
            answer = await self._members.call_member(name, eval_call(_LEAVE_AND_RECONNECT, bindings))
        except (UnreachableError, BadRpc) as error:
            return error.reason
        problem = (
            await self._pruner.disconnect_from_all_peers(name) if is_global_disconnect_unsupported(answer) else None
        )
        if problem:
            return problem
        self.forced_out.add(name)
        await poll_until(partial(self._is_disconnected_from_all_peers, name, desired, names), _LEAVE_TIMEOUT)
        return None

    async def _is_disconnected_from_all_peers(self, name: str, desired: Sequence[Node], names: frozenset[str]) -> bool:
        views = await self._members.read_views(desired, names)
        return not any(name in view.peers for view in views.values())

    async def _make_member_connect_to_nodes(self, observer: str, actions: Sequence[Action]) -> FailureCauses:
        """Make one member connect to the given nodes.

        The nodes that the round has read are connected in one call. Each other node gets its own call, which may be
        slow to fail.
        """
        if self._connect:
            return await self._connect_with_one_call_per_node(observer, actions)
        known = set(filter(self._members.is_responding, self._members.views))
        reachable = [action for action in actions if action.node in known]
        unreachable = [action for action in actions if action.node not in known]
        results = await asyncio.gather(
            self._connect_batch(observer, reachable), self._connect_with_one_call_per_node(observer, unreachable)
        )
        return {**results[0], **results[1]}

    async def _connect_batch(self, observer: str, actions: Sequence[Action]) -> FailureCauses:
        if not actions:
            return {}
        call = RemoteCall("lists", "map", [_CONNECT_NODE, [Atom(action.node) for action in actions]])
        self._members.keep_away_from(action.node for action in actions)
        try:
            answers = await self._members.call_to_link(observer, call, _CONNECT_TIMEOUT)
        except (UnreachableError, BadRpc) as error:
            return dict.fromkeys(actions, error.reason)
        if not isinstance(answers, list) or len(answers) != len(actions):
            return dict.fromkeys(actions, Failed.from_template("links.invalid_results", member=observer))
        problems = (
            self._why_connect_failed(answer, observer, action.node)
            for action, answer in zip(actions, answers, strict=False)
        )
        return dict(zip(actions, await asyncio.gather(*problems), strict=True))

    async def _connect_with_one_call_per_node(self, observer: str, actions: Sequence[Action]) -> FailureCauses:
        results = await asyncio.gather(*(self._connect_node(observer, action.node) for action in actions))
        return dict(zip(actions, results, strict=True))

    async def _connect_node(self, observer: str, name: str) -> FailureCause:
        if not self._connect:
            # The test takes a fraction of the time that a connect waits for a host which is down.
            failure = await self._members.why_member_cannot_reach(observer, name)
            if await self._members.has_come_up(name, may_query=not failure):
                return _HAS_COME_UP
            if failure:
                return self._blame_node_or_path(failure, observer, name)
        call = (
            self._connect.build_remote_call(name)
            if self._connect
            else RemoteCall("net_kernel", "connect_node", [Atom(name)])
        )
        self._members.keep_away_from([name])
        try:
            return await self._why_connect_failed(
                await self._members.call_member(observer, call, _CONNECT_TIMEOUT), observer, name
            )
        except UnreachableError as error:
            return error.reason
        except BadRpc as error:
            return self._connect.describe_failure(observer, call, error) if self._connect else error.reason

    async def _why_connect_failed(self, answer: Any, observer: str, name: str) -> FailureCause:
        """Convert the result of an Erlang connect call to a finding, or to None if the call succeeded.

        As in libcluster, the value is ``true``, ``false`` or ``ignored``. A user's function may also return ``ok``, or
        a tuple that starts with ``ok``.
        """
        if answer in ("true", "ok") or (isinstance(answer, tuple) and answer[:1] == ("ok",)):
            return None
        if answer == "ignored":
            return Failed.from_template("links.not_distributed", member=observer)
        if answer != "false":
            return Failed.from_template("links.connect_invalid")
        # connect_node returns only false, so the member tests how far a connection gets.
        return self._blame_node_or_path(await explain_failed_link(self._members, observer, name), observer, name)

    def _blame_node_or_path(self, failure: Failed | None, observer: str, name: str) -> Failed:
        """Return the finding for a failed connect, given the result of the test between the two nodes."""
        own_error = self._members.why_unreachable(name)
        # If the driver fails at the same stage, or has seen that the node is gone, the cause is not between the two.
        if failure and not (own_error and own_error.code in (failure.code, Code.CONNECTION_LOST, Code.NOT_RUNNING)):
            return failure
        if own_error:
            return Failed.from_template("links.unreachable_from_both", member=observer, summary=own_error.code.summary)
        if observer_error := self._members.why_unreachable(observer):
            return Failed.from_template("links.member_stopped", member=observer, error=observer_error.cause_or_summary)
        return Failed.from_template("links.connect_false" if self._connect else "links.no_cause_found", member=observer)
