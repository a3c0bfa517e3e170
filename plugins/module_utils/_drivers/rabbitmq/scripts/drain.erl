%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Drains a node, as `rabbitmq-upgrade drain` does. Runs on that node.
%%
%% Inputs
%%   none
%% Result
%%   true | false   whether the drain has run to its end
%% Steps
%%   1. Drain. On 3.10 that aborts if a client is just connecting, so it is repeated for up to ten seconds.
-module(drain).
-export([main/1]).
-import(cluster, [wait_until/1]).

main(_) ->
    wait_until(fun() -> (catch rabbit_maintenance:drain()) =:= ok end).
