# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kubernetes strategy when its API server misbehaves.

Against the double only: a real cluster has no faults on demand."""

import gzip
import json
import re
import socket
import time
from collections.abc import Iterator
from contextlib import closing
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes import list_requests as listing
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.auth import build_api_connection
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes.config_maps import ConfigMapClient
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery

from tests.harness.clock import within
from tests.harness.kubernetes.double import KubeDouble, kube_api
from tests.harness.kubernetes.watching import run_discovery
from tests.harness.leaks import ResourceSnapshot

pytestmark = pytest.mark.double("a real cluster has no faults on demand")


@pytest.fixture
def api() -> Iterator[KubeDouble]:
    with kube_api() as api:
        for number in range(1, 6):
            api.add_pod(f"chat-{number}", f"10.1.0.{number}")
        yield api


def discover_pods(api: KubeDouble, **config: Any) -> Discovery:
    return run_discovery(api, **{"lookup": "pods", **config})


def failure(api: KubeDouble, **config: Any) -> str:
    """Return the single reason of a failed discovery, after checking that discovery recovers once faults are healed."""
    found = discover_pods(api, **config)
    assert (found.status, found.nodes, len(found.reasons)) == ("failed", (), 1)
    assert api.token not in found.reasons[0]
    api.heal()
    assert len(discover_pods(api).nodes) == 5
    return found.reasons[0]


@pytest.mark.parametrize(
    ("code", "advice"),
    [
        (401, "401: Unauthorized; the token (config.api_key"),
        (
            403,
            "403: pods is forbidden: User .* must allow .*'list' .*'pods' .*apiGroup '' .*namespace 'prod'",
        ),
        (404, "404: .*provides /api/v1"),
        (410, "410: The provided"),
        (500, "500: Internal error occurred: the test said so"),
        (503, "503: "),
    ],
)
def test_http_error_fails_the_discovery_with_advice(api: KubeDouble, code: int, advice: str) -> None:
    api.fail(code)
    reason = failure(api)
    assert reason.startswith("list pods in namespace 'prod': https://127.0.0.1:")
    assert re.search(advice.replace("(", r"\("), reason)


def test_request_is_not_retried_if_retry_after_exceeds_the_timeout(api: KubeDouble) -> None:
    api.fail(429, headers={"Retry-After": "30"})
    with within(0, work=2):
        reason = failure(api)
        assert "asks to wait 30 s" in reason
    assert len(api.requests) == 2


@pytest.mark.parametrize("code", [429, 503])
def test_request_is_repeated_after_retry_after(api: KubeDouble, code: int) -> None:
    api.fail(code, headers={"Retry-After": "1"}, times=1)
    began = time.monotonic()
    assert discover_pods(api).status == "complete"
    assert time.monotonic() - began >= 1


def test_http_429_is_retried_a_limited_number_of_times(api: KubeDouble) -> None:
    api.fail(429, headers={"Retry-After": "0"})
    assert " answered 429: " in failure(api)
    assert len(api.requests) == 1 + listing.MAX_RETRIES + 1  # plus the request after healing


def test_a_redirect_is_not_followed(api: KubeDouble) -> None:
    api.fail(302, headers={"Location": "/api/v1/namespaces/prod/pods"})
    assert " answered 302: " in failure(api)


def test_api_error_message_is_truncated_and_has_the_token_masked(api: KubeDouble) -> None:
    api.fail(500, f"no\n\x1b[31m{api.token} {'x' * 9000}")
    reason = failure(api)
    assert "no [31m******** xxx" in reason
    assert len(reason) < 600


@pytest.mark.parametrize(
    ("body", "content_type", "text"),
    [
        (b"<html>sign in</html>", "text/html", "not JSON ('text/html"),
        (b'{"kind": "PodList", "items": [{"metadata"', "application/json", "not JSON"),
        (b"", "application/json", "not JSON ('application/json', 0 bytes)"),
        (b"\xff\xfe\x00", "application/json", "not JSON"),
        (b"[" * 100_000, "application/json", "not JSON"),
        (gzip.compress(b'{"kind": "PodList", "items": []}', mtime=0), "application/json", "not JSON"),
        (b"null", "application/json", "'NoneType' instead of 'PodList'"),
        (b'{"kind": "PodList", "metadata": {}}', "application/json", "no valid 'items'"),
        (b'{"kind": "PodList", "metadata": {}, "items": null}', "application/json", "no valid 'items'"),
        (b'{"kind": "PodList", "metadata": {"continue": 5}, "items": []}', "application/json", "no valid 'items'"),
        (b'{"kind": "NodeList", "metadata": {}, "items": []}', "application/json", "'NodeList' instead of 'PodList'"),
        (b'{"kind": "Status", "status": "Failure"}', "application/json", "'Status' instead of 'PodList'"),
    ],
)
def test_invalid_response_is_never_treated_as_an_empty_list(
    api: KubeDouble, body: bytes, content_type: str, text: str
) -> None:
    api.answer(body, content_type=content_type)
    assert text in failure(api)


def test_html_403_from_a_proxy_is_reported_as_not_kubernetes(api: KubeDouble) -> None:
    api.answer(b"<html>403</html>", code=403, content_type="text/html")
    assert "answered 403: (not a Kubernetes API response: 'text/html" in failure(api)


def test_discovery_succeeds_with_no_nodes_for_a_valid_empty_pod_list(api: KubeDouble) -> None:
    api.answer(b'{"kind": "PodList", "metadata": {}, "items": []}')
    found = discover_pods(api)
    assert (found.status, found.nodes) == ("complete", ())


@pytest.mark.parametrize("fault", ["hang", "drip"])
def test_hanging_or_slow_server_delays_the_discovery_by_only_one_timeout(api: KubeDouble, fault: str) -> None:
    getattr(api, fault)()
    with within(2):
        reason = failure(api, timeout=2)
        assert "no complete response within 2 s (config.timeout)" in reason


def test_timed_out_request_leaks_no_thread_or_socket(api: KubeDouble) -> None:
    before = ResourceSnapshot()
    api.drip()
    for _time in range(3):
        assert discover_pods(api, timeout=2).status == "failed"
    before.wait_until_released()


def test_connection_closed_mid_response_fails_the_discovery(api: KubeDouble) -> None:
    api.hang_up()
    assert "connection lost" in failure(api)


def test_unreachable_server_fails_the_discovery(api: KubeDouble) -> None:
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    assert "Connection refused; check config.host" in failure(api, host=f"https://127.0.0.1:{port}")


@pytest.mark.long
@pytest.mark.isolated
def test_unresolvable_server_fails_the_discovery(api: KubeDouble) -> None:
    assert "check config.host" in failure(api, host="https://api.invalid:6443")


def test_oversized_response_fails_the_discovery(api: KubeDouble, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(listing, "MAX_BYTES", 1 << 20)
    api.answer(b'{"kind": "PodList", "metadata": {}, "items": [' + b" " * (1 << 20) + b"]}")
    assert "larger than 1 MiB; narrow config.selector" in failure(api)


def test_error_on_one_page_of_a_list_fails_the_discovery(api: KubeDouble) -> None:
    api.fail(500, page=3)
    assert "answered 500" in failure(api, page_size=2)


def test_paginated_list_restarts_if_its_continue_token_expires(api: KubeDouble) -> None:
    api.fail(410, page=2, times=1)
    found = discover_pods(api, page_size=2)
    assert (found.status, len(found.nodes)) == ("complete", 5)
    assert ["continue" in request.query for request in api.requests] == [False, True, False, True, True]


def test_discovery_fails_if_the_continue_token_keeps_expiring(api: KubeDouble) -> None:
    api.fail(410, page=2)
    assert "expired 4 times" in failure(api, page_size=2)


def test_endless_pagination_fails_the_discovery(api: KubeDouble, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(listing, "MAX_PAGES", 10)
    api.answer(json.dumps({"kind": "PodList", "metadata": {"continue": "more"}, "items": []}).encode())
    assert "more than 10 pages" in failure(api)


def test_endless_pagination_ends_at_the_deadline_of_the_list(api, monkeypatch):
    monkeypatch.setattr(listing, "TIMEOUTS_PER_LIST", 0.02)
    api.answer(json.dumps({"kind": "PodList", "metadata": {"continue": "more"}, "items": []}).encode())
    reason = failure(api, namespaces=["a", "b"])
    assert "more pages after 0.2 seconds" in reason
    assert "namespace 'b': skipped" in reason


def test_endless_list_of_states_ends_at_its_deadline(api, monkeypatch):
    monkeypatch.setattr(listing, "TIMEOUTS_PER_LIST", 0.02)
    api.answer(json.dumps({"kind": "ConfigMapList", "metadata": {"continue": "more"}, "items": []}).encode())
    source = parse_source({"topology": "t", "strategy": "kubernetes", "config": {"lookup": "pods", **api.auth}})
    client = ConfigMapClient(lambda: build_api_connection(source.config), api.namespace)
    with closing(client), pytest.raises(listing.ApiError, match="more pages after .* SELFHEAL_CLUSTER_API_TIMEOUT"):
        client.list("a=b")


def test_request_for_a_state_is_repeated_after_retry_after(api):
    api.fail(429, headers={"Retry-After": "0"})
    source = parse_source({"topology": "t", "strategy": "kubernetes", "config": {"lookup": "pods", **api.auth}})
    client = ConfigMapClient(lambda: build_api_connection(source.config), api.namespace)
    with closing(client), pytest.raises(listing.ApiError, match="answered 429"):
        client.get("chat")
    assert len(api.requests) == 1 + listing.MAX_RETRIES


def test_one_failed_namespace_makes_the_discovery_partial(api: KubeDouble) -> None:
    api.add_pod("chat-9", "10.2.0.9", namespace="b")
    api.fail(403, namespace="a")
    found = discover_pods(api, namespaces=["a", "b", "prod"])
    assert (found.status, len(found.nodes)) == ("partial", 6)
    assert len(found.reasons) == 1
    assert "in namespace 'a'" in found.reasons[0]


def test_discovery_fails_if_all_namespaces_fail(api: KubeDouble) -> None:
    api.fail(403)
    found = discover_pods(api, namespaces=["a", "b"])
    assert found.status == "failed"
    assert "namespace 'a'" in found.reasons[0]
    assert "namespace 'b'" in found.reasons[0]


def test_remaining_namespaces_are_skipped_after_a_timeout(api: KubeDouble) -> None:
    api.hang(namespace="b")
    found = discover_pods(api, namespaces=["prod", "b", "c", "d"], timeout=2)
    assert (found.status, len(found.nodes), len(found.reasons)) == ("partial", 5, 3)
    assert found.reasons[1:] == (
        "namespace 'c': skipped after the previous error",
        "namespace 'd': skipped after the previous error",
    )


def test_list_requests_bypass_the_cache_of_the_api_server(api: KubeDouble) -> None:
    discover_pods(api, page_size=2)
    assert len(api.requests) == 3
    assert all("resourceVersion" not in request.query for request in api.requests)
    assert {request.query["limit"] for request in api.requests} == {"2"}


def test_malformed_object_does_not_hide_the_other_objects(api: KubeDouble) -> None:
    items: list[Any] = [
        {"metadata": {"name": "a", "namespace": "prod"}, "status": {"podIP": "10.1.0.1"}},
        {"metadata": {"name": "b", "namespace": "prod"}, "status": "Running"},
        "junk",
    ]
    api.answer(json.dumps({"kind": "PodList", "metadata": {}, "items": items}).encode())
    found = discover_pods(api)
    assert (found.status, found.names) == ("partial", {"chat@10.1.0.1"})
    assert found.reasons == ("an object is malformed: prod/b and 1 more",)
