# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns what a run has seen and done into stored events."""

from collections.abc import Iterator, Mapping
from typing import Any

from .._model.findings import Code, Finding
from .._model.nodes import COMPLETE, FAILED, READY
from .._model.policy import Policy
from .._model.reasons import Verdict
from .._model.results import NodeIdentity, RunEvent
from .._model.roster import JOINED, LEFT, KnownMember, Roster, RosterChange, member_address
from .._model.trouble import CHANGE_LIMIT, QUORUM_LIMIT, START_LIMIT, USUAL_LIMIT, Checkup
from .._results.events import LASTING_EVENTS
from .._results.identities import identify_removed_member
from .._results.record import FLAPPING_REASONS, RunRecord
from .._results.roster import Sighting, compare_rosters, update_roster
from .._results.symptoms import Examination, find_terminating
from .._state.events.event_log import VERDICT, Event, News
from .._state.safeguards.maintenance import is_abandoned
from .._state.topology_state import TopologyState
lazy from .._model.machines import identify_members

_FAILURES = (Verdict.DISCOVERY_FAILED, Verdict.NO_NODE_ANSWERS)
"""The verdicts that describe one controller, and for which the hook gets ``run_failed``."""
_UNKNOWN: tuple[str, Event | None] = ("", None)
type _Planned = Mapping[str, tuple[str, str]]


class Announcer:
    def __init__(self, state: TopologyState, policy: Policy) -> None:
        self._state, self._log, self._policy = state, state.events, policy
        self._steps: set[tuple[str, str | None]] = set()
        self._conditions: dict[str, str] = {}
        self._departed: dict[str, KnownMember] = {}
        self._cut_off: frozenset[str] | None = None

    def start_run(self) -> None:
        self._steps, self._departed, self._cut_off = set(), {}, None
        if self._log.has_hook and (why := self._state.why_temporary):
            cause = f"the hook on_event misses the changes between jobs, and removals may be refused, because {why}"
            self._state.warn(Finding(cause, Code.STATE_NOT_SHARED))

    def note_outcome(self, record: RunRecord, failure: str) -> None:
        """Keep why the run has failed, or that it has not, with the time after which such a failure is trouble."""
        if failure and record.may_failure_clear and self._log.will_run_again:
            return
        limit = QUORUM_LIMIT if record.verdict == Verdict.NO_QUORUM else USUAL_LIMIT
        nodes: frozenset[str] = frozenset()
        if record.verdict == Verdict.NO_NODE_ANSWERS:
            seen = record.sightings[-1]
            nodes = seen.discovery.names - self._find_in_maintenance(seen) - find_terminating(seen)
            if not nodes:
                limit = CHANGE_LIMIT
            elif not (any(node.state == READY for node in seen.discovery.nodes) or self._log.troubles.crashes):
                limit = START_LIMIT
        self._log.note_outcome(failure, limit, nodes)

    def announce(self, record: RunRecord, is_final: bool) -> None:
        """Store the events so far, and add them to the record.

        :param is_final: whether the run is over, and was not interrupted.
        """
        has_read = bool(record.sightings) and not (record.discovery and record.discovery.status == FAILED)
        planned = self._explain_planned_stops(record.sightings[-1]) if has_read else {}
        if has_read and self._cut_off is None:
            self._cut_off = _find_cut_off(self._log.roster or {}, record)
        baseline, found = self._find_changes(record, is_final) if has_read else (None, [])
        self._departed.update({one.node: one.before for one in found if one.before and one.event == LEFT})
        changes = [(one, self._describe_change(one, record, planned)) for one in found]
        listed = record.discovery.names - planned.keys() if record.discovery else ()
        crashes = {one.node for one, event in changes if one.is_loss and one.node in listed and not event["by"]}
        has_result = has_read and is_final and bool(record.observation.peer_lists or record.verdict == Verdict.EMPTY)
        repaired = record.nodes_connected_by_run.intersection(self._cut_off or (), listed) if has_result else ()
        relinked = frozenset(repaired).difference(self._departed)
        checkup = self._examine(record, crashes) if has_result else Checkup()
        compared = self._state.store.state.maintained if has_result else frozenset()
        is_wanted = self._log.has_hook or self._state.store.state.backlog
        events = record.events.build_events() if is_wanted else []
        steps = list(self._find_new_steps(record, events, is_final))
        conditions = None
        if is_wanted and is_final:
            conditions = self._find_conditions(record, events, self._log.shorten(_find_main_cause(checkup, planned)))
        news = News(baseline, changes, steps, conditions, checkup, crashes, compared, relinked)
        record.stored_events += self._log.record(news)
        record.extras.waiting_events = self._log.waiting_count
        if self._state.store.is_unusable:
            self._conditions = {}

    def _find_in_maintenance(self, seen: Sighting) -> set[str]:
        """Return the names of the members on which planned work goes on."""
        records = self._state.maintenance.unexpired_records(seen.observation.member_table, seen.discovery.nodes)
        return {name for key, one in records.items() if not is_abandoned(one) for name in (key, one.name)}

    def _explain_planned_stops(self, seen: Sighting) -> _Planned:
        """Return the nodes that someone has stopped on purpose, each with a verb and its state."""
        return {
            **dict.fromkeys(find_terminating(seen), ("is", "terminating")),
            **dict.fromkeys(self._state.store.state.maintained, ("was", "in maintenance")),
            **dict.fromkeys(self._find_in_maintenance(seen), ("is", "in maintenance")),
        }

    def _examine(self, record: RunRecord, crashes: set[str]) -> Checkup:
        lag = max((one.ttl for one in self._state.store.state.longest.values()), default=0.0)
        in_maintenance = self._find_in_maintenance(record.sightings[-1])
        stored = self._log.troubles
        former = {*(self._log.roster or ()), *self._state.store.state.maintenance}
        examination = Examination(record, crashes.union(stored.crashes), former, in_maintenance, lag)
        return examination.build_checkup(stored.timers)

    def _find_changes(self, record: RunRecord, is_final: bool) -> tuple[Roster | None, list[RosterChange]]:
        """Return the first roster if none is stored, and the changes."""
        first, last = record.sightings[0], record.sightings[-1]
        before, baseline = self._log.roster, None
        if before is None or self._is_another_cluster(before, last):
            before = baseline = update_roster({}, first, True) or update_roster({}, last, True)
            if not (baseline or self._is_scaled_to_zero({}, last)):
                return None, []
        elif self._is_beside_larger_cluster(before, last):
            return None, []
        is_empty = is_final and self._is_scaled_to_zero(before, last)
        may_run = {one.name for one in self._state.processes.find_vanished(last.discovery, last.observation)}
        after = {} if is_empty else update_roster(before, last, is_final, may_run, not self._log.defers_to_schedule)
        return baseline, list(compare_rosters(before, after, last)) if after != before else []

    def _is_another_cluster(self, roster: Roster, seen: Sighting) -> bool:
        """Return True for the written list of another project, whose topology only has the same name."""
        if not roster or self._state.copies.may_lag or not self._log.is_roster_from_another_copy:
            return False
        return roster.keys().isdisjoint(seen.discovery.names | seen.observation.members)

    def _is_beside_larger_cluster(self, roster: Roster, seen: Sighting) -> bool:
        """Return True if the roster is that of a larger mesh, which only another copy of the project has listed."""
        if not roster.keys().isdisjoint(seen.observation.members):
            return False
        foreign = self._state.processes.find_foreign_nodes(seen.discovery)
        return len(roster.keys() & foreign.owners.keys() - foreign.shared) > len(seen.observation.members)

    def _is_scaled_to_zero(self, roster: Roster, seen: Sighting) -> bool:
        """Return True if the source may be empty and is, and the run has found each member of a mesh stopped."""
        is_empty = seen.discovery.status == COMPLETE and not (seen.discovery.nodes or seen.observation.peer_lists)
        stored = self._state.store.state
        # Only the state of a mesh whose former members are queried has list owners.
        are_stopped = bool(stored.list_owners) and roster.keys().isdisjoint(stored.known_nodes.processes)
        return is_empty and self._policy.allow_empty and (are_stopped or not roster)

    def _describe_change(self, change: RosterChange, record: RunRecord, planned: _Planned) -> Event:
        member = change.after or change.before or KnownMember()
        removed = {seen.member_key(name) for name, seen in record.changes.pruned_in.items()}
        is_removed = change.event == LEFT and not removed.isdisjoint((member.id, change.node))
        is_own = is_removed or (change.event == JOINED and change.node in record.nodes_connected_by_run)
        address = member_address(change.node, member)
        # The replacement of a member that has left may have its other names.
        identity = _identify(change.node, record) if change.after else {"names": [address], "hosts": [address]}
        reason = change.reason
        if is_removed:
            reason = "the member was removed"
        elif change.is_loss and change.node in planned:
            reason = f"the node was {planned[change.node][1]}"
        elif change.is_loss and self._state.pause.pause_message():
            reason += ". Healing was paused at the time"
        return self._log.build_event(change.event, change.node, reason, is_own, identity=identity)

    def _find_new_steps(self, record: RunRecord, events: list[RunEvent], is_final: bool) -> Iterator[Event]:
        for one in events:
            name, node = one["event"], one["node"]
            if name not in LASTING_EVENTS and (name, node) not in self._steps and (is_final or name != "added"):
                self._steps.add((name, node))
                yield self._copy_event(one, record, name != "joined" or node in record.nodes_connected_by_run)

    def _find_conditions(
        self, record: RunRecord, events: list[RunEvent], cause: str
    ) -> dict[str, tuple[str, Event | None]]:
        """Return the verdict and the refusals.

        Only those that are new to this loop have an event, or the events would alternate while two loops disagree.
        """
        earlier, found, codes = self._conditions, {}, record.events.refusal_codes
        if not record.observation.peer_lists or record.observation.yet_to_respond:  # the refusals may still apply
            found = dict.fromkeys(self._state.store.state.announced, _UNKNOWN)
        for one in events if record.observation.peer_lists else ():
            if one["event"] in LASTING_EVENTS and one["reason"] not in FLAPPING_REASONS:
                key = f"{one['event']} {one['node']}"
                code = "failed" if one["event"] == "connect_failed" else codes.get(one["node"], "")
                found[key] = code, None if earlier.get(key) == code else self._copy_event(one, record, True)
        verdict = record.verdict_unless_transient
        found[VERDICT] = earlier.get(VERDICT, ""), None
        if verdict and verdict not in _FAILURES and (verdict == Verdict.WHOLE or verdict != earlier.get(VERDICT)):
            details = {
                "before": record.verdict_before,
                "after": verdict,
                "cause": "" if verdict == Verdict.WHOLE else cause,
            }
            found[VERDICT] = verdict, self._log.build_event("verdict_changed", None, "", False, **details)
        self._conditions = {key: value for key, (value, _event) in found.items()}
        return found

    def _copy_event(self, event: RunEvent, record: RunRecord, is_own: bool) -> Event:
        node = event["node"] or ""
        details: dict[str, Any] = {"observer": event["observer"], "operation": event["operation"]}
        removed_from = record.changes.pruned_in.get(node) if event["event"] in ("left", "came_back") else None
        details["identity"] = identify_removed_member(node, removed_from) if removed_from else _identify(node, record)
        if (
            removed_from
            and not removed_from.member_table
            and (address := self._departed.get(node, KnownMember()).address)
        ):
            details["identity"]["hosts"].insert(0, address)  # the host in the node's name may not resolve here
        return self._log.build_event(event["event"], node, event["reason"], is_own, **details)


def _find_cut_off(roster: Roster, record: RunRecord) -> frozenset[str]:
    """Return the members that were outside the largest island when the run began."""
    return frozenset(name for island in (record.events.first_islands or ())[1:] for name in island if name in roster)


def _find_main_cause(checkup: Checkup, planned: _Planned) -> str:
    """Return the most urgent symptom, or else a planned stop or a delayed removal."""
    symptoms = sorted(
        (one.limit, one.describe()) for subject, one in checkup.symptoms.items() if subject not in planned
    )
    causes = [
        *(text for limit, text in symptoms if limit < CHANGE_LIMIT),
        *(" ".join((name, *words)) for name, words in sorted(planned.items(), key=lambda pair: pair[::-1])),
        *(text for _limit, text in symptoms),
        *(f"the change for {name} has to wait" for name in sorted(checkup.excused)),
    ]
    return causes[0] if causes else ""


def _identify(node: str, record: RunRecord) -> NodeIdentity:
    discovery, observation, _plan = record.sightings[-1]
    return identify_members([node], discovery.nodes, observation)[node].to_result()
