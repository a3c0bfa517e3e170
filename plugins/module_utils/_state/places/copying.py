# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copies a topology's state from a directory into another back end, merging it with what is already there."""

import hashlib
import os
from contextlib import suppress

from ..._model.findings import Finding
from ..._model.options import Topology
from ..directories.directory import find_directories_by_name, read_state, topology_directory
from ..directories.files import StateFiles
from ..document.clock import ClockReading
from ..document.schema import State
from ..storage.backend import StateBackend, StateError
from ..storage.digests import hash_topology_on_any_controller


def find_state_to_copy(directory: str, topology: Topology) -> StateFiles | None:
    """Return the topology's files in a state directory, or None if it has none.

    The directory may come from a controller that reaches the source differently, so the name alone is enough.

    :raises StateError: the directory cannot be read, or has several states of this name and none for this source.
    """
    folder = topology_directory(directory, topology)
    try:
        found = find_directories_by_name(os.path.dirname(folder), topology.name)
    except OSError as error:
        raise StateError(f"state directory {directory} cannot be read: {error.strerror}") from error
    if len(found) > 1 and folder not in found:
        raise StateError(
            f"{directory} has several states of this name, for other sources: {', '.join(found)}. Delete all but one"
        )
    return StateFiles(folder if folder in found else found[0]) if found else None


def copy_state(source: StateFiles, target: StateBackend, topology: Topology, check_mode: bool) -> bool:
    """Copy the state and the history, and leave the source as it is. Return False if this state was copied before.

    :raises StateError: either side is unusable or is being changed.
    """
    warnings: list[Finding] = []
    source.warn = target.warn = warnings.append
    for backend in (source, target):
        holder = backend.create_lock().describe_current_holder()
        if holder:
            raise StateError(f"{holder} is changing this cluster. Stop the schedule, or wait and run again")
    now, local = target.clock(), source.clock()
    old = source.read(local)
    if not old:
        raise StateError(f"the state in {source.location} is missing or damaged, so it was not copied")
    digest = ""
    with suppress(OSError):
        digest = hashlib.sha256(read_state(source.location)).hexdigest()[:16]
    current = target.read(now)
    if current and current.copied == digest:
        return False
    _move_to_clock(old, local, now)
    old.reset_polls()  # runs that used another state may have seen a missing member listed again
    if current and current.intent and old.intent and current.intent[:3] != old.intent[:3]:
        raise StateError("both states have an unfinished change. Run converge with each of them, and copy again")
    if check_mode:
        return True

    def merge(state: State) -> None:
        _merge_states(old, state)
        state.topology, state.source = topology.name, hash_topology_on_any_controller(topology)

    target.update(merge, now, synced=True)
    warnings.clear()  # either side may have been restored, which does not affect the copy
    known = set(target.read_history().splitlines())
    lines = b"".join(line + b"\n" for line in source.read_history().splitlines() if line not in known)
    if lines:
        target.append_history(lines)
    if warnings:
        raise StateError("; ".join(one.reason for one in warnings))
    target.update(lambda state: setattr(state, "copied", digest), now, synced=True)
    return True


def _move_to_clock(state: State, old: ClockReading, new: ClockReading) -> None:
    """Convert the Unix times in the state, so that a pause or a maintenance has as long to run as before."""
    shift = new.to_unix_time(old.seconds) - old.wall
    state.pause = state.pause and state.pause._replace(until=state.pause.until + shift)
    state.maintenance = {name: one._replace(until=one.until + shift) for name, one in state.maintenance.items()}


def _merge_states(old: State, state: State) -> None:
    """Add the copied state to the stored one. Whatever makes a run wait survives, and only the stored timers go on."""
    pauses = list(filter(None, (old.pause, state.pause)))
    maintenance = {**old.maintenance, **state.maintenance}
    if state.ran is None:
        vars(state).update(vars(old))
    else:
        polls, unlisted, known = state.polls, state.unlisted, state.known_nodes
        state.merge_unsaved_state(old)
        state.polls, state.unlisted, state.known_nodes = polls, unlisted, old.known_nodes.merge(known)
        state.cluster = old.cluster or state.cluster  # the newer state may have accepted an empty cluster
        state.changed = max((at for at in (old.changed, state.changed) if at is not None), default=None)
    state.pause, state.maintenance = max(pauses, default=None), maintenance
    if state.pause == old.pause:
        state.paused_cluster = old.paused_cluster
