# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Waits for a topology's lock, and decides what a loop may do without it while its holder is stalled."""

import asyncio
import logging
from dataclasses import replace
from enum import Enum, auto

from ..._drivers.base import Driver
from ..._io.debug_log import log_duration
from ..._io.lazy_imports import load_code_for_changes
from ..._model.observation import Observation
from ..._model.plan import CONNECT, Plan
from ..._results.record import RunRecord
from ..._state.storage.backend import StateError
from ..._state.topology_state import TopologyState
from ..job import Job

_STEP = 0.25
"""Seconds after which a waiting loop checks whether the holder has stalled."""

log = logging.getLogger(__name__)


class Access(Enum):
    """What a round may do after it has tried to take the lock."""

    BUSY = auto()  # another run keeps the lock
    READ_AGAIN = auto()  # another run may have changed the cluster
    HOLDER_STALLED = auto()  # only connects that add a link are safe
    LOCKED = auto()  # this run has the lock, and no other run has had it since the round began


async def acquire_lock(job: Job) -> Access:
    """Wait up to ``lock_timeout`` for the lock. If another run keeps it, ``record.lock_holder`` names that run."""
    load_code_for_changes()  # an upgrade in place must not stop a change halfway
    access = await _wait_for_lock(job.state, job.driver, job.record, job.changed is not None)
    job.state.check_lasts_if_required(job.record.abort_message_suffix)  # the state may just have become unreachable
    return access


async def _wait_for_lock(state: TopologyState, driver: Driver, record: RunRecord, is_loop: bool) -> Access:
    lock, now = state.lock, asyncio.get_running_loop().time
    may_bypass = is_loop and driver.rules.is_mesh and CONNECT in driver.rules.by_link
    holder: str | None = None
    end, has_waited = now() + state.lock_timeout, False
    try:
        with record.phases.measure("turn"), log_duration("lock"):
            holder = await lock.acquire(0 if is_loop else state.lock_timeout)
            while is_loop and holder and now() < end and not (may_bypass and lock.has_stalled_holder):
                if not has_waited:
                    record.report_wait(f"{holder} holds the lock of this topology")
                holder, has_waited = await lock.acquire(_STEP), True
    except StateError as error:
        holder = None
        if state.store.is_remote:
            state.store.stop_using_backend(error)
        else:
            state.warn(error.to_finding("Without the lock, two runs may change this cluster at the same time"))
    record.lock_holder = holder
    if holder and not (may_bypass and lock.has_stalled_holder):
        log.debug("decision: change nothing, the lock is held by %s", holder)
        return Access.BUSY
    state.store.update(lambda _state: None)  # loads what was stored while the cluster was read, such as a pause
    state.pause.read_other_states_again()
    if has_waited or lock.was_contended:
        log.debug("another run may have changed the cluster, so it is read again under the lock")
        record.lock_holder = None
        return Access.READ_AGAIN
    return Access.HOLDER_STALLED if holder else Access.LOCKED


def keep_plain_connects(plan: Plan, observation: Observation, driver: Driver) -> Plan:
    """Return the part of the plan that needs no lock.

    No node joins a mesh that is waiting for a rejoin, or brings in a peer that should be pruned first.
    """
    if any(action.rejoin for action in plan.connects):
        return replace(plan, actions=())
    leaving = {action.node for action in plan.prunes}
    free = (one for one in plan.connects if leaving.isdisjoint(observation.peer_lists.get(one.node, ())))
    return replace(plan, actions=tuple(filter(driver.only_adds_link, free)))
