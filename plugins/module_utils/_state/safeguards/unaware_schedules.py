# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the schedules that would not see a maintenance, and could therefore remove the stopped member."""

import math
import os
import shlex
import socket
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from ..._io.run_context import RunContext
from ..._model.messages.template import Playbook
from ..document.clock import format_utc, iso_time
from ..document.clock import now as read_clock
from ..identity import schedules
from ..identity.namesakes import ListedCluster, read_state_if_possible
from ..identity.sameness import ClusterDescription, Likeness, compare_clusters
from ..places.known_schedules import (
    KnownSchedule,
    find_folders_of_schedule,
    find_recorded_folder,
    find_schedules_elsewhere,
    find_schedules_here,
)
from ..storage.store import StateStore
from .other_pauses import describe_paused_cluster, list_pauses
lazy from ..._io.commands import format_command

_HOUR = 3600


class UnawareSchedule(NamedTuple):
    """Why a schedule endangers a maintenance, and what the user can do."""

    cause: str
    remedy: str


def find_unaware_schedules(
    cluster: ListedCluster, own: ClusterDescription, store: StateStore, seconds: float, context: RunContext
) -> Iterator[UnawareSchedule]:
    """Yield each schedule that may manage this cluster, uses another state, and is not paused for long enough.

    :param seconds: how long the maintenance may last from now.
    """
    for subject in map(schedules.describe_local_schedule, schedules.list_unrecorded_schedules()):
        yield UnawareSchedule(f"{subject} may not see the maintenance. It {schedules.UNRECORDED}", schedules.REINSTALL)
    now = store.clock().wall
    for one in (*find_schedules_here(cluster, own), *find_schedules_elsewhere(cluster, own)):
        if not one.may_be_same or _is_uninstalled(one) or (one.topology == own.topology and _shares_state(one, store)):
            continue
        paused_until = max(_list_ends_of_pauses(one, own, store))
        if paused_until >= now + seconds:
            continue
        cause = f"{one.subject} uses another state, so it would not see the maintenance and could remove the member"
        if paused_until > now:
            cause += (
                f". Its pause ends at {format_utc(paused_until)}, but the maintenance may last until "
                f"{format_utc(now + seconds)}"
            )
        hours = math.ceil(seconds / _HOUR) + 1  # leaves time for the other members
        remedy = _advise_for_elsewhere(one.path, now + hours * _HOUR) if one.path else _advise(one, own, hours, context)
        yield UnawareSchedule(cause, remedy + one.advice_if_other)


def _is_uninstalled(schedule: KnownSchedule) -> bool:
    """Return True for the leftover record of a schedule on this host that another user has removed."""
    record = schedule.record
    is_for_this_host = record.place == "host localhost" and record.controller in ("", socket.gethostname())
    return bool(schedule.path and is_for_this_host)


def _shares_state(schedule: KnownSchedule, store: StateStore) -> bool:
    """Return True if the schedule's runs use the state of this run."""
    backend = store.backend
    if not backend:
        return False
    named = schedule.record.describe(schedule.topology).state
    is_recorded = not schedule.path and find_recorded_folder(schedule) == backend.location
    if is_recorded and named:
        return True
    owners = [name for name in schedules.list_schedules() if backend.group in schedules.list_state_directories(name)]
    if owners and (schedule.path or schedule.name not in owners):
        return False
    if store.state.scheduled is None and not is_recorded:
        return False
    # The schedule may have left this state since then.
    since = [-math.inf]
    used = [] if store.state.scheduled is None else [store.clock().to_unix_time(store.state.scheduled)]
    with suppress(OSError):
        if is_recorded:
            used.append(schedules.public_record_path(schedule.name).stat().st_mtime)
        if named not in ("", backend.location) or (schedule.path and not backend.is_remote):
            since.append((schedule.path or schedules.public_record_path(schedule.name)).stat().st_mtime)
        folders = () if schedule.path else find_folders_of_schedule(schedule.name, schedule.topology) or ()
        states = (read_state_if_possible(one) for one in folders if one != backend.location)
        since += (read_clock().to_unix_time(one.scheduled) for one in states if one.scheduled is not None)
    return bool(used) and max(used) >= max(since)


def _list_ends_of_pauses(schedule: KnownSchedule, own: ClusterDescription, store: StateStore) -> Iterator[float]:
    """Yield the ends of the pauses that the schedule is known to obey: in its installed file, notices and states."""
    yield schedule.record.describe(schedule.topology).paused_until
    places = schedules.list_places_of_pauses(schedule.name)
    # A run of the schedule that could remove the member sees this cluster, but has its own copy of the file.
    scheduled = own._replace(topology=schedule.topology, file="", label="", definition="")
    for one in () if schedule.path else list_pauses([], store.clock()):
        likeness = compare_clusters(scheduled, describe_paused_cluster(one.state))
        if os.path.dirname(one.location) in places and likeness >= Likeness.UNKNOWN:
            yield one.pause.until


def _advise(schedule: KnownSchedule, own: ClusterDescription, hours: int, context: RunContext) -> str:
    command = format_command(context, context.limit or own.topology, Playbook("", "pause", {"for": f"{hours}h"}))
    is_allowed = os.access(schedules.notice_directory(schedule.name), os.W_OK)
    user = "" if is_allowed else " as root or as the schedule's user"
    how = f"run `{command}`" if context.command else f"run membership_pause with for: {hours}h"
    return (
        f"To pause the schedule, {how}{user}. To share its state instead, work as the schedule's user with the "
        "topology that it was installed with"
    )


def _advise_for_elsewhere(record: Path, until: float) -> str:
    return (
        f'To pause the schedule, set paused_until: "{iso_time(until)}" in the topology, and install the schedule again '
        "from this controller. To share its state instead, install it with memory: kubernetes://NAMESPACE in the "
        f"topology. If it no longer exists, run `rm {shlex.quote(str(record))}`"
    )
