# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores each event once, however many controllers see its cause.

One write changes the roster and adds the events to the hook's backlog, so a run that is killed loses no event.
"""

from collections import deque
from collections.abc import Callable, Collection, Generator, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import replace
from typing import Any, NamedTuple, cast

from ..._io.text import truncate
from ..._model.errors import ClusterError, RoundError
from ..._model.findings import Code, Finding
from ..._model.results import StoredEvent
from ..._model.roster import (
    DROPPED,
    FAILED,
    JOINED,
    LEFT,
    MEMBER_EVENTS,
    PERSON,
    RUN_FAILED,
    RUN_RECOVERED,
    Roster,
    RosterChange,
)
from ..._model.trouble import HOOK, RUNS, STATE, TROUBLE_EVENTS, USUAL_LIMIT, Checkup, Symptom, Troubles
from ..document.clock import iso_time
from ..document.records import Backlog
from ..document.schema import State
from ..storage.store import StateStore
from .backlog import MAX_EVENTS, find_failed_event, new_event, with_events
from .run_log import RunLog
from .schedule_health import has_schedule
from .troubles import advance_troubles
lazy from .delivery_order import is_trouble
lazy from .unsaved_trouble import UnsavedTrouble, reserve_trouble

backlog_listener: ContextVar[Callable[[UnsavedTrouble], None] | None] = ContextVar("backlog_listener", default=None)
"""Called in a loop's thread while events are waiting for the hook."""

VERDICT = "verdict"
_FAILURE = "failure of "
"""The keys of ``State.announced``, beside one for each refusal. A failure's key ends with who has failed."""
_NOT_IN_RESULT_YET = (*MEMBER_EVENTS, *TROUBLE_EVENTS, RUN_FAILED, RUN_RECOVERED, DROPPED)
_MAX_REASON_LENGTH = 600
_ABANDONED_AFTER = 8 * 86400.0
"""Seconds after which a backlog that no run delivers is deleted. A weekly schedule keeps its backlog."""
_HOOK_FAILS = "the hook on_event has failed repeatedly, so events are waiting. The output of converge has the error"
_UNSAVED = "Until that is fixed, removals are held back, and the hook on_event gets only trouble"
_RESET = "the state was damaged or deleted, so the hook on_event may have missed some events"

type Event = Mapping[str, Any]


class News(NamedTuple):
    """What a run has found since it last reported.

    ``baseline``: the members that get no event, if the roster starts now.
    ``changes``: the changes of the roster, each with its event.
    ``steps``: the events of the run's own steps.
    ``conditions``: the value of each lasting condition, with the event for its start. None if they are not known.
        A condition without an event is only kept from ending.
    ``checkup``: the symptoms at the end of a run. ``crashes``: the nodes whose loss in ``changes`` is a crash.
    ``compared``: the names in ``State.maintained`` whose restarts, if any, are among the changes.
    ``relinked``: the members that had lost their links, and that the run has connected again. Each counts as a crash.
    """

    baseline: Roster | None = None
    changes: Sequence[tuple[RosterChange, Event]] = ()
    steps: Sequence[Event] = ()
    conditions: Mapping[str, tuple[str, Event | None]] | None = None
    checkup: Checkup = Checkup()
    crashes: Collection[str] = ()
    compared: frozenset[str] = frozenset()
    relinked: frozenset[str] = frozenset()


class EventLog:
    """The stored events of one topology.

    ``roster``: the roster from before this run read the cluster, with the run's own changes. A change that another
    run has stored since then is newer than the observation, and must not be undone.
    ``has_hook``: whether this run's topology has the hook ``on_event``, or None if that is not known.
    ``hook_id``: a digest of that hook.
    ``is_temporary``: whether the state ends with this run's container.
    ``reports_trouble``: whether this run stores failures and symptoms. It stores recoveries in any case.
    ``will_run_again``: whether a task repeats the run while it lacks an answer, which is then no failure yet.
    ``mask_secrets``: is applied to each event before it is stored.

    :param owner: identifies this run's copy of the project.
    """

    def __init__(self, store: StateStore, log: RunLog, owner: str, warn: Callable[[Finding], None]) -> None:
        self.roster: Roster | None = None
        self.has_hook: bool | None = None
        self.hook_id = ""
        self.is_temporary = False
        self.reports_trouble, self.will_run_again = True, False
        self.mask_secrets: Callable[[Any], Any] = lambda value: value
        self._store, self._log, self._owner, self._warn = store, log, owner, warn
        self._unsaved: deque[Event] = deque(maxlen=MAX_EVENTS)
        self._is_failing = False
        self._outcome = Checkup()
        self._unsaved_troubles: Troubles | None = None
        self._reserved: Mapping[str, str] = {}
        self._reserved_count = 0

    @property
    def is_roster_from_another_copy(self) -> bool:
        return self._store.state.roster_owner != self._owner

    @property
    def waiting_count(self) -> int:
        backlog = self._store.state.backlog
        return self._reserved_count if self._store.is_unusable else len(backlog.events if backlog else ())

    @property
    def troubles(self) -> Troubles:
        self._read_reserve()
        return self._merge_troubles(self._store.state)

    @property
    def defers_to_schedule(self) -> bool:
        """Whether this is a run by hand beside a schedule. A person may have another network, cookie or list."""
        return self._log.by == PERSON and has_schedule(self._store.state, self._store.clock().seconds)

    def note_roster(self) -> None:
        """Keep the stored roster for the comparison. Call this before reading the cluster."""
        self.roster = self._store.state.roster

    def build_event(self, event: str, node: str | None, reason: str, is_own: bool, **details: Any) -> Event:
        """Return an event with an ID and a time. ``is_own`` says whether this run has caused it."""
        by = self._log.by if is_own else None
        built = new_event(event, self.mask_secrets(node), self.shorten(reason), self._store.clock().wall, by)
        return {**built, **self.mask_secrets(details)}

    def shorten(self, text: str) -> str:
        """Return a text for an event: one line of limited length, without secrets."""
        return truncate(" ".join(self.mask_secrets(text).split()), _MAX_REASON_LENGTH)

    def note_outcome(self, failure: str, limit: float = USUAL_LIMIT, nodes: Collection[str] = ()) -> None:
        """Keep why the run has failed, or that it has not, for the next call of :meth:`record`.

        A loop notes only the start of its failure, or the events would alternate while another controller succeeds.

        :param limit: the seconds after which such a failure is trouble.
        :param nodes: the nodes that have caused it. Its trouble lasts until they have all recovered.
        """
        is_announced = any(key.startswith(_FAILURE) for key in self._store.state.announced)
        if failure and not self._is_failing:
            self._unsaved.append(self.build_event(RUN_FAILED, None, failure, True))
        elif not failure and (self._is_failing or (is_announced and not self._store.is_unusable)):
            self._unsaved.append(self.build_event(RUN_RECOVERED, None, "runs are succeeding again", True))
        self._is_failing = bool(failure)
        symptom = Symptom(f"runs are failing: {failure}", 0.0 if self._may_be_only_run() else limit)
        self._outcome = (
            Checkup(dict.fromkeys((RUNS, *nodes), symptom)) if failure else Checkup(healthy=frozenset({RUNS}))
        )

    def _may_be_only_run(self) -> bool:
        """Return True if no later run may find this run's timers. A CI job looks like a first run by hand."""
        is_first = self._log.by == PERSON and not self._store.is_remote and self._store.state.roster is None
        return bool(self.has_hook) and (self.is_temporary or is_first)

    def record_failure(self, failure: str, is_at_start: bool = True) -> list[StoredEvent]:
        """Store a failure outside a round. A schedule that cannot start is trouble at once, as it may not try again."""
        self.note_outcome(failure, 0.0 if is_at_start and self._log.by != PERSON else USUAL_LIMIT)
        return self.record(News())

    @contextmanager
    def recording_failure(self, is_at_start: bool = True) -> Generator[None]:
        """Record a failure that keeps a round from starting, such as a missing cookie file."""
        try:
            yield
        except ClusterError as error:
            if not isinstance(error, RoundError):
                self.record_failure(str(error), is_at_start)
            raise

    def record(self, news: News) -> list[StoredEvent]:
        """Store what no other run has stored, and return the events that the run's result does not have yet.

        While the state is unusable, steps, failures and troubles wait in memory. The rest follows from a later run.
        """
        self._read_reserve()
        self._unsaved.extend(news.steps)
        news = news._replace(checkup=self._complete_checkup(news.checkup))
        events = [] if self._store.is_unusable else self._write(news)
        if self._store.is_unusable:
            checkup = self._add_outage(news.checkup)
            self._unsaved_troubles, events = self._advance_troubles(self._store.state, checkup, ())
            self._unsaved.extend(events)
            self._offer_unsaved_trouble(self._unsaved_troubles)
            return []
        self._prepare_reserve()
        self._unsaved_troubles, self._reserved = None, {}
        self._unsaved.clear()
        if news.changes or news.baseline is not None:
            members = {**(news.baseline or self.roster or {}), **{one.node: one.after for one, _event in news.changes}}
            self.roster = {name: one for name, one in members.items() if one}
        if self.waiting_count and (listener := backlog_listener.get()):
            listener(UnsavedTrouble())
        return self._report(events)

    def _read_reserve(self) -> None:
        """Take over the trouble that earlier runs could not store."""
        reserved = self._store.reserve.read() if self._store.reserve and not self._unsaved_troubles else None
        if reserved:
            self._unsaved_troubles, self._reserved = reserved.troubles, reserved.announced
            self._unsaved.extendleft(reversed(reserved.backlog.events if reserved.backlog else ()))

    def _prepare_reserve(self) -> None:
        if self._store.reserve and self._unsaved_troubles:
            self._store.reserve.clear()
        elif self._store.reserve and self.has_hook:
            self._store.reserve.allocate()

    def _add_outage(self, checkup: Checkup) -> Checkup:
        """Add the outage of the state, and leave out the hook, whose stored failures are no longer updated."""
        symptoms = {subject: one for subject, one in checkup.symptoms.items() if subject != HOOK}
        if self.reports_trouble:
            symptoms[STATE] = Symptom(self.mask_secrets(f"{self._store.problem}. {_UNSAVED}"))
        return checkup._replace(symptoms=symptoms, healthy=checkup.healthy - {STATE})

    def _offer_unsaved_trouble(self, troubles: Troubles) -> None:
        state = self._store.state
        stored = [one for one in (state.backlog.events if state.backlog else ()) if one["id"] not in self._reserved]
        events = tuple(filter(is_trouble, (*stored, *self._unsaved)))
        if not (listener := backlog_listener.get()):
            self._reserved_count = reserve_trouble(self._store, troubles, events) if self.has_hook else 0
        elif events:
            listener(UnsavedTrouble(events, state.roster or {}))

    def _complete_checkup(self, checkup: Checkup) -> Checkup:
        """Add the outcome of the run and of the hook, and mask the secrets."""
        outcome, self._outcome = self._outcome, Checkup()
        symptoms = {**checkup.symptoms, **outcome.symptoms} if self.reports_trouble else {}
        healthy = checkup.healthy | outcome.healthy | {STATE}
        failed = find_failed_event(self._store.state, self._store.clock().wall)
        if failed and failed["id"] not in self._reserved:
            symptoms[HOOK] = Symptom(_HOOK_FAILS)
        else:
            healthy |= {HOOK}
        masked = {subject: one._replace(text=self.mask_secrets(one.text)) for subject, one in symptoms.items()}
        return checkup._replace(symptoms=masked, healthy=healthy)

    def _write(self, news: News) -> list[Event]:
        before, events = self._store.state, cast(list[Event], [])
        is_reset = self.has_hook and not before.backlog and before.roster is None and self._log.has_had_roster

        def change(state: State) -> None:
            events[:] = [self.build_event(DROPPED, None, _RESET, False)] if is_reset else []
            if is_reset and not state.backlog:
                state.backlog = Backlog(self._owner, tuple(events), missed=1)
            events.extend(self._apply(state, news))

        draft = replace(before)
        change(draft)
        if draft != before:
            self._store.update(change)
        return events

    def _merge_troubles(self, state: State) -> Troubles:
        """Return the stored troubles, or those from an outage of the state with any that this run has never seen."""
        own, stored = self._unsaved_troubles, state.troubles
        if not own:
            return stored
        ended = {*self._reserved.values(), *(one.get("trouble") for one in self._unsaved)}
        unseen = {key: one for key, one in stored.announced.items() if key not in ended}
        timers = {subject: one for subject, one in stored.timers.items() if one.event_id in unseen}
        return own._replace(timers={**own.timers, **timers}, announced={**own.announced, **unseen})

    def _advance_troubles(
        self, state: State, checkup: Checkup, crashed: Collection[str]
    ) -> tuple[Troubles, list[Event]]:
        before, now = self._merge_troubles(state), self._store.clock()
        if self.defers_to_schedule:
            return before, []
        after, events = advance_troubles(before, checkup, crashed, state.roster or (), now.wall)
        return after, [{**one, **{key: self.mask_secrets(one[key]) for key in ("reason", "nodes")}} for one in events]

    def _report(self, events: Sequence[Event]) -> list[StoredEvent]:
        new = [one for one in events if one["event"] in _NOT_IN_RESULT_YET]
        for one in new:
            if one["event"] == DROPPED:
                self._warn(Finding(one["reason"], Code.EVENTS_DROPPED))
        # The log has the run's own changes as ``joined`` and ``left``.
        self._log.append_events(one for one in new if not (one["by"] and one["event"] in MEMBER_EVENTS))
        return [cast(StoredEvent, {key: one[key] for key in StoredEvent.__annotations__}) for one in new]

    def _apply(self, state: State, news: News) -> Iterator[Event]:
        """Update the state's fields without changing their old values in place, and yield the events."""
        yield from self._open_or_close_backlog(state)
        state.announced = dict(state.announced)
        changes = list(self._change_roster(state, news))
        joined = {one["node"] for one in changes if one["event"] == JOINED}
        # Each loop sees a node join, whichever of them has connected it.
        own = [one for one in self._unsaved if one["by"] or one["node"] in joined or one["event"] in TROUBLE_EVENTS]
        own = [one for one in own if _announce_outcome(state, one, self._owner)]
        conditions = _announce_conditions(state, news) if state.backlog else []
        crashed = {one["node"] for one in changes if one["event"] in (LEFT, FAILED) and one["node"] in news.crashes}
        state.troubles, troubles = self._advance_troubles(state, news.checkup, crashed | news.relinked)
        state.maintained -= news.compared
        events = sorted((*changes, *own, *conditions, *troubles), key=lambda one: str(one["time"]))
        yield from events
        if backlog := state.backlog:
            kept = tuple(one for one in backlog.events if one["id"] not in self._reserved)
            state.backlog = with_events(backlog._replace(events=kept), events)
            if count := state.backlog.missed - backlog.missed:
                text = f"{MAX_EVENTS} events are waiting for the hook on_event, so the oldest {count} had to be dropped"
                yield self.build_event(DROPPED, None, text, False)

    def _open_or_close_backlog(self, state: State) -> Iterator[Event]:
        backlog = state.backlog
        if self.has_hook:
            if not backlog:  # a new hook hears of the trouble that still lasts
                timers = {subject: one._replace(event_id="") for subject, one in state.troubles.timers.items()}
                state.troubles = state.troubles._replace(timers=timers, announced={})
            if not backlog or self._log.by != PERSON:
                state.backlog = (backlog or Backlog(""))._replace(owner=self._owner)
                state.schedule_hook = "" if self._log.by == PERSON else self.hook_id
            return
        if not backlog:
            return
        is_removed = self.has_hook is False and backlog.owner == self._owner
        oldest = iso_time(self._store.clock().wall - _ABANDONED_AFTER)
        if is_removed or (backlog.events and backlog.events[0]["time"] < oldest):
            state.backlog, state.hook_attempts = None, {}
            state.announced = {key: value for key, value in state.announced.items() if key.startswith(_FAILURE)}
            if backlog.events:
                text = (
                    f"the hook on_event is no longer used, so its waiting events ({len(backlog.events)}) were dropped"
                )
                yield self.build_event(DROPPED, None, text, False)

    def _change_roster(self, state: State, news: News) -> Iterator[Event]:
        stored = news.baseline if news.baseline is not None and state.roster == self.roster else state.roster
        if stored is None:
            return
        roster = dict(stored)
        for change, event in news.changes:
            if roster.get(change.node) != change.before:
                continue
            if change.after:
                roster[change.node] = change.after
            else:
                del roster[change.node]
            if change.event:
                yield event
        if roster != state.roster:
            state.roster, state.roster_owner = roster, self._owner


def _announce_outcome(state: State, event: Event, owner: str) -> bool:
    """Store the start or the end of a failure. Return False if the state has that already.

    Any run that succeeds ends the failure of a run by hand, but only a schedule ends its own.
    """
    by_hand, announced = _FAILURE + PERSON, state.announced
    key = by_hand if event["by"] == PERSON else _FAILURE + owner
    failures = {one for one in announced if one.startswith(_FAILURE)}
    if event["event"] == RUN_FAILED:
        announced.setdefault(key, event["time"])
        return key not in failures
    if event["event"] == RUN_RECOVERED:
        announced.pop(key, None)
        announced.pop(by_hand, None)
        return key in failures - {by_hand} or failures == {by_hand}
    return True


def _announce_conditions(state: State, news: News) -> list[Event]:
    """Store the lasting conditions, and return the events of those that have begun."""
    if news.conditions is None:
        return []
    before, events = state.announced, []
    state.announced = {key: one for key, one in before.items() if key in news.conditions or key.startswith(_FAILURE)}
    for key, (value, event) in news.conditions.items():
        if not event or before.get(key) == value:
            continue
        state.announced[key] = value
        if key != VERDICT:
            events.append(event)
        elif (old := before.get(key, event["before"])) not in (None, value):
            events.append({**event, "before": old, "reason": f"{value} (was {old})"})
    return events
