# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the Erlang nodes that cannot reach each other: before a connect, and to explain a step that failed."""

from collections.abc import Collection, Iterable, Mapping, Sequence

from ..._model.findings import Code, Finding
from ..._model.harm import BrokenPath
from ..._model.outcomes import Failed
from ..._model.stages import explain_network_failure
from .members import BeamMembers
from .probe import QUICK_TIMEOUT, Attempt, Pair, probe_directions

_SILENT_TIMEOUT = 2.0
"""Seconds for the test of a node that the driver cannot reach either."""
_HAS_STOPPED = "the node has just stopped responding to the controller too"
_REMEDIES = {
    Code.PORT_CLOSED: (
        "unless the node is stopping, check the address that it listens on, and that no firewall rejects the port"
    ),
    Code.TLS_FAILED: (
        "in the ssl_dist_optfile of both nodes, check that each trusts the other's CA, and that each certificate is "
        "valid for the host in its node's name"
    ),
    Code.WRONG_IDENTITY: "check that each host name leads to the right machine in DNS and in the members' hosts files",
    Code.LOGIN_FAILED: "remove that cookie, or set the same one on both nodes",
}


async def find_broken_paths(
    members: BeamMembers, pairs: Iterable[Pair], running: Collection[str] = (), working: set[Pair] | None = None
) -> Sequence[BrokenPath]:
    """Return the pairs of nodes that cannot be linked safely. A test that cannot be made does not count as failed.

    A node that does not respond to the driver cannot test. Failures to reach it count only if other nodes do reach it.

    :param running: such nodes that are known to respond to their peers.
    :param working: receives the directions that pass the quick test.
    """
    directions = [one for pair in pairs for one in (pair, pair[::-1]) if members.is_responding(one[0])]
    responding = {source for source, _target in directions}
    quick = await probe_directions(members, directions, min(members.timeout, QUICK_TIMEOUT))
    reached = {target for (_source, target), one in quick.items() if not one.failure}.union(running)
    doubtful = [pair for pair, one in quick.items() if one.failure and (pair[1] in responding or pair[1] in reached)]
    found = {pair: one for pair, one in quick.items() if not one.failure}
    if working is not None:
        working.update(found)
    found.update(await probe_directions(members, doubtful, members.timeout))
    suspects = {(max(pair), min(pair)) for pair, one in found.items() if one.failure or one.has_own_cookie}
    failed = [pair for pair, one in found.items() if one.failure and pair[1] not in running]
    for pair in [pair for pair in failed if _has_stopped(members, pair[1], responding)]:
        found[pair] = found[pair]._replace(cause=_HAS_STOPPED, remedy="no action is needed if that node was stopped")
    return list(filter(None, (_find_broken_path(*pair, found) for pair in sorted(suspects))))


async def explain_failed_link(members: BeamMembers, source: str, target: str) -> Failed | None:
    """Return the first stage at which ``source`` cannot connect to ``target``, or else the reverse direction.

    :returns: None if the test finds no fault, or cannot be made.
    """
    timeout = members.timeout if members.is_responding(target) else min(members.timeout, _SILENT_TIMEOUT)
    directions = [(source, target), (target, source)]
    found = await probe_directions(members, directions, timeout, with_handshake=True)
    is_up = members.is_responding(target)  # the test may have shown that the node has stopped
    failures = [_describe_failure(*pair, found[pair], is_up) for pair in directions if pair in found]
    failure = next(filter(None, (*failures, _find_cookie_mismatch(source, target, found))), None)
    return Failed.from_finding(failure, observer=None) if failure else None


def _has_stopped(members: BeamMembers, name: str, responding: Collection[str]) -> bool:
    """Return True if a node responded in this round, and no longer does. ``responding`` is from before the test."""
    return not members.is_responding(name) and (name in responding or not members.why_unreachable(name))


def _find_broken_path(greater: str, lesser: str, found: Mapping[Pair, Attempt]) -> BrokenPath | None:
    """Return why the two nodes must not be linked, or None if they may.

    In a mesh both nodes connect at once, and a failed attempt counts as a lost link. Only an attempt of the lesser
    name that is still waiting is harmless, because the attempt of the greater name replaces it.
    """
    there, back = found.get((greater, lesser)), found.get((lesser, greater))
    forth = _describe_failure(greater, lesser, there) if there else None
    reverse = _describe_failure(lesser, greater, back) if back else None
    if there and back and forth and reverse:
        both = there.failure if there == back else f"{there.failure}, and in the other direction {back.failure}"
        return BrokenPath(greater, lesser, f"{greater} and {lesser} cannot reach each other ({both})", (forth, reverse))
    if there and back and back.is_timeout and not forth:
        return None
    failure = forth or reverse or _find_cookie_mismatch(greater, lesser, found)
    return BrokenPath(greater, lesser, failure.evidence[0], (failure,)) if failure else None


def _describe_failure(source: str, target: str, attempt: Attempt, is_up: bool = True) -> Finding | None:
    if not attempt.code:
        return None
    cause, remedy = explain_network_failure(attempt.code, is_up)
    evidence = f"{source} cannot reach {target} ({attempt.failure})"
    remedy = attempt.remedy or _REMEDIES.get(attempt.code, remedy)
    return Finding(attempt.cause or cause, attempt.code, remedy, (evidence,), (target,), source)


def _find_cookie_mismatch(one: str, other: str, found: Mapping[Pair, Attempt]) -> Finding | None:
    """Compare the cookies for each other. Both nodes have accepted the driver's cookie, so their usual ones match."""
    there, back = found.get((one, other)), found.get((other, one))
    if not there or not back or there.has_own_cookie == back.has_own_cookie:
        return None
    source, target = (one, other) if there.has_own_cookie else (other, one)
    evidence = f"{source} has another cookie for {target} (set with erlang:set_cookie/2 or -setcookie)"
    return Finding("", Code.LOGIN_FAILED, _REMEDIES[Code.LOGIN_FAILED], (evidence,), (target,), source)
