%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Reports the queues and streams that would be lost with a node. Runs on another member, and changes nothing.
%%
%% Inputs
%%   node            the member that would be removed
%%   emptied_nodes   the members that have already lost their replicas, and will rejoin
%% Result
%%   [{Kind, VHost, Name}]   sorted; Kind is <<"queue">> or <<"stream">>
%% Steps
%%   1. List the queues and streams with a replica on the node, except exclusive queues.
%%   2. Keep each that has no other running replica, or that needs a majority and has none running.
-module(at_risk).
-export([main/1]).
-import(queues, [queues_at_risk/2]).

main(#{node := Node, emptied_nodes := EmptiedNodes}) ->
    queues_at_risk(Node, EmptiedNodes).
