# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hands the waiting events to the hook in order, under a lease."""

from collections.abc import Callable, Collection, Mapping
from typing import Any, NamedTuple

from ..._model.roster import DROPPED, Roster, member_address
from ..document.records import Backlog, HookAttempts
from ..document.schema import State
from ..storage.store import StateStore
from .backlog import drop_events, has_holder_ended, name_event, new_event
from .run_log import RunLog
from .schedule_health import has_schedule
lazy from .delivery_order import (
    LONGEST_PAUSE,
    end_pauses_of_trouble,
    find_deliverable,
    find_expired,
    is_trouble,
    schedule_retries,
)

_LEASE_MARGIN = 30.0
"""Seconds that a lease lasts beyond the hook's time limit."""
_ANOTHER_HOOK = (
    "the waiting events are left to the schedule, because its hook on_event has other tasks or variables than this "
    "run's. To try your hook, run selfheal.cluster.test_event. To let the schedule use it, update the schedule"
)


class Delivery(NamedTuple):
    """The event for which to run the hook now, or else the seconds after which one may be due.

    ``warning``: with an event, which event was dropped before it. Without one, why the waiting events are not due.
    """

    event: Mapping[str, Any] | None = None
    wait: float | None = None
    warning: str = ""


class EventQueue:
    """One run's access to the backlog. Its methods raise ``StateError`` if the state cannot be written.

    :param timeout: the hook's time limit in seconds.
    :param hook_by_hand: in a run by hand, the digest of its hook. Another hook than the schedule's gets no events.
    """

    def __init__(self, store: StateStore, holder: str, timeout: float, hook_by_hand: str = "") -> None:
        self._hook_by_hand = hook_by_hand
        self._store, self._holder, self._lease = store, holder, timeout + _LEASE_MARGIN

    @property
    def waiting_ids(self) -> set[str]:
        backlog = self._store.state.backlog
        return {one["id"] for one in backlog.events} if backlog else set()

    def advance(
        self,
        delivered: str | None = None,
        takes_next: bool = True,
        ignores_pause: bool = False,
        failed: Collection[str] = (),
        only_trouble: bool = False,
    ) -> Delivery:
        """Remove the event that the hook has finished, and take the lease and the next event, in one write.

        :param delivered: the ID of the finished event.
        :param ignores_pause: whether to repeat a failed event before its next attempt is due.
        :param failed: the IDs of the events that this run must not repeat.
        :param only_trouble: whether to take only trouble, ahead of other work. If the hook ends the play for an event,
            the next run takes none, so that the work is done too.
        """
        now, delivery = self._store.clock().wall, Delivery()

        def change(state: State) -> None:
            nonlocal delivery
            delivery, backlog = Delivery(), state.backlog
            if not backlog:
                return
            if finished := next((one for one in backlog.events if one["id"] == delivered), None):
                rest = tuple(one for one in backlog.events if one is not finished)
                backlog = backlog._replace(events=rest, attempts=0, missed=backlog.missed * is_trouble(finished))
            if backlog.holder == self._holder:
                backlog = backlog._replace(holder="", until=0.0)
            state.backlog, state.hook_attempts = backlog, _find_attempts(backlog, state.hook_attempts)
            if finished and is_trouble(finished):
                state.hook_attempts = end_pauses_of_trouble(backlog.events, state.hook_attempts, now)
            if not (backlog.events and takes_next):
                return
            # The hook's own tasks may change its variables, so only the first event is checked.
            if not (delivered or failed) and self._is_another_hook(state):
                delivery = Delivery(warning=_ANOTHER_HOOK)
            elif (
                backlog.holder and not has_holder_ended(backlog.holder) and (wait := self._wait_for(backlog.until, now))
            ):
                delivery = Delivery(wait=wait)
            elif not (only_trouble and _fail_unfinished_trouble(state, backlog, now)):
                delivery = self._take_next(state, backlog, now, ignores_pause and not failed, failed, only_trouble)

        self._update(change)
        if delivery.event and delivery.warning:
            RunLog(self._store).append_events([new_event(DROPPED, None, delivery.warning, now)])
        return delivery

    def _update(self, change: Callable[[State], None]) -> None:
        self._store.update_or_fail(change)

    def _is_another_hook(self, state: State) -> bool:
        differs = self._hook_by_hand and state.schedule_hook not in ("", self._hook_by_hand)
        return bool(differs) and has_schedule(state, self._store.clock().seconds)

    def _wait_for(self, due: float, now: float) -> float:
        """Return the seconds until a stored time. A time far ahead is from before the clock was set back."""
        return due - now if 0 < due - now <= 4 * self._lease + LONGEST_PAUSE else 0.0

    def _take_next(
        self,
        state: State,
        backlog: Backlog,
        now: float,
        ignores_pause: bool,
        skipped: Collection[str],
        only_trouble: bool,
    ) -> Delivery:
        attempts, warning = state.hook_attempts, ""
        if expired := find_expired(backlog.events, attempts, now):
            times = attempts[expired["id"]].times
            warning = f"the hook on_event failed {times} times for {name_event(expired)}, so that was dropped"
            backlog = drop_events(backlog, [expired["id"]])

        def wait_for(event: Mapping[str, Any]) -> float:
            return 0.0 if ignores_pause else self._wait_for(attempts.get(event["id"], HookAttempts()).due, now)

        events = [one for one in backlog.events if is_trouble(one) or not only_trouble]
        deliverable = (one for one in find_deliverable(events, attempts) if one["id"] not in skipped)
        event = min(deliverable, key=wait_for, default=None)
        if not event:
            return Delivery()
        if wait := wait_for(event):
            text = f"the hook on_event has failed for {name_event(event)}, and is due again in {wait:.0f} s"
            return Delivery(wait=wait, warning=text)
        others = {key: one for key, one in _find_attempts(backlog, attempts).items() if key != event["id"]}
        state.hook_attempts = {**others, event["id"]: HookAttempts(attempts.get(event["id"], HookAttempts()).times + 1)}
        state.backlog = backlog._replace(attempts=0, holder=self._holder, until=now + self._lease)
        # A hook that keeps a list may skip trouble, so the count waits for another event.
        missed = 0 if is_trouble(event) else backlog.missed
        return Delivery(
            {**_describe_relapse(event, state), **_list_members(state.roster or {}), "missed": missed}, warning=warning
        )

    def with_current_members(self, event: Mapping[str, Any]) -> Mapping[str, Any]:
        """Return an event that was taken some time ago, with the members as they are now."""
        stored = self._store.read_latest_state()
        return {**event, **_list_members(stored.roster or {})} if stored else event

    def record_failure(self) -> None:
        """Give up the lease after the hook has failed, and set the time of that event's next attempt."""
        now = self._store.clock().wall

        def change(state: State) -> None:
            backlog = state.backlog
            if not (backlog and backlog.holder == self._holder):
                return
            state.backlog = backlog._replace(holder="", until=0.0)
            took = min(now - backlog.until + self._lease, self._lease)
            state.hook_attempts = schedule_retries(backlog.events, state.hook_attempts, took, now)

        self._update(change)


def _find_attempts(backlog: Backlog, attempts: Mapping[str, HookAttempts]) -> dict[str, HookAttempts]:
    waiting = {one["id"] for one in backlog.events}
    return {key: one for key, one in attempts.items() if key in waiting}


def _fail_unfinished_trouble(state: State, backlog: Backlog, now: float) -> bool:
    """Return True if an attempt to deliver trouble has ended its play, and count such attempts as failed."""
    troubles = {one["id"] for one in backlog.events if is_trouble(one)}
    unfinished = {
        key: one._replace(due=now) for key, one in state.hook_attempts.items() if key in troubles and not one.due
    }
    state.hook_attempts = {**state.hook_attempts, **unfinished}
    return bool(unfinished)


def _describe_relapse(event: Mapping[str, Any], state: State) -> dict[str, Any]:
    """Return the event as the hook gets it. A late end must not sound like the end of newer trouble."""
    own = {key: value for key, value in event.items() if key != "subjects"}
    standing = {subject for one in state.troubles.announced.values() for subject in one.subjects}
    if standing.intersection(event.get("subjects", ())):
        own["reason"] += ", but has begun again since"
    return own


def _list_members(roster: Roster) -> dict[str, Any]:
    addresses = {name: member_address(name, one) for name, one in sorted(roster.items()) if not one.has_failed}
    return {"members": list(addresses), "addresses": addresses}
