# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Has an Erlang node test its way to other nodes, and reports the first stage that fails.

A node finds the port as its own ``net_kernel`` would, opens a TCP connection, and closes it. A ping or a distribution
connect cannot serve as a test, because it would create the link. After a failed step, the test also starts a handshake
as a hidden node, to check TLS and the peer's name, and stops before the login. Only ``probe_logins`` goes on.
"""

import asyncio
from collections import defaultdict
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from ..._erldist.calls import RemoteCall
from ..._erldist.errors import BadRpc
from ..._erldist.handshake import build_anonymous_greeting, build_named_greeting
from ..._erldist.terms import Atom
from ..._io.text import make_printable
from ..._model.errors import UnreachableError
from ..._model.findings import Code, Fact, Finding
from .forms import eval_script_call
from .members import BeamMembers

type Pair = tuple[str, str]
QUICK_TIMEOUT = 0.5
"""Seconds within which a working path normally passes the test."""

# The result has an entry for each target: {ok, HasOwnCookie}, {Stage, Error}, or unknown if the node cannot test.
# Hello is the first frame of the handshake, or empty to stop at the port.
_SET_UP = """
{Family, IsTls} = case init:get_argument(proto_dist) of
    error -> {inet, false};
    {ok, Protocols} ->
        case lists:usort(lists:append(Protocols)) of
            [P] when P =:= "inet_tcp"; P =:= "inet_tls" -> {inet, P =:= "inet_tls"};
            [P] when P =:= "inet6_tcp"; P =:= "inet6_tls" -> {inet6, P =:= "inet6_tls"};
            _ -> {unknown, false}
        end
end,
Epmd = net_kernel:epmd_module(),
Resolver = case erlang:function_exported(Epmd, address_please, 3) of true -> Epmd; false -> erl_epmd end,
EpmdPort = case init:get_argument(epmd_port) of
    _ when Epmd =/= erl_epmd -> unknown;
    {ok, [[Digits | _] | _]} -> list_to_integer(Digits);
    _ -> 4369
end,
Options = [Family, {active, false} | application:get_env(kernel, inet_dist_connect_options, [])],
"""
# A cookie that is set for the target alone is not tried, because the target would not accept it from another name.
# The TLS options are in the order of inet_tls_dist. On OTP 25, that order overrides a disabled server_name_indication.
_HANDSHAKE = """
LogIn = fun(Module, Socket, Challenge) ->
    Digest = erlang:md5([atom_to_list(erlang:get_cookie()), integer_to_list(Challenge)]),
    Module:send(Socket, [<<$r, (erlang:phash2(make_ref())):32>>, Digest]),
    case Module:recv(Socket, 0) of {ok, _} -> ok; _ -> {login, rejected} end
end,
Greet = fun(Module, Socket, Target) ->
    Module:send(Socket, Hello),
    Expected = atom_to_binary(Target, utf8),
    Reply = case Module:recv(Socket, 0) of
        {ok, <<"snamed:", _/binary>>} -> Module:recv(Socket, 0);
        {ok, <<"sok">>} -> Module:recv(Socket, 0);
        First -> First
    end,
    case Reply of
        {ok, <<$N, _:128, Size:16, Found:Size/binary, _/binary>>} when Found =/= Expected -> {identity, Found};
        {ok, <<$N, _:64, Challenge:32, _/binary>>} when WithLogin ->
            case erlang:get_cookie(Target) =:= erlang:get_cookie() of
                true -> LogIn(Module, Socket, Challenge);
                false -> ok
            end;
        {error, {tls_alert, {Alert, _}}} -> {tls, Alert};
        {error, closed} when WithLogin -> {login, closed};
        _ -> ok
    end
end,
Shake = fun
    (Socket, Target, _) when not IsTls -> inet:setopts(Socket, [binary, {packet, 2}]), Greet(gen_tcp, Socket, Target);
    (Socket, Target, Host) ->
        [{client, Own}] = ets:lookup(ssl_dist_opts, client),
        Usual = [binary, {packet, 4}, {active, false}, {erl_dist, true}, {server_name_indication, Host}],
        Versions = [{versions, ['tlsv1.2']}
                    || erlang:system_info(otp_release) < "26", not lists:keymember(versions, 1, Own)],
        case ssl:connect(Socket, Usual ++ Versions ++ Own) of
            {ok, Tls} -> try Greet(ssl, Tls, Target) after ssl:close(Tls) end;
            {error, {tls_alert, {Alert, Text}}} ->
                case string:find(Text, "hostname_check_failed") of
                    nomatch -> {tls, Alert};
                    _ -> {certificate, lists:member({server_name_indication, disable}, Own)}
                end;
            _ -> ok
        end
end,
"""
_NO_HANDSHAKE = "Shake = fun(_, _, _) -> ok end,"
"""Before a join, each member parses the script. The code for the handshake would double that time."""
_PROBE = """
Open = fun(Target, Host, Address, Port) ->
    put(stage, Port),
    case gen_tcp:connect(Address, Port, Options) of
        {ok, Socket} ->
            put(stage, handshake),
            Shaken = try Shake(Socket, Target, Host) catch _:_ -> ok after gen_tcp:close(Socket) end,
            case Shaken of ok -> {ok, erlang:get_cookie(Target) =/= erlang:get_cookie()}; _ -> Shaken end;
        {error, Error} -> {Port, Error}
    end
end,
IsLegal = fun(Host) ->
    case net_kernel:longnames() of
        true -> lists:member($., Host) orelse lists:member($:, Host);
        _ -> not lists:member($., Host)
    end
end,
Probe = fun(Target) when Family =/= unknown ->
    {Name, [$@ | Host]} = lists:splitwith(fun(C) -> C =/= $@ end, atom_to_list(Target)),
    put(stage, name),
    case (Hello =:= <<>> orelse IsLegal(Host)) andalso Resolver:address_please(Name, Host, Family) of
        false -> {longnames, net_kernel:longnames()};
        {ok, Address, Port, _} -> Open(Target, Host, Address, Port);
        {ok, Address} ->
            put(stage, {epmd, EpmdPort}),
            case Epmd:port_please(Name, Address) of
                {port, Port, _} -> Open(Target, Host, Address, Port);
                _ -> {{epmd, EpmdPort}, noport}
            end;
        {error, Error} -> {name, Error}
    end
end,
Deadline = erlang:monotonic_time(millisecond) + Milliseconds,
Probes = [spawn_monitor(fun() -> exit({result, try Probe(T) catch _:_ -> unknown end}) end) || T <- Targets],
[receive
     {'DOWN', Monitor, _, _, {result, Result}} -> Result
 after max(0, Deadline - erlang:monotonic_time(millisecond)) ->
     Info = erlang:process_info(Pid, dictionary),
     exit(Pid, kill),
     case Info of {dictionary, Keys} -> {proplists:get_value(stage, Keys), timeout}; _ -> unknown end
 end || {Pid, Monitor} <- Probes]
"""
_CONNECT_ERRORS = {
    **dict.fromkeys(("timeout", "etimedout"), Code.CONNECT_TIMEOUT),
    **dict.fromkeys(("ehostunreach", "enetunreach", "eacces", "eperm"), Code.NO_ROUTE),
    "econnrefused": Code.PORT_CLOSED,
}
"""The errors that come from the network. Others, such as a lack of file descriptors, prove nothing about it."""
_MAX_NAME = 255


class Attempt(NamedTuple):
    """One node's test of another.

    ``code``, ``failure``: the stage that failed and the key of its message, if a stage failed.
    ``has_own_cookie``: whether the node has a cookie for the other node besides its usual one.
    ``facts``: what the node observed.
    """

    code: Code | None = None
    failure: str = ""
    is_timeout: bool = False
    has_own_cookie: bool = False
    facts: Mapping[str, Fact] = frozendict()


async def probe_directions(
    members: BeamMembers, pairs: Iterable[Pair], timeout: float, with_handshake: bool = False
) -> Mapping[Pair, Attempt]:
    """Have the first node of each pair connect to the second, and return the attempts that prove something."""
    hello = build_anonymous_greeting() if with_handshake else b""
    return await _probe(members, pairs, timeout, hello, with_login=False)


async def probe_logins(members: BeamMembers, pairs: Iterable[Pair], timeout: float) -> Mapping[Pair, Attempt]:
    """Have the first node of each pair complete a handshake with the second. Each second node may occur only once."""
    return await _probe(members, pairs, timeout, build_named_greeting(), with_login=True)


async def _probe(
    members: BeamMembers, pairs: Iterable[Pair], timeout: float, hello: bytes, with_login: bool
) -> Mapping[Pair, Attempt]:
    script = _SET_UP + (_HANDSHAKE if hello else _NO_HANDSHAKE) + _PROBE
    answers = await evaluate_for_pairs(members, script, {"Hello": hello, "WithLogin": with_login}, timeout, pairs)
    return {pair: attempt for pair, answer in answers.items() if (attempt := _parse_attempt(answer))}


async def evaluate_for_pairs(
    members: BeamMembers,
    script: str,
    bindings: Mapping[str, Any],
    timeout: float,
    pairs: Iterable[Pair],
    call: Callable[[str, RemoteCall, float], Awaitable[Any]] | None = None,
) -> dict[Pair, Any]:
    """Run a script on the first node of each pair. It has ``Milliseconds`` to answer for each of its ``Targets``.

    :param call: replaces ``members.call_member``.
    """
    targets: dict[str, list[str]] = defaultdict(list)
    for source, target in pairs:
        targets[source].append(target)
    responding = {source for source in targets if not members.why_unreachable(source)}

    async def run_on(source: str) -> Sequence[Any]:
        own = {"Targets": list(map(Atom, targets[source])), "Milliseconds": int(timeout * 1000), **bindings}
        try:
            answers = await (call or members.call_member)(source, eval_script_call(script, own), timeout)
        except UnreachableError as error:
            if source in responding:
                members.mark_unreachable(source, error)
            return ()
        except BadRpc:
            return ()
        return answers if isinstance(answers, list) else ()

    return {
        (source, target): answer
        for source, answers in zip(targets, await asyncio.gather(*map(run_on, targets)), strict=True)
        for target, answer in zip(targets[source], answers, strict=False)
    }


def _parse_attempt(answer: Any) -> Attempt | None:
    stage, result = answer if isinstance(answer, tuple) and len(answer) == 2 else (None, None)
    is_timeout = result in ("timeout", "etimedout")

    def failed(code: Code, template: str, **facts: Fact) -> Attempt:
        return Attempt(code, template, is_timeout, facts=frozendict(facts))

    match stage, result:
        case "ok", _:
            return Attempt(has_own_cookie=result == "true")
        case "name", _:
            return failed(Code.NAME_NOT_RESOLVED, "links.name_not_resolved", is_timeout=is_timeout)
        case ("epmd", port), _:
            ports = (str(port),) if isinstance(port, int) else ()
            if is_timeout:
                return failed(Code.CONNECT_TIMEOUT, "links.blocked", ports=ports)
            return failed(Code.PORT_CLOSED, "links.not_in_epmd", ports=ports)
        case int() as port, str() as error if error in _CONNECT_ERRORS:
            template = "links.port_closed" if error == "econnrefused" else "links.blocked"
            return failed(_CONNECT_ERRORS[error], template, ports=(str(port),))
        case "longnames", _:
            own, other = ("long", "short") if result == "true" else ("short", "long")
            return failed(Code.WRONG_IDENTITY, "links.mixed_names", own=own, other=other)
        case "handshake", _:
            return failed(Code.UNRESPONSIVE, "links.no_handshake", is_timeout=True)
        case "login", _:
            is_rejected = result == "rejected"
            code = Code.LOGIN_FAILED if is_rejected else Code.CONNECTION_LOST
            return failed(code, "links.no_login", is_rejected=is_rejected)
        case "tls", str() as alert:
            return failed(Code.TLS_FAILED, "links.tls_failed", alert=make_printable(alert).replace("_", " "))
        case "certificate", _:
            return failed(Code.TLS_FAILED, "links.certificate_for_other_host", ignores_option=result == "true")
        case "identity", bytes() as raw_name:
            found = make_printable(raw_name[:_MAX_NAME].decode(errors="replace"))
            return failed(Code.WRONG_IDENTITY, "links.other_node", found=found)
    return None


def describe_attempt(source: str, target: str, attempt: Attempt, **facts: Fact) -> Finding:
    """Return the finding for an attempt that failed."""
    ends = {"observer": source, "sources": (source,), "nodes": (target,)}
    return Finding.from_template(attempt.failure, code=attempt.code, **ends, **attempt.facts, **facts)
