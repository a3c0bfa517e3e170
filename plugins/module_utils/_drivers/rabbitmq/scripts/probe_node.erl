%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Probes the host of an unreachable node to determine whether the node runs. Runs on a member, and changes nothing.
%%
%% Inputs
%%   host        the host in the node's name, as a string
%%   base_name   the part of the name before the @, as a binary
%%   port        the distribution port of all nodes, or `epmd` if epmd assigns ports
%%   epmd_port   the port of epmd
%%   timeout     milliseconds for each response of the host
%% Result
%%   gone        the host refuses the port, or its epmd does not list the node
%%   runs        the host accepts the connection, or its epmd lists the node
%%   silent      no clear response
%% Steps
%%   1. With a fixed port, connect to the port.
%%   2. Otherwise request the list of names from epmd. erl_epmd:port_please cannot be used: it returns the same for an
%%      epmd without the node and for an epmd that does not respond (OTP 25 to 29).
-module(probe_node).
-export([main/1]).

main(#{host := Host, base_name := BaseName, port := Port, epmd_port := EpmdPort, timeout := Timeout}) ->
    case Port of
        epmd -> probe_epmd(Host, EpmdPort, BaseName, Timeout);
        _ -> probe_port(Host, Port, Timeout)
    end.

probe_port(Host, Port, Timeout) ->
    case connect(Host, Port, Timeout) of
        {error, econnrefused} -> gone;
        {ok, _} -> runs;
        _ -> silent
    end.

probe_epmd(Host, EpmdPort, BaseName, Timeout) ->
    case connect(Host, EpmdPort, Timeout) of
        {ok, Socket} ->
            NamesRequest = <<0, 1, $n>>,
            ok = gen_tcp:send(Socket, NamesRequest),
            case read_until_closed(Socket, <<>>, Timeout) of
                <<_:32, Names/binary>> ->
                    case binary:match(<<$\n, Names/binary>>, <<$\n, "name ", BaseName/binary, " at port ">>) of
                        nomatch -> gone;
                        _ -> runs
                    end;
                _ ->
                    silent
            end;
        _ ->
            silent
    end.

connect(Host, Port, Timeout) ->
    Family = case inet:getaddr(Host, inet) of {ok, _} -> inet; _ -> inet6 end,
    gen_tcp:connect(Host, Port, [Family, binary, {active, false}], Timeout).

%% Return the whole response, or <<>> if it is incomplete.
read_until_closed(Socket, Received, Timeout) ->
    case gen_tcp:recv(Socket, 0, Timeout) of
        {ok, More} -> read_until_closed(Socket, <<Received/binary, More/binary>>, Timeout);
        {error, closed} -> Received;
        {error, _} -> <<>>
    end.
