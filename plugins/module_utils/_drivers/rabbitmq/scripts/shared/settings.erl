%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Reads the settings of this node that decide what a join, a removal or a stop costs.
-module(settings).
-export([node_settings/1]).

%% Return {PreferredNodes, DiscNodes, {Cleanup, KeptNodes}, OwnAlarms, FreeBytes | unknown, CanDrain, PausesInMinority}.
%% The class NodeSettings in replies.py describes the elements.
node_settings(Store) ->
    {Preferred, DiscNodes} = case Store of
        mnesia -> {preferred_nodes(), mnesia:table_info(schema, disc_copies)};
        khepri -> {[], []}
    end,
    Alarms = [atom_to_binary(Resource, utf8)
              || {{resource_limit, Resource, Node}, _} <- rabbit_alarm:get_alarms(), Node =:= node()],
    Handling = application:get_env(rabbit, cluster_partition_handling, ignore),
    Pauses = Store =:= mnesia andalso Handling =:= pause_minority,
    {Preferred, DiscNodes, node_cleanup(), Alarms, free_bytes(), can_drain(), Pauses}.

preferred_nodes() ->
    case application:get_env(rabbit, cluster_partition_handling, ignore) of
        {pause_if_all_down, Nodes, _} -> Nodes;
        _ -> []
    end.

%% The clean-up forgets each member that is down and that the peer discovery backend does not list.
node_cleanup() ->
    Formation = application:get_env(rabbit, cluster_formation, []),
    Cleanup = proplists:get_value(node_cleanup, Formation, []),
    OnlyWarns = os:getenv("CLEANUP_ONLY_LOG_WARNING", proplists:get_value(cleanup_only_log_warning, Cleanup, true)),
    Forgets = Cleanup =/= [] andalso lists:member(OnlyWarns, [false, "false"])
        andalso is_pid(whereis(rabbit_peer_discovery_cleanup)),
    case Forgets andalso {rabbit_peer_discovery:backend(), application:get_env(rabbit, cluster_nodes, [])} of
        false -> {<<>>, []};
        {rabbit_peer_discovery_classic_config, {Nodes, _}} -> {<<"classic_config">>, Nodes};
        {rabbit_peer_discovery_classic_config, Nodes} -> {<<"classic_config">>, Nodes};
        {Backend, _} -> {atom_to_binary(Backend, utf8), []}
    end.

free_bytes() ->
    Free = rpc:call(node(), rabbit_disk_monitor, get_disk_free, [], 1000),
    Limit = rpc:call(node(), rabbit_disk_monitor, get_disk_free_limit, [], 1000),
    case is_number(Free) andalso is_number(Limit) of
        true -> trunc(Free - Limit);
        false -> unknown
    end.

%% The feature flag is optional only up to 3.10.
can_drain() ->
    case application:get_key(rabbit, vsn) of
        {ok, "3.10." ++ _} -> rabbit_feature_flags:is_enabled(maintenance_mode_status, non_blocking) =/= false;
        _ -> true
    end.
