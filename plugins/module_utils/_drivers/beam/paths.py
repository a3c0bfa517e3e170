# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the Erlang nodes that cannot reach each other: before a connect, and to explain a step that failed."""

from collections.abc import Collection, Iterable, Mapping, Sequence

from ..._model.findings import Code, Finding
from ..._model.harm import BrokenPath
from ..._model.outcomes import Failed
from .members import BeamMembers
from .probe import QUICK_TIMEOUT, Attempt, Pair, describe_attempt, probe_directions

_SILENT_TIMEOUT = 2.0
"""Seconds for the test of a node that the driver cannot reach either."""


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
        found[pair] = found[pair]._replace(failure="links.target_stopped")
    return list(filter(None, (_find_broken_path(*pair, found) for pair in sorted(suspects))))


async def explain_failed_link(members: BeamMembers, source: str, target: str) -> Failed | None:
    """Return the first stage at which ``source`` cannot connect to ``target``, or else the reverse direction.

    :returns: None if the test finds no fault, or cannot be made.
    """
    timeout = members.timeout if members.is_responding(target) else min(members.timeout, _SILENT_TIMEOUT)
    directions = [(source, target), (target, source)]
    found = await probe_directions(members, directions, timeout, with_handshake=True)
    is_down = not members.is_responding(target)  # the test may have shown that the node has stopped
    failures = _describe_failures(directions, found, may_be_down=is_down) or _find_cookie_mismatch(
        source, target, found
    )
    if not failures:
        return None
    # The step replaces the finding's nodes and observer with its own.
    return Failed.from_finding(failures[0], observer=None).with_facts(targets=failures[0].nodes)


def _has_stopped(members: BeamMembers, name: str, responding: Collection[str]) -> bool:
    """Return True if a node responded in this round, and no longer does. ``responding`` is from before the test."""
    return not members.is_responding(name) and (name in responding or not members.why_unreachable(name))


def _find_broken_path(greater: str, lesser: str, found: Mapping[Pair, Attempt]) -> BrokenPath | None:
    """Return why the two nodes must not be linked, or None if they may.

    In a mesh both nodes connect at once, and a failed attempt counts as a lost link. Only an attempt of the lesser
    name that is still waiting is harmless, because the attempt of the greater name replaces it.
    """
    there, back = found.get((greater, lesser)), found.get((lesser, greater))
    if there and back and back.is_timeout and not there.failure:
        return None
    failures = _describe_failures([(greater, lesser), (lesser, greater)], found)
    failures = failures or _find_cookie_mismatch(greater, lesser, found)
    return BrokenPath(greater, lesser, failures) if failures else None


def _describe_failures(pairs: Iterable[Pair], found: Mapping[Pair, Attempt], **facts: bool) -> tuple[Finding, ...]:
    failed = (pair for pair in pairs if pair in found and found[pair].failure)
    return tuple(describe_attempt(source, target, found[source, target], **facts) for source, target in failed)


def _find_cookie_mismatch(one: str, other: str, found: Mapping[Pair, Attempt]) -> tuple[Finding, ...]:
    """Compare the cookies for each other. Both nodes have accepted the driver's cookie, so their usual ones match."""
    there, back = found.get((one, other)), found.get((other, one))
    if not there or not back or there.has_own_cookie == back.has_own_cookie:
        return ()
    source, target = (one, other) if there.has_own_cookie else (other, one)
    return (describe_attempt(source, target, Attempt(Code.LOGIN_FAILED, "links.own_cookie")),)
