# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that the member lists, not the calls' return values, decide whether an ejabberd join or leave worked."""

import asyncio
from collections.abc import Callable, Sequence
from typing import Any, cast

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.beam.members import BeamMembers
from ansible_collections.selfheal.cluster.plugins.module_utils._drivers.ejabberd.changes import NodeJoiner, NodeRemover
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.calls import RemoteCall
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.errors import ConnectionLost
from ansible_collections.selfheal.cluster.plugins.module_utils._erldist.terms import Atom
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import UnreachableError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Node
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import View
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Done, Outcome
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import Action

from tests.harness.simulation import virtual_time

ONE, TWO, THREE, FOUR = "x@1", "x@2", "x@3", "x@4"
OK = Atom("ok")
NODEDOWN = (Atom("badrpc"), Atom("nodedown"))


class FakeMembers:
    """A fake BeamMembers that returns ``before`` until the first call, then each of ``after`` in turn."""

    def __init__(self, before: dict[str, View], answer: Any, *after: dict[str, View]) -> None:
        self._now = before
        self._answer = answer
        self._after = list(after)
        self.calls: list[RemoteCall] = []

    async def call_member(self, name: str, call: RemoteCall, extra: float = 0.0) -> Any:
        self.calls.append(call)
        if isinstance(self._answer, Exception):
            raise self._answer
        return self._answer

    async def try_read_peer_list(self, node: Node) -> View:
        if node.name not in self._read():
            raise UnreachableError("it is starting")
        return self._now[node.name]

    async def read_views(self, nodes: Sequence[Node], desired: frozenset[str]) -> dict[str, View]:
        now = self._read()
        return {node.name: now[node.name] for node in nodes if node.name in now}

    def is_responding(self, name: str) -> bool:
        return name in self._now

    def _read(self) -> dict[str, View]:
        if self.calls and self._after:
            self._now = self._after.pop(0)
        return self._now


def table(*names: str, down: Sequence[str] = ()) -> dict[str, View]:
    """Return the views of a cluster with these members. The members in ``down`` have no view."""
    running = [name for name in names if name not in down]
    return {name: View(name, frozenset(names) - {name}, down=frozenset(down)) for name in running}


def alone(*names: str) -> dict[str, View]:
    return {name: View(name, frozenset()) for name in names}


def run_action(work: Callable[..., Any], lists: FakeMembers, action: Action) -> str | None:
    found: dict[Action, Outcome] = {}
    virtual_time.run(work(lists, [action], [Node(ONE), Node(TWO)], found.__setitem__))
    assert list(found) == [action]
    outcome = found[action]
    return None if isinstance(outcome, Done) else outcome.reason


def join(lists: FakeMembers) -> str | None:
    action = Action("connect", TWO, "missing", ONE)
    return run_action(lambda members, *rest: NodeJoiner(members).connect(*rest), lists, action)


def leave(lists: FakeMembers, observer: str) -> str | None:
    action = Action("prune", THREE, "not_desired", observer)
    return run_action(lambda members, *rest: NodeRemover(members).prune(*rest), lists, action)


def test_join_succeeds_once_both_nodes_list_each_other() -> None:
    """The join returns ok before any member lists the node, and the node is unreachable while it starts."""
    starting = {ONE: View(ONE, frozenset([TWO]))}
    assert join(FakeMembers(alone(ONE, TWO), OK, starting, starting, alone(ONE, TWO), table(ONE, TWO))) is None


def test_join_fails_if_the_call_returns_ok_but_the_nodes_never_list_each_other() -> None:
    assert "do not list each other" in str(join(FakeMembers(alone(ONE, TWO), OK)))


@pytest.mark.parametrize("answer", [OK, NODEDOWN, ConnectionLost("x@3 broke off")])
@pytest.mark.parametrize("observer", [ONE, THREE])
def test_leave_succeeds_once_no_member_lists_the_node_whatever_the_call_returned(answer: Any, observer: str) -> None:
    assert leave(FakeMembers(table(ONE, TWO, THREE), answer, table(ONE, TWO)), observer) is None


@pytest.mark.parametrize(
    ("answer", "expected"),
    [(OK, "a member still lists it"), (NODEDOWN, "leave returned badrpc nodedown; a member still lists it")],
)
def test_leave_fails_while_a_member_lists_the_node_whatever_the_call_returned(answer: Any, expected: str) -> None:
    problem = leave(FakeMembers(table(ONE, TWO, THREE), answer, table(ONE, TWO, THREE, down=[THREE])), THREE)
    assert str(problem).endswith(expected)


def test_no_member_is_removed_while_the_member_lists_disagree() -> None:
    """The cluster was partitioned after the plan was made."""
    partitioned = {**table(ONE, TWO, THREE, down=[TWO, THREE]), **table(ONE, TWO, THREE, down=[ONE, THREE])}
    lists = FakeMembers(partitioned, OK)
    problem = str(leave(lists, ONE))
    assert problem.startswith("nothing was done")
    assert "x@1 and x@2" in problem
    assert not lists.calls


class SlowMembers(FakeMembers):
    """A fake whose calls take ten seconds each."""

    async def call_member(self, name: str, call: RemoteCall, extra: float = 0.0) -> Any:
        await asyncio.sleep(10)
        return await super().call_member(name, call, extra)


def test_interruption_takes_effect_between_two_joins() -> None:
    actions = [Action("connect", joiner, "missing", ONE) for joiner in (TWO, THREE)]
    lists = SlowMembers(alone(ONE, TWO, THREE), OK, {**table(ONE, TWO), **alone(THREE)})
    assert outcomes_when_interrupted(5, NodeJoiner(cast(BeamMembers, lists)).connect, actions) == {actions[0]: Done()}
    assert len(lists.calls) == 1


def test_interruption_takes_effect_between_two_leaves_and_the_first_is_verified() -> None:
    actions = [Action("prune", leaver, "not_desired", leaver) for leaver in (THREE, FOUR)]
    lists = SlowMembers(table(ONE, TWO, THREE, FOUR), OK, table(ONE, TWO, FOUR))
    assert outcomes_when_interrupted(5, NodeRemover(cast(BeamMembers, lists)).prune, actions) == {actions[0]: Done()}
    assert len(lists.calls) == 1


def outcomes_when_interrupted(
    second: float, work: Callable[..., Any], actions: Sequence[Action]
) -> dict[Action, Outcome]:
    """Interrupt a stage at the given second, and return the outcomes that it reported."""
    found: dict[Action, Outcome] = {}

    async def run() -> None:
        task = asyncio.ensure_future(work(actions, [Node(ONE), Node(TWO), Node(THREE)], found.__setitem__))
        asyncio.get_running_loop().call_at(second, task.cancel)
        with pytest.raises(asyncio.CancelledError):
            await task

    virtual_time.run(run())
    return found
