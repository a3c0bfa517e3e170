%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Joins this node to a cluster. Runs on the node that joins, and DELETES ITS DATABASE.
%%
%% Inputs
%%   seed        the member to join
%%   members     the running members, which are locked against other changes
%%   is_listed   true if Mnesia still lists this node from before it lost its disk
%%   compared    the fingerprints of this node's definitions, when they were compared with the cluster's
%%   timeout     milliseconds for each remote call
%% Result
%%   ok | {ok, already_member}
%%   aborted            another change holds the lock
%%   {clients, Count}   some clients could not be disconnected
%%   not_alone          this node has peers by now
%%   not_empty          this node has other definitions by now, or is not known to be without data
%%   no_members         this node has no member list
%%   store_not_ready    this node did not become the leader of its own Khepri store
%%   anything else      an error of RabbitMQ
%% Steps
%%   1. Take the lock, and make sure that this node's own Khepri writes cannot reach the cluster.
%%   2. Disconnect all clients. Otherwise a message that is confirmed after step 3 would be deleted.
%%   3. Check again that this node has no peers and no data, and no new or changed definition.
%%   4. Delete this node's empty classic queues and streams, and its Ra servers.
%%   5. If this node is still listed, stop RabbitMQ here and have the seed forget this node. RabbitMQ 4 is
%%      started again and accepts clients, so steps 2 to 4 are repeated.
%%   6. Join. RabbitMQ 3 must be stopped for that and is started again. RabbitMQ 4 restarts by itself, unless that
%%      would import the node's definitions over the cluster's.
%%   7. Serve clients again, and restore the node's limits and the cluster's name and tags, whatever the result.
-module(join).
-export([main/1]).
-import(cluster, [has_db_cluster/0, with_change_lock/2, wait_until/1, detach_metadata_store/1]).
-import(clients, [begin_maintenance/2, disconnect_clients/3, end_maintenance/3]).
-import(contents, [local_data/0, definitions/0, imported/1, fingerprints/1]).
-import(boot_import, [start_without_import/2, import_all/0, import_deferred_queues/0]).
-import(queues, [all_queues/0, is_stream/1]).

main(#{seed := Seed, members := Members, is_listed := IsListed, compared := Compared, timeout := Timeout}) ->
    with_change_lock(Members, fun() ->
        case detach_metadata_store(node()) of
            true ->
                Join = fun() -> join_if_empty(Seed, IsListed, Compared, Timeout) end,
                with_same_name_and_tags(Seed, fun() -> with_same_limits(Join, Timeout) end, Timeout);
            false -> store_not_ready
        end
    end).

%% When this node starts as a member, it overwrites the cluster's name and tags with those in its configuration.
with_same_name_and_tags(Seed, Work, Timeout) ->
    Read = fun(Key) -> rpc:call(Seed, rabbit_runtime_parameters, value_global, [Key], Timeout) end,
    Before = [{Key, Read(Key)} || Key <- [cluster_name, cluster_tags]],
    try
        Work()
    after
        [case Value of
             {badrpc, _} -> ok;
             not_found -> rpc:call(Seed, rabbit_runtime_parameters, clear_global, [Key, <<"selfheal.cluster">>], Timeout);
             _ -> rpc:call(Seed, rabbit_runtime_parameters, set_global, [Key, Value, <<"selfheal.cluster">>], Timeout)
         end
         || {Key, Value} <- Before, Read(Key) =/= Value]
    end.

%% A restart discards the limits that were set with rabbitmqctl. The alarm that they had ended would block all publishers.
with_same_limits(Work, Timeout) ->
    ReadDisk = fun() -> rpc:call(node(), rabbit_disk_monitor, get_disk_free_limit, [], Timeout) end,
    ReadMemory = fun() -> rpc:call(node(), vm_memory_monitor, get_vm_memory_high_watermark, [], Timeout) end,
    {Disk, Memory} = {ReadDisk(), ReadMemory()},
    try
        Work()
    after
        [rpc:call(node(), rabbit_disk_monitor, set_disk_free_limit, [Disk], Timeout)
         || is_integer(Disk), ReadDisk() =/= Disk],
        [rpc:call(node(), vm_memory_monitor, set_vm_memory_high_watermark, [Memory], Timeout)
         || is_number(Memory) orelse element(1, Memory) =/= badrpc, ReadMemory() =/= Memory]
    end.

join_if_empty(Seed, IsListed, Compared, Timeout) ->
    {ok, [MajorVersion | _]} = application:get_key(rabbit, vsn),
    Maintenance = begin_maintenance(node(), Timeout),
    try
        Disconnected = disconnect_clients(node(), Maintenance, Timeout),
        %% Khepri lists no members while it restarts; see remove_replicas.erl.
        wait_until(fun() -> own_members() =/= [] end),
        Definitions = definitions(),
        Changed = fingerprints(Definitions -- imported(Definitions)) -- Compared,
        case {Disconnected, own_members(), local_data(), Changed} of
            {ok, [_], [], []} ->
                delete_raft_servers(),
                forget_and_join(MajorVersion, IsListed, Seed, Timeout, fun() ->
                    join_if_empty(Seed, false, Compared, Timeout)
                end);
            {ok, [_], _, _} ->
                not_empty;
            {ok, [_, _ | _], _, _} ->
                not_alone;
            {ok, _, _, _} ->
                no_members;
            {Error, _, _, _} ->
                Error
        end
    after
        try end_maintenance(node(), Maintenance, Timeout) catch _:_ -> ok end
    end.

%% With Khepri, the reset keeps these servers (4.2.5). They would start again under the names of the cluster's servers,
%% each as the leader of a group of its own. A quorum queue is not deleted as a queue: if its server follows the
%% cluster's leader, that would delete the cluster's queue. A stream has a unique id.
%% A classic queue that is not deleted can take the place of the cluster's queue of that name after the join (4.2.5).
delete_raft_servers() ->
    [rpc:call(node(), rabbit_amqqueue, delete, [Queue, false, false, <<"selfheal.cluster">>], 10000)
     || Queue <- all_queues(), is_stream(Queue) orelse amqqueue:is_classic(Queue)],
    [ra:force_delete_server(quorum_queues, {RaName, node()})
     || {RaName, _} <- ra_directory:list_registered(quorum_queues)],
    [ra:force_delete_server(coordination, {RaName, node()})
     || {rabbit_stream_coordinator = RaName, _} <- ra_directory:list_registered(coordination)].

%% CheckAgainAndJoin is an argument, because the functions of an embedded script cannot call each other in a cycle.
forget_and_join(MajorVersion, IsListed, Seed, Timeout, CheckAgainAndJoin) ->
    Forget = fun() -> forget_this_node(Seed, Timeout) end,
    Join = fun() -> join_cluster(Seed) end,
    case {MajorVersion, IsListed} of
        {$3, false} -> while_stopped(Join);
        {$3, true} -> while_stopped(fun() -> if_ok(Forget(), Join) end);
        {_, true} -> if_ok(while_stopped(Forget), CheckAgainAndJoin);
        {_, false} ->
            case rabbit_definitions:has_configured_definitions_to_load() of
                true -> while_stopped(Join);
                false -> Join()
            end
    end.

if_ok(ok, Next) -> Next();
if_ok(Error, _) -> Error.

while_stopped(Work) ->
    rabbit:stop(),
    try Work() after start_again() end.

%% A node that is still alone imports its definitions, because the join may have failed after its reset.
start_again() ->
    case rabbit_definitions:has_configured_definitions_to_load() of
        true ->
            ok = start_without_import(node(), infinity),
            wait_until(fun() -> own_members() =/= [] end),
            case own_members() of
                [_] -> import_all();
                _ -> import_deferred_queues()
            end;
        false ->
            rabbit:start()
    end.

own_members() ->
    case has_db_cluster() of
        true -> rabbit_nodes:list_members();
        false -> rabbit_nodes:all()
    end.

forget_this_node(Seed, Timeout) ->
    Result = case has_db_cluster() of
        true -> rpc:call(Seed, rabbit_db_cluster, forget_member, [node(), false], Timeout);
        false -> rpc:call(Seed, rabbit_mnesia, forget_cluster_node, [node(), false], Timeout)
    end,
    case Result of
        {error, {not_a_cluster_node, _}} -> ok;
        _ -> Result
    end.

join_cluster(Seed) ->
    case has_db_cluster() of
        true -> rabbit_db_cluster:join(Seed, disc);
        false -> rabbit_mnesia:join_cluster(Seed, disc)
    end.
