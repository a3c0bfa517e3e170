# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Puts members into maintenance or takes them out, waiting until that is safe. Both operations are idempotent.

The maintenance records are written before the members hand over their work, and deleted only after all have recovered.
An interrupted call therefore always leaves records, from which the next call continues.
"""

from __future__ import annotations

import asyncio
import logging
import math
from functools import partial
from typing import Any, Awaitable, Callable, Mapping, Optional, Sequence

from .._drivers.base import Driver
from .._drivers.common.atomic import run_uninterrupted
from .._drivers.registry import create_driver
from .._io.threads import to_thread
from .._model.errors import ClusterError, RoundAborted
from .._model.machines import identify_members
from .._model.names import abbreviate_names
from .._model.nodes import FAILED, Discovery
from .._model.options import Topology
from .._model.plan import CONNECT
from .._model.readiness import ServerProcess
from .._model.reasons import Reason
from .._model.results import ModuleResult
from .._results.events import Emit, add_timestamp, build_event
from .._rules.base import ReasonToRefuse
from .._rules.stopping import StopRules
from .._state.clock import format_utc, iso_time
from .._state.maintenance import is_process_on_this_host, key_by_current_name, pid_if_still_running
from .._state.schema import MaintenanceRecord
from .._state.topology_state import TopologyState
from .._strategies.registry import discover
from .debug_log import log_discovery, log_observation
from .machines import find_machines
from .maintenance_members import ClusterPoll, MaintenanceRequest, Selection, select_members
from .reconnect import Reconnector
from .runs import run_in_new_event_loop
from .signals import cancel_on_signal

_POLL_SECONDS = 0.5
_DISCOVERY_INTERVAL = 2.0
"""Seconds for which a discovery is reused. A member may come back at another address."""
_PROGRESS_INTERVALS = (1.0, 5.0, 30.0)
"""Seconds before the first progress line, before a line with a new cause, and before a repeated line."""
_GOOD_POLLS = 2
"""The consecutive polls in which a member must be back. One poll could catch it just before it stops."""
_FORCED_WAIT = 5.0
"""Seconds for which a forced end of maintenance waits for its own change to show."""

log = logging.getLogger(__name__)


def run_maintenance(topology: Topology, request: MaintenanceRequest, state: TopologyState, emit: Emit) -> ModuleResult:
    """Begin or end a maintenance, and return the result of the module ``maintenance``.

    :raises OptionError: ``node`` does not match exactly one member.
    :raises RoundError: the discovery failed, the wait timed out, or the run was interrupted.
    """
    driver = create_driver(topology)
    run = MaintenanceRun(
        topology, request, driver, state, lambda: to_thread(lambda: discover(topology.source, 0)), emit
    )

    async def run_and_close_driver() -> None:
        task = asyncio.ensure_future(run.run())
        try:
            with cancel_on_signal(task):
                await task
        finally:
            await driver.close()

    return run_in_new_event_loop(run_and_close_driver, run.build_module_result)


class MaintenanceRun:
    """One invocation of the module ``maintenance``, which begins or ends the maintenance of a member or a machine.

    :param poll_source: queries the source.
    :param emit: receives the progress of a wait.
    """

    def __init__(
        self,
        topology: Topology,
        request: MaintenanceRequest,
        driver: Driver,
        state: TopologyState,
        poll_source: Callable[[], Awaitable[Discovery]],
        emit: Emit,
    ) -> None:
        self._topology = topology
        self._request = request
        self._driver = driver
        self._state = state
        self._poll_source = poll_source
        self._emit = emit
        self._reconnector = Reconnector(topology.policy, driver, state)
        self._discovery: Optional[Discovery] = None
        self._discovered_at = -math.inf
        self._last: Optional[ClusterPoll] = None
        self._selection = Selection((), (), frozenset())
        self._tracked: Sequence[MaintenanceRecord] = ()
        self._names: dict[str, str] = {}  # the current name of each selected member, by its name when it was selected
        self._members: Sequence[str] = ()  # the selected members that this call begins or ends the maintenance of
        self._is_new = False  # whether this call began the maintenance
        self._handed_over: set[str] = set()
        self._processes: dict[str, ServerProcess] = {}
        self._start = self._waited = 0.0
        self._progress = (0.0, "")
        self._obstacles: Sequence[ReasonToRefuse] = ()
        self._operations: list[str] = []
        self._warnings = list(topology.warnings)

    async def run(self) -> None:
        self._start = _event_loop_time()
        if self._state.why_temporary:
            self._warnings.append(f"other runs do not see this maintenance: {self._state.why_temporary}")
        elif not self._state.location:
            self._warnings.append(
                "there is no state directory, so other runs do not see this maintenance. Name the topology, or set "
                "the option memory to a directory"
            )
        try:
            await (self._begin_maintenance() if self._request.is_present else self._end_maintenance())
            processes = await asyncio.gather(*(self._driver.read_process(name) for name in self._current_names))
            self._processes = dict(zip(self._current_names, processes))
        finally:
            self._state.lock.release()
            self._waited = _event_loop_time() - self._start

    def build_module_result(self) -> ModuleResult:
        names, records = self._current_names, self._read_records(self._last) if self._last else {}
        record = records.get(names[0]) if names else None
        began_as = {name: one.name for name, one in zip(self._names.values(), self._tracked)}
        values: dict[str, Any] = {
            "changed": bool(self._operations),
            "node": names[0] if names else None,
            "members": [
                {"name": name, "previous_name": began_as[name], **self._processes.get(name, ServerProcess())._asdict()}
                for name in names
            ],
            "operations": self._operations,
            "waited": round(self._waited, 1),
            "until": iso_time(record.until) if record else None,
            "reasons": [{"reason": one.reason.value, "detail": one.detail} for one in self._obstacles],
        }
        warnings = dict.fromkeys((*self._warnings, *self._state.problems))
        return ModuleResult(values, [f"topology {self._topology.name!r}: {text}" for text in warnings])

    @property
    def _current_names(self) -> list[str]:
        return [self._names[name] for name in self._members]

    @property
    def _subject(self) -> str:
        return " and ".join(self._current_names)

    async def _begin_maintenance(self) -> None:
        """Wait until the members can stop safely, record the maintenance, hand over their work, and check again."""
        request = self._request
        is_recorded = False
        while True:
            poll = await self._read_cluster()
            warnings = [] if is_recorded else self._choose_members_to_stop(poll)
            await self._fail_if_play_would_wait_for_itself(poll)
            obstacles = self._reasons_not_to_stop(poll)
            if not (obstacles or is_recorded or request.check_mode):
                poll, obstacles = await self._acquire_lock(poll)
            if not (obstacles or is_recorded):
                self._store_maintenance_records(poll)
                self._warnings += warnings
                is_recorded = True
            self._state.lock.release()
            active = [name for name in self._current_names if name in poll.readiness.active]
            if not obstacles:  # before a hand-over, which can remove the cause of a warning
                self._warnings += poll.rules.may_stop(*self._current_names).warnings
            if active and not obstacles:
                is_first = not self._handed_over.issuperset(active)
                problems = {name: await self._hand_over(name) for name in active}
                if is_first and not (any(problems.values()) or request.check_mode):
                    continue
                if not request.check_mode:
                    name = next(filter(problems.get, active), active[0])
                    why = problems[name] or "the cluster has not confirmed the hand-over yet"
                    detail = f"{name} has not handed over its work: {why}"
                    obstacles = self._apply_force_option([ReasonToRefuse(Reason.CHANGING, detail)])
            self._obstacles = obstacles
            if not obstacles:
                return
            if not await self._wait_for_next_poll(f"{self._subject} may not stop yet"):
                raise self._timeout_error(f"{self._subject} may not stop", await self._roll_back(poll))

    async def _end_maintenance(self) -> None:
        """Undo each hand-over as soon as the member responds, wait until all are back, and delete the records."""
        request = self._request
        good_polls = 0
        poll = await self._read_cluster()
        # Without records, only the drain shows that a neighbour was in maintenance.
        drained = poll.readiness.drained.difference(poll.records)
        if not any(name in poll.records for name in self._current_names):
            self._members = (*self._members, *(name for name in self._selection.neighbours if name in drained))
        while True:
            obstacles = self._refuse_if_other_play_maintains_members(poll)
            away = self._current_names
            if request.force or not obstacles:
                causes = {name: await self._return_to_service(name, poll) for name in away}
                away = [name for name in away if causes[name]] or away
                details = [
                    f"{name}: {causes[name]}" if len(away) > 1 else causes[name] for name in away if causes[name]
                ]
                obstacles += [ReasonToRefuse(Reason.CHANGING, detail) for detail in details]
            self._obstacles = obstacles
            subject = f"{' and '.join(away)} {'are' if len(away) > 1 else 'is'} not back"
            good_polls = 0 if obstacles else good_polls + 1
            if good_polls >= (1 if request.check_mode else _GOOD_POLLS):
                break
            if not obstacles:
                await asyncio.sleep(_POLL_SECONDS)
            elif request.force and not (self._operations and _event_loop_time() - self._start < _FORCED_WAIT):
                self._warnings.append(
                    f"force: the maintenance ends although {subject}: {_format_refusal_details(obstacles)}"
                )
                self._obstacles = ()
                break
            elif not await self._wait_for_next_poll(f"{subject} yet"):
                consequence = (
                    "The member stays in maintenance. Repair it and run again. To end its maintenance without a "
                    "repair, run selfheal.cluster.maintenance with state: absent and the option force"
                )
                raise self._timeout_error(subject, consequence if self._own_records(poll.records) else "")
            poll = await self._read_cluster()
        if self._own_records(poll.records):
            if not request.check_mode:
                replaced = {poll.records[one].id: one for one in self._current_names if self._is_replaced(one, poll)}
                self._state.successors.record_members(poll.observation.member_table, poll.discovery.nodes, replaced)
                self._state.maintenance.replace_records(self._own_records(poll.records))
            self._operations.append("clear")

    async def _read_cluster(self) -> ClusterPoll:
        self._state.lock.note_last_acquired_time()
        # The records are read first: one that is deleted during the observation must still count.
        self._state.maintenance.reload_records()
        discovery = await self._get_recent_discovery()
        policy = self._topology.policy.with_resolved_scope(discovery)
        self._driver.start_run()  # so that a member that has timed out is queried again
        if self._driver.needs_second_read and self._request.is_present and not self._last:
            await self._driver.observe(discovery.nodes, policy.is_member_in_scope)
        observation = await self._driver.observe(discovery.nodes, policy.is_member_in_scope)
        log_observation(observation)
        table, records = observation.member_table, self._state.maintenance
        readiness = await self._driver.read_readiness(observation)
        pending = self._state.table.pending_change(
            lambda member: self._driver.rules.is_timed_out_change_over(member, observation)
        )
        described = records.describe_members(table, discovery.nodes)
        rules = StopRules(discovery.names, observation, readiness, policy, described, pending)
        poll = ClusterPoll(discovery, observation, readiness, rules, records.unexpired_records(table, discovery.nodes))
        if self._last:
            names = {one.name: name for name, one in key_by_current_name(self._tracked, table, discovery.nodes).items()}
            self._names = {
                first: names.get(one.name, name) for (first, name), one in zip(self._names.items(), self._tracked)
            }
        else:
            await self._select_members(poll)
        self._last = poll
        return poll

    async def _select_members(self, poll: ClusterPoll) -> None:
        identities = identify_members(poll.rules.members, poll.discovery.nodes, poll.observation)
        placement, table = await find_machines(identities, self._request.machines), poll.observation.member_table
        self._selection = select_members(self._request, poll, placement)
        unresolved = placement.unresolved.intersection(table.running_member_names if table else ())
        if unresolved and self._request.is_present:
            self._warnings.append(
                f"the host names of {abbreviate_names(unresolved)} do not resolve, so members that share a machine "
                "under different names are not counted. Give each node the attribute host with the name of its machine"
            )
        self._members = self._selection.required
        self._names = {name: name for name in (*self._members, *self._selection.neighbours)}
        self._tracked = [poll.records.get(name) or poll.describe_member(name) for name in self._names]

    def _read_records(self, poll: ClusterPoll) -> Mapping[str, MaintenanceRecord]:
        return self._state.maintenance.unexpired_records(poll.observation.member_table, poll.discovery.nodes)

    def _own_records(self, records: Mapping[str, MaintenanceRecord]) -> list[MaintenanceRecord]:
        return [records[name] for name in self._current_names if name in records]

    async def _get_recent_discovery(self) -> Discovery:
        """Return a recent discovery result. If the source fails, reuse the last successful result, if any."""
        cause = "the source lists no nodes"
        if _event_loop_time() - self._discovered_at >= _DISCOVERY_INTERVAL:
            found = await self._poll_source()
            log_discovery(found)
            self._discovered_at = _event_loop_time()
            if found.nodes and found.status != FAILED:
                self._discovery = found
            elif found.reasons:
                cause = f"discovery failed: {'; '.join(found.reasons)}"
        if not self._discovery:
            raise RoundAborted(f"{cause}. Nothing was changed")
        return self._discovery

    def _choose_members_to_stop(self, poll: ClusterPoll) -> list[str]:
        """Add the running members of the same machine, which a reboot stops too. Return a warning if they cannot."""
        rules, names, self._members = poll.rules, self._names, self._selection.required
        neighbours = [
            one
            for one in self._selection.neighbours
            if names[one] not in poll.records and not rules.is_down(names[one])
        ]
        if not neighbours:
            return []
        everyone = [*self._current_names, *(names[one] for one in neighbours)]
        batch = () if self._driver.rules.keeps_table else self._other_members_of_play(poll)
        why = rules.why_members_can_never_stop_together({*everyone, *batch})
        if not why and all(map(rules.is_down, self._current_names)):  # nothing may hold up the repair of a member
            why = _format_refusal_details(rules.may_stop(*everyone).obstacles)
        if why:
            return [
                f"{abbreviate_names(everyone)} run on one machine, and cannot all stop: {why}. Only {self._subject} is "
                "in maintenance, so do not reboot the machine"
            ]
        self._members = (*self._members, *neighbours)
        return []

    def _other_members_of_play(self, poll: ClusterPoll) -> set[str]:
        """Return the other members that a play whose hosts move in step has in maintenance, or is about to."""
        request = self._request
        if request.batch is None:
            return set()
        held = {name for name, record in poll.records.items() if request.holder and record.holder == request.holder}
        return held.difference(self._current_names) | self._selection.batch.difference(self._selection.required)

    async def _fail_if_play_would_wait_for_itself(self, poll: ClusterPoll) -> None:
        """Fail at once if the play's hosts move in step, and would wait for a maintenance that only they can end."""
        request, names = self._request, frozenset(self._current_names)
        others = self._other_members_of_play(poll)
        if not others:
            return
        why = "this cluster allows one maintenance at a time"
        if not self._driver.rules.keeps_table:
            why = poll.rules.why_members_can_never_stop_together(names | others)
            if request.force or not why or poll.rules.why_members_can_never_stop_together(names):
                return
        detail = f"this play also takes {abbreviate_names(others)} into maintenance, but {why}"
        self._obstacles = [ReasonToRefuse(Reason.MAINTENANCE, detail)]
        raise RoundAborted(
            f"{self._subject} may not stop: {detail}. The play would wait for itself. Set serial: 1 on the play, and "
            f"end each maintenance before the next begins. {await self._roll_back(poll)}"
        )

    def _reasons_not_to_stop(self, poll: ClusterPoll) -> list[ReasonToRefuse]:
        return self._refuse_if_other_play_maintains_members(poll) + self._apply_force_option(
            list(poll.rules.may_stop(*self._current_names).obstacles)
        )

    def _apply_force_option(self, obstacles: list[ReasonToRefuse]) -> list[ReasonToRefuse]:
        """Return the obstacles that still block stopping the member, after applying the option ``force``.

        With ``force``, every obstacle becomes a warning, except a conflicting maintenance.
        """
        if not self._request.force:
            return obstacles
        waived = [one for one in obstacles if one.reason != Reason.MAINTENANCE]
        self._warnings += [
            f"force: allowing the member to stop although that is not safe: {one.detail}" for one in waived
        ]
        return [one for one in obstacles if one not in waived]

    def _refuse_if_other_play_maintains_members(self, poll: ClusterPoll) -> list[ReasonToRefuse]:
        """Return an obstacle if another play that may still be running has one of the members in maintenance.

        If two plays shared the maintenance, the faster one could end it and stop the next member while the slower one
        is stopping this member. Two members would then be down at once.
        """
        request = self._request
        if self._state.maintenance.may_be_outdated:
            return [ReasonToRefuse(Reason.MAINTENANCE, "the state cannot be read, so other maintenance is unknown")]
        for record in self._own_records(poll.records):
            pid = pid_if_still_running(record.holder) if record.holder != request.holder else None
            # With the strategy free, each host of a play goes at its own pace too.
            is_other_host = record.holder == request.holder != "" and record.called != request.node
            if pid or (is_other_host and request.is_present and request.batch is None):
                owner = f"another play (process {pid})" if pid else f"the task for {record.called}"
                return [ReasonToRefuse(Reason.MAINTENANCE, f"{owner} has {record.name} in maintenance")]
            is_elsewhere = record.holder not in ("", request.holder) and not is_process_on_this_host(record.holder)
            if is_elsewhere and self._state.store.is_remote and not request.take_over:
                detail = (
                    f"a run on another controller ({record.holder}) has {record.name} in maintenance until "
                    f"{format_utc(record.until)} at the latest. If that run has ended, continue with take_over: true"
                )
                return [ReasonToRefuse(Reason.MAINTENANCE, detail)]
        return []

    async def _acquire_lock(self, poll: ClusterPoll) -> tuple[ClusterPoll, list[ReasonToRefuse]]:
        """Acquire the cluster lock and repeat the safety checks, observing again if another run held the lock."""
        holder = await self._state.lock.acquire(_POLL_SECONDS)
        if holder:
            return poll, [ReasonToRefuse(Reason.CHANGING, f"{holder} is changing this cluster")]
        if self._state.lock.was_contended:
            poll = await self._read_cluster()
        return poll, self._reasons_not_to_stop(poll)

    def _store_maintenance_records(self, poll: ClusterPoll) -> None:
        """Store the members' maintenance records, or renew the existing ones."""
        request, old = self._request, self._own_records(poll.records)
        if not request.check_mode:
            until = self._state.store.clock().wall + request.expires_after
            new = [
                (poll.records[name] if self._is_replaced(name, poll) else poll.describe_member(name))._replace(
                    until=until, called=request.node, holder=request.holder, voter=poll.should_vote(name)
                )
                for name in self._current_names
            ]
            self._state.maintenance.replace_records(old, new)
        self._is_new = not old
        if len(old) < len(self._members) and self._state.location:
            self._operations.append("record")

    async def _hand_over(self, name: str) -> str:
        self._handed_over.add(name)
        stopping = frozenset(self._current_names)
        return await self._call_driver("hand_over", partial(self._driver.hand_over, stopping=stopping), name)

    async def _call_driver(self, operation: str, change: Callable[[str], Awaitable[None]], name: str) -> str:
        """Run a driver call to completion even if interrupted. Return its error message, or an empty string."""
        if operation not in self._operations:
            self._operations.append(operation)
        if self._request.check_mode:
            return ""
        log.debug("%s %s", operation, name)
        try:
            await run_uninterrupted(lambda: change(name))
        except (ClusterError, OSError, ValueError) as error:
            return str(error)
        return ""

    async def _roll_back(self, poll: ClusterPoll) -> str:
        """Undo this call's changes, unless an earlier call began the maintenance. Return a message on the outcome."""
        if self._own_records(poll.records) and not self._is_new and self._state.location:
            return "The member stays in maintenance"
        for name in sorted(self._handed_over):
            problem = await self._call_driver("undo_hand_over", self._driver.undo_hand_over, name)
            if problem:
                return f"The member stays in maintenance, because its hand-over could not be undone: {problem}"
        if "record" in self._operations:
            self._state.maintenance.replace_records(self._own_records(self._read_records(poll)))
        # Only a drain can be undone. A new leader or primary keeps its role.
        moved = self._handed_over.difference(poll.readiness.active, poll.readiness.drained)
        self._operations[:] = ["hand_over"] if moved else []
        if moved:
            return f"No member was stopped, but {abbreviate_names(moved)} handed over its work"
        return "Nothing was changed"

    @staticmethod
    def _is_replaced(name: str, poll: ClusterPoll) -> bool:
        """Return True if a node with another ID has taken the place of a member of a shard that is in maintenance."""
        table, record = poll.observation.member_table, poll.records.get(name)
        return bool(table and table.fails_over and record and record.id != poll.describe_member(name).id)

    async def _return_to_service(self, name: str, poll: ClusterPoll) -> str:
        """Resume a drained member, or reconnect a node. Return why it has not recovered, or an empty string."""
        why, table = poll.rules.why_member_has_not_recovered(name), poll.observation.member_table
        if name in poll.readiness.drained:
            problem = await self._call_driver("undo_hand_over", self._driver.undo_hand_over, name)
            return "" if self._request.check_mode else f"{why}{problem and f': {problem}'}"
        if table and table.fails_over and (name in table.joinable or self._is_replaced(name, poll)):
            actions = self._reconnector.plan_new_replica(name, poll.discovery, poll.observation)
            if table.outage:
                why = table.outage
            elif name in table.joinable or (actions and not why):
                why = "the node is empty, and is not a replica yet"
        elif not self._driver.rules.keeps_table and name in poll.observation.views:
            actions = await self._reconnector.plan_mesh_links(name, poll.discovery, poll.observation)
        elif table and not why and poll.should_vote(name) and not table.by_name[name].voter:
            return (
                "the member has lost its vote. If the cluster does not promote it, end the maintenance with the option "
                "force, and run converge"
            )
        else:
            return why
        connects = [action for action in actions if action.kind == CONNECT]
        if not connects:
            return ": ".join([why, *(action.detail for action in actions[:1])]) if why else ""
        if "connect" not in self._operations:
            self._operations.append("connect")
        if self._request.check_mode:
            return ""
        failure = await self._reconnector.apply(connects, poll.discovery)
        return ": ".join(filter(None, (why or "it lacks links to other nodes", failure)))

    async def _wait_for_next_poll(self, subject: str) -> bool:
        """Report the reasons for waiting, and sleep until the next poll. Return False on timeout or in check mode."""
        waited, text = _event_loop_time() - self._start, _format_refusal_details(self._obstacles)
        log.debug("%s: %s", subject, text)
        if self._request.check_mode or waited >= self._request.wait_timeout:
            return False
        shown_at, shown = self._progress
        first, new, repeated = _PROGRESS_INTERVALS
        if waited - shown_at >= (first if not shown else new if text != shown else repeated):
            self._progress = (waited, text)
            reason = f"{subject} ({waited:.0f} s of {self._request.wait_timeout:g} s): {text}"
            self._emit(add_timestamp(build_event("waiting", None, reason)))
        await asyncio.sleep(_POLL_SECONDS)
        return True

    def _timeout_error(self, subject: str, consequence: str) -> RoundAborted:
        seconds, causes = f"{self._request.wait_timeout:g} s (wait_timeout)", _format_refusal_details(self._obstacles)
        if self._request.check_mode:
            return RoundAborted(f"{subject} now: {causes}. A real run would wait for up to {seconds}")
        return RoundAborted(". ".join(filter(None, (f"{subject} after {seconds}: {causes}", consequence))))


def _event_loop_time() -> float:
    return asyncio.get_running_loop().time()


def _format_refusal_details(obstacles: Sequence[ReasonToRefuse]) -> str:
    return "; ".join(one.detail.rstrip(".") for one in obstacles)
