%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later
%% Runs on each Erlang node of an ordinary soak. It uses global and pg as an application would, and appends what happens
%% to the node's links to the journal that journal.py describes.
-module(ordinary_node).
-export([start/0]).

start() ->
    spawn(fun record/0),
    spawn(fun work/0).

%% Each node has a global name and is in a group, and one node is the leader.
work() ->
    {ok, _} = pg:start(pg),
    ok = pg:join(workers, self()),
    global:register_name({worker, node()}, self(), fun global:random_notify_name/3),
    Candidate = spawn(fun Discard() -> receive _ -> Discard() end end),
    work(Candidate).

work(Candidate) ->
    case global:whereis_name(leader) of
        undefined -> global:register_name(leader, Candidate, fun global:random_notify_name/3);
        _ -> ok
    end,
    [Worker ! hello || Worker <- pg:get_members(workers)],
    timer:sleep(2000),
    (fun Flush() -> receive _ -> Flush() after 0 -> ok end end)(),
    work(Candidate).

record() ->
    % A release loads its code at boot. On a busy machine, loading it later would delay the first answer by seconds.
    _ = code:ensure_modules_loaded([dist_util, erl_eval, erl_internal, erl_lint, erpc, inet_tcp, io_lib, io_lib_format,
                                    io_lib_pretty, orddict, ordsets, rand, sets, string, timer, unicode_util]),
    process_flag(priority, max),
    {ok, Journal} = file:open(os:getenv("JOURNAL"), [append, raw]),
    put(journal, Journal),
    ok = net_kernel:monitor_nodes(true, [nodedown_reason]),
    WithCaller = [{'_', [], [{message, {caller}}]}],
    Functions = [{global, disconnect, 0}, {erlang, disconnect_node, 1}, {net_kernel, connect_node, 1}],
    [1 = erlang:trace_pattern(Function, WithCaller, [{meta, self()}]) || Function <- Functions],
    [self() ! {nodeup, Peer, []} || Peer <- nodes()],
    Recorder = self(),
    put(sampler, spawn(fun() -> sample(Recorder, []) end)),
    % The soak takes this port as the sign that the node is up.
    {ok, _} = gen_tcp:listen(9200, [{reuseaddr, true}]),
    {ok, _} = gen_udp:open(9200, [{reuseaddr, true}]),
    loop(none).

%% Trap is none, or the name of a new node whose first link ends this node.
loop(Trap) ->
    receive
        {udp, _, _, _, Name} ->
            loop(list_to_atom(Name));
        {nodeup, Peer, _} ->
            Peer =:= Trap andalso halt_if_chosen(),
            write(os:system_time(microsecond), up, ",\"peer\":\"~s\"", [Peer]),
            get(sampler) ! changed,
            loop(Trap);
        {nodedown, Peer, [{nodedown_reason, Reason}]} ->
            write(os:system_time(microsecond), down, ",\"peer\":\"~s\",\"reason\":\"~w\"", [Peer, Reason]),
            loop(Trap);
        {unsynced, Peers} ->
            Names = lists:join(",", [[$", atom_to_list(Peer), $"] || Peer <- Peers]),
            write(os:system_time(microsecond), unsynced, ",\"peers\":[~s]", [Names]),
            loop(Trap);
        {trace_ts, _, call, {Module, Function, _}, Caller, {Mega, Seconds, Micro}} ->
            Time = (Mega * 1000000 + Seconds) * 1000000 + Micro - erlang:system_time(microsecond),
            is_kernel(Caller) orelse
                write(Time + os:system_time(microsecond), call, ",\"function\":\"~s:~s\"", [Module, Function]),
            loop(Trap)
    end.

is_kernel({Module, _, _}) -> lists:member(Module, [global, global_group, net_adm, net_kernel]);
is_kernel(undefined) -> false.

%% Each file in the directory TRAPS lets one node end. global is suspended first, so that no mesh can form.
halt_if_chosen() ->
    Global = whereis(global_name_server),
    erlang:suspend_process(Global),
    case lists:any(fun(File) -> file:delete(File) =:= ok end, [[os:getenv("TRAPS"), $/, N] || N <- "12"]) of
        true ->
            write(os:system_time(microsecond), halt, "", []),
            timer:sleep(200),
            erlang:halt(0, [{flush, false}]);
        false ->
            erlang:resume_process(Global)
    end.

%% Reports the peers with which global is not synchronised: after each new link, and whenever they change.
sample(Recorder, Before) ->
    IsChanged = receive changed -> true after if Before =:= [] -> 1000; true -> 100 end -> false end,
    Synced = gen_server:call(global_name_server, get_synced, infinity),
    Unsynced = lists:sort(nodes() -- Synced),
    (IsChanged orelse Unsynced =/= Before) andalso (Recorder ! {unsynced, Unsynced}),
    sample(Recorder, Unsynced).

write(Microseconds, Kind, Format, Arguments) ->
    Start = io_lib:format("{\"time\":~.6f,\"kind\":\"~s\",\"node\":\"~s\"", [Microseconds / 1.0e6, Kind, node()]),
    ok = file:write(get(journal), iolist_to_binary([Start, io_lib:format(Format, Arguments), "}\n"])).
