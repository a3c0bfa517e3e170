%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Finds the members whose Khepri store has diverged from the cluster's.
%%
%% A node that lost its disk and loaded definitions at boot has a Raft log of its own. If it then rejoins by itself, it
%% keeps the entries that have the same index and term as the cluster's, and with them its own queues (4.2, 4.3).
-module(divergence).
-export([diverged_queues/2]).
-import(queues, [replica_nodes/1, queue_label/1]).

%% Return {Node, Label} for each queue that Node lists on itself alone, unlike most members. Queues are this node's
%% records. All Members must respond, because RabbitMQ calls each of them to list queues.
diverged_queues(Members, Queues) ->
    Homes = maps:from_list([{amqqueue:get_name(Queue), catch amqqueue:qnode(Queue)} || Queue <- Queues]),
    Replies = results(Members, erpc:multicall(Members, rabbit_amqqueue, list_local_names, [], 10000)),
    Disputed = lists:usort([Name || {Node, Names} <- Replies, Name <- Names,
                                    maps:get(Name, Homes, Node) =/= Node]),
    case [Name || Name <- Disputed, outvoted_members(Name, Members) =/= []] of
        [] ->
            [];
        Suspects ->
            %% A member may not have applied the latest changes yet.
            timer:sleep(2000),
            lists:append([outvoted_members(Name, Members) || Name <- Suspects])
    end.

%% Return {Node, Label} for each member that lists the queue on itself alone, if no majority agrees.
outvoted_members(Name, Members) ->
    Replies = results(Members, erpc:multicall(Members, rabbit_amqqueue, lookup, [Name], 10000)),
    Records = [{Node, Queue} || {Node, {ok, Queue}} <- Replies],
    Lists = [catch replica_nodes(Queue) || {_, Queue} <- Records],
    [{Node, queue_label(Queue)}
     || {{Node, Queue}, [Only]} <- lists:zip(Records, Lists), Only =:= Node,
        2 * length([List || List <- Lists, List =:= [Node]]) =< length(Lists)].

%% Return {Node, Result} for each member. Raises if a call fails, because that member may be the one that has diverged.
results(Members, Replies) ->
    Unwrap = fun(Node, {ok, Result}) -> {Node, Result}; (_, {error, {erpc, Reason}}) -> error(Reason) end,
    lists:zipwith(Unwrap, Members, Replies).
