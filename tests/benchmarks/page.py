# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Puts what was measured into the docs: the table of the guide about performance.

python -m tests.benchmarks.page
"""

from __future__ import annotations

import csv
import io
from collections.abc import Sequence

from tests.benchmarks.findings import FOUND, Finding, better, by_work, read, shown, times
from tests.harness.paths import ROOT

GUIDE = ROOT / "docs" / "docsite" / "rst" / "performance.rst"
_BEGIN, _END = ".. Written by make bench: begin", ".. Written by make bench: end"
_COLUMNS = ("Work", "Size", "Ours", "Beside", "Takes", "Ours / it", "Goal")
_WIDTHS = (26, 7, 9, 24, 9, 12, 13)
_TOLD = {
    "Read the views of all members": "epmd + TCP connect",
    "Read the views through Ansible": "erl_call on each member as a host",
    "Read and plan simulated members": "TCP connect",
    "A mesh out of isolated nodes, default": "a hub's lists:foreach",
    "Prune one live member": None,
    "Find nothing to do": "ping",
    "Discover endpoint_slices": "raw GET + json.loads",
    "Discover pods through Ansible": "kubernetes.core.k8s_info",
    "Discover pods through Ansible: peak memory": "kubernetes.core.k8s_info",
    "Inventory": "the same hosts in static YAML",
    "Discover SRV records": "dig +tcp",
    "Plan: a healthy mesh": None,
    "Converge one topology": "ping",
    "Converge a fleet": "a play of one debug task",
    "Converge a large fleet": "a tenth of the topologies",
    "Converge a large fleet: peak memory": "a tenth of the topologies",
    "Read a fleet with prunes: processor time": "a tenth of the topologies",
    "Watch a fleet: a newcomer": None,
    "Watch a fleet: memory": None,
    "Watch a fleet: use of a core": None,
}
"""The work that is in the table, at its largest size, and what it is compared with there."""


def table(works: dict[str, list[Finding]], old: str) -> str:
    """Return the csv-table. Work that was not measured again keeps its row from the old table."""
    kept = {row[0]: row for row in csv.reader(map(str.strip, old.splitlines())) if row}
    written = io.StringIO()
    rows = csv.writer(written, lineterminator="\n")
    rows.writerows(_row(works[work], rival) if work in works else kept[work] for work, rival in _TOLD.items())
    options = (f"   :header: {', '.join(_COLUMNS)}", f"   :widths: {', '.join(map(str, _WIDTHS))}")
    return "\n".join([".. csv-table::", *options, "", *(f"   {line}" for line in written.getvalue().splitlines())])


def _row(findings: Sequence[Finding], rival: str | None) -> tuple[str, ...]:
    found = findings[-1]
    beside = (
        (rival, shown(found.median(rival), found.unit), times(found.ratio(rival), found.unit))
        if rival
        else ("", "", "")
    )
    return (
        found.work,
        f"{found.size:,}",
        shown(found.median(found.ours), found.unit),
        *beside,
        _goal(found, rival),
    )


def _goal(found: Finding, rival: str | None) -> str:
    reached = found.reached(rival)
    if reached is None:
        return ""
    limit = _limit(found.goals[rival], found.unit) if rival else f"≤ {shown(found.at_most or 0, found.unit)}"
    return limit if reached else f"{limit}, **not reached**"


def _limit(goal: float, unit: str) -> str:
    return f"≤ {goal:g} ×" if goal >= 1 else f"≥ {1 / goal:g} × {better(unit)}"


def main() -> None:
    findings = [finding for file in sorted(FOUND.glob("*.json")) for finding in read(file)]
    works = by_work(findings)
    written = GUIDE.read_text()
    before, _begin, rest = written.partition(_BEGIN)
    old, _end, after = rest.partition(_END)
    parts = (_BEGIN, table(works, old), _END)
    GUIDE.write_text(before + "\n\n".join(parts) + after)


if __name__ == "__main__":
    main()
