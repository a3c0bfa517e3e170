# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Notices when a run's own steps have made the cluster worse, and keeps them from being repeated.

Each stage leaves a baseline in the state. The same run and later runs compare the cluster with it, because a mesh can
break seconds after a run has ended.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from ..._drivers.base import Driver
from ..._io.request_guard import RequestBlockedError, guard_requests
from ..._model.findings import Code, Finding
from ..._model.harm import Baseline, Harm, Hold, StepKey
from ..._model.names import abbreviate_names
from ..._model.nodes import TERMINATING, Node
from ..._model.observation import Observation
from ..._model.outcomes import Failed, Outcome, Unknown
from ..._model.plan import PRUNE, Action
from ..._results.operations import verb_for_action
from ..._results.record import RunRecord
from ..._state.topology_state import TopologyState
lazy from ..._planner.harm import (
    doubt_harm_of_repair,
    drop_retired_voters,
    find_connects_to_undo,
    find_harm,
    find_lost_links,
    find_nodes_back_in_mesh,
    find_stalled_connect,
    have_links_settled,
    is_connect_harmless,
    take_baseline,
)

_DAMAGE_SHOWS_WITHIN = 60.0
"""Seconds after a step at which an unharmed cluster ends the watch. Erlang gives up on a connection after 7 s."""
_CONNECT_STALLS_AFTER = 30.0
"""Seconds after which a node that is still linked to only some members does not finish joining."""
_MAX_AGE = {True: 600.0, False: 7200.0}
"""Seconds after which a baseline proves nothing, by whether its steps were seen to complete."""


class HarmWatch:
    def __init__(self, driver: Driver, state: TopologyState) -> None:
        self._driver = driver
        self._state = state
        self._holds = state.holds
        self._has_unknown_outcome: bool | None = None  # None: this run has taken no step
        self._concluded: Baseline | None = None  # it can remain in a state that cannot be written

    def start_run(self) -> None:
        self._has_unknown_outcome = None

    def record_steps(
        self, before: Observation, desired: Sequence[Node], outcomes: Mapping[Action, Outcome], record: RunRecord
    ) -> bool:
        """Store the baseline for the steps just taken, and hold those that lost data. Return True if any did.

        :param before: the cluster before the first stage of the plan.
        """
        # A connect that failed has changed nothing, unless the node had to leave first.
        is_harmless = is_connect_harmless(self._driver.rules, before)
        actions = [
            action
            for action, outcome in outcomes.items()
            if action.kind == PRUNE or action.rejoin or not (is_harmless or isinstance(outcome, Failed))
        ]
        if actions:
            last = self._holds.baseline
            earlier = last.steps if last and not last.is_complete else ()
            listed, now = self._staying_nodes(desired, before), self._state.store.clock().wall
            # A rejoin only finishes an earlier connect, so that connect stays responsible.
            if not (earlier and all(action.rejoin for action in actions)):
                self._holds.replace_baseline(None, take_baseline(before, listed, actions, earlier, now))
            self._has_unknown_outcome = any(isinstance(outcome, Unknown) for outcome in outcomes.values())
        losses = self._driver.take_losses()
        for action, loss, is_certain in losses:
            doubt = "" if is_certain else "the run cannot tell whether the step was the cause"
            self._report(Harm((StepKey(action.kind, action.node, action.operation_name),), loss, doubt), record)
        return any(loss.is_certain for loss in losses)

    async def find_harm(self, desired: Sequence[Node], observation: Observation) -> Harm | None:
        """Compare the cluster with the stored baseline, and end the watch or the holds that are no longer needed."""
        self._holds.release(lambda hold: find_nodes_back_in_mesh(hold, observation))
        baseline = self._holds.baseline
        if not baseline or baseline == self._concluded:
            return None
        if observation.silent_members != baseline.silent_members:
            # A member that falls silent stalls a join, and its return or loss can cost links. No step causes that.
            self._holds.replace_baseline(baseline, None)
            return None
        age = abs(self._state.store.clock().wall - baseline.at)
        harm = None
        if age < _MAX_AGE[baseline.is_complete]:
            staying = self._staying_nodes(desired, observation)
            views = {name: view for name, view in observation.views.items() if name in staying}
            now = observation if observation.member_table else replace(observation, views=views)
            lost = find_lost_links(baseline, now) if self._driver.tests_paths else ()
            is_of_earlier_run = self._has_unknown_outcome is None
            expected = drop_retired_voters(baseline, staying, now) if is_of_earlier_run else baseline
            harm = find_harm(expected, now, await self._driver.find_broken_paths(lost) if lost else ())
            if not harm and not lost and age > _CONNECT_STALLS_AFTER and self._driver.undoes_connects:
                harm = find_stalled_connect(baseline, now)
        if harm:
            return doubt_harm_of_repair(harm, self._active_holds())
        if age > _DAMAGE_SHOWS_WITHIN and self._has_unknown_outcome is None:
            self._holds.replace_baseline(baseline, None)
        elif not baseline.is_complete and (
            self._has_unknown_outcome is False
            if observation.member_table
            else have_links_settled(baseline, observation)
        ):
            self._holds.replace_baseline(baseline, baseline._replace(is_complete=True))
        return None

    def conclude(self, harm: Harm, record: RunRecord) -> None:
        """End the watch with the harm that :meth:`find_harm` has returned: report it, and hold its steps."""
        self._concluded = self._holds.baseline
        self._holds.replace_baseline(self._concluded, None)
        self._report(harm, record)

    def find_connects_to_undo(self, observation: Observation) -> Sequence[Hold]:
        """Return the held connects whose nodes are still linked to a broken mesh, which blocks its repair."""
        holds = self._active_holds()
        if not holds or not self._driver.undoes_connects or self._state.pause.pause_message():
            return ()
        returned = self._state.evictions.find_returned(observation)
        holds = [hold._replace(nodes=tuple(name for name in hold.nodes if name not in returned)) for hold in holds]
        return find_connects_to_undo(holds, observation)

    async def undo_connects(self, before: Observation, record: RunRecord) -> None:
        """Disconnect the held nodes. A node that comes back is left alone for the rest of its hold."""
        for hold in self.find_connects_to_undo(before):  # taking the lock may have revealed a pause
            try:
                with guard_requests(self._state.lock.check_still_held):
                    undone = await self._driver.undo_connects(hold.nodes, hold.mesh)
            except RequestBlockedError as error:
                record.add_finding(Finding(str(error), Code.STEP_CANCELLED, nodes=hold.nodes))
                return
            self._state.evictions.record(frozenset(hold.nodes), before)
            if back := tuple(name for name in hold.nodes if name not in undone):
                cause = "the node's connect has cost links, and the node does not stay disconnected"
                record.add_finding(Finding(cause, Code.NODE_RETURNS, "Stop the node", nodes=back))
            if undone:
                record.record_progress("")
                cause = f"disconnected {abbreviate_names(undone)} again, so that the mesh can be repaired"
                record.add_finding(Finding(cause, Code.STEP_DID_HARM))

    def _staying_nodes(self, desired: Sequence[Node], observation: Observation) -> frozenset[str]:
        """Return the listed nodes that are not expected to leave by themselves."""
        in_maintenance = self._state.maintenance.unexpired_records(observation.member_table, desired)
        return frozenset(node.name for node in desired if node.state != TERMINATING).difference(in_maintenance)

    def _active_holds(self) -> Sequence[Hold]:
        return [status.hold for status in self._holds.statuses() if not status.is_due]

    def _report(self, harm: Harm, record: RunRecord) -> None:
        groups: dict[str, list[str]] = {}
        for step in harm.steps:
            groups.setdefault(verb_for_action(step.kind, step.operation).infinitive, []).append(step.node)
        steps = " and ".join(f"{verb} {abbreviate_names(nodes)}" for verb, nodes in groups.items())
        if harm.doubt:
            which = "an earlier run's step" if self._has_unknown_outcome is None else "this run's step"
            cause = f"{harm.loss}. This followed {which} to {steps}, but may have another cause: {harm.doubt}"
            remedy = "Healing continues. If the same step is followed by a loss again, pause the topology"
            record.add_finding(Finding(cause, Code.HARM_SUSPECTED, remedy))
            return
        holds = self._holds.hold_steps(harm)
        problem = f"the step to {steps} did harm: {harm.loss}"
        if self._holds.is_read_only:
            record.add_finding(
                Finding(f"{problem}. The next converge run will hold the step and fail", Code.STEP_DID_HARM)
            )
        elif self._state.lasts:
            record.record_harm(f"{problem}. {self._holds.describe_release(holds[0])}", holds)
        else:
            record.record_harm(
                f"{problem}. No hold could be stored, so the next run may repeat the step. Stop the schedule, or give "
                "the runs a lasting state (option memory)",
                holds,
            )
