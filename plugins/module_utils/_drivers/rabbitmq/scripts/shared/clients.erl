%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Disconnects the clients of a node, which would otherwise lose confirmed messages when the node deletes its data.
%%
%% RabbitMQ's own drain is not enough. On 3.10.8 it aborts if a client is just connecting, and leaves the other clients
%% connected; 4.3.6 disconnects all. Shovels and federation links are clients inside the node. No drain disconnects
%% them, and they reconnect by themselves.
%%
%% Timeout is in milliseconds, for each call to Node.
-module(clients).
-export([begin_maintenance/2, disconnect_clients/3, end_maintenance/3]).

%% Drain Node and stop its plugins that act as clients. Return what the other two functions need. Never raises.
begin_maintenance(Node, Timeout) ->
    DrainResult = drain(Node, Timeout),
    ClientPlugins = [rabbitmq_shovel, rabbitmq_federation, rabbitmq_exchange_federation, rabbitmq_queue_federation,
                     rabbitmq_tracing],
    Applications = list_or_empty(rpc:call(Node, application, which_applications, [], Timeout)),
    Plugins = [Name || {Name, _, _} <- Applications, lists:member(Name, ClientPlugins)],
    Plugins =:= [] orelse rpc:call(Node, rabbit, stop_apps, [Plugins], Timeout),
    #{drain_result => DrainResult, stopped_plugins => Plugins}.

%% Suspend the listeners of Node and kill its connections until no channel is left. Repeat a drain that had aborted.
%% Return `ok`, {clients, Count} if some remain after about ten seconds, or {badrpc, Reason}.
disconnect_clients(Node, #{drain_result := DrainResult}, Timeout) ->
    [rpc:call(Node, ranch, suspend_listener, [Listener], Timeout) || Listener <- listeners(Node, Timeout)],
    case kill_connections(Node, Timeout, 200) of
        ok ->
            DrainResult =:= ok orelse drain(Node, Timeout),
            ok;
        Error ->
            Error
    end.

%% Undo the other two functions, so that Node serves clients again.
end_maintenance(Node, #{stopped_plugins := Plugins}, Timeout) ->
    rpc:call(Node, rabbit_maintenance, revive, [], Timeout),
    [rpc:call(Node, ranch, resume_listener, [Listener], Timeout) || Listener <- listeners(Node, Timeout)],
    Plugins =:= [] orelse rpc:call(Node, rabbit, start_apps, [Plugins], Timeout).

drain(Node, Timeout) ->
    rpc:call(Node, rabbit_maintenance, drain, [], Timeout).

kill_connections(Node, Timeout, Retries) ->
    Network = [Pid || Listener <- listeners(Node, Timeout),
                      Pid <- list_or_empty(rpc:call(Node, ranch, procs, [Listener, connections], Timeout))],
    Connections = Network ++ list_or_empty(rpc:call(Node, rabbit_direct, list_local, [], Timeout)),
    [exit(Pid, kill) || Pid <- Connections],
    case {Connections, rpc:call(Node, rabbit_channel, list_local, [], Timeout)} of
        {[], []} ->
            ok;
        {_, {badrpc, _} = Error} ->
            Error;
        {_, Channels} when Retries =:= 0 ->
            {clients, length(Connections ++ Channels)};
        _ ->
            timer:sleep(50),
            kill_connections(Node, Timeout, Retries - 1)
    end.

listeners(Node, Timeout) ->
    case rpc:call(Node, ranch, info, [], Timeout) of
        #{} = Listeners -> maps:keys(Listeners);
        _ -> []
    end.

list_or_empty([_ | _] = List) -> List;
list_or_empty(_) -> [].
