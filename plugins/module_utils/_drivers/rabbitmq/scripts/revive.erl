%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Undoes a drain, as `rabbitmq-upgrade revive` does. Runs on the drained node.
%%
%% Inputs
%%   none
%% Result
%%   true | false   whether the node was revived
%% Steps
%%   1. Start the replicas, resume the listeners, and clear the maintenance state.
-module(revive).
-export([main/1]).

main(_) ->
    rabbit_maintenance:revive() =:= ok.
