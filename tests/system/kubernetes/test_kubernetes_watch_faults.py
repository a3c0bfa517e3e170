# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Watching a Kubernetes source whose API server misbehaves."""

import json
import socket
import time
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes import auth, stream, watch, watch_attempt
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.stream import WatchDecoder
from ansible_collections.selfheal.cluster.plugins.module_utils._model.errors import OptionError

from tests.harness.erlang.hosts import Namespace
from tests.harness.kubernetes.double import KubeDouble
from tests.harness.kubernetes.watching import PODS, WAIT_TIMEOUT, opened, params_of, requests, watching
from tests.harness.waiting import wait_until
from tests.system.kubernetes.test_kubernetes_watch import api

__all__ = ["api"]

pytestmark = [pytest.mark.long, pytest.mark.double("a real cluster has no faults on demand")]


@pytest.fixture
def short_delays(monkeypatch: pytest.MonkeyPatch) -> None:
    """Shorten the backoff, and the time after which a stream counts as healthy."""
    monkeypatch.setattr(stream, "FIRST_DELAY", 0.2)
    monkeypatch.setattr(stream, "MAX_DELAY", 0.8)
    monkeypatch.setattr(watch, "MIN_HEALTHY_SECONDS", 0.2)


@pytest.mark.usefixtures("short_delays")
class TestWatchErrors:
    @pytest.mark.parametrize(
        ("fault", "text"),
        [
            (lambda api: api.fail(401, watch=True), "answered 401: Unauthorized; the token (config.api_key"),
            (lambda api: api.restrict([{**PODS, "verbs": ["list"]}]), "must allow the verb 'watch' on 'pods' of"),
            (lambda api: api.restrict([{**PODS, "verbs": ["watch"]}]), "must allow the verb 'list' on 'pods' of"),
            (lambda api: api.fail(500), "list pods in namespace 'prod': https://127.0.0.1"),
            (lambda api: api.fail(503, watch=True), "answered 503"),
            (lambda api: api.hang_up(), "connection lost"),
            (lambda api: api.answer(b"", watch=True), "closed immediately"),
            (
                lambda api: api.answer(b"<html>\n", content_type="text/html", watch=True),
                "not JSON; check that config.host",
            ),
            (lambda api: api.answer(b'{"kind": "Status"}', watch=False), "'Status' instead of 'PodList'"),
            (
                lambda api: api.answer(b'{"kind": "PodList", "metadata": {}, "items": []}', watch=False),
                "no valid 'resourceVersion'",
            ),
        ],
    )
    def test_error_and_recovery_are_each_reported_once(
        self, api: KubeDouble, monkeypatch: pytest.MonkeyPatch, fault: Any, text: str
    ) -> None:
        # Some faults open a stream and end it at once. A stall in between must not make that stream count as healthy.
        monkeypatch.setattr(watch, "MIN_HEALTHY_SECONDS", 3)
        fault(api)
        with watching(params_of(api)) as record:
            wait_until(lambda: len(record.lines) == 1 and len(api.requests) > 3, WAIT_TIMEOUT, "more than one attempt")
            before = record.changes
            api.heal()
            api.restrict(None)
            line = record.await_line("trying again")
            assert text in line
            assert api.token not in line
            record.await_line("watch pods in namespace 'prod': works again")
            assert record.lines == []
            # An attempt that was in progress when the fault ended may also have opened a stream.
            assert record.changes > before

    @pytest.mark.parametrize(
        ("data", "text"),
        [
            (b"<html>\n", "not JSON"),
            (b"[1]\n", "not a watch event"),
            (b'{"type": "ADDED", "object": {}}\n', "no valid 'resourceVersion'"),
            (b"x" * (9 << 20), "longer than 8 MiB"),
            (
                b'{"type": "ERROR", "object": {"code": 500, "message": "etcd\\nis ill"}}\n',
                "ended the watch with 500: etcd is ill",
            ),
        ],
        ids=["no JSON", "no object", "no version", "huge", "error"],
    )
    def test_invalid_data_in_a_stream_is_reported_and_the_watch_recovers(
        self, api: KubeDouble, data: bytes, text: str
    ) -> None:
        with opened(api) as record:
            api.send_to_watches(data)
            assert text in record.await_line("trying again")
            record.await_change()
            record.await_line("works again")
        assert len(requests(api)[0]) == 2

    def test_watch_recovers_after_a_server_outage(self, api: KubeDouble) -> None:
        with opened(api) as record:
            api.hang_up()
            api.end_watches()
            record.await_line("connection lost")
            api.add_pod("b", "10.1.0.2")
            api.heal()
            record.await_change()
            record.await_line("works again")

    def test_watch_reports_an_unreachable_api_server_and_retries(self, api: KubeDouble) -> None:
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]
        with watching(params_of(api, host=f"https://127.0.0.1:{port}")) as record:
            record.await_line("Connection refused; check config.host; trying again")

    def test_watch_honours_the_retry_after_header(self, api: KubeDouble) -> None:
        api.fail(429, headers={"Retry-After": "3"}, times=1)
        before = time.monotonic()
        with watching(params_of(api)) as record:
            record.await_line("asks to wait 3 s; trying again")
            record.await_change()
            assert time.monotonic() - before >= 3

    def test_server_error_is_reported_once_for_all_namespaces(self, api: KubeDouble) -> None:
        api.fail(503)
        with watching(params_of(api, namespaces=["prod", "b", "c"])) as record:
            wait_until(lambda: len(api.requests) > 5, WAIT_TIMEOUT, "more than one attempt each")
            assert len(record.lines) == 1
            api.heal()
            record.await_line("works again")
            wait_until(lambda: record.changes == 3, WAIT_TIMEOUT, "three watches")
            assert record.lines == []

    def test_error_in_one_namespace_does_not_block_the_others(self, api: KubeDouble) -> None:
        api.fail(403, namespace="b")
        with watching(params_of(api, namespaces=["prod", "b"])) as record:
            record.await_line("in namespace 'b': https://127.0.0.1")
            record.await_change()
            api.add_pod("b", "10.1.0.2")
            record.await_change()

    def test_watch_reconnects_if_the_stream_stays_open_beyond_its_timeout(
        self, api: KubeDouble, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        monkeypatch.setattr(watch_attempt, "WATCH_TIMEOUT_RANGE", (2, 2))
        with opened(api, timeout=3) as record:
            api.freeze_watches()
            api.add_pod("b", "10.1.0.2")
            line = record.await_line("presumed dead; trying again")
            assert record.changes_before[line] == 1
            api.heal()
            record.await_change()

    @pytest.mark.parametrize("fault", ["hang", "drip"])
    def test_hanging_or_slow_server_times_out_and_the_watch_recovers(self, api: KubeDouble, fault: str) -> None:
        getattr(api, fault)()
        with watching(params_of(api, timeout=2)) as record:
            record.await_line("did not respond within 2 s (config.timeout); trying again")
            api.heal()
            record.await_line("works again")

    def test_keepalive_detects_a_dead_connection(self, tmp_path: Path) -> None:
        """An API server that loses its network sends no FIN or reset, and the watch timeout of 120 s is too long."""
        namespace = Namespace()
        try:
            answer = namespace.python(["-m", "tests.harness.kubernetes.watching"], {}, tmp_path)
        finally:
            namespace.close()
        assert "trying again" in answer["lost"], json.dumps(answer)

    def test_watch_rejects_a_line_that_exceeds_the_size_limit(
        self, api: KubeDouble, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        monkeypatch.setattr(watch_attempt, "WatchDecoder", partial(WatchDecoder, limit=1 << 20))
        with opened(api) as record:
            api.send_to_watches(b" " * (1 << 19))
            api.send_to_watches(b" " * (1 << 19))
            api.send_to_watches(b" ")
            record.await_line("longer than 1 MiB")


@pytest.mark.usefixtures("short_delays")
class TestCredentials:
    def test_watch_picks_up_a_rotated_token(self, api: KubeDouble, tmp_path: Path) -> None:
        token = tmp_path / "token"
        token.write_text(api.token)
        kubeconfig = api.kubeconfig(tmp_path / "config", user={"tokenFile": str(token)})
        with watching({"strategy": "kubernetes", "config": {"lookup": "pods", "kubeconfig": kubeconfig}}) as record:
            record.await_change()
            time.sleep(2 * watch.MIN_HEALTHY_SECONDS)
            api.accept_only_token("another-token")
            api.end_watches()
            record.await_line("answered 401")
            token.write_text("another-token")
            record.await_line("works again")
            record.await_change()

    def test_watch_works_with_a_service_account(
        self, api: KubeDouble, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        account = tmp_path / "serviceaccount"
        account.mkdir()
        (account / "token").write_text(api.token)
        (account / "ca.crt").write_bytes(api.ca_cert.read_bytes())
        (account / "namespace").write_text("prod")
        monkeypatch.setattr(auth, "SERVICE_ACCOUNT", str(account))
        host, port = api.url.removeprefix("https://").split(":")
        for name, value in (("HOST", host), ("PORT", port)):
            monkeypatch.setenv(f"KUBERNETES_SERVICE_{name}", value)
        monkeypatch.delenv("KUBECONFIG", raising=False)
        with watching({"strategy": "kubernetes", "config": {"lookup": "pods"}}) as record:
            record.await_change()
            api.add_pod("b", "10.1.0.2")
            record.await_change()

    def test_invalid_kubeconfig_ends_the_watch_with_an_error(self, tmp_path: Path) -> None:
        assert "config.kubeconfig" in self._error({"kubeconfig": str(tmp_path / "none")})

    def test_invalid_selector_ends_the_watch_with_an_error(self, api: KubeDouble) -> None:
        error = self._error(params_of(api, selector="a in b")["config"])
        assert "config.selector: 'a in b' is refused by the API server" in error

    def test_failing_credential_plugin_is_retried(self, api: KubeDouble, tmp_path: Path) -> None:
        plugin = {"exec": {"apiVersion": "client.authentication.k8s.io/v1", "command": "false"}}
        kubeconfig = api.kubeconfig(tmp_path / "config", user=plugin)
        with watching({"strategy": "kubernetes", "config": {"lookup": "pods", "kubeconfig": kubeconfig}}) as record:
            record.await_line("standard error; trying again")
            # Replace the file atomically: an attempt that read it while it was empty would end the watch.
            Path(api.kubeconfig(tmp_path / "new")).replace(kubeconfig)
            record.await_change()

    def _error(self, config: dict[str, Any]) -> str:
        with watching({"strategy": "kubernetes", "config": config}) as record:
            wait_until(lambda: record.error is not None, WAIT_TIMEOUT, "an error")
        assert isinstance(record.error, OptionError)
        return str(record.error)
