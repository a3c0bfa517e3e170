%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later
%% Runs on each Erlang node of a soak. It records lost links, and reports them over a TCP port of its own, so that the
%% soak's checks make no distribution connection.
-module(soak_member).
-export([start/0]).

start() ->
    spawn(fun() ->
        ok = net_kernel:monitor_nodes(true, [nodedown_reason]),
        {ok, Listener} = gen_tcp:listen(9200, [{packet, line}, {active, false}, {reuseaddr, true}]),
        serve(Listener, [])
    end).

%% A request is one line with the nodes whose links are to be closed first. The reply has one list on each line.
serve(Listener, Before) ->
    {ok, Socket} = gen_tcp:accept(Listener),
    case gen_tcp:recv(Socket, 0) of
        {ok, Line} -> [close_link(list_to_atom(Name)) || Name <- string:lexemes(Line, " \n")];
        {error, _} -> ok
    end,
    Lists = [nodes(), synced(), connecting()],
    Losses = Before ++ losses(),
    gen_tcp:send(Socket, [[lists:join(" ", [io_lib:format("~s", [X]) || X <- L]), "\n"] || L <- Lists ++ [Losses]]),
    gen_tcp:close(Socket),
    serve(Listener, Losses).

close_link(Node) ->
    [catch port_close(Port) || {Peer, Port} <- erlang:system_info(dist_ctrl), Peer =:= Node].

synced() ->
    try gen_server:call(global_name_server, get_synced, 2000) catch exit:_ -> [] end.

%% net_kernel:nodes_info/0 would wait for each connection that is still being set up.
connecting() ->
    [element(2, Row) || Row <- ets:tab2list(sys_dist), element(4, Row) =/= up].

losses() ->
    receive
        {nodedown, Node, [{nodedown_reason, Reason}]} -> [io_lib:format("~s=~w", [Node, Reason]) | losses()];
        _ -> losses()
    after 0 -> []
    end.
