# Copyright (c) 2026, the selfheal.cluster maintainers
# GNU General Public License v3.0+ (see LICENSES/GPL-3.0-or-later.txt or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps two plays from sharing the maintenance of one member."""

from collections.abc import Sequence

from .._model.findings import Refusal
from .._model.reasons import Reason
from .._state.document.clock import format_utc
from .._state.document.records import MaintenanceRecord
from .._state.safeguards.maintenance import describe_other_controller, is_process_on_this_host, pid_if_still_running
from .._state.topology_state import TopologyState
from .request import MaintenanceRequest


def refuse_if_other_play_holds(
    records: Sequence[MaintenanceRecord], request: MaintenanceRequest, state: TopologyState
) -> list[Refusal]:
    """Return an obstacle if another play that may still be running has one of the members in maintenance.

    If two plays shared the maintenance, the faster one could end it and stop the next member while the slower one
    is stopping this member. Two members would then be down at once.
    """
    if state.maintenance.may_be_outdated:
        return [Refusal("the state cannot be read, so other maintenance is unknown", Reason.MAINTENANCE)]
    for record in records:
        pid = pid_if_still_running(record.holder) if record.holder != request.holder else None
        # With the strategy free, each host of a play goes at its own pace too.
        is_other_host = record.holder == request.holder != "" and record.called != request.node
        if pid or (is_other_host and request.is_present and request.batch is None):
            owner = f"another play (process {pid})" if pid else f"the task for {record.called}"
            return [Refusal(f"{owner} has {record.name} in maintenance", Reason.MAINTENANCE)]
        is_elsewhere = record.holder not in ("", request.holder) and not is_process_on_this_host(record.holder)
        if is_elsewhere and state.store.is_remote and not request.take_over:
            detail = (
                f"{describe_other_controller(record.holder)} has {record.name} in maintenance until "
                f"{format_utc(record.until)} at the latest. If that run has ended, continue with take_over: true "
                "(or rolling_take_over)"
            )
            return [Refusal(detail, Reason.MAINTENANCE)]
    return []
