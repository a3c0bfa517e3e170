# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Computes the next step for a topology that uses the user's Ansible task files instead of a driver.

Only a playbook can run tasks, and only the reconciler knows what comes next. The role therefore keeps a log of
completed steps and calls :func:`next_step` after each one. That function replays the run from its start, answering each
call to the source or the driver from the log. The first call that has no log entry is the next step. This way the
algorithm exists only once, in ``_reconcile/round.py``. Reads and writes of the state directory are logged and
replayed too.
"""

from collections.abc import Collection, Mapping, Sequence
from typing import Any

from ...module_utils._drivers.tasks import TaskDriver, TaskFileRunner, parse_observation
from ...module_utils._io.run_context import RunContext
from ...module_utils._io.secrets import mask
from ...module_utils._model.errors import RoundAborted, RoundError
from ...module_utils._model.nodes import Discovery, Node
from ...module_utils._model.observation import Observation
from ...module_utils._model.options import Topology
from ...module_utils._model.plan import Action
from ...module_utils._model.results import ModuleResult
from ...module_utils._reconcile.reconciler import Reconciler
from ...module_utils._reconcile.runs import check_max_rounds, run_in_new_event_loop, run_with_fail_on_check
from ...module_utils._results.discovery_data import discovery_from_result
from ...module_utils._results.module_results import info_result, membership_result
from ...module_utils._results.record import PreviousRunEndState, RunRecord
from ...module_utils._rules.base import Rules
from ...module_utils._state.replay import Replay

DISCOVER, LIST = "discover", "list"
END, FAIL = "end", "fail"

MAX_STEPS = 200
"""Each step is an include nested in the previous one, and Ansible fails at a depth of about 240 includes."""

type Log = Sequence[Mapping[str, Any]]


def next_step(
    log: Log,
    topology: Topology,
    rules: Rules,
    context: RunContext,
    *,
    check_mode: bool = False,
    max_rounds: int = 5,
    fail_on: Collection[str] = (),
    full: bool = False,
    inspect: bool = False,
    clear_holds: bool = False,
    queue_events: bool | None = None,
    hook_id: str = "",
    cluster_file: str | None = None,
    memory: str | None = None,
    learned: Sequence[Any] = (),
) -> ModuleResult:
    """Replay the log and return the next step for the role's tasks.

    :param log: the completed steps. Each entry has its ``step``. A discover entry adds ``listing``. A list entry adds
        ``views``, ``unreachable`` and ``down``, or ``problem``. Connect and disconnect entries add ``problems``, one
        per action.
    :param inspect: only read the cluster, as ``membership_info`` does.
    :param memory: the state directory.
    :param learned: the recorded reads and writes of the state directory, as returned by the previous step. Empty for
        the first step.
    :returns: a dictionary with the step's name in ``step``. A discover step has ``attempt`` and ``pause``, a list step
        has ``nodes`` and ``pause``, and a connect or disconnect step has ``actions``. All four have ``learned``. The
        final steps, end and fail, have ``result`` and warnings, and fail also has ``msg``.
    :raises OptionError: ``max_rounds`` is less than 1, or a value of ``fail_on`` is not a verdict.
    """
    check_max_rounds(max_rounds)
    replay, context = Replay(learned), context._replace(skips_writes=check_mode and not inspect)
    converges = not (inspect or check_mode)
    state = replay.open_state(topology, memory, context=context, converges=converges, cluster_file=cluster_file)
    state.events.has_hook, state.events.hook_id = queue_events, hook_id
    state.events.mask_secrets = lambda value: mask(value, ())
    if clear_holds:
        state.holds.clear()
    record = RunRecord(
        topology.name, full, check_mode, PreviousRunEndState(verdict=None if inspect else state.run_log.verdict)
    )
    logged = _TaskOutcomeReplayer(log, record, replay)
    driver = TaskDriver(logged, rules)

    async def replay_logged_discovery(attempt: int, pause: float) -> Discovery:
        driver.discard_cached_member_lists()
        return discovery_from_result(logged.discover(attempt, pause), topology.source.authoritative)

    reconciler = Reconciler(topology, driver, record, replay_logged_discovery, state)
    try:
        values, warnings = run_with_fail_on_check(
            fail_on,
            lambda: run_in_new_event_loop(
                reconciler.inspect if inspect else lambda: reconciler.converge(check_mode, max_rounds),
                lambda: ModuleResult(info_result(record) if inspect else membership_result(record), record.warnings),
            ),
        )
    except _NextStepRequired as needed:
        return ModuleResult({**needed.step, "learned": replay.learned})
    except RoundError as error:
        problem = f"topology {topology.name!r}: {error}"
        failed = {**_without_timings(error.result), "failed": True, "msg": problem}
        last, warnings = {"step": FAIL, "msg": problem, "result": failed}, error.warnings
    else:
        last = {"step": END, "result": {**_without_timings(values), "failed": False}}
    return ModuleResult(last, warnings)


def _without_timings(result: Mapping[str, Any]) -> dict[str, Any]:
    """Return the result without its timings, which omit the time that Ansible spent on the user's task files."""
    return {key: value for key, value in result.items() if key != "timings"}


class _NextStepRequired(Exception):
    def __init__(self, step: dict[str, Any]) -> None:
        super().__init__(step["step"])
        self.step = step


class _TaskOutcomeReplayer(TaskFileRunner):
    """A stand-in for the user's task files during a replay. It returns their logged results in order.

    It also stores each node's address for later steps.

    :param record: the run's record. Error messages use it to state whether the cluster was changed.
    :param replay: the replay of the state directory's reads and writes. It ends when the log is exhausted.
    """

    def __init__(self, log: Log, record: RunRecord, replay: Replay) -> None:
        self._log = log
        self._record = record
        self._replay = replay
        self._position = 0
        self._addresses: dict[str, str | None] = {}

    def discover(self, attempt: int, pause: float) -> Any:
        """Return the next discovery result from the log. The role's tasks, not this method, sleep for ``pause``."""
        return self._next_log_entry(DISCOVER, attempt=attempt, pause=pause)["listing"]

    def list_nodes(self, desired: Sequence[Node], pause: float) -> Observation:
        self._addresses.update((node.name, node.address) for node in desired)
        entry = self._next_log_entry(LIST, nodes=[node.as_dict() for node in desired], pause=pause)
        if entry.get("problem"):
            raise RoundAborted(f"list_nodes_tasks failed, {self._record.abort_message_suffix}: {entry['problem']}")
        try:
            return parse_observation(entry.get("views"), entry.get("unreachable"), entry.get("down"), desired)
        except ValueError as error:
            raise RoundAborted(
                f"list_nodes_tasks set invalid variables, {self._record.abort_message_suffix}: {error}"
            ) from error

    def run_change_tasks(self, step: str, actions: Sequence[Action]) -> dict[Action, str | None]:
        entry = self._next_log_entry(step, actions=[self._describe_action(step, action) for action in actions])
        return dict(zip(actions, entry["problems"], strict=True))

    def _describe_action(self, step: str, action: Action) -> dict[str, Any]:
        return {
            "action": step,
            "observer": action.observer,
            "observer_address": self._addresses.get(action.observer or ""),
            "node": action.node,
            "node_address": self._addresses.get(action.node),
            "reason": action.reason.value,
            "detail": action.detail,
        }

    def _next_log_entry(self, step: str, **details: Any) -> Mapping[str, Any]:
        """Return the next log entry.

        :raises _NextStepRequired: the tasks have not run this step yet.
        """
        if self._position == MAX_STEPS:
            raise RoundAborted(f"the run reached the limit of {MAX_STEPS} steps. Lower max_rounds and run again.")
        if self._position == len(self._log):
            needed = _NextStepRequired({"step": step, **details})
            self._replay.block_state_access(needed)
            raise needed
        entry = self._log[self._position]
        if entry.get("step") != step:
            raise ValueError(
                f"entry {self._position} of the log is {entry.get('step')!r} but {step!r} was expected. "
                "The role's log of completed steps does not match the run that is being replayed"
            )
        self._position += 1
        return entry
