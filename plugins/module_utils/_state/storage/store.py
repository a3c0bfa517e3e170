# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Holds a topology's current state, and falls back to in-memory state while the back end is unusable."""

from collections.abc import Callable

from ..._io.run_context import BY_HAND, RunContext, RunMode
from ..._model.findings import Finding
from ..document.clock import ClockReading
from ..document.records import Definition
from ..document.schema import State
from .backend import Change, ForeignStateError, LostStateError, StateBackend, StateError

_KEPT_LABELS = 32
_UNWRITABLE_CONSEQUENCE = (
    "Until this is fixed, this run's state is not shared with other runs, and the absence timers of missing members "
    "restart from zero"
)
_UNREADABLE_CONSEQUENCE = (
    "The state may hold a pause or an unfinished change, so until this is fixed, runs remove no node, and do not "
    "change clusters such as etcd, RabbitMQ or Redis. They still connect Erlang nodes"
)


class StateStore:
    """Writes each update of the state to the back end, if that is usable.

    ``backend``: None while it is unusable.
    ``problem``: the last error that made the back end unusable.
    ``label``: the run's cluster file or schedule, if the state is to remain this file's (see ``namesakes.py``).
    ``has_missed_updates``: whether the last :meth:`read_latest_state` failed.
    ``mode``: the mode of the reconciler's run, if one has begun. It decides what the state's services store.
    ``is_remote``, ``write_delay``, ``reserve``: see :class:`StateBackend`.
    ``only_reads``: the topology's definition, if this run comes from a cluster file and only reads the cluster.
    """

    def __init__(
        self,
        topology: str,
        backend: StateBackend | None,
        clock: Callable[[], ClockReading],
        warn: Callable[[Finding], None],
        context: RunContext = BY_HAND,
    ) -> None:
        self.clock = backend.clock if backend else clock
        self.backend, self.context = backend, context
        self.problem = self.label = ""
        self._is_lost = self._is_foreign = False
        self.is_remote = bool(backend and backend.is_remote)
        self.write_delay = backend.write_delay if backend else 0.0
        self.reserve = backend.reserve if backend else None
        self.has_missed_updates = self._has_own_copy = False
        self.mode: RunMode | None = None
        self.only_reads: Definition | None = None
        self.state = State(topology)
        self._topology = topology
        self._configured = backend
        self._warn = warn
        self._has_unwritten = False
        self._has_started = False
        self._is_unreadable = False
        if backend:
            backend.warn = warn
            try:
                self.state = backend.read(self.clock()) or self.state
            except StateError as error:
                self.stop_using_backend(error)

    @property
    def is_out_of_reach(self) -> bool:
        """Whether other runs may have stored a pause, a claim or an intent that this run cannot see."""
        return (self.is_remote or self._is_unreadable) and not self.backend

    @property
    def is_lost(self) -> bool:
        """Whether the state is damaged, so that no run may change the cluster until a person resets it."""
        return self._is_lost and not self.backend

    @property
    def is_foreign(self) -> bool:
        """Whether the state belongs to another cluster. It then counts as lost too."""
        return self._is_foreign and not self.backend

    @property
    def is_unusable(self) -> bool:
        """Whether the state has a back end, which updates do not reach at present."""
        return bool(self._configured) and not self.backend

    def start_round(self) -> None:
        """Make the next update see what other runs have written, and try the back end again after a failure."""
        if self._configured and self._has_started:
            self._configured.expire_cache()
        self._has_started = True
        self.retry_backend()

    def retry_backend(self) -> None:
        self.backend = self._configured

    def read_latest_state(self) -> State | None:
        """Read the state again, or return None if that fails. The next update reports the error."""
        if not self._configured:
            return None
        self._configured.expire_cache()
        self.has_missed_updates = False
        try:
            return self._configured.read(self.clock())
        except StateError:
            self.has_missed_updates = True
            return None

    def update(self, change: Change, now: ClockReading | None = None, synced: bool = False) -> None:
        """Apply a change to the newest state. With ``synced``, wait until the change is durable."""
        now = now or self.clock()

        def merge_unsaved_state_and_update(stored: State) -> None:
            stored.topology = self._topology
            if self._has_unwritten and self.is_remote:
                stored.reset_polls()  # the rest is older than what other controllers have stored meanwhile
            elif self._has_unwritten:
                stored.merge_unsaved_state(self.state)
            self._record_kind_of_run(stored)
            if self.label and self.label not in stored.files:
                stored.files = [*stored.files, self.label][-_KEPT_LABELS:]
            change(stored)

        if self.backend:
            try:
                if self.context.skips_writes or self.mode is RunMode.CHECK:
                    change(self._read_own_copy(self.backend, now))
                    return
                self.state = self.backend.update(merge_unsaved_state_and_update, now, synced)
                self._has_unwritten = False
                return
            except StateError as error:
                self.stop_using_backend(error)
        change(self.state)
        self._has_unwritten = True

    def _read_own_copy(self, backend: StateBackend, now: ClockReading) -> State:
        """Read the state once, and fail as a write would, so that check mode predicts the refusals of a real run."""
        if not self._has_own_copy:
            state = backend.read(now)
            backend.check_writable()
            self.state, self._has_own_copy = state or State(self._topology), True
        return self.state

    def replace_state(
        self, compute: Callable[[State], State], now: ClockReading | None = None, synced: bool = False
    ) -> None:
        """Like :meth:`update`, but with a function that returns the next state."""
        self.update(lambda state: vars(state).update(vars(compute(state))), now, synced)

    def update_or_fail(self, change: Change) -> None:
        """Apply a change to the stored state, outside a round, or raise ``StateError``."""
        if not self._configured:
            raise StateError("the topology has no stored state (option memory)")
        self._configured.expire_cache()
        self.retry_backend()
        self.state = self._configured.update(change, self.clock(), False)

    def _record_kind_of_run(self, stored: State) -> None:
        own, earlier = self.only_reads, stored.only_read
        is_same_file = own and earlier and (own.machine, own.path) == (earlier.machine, earlier.path)
        stored.only_read = own if stored.saved is None or is_same_file else None

    def stop_using_backend(self, error: StateError) -> None:
        """Warn that the back end is unusable, and keep the state in memory from now on.

        The state starts from the stored state if that is still readable, plus the updates that could not be written.
        """
        self.backend, self.problem, self._is_lost = None, str(error), isinstance(error, LostStateError)
        self._is_foreign = isinstance(error, ForeignStateError)
        stored = None if self.is_remote else self.read_latest_state()
        self._is_unreadable = self.has_missed_updates
        consequence = _UNREADABLE_CONSEQUENCE if self.is_out_of_reach else _UNWRITABLE_CONSEQUENCE
        if not self._is_foreign:  # the run fails with this error
            self._warn(error.to_finding("Until then, runs change nothing" if self._is_lost else consequence))
        if not self._has_unwritten:
            # Discard the polls: while the back end is unusable, no run can record that a node is listed again.
            self.state = stored or self.state
            self.state.reset_polls()
        elif stored:
            stored.merge_unsaved_state(self.state)
            stored.polls = self.state.polls
            self.state = stored
