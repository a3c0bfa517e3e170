# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the members that keep their links, but complete no new connection.

Such a member's acceptor hangs, or its cookie was changed at run time. A new node cannot link to it, and ``global`` then
disconnects the member from all others. A failed handshake of the driver does not show this, because the cause may be a
firewall. Nor does the driver's open connection rule it out. So a node makes the test.
"""

from collections.abc import Collection, Mapping, Sequence
from itertools import filterfalse

from ..._model.findings import Code
from ..._model.harm import BrokenPath
from ..beam.probe import QUICK_TIMEOUT, Pair, describe_attempt, probe_logins
from .members import ErlangMembers

_HANDSHAKE_FAILURES = (Code.UNRESPONSIVE, Code.LOGIN_FAILED, Code.CONNECTION_LOST)


async def find_members_that_reject_logins(members: ErlangMembers, pairs: Collection[Pair]) -> list[BrokenPath]:
    """Return the pairs with a member whose handshake fails twice. A test that cannot be made does not count."""
    testers = await _choose_testers(members, pairs)
    quick = min(members.timeout, QUICK_TIMEOUT)
    first = await probe_logins(members, [(nodes[0], name) for name, nodes in testers.items()], quick)
    again = [(testers[name][-1], name) for (_tester, name), attempt in first.items() if attempt.failure]
    second = await probe_logins(members, again, members.timeout)
    passing = {tester for (tester, _name), attempt in {**first, **second}.items() if not attempt.failure}
    findings = {
        name: describe_attempt(tester, name, attempt._replace(failure="links.no_login"))
        for (tester, name), attempt in second.items()
        if attempt.code in _HANDSHAKE_FAILURES
        # The test may be wrong about a node's TLS options, so it needs the driver's failure or a counterexample.
        or (attempt.code == Code.TLS_FAILED and (name not in members.views or tester in passing))
    }
    # A member that has just stopped or frozen holds up no join.
    running = await members.find_answering_peers(findings)
    return [BrokenPath(*pair, (findings[name],)) for pair in pairs for name in pair if name in running]


async def _choose_testers(members: ErlangMembers, pairs: Collection[Pair]) -> Mapping[str, Sequence[str]]:
    """Return the members to test, each with the nodes that are to be linked to it, or else with its peers."""
    views, pings = members.views, members.pings
    linked = frozenset().union(*(view.peers for view in views.values()))
    stopping = {name for name, view in views.items() if view.stopping}
    testers: dict[str, list[str]] = {}
    fenced = members.fencing.fenced if members.fencing else ()
    usable = set(filter(members.is_responding, views)).difference(fenced)
    doubtful = set(filterfalse(members.is_booting, linked - stopping - members.logged_in))
    for pair in pairs:
        for name, other in (pair, pair[::-1]):
            if name in doubtful:
                testers.setdefault(name, []).extend(usable & {other})
    unread = testers.keys() - views.keys() - pings.answering
    silent = unread - await members.find_answering_peers(unread - pings.silent)
    chosen = {
        name: nodes or sorted(peer for peer in usable if name in views[peer].peers)
        for name, nodes in testers.items()
        if name not in silent
    }
    return {name: nodes for name, nodes in chosen.items() if nodes}
