%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Compares the definitions that this member imports at its next start with the cluster's. Changes nothing.
%%
%% Inputs
%%   none
%% Result
%%   [{Name, IsSame}]   for each password, permission, policy and parameter that both the files and the cluster have
%% Steps
%%   1. Read the local files, unless skip_if_unchanged makes RabbitMQ import only a file that was edited.
%%   2. Look up each of their entries in the cluster, and compare the values.
-module(next_import).
-export([main/1]).
-import(boot_import, [file_entries/1, read_files/0]).
-import(contents, [canonical/1, has_password/2, qualified/2]).

main(#{}) ->
    Source = application:get_env(rabbit, definitions, []),
    Entries = case is_list(Source) andalso lists:member({skip_if_unchanged, true}, Source) of
        true -> file_entries([]);
        false -> file_entries(read_files())
    end,
    [{<<"password of ", Name/binary>>, has_same_password(User, Entry)}
     || #{<<"name">> := Name} = Entry <- Entries(users), {ok, User} <- [rabbit_auth_backend_internal:lookup_user(Name)]]
        ++ compare(<<"permissions of ">>, Entries(permissions),
                   fun() -> rabbit_auth_backend_internal:list_permissions() end, user, [configure, write, read])
        ++ compare(<<"policy ">>, Entries(policies), fun() -> rabbit_policy:list() end,
                   name, [pattern, definition, priority, 'apply-to'])
        ++ lists:append([compare(<<Component/binary, " ">>, [Entry],
                                 fun() -> rabbit_runtime_parameters:list_component(Component) end, name, [value])
                         || #{<<"component">> := Component} = Entry <- Entries(parameters)]).

has_same_password(User, #{<<"password_hash">> := Hash}) ->
    base64:encode(internal_user:get_password_hash(User)) =:= Hash;
has_same_password(User, Entry) ->
    has_password(User, maps:get(<<"password">>, Entry, <<>>)) orelse internal_user:get_password_hash(User) =:= <<>>.

%% Only the fields that an entry has are compared, because each release has its own defaults for the others.
compare(_, [], _, _, _) ->
    [];
compare(Kind, Entries, List, Key, Fields) ->
    Live = maps:from_list([{{proplists:get_value(Key, One), proplists:get_value(vhost, One)}, One} || One <- List()]),
    [{<<Kind/binary, (qualified(Name, VHost))/binary>>,
      [] =:= [Field || Field <- Fields, {ok, Value} <- [maps:find(canonical(Field), Entry)],
                       canonical(Value) =/= canonical(proplists:get_value(Field, Found))]}
     || #{<<"vhost">> := VHost} = Entry <- Entries, {ok, Name} <- [maps:find(canonical(Key), Entry)],
        {ok, Found} <- [maps:find({Name, VHost}, Live)]].
