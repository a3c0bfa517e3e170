# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes ejabberd nodes join and leave. The members' lists decide whether a change worked, not the return values.

A node that joins deletes its own database and copies the cluster's.
"""

from __future__ import annotations

from contextlib import suppress
from functools import partial
from typing import Any, Mapping, Optional, Sequence

from ..._erldist.calls import RemoteCall
from ..._erldist.errors import BadRpc, CallTimeout, ConnectionLost
from ..._erldist.terms import Atom
from ..._model.errors import UnreachableError
from ..._model.nodes import Node
from ..._model.observation import Observation, View
from ..._model.plan import Action
from ..base import Problems, Report, report_problems
from ..common.atomic import atomic, finished
from ..common.beam.forms import (
    EMPTY,
    atom,
    block,
    call,
    evaluation,
    fun,
    if_true,
    integer,
    list_of,
    operation,
    tuple_of,
    variable,
)
from ..common.beam.members import BeamMembers, watch_removal
from ..common.polling import until
from .view import IS_LOADED, KNOWN, RUNNING, TABLES_WITH_RECORDS

_JOIN = 120.0
"""Seconds for a node to copy the whole database; an empty one took 1.2."""
_JOINED = 10.0
"""Seconds within which both nodes have to list each other. They count from when both return a view again, which a
node does once its tables are loaded."""
_STILL_LISTED = "a member still lists it"
_OFF = 10.0
"""Seconds in which Mnesia notices that a node has halted, and forgets it."""
_NOT_ALONE = "not_alone"
_ALONE = "alone"
_LOCKED = "aborted"
_ITSELF = list_of(call("erlang", "node"))
_IS_BLANK = operation("=:=", tuple_of(KNOWN, TABLES_WITH_RECORDS), tuple_of(_ITSELF, EMPTY))
_JOIN_IF_BLANK = if_true(
    operation("andalso", IS_LOADED, _IS_BLANK),
    call("ejabberd_cluster", "join", variable("Member")),
    atom(_NOT_ALONE),
)
_LOCK = tuple_of(atom("selfheal_cluster_join"), call("erlang", "self"))
_JOIN_ALONE = call("global", "trans", _LOCK, fun(_JOIN_IF_BLANK), _ITSELF, integer(0))
"""A node checks its own state and joins, in one step. It takes a lock without waiting for it: two concurrent runs must
not both delete the node's database."""

# The node deletes its database and halts, so it cannot respond. ejabberd_cluster:leave of 26.07 deletes the database
# while Mnesia runs, which refuses it, so that the node would be a member again as soon as it is started.
_LEAVE = if_true(
    operation("=/=", RUNNING, _ITSELF),
    block(
        call("application", "stop", atom("mnesia")),
        call("mnesia", "delete_schema", _ITSELF),
        call("erlang", "halt", integer(0)),
    ),
    atom(_ALONE),
)


class Joiner:
    def __init__(self, members: BeamMembers) -> None:
        self._members = members

    async def connect(self, actions: Sequence[Action], desired: Sequence[Node], report: Report) -> None:
        """Join the nodes one by one. An interruption takes effect between two joins.

        Each join is a series of transactions over all members, and the next node has to copy from a complete cluster.
        """
        nodes = {node.name: node for node in desired}
        for number, action in enumerate(actions):
            has_ended = await atomic(partial(self._try, action, nodes, report))
            if not has_ended:
                not_tried = f"it was not tried, since {action.node} is still joining"
                report_problems(dict.fromkeys(actions[number + 1 :], not_tried), report)
                return

    async def _try(self, action: Action, nodes: Mapping[str, Node], report: Report) -> bool:
        """Join one node and report the outcome. Return False if the node may still be joining."""
        problem: Optional[str]
        has_ended = True
        try:
            problem = await self._join(nodes[action.node], nodes[str(action.observer)])
        except CallTimeout as error:
            has_ended, problem = False, error.reason
        except (UnreachableError, BadRpc) as error:
            problem = error.reason
        report_problems({action: problem}, report)
        return has_ended

    async def _join(self, node: Node, member: Node) -> Optional[str]:
        await self._members.view(member)  # Joining a member that does not run returns ok and does nothing.
        answer = await self._members.call(node.name, evaluation(_JOIN_ALONE, {"Member": Atom(member.name)}), _JOIN)
        problem = join_problem(answer)
        if problem:
            return problem
        await until(partial(self._both_answer, node, member), _JOIN)
        if await until(partial(self._list_each_other, node, member), _JOINED):
            return None
        return (
            f"it reported that it has joined, and {_JOINED:g} s later {member.name} and it do not both list the other"
        )

    async def _both_answer(self, one: Node, other: Node) -> bool:
        return bool(await self._views(one, other))

    async def _list_each_other(self, one: Node, other: Node) -> bool:
        views = await self._views(one, other)
        return bool(views) and other.name in views[0].linked and one.name in views[1].linked

    async def _views(self, *nodes: Node) -> Sequence[View]:
        """Return the views of all nodes, or none if any node returns no view."""
        try:
            return [await self._members.view(node) for node in nodes]
        except UnreachableError:
            return []


class Leaver:
    def __init__(self, members: BeamMembers) -> None:
        self._members = members

    async def prune(self, actions: Sequence[Action], desired: Sequence[Node], report: Report) -> None:
        """Make running nodes leave by a call on themselves, and have a member remove the nodes that are down.

        A node that leaves halts before it responds, so the members' lists decide, read before and after. An
        interruption takes effect between two nodes.
        """
        staying = [node for node in desired if self._members.answers(node.name)]
        now = Observation(await self._members.views(staying, frozenset(node.name for node in staying)))
        if now.disagreement:
            report_problems(dict.fromkeys(actions, f"nothing was done: by now {now.disagreement}"), report)
            return
        reasons: dict[Action, Optional[str]] = {}

        async def call(action: Action) -> None:
            reasons[action] = await self._call_leave_or_forget(action)

        async def call_each() -> None:
            for action in actions:
                await atomic(partial(call, action))

        async def verify() -> None:
            report_problems(await self._problems(reasons, staying), report)

        await finished(call_each, verify)

    async def _problems(self, reasons: Mapping[Action, Optional[str]], staying: Sequence[Node]) -> Problems:
        """Verify the removals on the remaining members.

        :param reasons: for each call that was made, why it failed, or None.
        """
        if not reasons:
            return {}
        left = frozenset(action.node for action, reason in reasons.items() if reason is None)
        await self._forget_departed(left, staying)
        removal = await watch_removal(self._members, frozenset(action.node for action in reasons), staying)
        still_there = removal.problem(_STILL_LISTED)
        return {
            action: "; ".join(filter(None, (reason, still_there))) if action.node in removal.listed else None
            for action, reason in reasons.items()
        }

    async def _forget_departed(self, left: frozenset[str], staying: Sequence[Node]) -> None:
        """Make the members forget the nodes that left. Mnesia refuses until it has noticed that they halted."""
        names = frozenset(node.name for node in staying)

        async def all_are_off() -> bool:
            views = await self._members.views(staying, names)
            listed = [(name, node) for name, view in views.items() for node in sorted(left & view.peers)]
            for observer, node in listed:
                with suppress(UnreachableError, BadRpc):
                    await self._members.call(observer, forget_call(node))
            return not listed

        await until(all_are_off, _OFF)

    async def _call_leave_or_forget(self, action: Action) -> Optional[str]:
        try:
            if action.observer == action.node:
                return leave_problem(await self._members.call(action.node, evaluation(_LEAVE, {})))
            answer = await self._members.call(str(action.observer), forget_call(action.node))
            return forget_problem(answer)
        except ConnectionLost as error:
            return None if action.observer == action.node else error.reason
        except (UnreachableError, BadRpc) as error:
            return error.reason


def join_problem(answer: Any) -> Optional[str]:
    """Return why the node did not join, or None."""
    if answer == _NOT_ALONE:
        return "nothing was done: by now it lists other members, has data or is loading it"
    if answer == _LOCKED:
        return "nothing was done: another run is joining it"
    if answer == "ok":
        return None
    return f"ejabberd_cluster:join gave {_kind_of(answer)}; ejabberd may be stopped there now"


def leave_problem(answer: Any) -> str:
    """Return why a node that responded did not leave."""
    if answer == _ALONE:
        return "nothing was done: by now it runs without the others"
    return f"the call to leave gave {_kind_of(answer)}"


def forget_call(node: str) -> RemoteCall:
    """Build the call in which any member removes a node that is down.

    Mnesia refuses this for a running node, whereas ejabberd's own function would stop that node and delete its data.
    """
    return RemoteCall("mnesia", "del_table_copy", [Atom("schema"), Atom(node)])


def forget_problem(answer: Any) -> Optional[str]:
    return None if answer == ("atomic", "ok") else f"mnesia:del_table_copy gave {_kind_of(answer)}"


def _kind_of(answer: Any) -> str:
    """Return the leading atoms of an answer for a message. Anything else could be user data."""
    words = []
    while isinstance(answer, tuple) and answer:
        words.append(answer[0])
        answer = answer[1] if len(answer) > 1 else None
    words.append(answer)
    found = [str(word) for word in words[:3] if isinstance(word, Atom) and word.isprintable()]
    return " ".join(found) or "something else than ok"
