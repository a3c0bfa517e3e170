# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The recent changes and failures at the end of ``status``. A deploy takes one line, so that it hides nothing."""

import shlex
from collections.abc import Callable, Iterator, Mapping, Sequence
from datetime import datetime, timedelta

from ...module_utils._io.text import make_printable, truncate
from ...module_utils._model.names import abbreviate_names
from ...module_utils._model.results import PastEvent
from ...module_utils._model.roster import FAILED, JOINED, LEFT, MEMBER_EVENTS, PAUSED, RECOVERED, RESUMED, RUN_RECOVERED
from ...module_utils._model.trouble import ENDED
from ...module_utils._results.operations import event_display_name
from .lines import TableLine
from .markup import format_time
from .topology_result import TopologyResult, latest_results_by_name
from .words import describe_origin

_SHOWN_LINES = 8
_RECENT, _RECENT_LINES = timedelta(hours=1), 2
_MAX_REASON_LENGTH = 200
_ROUTINE = (*MEMBER_EVENTS, "joined")
_SELF_EXPLANATORY = (JOINED, RECOVERED, RUN_RECOVERED, "joined")
_IN_PAST_TENSE = (LEFT, FAILED, ENDED, "verdict_changed")
"""The other events have the message of their time, whose facts and advice may no longer apply."""
_STEPS_IN_MESH = {
    "joined": "{node} was connected {origin}",
    "left": "{node} was pruned {origin}: the source did not list it",
}
_SMALLEST_DEPLOY = 3
_LONGEST_GAP = timedelta(minutes=6)
"""The time between two events of one deploy. It covers a schedule that runs every five minutes."""


def history_lines(results: Sequence[TopologyResult], only_recent: bool = False) -> Iterator[TableLine]:
    """Yield the last changes and failures of the inspected topologies, oldest first.

    :param only_recent: whether to show only the last few losses, failures and pauses of the last hour.
    """
    rows = [(result, events) for result in latest_results_by_name(results) for events in _fold(result.data["history"])]
    rows.sort(key=lambda row: row[1][0]["time"])
    if only_recent:
        shown = [(result, events) for result, events in rows if _is_recent_news(events, result)][-_RECENT_LINES:]
        yield from [TableLine("In the last hour (-v shows more):")] if shown else ()
    else:
        shown = rows[-_SHOWN_LINES:]
        yield from [TableLine("Recent changes and failures:")] if shown else ()
        yield from _point_to_earlier({result.topology: result for result, _events in rows[:-_SHOWN_LINES]})
    for result, events in shown:
        # A former member has no known host. Then all lines have node names, so that the reader can match them.
        nodes = {one["node"] for other, series in shown if other is result for one in series if one["node"]}
        name = result.display_name if nodes <= result.nodes.keys() else result.member_name
        text = _describe_series(events, result, name) if events[1:] else _describe_event(events[0], name)
        time = format_time(events[0]["time"], result.data["time"])
        yield TableLine(make_printable(f"  {time} {result.topology}: {text}"))


def _is_recent_news(events: Sequence[PastEvent], result: TopologyResult) -> bool:
    """Return True for events of the last hour, unless nodes have only joined."""
    is_routine = all(one["event"] in (JOINED, "joined") for one in events)
    return not is_routine and _is_within(_RECENT, events[-1]["time"], result.data["time"])


def _point_to_earlier(earlier: Mapping[str, TopologyResult]) -> Iterator[TableLine]:
    if len(earlier) > 1:
        yield TableLine(make_printable(f"  For earlier events of {abbreviate_names(earlier)}, add --limit TOPOLOGY"))
    elif earlier:
        (result,) = earlier.values()
        yield TableLine(make_printable(f"  For earlier events of {result.topology}, run: {_history_command(result)}"))


def _fold(history: Sequence[PastEvent]) -> Iterator[list[PastEvent]]:
    """Yield the events of each line."""
    groups: list[list[PastEvent]] = []
    for event in history:
        if groups and _continues(groups[-1][-1], event):
            groups[-1].append(event)
        else:
            groups.append([event])
    for series in (one for group in groups for one in _split_by_incident(group)):
        are_unrelated = len(series) == 2 and series[0]["node"] != series[1]["node"]
        yield from ([one] for one in series) if are_unrelated else [series]


def _split_by_incident(events: Sequence[PastEvent]) -> list[list[PastEvent]]:
    """Split events that are close in time. Losses share a line if they are a deploy, or have one cause and outcome."""
    absences: list[list[PastEvent]] = []
    current: dict[str | None, list[PastEvent]] = {}
    for event in events:
        if event["node"] not in current:
            absences.append(current.setdefault(event["node"], []))
        current[event["node"]].append(event)
        if not _is_loss(event):
            del current[event["node"]]
    lost = {one[0]["node"] for one in absences if _is_loss(one[0])}
    are_replaced = len(current) <= sum(not _is_loss(one[0]) for one in absences)
    if len(lost) >= _SMALLEST_DEPLOY and are_replaced:
        return [list(events)]
    incidents: dict[tuple[str, bool], list[PastEvent]] = {}
    for one in absences:
        incidents.setdefault((_reason(one[0]) if _is_loss(one[0]) else "", _is_loss(one[-1])), []).extend(one)
    return [sorted(one, key=lambda event: event["time"]) for one in incidents.values()]


def _is_loss(event: PastEvent) -> bool:
    return event["event"] in (LEFT, FAILED)


def _reason(event: PastEvent) -> str:
    """Return the stored reason. Release 2.0 added the end of a pause to it, which may no longer be true."""
    reason, was_paused, _until = event["reason"].partition(". Healing is paused: ")
    return f"{reason}. Healing was paused at the time" if was_paused else reason


def _continues(last: PastEvent, event: PastEvent) -> bool:
    are_routine = last["event"] in _ROUTINE and event["event"] in _ROUTINE
    return are_routine and _is_within(_LONGEST_GAP, last["time"], event["time"])


def _is_within(period: timedelta, earlier: str, later: str) -> bool:
    try:
        return datetime.fromisoformat(later) - datetime.fromisoformat(earlier) <= period
    except TypeError, ValueError:  # masking may have changed a time
        return False


def _describe_event(event: PastEvent, name: Callable[[str], str]) -> str:
    kind, reason = event["event"], truncate(_reason(event), _MAX_REASON_LENGTH)
    node, origin = name(event["node"] or ""), describe_origin(event)
    if kind in (PAUSED, RESUMED):
        return f"was {kind} {reason}"
    if kind in _STEPS_IN_MESH and not event["operation"]:
        return _STEPS_IN_MESH[kind].format(node=node, origin=origin)
    if kind in MEMBER_EVENTS:
        what = f"{node} {kind.removeprefix('member_')}{f' ({origin})' if event['by'] else ''}"
    else:
        word = event_display_name(kind, event["operation"]).replace("_", " ")
        what = " ".join(filter(None, (word, node, f"({origin})")))
    if kind in _SELF_EXPLANATORY:
        return what
    return f"{what}: {reason}" if kind in _IN_PAST_TENSE else f'{what}. The report then was: "{reason}"'


def _describe_series(events: Sequence[PastEvent], result: TopologyResult, name: Callable[[str], str]) -> str:
    losses = list(filter(_is_loss, events))
    lost = {one["node"] for one in losses}
    outcomes: dict[str, list[str]] = {}
    for node, last in {one["node"]: one["event"] for one in events}.items():
        is_back = node in lost and last not in (LEFT, FAILED)
        outcomes.setdefault("left and came back" if is_back else last.removeprefix("member_"), []).append(node or "")
    what = "; ".join(f"{abbreviate_names(map(name, nodes))} {word}" for word, nodes in outcomes.items())
    causes = truncate("; ".join(dict.fromkeys(map(_reason, losses))), _MAX_REASON_LENGTH)
    end = events[-1]["time"]
    period = (
        f" ({len(events)} events until {format_time(end, result.data['time'])})" if end != events[0]["time"] else ""
    )
    return f"{what}{period}{causes and ': '}{causes}"


def _history_command(result: TopologyResult) -> str:
    if folder := result.memory["folder"]:
        return shlex.join(["cat", f"{folder}/changes.jsonl"])
    namespace, _slash, name = str(result.memory["location"]).partition("://")[2].rpartition("/")
    return shlex.join(["kubectl", "-n", namespace, "get", "configmap", name, "-o", r"jsonpath={.data.changes\.jsonl}"])
