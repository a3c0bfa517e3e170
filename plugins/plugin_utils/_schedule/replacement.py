# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares an installation with the schedule that it replaces, which may be that of other clusters."""

from ...module_utils._model.names import abbreviate_names
from ...module_utils._state.storage.sameness import ClusterDescription, Likeness, compare_clusters
from ...module_utils._state.storage.schedules import ScheduledCluster, ScheduleRecord
from .._inventory.source_options import PluginError


def refuse_replacement(old: ScheduleRecord | None, new: ScheduleRecord) -> None:
    """Raise ``PluginError`` if the host's schedule of this name is known to heal only other clusters."""
    if not (old and old.topologies and new.topologies):
        return
    if all(_is_other(old, one, new, other) for one in old.topologies for other in new.topologies):
        raise PluginError(
            f"{new.place} already has a schedule of this name. It heals {abbreviate_names(old.topologies)} of "
            f"{abbreviate_names(old.files)}, and this installation would end that. Nothing was changed. To keep both "
            "schedules, give this one another schedule_name. To replace it, first run this command with "
            "-e schedule_state=absent"
        )


def describe_healed(old: ScheduleRecord | None, new: ScheduleRecord) -> str:
    """Name the topologies that the schedule now heals, and those that it no longer does."""
    healed = f"{abbreviate_names(new.topologies)} ({abbreviate_names(new.files)})"
    if not old:
        return healed
    dropped = [one for one in old.topologies if one not in new.topologies or _is_other(old, one, new, one)]
    return f"{healed}. No longer: {abbreviate_names(dropped)} ({abbreviate_names(old.files)})" if dropped else healed


def _is_other(old: ScheduleRecord, old_name: str, new: ScheduleRecord, new_name: str) -> bool:
    """Return True for another cluster from another origin. An edit of a file may replace all its nodes."""
    one, other = old.describe(old_name), new.describe(new_name)
    has_other_origin = set(old.files).isdisjoint(new.files) or _have_other_inventories(one, other)
    return has_other_origin and _are_other_clusters(one, other)


def _have_other_inventories(one: ScheduledCluster, other: ScheduledCluster) -> bool:
    return bool(one.inventories and other.inventories) and set(one.inventories).isdisjoint(other.inventories)


def _are_other_clusters(one: ScheduledCluster, other: ScheduledCluster) -> bool:
    if not (one.nodes and other.nodes):
        return bool(one.sources and other.sources) and one.sources != other.sources
    # Under one name, a single common node makes two lists the same cluster.
    return compare_clusters(*(ClusterDescription("any", known.nodes) for known in (one, other))) < Likeness.UNKNOWN
