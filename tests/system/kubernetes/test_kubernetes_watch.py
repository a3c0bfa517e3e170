# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Watching a Kubernetes source, over real HTTPS.

Uses the double only: a real cluster cannot be made to end a watch or compact a version on demand."""

import contextlib
import json
import socket
import statistics
import threading
import time
from collections.abc import Iterator
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes import watch

from tests.harness.clock import BUSY, within
from tests.harness.kubernetes.double import KubeDouble, kube_api
from tests.harness.kubernetes.watching import WAIT_TIMEOUT, api_with_a_pod, opened, params_of, requests, watching
from tests.harness.leaks import ResourceSnapshot, objects, sockets
from tests.harness.waiting import wait_until

pytestmark = pytest.mark.double("a real cluster cannot end a watch or compact a version on demand")


@pytest.fixture
def api() -> Iterator[KubeDouble]:
    with api_with_a_pod() as api:
        yield api


@pytest.fixture
def short_healthy_time(monkeypatch: pytest.MonkeyPatch) -> None:
    """Shorten the time after which a stream counts as healthy."""
    monkeypatch.setattr(watch, "MIN_HEALTHY_SECONDS", 0.05)


def modified(version: int) -> bytes:
    """Build the line of a MODIFIED event."""
    metadata = {"name": "a", "namespace": "prod", "resourceVersion": str(version)}
    return json.dumps({"type": "MODIFIED", "object": {"kind": "Pod", "metadata": metadata}}).encode() + b"\n"


def await_reconnect(api: KubeDouble, count: int) -> None:
    wait_until(lambda: len(requests(api)[1]) >= count and api.watches == 1, WAIT_TIMEOUT, f"watch {count}")


class TestChanges:
    @pytest.mark.parametrize("lookup", ["pods", "endpoints", "endpoint_slices"])
    def test_watch_reports_changes_to_pods_endpoints_and_endpoint_slices(self, api: KubeDouble, lookup: str) -> None:
        config = {"lookup": lookup, "service_name": "chat"}
        api.add_slice("chat-1", [api.endpoint("10.1.0.1", "a")], service="chat")
        api.add_endpoints("chat", [api.address("10.1.0.1", "a")])
        with watching(params_of(api, **config)) as record:
            record.await_change()
            api.add_pod("b", "10.1.0.2")
            api.set_slice("chat-1", [api.endpoint("10.1.0.1", "a"), api.endpoint("10.1.0.2", "b")])
            api.set_endpoints("chat", [api.address("10.1.0.1", "a"), api.address("10.1.0.2", "b")])
            record.await_change()
        [one], [stream] = requests(api)
        assert one.query["limit"] == "1"
        for selector in ("labelSelector", "fieldSelector"):
            assert one.query.get(selector) == stream.query.get(selector)
        assert stream.query["allowWatchBookmarks"] == "true"
        assert 120 <= int(stream.query["timeoutSeconds"]) <= 240

    def test_watch_ignores_bookmarks_and_objects_outside_its_selector(self, api: KubeDouble) -> None:
        with opened(api, selector="app=chat") as record:
            api.add_pod("other", "10.1.0.3", labels={"app": "other"})
            api.add_pod("elsewhere", "10.1.0.4", labels={"app": "chat"}, namespace="elsewhere")
            api.bookmark()
            api.add_pod("b", "10.1.0.2", labels={"app": "chat"})
            record.await_change()
            assert record.changes == 2

    def test_pod_that_stops_matching_the_selector_is_reported_as_a_change(self, api: KubeDouble) -> None:
        with opened(api, selector="app=chat", field_selector="status.phase=Running") as record:
            api.write("PATCH", "pods", None, "a", {"metadata": {"labels": {"app": "other"}}})
            record.await_change()

    def test_watch_reports_changes_in_each_configured_namespace(self, api: KubeDouble) -> None:
        with watching(params_of(api, namespaces=["prod", "b", "c"])) as record:
            wait_until(lambda: api.watches == 3 and record.changes == 3, WAIT_TIMEOUT, "three watches")
            record.await_change()
            for namespace in ("c", "prod", "b"):
                api.add_pod("new", "10.1.0.9", namespace=namespace)
                record.await_change()

    def test_watch_reports_a_change_within_milliseconds(self, api: KubeDouble, record_property: Any) -> None:
        seconds = []
        with opened(api) as record:
            for number in range(2000, 2100):
                before = time.monotonic()
                api.send_to_watches(modified(number))
                record.await_change_at_once()
                seconds.append(time.monotonic() - before)
        median = statistics.median(seconds)
        record_property("median_ms", round(1000 * median, 2))
        print(f"latency from server write to callback, median of {len(seconds)}: {1000 * median:.2f} ms")
        # The latency is a fraction of a millisecond. Polling or buffering would exceed this bound.
        assert median < 0.01 * BUSY

    def test_watch_coalesces_a_burst_of_events(self, api: KubeDouble) -> None:
        with opened(api) as record:
            api.send_to_watches(modified(123456) * 20_000)
            record.await_change()
            api.end_watches()
            await_reconnect(api, 2)
            assert requests(api)[1][1].query["resourceVersion"] == "123456"
            assert record.changes < 20_000
            assert record.lines == []


@pytest.mark.usefixtures("short_healthy_time")
class TestResuming:
    def test_watch_resumes_from_the_last_event(self, api: KubeDouble) -> None:
        with opened(api) as record:
            api.add_pod("b", "10.1.0.2")
            record.await_change()
            api.end_watches()
            await_reconnect(api, 2)
            assert record.changes == 2
            api.add_pod("c", "10.1.0.3")
            record.await_change()
            assert record.lines == []
        lists, streams = requests(api)
        assert len(lists) == 1
        first, second = (int(stream.query["resourceVersion"]) for stream in streams)
        assert second == first + 1

    def test_watch_resumes_from_a_bookmark(self, api: KubeDouble) -> None:
        with opened(api) as record:
            api.add_pod("elsewhere", "10.1.0.4", namespace="elsewhere")
            api.bookmark()
            api.end_watches()
            await_reconnect(api, 2)
            assert (record.changes, record.lines) == (1, [])
        first, second = (int(stream.query["resourceVersion"]) for stream in requests(api)[1])
        assert second > first

    def test_change_between_two_watches_is_not_missed(self, api: KubeDouble) -> None:
        with opened(api, timeout=3) as record:
            api.hang(watch=True, times=1)
            api.end_watches()
            wait_until(lambda: len(requests(api)[1]) >= 2, WAIT_TIMEOUT, "the next watch")
            api.add_pod("b", "10.1.0.2")
            line = record.await_line("did not respond within 3 s")
            assert record.changes_before[line] == 1
            record.await_change()
            record.await_line("works again")

    @pytest.mark.parametrize("fault", ["break_off_watches", "end_watches"])
    def test_normal_end_of_a_watch_stream_is_not_reported_as_an_error(self, api: KubeDouble, fault: str) -> None:
        with opened(api) as record:
            for count in (2, 3, 4):
                getattr(api, fault)()
                await_reconnect(api, count)
                api.add_pod(f"b{count}", "10.1.0.2")
                record.await_change()
                time.sleep(0.1)
            assert record.lines == []
        assert len(requests(api)[0]) == 1

    def test_watch_relists_after_its_resource_version_is_compacted(self, api: KubeDouble) -> None:
        with opened(api) as record:
            api.compact()
            api.end_watches()
            record.await_change()
            await_reconnect(api, 3)
            api.add_pod("b", "10.1.0.2")
            record.await_change()
            assert record.lines == []
        assert len(requests(api)[0]) == 2

    def test_watch_relists_after_http_410(self, api: KubeDouble) -> None:
        with opened(api) as record:
            api.fail(410, watch=True, times=1)
            api.end_watches()
            record.await_change()
            assert record.lines == []
        assert len(requests(api)[0]) == 2

    def test_repeated_410_is_retried_with_backoff(self, api: KubeDouble) -> None:
        api.fail(410, watch=True)
        with watching(params_of(api)) as record:
            record.await_line("answered 410")
            api.heal()
            record.await_change()
        assert len(requests(api)[1]) < 5


class TestCleanup:
    @pytest.mark.parametrize("where", ["stream", "hang", "back-off", "handshake"])
    def test_cancelled_watch_stops_at_once_and_leaks_nothing(self, api: KubeDouble, where: str) -> None:
        before = ResourceSnapshot()
        config = {}
        if where == "hang":
            api.hang(watch=True)
        if where == "back-off":
            api.fail(429, headers={"Retry-After": "300"})
        with contextlib.ExitStack() as stack:
            if where == "handshake":
                silent = stack.enter_context(socket.create_server(("127.0.0.1", 0)))
                config["host"] = f"https://127.0.0.1:{silent.getsockname()[1]}"
            running = stack.enter_context(contextlib.ExitStack())
            record = running.enter_context(watching(params_of(api, **config, timeout=60)))
            if where == "handshake":
                stack.enter_context(silent.accept()[0])
            wait_until(lambda: where == "handshake" or len(api.requests) > (where != "back-off"), WAIT_TIMEOUT, where)
            time.sleep(0.2)
            with within(0, work=2):
                running.close()
            assert not record.task.get_loop().is_running()
            before.await_threads()
        if where != "hang":  # the double keeps its end of the connection open until it stops
            before.wait_until_released()

    @pytest.mark.long
    def test_thousand_reconnects_leak_no_objects_sockets_or_threads(self, monkeypatch: pytest.MonkeyPatch) -> None:
        monkeypatch.setattr(watch, "MIN_HEALTHY_SECONDS", 0)
        with kube_api(tls=False) as api:
            before = ResourceSnapshot()
            api.answer(modified(1001), watch=True)
            with watching(params_of(api, timeout=10 * BUSY)) as record:
                wait_until(lambda: len(api.requests) > 200, 100, "200 connections")
                early = objects()
                wait_until(lambda: len(api.requests) > 1200, 100, "1200 connections")
                grown = objects() - early
                # Only the current and the next connection have live tasks.
                assert max(grown.values(), default=0) < 100, grown
                assert sockets() - before.sockets < 100
                assert threading.active_count() - before.threads < 10
                assert record.lines == []
            before.wait_until_released()
