# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the row of each fault against ``expected.csv``, and prints the table of all rows at the end."""

from collections.abc import Iterator

import pytest

from tests.faults.scene import Row
from tests.harness.paths import ROOT
from tests.harness.time_limits import longer_time_limits  # noqa: F401

_EXPECTED = ROOT / "tests" / "faults" / "expected.csv"
_MESSAGE_WIDTH = 110


@pytest.fixture(scope="session")
def rows() -> list[Row]:
    """The rows of the fault table that the running test has added."""
    return []


@pytest.fixture(autouse=True)
def rows_are_expected(rows: list[Row], request: pytest.FixtureRequest) -> Iterator[None]:
    rows.clear()
    yield
    for row in rows:
        text = row.message if len(row.message) <= _MESSAGE_WIDTH else row.message[: _MESSAGE_WIDTH - 1] + "…"
        # A report's properties reach the summary from the processes of pytest-xdist.
        request.node.user_properties.append(("fault", (f"{row}; {text}", row.dropped)))
    expected = _EXPECTED.read_text().splitlines()
    assert [str(row) for row in rows if str(row) not in expected] == [], "tests/faults/expected.csv lacks these rows"


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    reports = (report for found in terminalreporter.stats.values() for report in found)
    teardowns = (report for report in reports if getattr(report, "when", None) == "teardown")
    found = sorted(value for report in teardowns for name, value in report.user_properties if name == "fault")
    if not found:
        return
    write = terminalreporter.write_line
    terminalreporter.section("healthy links under faults, recorded on the members")
    write("source, fault, links before, wrongly dropped, discovery, pruned; message of the last run")
    for line, _dropped in found:
        write(line)
    write(f"{len(found)} faults, {sum(dropped for _line, dropped in found)} healthy links wrongly dropped")
