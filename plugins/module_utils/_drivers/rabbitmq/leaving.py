# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The call by which a node is forgotten, and what its answer says (pure).

It is one script, which a member carries out to its end also if the run that sent it is killed.
"""

from __future__ import annotations

from typing import Any, Iterable, Optional, Sequence

from ..._erldist.calls import RemoteCall
from ..._erldist.terms import Atom
from ..common.beam.forms import script
from .cluster_queries import LOST, at_risk_in, boolean
from .script_parts import CALLS, DISCONNECT_CLIENTS, UNDER_LOCK, UNTIL, atoms, atoms_in, refused

# On 3.10 a stream cannot give up the copy of a node that is dead. A new copy of a stream is listed long before it has
# all data, and a stream's list changes some time after its copies. A reset tells the others that the node leaves,
# deletes its data, and disconnects it, also from who asked for it.
_FORGET = f"""
    {CALLS}
    {DISCONNECT_CLIENTS}
    {UNTIL}
    {LOST}
    IsStream = fun(Queue) -> amqqueue:get_type(Queue) =:= rabbit_stream_queue end,
    IsAccepted = fun({{Type, Host, Own}}) ->
        lists:member(<<Type/binary, ":", Host/binary, "/", Own/binary>>, Accepted)
    end,
    IsOnIt = fun(Queue) ->
        Votes(Queue) andalso lists:member(Node, Copies(Queue)) andalso not IsAccepted(Named(Queue))
    end,
    Copied = fun() -> [Q || Q <- rabbit_amqqueue:list(), IsOnIt(Q)] end,
    Offsets = fun(Queue) ->
        try osiris_writer:query_replication_state(amqqueue:get_pid(Queue)) catch _:_ -> #{{}} end
    end,
    OthersHaveAll = fun(Queue) ->
        Others = Copies(Queue) -- [Node],
        case [Offset || {{Offset, _}} <- maps:values(Offsets(Queue))] of
            [] -> false;
            Known ->
                Newest = lists:max(Known),
                Until(fun() ->
                    At = Offsets(Queue),
                    Equal = [C || C <- Others, element(1, maps:get(C, At, {{-1, 0}})) >= Newest],
                    2 * length(Equal) > length(Others)
                end)
        end
    end,
    GivesUp = erlang:function_exported(rabbit_stream_queue, delete_all_replicas, 1),
    Left = fun() -> [Q || Q <- Copied(), GivesUp orelse Runs orelse not IsStream(Q)] end,
    TakeOff = fun() ->
        rabbit_quorum_queue:shrink_all(Node),
        case GivesUp of
            true -> rabbit_stream_queue:delete_all_replicas(Node);
            false -> [try rabbit_stream_queue:delete_replica(V, N, Node) catch _:_ -> error end || Runs,
                      Q <- rabbit_amqqueue:list(), IsStream(Q), {{resource, V, _, N}} <- [amqqueue:get_name(Q)]]
        end
    end,
    IsAgreed = fun() ->
        case Store =:= khepri andalso erlang:function_exported(rabbit_khepri, fence, 1) of
            true -> rabbit_khepri:fence(Wait);
            false -> ok
        end
    end,
    Forget = fun() ->
        case try Module:Forgets(Node, false) catch throw:Thrown -> Thrown end of
            ok -> IsAgreed();
            {{error, {{not_a_cluster_node, _}}}} -> IsAgreed();
            Answer -> Answer
        end
    end,
    On = fun(In, What) -> Ask(Node, In, What, []) end,
    Reset = case erlang:function_exported(rabbit_db, reset, 0) of true -> rabbit_db; false -> rabbit_mnesia end,
    Stop = fun() ->
        case On(rabbit, stop) of
            ok ->
                case On(Reset, reset) of
                    ok -> Forget();
                    {{badrpc, nodedown}} -> Forget();
                    Refused -> On(rabbit, start), Refused
                end;
            Goes -> {{not_stopped, Goes}}
        end
    end,
    Remove = fun() ->
        case [Copy || Copy <- Lost(), not IsAccepted(Copy)] of
            [] ->
                case lists:search(fun(Q) -> IsStream(Q) andalso not OthersHaveAll(Q) end, Copied()) of
                    false ->
                        TakeOff(),
                        case {{Until(fun() -> Left() =:= [] end), Runs}} of
                            {{true, false}} -> Forget();
                            {{true, true}} -> Stop();
                            {{false, _}} -> {{copies_left, length(Left())}}
                        end;
                    {{value, Slow}} -> {{behind, [Named(Slow)]}}
                end;
            Last -> {{lost, Last}}
        end
    end,
    Check = case erlang:function_exported(rabbit_upgrade_preparation, list_with_minimum_quorum_for_cli, 0) of
        true -> rabbit_upgrade_preparation;
        false -> rabbit_quorum_queue
    end,
    Change = fun() ->
        case {{Runs, lists:member(Node, nodes())}} of
            {{false, true}} -> runs;
            {{false, false}} -> Remove();
            {{true, _}} ->
                case On(Check, list_with_minimum_quorum_for_cli) of
                    [] ->
                        Ended = try case ShutOut(Node) of ok -> Remove(); Busy -> Busy end
                                catch _:Why -> {{failed, Why}} end,
                        Ended =:= ok orelse LetIn(Node),
                        Ended;
                    Critical when is_list(Critical) -> {{critical, length(Critical)}};
                    NoAnswer -> NoAnswer
                end
        end
    end,
    {UNDER_LOCK}
"""
_IN_THE_WAY = {
    "copies_left": "{} quorum queues or streams do not give up their copy on it now",
    "critical": "{} of its queues or streams would have no quorum without it",
}


def forget_call(
    node: str, members: Iterable[str], store: str, runs: bool, accepted: Iterable[str], seconds: float
) -> RemoteCall:
    """The call on a member that takes the node's copies off, and then the node. One that runs serves no more clients
    first, and stops and deletes its data in the end; if something is in the way, it goes on as before.

    :param members: see :func:`join_call`.
    :param runs: whether it runs.
    :param accepted: the queues and streams that may be lost with it, as :func:`at_risk_in` names them.
    :param seconds: for each thing that is waited for.
    """
    values = {"Node": Atom(node), "Store": Atom(store), "Runs": boolean(runs), "Wait": int(seconds * 1000)}
    names = [one.encode() for one in accepted]
    return script(_FORGET, {**values, "Accepted": names, "Emptied": [], "Locked": atoms(members)})


def lost_problem(lost: Sequence[str]) -> str:
    """
    :param lost: as :func:`at_risk_in` names them.
    """
    return f"by now these would be lost with it: {', '.join(lost[:3])}"


def forget_problem(answer: Any) -> Optional[str]:
    """Why the node was not forgotten, or None."""
    if answer == "ok" or "not_a_cluster_node" in atoms_in(answer):
        return None
    if answer == "runs":
        return "nothing was done: by now it runs"
    what, detail = answer if isinstance(answer, tuple) and len(answer) == 2 else (None, None)
    if what == "lost":
        return lost_problem(at_risk_in(detail))
    if what == "behind":
        return f"the other members do not have all of {at_risk_in(detail)[0]} yet"
    if what in _IN_THE_WAY:
        return _IN_THE_WAY[what].format(detail)
    return refused(answer)
