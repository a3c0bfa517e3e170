# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs suites side by side within one limit of workers, and goes on after a failure."""

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass
from pathlib import Path
from xml.etree.ElementTree import ParseError

from tests.harness.paths import ROOT
from tests.suites.outcomes import Outcomes, read
from tests.suites.suite import Suite

PASSED, FAILED, STOPPED, NOT_RUN = "passed", "FAILED", "STOPPED", "NOT RUN"
_SECONDS_TO_STOP = 30


@dataclass(frozen=True)
class Result:
    """A row of the summary. ``passed`` and ``failed`` are empty for a suite that does not start pytest itself."""

    suite: str
    word: str = NOT_RUN
    seconds: int = 0
    passed: int = 0
    failed: Sequence[str] = ()


def stored_result(suite: Suite, directory: Path) -> Result | None:
    """Return the result of the suite's last run, if that ran to its end."""
    file = directory / f"{suite.name}.json"
    return Result(**json.loads(file.read_text())) if file.exists() else None


class _Run:
    """A suite's process, whose output goes to a log."""

    def __init__(self, suite: Suite, workers: int, directory: Path) -> None:
        self.suite, self.workers = suite, workers
        self.result: Result | None = None
        self._report, self._stored, log = (directory / f"{suite.name}.{kind}" for kind in ("xml", "json", "log"))
        self._report.unlink(missing_ok=True)
        variables = {"PYTHON": str(ROOT / ".venv/default/bin/python"), "WORKERS": str(workers)}
        command = suite.shell_command(workers, self._report)
        self._started = time.monotonic()
        with log.open("w") as output:
            print(f"\n==> {suite.name}", file=output, flush=True)
            self._process = subprocess.Popen(
                ["bash", "-c", f". scripts/environment && {command}"],
                cwd=ROOT,
                env={**os.environ, **variables},
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )
        # Linux shares the cores among sessions, and each Erlang node has its own. A niceness of -5 triples the share,
        # so that another suite's nodes do not starve this one. Only root may set it. A larger suite runs alone.
        with suppress(OSError):
            Path(f"/proc/{self._process.pid}/autogroup").write_text({2: "-3", 3: "-5"}.get(workers, "0"))
        self.log = log.open("rb")

    def signal(self, number: int) -> bool:
        """Send a signal to the suite's process group, and return True if a process was left to receive it."""
        with suppress(ProcessLookupError, PermissionError):
            os.killpg(self._process.pid, number)
            return True
        return False

    def poll(self, stopped_at: float) -> None:
        """Set the result if the process has ended, and kill the servers that it left behind."""
        if self.result or self._process.poll() is None:
            return
        if stopped_at and time.monotonic() < stopped_at + _SECONDS_TO_STOP and self.signal(0):
            return  # its workers are still stopping their servers
        self.signal(signal.SIGKILL)
        outcomes = Outcomes()
        with suppress(FileNotFoundError, ParseError):  # pytest was killed, or the disk is full
            outcomes = read(self._report.read_text(errors="replace"))
        # The exit code is also 0 if every test was skipped, or if a test ended pytest with os._exit(0).
        has_passed = not self._process.returncode and (self.suite.command or outcomes.passed)
        word = STOPPED if stopped_at else PASSED if has_passed else FAILED
        seconds = round(time.monotonic() - self._started)
        self.result = Result(self.suite.name, word, seconds, len(outcomes.passed), sorted(outcomes.failed))
        if not stopped_at:
            self._stored.write_text(json.dumps(asdict(self.result)))


def run(suites: Iterable[Suite], limit: int, must_stop: Callable[[], bool], directory: Path) -> list[Result]:
    """Run the suites, and print their output in the order in which they started.

    :param limit: the number of workers of all suites together.
    :param must_stop: once it returns True, running suites are interrupted and no other starts.
    :param directory: the place for each suite's log, JUnit report and result.
    """
    directory.mkdir(parents=True, exist_ok=True)
    waiting = list(suites)
    for suite in waiting:
        (directory / f"{suite.name}.json").unlink(missing_ok=True)
    unprinted: list[_Run] = []
    results, stopped_at = [], 0.0
    try:
        while unprinted or (waiting and not stopped_at):
            for one in unprinted:
                one.poll(stopped_at)
            running = [one for one in unprinted if not one.result]
            if not stopped_at and must_stop():
                stopped_at = time.monotonic()
                for one in running:
                    one.signal(signal.SIGINT)
            elif stopped_at and time.monotonic() > stopped_at + _SECONDS_TO_STOP:
                for one in running:
                    one.signal(signal.SIGKILL)
            free = limit - sum(one.workers for one in running)
            for suite in [] if stopped_at else list(waiting):
                # A suite that could use every worker starts with all but one, so that it need not wait for the lint.
                if free >= min(suite.workers, max(limit - 1, 1)):
                    waiting.remove(suite)
                    unprinted.append(_Run(suite, min(suite.workers, free), directory))
                    free -= unprinted[-1].workers
            results += _print_output(unprinted)
            time.sleep(0.2)
    finally:  # the output may have been closed, as by `make test | head`
        for one in unprinted:
            if not one.result:
                one.signal(signal.SIGINT)
    return results + [Result(suite.name) for suite in waiting]


def _print_output(runs: list[_Run]) -> list[Result]:
    """Print the new output of the first run. Remove the runs whose output is complete, and return their results."""
    results = []
    while runs:
        sys.stdout.buffer.write(runs[0].log.read())
        sys.stdout.flush()
        if not runs[0].result:
            break
        results.append(runs[0].result)
        runs.pop(0).log.close()
    return results


def summary(results: Sequence[Result]) -> str:
    """Return a table of the results, and a last line with their totals."""
    width = max(len(one.suite) for one in results) + 2
    lines = [f"{'SUITE':{width}}RESULT   SECONDS  PASSED  FAILED TESTS"]
    for one in results:
        first, *others = one.failed or [""]
        lines.append(f"{one.suite:{width}}{one.word:8}{one.seconds:8}{one.passed or '':8}  {first}".rstrip())
        lines += [" " * (width + 26) + test for test in others]
    good = sum(one.word == PASSED for one in results)
    passed, failed = sum(one.passed for one in results), sum(len(one.failed) for one in results)
    return "\n".join([*lines, f"{good} of {len(results)} suites passed. Tests: {passed:,} passed, {failed:,} failed."])
