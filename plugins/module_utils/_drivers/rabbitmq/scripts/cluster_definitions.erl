%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Reports the definitions of a cluster, to compare a new node's with. Runs on a member, and changes nothing.
%%
%% Inputs
%%   none
%% Result
%%   [{Kind, Name, Hash}]
%% Steps
%%   1. List the virtual hosts, users, permissions, policies, parameters, exchanges, queues and bindings, and hash the
%%      value of each.
-module(cluster_definitions).
-export([main/1]).
-import(contents, [definitions/0]).

main(#{}) ->
    definitions().
