# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares a new installation with the installed schedule of the same name, for every back end."""

from ...module_utils._model.names import abbreviate_names
from ...module_utils._state.identity.sameness import is_other_scheduled_cluster
from ...module_utils._state.identity.schedules import ScheduleRecord
from .._inventory.source_options import PluginError


def refuse_replacement(old: ScheduleRecord | None, new: ScheduleRecord) -> None:
    """Raise ``PluginError`` if the new schedule would heal none of the installed schedule's clusters."""
    if not (old and old.topologies and new.topologies):
        return
    if all(is_other_scheduled_cluster(old, one, new, other) for one in old.topologies for other in new.topologies):
        renaming = ""
        if shared := set(old.topologies).intersection(new.topologies):
            renaming = (
                f". If both keep their state in one Kubernetes namespace, also rename the topology "
                f"{abbreviate_names(shared)} in this one, because that name selects the ConfigMap"
            )
        raise PluginError(
            f"{new.place} already has a schedule of this name. It heals {abbreviate_names(old.topologies)} of "
            f"{abbreviate_names(old.files)}, and this installation would end that. Nothing was changed. To keep both "
            f"schedules, give this one another schedule_name{renaming}. To replace the installed schedule, first run "
            "this command with -e schedule_state=absent"
        )


def describe_healed(old: ScheduleRecord | None, new: ScheduleRecord) -> str:
    """Name the topologies that the new schedule heals, and the topologies that only the old schedule healed."""
    healed = f"{abbreviate_names(new.topologies)} ({abbreviate_names(new.files)})"
    if not old:
        return healed
    dropped = [
        one for one in old.topologies if one not in new.topologies or is_other_scheduled_cluster(old, one, new, one)
    ]
    return f"{healed}. No longer: {abbreviate_names(dropped)} ({abbreviate_names(old.files)})" if dropped else healed
