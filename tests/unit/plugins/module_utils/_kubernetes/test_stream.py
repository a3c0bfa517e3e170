# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decoding watch streams, the backoff between watch attempts, and the reporting of watch errors."""

import json
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.list_requests import (
    ApiError,
    parse_retry_after,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.stream import (
    Backoff,
    InvalidStreamError,
    WatchDecoder,
    WatchEvent,
)
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.watch import WatchErrorReporter
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError
from hypothesis import given
from hypothesis import strategies as st


def line(type_: str, version: Any = "5", **more: Any) -> bytes:
    return json.dumps({"type": type_, "object": {"metadata": {"resourceVersion": version}, **more}}).encode() + b"\n"


def events(*chunks: bytes, limit: int = 1000) -> list[WatchEvent]:
    decoder = WatchDecoder(limit)
    return [event for chunk in chunks for event in decoder.decode_chunk(chunk)]


class TestDecoder:
    def test_each_line_of_a_watch_stream_is_decoded_as_one_event(self) -> None:
        data = line("ADDED", "1") + line("MODIFIED", "2") + b"\r\n\n" + line("DELETED", "3") + line("BOOKMARK", "4")
        assert [(event.type, event.version) for event in events(data)] == [
            ("ADDED", "1"),
            ("MODIFIED", "2"),
            ("DELETED", "3"),
            ("BOOKMARK", "4"),
        ]

    def test_watch_stream_line_is_not_decoded_until_it_is_complete(self) -> None:
        assert events(line("ADDED", "1") + line("ADDED", "2")[:-1]) == [WatchEvent("ADDED", "1", {})]

    @given(st.lists(st.integers(1, 60)))
    def test_events_are_decoded_wherever_the_chunk_boundaries_fall(self, sizes: list[int]) -> None:
        data = b"".join(line("ADDED", str(number)) for number in range(1, 6))
        chunks = []
        for size in sizes:
            chunks.append(data[:size])
            data = data[size:]
        assert [event.version for event in events(*chunks, data)] == ["1", "2", "3", "4", "5"]

    def test_watch_error_event_carries_its_http_status_code(self) -> None:
        status = {"kind": "Status", "code": 410, "message": "too old resource version"}
        [event] = events(json.dumps({"type": "ERROR", "object": status}).encode() + b"\n")
        assert (event.type, event.version, event.http_status_code) == ("ERROR", "", 410)
        [event] = events(b'{"type": "ERROR", "object": {"code": "410"}}\n')
        assert event.http_status_code is None

    @pytest.mark.parametrize("chunks", [[b" " * 101], [b"x" * 50] * 3, [b" " * 100, b" \n"], [b"\n" + b"x" * 101]])
    def test_watch_stream_line_over_the_size_limit_is_rejected(self, chunks: list[bytes]) -> None:
        with pytest.raises(InvalidStreamError, match="longer than 0 MiB"):
            events(*chunks, limit=100)

    def test_watch_stream_size_limit_applies_per_line_not_per_chunk(self) -> None:
        assert len(events(line("ADDED") * 1000, limit=100)) == 1000

    def test_events_before_an_invalid_line_are_delivered(self) -> None:
        decoder = WatchDecoder()
        found = decoder.decode_chunk(line("ADDED", "1") + b"<html>\n" + line("ADDED", "2"))
        assert next(found).version == "1"
        with pytest.raises(InvalidStreamError):
            next(found)

    @pytest.mark.parametrize(
        "data",
        [
            b"<html>\n",
            b"\xff\xfe\n",
            b"[" * 900 + b"\n",
            b"null\n",
            b"[]\n",
            b'"ADDED"\n',
            b"{}\n",
            b'{"type": "ADDED"}\n',
            b'{"type": "ADDED", "object": []}\n',
            b'{"type": ["ADDED"], "object": {}}\n',
            line("REPLACED"),
            line("ADDED", None),
            line("ADDED", 5),
            line("ADDED", ""),
            line("ADDED", "5 6"),
            line("ADDED", "5\n"),
            line("ADDED", "9" * 257),
            b'{"type": "ADDED", "object": {"metadata": "5"}}\n',
            b'{"type": "ERROR", "object": "gone"}\n',
        ],
    )
    def test_invalid_kubernetes_watch_event_is_rejected(self, data: bytes) -> None:
        with pytest.raises(InvalidStreamError):
            events(data)


class TestBackoff:
    def test_retry_delay_doubles_up_to_the_maximum(self) -> None:
        backoff = Backoff(lambda: 0.0)
        assert [backoff.next_delay() for _try in range(8)] == [1, 2, 4, 8, 16, 30, 30, 30]
        backoff.reset()
        assert backoff.next_delay() == 1

    def test_jitter_reduces_the_delay_by_up_to_half(self) -> None:
        backoff = Backoff(lambda: 1.0)
        assert [backoff.next_delay() for _try in range(4)] == [0.5, 1, 2, 4]

    def test_delay_is_at_least_the_retry_after_value(self) -> None:
        backoff = Backoff(lambda: 1.0)
        assert [backoff.next_delay(requested) for requested in (3, 0.5, 60)] == [3, 1, 60]

    @pytest.mark.parametrize(
        ("header", "seconds"),
        [
            (None, 0),
            ("7", 7),
            ("0", 0),
            ("86400", 300),
            ("9" * 400, 0),
            ("-1", 0),
            ("Wed, 21 Oct 2026 07:28:00 GMT", 0),
        ],
    )
    def test_retry_after_header_is_parsed_and_capped(self, header: str | None, seconds: float) -> None:
        assert parse_retry_after({"Retry-After": header} if header else {}) == seconds


class TestWatchErrorReporter:
    def test_repeated_error_and_its_recovery_are_each_reported_once(self) -> None:
        lines: list[str] = []
        reporter = WatchErrorReporter(lines.append)
        reporter.report_recovery("a")
        for text in ("is away", "is still away"):
            reporter.report_error("a", ApiError(text))
        reporter.report_recovery("a")
        reporter.report_recovery("a")
        reporter.report_error("a", ApiError("is away"))
        assert lines == ["is away; trying again", "a: works again", "is away; trying again"]

    def test_each_distinct_watch_error_is_reported(self) -> None:
        lines: list[str] = []
        reporter = WatchErrorReporter(lines.append)
        for error in (ApiError("is away"), ApiError("forbids it", 403), ApiError("forbids it", 403), ApiError("away")):
            reporter.report_error("a", error)
        reporter.report_error("a", OptionError("config.kubeconfig", "can't be read"))
        reporter.report_recovery("a")
        assert len(lines) == 4
        assert lines[-1] == "a: works again"

    @pytest.mark.parametrize("status", [None, 401, 429, 500, 503])
    def test_api_server_error_is_reported_once_and_clears_when_all_watches_recover(self, status: int | None) -> None:
        lines: list[str] = []
        reporter = WatchErrorReporter(lines.append)
        for what in ("a", "b"):
            reporter.report_error(what, ApiError(f"{what} is away", status))
        for what in ("a", "b"):
            reporter.report_recovery(what)
        assert lines == ["a is away; trying again", "b: works again"]

    def test_http_403_is_reported_for_each_namespace(self) -> None:
        lines: list[str] = []
        reporter = WatchErrorReporter(lines.append)
        for what in ("a", "b"):
            reporter.report_error(what, ApiError(f"{what} is forbidden", 403))
        assert lines == ["a is forbidden; trying again", "b is forbidden; trying again"]
