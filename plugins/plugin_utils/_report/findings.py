# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is wrong with a topology: refusals, unreachable nodes and reasons, each worded once for all outputs."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from ...module_utils._io.text import printable
from ...module_utils._model.reasons import Reason
from ...module_utils._results.causes import causes
from ...module_utils._results.findings import PARTIAL_DISCOVERY
from .markup import readable
from .reading import ActionRow, TopologyReading
from .words import because


class Finding(NamedTuple):
    """``fact`` is the part of ``text`` that an output must contain in order to cover the finding."""

    text: str
    fact: str


def unreachable(reading: TopologyReading) -> Iterator[Finding]:
    for names, cause in causes(reading.unreachable):
        tried = "" if reading.failed_connects.isdisjoint(names) else " (a member also failed to connect)"
        yield Finding(f"no answer from {reading.few(names)}: {cause}{tried}", cause)


def refusals(reading: TopologyReading) -> Iterator[Finding]:
    """Yield each cause of a refusal with its nodes, except that a node to connect is unreachable."""
    changed = {(row.action, row.operation, row.node) for row in reading.done}
    groups: dict[tuple[ActionRow, bool], set[str]] = {}
    for row in reading.refused:
        if not (row.reason == Reason.NO_ANSWER and row.action == "connect" and row.node in reading.unreachable):
            is_again = (row.action, row.operation, row.node) in changed
            groups.setdefault((row._replace(node=""), is_again), set()).add(row.node)
    for (row, is_again), names in sorted(groups.items(), key=lambda group: group[0]):
        why = explanation(row, reading)
        if row.reason == Reason.AWAITING_START:
            yield Finding(f"waiting for {reading.few(names)} to start: {why}", why)
            continue
        since = min((reading.missing_since[name] for name in names if name in reading.missing_since), default="")
        missing = f" (missing since {readable(since)})" if since and row.action == "prune" else ""
        subject = f"further changes to {reading.few(names)} are held back"
        if not is_again:
            subject = f"refused to {row.verb.infinitive} {reading.few(names)}"
        yield Finding(f"{subject}: {why}{missing}", why)


def explanation(row: ActionRow, reading: TopologyReading) -> str:
    """Return the reason of an action with its own detail, or with the general one if that detail is shown elsewhere."""
    if not row.detail or row.detail == reading.paused or row.detail in reading.reasons:
        return because(row.reason)
    return f"{row.reason}: {row.detail}"


def reasons(reading: TopologyReading) -> Iterator[Finding]:
    """Yield why the discovery is partial or the cluster is in doubt, unless the failure of the run includes it."""
    for number, reason in enumerate(one for one in reading.reasons if one not in reading.failure):
        yield Finding(f"{PARTIAL_DISCOVERY}{reason}" if reading.status == "partial" and not number else reason, reason)


def left_out(reading: TopologyReading, shown: str) -> Iterator[str]:
    """Yield a warning for each finding that the text ``shown`` lacks, or has only in part."""
    words = " ".join(shown.split())

    def lacking(findings: Iterator[Finding]) -> list[str]:
        return [one.text for one in findings if " ".join(printable(one.fact).split()) not in words]

    for text in ("; ".join(lacking(reasons(reading))), *lacking(refusals(reading)), *lacking(unreachable(reading))):
        if text:
            yield printable(f"topology {reading.topology!r}: {text}")
