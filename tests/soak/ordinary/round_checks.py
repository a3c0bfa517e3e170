# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The checks of what the controller reports, for all systems: no failed round, no hold, and no wrong cause."""

from collections.abc import Iterator

from tests.soak.ordinary.causes import find_wrong_cause, messages_in
from tests.soak.ordinary.history import History
from tests.soak.ordinary.journal import Entry

type Problem = tuple[str, str]
"""The name of a check, and how it failed."""
_REPORTED_WITHIN = 20.0
"""Seconds for which a message may still describe a blip that had ended before its round began."""


def check_report(entry: Entry, history: History) -> Iterator[Problem]:
    """Check a journal entry of the kind ``round`` or ``event``."""
    end = entry["time"]
    began = entry.get("began") or (history.rounds[-1]["began"] if history.rounds else end)
    for text in messages_in(entry):
        if cause := find_wrong_cause(text, history.blips.touches(began - _REPORTED_WITHIN, end)):
            yield f"wrong cause ({cause})", text
    if entry["kind"] != "round":
        return
    for hold in entry["result"]["memory"]["holds"]:
        yield "hold", hold["detail"]
    answering = [node for node, periods in history.healthy.items() if periods.covers(began, end)]
    if history.cached.touches(began, end):  # the controller can know only the members that it has seen
        before = [one["result"]["members"] for one in history.rounds[-2:-1]]
        answering = [node for node in answering if any(node in members for members in before)]
    if entry["problem"] and answering and history.running:
        yield "failed round", f"{entry['problem']} (although {answering[0]} was listed and up)"
