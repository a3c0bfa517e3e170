# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make small faults in the safety logic, and report each one that no unit test notices."""

import argparse
import os
import sys
import time
from collections import Counter
from fnmatch import fnmatchcase
from pathlib import Path

import pytest

from .changes import find_changed_functions
from .listed import DIRECTORY, Entry, entries_that_cover, read_entries
from .mutant import Mutant, find_mutants
from .runner import HUNG, KILLED, SURVIVED, Runner
from .scope import ONLY_FUNCTIONS, SOURCES, tests_by_source

_PYTEST = "-qq --tb=no --assert=plain --capture=sys --timeout=0 --reruns=0 -p no:cacheprovider -p no:xdist"
"""With xdist, pytest-rerunfailures starts a thread, which makes each fork unsafe."""
_SELECTION = ("-k", "not _is_fast")
"""Tests of speed are slow, and on a busy machine they would kill a mutant by chance."""


class Progress:
    """Counts the outcomes, and prints each survivor as an entry for the list of equivalent mutants."""

    def __init__(self, total: int) -> None:
        self.counts: Counter[str] = Counter()
        self._total = total
        self._shown = time.monotonic()

    def add(self, mutant: Mutant, outcome: str) -> None:
        self.counts[outcome] += 1
        if outcome == SURVIVED:
            print(f"# Survived: {mutant.path}:{mutant.lines[-1]}\n{Entry(*mutant.key).format()}", flush=True)
        if time.monotonic() - self._shown > 15:
            self._shown = time.monotonic()
            print(f"# {self.counts.total()} of {self._total} mutants, {self.counts[SURVIVED]} survived", flush=True)


def main() -> int:
    scope = tests_by_source()
    parser = argparse.ArgumentParser(prog="scripts/mutants", description=__doc__)
    parser.add_argument("files", nargs="*", type=Path, help="source files or directories (default: all in the scope)")
    parser.add_argument("--functions", nargs="+", default=["*"], help="only these functions, such as 'Lease.*'")
    parser.add_argument("--since", metavar="COMMIT", help="only the functions that have changed since this commit")
    parser.add_argument("--tests", nargs="+", help="only these test files")
    parser.add_argument("--stale", action="store_true", help="only list the entries whose mutants no longer exist")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)), help="mutants to run at once")
    options = parser.parse_args()
    sources = {}
    for given in options.files or [SOURCES]:
        found = {path: tests for path, tests in scope.items() if path.resolve().is_relative_to(given.resolve())}
        if not found:
            parser.error(f"{given} is not in the scope (tests/mutants/scope.py)")
        sources.update(found)

    if options.since:
        changed = {path: find_changed_functions(path, options.since) for path in sources}
        sources = {path: tests for path, tests in sources.items() if changed[path]}

    started = time.monotonic()
    existing = [
        mutant
        for path in sources
        for mutant in find_mutants(path)
        if path not in ONLY_FUNCTIONS or mutant.key.function in ONLY_FUNCTIONS[path]
    ]
    listed = set(read_entries())
    unselected = scope.keys() - sources.keys()
    valid = {entry for mutant in existing for entry in entries_that_cover(mutant.key)}
    stale = {entry for entry in listed if SOURCES / entry.file not in unselected} - valid
    for entry in sorted(stale):
        print(f"# Listed in {DIRECTORY}, but no longer exists:\n{entry.format()}")
    if options.stale:
        return 1 if stale else 0
    chosen = [one for one in existing if any(fnmatchcase(one.key.function, name) for name in options.functions)]
    if options.since:
        chosen = [one for one in chosen if one.key.function in changed[one.path]]
    if not chosen:
        parser.error("the selected code has no mutants")
    mutants = [mutant for mutant in chosen if listed.isdisjoint(entries_that_cover(mutant.key))]
    progress = Progress(len(mutants))
    tests = options.tests or sorted({str(test) for tests in sources.values() for test in tests})
    status = pytest.main([*_PYTEST.split(), *_SELECTION, *tests], plugins=[Runner(mutants, options.jobs, progress.add)])
    counts = progress.counts
    if status or counts.total() < len(mutants):
        print(f"The run is incomplete: {counts.total()} of {len(mutants)} mutants were tested.")
        return 2
    print(
        f"# {len(chosen)} mutants in {time.monotonic() - started:.0f} s: {counts[KILLED] + counts[HUNG]} killed "
        f"({counts[HUNG]} by a timeout), {len(chosen) - len(mutants)} listed, "
        f"{counts[SURVIVED]} survived. Outdated entries: {len(stale)}."
    )
    return 1 if counts[SURVIVED] or stale else 0


if __name__ == "__main__":
    sys.exit(main())
