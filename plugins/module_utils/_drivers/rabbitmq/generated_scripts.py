# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""GENERATED from scripts/*.erl. DO NOT EDIT. To update, run: escript scripts/embed-erlang.escript"""

_SHARED = r"""
F@add_lost_replicas = fun (Node, Queues) -> Lost = [{{resource, VHost, queue, Name}, binary_to_atom(NodeName, utf8)} ||
[NodeName, VHost, Name] <- F@pending_replicas(), is_binary(NodeName)], Count = fun(Queue) -> length(lists:usort([Node |
F@replica_nodes(Queue)] ++ proplists:get_all_values(amqqueue:get_name(Queue), Lost))) end,
F@add_pending_replicas([F@pending_entry(atom_to_binary(Node, utf8), Queue) || Queue <- Queues] ++
[F@replacement_entry(Node, Count(Queue), Node, Queue) || Queue <- Queues]) end,

F@add_pending_replicas = fun ([]) -> ok; (New) -> Key = fun([[NodeName, _, _] | Path]) -> {NodeName, Path}; (Entry) ->
Entry end, Entries = maps:from_list([{Key(Entry), Entry} || Entry <- F@pending_replicas() ++ New]),
F@save_pending_replicas(lists:sort(maps:values(Entries))) end,

F@add_replica = fun (Queue, Node) -> {resource, VHost, _, Name} = amqqueue:get_name(Queue), case F@is_stream(Queue) of
true -> rabbit_stream_queue:add_replica(VHost, Name, Node); false -> Result = rabbit_quorum_queue:add_member(VHost,
Name, Node, 5000), MayRepair = Result =/= ok andalso F@lacks_list_repair(), MayRepair andalso
F@list_half_added_replica(VHost, Name, Node), Result end end,

F@all_queues = fun () -> Queues = case erlang:function_exported(rabbit_db_queue, get_all_durable, 0) of true ->
rabbit_db_queue:get_all_durable() ++ rabbit_db_queue:get_all(); false -> lists:flatmap(fun rabbit_amqqueue:list_down/1,
rabbit_vhost:list_names()) ++ rabbit_amqqueue:list() end, maps:values(maps:from_list([{amqqueue:get_name(Queue), Queue}
|| Queue <- Queues])) end,

F@append_entry = fun (Queue) -> spawn(fun() -> catch rabbit_quorum_queue:policy_changed(Queue) end) end,

F@auto_delete_costs = fun (Queue, Counts, Running, Timeout) -> Messages = maps:get(messages, Counts, unknown), case
F@is_deleted_with_consumers(Queue) andalso Messages =/= 0 andalso F@consumer_nodes(Queue, Timeout) of false -> [];
unknown -> [{unread, Node} || Node <- Running]; [Node] when Messages =:= unknown -> [{unread, Node}]; [Node] ->
[{auto_delete, Node}]; Nodes when is_list(Nodes) -> [] end end,

F@awaited_mirrors = fun (Queue, Deadline) -> case erlang:function_exported(rabbit_mirror_queue_misc, actual_queue_nodes,
1) andalso rabbit_mirror_queue_misc:actual_queue_nodes(Queue) of {_, [_, _ | _] = Mirrors, [Synchronised]} -> IsEmpty =
erlang:monotonic_time(millisecond) < Deadline andalso F@queue_info(Queue, [messages], 1000) =:= #{messages => 0}, [Node
|| not IsEmpty, Node <- Mirrors, Node =/= Synchronised]; _ -> [] end end,

F@begin_maintenance = fun (Node, Timeout) -> DrainResult = F@drain(Node, Timeout), Plugins = try F@client_plugins(Node,
Timeout) catch _:_ -> [] end, Plugins =:= [] orelse rpc:call(Node, rabbit, stop_apps, [Plugins], Timeout),
#{drain_result => DrainResult, stopped_plugins => Plugins} end,

F@bytes_to_receive = fun (Node, Queues, #{nodes := Running} = Survey, Gained) -> Joins = not lists:member(Node,
Running), Receives = fun(Queue) -> case {F@needs_majority(Queue), F@has_replica_on(Node, Queue)} of {true, true} ->
Joins orelse F@replica_problem(Node, Queue, Survey) =:= missing; {true, false} -> is_map_key(amqqueue:get_name(Queue),
Gained); {false, _} -> Joins andalso F@is_synchronised_to_new_nodes(Queue) end end, Deadline =
erlang:monotonic_time(millisecond) + 10000, lists:sum([try true = lists:member(amqqueue:qnode(Queue), Running),
F@queue_bytes(Queue) catch _:_ -> 0 end || Queue <- Queues, Receives(Queue), erlang:monotonic_time(millisecond) <
Deadline]) end,

F@call_if_connected = fun (Node, Call) -> lists:member(Node, [node() | nodes()]) andalso Call() end,

F@can_drain = fun () -> case application:get_key(rabbit, vsn) of {ok, "3.10." ++ _} ->
rabbit_feature_flags:is_enabled(maintenance_mode_status, non_blocking) =/= false; _ -> true end end,

F@can_restore_replica = fun (Node, Queue, Survey) -> F@has_quorum_without(Node, Queue, Survey) orelse
length(F@replica_nodes(Queue)) =:= 2 andalso F@voters(Queue, Survey) -- [Node] =/= [] end,

F@canonical = fun F@canonical(Map) when is_map(Map) -> F@canonical(maps:to_list(Map)); F@canonical([First | _] = String)
when is_integer(First) -> String; F@canonical(List) when is_list(List) -> lists:sort([F@canonical(Item) || Item <-
List]); F@canonical({Key, Value}) -> {F@canonical(Key), F@canonical(Value)}; F@canonical({Key, Type, Value}) when
is_binary(Key), is_atom(Type) -> {Key, F@canonical(Value)}; F@canonical(Atom) when is_atom(Atom) -> atom_to_binary(Atom,
utf8); F@canonical(Other) -> Other end,

F@client_plugins = fun (Node, Timeout) -> Known = [rabbitmq_shovel, rabbitmq_federation, rabbitmq_exchange_federation,
rabbitmq_queue_federation, rabbitmq_tracing], [Name || {Name, _, _} <- erpc:call(Node, application, which_applications,
[], Timeout), lists:member(Name, Known)] end,

F@complete_settings = fun (Queue, {_, Node} = Server) -> Name = amqqueue:get_name(Queue), Settings = #{metrics_key =>
Name, ra_event_formatter => {rabbit_quorum_queue, format_ra_event, [Name]}}, HasTwoReplicas =
length(F@replica_nodes(Queue)) =:= 2, case rpc:call(Node, application, get_key, [rabbit, vsn], 5000) of {ok, "3.10." ++
_} when HasTwoReplicas -> ra:stop_server(quorum_queues, Server), ra:restart_server(quorum_queues, Server, Settings);
{ok, _} -> ok; Error -> Error end end,

F@configured = fun (Key) -> case rabbit_prelaunch:get_context() of #{var_origins := #{Key := environment}, Key := Value}
-> Value; _ -> rabbit_data_coercion:to_binary(application:get_env(rabbit, Key, <<>>)) end end,

F@connected_members = fun (Members) -> [node() | [Node || Node <- nodes(), lists:member(Node, Members)]] end,

F@consumer_nodes = fun (Queue, Timeout) -> case rpc:call(node(), rabbit_amqqueue, consumers, [Queue], Timeout) of
Consumers when is_list(Consumers) -> lists:usort([node(element(1, Consumer)) || Consumer <- Consumers]); {badrpc,
{'EXIT', {noproc, _}}} -> []; _ -> unknown end end,

F@could_take = fun (Member, Queue) -> not F@has_replica_on(Member, Queue) andalso (F@needs_majority(Queue) orelse
rabbit_policy:get(<<"ha-mode">>, Queue) =/= <<"nodes">> orelse lists:member(atom_to_binary(Member, utf8),
rabbit_policy:get(<<"ha-params">>, Queue))) end,

F@count_before_hand_on = fun (Node, Queue, Replacements) -> case maps:find(amqqueue:get_name(Queue), Replacements) of
{ok, {Count, Heir}} when Heir =/= Node -> min(Count, length(F@replica_nodes(Queue))); _ ->
length(F@replica_nodes(Queue)) end end,

F@current_in_raft = fun (RaName, Nodes, Timeout) -> Positions = [{Node, F@raft_position(RaName, Node, Timeout)} || Node
<- Nodes], case [Index || {Node, {Index, {_, Leader}}} <- Positions, Leader =:= Node] of [] -> []; LeaderIndexes ->
Target = lists:max(LeaderIndexes), HasReached = fun({Index, {_, _}}) -> Index >= Target; (_) -> false end, Deadline =
erlang:monotonic_time(millisecond) + Timeout, [Node || {Node, Position} <- Positions, Position =/= none,
HasReached(Position) orelse F@poll(fun() -> HasReached(F@raft_position(RaName, Node, Timeout)) end, Deadline),
F@has_vote(RaName, Node, Timeout)] end end,

F@current_in_stream = fun (Writer, Nodes, Timeout) -> Offsets = fun() -> F@stream_offsets(Writer, Nodes, Timeout) end,
First = Offsets(), case is_pid(Writer) andalso maps:find(node(Writer), First) of {ok, Target} -> Deadline =
erlang:monotonic_time(millisecond) + Timeout, HasReached = fun(Node, Found) -> is_map_key(Node, Found) andalso
maps:get(Node, Found) >= Target end, [Node || Node <- Nodes, HasReached(Node, First) orelse F@poll(fun() ->
HasReached(Node, Offsets()) end, Deadline)]; _ -> [] end end,

F@current_nodes = fun (Queue, Running, Timeout) -> case F@is_stream(Queue) of true ->
F@current_in_stream(amqqueue:get_pid(Queue), Running, Timeout); false -> F@current_in_raft(element(1,
amqqueue:get_pid(Queue)), Running, Timeout) end end,

F@default_users = fun () -> code:ensure_loaded(rabbit_db_vhost_defaults), case
erlang:function_exported(rabbit_db_vhost_defaults, list_users, 1) of true -> [{Host, User} || Host <-
rabbit_vhost:list_names(), User <- rabbit_db_vhost_defaults:list_users(Host)]; false -> [] end end,

F@definition = fun (Kind, Name, Value) -> {Kind, Name, erlang:phash2(F@canonical(Value), 1 bsl 32)} end,

F@definitions = fun () -> F@virtual_host_definitions() ++ F@user_definitions() ++ F@passwords() ++
F@parameter_definitions() ++ F@topology_definitions() end,

F@delayed_exchanges = fun (Node) -> Labels = [{<<"exchange">>, VHost, Name} || Exchange <- rabbit_exchange:list(),
element(3, Exchange) =:= 'x-delayed-message', {resource, VHost, _, Name} <- [element(2, Exchange)]], Table =
list_to_atom("rabbit_delayed_message" ++ atom_to_list(Node)), case Labels =/= [] andalso F@call_if_connected(Node, fun()
-> rpc:call(Node, ets, info, [Table, size], 2000) end) of Size when Size =:= 0; Size =:= undefined -> []; _ -> Labels
end end,

F@delete_queue_replica = fun (VHost, Name, Node) -> rabbit_quorum_queue:delete_member(VHost, Name, Node), MayRepair =
F@lacks_list_repair(), MayRepair andalso [begin ra:force_delete_server(quorum_queues, setelement(2,
amqqueue:get_pid(Queue), Node)), rabbit_quorum_queue:repair_amqqueue_nodes(VHost, Name) end || Queue <-
F@find_quorum_queue(VHost, Name), F@has_replica_on(Node, Queue), F@has_raft_members(Queue, F@replica_nodes(Queue) --
[Node])] end,

F@delete_stream_replica = fun (Stream, Node) -> rabbit_stream_coordinator:delete_replica(maps:get(name,
amqqueue:get_type_state(Stream)), Node) end,

F@deleted_with_consumers = fun (Node, Queues, Running, Timeout) -> [F@queue_label(Queue) || Queue <- Queues,
amqqueue:is_classic(Queue), F@is_deleted_with_consumers(Queue), lists:member(amqqueue:qnode(Queue), Running), {_,
Costly} <- F@auto_delete_costs(Queue, F@queue_info(Queue, [messages], Timeout), Running, Timeout), Costly =:= Node] end,

F@deleted_with_owners = fun (Node, Queues, Timeout) -> [setelement(1, F@queue_label(Queue), <<"transient">>) || Queue <-
Queues, amqqueue:is_classic(Queue), amqqueue:get_exclusive_owner(Queue) =/= none, amqqueue:qnode(Queue) =:= Node,
F@queue_info(Queue, [messages], Timeout) =/= #{messages => 0}] end,

F@detach_metadata_store = fun (Node) -> UsesKhepri = erlang:function_exported(rabbit_khepri, is_enabled, 0) andalso
rpc:call(Node, rabbit_khepri, is_enabled, [], 5000) =/= false, Server = {rabbitmq_metadata, Node}, not UsesKhepri orelse
F@wait_until(fun() -> case catch {ra:members({local, Server}, 1000), ra:members(Server, 1000)} of {_, {ok, [Server],
Server}} -> true; {{ok, [Server], _}, _} -> catch ra:trigger_election(Server), false; _ -> false end end) end,

F@disconnect_clients = fun (Node, #{drain_result := DrainResult}, Timeout) -> case F@kill_until_none_is_left(Node,
Timeout, 200) of ok -> DrainResult =:= ok orelse F@drain(Node, Timeout), ok; Error -> Error end end,

F@diverged_queues = fun (Members, Queues) -> Homes = maps:from_list([{amqqueue:get_name(Queue), catch
amqqueue:qnode(Queue)} || Queue <- Queues]), Replies = F@results(Members, erpc:multicall(Members, rabbit_amqqueue,
list_local_names, [], 10000)), Disputed = lists:usort([Name || {Node, Names} <- Replies, Name <- Names, maps:get(Name,
Homes, Node) =/= Node]), case [Name || Name <- Disputed, F@outvoted_members(Name, Members) =/= []] of [] -> []; Suspects
-> timer:sleep(2000), lists:append([F@outvoted_members(Name, Members) || Name <- Suspects]) end end,

F@doubtful_logs = fun (Node, States) -> Servers = [{RaName, Node} || {RaName, follower} <- maps:to_list(States)], case
erlang:function_exported(ra, key_metrics, 1) andalso rpc:call(Node, lists, map, [fun ra:key_metrics/1, Servers], 2000)
of Metrics when is_list(Metrics) -> [{RaName, F@log_state(Server)} || {{RaName, _} = Server, #{last_index := 0}} <-
lists:zip(Servers, Metrics)]; false -> []; {badrpc, {'EXIT', {undef, _}}} -> []; _ -> [{RaName, unknown} || {RaName, _}
<- Servers] end end,

F@drain = fun (Node, Timeout) -> rpc:call(Node, rabbit_maintenance, drain, [], Timeout) end,

F@drop_finished_entries = fun (Staying) -> Pending = F@pending_replicas(), F@drop_pending_replicas([Entry || Entry <-
Pending, not F@is_unfinished(Entry, Pending)] ++ [Entry || [[NodeName, _, HeirName] | _] = Entry <- Pending, HeirName
=/= NodeName, NodeName =:= atom_to_binary(Staying, utf8)]) end,

F@drop_pending_replicas = fun ([]) -> ok; (Done) -> F@save_pending_replicas(F@pending_replicas() -- Done) end,

F@end_maintenance = fun (Node, #{stopped_plugins := Plugins}, Timeout) -> rpc:call(Node, rabbit_maintenance, revive, [],
Timeout), Listeners = try F@listeners(Node, Timeout) catch _:_ -> [] end, [rpc:call(Node, ranch, resume_listener,
[Listener], Timeout) || Listener <- Listeners], Plugins =:= [] orelse rpc:call(Node, rabbit, start_apps, [Plugins],
Timeout) end,

F@field = fun (Key, Properties) -> proplists:get_value(Key, Properties) end,

F@file_entries = fun (Documents) -> fun(Category) -> [Entry || #{Category := [_ | _] = Entries} <- Documents, #{} =
Entry <- Entries] end end,

F@files_at = fun (Path) -> case file:list_dir(Path) of {ok, Names} -> [filename:join(Path, Name) || Name <- Names]; _ ->
[Path] end end,

F@find_or_elect_leader = fun (RaName, Nodes, MayRepair) -> Servers = [{RaName, Node} || Node <- Nodes, {Index, _} <-
[F@raft_position(RaName, Node, 1000)], Index > 0], case Servers =/= [] andalso ra:members(Servers, 1000) of {error, _}
-> MayRepair andalso (catch ra:trigger_election(hd(Servers), 1000)), ra:members(Servers, 1000); Reply -> Reply end end,

F@find_queue = fun (VHost, Name) -> [Queue || {ok, Queue} <- [rabbit_amqqueue:lookup({resource, VHost, queue, Name})]]
end,

F@find_quorum_queue = fun (VHost, Name) -> [Queue || Queue <- F@find_queue(VHost, Name), F@is_quorum_queue(Queue)] end,

F@fingerprints = fun (Definitions) -> [erlang:phash2(Definition, 1 bsl 32) || Definition <- Definitions] end,

F@finish_filling = fun ({filling, Queue, Server, _} = Filling) -> case F@is_filled(Filling) andalso ra:members(Server,
1000) of {ok, Servers, _} -> lists:member(Server, Servers) andalso F@complete_settings(Queue, Server) =:= ok; _ -> false
end end,

F@free_bytes = fun () -> Free = rpc:call(node(), rabbit_disk_monitor, get_disk_free, [], 1000), Limit = rpc:call(node(),
rabbit_disk_monitor, get_disk_free_limit, [], 1000), case is_number(Free) andalso is_number(Limit) of true -> trunc(Free
- Limit); false -> unknown end end,

F@hand_ons = fun () -> [{{resource, VHost, queue, Name}, binary_to_atom(NodeName, utf8)} || [[NodeName, _, HeirName],
VHost, Name] <- F@pending_replicas(), HeirName =/= NodeName] end,

F@has_db_cluster = fun () -> erlang:function_exported(rabbit_db_cluster, join, 2) end,

F@has_empty_log = fun (Server) -> F@log_state(Server) =:= empty end,

F@has_password = fun (User, Text) -> try <<Salt:4/binary, Hash/binary>> = internal_user:get_password_hash(User), Hash
=:= rabbit_password:salted_hash(rabbit_auth_backend_internal:hashing_module_for_user(User), Salt, Text) catch _:_ ->
false end end,

F@has_quorum = fun (Queue, Survey) -> F@spare_voters(Queue, Survey) >= 0 end,

F@has_quorum_without = fun (Node, Queue, Survey) -> 2 * length(F@voters(Queue, Survey) -- [Node]) >
length(F@replica_nodes(Queue)) end,

F@has_raft_members = fun (Queue, Nodes) -> case ra:members(amqqueue:get_pid(Queue), 1000) of {ok, Servers, _} ->
lists:sort([Node || {_, Node} <- Servers]) =:= lists:sort(Nodes); _ -> false end end,

F@has_replica_on = fun (Node, Queue) -> lists:member(Node, F@replica_nodes(Queue)) end,

F@has_vote = fun (RaName, Node, Timeout) -> case erlang:function_exported(ra, key_metrics, 1) of true -> case
rpc:call(Node, ra, key_metrics, [{RaName, Node}], Timeout) of #{} = Metrics -> maps:get(membership, Metrics, voter) =:=
voter; {badrpc, {'EXIT', {undef, _}}} -> true; _ -> false end; false -> true end end,

F@import_all = fun () -> rabbit_definitions:maybe_load_definitions(rabbitmq_management, load_definitions),
rabbit_definitions:maybe_load_definitions() end,

F@import_deferred_queues = fun () -> Existing = [{VHost, Name} || Queue <- F@all_queues(), {resource, VHost, _, Name} <-
[amqqueue:get_name(Queue)]], Size = rabbit_nodes:target_cluster_size_hint(), case Size > 1 andalso
rabbit_nodes:total_count() =:= Size andalso F@read_files() of false -> ok; [] -> Existing =:= [] andalso F@import_all();
Documents -> Entries = F@file_entries(Documents), Wanted = [{VHost, Name} || #{<<"vhost">> := VHost, <<"name">> := Name}
<- Entries(queues)], Deferred = #{<<"queues">> => Entries(queues), <<"bindings">> => Entries(bindings)}, Bound =
[{VHost, Source, Target} || VHost <- rabbit_vhost:list_names(), {binding, {resource, _, _, Source}, _, {resource, _, _,
Target}, _} <- rabbit_binding:list(VHost)], Bindings = [{VHost, Source, Target} || #{<<"vhost">> := VHost, <<"source">>
:= Source, <<"destination">> := Target} <- Entries(bindings)], {Named, Found} = case Bindings of [] -> {Wanted,
Existing}; _ -> {Bindings, Bound} end, Named =/= [] andalso Named -- Found =:= Named andalso
rabbit_definitions:import_parsed(Deferred) end end,

F@imported = fun (Definitions) -> Named = maps:from_list([{Key, true} || Key <-
F@names_in_files(F@file_entries(F@read_files()))]), [Definition || {Kind, Name, _} = Definition <- Definitions,
is_map_key({Kind, Name}, Named)] end,

F@is_deleted_with_consumers = fun (Queue) -> amqqueue:is_auto_delete(Queue) andalso amqqueue:get_exclusive_owner(Queue)
=:= none end,

F@is_empty_stream = fun (Stream) -> try osiris_writer:query_replication_state(amqqueue:get_pid(Stream)) of Replicas ->
element(1, maps:get(node(), Replicas)) =:= -1 catch exit:{noproc, _} -> Directory =
unicode:characters_to_list(osiris_log:directory(amqqueue:get_type_state(Stream))), Segments = [filename:join(Directory,
Name) || Name <- filelib:wildcard("*.segment", Directory)], [filelib:file_size(Segment) || Segment <- Segments] =:= [8]
end end,

F@is_filled = fun ({filling, _, {RaName, Node}, Index}) -> case F@raft_position(RaName, Node, 1000) of {Applied, _} ->
Applied > Index; none -> false end end,

F@is_handing_on = fun (Node) -> lists:keymember(Node, 2, F@hand_ons()) end,

F@is_idle = fun (Queue) -> try F@replica_nodes(Queue) =:= [node()] andalso case {F@is_quorum_queue(Queue),
F@is_stream(Queue)} of {true, _} -> F@is_idle_quorum_queue(amqqueue:get_pid(Queue)); {_, true} ->
F@is_empty_stream(Queue); _ -> lists:sort(rabbit_amqqueue:info(Queue, [consumers, messages])) =:= [{consumers, 0},
{messages, 0}] end catch _:_ -> false end end,

F@is_idle_quorum_queue = fun ({RaName, Node} = Server) -> case ra:members({local, Server}, 1000) of {ok, [Server], _} ->
IsZero = fun(Count) -> ra:consistent_query(Server, {rabbit_fifo, Count, []}, 1000) =:= {ok, 0, Server} end,
F@has_empty_log(Server) orelse lists:all(IsZero, [query_messages_total, query_consumer_count]); {ok, _, _} -> true; _ ->
rpc:call(Node, ra_directory, uid_of, [quorum_queues, RaName], 1000) =:= undefined end end,

F@is_mirrored = fun (Queue) -> erlang:function_exported(rabbit_mirror_queue_misc, is_mirrored, 1) andalso
amqqueue:is_classic(Queue) andalso rabbit_mirror_queue_misc:is_mirrored(Queue) end,

F@is_quorum_queue = fun (Queue) -> amqqueue:get_type(Queue) =:= rabbit_quorum_queue end,

F@is_stream = fun (Queue) -> amqqueue:get_type(Queue) =:= rabbit_stream_queue end,

F@is_synchronised_to_new_nodes = fun (Queue) -> F@is_mirrored(Queue) andalso rabbit_policy:get(<<"ha-mode">>, Queue) =:=
<<"all">> andalso rabbit_policy:get(<<"ha-sync-mode">>, Queue) =:= <<"automatic">> end,

F@is_unfinished = fun ([Count, VHost, Name], Pending) when is_integer(Count) -> Leaving = [binary_to_atom(NodeName,
utf8) || [[NodeName, _, HeirName] | Path] <- Pending, Path =:= [VHost, Name], HeirName =/= NodeName],
lists:any(fun(Queue) -> F@needs_majority(Queue) andalso length(F@replica_nodes(Queue) -- Leaving) < Count end,
F@find_queue(VHost, Name)); ([[NodeName, _, NodeName], VHost, Name], Pending) -> lists:member([NodeName, VHost, Name],
Pending); ([[NodeName, _, _], VHost, Name], _) -> lists:any(fun(Queue) -> F@has_replica_on(binary_to_atom(NodeName,
utf8), Queue) end, F@find_queue(VHost, Name)); (_, _) -> true end,

F@kill_clients = fun (Node, Timeout) -> Listeners = F@listeners(Node, Timeout), [erpc:call(Node, ranch,
suspend_listener, [Listener], Timeout) || Listener <- Listeners], Network = [Pid || Listener <- Listeners, Pid <-
erpc:call(Node, ranch, procs, [Listener, connections], Timeout)], Connections = Network ++ erpc:call(Node,
rabbit_direct, list_local, [], Timeout), [exit(Pid, kill) || Pid <- Connections], length(Connections ++ erpc:call(Node,
rabbit_channel, list_local, [], Timeout) ++ F@client_plugins(Node, Timeout)) end,

F@kill_until_none_is_left = fun F@kill_until_none_is_left(Node, Timeout, Retries) -> Result = try F@kill_clients(Node,
Timeout) of 0 -> ok; Count -> {clients, Count} catch error:{erpc, Reason} -> {badrpc, Reason}; _:Reason -> {badrpc,
{'EXIT', Reason}} end, case Result of {Kind, Detail} when Retries > 0, Kind =:= clients orelse is_tuple(Detail) ->
timer:sleep(50), F@kill_until_none_is_left(Node, Timeout, Retries - 1); _ -> Result end end,

F@lacks_list_repair = fun () -> {ok, Version} = application:get_key(rabbit, vsn), re:run(Version,
"^3[.](10[.]|12[.]|13[.][0-3]$)") =/= nomatch end,

F@list_half_added_replica = fun (VHost, Name, Node) -> [rabbit_quorum_queue:repair_amqqueue_nodes(VHost, Name) || Queue
<- F@find_quorum_queue(VHost, Name), F@has_raft_members(Queue, [Node | F@replica_nodes(Queue)])] end,

F@listeners = fun (Node, Timeout) -> maps:keys(erpc:call(Node, ranch, info, [], Timeout)) end,

F@local_data = fun () -> [{Kind, F@qualified(Name, VHost)} || Queue <- F@all_queues(), not F@is_idle(Queue), {Kind,
VHost, Name} <- [F@queue_label(Queue)]] ++ [{Kind, F@qualified(Name, Scope)} || {Kind, Scope, Name} <-
F@plugin_data(node())] ++ [{<<"stopped virtual host">>, VHost} || VHost <- rabbit_vhost:list_names(), not
rabbit_vhost_sup_sup:is_vhost_alive(VHost)] end,

F@local_problem = fun (_, unknown) -> unknown; (Queue, {Registered, States, Streams}) -> case {F@is_stream(Queue),
amqqueue:get_pid(Queue)} of {true, _} when Streams =:= unknown -> unknown; {true, _} -> StreamId =
unicode:characters_to_binary(maps:get(name, amqqueue:get_type_state(Queue))), case is_map_key(StreamId, Streams) of true
-> none; false -> stopped end; {false, {RaName, _}} when is_map_key(RaName, Registered) -> case maps:get(RaName, States,
stopped) of State when State =:= promotable; State =:= non_voter -> learner; State when State =:= stopped; State =:=
recover; State =:= recovered -> stopped; unknown -> unknown; _ -> none end; {false, _} -> missing end end,

F@local_replicas = fun (Nodes) -> Combine = fun ({ok, Registered}, {ok, {Node, States}}, Streams) -> Logs =
F@doubtful_logs(Node, States), {maps:without([RaName || {RaName, empty} <- Logs], maps:from_list(Registered)),
maps:merge(States, maps:from_list([Log || {_, unknown} = Log <- Logs])), F@stream_replicas_by_id(Streams)}; (_, _, _) ->
unknown end, lists:zipwith3(Combine, erpc:multicall(Nodes, ra_directory, list_registered, [quorum_queues], 2000),
erpc:multicall(Nodes, rabbit_quorum_queue, all_replica_states, [], 2000), erpc:multicall(Nodes, supervisor,
which_children, [osiris_server_sup], 2000)) end,

F@log_state = fun (Server) -> case erlang:function_exported(ra, member_overview, 2) andalso ra:member_overview(Server,
1000) of false -> unsupported; {ok, #{log := #{last_index := 0}}, _} -> empty; {ok, _, _} -> filled; _ -> unknown end
end,

F@members = fun (Store) -> case Store of mnesia -> mnesia:system_info(db_nodes); khepri -> rabbit_nodes:list_members()
end end,

F@mirror_nodes = fun (Queue) -> case erlang:function_exported(amqqueue, get_sync_slave_pids, 1) of true -> try
[node(Pid) || Pid <- amqqueue:get_sync_slave_pids(Queue)] catch _:_ -> [] end; false -> [] end end,

F@mirror_problems = fun (Queues, Members, Running) -> Deadline = erlang:monotonic_time(millisecond) + 2000,
MayHaveMessages = fun(Queue) -> Left = Deadline - erlang:monotonic_time(millisecond), Left =< 0 orelse
F@queue_info(Queue, [messages], Left) =/= #{messages => 0} end, [{State, none, F@queue_label(Queue)} || Queue <- Queues,
State <- [F@mirror_state(Queue, Members, Running)], State =:= unmirrored orelse lists:member(State, [unsynchronised,
mirror_behind | [mirror_down || Members -- Running =:= []]]) andalso MayHaveMessages(Queue)] end,

F@mirror_state = fun (Queue, Members, Running) -> case erlang:function_exported(rabbit_mirror_queue_misc,
actual_queue_nodes, 1) andalso F@is_mirrored(Queue) andalso lists:member(amqqueue:qnode(Queue), Running) of true ->
{Leader, Listed, Synchronised} = rabbit_mirror_queue_misc:actual_queue_nodes(Queue), Mirrors = [Node || Node <- Listed,
lists:member(Node, Running)], case lists:partition(fun(Node) -> lists:member(Node, Synchronised) end, Mirrors) of {[],
[]} -> F@why_no_mirror(Queue, Leader, Members -- [Leader]); {[], _} -> unsynchronised; {_, []} -> synchronised; _ ->
mirror_behind end; false -> none end end,

F@names_in_files = fun (Entries) -> Names = fun(Category, Keys) -> [{Entry, Parts} || Entry <- Entries(Category), Parts
<- [[maps:get(Key, Entry, none) || Key <- Keys]], lists:all(fun erlang:is_binary/1, Parts)] end, KeysOf = fun(Key,
Entry) -> [Inner || #{Key := #{} = Map} <- [Entry], Inner <- maps:keys(Map)] end, [{Kind, Name} || {VHost, [Name]} <-
Names(vhosts, [<<"name">>]), Kind <- [<<"virtual host">> | [<<Key/binary, " of virtual host">> || Key <-
maps:keys(VHost) ++ KeysOf(<<"metadata">>, VHost)]]] ++ [{Kind, Name} || {User, [Name]} <- Names(users, [<<"name">>]),
Kind <- [<<"user">>, <<"password">> | [<<Key/binary, " limit of user">> || Key <- KeysOf(<<"limits">>, User)]]] ++
[{<<"global parameter">>, Name} || {_, [Name]} <- Names(global_parameters, [<<"name">>])] ++ [{Kind, F@qualified(Name,
VHost)} || {Kind, Category, Key} <- [{<<"permissions of">>, permissions, <<"user">>}, {<<"policy">>, policies,
<<"name">>}, {<<"exchange">>, exchanges, <<"name">>}, {<<"queue">>, queues, <<"name">>}, {<<"stream">>, queues,
<<"name">>}], {_, [Name, VHost]} <- Names(Category, [Key, <<"vhost">>])] ++ [{Component, F@qualified(Name, VHost)} ||
{_, [Component, Name, VHost]} <- Names(parameters, [<<"component">>, <<"name">>, <<"vhost">>])] ++
[{<<"topic permissions of">>, F@qualified(F@qualified(User, Exchange), VHost)} || {_, [User, Exchange, VHost]} <-
Names(topic_permissions, [<<"user">>, <<"exchange">>, <<"vhost">>])] ++ [{<<"binding">>, F@qualified(<<Source/binary,
" -> ", Target/binary>>, VHost)} || {_, [Source, Target, VHost]} <- Names(bindings, [<<"source">>, <<"destination">>,
<<"vhost">>])] end,

F@needs_majority = fun (Queue) -> F@is_quorum_queue(Queue) orelse F@is_stream(Queue) end,

F@node_cleanup = fun () -> Formation = application:get_env(rabbit, cluster_formation, []), Cleanup =
proplists:get_value(node_cleanup, Formation, []), OnlyWarns = os:getenv("CLEANUP_ONLY_LOG_WARNING",
proplists:get_value(cleanup_only_log_warning, Cleanup, true)), Forgets = Cleanup =/= [] andalso lists:member(OnlyWarns,
[false, "false"]) andalso is_pid(whereis(rabbit_peer_discovery_cleanup)), case Forgets andalso
{rabbit_peer_discovery:backend(), application:get_env(rabbit, cluster_nodes, [])} of false -> {<<>>, []};
{rabbit_peer_discovery_classic_config, {Nodes, _}} -> {<<"classic_config">>, Nodes};
{rabbit_peer_discovery_classic_config, Nodes} -> {<<"classic_config">>, Nodes}; {Backend, _} -> {atom_to_binary(Backend,
utf8), []} end end,

F@node_settings = fun (Store) -> {Preferred, DiscNodes} = case Store of mnesia -> {F@preferred_nodes(),
mnesia:table_info(schema, disc_copies)}; khepri -> {[], []} end, Alarms = [atom_to_binary(Resource, utf8) ||
{{resource_limit, Resource, Node}, _} <- rabbit_alarm:get_alarms(), Node =:= node()], Handling =
application:get_env(rabbit, cluster_partition_handling, ignore), Pauses = Store =:= mnesia andalso Handling =:=
pause_minority, {Preferred, DiscNodes, F@node_cleanup(), Alarms, F@free_bytes(), F@can_drain(), Pauses} end,

F@only_copy_costs = fun (Queue, MirrorState, Counts, Timeout) -> IsEmpty = maps:get(messages, Counts, unknown) =:= 0,
IsExclusive = amqqueue:get_exclusive_owner(Queue) =/= none, case {amqqueue:is_durable(Queue), Counts} of _ when
IsExclusive -> [exclusive || not IsEmpty]; _ when not IsEmpty, MirrorState =:= unsynchronised orelse MirrorState =:=
mirror_down -> [MirrorState]; {false, _} when IsEmpty -> Leaving = [amqqueue:qnode(Queue) ||
amqqueue:is_auto_delete(Queue)], case F@consumer_nodes(Queue, Timeout) of Nodes when Nodes =:= []; Nodes =:= Leaving ->
[non_durable_empty]; _ -> [non_durable] end; {false, _} -> [non_durable]; {true, #{messages := All, messages_persistent
:= Persistent}} -> [transient || All > Persistent]; {true, _} -> [unread] end end,

F@outvoted_members = fun (Name, Members) -> Replies = F@results(Members, erpc:multicall(Members, rabbit_amqqueue,
lookup, [Name], 10000)), Records = [{Node, Queue} || {Node, {ok, Queue}} <- Replies], Lists = [catch
F@replica_nodes(Queue) || {_, Queue} <- Records], [{Node, F@queue_label(Queue)} || {{Node, Queue}, [Only]} <-
lists:zip(Records, Lists), Only =:= Node, 2 * length([List || List <- Lists, List =:= [Node]]) =< length(Lists)] end,

F@parameter_definitions = fun () -> Internal = [internal_cluster_id, imported_definition_hash_value,
selfheal_cluster_copies], [F@definition(<<"policy">>, F@qualified(F@field(name, Policy), F@field(vhost, Policy)),
Policy) || Policy <- rabbit_policy:list()] ++ [F@definition(F@field(component, One), F@qualified(F@field(name, One),
F@field(vhost, One)), F@field(value, One)) || One <- rabbit_runtime_parameters:list()] ++
[F@definition(<<"global parameter">>, F@canonical(F@field(name, One)), F@field(value, One)) || One <-
rabbit_runtime_parameters:list_global(), not lists:member(F@field(name, One), Internal)] end,

F@passwords = fun () -> InFiles = [{Name, Text} || #{<<"name">> := Name, <<"password">> := Text} <-
(F@file_entries(F@read_files()))(users)], Configured = [{F@configured(default_user), F@configured(default_pass)} |
InFiles] ++ [{Name, maps:get(password, User, <<>>)} || {_, #{name := Name} = User} <- F@default_users()], [case
lists:any(fun(Text) -> F@has_password(User, Text) end, [<<>> | proplists:get_all_values(Name, Configured)]) of true ->
{<<"password">>, Name, 0}; false -> F@definition(<<"password">>, Name, internal_user:get_password_hash(User)) end ||
Listed <- rabbit_auth_backend_internal:list_users(), Name <- [F@field(user, Listed)], {ok, User} <-
[rabbit_auth_backend_internal:lookup_user(Name)]] end,

F@pending_entry = fun (What, Queue) -> {resource, VHost, _, Name} = amqqueue:get_name(Queue), [What, VHost, Name] end,

F@pending_replicas = fun () -> case rabbit_runtime_parameters:value_global(selfheal_cluster_copies) of not_found -> [];
Pending -> Pending end end,

F@plan_hand_on = fun (Node, #{listed := Listed, heirs := Heirs, room := Room}, #{nodes := Running} = Survey, Deadline)
-> Queues = F@all_queues(), Replacements = F@replacements_of(Node), Held = [Queue || Queue <- Queues,
F@has_replica_on(Node, Queue), length(F@replica_nodes(Queue)) > 1], {Grown, Others} = lists:partition( fun(Queue) ->
length(F@replica_nodes(Queue)) > F@count_before_hand_on(Node, Queue, Replacements) end, [Queue || Queue <- Held,
F@needs_majority(Queue), F@has_quorum(Queue, Survey)]), {WithSpare, Needy} = lists:partition( fun(Queue) ->
length(F@replica_nodes(Queue)) > 2 andalso length(F@replica_nodes(Queue)) rem 2 =:= 0 end, Others), Causes = [{Member,
down} || Member <- Listed -- Running] ++ [{Member, drained} || Member <- F@suspended_nodes(Running)] ++ [{Member, unfit}
|| Member <- Listed -- Heirs], Hosts = lists:append([F@replica_nodes(Queue) || Queue <- Queues,
F@needs_majority(Queue)]), Loads = [{length(proplists:lookup_all(Heir, Hosts)), Heir, proplists:get_value(Heir, Room, 1
bsl 62)} || Heir <- Heirs, not lists:keymember(Heir, 1, Causes)], Mirrored = [Queue || Queue <- Held,
F@is_mirrored(Queue)], {Ranked, _} = lists:mapfoldl(fun(Queue, Left) -> F@rank_heirs(Queue, Left, Replacements,
Deadline) end, Loads, Needy ++ Mirrored), {[{Queue, Able} || {Queue, Able, _} <- Ranked, F@needs_majority(Queue)],
Grown, WithSpare, [{Member, proplists:get_value(Member, Causes, no_room), Bytes, F@queue_label(Queue)} || {Queue, [],
Bytes} <- Ranked, Member <- Listed, F@could_take(Member, Queue)] ++ [{Member, Cause, 0, F@queue_label(Queue)} || Member
<- Listed, {_, Cause} <- [lists:keyfind(Member, 1, Causes)], Queue <- Grown ++ WithSpare, F@has_replica_on(Member,
Queue)] ++ [{Member, unsynchronised, 0, F@queue_label(Queue)} || Queue <- Mirrored, Member <- F@awaited_mirrors(Queue,
Deadline), lists:member(Member, Listed)]} end,

F@plugin_data = fun (Node) -> F@delayed_exchanges(Node) ++ F@retained_messages(Node) end,

F@poll = fun F@poll(Condition, Deadline) -> Condition() orelse erlang:monotonic_time(millisecond) < Deadline andalso
begin timer:sleep(200), F@poll(Condition, Deadline) end end,

F@preferred_nodes = fun () -> case application:get_env(rabbit, cluster_partition_handling, ignore) of
{pause_if_all_down, Nodes, _} -> Nodes; _ -> [] end end,

F@qualified = fun (Name, Scope) -> <<Name/binary, " in ", Scope/binary>> end,

F@queue_bytes = fun (Queue) -> case {F@is_quorum_queue(Queue), F@is_stream(Queue)} of {true, _} -> {ok, {_, Overview},
_} = ra:local_query(amqqueue:get_pid(Queue), fun rabbit_fifo:overview/1, 1000), maps:get(enqueue_message_bytes,
Overview) + maps:get(checkout_message_bytes, Overview); {_, true} -> Writer = amqqueue:qnode(Queue), Directory =
erpc:call(Writer, osiris_log, directory, [amqqueue:get_type_state(Queue)], 1000), {ok, Names} = erpc:call(Writer, file,
list_dir, [Directory], 1000), Paths = [filename:join(Directory, Name) || Name <- Names], lists:sum(erpc:call(Writer,
lists, map, [fun filelib:file_size/1, Paths], 1000)); _ -> maps:get(message_bytes, F@queue_info(Queue, [message_bytes],
1000)) end end,

F@queue_info = fun (Queue, Items, Timeout) -> case rpc:call(node(), rabbit_amqqueue, info, [Queue, Items], Timeout) of
[_ | _] = Info -> maps:from_list([{Item, Count} || {Item, Count} <- Info, is_integer(Count)]); _ -> #{} end end,

F@queue_label = fun (Queue) -> {resource, VHost, _, Name} = amqqueue:get_name(Queue), case F@is_stream(Queue) of true ->
{<<"stream">>, VHost, Name}; false -> {<<"queue">>, VHost, Name} end end,

F@queue_properties = fun (Queue) -> [{type, amqqueue:get_type(Queue)}, {durable, amqqueue:is_durable(Queue)},
{auto_delete, amqqueue:is_auto_delete(Queue)}, {exclusive, amqqueue:get_exclusive_owner(Queue) =/= none}, {arguments,
lists:keydelete(<<"x-queue-type">>, 1, amqqueue:get_arguments(Queue))}] end,

F@queues_at_risk = fun (Node, IsEmptied, Survey) -> lists:usort([F@queue_label(Queue) || Queue <- F@all_queues(),
lists:member(Node, F@replica_nodes(Queue)), amqqueue:get_exclusive_owner(Queue) =:= none, not F@survives(Queue, Node,
IsEmptied, Survey)] ++ [Label || not IsEmptied, Label <- F@plugin_data(Node)]) end,

F@quorum_queues = fun () -> [Queue || Queue <- F@all_queues(), F@is_quorum_queue(Queue)] end,

F@raft_position = fun (RaName, Node, Timeout) -> case catch ra:local_query({RaName, Node}, fun erlang:is_atom/1,
Timeout) of {ok, {{Index, _}, _}, Leader} -> {Index, Leader}; _ -> none end end,

F@raft_servers = fun (RaName, Members, Node) -> [{RaName, Member} || Member <- Members, Member =/= Node,
is_pid(rpc:call(Member, erlang, whereis, [RaName], 5000))] end,

F@rank_heirs = fun (Queue, Loads, Replacements, Deadline) -> {_, Earlier} = maps:get(amqqueue:get_name(Queue),
Replacements, {0, none}), Candidates = [Load || {_, Heir, _} = Load <- Loads, F@could_take(Heir, Queue)], Bytes = case
Candidates =/= [] andalso erlang:monotonic_time(millisecond) < Deadline of true -> try F@queue_bytes(Queue) catch _:_ ->
0 end; false -> 0 end, case lists:sort([{Heir =/= Earlier, Load} || {_, Heir, Free} = Load <- Candidates, Bytes =<
Free]) of [] -> {{Queue, [], Bytes}, Loads}; [{_, {Count, First, Free}} | _] = Ranked -> {{Queue, [Heir || {_, {_, Heir,
_}} <- Ranked], Bytes}, lists:keyreplace(First, 2, Loads, {Count + 1, First, Free - Bytes})} end end,

F@read_files = fun () -> Source = application:get_env(rabbit, definitions, []), Paths = [application:get_env(rabbit,
load_definitions, none), application:get_env(rabbitmq_management, load_definitions, none) | [Path || is_list(Source),
{local_path, Path} <- Source]], [Document || Path <- Paths, Path =/= none, File <- F@files_at(Path), {ok, Body} <-
[file:read_file(File)], {ok, #{} = Document} <- [try rabbit_definitions:decode(Body) catch _:_ -> error end]] end,

F@remove_from_raft_group = fun (Node, [{RaName, _} | _] = Servers) -> F@wait_until(fun() -> case ra:members(Servers) of
{ok, Current, Leader} -> not lists:member({RaName, Node}, Current) orelse element(1, ra:remove_member(Leader, {RaName,
Node})) =:= ok; _ -> false end end) end,

F@replacement_entry = fun (Node, Count, Heir, Queue) -> F@pending_entry([atom_to_binary(Node, utf8), Count,
atom_to_binary(Heir, utf8)], Queue) end,

F@replacements_of = fun (Node) -> maps:from_list([{{resource, VHost, queue, Name}, {Count, binary_to_atom(Heir, utf8)}}
|| [[NodeName, Count, Heir], VHost, Name] <- F@pending_replicas(), NodeName =:= atom_to_binary(Node, utf8)]) end,

F@replica_nodes = fun (Queue) -> case amqqueue:get_type_state(Queue) of #{nodes := Nodes} when is_map(Nodes) ->
maps:keys(Nodes); #{nodes := Nodes} -> Nodes; _ -> [amqqueue:qnode(Queue) | F@mirror_nodes(Queue)] end end,

F@replica_problem = fun (Node, Queue, #{problems := Problems}) -> maps:get({Node, amqqueue:get_name(Queue)}, Problems,
none) end,

F@replica_problems = fun (Nodes) -> case [Queue || Queue <- F@all_queues(), F@needs_majority(Queue)] of [] -> #{};
Queues -> Local = maps:from_list(lists:zip(Nodes, F@local_replicas(Nodes))), maps:from_list([{{Node,
amqqueue:get_name(Queue)}, Problem} || Queue <- Queues, Node <- F@replica_nodes(Queue), is_map_key(Node, Local), Problem
<- [F@local_problem(Queue, maps:get(Node, Local))], Problem =/= none] ++ [{Replica, missing} || {Node, {_, States, _}}
<- maps:to_list(Local), Replica <- F@unlisted_replicas(Node, States, Queues, Nodes)]) end end,

F@results = fun (Members, Replies) -> Unwrap = fun(Node, {ok, Result}) -> {Node, Result}; (_, {error, {erpc, Reason}})
-> error(Reason) end, lists:zipwith(Unwrap, Members, Replies) end,

F@retained_messages = fun (Node) -> MayHold = case F@retained_tables(Node) of unknown -> [Other || Other <- [node() |
nodes()] -- [Node], [_ | _] <- [F@retained_tables(Other)]] =/= []; Own -> lists:any(fun(Table) -> rpc:call(Node, dets,
info, [Table, size], 2000) =/= 0 end, Own) end, [{<<"plugin">>, <<"mqtt">>, <<"retained">>} || MayHold] end,

F@retained_tables = fun (Node) -> case F@call_if_connected(Node, fun() -> rpc:call(Node, dets, all, [], 2000) end) of
All when is_list(All) -> [Table || Table <- All, string:find(io_lib:format("~p", [Table]), "mqtt_retained") =/=
nomatch]; _ -> unknown end end,

F@run_concurrently = fun (Checks) -> Monitors = maps:from_list([{Monitor, Pid} || Check <- Checks, {Pid, Monitor} <-
[spawn_monitor(fun() -> exit({ok, Check()}) end)]]), lists:append([receive {'DOWN', Monitor, process, _, Reason} when
is_map_key(Monitor, Monitors) -> {ok, Groups} = Reason, Groups end || _ <- Checks]) end,

F@running_replicas = fun (Queue, Nodes, Streams) -> StreamId = F@is_stream(Queue) andalso
unicode:characters_to_binary(maps:get(name, amqqueue:get_type_state(Queue))), [Node || Node <- F@replica_nodes(Queue),
lists:member(Node, Nodes), StreamId =:= false orelse lists:member(StreamId, maps:get(Node, Streams, []))] end,

F@running_streams = fun (Nodes, Timeout) -> Replies = erpc:multicall(Nodes, supervisor, which_children,
[osiris_server_sup], Timeout), maps:from_list([{Node, [unicode:characters_to_binary(Id) || {Id, Pid, _, _} <- Children,
is_pid(Pid)]} || {Node, {ok, Children}} <- lists:zip(Nodes, Replies)]) end,

F@save_pending_replicas = fun ([]) -> rabbit_runtime_parameters:clear_global(selfheal_cluster_copies,
<<"selfheal.cluster">>); (Pending) -> rabbit_runtime_parameters:set_global(selfheal_cluster_copies, Pending,
<<"selfheal.cluster">>) end,

F@short_queues = fun (Pending) -> lists:usort([Queue || [Count, VHost, Name] <- Pending, is_integer(Count), Queue <-
F@find_queue(VHost, Name), F@needs_majority(Queue), length(F@replica_nodes(Queue)) =:= Count - 1]) end,

F@spare_mirrors = fun (Queues, Members, Running) -> [length([Node || Node <- lists:usort(F@replica_nodes(Queue)),
lists:member(Node, Running)]) - 1 || Queue <- Queues, amqqueue:get_exclusive_owner(Queue) =:= none,
F@mirror_state(Queue, Members, Running) =/= none] end,

F@spare_voters = fun (Queue, #{nodes := Nodes} = Survey) -> Listed = F@replica_nodes(Queue), Counted = [Node || Node <-
Listed, F@replica_problem(Node, Queue, Survey) =/= learner] ++ [Node || Node <- Nodes -- Listed, F@replica_problem(Node,
Queue, Survey) =:= missing], length(F@voters(Queue, Survey)) - (length(Counted) div 2 + 1) end,

F@start_filling = fun (Node, Queue, MayRepair) -> {resource, VHost, _, _} = amqqueue:get_name(Queue), {RaName, _} =
amqqueue:get_pid(Queue), IsDown = rpc:call(Node, erlang, whereis, [RaName], 5000) =:= undefined, MayRepair andalso
IsDown andalso rpc:call(Node, rabbit_quorum_queue, recover, [VHost, [Queue]], 5000), case F@find_or_elect_leader(RaName,
F@replica_nodes(Queue) -- [Node], MayRepair) of {ok, Servers, {_, LeaderNode} = Leader} -> case {lists:member({RaName,
Node}, Servers), F@raft_position(RaName, LeaderNode, 1000)} of {false, _} -> not_member; {true, {Index, _}} ->
F@append_entry(amqqueue:set_pid(Queue, Leader)), {filling, Queue, {RaName, Node}, Index}; {true, none} -> pending end; _
-> pending end end,

F@start_without_import = fun (Node, Timeout) -> rpc:call(Node, application, ensure_all_started, [rabbitmq_prelaunch],
Timeout), Empty = case rpc:call(Node, os, type, [], Timeout) of {unix, _} -> "/dev/null"; _ -> none end, Source = [Item
|| Empty =/= none, Item <- [{import_backend, local_filesystem}, {local_path, Empty}]], Settings = [{App, Key,
Configured, Instead} || {App, Key, Instead} <- [{rabbit, load_definitions, Empty}, {rabbit, definitions, Source},
{rabbitmq_management, load_definitions, Empty}], {ok, Configured} <- [rpc:call(Node, application, get_env, [App, Key],
Timeout)], Configured =/= none, Configured =/= []], Set = fun(App, Key, Value) -> rpc:call(Node, application, set_env,
[App, Key, Value, [{persistent, true}]], Timeout) end, [Set(App, Key, Instead) || {App, Key, _, Instead} <- Settings],
Result = rpc:call(Node, rabbit, start, [], Timeout), [Set(App, Key, Configured) || {App, Key, Configured, _} <-
Settings], Result end,

F@stop_costs = fun (Queue, Members, Running, Timeout) -> Leader = amqqueue:qnode(Queue), IsOnlyCopy = [Node || Node <-
F@replica_nodes(Queue), lists:member(Node, Running)] =:= [Leader], Costs = case lists:member(Leader, Running) andalso
(IsOnlyCopy orelse amqqueue:is_auto_delete(Queue)) of true -> Counts = F@queue_info(Queue, [messages,
messages_persistent], Timeout), MirrorState = F@mirror_state(Queue, Members, Running), [{Cost, Leader} || IsOnlyCopy,
Cost <- F@only_copy_costs(Queue, MirrorState, Counts, Timeout)] ++ F@auto_delete_costs(Queue, Counts, Running, Timeout);
false -> [] end, [{Cost, Node, F@queue_label(Queue)} || {Cost, Node} <- lists:usort(Costs)] end,

F@stream_coordinators = fun (Members, Node) -> F@raft_servers(rabbit_stream_coordinator, Members, Node) end,

F@stream_offsets = fun (Writer, Nodes, Timeout) -> State = is_pid(Writer) andalso lists:member(node(Writer), Nodes)
andalso rpc:call(node(Writer), osiris_writer, query_replication_state, [Writer], Timeout), case State of #{} ->
maps:map(fun(_, {Offset, _}) -> Offset end, State); _ -> #{} end end,

F@stream_replicas_by_id = fun ({ok, Children}) -> maps:from_list([{unicode:characters_to_binary(Id), Pid} || {Id, Pid,
_, _} <- Children, is_pid(Pid)]); (_) -> unknown end,

F@survey_replicas = fun (Members) -> Nodes = F@connected_members(Members), First = F@replica_problems(Nodes), Lasting =
case map_size(First) of 0 -> First; _ -> timer:sleep(2000), maps:with(maps:keys(First), F@replica_problems(Nodes)) end,
#{nodes => Nodes, problems => Lasting} end,

F@survives = fun (Queue, Node, IsEmptied, Survey) -> Others = length(F@voters(Queue, Survey) -- [Node]), case
{F@needs_majority(Queue), IsEmptied} of {false, _} -> Others > 0; {true, true} -> F@can_restore_replica(Node, Queue,
Survey); {true, false} -> F@has_quorum(Queue, Survey) andalso 2 * Others > length(F@replica_nodes(Queue)) - 1 end end,

F@suspended_nodes = fun (Nodes) -> IsSuspended = fun({ok, Listeners}) -> lists:member(suspended, [Status || #{status :=
Status} <- maps:values(Listeners)]) end, [Node || {Node, Reply} <- lists:zip(Nodes, erpc:multicall(Nodes, ranch, info,
[], 5000)), IsSuspended(Reply)] end,

F@topology_definitions = fun () -> [F@definition(<<"exchange">>, F@qualified(Name, VHost), [{Index, element(Index,
Exchange)} || Index <- [3, 4, 5, 6, 7]]) || Exchange <- rabbit_exchange:list(), {resource, VHost, _, Name} <-
[element(2, Exchange)], Name =/= <<>>, binary:longest_common_prefix([Name, <<"amq.">>]) < 4] ++ [F@definition(Kind,
F@qualified(Name, VHost), F@queue_properties(Queue)) || Queue <- F@all_queues(), {Kind, VHost, Name} <-
[F@queue_label(Queue)]] ++ [F@definition(<<"binding">>, F@qualified(<<Source/binary, " -> ", Target/binary>>, VHost),
[{kind, Kind}, {key, Key}, {arguments, Arguments}]) || VHost <- rabbit_vhost:list_names(), {binding, {resource, _, _,
Source}, Key, {resource, _, Kind, Target}, Arguments} <- rabbit_binding:list(VHost), Source =/= <<>>] end,

F@unlisted_replicas = fun (Node, States, Queues, Nodes) -> Own = [{Queue, {local, {RaName, Node}}} || Queue <- Queues,
F@is_quorum_queue(Queue), {RaName, _} <- [amqqueue:get_pid(Queue)], State <- [maps:get(RaName, States, stopped)], State
=:= leader orelse State =:= pre_vote andalso F@replica_nodes(Queue) =:= [Node], Listed <- [F@replica_nodes(Queue)],
lists:member(Node, Listed), Nodes -- Listed =/= []], case Own =/= [] andalso rpc:call(Node, lists, map, [fun
ra:members/1, [Server || {_, Server} <- Own]], 2000) of Replies when is_list(Replies) -> [{Other,
amqqueue:get_name(Queue)} || {{Queue, _}, {ok, Servers, _}} <- lists:zip(Own, Replies), Other <- Nodes --
F@replica_nodes(Queue), lists:keymember(Other, 2, Servers)]; _ -> [] end end,

F@user_definitions = fun () -> [F@definition(<<"user">>, F@field(user, User), F@field(tags, User)) || User <-
rabbit_auth_backend_internal:list_users()] ++ [F@definition(<<Limit/binary, " limit of user">>, User, Value) || {User,
Limits} <- rabbit_auth_backend_internal:get_user_limits(), {Limit, Value} <- F@canonical(Limits)] ++
[F@definition(<<"permissions of">>, F@qualified(F@field(user, Grant), F@field(vhost, Grant)), Grant) || Grant <-
rabbit_auth_backend_internal:list_permissions()] ++ [F@definition(<<"topic permissions of">>,
F@qualified(F@qualified(F@field(user, Grant), F@field(exchange, Grant)), F@field(vhost, Grant)), Grant) || Grant <-
rabbit_auth_backend_internal:list_topic_permissions()] end,

F@virtual_host_definitions = fun () -> [F@definition(<<"virtual host">>, VHost, []) || VHost <-
rabbit_vhost:list_names()] ++ [F@definition(<<(F@canonical(Key))/binary, " of virtual host">>, vhost:get_name(VHost),
Value) || VHost <- rabbit_vhost:all(), #{} = Metadata <- [vhost:get_metadata(VHost)], {Key, Value} <-
maps:to_list(Metadata), not lists:member(F@canonical(Value), [<<>>, [], <<"undefined">>, <<"false">>])] end,

F@voters = fun (Queue, #{nodes := Nodes} = Survey) -> [Node || Node <- F@replica_nodes(Queue), lists:member(Node,
Nodes), not F@is_quorum_queue(Queue) orelse F@replica_problem(Node, Queue, Survey) =:= none] end,

F@wait_until = fun (Condition) -> F@poll(Condition, erlang:monotonic_time(millisecond) + 10000) end,

F@why_no_mirror = fun (Queue, Leader, Others) -> Names = fun(Nodes) -> [atom_to_binary(Node, utf8) || Node <- Nodes]
end, case {rabbit_policy:get(<<"ha-mode">>, Queue), rabbit_policy:get(<<"ha-params">>, Queue)} of _ when Others =:= []
-> none; {<<"exactly">>, 1} -> none; {<<"nodes">>, Named} -> case {Named -- Names([Leader]), Named -- Names([Leader |
Others])} of {[], _} -> none; {Same, Same} -> unmirrored; _ -> mirror_down end; _ -> mirror_down end end,

F@with_change_lock = fun (Members, Change) -> Result = try global:trans({selfheal_cluster_change, self()}, Change,
lists:usort([node() | Members]), 0) catch _:Reason -> {failed, Reason} end, Result =:= ok orelse is_tuple(Result)
andalso element(1, Result) =:= ok orelse logger:warning("selfheal.cluster: a change ended with ~tP", [Result, 30]),
Result end,
"""
_FUNCTIONS = {text.split()[0]: text for text in _SHARED.split("\n\n")}


def _link(text: str) -> str:
    shared, own = text.split("\n\n")
    return "".join(_FUNCTIONS[name] for name in shared.split()) + own


ADD_REPLICAS = _link(r"""
F@raft_servers F@stream_coordinators F@with_change_lock F@connected_members F@all_queues F@is_quorum_queue F@is_stream
F@needs_majority F@log_state F@doubtful_logs F@stream_replicas_by_id F@local_replicas F@mirror_nodes F@replica_nodes
F@local_problem F@unlisted_replicas F@replica_problems F@survey_replicas F@poll F@wait_until F@append_entry
F@quorum_queues F@replica_problem F@voters F@spare_voters F@has_quorum F@pending_replicas F@save_pending_replicas
F@add_pending_replicas F@pending_entry F@replacement_entry F@add_lost_replicas F@has_quorum_without
F@can_restore_replica F@replacements_of F@hand_ons F@has_replica_on F@lacks_list_repair F@find_queue F@find_quorum_queue
F@has_raft_members F@list_half_added_replica F@add_replica F@raft_position F@delete_queue_replica F@find_or_elect_leader
F@start_filling F@is_filled F@drop_pending_replicas F@complete_settings F@finish_filling F@delete_stream_replica
F@members F@short_queues F@is_unfinished F@drop_finished_entries

F@fill_empty_replicas = fun (Node, Survey) -> [F@append_entry(Queue) || Queue <- F@quorum_queues(),
F@replica_problem(Node, Queue, Survey) =:= missing, not F@has_quorum(Queue, Survey)] end, F@add_unlisted_replica = fun
(Node, {resource, VHost, _, Name}) -> case [F@add_replica(Queue, Node) || Queue <- F@find_quorum_queue(VHost, Name), not
F@has_replica_on(Node, Queue)] of [ok] -> done; _ -> pending end end, F@replica_state = fun (RaName, Node) -> case
{F@raft_position(RaName, Node, 1000), rpc:call(Node, erlang, whereis, [RaName], 5000), rpc:call(Node, ra_directory,
uid_of, [quorum_queues, RaName], 5000)} of {{0, _}, _, _} -> lost; {none, undefined, undefined} -> lost; {none,
undefined, Id} when is_binary(Id) -> stopped; _ -> in_use end end, F@replace_replica = fun (Node, {resource, VHost, _,
Name} = Resource) -> F@delete_queue_replica(VHost, Name, Node), F@add_unlisted_replica(Node, Resource) end,
F@restore_listed_replica = fun (Node, Queue, #{nodes := Nodes} = Survey, MayRepair) -> {RaName, _} =
amqqueue:get_pid(Queue), Now = Survey#{nodes := [Other || Other <- Nodes -- [Node], F@has_replica_on(Other, Queue),
F@raft_position(RaName, Other, 1000) =/= none]}, State = F@has_quorum_without(Node, Queue, Now) andalso
F@replica_state(RaName, Node), case {F@can_restore_replica(Node, Queue, Now), State} of {false, _} -> pending; {true,
lost} -> F@replace_replica(Node, amqqueue:get_name(Queue)); {true, stopped} -> done; {true, _} -> case
F@start_filling(Node, Queue, MayRepair andalso length(F@replica_nodes(Queue)) =:= 2) of not_member ->
F@replace_replica(Node, amqqueue:get_name(Queue)); Result -> Result end end end, F@restore_replica = fun (_, [], _, _,
_) -> done; (Node, [Queue], Survey, IsComplete, MayRepair) -> case {F@can_restore_replica(Node, Queue, Survey),
F@has_replica_on(Node, Queue), IsComplete(Queue)} of {false, _, _} -> pending; {true, false, true} -> done; {true,
false, false} -> F@add_unlisted_replica(Node, amqqueue:get_name(Queue)); {true, true, _} ->
F@restore_listed_replica(Node, Queue, Survey, MayRepair) end end, F@restore_replicas = fun (Node, Survey, MayRepair) ->
F@add_lost_replicas(Node, [Queue || Queue <- F@quorum_queues(), F@replica_problem(Node, Queue, Survey) =:= missing,
F@can_restore_replica(Node, Queue, Survey)]), {Replacements, HandOns} = {F@replacements_of(Node), F@hand_ons()},
IsComplete = fun(Queue) -> {Count, _} = maps:get(amqqueue:get_name(Queue), Replacements, {infinity, Node}),
length(F@replica_nodes(Queue) -- proplists:get_all_values(amqqueue:get_name(Queue), HandOns)) >= Count end, Results =
[{Replica, F@restore_replica(Node, F@find_quorum_queue(VHost, Name), Survey, IsComplete, MayRepair)} || [NodeName,
VHost, Name] = Replica <- F@pending_replicas(), NodeName =:= atom_to_binary(Node, utf8)], Fillings = [Result || {_,
{filling, _, _, _} = Result} <- Results], F@wait_until(fun() -> lists:all(fun(Filling) -> F@is_filled(Filling) end,
Fillings) end), F@drop_pending_replicas([Replica || {Replica, Result} <- Results, Result =:= done orelse Result =/=
pending andalso F@finish_filling(Result)]) end, F@replace_forgotten_replicas = fun ({resource, VHost, _, Name}, Node,
Forgotten) -> F@wait_until(fun() -> lists:all(fun(Queue) -> case [Other || Other <- Forgotten, F@has_replica_on(Other,
Queue)] of [] -> F@add_replica(Queue, Node) =:= ok; [Other | _] -> F@delete_queue_replica(VHost, Name, Other), false end
end, F@find_quorum_queue(VHost, Name)) end) end, F@grow = fun (Queue, Node, Forgotten) -> case {Forgotten,
F@is_stream(Queue)} of {[], _} -> F@add_replica(Queue, Node); {[Other | _], true} -> F@delete_stream_replica(Queue,
Other), shrunk_stream; {_, false} -> F@replace_forgotten_replicas(amqqueue:get_name(Queue), Node, Forgotten) end end,
F@can_grow = fun (Queue, Node, Survey, WithStreams) -> Runs = fun(Other) -> F@replica_problem(Other, Queue, Survey) =:=
none end, not F@has_replica_on(Node, Queue) andalso F@has_quorum(Queue, Survey) andalso (not F@is_stream(Queue) orelse
WithStreams andalso lists:all(Runs, F@replica_nodes(Queue))) end, F@grow_all = fun (Node, Members, Survey, WithStreams)
-> Results = [F@grow(Queue, Node, F@replica_nodes(Queue) -- Members) || Queue <- F@all_queues(),
F@needs_majority(Queue), F@can_grow(Queue, Node, Survey, WithStreams)], lists:member(shrunk_stream, Results) end,
F@inherit_replicas = fun (Node, Survey, WithStreams) -> Pending = F@pending_replicas(), F@wait_until(fun() -> [] =:=
[F@add_replica(Queue, Node) || Queue <- F@short_queues(Pending), F@can_grow(Queue, Node, Survey, WithStreams)] end),
F@drop_finished_entries(Node) end, F@is_coordinator_member = fun (Node, Coordinators) -> case ra:members(Coordinators)
of {ok, Servers, _} -> lists:member({rabbit_stream_coordinator, Node}, Servers); _ -> false end end,
F@add_to_coordinator = fun (Node, Coordinators, MayRepair) -> F@poll(fun() -> F@is_coordinator_member(Node,
Coordinators) orelse begin MayRepair andalso [ra:cast_aux_command(Server, maybe_resize_coordinator_cluster) || Server <-
Coordinators], false end end, erlang:monotonic_time(millisecond) + if MayRepair -> 10000; true -> 70000 end) end, F@main
= fun (#{node := Node, members := Members, listed := Listed, store := Store, grow := Grow, repairs := MayRepair}) ->
Coordinators = F@stream_coordinators(Members, Node), F@with_change_lock(Members, fun() -> Survey =
F@survey_replicas([Node | Members]), IsCoordinated = Coordinators =/= [] andalso F@wait_until(fun() -> element(1,
ra:members(Coordinators)) =:= ok end), MayRepair andalso F@fill_empty_replicas(Node, Survey), F@restore_replicas(Node,
Survey, MayRepair), HasShrunkStream = Grow andalso F@grow_all(Node, Listed ++ F@members(Store), Survey, IsCoordinated),
F@inherit_replicas(Node, Survey, IsCoordinated andalso not HasShrunkStream), IsCoordinated andalso
F@add_to_coordinator(Node, Coordinators, MayRepair), ok end) end, F@main(Script@inputs)
""")

AT_RISK = _link(r"""
F@all_queues F@is_stream F@queue_label F@is_deleted_with_consumers F@consumer_nodes F@auto_delete_costs F@queue_info
F@deleted_with_consumers F@deleted_with_owners F@mirror_nodes F@replica_nodes F@is_quorum_queue F@replica_problem
F@voters F@needs_majority F@has_quorum_without F@can_restore_replica F@spare_voters F@has_quorum F@survives
F@call_if_connected F@delayed_exchanges F@retained_tables F@retained_messages F@plugin_data F@queues_at_risk
F@connected_members F@log_state F@doubtful_logs F@stream_replicas_by_id F@local_replicas F@local_problem
F@unlisted_replicas F@replica_problems F@survey_replicas

F@main = fun (#{node := Node, members := Members, is_emptied := IsEmptied}) -> Queues = [Queue || lists:member(Node,
Members), Queue <- F@all_queues()], Consumed = F@deleted_with_consumers(Node, Queues, Members, 1000) ++
F@deleted_with_owners(Node, Queues, 1000), lists:usort(F@queues_at_risk(Node, IsEmptied, F@survey_replicas(Members)) ++
Consumed) end, F@main(Script@inputs)
""")

CLUSTER_DEFINITIONS = _link(r"""
F@canonical F@definition F@virtual_host_definitions F@field F@qualified F@user_definitions F@file_entries F@files_at
F@read_files F@configured F@default_users F@has_password F@passwords F@parameter_definitions F@queue_properties
F@all_queues F@is_stream F@queue_label F@topology_definitions F@definitions

F@main = fun (#{}) -> F@definitions() end, F@main(Script@inputs)
""")

CURRENT_REPLICAS = _link(r"""
F@connected_members F@running_streams F@all_queues F@is_stream F@queue_label F@is_quorum_queue F@needs_majority
F@mirror_nodes F@replica_nodes F@stream_offsets F@poll F@current_in_stream F@raft_position F@has_vote F@current_in_raft
F@current_nodes F@running_replicas F@members F@queue_info F@is_mirrored F@why_no_mirror F@mirror_state F@consumer_nodes
F@only_copy_costs F@is_deleted_with_consumers F@auto_delete_costs F@stop_costs F@run_concurrently F@suspended_nodes

F@check_queue = fun (Queue, Running, Timeout) -> {Kind, VHost, Name} = F@queue_label(Queue), case
F@needs_majority(Queue) of true -> {Kind, VHost, Name, F@replica_nodes(Queue), F@current_nodes(Queue, Running,
Timeout)}; false -> {<<"classic">>, VHost, Name, F@replica_nodes(Queue), Running} end end, F@check_service = fun (Kind,
RaName, Nodes, Timeout) -> Replies = [{Node, catch ra:members({local, {RaName, Node}}, Timeout)} || Node <- Nodes],
Replicas = case lists:usort([Node || {_, {ok, Servers, _}} <- Replies, {_, Node} <- Servers]) of [] -> [Node || {Node,
Reply} <- Replies, Reply =/= {error, noproc}]; Listed -> Listed end, Running = [Node || Node <- Replicas,
lists:member(Node, Nodes)], [{Kind, <<>>, <<>>, Replicas, F@current_in_raft(RaName, Running, Timeout)} || Replicas =/=
[]] end, F@main = fun (#{members := Members, store := Store, timeout := Timeout}) -> Nodes =
F@connected_members(Members), Streams = F@running_streams(Nodes, Timeout), Services = [{<<"coordinator">>,
rabbit_stream_coordinator}] ++ [{<<"metadata">>, rabbitmq_metadata} || Store =:= khepri], Queues = F@all_queues(),
Checks = [fun() -> [F@check_queue(Queue, Running, Timeout)] end || Queue <- Queues, amqqueue:get_exclusive_owner(Queue)
=:= none, Running <- [F@running_replicas(Queue, Nodes, Streams)]] ++ [fun() -> F@check_service(Kind, RaName, Nodes,
Timeout) end || {Kind, RaName} <- Services], Listed = F@members(Store), Costs = [fun() -> F@stop_costs(Queue, Listed,
Nodes, Timeout) end || Queue <- Queues, amqqueue:is_classic(Queue)], {F@run_concurrently(Checks),
F@run_concurrently(Costs), F@suspended_nodes(Nodes)} end, F@main(Script@inputs)
""")

DRAIN = _link(r"""
F@poll F@wait_until

F@main = fun (_) -> F@wait_until(fun() -> (catch rabbit_maintenance:drain()) =:= ok end) end, F@main(Script@inputs)
""")

FORGET = _link(r"""
F@with_change_lock F@connected_members F@all_queues F@is_quorum_queue F@is_stream F@needs_majority F@log_state
F@doubtful_logs F@stream_replicas_by_id F@local_replicas F@mirror_nodes F@replica_nodes F@local_problem
F@unlisted_replicas F@replica_problems F@survey_replicas F@queue_label F@replica_problem F@voters F@has_quorum_without
F@can_restore_replica F@spare_voters F@has_quorum F@survives F@call_if_connected F@delayed_exchanges F@retained_tables
F@retained_messages F@plugin_data F@queues_at_risk F@has_replica_on F@poll F@wait_until F@pending_replicas
F@replacements_of F@save_pending_replicas F@add_pending_replicas F@pending_entry F@count_before_hand_on
F@delete_stream_replica F@raft_servers F@remove_from_raft_group F@has_db_cluster F@start_without_import
F@stream_coordinators F@drop_pending_replicas F@find_queue F@find_quorum_queue F@drain F@client_plugins
F@begin_maintenance F@listeners F@kill_clients F@kill_until_none_is_left F@disconnect_clients F@end_maintenance

F@is_accepted = fun ({Kind, VHost, Name}, AcceptedLoss) -> lists:member(<<Kind/binary, ":", VHost/binary, "/",
Name/binary>>, AcceptedLoss) end, F@queues_to_preserve = fun (Node, AcceptedLoss) -> [Queue || Queue <- F@all_queues(),
F@needs_majority(Queue), F@has_replica_on(Node, Queue), not F@is_accepted(F@queue_label(Queue), AcceptedLoss)] end,
F@replication_state = fun (Stream) -> try osiris_writer:query_replication_state(amqqueue:get_pid(Stream)) catch _:_ ->
#{} end end, F@other_replicas_catch_up = fun (Stream, Node) -> Others = F@replica_nodes(Stream) -- [Node], case [Offset
|| {Offset, _} <- maps:values(F@replication_state(Stream))] of [] -> false; Offsets -> Newest = lists:max(Offsets),
F@wait_until(fun() -> State = F@replication_state(Stream), CaughtUp = [Other || Other <- Others, element(1,
maps:get(Other, State, {-1, 0})) >= Newest], 2 * length(CaughtUp) > length(Others) end) end end,
F@most_other_replicas_run = fun (Stream, Node, #{nodes := Nodes} = Survey) -> Others = F@replica_nodes(Stream) --
[Node], Running = [Other || Other <- Others, lists:member(Other, Nodes), F@replica_problem(Other, Stream, Survey) =:=
none], 2 * length(Running) > length(Others) end, F@find_unready_stream = fun (Streams, Node, Members) -> case
lists:search(fun(Stream) -> not F@other_replicas_catch_up(Stream, Node) end, Streams) of false -> Survey =
F@survey_replicas(Members), lists:search(fun(Stream) -> not F@most_other_replicas_run(Stream, Node, Survey) end,
Streams); Behind -> Behind end end, F@remove_replicas = fun (Node, AcceptedLoss) ->
rabbit_quorum_queue:shrink_all(Node), case erlang:function_exported(rabbit_stream_queue, delete_all_replicas, 1) of true
-> rabbit_stream_queue:delete_all_replicas(Node); false -> [F@delete_stream_replica(Queue, Node) || Queue <-
F@queues_to_preserve(Node, AcceptedLoss), F@is_stream(Queue)] end end, F@remove_from_mqtt_tracker = fun (Node, Members)
-> case F@raft_servers(mqtt_node, Members, Node) of [] -> true; Servers -> F@remove_from_raft_group(Node, Servers) end
end, F@await_metadata = fun (Store, Timeout) -> case Store =:= khepri andalso erlang:function_exported(rabbit_khepri,
fence, 1) of true -> rabbit_khepri:fence(Timeout); false -> ok end end, F@forget_node = fun (Node, Store, Timeout) ->
Result = try case F@has_db_cluster() of true -> rabbit_db_cluster:forget_member(Node, false); false ->
rabbit_mnesia:forget_cluster_node(Node, false) end catch throw:Thrown -> Thrown end, case Result of ok ->
F@await_metadata(Store, Timeout); {error, {not_a_cluster_node, _}} -> F@await_metadata(Store, Timeout); _ -> Result end
end, F@reset_node = fun (Node, Timeout) -> case erlang:function_exported(rabbit_db, reset, 0) of true -> rpc:call(Node,
rabbit_db, reset, [], Timeout); false -> rpc:call(Node, rabbit_mnesia, reset, [], Timeout) end end, F@reset_and_forget =
fun (Node, Store, Timeout) -> case rpc:call(Node, rabbit, stop, [], Timeout) of ok -> case F@reset_node(Node, Timeout)
of ok -> F@forget_node(Node, Store, Timeout); {badrpc, nodedown} -> F@forget_node(Node, Store, Timeout); ResetError ->
F@start_without_import(Node, Timeout), ResetError end; StopError -> {not_stopped, StopError} end end,
F@remove_from_coordinator = fun (_, []) -> true; (Node, Coordinators) ->
erlang:function_exported(rabbit_stream_coordinator, forget_node, 1) andalso rabbit_stream_coordinator:forget_node(Node),
F@remove_from_raft_group(Node, Coordinators) end, F@drop_entries_of = fun (NodeName) -> F@drop_pending_replicas([Entry
|| [What | _] = Entry <- F@pending_replicas(), hd(lists:flatten([What])) =:= NodeName]) end, F@remove_member = fun
(#{node := Node, members := Members, store := Store, is_running := IsRunning, restores := Restores, accepted_loss :=
AcceptedLoss, timeout := Timeout}) -> {Replacements, Pending} = {F@replacements_of(Node), F@pending_replicas()},
F@add_pending_replicas([F@pending_entry(Count, Queue) || Restores, Queue <- F@queues_to_preserve(Node, AcceptedLoss),
Count <- [length(F@replica_nodes(Queue))], Count =:= F@count_before_hand_on(Node, Queue, Replacements), not IsRunning
orelse Count rem 2 =:= 1 orelse Count =:= 2 andalso length(Members) > 2 orelse lists:member(F@pending_entry(Count + 1,
Queue), Pending)]), F@remove_replicas(Node, AcceptedLoss), HasNoReplicas = F@wait_until(fun() ->
F@queues_to_preserve(Node, AcceptedLoss) =:= [] end), HasNoReplicas andalso F@remove_from_mqtt_tracker(Node, Members),
Result = case {HasNoReplicas, IsRunning} of {true, false} -> F@forget_node(Node, Store, Timeout); {true, true} ->
F@reset_and_forget(Node, Store, Timeout); {false, _} -> {copies_left, length(F@queues_to_preserve(Node, AcceptedLoss))}
end, Result =:= ok andalso F@remove_from_coordinator(Node, F@stream_coordinators(Members, Node)), Result =:= ok andalso
(catch F@drop_entries_of(atom_to_binary(Node, utf8))), Result end, F@remove_if_safe = fun (#{node := Node, members :=
Members, accepted_loss := AcceptedLoss} = Inputs) -> Survey = F@survey_replicas(Members), case [Label || Label <-
F@queues_at_risk(Node, false, Survey), not F@is_accepted(Label, AcceptedLoss)] of [] -> Streams = [Queue || Queue <-
F@queues_to_preserve(Node, AcceptedLoss), F@is_stream(Queue)], case Streams =/= [] andalso
F@find_unready_stream(Streams, Node, Members) of false -> F@remove_member(Inputs); {value, Stream} -> {behind,
[F@queue_label(Stream)]} end; AtRisk -> {lost, AtRisk} end end, F@is_stopped_on = fun (Node, #{<<"virtual_host">> :=
VHost, <<"name">> := Name}, Timeout) -> is_binary(Name) andalso lists:any(fun(Queue) -> rpc:call(Node, erlang, whereis,
[element(1, amqqueue:get_pid(Queue))], Timeout) =:= undefined end, F@find_quorum_queue(VHost, Name)) end,
F@quorum_critical_queues = fun (Node, Timeout) -> Listed = case erlang:function_exported(rabbit_upgrade_preparation,
list_with_minimum_quorum_for_cli, 0) of true -> rpc:call(Node, rabbit_upgrade_preparation,
list_with_minimum_quorum_for_cli, [], Timeout); false -> rpc:call(Node, rabbit_quorum_queue,
list_with_minimum_quorum_for_cli, [], Timeout) end, case is_list(Listed) of true -> [Entry || Entry <- Listed, not
F@is_stopped_on(Node, Entry, Timeout)]; false -> Listed end end, F@remove_running = fun (#{node := Node, timeout :=
Timeout} = Inputs) -> case F@quorum_critical_queues(Node, Timeout) of [] -> Maintenance = F@begin_maintenance(Node,
Timeout), Result = try case F@disconnect_clients(Node, Maintenance, Timeout) of ok -> F@remove_if_safe(Inputs);
NotDisconnected -> NotDisconnected end catch _:Reason -> {failed, Reason} end, Result =:= ok orelse
F@end_maintenance(Node, Maintenance, Timeout), Result; Critical when is_list(Critical) -> {critical, length(Critical)};
Error -> Error end end, F@main = fun (#{node := Node, members := Members, is_running := IsRunning} = Inputs) ->
F@with_change_lock(Members, fun() -> case {IsRunning, lists:member(Node, nodes())} of {false, true} -> runs; {false,
false} -> F@remove_if_safe(Inputs); {true, _} -> F@remove_running(Inputs) end end) end, F@main(Script@inputs)
""")

FORGET_EMPTIED = _link(r"""
F@with_change_lock

F@main = fun (#{node := Node, members := Members}) -> F@with_change_lock(Members, fun() -> try
rabbit_mnesia:forget_cluster_node(Node, false) catch throw:Error -> Error end end) end, F@main(Script@inputs)
""")

HAND_ON = _link(r"""
F@with_change_lock F@connected_members F@all_queues F@is_quorum_queue F@is_stream F@needs_majority F@log_state
F@doubtful_logs F@stream_replicas_by_id F@local_replicas F@mirror_nodes F@replica_nodes F@local_problem
F@unlisted_replicas F@replica_problems F@survey_replicas F@pending_replicas F@replacements_of F@has_replica_on
F@count_before_hand_on F@replica_problem F@voters F@spare_voters F@has_quorum F@suspended_nodes F@is_mirrored
F@could_take F@queue_info F@queue_bytes F@rank_heirs F@queue_label F@awaited_mirrors F@plan_hand_on F@hand_ons
F@is_handing_on F@save_pending_replicas F@add_pending_replicas F@pending_entry F@replacement_entry F@running_streams
F@run_concurrently F@stream_offsets F@poll F@current_in_stream F@raft_position F@has_vote F@current_in_raft
F@current_nodes F@find_queue F@running_replicas F@lacks_list_repair F@find_quorum_queue F@has_raft_members
F@list_half_added_replica F@add_replica F@wait_until

F@read_again = fun (Queue) -> {_, VHost, Name} = F@queue_label(Queue), [Now || Now <- F@find_queue(VHost, Name),
F@needs_majority(Now)] end, F@await_catch_up = fun (Node, Queues, Running) -> FindBehind = fun() -> Streams =
F@running_streams(Running, 1000), F@run_concurrently([fun() -> [Queue || F@replica_nodes(Queue) -- [Node |
F@current_nodes(Queue, Up, 1000)] =/= []] end || Old <- Queues, Queue <- F@read_again(Old), Up <-
[F@running_replicas(Queue, Running, Streams)]]) end, case Queues =:= [] orelse F@poll(fun() -> FindBehind() =:= [] end,
erlang:monotonic_time(millisecond) + 20000) of true -> []; false -> FindBehind() end end, F@add_and_confirm = fun
(Queue, Heir) -> IsListed = fun() -> lists:all(fun(Now) -> F@has_replica_on(Heir, Now) end, F@read_again(Queue)) end,
case F@add_replica(Queue, Heir) of ok -> case F@wait_until(IsListed) of true -> added; false -> waits end; {timeout, _}
-> waits; {error, timeout} -> waits; {error, {disallowed, out_of_sync_replica}} -> waits; {error, Busy} when Busy =:=
cluster_change_not_permitted; Busy =:= coordinator_unavailable -> waits; _ -> case IsListed() of true -> added; false ->
refused end end end, F@add_replicas = fun (Node, Planned, Running) -> F@add_pending_replicas([F@replacement_entry(Node,
length(F@replica_nodes(Queue)), Heir, Queue) || {Queue, [Heir | _]} <- Planned]), Behind = [F@queue_label(Queue) ||
Queue <- F@await_catch_up(Node, [Queue || {Queue, _} <- Planned], Running)], Deadline =
erlang:monotonic_time(millisecond) + 60000, [{Old, lists:foldl(fun(Heir, refused) -> F@add_and_confirm(Queue, Heir); (_,
Result) -> Result end, refused, Heirs)} || {Old, Heirs} <- Planned, erlang:monotonic_time(millisecond) < Deadline, Queue
<- F@read_again(Old), not lists:member(F@queue_label(Queue), Behind), F@replica_nodes(Queue) =:= F@replica_nodes(Old)]
end, F@hand_on = fun (Node, Choices, Grown, WithSpare, #{nodes := Running} = Survey, Grow) -> Serving = Running --
F@suspended_nodes(Running), Replacements = F@replacements_of(Node), HasAllVotes = fun(Queue) -> F@replica_nodes(Queue)
-- Serving =:= [] andalso F@replica_problem(Node, Queue, Survey) =:= none end, HasBegun = F@is_handing_on(Node), Planned
= [Choice || {Queue, [_ | _]} = Choice <- Choices, HasAllVotes(Queue), not HasBegun orelse
is_map_key(amqqueue:get_name(Queue), Replacements)], Results = F@add_replicas(Node, Planned, Running), Refused = [{Heir,
refused, 0, F@queue_label(Queue)} || {Queue, refused} <- Results, Heir <- proplists:get_value(Queue, Planned)], case
length([Queue || {Queue, added} <- Results]) of 0 when Refused =/= [] -> {blocked, Refused}; 0 -> WithoutHeir = [Queue
|| {Queue, []} <- Choices, Grow orelse not F@is_stream(Queue)], Awaited = Grown ++ lists:filter(HasAllVotes, WithSpare
++ WithoutHeir), Behind = [Queue || {Queue, _} <- Planned] ++ F@await_catch_up(Node, Awaited, Running), {ok, 0,
[F@queue_label(Queue) || Queue <- Behind], [F@queue_label(Queue) || {Queue, []} <- Choices, not Grow,
length(F@replica_nodes(Queue)) rem 2 =:= 1]}; Added -> {ok, Added, [], []} end end, F@main = fun (#{node := Node,
members := Members, grow := Grow} = Inputs) -> F@with_change_lock(Members, fun() -> Survey = F@survey_replicas(Members),
case F@plan_hand_on(Node, Inputs, Survey, infinity) of {Choices, Grown, WithSpare, []} -> F@hand_on(Node, Choices,
Grown, WithSpare, Survey, Grow); {_, _, _, Obstacles} -> {blocked, Obstacles} end end) end, F@main(Script@inputs)
""")

JOIN = _link(r"""
F@with_change_lock F@poll F@wait_until F@detach_metadata_store F@drain F@client_plugins F@begin_maintenance F@listeners
F@kill_clients F@kill_until_none_is_left F@disconnect_clients F@has_db_cluster F@canonical F@definition
F@virtual_host_definitions F@field F@qualified F@user_definitions F@file_entries F@files_at F@read_files F@configured
F@default_users F@has_password F@passwords F@parameter_definitions F@queue_properties F@all_queues F@is_stream
F@queue_label F@topology_definitions F@definitions F@fingerprints F@names_in_files F@imported F@mirror_nodes
F@replica_nodes F@is_quorum_queue F@log_state F@has_empty_log F@is_idle_quorum_queue F@is_empty_stream F@is_idle
F@call_if_connected F@delayed_exchanges F@retained_tables F@retained_messages F@plugin_data F@local_data
F@start_without_import F@import_all F@import_deferred_queues F@end_maintenance

F@own_members = fun () -> case F@has_db_cluster() of true -> rabbit_nodes:list_members(); false -> rabbit_nodes:all()
end end, F@delete_raft_servers = fun () -> [rpc:call(node(), rabbit_amqqueue, delete, [Queue, false, false,
<<"selfheal.cluster">>], 10000) || Queue <- F@all_queues(), F@is_stream(Queue) orelse amqqueue:is_classic(Queue)],
[ra:force_delete_server(quorum_queues, {RaName, node()}) || {RaName, _} <- ra_directory:list_registered(quorum_queues)],
[ra:force_delete_server(coordination, {RaName, node()}) || {rabbit_stream_coordinator = RaName, _} <-
ra_directory:list_registered(coordination)] end, F@forget_this_node = fun (Seed, Timeout) -> Result = case
F@has_db_cluster() of true -> rpc:call(Seed, rabbit_db_cluster, forget_member, [node(), false], Timeout); false ->
rpc:call(Seed, rabbit_mnesia, forget_cluster_node, [node(), false], Timeout) end, case Result of {error,
{not_a_cluster_node, _}} -> ok; _ -> Result end end, F@join_cluster = fun (Seed) -> case F@has_db_cluster() of true ->
rabbit_db_cluster:join(Seed, disc); false -> rabbit_mnesia:join_cluster(Seed, disc) end end, F@start_again = fun () ->
case rabbit_definitions:has_configured_definitions_to_load() of true -> ok = F@start_without_import(node(), infinity),
F@wait_until(fun() -> F@own_members() =/= [] end), case F@own_members() of [_] -> F@import_all(); _ ->
F@import_deferred_queues() end; false -> rabbit:start() end end, F@while_stopped = fun (Work) -> rabbit:stop(), try
Work() after F@start_again() end end, F@if_ok = fun (ok, Next) -> Next(); (Error, _) -> Error end, F@forget_and_join =
fun (MajorVersion, IsListed, Seed, Timeout, CheckAgainAndJoin) -> Forget = fun() -> F@forget_this_node(Seed, Timeout)
end, Join = fun() -> F@join_cluster(Seed) end, case {MajorVersion, IsListed} of {$3, false} -> F@while_stopped(Join);
{$3, true} -> F@while_stopped(fun() -> F@if_ok(Forget(), Join) end); {_, true} -> F@if_ok(F@while_stopped(Forget),
CheckAgainAndJoin); {_, false} -> case rabbit_definitions:has_configured_definitions_to_load() of true ->
F@while_stopped(Join); false -> Join() end end end, F@join_if_empty = fun F@join_if_empty(Seed, IsListed, Compared,
Timeout) -> {ok, [MajorVersion | _]} = application:get_key(rabbit, vsn), Maintenance = F@begin_maintenance(node(),
Timeout), try Disconnected = F@disconnect_clients(node(), Maintenance, Timeout), F@wait_until(fun() -> F@own_members()
=/= [] end), Definitions = F@definitions(), Changed = F@fingerprints(Definitions -- F@imported(Definitions)) --
Compared, case {Disconnected, F@own_members(), F@local_data(), Changed} of {ok, [_], [], []} -> F@delete_raft_servers(),
F@forget_and_join(MajorVersion, IsListed, Seed, Timeout, fun() -> F@join_if_empty(Seed, false, Compared, Timeout) end);
{ok, [_], _, _} -> not_empty; {ok, [_, _ | _], _, _} -> not_alone; {ok, _, _, _} -> no_members; {Error, _, _, _} ->
Error end after try F@end_maintenance(node(), Maintenance, Timeout) catch _:_ -> ok end end end,
F@with_same_name_and_tags = fun (Seed, Work, Timeout) -> Read = fun(Key) -> rpc:call(Seed, rabbit_runtime_parameters,
value_global, [Key], Timeout) end, Before = [{Key, Read(Key)} || Key <- [cluster_name, cluster_tags]], try Work() after
[case Value of {badrpc, _} -> ok; not_found -> rpc:call(Seed, rabbit_runtime_parameters, clear_global, [Key,
<<"selfheal.cluster">>], Timeout); _ -> rpc:call(Seed, rabbit_runtime_parameters, set_global, [Key, Value,
<<"selfheal.cluster">>], Timeout) end || {Key, Value} <- Before, Read(Key) =/= Value] end end, F@with_same_limits = fun
(Work, Timeout) -> ReadDisk = fun() -> rpc:call(node(), rabbit_disk_monitor, get_disk_free_limit, [], Timeout) end,
ReadMemory = fun() -> rpc:call(node(), vm_memory_monitor, get_vm_memory_high_watermark, [], Timeout) end, {Disk, Memory}
= {ReadDisk(), ReadMemory()}, try Work() after [rpc:call(node(), rabbit_disk_monitor, set_disk_free_limit, [Disk],
Timeout) || is_integer(Disk), ReadDisk() =/= Disk], [rpc:call(node(), vm_memory_monitor, set_vm_memory_high_watermark,
[Memory], Timeout) || is_number(Memory) orelse element(1, Memory) =/= badrpc, ReadMemory() =/= Memory] end end, F@main =
fun (#{seed := Seed, members := Members, is_listed := IsListed, compared := Compared, timeout := Timeout}) ->
F@with_change_lock(Members, fun() -> case F@detach_metadata_store(node()) of true -> Join = fun() ->
F@join_if_empty(Seed, IsListed, Compared, Timeout) end, F@with_same_name_and_tags(Seed, fun() ->
F@with_same_limits(Join, Timeout) end, Timeout); false -> store_not_ready end end) end, F@main(Script@inputs)
""")

LONE_NODE_CONTENTS = _link(r"""
F@members F@canonical F@definition F@virtual_host_definitions F@field F@qualified F@user_definitions F@file_entries
F@files_at F@read_files F@configured F@default_users F@has_password F@passwords F@parameter_definitions
F@queue_properties F@all_queues F@is_stream F@queue_label F@topology_definitions F@definitions F@names_in_files
F@imported F@mirror_nodes F@replica_nodes F@is_quorum_queue F@log_state F@has_empty_log F@is_idle_quorum_queue
F@is_empty_stream F@is_idle F@call_if_connected F@delayed_exchanges F@retained_tables F@retained_messages F@plugin_data
F@local_data F@fingerprints

F@boot_parameters = fun () -> ClusterName = rabbit_data_coercion:to_binary(application:get_env(rabbit, cluster_name,
<<>>)), [F@definition(<<"global parameter">>, <<"cluster_name">>, ClusterName), F@definition(<<"global parameter">>,
<<"cluster_tags">>, application:get_env(rabbit, cluster_tags, []))] end, F@default_queue_type = fun () -> case
erlang:function_exported(rabbit_queue_type, default_alias, 0) of true -> rabbit_queue_type:default_alias(); false ->
classic end end, F@user_with_permissions = fun ({VHost, #{name := Name, tags := Tags} = User}) -> Grant =
maps:merge(maps:with([configure, write, read], User), #{user => Name, vhost => VHost}), [F@definition(<<"user">>, Name,
Tags), F@definition(<<"permissions of">>, F@qualified(Name, VHost), Grant)] end, F@default_definitions = fun () -> {ok,
VHost} = application:get_env(rabbit, default_vhost), {ok, User} = application:get_env(rabbit, default_user), {ok, Tags}
= application:get_env(rabbit, default_user_tags), {ok, [Configure, Write, Read]} = application:get_env(rabbit,
default_permissions), Default = #{name => User, tags => Tags, configure => Configure, write => Write, read => Read},
[F@definition(<<"virtual host">>, VHost, []), F@definition(<<"description of virtual host">>, VHost,
<<"Default virtual host">>) | [F@definition(<<"default_queue_type of virtual host">>, Name, F@default_queue_type()) ||
Name <- rabbit_vhost:list_names()]] ++ lists:flatmap(F@user_with_permissions, [{VHost, Default} | F@default_users()])
end, F@main = fun (#{store := Store}) -> case F@members(Store) of [_] -> Definitions = F@definitions(), Imported =
F@imported(Definitions) ++ [One || One <- F@boot_parameters(), lists:member(One, Definitions)], Defaults =
F@default_definitions() ++ [One || {<<"password">>, _, 0} = One <- Definitions -- Imported],
{lists:sublist(F@local_data(), 10), Definitions -- Defaults, Imported, F@fingerprints(Definitions)}; [_, _ | _] ->
joined; _ -> no_members end end, F@main(Script@inputs)
""")

MISSING_FUNCTIONS = _link(r"""

F@without_clauses = fun (Atoms, Clauses) -> Clauses -- [Clause || {clause, _, [{atom, _, Atom}], _, _} = Clause <-
Clauses, lists:member(Atom, Atoms)] end, F@exists = fun (Module, Name, Arity) -> code:ensure_loaded(Module),
erlang:function_exported(Module, Name, Arity) end, F@stores = fun () -> [mnesia || F@exists(rabbit_mnesia, join_cluster,
2)] ++ [khepri || F@exists(rabbit_khepri, is_enabled, 0)] end, F@value = fun F@value({call, _, {remote, _, {atom, _,
erlang}, {atom, _, function_exported}}, [{atom, _, Module}, {atom, _, Name}, {integer, _, Arity}]}, _) ->
F@exists(Module, Name, Arity); F@value({call, _, {var, _, Name}, []}, Functions) -> case Functions of #{Name := {'fun',
_, {clauses, [{clause, _, [], [], [Body]}]}}} -> F@value(Body, Functions); _ -> unknown end; F@value({op, _, 'andalso',
Left, Right}, Functions) -> case {F@value(Left, Functions), F@value(Right, Functions)} of {true, Value} -> Value;
{Value, Other} when Value =:= false; Other =:= false -> false; _ -> unknown end; F@value({var, _, 'MayRepair'},
#{repairs := false}) -> false; F@value(_, _) -> unknown end, F@require = fun (Module, Name, Arity) -> [{problem,
io_lib:format("~s:~s/~w", [Module, Name, Arity])} || not F@exists(Module, Name, Arity)] end, F@list_length = fun
F@list_length({nil, _}) -> 0; F@list_length({cons, _, _, Tail}) -> 1 + F@list_length(Tail) end, F@computed = fun () ->
[{problem, "a call with a computed name, which cannot be checked"}] end, F@indirect = fun (Rpc, _, [_, {atom, _,
Module}, {atom, _, Name}, Arguments | _]) when Rpc =:= rpc; Rpc =:= erpc -> F@require(Module, Name,
F@list_length(Arguments)); (Module, Name, _) when Module =:= rpc; Module =:= erpc; {Module, Name} =:= {erlang, apply} ->
F@computed(); (_, _, _) -> [] end, F@walk = fun F@walk({'case', _, {var, _, 'Store'}, Clauses}, Functions) ->
F@walk(F@without_clauses([mnesia, khepri] -- F@stores(), Clauses), Functions); F@walk({'case', _, Condition, Clauses},
Functions) -> Impossible = [not Value || Value <- [F@value(Condition, Functions)], is_boolean(Value)], F@walk([Condition
| F@without_clauses(Impossible, Clauses)], Functions); F@walk({op, _, 'andalso', Left, Right}, Functions) ->
F@walk([Left | [Right || F@value(Left, Functions) =/= false]], Functions); F@walk({call, _, {remote, _, {atom, _,
Module}, {atom, _, Name}}, Arguments}, Functions) -> F@require(Module, Name, length(Arguments)) ++ F@indirect(Module,
Name, Arguments) ++ F@walk(Arguments, Functions); F@walk({call, Line, {atom, _, _} = Name, Arguments}, Functions) ->
F@walk({call, Line, {remote, Line, {atom, Line, erlang}, Name}, Arguments}, Functions); F@walk({function, {atom, _,
Module}, {atom, _, Name}, {integer, _, Arity}}, _) -> F@require(Module, Name, Arity); F@walk({remote, _, _, _}, _) ->
F@computed(); F@walk({function, _, _, _}, _) -> F@computed(); F@walk({var, _, Name}, Functions) -> [{uses, Name} ||
is_map_key(Name, Functions)]; F@walk(Form, Functions) when is_tuple(Form) -> F@walk(lists:filter(fun erlang:is_tuple/1,
lists:flatten(tuple_to_list(Form))), Functions); F@walk(Forms, Functions) when is_list(Forms) ->
lists:append([F@walk(Form, Functions) || Form <- Forms]); F@walk(_, _) -> [] end, F@visit = fun F@visit([], _, _) -> [];
F@visit([{problem, Text} | Rest], Functions, Visited) -> [Text | F@visit(Rest, Functions, Visited)]; F@visit([{uses,
Name} | Rest], Functions, Visited) -> case lists:member(Name, Visited) of true -> F@visit(Rest, Functions, Visited);
false -> F@visit(F@walk(maps:get(Name, Functions, []), Functions) ++ Rest, Functions, [Name | Visited]) end end,
F@check_script = fun (Source, Repairs) -> {ok, Tokens, _} = erl_scan:string(binary_to_list(Source) ++ "."), {ok,
Expressions} = erl_parse:parse_exprs(Tokens), Functions = maps:from_list([{Name, Fun} || {match, _, {var, _, Name}, Fun}
<- Expressions]), F@visit([{uses, 'F@main'}], Functions#{repairs => Repairs}, []) end, F@main = fun (#{scripts :=
Scripts, repairs := Repairs}) -> lists:usort([lists:flatten(Problem) || Source <- Scripts, Problem <-
F@check_script(Source, Repairs)]) end, F@main(Script@inputs)
""")

NEXT_IMPORT = _link(r"""
F@file_entries F@files_at F@read_files F@has_password F@qualified F@canonical

F@has_same_password = fun (User, #{<<"password_hash">> := Hash}) -> base64:encode(internal_user:get_password_hash(User))
=:= Hash; (User, Entry) -> F@has_password(User, maps:get(<<"password">>, Entry, <<>>)) orelse
internal_user:get_password_hash(User) =:= <<>> end, F@compare = fun (_, [], _, _, _) -> []; (Kind, Entries, List, Key,
Fields) -> Live = maps:from_list([{{proplists:get_value(Key, One), proplists:get_value(vhost, One)}, One} || One <-
List()]), [{<<Kind/binary, (F@qualified(Name, VHost))/binary>>, [] =:= [Field || Field <- Fields, {ok, Value} <-
[maps:find(F@canonical(Field), Entry)], F@canonical(Value) =/= F@canonical(proplists:get_value(Field, Found))]} ||
#{<<"vhost">> := VHost} = Entry <- Entries, {ok, Name} <- [maps:find(F@canonical(Key), Entry)], {ok, Found} <-
[maps:find({Name, VHost}, Live)]] end, F@main = fun (#{}) -> Source = application:get_env(rabbit, definitions, []),
Entries = case is_list(Source) andalso lists:member({skip_if_unchanged, true}, Source) of true -> F@file_entries([]);
false -> F@file_entries(F@read_files()) end, [{<<"password of ", Name/binary>>, F@has_same_password(User, Entry)} ||
#{<<"name">> := Name} = Entry <- Entries(users), {ok, User} <- [rabbit_auth_backend_internal:lookup_user(Name)]] ++
F@compare(<<"permissions of ">>, Entries(permissions), fun() -> rabbit_auth_backend_internal:list_permissions() end,
user, [configure, write, read]) ++ F@compare(<<"policy ">>, Entries(policies), fun() -> rabbit_policy:list() end, name,
[pattern, definition, priority, 'apply-to']) ++ lists:append([F@compare(<<Component/binary, " ">>, [Entry], fun() ->
rabbit_runtime_parameters:list_component(Component) end, name, [value]) || #{<<"component">> := Component} = Entry <-
Entries(parameters)]) end, F@main(Script@inputs)
""")

NODE_STATUS = _link(r"""
F@members F@connected_members F@suspended_nodes F@preferred_nodes F@node_cleanup F@free_bytes F@can_drain
F@node_settings F@has_db_cluster

F@metadata_store = fun () -> case erlang:function_exported(rabbit_mnesia, join_cluster, 2) andalso
rabbit_feature_flags:is_enabled(khepri_db, non_blocking) =/= true of true -> mnesia; false -> khepri end end,
F@partitions = fun (Timeout) -> try gen_server:call(rabbit_node_monitor, partitions, Timeout) catch _:_ -> unknown end
end, F@cluster_id = fun () -> Id = rabbit_runtime_parameters:value_global(internal_cluster_id), case is_binary(Id)
andalso not rabbit_definitions:has_configured_definitions_to_load() of true -> Id; false -> <<>> end end,
F@running_status = fun (Timeout) -> {ok, Version} = application:get_key(rabbit, vsn), Store = F@metadata_store(),
Members = F@members(Store), {Running, Partitions} = case Store of mnesia -> {mnesia:system_info(running_db_nodes),
F@partitions(Timeout)}; khepri -> {F@connected_members(Members), []} end, Alarms = [atom_to_binary(Resource, utf8) ||
{{resource_limit, Resource, _}, _} <- rabbit_alarm:get_alarms()], IsDrained = rpc:call(node(), rabbit_maintenance,
is_being_drained_local_read, [node()], 250) =:= true orelse (catch F@suspended_nodes([node()])) =:= [node()], {Version,
Store, F@cluster_id(), Members, Running, Partitions, Alarms, IsDrained, F@node_settings(Store)} end, F@inactive_state =
fun () -> Handling = application:get_env(rabbit, cluster_partition_handling, ignore), case {rabbit:is_booting(),
is_pid(whereis(rabbit_outside_app_process)), Handling} of {true, _, _} -> booting; {_, true, {pause_if_all_down, _, _}}
-> pause_if_all_down; {_, true, _} when Handling =:= pause_minority; Handling =:= autoheal -> Handling; _ -> stopped end
end, F@stored_members = fun () -> Members = case F@has_db_cluster() of true -> rpc:call(node(), rabbit_nodes,
list_members, [], 1000); false -> rpc:call(node(), rabbit_nodes, all, [], 1000) end, case is_list(Members) of true ->
Members; false -> [] end end, F@main = fun (#{timeout := Timeout}) -> case erlang:function_exported(rabbit, is_running,
0) of false -> {absent, []}; true -> case rabbit:is_running() of true -> F@running_status(Timeout); false ->
{F@inactive_state(), F@stored_members()} end end end, F@main(Script@inputs)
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

PROVE_QUORUM = _link(r"""
F@connected_members F@poll

F@leader_responds = fun () -> element(1, ra:members({rabbitmq_metadata, node()}, 1000)) =:= ok end, F@main = fun
(#{nodes := Nodes, store := Store, timeout := Timeout}) -> Deadline = erlang:monotonic_time(millisecond) + Timeout,
Peers = F@connected_members(Nodes) -- [node()], Replies = erpc:multicall(Peers, rabbit, is_running, [], Timeout),
Reached = [Peer || {Peer, {ok, true}} <- lists:zip(Peers, Replies)], {Reached, Store =:= mnesia orelse Reached =/= []
andalso F@poll(F@leader_responds, Deadline)} end, F@main(Script@inputs)
""")

REMOVE_REPLICAS = _link(r"""
F@raft_servers F@stream_coordinators F@with_change_lock F@all_queues F@is_quorum_queue F@quorum_queues F@mirror_nodes
F@replica_nodes F@has_replica_on F@connected_members F@is_stream F@needs_majority F@log_state F@doubtful_logs
F@stream_replicas_by_id F@local_replicas F@local_problem F@unlisted_replicas F@replica_problems F@survey_replicas
F@replica_problem F@voters F@has_quorum_without F@poll F@wait_until F@has_db_cluster F@remove_from_raft_group
F@pending_replicas F@save_pending_replicas F@add_pending_replicas F@pending_entry F@replacement_entry
F@add_lost_replicas F@can_restore_replica F@find_queue F@delete_stream_replica F@lacks_list_repair F@find_quorum_queue
F@has_raft_members F@delete_queue_replica F@detach_metadata_store F@drain F@client_plugins F@begin_maintenance
F@listeners F@kill_clients F@kill_until_none_is_left F@disconnect_clients F@has_empty_log F@is_idle_quorum_queue
F@end_maintenance

F@has_leader = fun (Queue, EmptiedNode) -> {RaName, _} = amqqueue:get_pid(Queue), element(1, ra:members([{RaName, Node}
|| Node <- F@replica_nodes(Queue), Node =/= EmptiedNode], 1000)) =:= ok end, F@members_listed_by = fun (Node) -> case
F@has_db_cluster() of true -> rpc:call(Node, rabbit_nodes, list_members, [], 5000); false -> rpc:call(Node,
rabbit_nodes, all, [], 5000) end end, F@can_leave_stream = fun (Node, Queue, Survey) -> Running = [Other || Other <-
F@voters(Queue, Survey) -- [Node], F@replica_problem(Other, Queue, Survey) =:= none], F@is_stream(Queue) andalso
F@replica_nodes(Queue) -- Running =:= [Node] andalso length(Running) > 1 end, F@delete_replicas = fun (Node, QueueNames,
Coordinators) -> Remaining = fun() -> [{VHost, Name, Queue} || {VHost, Name} <- QueueNames, Queue <- F@find_queue(VHost,
Name), F@has_replica_on(Node, Queue)] end, HasJoined = fun() -> case F@members_listed_by(Node) of [_, _ | _] -> true; _
-> false end end, [case F@is_stream(Queue) of true -> F@delete_stream_replica(Queue, Node); false ->
F@delete_queue_replica(VHost, Name, Node) end || {VHost, Name, Queue} <- Remaining(), not HasJoined()], IsUnlisted =
F@wait_until(fun() -> Remaining() =:= [] end), Coordinators =:= [] orelse HasJoined() orelse
F@remove_from_raft_group(Node, Coordinators), case IsUnlisted of true -> ok; false -> {copies_left, length(Remaining())}
end end, F@queue_names = fun (Queues) -> [{VHost, Name} || Queue <- Queues, {resource, VHost, _, Name} <-
[amqqueue:get_name(Queue)]] end, F@if_idle = fun ([], _, _, Delete) -> Delete(); (Servers, Node, Timeout, Delete) ->
Maintenance = F@begin_maintenance(Node, Timeout), try F@disconnect_clients(Node, Maintenance, Timeout) of ok -> case
lists:all(fun(Server) -> F@is_idle_quorum_queue(Server) end, Servers) of true -> Delete(); false -> not_empty end; Error
-> Error after F@end_maintenance(Node, Maintenance, Timeout) end end, F@namesakes = fun (Node, Queues, Timeout) ->
Registered = maps:from_list(erpc:call(Node, ra_directory, list_registered, [quorum_queues], Timeout)), [{RaName, Node}
|| Queue <- Queues, {RaName, _} <- [amqqueue:get_pid(Queue)], is_map_key(RaName, Registered)] end, F@remove_if_alone =
fun (#{node := Node, leaves := Leaves, members := Members, store := Store, timeout := Timeout}, Coordinators) -> Queues
= [Queue || Queue <- F@quorum_queues(), F@has_replica_on(Node, Queue)], Survey = F@survey_replicas(Members), WithQuorum
= [Queue || Queue <- Queues, F@has_quorum_without(Node, Queue, Survey)], HaveLeaders = F@wait_until(fun() ->
lists:all(fun(Queue) -> F@has_leader(Queue, Node) end, WithQuorum) end), F@wait_until(fun() -> case
F@members_listed_by(Node) of [_ | _] -> true; _ -> false end end), case F@members_listed_by(Node) of [Node] when not
HaveLeaders -> no_leader; [Node] -> case Store =:= mnesia orelse F@remove_from_raft_group(Node, [{rabbitmq_metadata,
node()}]) of true -> Streams = [Queue || Leaves, Coordinators =/= [], element(1, ra:members(Coordinators)) =:= ok, Queue
<- F@all_queues(), F@can_leave_stream(Node, Queue, Survey)], ForOthers = [Queue || Leaves, Queue <- WithQuorum] ++
Streams, F@add_pending_replicas([F@pending_entry(length(F@replica_nodes(Queue)), Queue) || Queue <- ForOthers]),
F@add_lost_replicas(Node, [Queue || Queue <- Queues -- ForOthers, F@can_restore_replica(Node, Queue, Survey)]), Delete =
fun() -> F@delete_replicas(Node, F@queue_names(WithQuorum ++ Streams), Coordinators) end, case
F@detach_metadata_store(Node) of true -> F@if_idle(F@namesakes(Node, WithQuorum, Timeout), Node, Timeout, Delete); false
-> store_not_ready end; false -> still_a_member end; [_ | _] -> not_alone; {badrpc, Reason} when Reason =:= nodedown;
Reason =:= timeout -> node_unreachable; _ -> no_members end end, F@main = fun (#{node := Node, members := Members} =
Inputs) -> Coordinators = F@stream_coordinators(Members, Node), F@with_change_lock(Members, fun() ->
F@remove_if_alone(Inputs, Coordinators) end) end, F@main(Script@inputs)
""")

REPLICA_STATUS = _link(r"""
F@connected_members F@all_queues F@is_quorum_queue F@is_stream F@needs_majority F@log_state F@doubtful_logs
F@stream_replicas_by_id F@local_replicas F@mirror_nodes F@replica_nodes F@local_problem F@unlisted_replicas
F@replica_problems F@survey_replicas F@members F@replica_problem F@voters F@spare_voters F@has_quorum F@find_queue
F@short_queues F@pending_replicas F@queue_label F@results F@outvoted_members F@diverged_queues F@has_empty_log
F@find_quorum_queue F@has_replica_on F@queue_info F@is_mirrored F@why_no_mirror F@mirror_state F@mirror_problems
F@is_synchronised_to_new_nodes F@queue_bytes F@bytes_to_receive F@suspended_nodes F@hand_ons F@has_quorum_without
F@can_restore_replica F@spare_mirrors F@replacements_of F@count_before_hand_on F@could_take F@rank_heirs
F@awaited_mirrors F@plan_hand_on

F@problem_of = fun (Node, Queue, Members, Survey) -> case lists:member(Node, Members) of true -> F@replica_problem(Node,
Queue, Survey); false -> not_member end end, F@leftover_replicas = fun (Queues, #{nodes := Nodes} = Survey) -> Replies =
erpc:multicall(Nodes, ra_directory, list_registered, [quorum_queues], 2000), Registered = [{Node, maps:from_list(Names)}
|| {Node, {ok, Names}} <- lists:zip(Nodes, Replies)], First = [{{RaName, Node}, Queue} || Queue <- Queues, {RaName, _}
<- [amqqueue:get_pid(Queue)], Node <- Nodes -- F@replica_nodes(Queue), is_map_key(RaName, proplists:get_value(Node,
Registered, #{})), F@replica_problem(Node, Queue, Survey) =:= none, F@has_empty_log({RaName, Node})], First =:= []
orelse timer:sleep(2000), [{left_over, Node, Label} || {{_, Node} = Server, Old} <- First, {_, VHost, Name} = Label <-
[F@queue_label(Old)], Queue <- F@find_quorum_queue(VHost, Name), not F@has_replica_on(Node, Queue),
F@has_empty_log(Server)] end, F@stopped_virtual_hosts = fun (Nodes) -> Find = fun() -> VHosts =
rabbit_vhost:list_names(), Replies = erpc:multicall(Nodes, lists, filter, [fun rabbit_vhost_sup_sup:is_vhost_alive/1,
VHosts], 2000), [{vhost_down, Node, {<<"vhost">>, <<>>, VHost}} || {Node, {ok, Alive}} <- lists:zip(Nodes, Replies),
VHost <- VHosts -- Alive] ++ [{vhost_unknown, Node, {<<"vhost">>, <<>>, <<>>}} || {Node, {Class, _}} <- lists:zip(Nodes,
Replies), Class =/= ok] end, case Find() of [] -> []; First -> timer:sleep(1000), [One || One <- Find(),
lists:member(One, First)] end end, F@coordinator_problems = fun (Members, Running) -> Label = {<<"coordinator">>, <<>>,
<<>>}, Replies = erpc:multicall(Running, erlang, whereis, [rabbit_stream_coordinator], 2000), case
[{rabbit_stream_coordinator, node(Pid)} || {ok, Pid} <- Replies, is_pid(Pid)] of [] -> []; Servers -> case
ra:members(Servers, 1000) of {ok, Group, _} -> Nodes = [Node || {_, Node} <- Group], [{not_member, Node, Label} || Node
<- Nodes -- Members] ++ [{not_in_coordinator, Node, Label} || Node <- Running -- Nodes]; _ -> [{no_leader, none, Label}]
end end end, F@count = fun (Node, Hosts) -> length(proplists:lookup_all(Node, Hosts)) end, F@replica_counts = fun
(AllQueues, Running) -> {Streams, Queues} = lists:partition(fun(Queue) -> F@is_stream(Queue) end, AllQueues), Hosts =
fun(Listed) -> lists:append([try F@replica_nodes(Queue) catch _:_ -> [] end || Queue <- Listed]) end, {QueueHosts,
StreamHosts} = {Hosts(Queues), Hosts(Streams)}, [{Node, F@count(Node, QueueHosts), F@count(Node, StreamHosts)} || Node
<- Running] end, F@choose_heir = fun (Nodes, Short, Counts, HasRoom) -> Loads = [{Queues + Streams, Node} || {Node,
Queues, Streams} <- Counts, lists:member(Node, Nodes), not lists:all(fun(Queue) -> F@has_replica_on(Node, Queue) end,
Short)], Sorted = [Node || {_, Node} <- lists:sort(Loads)], Candidates = Sorted -- F@suspended_nodes(Sorted), case
length(Candidates) > 1 andalso lists:search(HasRoom, Candidates) of {value, Heir} -> [Heir]; false ->
lists:sublist(Candidates, 1) end end, F@choose_node_to_finish = fun (Nodes) -> lists:sublist([Node || [Count, VHost,
Name] <- F@pending_replicas(), is_integer(Count), Queue <- F@find_queue(VHost, Name), [Node | _] = Listed <-
[F@replica_nodes(Queue)], length(Listed) >= Count, Listed -- Nodes =:= []], 1) end, F@lacks_replica = fun (Node, Queues,
Survey, Grow) -> lists:any(fun(Queue) -> F@replica_problem(Node, Queue, Survey) =:= missing andalso
F@can_restore_replica(Node, Queue, Survey) orelse Grow andalso not F@has_replica_on(Node, Queue) andalso
F@has_quorum(Queue, Survey) end, Queues) end, F@has_pending_replica = fun (Node, Survey) -> CanRestore = fun(Queue) ->
F@can_restore_replica(Node, Queue, Survey) end, lists:any(fun([NodeName, VHost, Name]) -> NodeName =:=
atom_to_binary(Node, utf8) andalso lists:any(CanRestore, F@find_quorum_queue(VHost, Name)) end, F@pending_replicas())
end, F@main = fun (#{nodes := Nodes, heirs := Undrained, joining := Joining, room := Room, members := Running, store :=
Store, grow := Grow, leaving := Leaving} = Inputs) -> #{nodes := Connected} = Survey = F@survey_replicas(Running),
Queues = F@all_queues(), Members = F@members(Store), Replicated = [Queue || Queue <- Queues, F@needs_majority(Queue)],
{WithQuorum, WithoutQuorum} = lists:partition(fun(Queue) -> F@has_quorum(Queue, Survey) end, Replicated), Short = [Queue
|| Queue <- F@short_queues(F@pending_replicas()), F@has_quorum(Queue, Survey)], Problems = [{no_quorum, none,
F@queue_label(Queue)} || Queue <- WithoutQuorum] ++ [{lost, Node, F@queue_label(Queue)} || Queue <- WithoutQuorum, Node
<- F@replica_nodes(Queue), F@replica_problem(Node, Queue, Survey) =:= missing] ++ [{Problem, Node, F@queue_label(Queue)}
|| Queue <- WithQuorum, Node <- F@replica_nodes(Queue), Problem <- [F@problem_of(Node, Queue, Members, Survey)], Problem
=/= none] ++ [{diverged, Node, Label} || Store =:= khepri, lists:usort(Connected) =:= lists:usort(Members), {Node,
Label} <- F@diverged_queues(Members, Queues)] ++ [{case lists:member(Queue, Short) of true -> awaits_replica; false ->
few_replicas end, none, F@queue_label(Queue)} || length(Members) > 2, not Grow, Queue <- WithQuorum,
length(F@replica_nodes(Queue)) < 3] ++ F@leftover_replicas(WithQuorum, Survey) ++ F@mirror_problems(Queues, Members,
Connected) ++ F@stopped_virtual_hosts(Connected) ++ F@coordinator_problems(Members, Connected), Counts =
F@replica_counts(Queues, Connected), Gained = maps:from_list([{amqqueue:get_name(Queue), true} || Queue <- if Grow ->
Replicated; true -> Short end]), HasRoom = fun(Node) -> lists:all(fun(Free) -> Free >= 0 andalso
F@bytes_to_receive(Node, Queues, Survey, Gained) =< Free end, proplists:get_all_values(Node, Room)) end, Heirs =
F@choose_heir(Undrained, Short, Counts, HasRoom) ++ F@choose_node_to_finish(Undrained) ++ [Node || {_, Node} <-
F@hand_ons(), lists:member(Node, Undrained)], Lacking = [Node || Node <- Nodes, F@lacks_replica(Node, Replicated,
Survey, Grow andalso lists:member(Node, Undrained)) orelse F@has_pending_replica(Node, Survey) orelse lists:member(Node,
Heirs)], Spare = [F@spare_voters(Queue, Survey) || Queue <- Replicated] ++ F@spare_mirrors(Queues, Members, Connected),
Deadline = erlang:monotonic_time(millisecond) + 5000, Obstacles = [{Node, element(4, F@plan_hand_on(Node, Inputs,
Survey, Deadline))} || Node <- Leaving], {Lacking, Problems, Counts, [{Node, F@bytes_to_receive(Node, Queues, Survey,
Gained)} || Node <- Lacking ++ Joining], lists:min([length(Connected) | Spare]), Obstacles} end, F@main(Script@inputs)
""")

REVIVE = _link(r"""

F@main = fun (_) -> rabbit_maintenance:revive() =:= ok end, F@main(Script@inputs)
""")
