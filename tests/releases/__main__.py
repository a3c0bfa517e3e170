# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests the collection with other versions of each server, and writes the results to the docs.

It runs one of the suites releases-NAME of tests/suites/table.py. It exits with 1 if a test fails or, with CI=true, if
a version could not be tested.
"""

import argparse
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator, Mapping, Sequence
from datetime import UTC, datetime
from functools import partial
from itertools import groupby
from typing import Protocol

from ansible_collections.selfheal.cluster.plugins.module_utils._io.version import COLLECTION_VERSION

from tests.harness.paths import ROOT
from tests.releases.conda import Conda
from tests.releases.not_tried import NotTried
from tests.releases.page import PAGE, Report, Row, format_verdict, load, page, save
from tests.releases.root_folder import RootFolder
from tests.releases.trial import NOT_TRIED, PASSED, Verdict, judge, run
from tests.suites.outcomes import Outcomes
from tests.suites.servers import SOFTWARE, Software, belongs
from tests.suites.suite import Suite
from tests.suites.table import RELEASES

FOLDERS = ROOT / ".build" / "releases"


def try_suite(suite: Suite, expired: bool) -> Report:
    """Install and test all servers of a suite. ``expired`` accepts an expired Debian package list."""
    date = f"{datetime.now(UTC).date().isoformat()} at {tested_commit()}"
    short_name = suite.name.removeprefix("releases-")
    if not suite.debian:
        return Report(short_name, date, COLLECTION_VERSION, "", False, tuple(try_all(suite, Conda())))
    folder = RootFolder(suite.debian, FOLDERS / suite.debian, expired=expired)
    started = time.monotonic()
    try:
        folder.prepare()
    except NotTried as problem:
        rows = [Row(name, series, Verdict(NOT_TRIED, str(problem))) for name, series in suite.servers.items()]
        return Report(short_name, date, COLLECTION_VERSION, "", False, tuple(rows))
    announce(f"{suite.name}: ready after {time.monotonic() - started:.0f} s")
    return Report(short_name, date, COLLECTION_VERSION, folder.date, expired, tuple(try_all(suite, folder)))


def tested_commit() -> str:
    """Return the abbreviated hash of HEAD, with a note if the plugins have uncommitted changes."""

    def git(*arguments: str) -> str:
        return subprocess.run(["git", *arguments], cwd=ROOT, check=True, capture_output=True, text=True).stdout.strip()

    modified = git("status", "--porcelain", "plugins")
    return git("rev-parse", "--short=8", "HEAD") + (" with local changes" if modified else "")


class Installer(Protocol):
    """A place to install server versions: a Debian root directory, or conda environments."""

    @property
    def path(self) -> str: ...

    def install(self, series: Mapping[str, str], /) -> dict[str, str | NotTried]: ...


def try_all(suite: Suite, installer: Installer) -> Iterator[Row]:
    """Install all servers first, so that their tests can run in parallel, and yield a row for each.

    If the installed version is not of the expected series, an extra row marks that series as not tested.
    """
    started = time.monotonic()
    found = installer.install(suite.servers)
    announce(f"{suite.name}: installed after {time.monotonic() - started:.0f} s")
    installed = [SOFTWARE[name] for name, version in found.items() if isinstance(version, str)]
    first = run_together(installed, installer.path)
    announce(f"{suite.name}: tests ended after {time.monotonic() - started:.0f} s")
    for name, series in suite.servers.items():
        version = found[name]
        if isinstance(version, NotTried):
            yield Row(name, series, Verdict(NOT_TRIED, str(version)))
            continue
        if not belongs(version, series):
            yield Row(name, series, Verdict(NOT_TRIED, f"the suite now has {version}"))
        yield Row(name, version, judge(first[name], baseline_runner(SOFTWARE[name])))


def run_together(tried: Sequence[Software], path: str) -> dict[str, Outcomes]:
    """Run the tests of all servers in parallel, and return the outcomes by server name."""
    found: dict[str, Outcomes] = {}
    for environment, group in groupby(sorted(tried, key=environment_key), environment_key):
        servers = list(group)
        outcomes = run({test for software in servers for test in software.tests}, path, dict(environment))
        found |= {software.name: outcomes.of(software.tests) for software in servers}
    return found


def environment_key(software: Software) -> list[tuple[str, str]]:
    return sorted(software.environment.items())


def baseline_runner(software: Software) -> partial[Outcomes] | None:
    """Return a function that runs tests with this machine's own version of a server, or None if it has none."""
    if not all(shutil.which(program) for program in software.programs):
        return None
    return partial(run, path=os.environ["PATH"], environment=software.environment)


def announce(text: str) -> None:
    print(f"\033[1m==>\033[0m {text}", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("name", choices=RELEASES)
    name = parser.parse_args().name
    report = try_suite(RELEASES[name], bool(os.environ.get("TEST_ACCEPT_EXPIRED")))
    reports = {**load(), name: report}
    save(reports)
    PAGE.write_text(page(reports))
    announce(f"{name}, run on {report.date}:")
    for row in report.rows:
        print(f"    {row.software} {row.version}: {format_verdict(row.verdict)}", flush=True)
    allowed = {PASSED} if os.environ.get("CI") == "true" else {PASSED, NOT_TRIED}
    return 0 if {row.verdict.word for row in report.rows} <= allowed else 1


if __name__ == "__main__":
    sys.exit(main())
