# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Times each symptom, and decides when trouble begins and ends. Does no I/O."""

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ..._io.text import truncate
from ..._model.names import abbreviate_names, natural_sorted
from ..._model.trouble import (
    BEGAN,
    CLUSTER,
    ENDED,
    HOOK,
    QUORUM,
    RESTARTS,
    USUAL_LIMIT,
    Checkup,
    OpenTrouble,
    Series,
    Symptom,
    Timer,
    Troubles,
    is_node,
)
from ..document.clock import format_utc
from .backlog import new_event

_REPEATED = 3
"""A node is in trouble with this many crashes more than most members. A deploy restarts all members equally often."""
_LONGEST_GAP = 600.0
"""Seconds without a crash that end a series. Kubernetes waits up to half as long before it restarts a container."""
_TOGETHER = 30.0
"""Seconds by which a symptom is announced early, so that it can share another's event."""
_MAX_CAUSES, _MAX_CAUSE_LENGTH = 3, 800


def advance_troubles(
    before: Troubles, checkup: Checkup, crashed: Collection[str], members: Collection[str], now: float
) -> tuple[Troubles, list[Mapping[str, Any]]]:
    """Return the troubles after a run, and the events of those that have begun or ended.

    :param crashed: the listed members that have just dropped out without notice.
    """
    crashes = _count(before.crashes, crashed, now)
    crashing = dict(_find_crash_loops(crashes, crashed, members))
    symptoms = {**checkup.symptoms, **{key: symptom for key, (_since, symptom) in crashing.items()}}

    # What keeps failing has to stay healthy for a while, or each good moment would cost two messages.
    relapses = _count(before.relapses, (), now)
    unsteady = {key for series in (crashes, relapses) for key, one in series.items() if one.times >= _REPEATED}
    for subject in relapses.keys() & symptoms.keys():
        if subject in unsteady and now - relapses[subject].last > USUAL_LIMIT:
            relapses[subject] = relapses[subject]._replace(last=now)
    unsteady.update(_name_restarts(node) for node, one in crashes.items() if one.times >= 2 * _REPEATED)
    recovered = checkup.healthy.union(key for key in before.timers if key.startswith(RESTARTS)) - unsteady
    harmless = checkup.healthy | checkup.excused
    timers = {key: one for key, one in before.timers.items() if key not in (recovered if one.event_id else harmless)}
    timers.update({key: Timer(since, now) for key, (since, _symptom) in crashing.items() if key not in timers})
    waiting = {}
    for subject, symptom in symptoms.items():
        since, due, event_id = timers.get(subject, Timer(now, now))
        if since < symptom.since:
            since = due = symptom.since
        if not event_id:  # a longer limit counts from the start, and a shorter one from now
            waiting[subject] = Timer(since, min(max(due, since + symptom.limit), now + symptom.limit))
    timers.update(waiting)

    lasting = {one.event_id for one in timers.values()}
    announced = {key: one for key, one in before.announced.items() if key in lasting}
    events = [_build_end(key, one, now) for key, one in before.announced.items() if key not in lasting]
    if subjects := _select_due(waiting, now):
        trouble = OpenTrouble(min(timers[one].since for one in subjects), subjects)
        began = _build_start(trouble, symptoms, now)
        announced[began["id"]] = trouble
        timers.update({one: timers[one]._replace(event_id=began["id"]) for one in subjects})
        events.append(began)
    return Troubles(timers, crashes, announced, _count(relapses, subjects, now)), events


def _count(before: Mapping[str, Series], subjects: Collection[str], now: float) -> dict[str, Series]:
    """Return the series that have not ended, with one more occurrence for each of these subjects."""
    after = {key: one for key, one in before.items() if abs(now - one.last) < _LONGEST_GAP}
    for subject in subjects:
        earlier = after.get(subject, Series(0, now, now))
        after[subject] = Series(earlier.times + 1, earlier.first, now)
    return after


def _find_crash_loops(
    crashes: Mapping[str, Series], crashed: Collection[str], members: Collection[str]
) -> Iterator[tuple[str, tuple[float, Symptom]]]:
    """Yield each subject that keeps crashing, with its first crash. If most members do, they share one subject."""
    for node in (one for one in crashed if crashes[one].times >= _REPEATED):
        basename = node[: node.find("@") + 1]  # each application has its own deploys
        size = sum(name.startswith(basename) for name in {*members, *crashed})
        counts = sorted((one.times for name, one in crashes.items() if name.startswith(basename)), reverse=True)
        of_most = min(max(counts[size // 2 :], default=0), _REPEATED)  # all members may be crashing
        times, first, last = crashes[node]
        if times < of_most + _REPEATED or last - first < USUAL_LIMIT:
            continue
        text = f"{node} has stopped or lost its links {times} times"
        if of_most < _REPEATED or size == 1:
            yield node, (first, Symptom(f"{text}. Look for the cause in the node's log", 0.0, "crashes"))
        else:
            text += ", and most other nodes have restarted too. Unless those were deploys, read the nodes' logs"
            yield _name_restarts(node), (first, Symptom(text, 0.0))


def _name_restarts(node: str) -> str:
    application, has_name, _host = node.partition("@")
    return f"{RESTARTS} of {application}" if has_name else RESTARTS


def _select_due(waiting: Mapping[str, Timer], now: float) -> tuple[str, ...]:
    """Return the subjects that are due, and those that probably have the same cause."""
    due = {subject for subject, one in waiting.items() if one.due <= now}
    if not due:
        return ()
    soon = now + (USUAL_LIMIT if QUORUM in due else _TOGETHER)
    subjects = [subject for subject, one in waiting.items() if one.due <= soon or subject == CLUSTER]
    return tuple(sorted(natural_sorted(subjects), key=lambda one: (one in (CLUSTER, HOOK), is_node(one))))


def _build_start(trouble: OpenTrouble, symptoms: Mapping[str, Symptom], now: float) -> Mapping[str, Any]:
    by_cause: dict[str, list[str]] = {}
    for subject in trouble.subjects:
        by_cause.setdefault(symptoms[subject].kind or symptoms[subject].text, []).append(subject)
    groups = list(by_cause.values())
    texts: list[str] = []
    for first, *others in groups[:_MAX_CAUSES]:
        text = symptoms[first].describe("" if texts else format_utc(trouble.since))
        text = truncate(" ".join(text.split()), _MAX_CAUSE_LENGTH).rstrip(".")
        texts.append(f"{text}. The same applies to {abbreviate_names(others)}" if others and is_node(first) else text)
    if rest := [subject for group in groups[_MAX_CAUSES:] for subject in group]:
        texts.append(f"run selfheal.cluster.status to see the trouble with {abbreviate_names(rest)}")
    event = new_event(BEGAN, None, ". Also, ".join(texts), now)
    return {**event, "trouble": event["id"], "nodes": list(filter(is_node, trouble.subjects))}


def _build_end(event_id: str, trouble: OpenTrouble, now: float) -> Mapping[str, Any]:
    nodes = list(filter(is_node, trouble.subjects))
    others = (one for one in trouble.subjects if not is_node(one))
    what = " and ".join(filter(None, (*others, abbreviate_names(nodes))))
    text = f"the trouble with {what} since {format_utc(trouble.since)} is over"
    return {
        **new_event(ENDED, None, text, now),
        "trouble": event_id,
        "nodes": nodes,
        "subjects": list(trouble.subjects),
    }
