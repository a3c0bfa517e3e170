# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the causes that the controller prints with what an ordinary soak does.

The soak stops, freezes and unplugs nodes. It never changes a cookie, restricts a node's peers, or closes one port.
"""

import re
from collections.abc import Iterator

from tests.soak.ordinary.journal import Entry

_NEVER_TRUE = {
    "cookies": re.compile(r"\bcookies?\b", re.IGNORECASE),
    "net_kernel:allow": re.compile("net_kernel:allow"),
    "members that reject a node": re.compile(r"\b(members?|peers?|nodes?) (\w+ )?rejects? (it|each other|the node)\b"),
}
_TRUE_ALTERNATIVE = re.compile(r"\b(is down|nothing listens|stopped|stopping|not running|frozen|restart(ed|ing))\b")


def find_wrong_cause(text: str, were_packets_dropped: bool) -> str:
    """Return what a message wrongly blames, or ``""``.

    :param were_packets_dropped: whether the network has recently failed for a running host, as a firewall would.
    """
    blamed = [cause for cause, pattern in _NEVER_TRUE.items() if pattern.search(text)]
    if "firewall" in text and not were_packets_dropped and not _TRUE_ALTERNATIVE.search(text):
        blamed.append("a firewall")
    return " and ".join(blamed)


def messages_in(entry: Entry) -> Iterator[str]:
    """Yield each text for people in a journal entry of the kind ``round`` or ``event``."""
    if entry["kind"] == "event":
        yield entry["event"]["reason"]
        return
    result = entry["result"]
    yield entry["problem"] or ""
    yield from result.get("warnings", ())
    yield from result["unreachable_nodes"].values()
    for key, field in (("findings", "message"), ("events", "reason"), ("refusal_causes", "detail")):
        yield from (one[field] for one in result[key])
