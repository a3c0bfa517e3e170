# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Requests to the API server: one list, page by page, each answer bounded in time and size.

Pages are read as raw JSON: the kubernetes client's models are slow on thousands of objects, and refuse some fields.

https://kubernetes.io/docs/reference/using-api/api-concepts/#retrieving-large-results-sets-in-chunks
"""

from __future__ import annotations

import contextlib
import json
import re
import time
from concurrent.futures import Future
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, Callable, Iterator, Mapping, NamedTuple, Optional, TypeVar
from urllib.parse import urlencode

from .._io.threads import in_a_thread, within
from .._model.errors import ClusterError, DiscoveryError, OptionError
from .auth import ApiConnection
from .credential_plugin import forget_tokens
from .diagnostics import about_break, about_path, about_tls, explanation, message_of, root_of
from .list_connection import ListConnection, list_connection
from .resources import RESOURCES, Resource, announced_token, page_of, without_bulk

MAX_BYTES = 256 * 1024 * 1024
MAX_PAGES = 10_000
MAX_RESTARTS = 3
MAX_RETRIES = 10
MAX_RETRY_AFTER = 300.0
_SECONDS = re.compile(r"[0-9]{1,9}")
_CHUNK = 1024 * 1024
_ERROR_BYTES = 64 * 1024
_GONE = 410
_LEAST_TIMEOUT = 0.1
_SILENCE = 0.2
"""The share of the time-out after which a connection that has rested counts as dropped."""

T = TypeVar("T")


class ApiError(DiscoveryError):
    """One request got no usable answer. ``status`` is None where there was no HTTP answer at all; ``delay`` is how many
    seconds the server asks to wait."""

    def __init__(self, problem: str, status: Optional[int] = None, delay: float = 0.0) -> None:
        super().__init__(problem)
        self.status = status
        self.delay = delay

    @property
    def concerns_all(self) -> bool:
        """Whether a request for another namespace would fail in the same way."""
        return self.status in (None, 401, 429)


@dataclass(frozen=True)
class ListRequest:
    """One list request. ``timeout`` (seconds) is for each page, from the name look-up to the last byte."""

    lookup: str
    namespace: str
    label_selector: Optional[str]
    field_selector: Optional[str]
    page_size: int
    timeout: float

    @property
    def resource(self) -> Resource:
        return RESOURCES[self.lookup]

    def what(self, verb: str = "list") -> str:
        return f"{verb} {self.resource.plural} in namespace {self.namespace!r}"

    def path(self, continue_token: str = "") -> str:
        # Without resourceVersion the server reads the current state; with 0 it may answer from a stale cache.
        return self._path({"limit": str(self.page_size)}, continue_token)

    def watch_path(self, version: str, seconds: int) -> str:
        """The path of a watch for changes after ``version``, for so many seconds."""
        query = {"watch": "true", "allowWatchBookmarks": "true"}
        return self._path({**query, "resourceVersion": version, "timeoutSeconds": str(seconds)})

    def _path(self, query: dict[str, str], continue_token: str = "") -> str:
        if self.label_selector:
            query["labelSelector"] = self.label_selector
        if self.field_selector:
            query["fieldSelector"] = self.field_selector
        if continue_token:
            query["continue"] = continue_token
        return f"{self.resource.prefix}/namespaces/{self.namespace}/{self.resource.plural}?{urlencode(query)}"


class ApiAnswer(NamedTuple):
    status: int
    body: bytes
    headers: Mapping[str, str]


def list_all(
    connection: ApiConnection,
    config: Mapping[str, Any],
    listing: ListRequest,
    take: Callable[[list[Any]], T],
    pages: Optional[int] = None,
) -> list[T]:
    """Read a list to its end.

    :param config: has the selectors as the user gave them, for the error about a bad one.
    :param take: turns the items of one page into what is kept, so that at most one decoded page is in memory.
    :param pages: the most pages to read, where a part of the list is enough.
    :raises ApiError: any page failed.
    :raises OptionError: the API server refuses a selector.
    """
    with translated_errors(connection, listing.what(), listing.timeout), list_connection(connection) as over:
        return _read_pages(connection, config, listing, take, partial(_get, connection, listing, over), pages)


def _read_pages(
    connection: ApiConnection,
    config: Mapping[str, Any],
    listing: ListRequest,
    take: Callable[[list[Any]], T],
    get: Callable[[str, int], ApiAnswer],
    pages: Optional[int],
) -> list[T]:
    budget = MAX_BYTES
    for _restart in range(MAX_RESTARTS + 1):
        taken: list[T] = []
        token = ""
        coming: Optional[Future[ApiAnswer]] = None
        for page in range(1, MAX_PAGES + 1):
            answer = coming.result() if coming else get(listing.path(token), budget)
            if answer.status == _GONE and token:
                break
            if answer.status != 200:
                raise refusal(connection, config, listing, answer)
            budget -= len(answer.body)
            # The server takes as long to write the next page as this one takes to decode.
            announced = "" if page in (pages, MAX_PAGES) else announced_token(answer.body)
            coming = in_a_thread(partial(get, listing.path(announced), budget)) if announced else None
            items, token = read_page(listing, answer, page_of)
            if coming and token != announced:
                raise ApiError(f"{listing.what()}: a page has two continue tokens; is config.host a proxy?", 200)
            taken.append(take(items))
            del answer, items  # else they stay while the next page is read
            if not token or page == pages:
                return taken
        else:
            raise ApiError(f"{listing.what()}: more than {MAX_PAGES} pages; raise config.page_size", 200)
    raise ApiError(
        f"{listing.what()}: {MAX_RESTARTS + 1} times in a row the list expired before it was read to its end (410 "
        "Gone); raise config.page_size",
        _GONE,
    )


def _get(connection: ApiConnection, listing: ListRequest, over: ListConnection, path: str, budget: int) -> ApiAnswer:
    """Request one page. Like client-go, retry if the server asks for it, as long as the timeout allows."""
    deadline = time.monotonic() + listing.timeout
    answer = _get_once(connection, listing, over, path, budget)
    for _retry in range(MAX_RETRIES):
        delay = retry_delay(answer.status, answer.headers)
        if delay is None or time.monotonic() + delay >= deadline:
            break
        time.sleep(delay)
        left = max(deadline - time.monotonic(), _LEAST_TIMEOUT)
        answer = _get_once(connection, replace(listing, timeout=left), over, path, budget)
    return answer


def requested_delay(headers: Mapping[str, str]) -> float:
    """Return the seconds in ``Retry-After``, up to MAX_RETRY_AFTER; 0 if the header is missing or a date."""
    text = headers.get("Retry-After") or ""
    return min(float(text), MAX_RETRY_AFTER) if _SECONDS.fullmatch(text) else 0.0


def retry_delay(status: int, headers: Mapping[str, str]) -> Optional[float]:
    """Return the seconds after which to repeat a request: for a 429 or a 5xx with ``Retry-After``, otherwise None."""
    if (status == 429 or status >= 500) and _SECONDS.fullmatch(headers.get("Retry-After") or ""):
        return requested_delay(headers)
    return None


def _get_once(
    connection: ApiConnection, listing: ListRequest, over: ListConnection, path: str, budget: int
) -> ApiAnswer:
    import urllib3

    deadline = time.monotonic() + listing.timeout

    def request(silence: float = listing.timeout) -> ApiAnswer:
        with send(over.used_by(connection), path, urllib3.Timeout(total=listing.timeout, read=silence)) as response:
            return read_answer(listing, response, budget, deadline)

    def retry_if_dropped() -> ApiAnswer:
        """A server may close a connection at rest (RFC 9112 section 9.5); a failover does so silently."""
        over.has_rested = False
        try:
            return request(listing.timeout * _SILENCE)
        except urllib3.exceptions.HTTPError:
            if time.monotonic() >= deadline:
                raise
        return request()

    return within(listing.timeout, retry_if_dropped if over.has_rested else request, over.abortable.abort)


def send(connection: ApiConnection, path: str, timeout: Any) -> Any:
    """
    :param timeout: a ``urllib3.Timeout``.
    :returns: the response; its body has not been read yet.
    """
    response = connection.pool.request(
        "GET",
        connection.host + path,
        headers=connection.headers_for_urllib3(),
        timeout=timeout,
        retries=False,
        redirect=False,
        preload_content=False,
    )
    if response.status == 401:
        forget_tokens(connection.secrets)
    return response


def read_answer(listing: ListRequest, response: Any, budget: int, deadline: float) -> ApiAnswer:
    """
    :param budget: the most bytes that the body of a list may have.
    :param deadline: a time of ``time.monotonic``.
    :raises ApiError: the body is larger.
    :raises TimeoutError: the deadline passed.
    """
    limit = budget if response.status == 200 else _ERROR_BYTES
    body = _body(response, limit, deadline)
    if len(body) > limit and response.status == 200:
        raise ApiError(
            f"{listing.what()}: the answer is larger than {MAX_BYTES >> 20} MiB; narrow config.selector", 200
        )
    return ApiAnswer(response.status, body, response.headers)


@contextlib.contextmanager
def translated_errors(connection: ApiConnection, what: str, timeout: float) -> Iterator[None]:
    """Translate every error of urllib3 into ours.

    :param what: what is requested here, for messages.
    :raises ApiError: there was no complete answer.
    """
    import urllib3

    try:
        yield
    except urllib3.exceptions.NewConnectionError as error:
        raise ApiError(f"{what}: {connection.host}: {root_of(error)}; check config.host") from None
    except (TimeoutError, urllib3.exceptions.TimeoutError):
        raise ApiError(
            f"{what}: {connection.host} gave no complete answer within {round(timeout, 1):g} s (config.timeout)"
        ) from None
    except urllib3.exceptions.SSLError as error:
        advice = about_tls(connection, root_of(error))
        raise ApiError(f"{what}: TLS with {connection.host} failed: {root_of(error)}; {advice}") from None
    except urllib3.exceptions.ProxyError as error:
        raise ApiError(
            f"{what}: the proxy on the way to {connection.host}: {root_of(error)}; check HTTPS_PROXY and NO_PROXY (or "
            "the kubeconfig's proxy-url)"
        ) from None
    except urllib3.exceptions.HTTPError as error:
        advice = about_break(connection, root_of(error))
        raise ApiError(f"{what}: {connection.host} broke off: {root_of(error)}{advice}") from None


def _body(response: Any, limit: int, deadline: float) -> bytes:
    chunks: list[bytes] = []
    size = 0
    while size <= limit:
        if time.monotonic() > deadline:
            raise TimeoutError
        # Compression was not asked for. Without decompressing, the limit holds for what is read.
        chunk = response.read(min(_CHUNK, limit + 1 - size), decode_content=False)
        if not chunk:
            break
        chunks.append(chunk)
        size += len(chunk)
    return b"".join(chunks)


def read_page(listing: ListRequest, answer: ApiAnswer, read: Callable[[Any, Resource], T]) -> T:
    """
    :param read: parses the payload; it raises DiscoveryError where that is not possible.
    :raises ApiError: the answer is not a page of this list.
    """
    try:
        return read(json.loads(answer.body, object_hook=without_bulk), listing.resource)
    except DiscoveryError as error:
        raise ApiError(f"{listing.what()}: {error}", 200) from None
    except (ValueError, RecursionError):
        content = answer.headers.get("Content-Type") or "no content type"
        raise ApiError(
            f"{listing.what()}: the answer is not JSON ({content[:80]!r}, {len(answer.body)} bytes); is config.host "
            "the API server, and not a proxy?",
            200,
        ) from None


def refusal(
    connection: ApiConnection,
    config: Mapping[str, Any],
    listing: ListRequest,
    answer: ApiAnswer,
    verb: str = "list",
) -> ClusterError:
    """
    :param answer: its status is not 200.
    :returns: an ApiError, or a OptionError about a selector.
    """
    message = message_of(connection, answer.body, answer.headers)
    explained = explanation(connection, answer.status, answer.body)
    selectors = [option for option in ("selector", "field_selector") if config[option]]
    if answer.status == 400 and selectors and not explained:
        option = selectors[-1] if "field" in message else selectors[0]
        return OptionError(f"config.{option}", f"{config[option]!r} is refused by the API server: {message}")
    problem = f"{listing.what(verb)}: {connection.host} answered {answer.status}: {message}"
    advice = f"; {explained}" if explained else _advice(connection, listing, answer, verb)
    return ApiError(problem + advice, answer.status, requested_delay(answer.headers))


def _advice(connection: ApiConnection, listing: ListRequest, answer: ApiAnswer, verb: str) -> str:
    resource, status = listing.resource, answer.status
    if status == 403:
        return (
            f"; its RBAC must allow the verb {verb!r} on {resource.plural!r} of apiGroup {resource.group!r} in "
            f"namespace {listing.namespace!r}"
        )
    if status == 404:
        return f"; does this server have {resource.prefix}, and {about_path(connection)}"
    if status == 429:
        after = answer.headers.get("Retry-After")
        return "; the server is overloaded" + (f" and asks to wait {after[:20]} s" if after else "")
    return ""
