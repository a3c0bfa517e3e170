# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The output for monitors: a line and an exit code for each topology, and the same as JSON."""

from __future__ import annotations

import json
from collections.abc import Collection, Sequence
from typing import Any

from ...module_utils._io.text import printable
from ...module_utils._model.reasons import STATE_UNKNOWN, Verdict
from .findings import reasons
from .markup import clipped
from .reading import TopologyReading, by_name
from .table import TableLine, nodes_of
from .words import BAD, GOOD, WARN, sentence_of, status_of

OK, NOT_WHOLE, UNTOLD = 0, 2, 4
"""The exit codes, which are Ansible's own: 2 for failed hosts, 4 for unreachable ones, and 4 wins."""
_LEVELS = {OK: GOOD, NOT_WHOLE: WARN, UNTOLD: BAD}
_LONGEST = 500


def code_of(reading: TopologyReading, allow: Collection[str] = ()) -> int:
    """The exit code of one topology.

    :param allow: the verdicts that count as whole.
    """
    if reading.host_unreachable or not reading.verdict:
        return UNTOLD
    if reading.verdict in allow:
        return OK
    if reading.verdict in STATE_UNKNOWN or (reading.failure and not reading.failed_on):
        return UNTOLD
    return OK if reading.verdict == Verdict.WHOLE else NOT_WHOLE


def line_of(reading: TopologyReading) -> str:
    """The topology, its verdict and the nodes at fault, with as many of the causes as fit."""
    start = f"{reading.topology}: {status_of(reading).label}: "
    line = printable(start + sentence_of(reading))
    if len(line) > _LONGEST:
        return clipped(printable(start + sentence_of(reading, with_causes=False)), _LONGEST)
    why = printable("; ".join(finding.text for finding in reasons(reading)))
    longer = f"{line} Cause: {why}."
    return longer if why and len(longer) <= _LONGEST else line


def check_lines(readings: Sequence[TopologyReading], allow: Collection[str] = ()) -> list[TableLine]:
    """A line a topology, in the natural order of their names."""
    return [TableLine(line_of(reading), _LEVELS[code_of(reading, allow)]) for reading in by_name(readings)]


def document(readings: Sequence[TopologyReading], allow: Collection[str], time: str) -> str:
    """The same as JSON: ``code`` of the whole run, and for each topology what its line is made of."""
    ordered = by_name(readings)
    codes = [code_of(reading, allow) for reading in ordered]
    content = {
        "time": time,
        "code": max(codes, default=OK),
        "topologies": {reading.topology: _of(reading, code) for reading, code in zip(ordered, codes)},
    }
    return f"{json.dumps(content, indent=2)}\n"


def _of(reading: TopologyReading, code: int) -> dict[str, Any]:
    nodes = nodes_of(reading)
    return {
        "code": code,
        "verdict": reading.verdict or None,
        "text": sentence_of(reading),
        "failure": reading.failure or None,
        "desired": nodes[1] if nodes else None,
        "joined": nodes[0] if nodes else None,
        "islands": len(reading.islands) if reading.was_read else None,
        "unreachable": dict(reading.unreachable),
        "refused": len(reading.refused) if reading.was_read else None,
        "read": reading.time or None,
    }
