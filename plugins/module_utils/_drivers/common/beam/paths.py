# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests from the Erlang nodes themselves whether they can reach each other's distribution ports.

A node finds the port as its own ``net_kernel`` would, opens a plain TCP connection, and closes it. A ping or a
distribution connect is no test, because it would create the link.
"""

from __future__ import annotations

import asyncio
from collections import defaultdict
from typing import Any, Iterable, Mapping, Sequence, Tuple

from ...._erldist.errors import BadRpc
from ...._erldist.terms import Atom
from ...._model.errors import UnreachableError
from ...._model.harm import BrokenPath
from .forms import eval_script_call
from .members import BeamMembers

Pair = Tuple[str, str]

_QUICK_TIMEOUT = 0.5
"""Seconds for the test in one direction. Only the pairs that fail it are tested in both, with the full timeout."""

# The result has an entry for each target: ok, {Stage, Error}, or unknown if the node cannot make the test.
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
Open = fun(Address, Port) ->
    put(stage, Port),
    case gen_tcp:connect(Address, Port, Options) of
        {ok, Socket} -> gen_tcp:close(Socket);
        {error, Error} -> {Port, Error}
    end
end,
Probe = fun(Target) when Family =/= unknown ->
    {Name, [$@ | Host]} = lists:splitwith(fun(C) -> C =/= $@ end, atom_to_list(Target)),
    put(stage, name),
    case Resolver:address_please(Name, Host, Family) of
        {ok, Address, Port, _} -> Open(Address, Port);
        {ok, Address} ->
            put(stage, epmd),
            case Epmd:port_please(Name, Address) of
                {port, Port, _} -> Open(Address, Port);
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


async def find_broken_paths(members: BeamMembers, pairs: Iterable[Pair]) -> Sequence[BrokenPath]:
    """Return the pairs of responding nodes that fail in both directions. A test that cannot be made is no failure."""
    timeout = members.timeout
    doubtful = sorted(await _test_directions(members, pairs, min(timeout, _QUICK_TIMEOUT)))
    found = await _test_directions(members, [*doubtful, *((other, one) for one, other in doubtful)], timeout)
    causes = ((one, other, found.get((one, other)), found.get((other, one))) for one, other in doubtful)
    return [
        BrokenPath(one, other, there if there == back else f"from the first: {there}; from the second: {back}")
        for one, other, there, back in causes
        if there and back
    ]


async def _test_directions(members: BeamMembers, pairs: Iterable[Pair], timeout: float) -> Mapping[Pair, str]:
    """Have the first node of each pair connect to the second, and return the cause for each pair that did not pass."""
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

    results = zip(targets, await asyncio.gather(*map(test_from, targets)))
    return {
        (source, target): _describe_failure(answer)
        for source, answers in results
        for target, answer in zip(targets[source], answers)
        if answer != "ok"
    }


def _describe_failure(answer: Any) -> str:
    """Return the cause of a failed test, or an empty string if the answer proves nothing."""
    stage, error = answer if isinstance(answer, tuple) and len(answer) == 2 else (None, None)
    if stage == "name":
        return "the host name does not resolve"
    if stage == "epmd":
        return "epmd does not reply" if error == "timeout" else "epmd is unreachable or does not know the node"
    if isinstance(stage, int) and isinstance(error, str) and error in _CONNECT_ERRORS:
        return f"{_CONNECT_ERRORS[error]} at port {stage}"
    return ""
