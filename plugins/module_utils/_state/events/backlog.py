# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The backlog of the hook ``on_event``. An event stays in it until the hook has succeeded for that event.

One run at a time has a lease on the backlog, so that the events arrive in order, and normally once.
"""

import secrets
import socket
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from ..._model.findings import Finding
from ..._model.results import StoredEvent
from ..document.clock import iso_time
from ..document.records import Backlog
from ..document.schema import State
from ..storage.store import StateStore
lazy from ..._io.process import is_process_running
lazy from .delivery_order import (
    find_excess,
)

MAX_EVENTS = 500
_OVERDUE_AFTER = 900.0


def new_event(event: str, node: str | None, reason: str, wall: float, by: str | None = None) -> StoredEvent:
    return {
        "id": secrets.token_hex(8),
        "time": iso_time(wall),
        "event": event,
        "node": node,
        "reason": reason,
        "observer": None,
        "operation": None,
        "by": by,
    }


def with_events(backlog: Backlog, events: Sequence[Mapping[str, Any]]) -> Backlog:
    """Return the backlog with more events, and without the oldest if it is full."""
    queued = (*backlog.events, *events)
    return drop_events(backlog._replace(events=queued), find_excess(queued, MAX_EVENTS))


def drop_events(backlog: Backlog, ids: Collection[str]) -> Backlog:
    kept = tuple(one for one in backlog.events if one["id"] not in ids)
    return backlog._replace(events=kept, missed=backlog.missed + len(ids))


def name_holder(pid: int, part: str = "") -> str:
    """Return the name under which a process of this machine holds a lease, or one of its parts that run at once."""
    return f"{pid}@{socket.gethostname()}{part and f'/{part}'}"


def has_holder_ended(holder: str) -> bool:
    pid, process = holder.partition("@")[0], holder.partition("/")[0]
    return pid.isdecimal() and process == name_holder(int(pid)) and is_process_running(int(pid)) is False


def name_event(event: Mapping[str, Any]) -> str:
    return f"the event {event['event']}" + (f" of {event['node']}" if event.get("node") else "")


def find_failed_event(state: State, now: float) -> Mapping[str, Any] | None:
    """Return the oldest waiting event for which the hook has failed."""
    if not (backlog := state.backlog):
        return None
    is_running = backlog.holder and backlog.until > now and not has_holder_ended(backlog.holder)
    running = list(state.hook_attempts)[-1:] if is_running else []
    failed = {key for key, one in state.hook_attempts.items() if one.times > (key in running)}
    return next((one for one in backlog.events if one["id"] in failed), None)


def describe_backlog(store: StateStore) -> Iterator[Finding]:
    """Yield a finding if the hook has failed, or if no run delivers the first event."""
    backlog, now = store.state.backlog, store.clock().wall
    if backlog and (event := find_failed_event(store.state, now)):
        yield Finding.from_template("state.events_waiting.failed", event=name_event(event), count=len(backlog.events))
    elif backlog and backlog.events and backlog.events[0]["time"] < iso_time(now - _OVERDUE_AFTER):
        yield Finding.from_template("state.events_waiting", count=len(backlog.events))
