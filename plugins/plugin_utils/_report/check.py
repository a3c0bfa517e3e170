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
from .reading import TopologyResult, by_name
from .table import TableLine, nodes_of
from .words import BAD, GOOD, WARN, status_of, summary_of

OK, NOT_WHOLE, UNDETERMINED = 0, 2, 4
"""The exit codes. Ansible exits with 2 if a host failed and with 4 if a host is unreachable, which takes precedence."""
_LEVELS = {OK: GOOD, NOT_WHOLE: WARN, UNDETERMINED: BAD}
_MAX_LINE_LENGTH = 500


def exit_code_of(reading: TopologyResult, allow: Collection[str] = ()) -> int:
    """Return the exit code for one topology.

    :param allow: the verdicts to accept in addition to ``whole``.
    """
    if reading.host_unreachable or not reading.verdict:
        return UNDETERMINED
    if reading.verdict in allow:
        return OK
    if reading.verdict in STATE_UNKNOWN or (reading.failure and not reading.failed_on):
        return UNDETERMINED
    return OK if reading.verdict == Verdict.WHOLE else NOT_WHOLE


def line_of(reading: TopologyResult) -> str:
    """Return one line with the topology, its verdict, the affected nodes, and the causes if they fit."""
    start = f"{reading.topology}: {status_of(reading).label}: "
    line = printable(start + summary_of(reading))
    if len(line) > _MAX_LINE_LENGTH:
        return clipped(printable(start + summary_of(reading, with_causes=False)), _MAX_LINE_LENGTH)
    why = printable("; ".join(finding.text for finding in reasons(reading)))
    longer = f"{line} Cause: {why}."
    return longer if why and len(longer) <= _MAX_LINE_LENGTH else line


def check_lines(readings: Sequence[TopologyResult], allow: Collection[str] = ()) -> list[TableLine]:
    """Return one line per topology, sorted naturally by name."""
    return [TableLine(line_of(reading), _LEVELS[exit_code_of(reading, allow)]) for reading in by_name(readings)]


def check_json(readings: Sequence[TopologyResult], allow: Collection[str], time: str) -> str:
    """Return the check's outcome as JSON, with the overall exit ``code`` and the details of each topology."""
    ordered = by_name(readings)
    codes = [exit_code_of(reading, allow) for reading in ordered]
    content = {
        "time": time,
        "code": max(codes, default=OK),
        "topologies": {reading.topology: _topology_entry(reading, code) for reading, code in zip(ordered, codes)},
    }
    return f"{json.dumps(content, indent=2)}\n"


def _topology_entry(reading: TopologyResult, code: int) -> dict[str, Any]:
    nodes = nodes_of(reading)
    return {
        "code": code,
        "verdict": reading.verdict or None,
        "text": summary_of(reading),
        "failure": reading.failure or None,
        "desired": nodes[1] if nodes else None,
        "joined": nodes[0] if nodes else None,
        "islands": len(reading.islands) if reading.was_read else None,
        "unreachable": dict(reading.unreachable),
        "refused": len(reading.refused) if reading.was_read else None,
        "read": reading.time or None,
    }
