%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Reports which members this member can call now. Runs on every member, and changes nothing.
%%
%% Erlang and Mnesia list a peer as running until the net tick fails, which takes about a minute.
%%
%% Inputs
%%   nodes     the other members that respond to the driver
%%   store     mnesia | khepri
%%   timeout   milliseconds for all calls
%% Result
%%   {Reached, HasLeader}   HasLeader is always true with Mnesia
%% Steps
%%   1. Call each of the nodes that is connected.
%%   2. With Khepri, call the leader of the metadata store, and wait for an election if there is one. A consistent query
%%      would send heartbeats to a member that lost its disk, which can crash the new store there.
-module(prove_quorum).
-export([main/1]).
-import(cluster, [connected_members/1, poll/2]).

main(#{nodes := Nodes, store := Store, timeout := Timeout}) ->
    Deadline = erlang:monotonic_time(millisecond) + Timeout,
    Peers = connected_members(Nodes) -- [node()],
    Replies = erpc:multicall(Peers, rabbit, is_running, [], Timeout),
    Reached = [Peer || {Peer, {ok, true}} <- lists:zip(Peers, Replies)],
    {Reached, Store =:= mnesia orelse Reached =/= [] andalso poll(fun leader_responds/0, Deadline)}.

leader_responds() ->
    element(1, ra:members({rabbitmq_metadata, node()}, 1000)) =:= ok.
