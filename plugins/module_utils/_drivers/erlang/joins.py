# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Opens all links of a lone node at the same time.

After a single link, ``global`` adds the others up to half a second later. Applications act on each link as it appears:
Horde learns all members over the first link, and then drops those that are not linked yet, with their names. A few
milliseconds between two links are enough for that, so Horde's listener on the node also waits for the last link.
"""

import asyncio
from collections.abc import Collection, Mapping, Sequence, Set
from itertools import chain, filterfalse, product

from ..._erldist.terms import Atom
from ..._model.findings import Code
from ..._model.observation import View
from ..._model.plan import Action
from ..._model.reasons import Reason
from ..beam.probe import QUICK_TIMEOUT, Attempt, Pair, evaluate_for_pairs, probe_directions
from .members import ErlangMembers

_DIAL_TIMEOUT = 2.0
"""Seconds to wait for the links. A slower attempt continues on the node while the next node joins."""
_UNSEEN_TURN = 0.1
"""Seconds until the next node's turn if all nodes are booting. No member can then relay the result of the dials."""
_DIAL = """
Deadline = erlang:monotonic_time(millisecond) + Milliseconds,
Dials = [spawn_monitor(fun() -> exit(net_kernel:connect_node(Peer)) end) || Peer <- Targets],
[receive {'DOWN', Monitor, _, _, Result} -> Result
 after max(0, Deadline - erlang:monotonic_time(millisecond)) -> waiting
 end || {_, Monitor} <- Dials]
"""
_LONGEST_SUSPENSION = 5.0
"""Seconds after which Horde's listeners continue although a link is missing. That covers both rounds of dials."""
_HORDE = {"Listener": Atom("Elixir.Horde.NodeListener")}
_HAS_LISTENER = "[erlang:module_loaded(Listener) || _ <- Targets]"
_SUSPEND_HORDE = """
IsListener = fun(Pid) -> is_pid(Pid) andalso proc_lib:translate_initial_call(Pid) =:= {Listener, init, 1} end,
IsSuspended = fun(Pid) ->
    case catch sys:get_status(Pid, 250) of {status, _, _, [_, suspended | _]} -> true; _ -> false end
end,
SuspendOthers = fun(Held) ->
    Listeners = [Pid || Name <- registered(), Pid <- [whereis(Name)] -- Held, IsListener(Pid), not IsSuspended(Pid)],
    [catch sys:suspend(Pid, 250) || Pid <- Listeners],
    Listeners ++ Held
end,
IsRunning = fun(Missing) ->
    Replies = erpc:multicall([Peer || Peer <- nodes(), lists:member(Peer, Targets)], erlang, nodes, [], 250),
    Lists = [Peers || {ok, Peers} <- Replies],
    Lists =:= [] orelse Missing -- lists:append(Lists) =/= Missing
end,
Wait = fun Wait() ->
    Missing = (Targets ++ Stopping) -- nodes(),
    Missing =/= [] andalso receive _ -> Wait() after 100 -> IsRunning(Missing) andalso Wait() end
end,
Suspend = fun(Caller) ->
    erlang:send_after(Milliseconds, self(), timeout),
    First = SuspendOthers([]),
    Caller ! {self(), suspended},
    {Waiter, Monitor} = spawn_monitor(fun() -> net_kernel:monitor_nodes(true), Wait() end),
    Hold = fun Hold(Held) ->
        receive {'DOWN', Monitor, _, _, _} -> Held; timeout -> exit(Waiter, kill), Held
        after 25 -> Hold(SuspendOthers(Held))
        end
    end,
    [catch sys:resume(Pid, 0) || Pid <- Hold(First)]
end,
Suspender = spawn(erlang, apply, [Suspend, [self()]]),
[receive {Suspender, suspended} -> suspended after Milliseconds -> late end]
"""
"""Erlang code that suspends Horde's listeners until the links stand. A node resumes them even if the run is killed.

That includes the listeners that start meanwhile.

The node does not wait for a member that its new peers have lost. A call to a frozen peer can block beyond its timeout,
so a process of its own makes those calls.
"""
_ALLOWS = "{ok, Allowed} = net_kernel:allowed(), [Allowed =:= [] orelse lists:member(Peer, Allowed) || Peer <- Targets]"


async def find_first_member(members: ErlangMembers, connects: Sequence[Action]) -> str | None:
    """Return the node that the others join in turn if no node has a link yet. Without Horde, ``global`` is faster."""
    if not connects or any(view.peers for view in members.views.values()):
        return None
    pair = str(connects[0].observer), connects[0].node
    return pair[0] if (await _evaluate(members, _HAS_LISTENER, 0, [pair], _HORDE)).get(pair) == "true" else None


def find_links_of_joins(
    connects: Sequence[Action],
    views: Mapping[str, View],
    is_transitive: bool,
    left_out: Set[str],
    first_member: str | None = None,
) -> list[Pair]:
    """Return the links with which these connects bring lone nodes into a mesh. Each pair begins with a lone node.

    :param is_transitive: whether the members would link a node to their peers, and to the other nodes that join.
    :param left_out: the members that are silent, or were just removed.
    """
    excluded = {name for name, view in views.items() if view.hidden or view.stopping}
    excluded.update(action.node for action in connects if action.rejoin)
    lone = {name for name, view in views.items() if not view.peers and name != first_member} - excluded
    meshed = views.keys() - lone - excluded
    ends = [(action.node, str(action.observer)) for action in connects]
    links = {(node, peer) for pair in ends for node, peer in (pair, pair[::-1]) if node in lone and peer in views}
    members = {peer for _node, peer in links} & meshed
    if not members:
        return []
    if is_transitive:
        members |= frozenset().union(*(views[name].peers for name in members)).difference(excluded, lone, left_out)
        joining = {node for node, _peer in links}
        links = set(product(joining, members | joining))
    # The nodes join in the order of their names, so each dials those before it.
    return sorted((node, peer) for node, peer in links if peer in members or (peer in lone and node > peer))


def select_finished(connects: Sequence[Action], linked: Set[Pair], views: Mapping[str, View]) -> set[Action]:
    """Return the connects that these links have made. Any member can stand in for the one that links two islands."""
    joined = {node for node, peer in linked if peer not in views or views[peer].peers}
    return {
        action
        for action in connects
        if not linked.isdisjoint([(action.node, action.observer), (action.observer, action.node)])
        or (action.reason == Reason.ISLAND and action.node in joined)
    }


async def open_links(members: ErlangMembers, links: Collection[Pair]) -> set[Pair]:
    """Let the lone nodes join in turn, each with all its links at once. Return the pairs that were linked.

    A node that may be rejected is left out. With a single link, its join can fail without costing any other link.
    """
    responding = set(filter(members.is_responding, chain(*links)))
    (attempts, rejected), listeners = await asyncio.gather(
        _test_links(members, links), _evaluate(members, _HAS_LISTENER, 0, links, _HORDE)
    )
    new = {node for node, _peer in links}
    left_out = new.intersection(chain(*rejected)).union(filterfalse(members.is_responding, responding))
    # An attempt that gets no reply would block the opposite direction for 7 s, and then count as a lost link.
    turned = {pair for pair, attempt in attempts.items() if attempt.failure}
    linked: set[Pair] = set()
    horde = {**_HORDE, "Stopping": list(map(Atom, _find_stopping_members(members)))}

    async def join(node: str, own: Sequence[Pair]) -> None:
        with_horde = [pair for pair in own if listeners.get(pair) == "true"]
        await _evaluate(members, _SUSPEND_HORDE, _LONGEST_SUSPENSION, with_horde, horde)
        results = await _dial(members, [pair[::-1] if pair in turned else pair for pair in own])
        # A busy node can fail the quick test of the only direction that works.
        slow = [pair for pair in own if results.get(pair[::-1]) == "waiting" and attempts[pair].is_timeout]
        results.update(await _dial(members, [*slow, *(pair[::-1] for pair in own if results.get(pair) == "false")]))
        linked.update(pair for pair in own if "true" in (results.get(pair), results.get(pair[::-1])))
        if linked.isdisjoint(own):
            left_out.add(node)

    joining: list[asyncio.Future[None]] = []
    try:
        for node in sorted(new - left_out):
            own = [pair for pair in links if pair[0] == node and pair[1] not in left_out]
            joining.append(asyncio.ensure_future(join(node, own)))
            if all(map(members.is_booting, chain(*own))):
                await asyncio.wait(joining[-1:], timeout=_UNSEEN_TURN)
            else:
                await joining[-1]
        await asyncio.gather(*joining)
    finally:
        for task in joining:
            task.cancel()
    return linked


def _find_stopping_members(members: ErlangMembers) -> list[str]:
    """Return the stopping members that ``global`` will link to a new node. They may still run Horde's processes.

    The new node does not dial them, because a failed attempt counts as a lost link.
    """
    if not members.links_spread or members.pings.silent:
        return []
    return [name for name, view in members.views.items() if view.stopping and view.peers]


async def _dial(members: ErlangMembers, pairs: Sequence[Pair]) -> dict[Pair, object]:
    possible = [pair for pair in pairs if members.is_responding(pair[0])]
    members.keep_away_from(peer for _node, peer in possible)
    return await evaluate_for_pairs(members, _DIAL, {}, _DIAL_TIMEOUT, possible, members.call_to_link)


async def _evaluate(
    members: ErlangMembers, script: str, timeout: float, pairs: Collection[Pair], bindings: Mapping[str, object]
) -> dict[Pair, object]:
    """Run a script on the first node of each pair, unless that node does not respond."""
    possible = [pair for pair in pairs if members.is_responding(pair[0])]
    return await evaluate_for_pairs(members, script, bindings, timeout, possible)


async def _test_links(members: ErlangMembers, links: Collection[Pair]) -> tuple[Mapping[Pair, Attempt], set[Pair]]:
    """Return the tests of the paths, and the pairs in which a name or a certificate may be rejected."""
    directions = [one for pair in links for one in (pair, pair[::-1]) if members.is_responding(one[0])]
    probe = (
        probe_directions(members, directions, members.timeout, with_handshake=True)
        if members.uses_tls
        else probe_directions(members, set(links) - members.working_paths, min(members.timeout, QUICK_TIMEOUT))
    )
    attempts, allowed = await asyncio.gather(probe, evaluate_for_pairs(members, _ALLOWS, {}, 0, directions))
    rejected = {pair for pair, one in attempts.items() if one.code in (Code.TLS_FAILED, Code.WRONG_IDENTITY)}
    return attempts, rejected.union(pair for pair, answer in allowed.items() if answer != "true")
