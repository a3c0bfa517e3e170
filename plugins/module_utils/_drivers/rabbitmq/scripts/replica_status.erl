%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Reports the members that need replicas, and the queues without a quorum. Runs on a member, and changes nothing.
%%
%% Inputs
%%   nodes   the nodes to check
%%   grow    true if each of the nodes needs a replica of every quorum queue and stream
%% Result
%%   {NodesThatNeedReplicas, CountWithoutQuorum, [{VHost, Name}], [{Node, Queues, Streams}]}
%%   The third element names up to three queues without a quorum. The fourth counts the replicas on each running node.
%% Steps
%%   1. Find the missing replicas, and divide the quorum queues and streams by whether they have a quorum.
%%   2. Select each node that lacks a replica of a queue with a quorum, or has a pending replica that can be restored.
%%   3. Count the replicas.
-module(replica_status).
-export([main/1]).
-import(cluster, [connected_nodes/0]).
-import(queues, [replica_nodes/1, has_replica_on/2, needs_majority/1, is_stream/1, find_quorum_queue/2]).
-import(lost_replicas, [missing_replicas/0, has_quorum/2, others_hold_all_messages/3, pending_replicas/0]).

main(#{nodes := Nodes, grow := Grow}) ->
    Missing = missing_replicas(),
    Queues = rabbit_amqqueue:list(),
    Replicated = [Queue || Queue <- Queues, needs_majority(Queue)],
    {WithQuorum, WithoutQuorum} = lists:partition(fun(Queue) -> has_quorum(Queue, Missing) end, Replicated),
    Examples = lists:sublist(lists:sort([amqqueue:get_name(Queue) || Queue <- WithoutQuorum]), 3),
    {[Node || Node <- Nodes, lacks_replica(Node, WithQuorum, Missing, Grow) orelse has_pending_replica(Node, Missing)],
     length(WithoutQuorum),
     [{VHost, Name} || {resource, VHost, _, Name} <- Examples],
     replica_counts(Queues)}.

%% A node that is down has no count, because its classic queues are not listed. The counts are only shown to users, so
%% a queue without a known node must not make the script fail.
replica_counts(AllQueues) ->
    {Streams, Queues} = lists:partition(fun(Queue) -> is_stream(Queue) end, AllQueues),
    Hosts = fun(Listed) -> lists:append([try replica_nodes(Queue) catch _:_ -> [] end || Queue <- Listed]) end,
    {QueueHosts, StreamHosts} = {Hosts(Queues), Hosts(Streams)},
    [{Node, count(Node, QueueHosts), count(Node, StreamHosts)} || Node <- connected_nodes()].

count(Node, Hosts) ->
    length(proplists:lookup_all(Node, Hosts)).

lacks_replica(Node, Queues, Missing, Grow) ->
    lists:any(fun(Queue) ->
        lists:member({Node, amqqueue:get_name(Queue)}, Missing) orelse Grow andalso not has_replica_on(Node, Queue)
    end, Queues).

has_pending_replica(Node, Missing) ->
    CanRestore = fun(Queue) -> others_hold_all_messages(Node, Queue, Missing) end,
    lists:any(fun([NodeName, VHost, Name]) ->
        NodeName =:= atom_to_binary(Node, utf8) andalso lists:any(CanRestore, find_quorum_queue(VHost, Name))
    end, pending_replicas()).
