%% Copyright (c) 2026, the selfheal.cluster maintainers
%% GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
%% SPDX-License-Identifier: GPL-3.0-or-later
%% Runs on each Erlang node of an ordinary soak, and appends what happens to the node's links to the journal that
%% journal.py describes.
-module(ordinary_node).
-export([start/0, ready/0, write/3, quote/1]).

start() ->
    proc_lib:start(erlang, apply, [fun record/0, []]).

%% The soak takes this port as the sign that the node is up.
ready() ->
    spawn(fun() -> {ok, _} = gen_tcp:listen(9200, [{reuseaddr, true}]), timer:sleep(infinity) end).

record() ->
    % A release loads its code at boot. On a busy machine, loading it later would delay the first answer by seconds.
    _ = code:ensure_modules_loaded([dist_util, erl_eval, erl_internal, erl_lint, erpc, inet_tcp, io_lib, io_lib_format,
                                    io_lib_pretty, orddict, ordsets, rand, sets, string, timer, unicode_util]),
    process_flag(priority, max),
    ok = net_kernel:monitor_nodes(true, [nodedown_reason]),
    WithCaller = [{'_', [], [{message, {caller}}]}],
    Functions = [{global, disconnect, 0}, {erlang, disconnect_node, 1}, {net_kernel, connect_node, 1}],
    [1 = erlang:trace_pattern(Function, WithCaller, [{meta, self()}]) || Function <- Functions],
    [self() ! {nodeup, Peer, []} || Peer <- nodes()],
    Recorder = self(),
    put(sampler, spawn(fun() -> sample(Recorder, []) end)),
    {ok, _} = gen_udp:open(9200, [{reuseaddr, true}]),
    proc_lib:init_ack(ok),
    loop(none).

%% Trap is none, or the name of a new node whose first link ends this node.
loop(Trap) ->
    receive
        {udp, _, _, _, "drop"} ->
            spawn(fun() -> true = is_list(global:disconnect()) end),
            loop(Trap);
        {udp, _, _, _, Name} ->
            loop(list_to_atom(Name));
        {nodeup, Peer, _} ->
            Peer =:= Trap andalso halt_if_chosen(),
            write(up, ",\"peer\":\"~s\"", [Peer]),
            get(sampler) ! changed,
            loop(Trap);
        {nodedown, Peer, [{nodedown_reason, Reason}]} ->
            write(down, ",\"peer\":\"~s\",\"reason\":\"~w\"", [Peer, Reason]),
            loop(Trap);
        {unsynced, Peers} ->
            write(unsynced, ",\"peers\":[~s]", [quote(Peers)]),
            loop(Trap);
        {trace_ts, _, call, {Module, Function, Peers}, Caller, {Mega, Seconds, Micro}} ->
            Time = (Mega * 1000000 + Seconds) * 1000000 + Micro - erlang:system_time(microsecond),
            is_own(Caller) orelse
                write(Time + os:system_time(microsecond), call, ",\"function\":\"~s:~s\",\"peers\":[~s]",
                      [Module, Function, quote(Peers)]),
            loop(Trap)
    end.

is_own({Module, _, _}) -> lists:member(Module, [global, global_group, net_adm, net_kernel, ordinary_poller, ?MODULE]);
is_own(undefined) -> false.

%% Each file in the directory TRAPS lets one node end. global is suspended first, so that no mesh can form.
halt_if_chosen() ->
    Global = whereis(global_name_server),
    erlang:suspend_process(Global),
    case lists:any(fun(File) -> file:delete(File) =:= ok end, [[os:getenv("TRAPS"), $/, N] || N <- "12"]) of
        true ->
            write(halt, "", []),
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

quote(Nodes) ->
    lists:join(",", [[$", atom_to_list(Node), $"] || Node <- Nodes]).

write(Kind, Format, Arguments) ->
    write(os:system_time(microsecond), Kind, Format, Arguments).

write(Microseconds, Kind, Format, Arguments) ->
    Start = io_lib:format("{\"time\":~.6f,\"kind\":\"~s\",\"node\":\"~s\"", [Microseconds / 1.0e6, Kind, node()]),
    ok = file:write(journal(get(journal)), iolist_to_binary([Start, io_lib:format(Format, Arguments), "}\n"])).

%% Only the process that has opened a raw file can use it.
journal(undefined) ->
    {ok, Journal} = file:open(os:getenv("JOURNAL"), [append, raw]),
    put(journal, Journal),
    Journal;
journal(Journal) ->
    Journal.
