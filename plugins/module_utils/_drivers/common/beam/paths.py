# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests from the Erlang nodes themselves whether they can reach each other's distribution ports.

A node finds the port as its own ``net_kernel`` would, opens a plain TCP connection, and closes it. A ping or a
distribution connect cannot serve as a test, because it would create the link.
"""

from __future__ import annotations

import asyncio
from collections import defaultdict
from typing import Any, Iterable, Mapping, NamedTuple, Optional, Sequence, Tuple

from ...._erldist.errors import BadRpc
from ...._erldist.terms import Atom
from ...._model.errors import UnreachableError
from ...._model.harm import BrokenPath
from .forms import eval_script_call
from .members import BeamMembers

Pair = Tuple[str, str]

_QUICK_TIMEOUT = 0.5
"""Seconds for the first test. Only what fails it is tested again, with the driver's timeout."""

# The result has an entry for each target: {ok, HasOwnCookie}, {Stage, Error}, or unknown if the node cannot test.
_PROBE = """
Family = case init:get_argument(proto_dist) of
    error -> inet;
    {ok, Protocols} ->
        case lists:usort(lists:append(Protocols)) of
            [P] when P =:= "inet_tcp"; P =:= "inet_tls" -> inet;
            [P] when P =:= "inet6_tcp"; P =:= "inet6_tls" -> inet6;
            _ -> unknown
        end
end,
Epmd = net_kernel:epmd_module(),
Resolver = case erlang:function_exported(Epmd, address_please, 3) of true -> Epmd; false -> erl_epmd end,
Options = [Family, {active, false} | application:get_env(kernel, inet_dist_connect_options, [])],
Open = fun(Target, Address, Port) ->
    put(stage, Port),
    case gen_tcp:connect(Address, Port, Options) of
        {ok, Socket} -> gen_tcp:close(Socket), {ok, erlang:get_cookie(Target) =/= erlang:get_cookie()};
        {error, Error} -> {Port, Error}
    end
end,
Probe = fun(Target) when Family =/= unknown ->
    {Name, [$@ | Host]} = lists:splitwith(fun(C) -> C =/= $@ end, atom_to_list(Target)),
    put(stage, name),
    case Resolver:address_please(Name, Host, Family) of
        {ok, Address, Port, _} -> Open(Target, Address, Port);
        {ok, Address} ->
            put(stage, epmd),
            case Epmd:port_please(Name, Address) of
                {port, Port, _} -> Open(Target, Address, Port);
                _ -> {epmd, noport}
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
    "timeout": "no reply",
    "etimedout": "no reply",
    "econnrefused": "connection refused",
    "ehostunreach": "no route",
    "enetunreach": "no route",
    "eacces": "blocked",
    "eperm": "blocked",
}
"""The errors that come from the network. Others, such as a lack of file descriptors, prove nothing about it."""


class _Attempt(NamedTuple):
    """One node's test of another. ``has_own_cookie``: whether it has a cookie for that node besides its usual one."""

    failure: str = ""
    is_timeout: bool = False
    has_own_cookie: bool = False


async def find_broken_paths(members: BeamMembers, pairs: Iterable[Pair]) -> Sequence[BrokenPath]:
    """Return the pairs of nodes that cannot be linked safely. A test that cannot be made does not count as failed.

    A node that does not respond to the driver cannot test. Failures to reach it count only if other nodes do reach it.
    """
    responds = members.is_responding
    directions = [(source, target) for pair in pairs for source, target in (pair, pair[::-1]) if responds(source)]
    quick = await _test_directions(members, directions, min(members.timeout, _QUICK_TIMEOUT))
    reached = {target for (_source, target), one in quick.items() if not one.failure}
    doubtful = [pair for pair, one in quick.items() if one.failure and (responds(pair[1]) or pair[1] in reached)]
    found = {pair: one for pair, one in quick.items() if not one.failure}
    found.update(await _test_directions(members, doubtful, members.timeout))
    suspects = {(max(pair), min(pair)) for pair, one in found.items() if one.failure or one.has_own_cookie}
    causes = ((pair, _describe_broken_path(*pair, found)) for pair in sorted(suspects))
    return [BrokenPath(*pair, cause) for pair, cause in causes if cause]


def _describe_broken_path(greater: str, lesser: str, found: Mapping[Pair, _Attempt]) -> str:
    """Return why the two nodes must not be linked, or an empty string if they may.

    In a mesh both nodes connect at once, and a failed attempt counts as a lost link. Only an attempt of the lesser
    name that is still waiting is harmless, because the attempt of the greater name replaces it.
    """
    there, back = found.get((greater, lesser)), found.get((lesser, greater))
    if there and back and there.failure and back.failure:
        both = there.failure if there == back else f"{there.failure}, and in the other direction {back.failure}"
        return f"{greater} and {lesser} cannot reach each other ({both})"
    if there and there.failure:
        return f"{greater} cannot reach {lesser} ({there.failure})"
    if back and back.failure:
        return "" if back.is_timeout and there else f"{lesser} cannot reach {greater} ({back.failure})"
    # Both nodes have accepted the driver's cookie, so their usual cookies are the same.
    if there and back and there.has_own_cookie != back.has_own_cookie:
        one, other = (greater, lesser) if there.has_own_cookie else (lesser, greater)
        return f"{one} has another cookie for {other} (set with erlang:set_cookie/2 or -setcookie)"
    return ""


async def _test_directions(members: BeamMembers, pairs: Iterable[Pair], timeout: float) -> Mapping[Pair, _Attempt]:
    """Have the first node of each pair connect to the second, and return the attempts that prove something."""
    targets: dict[str, list[str]] = defaultdict(list)
    for source, target in pairs:
        targets[source].append(target)

    async def test_from(source: str) -> Sequence[Any]:
        bindings = {"Targets": list(map(Atom, targets[source])), "Milliseconds": int(timeout * 1000)}
        try:
            answers = await members.call_member(source, eval_script_call(_PROBE, bindings), timeout)
        except (UnreachableError, BadRpc):
            return ()
        return answers if isinstance(answers, list) else ()

    return {
        (source, target): attempt
        for source, answers in zip(targets, await asyncio.gather(*map(test_from, targets)))
        for target, attempt in zip(targets[source], map(_parse_attempt, answers))
        if attempt
    }


def _parse_attempt(answer: Any) -> Optional[_Attempt]:
    stage, result = answer if isinstance(answer, tuple) and len(answer) == 2 else (None, None)
    is_timeout = result in ("timeout", "etimedout")
    if stage == "ok":
        return _Attempt(has_own_cookie=result == "true")
    if stage == "name":
        return _Attempt("no reply from the name server" if is_timeout else "the host name does not resolve", is_timeout)
    if stage == "epmd":
        return _Attempt("no reply from epmd" if is_timeout else "epmd is down or does not know the node", is_timeout)
    if isinstance(stage, int) and isinstance(result, str) and result in _CONNECT_ERRORS:
        return _Attempt(f"{_CONNECT_ERRORS[result]} at port {stage}", is_timeout)
    return None
