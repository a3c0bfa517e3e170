# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a driver may add to the reports on a member table. The reports show it without knowing the driver."""

from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from .results import MemberResult


class Column(NamedTuple):
    """A driver's column. It is hidden if all cells are empty, or if it is optional and does not fit.

    ``cell``: returns a member's value. Values that depend on other members come from ``TableDisplay.cells``.
    ``before``: the heading of the common column that follows it.
    """

    heading: str
    cell: Callable[[MemberResult], object] = lambda _member: None
    is_optional: bool = False
    before: str = "Index"


class BarSegment(NamedTuple):
    """A part of a bar, in percent. Segments of one ``group`` have one colour, and None marks an outage."""

    start: float
    width: float
    group: int | None
    label: str
    title: str


class Bar(NamedTuple):
    """A bar that shows how the members divide the data. ``text`` is its form in a terminal."""

    title: str
    text: str
    segments: Sequence[BarSegment]


class Sample(NamedTuple):
    """One value of a metric."""

    metric: str
    labels: tuple[tuple[str, str], ...]
    value: int


class TableDisplay(NamedTuple):
    """A driver's additions to the reports on one table. The mappings are keyed by member name.

    ``ranks``: the members are sorted by rank, and then by name.
    ``cells``: values by heading, which replace the default values.
    ``notices``: a note on each member that runs but is not fully in service.
    ``summary``: replaces the count of running voters, in a cluster without a leader.
    ``outage``: replaces the number of tolerated failures.
    """

    ranks: Mapping[str, int] = frozendict()
    cells: Mapping[str, Mapping[str, str]] = frozendict()
    notices: Mapping[str, str] = frozendict()
    summary: str = ""
    outage: str = ""
    data_bar: Bar | None = None
    samples: Sequence[Sample] = ()


def format_bytes(size: int | None) -> str:
    """Format bytes in decimal units, for a column."""
    if size is None:
        return ""
    unit, factor = next((pair for pair in (("GB", 10**9), ("MB", 10**6), ("kB", 10**3)) if size >= pair[1]), ("B", 1))
    return f"{size / factor:.{1 if factor > 1 and size < 10 * factor else 0}f} {unit}"
