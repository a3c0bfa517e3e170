%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Lists what a broker holds: its data and its definitions.
-module(contents).
-export([local_data/0, is_idle_quorum_queue/1, definitions/0, imported/1, fingerprints/1, definition/3, qualified/2,
         default_users/0, canonical/1, has_password/2]).
-import(boot_import, [file_entries/1, read_files/0]).
-import(plugin_data, [plugin_data/1]).
-import(queues, [all_queues/0, is_stream/1, is_quorum_queue/1, replica_nodes/1, queue_label/1, has_empty_log/1]).

%% Return {Kind, Name} for everything on a node without peers that cannot be declared again: the queues and streams that
%% are not known to be empty and unused, the messages that plugins keep, and the virtual hosts that are down.
local_data() ->
    [{Kind, qualified(Name, VHost)}
     || Queue <- all_queues(), not is_idle(Queue), {Kind, VHost, Name} <- [queue_label(Queue)]]
        ++ [{Kind, qualified(Name, Scope)} || {Kind, Scope, Name} <- plugin_data(node())]
        ++ [{<<"stopped virtual host">>, VHost}
            || VHost <- rabbit_vhost:list_names(), not rabbit_vhost_sup_sup:is_vhost_alive(VHost)].

%% Query the queue itself. The counts in RabbitMQ's statistics are seconds old, and are 0 for a queue that is down.
is_idle(Queue) ->
    try
        replica_nodes(Queue) =:= [node()] andalso case {is_quorum_queue(Queue), is_stream(Queue)} of
            {true, _} -> is_idle_quorum_queue(amqqueue:get_pid(Queue));
            {_, true} -> is_empty_stream(Queue);
            _ -> lists:sort(rabbit_amqqueue:info(Queue, [consumers, messages])) =:= [{consumers, 0}, {messages, 0}]
        end
    catch
        _:_ -> false
    end.

%% A stream stays stopped if the node's stream coordinator was deleted or follows the cluster's. Its files then show
%% whether it is empty: an empty log is one segment that holds only its header of 8 bytes.
is_empty_stream(Stream) ->
    try osiris_writer:query_replication_state(amqqueue:get_pid(Stream)) of
        Replicas -> element(1, maps:get(node(), Replicas)) =:= -1
    catch
        exit:{noproc, _} ->
            Directory = unicode:characters_to_list(osiris_log:directory(amqqueue:get_type_state(Stream))),
            Segments = [filename:join(Directory, Name) || Name <- filelib:wildcard("*.segment", Directory)],
            [filelib:file_size(Segment) || Segment <- Segments] =:= [8]
    end.

%% Return true if the only replica of a lone node's quorum queue has no messages and no consumers of its own.
%%
%% If the node has the name of a member that lost its disk, the cluster takes this replica for that of its own queue of
%% the same name. The replica then follows the cluster's leader, until remove_replicas.erl deletes it.
is_idle_quorum_queue({RaName, Node} = Server) ->
    case ra:members({local, Server}, 1000) of
        {ok, [Server], _} ->
            IsZero = fun(Count) -> ra:consistent_query(Server, {rabbit_fifo, Count, []}, 1000) =:= {ok, 0, Server} end,
            %% When RabbitMQ 4 restarts during a join, it creates a deleted server again but starts no election. Such a
            %% server has an empty log, and answers no consistent query.
            has_empty_log(Server) orelse lists:all(IsZero, [query_messages_total, query_consumer_count]);
        {ok, _, _} ->
            true;
        _ ->
            rpc:call(Node, ra_directory, uid_of, [quorum_queues, RaName], 1000) =:= undefined
    end.

%% Return {Kind, Name, Hash} for each definition.
definitions() ->
    virtual_host_definitions() ++ user_definitions() ++ passwords() ++ parameter_definitions() ++ topology_definitions().

%% Return those definitions that the node's files name. A reset does not lose them, because the files stay.
imported(Definitions) ->
    Named = maps:from_list([{Key, true} || Key <- names_in_files(file_entries(read_files()))]),
    [Definition || {Kind, Name, _} = Definition <- Definitions, is_map_key({Kind, Name}, Named)].

names_in_files(Entries) ->
    Names = fun(Category, Keys) ->
        [{Entry, Parts} || Entry <- Entries(Category), Parts <- [[maps:get(Key, Entry, none) || Key <- Keys]],
                           lists:all(fun erlang:is_binary/1, Parts)]
    end,
    KeysOf = fun(Key, Entry) -> [Inner || #{Key := #{} = Map} <- [Entry], Inner <- maps:keys(Map)] end,
    [{Kind, Name} || {VHost, [Name]} <- Names(vhosts, [<<"name">>]),
                     Kind <- [<<"virtual host">> | [<<Key/binary, " of virtual host">>
                                                    || Key <- maps:keys(VHost) ++ KeysOf(<<"metadata">>, VHost)]]]
        ++ [{Kind, Name} || {User, [Name]} <- Names(users, [<<"name">>]),
                            Kind <- [<<"user">>, <<"password">> | [<<Key/binary, " limit of user">>
                                                                   || Key <- KeysOf(<<"limits">>, User)]]]
        ++ [{<<"global parameter">>, Name} || {_, [Name]} <- Names(global_parameters, [<<"name">>])]
        ++ [{Kind, qualified(Name, VHost)}
            || {Kind, Category, Key} <- [{<<"permissions of">>, permissions, <<"user">>},
                                         {<<"policy">>, policies, <<"name">>}, {<<"exchange">>, exchanges, <<"name">>},
                                         {<<"queue">>, queues, <<"name">>}, {<<"stream">>, queues, <<"name">>}],
               {_, [Name, VHost]} <- Names(Category, [Key, <<"vhost">>])]
        ++ [{Component, qualified(Name, VHost)}
            || {_, [Component, Name, VHost]} <- Names(parameters, [<<"component">>, <<"name">>, <<"vhost">>])]
        ++ [{<<"topic permissions of">>, qualified(qualified(User, Exchange), VHost)}
            || {_, [User, Exchange, VHost]} <- Names(topic_permissions, [<<"user">>, <<"exchange">>, <<"vhost">>])]
        ++ [{<<"binding">>, qualified(<<Source/binary, " -> ", Target/binary>>, VHost)}
            || {_, [Source, Target, VHost]} <- Names(bindings, [<<"source">>, <<"destination">>, <<"vhost">>])].

%% Return a number for each definition, by which a later script recognises it.
fingerprints(Definitions) ->
    [erlang:phash2(Definition, 1 bsl 32) || Definition <- Definitions].

%% Each item of a virtual host's metadata is a definition of its own, so that a node without the item loses nothing.
%% On 3.10, a virtual host has no metadata while the feature flag virtual_host_metadata is off. A wiped node leaves all
%% flags off if the cluster starts a stream replica on the node during its boot.
virtual_host_definitions() ->
    [definition(<<"virtual host">>, VHost, []) || VHost <- rabbit_vhost:list_names()]
        ++ [definition(<<(canonical(Key))/binary, " of virtual host">>, vhost:get_name(VHost), Value)
            || VHost <- rabbit_vhost:all(), #{} = Metadata <- [vhost:get_metadata(VHost)],
               {Key, Value} <- maps:to_list(Metadata),
               not lists:member(canonical(Value), [<<>>, [], <<"undefined">>, <<"false">>])].

user_definitions() ->
    [definition(<<"user">>, field(user, User), field(tags, User)) || User <- rabbit_auth_backend_internal:list_users()]
        ++ [definition(<<Limit/binary, " limit of user">>, User, Value)
            || {User, Limits} <- rabbit_auth_backend_internal:get_user_limits(), {Limit, Value} <- canonical(Limits)]
        ++ [definition(<<"permissions of">>, qualified(field(user, Grant), field(vhost, Grant)), Grant)
            || Grant <- rabbit_auth_backend_internal:list_permissions()]
        ++ [definition(<<"topic permissions of">>,
                       qualified(qualified(field(user, Grant), field(exchange, Grant)), field(vhost, Grant)), Grant)
            || Grant <- rabbit_auth_backend_internal:list_topic_permissions()].

%% The hashes of equal passwords differ by their salt. So a password that the node's configuration or files give in
%% clear text has the hash 0.
passwords() ->
    InFiles = [{Name, Text} || #{<<"name">> := Name, <<"password">> := Text} <- (file_entries(read_files()))(users)],
    Configured = [{configured(default_user), configured(default_pass)} | InFiles]
        ++ [{Name, maps:get(password, User, <<>>)} || {_, #{name := Name} = User} <- default_users()],
    [case lists:any(fun(Text) -> has_password(User, Text) end, [<<>> | proplists:get_all_values(Name, Configured)]) of
         true -> {<<"password">>, Name, 0};
         false -> definition(<<"password">>, Name, internal_user:get_password_hash(User))
     end
     || Listed <- rabbit_auth_backend_internal:list_users(), Name <- [field(user, Listed)],
        {ok, User} <- [rabbit_auth_backend_internal:lookup_user(Name)]].

%% An exception must not leave this function, because it would contain the password.
has_password(User, Text) ->
    try
        <<Salt:4/binary, Hash/binary>> = internal_user:get_password_hash(User),
        Hash =:= rabbit_password:salted_hash(rabbit_auth_backend_internal:hashing_module_for_user(User), Salt, Text)
    catch
        _:_ -> false
    end.

%% Return {VHost, User} for each user that the setting default_users creates with a virtual host.
default_users() ->
    code:ensure_loaded(rabbit_db_vhost_defaults),
    case erlang:function_exported(rabbit_db_vhost_defaults, list_users, 1) of
        true -> [{Host, User} || Host <- rabbit_vhost:list_names(), User <- rabbit_db_vhost_defaults:list_users(Host)];
        false -> []
    end.

%% RABBITMQ_DEFAULT_USER and RABBITMQ_DEFAULT_PASS override the configuration, but do not change the application's copy.
configured(Key) ->
    case rabbit_prelaunch:get_context() of
        #{var_origins := #{Key := environment}, Key := Value} -> Value;
        _ -> rabbit_data_coercion:to_binary(application:get_env(rabbit, Key, <<>>))
    end.

%% The parameters of a virtual host include its limits, operator policies, shovels and federation upstreams.
parameter_definitions() ->
    Internal = [internal_cluster_id, imported_definition_hash_value, selfheal_cluster_copies],
    [definition(<<"policy">>, qualified(field(name, Policy), field(vhost, Policy)), Policy)
     || Policy <- rabbit_policy:list()]
        ++ [definition(field(component, One), qualified(field(name, One), field(vhost, One)), field(value, One))
            || One <- rabbit_runtime_parameters:list()]
        ++ [definition(<<"global parameter">>, canonical(field(name, One)), field(value, One))
            || One <- rabbit_runtime_parameters:list_global(), not lists:member(field(name, One), Internal)].

%% Elements 3 to 7 of an exchange are its type, durable, auto_delete, internal and arguments. RabbitMQ declares the
%% exchanges named amq.* and the default exchange, which has no name and binds every queue.
topology_definitions() ->
    [definition(<<"exchange">>, qualified(Name, VHost), [{Index, element(Index, Exchange)} || Index <- [3, 4, 5, 6, 7]])
     || Exchange <- rabbit_exchange:list(), {resource, VHost, _, Name} <- [element(2, Exchange)],
        Name =/= <<>>, binary:longest_common_prefix([Name, <<"amq.">>]) < 4]
        ++ [definition(Kind, qualified(Name, VHost), queue_properties(Queue))
            || Queue <- all_queues(), {Kind, VHost, Name} <- [queue_label(Queue)]]
        ++ [definition(<<"binding">>, qualified(<<Source/binary, " -> ", Target/binary>>, VHost),
                       [{kind, Kind}, {key, Key}, {arguments, Arguments}])
            || VHost <- rabbit_vhost:list_names(),
               {binding, {resource, _, _, Source}, Key, {resource, _, Kind, Target}, Arguments}
                   <- rabbit_binding:list(VHost),
               Source =/= <<>>].

%% Some releases add x-queue-type to the arguments, depending on how the queue was declared.
queue_properties(Queue) ->
    [{type, amqqueue:get_type(Queue)}, {durable, amqqueue:is_durable(Queue)},
     {auto_delete, amqqueue:is_auto_delete(Queue)}, {exclusive, amqqueue:get_exclusive_owner(Queue) =/= none},
     {arguments, lists:keydelete(<<"x-queue-type">>, 1, amqqueue:get_arguments(Queue))}].

definition(Kind, Name, Value) ->
    {Kind, Name, erlang:phash2(canonical(Value), 1 bsl 32)}.

%% Return the same term for a value whether it came from a client, from rabbitmqctl or from a file of definitions. These
%% differ in the order of keys, in maps or lists of pairs, in atoms or binaries, and in the AMQP types of numbers.
canonical(Map) when is_map(Map) -> canonical(maps:to_list(Map));
canonical([First | _] = String) when is_integer(First) -> String;
canonical(List) when is_list(List) -> lists:sort([canonical(Item) || Item <- List]);
canonical({Key, Value}) -> {canonical(Key), canonical(Value)};
canonical({Key, Type, Value}) when is_binary(Key), is_atom(Type) -> {Key, canonical(Value)};
canonical(Atom) when is_atom(Atom) -> atom_to_binary(Atom, utf8);
canonical(Other) -> Other.

qualified(Name, Scope) ->
    <<Name/binary, " in ", Scope/binary>>.

field(Key, Properties) ->
    proplists:get_value(Key, Properties).
