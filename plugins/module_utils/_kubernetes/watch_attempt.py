# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs one attempt to watch a Kubernetes list: gets a resourceVersion if needed, then reads the event stream.

The first resourceVersion comes from a list request. The kubernetes client starts without one, so the server replays
existing objects with their old versions. Resuming from such a version can report live pods as deleted.

An attempt blocks, so it runs in its own thread. Another thread stops it by aborting its connection.
https://kubernetes.io/docs/reference/using-api/api-concepts/#efficient-detection-of-changes
"""

from __future__ import annotations

import http.client
import random
import time
from typing import Any, Callable, Mapping, Optional

from .abortable_connection import AbortableConnection
from .auth import ApiConnection, build_api_connection
from .diagnostics import root_cause, sanitize_server_message
from .list_requests import (
    MAX_BYTES,
    ApiError,
    ListRequest,
    error_for_response,
    read_page,
    read_response,
    send_get_request,
    translate_request_errors,
)
from .resources import list_resource_version
from .stream import BOOKMARK, ERROR, InvalidStreamError, WatchDecoder, WatchEvent

WATCH_TIMEOUT_RANGE = (120, 240)
"""The range of a watch's ``timeoutSeconds``. A random value keeps many watches from reconnecting at once."""
_CHUNK_BYTES = 64 * 1024


class WatchTimeoutError(ApiError):
    """The API server sent nothing within the time limit."""


class WatchAttempt:
    """One attempt to watch a list, over one connection.

    ``version``: the resourceVersion from which the next attempt resumes. ``listed``: whether this attempt starts with a
    list request to get a version. ``opened_at``: when the stream opened, on ``time.monotonic``; None if it did not.
    """

    def __init__(
        self,
        config: Mapping[str, Any],
        listing: ListRequest,
        version: str,
        abortable: AbortableConnection,
        opened: Callable[[], None],
        changed: Callable[[WatchEvent], None],
    ) -> None:
        """Prepare the attempt without connecting.

        :param version: the resourceVersion to watch from; empty for the current one.
        :param opened: called when the stream begins.
        :param changed: called at each event.
        """
        self.version = version
        self.listed = not version
        self.opened_at: Optional[float] = None
        self._abortable = abortable
        self._config = config
        self._listing = listing
        self._opened = opened
        self._changed = changed

    @property
    def stream_duration(self) -> float:
        """Seconds since the stream began."""
        return 0.0 if self.opened_at is None else time.monotonic() - self.opened_at

    def run(self) -> None:
        """Watch until the server ends the stream or the connection is aborted.

        :raises ApiError: the watch ended in any other way. The status is 410 if ``version`` is too old.
        :raises DiscoveryError: there are no credentials.
        :raises OptionError: an option turns out to be wrong.
        :raises MissingLibraryError: the kubernetes client is not installed.
        """
        # Connect again for each attempt, because tokens and certificates are rotated during a long watch.
        connection = build_api_connection(self._config)
        with translate_request_errors(connection, self._listing.describe("watch"), self._listing.timeout):
            pool = connection.pool.connection_from_url(connection.host)
        try:
            self._abortable.track_pool_connections(pool)
            if self.listed:
                self.version = self._fetch_resource_version(connection)
            self._watch(connection)
        except ApiError:
            if self._abortable.is_past_deadline:
                raise self._timeout_error(connection) from None
            raise
        finally:
            pool.close()
            self._abortable.close()

    def _fetch_resource_version(self, connection: ApiConnection) -> str:
        import urllib3

        listing = self._listing
        self._abortable.set_time_limit(listing.timeout)
        deadline = time.monotonic() + listing.timeout
        timeout = urllib3.Timeout(total=listing.timeout)
        translated = translate_request_errors(connection, listing.describe(), listing.timeout)
        with translated, send_get_request(connection, listing.list_path(), timeout) as response:
            answer = read_response(listing, response, MAX_BYTES, deadline)
        if answer.status != 200:
            raise error_for_response(connection, self._config, listing, answer)
        return read_page(listing, answer, list_resource_version)

    def _watch(self, connection: ApiConnection) -> None:
        import urllib3

        listing = self._listing
        seconds = random.SystemRandom().randint(*WATCH_TIMEOUT_RANGE)
        stream_timeout = seconds + listing.timeout
        self._abortable.set_time_limit(listing.timeout)
        with translate_request_errors(connection, listing.describe("watch"), listing.timeout):
            path = listing.watch_path(self.version, seconds)
            response = send_get_request(connection, path, urllib3.Timeout(connect=listing.timeout, read=stream_timeout))
            if response.status != 200:
                with response:
                    answer = read_response(listing, response, MAX_BYTES, time.monotonic() + listing.timeout)
                raise error_for_response(connection, self._config, listing, answer, "watch")
        with response:
            self._abortable.set_time_limit(stream_timeout)
            self.opened_at = time.monotonic()
            self._opened()
            self._read_stream(connection, response)

    def _read_stream(self, connection: ApiConnection, response: Any) -> None:
        import urllib3

        decoder, read = WatchDecoder(), _chunk_reader(response)
        what = f"{self._listing.describe('watch')}: {connection.host}"
        try:
            while data := read():
                for event in decoder.decode_chunk(data):
                    self._handle_event(connection, event)
        except InvalidStreamError as error:
            raise ApiError(f"{what}: {error}; check that config.host is the API server and not a proxy", 200) from None
        except (OSError, ValueError, http.client.HTTPException, urllib3.exceptions.HTTPError) as error:
            raise ApiError(f"{what}: connection lost: {root_cause(error)}") from None

    def _handle_event(self, connection: ApiConnection, event: WatchEvent) -> None:
        if event.type == ERROR:
            problem = (
                f"{self._listing.describe('watch')}: {connection.host} ended the watch with {event.http_status_code}: "
            )
            raise ApiError(
                problem + sanitize_server_message(connection, event.status.get("message")),
                event.http_status_code or 500,
            )
        self.version = event.version
        if event.type != BOOKMARK:
            self._changed(event)

    def _timeout_error(self, connection: ApiConnection) -> WatchTimeoutError:
        if self.opened_at is None:
            return WatchTimeoutError(
                f"{self._listing.describe('watch')}: {connection.host} did not respond within "
                f"{self._listing.timeout:g} s (config.timeout)"
            )
        return WatchTimeoutError(
            f"{self._listing.describe('watch')}: {connection.host} did not close the watch at its timeout, so the"
            " connection is presumed dead"
        )


def _chunk_reader(response: Any) -> Callable[[], bytes]:
    """Return a function that reads the response bytes available so far, without decompressing them."""
    if hasattr(response, "read1"):
        return lambda: bytes(response.read1(_CHUNK_BYTES, decode_content=False))
    return lambda: bytes(response._fp.read1(_CHUNK_BYTES))  # urllib3 before 2.2
