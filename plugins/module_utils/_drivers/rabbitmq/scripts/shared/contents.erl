%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later

%% Lists what a broker holds: its data and its definitions.
-module(contents).
-export([local_data/0, can_list_down_queues/0, down_queues/1, definitions/0, hash/1, qualified/2]).

%% Return {Kind, Name} for everything that cannot be declared again: queues, bindings, and virtual hosts that are down.
local_data() ->
    VHosts = rabbit_vhost:list_names(),
    Down = case can_list_down_queues() of
        true -> [amqqueue:get_name(Queue) || Queue <- down_queues(VHosts)];
        false -> []
    end,
    [{<<"queue">>, Name} || {resource, _, _, Name} <- rabbit_amqqueue:list_names() ++ Down]
        ++ [{<<"virtual host that is down:">>, VHost}
            || VHost <- VHosts, not rabbit_vhost_sup_sup:is_vhost_alive(VHost)]
        %% Element 3 of a binding is its routing key, and element 2 its exchange. The default exchange has no name.
        ++ [{<<"binding">>, element(3, Binding)}
            || VHost <- VHosts, Binding <- rabbit_binding:list(VHost), element(4, element(2, Binding)) =/= <<>>].

can_list_down_queues() ->
    erlang:function_exported(rabbit_amqqueue, list_down, 1).

%% Return the queues that the usual list omits, such as the queues of a virtual host that did not start.
down_queues(VHosts) ->
    [Queue || VHost <- VHosts, Queue <- rabbit_amqqueue:list_down(VHost)].

%% Return {Kind, Name, Hash} for each definition. The hash of a user covers its name and tags, and not its password,
%% which each node salts differently.
definitions() ->
    [{<<"virtual host">>, VHost, 0} || VHost <- rabbit_vhost:list_names()]
        ++ [{<<"user">>, field(user, User), hash(User)} || User <- rabbit_auth_backend_internal:list_users()]
        ++ [{<<"permissions of">>, qualified(field(user, Grant), field(vhost, Grant)), hash(Grant)}
            || Grant <- rabbit_auth_backend_internal:list_permissions()]
        ++ [{<<"topic permissions of">>,
             qualified(qualified(field(user, Grant), field(exchange, Grant)), field(vhost, Grant)), hash(Grant)}
            || Grant <- rabbit_auth_backend_internal:list_topic_permissions()]
        ++ [{<<"policy">>, qualified(field(name, Policy), field(vhost, Policy)), hash(Policy)}
            || Policy <- rabbit_policy:list()]
        ++ [{field(component, Parameter), qualified(field(name, Parameter), field(vhost, Parameter)), hash(Parameter)}
            || Parameter <- rabbit_runtime_parameters:list()]
        %% Elements 3 to 7 of an exchange are its type, durable, auto_delete, internal and arguments.
        ++ [{<<"exchange">>, qualified(Name, VHost),
             hash([{Index, element(Index, Exchange)} || Index <- [3, 4, 5, 6, 7]])}
            || Exchange <- rabbit_exchange:list(), {resource, VHost, _, Name} <- [element(2, Exchange)],
               Name =/= <<>>, binary:longest_common_prefix([Name, <<"amq.">>]) < 4].

%% Hash a property list, regardless of the order of its keys and of the items in each value.
hash(Properties) ->
    erlang:phash2(lists:sort([{Key, sort_if_list(Value)} || {Key, Value} <- Properties])).

qualified(Name, Scope) ->
    <<Name/binary, " in ", Scope/binary>>.

field(Key, Properties) ->
    proplists:get_value(Key, Properties).

sort_if_list(Value) when is_list(Value) -> lists:sort(Value);
sort_if_list(Value) -> Value.
