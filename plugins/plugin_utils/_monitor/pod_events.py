# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Publishes what the loops do as Kubernetes Events of their pod, which ``kubectl describe pod`` shows."""

from __future__ import annotations

import json
import threading
import time
from collections.abc import Callable
from contextlib import closing
from typing import Any, NamedTuple

from ...module_utils._io.http import HttpChannel
from ...module_utils._io.text import make_printable
from ...module_utils._kubernetes.auth import build_pod_connection
from ...module_utils._kubernetes.diagnostics import status_message
from ...module_utils._kubernetes.list_requests import ApiError, translate_request_errors
from ...module_utils._model.errors import ClusterError
from ...module_utils._results.events import utc_now
from .._report.markup import truncate

_COMPONENT = "selfheal-cluster"
_TIMEOUT = 10.0
_BURST, _SECONDS_PER_EVENT = 25, 10.0
"""The rate limit: this many requests at once, and then one at this interval."""
_MAX_MESSAGE_LENGTH = 1000
_MAX_MERGED = 5
_MAX_REMEMBERED = 1000
_NOT_FOUND = 404

Send = Callable[[str, str, dict[str, Any]], None]
"""Sends a request for an Event, given its method, the Event's name and the body. It raises ``ClusterError``."""


class _Kind(NamedTuple):
    """Events of one kind are merged while they wait."""

    subject: str
    reason: str
    is_warning: bool


class PodEvents:
    """A rate-limited queue of Events. A repeated Event raises the count of the first, as Kubernetes's own do.

    :param pod: ``NAMESPACE/NAME/UID``. ``kubectl describe`` selects Events by the UID.
    :param log: receives the cause when publishing begins to fail.
    """

    def __init__(self, pod: str, log: Callable[[str], None], send: Send | None = None) -> None:
        self._namespace, self._pod, self._uid = pod.split("/")
        self._log = log
        self._send = send or self._send_to_api_server
        self._lock = threading.Lock()
        self._waiting: dict[_Kind, tuple[list[str], int]] = {}
        self._published: dict[tuple[_Kind, str], tuple[str, int]] = {}
        self._allowance, self._refilled_at = float(_BURST), time.monotonic()
        self._is_failing = False

    def add(self, subject: str, reason: str, message: str, is_warning: bool) -> None:
        """Queue an Event, without waiting for the API server. The caller must have masked any secrets."""
        kind = _Kind(subject, reason, is_warning)
        with self._lock:
            messages, omitted = self._waiting.get(kind, ([], 0))
            messages = [*(one for one in messages if one != message), message]
            self._waiting[kind] = messages[-_MAX_MERGED:], omitted + len(messages[:-_MAX_MERGED])

    def publish(self) -> None:
        """Send the queued Events, oldest first, as far as the rate limit allows. Only one thread may call this."""
        now = time.monotonic()
        self._allowance = min(_BURST, self._allowance + (now - self._refilled_at) / _SECONDS_PER_EVENT)
        self._refilled_at = now
        while self._waiting and self._allowance >= 1:
            with self._lock:
                kind = next(iter(self._waiting))
                messages, omitted = self._waiting.pop(kind)
            self._allowance -= 1
            text = "; ".join(messages) + (f"; and {omitted} more in the log" if omitted else "")
            try:
                self._create_or_count(kind, truncate(make_printable(text, " "), _MAX_MESSAGE_LENGTH))
            except ClusterError as error:
                if not self._is_failing:
                    self._log(f"Events are not published until this is fixed, but the loops continue: {error}")
                self._is_failing = True
                with self._lock:
                    self._waiting.setdefault(kind, (messages, omitted))
                return
            self._is_failing = False

    def _create_or_count(self, kind: _Kind, message: str) -> None:
        name, count = self._published.pop((kind, message), ("", 0))
        if name:
            try:
                self._send("PATCH", name, {"count": count + 1, "lastTimestamp": utc_now()})
            except ApiError as error:
                if error.status != _NOT_FOUND:
                    raise
                name, count = "", 0  # the API server deletes an Event after an hour
        if not name:
            name = f"{self._pod}.{time.time_ns():x}"
            self._send("POST", "", self._build_event(name, kind, message))
        self._published[kind, message] = name, count + 1
        if len(self._published) > _MAX_REMEMBERED:
            del self._published[next(iter(self._published))]

    def _build_event(self, name: str, kind: _Kind, message: str) -> dict[str, Any]:
        pod = {"apiVersion": "v1", "kind": "Pod", "namespace": self._namespace, "name": self._pod, "uid": self._uid}
        return {
            "apiVersion": "v1",
            "kind": "Event",
            "metadata": {"name": name, "namespace": self._namespace},
            "involvedObject": pod,
            "type": "Warning" if kind.is_warning else "Normal",
            "reason": kind.reason,
            "message": message,
            "source": {"component": _COMPONENT},
            "count": 1,
            **dict.fromkeys(("firstTimestamp", "lastTimestamp"), utc_now()),
        }

    def _send_to_api_server(self, method: str, name: str, body: dict[str, Any]) -> None:
        connection = build_pod_connection()  # each time, because the kubelet renews the token
        what = f"write events in namespace {self._namespace!r}"
        url = f"{connection.host}/api/v1/namespaces/{self._namespace}/events/{name}".rstrip("/")
        headers = connection.headers_for_urllib3()
        headers["Content-Type"] = "application/merge-patch+json" if name else "application/json"
        options = {"body": json.dumps(body).encode(), "headers": headers, "retries": False, "redirect": False}
        try:
            with translate_request_errors(connection, what, _TIMEOUT), closing(HttpChannel()) as channel:
                response = channel.run(
                    _TIMEOUT, lambda: connection.pool.request(method, url, timeout=_TIMEOUT, **options)
                )
        finally:
            connection.pool.clear()
        if response.status not in (200, 201):
            message = status_message(connection, response.data, response.headers)
            raise ApiError(f"{what}: {connection.host} answered {response.status}: {message}", response.status)
