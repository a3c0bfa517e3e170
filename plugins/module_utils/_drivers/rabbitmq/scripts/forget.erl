%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Removes a member and its replicas from the cluster. Runs on another member. If the node runs, this STOPS IT AND
%% DELETES ITS DATABASE.
%%
%% Inputs
%%   node            the member to remove
%%   members         the running members, which are locked against other changes
%%   store           mnesia | khepri
%%   is_running      true if the plan is to remove a running node, false for a dead node
%%   restores        true if other members are to get the replicas that the node has not handed on
%%   accepted_loss   the queues and streams that may be lost, such as <<"queue:shop/orders">>
%%   timeout         milliseconds for each remote call, and for Khepri to apply the removal
%% Result
%%   ok
%%   aborted                           another change holds the lock
%%   runs                              the node was dead, and is connected by now
%%   {critical, Count}                 queues or streams need the node for their quorum
%%   {clients, Count}                  some clients could not be disconnected
%%   {lost, [{Kind, VHost, Name}]}     these would be lost, and are not in accepted_loss
%%   {behind, [{Kind, VHost, Name}]}   the other replicas of this stream have not caught up, or do not run
%%   {copies_left, Count}              queues or streams still list a replica on the node
%%   {not_stopped, Error}              RabbitMQ did not stop on the node
%%   {failed, Reason}                  an exception
%%   anything else                     an error of RabbitMQ
%% Steps
%%   1. Take the lock.
%%   2. For a dead node, check that it is still disconnected. For a running node, check that no queue needs it for its
%%      quorum, and disconnect its clients.
%%   3. Check again that only accepted queues and streams would be lost.
%%   4. Wait until the other replicas of each stream have caught up, and check that most of them run.
%%   5. Store the replicas to restore as pending. Remove the node's replicas, and wait until no queue or stream lists
%%      them. Remove the node from MQTT's Raft group.
%%   6. Stop and reset a running node.
%%   7. Forget the node. With Khepri, wait until this member has applied the change.
%%   8. Remove the node from the stream coordinator. If that fails, replica_status.erl reports it.
%%   9. Discard the node's own pending replicas.
%%   If a step fails, a running node serves clients again.
-module(forget).
-export([main/1]).
-import(boot_import, [start_without_import/2]).
-import(cluster, [has_db_cluster/0, with_change_lock/2, wait_until/1, stream_coordinators/2, raft_servers/3,
                  remove_from_raft_group/2]).
-import(clients, [begin_maintenance/2, disconnect_clients/3, end_maintenance/3]).
-import(queues, [all_queues/0, replica_nodes/1, has_replica_on/2, needs_majority/1, is_stream/1, queue_label/1,
                 find_quorum_queue/2, delete_stream_replica/2]).
-import(replica_states, [survey_replicas/1, replica_problem/3, queues_at_risk/3]).
-import(pending, [pending_replicas/0, add_pending_replicas/1, drop_pending_replicas/1, pending_entry/2,
                  replacements_of/1, count_before_hand_on/3]).

main(#{node := Node, members := Members, is_running := IsRunning} = Inputs) ->
    with_change_lock(Members, fun() ->
        case {IsRunning, lists:member(Node, nodes())} of
            {false, true} -> runs;
            {false, false} -> remove_if_safe(Inputs);
            {true, _} -> remove_running(Inputs)
        end
    end).

remove_running(#{node := Node, timeout := Timeout} = Inputs) ->
    case quorum_critical_queues(Node, Timeout) of
        [] ->
            Maintenance = begin_maintenance(Node, Timeout),
            Result = try
                case disconnect_clients(Node, Maintenance, Timeout) of
                    ok -> remove_if_safe(Inputs);
                    NotDisconnected -> NotDisconnected
                end
            catch
                _:Reason -> {failed, Reason}
            end,
            Result =:= ok orelse end_maintenance(Node, Maintenance, Timeout),
            Result;
        Critical when is_list(Critical) ->
            {critical, length(Critical)};
        Error ->
            Error
    end.

%% RabbitMQ also lists the queues that already work without Node. Its own command skips the check on a drained node.
quorum_critical_queues(Node, Timeout) ->
    Listed = case erlang:function_exported(rabbit_upgrade_preparation, list_with_minimum_quorum_for_cli, 0) of
        true -> rpc:call(Node, rabbit_upgrade_preparation, list_with_minimum_quorum_for_cli, [], Timeout);
        false -> rpc:call(Node, rabbit_quorum_queue, list_with_minimum_quorum_for_cli, [], Timeout)
    end,
    case is_list(Listed) of
        true -> [Entry || Entry <- Listed, not is_stopped_on(Node, Entry, Timeout)];
        false -> Listed
    end.

%% The entries for Khepri and the stream coordinator have an atom as their name.
is_stopped_on(Node, #{<<"virtual_host">> := VHost, <<"name">> := Name}, Timeout) ->
    is_binary(Name) andalso lists:any(fun(Queue) ->
        rpc:call(Node, erlang, whereis, [element(1, amqqueue:get_pid(Queue))], Timeout) =:= undefined
    end, find_quorum_queue(VHost, Name)).

remove_if_safe(#{node := Node, members := Members, accepted_loss := AcceptedLoss} = Inputs) ->
    Survey = survey_replicas(Members),
    case [Label || Label <- queues_at_risk(Node, false, Survey), not is_accepted(Label, AcceptedLoss)] of
        [] ->
            Streams = [Queue || Queue <- queues_to_preserve(Node, AcceptedLoss), is_stream(Queue)],
            case Streams =/= [] andalso find_unready_stream(Streams, Node, Members) of
                false -> remove_member(Inputs);
                {value, Stream} -> {behind, [queue_label(Stream)]}
            end;
        AtRisk ->
            {lost, AtRisk}
    end.

is_accepted({Kind, VHost, Name}, AcceptedLoss) ->
    lists:member(<<Kind/binary, ":", VHost/binary, "/", Name/binary>>, AcceptedLoss).

%% Return the quorum queues and streams that have a replica on Node and must not be lost.
queues_to_preserve(Node, AcceptedLoss) ->
    [Queue || Queue <- all_queues(), needs_majority(Queue), has_replica_on(Node, Queue),
              not is_accepted(queue_label(Queue), AcceptedLoss)].

find_unready_stream(Streams, Node, Members) ->
    case lists:search(fun(Stream) -> not other_replicas_catch_up(Stream, Node) end, Streams) of
        false ->
            Survey = survey_replicas(Members),
            lists:search(fun(Stream) -> not most_other_replicas_run(Stream, Node, Survey) end, Streams);
        Behind ->
            Behind
    end.

%% The removal restarts the stream, which needs a majority of the other replicas. In an idle stream, a replica that
%% cannot start still seems to have caught up.
most_other_replicas_run(Stream, Node, #{nodes := Nodes} = Survey) ->
    Others = replica_nodes(Stream) -- [Node],
    Running = [Other || Other <- Others, lists:member(Other, Nodes), replica_problem(Other, Stream, Survey) =:= none],
    2 * length(Running) > length(Others).

%% Wait until a majority of the other replicas has the offset that is the newest now. A new replica of a stream is
%% listed long before it has all data.
other_replicas_catch_up(Stream, Node) ->
    Others = replica_nodes(Stream) -- [Node],
    case [Offset || {Offset, _} <- maps:values(replication_state(Stream))] of
        [] ->
            false;
        Offsets ->
            Newest = lists:max(Offsets),
            wait_until(fun() ->
                State = replication_state(Stream),
                CaughtUp = [Other || Other <- Others, element(1, maps:get(Other, State, {-1, 0})) >= Newest],
                2 * length(CaughtUp) > length(Others)
            end)
    end.

%% Return #{Node => {Offset, Timestamp}}, which is empty if the writer does not respond.
replication_state(Stream) ->
    try osiris_writer:query_replication_state(amqqueue:get_pid(Stream)) catch _:_ -> #{} end.

%% A stream's list of replicas changes some time after its replicas do.
remove_member(#{node := Node, members := Members, store := Store, is_running := IsRunning, restores := Restores,
                accepted_loss := AcceptedLoss, timeout := Timeout}) ->
    {Replacements, Pending} = {replacements_of(Node), pending_replicas()},
    add_pending_replicas([pending_entry(Count, Queue)
                          || Restores, Queue <- queues_to_preserve(Node, AcceptedLoss),
                             Count <- [length(replica_nodes(Queue))],
                             Count =:= count_before_hand_on(Node, Queue, Replacements),
                             %% Any other even count is taken for an operator's own hand-on.
                             not IsRunning orelse Count rem 2 =:= 1 orelse Count =:= 2 andalso length(Members) > 2
                                 orelse lists:member(pending_entry(Count + 1, Queue), Pending)]),
    remove_replicas(Node, AcceptedLoss),
    HasNoReplicas = wait_until(fun() -> queues_to_preserve(Node, AcceptedLoss) =:= [] end),
    HasNoReplicas andalso remove_from_mqtt_tracker(Node, Members),
    Result = case {HasNoReplicas, IsRunning} of
        {true, false} -> forget_node(Node, Store, Timeout);
        {true, true} -> reset_and_forget(Node, Store, Timeout);
        {false, _} -> {copies_left, length(queues_to_preserve(Node, AcceptedLoss))}
    end,
    Result =:= ok andalso remove_from_coordinator(Node, stream_coordinators(Members, Node)),
    %% Entries that stay only give replicas to a later member of this name, so they do not fail the removal.
    Result =:= ok andalso (catch drop_entries_of(atom_to_binary(Node, utf8))),
    Result.

drop_entries_of(NodeName) ->
    drop_pending_replicas([Entry || [What | _] = Entry <- pending_replicas(), hd(lists:flatten([What])) =:= NodeName]).

remove_replicas(Node, AcceptedLoss) ->
    rabbit_quorum_queue:shrink_all(Node),
    case erlang:function_exported(rabbit_stream_queue, delete_all_replicas, 1) of
        true -> rabbit_stream_queue:delete_all_replicas(Node);
        false -> [delete_stream_replica(Queue, Node)
                  || Queue <- queues_to_preserve(Node, AcceptedLoss), is_stream(Queue)]
    end.

%% Before 3.12, the MQTT plugin accepts clients only while a Raft group of its own has a quorum. RabbitMQ leaves a
%% forgotten node in that group, until an operator runs rabbitmqctl decommission_mqtt_node.
remove_from_mqtt_tracker(Node, Members) ->
    case raft_servers(mqtt_node, Members, Node) of
        [] -> true;
        Servers -> remove_from_raft_group(Node, Servers)
    end.

%% forget_node/1 is what rabbitmqctl forget_cluster_node calls since 3.13. It does nothing on a member that does not run
%% the coordinator, and fails during an election, so the removal from the Raft group follows in any case.
remove_from_coordinator(_, []) ->
    true;
remove_from_coordinator(Node, Coordinators) ->
    erlang:function_exported(rabbit_stream_coordinator, forget_node, 1)
        andalso rabbit_stream_coordinator:forget_node(Node),
    remove_from_raft_group(Node, Coordinators).

%% A reset notifies the other members, deletes the node's data, and disconnects the node, also from this member.
reset_and_forget(Node, Store, Timeout) ->
    case rpc:call(Node, rabbit, stop, [], Timeout) of
        ok ->
            case reset_node(Node, Timeout) of
                ok ->
                    forget_node(Node, Store, Timeout);
                {badrpc, nodedown} ->
                    forget_node(Node, Store, Timeout);
                ResetError ->
                    start_without_import(Node, Timeout),
                    ResetError
            end;
        StopError ->
            {not_stopped, StopError}
    end.

reset_node(Node, Timeout) ->
    case erlang:function_exported(rabbit_db, reset, 0) of
        true -> rpc:call(Node, rabbit_db, reset, [], Timeout);
        false -> rpc:call(Node, rabbit_mnesia, reset, [], Timeout)
    end.

forget_node(Node, Store, Timeout) ->
    Result = try
        case has_db_cluster() of
            true -> rabbit_db_cluster:forget_member(Node, false);
            false -> rabbit_mnesia:forget_cluster_node(Node, false)
        end
    catch
        throw:Thrown -> Thrown
    end,
    case Result of
        ok -> await_metadata(Store, Timeout);
        {error, {not_a_cluster_node, _}} -> await_metadata(Store, Timeout);
        _ -> Result
    end.

await_metadata(Store, Timeout) ->
    case Store =:= khepri andalso erlang:function_exported(rabbit_khepri, fence, 1) of
        true -> rabbit_khepri:fence(Timeout);
        false -> ok
    end.
