# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs one attempt to watch a Kubernetes list: gets a resourceVersion if needed, then reads the event stream.

The first resourceVersion comes from a list request. The kubernetes client starts without one, so the server replays
existing objects with their old versions. Resuming from such a version can report live pods as deleted.

https://kubernetes.io/docs/reference/using-api/api-concepts/#efficient-detection-of-changes
"""

import http.client
import random
import time
from collections.abc import Callable, Mapping
from typing import Any

lazy import urllib3

from .._io.http import HttpChannel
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
_CLOSE_TIMEOUT = 1.0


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
        opened: Callable[[], None],
        changed: Callable[[WatchEvent], None],
    ) -> None:
        """Prepare the attempt without connecting. The callbacks are called in another thread.

        :param version: the resourceVersion to watch from; empty for the current one.
        :param opened: called when the stream begins.
        :param changed: called at each event.
        """
        self.version = version
        self.listed = not version
        self.opened_at: float | None = None
        self._channel = HttpChannel()
        self._config = config
        self._listing = listing
        self._opened = opened
        self._changed = changed

    @property
    def stream_duration(self) -> float:
        """Seconds since the stream began."""
        return 0.0 if self.opened_at is None else time.monotonic() - self.opened_at

    async def run(self) -> None:
        """Watch until the server ends the stream. Call :meth:`close` afterwards.

        :raises ApiError: the watch ended in any other way. The status is 410 if ``version`` is too old.
        :raises DiscoveryError: there are no credentials.
        :raises OptionError: an option turns out to be wrong.
        :raises MissingLibraryError: the kubernetes client is not installed.
        """
        connection = await self._channel.run_async(None, self._connect)
        timeout, seconds = self._listing.timeout, random.SystemRandom().randint(*WATCH_TIMEOUT_RANGE)
        if self.listed:
            self.version = await self._run_step(connection, timeout, lambda: self._fetch_resource_version(connection))
        response = await self._run_step(connection, timeout, lambda: self._open_stream(connection, seconds))
        await self._run_step(connection, seconds + timeout, lambda: self._read_stream(connection, response))

    async def close(self) -> None:
        await self._channel.close_and_wait(_CLOSE_TIMEOUT)

    async def _run_step[T](self, connection: ApiConnection, seconds: float, step: Callable[[], T]) -> T:
        deadline = time.monotonic() + seconds
        try:
            return await self._channel.run_async(seconds, step)
        except TimeoutError:
            await self.close()  # so that each event that has advanced ``version`` is still delivered
        except ApiError:
            if time.monotonic() < deadline:
                raise
        raise self._timeout_error(connection)

    def _connect(self) -> ApiConnection:
        # Connect again for each attempt, because tokens and certificates are rotated during a long watch.
        connection = build_api_connection(self._config)
        with translate_request_errors(connection, self._listing.describe("watch"), self._listing.timeout):
            self._channel.adopt_pool(connection.pool.connection_from_url(connection.host))
        return connection

    def _fetch_resource_version(self, connection: ApiConnection) -> str:
        listing = self._listing
        translated = translate_request_errors(connection, listing.describe(), listing.timeout)
        with translated, send_get_request(connection, listing.list_path(), listing.timeout) as response:
            answer = read_response(listing, response, MAX_BYTES)
        if answer.status != 200:
            raise error_for_response(connection, self._config, listing, answer)
        return read_page(listing, answer, list_resource_version)

    def _open_stream(self, connection: ApiConnection, seconds: int) -> Any:
        listing = self._listing
        timeout = urllib3.Timeout(connect=listing.timeout, read=seconds + listing.timeout)
        with translate_request_errors(connection, listing.describe("watch"), listing.timeout):
            response = send_get_request(connection, listing.watch_path(self.version, seconds), timeout)
            self._channel.resources.callback(response.close)
            if response.status == 200:
                return response
            answer = read_response(listing, response, MAX_BYTES)
        raise error_for_response(connection, self._config, listing, answer, "watch")

    def _read_stream(self, connection: ApiConnection, response: Any) -> None:
        self.opened_at = time.monotonic()
        self._opened()
        decoder = WatchDecoder()
        what = f"{self._listing.describe('watch')}: {connection.host}"
        try:
            while data := response.read1(_CHUNK_BYTES):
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
