# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests for restarting a watch. They use a fake watch, because a real one cannot be ended on demand."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._config.topology import parse_source
from ansible_collections.selfheal.cluster.plugins.module_utils._loop import timing
from ansible_collections.selfheal.cluster.plugins.plugin_utils._events import restarting_watch as _restarting_watch
from ansible_collections.selfheal.cluster.plugins.plugin_utils._events.restarting_watch import (
    watch_source_with_restarts,
)

SOURCE = parse_source({"topology": "chat", "strategy": "static", "config": {"nodes": []}})
_TIMEOUT = 30
LONG_INTERVAL = 3600

type Begin = Callable[[int, Callable[[], None]], Awaitable[None]]


def _messages_until(monkeypatch: pytest.MonkeyPatch, times: int, begin: Begin) -> list[str]:
    """Return the messages until the watch has started ``times`` times. ``begin`` is the fake watch."""
    monkeypatch.setattr(timing, "MIN_ROUND_GAP", 0.01)
    messages: list[str] = []
    begun = 0
    enough = asyncio.Event()

    async def watch(_source: Any, changed: Callable[[], None], _on_message: Callable[[str], None]) -> None:
        nonlocal begun
        begun += 1
        if begun == times:
            enough.set()
        await begin(begun, changed)

    async def run() -> None:
        monkeypatch.setattr(_restarting_watch, "watch", watch)
        watching = asyncio.ensure_future(
            watch_source_with_restarts(SOURCE, lambda: None, messages.append, LONG_INTERVAL)
        )
        await asyncio.wait_for(enough.wait(), _TIMEOUT)
        await asyncio.sleep(0)
        watching.cancel()
        await asyncio.wait({watching})

    asyncio.run(run())
    return messages


def test_failed_watch_is_retried_long_before_the_interval_ends(monkeypatch: pytest.MonkeyPatch) -> None:
    """A watch is retried with the same backoff as a failed discovery."""

    async def begin(number: int, changed: Callable[[], None]) -> None:
        if number < 4:
            raise RuntimeError("no kubeconfig")
        changed()
        await asyncio.Event().wait()

    messages = _messages_until(monkeypatch, 4, begin)
    failed, restored = messages
    assert failed.startswith("no kubeconfig; ")
    assert "restored" in restored


def test_backoff_is_reset_after_a_watch_has_worked(monkeypatch: pytest.MonkeyPatch) -> None:
    async def begin(_number: int, changed: Callable[[], None]) -> None:
        changed()

    # Without the reset, delays that double from 0.01 s would add up to hours.
    messages = _messages_until(monkeypatch, 25, begin)
    assert "has ended" in messages[0]
    assert messages[1] == "the watch is restored"
