# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A round's first step: reads which nodes should be members, and repeats that before a prune."""

from collections.abc import Sequence

from .._io.debug_log import log_discovery, log_duration
from .._model.errors import RoundAborted
from .._model.findings import Code, Finding
from .._model.nodes import COMPLETE, FAILED, Discovery
from .._planner.evidence import merge_partial_discoveries
from .job import Job

_MIN_DNS_INTERVAL = 2.0
"""Seconds between two DNS queries, after which the TTL shows whether a cache has answered."""


async def discover(job: Job) -> Discovery:
    """Read the source at the start of a round, and raise RoundAborted if that fails."""
    job.state.store.start_round()
    job.state.lock.note_last_acquired_time()
    with job.record.phases.measure("discover"):
        return _accept(job, await _query_source(job, 0, 0.0))


async def repeat_discovery(job: Job, first: Discovery) -> tuple[Discovery, Sequence[Discovery]]:
    """Query the source until it has returned ``policy.confirmations`` complete node lists in a row, or two.

    :returns: the discovery to plan from, and the earlier ones that confirm it. That is only ``first`` if a query fails.
        If each answer lists only some nodes, it is their union as a partial discovery.
    """
    policy, discoveries = job.topology.policy, [first]
    count, interval = (policy.confirmations, policy.confirmation_interval) if policy.confirmations > 1 else (2, 0.0)
    for attempt in range(1, count):
        with job.record.phases.measure("confirm"):
            latest = await _query_source(job, attempt, max(interval, _MIN_DNS_INTERVAL) if first.answers else interval)
        if latest.status != COMPLETE:
            cause = f"nothing is pruned, because the confirming discovery was not complete: {'; '.join(latest.reasons)}"
            job.record.add_finding(Finding(cause, Code.PRUNE_UNCONFIRMED))
            return first, ()
        discoveries.append(latest)
        job.record.confirmation_notes.update(latest.notes)
    union = merge_partial_discoveries(discoveries)
    return (union, ()) if union else (discoveries[-1], tuple(discoveries[:-1]))


async def renew_stale_answers(job: Job, first: Discovery) -> Discovery | None:
    """Query the same nameserver again while its answer may have expired, and return its last answer, if any.

    A cache that has served an expired record renews it at once. A live record that is about to expire looks the same,
    and is renewed when its TTL is over, which takes at most half a minute.
    """
    latest = None
    with job.record.phases.measure("confirm"):
        for waits_for_ttl in (False, True):
            if not (stale := job.state.recorder.caches.find_stale_answers((latest or first).answers)):
                break
            delay = max(one.ttl for one in stale) + 1 if waits_for_ttl else _MIN_DNS_INTERVAL
            if not (answer := await job.unless_changed(_query_source(job, 0, delay))):
                break
            latest = answer
    return latest and _accept(job, latest)


async def _query_source(job: Job, attempt: int, delay: float) -> Discovery:
    """Query the source, and advance the state by its answer."""
    repeat = f"repeat discovery {attempt} to confirm a prune (including a delay of {delay:g} s)"
    with log_duration(repeat if attempt else "discover"):
        discovery = await job.poll(attempt, delay)
    log_discovery(discovery)
    job.state.pause.cluster.note_discovery(discovery)
    job.state.recorder.record_discovery(discovery, attempt)
    return discovery


def _accept(job: Job, discovery: Discovery) -> Discovery:
    """Make a discovery the one that the round works from, and raise RoundAborted if it has failed."""
    state, record = job.state, job.record
    state.events.note_roster()
    job.last.listed = discovery.names
    if state.store.is_foreign:
        raise RoundAborted(f"this run has no state, {record.abort_message_suffix}: {state.store.problem}")
    if discovery.status == FAILED:
        record.discovery = discovery
        raise RoundAborted(f"discovery failed, {record.abort_message_suffix}: {'; '.join(discovery.reasons)}")
    if state.store.is_lost and state.converges:
        record.discovery = discovery
        raise RoundAborted(f"the damaged state may hold a pause, {record.abort_message_suffix}: {state.store.problem}")
    if (stale_schedule := state.copies.describe_stale_schedule(discovery)) and not state.claims.has_schedule_moved():
        record.add_finding(stale_schedule)
    job.last.nodes = discovery.nodes or job.last.nodes
    return discovery
