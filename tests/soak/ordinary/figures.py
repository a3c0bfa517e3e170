# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The figures of an Erlang seed, their sums over a run, and the comparison of the set-ups."""

import json
import statistics
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

type Timing = tuple[float, str]
"""Seconds, and where they were measured."""
_FILE = "figures.json"
_SLOWEST = 3


class Figures(NamedTuple):
    """``timings``: by what was measured. ``longest_out``: the longest time for which two healthy nodes had no link.
    ``lost``: the lost states of each step that was begun."""

    counts: Mapping[str, int]
    timings: Mapping[str, Sequence[Timing]]
    longest_out: Timing
    lost: Mapping[str, int]

    def save(self, logs: Path) -> None:
        (logs / _FILE).write_text(json.dumps(self._asdict()))

    def __str__(self) -> str:
        lines = [", ".join(f"{count} {what}" for what, count in self.counts.items())]
        for what, timings in sorted(self.timings.items()):
            seconds = sorted(one[0] for one in timings)
            median, p95 = statistics.median(seconds), seconds[int(0.95 * len(seconds))]
            lines.append(f"{len(seconds)} {what}: median {median:.1f} s, p95 {p95:.1f} s, max {seconds[-1]:.1f} s")
            worst = {where: took for took, where in sorted(timings) if took}
            lines += [f"  {worst[one]:.1f} s in {one}" for one in sorted(worst, key=worst.__getitem__)[::-1][:_SLOWEST]]
        took, where = self.longest_out
        return "\n  ".join([*lines, f"longest time out: {took:.1f} s{f' in {where}' if took else ''}"])


def load_figures(logs: Path) -> Figures | None:
    """Return the figures that a seed has saved, if any."""
    return Figures(**json.loads((logs / _FILE).read_text())) if (logs / _FILE).exists() else None


def add_up(by_seed: Mapping[int, Figures]) -> Figures:
    counts: Counter[str] = Counter()
    timings: defaultdict[str, list[Timing]] = defaultdict(list)
    for seed, figures in by_seed.items():
        counts.update(figures.counts)
        for what, own in figures.timings.items():
            timings[what] += [(took, f"seed {seed}, {where}") for took, where in own]
    longest = max((one.longest_out[0], f"seed {seed}, {one.longest_out[1]}") for seed, one in by_seed.items())
    return Figures(counts, timings, longest, {})


def find_added_losses(poller: Figures, both: Figures) -> Iterator[str]:
    """Describe each step in which the controller beside the pollers lost more state than the pollers alone."""
    for step, alone in poller.lost.items():
        if both.lost.get(step, 0) > alone:
            yield f"both lost {both.lost[step]} states, and the poller alone {alone}, in {step}"
