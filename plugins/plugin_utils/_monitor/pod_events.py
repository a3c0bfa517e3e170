# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Publishes what the loops do as Kubernetes Events of their pod, which ``kubectl describe pod`` shows."""

import json
import threading
import time
from collections.abc import Callable, Iterable
from contextlib import closing
from typing import Any, NamedTuple

from ...module_utils._io.http import HttpChannel
from ...module_utils._io.text import make_printable, truncate
from ...module_utils._kubernetes.api_timeout import api_timeout
from ...module_utils._kubernetes.auth import build_pod_connection
from ...module_utils._kubernetes.diagnostics import status_message
from ...module_utils._kubernetes.list_requests import ApiError, translate_request_errors
from ...module_utils._model.errors import ClusterError
from ...module_utils._results.events import utc_now

_COMPONENT = "selfheal-cluster"
_BURST, _SECONDS_PER_EVENT = 25, 10.0
"""The rate limit: this many Events at once, and then one at this interval. Failed requests do not count."""
_RETRY_SECONDS = 5.0
_MAX_MESSAGE_LENGTH = 1000
_MAX_MERGED = 5
_MAX_REMEMBERED = 1000
_NOT_FOUND = 404

type Send = Callable[[str, str, dict[str, Any]], None]
"""Sends a request for an Event, given its method, the Event's name and the body. It raises ``ClusterError``."""


class _Kind(NamedTuple):
    """Events of one kind are merged while they wait."""

    subject: str
    reason: str
    is_warning: bool


class _Batch(NamedTuple):
    """The newest messages of one kind, the number of older ones, and the times of the first and the last."""

    messages: list[str]
    omitted: int
    first: str
    last: str

    def merge(self, other: _Batch) -> _Batch:
        older, newer = sorted((self, other), key=lambda batch: batch.last)
        messages = [*(one for one in older.messages if one not in newer.messages), *newer.messages]
        omitted = self.omitted + other.omitted + len(messages[:-_MAX_MERGED])
        return _Batch(messages[-_MAX_MERGED:], omitted, min(self.first, other.first), newer.last)

    @property
    def text(self) -> str:
        rest = f"; and {self.omitted} more in the log" if self.omitted else ""
        share = (_MAX_MESSAGE_LENGTH - len(rest) + 2) // len(self.messages) - 2
        return "; ".join(truncate(make_printable(one, " "), share) for one in self.messages) + rest


class PodEvents:
    """A rate-limited queue of Events. A repeated Event raises the count of the first, as Kubernetes's own do.

    An Event has the time at which it was queued, however much later it is sent.

    :param pod: ``NAMESPACE/NAME/UID``. ``kubectl describe`` selects Events by the UID.
    :param log: receives the cause when publishing begins to fail.
    """

    def __init__(self, pod: str, log: Callable[[str], None], send: Send | None = None) -> None:
        self._namespace, self._pod, self._uid = pod.split("/")
        self._log = log
        self._send = send or self._send_to_api_server
        self._lock = threading.Lock()
        self._waiting: dict[_Kind, _Batch] = {}
        self._in_flight: list[tuple[_Kind, _Batch]] = []
        self._published: dict[tuple[_Kind, str], tuple[str, int]] = {}
        self._allowance, self._refilled_at = float(_BURST), time.monotonic()
        self._failed_at: float | None = None

    def add(self, subject: str, reason: str, message: str, is_warning: bool) -> None:
        """Queue an Event, without waiting for the API server. The caller must have masked any secrets."""
        now = utc_now()
        with self._lock:
            _merge_into(self._waiting, _Kind(subject, reason, is_warning), _Batch([message], 0, now, now))

    def take_waiting(self) -> list[Any]:
        """Empty the queue, and return its Events as JSON data for :meth:`restore` in another process."""
        with self._lock:
            waiting, self._waiting = self._waiting, {}
            return [*waiting.items(), *self._in_flight]

    def restore(self, events: Iterable[Any]) -> None:
        for kind, batch in events:
            with self._lock:
                _merge_into(self._waiting, _Kind(*kind), _Batch(*batch))

    def publish(self) -> None:
        """Send the queued Events, oldest first, as far as the rate limit allows. Only one thread may call this."""
        now = time.monotonic()
        self._allowance = min(_BURST, self._allowance + (now - self._refilled_at) / _SECONDS_PER_EVENT)
        self._refilled_at = now
        if self._failed_at is not None and now - self._failed_at < _RETRY_SECONDS:
            return
        while self._allowance >= 1 and (event := self._take_next()):
            try:
                self._create_or_count(*event)
            except ClusterError as error:
                if self._failed_at is None:
                    self._log(f"Events are not published until this is fixed, but the loops continue: {error}")
                self._failed_at = time.monotonic()
                # An Event that the server rejects must not hold up the others.
                self._put_back(*event, is_next=not isinstance(error, ApiError) or error.is_outage)
                return
            self._allowance, self._failed_at, self._in_flight = self._allowance - 1, None, []

    def _take_next(self) -> tuple[_Kind, _Batch] | None:
        """Remove the next Event from the queue. If not all can be sent now, merge all Events with its reason."""
        with self._lock:
            if not self._waiting:
                return None
            kind, is_backlog = next(iter(self._waiting)), len(self._waiting) > self._allowance
            batch = self._waiting.pop(kind)
            for other in [one for one in self._waiting if is_backlog and one[1:] == kind[1:]]:
                batch = batch.merge(self._waiting.pop(other))
            self._in_flight = [(kind, batch)]
            return kind, batch

    def _put_back(self, kind: _Kind, batch: _Batch, is_next: bool) -> None:
        with self._lock:
            _merge_into(self._waiting, kind, batch)
            if is_next:
                self._waiting = {kind: self._waiting[kind], **self._waiting}
            self._in_flight = []

    def _create_or_count(self, kind: _Kind, batch: _Batch) -> None:
        key = kind, batch.text
        name, count = self._published.get(key, ("", 0))
        if name:
            try:
                self._send("PATCH", name, {"count": count + 1, "lastTimestamp": batch.last})
            except ApiError as error:
                if error.status != _NOT_FOUND:
                    raise
                name, count = "", 0  # the API server deletes an Event after an hour
        if not name:
            name = f"{self._pod}.{time.time_ns():x}"
            self._send("POST", "", self._build_event(name, kind, batch))
        self._published.pop(key, None)  # the entries are in the order of their last use
        self._published[key] = name, count + 1
        if len(self._published) > _MAX_REMEMBERED:
            del self._published[next(iter(self._published))]

    def _build_event(self, name: str, kind: _Kind, batch: _Batch) -> dict[str, Any]:
        pod = {"apiVersion": "v1", "kind": "Pod", "namespace": self._namespace, "name": self._pod, "uid": self._uid}
        return {
            "apiVersion": "v1",
            "kind": "Event",
            "metadata": {"name": name, "namespace": self._namespace},
            "involvedObject": pod,
            "type": "Warning" if kind.is_warning else "Normal",
            "reason": kind.reason,
            "message": batch.text,
            "source": {"component": _COMPONENT},
            "count": 1,
            "firstTimestamp": batch.first,
            "lastTimestamp": batch.last,
        }

    def _send_to_api_server(self, method: str, name: str, body: dict[str, Any]) -> None:
        connection = build_pod_connection()  # each time, because the kubelet renews the token
        timeout, what = api_timeout(), f"write events in namespace {self._namespace!r}"
        url = f"{connection.host}/api/v1/namespaces/{self._namespace}/events/{name}".rstrip("/")
        headers = connection.headers_for_urllib3()
        headers["Content-Type"] = "application/merge-patch+json" if name else "application/json"
        options = {"body": json.dumps(body).encode(), "headers": headers, "retries": False, "redirect": False}
        try:
            with translate_request_errors(connection, what, timeout), closing(HttpChannel()) as channel:
                response = channel.run(
                    timeout, lambda: connection.pool.request(method, url, timeout=timeout, **options)
                )
        finally:
            connection.pool.clear()
        if response.status not in (200, 201):
            message = status_message(connection, response.data, response.headers)
            raise ApiError(f"{what}: {connection.host} answered {response.status}: {message}", response.status)


def _merge_into(waiting: dict[_Kind, _Batch], kind: _Kind, batch: _Batch) -> None:
    waiting[kind] = waiting[kind].merge(batch) if kind in waiting else batch
