%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Removes the replicas of a node that lost its disk, before the node joins again. Runs on another member.
%%
%% A replica that came back empty would still vote, and two such replicas could elect a leader without messages. The
%% stream coordinator votes in the same way. RabbitMQ refills the replicas of the streams themselves.
%%
%% Inputs
%%   node      the node that is about to join
%%   members   the running members, which are locked against other changes
%%   store     mnesia | khepri
%% Result
%%   ok
%%   aborted                another change holds the lock
%%   not_alone              the node lists other members by now, or did not respond
%%   no_leader              a quorum queue with a replica on the node has no leader
%%   still_a_member         Khepri did not remove the node
%%   {copies_left, Count}   quorum queues still list a replica on the node
%% Steps
%%   1. Find the stream coordinator's servers, and take the lock.
%%   2. List the quorum queues with a replica on the node, and wait until each with a quorum of other replicas has a
%%      leader. A queue with only half of its replicas keeps the empty one, which it needs to elect a leader.
%%   3. Check that the node still lists only itself. If Khepri has written to the node by now, it stays a member.
%%   4. With Khepri, remove the node from the metadata store's Raft group. This must be the first change, because any
%%      other would make Khepri write the cluster's data to the node while RabbitMQ runs there.
%%   5. Store the node's replicas as pending, for add_replicas.erl.
%%   6. Remove the node from the queues and from the stream coordinator, and wait until no queue lists it.
-module(remove_replicas).
-export([main/1]).
-import(cluster, [has_db_cluster/0, with_change_lock/2, wait_until/1]).
-import(queues, [replica_nodes/1, has_replica_on/2, quorum_queues/0, find_quorum_queue/2]).
-import(lost_replicas, [missing_replicas/0, has_quorum/2, others_hold_all_messages/3, add_pending_replicas/1,
                        stream_coordinators/2]).

main(#{node := Node, members := Members, store := Store}) ->
    Coordinators = stream_coordinators(Members, Node),
    with_change_lock(Members, fun() -> remove_if_alone(Node, Store, Coordinators) end).

remove_if_alone(Node, Store, Coordinators) ->
    Queues = [Queue || Queue <- quorum_queues(), has_replica_on(Node, Queue)],
    Missing = missing_replicas(),
    WithQuorum = [Queue || Queue <- Queues, has_quorum(Queue, [{Node, amqqueue:get_name(Queue)} | Missing])],
    HaveLeaders = wait_until(fun() -> lists:all(fun(Queue) -> has_leader(Queue, Node) end, WithQuorum) end),
    case members_listed_by(Node) of
        [Node] when not HaveLeaders ->
            no_leader;
        [Node] ->
            case Store =:= mnesia orelse remove_from_raft_group(Node, [{rabbitmq_metadata, node()}]) of
                true ->
                    Restorable = [Queue || Queue <- Queues, others_hold_all_messages(Node, Queue, Missing)],
                    add_pending_replicas([[atom_to_binary(Node, utf8), VHost, Name]
                                          || {VHost, Name} <- queue_names(Restorable)]),
                    delete_replicas(Node, queue_names(WithQuorum), Coordinators);
                false ->
                    still_a_member
            end;
        _ ->
            not_alone
    end.

has_leader(Queue, EmptiedNode) ->
    {RaName, _} = amqqueue:get_pid(Queue),
    element(1, ra:members([{RaName, Node} || Node <- replica_nodes(Queue), Node =/= EmptiedNode], 1000)) =:= ok.

members_listed_by(Node) ->
    case has_db_cluster() of
        true -> rpc:call(Node, rabbit_nodes, list_members, [], 5000);
        false -> rpc:call(Node, rabbit_nodes, all, [], 5000)
    end.

queue_names(Queues) ->
    [{VHost, Name} || Queue <- Queues, {resource, VHost, _, Name} <- [amqqueue:get_name(Queue)]].

delete_replicas(Node, QueueNames, Coordinators) ->
    Remaining = fun() ->
        [{VHost, Name} || {VHost, Name} <- QueueNames, Queue <- find_quorum_queue(VHost, Name),
                          has_replica_on(Node, Queue)]
    end,
    [rabbit_quorum_queue:delete_member(VHost, Name, Node) || {VHost, Name} <- Remaining()],
    Coordinators =:= [] orelse remove_from_raft_group(Node, Coordinators),
    case wait_until(fun() -> Remaining() =:= [] end) of
        true -> ok;
        false -> {copies_left, length(Remaining())}
    end.

%% Return true once Node is not a member of the group that Servers belong to.
remove_from_raft_group(Node, [{RaName, _} | _] = Servers) ->
    wait_until(fun() ->
        case ra:remove_member(Servers, {RaName, Node}) of
            {error, not_member} -> true;
            Result -> element(1, Result) =:= ok
        end
    end).
