# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and writes the ConfigMaps of one namespace, and reads the API server's clock from its responses.

https://kubernetes.io/docs/reference/using-api/api-concepts/#updates-to-existing-resources
"""

import json
import threading
import time
from collections.abc import Callable, Mapping
from contextlib import closing
from email.utils import parsedate_to_datetime
from functools import partial
from typing import Any
from urllib.parse import urlencode

lazy import urllib3

from .._io.http import HttpChannel
from .api_timeout import TIMEOUT_VARIABLE, api_timeout
from .auth import ApiConnection
from .credential_plugin import evict_tokens
from .diagnostics import http_error_advice, status_message
from .list_requests import ApiError, ApiResponse, check_list_deadline, send_with_retries, translate_request_errors
from .names import FIELD_MANAGER

type ConfigMap = dict[str, Any]

_MAX_CONNECTIONS = 8
_CONNECTION_LIFETIME = 60.0
"""Seconds after which the credentials are read again, because tokens and certificates are renewed."""
_PAGE_SIZE = 1000
_MAX_CLOCK_ERROR = 2.0
"""The header ``Date`` has whole seconds, so a smaller difference does not show that a clock has moved."""
_UNAUTHORIZED, _FORBIDDEN, _NOT_FOUND, _CONFLICT = 401, 403, 404, 409


class ConflictError(Exception):
    """Another client has created, changed or deleted the object since it was read."""


class ConfigMapClient:
    """A thread-safe client. Its requests raise ``ClusterError``, with the cause.

    After a timeout, the server gets no requests for as long again.

    :param connect: builds the connection to the API server.
    """

    def __init__(self, connect: Callable[[], ApiConnection], namespace: str) -> None:
        self.namespace = namespace
        self._connect = connect
        self._lock = threading.Lock()
        self._slots = threading.Semaphore(_MAX_CONNECTIONS)
        self._connection: ApiConnection | None = None
        self._connected_at = 0.0
        self._clock_offset: float | None = None
        self._timed_out: tuple[float, str] | None = None

    def server_time(self) -> float | None:
        """Return the API server's Unix time, which is up to a second behind, or None before the first response."""
        return None if self._clock_offset is None else time.monotonic() + self._clock_offset

    def get(self, name: str) -> ConfigMap | None:
        return self._request("get", "GET", f"/{name}")

    def list(self, label_selector: str) -> dict[str, ConfigMap]:
        """Return the matching objects by name."""
        found, query = {}, {"labelSelector": label_selector, "limit": str(_PAGE_SIZE)}
        what, started = f"list configmaps in namespace {self.namespace!r}", time.monotonic()
        while True:
            page = self._request("list", "GET", f"?{urlencode(query)}") or {}
            found.update({item["metadata"]["name"]: item for item in page.get("items") or ()})
            query["continue"] = page["metadata"].get("continue")
            if not query["continue"]:
                return found
            check_list_deadline(what, started, api_timeout(), TIMEOUT_VARIABLE)

    def write(self, content: ConfigMap, is_dry_run: bool = False) -> ConfigMap:
        """Replace the object if it has a ``resourceVersion``, and else create it. Return the stored object.

        :raises ConflictError: the write was based on an outdated object, and had no effect.
        """
        metadata = content["metadata"]
        body = json.dumps({**content, "apiVersion": "v1", "kind": "ConfigMap"}).encode()
        query = f"?fieldManager={FIELD_MANAGER}{'&dryRun=All' if is_dry_run else ''}"
        if "resourceVersion" in metadata:
            stored = self._request("update", "PUT", f"/{metadata['name']}{query}", body)
        else:
            stored = self._request("create", "POST", query, body)
        if not stored:
            raise ConflictError
        return stored

    def close(self) -> None:
        if self._connection:
            self._connection.pool.clear()

    def _request(self, verb: str, method: str, suffix: str, body: bytes | None = None) -> ConfigMap | None:
        """Return the decoded response, or None if the named object does not exist."""
        what = f"{verb} configmaps in namespace {self.namespace!r}"
        connection, timeout = self._get_connection(), api_timeout()
        url = f"{connection.host}/api/v1/namespaces/{self.namespace}/configmaps{suffix}"
        send = partial(_send, connection, method, url, body)
        with self._slots:
            if self._timed_out and time.monotonic() - self._timed_out[0] < timeout:
                raise ApiError(self._timed_out[1])
            start = time.monotonic()
            try:
                with translate_request_errors(connection, what, timeout), closing(HttpChannel()) as channel:
                    response = channel.run(timeout, lambda: send_with_retries(send, timeout))
            except ApiError as error:
                if time.monotonic() - start >= 0.9 * timeout:
                    self._timed_out = time.monotonic(), str(error)
                raise
        content = _decode_object(response.body)
        if response.status in (200, 201) and content.get("kind") in ("ConfigMap", "ConfigMapList"):
            self._read_clock(response.headers, what)
            return content
        if response.status == _CONFLICT:
            raise ConflictError
        if response.status == _NOT_FOUND and (content.get("details") or {}).get("kind") == "configmaps":
            self._read_clock(response.headers, what)
            return None
        if response.status == _UNAUTHORIZED:
            evict_tokens(connection.secrets)
            self._connected_at = -_CONNECTION_LIFETIME
        advice = http_error_advice(connection, response.status, response.body)
        message = status_message(connection, response.body, response.headers)
        # A quota or a terminating namespace also causes a 403.
        if response.status == _FORBIDDEN and not advice and f" cannot {verb} " in message:
            advice = f"RBAC must allow get, list, create and update on configmaps in namespace {self.namespace!r}"
        problem = f"{what}: {connection.host} answered {response.status}: {message}"
        raise ApiError("; ".join(filter(None, (problem, advice))), response.status)

    def _get_connection(self) -> ApiConnection:
        with self._lock:
            if not self._connection or time.monotonic() - self._connected_at > _CONNECTION_LIFETIME:
                self.close()
                self._connection = self._connect()
                self._connection.pool.connection_pool_kw["maxsize"] = _MAX_CONNECTIONS
                self._connected_at = time.monotonic()
            return self._connection

    def _read_clock(self, headers: Mapping[str, str], what: str) -> None:
        try:
            offset = parsedate_to_datetime(headers["Date"]).timestamp() - time.monotonic()
        except KeyError, TypeError, ValueError:
            problem = f"{what}: the response has no valid Date header. Check the proxies on the way"
            raise ApiError(problem, 200) from None
        if self._clock_offset is None or abs(offset - self._clock_offset) > _MAX_CLOCK_ERROR:
            self._clock_offset = offset


def _send(connection: ApiConnection, method: str, url: str, body: bytes | None, timeout: float) -> ApiResponse:
    """Send a request, and repeat it once if an idle connection was dropped.

    A write can be repeated safely: if the first attempt took effect, the second one causes a conflict.
    """
    headers = connection.headers_for_urllib3()
    headers["Content-Type"] = "application/json"
    deadline = time.monotonic() + timeout
    options = {"body": body, "headers": headers, "timeout": timeout, "retries": False, "redirect": False}
    try:
        response = connection.pool.request(method, url, **options)
    except urllib3.exceptions.ProtocolError:
        if time.monotonic() >= deadline:
            raise
        response = connection.pool.request(method, url, **options)
    return ApiResponse(response.status, response.data, response.headers)


def _decode_object(body: bytes) -> ConfigMap:
    try:
        content = json.loads(body)
    except ValueError, RecursionError:
        return {}
    return content if isinstance(content, dict) else {}
