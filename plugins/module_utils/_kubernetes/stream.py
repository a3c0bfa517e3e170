# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decodes a watch stream into events, and computes the backoff between watch attempts. Does no I/O.

The objects in the events are discarded, because callers only need to know that something changed.
https://kubernetes.io/docs/reference/using-api/api-concepts/#efficient-detection-of-changes
"""

import json
import re
from collections.abc import Callable, Iterator, Mapping
from typing import Any, NamedTuple

MAX_LINE = 8 * 1024 * 1024
FIRST_DELAY = 1.0
MAX_DELAY = 30.0
BOOKMARK, ERROR = "BOOKMARK", "ERROR"
_EVENT_TYPES = ("ADDED", "MODIFIED", "DELETED", BOOKMARK, ERROR)
# The API defines resourceVersion as opaque, but it must be usable in the next request's URL.
_RESOURCE_VERSION = re.compile(r"[\x21-\x7e]{1,256}")


class InvalidStreamError(Exception):
    """The data is not a valid watch stream. The message gives the reason and never quotes the data."""


class WatchEvent(NamedTuple):
    """One event of a watch stream.

    ``version``: the resourceVersion to resume from; empty for an ERROR event. ``status``: the Status object of an ERROR
    event; otherwise empty. ``labels``: the object's labels, or its previous labels if it stopped matching the selector.
    """

    type: str
    version: str
    status: Mapping[str, Any]
    labels: Mapping[str, Any] = frozendict()

    @property
    def http_status_code(self) -> int | None:
        """The HTTP status code of an ERROR event."""
        code = self.status.get("code")
        return code if isinstance(code, int) else None


class WatchDecoder:
    """An incremental decoder from chunks of a watch stream to events. It rejects lines longer than ``limit``."""

    def __init__(self, limit: int = MAX_LINE) -> None:
        self._limit = limit
        self._line = bytearray()

    def decode_chunk(self, data: bytes) -> Iterator[WatchEvent]:
        """Add a chunk of the stream, and yield the events that it completes.

        :raises InvalidStreamError: a line is too long or is not an event. The decoder cannot be used afterwards.
        """
        *ends, rest = data.split(b"\n")
        for end in ends:
            self._append_to_line(end)
            line, self._line = self._line, bytearray()
            if line.strip():
                yield parse_watch_event(line)
        self._append_to_line(rest)

    def _append_to_line(self, part: bytes) -> None:
        if len(self._line) + len(part) > self._limit:
            raise InvalidStreamError(f"an event is longer than {self._limit >> 20} MiB")
        self._line += part


def parse_watch_event(line: bytearray) -> WatchEvent:
    """Parse one line of a watch stream; raise InvalidStreamError if it is not an event."""
    try:
        event = json.loads(line)
    except ValueError, RecursionError:
        raise InvalidStreamError("the stream is not JSON") from None
    type_, object_ = (event.get("type"), event.get("object")) if isinstance(event, dict) else (None, None)
    if type_ not in _EVENT_TYPES or not isinstance(object_, dict):
        raise InvalidStreamError("the stream contains JSON that is not a watch event")
    if type_ == ERROR:
        return WatchEvent(type_, "", object_)
    version = get_resource_version(object_.get("metadata"))
    if version is None:
        raise InvalidStreamError("an event has no valid 'resourceVersion'")
    labels = object_["metadata"].get("labels")
    return WatchEvent(type_, version, {}, labels if isinstance(labels, dict) else {})


def get_resource_version(metadata: Any) -> str | None:
    """Return the resourceVersion in an object's or list's metadata, or None if it is missing or invalid."""
    version = metadata.get("resourceVersion") if isinstance(metadata, dict) else None
    return version if isinstance(version, str) and _RESOURCE_VERSION.fullmatch(version) else None


class Backoff:
    """Exponential backoff for watch attempts, with jitter.

    Each delay is reduced at random by up to half, so that clients that lost the same server do not all reconnect at
    once.
    """

    def __init__(self, random: Callable[[], float]) -> None:
        """Start the backoff at its shortest delay. ``random`` supplies the jitter, as a number from 0 to 1."""
        self._random = random
        self.reset()

    def reset(self) -> None:
        self._next = FIRST_DELAY

    def next_delay(self, requested: float = 0.0) -> float:
        """Return the seconds to wait before the next attempt, which is never less than the server's Retry-After."""
        delay, self._next = self._next, min(2 * self._next, MAX_DELAY)
        return max(delay * (1 - self._random() / 2), requested)
