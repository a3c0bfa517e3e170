# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the tests with one server version, and decides whether that version caused their failures.

A failed test is never retried with the same version. It is run with this machine's own version instead. If it passes
there, the version under test broke it. If it fails there too, the test or the collection is broken. If this machine has
no version that can run the test, the cause is undecided.
"""

import os
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path

from tests.harness.paths import ROOT
from tests.suites.outcomes import Outcomes, read

PASSED, BROKEN, TEST_BROKEN, UNDECIDED, NOT_TRIED = "passed", "broken", "test broken", "undecided", "not tried"
_MAX_NAMES_SHOWN = 3
_NOTHING_RAN = 5


@dataclass(frozen=True)
class Verdict:
    """The verdict on a version (such as PASSED or BROKEN), its reason, and the number of tests that passed."""

    word: str
    why: str = ""
    passed: int = 0


def run(tests: Iterable[str], path: str, environment: Mapping[str, str]) -> Outcomes:
    """Run tests with pytest and this PATH, and return their outcomes.

    :raises RuntimeError: pytest itself failed.
    """
    with tempfile.TemporaryDirectory(prefix="releases-") as directory:
        report = Path(directory) / "report.xml"
        command = [sys.executable, "-m", "pytest", "--quiet", "-p", "no:cacheprovider"]
        command += [f"--numprocesses={(os.cpu_count() or 1) + 1}", "--dist=loadfile", "-c", "pyproject.toml"]
        command += [f"--junit-xml={report}", "-o", "junit_family=xunit1", *sorted(tests)]
        variables = {**os.environ, "PATH": path, **environment}
        done = subprocess.run(command, cwd=ROOT, env=variables, stdin=subprocess.DEVNULL, check=False)
        if done.returncode not in (0, 1, _NOTHING_RAN):
            raise RuntimeError(f"pytest ended with {done.returncode}: {' '.join(command)}")
        return read(report.read_text())


def judge(tried: Outcomes, baseline: Callable[[Iterable[str]], Outcomes] | None) -> Verdict:
    """Return the verdict on a version.

    :param tried: the outcomes with the version under test.
    :param baseline: runs tests with this machine's own version, or None if it has none.
    """
    passed = len(tried.passed)
    if not tried.failed:
        return Verdict(PASSED, passed=passed) if passed else Verdict(NOT_TRIED, "no test ran")
    if baseline is None:
        return Verdict(UNDECIDED, f"no other version to compare with: {_format_names(tried.failed)}", passed)
    compared = baseline(map(_with_its_class, tried.failed))
    if passing := tried.failed & compared.passed:
        return Verdict(BROKEN, f"passes with the baseline version: {_format_names(passing)}", passed)
    if skipped := tried.failed - compared.failed:
        return Verdict(UNDECIDED, f"does not run with the baseline version: {_format_names(skipped)}", passed)
    return Verdict(TEST_BROKEN, f"also fails with the baseline version: {_format_names(tried.failed)}", passed)


def _with_its_class(test: str) -> str:
    """Return the node ID of a test's class if it has one, because the tests of a class may build on each other."""
    parts = test.partition("[")[0].split("::")
    return "::".join(parts[:2]) if len(parts) > 2 else test


def _format_names(tests: Iterable[str]) -> str:
    names = sorted(test.rpartition("/")[2] for test in tests)
    more = len(names) - _MAX_NAMES_SHOWN
    return ", ".join(names[:_MAX_NAMES_SHOWN]) + (f" and {more} more" if more > 0 else "")
