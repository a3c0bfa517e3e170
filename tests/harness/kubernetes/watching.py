# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a source's watch in its own event loop, and records the changes and messages that it reports.

    with watching({"strategy": "kubernetes", "config": {…}}) as record:
        record.await_change()          # the watch has started
        …
        record.await_change()          # something has changed since
        record.await_line("refused")   # the watch reported an error

Run as a program, inside a network namespace, it tests that a silently dead connection is detected.
"""

import asyncio
import contextlib
import json
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Generator, Mapping
from contextlib import contextmanager
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source
from ansible_collections.selfheal.cluster.plugins.module_utils._kubernetes import watch as kubernetes_watch
from ansible_collections.selfheal.cluster.plugins.module_utils._model.nodes import Discovery
from ansible_collections.selfheal.cluster.plugins.module_utils._strategies.registry import discover, watch

from tests.harness.kubernetes.api import KubeApi
from tests.harness.kubernetes.double import KubeDouble, kube_api
from tests.harness.kubernetes.server import Request
from tests.harness.waiting import wait_until

PODS = {"apiGroups": [""], "resources": ["pods"]}
"""A rule of a Role, without its verbs."""
WAIT_TIMEOUT = 30
"""Seconds to wait for something that is immediate on an idle machine."""


class WatchRecord:
    """The record of a watch: ``changes`` counts the reported changes, and ``lines`` holds its messages.

    ``changes_before`` maps each message to the number of changes before its first occurrence.
    """

    def __init__(self) -> None:
        self.changes = 0
        self.lines: list[str] = []
        self.changes_before: dict[str, int] = {}
        self.error: BaseException | None = None
        self.task: asyncio.Task[Any]
        self._seen = 0
        self._changed = threading.Event()

    def changed(self) -> None:
        self.changes += 1
        self._changed.set()

    def add_line(self, line: str) -> None:
        self.changes_before.setdefault(line, self.changes)
        self.lines.append(line)

    def await_change(self) -> None:
        """Wait for a change that has not been awaited yet."""
        self._wait_until(lambda: self.changes > self._seen, "a change")
        self._seen = self.changes

    def await_line(self, text: str) -> str:
        """Wait for a message that contains ``text``, consume it and all earlier messages, and return it."""

        def among_them() -> bool:
            return any(text in line for line in self.lines)

        self._wait_until(among_them, repr(text))
        found, line = next((index, line) for index, line in enumerate(self.lines) if text in line)
        del self.lines[: found + 1]
        return line

    def await_change_at_once(self) -> None:
        """Like :meth:`await_change`, but without polling, so that latency can be measured."""
        self._changed.clear()
        if self.changes == self._seen and not self._changed.wait(WAIT_TIMEOUT):
            raise AssertionError(f"no change; messages: {json.dumps(self.lines)}")
        self._seen = self.changes

    def _wait_until(self, condition: Callable[[], bool], what: str) -> None:
        try:
            wait_until(lambda: condition() or self.error is not None, WAIT_TIMEOUT, what)
            assert condition()
        except AssertionError as error:
            raise AssertionError(
                f"{error}; messages: {json.dumps(self.lines)}; ended with {self.error!r}"
            ) from self.error


@contextmanager
def watching(params: Mapping[str, Any]) -> Generator[WatchRecord]:
    """Watch a source in a background thread. ``params`` has a topology's ``strategy`` and ``config``."""
    record = WatchRecord()
    source = parse_source({"topology": "t", **params})
    started = threading.Event()

    async def main() -> None:
        task = asyncio.current_task()
        assert task
        record.task = task
        started.set()
        await watch(source, record.changed, record.add_line)

    def run() -> None:
        try:
            asyncio.run(main())
        except BaseException as error:
            record.error = error

    thread = threading.Thread(target=run, name="watching")
    thread.start()
    started.wait()
    try:
        yield record
    finally:
        with contextlib.suppress(RuntimeError):  # it has ended by itself
            record.task.get_loop().call_soon_threadsafe(record.task.cancel)
        thread.join()


@contextmanager
def api_with_a_pod() -> Generator[KubeDouble]:
    with kube_api() as api:
        api.add_pod("a", "10.1.0.1", labels={"app": "chat"})
        yield api


@contextmanager
def opened(api: KubeDouble, **config: Any) -> Generator[WatchRecord]:
    """Start a watch, and wait until its stream has been open long enough to count as healthy."""
    with watching(params_of(api, **config)) as record:
        record.await_change()
        wait_until(lambda: api.watches > 0, WAIT_TIMEOUT, "a watch")
        time.sleep(2 * kubernetes_watch.MIN_HEALTHY_SECONDS)
        yield record


def requests(api: KubeDouble) -> tuple[list[Request], list[Request]]:
    """Return the double's list requests and its watch requests, separately."""
    lists = [request for request in api.requests if not request.is_watch]
    return lists, [request for request in api.requests if request.is_watch]


def params_of(api: KubeApi, **config: Any) -> dict[str, Any]:
    return _source(api, {"lookup": "pods", **config})


def run_discovery(api: KubeApi, attempt: int = 0, **config: Any) -> Discovery:
    return discover(parse_source({"topology": "t", **_source(api, config)}), attempt)


def _source(api: KubeApi, config: Mapping[str, Any]) -> dict[str, Any]:
    namespace = {} if "namespaces" in config else {"namespace": api.namespace}
    return {"strategy": "kubernetes", "config": {"node_basename": "chat", **api.auth, **namespace, **config}}


def _main() -> None:
    """Take the namespace's loopback interface down during a watch and up again, and print the watch's messages."""
    from ansible_collections.selfheal.cluster.plugins.module_utils._io.http import KEEPALIVE

    KEEPALIVE.update(TCP_KEEPIDLE=1, TCP_KEEPINTVL=1, TCP_KEEPCNT=2)
    json.load(sys.stdin)
    _loopback("up")
    with kube_api() as api, watching(params_of(api, timeout=2)) as record:
        record.await_change()
        _loopback("down")
        lost = record.await_line("trying again")
        _loopback("up")
        back = record.await_line("works again")
        record.await_change()
        json.dump({"lost": lost, "back": back}, sys.stdout)


def _loopback(state: str) -> None:
    subprocess.run(["ip", "link", "set", "lo", state], check=True)


if __name__ == "__main__":
    _main()
