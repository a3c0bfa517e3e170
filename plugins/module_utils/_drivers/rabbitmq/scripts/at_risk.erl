%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Reports the queues and streams that would be lost with a node. Runs on another member, and changes nothing.
%%
%% Inputs
%%   node         the member that would be removed
%%   members      the running members
%%   is_emptied   true if the node has already lost its replicas, and will rejoin
%% Result
%%   [{Kind, VHost, Name}]   sorted; Kind is <<"queue">>, <<"stream">>, <<"transient">>, <<"exchange">> or <<"plugin">>
%% Steps
%%   1. Determine which replicas can vote now.
%%   2. List the queues and streams with a replica on the node, except exclusive queues.
%%   3. Keep each that has no other running replica, or that needs a majority and would have none.
%%   4. Add the messages that plugins keep on the node, and those that go with its clients.
-module(at_risk).
-export([main/1]).
-import(classic, [deleted_with_consumers/4, deleted_with_owners/3]).
-import(queues, [all_queues/0]).
-import(replica_states, [survey_replicas/1, queues_at_risk/3]).

main(#{node := Node, members := Members, is_emptied := IsEmptied}) ->
    Queues = [Queue || lists:member(Node, Members), Queue <- all_queues()],
    Consumed = deleted_with_consumers(Node, Queues, Members, 1000) ++ deleted_with_owners(Node, Queues, 1000),
    lists:usort(queues_at_risk(Node, IsEmptied, survey_replicas(Members)) ++ Consumed).
