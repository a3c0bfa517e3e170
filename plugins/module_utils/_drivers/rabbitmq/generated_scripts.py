# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""GENERATED from scripts/*.erl. DO NOT EDIT. To update, run: escript scripts/embed-erlang.escript"""

from __future__ import annotations

_SHARED = r"""
F@add_pending_replicas = fun ([]) -> ok; (New) -> F@save_pending_replicas(lists:usort(New ++ F@pending_replicas())) end,

F@begin_maintenance = fun (Node, Timeout) -> DrainResult = F@drain(Node, Timeout), ClientPlugins = [rabbitmq_shovel,
rabbitmq_federation, rabbitmq_exchange_federation, rabbitmq_queue_federation, rabbitmq_tracing], Applications =
F@list_or_empty(rpc:call(Node, application, which_applications, [], Timeout)), Plugins = [Name || {Name, _, _} <-
Applications, lists:member(Name, ClientPlugins)], Plugins =:= [] orelse rpc:call(Node, rabbit, stop_apps, [Plugins],
Timeout), #{drain_result => DrainResult, stopped_plugins => Plugins} end,

F@can_list_down_queues = fun () -> erlang:function_exported(rabbit_amqqueue, list_down, 1) end,

F@connected_nodes = fun () -> [node() | nodes()] end,

F@count_working_replicas = fun (Queue, Missing) -> Resource = amqqueue:get_name(Queue), length([Node || Node <-
F@replica_nodes(Queue), lists:member(Node, F@connected_nodes()), not lists:member({Node, Resource}, Missing)]) end,

F@definitions = fun () -> [{<<"virtual host">>, VHost, 0} || VHost <- rabbit_vhost:list_names()] ++ [{<<"user">>,
F@field(user, User), F@hash(User)} || User <- rabbit_auth_backend_internal:list_users()] ++ [{<<"permissions of">>,
F@qualified(F@field(user, Grant), F@field(vhost, Grant)), F@hash(Grant)} || Grant <-
rabbit_auth_backend_internal:list_permissions()] ++ [{<<"topic permissions of">>, F@qualified(F@qualified(F@field(user,
Grant), F@field(exchange, Grant)), F@field(vhost, Grant)), F@hash(Grant)} || Grant <-
rabbit_auth_backend_internal:list_topic_permissions()] ++ [{<<"policy">>, F@qualified(F@field(name, Policy),
F@field(vhost, Policy)), F@hash(Policy)} || Policy <- rabbit_policy:list()] ++ [{F@field(component, Parameter),
F@qualified(F@field(name, Parameter), F@field(vhost, Parameter)), F@hash(Parameter)} || Parameter <-
rabbit_runtime_parameters:list()] ++ [{<<"exchange">>, F@qualified(Name, VHost), F@hash([{Index, element(Index,
Exchange)} || Index <- [3, 4, 5, 6, 7]])} || Exchange <- rabbit_exchange:list(), {resource, VHost, _, Name} <-
[element(2, Exchange)], Name =/= <<>>, binary:longest_common_prefix([Name, <<"amq.">>]) < 4] end,

F@disconnect_clients = fun (Node, #{drain_result := DrainResult}, Timeout) -> [rpc:call(Node, ranch, suspend_listener,
[Listener], Timeout) || Listener <- F@listeners(Node, Timeout)], case F@kill_connections(Node, Timeout, 200) of ok ->
DrainResult =:= ok orelse F@drain(Node, Timeout), ok; Error -> Error end end,

F@down_queues = fun (VHosts) -> [Queue || VHost <- VHosts, Queue <- rabbit_amqqueue:list_down(VHost)] end,

F@drain = fun (Node, Timeout) -> rpc:call(Node, rabbit_maintenance, drain, [], Timeout) end,

F@end_maintenance = fun (Node, #{stopped_plugins := Plugins}, Timeout) -> rpc:call(Node, rabbit_maintenance, revive, [],
Timeout), [rpc:call(Node, ranch, resume_listener, [Listener], Timeout) || Listener <- F@listeners(Node, Timeout)],
Plugins =:= [] orelse rpc:call(Node, rabbit, start_apps, [Plugins], Timeout) end,

F@field = fun (Key, Properties) -> proplists:get_value(Key, Properties) end,

F@find_quorum_queue = fun (VHost, Name) -> case rabbit_amqqueue:lookup({resource, VHost, queue, Name}) of {ok, Queue} ->
[Queue || F@is_quorum_queue(Queue)]; _ -> [] end end,

F@has_db_cluster = fun () -> erlang:function_exported(rabbit_db_cluster, join, 2) end,

F@has_quorum = fun (Queue, Missing) -> 2 * F@count_working_replicas(Queue, Missing) > length(F@replica_nodes(Queue))
end,

F@has_replica_on = fun (Node, Queue) -> lists:member(Node, F@replica_nodes(Queue)) end,

F@hash = fun (Properties) -> erlang:phash2(lists:sort([{Key, F@sort_if_list(Value)} || {Key, Value} <- Properties]))
end,

F@is_at_risk = fun (Queue, Node, EmptiedNodes) -> Replicas = F@replica_nodes(Queue), Running = [Replica || Replica <-
Replicas, lists:member(Replica, F@connected_nodes() -- EmptiedNodes)], ReturningVotes = case lists:member(Node,
EmptiedNodes) of true -> 1; false -> 0 end, lists:member(Node, Replicas) andalso amqqueue:get_exclusive_owner(Queue) =:=
none andalso (Running -- [Node] =:= [] orelse F@needs_majority(Queue) andalso 2 * length(Running) + ReturningVotes =<
length(Replicas)) end,

F@is_quorum_queue = fun (Queue) -> amqqueue:get_type(Queue) =:= rabbit_quorum_queue end,

F@is_stream = fun (Queue) -> amqqueue:get_type(Queue) =:= rabbit_stream_queue end,

F@kill_connections = fun F@kill_connections(Node, Timeout, Retries) -> Network = [Pid || Listener <- F@listeners(Node,
Timeout), Pid <- F@list_or_empty(rpc:call(Node, ranch, procs, [Listener, connections], Timeout))], Connections = Network
++ F@list_or_empty(rpc:call(Node, rabbit_direct, list_local, [], Timeout)), [exit(Pid, kill) || Pid <- Connections],
case {Connections, rpc:call(Node, rabbit_channel, list_local, [], Timeout)} of {[], []} -> ok; {_, {badrpc, _} = Error}
-> Error; {_, Channels} when Retries =:= 0 -> {clients, length(Connections ++ Channels)}; _ -> timer:sleep(50),
F@kill_connections(Node, Timeout, Retries - 1) end end,

F@list_or_empty = fun ([_ | _] = List) -> List; (_) -> [] end,

F@listeners = fun (Node, Timeout) -> case rpc:call(Node, ranch, info, [], Timeout) of #{} = Listeners ->
maps:keys(Listeners); _ -> [] end end,

F@local_data = fun () -> VHosts = rabbit_vhost:list_names(), Down = case F@can_list_down_queues() of true ->
[amqqueue:get_name(Queue) || Queue <- F@down_queues(VHosts)]; false -> [] end, [{<<"queue">>, Name} || {resource, _, _,
Name} <- rabbit_amqqueue:list_names() ++ Down] ++ [{<<"virtual host that is down:">>, VHost} || VHost <- VHosts, not
rabbit_vhost_sup_sup:is_vhost_alive(VHost)] ++ [{<<"binding">>, element(3, Binding)} || VHost <- VHosts, Binding <-
rabbit_binding:list(VHost), element(4, element(2, Binding)) =/= <<>>] end,

F@members = fun (Store) -> case Store of mnesia -> mnesia:system_info(db_nodes); khepri -> rabbit_nodes:list_members()
end end,

F@mirror_nodes = fun (Queue) -> case erlang:function_exported(amqqueue, get_sync_slave_pids, 1) of true -> try
[node(Pid) || Pid <- amqqueue:get_sync_slave_pids(Queue)] catch _:_ -> [] end; false -> [] end end,

F@missing_replicas = fun () -> case F@unregistered_replicas() of [] -> []; Before -> timer:sleep(2000), After =
F@unregistered_replicas(), [Replica || Replica <- Before, lists:member(Replica, After)] end end,

F@needs_majority = fun (Queue) -> F@is_quorum_queue(Queue) orelse F@is_stream(Queue) end,

F@others_hold_all_messages = fun (Node, Queue, Missing) -> 2 * F@count_working_replicas(Queue, [{Node,
amqqueue:get_name(Queue)} | Missing]) >= length(F@replica_nodes(Queue)) end,

F@pending_replicas = fun () -> case rabbit_runtime_parameters:value_global(selfheal_cluster_copies) of not_found -> [];
Pending -> Pending end end,

F@poll = fun F@poll(Condition, Deadline) -> Condition() orelse erlang:monotonic_time(second) < Deadline andalso begin
timer:sleep(200), F@poll(Condition, Deadline) end end,

F@qualified = fun (Name, Scope) -> <<Name/binary, " in ", Scope/binary>> end,

F@queue_label = fun (Queue) -> {resource, VHost, _, Name} = amqqueue:get_name(Queue), case F@is_stream(Queue) of true ->
{<<"stream">>, VHost, Name}; false -> {<<"queue">>, VHost, Name} end end,

F@queues_at_risk = fun (Node, EmptiedNodes) -> Down = case F@can_list_down_queues() of true ->
F@down_queues(rabbit_vhost:list_names()); false -> [] end, lists:usort([F@queue_label(Queue) || Queue <-
rabbit_amqqueue:list() ++ Down, F@is_at_risk(Queue, Node, EmptiedNodes)]) end,

F@quorum_queues = fun () -> [Queue || Queue <- rabbit_amqqueue:list(), F@is_quorum_queue(Queue)] end,

F@replica_nodes = fun (Queue) -> case amqqueue:get_type_state(Queue) of #{nodes := Nodes} when is_map(Nodes) ->
maps:keys(Nodes); #{nodes := Nodes} -> Nodes; _ -> [amqqueue:qnode(Queue) | F@mirror_nodes(Queue)] end end,

F@save_pending_replicas = fun ([]) -> rabbit_runtime_parameters:clear_global(selfheal_cluster_copies,
<<"selfheal.cluster">>); (Pending) -> rabbit_runtime_parameters:set_global(selfheal_cluster_copies, Pending,
<<"selfheal.cluster">>) end,

F@sort_if_list = fun (Value) when is_list(Value) -> lists:sort(Value); (Value) -> Value end,

F@stream_coordinators = fun (Members, Node) -> [{rabbit_stream_coordinator, Member} || Member <- Members, Member =/=
Node, is_pid(rpc:call(Member, erlang, whereis, [rabbit_stream_coordinator], 5000))] end,

F@unregistered_replicas = fun () -> Nodes = F@connected_nodes(), Replies = erpc:multicall(Nodes, ra_directory,
list_registered, [quorum_queues], 1000), ServersByNode = maps:from_list([{Node, maps:from_list(Servers)} || {Node, {ok,
Servers}} <- lists:zip(Nodes, Replies)]), [{Node, amqqueue:get_name(Queue)} || Queue <- F@quorum_queues(), {RaName, _}
<- [amqqueue:get_pid(Queue)], Node <- F@replica_nodes(Queue), {ok, Servers} <- [maps:find(Node, ServersByNode)], not
is_map_key(RaName, Servers)] end,

F@wait_until = fun (Condition) -> F@poll(Condition, erlang:monotonic_time(second) + 10) end,

F@with_change_lock = fun (Members, Change) -> global:trans({selfheal_cluster_change, self()}, Change,
lists:usort([node() | Members]), 0) end,
"""
_FUNCTIONS = {text.split()[0]: text for text in _SHARED.split("\n\n")}


def _link(text: str) -> str:
    shared, own = text.split("\n\n")
    return "".join(_FUNCTIONS[name] for name in shared.split()) + own


ADD_REPLICAS = _link(r"""
F@stream_coordinators F@with_change_lock F@connected_nodes F@is_quorum_queue F@quorum_queues F@mirror_nodes
F@replica_nodes F@unregistered_replicas F@missing_replicas F@save_pending_replicas F@pending_replicas
F@add_pending_replicas F@find_quorum_queue F@count_working_replicas F@has_quorum F@others_hold_all_messages
F@has_replica_on F@is_stream F@poll F@wait_until

F@replace_replica = fun (Node, VHost, Name) -> rabbit_quorum_queue:delete_member(VHost, Name, Node), IsStillListed =
lists:any(fun(Queue) -> F@has_replica_on(Node, Queue) end, F@find_quorum_queue(VHost, Name)), not IsStillListed andalso
rabbit_quorum_queue:add_member(VHost, Name, Node, 5000) =:= ok end, F@restore_replica = fun (Node, VHost, Name, Missing)
-> case F@find_quorum_queue(VHost, Name) of [] -> done; [Queue] -> case F@others_hold_all_messages(Node, Queue, Missing)
andalso F@replace_replica(Node, VHost, Name) of true -> done; false -> pending end end end, F@restore_replicas = fun
(Node) -> NodeName = atom_to_binary(Node, utf8), Missing = F@missing_replicas(), F@add_pending_replicas([[NodeName,
VHost, Name] || {ReplicaNode, {resource, VHost, _, Name}} <- Missing, ReplicaNode =:= Node, Queue <-
F@find_quorum_queue(VHost, Name), F@has_quorum(Queue, Missing)]), Restore = fun ([PendingNodeName, VHost, Name]) when
PendingNodeName =:= NodeName -> F@restore_replica(Node, VHost, Name, Missing); (_) -> pending end, case
F@pending_replicas() of [] -> ok; Pending -> F@save_pending_replicas([Replica || Replica <- Pending, Restore(Replica)
=:= pending]) end end, F@grow_all = fun (Node) -> rabbit_quorum_queue:grow(Node, <<".*">>, <<".*">>, all),
[rabbit_stream_queue:add_replica(VHost, Name, Node) || Queue <- rabbit_amqqueue:list(), F@is_stream(Queue), {resource,
VHost, _, Name} <- [amqqueue:get_name(Queue)]] end, F@is_coordinator_member = fun (Node, Coordinators) -> case
ra:members(Coordinators) of {ok, Servers, _} -> lists:member({rabbit_stream_coordinator, Node}, Servers); _ -> false end
end, F@add_to_coordinator = fun (Node, Coordinators) -> F@wait_until(fun() -> F@is_coordinator_member(Node,
Coordinators) orelse begin [ra:cast_aux_command(Server, maybe_resize_coordinator_cluster) || Server <- Coordinators],
false end end) end, F@main = fun (#{node := Node, members := Members, grow := Grow}) -> Coordinators =
F@stream_coordinators(Members, Node), F@with_change_lock(Members, fun() -> F@restore_replicas(Node), Grow andalso
F@grow_all(Node), Coordinators =:= [] orelse F@add_to_coordinator(Node, Coordinators), ok end) end,
F@main(Script@inputs)
""")

AT_RISK = _link(r"""
F@can_list_down_queues F@down_queues F@is_stream F@queue_label F@mirror_nodes F@replica_nodes F@connected_nodes
F@is_quorum_queue F@needs_majority F@is_at_risk F@queues_at_risk

F@main = fun (#{node := Node, emptied_nodes := EmptiedNodes}) -> F@queues_at_risk(Node, EmptiedNodes) end,
F@main(Script@inputs)
""")

CLEAR_PENDING_REPLICAS = _link(r"""
F@with_change_lock F@pending_replicas F@save_pending_replicas

F@main = fun (#{node := Node, members := Members}) -> F@with_change_lock(Members, fun() -> Pending =
F@pending_replicas(), Others = [Replica || [NodeName | _] = Replica <- Pending, NodeName =/= atom_to_binary(Node,
utf8)], Others =:= Pending orelse F@save_pending_replicas(Others), ok end) end, F@main(Script@inputs)
""")

CLUSTER_DEFINITIONS = _link(r"""
F@field F@sort_if_list F@hash F@qualified F@definitions

F@main = fun (#{}) -> F@definitions() end, F@main(Script@inputs)
""")

FORGET = _link(r"""
F@with_change_lock F@can_list_down_queues F@down_queues F@is_stream F@queue_label F@mirror_nodes F@replica_nodes
F@connected_nodes F@is_quorum_queue F@needs_majority F@is_at_risk F@queues_at_risk F@poll F@wait_until F@has_replica_on
F@has_db_cluster F@drain F@list_or_empty F@begin_maintenance F@listeners F@kill_connections F@disconnect_clients
F@end_maintenance

F@is_accepted = fun ({Kind, VHost, Name}, AcceptedLoss) -> lists:member(<<Kind/binary, ":", VHost/binary, "/",
Name/binary>>, AcceptedLoss) end, F@replication_state = fun (Stream) -> try
osiris_writer:query_replication_state(amqqueue:get_pid(Stream)) catch _:_ -> #{} end end, F@other_replicas_catch_up =
fun (Stream, Node) -> Others = F@replica_nodes(Stream) -- [Node], case [Offset || {Offset, _} <-
maps:values(F@replication_state(Stream))] of [] -> false; Offsets -> Newest = lists:max(Offsets), F@wait_until(fun() ->
State = F@replication_state(Stream), CaughtUp = [Other || Other <- Others, element(1, maps:get(Other, State, {-1, 0}))
>= Newest], 2 * length(CaughtUp) > length(Others) end) end end, F@queues_to_preserve = fun (Node, AcceptedLoss) ->
[Queue || Queue <- rabbit_amqqueue:list(), F@needs_majority(Queue), F@has_replica_on(Node, Queue), not
F@is_accepted(F@queue_label(Queue), AcceptedLoss)] end, F@can_remove_dead_stream_replicas = fun () ->
erlang:function_exported(rabbit_stream_queue, delete_all_replicas, 1) end, F@remove_replicas = fun (Node, IsRunning) ->
rabbit_quorum_queue:shrink_all(Node), case F@can_remove_dead_stream_replicas() of true ->
rabbit_stream_queue:delete_all_replicas(Node); false -> [try rabbit_stream_queue:delete_replica(VHost, Name, Node) catch
_:_ -> error end || IsRunning, Queue <- rabbit_amqqueue:list(), F@is_stream(Queue), {resource, VHost, _, Name} <-
[amqqueue:get_name(Queue)]] end end, F@await_metadata = fun (Store, Timeout) -> case Store =:= khepri andalso
erlang:function_exported(rabbit_khepri, fence, 1) of true -> rabbit_khepri:fence(Timeout); false -> ok end end,
F@forget_node = fun (Node, Store, Timeout) -> Result = try case F@has_db_cluster() of true ->
rabbit_db_cluster:forget_member(Node, false); false -> rabbit_mnesia:forget_cluster_node(Node, false) end catch
throw:Thrown -> Thrown end, case Result of ok -> F@await_metadata(Store, Timeout); {error, {not_a_cluster_node, _}} ->
F@await_metadata(Store, Timeout); _ -> Result end end, F@reset_node = fun (Node, Timeout) -> case
erlang:function_exported(rabbit_db, reset, 0) of true -> rpc:call(Node, rabbit_db, reset, [], Timeout); false ->
rpc:call(Node, rabbit_mnesia, reset, [], Timeout) end end, F@reset_and_forget = fun (Node, Store, Timeout) -> case
rpc:call(Node, rabbit, stop, [], Timeout) of ok -> case F@reset_node(Node, Timeout) of ok -> F@forget_node(Node, Store,
Timeout); {badrpc, nodedown} -> F@forget_node(Node, Store, Timeout); ResetError -> rpc:call(Node, rabbit, start, [],
Timeout), ResetError end; StopError -> {not_stopped, StopError} end end, F@remove_member = fun (#{node := Node, store :=
Store, is_running := IsRunning, accepted_loss := AcceptedLoss, timeout := Timeout}) -> F@remove_replicas(Node,
IsRunning), Remaining = fun() -> [Queue || Queue <- F@queues_to_preserve(Node, AcceptedLoss),
F@can_remove_dead_stream_replicas() orelse IsRunning orelse not F@is_stream(Queue)] end, case {F@wait_until(fun() ->
Remaining() =:= [] end), IsRunning} of {true, false} -> F@forget_node(Node, Store, Timeout); {true, true} ->
F@reset_and_forget(Node, Store, Timeout); {false, _} -> {copies_left, length(Remaining())} end end, F@remove_if_safe =
fun (#{node := Node, accepted_loss := AcceptedLoss} = Inputs) -> case [Label || Label <- F@queues_at_risk(Node, []), not
F@is_accepted(Label, AcceptedLoss)] of [] -> IsBehind = fun(Queue) -> F@is_stream(Queue) andalso not
F@other_replicas_catch_up(Queue, Node) end, case lists:search(IsBehind, F@queues_to_preserve(Node, AcceptedLoss)) of
false -> F@remove_member(Inputs); {value, Stream} -> {behind, [F@queue_label(Stream)]} end; AtRisk -> {lost, AtRisk} end
end, F@quorum_critical_queues = fun (Node, Timeout) -> case erlang:function_exported(rabbit_upgrade_preparation,
list_with_minimum_quorum_for_cli, 0) of true -> rpc:call(Node, rabbit_upgrade_preparation,
list_with_minimum_quorum_for_cli, [], Timeout); false -> rpc:call(Node, rabbit_quorum_queue,
list_with_minimum_quorum_for_cli, [], Timeout) end end, F@remove_running = fun (#{node := Node, timeout := Timeout} =
Inputs) -> case F@quorum_critical_queues(Node, Timeout) of [] -> Maintenance = F@begin_maintenance(Node, Timeout),
Result = try case F@disconnect_clients(Node, Maintenance, Timeout) of ok -> F@remove_if_safe(Inputs); NotDisconnected ->
NotDisconnected end catch _:Reason -> {failed, Reason} end, Result =:= ok orelse F@end_maintenance(Node, Maintenance,
Timeout), Result; Critical when is_list(Critical) -> {critical, length(Critical)}; Error -> Error end end, F@main = fun
(#{node := Node, members := Members, is_running := IsRunning} = Inputs) -> F@with_change_lock(Members, fun() -> case
{IsRunning, lists:member(Node, nodes())} of {false, true} -> runs; {false, false} -> F@remove_if_safe(Inputs); {true, _}
-> F@remove_running(Inputs) end end) end, F@main(Script@inputs)
""")

FORGET_EMPTIED = _link(r"""
F@with_change_lock

F@main = fun (#{node := Node, members := Members}) -> F@with_change_lock(Members, fun() -> try
rabbit_mnesia:forget_cluster_node(Node, false) catch throw:Error -> Error end end) end, F@main(Script@inputs)
""")

JOIN = _link(r"""
F@with_change_lock F@drain F@list_or_empty F@begin_maintenance F@listeners F@kill_connections F@disconnect_clients
F@has_db_cluster F@can_list_down_queues F@down_queues F@local_data F@end_maintenance

F@own_members = fun () -> case F@has_db_cluster() of true -> rabbit_nodes:list_members(); false -> rabbit_nodes:all()
end end, F@forget_this_node = fun (Seed, Timeout) -> Result = case F@has_db_cluster() of true -> rpc:call(Seed,
rabbit_db_cluster, forget_member, [node(), false], Timeout); false -> rpc:call(Seed, rabbit_mnesia, forget_cluster_node,
[node(), false], Timeout) end, case Result of {error, {not_a_cluster_node, _}} -> ok; _ -> Result end end,
F@join_cluster = fun (Seed) -> case F@has_db_cluster() of true -> rabbit_db_cluster:join(Seed, disc); false ->
rabbit_mnesia:join_cluster(Seed, disc) end end, F@while_stopped = fun (Work) -> rabbit:stop(), try Work() after
rabbit:start() end end, F@if_ok = fun (ok, Next) -> Next(); (Error, _) -> Error end, F@forget_and_join = fun
(MajorVersion, IsListed, Seed, Timeout) -> Forget = fun() -> F@forget_this_node(Seed, Timeout) end, Join = fun() ->
F@join_cluster(Seed) end, case {MajorVersion, IsListed} of {$3, false} -> F@while_stopped(Join); {$3, true} ->
F@while_stopped(fun() -> F@if_ok(Forget(), Join) end); {_, true} -> F@if_ok(F@while_stopped(Forget), Join); {_, false}
-> Join() end end, F@join_if_empty = fun (Seed, IsListed, Timeout) -> {ok, [MajorVersion | _]} =
application:get_key(rabbit, vsn), Maintenance = F@begin_maintenance(node(), Timeout), try Disconnected =
F@disconnect_clients(node(), Maintenance, Timeout), case {Disconnected, F@own_members(), F@local_data()} of {ok, [_],
[]} -> F@forget_and_join(MajorVersion, IsListed, Seed, Timeout); {ok, _, _} -> not_alone; {Error, _, _} -> Error end
after try F@end_maintenance(node(), Maintenance, Timeout) catch _:_ -> ok end end end, F@main = fun (#{seed := Seed,
members := Members, is_listed := IsListed, timeout := Timeout}) -> F@with_change_lock(Members, fun() ->
F@join_if_empty(Seed, IsListed, Timeout) end) end, F@main(Script@inputs)
""")

LONE_NODE_CONTENTS = _link(r"""
F@members F@sort_if_list F@hash F@qualified F@can_list_down_queues F@down_queues F@local_data F@field F@definitions

F@default_definitions = fun () -> {ok, VHost} = application:get_env(rabbit, default_vhost), {ok, User} =
application:get_env(rabbit, default_user), {ok, Tags} = application:get_env(rabbit, default_user_tags), {ok, [Configure,
Write, Read]} = application:get_env(rabbit, default_permissions), Grant = [{configure, Configure}, {write, Write},
{read, Read}, {user, User}, {vhost, VHost}], [{<<"virtual host">>, VHost, 0}, {<<"user">>, User, F@hash([{user, User},
{tags, Tags}])}, {<<"permissions of">>, F@qualified(User, VHost), F@hash(Grant)}] end, F@main = fun (#{store := Store})
-> case F@members(Store) of [_] -> Defaults = F@default_definitions(), {lists:sublist(F@local_data(), 10),
F@definitions() -- Defaults}; _ -> joined end end, F@main(Script@inputs)
""")

NODE_STATUS = _link(r"""
F@members F@connected_nodes

F@metadata_store = fun () -> case erlang:function_exported(rabbit_mnesia, join_cluster, 2) andalso
rabbit_feature_flags:is_enabled(khepri_db, non_blocking) =/= true of true -> mnesia; false -> khepri end end,
F@partitions = fun (Timeout) -> try gen_server:call(rabbit_node_monitor, partitions, Timeout) catch _:_ -> unknown end
end, F@main = fun (#{timeout := Timeout}) -> case erlang:function_exported(rabbit, is_running, 0) andalso
rabbit:is_running() of false -> stopped; true -> {ok, Version} = application:get_key(rabbit, vsn), Store =
F@metadata_store(), Members = F@members(Store), {Running, Partitions} = case Store of mnesia ->
{mnesia:system_info(running_db_nodes), F@partitions(Timeout)}; khepri -> {[Member || Member <- Members,
lists:member(Member, F@connected_nodes())], []} end, Alarms = [atom_to_binary(Resource, utf8) || {{resource_limit,
Resource, _}, _} <- rabbit_alarm:get_alarms()], IsDrained = erlang:function_exported(rabbit_maintenance,
is_being_drained_local_read, 1) andalso rabbit_maintenance:is_being_drained_local_read(node()), {Version, Store,
Members, Running, Partitions, Alarms, IsDrained} end end, F@main(Script@inputs)
""")

PROBE_NODE = _link(r"""

F@connect = fun (Host, Port, Timeout) -> Family = case inet:getaddr(Host, inet) of {ok, _} -> inet; _ -> inet6 end,
gen_tcp:connect(Host, Port, [Family, binary, {active, false}], Timeout) end, F@read_until_closed = fun
F@read_until_closed(Socket, Received, Timeout) -> case gen_tcp:recv(Socket, 0, Timeout) of {ok, More} ->
F@read_until_closed(Socket, <<Received/binary, More/binary>>, Timeout); {error, closed} -> Received; {error, _} -> <<>>
end end, F@probe_epmd = fun (Host, EpmdPort, BaseName, Timeout) -> case F@connect(Host, EpmdPort, Timeout) of {ok,
Socket} -> NamesRequest = <<0, 1, $n>>, ok = gen_tcp:send(Socket, NamesRequest), case F@read_until_closed(Socket, <<>>,
Timeout) of <<_:32, Names/binary>> -> case binary:match(<<$\n, Names/binary>>, <<$\n, "name ", BaseName/binary,
" at port ">>) of nomatch -> gone; _ -> runs end; _ -> silent end; _ -> silent end end, F@probe_port = fun (Host, Port,
Timeout) -> case F@connect(Host, Port, Timeout) of {error, econnrefused} -> gone; {ok, _} -> runs; _ -> silent end end,
F@main = fun (#{host := Host, base_name := BaseName, port := Port, epmd_port := EpmdPort, timeout := Timeout}) -> case
Port of epmd -> F@probe_epmd(Host, EpmdPort, BaseName, Timeout); _ -> F@probe_port(Host, Port, Timeout) end end,
F@main(Script@inputs)
""")

REMOVE_REPLICAS = _link(r"""
F@stream_coordinators F@with_change_lock F@is_quorum_queue F@quorum_queues F@mirror_nodes F@replica_nodes
F@has_replica_on F@connected_nodes F@unregistered_replicas F@missing_replicas F@count_working_replicas F@has_quorum
F@poll F@wait_until F@has_db_cluster F@others_hold_all_messages F@save_pending_replicas F@pending_replicas
F@add_pending_replicas F@find_quorum_queue

F@has_leader = fun (Queue, EmptiedNode) -> {RaName, _} = amqqueue:get_pid(Queue), element(1, ra:members([{RaName, Node}
|| Node <- F@replica_nodes(Queue), Node =/= EmptiedNode], 1000)) =:= ok end, F@members_listed_by = fun (Node) -> case
F@has_db_cluster() of true -> rpc:call(Node, rabbit_nodes, list_members, [], 5000); false -> rpc:call(Node,
rabbit_nodes, all, [], 5000) end end, F@remove_from_raft_group = fun (Node, [{RaName, _} | _] = Servers) ->
F@wait_until(fun() -> case ra:remove_member(Servers, {RaName, Node}) of {error, not_member} -> true; Result ->
element(1, Result) =:= ok end end) end, F@queue_names = fun (Queues) -> [{VHost, Name} || Queue <- Queues, {resource,
VHost, _, Name} <- [amqqueue:get_name(Queue)]] end, F@delete_replicas = fun (Node, QueueNames, Coordinators) ->
Remaining = fun() -> [{VHost, Name} || {VHost, Name} <- QueueNames, Queue <- F@find_quorum_queue(VHost, Name),
F@has_replica_on(Node, Queue)] end, [rabbit_quorum_queue:delete_member(VHost, Name, Node) || {VHost, Name} <-
Remaining()], Coordinators =:= [] orelse F@remove_from_raft_group(Node, Coordinators), case F@wait_until(fun() ->
Remaining() =:= [] end) of true -> ok; false -> {copies_left, length(Remaining())} end end, F@remove_if_alone = fun
(Node, Store, Coordinators) -> Queues = [Queue || Queue <- F@quorum_queues(), F@has_replica_on(Node, Queue)], Missing =
F@missing_replicas(), WithQuorum = [Queue || Queue <- Queues, F@has_quorum(Queue, [{Node, amqqueue:get_name(Queue)} |
Missing])], HaveLeaders = F@wait_until(fun() -> lists:all(fun(Queue) -> F@has_leader(Queue, Node) end, WithQuorum) end),
case F@members_listed_by(Node) of [Node] when not HaveLeaders -> no_leader; [Node] -> case Store =:= mnesia orelse
F@remove_from_raft_group(Node, [{rabbitmq_metadata, node()}]) of true -> Restorable = [Queue || Queue <- Queues,
F@others_hold_all_messages(Node, Queue, Missing)], F@add_pending_replicas([[atom_to_binary(Node, utf8), VHost, Name] ||
{VHost, Name} <- F@queue_names(Restorable)]), F@delete_replicas(Node, F@queue_names(WithQuorum), Coordinators); false ->
still_a_member end; _ -> not_alone end end, F@main = fun (#{node := Node, members := Members, store := Store}) ->
Coordinators = F@stream_coordinators(Members, Node), F@with_change_lock(Members, fun() -> F@remove_if_alone(Node, Store,
Coordinators) end) end, F@main(Script@inputs)
""")

REPLICA_STATUS = _link(r"""
F@connected_nodes F@is_quorum_queue F@quorum_queues F@mirror_nodes F@replica_nodes F@unregistered_replicas
F@missing_replicas F@is_stream F@needs_majority F@count_working_replicas F@has_quorum F@has_replica_on
F@others_hold_all_messages F@find_quorum_queue F@pending_replicas

F@lacks_replica = fun (Node, Queues, Missing, Grow) -> lists:any(fun(Queue) -> lists:member({Node,
amqqueue:get_name(Queue)}, Missing) orelse Grow andalso not F@has_replica_on(Node, Queue) end, Queues) end,
F@has_pending_replica = fun (Node, Missing) -> CanRestore = fun(Queue) -> F@others_hold_all_messages(Node, Queue,
Missing) end, lists:any(fun([NodeName, VHost, Name]) -> NodeName =:= atom_to_binary(Node, utf8) andalso
lists:any(CanRestore, F@find_quorum_queue(VHost, Name)) end, F@pending_replicas()) end, F@count = fun (Node, Hosts) ->
length(proplists:lookup_all(Node, Hosts)) end, F@replica_counts = fun (AllQueues) -> {Streams, Queues} =
lists:partition(fun(Queue) -> F@is_stream(Queue) end, AllQueues), Hosts = fun(Listed) -> lists:append([try
F@replica_nodes(Queue) catch _:_ -> [] end || Queue <- Listed]) end, {QueueHosts, StreamHosts} = {Hosts(Queues),
Hosts(Streams)}, [{Node, F@count(Node, QueueHosts), F@count(Node, StreamHosts)} || Node <- F@connected_nodes()] end,
F@main = fun (#{nodes := Nodes, grow := Grow}) -> Missing = F@missing_replicas(), Queues = rabbit_amqqueue:list(),
Replicated = [Queue || Queue <- Queues, F@needs_majority(Queue)], {WithQuorum, WithoutQuorum} =
lists:partition(fun(Queue) -> F@has_quorum(Queue, Missing) end, Replicated), Examples =
lists:sublist(lists:sort([amqqueue:get_name(Queue) || Queue <- WithoutQuorum]), 3), {[Node || Node <- Nodes,
F@lacks_replica(Node, WithQuorum, Missing, Grow) orelse F@has_pending_replica(Node, Missing)], length(WithoutQuorum),
[{VHost, Name} || {resource, VHost, _, Name} <- Examples], F@replica_counts(Queues)} end, F@main(Script@inputs)
""")
