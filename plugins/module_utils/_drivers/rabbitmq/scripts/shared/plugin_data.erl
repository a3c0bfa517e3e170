%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Finds the messages that plugins keep on one node, outside any queue.
-module(plugin_data).
-export([plugin_data/1]).

%% Return {Kind, Scope, Name} for each kind of message that would be lost with the node's disk.
plugin_data(Node) ->
    delayed_exchanges(Node) ++ retained_messages(Node).

%% The plugin rabbitmq_delayed_message_exchange has one Mnesia table on each node. A node that does not respond may hold
%% messages of every such exchange. Elements 2 and 3 of an exchange are its name and type.
delayed_exchanges(Node) ->
    Labels = [{<<"exchange">>, VHost, Name}
              || Exchange <- rabbit_exchange:list(), element(3, Exchange) =:= 'x-delayed-message',
                 {resource, VHost, _, Name} <- [element(2, Exchange)]],
    Table = list_to_atom("rabbit_delayed_message" ++ atom_to_list(Node)),
    case Labels =/= [] andalso call_if_connected(Node, fun() -> rpc:call(Node, ets, info, [Table, size], 2000) end) of
        Size when Size =:= 0; Size =:= undefined -> [];
        _ -> Labels
    end.

%% The plugin rabbitmq_mqtt has one DETS file for each virtual host on each node. A node that does not respond may hold
%% retained messages if any running member has such a file.
retained_messages(Node) ->
    MayHold = case retained_tables(Node) of
        unknown -> [Other || Other <- [node() | nodes()] -- [Node], [_ | _] <- [retained_tables(Other)]] =/= [];
        Own -> lists:any(fun(Table) -> rpc:call(Node, dets, info, [Table, size], 2000) =/= 0 end, Own)
    end,
    [{<<"plugin">>, <<"mqtt">>, <<"retained">>} || MayHold].

retained_tables(Node) ->
    case call_if_connected(Node, fun() -> rpc:call(Node, dets, all, [], 2000) end) of
        All when is_list(All) ->
            [Table || Table <- All, string:find(io_lib:format("~p", [Table]), "mqtt_retained") =/= nomatch];
        _ ->
            unknown
    end.

call_if_connected(Node, Call) ->
    lists:member(Node, [node() | nodes()]) andalso Call().
