%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Reports a node's view of its cluster. Runs on every node, and changes nothing.
%%
%% Inputs
%%   timeout   milliseconds for the node monitor to report partitions
%% Result
%%   stopped   RabbitMQ does not run on this Erlang node
%%   {Version, Store, Members, RunningMembers, Partitions | unknown, Alarms, IsDrained}
%% Steps
%%   1. Determine the metadata store. Before 4.2 it is Mnesia unless the feature flag khepri_db is on; 4.3 has only
%%      Khepri.
%%   2. Read the members, partitions, alarms and maintenance state, with functions that return at once even while a
%%      peer is frozen (measured on 3.10, 4.0 and 4.3).
-module(node_status).
-export([main/1]).
-import(cluster, [members/1, connected_nodes/0]).

main(#{timeout := Timeout}) ->
    case erlang:function_exported(rabbit, is_running, 0) andalso rabbit:is_running() of
        false ->
            stopped;
        true ->
            {ok, Version} = application:get_key(rabbit, vsn),
            Store = metadata_store(),
            Members = members(Store),
            {Running, Partitions} = case Store of
                mnesia -> {mnesia:system_info(running_db_nodes), partitions(Timeout)};
                khepri -> {[Member || Member <- Members, lists:member(Member, connected_nodes())], []}
            end,
            Alarms = [atom_to_binary(Resource, utf8)
                      || {{resource_limit, Resource, _}, _} <- rabbit_alarm:get_alarms()],
            IsDrained = erlang:function_exported(rabbit_maintenance, is_being_drained_local_read, 1)
                andalso rabbit_maintenance:is_being_drained_local_read(node()),
            {Version, Store, Members, Running, Partitions, Alarms, IsDrained}
    end.

metadata_store() ->
    case erlang:function_exported(rabbit_mnesia, join_cluster, 2)
         andalso rabbit_feature_flags:is_enabled(khepri_db, non_blocking) =/= true of
        true -> mnesia;
        false -> khepri
    end.

partitions(Timeout) ->
    try gen_server:call(rabbit_node_monitor, partitions, Timeout) catch _:_ -> unknown end.
