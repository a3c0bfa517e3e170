# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the shipped alerts that the metrics of a soak's rounds would fire, with ``promtool test rules``."""

import json
import re
import subprocess
from bisect import bisect_right
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from ansible_collections.selfheal.cluster.plugins.module_utils._model import errors

from tests.soak.ordinary.journal import Entry

RULES = Path(errors.__file__).resolve().parents[3] / "docs" / "examples" / "prometheus" / "selfheal.rules.yml"
"""The rules of the collection under test."""
_SCRAPE_INTERVAL = 15


def find_firing_alerts(
    rounds: Sequence[Entry], start: float, end: float, stretches: Mapping[float, float], test_file: Path
) -> list[str]:
    """Return the names of the alerts that fire at some time between ``start`` and ``end``.

    :param stretches: moments at which the cluster stands still, and for how many seconds of the alert clock.
    :param test_file: where to write the input of promtool.
    """
    ends = [one["time"] for one in rounds]
    scrapes = [
        _scrape(rounds[position - 1]["metrics"], number * _SCRAPE_INTERVAL - moment) if position else {}
        for number, moment in enumerate(_scrape_times(start, end, stretches))
        for position in [bisect_right(ends, moment)]
    ]
    names = sorted({name for scrape in scrapes for name in scrape})
    seconds = len(scrapes) * _SCRAPE_INTERVAL
    firing = f'count by (alertname) (count_over_time(ALERTS{{alertstate="firing"}}[{seconds}s]))'
    test = {
        "interval": f"{_SCRAPE_INTERVAL}s",
        "input_series": [{"series": name, "values": " ".join(_values_of(name, scrapes))} for name in names],
        "promql_expr_test": [{"expr": firing, "eval_time": f"{seconds - _SCRAPE_INTERVAL}s", "exp_samples": []}],
    }
    document = {"rule_files": [str(RULES)], "evaluation_interval": test["interval"], "tests": [test]}
    test_file.write_text(json.dumps(document, indent=1))
    done = subprocess.run(["promtool", "test", "rules", test_file], capture_output=True, text=True, check=False)
    output = done.stdout + done.stderr
    alerts = sorted(set(re.findall(r'alertname="(\w+)"', output)))
    assert RULES.exists(), f"{RULES} is missing"
    assert bool(alerts) == bool(done.returncode), f"promtool failed: {output}"
    return alerts


def _scrape_times(start: float, end: float, stretches: Mapping[float, float]) -> Iterator[float]:
    """Yield the real time that each scrape sees."""
    moment = start
    for still_at, seconds in [*sorted(stretches.items()), (end, _SCRAPE_INTERVAL)]:
        while moment < still_at:
            yield moment
            moment += _SCRAPE_INTERVAL
        yield from [still_at] * round(seconds / _SCRAPE_INTERVAL)


def _scrape(metrics: str, clock_offset: float) -> dict[str, str]:
    """Return the value of each series. A timestamp moves to the alert clock, so that it keeps its real age."""
    found = {}
    for series, value in (line.rsplit(" ", 1) for line in metrics.splitlines() if not line.startswith("#")):
        name, _brace, labels = series.partition("{")
        shifted = f"{float(value) + clock_offset:.0f}" if "timestamp" in name else value
        found[f'{name}{{instance="controller",job="selfheal",{labels or "}"}'] = shifted
    return found


def _values_of(series: str, scrapes: Sequence[Mapping[str, str]]) -> Iterator[str]:
    for before, scrape in zip([{}, *scrapes], scrapes, strict=False):
        yield scrape.get(series, "stale" if series in before else "_")
