%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Determines where the replicas of queues and streams are, and which queues depend on a node.
-module(queues).
-export([replica_nodes/1, has_replica_on/2, needs_majority/1, is_stream/1, quorum_queues/0, find_quorum_queue/2,
         queue_label/1, queues_at_risk/2]).
-import(cluster, [connected_nodes/0]).
-import(contents, [can_list_down_queues/0, down_queues/1]).

%% Return the nodes that are listed with a replica, running or not. A classic queue has its own node and its
%% synchronised mirrors.
replica_nodes(Queue) ->
    case amqqueue:get_type_state(Queue) of
        #{nodes := Nodes} when is_map(Nodes) -> maps:keys(Nodes);
        #{nodes := Nodes} -> Nodes;
        _ -> [amqqueue:qnode(Queue) | mirror_nodes(Queue)]
    end.

mirror_nodes(Queue) ->
    case erlang:function_exported(amqqueue, get_sync_slave_pids, 1) of
        true -> try [node(Pid) || Pid <- amqqueue:get_sync_slave_pids(Queue)] catch _:_ -> [] end;
        false -> []
    end.

has_replica_on(Node, Queue) ->
    lists:member(Node, replica_nodes(Queue)).

%% Return true for a quorum queue or a stream. Both still count the replicas on nodes that are down.
needs_majority(Queue) ->
    is_quorum_queue(Queue) orelse is_stream(Queue).

is_stream(Queue) ->
    amqqueue:get_type(Queue) =:= rabbit_stream_queue.

is_quorum_queue(Queue) ->
    amqqueue:get_type(Queue) =:= rabbit_quorum_queue.

quorum_queues() ->
    [Queue || Queue <- rabbit_amqqueue:list(), is_quorum_queue(Queue)].

%% Read a queue again. Return [Queue], or [] if there is no quorum queue of this name.
find_quorum_queue(VHost, Name) ->
    case rabbit_amqqueue:lookup({resource, VHost, queue, Name}) of
        {ok, Queue} -> [Queue || is_quorum_queue(Queue)];
        _ -> []
    end.

%% Return {Kind, VHost, Name}, which identifies a queue or a stream in a result.
queue_label(Queue) ->
    {resource, VHost, _, Name} = amqqueue:get_name(Queue),
    case is_stream(Queue) of
        true -> {<<"stream">>, VHost, Name};
        false -> {<<"queue">>, VHost, Name}
    end.

%% Return the sorted labels of the queues and streams that would lose their last replica or their quorum with Node.
%% EmptiedNodes have already lost their replicas, and will rejoin.
queues_at_risk(Node, EmptiedNodes) ->
    Down = case can_list_down_queues() of
        true -> down_queues(rabbit_vhost:list_names());
        false -> []
    end,
    lists:usort([queue_label(Queue) || Queue <- rabbit_amqqueue:list() ++ Down, is_at_risk(Queue, Node, EmptiedNodes)]).

%% Half of the replicas hold all messages between them. An emptied Node rejoins, so with its vote they elect a leader.
is_at_risk(Queue, Node, EmptiedNodes) ->
    Replicas = replica_nodes(Queue),
    Running = [Replica || Replica <- Replicas, lists:member(Replica, connected_nodes() -- EmptiedNodes)],
    ReturningVotes = case lists:member(Node, EmptiedNodes) of true -> 1; false -> 0 end,
    lists:member(Node, Replicas)
        andalso amqqueue:get_exclusive_owner(Queue) =:= none
        andalso (Running -- [Node] =:= []
                 orelse needs_majority(Queue) andalso 2 * length(Running) + ReturningVotes =< length(Replicas)).
