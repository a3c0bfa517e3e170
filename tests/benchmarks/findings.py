# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Benchmark results: the collection's measurements, the baselines, and the goals."""

import json
import math
import statistics
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from itertools import pairwise
from pathlib import Path

from tests.harness.paths import ROOT

RESULTS_DIRECTORY = ROOT / ".build" / "benchmarks"
ROWS = (
    "views",
    "views_play",
    "simulated",
    "mesh",
    "prune",
    "plays",
    "healthy",
    "startup",
    "discovery_play",
    "pods",
    "inventory",
    "inventory_poll",
    "vars_from",
    "dns",
    "plan",
    "fleet",
    "fleet_status",
    "fleet_loop",
    "pod_loop",
    "replicas",
    "dns_loop",
    "partition",
    "hook",
    "state",
    "node_lists",
    "etcd",
    "external",
    "rabbitmq",
    "rolling",
    "patroni",
    "redis_cluster",
)


@dataclass(frozen=True)
class Finding:
    """The result of one benchmark at one size.

    :param values: one value per run for each contestant. The first contestant is the collection, and the others are
        baselines (rivals). Values with the same index come from consecutive runs.
    :param goals: for a baseline, the highest acceptable ratio of our value to its value. The baseline may be
        unmeasured.
    :param at_most: the highest acceptable median of our own values.
    """

    work: str
    size: int
    values: Mapping[str, Sequence[float]]
    unit: str = "s"
    goals: Mapping[str, float] = field(default_factory=dict)
    at_most: float | None = None

    @property
    def ours(self) -> str:
        return next(iter(self.values))

    @property
    def rivals(self) -> list[str]:
        return list(self.values)[1:]

    def median(self, contestant: str) -> float:
        return statistics.median(self.values[contestant])

    def spread(self, contestant: str) -> tuple[float, float]:
        return min(self.values[contestant]), max(self.values[contestant])

    def ratio(self, rival: str) -> float:
        """Return the median ratio of our value to a baseline's, over pairs of consecutive runs."""
        pairs = zip(self.values[self.ours], self.values[rival], strict=True)
        return statistics.median(one / other for one, other in pairs)

    def reached(self, rival: str | None = None) -> bool | None:
        """Return whether the goal against a baseline (or the absolute goal) is reached, or None if there is no goal."""
        goal = self.at_most if rival is None else self.goals.get(rival)
        if goal is None:
            return None
        return (self.median(self.ours) if rival is None else self.ratio(rival)) <= goal


def by_work(findings: Iterable[Finding]) -> dict[str, list[Finding]]:
    """Group findings by operation, keeping the order in which they were measured."""
    found: dict[str, list[Finding]] = {}
    for finding in findings:
        found.setdefault(finding.work, []).append(finding)
    return found


def powers(findings: Sequence[Finding]) -> list[float]:
    """Return the growth exponent of our value from each size to the next. An exponent of 1 means linear growth."""
    points = [(math.log(found.size), math.log(found.median(found.ours))) for found in findings]
    return [(y - before) / (x - smaller) for (smaller, before), (x, y) in pairwise(points)]


def time_alternately(
    rivals: Mapping[str, Callable[[], object]],
    runs: int,
    warm_up: bool = True,
    clock: Callable[[], float] = time.perf_counter,
) -> dict[str, list[float]]:
    """Time each contestant ``runs`` times. They alternate, so that drift in the machine's speed affects all alike.

    :param warm_up: whether to start with a round that does not count.
    """
    seconds: dict[str, list[float]] = {name: [] for name in rivals}
    for run in range(0 if warm_up else 1, runs + 1):
        for name, work in rivals.items():
            start = clock()
            work()
            if run:
                seconds[name].append(clock() - start)
    return seconds


def write(path: Path, findings: Iterable[Finding]) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps([asdict(found) for found in findings], indent=1) + "\n")


def read(path: Path) -> list[Finding]:
    return [Finding(**found) for found in json.loads(path.read_text())]


def text(found: Finding) -> str:
    """Format a finding for the terminal, with one line per contestant."""
    lines = [f"{found.work}, {found.size:,}"]
    for contestant in found.values:
        least, most = found.spread(contestant)
        line = f"  {contestant:<44} {format_value(found.median(contestant), found.unit):>10}"
        line += f"   {format_value(least, found.unit)} to {format_value(most, found.unit)}"
        if contestant != found.ours:
            line += f"   ours is {format_ratio(found.ratio(contestant), found.unit)}"
            line += verdict(found.reached(contestant), found.goals.get(contestant), found.unit)
        elif found.at_most is not None:
            limit = format_value(found.at_most, found.unit)
            line += f"   {'reached' if found.reached() else 'NOT REACHED'}: at most {limit}"
        lines.append(line)
    lines += [f"  {contestant:<44} not compared" for contestant in found.goals if contestant not in found.values]
    return "\n".join(lines)


def growth(findings: Sequence[Finding]) -> str:
    """Format one line that shows how an operation's result grows with its size."""
    sizes = " to ".join(f"{found.size:,}" for found in findings)
    found = ", ".join(f"{power:.2f}" for power in powers(findings))
    return f"{findings[0].work}, {sizes}: ours grows with the size to the power of {found}"


def verdict(reached: bool | None, goal: float | None, unit: str) -> str:
    if goal is None:
        return ""
    return f" ({'reached' if reached else 'NOT REACHED'}: {format_ratio(goal, unit)})"


def format_ratio(ratio: float, unit: str) -> str:
    """Format a ratio: "1.25 ×", or "12.0 × faster" if it is 0.5 or less."""
    return f"{ratio:.2f} ×" if ratio > 0.5 or not ratio else f"{1 / ratio:.1f} × {improvement_word(unit)}"


def improvement_word(unit: str) -> str:
    return "faster" if unit == "s" else "smaller"


def format_value(value: float, unit: str) -> str:
    if unit != "s":
        return f"{value:,.0f} {unit}"
    return f"{value * 1000:.3g} ms" if value < 1 else f"{value:.3g} s"
