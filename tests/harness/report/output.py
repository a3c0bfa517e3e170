# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the report that a playbook or the role has printed, whether it is about one topology or a fleet."""

import re
from typing import NamedTuple

_VERDICT = "whole|not whole|split|changing|empty|partitioned|no quorum|no node answers|discovery failed|run failed"
_HEADLINE = rf"([\w.-]+): ({_VERDICT})(?:: (?:(\d+) of (\d+) connected;? ?)?([^\n\"]*)|$|(?=\"))"
_ROW = rf"([\w.-]+)  +({_VERDICT})  +(?:(\d+)/(\d+)|-) *(.*)"


class Report(NamedTuple):
    """``nodes`` is such as ``2/3``, or empty. ``note`` has the nodes that need attention, and the changes."""

    topology: str
    verdict: str
    nodes: str = ""
    note: str = ""


def read_reports(output: str) -> list[Report]:
    """Return the reports in their order. A log's timestamps and a terminal's colours are ignored."""
    plain = re.sub(r"\x1b\[[\d;]*m|\r", "", output)
    found = []
    # The details below a fleet's table are indented, and may begin like a headline.
    for match in re.finditer(rf'(?:^|(?<=[\S] )|(?<="))(?:{_HEADLINE}|{_ROW})', plain, re.MULTILINE):
        topology, verdict, connected, expected, note = match.groups()[:5] if match[1] else match.groups()[5:]
        found.append(Report(topology, verdict, f"{connected}/{expected}" if expected else "", (note or "").strip()))
    return found


def read_report(output: str, topology: str) -> Report:
    """Return the last report about a topology."""
    found = [one for one in read_reports(output) if one.topology == topology]
    assert found, output
    return found[-1]
