# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Applying stages and handling their outcomes, on a simulated cluster in virtual time."""

from collections.abc import Mapping
from typing import Any
from unittest.mock import AsyncMock, Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_topology
from ansible_collections.selfheal.cluster.plugins.module_utils._io.request_guard import (
    RequestBlockedError,
    check_request_allowed,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._io.run_context import RunMode
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import ClusterError
from ansible_collections.selfheal.cluster.plugins.module_utils._model.findings import Refusal
from ansible_collections.selfheal.cluster.plugins.module_utils._model.harm import DataLoss
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._model.observation import Observation
from ansible_collections.selfheal.cluster.plugins.module_utils._model.outcomes import Done, Failed, Pending, Unknown
from ansible_collections.selfheal.cluster.plugins.module_utils._model.plan import CONNECT, PRUNE, Action, Plan, Stage
from ansible_collections.selfheal.cluster.plugins.module_utils._model.reasons import Reason
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.apply.executor import PlanExecutor
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.apply.outcomes import (
    failed_nodes,
    pruned_nodes,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.facts import read_gates
from ansible_collections.selfheal.cluster.plugins.module_utils._reconcile.reconciler import Reconciler
from ansible_collections.selfheal.cluster.plugins.module_utils._results.module_results import (
    membership_result,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.base import Rules
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.links.pairwise import ConnectEveryPairRules
from ansible_collections.selfheal.cluster.plugins.module_utils._rules.tables.voting import VotingRules
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.records import Pause
from ansible_collections.selfheal.cluster.plugins.module_utils._state.document.schema import State
from ansible_collections.selfheal.cluster.plugins.module_utils._state.topology_state import TopologyState

from tests.harness.simulation import virtual_time
from tests.harness.simulation.cluster import Cluster, SimulatedDriver
from tests.harness.simulation.runs import Clock, pruned

from .._planner.plans import discovered, lettered, name, names, table


class Run:
    """One run of ``membership`` with this driver, whose source always lists the same nodes."""

    def __init__(self, driver: SimulatedDriver, *desired: int, max_rounds: int = 5, **policy: Any) -> None:
        self.record = RunRecord("chat", True)
        self.driver = driver
        self._discovery = discovered(*desired)
        self._max_rounds = max_rounds
        topology = parse_topology(
            {
                "topology": "chat",
                "strategy": "static",
                "config": {"nodes": []},
                "policy": {"scope": ["app@*"], "confirmations": 1, "max_prune": "100%", "prune_live": True, **policy},
            }
        )
        self._reconciler = Reconciler(topology, driver, self.record, self._poll)

    async def _poll(self, _attempt: int, _pause: float) -> Discovery:
        return self._discovery

    def complete(self) -> Any:
        virtual_time.run(self._reconciler.converge(False, self._max_rounds))
        return membership_result(self.record)

    def interrupted(self, *at: float) -> Any:
        """Cancel the run at each of these seconds. Return the result and the second at which the run ended."""
        ended = virtual_time.run_interrupted(lambda: self._reconciler.converge(False, self._max_rounds), *at)
        return membership_result(self.record), ended


def warnings_of(run: Run) -> str:
    return "; ".join(run.record.warnings)


def test_pending_action_is_retried_in_the_next_round_before_later_actions_start() -> None:
    cluster = Cluster(names(1, 2, 5), names(3))
    run = Run(SimulatedDriver(cluster, outcomes={name(5): Pending("it hands over", "3 of 9 slots")}), 1, 2, 3)
    result = run.complete()
    assert [(action.kind, action.node) for action in run.driver.started_actions] == [
        ("prune", name(5)),
        ("prune", name(5)),
        ("connect", name(3)),
    ]
    assert (result["rounds"], result["converged"]) == (2, True)
    assert f"prune of {name(5)} is under way: it hands over (3 of 9 slots)" in warnings_of(run)


@pytest.mark.parametrize("outcome", [Pending("it copies"), Unknown("the call timed out")])
def test_cluster_is_not_converged_while_an_action_is_pending_or_unknown(outcome) -> None:
    class Hidden(SimulatedDriver):
        """A driver whose views show a change before it has finished."""

        async def _perform_action(self, action, fails, report) -> None:
            self.cluster.connect(str(action.observer), action.node)
            await super()._perform_action(action, fails, report)

    driver = Hidden(Cluster(names(1, 2), names(3)), outcomes={name(3): outcome})
    result = Run(driver, 1, 2, 3, max_rounds=1).complete()
    assert result["islands"] == [[name(1), name(2), name(3)]]
    assert (result["verdict"], result["converged"], result["connected"]) == ("changing", False, [])
    if isinstance(outcome, Pending):
        assert Run(driver, 1, 2, 3).complete()["converged"] is True


def test_unknown_outcome_stops_all_further_changes_and_is_reported() -> None:
    cluster = Cluster(names(1, 2, 5, 6), names(3))
    run = Run(SimulatedDriver(cluster, outcomes={name(5): Unknown("the call timed out")}), 1, 2, 3)
    result = run.complete()
    assert [action.node for action in run.driver.started_actions] == [name(5)]
    assert (result["rounds"], result["changed"], result["converged"]) == (1, False, False)
    assert "nothing more is changed in this run: the call timed out" in warnings_of(run)
    assert result["events"] == []


def test_prune_with_unknown_outcome_counts_towards_max_prune() -> None:
    cluster = Cluster(names(1, 2, 3, 5))
    driver = SimulatedDriver(cluster, outcomes={name(5): Unknown("the call timed out")})
    run = Run(driver, 1, 2, 3, max_prune="1")
    run.complete()
    cluster.connect(name(1), name(6))
    cluster.alive.add(name(6))
    cluster.connect(name(1), name(6))
    cluster.isolate(name(5))
    result = run.complete()
    assert (pruned(result), [refusal["reason"] for refusal in result["refused"]]) == ([], ["max_prune"])


def test_action_without_a_reported_outcome_is_unknown() -> None:
    class Silent(SimulatedDriver):
        async def perform(self, stage, desired, report) -> None:
            pass

    run = Run(Silent(Cluster(names(1, 2), names(3))), 1, 2, 3)
    assert run.complete()["converged"] is False
    assert "the driver did not report the outcome" in warnings_of(run)


class GuardedRules(ConnectEveryPairRules):
    guarded = True

    def find_actions_to_cancel(self, stage: Stage, observation: Observation) -> Mapping[Action, Refusal]:
        held = Refusal(f"{len(observation.members)} members", "busy")
        return {action: held for action in stage if name(4) in (action.node, action.observer)}


class CountingDriver(SimulatedDriver):
    """A driver that counts how often the cluster is observed."""

    def __init__(self, cluster: Cluster, rules: Rules) -> None:
        super().__init__(cluster)
        self._rules = rules
        self.observations = 0

    @property
    def rules(self) -> Rules:
        return self._rules

    async def observe(self, desired: Any, in_scope: Any) -> Observation:
        self.observations += 1
        return await super().observe(desired, in_scope)


@pytest.mark.parametrize(
    ("rules", "observations"), [(ConnectEveryPairRules(reversible=True), 2), (GuardedRules(reversible=True), 3)]
)
def test_driver_that_observes_the_cluster_again_during_a_plan_can_cancel_remaining_actions(rules, observations) -> None:
    driver = CountingDriver(Cluster(names(1, 2, 9), names(3), names(4), transitive=False), rules)
    run = Run(driver, 1, 2, 3, 4, max_rounds=1)
    result = run.complete()
    assert driver.observations == observations, "before and after the plan, and between stages if guarded"
    assert pruned(result) == [name(9), name(9)]
    connected = {link["node"] for link in result["connected"]} | {link["observer"] for link in result["connected"]}
    assert (name(4) in connected) == (not rules.guarded)
    assert result["converged"] == (not rules.guarded)
    assert ("app@10.0.0.4 was cancelled: 4 members (busy)" in warnings_of(run)) == rules.guarded


SEVEN = (3, 4, 5, 6, 7, 8, 9)


def seven_to_prune() -> Run:
    return Run(SimulatedDriver(Cluster(names(1, 2, *SEVEN), names(10)), seconds=10), 1, 2, 10)


def test_interruption_finishes_the_current_action_and_starts_no_other() -> None:
    run = seven_to_prune()
    result, ended = run.interrupted(25)
    assert [action.node for action in run.driver.started_actions] == [name(3), name(4), name(5)]
    assert ended == 30, "the third was finished"
    assert pruned(result) == [name(3), name(4), name(5)]
    assert [(event["event"], event["node"]) for event in result["events"]] == [
        ("left", name(node)) for node in (3, 4, 5)
    ]
    assert run.driver.cluster.peers(name(6)) == names(1, 2, 7, 8, 9)


def test_second_interruption_ends_the_run_at_once_with_finished_actions_in_the_result() -> None:
    run = seven_to_prune()
    result, ended = run.interrupted(25, 26)
    assert (ended, pruned(result)) == (26, [name(3), name(4)])


def test_failure_before_an_interruption_is_reported() -> None:
    run = seven_to_prune()
    run.driver.outcomes = {name(3): Failed("it is busy")}
    result, _ended = run.interrupted(15)
    assert pruned(result) == [name(4)]
    assert f"{name(3)} was not pruned: it is busy" in warnings_of(run)


MESH_RULES, TABLE_RULES = ConnectEveryPairRules(reversible=True), VotingRules(reversible=False)
COMES_BACK = ConnectEveryPairRules(reversible=True, comes_back=True)
ADD, REMOVE = Action(CONNECT, "x", Reason.MISSING, "a"), Action(PRUNE, "p", Reason.NOT_DESIRED, "a")
REJOIN = ADD._replace(rejoin=True)
TOPOLOGY = parse_topology({"topology": "chat", "strategy": "static", "config": {"nodes": []}})


class Stages(SimulatedDriver):
    """A driver that reports given outcomes, with an executor whose state is in memory.

    :param place: ``usable``, ``none`` (no state directory) or ``out of reach`` (a shared state that cannot be read).
    """

    rules = None

    def __init__(self, rules: Rules = MESH_RULES, place: str = "usable") -> None:
        super().__init__(Cluster())
        self.rules = rules
        self.state = TopologyState(TOPOLOGY, clock=Clock())
        store = self.state.store
        store.is_remote, store.problem = place == "out of reach", "an earlier error"
        if place == "usable":
            store.backend = Mock(update=lambda change, *_options: change(store.state) or store.state)
        self.record = RunRecord("chat", False)
        self.record.observation = table("abp") if rules.keeps_table else lettered("abp x")
        self.executor = PlanExecutor(self, self.state)
        self.after_action = lambda: None

    async def perform(self, stage, desired, report) -> None:
        for action in stage:
            self.started_actions.append(action)
            report(action, self.outcomes.get(action.node, Done()))
            self.after_action()

    def apply(self, *stages: Stage) -> Any:
        async def run() -> Any:
            seen = self.record.observation
            outcomes = await self.executor.apply_plan(
                Plan(order=lambda _actions: stages), [], self.record, AsyncMock(return_value=seen)
            )
            self.connected = set(self.executor.connects.count_recent(seen))
            return outcomes

        return virtual_time.run(run())

    @property
    def counted(self) -> frozenset[str]:
        return self.state.prune_budget.recently_pruned_nodes()


@pytest.mark.parametrize(
    ("rules", "place", "allowed"),
    [
        (MESH_RULES, "none", [REMOVE, ADD]),
        (MESH_RULES, "out of reach", [ADD]),
        (COMES_BACK, "usable", [REMOVE, ADD]),
        (COMES_BACK, "out of reach", []),
        (TABLE_RULES, "usable", [REMOVE, ADD]),
        (TABLE_RULES, "none", [ADD]),
        (TABLE_RULES, "out of reach", []),
    ],
)
def test_step_is_not_taken_if_later_runs_must_know_of_it_and_it_cannot_be_stored(rules, place, allowed) -> None:
    for action in (REMOVE, ADD):
        stages = Stages(rules, place)
        assert (action in stages.apply((action,))) == (action in allowed)
        assert not stages.state.table.has_pending_change
        assert not rules.keeps_table or bool(stages.counted) == (action == REMOVE and action in allowed)


@pytest.mark.parametrize(
    ("outcome", "is_counted", "is_pending"),
    [(Done(), True, False), (Failed("why"), False, False), (Pending("why"), True, True), (Unknown("why"), True, True)],
)
def test_prune_counts_unless_it_failed_and_stays_pending_until_its_outcome_is_known(
    outcome, is_counted, is_pending
) -> None:
    stages = Stages(TABLE_RULES)
    stages.outcomes = {"p": outcome}
    outcomes = stages.apply((REMOVE,), (ADD,))
    assert (bool(stages.counted), stages.state.table.has_pending_change) == (is_counted, is_pending)
    assert (ADD in outcomes, pruned_nodes(outcomes)) == (not is_pending, {"p"} if outcome == Done() else set())


def test_prune_of_a_replaced_member_does_not_count_and_a_failed_connect_returns_no_budget() -> None:
    stages = Stages()
    stages.state.prune_budget.reserve_prunes({"x"})
    stages.outcomes = {"x": Failed("why")}
    stages.apply((REMOVE._replace(is_replaced=True),), (ADD,))
    assert stages.counted == {"x"}


@pytest.mark.parametrize(("stages", "started"), [([(REMOVE,), (ADD,)], []), ([(ADD,)], [ADD])])
def test_plan_ends_at_its_prune_if_another_run_has_just_pruned(stages, started) -> None:
    driver = Stages()
    driver.state.prune_budget.reserve_prunes = lambda _names: {"q"}
    assert list(driver.apply(*stages)) == started


@pytest.mark.parametrize(
    ("action", "outcome", "is_counted", "is_given_up"),
    [
        (ADD, Done(), True, False),
        (ADD, Failed("why"), False, True),
        (REJOIN, Failed("why"), True, False),
        (REMOVE, Done(), False, False),
    ],
)
def test_connect_counts_if_it_succeeded_or_dropped_links_first(action, outcome, is_counted, is_given_up) -> None:
    stages = Stages()
    stages.outcomes = {action.node: outcome}
    outcomes = stages.apply((action,))
    assert (bool(stages.connected), bool(failed_nodes(outcomes))) == (is_counted, is_given_up)


def test_pause_during_a_stage_ends_the_plan_even_if_it_is_lifted_at_once() -> None:
    stages = Stages()
    stages.state.store.read_latest_state = Mock(
        side_effect=[State(pause=Pause(stages.state.store.clock().wall + 60)), State()]
    )
    assert list(stages.apply((REMOVE,), (ADD,), (REJOIN,))) == [REMOVE]
    assert any("paused during this round" in text for text in stages.record.warnings)


def test_lost_data_ends_the_plan() -> None:
    stages = Stages()
    stages.take_losses = lambda: [DataLoss(REMOVE, "keys were lost")]
    assert list(stages.apply((REMOVE,), (ADD,))) == [REMOVE]


def test_stage_that_the_rules_cancel_does_not_end_the_plan() -> None:
    cancelled = ADD._replace(node=name(4))
    assert list(Stages(GuardedRules(reversible=True)).apply((REMOVE,), (cancelled,), (ADD,))) == [REMOVE, ADD]


@pytest.mark.parametrize(("reported", "expected"), [(Done(), Done()), (Pending("why"), Unknown("the lock is lost"))])
def test_unfinished_actions_are_unknown_once_the_lock_is_lost(reported, expected) -> None:
    stages, other = Stages(), ADD._replace(node="y")
    stages.state.lock.check_still_held = Mock(side_effect=RequestBlockedError("the lock is lost"))
    stages.outcomes, stages.after_action = {"x": reported}, check_request_allowed
    assert stages.apply((ADD, other)) == {ADD: expected, other: Unknown("the lock is lost")}


def test_change_stays_pending_if_the_run_ends_before_any_outcome() -> None:
    stages = Stages(TABLE_RULES)
    stages.perform = AsyncMock(side_effect=ClusterError("interrupted"))
    with pytest.raises(ClusterError):
        stages.apply((REMOVE,))
    assert stages.state.table.has_pending_change


def test_step_in_a_mesh_does_not_clear_a_pending_change() -> None:
    stages = Stages()
    stages.state.table.store_pending_change(PRUNE, "p", "a")
    stages.apply((ADD,))
    assert stages.state.table.has_pending_change


@pytest.mark.parametrize(
    ("outcome", "is_progress"),
    [
        (Pending("why", "3 of 9 slots", is_partial=True), True),
        (Pending("why", "3 of 9 slots"), False),
        (Pending("why", is_partial=True), False),
    ],
)
def test_only_a_finished_part_of_a_long_action_is_recorded_as_progress(outcome, is_progress) -> None:
    stages = Stages()
    stages.outcomes, stages.record.record_progress = {"p": outcome}, Mock()
    stages.apply((REMOVE,))
    assert stages.record.record_progress.called is is_progress


class SettlingRules(VotingRules):
    def may_settle_change(self, called_member: str, observation: Observation) -> bool:
        return called_member != "frozen"

    def is_timed_out_change_over(self, called_member: str, observation: Observation) -> bool:
        return False


@pytest.mark.parametrize(
    ("case", "is_called", "is_settled", "blocks"),
    [
        ("settled", True, True, False),
        ("no change", False, False, False),
        ("frozen", False, False, True),
        ("paused", False, False, True),
        ("check mode", False, False, False),
        ("error", True, False, True),
    ],
)
def test_pending_change_is_settled_only_if_the_rules_and_the_gates_allow_it(
    case, is_called, is_settled, blocks
) -> None:
    stages = Stages(SettlingRules(reversible=False))
    stages.settle_change = AsyncMock(side_effect=ClusterError("timeout") if case == "error" else None)
    state, inputs = stages.state, (discovered(1), stages.record.observation)
    if case != "no change":
        state.table.store_pending_change(PRUNE, "p", "frozen" if case == "frozen" else "a")
    if case == "paused":
        state.pause.set_or_clear_pause(Pause(state.store.clock().wall + 60))
    job = Mock(record=stages.record, mode=RunMode.CHECK if case == "check mode" else RunMode.APPLY)
    draft = Mock(discovery=inputs[0], observation=inputs[1])
    assert virtual_time.run(stages.executor.kind.end_earlier_step(job, draft, False)) is is_settled
    assert (stages.settle_change.called, state.table.has_pending_change) == (
        is_called,
        case not in ("settled", "no change", "check mode"),  # check mode has its own copy of the state
    )
    assert bool(read_gates(state, stages.rules, *inputs, {}, ()).pending_change) is blocks


@pytest.mark.parametrize(
    ("rules", "blocker"), [(TABLE_RULES, Refusal("in maintenance", Reason.MAINTENANCE)), (MESH_RULES, None)]
)
def test_maintenance_blocks_all_changes_only_in_a_table(rules, blocker) -> None:
    stages = Stages(rules)
    stages.state.maintenance.find_refusals = lambda _table: dict.fromkeys(
        "ab", Refusal("in maintenance", Reason.MAINTENANCE)
    )
    assert (
        read_gates(stages.state, rules, discovered(1), stages.record.observation, {}, ()).table_maintenance == blocker
    )


@pytest.mark.parametrize(("place", "problem"), [("usable", None), ("none", None), ("out of reach", "an earlier error")])
def test_only_a_shared_state_that_cannot_be_read_is_a_gate(place, problem) -> None:
    stages = Stages(place=place)
    assert (
        read_gates(stages.state, MESH_RULES, discovered(1), stages.record.observation, {}, ()).out_of_reach == problem
    )
