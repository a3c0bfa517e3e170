# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the calls that restore the replicas of a member that lost its disk, and parses their replies. No I/O.

A replica that comes back empty would still vote, and two such replicas could elect a leader without messages. So the
member's quorum queue replicas are removed before it joins, and new ones are added afterwards. RabbitMQ refills stream
replicas by itself. The stream coordinator votes in the same way, and adds new members by itself unless it is told to
within half a minute.
"""

from __future__ import annotations

from typing import Any, Iterable, Optional

from ..._erldist.calls import RemoteCall
from ..._erldist.terms import Atom
from ..common.beam.forms import script
from .cluster_queries import PENDING_REPLICAS, boolean
from .script_parts import CALLS, UNDER_LOCK, UNTIL, atoms, refused

_CHANGES = f"""
    {UNTIL}
    {PENDING_REPLICAS}
    Owe = fun
        ([]) -> rabbit_runtime_parameters:clear_global(selfheal_cluster_copies, <<"selfheal.cluster">>);
        (All) -> rabbit_runtime_parameters:set_global(selfheal_cluster_copies, All, <<"selfheal.cluster">>)
    end,
    Coordinator = fun(On) -> {{rabbit_stream_coordinator, On}} end,
    Coordinators = [Coordinator(On) || On <- Locked, On =/= Node,
                    is_pid(rpc:call(On, erlang, whereis, [rabbit_stream_coordinator], 5000))],
"""
# Khepri would write the cluster's data to the node with the first change, while RabbitMQ runs there without it. So what
# may be refused is asked before, and a node to which it has done so by now is a member and stays one.
# Where just half of the copies are left, none can be taken off without a leader, and the one that comes back elects it.
_REMOVE_REPLICAS = f"""
    {CALLS}
    {_CHANGES}
    Members = case Newer of true -> list_members; false -> all end,
    IsOff = fun([{{Group, _}} | _] = Voters) ->
        Until(fun() ->
            case ra:remove_member(Voters, {{Group, Node}}) of
                {{error, not_member}} -> true;
                Answer -> element(1, Answer) =:= ok
            end
        end)
    end,
    IsLed = fun({{_, _, Queue}}) ->
        {{Own, _}} = amqqueue:get_pid(Queue),
        element(1, ra:members([{{Own, C}} || C <- Copies(Queue), C =/= Node], 1000)) =:= ok
    end,
    TakeOff = fun(Had, Working, Lost) ->
        Given = [[atom_to_binary(Node, utf8), V, N] || {{V, N, Q}} <- Had, OthersHaveIt(Node, Q, Lost)],
        Given =:= [] orelse Owe(lists:usort(Given ++ Owed())),
        Left = fun() ->
            [One || {{V, N, _}} = One <- Working, Queue <- Found(V, N), lists:member(Node, Copies(Queue))]
        end,
        [rabbit_quorum_queue:delete_member(V, N, Node) || {{V, N, _}} <- Left()],
        Coordinators =:= [] orelse IsOff(Coordinators),
        case Until(fun() -> Left() =:= [] end) of true -> ok; false -> {{copies_left, length(Left())}} end
    end,
    Change = fun() ->
        Had = [{{V, N, Q}} || Q <- Quorum(rabbit_amqqueue:list()), lists:member(Node, Copies(Q)),
                              {{resource, V, _, N}} <- [amqqueue:get_name(Q)]],
        Lost = Blanks(),
        Working = [One || {{_, _, Q}} = One <- Had, Name <- [amqqueue:get_name(Q)],
                          Works(Name, Copies(Q), [{{Node, Name}} | Lost])],
        IsReady = Until(fun() -> lists:all(IsLed, Working) end),
        case rpc:call(Node, rabbit_nodes, Members, [], 5000) of
            [Node] when not IsReady -> no_leader;
            [Node] ->
                case Store =:= mnesia orelse IsOff([{{rabbitmq_metadata, node()}}]) of
                    true -> TakeOff(Had, Working, Lost);
                    false -> still_a_member
                end;
            _ -> not_alone
        end
    end,
    {UNDER_LOCK}
"""
_ADD_REPLICAS = f"""
    {_CHANGES}
    Whose = atom_to_binary(Node, utf8),
    IsOnIt = fun(Queue) -> lists:member(Node, Copies(Queue)) end,
    IsStillOwed = fun
        ([Of, V, N], Lost) when Of =:= Whose ->
            case Found(V, N) of
                [] -> false;
                [Queue] ->
                    not OthersHaveIt(Node, Queue, Lost) orelse begin
                        rabbit_quorum_queue:delete_member(V, N, Node),
                        lists:any(IsOnIt, Found(V, N)) orelse rabbit_quorum_queue:add_member(V, N, Node, 5000) =/= ok
                    end
            end;
        (_, _) -> true
    end,
    IsInCharge = fun() ->
        case ra:members(Coordinators) of
            {{ok, All, _}} -> lists:member(Coordinator(Node), All);
            _ -> false
        end
    end,
    Change = fun() ->
        Lost = Blanks(),
        Lacking = [[Whose, V, N] || {{On, {{resource, V, _, N}} = Name}} <- Lost, On =:= Node, Queue <- Found(V, N),
                                    Works(Name, Copies(Queue), Lost)],
        Lacking =:= [] orelse Owe(lists:usort(Lacking ++ Owed())),
        case Owed() of [] -> ok; Some -> Owe([One || One <- Some, IsStillOwed(One, Lost)]) end,
        Grow andalso begin
            rabbit_quorum_queue:grow(Node, <<".*">>, <<".*">>, all),
            [rabbit_stream_queue:add_replica(V, N, Node) || Q <- rabbit_amqqueue:list(),
             amqqueue:get_type(Q) =:= rabbit_stream_queue, {{resource, V, _, N}} <- [amqqueue:get_name(Q)]]
        end,
        Coordinators =:= [] orelse Until(fun() ->
            IsInCharge() orelse begin
                [ra:cast_aux_command(One, maybe_resize_coordinator_cluster) || One <- Coordinators],
                false
            end
        end),
        ok
    end,
    {UNDER_LOCK}
"""
_CLEAR_PENDING = f"""
    {_CHANGES}
    Change = fun() ->
        All = Owed(),
        Others = [One || [Whose | _] = One <- All, Whose =/= atom_to_binary(Node, utf8)],
        Others =:= All orelse Owe(Others),
        ok
    end,
    {UNDER_LOCK}
"""


def remove_replicas_call(node: str, members: Iterable[str], store: str) -> RemoteCall:
    """Build the call in which a member removes the replicas of a node that lost its disk, and records them as pending.

    With Khepri, this also ends the node's membership.

    :param members: see :func:`join_call`.
    :param store: where the cluster keeps its members.
    """
    return script(_REMOVE_REPLICAS, {"Node": Atom(node), "Locked": atoms(members), "Store": Atom(store)})


def remove_replicas_problem(answer: Any) -> Optional[str]:
    """Return why the node must not join yet, or None."""
    if answer == "ok":
        return None
    if isinstance(answer, tuple) and answer[:1] == ("copies_left",):
        return f"{answer[1]} quorum queues do not give up the copy that it lost now"
    if answer == "no_leader":
        return "nothing was done: a quorum queue that had a copy on it has no leader now"
    if answer == "not_alone":
        return "nothing was done: by now it lists other members"
    return refused(answer)


def add_replicas_call(node: str, members: Iterable[str], grow: bool) -> RemoteCall:
    """Build the call in which a member adds replicas on the node.

    :param members: see :func:`join_call`.
    :param grow: add a replica of every quorum queue and stream, not only of those that the node had.
    """
    return script(_ADD_REPLICAS, {"Node": Atom(node), "Grow": boolean(grow), "Locked": atoms(members)})


def clear_pending_replicas_call(node: str, members: Iterable[str]) -> RemoteCall:
    """Build the call in which a member discards the pending replicas of a forgotten node.

    :param members: see :func:`join_call`.
    """
    return script(_CLEAR_PENDING, {"Node": Atom(node), "Locked": atoms(members)})
