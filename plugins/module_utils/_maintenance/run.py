# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Puts members into maintenance or takes them out, waiting until that is safe. Both operations are idempotent.

The maintenance records are written before the members hand over their work, and deleted only after all have recovered.
An interrupted call therefore always leaves records, from which the next call continues.
"""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import replace
from typing import Any

from .._drivers.base import Driver
from .._drivers.registry import create_driver
from .._io.lazy_imports import load_code_for_changes
from .._io.threads import to_thread
from .._model.findings import Code, Finding, findings_with_code
from .._model.given_names import KnownNames
from .._model.machines import identify_members
from .._model.names import abbreviate_names
from .._model.nodes import Discovery
from .._model.options import Topology
from .._model.readiness import ServerProcess
from .._model.results import ModuleResult
from .._reconcile.machines import find_machines, list_labels
from .._reconcile.runs import run_and_close_driver, run_in_new_event_loop
from .._results.events import Emit
from .._results.findings import finding_to_result, format_warnings, group_findings
from .._state.document.clock import iso_time
from .._state.topology_state import TopologyState
from .._state.transitions.cluster import find_mismatch
from .._state.transitions.readings import Stage
from .._strategies.registry import discover
from .begin import Beginning
from .end import end_maintenance
from .poll import ClusterPoll, ClusterReader
from .reconnect import Reconnector
from .request import MaintenanceRequest
from .restarts import record_processes
from .selection import Selection, select_members
from .session import Outcome, Session
from .tolerance import restore_tolerance
from .waiting import Waiter


def run_maintenance(topology: Topology, request: MaintenanceRequest, state: TopologyState, emit: Emit) -> ModuleResult:
    """Begin or end a maintenance, and return the result of the module ``maintenance``.

    :raises OptionError: ``node`` does not match exactly one member.
    :raises RoundError: the discovery failed, the wait timed out, or the run was interrupted.
    """
    driver = create_driver(topology)
    load_code_for_changes()  # an upgrade in place must not stop a change halfway
    run = MaintenanceRun(
        topology, request, driver, state, lambda: to_thread(lambda: discover(topology.source, 0)), emit
    )
    return run_in_new_event_loop(lambda: run_and_close_driver(run.run(), driver), run.build_module_result)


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
        self._reader = ClusterReader(topology.policy, driver, state, poll_source)
        self._emit = emit
        self._outcome = Outcome(findings=list(findings_with_code(Code.OPTION_IGNORED, *topology.warnings)))

    async def run(self) -> None:
        request, driver, state, outcome = self._request, self._driver, self._state, self._outcome
        session = Session(request, driver, state, self._reader, Waiter(request, self._emit), outcome)
        if request.is_present:
            state.check_lasts_if_required("so nothing was changed")
        if state.why_temporary:
            cause = f"other runs do not see this maintenance: {state.why_temporary}"
            outcome.findings.append(Finding(cause, Code.STATE_NOT_SHARED))
        elif not state.location:
            cause = "there is no state directory, so other runs do not see this maintenance"
            remedy = "Name the topology, or set the option memory to a directory"
            outcome.findings.append(Finding(cause, Code.STATE_NOT_SHARED, remedy))
        try:
            poll = await self._reader.read(observe_twice=driver.needs_second_read and request.is_present)
            members = await self._select_members(poll)
            outcome.poll, outcome.members = poll, members
            if request.is_present:
                if not request.check_mode:
                    state.recorder.record_observation(poll.discovery, poll.observation, driver.rules, Stage.BEFORE_STOP)
                if mismatch := find_mismatch(state.store.state, self._topology.policy, poll.observation.member_table):
                    cause = f"a member that returns empty cannot rejoin, because {mismatch.reason}"
                    outcome.findings.append(Finding(cause, Code.STOP_RISK))
                await Beginning(session).run(poll, members)
            else:
                state.pause.read_other_states(poll.discovery, poll.observation)
                has_begun = all(name in poll.records or name in request.run_ids for name in members.target_names)
                reconnector = Reconnector(self._topology.policy, driver, state, ignores_pause=has_begun)
                await end_maintenance(session, reconnector, poll, members)
            names = outcome.members.names
            for name, process in zip(names, await asyncio.gather(*map(driver.read_process, names)), strict=False):
                if process.run_id or name not in outcome.processes:  # otherwise keep what was read before a hand-over
                    outcome.processes[name] = process
            if request.is_present and not request.check_mode:
                await record_processes(session, outcome.poll, outcome.members)
        finally:
            state.lock.release()
            outcome.waited = session.waiter.elapsed
        if request.before and not (request.is_present or request.check_mode):
            renamed = {old: new for new, old in outcome.members.previous_names.items()}
            before = request.before._replace(voters=[renamed.get(name, name) for name in request.before.voters])
            await restore_tolerance(replace(session, waiter=Waiter(request, self._emit)), outcome.poll, before)

    def build_module_result(self) -> ModuleResult:
        outcome, poll = self._outcome, self._outcome.poll
        names, began_as = outcome.members.names, outcome.members.previous_names
        record = None
        if poll and names:
            stored = self._state.maintenance.unexpired_records(poll.observation.member_table, poll.discovery.nodes)
            record = stored.get(names[0])
        values: dict[str, Any] = {
            "changed": bool(outcome.operations),
            "node": names[0] if names else None,
            "members": [
                {
                    "name": name,
                    "previous_name": began_as[name],
                    **outcome.processes.get(name, ServerProcess())._asdict(),
                }
                for name in names
            ],
            "operations": outcome.operations,
            "waited": round(outcome.waited, 1),
            "until": iso_time(record.until) if record else None,
            "reasons": [{"reason": one.code.value, "detail": one.cause} for one in outcome.obstacles],
        }
        findings = group_findings((*outcome.findings, *self._state.findings))
        values["findings"] = [finding_to_result(one) for one in findings]
        return ModuleResult(values, format_warnings(self._topology.name, findings))

    async def _select_members(self, poll: ClusterPoll) -> Selection:
        identities = identify_members(poll.rules.members, poll.discovery.nodes, poll.observation)
        placement, table = await find_machines(identities, self._request.machines), poll.observation.member_table
        known = KnownNames(identities, self._request.machines, placement.hosts, list_labels(poll.observation))
        members = select_members(self._request, poll, placement, known)
        unresolved = placement.unresolved.intersection(table.running_member_names if table else ())
        unplaced = {name for name in unresolved if not identities[name].has_address}
        unresolved -= unplaced
        if unplaced and self._request.is_present:
            cause = f"the machine of {abbreviate_names(unplaced)} is unknown, because the cluster lists no address"
            self._outcome.findings.append(Finding(cause, Code.STOP_RISK, "Check that no other member runs on it"))
        if unresolved and self._request.is_present:
            cause = (
                f"the host names of {abbreviate_names(unresolved)} do not resolve, so members that share a machine "
                "under different names are not counted"
            )
            remedy = "Give each node the attribute host with the name of its machine"
            self._outcome.findings.append(Finding(cause, Code.STOP_RISK, remedy))
        return members
