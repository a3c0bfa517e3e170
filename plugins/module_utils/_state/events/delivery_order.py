# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which of the waiting events the hook gets next and when, and which are dropped. Does no I/O.

The events go out in the order in which they happened. Once the hook has failed for one, the events that do not depend
on it may pass, because one hook often serves both a chat and a load balancer.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from ..._model.roster import MEMBER_EVENTS, RUN_FAILED, RUN_RECOVERED
from ..._model.trouble import BEGAN, ENDED, TROUBLE_EVENTS
from ..document.clock import iso_time
from ..document.records import HookAttempts

type Event = Mapping[str, Any]
type Attempts = Mapping[str, HookAttempts]

LONGEST_PAUSE = 60.0
_SLOW_FAILURE = 10.0
_MAX_ATTEMPTS, _MAX_AGE, _MAX_AGE_OF_END = 8, 3600.0, 7 * 86400.0
"""An event can expire once it has had this many attempts, and is this many seconds old."""
_CLUSTER_EVENTS = (*MEMBER_EVENTS, RUN_FAILED, RUN_RECOVERED, "verdict_changed")


def is_trouble(event: Event) -> bool:
    return event["event"] in TROUBLE_EVENTS


def find_deliverable(events: Sequence[Event], attempts: Attempts) -> list[Event]:
    """Return the events that wait for no other event, with the most urgent first.

    Trouble and the other events take turns after a failure, so that a hook that hangs for one kind delays neither.
    """
    tried = {one["id"]: one for one in events if one["id"] in attempts}
    if not tried:
        return list(events[:1])
    last = tried[next(key for key in reversed(list(attempts)) if key in tried)]

    def rank(event: Event) -> tuple[bool, int]:
        return is_trouble(event) == is_trouble(last), attempts.get(event["id"], HookAttempts()).times

    return sorted(_find_independent(events), key=rank)


def schedule_retries(events: Sequence[Event], attempts: Attempts, took: float, now: float) -> dict[str, HookAttempts]:
    """Return the attempts after the latest one has failed in so many seconds.

    A hook that hangs must leave most of the time to other hooks, and to the next scheduled runs. So the other failed
    events of that kind wait too.
    """
    kinds = {one["id"]: is_trouble(one) for one in events}
    retries = dict(attempts)
    for latest in list(attempts)[-1:]:
        pause = max(min(2.0 ** min(attempts[latest].times, 16), LONGEST_PAUSE), 3 * took)
        for key, one in attempts.items():
            if key == latest or (took >= _SLOW_FAILURE and kinds.get(key) == kinds.get(latest)):
                retries[key] = one._replace(due=now + pause)
    return retries


def end_pauses_of_trouble(events: Sequence[Event], attempts: Attempts, now: float) -> dict[str, HookAttempts]:
    """Return the attempts after the hook has taken trouble. It will probably take the other trouble now too."""
    troubles = {one["id"] for one in events if is_trouble(one)}
    return {key: one._replace(due=min(one.due, now)) if key in troubles else one for key, one in attempts.items()}


def find_expired(events: Sequence[Event], attempts: Attempts, now: float) -> Event | None:
    """Return an old event for which the hook keeps failing, if a newer event takes its place.

    Only its end takes the place of a trouble's beginning. The end itself just gets much more time.
    """
    for index, event in enumerate(events):
        if attempts.get(event["id"], HookAttempts()).times < _MAX_ATTEMPTS:
            continue
        is_replaced = any(later.get("trouble") == event.get("trouble") for later in events[index + 1 :])
        age = _MAX_AGE_OF_END if event["event"] == ENDED else _MAX_AGE
        if event["time"] <= iso_time(now - age) and (is_replaced or event["event"] == ENDED):
            return event
    return None


def find_excess(events: Sequence[Event], limit: int) -> Collection[str]:
    """Return the IDs of the oldest events beyond the limit. Trouble may keep half of the places."""
    if len(events) <= limit:
        return ()
    ended = {one.get("trouble") for one in events if one["event"] == ENDED}
    troubles = sorted(filter(is_trouble, events), key=lambda one: one["event"] == BEGAN and one["id"] not in ended)
    kept = {one["id"] for one in troubles[::-1][: limit // 2]}
    return set([one["id"] for one in events if one["id"] not in kept][: len(events) - limit])


def _find_independent(events: Sequence[Event]) -> Iterator[Event]:
    """Yield the events that depend on no earlier one.

    A trouble's end depends on its beginning. Any other event depends on the earlier changes of the cluster, and on the
    earlier steps for its own node.
    """
    troubles: set[str | None] = set()
    nodes: set[str | None] = set()
    follows_change = False
    for event in events:
        if is_trouble(event):
            if event.get("trouble") not in troubles:
                yield event
            troubles.add(event.get("trouble"))
            continue
        if not (follows_change or (event.get("node") and event["node"] in nodes)):
            yield event
        nodes.add(event.get("node"))
        follows_change = follows_change or event["event"] in _CLUSTER_EVENTS
