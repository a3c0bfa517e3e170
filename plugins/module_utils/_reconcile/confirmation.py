# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Repeats a discovery before a prune, because one answer does not prove that a member is gone."""

import logging
from collections.abc import Awaitable, Callable, Sequence
from typing import NamedTuple

from .._model.findings import Code, Finding
from .._model.nodes import COMPLETE, Discovery
from .._planner.evidence import (
    MAX_FRESH_ANSWER_WAIT,
    CachedDnsAnswerDetector,
    merge_partial_discoveries,
    seconds_until_cache_expires,
)
from .._results.record import RunRecord

log = logging.getLogger(__name__)


class Confirmation(NamedTuple):
    """The discovery to plan from, and the ``earlier`` discoveries that confirm it.

    ``ttl``: the seconds after which a loop should start its next run, in time to wait for a cached answer to expire.
    """

    discovery: Discovery
    earlier: Sequence[Discovery] = ()
    ttl: float | None = None


async def confirm_discovery(
    first: Discovery,
    query: Callable[[int, float, bool], Awaitable[Discovery | None]],
    count: int,
    interval: float,
    caches: CachedDnsAnswerDetector,
    record: RunRecord,
) -> Confirmation:
    """Query the source until it has returned ``count`` complete node lists in a row.

    An answer that may come from a cache does not count, but its nodes still count as listed.

    :param query: gets the attempt number, the seconds to wait first, and whether that wait is for a cache. It returns
        None to give up.
    :returns: only ``first`` if confirmation fails. If each answer lists only some nodes, their union as a partial one.
    """
    discoveries, counted = [first], [first]
    delay, waited = interval, 0.0
    while len(counted) < count:
        latest = await query(len(discoveries), delay, bool(waited))
        if not latest:
            return Confirmation(first)
        if latest.status != COMPLETE:
            cause = f"nothing is pruned, because the confirming discovery was not complete: {'; '.join(latest.reasons)}"
            record.add_finding(Finding(cause, Code.PRUNE_UNCONFIRMED))
            return Confirmation(first)
        discoveries.append(latest)
        record.confirmation_notes.update(latest.notes)
        if caches.are_answers_fresh(latest.answers, counted[-1].answers):
            counted.append(latest)
            delay, waited = interval, 0.0
            continue
        log.debug("this discovery may come from a cache, so it does not count as a confirmation")
        delay = seconds_until_cache_expires(latest, counted[-1])
        waited += delay
        if waited > MAX_FRESH_ANSWER_WAIT:
            why = caches.explain_why_answers_may_be_cached(latest.answers)
            cause = f"nothing is pruned, because repeating the discovery did not confirm the node list: {why}"
            record.add_finding(Finding(cause, Code.PRUNE_UNCONFIRMED))
            return Confirmation(first, ttl=max(delay, MAX_FRESH_ANSWER_WAIT) - MAX_FRESH_ANSWER_WAIT / 2)
    union = merge_partial_discoveries(discoveries)
    return Confirmation(union) if union else Confirmation(discoveries[-1], tuple(discoveries[:-1]))
