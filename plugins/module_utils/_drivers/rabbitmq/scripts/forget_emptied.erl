%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Removes from Mnesia's member list a node that lost its disk and now runs alone. Runs on another member, and only
%% with Mnesia.
%%
%% Inputs
%%   node      the emptied node
%%   members   the running members, which are locked against other changes
%% Result
%%   ok
%%   aborted         another change holds the lock
%%   anything else   an error of RabbitMQ
%% Steps
%%   1. Take the lock.
%%   2. Forget the node through rabbit_mnesia, because RabbitMQ 4's rabbit_db_cluster refuses while RabbitMQ runs on the
%%      node. Mnesia still refuses a node that shares its tables by now.
-module(forget_emptied).
-export([main/1]).
-import(cluster, [with_change_lock/2]).

main(#{node := Node, members := Members}) ->
    with_change_lock(Members, fun() ->
        try rabbit_mnesia:forget_cluster_node(Node, false) catch throw:Error -> Error end
    end).
