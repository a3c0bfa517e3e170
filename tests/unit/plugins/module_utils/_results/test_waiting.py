# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A run that takes long says what it is waiting for."""

from __future__ import annotations

import asyncio
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._results import waiting
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord


def test_only_a_phase_that_takes_long_is_told_again_and_again(monkeypatch) -> None:
    monkeypatch.setattr(waiting, "QUIET", 0.05)
    monkeypatch.setattr(waiting, "_AGAIN", 0.01)
    told: list[Any] = []
    record = RunRecord("chat", False, emit=told.append)

    async def run() -> None:
        with record.timed("discover"):
            await asyncio.sleep(0)
        with record.timed("observe"):
            while len(told) < 2:
                await asyncio.sleep(0.01)
        count = len(told)
        await asyncio.sleep(0.05)
        assert len(told) == count, "it is over"

    asyncio.run(run())
    assert {(event["event"], event["reason"].partition(" (")[0]) for event in told} == {
        ("waiting", "some members have not answered yet")
    }
