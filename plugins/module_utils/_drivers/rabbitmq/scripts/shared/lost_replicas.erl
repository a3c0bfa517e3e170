%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Tracks the quorum queue replicas that members lost with their disks.
%%
%% A missing replica, {Node, QueueResource}, is listed by its queue and does not exist on Node. With Khepri an emptied
%% node can rejoin by itself, and then looks like any other member.
%%
%% A pending replica, [NodeName, VHost, QueueName], must be added again. The cluster stores the pending replicas in a
%% global parameter, so that the next run continues the work of a killed run.
-module(lost_replicas).
-export([missing_replicas/0, has_quorum/2, others_hold_all_messages/3, pending_replicas/0, save_pending_replicas/1,
         add_pending_replicas/1, stream_coordinators/2]).
-import(cluster, [connected_nodes/0]).
-import(queues, [replica_nodes/1, quorum_queues/0]).

%% Return the replicas that are missing now and two seconds later. A new queue is listed before its replicas exist.
missing_replicas() ->
    case unregistered_replicas() of
        [] ->
            [];
        Before ->
            timer:sleep(2000),
            After = unregistered_replicas(),
            [Replica || Replica <- Before, lists:member(Replica, After)]
    end.

unregistered_replicas() ->
    Nodes = connected_nodes(),
    Replies = erpc:multicall(Nodes, ra_directory, list_registered, [quorum_queues], 1000),
    ServersByNode = maps:from_list([{Node, maps:from_list(Servers)}
                                    || {Node, {ok, Servers}} <- lists:zip(Nodes, Replies)]),
    [{Node, amqqueue:get_name(Queue)}
     || Queue <- quorum_queues(), {RaName, _} <- [amqqueue:get_pid(Queue)], Node <- replica_nodes(Queue),
        {ok, Servers} <- [maps:find(Node, ServersByNode)], not is_map_key(RaName, Servers)].

%% Return true if a majority of the replicas is on connected nodes and not in Missing.
has_quorum(Queue, Missing) ->
    2 * count_working_replicas(Queue, Missing) > length(replica_nodes(Queue)).

%% Return true if at least half of the replicas work without Node. Every majority includes one of that half.
others_hold_all_messages(Node, Queue, Missing) ->
    2 * count_working_replicas(Queue, [{Node, amqqueue:get_name(Queue)} | Missing]) >= length(replica_nodes(Queue)).

count_working_replicas(Queue, Missing) ->
    Resource = amqqueue:get_name(Queue),
    length([Node || Node <- replica_nodes(Queue), lists:member(Node, connected_nodes()),
                    not lists:member({Node, Resource}, Missing)]).

pending_replicas() ->
    case rabbit_runtime_parameters:value_global(selfheal_cluster_copies) of
        not_found -> [];
        Pending -> Pending
    end.

save_pending_replicas([]) ->
    rabbit_runtime_parameters:clear_global(selfheal_cluster_copies, <<"selfheal.cluster">>);
save_pending_replicas(Pending) ->
    rabbit_runtime_parameters:set_global(selfheal_cluster_copies, Pending, <<"selfheal.cluster">>).

add_pending_replicas([]) -> ok;
add_pending_replicas(New) -> save_pending_replicas(lists:usort(New ++ pending_replicas())).

%% Return the Ra server ids of the stream coordinator on Members other than Node. There is none before the first stream.
stream_coordinators(Members, Node) ->
    [{rabbit_stream_coordinator, Member}
     || Member <- Members, Member =/= Node,
        is_pid(rpc:call(Member, erlang, whereis, [rabbit_stream_coordinator], 5000))].
