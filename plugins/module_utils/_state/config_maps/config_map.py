# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The back end that keeps a topology's state in a Kubernetes ConfigMap, where every controller can reach it."""

import contextlib
import math
from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime
from functools import partial
from typing import Any

from ..._kubernetes.config_maps import ConfigMap
from ..._model.findings import Finding
from ..document.clock import ClockReading
from ..document.records import StateUser
from ..document.restores import identify_object, is_restored_object
from ..document.schema import DamagedStateError, NewerVersionError, State, decode_state, encode_state
from ..storage.backend import Change, ForeignStateError, Lock, StateBackend, StateError, StoredState
from .lease import Lease
from .namespace import StateNamespace
from .ownership import Ownership, describe_other_cluster
from .state_object import HISTORY_KEY, STATE_KEY, Data, StateObject

SIGN_OF_LIFE_INTERVAL = 300.0
"""Seconds between the writes of runs that learn nothing new. These keep the topology's claims valid."""
_MAX_STATE_BYTES = 900 * 1024
_MAX_HISTORY_BYTES = 64 * 1024
"""With the state and the lock, this stays below the 1 MiB that a ConfigMap can hold."""


class StateConfigMap(StateBackend):
    """A topology's ConfigMap. With ``ownership``, reads and updates fail if it belongs to another cluster."""

    is_remote = True
    write_delay = SIGN_OF_LIFE_INTERVAL

    def __init__(self, namespace: StateNamespace, topology: str, ownership: Ownership | None = None) -> None:
        self._object = StateObject(namespace, topology)
        self._lease = Lease(self._object)
        self._delayed: tuple[str | None, bytes] | None = None  # a stored document, and its unwritten successor
        self._ownership = ownership
        self._has_connected = self._has_read = False
        self.location = self._object.location
        self.group = namespace

    def clock(self) -> ClockReading:
        if not self._has_connected:
            self._has_connected = True
            with contextlib.suppress(StateError):  # read() reports it
                self._object.read()
        return self._object.clock()

    def create_lock(self) -> Lock:
        return self._lease

    def expire_cache(self) -> None:
        self._object.expire_cache()

    def read(self, now: ClockReading) -> State | None:
        is_first, self._has_read = not self._has_read, True
        with self._object.mutex:
            data = self._object.read()
            self._lease.describe_current_holder()  # a damaged lock makes the whole object unusable
            time = self._on_server_clock(now)
            state = self._decode(self._newest_document(data), time)
            if state:
                if self._ownership and is_first:  # later reads come from rounds, which poll the source themselves
                    self._ownership.poll_if_in_doubt(state)
                self._check_owner(state, time)
                self._restart_timers_if_restored(state, time)
            return state

    def update(self, change: Change, now: ClockReading, synced: bool) -> State:
        state = State()

        def change_document(data: Data) -> Data | None:
            nonlocal state
            self._lease.check_owner(data)
            time = self._on_server_clock(now)
            state = self._decode(self._newest_document(data), time) or State()
            users = self._check_owner(state, time)
            is_restored = STATE_KEY in data and self._restart_timers_if_restored(state, time)
            facts = _facts(state, time)
            change(state)
            state.users, state.container = users, identify_object(self._object.read_metadata())
            document = _encode_to_fit(state, time)
            stored = self._decode(data[STATE_KEY].encode(), time) if STATE_KEY in data else None
            if synced or is_restored or not stored or _facts(state, time) != facts or _has_newer_times(stored, state):
                return {**data, STATE_KEY: document.decode()}
            self._delayed = data[STATE_KEY], document
            return None

        self._object.modify(change_document)
        return state

    def check_writable(self) -> None:
        self._object.check_writable()

    def read_history(self) -> bytes:
        try:
            return self._object.read().get(HISTORY_KEY, "").encode()
        except StateError:
            return b""

    def append_history(self, lines: bytes) -> None:
        def add_lines(data: Data) -> Data:
            history = data.get(HISTORY_KEY, "").encode() + lines
            if len(history) > _MAX_HISTORY_BYTES:
                history = history[-_MAX_HISTORY_BYTES:].partition(b"\n")[2]
            return {**data, HISTORY_KEY: history.decode(errors="replace")}

        try:
            self._object.modify(add_lines)
        except StateError as error:
            self.warn(Finding.from_template("state.log_not_written", path=self.location, problem=str(error)))

    def list_states(self, exact: bool) -> Iterator[StoredState]:
        namespace = self._object.namespace
        for name, found in namespace.list_objects(exact).items():
            document = (found.get("data") or {}).get(STATE_KEY)
            if document is not None:
                location, age = f"{namespace.location}/{name}", partial(self._age, found)
                yield StoredState(location, document.encode(), age, namespace.delete_command(name))

    def open_other(self, location: str, topology: str) -> StateBackend:
        return StateConfigMap(self._object.namespace, topology)

    def _check_owner(self, state: State, now: ClockReading) -> list[StateUser]:
        """Return the users that a write stores, or raise ``ForeignStateError``."""
        users = self._ownership.admit(state, now) if self._ownership else state.users
        if users is None:
            command = self._object.namespace.delete_command(self._object.name)
            raise ForeignStateError(describe_other_cluster(self.location, state, command))
        return users

    def _restart_timers_if_restored(self, state: State, now: ClockReading) -> bool:
        metadata = self._object.read_metadata()
        created = datetime.fromisoformat(metadata["creationTimestamp"]).timestamp()
        if not is_restored_object(state, metadata, STATE_KEY, created, now):
            return False
        if state.has_running_timers:
            self.warn(Finding.from_template("state.state_reset.restored", path=self.location))
        state.reset_polls()
        return True

    def _on_server_clock(self, now: ClockReading) -> ClockReading:
        """Correct a reading that was taken before the API server first responded, for example during an outage."""
        return now._replace(wall=self._object.clock().to_unix_time(now.seconds))

    def _newest_document(self, data: Data) -> bytes | None:
        stored = data.get(STATE_KEY)
        if self._delayed and self._delayed[0] == stored:
            return self._delayed[1]
        return None if stored is None else stored.encode()

    def _decode(self, document: bytes | None, now: ClockReading) -> State | None:
        try:
            return None if document is None else decode_state(document, now)
        except DamagedStateError:
            raise self._object.damaged_error() from None
        except NewerVersionError:
            raise self._object.newer_version_error() from None

    def _age(self, found: ConfigMap) -> float:
        metadata = found["metadata"]
        times = [metadata["creationTimestamp"], *(one.get("time", "") for one in metadata.get("managedFields") or ())]
        return self.clock().wall - datetime.fromisoformat(max(times)).timestamp()


def _encode_to_fit(state: State, now: ClockReading) -> bytes:
    """Encode the state. If it is too large, drop what no removal needs: last members, old lists and departures."""
    while True:
        document = encode_state(state, now)
        if len(document) > _MAX_STATE_BYTES and state.last_members:
            state.last_members = None
            continue
        if len(document) <= _MAX_STATE_BYTES or (len(state.polls.lists) < 2 and not state.left):
            return document
        del state.polls.lists[: len(state.polls.lists) // 2]
        state.left = dict(sorted(state.left.items(), key=lambda item: item[1])[(len(state.left) + 1) // 2 :])


def _has_newer_times(stored: State, state: State) -> bool:
    """Return True if other runs need to see the times that have advanced since the state was stored."""

    def is_due(written: float | None, current: float | None) -> bool:
        return current is not None and current - (-math.inf if written is None else written) >= SIGN_OF_LIFE_INTERVAL

    has_new_poll = abs((state.polls.last or 0.0) - (stored.polls.last or 0.0)) > 0.01
    is_new_run = (state.ran or 0.0) - (stored.ran or 0.0) > 5  # unstored runs behind a cache would look like an outage
    return (
        is_due(stored.ran, state.ran)
        or is_due(stored.scheduled, state.scheduled)
        or any(is_due(one.until, state.replicas.get(pod, one).until) for pod, one in stored.replicas.items())
        or (state.has_running_timers and (has_new_poll or is_new_run))
    )


def _facts(state: State, now: ClockReading) -> tuple[Any, ...]:
    """Return the state without the times and counters that advance with every run."""
    polls = state.polls
    rest = State(
        **{
            **vars(state),
            **dict.fromkeys(("ran", "scheduled", "verdict")),
            "longest": {},
            "gaps": [],
            "schedule_gaps": state.schedule_gaps and [],
            "container": {},
            "data_revision": state.data_revision and state.data_revision._replace(number=0),
            "replicas": {pod: one._replace(until=0.0) for pod, one in state.replicas.items()},
            "polls": replace(polls, counted=0.0, last=None, answers=(), lists=[], returns=[]),
        }
    )
    ttls = {question: answer.ttl for question, answer in state.longest.items()}
    return encode_state(rest, now), polls.nodes_in_last_poll, ttls, state.verdict and state.verdict.word
