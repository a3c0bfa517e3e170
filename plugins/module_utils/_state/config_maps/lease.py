# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The lock of a topology whose state is in the Kubernetes API: a lease, stored in the object that it guards.

Each write of the object is conditional, so a write that stores an intent also proves that the run still has the lock.
"""

import asyncio
import contextlib
import json
import os
import secrets
import threading
import time
from typing import NamedTuple

from ..._io.request_guard import RequestBlockedError
from ..document.clock import format_utc
from ..storage.backend import Lock, StateError
from ..storage.jobs import controller_name, describe_process
from .state_object import LOCK_KEY, Data, StateObject

DURATION = 45.0
"""Seconds, on the API server's clock, after which another run may take a lease that was not renewed."""
VALID_FOR = 30.0
"""Seconds, on the holder's clocks, for which the holder acts on a lease. The rest is for requests on their way."""
RENEWAL_INTERVAL = 5.0
_STALLED_AFTER = 15.0
"""Seconds without a renewal after which the holder is probably dead or frozen. It may still act until VALID_FOR."""
_RETRY_INTERVAL = 0.5


class LeaseRecord(NamedTuple):
    """The stored lease. ``run`` is the ID of the last run that acquired it, and ``until`` is 0 once it is released."""

    run: str = ""
    holder: str = ""
    until: float = 0.0


class Lease(Lock):
    def __init__(self, stored: StateObject) -> None:
        self._object = stored
        self._run = ""  # this run's ID while it has the lease, or believes so
        self._renewed = (0.0, 0.0)
        self._released = threading.Event()
        self._last_run: str | None = None

    def note_last_acquired_time(self) -> None:
        self.was_contended, self._last_run = False, None
        with contextlib.suppress(StateError):  # acquire() reports it
            record = self._decode(self._object.read())
            self._last_run = None if self._is_active(record) else record.run

    async def acquire(self, timeout: float) -> str | None:
        now = asyncio.get_running_loop().time
        end = now() + timeout
        self._object.expire_cache()  # a run that already has the lease must also see a new pause
        while not self._run:
            holder = self._try_to_acquire()
            if not holder or now() >= end:
                return holder
            await asyncio.sleep(_RETRY_INTERVAL)
        return None

    def describe_current_holder(self) -> str | None:
        record = self._decode(self._object.read())
        return record.holder if self._is_active(record) else None

    def check_still_held(self) -> None:
        # The monotonic clock stops while a laptop sleeps, and the wall clock can be set back.
        age = max(now - then for now, then in zip(_read_clocks(), self._renewed, strict=True))
        if self._run and age > VALID_FOR:
            raise RequestBlockedError(
                f"this run could not renew its lock in {self._object.location} in time, so it sent no more requests"
            )

    def check_owner(self, data: Data) -> None:
        """Raise ``StateError`` if this run acts as the holder, but the object shows that it has lost the lease."""
        if self._run and self._decode(data).run != self._run:
            self._renewed = (0.0, 0.0)
            problem = f"this run has lost its lock in {self._object.location} (option memory) to another run"
            raise StateError(problem, is_temporary=True)

    def release(self) -> None:
        def end_lease(data: Data) -> Data | None:
            record = self._decode(data)
            return _with_record(data, record._replace(until=0.0)) if record.run == run else None

        self._released.set()
        with self._object.mutex, contextlib.suppress(StateError):  # the lease then expires
            run, self._run = self._run, ""
            if run:
                self._object.modify(end_lease)

    def _try_to_acquire(self) -> str | None:
        """Take the lease if it is free. Otherwise, return the description of its holder."""
        run, started = secrets.token_hex(8), _read_clocks()
        found = LeaseRecord()

        def take_free_lease(data: Data) -> Data | None:
            nonlocal found
            record = self._decode(data)
            if record.run == run:  # the write took effect, but its response was lost
                return None
            found, now = record, self._object.clock().wall
            if self._is_active(record):
                return None
            holder = f"{describe_process(os.getpid(), controller_name())} (since {format_utc(now)})"
            return _with_record(data, LeaseRecord(run, holder, now + DURATION))

        self._object.expire_cache()
        self._object.modify(take_free_lease)
        current = self._decode(self._object.read())
        self.has_stalled_holder = current.until - DURATION + _STALLED_AFTER <= self._object.clock().wall
        if current.run != run:
            return found.holder or "another run"
        self.was_contended = found.run != self._last_run
        self._run, self._renewed, self._released = run, started, threading.Event()
        threading.Thread(target=self._keep_renewing, args=(self._released,), daemon=True).start()
        return None

    def _keep_renewing(self, released: threading.Event) -> None:
        while not released.wait(RENEWAL_INTERVAL):
            with self._object.mutex, contextlib.suppress(StateError):  # check_still_held() notices
                if not released.is_set():
                    self.renew()

    def renew(self) -> None:
        """Extend the lease, or raise ``StateError``."""

        def extend_lease(data: Data) -> Data:
            self.check_owner(data)
            return _with_record(data, self._decode(data)._replace(until=self._object.clock().wall + DURATION))

        started = _read_clocks()
        self._object.modify(extend_lease)
        # The response corrects the estimate of the server's time, which is far behind after this machine has slept.
        if self._decode(self._object.read()).until >= self._object.clock().wall + VALID_FOR:
            self._renewed = started

    def _is_active(self, record: LeaseRecord) -> bool:
        return record.until > self._object.clock().wall

    def _decode(self, data: Data) -> LeaseRecord:
        if LOCK_KEY not in data:
            return LeaseRecord()
        try:
            stored = json.loads(data[LOCK_KEY])
            record = LeaseRecord(str(stored["run"]), str(stored["holder"]), float(stored["until"]))
        except ValueError, TypeError, KeyError, OverflowError, RecursionError:
            raise self._object.damaged_error(kind=StateError) from None
        # After the API server's clock was set back, a dead holder's lease would otherwise seem to last and last.
        if not record.until < self._object.clock().wall + 100 * DURATION:
            raise self._object.damaged_error(kind=StateError)
        return record


def _with_record(data: Data, record: LeaseRecord) -> Data:
    return {**data, LOCK_KEY: json.dumps(record._asdict())}


def _read_clocks() -> tuple[float, float]:
    return time.monotonic(), time.time()
