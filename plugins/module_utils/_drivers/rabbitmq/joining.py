# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The calls by which a node joins, and what their answers say (pure).

A node that joins deletes what it had. Until 3.13 its RabbitMQ has to be stopped for it, and is started again.
"""

from __future__ import annotations

from typing import Any, Iterable, Optional

from ..._erldist.calls import RemoteCall
from ..._erldist.terms import Atom
from ..common.beam.forms import script
from .cluster_queries import boolean
from .script_parts import CALLS, DISCONNECT_CLIENTS, UNDER_LOCK, atoms, refused
from .view import DATA

# Clients are shut out first, or a message that was confirmed meanwhile would be deleted.
_JOIN = f"""
    {CALLS}
    {DISCONNECT_CLIENTS}
    Join = fun() -> case Newer of
        true -> rabbit_db_cluster:join(Member, disc);
        false -> rabbit_mnesia:join_cluster(Member, disc)
    end end,
    Members = fun() -> case Newer of true -> rabbit_nodes:list_members(); false -> rabbit_nodes:all() end end,
    Stopped = fun(Work) -> rabbit:stop(), try Work() after rabbit:start() end end,
    Forgotten = fun() -> case rpc:call(Member, Module, Forgets, [node(), false], Wait) of
        {{error, {{not_a_cluster_node, _}}}} -> ok;
        Answer -> Answer
    end end,
    Change = fun() ->
        {{ok, [Series | _]}} = application:get_key(rabbit, vsn),
        try case {{ShutOut(node()), Members(), (fun() -> {DATA} end)()}} of
            {{ok, [_], []}} ->
                case {{Series, Listed}} of
                    {{$3, false}} -> Stopped(Join);
                    {{$3, true}} -> Stopped(fun() -> case Forgotten() of ok -> Join(); Refused -> Refused end end);
                    {{_, true}} -> case Stopped(Forgotten) of ok -> Join(); Refused -> Refused end;
                    {{_, false}} -> Join()
                end;
            {{ok, _, _}} -> not_alone;
            {{Busy, _, _}} -> Busy
        end after try LetIn(node()) catch _:_ -> ok end end
    end,
    {UNDER_LOCK}
"""
# RabbitMQ 4 itself refuses it while RabbitMQ runs there. Mnesia refuses it for a node that shares its tables by now.
_FORGET_EMPTIED = f"""
    Change = fun() -> try rabbit_mnesia:forget_cluster_node(Node, false) catch throw:Thrown -> Thrown end end,
    {UNDER_LOCK}
"""


def join_call(member: str, members: Iterable[str], listed: bool, seconds: float) -> RemoteCall:
    """The call on the node that joins. It looks once more whether it has anything.

    :param members: all that run, of which none is asked for another change meanwhile.
    :param listed: whether the members still have it on their list, from before it lost what it had. Mnesia then has to
        forget it first.
    :param seconds: for the member to forget it.
    """
    values = {"Member": Atom(member), "Listed": boolean(listed), "Wait": int(seconds * 1000)}
    return script(_JOIN, {**values, "Locked": atoms(members)})


def forget_emptied_call(node: str, members: Iterable[str]) -> RemoteCall:
    """The call on a member that takes a node off Mnesia's list which lost its disk and runs alone since.

    :param members: see :func:`join_call`.
    """
    return script(_FORGET_EMPTIED, {"Node": Atom(node), "Locked": atoms(members)})


def join_problem(answer: Any) -> Optional[str]:
    """Why the node did not join, or None."""
    if answer == "ok" or answer == ("ok", "already_member"):
        return None
    if answer == "not_alone":
        return "nothing was done: by now it lists other members, or has data"
    return refused(answer)
