%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Reports what a node would lose by joining a cluster. Runs on a node without peers, and changes nothing.
%%
%% Inputs
%%   store     mnesia | khepri
%% Result
%%   joined    the node has peers by now
%%   {[{Kind, Name}], [{Kind, Name, Hash}]}   up to ten items of its data, and its definitions
%% Steps
%%   1. Check that the node lists only itself.
%%   2. List its data, and its definitions except the defaults that RabbitMQ creates at the first boot.
-module(lone_node_contents).
-export([main/1]).
-import(cluster, [members/1]).
-import(contents, [local_data/0, definitions/0, hash/1, qualified/2]).

main(#{store := Store}) ->
    case members(Store) of
        [_] ->
            Defaults = default_definitions(),
            {lists:sublist(local_data(), 10), definitions() -- Defaults};
        _ ->
            joined
    end.

default_definitions() ->
    {ok, VHost} = application:get_env(rabbit, default_vhost),
    {ok, User} = application:get_env(rabbit, default_user),
    {ok, Tags} = application:get_env(rabbit, default_user_tags),
    {ok, [Configure, Write, Read]} = application:get_env(rabbit, default_permissions),
    Grant = [{configure, Configure}, {write, Write}, {read, Read}, {user, User}, {vhost, VHost}],
    [{<<"virtual host">>, VHost, 0},
     {<<"user">>, User, hash([{user, User}, {tags, Tags}])},
     {<<"permissions of">>, qualified(User, VHost), hash(Grant)}].
