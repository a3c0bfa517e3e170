# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A slow run reports what it is waiting for."""

import asyncio
from typing import Any

from ansible_collections.selfheal.cluster.plugins.module_utils._results import waiting
from ansible_collections.selfheal.cluster.plugins.module_utils._results.record import RunRecord


def test_waiting_event_is_repeated_during_a_slow_phase_and_stops_when_the_phase_ends(monkeypatch) -> None:
    monkeypatch.setattr(waiting, "FIRST_REPORT_DELAY", 0.05)
    monkeypatch.setattr(waiting, "_REPEAT_INTERVAL", 0.01)
    emitted: list[Any] = []
    record = RunRecord("chat", False, emit=emitted.append)

    async def run() -> None:
        with record.phases.measure("discover"):
            await asyncio.sleep(0)
        with record.phases.measure("observe"):
            while len(emitted) < 2:
                await asyncio.sleep(0.01)
        count = len(emitted)
        await asyncio.sleep(0.05)
        assert len(emitted) == count, "no events after the phase has ended"

    asyncio.run(run())
    assert {(event["event"], event["reason"].partition(" (")[0]) for event in emitted} == {
        ("waiting", "some members have not answered yet")
    }
