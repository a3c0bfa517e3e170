%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Reports what a node would lose by joining a cluster. Runs on a node without peers, and changes nothing.
%%
%% Inputs
%%   store     mnesia | khepri
%% Result
%%   joined       the node has peers by now
%%   no_members   the node has no member list
%%   {[{Kind, Name}], [{Kind, Name, Hash}], [{Kind, Name, Hash}], [Fingerprint]}
%%             up to ten items of its data, its definitions, those that it imports at boot, and the fingerprints of its
%%             definitions and of the defaults
%% Steps
%%   1. Check that the node lists only itself.
%%   2. List its data, and its definitions except those that RabbitMQ creates from its configuration.
-module(lone_node_contents).
-export([main/1]).
-import(cluster, [members/1]).
-import(contents, [local_data/0, definitions/0, imported/1, fingerprints/1, definition/3, qualified/2,
                   default_users/0]).

main(#{store := Store}) ->
    case members(Store) of
        [_] ->
            Definitions = definitions(),
            Imported = imported(Definitions) ++ [One || One <- boot_parameters(), lists:member(One, Definitions)],
            Defaults = default_definitions() ++ [One || {<<"password">>, _, 0} = One <- Definitions -- Imported],
            {lists:sublist(local_data(), 10), Definitions -- Defaults, Imported, fingerprints(Definitions)};
        [_, _ | _] ->
            joined;
        _ ->
            no_members
    end.

%% RabbitMQ writes these from its configuration at each start.
boot_parameters() ->
    ClusterName = rabbit_data_coercion:to_binary(application:get_env(rabbit, cluster_name, <<>>)),
    [definition(<<"global parameter">>, <<"cluster_name">>, ClusterName),
     definition(<<"global parameter">>, <<"cluster_tags">>, application:get_env(rabbit, cluster_tags, []))].

default_definitions() ->
    {ok, VHost} = application:get_env(rabbit, default_vhost),
    {ok, User} = application:get_env(rabbit, default_user),
    {ok, Tags} = application:get_env(rabbit, default_user_tags),
    {ok, [Configure, Write, Read]} = application:get_env(rabbit, default_permissions),
    Default = #{name => User, tags => Tags, configure => Configure, write => Write, read => Read},
    [definition(<<"virtual host">>, VHost, []),
     definition(<<"description of virtual host">>, VHost, <<"Default virtual host">>)
     | [definition(<<"default_queue_type of virtual host">>, Name, default_queue_type())
        || Name <- rabbit_vhost:list_names()]]
        ++ lists:flatmap(fun user_with_permissions/1, [{VHost, Default} | default_users()]).

user_with_permissions({VHost, #{name := Name, tags := Tags} = User}) ->
    Grant = maps:merge(maps:with([configure, write, read], User), #{user => Name, vhost => VHost}),
    [definition(<<"user">>, Name, Tags), definition(<<"permissions of">>, qualified(Name, VHost), Grant)].

default_queue_type() ->
    case erlang:function_exported(rabbit_queue_type, default_alias, 0) of
        true -> rabbit_queue_type:default_alias();
        false -> classic
    end.
