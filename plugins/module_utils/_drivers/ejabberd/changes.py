# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes ejabberd nodes join and leave a cluster, and verifies each change in the members' lists.

The return values of ejabberd's functions are not taken as proof of success. A node that joins deletes its own database
and copies the cluster's database.
"""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Any

from ..._erldist.calls import RemoteCall
from ..._erldist.errors import BadRpc, CallTimeout, ConnectionLost
from ..._erldist.terms import Atom
from ..._model.errors import UnreachableError
from ..._model.nodes import Node
from ..._model.observation import Observation, View
from ..._model.plan import Action
from ..base import FailureCause, FailureCauses, OutcomeCallback, report_action_outcomes
from ..beam.forms import (
    EMPTY,
    erlang_atom,
    erlang_block,
    erlang_call,
    erlang_fun,
    erlang_if,
    erlang_integer,
    erlang_list,
    erlang_operator,
    erlang_tuple,
    erlang_variable,
    eval_call,
)
from ..beam.members import BeamMembers, watch_removal
from ..beam.paths import explain_failed_link
from ..common.atomic import run_uninterrupted, run_with_protected_final_step
from ..common.polling import poll_until
from .options import JOIN_TIMEOUT
from .view import IS_LOADED, KNOWN_NODES, RUNNING_NODES, TABLES_WITH_RECORDS

_LISTED_TIMEOUT = 10.0
"""Seconds to wait for a joining node and a member to list each other, after both have loaded their tables."""
_STILL_LISTED = "a member still lists it"
_FORGET_TIMEOUT = 10.0
"""Seconds for Mnesia to notice that a node has halted, and to remove it from the schema."""
_NOT_ALONE = "not_alone"
_ALONE = "alone"
_LOCKED = "aborted"
_ONLY_SELF = erlang_list(erlang_call("erlang", "node"))
_IS_EMPTY = erlang_operator("=:=", erlang_tuple(KNOWN_NODES, TABLES_WITH_RECORDS), erlang_tuple(_ONLY_SELF, EMPTY))
_JOIN_IF_EMPTY = erlang_if(
    erlang_operator("andalso", IS_LOADED, _IS_EMPTY),
    erlang_call("ejabberd_cluster", "join", erlang_variable("Member")),
    erlang_atom(_NOT_ALONE),
)
_LOCK = erlang_tuple(erlang_atom("selfheal_cluster_join"), erlang_call("erlang", "self"))
_JOIN_UNDER_LOCK = erlang_call("global", "trans", _LOCK, erlang_fun(_JOIN_IF_EMPTY), _ONLY_SELF, erlang_integer(0))
"""Erlang code that joins a node only if it is empty and has no peers, in one step.

It takes a lock without waiting, so that two concurrent runs cannot both delete the node's database.
"""

# The node deletes its database and halts, so it sends no reply. ejabberd_cluster:leave is not used: in 26.07 it deletes
# the database while Mnesia runs, which fails, so the node would be a member again after a restart.
_LEAVE = erlang_if(
    erlang_operator("=/=", RUNNING_NODES, _ONLY_SELF),
    erlang_block(
        erlang_call("application", "stop", erlang_atom("mnesia")),
        erlang_call("mnesia", "delete_schema", _ONLY_SELF),
        erlang_call("erlang", "halt", erlang_integer(0)),
    ),
    erlang_atom(_ALONE),
)


class NodeJoiner:
    def __init__(self, members: BeamMembers) -> None:
        self._members = members

    async def connect(self, actions: Sequence[Action], desired: Sequence[Node], report: OutcomeCallback) -> None:
        """Join the nodes to the cluster one at a time. If the run is interrupted, the current join finishes first.

        Joins cannot overlap: each join runs several Mnesia transactions on all members, and the next node must copy the
        database after they have finished.
        """
        nodes = {node.name: node for node in desired}
        for number, action in enumerate(actions):
            has_ended = await run_uninterrupted(partial(self._join_and_report, action, nodes, report))
            if not has_ended:
                not_tried = f"the join was skipped because {action.node} is still joining"
                report_action_outcomes(dict.fromkeys(actions[number + 1 :], not_tried), report)
                return

    async def _join_and_report(self, action: Action, nodes: Mapping[str, Node], report: OutcomeCallback) -> bool:
        """Join one node and report the outcome. Return False if the node may still be joining."""
        problem: FailureCause
        has_ended = True
        try:
            problem = await self._join_node(nodes[action.node], nodes[str(action.observer)])
        except CallTimeout as error:
            has_ended, problem = False, error.reason
        except (UnreachableError, BadRpc) as error:
            problem = error.reason
        report_action_outcomes({action: problem}, report)
        return has_ended

    async def _join_node(self, node: Node, member: Node) -> FailureCause:
        await self._members.try_read_peer_list(
            member
        )  # Joining a member that does not run returns ok and does nothing.
        answer = await self._members.call_member(
            node.name, eval_call(_JOIN_UNDER_LOCK, {"Member": Atom(member.name)}), JOIN_TIMEOUT
        )
        problem = parse_join_error(answer)
        if problem and _is_connection_error(answer):
            return await explain_failed_link(self._members, node.name, member.name) or problem
        if problem:
            return problem
        await poll_until(partial(self._try_read_peer_lists, node, member), JOIN_TIMEOUT)
        if await poll_until(partial(self._do_nodes_list_each_other, node, member), _LISTED_TIMEOUT):
            return None
        return (
            f"the join reported success, but after {_LISTED_TIMEOUT:g} s the node and {member.name} do not list "
            "each other"
        )

    async def _do_nodes_list_each_other(self, one: Node, other: Node) -> bool:
        views = await self._try_read_peer_lists(one, other)
        return bool(views) and other.name in views[0].connected_peers and one.name in views[1].connected_peers

    async def _try_read_peer_lists(self, *nodes: Node) -> Sequence[View]:
        """Return the peer list of every node, or an empty result if any node fails to respond."""
        try:
            return [await self._members.try_read_peer_list(node) for node in nodes]
        except UnreachableError:
            return []


class NodeRemover:
    def __init__(self, members: BeamMembers) -> None:
        self._members = members

    async def prune(self, actions: Sequence[Action], desired: Sequence[Node], report: OutcomeCallback) -> None:
        """Remove nodes from the cluster. A running node is made to leave; a stopped node is removed by another member.

        A leaving node halts before it can reply, so success is determined by comparing the members' lists before and
        after. If the run is interrupted, the current node's removal finishes first.
        """
        staying = [node for node in desired if self._members.is_responding(node.name)]
        current = Observation(await self._members.read_views(staying, frozenset(node.name for node in staying)))
        if current.disagreement_message:
            report_action_outcomes(
                dict.fromkeys(
                    actions,
                    f"nothing was done, because the cluster changed after planning: {current.disagreement_message}",
                ),
                report,
            )
            return
        reasons: dict[Action, str | None] = {}

        async def remove_node(action: Action) -> None:
            reasons[action] = await self._request_node_removal(action)

        async def remove_nodes() -> None:
            for action in actions:
                await run_uninterrupted(partial(remove_node, action))

        async def verify_and_report() -> None:
            report_action_outcomes(await self._verify_removals(reasons, staying), report)

        await run_with_protected_final_step(remove_nodes, verify_and_report)

    async def _verify_removals(self, reasons: Mapping[Action, str | None], staying: Sequence[Node]) -> FailureCauses:
        """Check that the remaining members no longer list the removed nodes.

        :param reasons: the error message of each removal call that was made, or None for a call without an error.
        """
        if not reasons:
            return {}
        left = frozenset(action.node for action, reason in reasons.items() if reason is None)
        await self._forget_departed_nodes(left, staying)
        removal = await watch_removal(self._members, frozenset(action.node for action in reasons), staying)
        still_listed = removal.why_removal_failed(_STILL_LISTED)
        return {
            action: "; ".join(filter(None, (reason, still_listed))) if action.node in removal.listed else None
            for action, reason in reasons.items()
        }

    async def _forget_departed_nodes(self, left: frozenset[str], staying: Sequence[Node]) -> None:
        """Remove the nodes that left from the Mnesia schema, retrying until Mnesia notices that they have stopped."""
        names = frozenset(node.name for node in staying)

        async def are_all_nodes_forgotten() -> bool:
            views = await self._members.read_views(staying, names)
            listed = [(name, node) for name, view in views.items() for node in sorted(left & view.peers)]
            for observer, node in listed:
                with suppress(UnreachableError, BadRpc):
                    await self._members.call_member(observer, build_forget_node_call(node))
            return not listed

        await poll_until(are_all_nodes_forgotten, _FORGET_TIMEOUT)

    async def _request_node_removal(self, action: Action) -> str | None:
        try:
            if action.observer == action.node:
                return parse_leave_error(await self._members.call_member(action.node, eval_call(_LEAVE, {})))
            answer = await self._members.call_member(str(action.observer), build_forget_node_call(action.node))
            return parse_forget_error(answer)
        except ConnectionLost as error:
            return None if action.observer == action.node else error.reason
        except (UnreachableError, BadRpc) as error:
            return error.reason


def _is_connection_error(answer: Any) -> bool:
    """Return True for ``{error, {no_ping, Member}}``, with which ejabberd refuses a join before it changes anything."""
    return _leading_atoms(answer)[:2] == ["error", "no_ping"]


def parse_join_error(answer: Any) -> str | None:
    """Return the error message for the reply to a join call, or None if the reply reports no error."""
    if answer == _NOT_ALONE:
        return "nothing was done: the node has joined other nodes, holds data, or is still loading its Mnesia tables"
    if answer == _LOCKED:
        return "nothing was done: another run is already adding this node to a cluster"
    if answer == "ok":
        return None
    if _is_connection_error(answer):
        return "nothing was done: the node could not connect to the member. Read the logs of both nodes"
    return (
        f"ejabberd_cluster:join returned {_summarize_reply_without_user_data(answer)}; "
        "check that ejabberd is still running on the node"
    )


def parse_leave_error(answer: Any) -> str:
    """Return the error message for a node that replied to the leave call but did not leave the cluster."""
    if answer == _ALONE:
        return "nothing was done: the node is no longer connected to the other members"
    return f"the call to leave returned {_summarize_reply_without_user_data(answer)}"


def build_forget_node_call(node: str) -> RemoteCall:
    """Build the remote call that makes a member remove a stopped node from the Mnesia schema.

    The call goes to Mnesia, which refuses to remove a running node. ejabberd's own function would stop a running node
    and delete its data.
    """
    return RemoteCall("mnesia", "del_table_copy", [Atom("schema"), Atom(node)])


def parse_forget_error(answer: Any) -> str | None:
    return (
        None
        if answer == ("atomic", "ok")
        else f"mnesia:del_table_copy returned {_summarize_reply_without_user_data(answer)}"
    )


def _summarize_reply_without_user_data(answer: Any) -> str:
    """Summarise a reply for a message, using only its first Erlang atoms, as other values could contain user data."""
    return " ".join(_leading_atoms(answer)) or "an unexpected value"


def _leading_atoms(answer: Any) -> list[str]:
    words = []
    while isinstance(answer, tuple) and answer:
        words.append(answer[0])
        answer = answer[1] if len(answer) > 1 else None
    words.append(answer)
    return [str(word) for word in words[:3] if isinstance(word, Atom) and word.isprintable()]
