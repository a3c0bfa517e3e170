# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads which tests passed and failed from a JUnit report of pytest."""

from collections.abc import Iterable, Set
from dataclasses import dataclass
from xml.etree import ElementTree


@dataclass(frozen=True)
class Outcomes:
    """The pytest node IDs of the tests that passed and failed."""

    passed: frozenset[str] = frozenset()
    failed: frozenset[str] = frozenset()

    def of(self, tests: Iterable[str]) -> Outcomes:
        """Return the outcomes of only the given test files or tests."""
        wanted = set(tests)
        return Outcomes(_select(self.passed, wanted), _select(self.failed, wanted))


def _select(names: Iterable[str], wanted: Set[str]) -> frozenset[str]:
    return frozenset(name for name in names if wanted & {name.partition("::")[0], name.partition("[")[0]})


def read(report: str) -> Outcomes:
    """Parse a JUnit report from pytest. Skipped tests count as neither passed nor failed."""
    passed, failed = set(), set()
    for case in ElementTree.fromstring(report).iter("testcase"):
        if not (file := case.get("file")):  # an interrupted test, or an error of pytest itself
            continue
        module = file.removesuffix(".py").replace("/", ".")
        inside = case.attrib["classname"].removeprefix(module).strip(".")
        name = "::".join(filter(None, [file, *inside.split("."), case.attrib["name"]]))
        results = {result.tag for result in case} & {"failure", "error", "skipped"}
        if results & {"failure", "error"}:
            failed.add(name)
        elif not results:
            passed.add(name)
    return Outcomes(frozenset(passed - failed), frozenset(failed))
