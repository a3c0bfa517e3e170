# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Try releases, say what became of it, and put it into the docs.

    python -m tests.releases [SUITE...]

Without a suite it is all but Debian's testing. It ends with 1 where a release or a test is broken, and, with
CI=true, where something was not tried.
"""

from __future__ import annotations

import argparse
import os
import shutil
import sys
import time
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime, timezone
from functools import partial
from itertools import groupby
from typing import Protocol

from tests.harness.paths import ROOT
from tests.releases.conda import Conda
from tests.releases.not_tried import NotTried
from tests.releases.page import PAGE, Report, Row, load, page, save, told
from tests.releases.root_folder import RootFolder
from tests.releases.suites import SOFTWARE, SUITES, Software, Suite, belongs
from tests.releases.trial import NOT_TRIED, PASSED, Outcomes, Verdict, Where, judge, run

FOLDERS = ROOT / ".build" / "releases"


def try_suite(suite: Suite, expired: bool) -> Report:
    """All that is in it, one after the other."""
    date = datetime.now(timezone.utc).date().isoformat()
    if suite.from_conda:
        return Report(suite.name, date, "", False, tuple(try_all(suite, Conda())))
    folder = RootFolder(suite.name, FOLDERS / suite.name, expired=expired)
    began = time.monotonic()
    try:
        folder.prepare()
    except NotTried as problem:
        rows = [Row(name, series, Verdict(NOT_TRIED, str(problem))) for name, series in suite.series.items()]
        return Report(suite.name, date, "", False, tuple(rows))
    say(f"{suite.title}: ready after {time.monotonic() - began:.0f} s")
    return Report(suite.name, date, folder.date, expired, tuple(try_all(suite, folder)))


class Place(Protocol):
    """Where a release is installed: a root folder, or environments of conda."""

    @property
    def python(self) -> str: ...

    @property
    def path(self) -> str: ...

    def install(self, series: Mapping[str, str], /) -> dict[str, str | NotTried]: ...


def try_all(suite: Suite, place: Place) -> Iterator[Row]:
    """All is installed first, so that the tests can run together.

    :returns: a row for each version that is found, and one for the series if that is another one.
    """
    began = time.monotonic()
    found = place.install(suite.series)
    say(f"{suite.title}: installed after {time.monotonic() - began:.0f} s")
    where = Where(place.python, place.path)
    first = run_together([SOFTWARE[name] for name, version in found.items() if isinstance(version, str)], where)
    say(f"{suite.title}: tests ended after {time.monotonic() - began:.0f} s")
    for name, series in suite.series.items():
        version = found[name]
        if isinstance(version, NotTried):
            yield Row(name, series, Verdict(NOT_TRIED, str(version)))
            continue
        if not belongs(version, series):
            yield Row(name, series, Verdict(NOT_TRIED, f"the suite has {version} by now"))
        yield Row(name, version, judge(first[name], here(SOFTWARE[name])))


def run_together(tried: Sequence[Software], where: Where) -> dict[str, Outcomes]:
    """By software. Tests of several files keep all cores busy, which those of one do not."""
    found: dict[str, Outcomes] = {}
    for environment, group in groupby(sorted(tried, key=told_to_tests), told_to_tests):
        those = list(group)
        outcomes = run({test for software in those for test in software.tests}, where, dict(environment))
        found |= {software.name: outcomes.of(software.tests) for software in those}
    return found


def told_to_tests(software: Software) -> list[tuple[str, str]]:
    return sorted(software.environment.items())


def here(software: Software) -> partial[Outcomes] | None:
    """What runs tests without the release, where this machine has the software."""
    if not all(shutil.which(program) for program in software.programs):
        return None
    return partial(run, where=Where(sys.executable, os.environ["PATH"]), environment=software.environment)


def say(text: str) -> None:
    print(f"\033[1m==>\033[0m {text}", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("suites", nargs="*", metavar="SUITE", help=", ".join(SUITES))
    parser.add_argument("--accept-expired", action="store_true", help="take lists of packages whose time is over")
    given = parser.parse_args()
    if unknown := set(given.suites) - set(SUITES):
        parser.error(f"no such suite: {', '.join(sorted(unknown))}; there are {', '.join(SUITES)}")
    words = set()
    for name in given.suites or [name for name in SUITES if name != "forky"]:
        report = try_suite(SUITES[name], given.accept_expired)
        # Another run may have tried another suite in the meantime.
        reports = {**load(), name: report}
        save(reports)
        PAGE.write_text(page(reports))
        say(f"{SUITES[name].title}, run on {report.date}:")
        for row in report.rows:
            print(f"    {row.software} {row.version}: {told(row.verdict)}", flush=True)
        words |= {row.verdict.word for row in report.rows}
    allowed = {PASSED} if os.environ.get("CI") == "true" else {PASSED, NOT_TRIED}
    return 0 if words <= allowed else 1


if __name__ == "__main__":
    sys.exit(main())
