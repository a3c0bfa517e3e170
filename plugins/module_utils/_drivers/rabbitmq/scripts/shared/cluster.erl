%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Membership, locking and waiting.
-module(cluster).
-export([has_db_cluster/0, members/1, connected_nodes/0, with_change_lock/2, wait_until/1]).

%% Return true if this release has rabbit_db_cluster, which serves both Mnesia and Khepri.
has_db_cluster() ->
    erlang:function_exported(rabbit_db_cluster, join, 2).

%% Return the members that this node lists in its metadata store.
members(Store) ->
    case Store of
        mnesia -> mnesia:system_info(db_nodes);
        khepri -> rabbit_nodes:list_members()
    end.

connected_nodes() ->
    [node() | nodes()].

%% Run Change, or return `aborted` at once if another change holds the lock on this node or on one of Members.
%% The lock is on the brokers because a script keeps running after the run that sent it is killed.
with_change_lock(Members, Change) ->
    global:trans({selfheal_cluster_change, self()}, Change, lists:usort([node() | Members]), 0).

%% Return true as soon as Condition does, or false after ten seconds.
wait_until(Condition) ->
    poll(Condition, erlang:monotonic_time(second) + 10).

poll(Condition, Deadline) ->
    Condition() orelse erlang:monotonic_time(second) < Deadline andalso begin
        timer:sleep(200),
        poll(Condition, Deadline)
    end.
