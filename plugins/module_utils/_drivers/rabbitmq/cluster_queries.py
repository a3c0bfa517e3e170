# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds and parses the queries about other members: whether a node is down, what would be lost with it, and which
members lack replicas. No I/O."""

from __future__ import annotations

from typing import Any, Optional

from ..._erldist.calls import RemoteCall
from ..._erldist.terms import Atom, charlist, names_in
from ..._model.errors import UnreachableError
from ..common.beam.forms import script
from .replies import ReplicaStatus, text_in

GONE = "gone"
# erl_epmd:port_please says the same of an epmd that has no such node and of one that does not answer (OTP 25 to 29).
_IS_GONE = """
    Family = case inet:getaddr(Host, inet) of {ok, _} -> inet; _ -> inet6 end,
    Open = fun(Port) -> gen_tcp:connect(Host, Port, [Family, binary, {active, false}], Wait) end,
    Read = fun Read(Socket, Before) ->
        case gen_tcp:recv(Socket, 0, Wait) of
            {ok, More} -> Read(Socket, <<Before/binary, More/binary>>);
            {error, closed} -> Before;
            {error, _} -> <<>>
        end
    end,
    case Ports of
        [Own] ->
            case Open(Own) of {error, econnrefused} -> gone; {ok, _} -> runs; _ -> silent end;
        [] ->
            case Open(Epmd) of
                {ok, Mapper} ->
                    ok = gen_tcp:send(Mapper, <<0, 1, $n>>),
                    case Read(Mapper, <<>>) of
                        <<_:32, Names/binary>> ->
                            case binary:match(<<10, Names/binary>>, <<10, "name ", Base/binary, " at port ">>) of
                                nomatch -> gone;
                                _ -> runs
                            end;
                        _ -> silent
                    end;
                _ -> silent
            end
    end
"""
REPLICAS = """
    Copies = fun(Queue) ->
        case amqqueue:get_type_state(Queue) of
            #{nodes := Nodes} when is_map(Nodes) -> maps:keys(Nodes);
            #{nodes := Nodes} -> Nodes;
            _ -> [amqqueue:qnode(Queue) | try [node(P) || P <- amqqueue:get_sync_slave_pids(Queue)] catch _:_ -> [] end]
        end
    end,
    Votes = fun(Queue) -> lists:member(amqqueue:get_type(Queue), [rabbit_quorum_queue, rabbit_stream_queue]) end,
"""
"""A quorum queue or a stream needs a majority of its replicas, and still counts replicas on nodes that are down."""
_QUORUM = """
    Quorum = fun(Queues) -> [Q || Q <- Queues, amqqueue:get_type(Q) =:= rabbit_quorum_queue] end,
    Blank = fun() ->
        Running = [node() | nodes()],
        Answers = erpc:multicall(Running, ra_directory, list_registered, [quorum_queues], 1000),
        Known = maps:from_list([{C, maps:from_list(All)} || {C, {ok, All}} <- lists:zip(Running, Answers)]),
        [{C, amqqueue:get_name(Q)} || Q <- Quorum(rabbit_amqqueue:list()), {Own, _} <- [amqqueue:get_pid(Q)],
                                      C <- Copies(Q), {ok, Has} <- [maps:find(C, Known)], not is_map_key(Own, Has)]
    end,
    Blanks = fun() ->
        case Blank() of
            [] -> [];
            Before -> timer:sleep(2000), Now = Blank(), [One || One <- Before, lists:member(One, Now)]
        end
    end,
    Good = fun(Name, All, Without) ->
        length([C || C <- All, lists:member(C, [node() | nodes()]), not lists:member({C, Name}, Without)])
    end,
    Works = fun(Name, All, Without) -> 2 * Good(Name, All, Without) > length(All) end,
"""
"""``Blanks`` returns the quorum queue replicas that are listed on a member which lost its disk and does not have them.

With Khepri such a node can rejoin by itself and looks like any other member. A newly declared queue is listed shortly
before its replicas exist. ``Works`` checks that a queue has a majority of its replicas, not counting the given ones.
"""
_PENDING = """
    Owed = fun() ->
        case rabbit_runtime_parameters:value_global(selfheal_cluster_copies) of not_found -> []; All -> All end
    end,
    Found = fun(V, N) ->
        case rabbit_amqqueue:lookup({resource, V, queue, N}) of {ok, Queue} -> Quorum([Queue]); _ -> [] end
    end,
    OthersHaveIt = fun(Node, Queue, Without) ->
        {Name, All} = {amqqueue:get_name(Queue), Copies(Queue)},
        2 * Good(Name, All, [{Node, Name} | Without]) >= length(All)
    end,
"""
"""The quorum queue replicas that members lost with their disks and must get again. The cluster stores them as a
global parameter, so that the next run continues the work of a killed run."""
PENDING_REPLICAS = f"{REPLICAS}{_QUORUM}{_PENDING}"
"""All functions that determine which replicas exist, which work and which are pending."""
LOST = f"""
    {REPLICAS}
    Alive = fun() -> [node() | nodes()] -- Emptied end,
    Elects = case lists:member(Node, Emptied) of true -> 1; false -> 0 end,
    IsLost = fun(Queue) ->
        All = Copies(Queue),
        Running = [C || C <- All, lists:member(C, Alive())],
        lists:member(Node, All) andalso amqqueue:get_exclusive_owner(Queue) =:= none
            andalso (Running -- [Node] =:= [] orelse Votes(Queue) andalso 2 * length(Running) + Elects =< length(All))
    end,
    Kind = fun(Queue) -> case amqqueue:get_type(Queue) of rabbit_stream_queue -> <<"stream">>; _ -> <<"queue">> end end,
    Named = fun(Queue) ->
        {{resource, Host, _, Own}} = amqqueue:get_name(Queue),
        {{Kind(Queue), Host, Own}}
    end,
    Lost = fun() ->
        Down = case erlang:function_exported(rabbit_amqqueue, list_down, 1) of
            true -> lists:append([rabbit_amqqueue:list_down(V) || V <- rabbit_vhost:list_names()]);
            false -> []
        end,
        lists:usort([Named(Q) || Q <- rabbit_amqqueue:list() ++ Down, IsLost(Q)])
    end,
"""
"""Determines what would be lost with ``Node``, in the form that :func:`at_risk_in` parses. Half of the replicas hold
all messages between them, and a node of ``Emptied`` comes back, so they can elect a leader."""
_REPLICA_STATUS = f"""
    {PENDING_REPLICAS}
    Lost = Blanks(),
    Shared = [{{amqqueue:get_name(Q), Copies(Q)}} || Q <- rabbit_amqqueue:list(), Votes(Q)],
    {{Working, Stuck}} = lists:partition(fun({{Name, All}}) -> Works(Name, All, Lost) end, Shared),
    Lacks = fun(Node) ->
        lists:any(fun({{Name, All}}) ->
            lists:member({{Node, Name}}, Lost) orelse Grow andalso not lists:member(Node, All)
        end, Working)
    end,
    IsOwed = fun(Node) ->
        lists:any(fun([Whose, V, N]) ->
            Whose =:= atom_to_binary(Node, utf8)
                andalso lists:any(fun(Q) -> OthersHaveIt(Node, Q, Lost) end, Found(V, N))
        end, Owed())
    end,
    {{[Node || Node <- Asked, Lacks(Node) orelse IsOwed(Node)],
      length(Stuck), [{{V, N}} || {{{{resource, V, _, N}}, _}} <- lists:sublist(lists:sort(Stuck), 3)]}}
"""


def boolean(value: bool) -> Atom:
    return Atom("true" if value else "false")


def is_gone_call(node: str, port: Optional[int], epmd_port: int, seconds: float) -> RemoteCall:
    """Build the call in which a member probes the host of a node to find out whether the node still runs.

    :param port: the port on which all nodes listen, None if epmd knows it.
    :param seconds: for each answer of the host.
    """
    base, _at, host = node.partition("@")
    values = {
        "Host": charlist(host),
        "Base": base.encode(),
        "Ports": [port] if port else [],
        "Epmd": epmd_port,
        "Wait": int(seconds * 1000),
    }
    return script(_IS_GONE, values)


def at_risk_call(node: str, emptied: frozenset[str] = frozenset()) -> RemoteCall:
    """Build the query for the queues and streams that would lose their last replica or their quorum with a node.

    :param emptied: the nodes that have already lost their replicas and will rejoin.
    """
    return script(f"{LOST} Lost()", {"Node": Atom(node), "Emptied": [Atom(one) for one in sorted(emptied)]})


def at_risk_in(answer: Any) -> tuple[str, ...]:
    """Parse the reply to :func:`at_risk_call` into names such as ``queue:shop/orders``.

    :raises UnreachableError: the answer has an unexpected shape.
    """
    if not isinstance(answer, list) or not all(isinstance(one, tuple) and len(one) == 3 for one in answer):
        raise UnreachableError("its list of what nobody else has is malformed")
    return tuple(f"{text_in(kind)}:{text_in(host)}/{text_in(name)}" for kind, host, name in answer)


def replica_status_call(nodes: frozenset[str], grow: bool) -> RemoteCall:
    """Build the query for the nodes that need replicas, and for the quorum queues and streams without a quorum.

    :param grow: the nodes need a replica of every queue and stream, not only of those that they had.
    """
    return script(_REPLICA_STATUS, {"Asked": [Atom(node) for node in sorted(nodes)], "Grow": boolean(grow)})


def replica_status_in(answer: Any) -> ReplicaStatus:
    """Parse the reply to :func:`replica_status_call`.

    :raises UnreachableError: the answer has an unexpected shape.
    """
    if not isinstance(answer, tuple) or len(answer) != 3 or not isinstance(answer[1], int):
        raise UnreachableError("what it says of its quorum queues is malformed")
    lacking, stuck, named = answer
    if not isinstance(named, list) or not all(isinstance(one, tuple) and len(one) == 2 for one in named):
        raise UnreachableError("its list of quorum queues is malformed")
    names = tuple(f"{text_in(host)}/{text_in(name)}" for host, name in named)
    return ReplicaStatus(names_in(lacking, "its list of members without copies"), stuck, names)
