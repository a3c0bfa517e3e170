# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Puts what was measured into the docs: the table and the plot of the guide about performance.

python -m tests.benchmarks.page
"""

from __future__ import annotations

import csv
import io
from collections.abc import Sequence

import matplotlib as mpl
import matplotlib.pyplot as plt
from matplotlib.axes import Axes
from matplotlib.ticker import FuncFormatter, LogLocator

from tests.benchmarks.findings import FOUND, ROWS, Finding, better, by_work, read, shown, times
from tests.harness.paths import ROOT

GUIDE = ROOT / "docs" / "docsite" / "rst" / "performance.rst"
PLOT = ROOT / "docs" / "docsite" / "rst" / "images" / "performance.svg"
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
    "Find nothing to do, as a module": "ping",
    "Read one topology": "ping",
    "Discover endpoint_slices": "raw GET + json.loads",
    "Discover pods through Ansible": "kubernetes.core.k8s_info",
    "Discover pods through Ansible: peak memory": "kubernetes.core.k8s_info",
    "Inventory": "the same hosts in static YAML",
    "Inventory without discovery": "the same hosts in static YAML",
    "Inventory without discovery, enabled by name": "as many hosts without a variable",
    "Discover SRV records": "dig +tcp",
    "Plan: a healthy mesh": None,
    "Converge many topologies": "a run for each (3 measured)",
    "Converge a fleet": "a run with one",
    "Read a fleet with prunes: processor time": "a tenth of the topologies",
    "Watch a fleet: a newcomer": None,
    "Watch a fleet: memory": None,
    "Watch a fleet: use of a core": None,
}
"""The work that is in the table, at its largest size, and what it is compared with there. The plot has all."""
_ACROSS = 3
_PANEL = (3.4, 2.9)


def table(works: dict[str, list[Finding]]) -> str:
    """The work that matters, as a csv-table."""
    written = io.StringIO()
    rows = csv.writer(written, lineterminator="\n")
    rows.writerows(_row(works[work], rival) for work, rival in _TOLD.items())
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


def draw(works: dict[str, list[Finding]]) -> None:
    drawn = {work: findings for work, findings in works.items() if len(findings) > 1 and findings[0].unit == "s"}
    mpl.rcParams.update({"svg.hashsalt": "performance", "svg.fonttype": "none"})  # the same file for the same figures
    down = -(-len(drawn) // _ACROSS)
    figure, axes = plt.subplots(down, _ACROSS, figsize=(_PANEL[0] * _ACROSS, _PANEL[1] * down), squeeze=False)
    places = iter(axes.flat)
    for (work, findings), place in zip(drawn.items(), places):
        _panel(place, work, findings)
    for place in places:
        place.set_axis_off()
    figure.tight_layout()
    PLOT.parent.mkdir(exist_ok=True)
    figure.savefig(PLOT, metadata={"Date": None, "Creator": None})


def _panel(place: Axes, work: str, findings: Sequence[Finding]) -> None:
    for contestant in dict.fromkeys(name for found in findings for name in found.values):
        measured = [found for found in findings if contestant in found.values]
        medians = [found.median(contestant) for found in measured]
        spreads = [found.spread(contestant) for found in measured]
        below = [median - least for median, (least, _most) in zip(medians, spreads)]
        above = [most - median for median, (_least, most) in zip(medians, spreads)]
        width = 2.2 if contestant == findings[0].ours else 1
        place.errorbar(
            [found.size for found in measured],
            medians,
            yerr=(below, above),
            label=contestant,
            marker="o",
            markersize=3,
            linewidth=width,
        )
    sizes = [found.size for found in findings]
    place.set(title=work, xscale="log", yscale="log", ylabel="seconds")
    place.set_xticks(sizes, [f"{size:,}" for size in sizes])
    place.minorticks_off()
    place.yaxis.set_major_locator(LogLocator(subs=(1, 2, 5)))
    place.yaxis.set_major_formatter(FuncFormatter(lambda seconds, _position: f"{seconds:g}"))
    place.title.set_fontsize(9)
    place.tick_params(labelsize=7)
    place.legend(fontsize=6)


def main() -> None:
    findings = [finding for row in ROWS for finding in read(FOUND / f"{row}.json")]
    works = by_work(findings)
    draw(works)
    written = GUIDE.read_text()
    before, _begin, rest = written.partition(_BEGIN)
    _old, _end, after = rest.partition(_END)
    parts = (_BEGIN, table(works), _END)
    GUIDE.write_text(before + "\n\n".join(parts) + after)


if __name__ == "__main__":
    main()
