%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Reads the definitions that this node imports at each start, and starts RabbitMQ without that import.
-module(boot_import).
-export([file_entries/1, read_files/0, start_without_import/2, import_all/0, import_deferred_queues/0]).
-import(queues, [all_queues/0]).

%% Return the documents of definitions in the node's local files. A source on HTTPS is not read.
read_files() ->
    Source = application:get_env(rabbit, definitions, []),
    Paths = [application:get_env(rabbit, load_definitions, none),
             application:get_env(rabbitmq_management, load_definitions, none)
             | [Path || is_list(Source), {local_path, Path} <- Source]],
    [Document || Path <- Paths, Path =/= none, File <- files_at(Path), {ok, Body} <- [file:read_file(File)],
                 {ok, #{} = Document} <- [try rabbit_definitions:decode(Body) catch _:_ -> error end]].

files_at(Path) ->
    case file:list_dir(Path) of
        {ok, Names} -> [filename:join(Path, Name) || Name <- Names];
        _ -> [Path]
    end.

%% Return a function that lists the entries of a category, such as users, in these documents.
file_entries(Documents) ->
    fun(Category) -> [Entry || #{Category := [_ | _] = Entries} <- Documents, #{} = Entry <- Entries] end.

%% Start RabbitMQ with an empty file in place of its definitions. With no file, an empty node would add the user guest.
%% The application rabbitmq_prelaunch reads the configuration files, so the settings are replaced after its start.
start_without_import(Node, Timeout) ->
    rpc:call(Node, application, ensure_all_started, [rabbitmq_prelaunch], Timeout),
    Empty = case rpc:call(Node, os, type, [], Timeout) of {unix, _} -> "/dev/null"; _ -> none end,
    Source = [Item || Empty =/= none, Item <- [{import_backend, local_filesystem}, {local_path, Empty}]],
    Settings = [{App, Key, Configured, Instead}
                || {App, Key, Instead} <- [{rabbit, load_definitions, Empty}, {rabbit, definitions, Source},
                                           {rabbitmq_management, load_definitions, Empty}],
                   {ok, Configured} <- [rpc:call(Node, application, get_env, [App, Key], Timeout)],
                   Configured =/= none, Configured =/= []],
    Set = fun(App, Key, Value) ->
        rpc:call(Node, application, set_env, [App, Key, Value, [{persistent, true}]], Timeout)
    end,
    [Set(App, Key, Instead) || {App, Key, _, Instead} <- Settings],
    Result = rpc:call(Node, rabbit, start, [], Timeout),
    [Set(App, Key, Configured) || {App, Key, Configured, _} <- Settings],
    Result.

import_all() ->
    rabbit_definitions:maybe_load_definitions(rabbitmq_management, load_definitions),
    rabbit_definitions:maybe_load_definitions().

%% With cluster_formation.target_cluster_size_hint, RabbitMQ imports queues and bindings only on the node that completes
%% a new cluster. That import is over if the cluster has one of these bindings or, if there are none, one of these queues.
%% A client may have declared a queue before. What is missing after the import was deleted.
import_deferred_queues() ->
    Existing = [{VHost, Name} || Queue <- all_queues(), {resource, VHost, _, Name} <- [amqqueue:get_name(Queue)]],
    Size = rabbit_nodes:target_cluster_size_hint(),
    case Size > 1 andalso rabbit_nodes:total_count() =:= Size andalso read_files() of
        false ->
            ok;
        [] ->
            Existing =:= [] andalso import_all();
        Documents ->
            Entries = file_entries(Documents),
            Wanted = [{VHost, Name} || #{<<"vhost">> := VHost, <<"name">> := Name} <- Entries(queues)],
            Deferred = #{<<"queues">> => Entries(queues), <<"bindings">> => Entries(bindings)},
            Bound = [{VHost, Source, Target} || VHost <- rabbit_vhost:list_names(),
                     {binding, {resource, _, _, Source}, _, {resource, _, _, Target}, _} <- rabbit_binding:list(VHost)],
            Bindings = [{VHost, Source, Target} || #{<<"vhost">> := VHost, <<"source">> := Source,
                                                     <<"destination">> := Target} <- Entries(bindings)],
            {Named, Found} = case Bindings of [] -> {Wanted, Existing}; _ -> {Bindings, Bound} end,
            Named =/= [] andalso Named -- Found =:= Named andalso rabbit_definitions:import_parsed(Deferred)
    end.
