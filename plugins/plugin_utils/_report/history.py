# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The recent changes and failures at the end of ``status``. A deploy takes one line, so that it hides nothing."""

import shlex
from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta

from ...module_utils._io.text import make_printable, truncate
from ...module_utils._model.names import abbreviate_names
from ...module_utils._model.results import PastEvent
from ...module_utils._model.roster import FAILED, LEFT, MEMBER_EVENTS
from ...module_utils._results.operations import event_display_name
from .lines import TableLine
from .markup import format_time
from .topology_result import TopologyResult, latest_results_by_name
from .words import describe_origin

_SHOWN_LINES = 8
_MAX_REASON_LENGTH = 200
_ROUTINE = (*MEMBER_EVENTS, "joined")
_LONGEST_GAP = timedelta(minutes=6)
"""The time between two events of one deploy. It covers a schedule that runs every five minutes."""


def history_lines(results: Sequence[TopologyResult]) -> Iterator[TableLine]:
    """Yield the last changes and failures of the inspected topologies, oldest first."""
    rows = [(result, events) for result in latest_results_by_name(results) for events in _fold(result.data["history"])]
    rows.sort(key=lambda row: row[1][0]["time"])
    if rows:
        yield TableLine("Recent changes and failures:")
    earlier = {result.topology: result for result, _events in rows[:-_SHOWN_LINES]}
    if len(earlier) > 1:
        yield TableLine(make_printable(f"  For earlier events of {abbreviate_names(earlier)}, add --limit TOPOLOGY"))
    elif earlier:
        (result,) = earlier.values()
        yield TableLine(make_printable(f"  For earlier events of {result.topology}, run: {_history_command(result)}"))
    for result, events in rows[-_SHOWN_LINES:]:
        text = _describe_series(events, result) if events[1:] else _describe_event(events[0], result)
        yield TableLine(make_printable(f"  {format_time(events[0]['time'])} {result.topology}: {text}"))


def _fold(history: Sequence[PastEvent]) -> Iterator[list[PastEvent]]:
    """Yield the events of each line."""
    groups: list[list[PastEvent]] = []
    for event in history:
        if groups and _continues(groups[-1][-1], event):
            groups[-1].append(event)
        else:
            groups.append([event])
    for group in groups:
        are_unrelated = len(group) == 2 and group[0]["node"] != group[1]["node"]
        yield from ([one] for one in group) if are_unrelated else [group]


def _continues(last: PastEvent, event: PastEvent) -> bool:
    try:
        gap = datetime.fromisoformat(event["time"]) - datetime.fromisoformat(last["time"])
    except TypeError, ValueError:  # masking may have changed a time
        return False
    return last["event"] in _ROUTINE and event["event"] in _ROUTINE and gap <= _LONGEST_GAP


def _describe_event(event: PastEvent, result: TopologyResult) -> str:
    word = event_display_name(event["event"], event["operation"]).replace("_", " ")
    what = f"{word} {result.display_name(event['node'])}" if event["node"] else word
    return f"{what} ({describe_origin(event)}): {truncate(event['reason'], _MAX_REASON_LENGTH)}"


def _describe_series(events: Sequence[PastEvent], result: TopologyResult) -> str:
    losses = [one for one in events if one["event"] in (LEFT, FAILED)]
    lost = {one["node"] for one in losses}
    outcomes: dict[str, list[str]] = {}
    for node, last in {one["node"]: one["event"] for one in events}.items():
        is_back = node in lost and last not in (LEFT, FAILED)
        outcomes.setdefault("left and came back" if is_back else last.removeprefix("member_"), []).append(node or "")
    what = "; ".join(f"{result.abbreviate_display_names(nodes)} {word}" for word, nodes in outcomes.items())
    causes = truncate("; ".join(dict.fromkeys(one["reason"] for one in losses)), _MAX_REASON_LENGTH)
    return f"{what} ({len(events)} events until {format_time(events[-1]['time'])}){causes and ': '}{causes}"


def _history_command(result: TopologyResult) -> str:
    if folder := result.memory["folder"]:
        return shlex.join(["cat", f"{folder}/changes.jsonl"])
    namespace, _slash, name = str(result.memory["location"]).partition("://")[2].rpartition("/")
    return shlex.join(["kubectl", "-n", namespace, "get", "configmap", name, "-o", r"jsonpath={.data.changes\.jsonl}"])
