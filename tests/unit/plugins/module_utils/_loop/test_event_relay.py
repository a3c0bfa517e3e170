# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pods of a schedule publish a refusal once for each code."""

import asyncio
from unittest.mock import Mock

import pytest
from ansible_collections.selfheal.cluster.plugins.module_utils._loop.loop_observer import EventRelay, LoopObserver


@pytest.mark.parametrize(
    ("event", "reasons", "published"),
    [
        ("prune_refused", ["paused", "max_prune"], 2),
        ("connect_refused", ["paused: until noon", "held: it did harm"], 2),
        ("connect_refused", ["no_answer: refused", "no_answer: timed out"], 1),
        ("connect_failed", ["refused", "timed out"], 1),
    ],
)
def test_refusal_is_published_again_only_with_another_code(event, reasons, published):
    claimed = set()

    def claim(keys):
        are_first = [key not in claimed for key in keys]
        claimed.update(keys)
        return are_first

    observer = Mock(LoopObserver)

    async def relay_in_one_pod(reason):
        relay = EventRelay(observer, Mock(has_peers=True, claim_reports=claim))
        relay.add({"event": event, "node": "a", "reason": reason})
        relay.flush()

    for reason in reasons:
        asyncio.run(relay_in_one_pod(reason))
    assert observer.record_event.call_count == published
