# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stores the holds on steps that did harm, and the baseline against which later runs check the last steps."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence, Set

from ..._io.run_context import RunMode
from ..._model.harm import Baseline, Harm, Hold, HoldStatus, StepKey
from ..._model.plan import CONNECT
from ..._model.results import HoldResult
from ..document.clock import iso_time
from ..document.schema import State
from ..storage.store import StateStore
lazy from ..._io.commands import renderer_for
lazy from ..._model.messages.renderer import Renderer

_FIRST_DELAY, _LONGEST_DELAY = 60.0, 3600.0
"""Seconds for which a step waits after it has cost links. The delay doubles each time."""
_RETENTION = 86400.0
"""Seconds for which a hold that is over still counts towards the next delay."""


class Holds:
    """The holds and the baseline of one topology."""

    def __init__(self, store: StateStore) -> None:
        self._store = store
        self._preview: State | None = None

    @property
    def is_read_only(self) -> bool:
        """Whether changes last only for this run, so that it can predict a real run."""
        return self._store.mode in (RunMode.INSPECT, RunMode.CHECK)

    @property
    def baseline(self) -> Baseline | None:
        return self._state.baseline

    def statuses(self) -> Sequence[HoldStatus]:
        holds = self._state.holds
        now = self._store.clock().wall if holds else 0.0
        return [HoldStatus(one, one.until is not None and one.until <= now) for one in holds]

    def _describe(self, hold: Hold) -> str:
        """Return a hold's message. The command has a line of its own, which reports do not wrap."""
        return f"{self._renderer.message(hold.refusal, with_step=False)}\n{self._renderer.step(hold.refusal)}"

    def describe_release(self, hold: Hold) -> str:
        return f"{self._renderer.advice(hold.refusal)}.\n{self._renderer.step(hold.refusal)}"

    def summarize(self) -> list[HoldResult]:
        """Return the holds that are in force, for the module's result."""
        return [
            {
                "action": hold.kind,
                "operation": hold.operation,
                "nodes": list(hold.nodes),
                "since": iso_time(hold.since),
                "until": None if hold.until is None else iso_time(hold.until),
                "detail": self._describe(hold),
            }
            for hold, is_due in self.statuses()
            if not is_due
        ]

    def replace_baseline(self, old: Baseline | None, new: Baseline | None) -> None:
        """Store the baseline ``new``, unless another run has meanwhile replaced ``old``."""

        def change(state: State) -> None:
            if not old or state.baseline == old:
                state.baseline = new

        self._update(change)

    def hold_steps(self, harm: Harm) -> Sequence[Hold]:
        """Hold the steps that did the harm, and return their holds. Only lost links are tried again by a timer."""
        now = self._store.clock().wall
        groups: dict[tuple[str, str | None, int], list[str]] = defaultdict(list)
        for step in harm.steps:
            attempts = 1 + max((hold.attempts for hold in self._state.holds if hold.covers(step)), default=0)
            groups[step.kind, step.operation, attempts].append(step.node)
        added = [
            Hold(
                kind,
                tuple(nodes),
                operation,
                harm.loss,
                now,
                now + min(_FIRST_DELAY * 2 ** min(attempts - 1, 16), _LONGEST_DELAY) if harm.mesh else None,
                attempts,
                harm.mesh if kind == CONNECT else (),
            )
            for (kind, operation, attempts), nodes in groups.items()
        ]

        def change(state: State) -> None:
            state.holds = [*_without_steps(state.holds, frozenset(harm.steps)), *added]

        self._update(change, synced=True)
        return added

    def release(self, find_nodes: Callable[[Hold], Iterable[str]]) -> None:
        """End each hold for the nodes that ``find_nodes`` returns, and drop the holds that ended long ago."""
        holds = self._state.holds
        oldest = self._store.clock().wall - _RETENTION if holds else 0.0
        steps = {
            StepKey(hold.kind, node, hold.operation)
            for hold in holds
            for node in (hold.nodes if hold.until is not None and hold.until < oldest else find_nodes(hold))
        }
        if steps:
            self._update(lambda state: setattr(state, "holds", _without_steps(state.holds, steps)))

    def clear(self) -> None:
        """End all holds, because a person has asked for that."""
        self.release(lambda hold: hold.nodes)

    @property
    def _renderer(self) -> Renderer:
        return renderer_for(self._store.context, self._store.state.topology)

    @property
    def _state(self) -> State:
        return self._preview or self._store.state

    def _update(self, change: Callable[[State], None], synced: bool = False) -> None:
        if self.is_read_only:
            self._preview = State(holds=self._state.holds, baseline=self.baseline)
            change(self._preview)
        else:
            self._store.update(change, synced=synced)


def _without_steps(holds: Iterable[Hold], steps: Set[StepKey]) -> list[Hold]:
    kept = (
        hold._replace(nodes=tuple(node for node in hold.nodes if StepKey(hold.kind, node, hold.operation) not in steps))
        for hold in holds
    )
    return [hold for hold in kept if hold.nodes]
