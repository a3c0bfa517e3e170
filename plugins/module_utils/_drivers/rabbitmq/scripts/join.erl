%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Joins this node to a cluster. Runs on the node that joins, and DELETES ITS DATABASE.
%%
%% Inputs
%%   seed        the member to join
%%   members     the running members, which are locked against other changes
%%   is_listed   true if Mnesia still lists this node from before it lost its disk
%%   timeout     milliseconds for each remote call
%% Result
%%   ok | {ok, already_member}
%%   aborted            another change holds the lock
%%   {clients, Count}   some clients could not be disconnected
%%   not_alone          this node has peers or data by now
%%   anything else      an error of RabbitMQ
%% Steps
%%   1. Take the lock.
%%   2. Disconnect all clients. Otherwise a message that is confirmed after step 3 would be deleted.
%%   3. Check again that this node has no peers and no data.
%%   4. If this node is still listed, stop RabbitMQ here and have the seed forget this node.
%%   5. Join. RabbitMQ 3 must be stopped for that and is started again; RabbitMQ 4 restarts by itself.
%%   6. Serve clients again, whatever the result.
-module(join).
-export([main/1]).
-import(cluster, [has_db_cluster/0, with_change_lock/2]).
-import(clients, [begin_maintenance/2, disconnect_clients/3, end_maintenance/3]).
-import(contents, [local_data/0]).

main(#{seed := Seed, members := Members, is_listed := IsListed, timeout := Timeout}) ->
    with_change_lock(Members, fun() -> join_if_empty(Seed, IsListed, Timeout) end).

join_if_empty(Seed, IsListed, Timeout) ->
    {ok, [MajorVersion | _]} = application:get_key(rabbit, vsn),
    Maintenance = begin_maintenance(node(), Timeout),
    try
        Disconnected = disconnect_clients(node(), Maintenance, Timeout),
        case {Disconnected, own_members(), local_data()} of
            {ok, [_], []} -> forget_and_join(MajorVersion, IsListed, Seed, Timeout);
            {ok, _, _} -> not_alone;
            {Error, _, _} -> Error
        end
    after
        try end_maintenance(node(), Maintenance, Timeout) catch _:_ -> ok end
    end.

forget_and_join(MajorVersion, IsListed, Seed, Timeout) ->
    Forget = fun() -> forget_this_node(Seed, Timeout) end,
    Join = fun() -> join_cluster(Seed) end,
    case {MajorVersion, IsListed} of
        {$3, false} -> while_stopped(Join);
        {$3, true} -> while_stopped(fun() -> if_ok(Forget(), Join) end);
        {_, true} -> if_ok(while_stopped(Forget), Join);
        {_, false} -> Join()
    end.

if_ok(ok, Next) -> Next();
if_ok(Error, _) -> Error.

while_stopped(Work) ->
    rabbit:stop(),
    try Work() after rabbit:start() end.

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
