# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps an installation from replacing the schedule of other clusters, as a copy of ``schedule.yml`` would."""

from ...module_utils._model.names import abbreviate_names
from ...module_utils._state.storage.sameness import ClusterDescription, Likeness, compare_clusters
from ...module_utils._state.storage.schedules import ScheduledCluster, ScheduleRecord
from .._inventory.source_options import PluginError


def refuse_replacement(old: ScheduleRecord, new: ScheduleRecord) -> None:
    """Raise ``PluginError`` if the host's schedule of this name is known to heal only other clusters."""
    if _heals_other_clusters(old, new):
        raise PluginError(
            f"{new.place} already has a schedule of this name. It heals {abbreviate_names(old.topologies)} of "
            f"{abbreviate_names(old.files)}, and this installation would end that. Nothing was changed. To keep both "
            "schedules, give this one another schedule_name. To replace it, first run this command with "
            "-e schedule_state=absent"
        )


def _heals_other_clusters(old: ScheduleRecord, new: ScheduleRecord) -> bool:
    is_other_file = set(old.files).isdisjoint(new.files)
    pairs = [(old.describe(one), new.describe(other)) for one in old.topologies for other in new.topologies]
    return bool(pairs) and all(
        (is_other_file or _have_other_inventories(one, other)) and _are_other_clusters(one, other)
        for one, other in pairs
    )


def _have_other_inventories(one: ScheduledCluster, other: ScheduledCluster) -> bool:
    return bool(one.inventories and other.inventories) and set(one.inventories).isdisjoint(other.inventories)


def _are_other_clusters(one: ScheduledCluster, other: ScheduledCluster) -> bool:
    if not (one.nodes and other.nodes):
        return bool(one.sources and other.sources) and one.sources != other.sources
    # Under one name, a single common node makes two lists the same cluster.
    return compare_clusters(*(ClusterDescription("any", known.nodes) for known in (one, other))) < Likeness.UNKNOWN
