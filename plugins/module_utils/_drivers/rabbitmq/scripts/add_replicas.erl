%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Adds replicas on a member: the replicas that it lost with its disk, or all. Runs on a member.
%%
%% Inputs
%%   node      the member that gets the replicas
%%   members   the running members, which are locked against other changes
%%   grow      true to add a replica of every quorum queue and stream
%% Result
%%   ok        even if some replicas could not be added; replica_status.erl reports them
%%   aborted   another change holds the lock
%% Steps
%%   1. Find the stream coordinator's servers, and take the lock.
%%   2. Store as pending the replicas that are missing on the node, if their queues have a quorum.
%%   3. Replace each pending replica of the node with a new one, and store the replicas that remain pending.
%%   4. With grow, add a replica of every quorum queue and stream.
%%   5. Make the stream coordinator add the node now. By itself it takes up to half a minute.
-module(add_replicas).
-export([main/1]).
-import(cluster, [with_change_lock/2, wait_until/1]).
-import(queues, [has_replica_on/2, is_stream/1, find_quorum_queue/2]).
-import(lost_replicas, [missing_replicas/0, has_quorum/2, others_hold_all_messages/3, pending_replicas/0,
                        save_pending_replicas/1, add_pending_replicas/1, stream_coordinators/2]).

main(#{node := Node, members := Members, grow := Grow}) ->
    Coordinators = stream_coordinators(Members, Node),
    with_change_lock(Members, fun() ->
        restore_replicas(Node),
        Grow andalso grow_all(Node),
        Coordinators =:= [] orelse add_to_coordinator(Node, Coordinators),
        ok
    end).

restore_replicas(Node) ->
    NodeName = atom_to_binary(Node, utf8),
    Missing = missing_replicas(),
    add_pending_replicas([[NodeName, VHost, Name]
                          || {ReplicaNode, {resource, VHost, _, Name}} <- Missing, ReplicaNode =:= Node,
                             Queue <- find_quorum_queue(VHost, Name), has_quorum(Queue, Missing)]),
    Restore = fun
        ([PendingNodeName, VHost, Name]) when PendingNodeName =:= NodeName ->
            restore_replica(Node, VHost, Name, Missing);
        (_) ->
            pending
    end,
    case pending_replicas() of
        [] -> ok;
        Pending -> save_pending_replicas([Replica || Replica <- Pending, Restore(Replica) =:= pending])
    end.

%% Return `done` if the replica was added or its queue no longer exists, and otherwise `pending`.
restore_replica(Node, VHost, Name, Missing) ->
    case find_quorum_queue(VHost, Name) of
        [] ->
            done;
        [Queue] ->
            case others_hold_all_messages(Node, Queue, Missing) andalso replace_replica(Node, VHost, Name) of
                true -> done;
                false -> pending
            end
    end.

%% Remove the empty replica if the queue still lists it, and add a new one. Return true if that worked.
replace_replica(Node, VHost, Name) ->
    rabbit_quorum_queue:delete_member(VHost, Name, Node),
    IsStillListed = lists:any(fun(Queue) -> has_replica_on(Node, Queue) end, find_quorum_queue(VHost, Name)),
    not IsStillListed andalso rabbit_quorum_queue:add_member(VHost, Name, Node, 5000) =:= ok.

grow_all(Node) ->
    rabbit_quorum_queue:grow(Node, <<".*">>, <<".*">>, all),
    [rabbit_stream_queue:add_replica(VHost, Name, Node)
     || Queue <- rabbit_amqqueue:list(), is_stream(Queue), {resource, VHost, _, Name} <- [amqqueue:get_name(Queue)]].

add_to_coordinator(Node, Coordinators) ->
    wait_until(fun() ->
        is_coordinator_member(Node, Coordinators) orelse begin
            [ra:cast_aux_command(Server, maybe_resize_coordinator_cluster) || Server <- Coordinators],
            false
        end
    end).

is_coordinator_member(Node, Coordinators) ->
    case ra:members(Coordinators) of
        {ok, Servers, _} -> lists:member({rabbit_stream_coordinator, Node}, Servers);
        _ -> false
    end.
