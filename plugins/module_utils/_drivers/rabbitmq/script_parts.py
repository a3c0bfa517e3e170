# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Erlang fragments and reply parsers that all membership changes share. No I/O."""

from __future__ import annotations

from typing import Any, Iterable

from ..._erldist.terms import Atom

CALLS = """
    Newer = erlang:function_exported(rabbit_db_cluster, join, 2),
    {Module, Forgets} = case Newer of
        true -> {rabbit_db_cluster, forget_member};
        false -> {rabbit_mnesia, forget_cluster_node}
    end,
"""
"""Selects the functions that this release has."""
DISCONNECT_CLIENTS = """
    Ask = fun(Where, In, What, With) -> rpc:call(Where, In, What, With, Wait) end,
    Listeners = fun(Where) -> case Ask(Where, ranch, info, []) of #{} = Known -> maps:keys(Known); _ -> [] end end,
    ListOf = fun(Where, In, What, With) -> case Ask(Where, In, What, With) of [_ | _] = Some -> Some; _ -> [] end end,
    OwnClients = [rabbitmq_shovel, rabbitmq_federation, rabbitmq_exchange_federation, rabbitmq_queue_federation,
                  rabbitmq_tracing],
    ShutOut = fun(Where) ->
        Drain = fun() -> Ask(Where, rabbit_maintenance, drain, []) end,
        Drained = Drain(),
        Running = ListOf(Where, application, which_applications, []),
        Halted = [App || {App, _, _} <- Running, lists:member(App, OwnClients)],
        put(stopped, Halted),
        Halted =:= [] orelse Ask(Where, rabbit, stop_apps, [Halted]),
        [Ask(Where, ranch, suspend_listener, [One]) || One <- Listeners(Where)],
        (fun Again(Tries) ->
            Clients = [Pid || One <- Listeners(Where), Pid <- ListOf(Where, ranch, procs, [One, connections])]
                ++ ListOf(Where, rabbit_direct, list_local, []),
            [exit(Pid, kill) || Pid <- Clients],
            case {Clients, Ask(Where, rabbit_channel, list_local, [])} of
                {[], []} -> Drained =:= ok orelse Drain(), ok;
                {_, {badrpc, _} = Gone} -> Gone;
                {_, Channels} when Tries =:= 0 -> {clients, length(Clients ++ Channels)};
                _ -> timer:sleep(50), Again(Tries - 1)
            end
        end)(200)
    end,
    LetIn = fun(Where) ->
        Ask(Where, rabbit_maintenance, revive, []),
        [Ask(Where, ranch, resume_listener, [One]) || One <- Listeners(Where)],
        [Ask(Where, rabbit, start_apps, [Apps]) || [_ | _] = Apps <- [get(stopped)]]
    end,
"""
"""Disconnects all clients of a node, which would otherwise lose confirmed messages when the node gives up its data.

On 3.10.8 RabbitMQ's own drain aborts if a client is just connecting, and leaves the other clients connected; 4.3.6
disconnects all. Shovels and federation links are clients inside the node. No drain disconnects them, and they reconnect
by themselves.
"""
UNDER_LOCK = "global:trans({selfheal_cluster_change, self()}, Change, lists:usort([node() | Locked]), 0)"
"""Runs ``Change`` unless another change is running on this node or a node of ``Locked``. A script keeps running
after the run that sent it is killed."""


UNTIL = """
    Until = fun(IsSo) ->
        Ends = erlang:monotonic_time(second) + 10,
        (fun Again() ->
            IsSo() orelse erlang:monotonic_time(second) < Ends andalso begin timer:sleep(200), Again() end
        end)()
    end,
"""
"""Waits up to ten seconds, for replicas of a stream to catch up or for queues and streams to drop a replica."""


def refused(answer: Any) -> str:
    if answer == "aborted":
        return "nothing was done: another run is changing this cluster"
    if isinstance(answer, tuple) and answer[:1] == ("clients",):
        return f"nothing was done: {answer[1]} of its clients could not be disconnected"
    return f"RabbitMQ refuses it: {atoms_in(answer)}"


def is_undecided(answer: Any) -> bool:
    """Return True if the change may still happen although the call has returned."""
    return "timeout" in atoms_in(answer)


def atoms(names: Iterable[str]) -> list[Atom]:
    return [Atom(name) for name in sorted(names)]


def atoms_in(answer: Any) -> str:
    """Return the atoms of an answer for a message. Anything else could be user data."""
    found: list[str] = []
    rest: list[Any] = [answer]
    while rest and len(found) < 6:
        one = rest.pop(0)
        if isinstance(one, tuple):
            rest = [*one, *rest]
        elif isinstance(one, str) and one.isprintable():
            found.append(str(one))
    return " ".join(found) or "something else than ok"
