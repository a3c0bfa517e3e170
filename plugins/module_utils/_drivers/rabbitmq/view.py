# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node is asked about itself and its cluster.

Until 4.2 RabbitMQ keeps its members in Mnesia, unless the feature flag ``khepri_db`` is on; 4.3 knows Khepri alone. The
functions asked here answer at once, also while a peer is frozen (measured on 3.10, 4.0 and 4.3).
"""

from __future__ import annotations

from dataclasses import replace
from typing import Sequence

from ..._erldist.calls import CallResult
from ..._erldist.connection import NodeConnection
from ..._erldist.errors import BadRpc
from ..._erldist.terms import Atom
from ..._model.errors import UnreachableError
from ..common.beam.forms import script
from ..common.beam.query import ViewQuery, returned
from .cluster_queries import replica_status_call, replica_status_in
from .replies import NO_QUEUES, RabbitView, ReplicaStatus, view_in, with_own

_PARTITIONS = 2000
"""Milliseconds for RabbitMQ's monitor to answer."""

DATA = """
    Hosts = rabbit_vhost:list_names(),
    Down = case erlang:function_exported(rabbit_amqqueue, list_down, 1) of
        true -> [amqqueue:get_name(Q) || V <- Hosts, Q <- rabbit_amqqueue:list_down(V)];
        false -> []
    end,
    [{<<"queue">>, N} || {resource, _, _, N} <- rabbit_amqqueue:list_names() ++ Down]
        ++ [{<<"virtual host that is down:">>, V} || V <- Hosts, not rabbit_vhost_sup_sup:is_vhost_alive(V)]
        ++ [{<<"binding">>, element(3, B)} || V <- Hosts, B <- rabbit_binding:list(V),
                                              element(4, element(2, B)) =/= <<>>]
"""
"""What a node has that nobody can declare anew. A queue whose virtual host did not start is not in the usual list."""
_DECLARED = """
    [{<<"virtual host">>, V, 0} || V <- rabbit_vhost:list_names()]
        ++ [{<<"user">>, Of(user, U), Value(U)} || U <- rabbit_auth_backend_internal:list_users()]
        ++ [{<<"permissions of">>, In(Of(user, P), Of(vhost, P)), Value(P)}
            || P <- rabbit_auth_backend_internal:list_permissions()]
        ++ [{<<"topic permissions of">>, In(In(Of(user, P), Of(exchange, P)), Of(vhost, P)), Value(P)}
            || P <- rabbit_auth_backend_internal:list_topic_permissions()]
        ++ [{<<"policy">>, In(Of(name, P), Of(vhost, P)), Value(P)} || P <- rabbit_policy:list()]
        ++ [{Of(component, P), In(Of(name, P), Of(vhost, P)), Value(P)} || P <- rabbit_runtime_parameters:list()]
        ++ [{<<"exchange">>, In(N, V), Value([{At, element(At, E)} || At <- [3, 4, 5, 6, 7]])}
            || E <- rabbit_exchange:list(), {resource, V, _, N} <- [element(2, E)],
               N =/= <<>>, binary:longest_common_prefix([N, <<"amq.">>]) < 4]
"""
# Of a user these are its name and tags: each node salts a password in its own way.
_VALUES = """
    In = fun(What, Where) -> <<What/binary, " in ", Where/binary>> end,
    Of = fun(Key, Given) -> proplists:get_value(Key, Given) end,
    Sorted = fun(Given) when is_list(Given) -> lists:sort(Given); (Given) -> Given end,
    Value = fun(Given) -> erlang:phash2(lists:sort([{Key, Sorted(One)} || {Key, One} <- Given])) end,
"""
DEFINITIONS = f"{_VALUES} {_DECLARED}"
"""What people and charts have declared, each with a number that stands for its value."""
_MEMBERS = "case Store of mnesia -> mnesia:system_info(db_nodes); khepri -> rabbit_nodes:list_members() end"
_STATE = f"""
    case erlang:function_exported(rabbit, is_running, 0) andalso rabbit:is_running() of
        false -> stopped;
        true ->
            {{ok, Version}} = application:get_key(rabbit, vsn),
            Store = case erlang:function_exported(rabbit_mnesia, join_cluster, 2)
                         andalso rabbit_feature_flags:is_enabled(khepri_db, non_blocking) =/= true of
                        true -> mnesia;
                        false -> khepri
                    end,
            Members = {_MEMBERS},
            {{Running, Parted}} = case Store of
                mnesia ->
                    {{mnesia:system_info(running_db_nodes),
                     try gen_server:call(rabbit_node_monitor, partitions, Wait) catch _:_ -> unknown end}};
                khepri -> {{[N || N <- Members, lists:member(N, [node() | nodes()])], []}}
            end,
            Alarms = [atom_to_binary(What, utf8) || {{{{resource_limit, What, _}}, _}} <- rabbit_alarm:get_alarms()],
            Drained = erlang:function_exported(rabbit_maintenance, is_being_drained_local_read, 1)
                andalso rabbit_maintenance:is_being_drained_local_read(node()),
            {{Version, Store, Members, Running, Parted, Alarms, Drained}}
    end
"""
_OWN = f"""
    {_VALUES}
    case {_MEMBERS} of
        [_] ->
            {{ok, Host}} = application:get_env(rabbit, default_vhost),
            {{ok, User}} = application:get_env(rabbit, default_user),
            {{ok, Tags}} = application:get_env(rabbit, default_user_tags),
            {{ok, [Configure, Write, Read]}} = application:get_env(rabbit, default_permissions),
            Whose = [{{user, User}}, {{vhost, Host}}],
            Rights = [{{configure, Configure}}, {{write, Write}}, {{read, Read}} | Whose],
            Made = [{{<<"virtual host">>, Host, 0}},
                    {{<<"user">>, User, Value([{{user, User}}, {{tags, Tags}}])}},
                    {{<<"permissions of">>, In(User, Host), Value(Rights)}}],
            {{lists:sublist((fun() -> {DATA} end)(), 10), (fun() -> {_DECLARED} end)() -- Made}};
        _ -> joined
    end
"""
"""What a node holds that knows no other one. Members are not asked: each would parse it, to no end."""


class RabbitQuery(ViewQuery):
    """The same question whoever is desired. The first one is asked for the queues of all too, while the others answer.

    :param timeout: seconds for what not every node is asked.
    :param grow: see :func:`replica_status_call`.
    """

    calls = (script(_STATE, {"Wait": _PARTITIONS}),)

    def __init__(self, timeout: float, grow: bool, desired: frozenset[str]) -> None:
        self.desired = desired
        self._timeout = timeout
        self._grow = grow
        self._first = min(desired, default="")

    async def view(self, connection: NodeConnection, answers: Sequence[CallResult]) -> RabbitView:
        view = view_in(connection.name, returned(answers[0]))
        if view.peers and connection.name != self._first:
            return view
        if view.peers:
            return replace(view, replicas=await self._queues(connection))
        (own,) = await connection.call_all([script(_OWN, {"Store": Atom(view.store)})], self._timeout)
        return with_own(view, returned(own))

    async def _queues(self, connection: NodeConnection) -> ReplicaStatus:
        """On RabbitMQ 4.0 a member does not answer this while another one is frozen, and is well all the same."""
        try:
            (queues,) = await connection.call_all([replica_status_call(self.desired, self._grow)], self._timeout)
            return NO_QUEUES if isinstance(queues, BadRpc) else replica_status_in(queues)
        except UnreachableError:
            if connection.closed:
                raise
            return NO_QUEUES
